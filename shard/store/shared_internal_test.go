package store

import (
	"bytes"
	"fmt"
	"runtime"
	"testing"
)

// Whoever has the turn writes for all who wait, and each of them gets its own values.
func TestSharedAppends(t *testing.T) {
	t.Parallel()
	var g segmentStore
	if err := g.load(t.TempDir()); err != nil {
		t.Fatal(err)
	}
	defer g.close()
	type outcome struct {
		caller  int
		at      []valuePointer
		release func()
		err     error
	}
	const callers = 5
	value := func(caller, i int) segmentEntry {
		return segmentEntry{key: fmt.Appendf(nil, "key %d", caller), parts: [][]byte{fmt.Appendf(nil, "value %d of %d", i, caller)}}
	}
	outcomes := make(chan outcome, callers+1)
	call := func(caller int) {
		entries := make([]segmentEntry, caller) // some have none
		for i := range entries {
			entries[i] = value(caller, i)
		}
		at, release, err := g.appendShared(entries)
		outcomes <- outcome{caller, at, release, err}
	}
	check := func() {
		o := <-outcomes
		if o.err != nil || len(o.at) != o.caller {
			t.Fatalf("caller %d: %d values, %v", o.caller, len(o.at), o.err)
		}
		for i, p := range o.at {
			e := value(o.caller, i)
			got, err := g.read(p, &readMode{})
			if want := seal(e.key, e.parts...); err != nil || !bytes.Equal(got, want) {
				t.Errorf("caller %d, value %d: got %q, %v, want %q", o.caller, i, got, err, want)
			}
			if g.all[p.segment].pins == 0 {
				t.Errorf("caller %d: value %d may be collected", o.caller, i)
			}
		}
		o.release()
	}
	g.shared.turn <- struct{}{}
	for caller := range callers {
		go call(caller)
	}
	var group []*sharedAppend
	for len(group) < callers {
		group = append(group, g.shared.takeAll()...)
		runtime.Gosched()
	}
	g.writeShared(group)
	for range callers {
		check()
	}
	<-g.shared.turn
	call(callers)
	check()
	for n, s := range g.all {
		if s.pins != 0 {
			t.Errorf("segment %d has %d pins after all were released", n, s.pins)
		}
	}
}
