package bucketsim

import (
	"errors"
	"testing"
	"time"

	"github.com/floe-storage/floe/node/bucket/tree"
)

// fileAt returns a version of the path a. Its height is also its content, and the second in which it was written.
func fileAt(height uint64) tree.Version {
	return tree.Version{Entry: tree.Entry{Path: "a", Hash: [32]byte{byte(height)}}, Height: height, Written: time.Unix(int64(height), 0)}
}

func removalAt(height uint64) tree.Version {
	v := fileAt(height)
	v.Entry = tree.Entry{Path: "a", Kind: tree.Removed}
	return v
}

func writing(v tree.Version) *change {
	return &change{writes: map[string]*write{"a": {entry: v.Entry}}}
}

func cleaningBefore(second int64) *change {
	return &change{cleansBefore: time.Unix(second, 0), exact: true}
}

func TestModelAcceptsOnlyWhatAChangeExplains(t *testing.T) {
	t.Parallel()
	type history = []tree.Version
	first, second, third, removal := fileAt(10), fileAt(20), fileAt(30), removalAt(20)
	resigned := first
	resigned.Writer = [32]byte{1}
	ifAbsent := writing(third)
	ifAbsent.writes["a"].condition = func(present *version) bool { return present == nil }
	for _, tt := range []struct {
		name        string
		before, now history
		change      *change
		wantRule    string
	}{
		{"a write", history{first}, history{first, third}, writing(third), ""},
		{"a write of something else", history{first}, history{first, third}, writing(second), ruleSwapped},
		{"a write that drops what it replaces", history{first}, history{third}, writing(third), ruleLost},
		{"a write against its condition", history{first}, history{first, third}, ifAbsent, ruleCondition},
		{"cleaning of an old version", history{first, second}, history{second}, cleaningBefore(21), ""},
		{"cleaning of a recent version", history{first, second}, history{second}, cleaningBefore(20), ruleLost},
		{"cleaning of the present version", history{first, second}, history{first}, cleaningBefore(99), ruleLost},
		{"cleaning of a removed file", history{first, removal}, nil, cleaningBefore(21), ""},
		{"cleaning of the removal alone", history{first, removal}, history{first}, cleaningBefore(21), ruleLost},
		{"cleaning that changes the writer", history{first}, history{resigned}, cleaningBefore(21), ruleChanged},
		{"versions in another order", history{first, second}, history{second, first}, cleaningBefore(21), ruleSwapped},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			m := newModel()
			for _, v := range tt.before {
				m.add("a", &version{Version: v, id: v.ID()})
				m.height = v.Height
			}
			_, err := m.advance("a", tt.now, []*change{tt.change})
			got := ""
			if v, ok := errors.AsType[*Violation](err); ok {
				got = v.Rule
			}
			if got != tt.wantRule {
				t.Errorf("got %v, want the rule %q", err, tt.wantRule)
			}
		})
	}
}

func TestAcknowledgedWriteMustBeSeen(t *testing.T) {
	t.Parallel()
	c := writing(fileAt(10))
	c.notePresent(newModel())
	if err := c.checkAcknowledged(); !isViolation(err) {
		t.Errorf("got %v, want a violation", err)
	}
}
