package admin

import (
	"fmt"
	"sync"
	"time"
)

const (
	// clockSlack is how far apart the clocks of honest machines may be.
	clockSlack = 10 * time.Second
	// lagBlocks is how many blocks have to agree. One is not enough: the first block after a standstill of the whole
	// network has the time of the votes from before.
	lagBlocks = 3
	// lagSpacing is how far apart these blocks have to arrive. Blocks that come at once may be old ones that the node
	// has missed, such as the last ones of a ledger that stands still.
	lagSpacing = time.Second
)

// Lag remembers how old the last blocks were when they arrived.
type Lag struct {
	mu    sync.Mutex // mu guards the fields below.
	ages  [lagBlocks]time.Duration
	count int
	last  time.Time
}

// Came notes that a new block has just arrived. Blocks within a second count as one.
// Do not call it for a block that is only read again.
func (l *Lag) Came(block, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.count > 0 && now.Sub(l.last) < lagSpacing {
		l.ages[(l.count-1)%lagBlocks] = now.Sub(block)
		return
	}
	l.ages[l.count%lagBlocks] = now.Sub(block)
	l.count++
	l.last = now
}

// Least returns the least age of the last three blocks when they arrived, and when the last one did. It returns zeros
// until there were three.
func (l *Lag) Least() (age time.Duration, last time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.count < lagBlocks {
		return 0, time.Time{}
	}
	age = l.ages[0]
	for _, a := range l.ages {
		age = min(age, a)
	}
	return age, l.last
}

// Clock says in one sentence how wrong this machine's clock is and what to do, or returns "" if the clock is not
// known to be wrong. It compares the clock with the blocks. A block from the future means that our clock is behind.
// If new blocks are old when they arrive, and the node is not behind the chain, our clock is ahead.
func (c *Chain) Clock(now time.Time) string {
	const remedy = "set it, for instance with timedatectl set-ntp true, or this node signs nothing that counts"
	patience := max(c.Patience, clockSlack)
	switch wrong := c.BlockTime.Sub(now); {
	case c.Height == 0:
	case wrong > clockSlack:
		return fmt.Sprintf("this machine's clock is %s behind the network's: %s", roundDuration(wrong), remedy)
	case c.Lag > patience && !c.Behind && now.Sub(c.Arrived) < patience:
		return fmt.Sprintf("this machine's clock is %s ahead of the network's: %s", roundDuration(c.Lag), remedy)
	}
	return ""
}
