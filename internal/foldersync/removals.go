package foldersync

import "fmt"

// manyFiles is from how many removals on a run in both directions checks that they are not most of a side.
const manyFiles = 10

// RemovalError says that a run has done nothing, because it would have removed files on the word of a side that is empty,
// or most of many files. [Config.Force] lets it go on.
type RemovalError struct {
	Side    string // "folder" or "bucket": where the files would be removed
	Removed int
	All     int  // files on that side
	IsEmpty bool // the other side has no files
}

// Error implements error.
func (e *RemovalError) Error() string {
	if e.IsEmpty {
		other := map[string]string{"folder": "bucket", "bucket": "folder"}[e.Side]
		return fmt.Sprintf("the %s has no files, so %d would be removed from the %s; nothing was done", other, e.Removed, e.Side)
	}
	return fmt.Sprintf("%d of the %d files in the %s would be removed; nothing was done", e.Removed, e.All, e.Side)
}

// checkRemovals returns a *RemovalError if a plan looks like the result of a disk that is not mounted, or of an accident.
// A file whose content comes again under another name is not removed.
func checkRemovals(p *plan, all nodes) error {
	local, remote := &RemovalError{Side: "folder"}, &RemovalError{Side: "bucket"}
	for _, n := range all {
		if n.local.isLeaf() {
			local.All++
		}
		if n.remote.isLeaf() {
			remote.All++
		}
	}
	stored := map[[32]byte]int{}
	for _, op := range p.operations {
		if op.action == Store && op.node.local.isHashed() && op.was.kind == absent {
			stored[op.node.local.hash]++
		}
	}
	for _, op := range p.operations {
		switch {
		case !op.was.isLeaf():
		case op.action == Remove, op.action == Discard:
			local.Removed++
		case op.action == Unstore && stored[op.was.hash] > 0:
			stored[op.was.hash]--
		case op.action == Unstore:
			remote.Removed++
		}
	}
	local.IsEmpty, remote.IsEmpty = remote.All == 0, local.All == 0
	for _, e := range []*RemovalError{local, remote} {
		isMost := p.direction == Both && e.Removed >= manyFiles && 2*e.Removed > e.All
		if e.Removed > 0 && e.IsEmpty || isMost {
			return e
		}
	}
	return nil
}
