package bucket

import (
	"sync"

	"github.com/floe-storage/floe/committee"
)

// maxAnchors is how many anchors are remembered. Each has some hundred bytes.
const maxAnchors = 10_000

// Anchors remembers the anchors of buckets, so that a server that often lists them fetches each one once. The zero value
// remembers none yet. It is safe for concurrent use.
type Anchors struct {
	mu    sync.Mutex                      // mu guards the field below.
	known map[committee.ObjectID]poolBlob // by pool
}

// addKnownAnchor adds the anchor of a pool to the members, if it is known.
func (a *Anchors) addKnownAnchor(pool committee.ObjectID, members map[committee.ObjectID]*poolBlob) {
	if a == nil {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if m, ok := a.known[pool]; ok && members[m.object] == nil {
		members[m.object] = &m
	}
}

// keepAnchor keeps the anchor of a pool.
func (a *Anchors) keepAnchor(pool committee.ObjectID, m *poolBlob) {
	if a == nil {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.known == nil || len(a.known) >= maxAnchors {
		a.known = map[committee.ObjectID]poolBlob{}
	}
	kept := *m
	kept.cached = false
	a.known[pool] = kept
}
