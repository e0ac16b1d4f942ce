package s3

import (
	"testing"
	"time"

	"github.com/floe-storage/floe/node/bucket/tree"
)

// Each refused filter would be read as a wider one.
func TestRuleShape(t *testing.T) {
	t.Parallel()
	for filter, isValid := range map[string]bool{
		`<Filter/>`: true,
		`<Filter xmlns="urn:x"> <!-- logs --> <Prefix>a</Prefix> </Filter>`:                                  true,
		`<Filter><And><Tag><Key>a</Key><Value/></Tag><Tag><Key>b</Key><Value>1</Value></Tag></And></Filter>`: true,

		`<Filter>logs/</Filter>`:                                     false,
		`<Filter Prefix="logs/"/>`:                                   false,
		`<Filter><Prefix><Value>logs/</Value></Prefix></Filter>`:     false,
		`<Filter><Prefix>logs/</Prefix><Prefix/></Filter>`:           false,
		`<Filter><Tag><Key>a</Key><Values>1</Values></Tag></Filter>`: false,
	} {
		rule := "<Rule>" + filter + "</Rule>"
		if err := checkRuleShape([]byte(rule + rule)); (err == nil) != isValid {
			t.Errorf("%s: got %v", filter, err)
		}
	}
}

func TestWritersClockShortensNoLife(t *testing.T) {
	t.Parallel()
	now := time.Date(2030, 6, 10, 12, 0, 0, 0, time.UTC)
	blocks := map[uint64]time.Time{1: now.AddDate(0, 0, -9), 2: now.Add(-time.Hour)}
	clock := &expiryClock{now: now, blockTime: func(height uint64) time.Time { return blocks[height] }}
	rules := lifecycleRules{{Expiration: &objectExpiry{Days: new(int32(3))}, Earlier: &versionExpiry{Days: new(int32(3))}}}
	for height, want := range map[uint64]bool{1: true, 2: false, 3: true} {
		v := tree.Version{Entry: tree.Entry{Path: "k"}, Written: time.Unix(0, 0), Height: height}
		if got := rules.endsObject(v, clock); got != want {
			t.Errorf("height %d: the object expires: %v", height, got)
		}
		if got := rules.expiredVersions([]tree.Version{v, {Entry: v.Entry}}, nil, clock) != nil; got != want {
			t.Errorf("height %d: the version that it has replaced expires: %v", height, got)
		}
	}
}
