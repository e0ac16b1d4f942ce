package foldersync

import (
	"cmp"
	"slices"
)

// Direction says which side changes.
type Direction uint8

// The directions.
const (
	Up   Direction = iota // the bucket becomes like the folder
	Down                  // the folder becomes like the bucket
	Both                  // each gets the changes of the other
)

// Action is the kind of an operation. Those in the folder come first, in the order in which they are carried out.
type Action uint8

// The actions.
const (
	SetAside    Action = iota // renames something in the folder to a conflict copy
	Discard                   // moves a file that no version has to the folder of removed files
	Remove                    // from the folder
	MakeFolder                // in the folder
	Move                      // in the folder, in the place of Remove and Write
	Write                     // a file or link in the folder
	SetMetadata               // time and mode in the folder
	Store                     // in the bucket
	Unstore                   // removes from the bucket
	Untangle                  // renames a file of the bucket that has the name of a folder to a conflict copy
)

// operation is one step of a plan.
type operation struct {
	action Action
	node   *node
	was    item  // what the operation replaces or removes on its side
	from   *node // of a Move
}

// rules are the settings that the planner needs.
type rules struct {
	direction    Direction
	deletes      bool // one way: it removes what the source does not have
	keepsFolders bool // the bucket can have entries for folders, and modes
	skipsTop     bool // time and mode of the pair's own folders stay as they are
}

// plan is what a pass does.
type plan struct {
	rules

	operations []operation
	agreed     []*node // are in step, and have another base than that
	forgotten  []*node // have a base, and are not in step
	same       int     // files and links that are in step
}

// makePlan decides what to do about the paths below a node. It only reads them.
func makePlan(top *node, r rules) *plan {
	p := &plan{rules: r}
	p.visit(top, false)
	p.findMoves()
	slices.SortFunc(p.operations, func(a, b operation) int {
		if a.action == Remove && b.action == Remove {
			a, b = b, a // what is in a folder goes before it
		}
		return cmp.Or(cmp.Compare(a.action, b.action), cmp.Compare(a.node.path, b.node.path))
	})
	return p
}

func (p *plan) add(action Action, n *node, was item) {
	p.operations = append(p.operations, operation{action: action, node: n, was: was})
}

func (p *plan) forget(n *node) {
	if n.base != (base{}) {
		p.forgotten = append(p.forgotten, n)
	}
}

// visit plans for a path and all below it, and reports whether the folder on this machine has it afterwards. isNew says that
// the folder will have nothing there, whatever it has now.
func (p *plan) visit(n *node, isNew bool) (stays bool) {
	switch {
	case isNew:
		p.forget(n)
		return p.create(n)
	case n.local.kind == unknown:
		return true
	case n.hidden.kind != absent && p.direction == Both:
		p.add(Untangle, n, item{})
		return n.local.kind != absent
	case n.local.hasContentOf(&n.remote) || isInStep(n):
		p.unstoreHidden(n, p.direction == Up)
		return p.matchMetadata(n)
	}
	switch p.winnerAt(n) {
	case Up:
		p.push(n)
		return n.local.kind != absent
	default:
		return p.pull(n)
	}
}

func (p *plan) visitChildren(n *node, isNew bool) (anyStays bool) {
	for _, child := range n.children {
		anyStays = p.visit(child, isNew) || anyStays
	}
	return anyStays
}

// isInStep reports whether both sides have the contents of the base.
func isInStep(n *node) bool {
	return n.local.hasContentOf(&n.base.local) && n.remote.hasContentOf(&n.base.remote)
}

// winnerAt returns in which direction a path goes whose contents differ. In a conflict the bucket keeps the name.
func (p *plan) winnerAt(n *node) Direction {
	switch {
	case p.direction != Both:
		return p.direction
	case !hasLocalChange(n):
		return Down
	case !hasRemoteChange(n), n.remote.kind == absent: // an edit wins against a removal
		return Up
	}
	return Down
}

// hasLocalChange reports whether a path differs from its base in the folder. Below it, removals do not count.
func hasLocalChange(n *node) bool {
	return !n.local.hasContentOf(&n.base.local) || n.holdsOthers || slices.ContainsFunc(n.children, func(child *node) bool {
		return child.local.kind != absent && hasLocalChange(child)
	})
}

// hasRemoteChange is hasLocalChange for the bucket.
func hasRemoteChange(n *node) bool {
	return !n.remote.hasContentOf(&n.base.remote) || n.hidden.kind != absent || slices.ContainsFunc(n.children, func(child *node) bool {
		return child.remote.kind != absent && hasRemoteChange(child)
	})
}

// matchMetadata plans for a path with the same content on both sides.
func (p *plan) matchMetadata(n *node) (stays bool) {
	switch {
	case n.local.kind == absent:
		p.forget(n)
	case p.metadataGoes(n) == Up:
		p.add(Store, n, n.remote)
	case p.metadataGoes(n) == Down:
		p.add(SetMetadata, n, n.local)
	default:
		if n.local.isLeaf() {
			p.same++
		}
		if n.base != (base{n.local, n.remote}) {
			p.agreed = append(p.agreed, n)
		}
	}
	p.visitChildren(n, false)
	return n.local.kind != absent
}

// metadataGoes returns in which direction time and mode of a path go, or Both if they stay.
func (p *plan) metadataGoes(n *node) Direction {
	l, r, b := &n.local, &n.remote, &n.base
	isKnown := b.local.kind == l.kind
	isLocalNew, isRemoteNew := !isKnown || !l.hasMetadataOf(&b.local), !isKnown || !r.hasMetadataOf(&b.remote)
	lacksMode := p.keepsFolders && p.direction == Up && l.mode != 0 && r.mode == 0
	switch {
	case n.path == "" && p.skipsTop, l.kind == folder && !p.keepsFolders, r.isImplied && p.direction == Down:
		return Both
	case !isLocalNew && !isRemoteNew, l.hasMetadataOf(r) && !lacksMode:
		return Both
	case p.direction != Both:
		return p.direction
	case r.isImplied, !isRemoteNew, isKnown && !l.hasModeOf(&b.local) && r.hasModeOf(&b.remote):
		return Up
	}
	return Down
}

// push makes the bucket like the folder at a path.
func (p *plan) push(n *node) {
	if n.local.kind == absent {
		p.unstoreAll(n, p.deletes || p.direction == Both)
		return
	}
	if n.local.isLeaf() {
		if n.remote.kind == folder {
			p.unstoreAll(n, true)
		}
		p.add(Store, n, leafOrNothing(cmp.Or(n.hidden, n.remote)))
		return
	}
	if n.remote.isLeaf() {
		p.add(Unstore, n, n.remote)
	}
	if p.keepsFolders {
		p.add(Store, n, item{})
	} else {
		p.forget(n)
	}
	p.visitChildren(n, false)
}

func leafOrNothing(i item) item {
	if !i.isLeaf() {
		return item{}
	}
	return i
}

// unstoreAll forgets a path and all below it. If removes is set, it also removes them from the bucket.
func (p *plan) unstoreAll(n *node, removes bool) {
	if removes && n.remote.kind != absent && !n.remote.isImplied {
		p.add(Unstore, n, n.remote)
	} else {
		p.forget(n)
	}
	p.unstoreHidden(n, removes && n.local.kind == absent)
	for _, child := range n.children {
		p.unstoreAll(child, removes)
	}
}

// unstoreHidden removes a file of the bucket that has the name of a folder, if there is one and removes is set.
func (p *plan) unstoreHidden(n *node, removes bool) {
	if removes && n.hidden.isLeaf() {
		p.add(Unstore, n, n.hidden)
	}
}

// pull makes the folder like the bucket at a path.
func (p *plan) pull(n *node) (stays bool) {
	switch {
	case n.remote.kind == absent:
		return p.pullRemoval(n)
	case n.local.kind == absent && n.remote.kind == folder:
		p.add(MakeFolder, n, item{})
		p.visitChildren(n, false)
		return true
	case !p.isExpendable(n):
		p.add(SetAside, n, n.local)
	case n.local.isLeaf() && n.remote.isLeaf():
		p.add(Write, n, n.local)
		return true
	default:
		p.removeAll(n)
	}
	return p.create(n)
}

// create plans to give the folder what the bucket has at a path, where the folder will have nothing.
func (p *plan) create(n *node) (stays bool) {
	if n.remote.kind == folder {
		p.add(MakeFolder, n, item{})
	} else if n.remote.isLeaf() {
		p.add(Write, n, item{})
	}
	p.visitChildren(n, true)
	return n.remote.kind != absent
}

// isExpendable reports whether nothing at or below a path exists only in the folder.
func (p *plan) isExpendable(n *node) bool {
	if p.direction == Both {
		return n.local.kind == absent || !hasLocalChange(n)
	}
	if n.local.isLeaf() {
		return n.isSaved || n.local.hasContentOf(&n.base.local)
	}
	return n.local.kind != unknown && !n.holdsOthers && !slices.ContainsFunc(n.children, func(child *node) bool { return !p.isExpendable(child) })
}

// removeAll plans to remove a path and all below it from the folder.
func (p *plan) removeAll(n *node) {
	if n.local.kind != absent {
		p.add(Remove, n, n.local)
	}
	for _, child := range n.children {
		p.removeAll(child)
	}
}

// pullRemoval plans for a path that only the folder has.
func (p *plan) pullRemoval(n *node) (stays bool) {
	if p.direction == Down && (!p.deletes || isConflictCopy(n.path)) {
		p.unstoreAll(n, false)
		return true
	}
	if n.local.isLeaf() && p.isExpendable(n) {
		p.add(Remove, n, n.local)
		return false
	}
	if n.local.isLeaf() {
		p.add(Discard, n, n.local)
		return false
	}
	mayBeEmptied := p.direction == Both && !p.keepsFolders // the bucket has lost it with its last file
	stays = p.visitChildren(n, false) || n.holdsOthers || mayBeEmptied
	if stays {
		p.forget(n)
	} else {
		p.add(Remove, n, n.local)
	}
	return stays
}

// findMoves makes one operation of a file that leaves the folder and a new one with the same content.
func (p *plan) findMoves() {
	leaving := map[[32]byte][]*node{}
	for _, op := range p.operations {
		if op.action == Remove && op.was.kind == file {
			leaving[op.was.hash] = append(leaving[op.was.hash], op.node)
		}
	}
	moved := map[*node]bool{}
	for i := range p.operations {
		op := &p.operations[i]
		if sources := leaving[op.node.remote.hash]; op.action == Write && op.node.remote.kind == file && len(sources) > 0 {
			op.action, op.from, leaving[op.node.remote.hash] = Move, sources[0], sources[1:]
			moved[op.from] = true
		}
	}
	p.operations = slices.DeleteFunc(p.operations, func(op operation) bool { return op.action == Remove && moved[op.node] })
}
