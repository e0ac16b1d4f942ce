package ledger

import (
	"crypto/sha256"
	"slices"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/shard/bcs"
)

const (
	// rollCallPeriod is how often the holders of a key show their shares, in ms. A call also lasts at least stepBlocks, so
	// that a ledger that has stood still finds nobody silent.
	rollCallPeriod = 6 * 60 * 60 * 1000

	rollCallTag = "floe/roll-call/1"
)

// HolderState is what the ledger knows about the shares of a holder. Values never change their meaning.
type HolderState uint8

const (
	// HolderShown means that the holder has shown its shares in the running call, or that none has begun.
	HolderShown HolderState = iota
	// HolderCalled means that the holder has shown its shares in the last call, and not yet in the running one.
	HolderCalled
	// HolderSilent means that the holder has let a whole call pass.
	HolderSilent
	// HolderLost means that the holder has said that it has no shares.
	HolderLost
)

// rollCall is where the present holders of a key show their shares.
type rollCall struct {
	Time      uint64 // at which the call has begun, in ms since 1970
	Height    uint64
	Challenge [32]byte // hash of that block
	Urgent    bool     // a holder needs new shares at once
	Dead      bool     // too few shares were left at the beginning of the last block
	Holders   []HolderState
}

func (c *rollCall) listFields(k *codec) {
	k.u64(&c.Time)
	k.u64(&c.Height)
	k.fixed(c.Challenge[:])
	k.bool(&c.Urgent)
	k.bool(&c.Dead)
	list(k, &c.Holders, mostKeySeats, 1, func(k *codec, s *HolderState) { k.u8((*uint8)(s)) })
}

func rollCallKey() []byte { return []byte{keyCeremony, rollCallRecord} }

// readRollCall returns a call without holders if there is none.
func readRollCall(r Reader) (rollCall, error) {
	c, err := readRecord[rollCall](r, rollCallKey(), "roll call of the key's holders")
	return c, ignoreNotFound(err)
}

func (x *execution) rollCall() rollCall {
	c, err := readRollCall(x.state)
	panicIfDamaged(err)
	return c
}

// isMissing reports whether the holder at a place is silent or has lost its shares.
func (c *rollCall) isMissing(holder int) bool {
	return holder < len(c.Holders) && c.Holders[holder] >= HolderSilent
}

// withoutMissing returns a key whose missing holders are not active.
func (c *rollCall) withoutMissing(k NetworkKey) NetworkKey {
	k.Holders = slices.Clone(k.Holders)
	for i := range k.Holders {
		k.Holders[i].Active = k.Holders[i].Active && !c.isMissing(i)
	}
	return k
}

// KeyHealth says how many shares a key has left.
type KeyHealth struct {
	Seats   int           // all
	Usable  int           // seats whose holders have confirmed their shares, and are neither silent nor have lost them
	Needed  int           // seats that open a file together
	Holders []HolderState // in the order of NetworkKey.Holders; nil while the ledger does not call them
}

// Spare returns how many more shares the key can lose. If that is negative, the key opens nothing.
func (h KeyHealth) Spare() int { return h.Usable - h.Needed }

// ReadKeyHealth returns how many shares the network's key has left. If there is no key, the error is an *Error with
// CodeNotFound.
func ReadKeyHealth(r Reader) (KeyHealth, error) {
	k, err := ReadNetworkKey(r)
	if err != nil {
		return KeyHealth{}, err
	}
	c, err := readRollCall(r)
	h := KeyHealth{Holders: c.Holders}
	for _, holder := range c.withoutMissing(k).Holders {
		h.Seats += int(holder.Seats)
		if holder.Active {
			h.Usable += int(holder.Seats)
		}
	}
	h.Needed = KeyThreshold(h.Seats)
	return h, err
}

// ReadShareOccasion returns the occasion for which a node makes the proof in [ShowShares] now.
func ReadShareOccasion(r Reader, node committee.NodeID) ([32]byte, error) {
	k, err := ReadNetworkKey(r)
	if err != nil {
		return [32]byte{}, err
	}
	c, err := readRollCall(r)
	var e bcs.Encoder
	e.String(rollCallTag)
	e.Bytes(k.Points)
	e.U64(c.Height)
	e.Fixed(c.Challenge[:])
	e.Fixed(node[:])
	return sha256.Sum256(e.Data()), err
}

// advanceResharing does what is due for each key of the network. before is the running state before this block.
func (x *execution) advanceResharing(before System, now uint64) {
	if x.version < nextKeyVersion {
		x.passKeyOn(before, now)
		return
	}
	for _, number := range retiredKeys(x.state) {
		x.underKey(number, func() { x.tendKey(before, now) })
	}
	if dead := x.tendKey(before, now); dead {
		x.retireKey(false)
	}
}

// tendKey calls the holders of the key, and passes it on. It reports whether the key is dead.
func (x *execution) tendKey(before System, now uint64) (dead bool) {
	if x.state.Get(NetworkKeyKey()) == nil {
		return false
	}
	c := x.callHolders(now)
	if c.Dead || slices.Max(c.Holders) >= HolderSilent {
		x.answerLosses(&c)
	}
	x.passKeyOn(before, now)
	return c.Dead
}

// callHolders begins the next roll call if that is due. It returns the running one.
func (x *execution) callHolders(now uint64) rollCall {
	c := x.rollCall()
	if c.Holders == nil {
		k, err := ReadNetworkKey(x.state)
		panicIfDamaged(err)
		c.Holders = make([]HolderState, len(k.Holders))
	} else {
		if now < c.Time+rollCallPeriod || x.height < c.Height+stepBlocks {
			return c
		}
		for i, state := range c.Holders {
			if state < HolderSilent {
				c.Holders[i]++
			}
		}
		x.emit(KeyHoldersCalled{Epoch: x.system.Epoch, Number: ReadKeyNumber(x.state)})
	}
	c.Time, c.Height, c.Challenge = now, x.height, x.lot
	x.state.Set(rollCallKey(), encode(c))
	return c
}

// answerLosses gives the holders new shares if one of them needs that, and notes whether the key is dead. It is not while
// it has been dealt to new holders.
func (x *execution) answerLosses(c *rollCall) {
	health, err := ReadKeyHealth(x.state)
	panicIfDamaged(err)
	r, err := ReadResharing(x.state)
	panicIfDamaged(ignoreNotFound(err))
	running, isShort := err == nil, health.Spare() < 0
	awaitsEpoch := r.Step == StepFinished && r.Epoch > x.system.Epoch
	if dead := isShort && r.Step <= StepDeal; dead != c.Dead {
		c.Dead = dead
		x.state.Set(rollCallKey(), encode(*c))
		x.releaseFormerHolders(&r)
	}
	switch {
	case isShort && awaitsEpoch:
		r.Epoch = x.system.Epoch
		x.setResharing(&r)
	case isShort || !c.Urgent:
	case awaitsEpoch:
		x.beginResharing(r.Generation, r.Attempt+1, r.Former)
	case !running:
		x.considerResharing()
	}
}
