package sim

import (
	"fmt"
	"slices"
	"time"

	"github.com/floe-storage/floe/committee/ledger"
)

// replacedShares is the version of the rules since which holders get new shares for lost ones.
const replacedShares = 8

// Do is what an event does.
type Do string

// These are the events that a scenario may have.
const (
	Stop       Do = "stop"        // nodes stop in order, and announce it to the others
	Crash      Do = "crash"       // nodes end suddenly, as if their machines were switched off
	Start      Do = "start"       // nodes that have stopped or crashed start
	Wipe       Do = "wipe"        // nodes lose all slivers and start with an empty store
	LoseLedger Do = "lose-ledger" // nodes lose what they know of the ledger, and keep their slivers
	LoseShares Do = "lose-shares" // nodes lose their shares of the key for policies
	Corrupt    Do = "corrupt"     // slivers of nodes change on the disk, and the nodes have to find them
	Partition  Do = "partition"   // nodes reach each other, but nobody else
	Heal       Do = "heal"        // the partition ends
	RegionLoss Do = "region-loss" // all nodes of a region crash
	RegionBack Do = "region-back" // and start again
	Join       Do = "join"        // a peer that only follows registers, with a stake
	Leave      Do = "leave"       // a member announces that it will be in no further committee
	Upgrade    Do = "upgrade"     // all members vote for the next version of the ledger's rules, from the next epoch on
	Crowd      Do = "crowd"       // many clients come at once and read the blob that was stored last
)

// Event is something that happens.
type Event struct {
	// At is the time since the beginning.
	At time.Duration
	// Every repeats it until the scenario's duration is over. Zero: it happens once.
	Every time.Duration
	// Do is what happens.
	Do Do
	// Nodes are the nodes that it happens to, counted from 0. Events of regions have a Region instead.
	Nodes  []int
	Region string
	// Pick chooses the nodes instead: [One] or [Faulty].
	Pick string
	// For is the time after which the event is undone. A crowd must have one: it is how long the clients stay. Zero:
	// the event is not undone.
	For time.Duration
	// Count is the number of clients in a crowd. Zero: 8.
	Count int
}

// Values of Event.Pick.
const (
	One    = "one"    // a random one that runs
	Faulty = "faulty" // a random selection, as many as the network tolerates
)

// undoing has the event that undoes another one.
var undoing = map[Do]Do{Stop: Start, Crash: Start, Partition: Heal, RegionLoss: RegionBack}

// findFaults reports what is wrong with an event alone.
func (e *Event) findFaults(s *Scenario, at string) (faults []error) {
	check := func(ok bool, field, format string, args ...any) {
		if !ok {
			faults = append(faults, &Fault{Field: at + "." + field, Err: fmt.Errorf(format, args...)})
		}
	}
	check(e.At >= 0 && e.At <= s.Duration, "at", "%v lies outside of the scenario's %v", e.At, s.Duration)
	check(e.Every == 0 || e.Every >= time.Second, "every", "%v, want at least 1s", e.Every)
	check(e.For >= 0, "for", "%v is negative", e.For)
	check(e.For == 0 || undoing[e.Do] != "" || e.Do == Crowd, "for", "%s cannot be undone", e.Do)
	check(e.Count == 0 || e.Do == Crowd, "count", "%s has none", e.Do)
	check(e.Every == 0 || e.For < e.Every, "for", "%v is not over when the next one begins, after %v", e.For, e.Every)
	for k, i := range e.Nodes {
		check(i >= 0 && i < s.Nodes, "nodes", "no node %d among %d", i, s.Nodes)
		check(!slices.Contains(e.Nodes[:k], i), "nodes", "node %d twice", i)
	}
	switch e.Do {
	case Stop, Crash, Start, Wipe, LoseLedger, LoseShares, Corrupt, Partition, Join, Leave:
		check(e.Do != Corrupt || s.Settle > scrubPeriod, "do", "within a settle of %v nodes cannot read all that they have, want more than %v", s.Settle, scrubPeriod)
		check(e.Do != LoseShares || s.Rules >= replacedShares && s.countStrangers(intruder) > 0, "do", "%s needs version %d of the rules, and an intruder, who makes a policy", e.Do, replacedShares)
		check(e.Region == "", "region", "%s is about nodes", e.Do)
		check(len(e.Nodes) > 0 != (e.Pick != ""), "nodes", "want nodes, or else pick, and not both")
		check(e.Pick == "" || e.Pick == One || e.Pick == Faulty, "pick", "%q, want %s or %s", e.Pick, One, Faulty)
		check(e.Do != Start || e.Pick == "", "pick", "those that start have to be named")
		for _, i := range e.Nodes {
			check(e.Do != Join || i >= s.Validators, "nodes", "node %d is in the committee already", i)
		}
		check(e.Do != Join && e.Do != Leave || e.Pick != Faulty, "pick", "want %s", One)
	case RegionLoss, RegionBack:
		check(slices.Contains(s.Regions, e.Region), "region", "the scenario has no region %q", e.Region)
		check(len(e.Nodes) == 0 && e.Pick == "", "nodes", "%s is about a region", e.Do)
	case Heal, Upgrade:
		check(len(e.Nodes) == 0 && e.Pick == "" && e.Region == "", "nodes", "%s is about all nodes", e.Do)
		check(e.Do == Heal || e.At+e.For+2*s.Epoch < s.Duration+s.Settle, "at", "%v is too late: the rules change with an epoch, of %v", e.At, s.Epoch)
	case Crowd:
		check(len(e.Nodes) == 0 && e.Pick == "" && e.Region == "", "nodes", "a crowd is of clients")
		check(e.For > 0, "for", "a crowd has to leave")
		check(e.Count >= 0 && e.Count <= maxCrowd, "count", "%d, want 0 to %d", e.Count, maxCrowd)
	default:
		check(false, "do", "no event %q", e.Do)
	}
	return faults
}

// findContradictions reports events that cannot happen after the events before them.
func findContradictions(s *Scenario) (faults []error) {
	members, rules := s.Validators, s.Rules
	joined, stopped := map[int]bool{}, map[int]bool{}
	var cutUntil time.Duration // when the partition ends
	order := make([]int, len(s.Events))
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(a, b int) int { return int(s.Events[a].At - s.Events[b].At) })
	for _, k := range order {
		e := &s.Events[k]
		check := func(ok bool, field, format string, args ...any) {
			if !ok {
				faults = append(faults, &Fault{Field: fmt.Sprintf("events[%d].%s", k, field), Err: fmt.Errorf(format, args...)})
			}
		}
		switch e.Do {
		case Stop, Crash:
			for _, i := range e.Nodes {
				stopped[i] = true
			}
		case Start:
			for _, i := range e.Nodes {
				check(stopped[i], "nodes", "node %d starts at %v, and nothing has stopped it before", i, e.At)
			}
		case Partition:
			check(e.At >= cutUntil, "at", "there is a partition until %v", cutUntil)
			cutUntil = s.Duration
			if e.For > 0 && e.Every == 0 {
				cutUntil = e.At + e.For
			}
		case Heal:
			cutUntil = 0
		case Join:
			for _, i := range e.Nodes {
				check(!joined[i], "nodes", "node %d joins twice", i)
				joined[i] = true
			}
			members += max(len(e.Nodes), 1)
			check(e.Every == 0 || len(e.Nodes) == 0, "every", "those that are named join once")
		case Leave:
			for _, i := range e.Nodes {
				check(i < s.Validators || joined[i], "nodes", "node %d is in no committee that it could leave", i)
			}
			members -= max(len(e.Nodes), 1)
			check(members >= minMembers, "nodes", "%d members are left, want at least %d", members, minMembers)
			check(e.Every == 0, "every", "whoever leaves, leaves once")
		case Upgrade:
			rules++
			check(rules <= int(ledger.LatestVersion()), "do", "there is no version %d of the rules: begin with an earlier one", rules)
			check(e.Every == 0, "every", "%s happens once", e.Do)
		case Wipe, LoseLedger, LoseShares, Corrupt, RegionLoss, RegionBack, Crowd: // they may happen at any time
		}
	}
	return faults
}
