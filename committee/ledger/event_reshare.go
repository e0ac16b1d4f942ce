package ledger

import "github.com/floe-storage/floe/committee"

// ResharingAdvanced says that the holders of the network's key have come to a step of passing it on.
type ResharingAdvanced struct {
	Epoch      committee.Epoch // whose committee gets the key
	Generation uint32          // of the new holders
	Attempt    uint32
	Step       uint8 // a CeremonyStep
}

// KeyHoldersChanged says that new holders of the network's key have taken over.
type KeyHoldersChanged struct {
	Epoch      committee.Epoch
	Generation uint32
}

// KeyLieShown says that somebody has shown that a holder of the network's key has sent a wrong part of a key to a reader.
type KeyLieShown struct {
	Epoch committee.Epoch
	Node  committee.NodeID
}

// KeyHoldersCalled says that the holders of one of the network's keys have to show their shares.
type KeyHoldersCalled struct {
	Epoch  committee.Epoch
	Number uint32 // of the key
}

// KeyHolderAnswered says that a holder of one of the network's keys has shown its shares, or has lost them.
type KeyHolderAnswered struct {
	Epoch  committee.Epoch
	Node   committee.NodeID
	Number uint32 // of the key
	Lost   bool
}

// NextKeyVoted says that a member has voted to retire the network's key.
type NextKeyVoted struct {
	Epoch  committee.Epoch
	Node   committee.NodeID
	Weight uint16 // shards of all members that have done so in this epoch
}

// NetworkKeyRetired says that nothing more is encrypted under a key, and that the members make the next one.
type NetworkKeyRetired struct {
	Epoch  committee.Epoch
	Number uint32
	Voted  bool // a quorum wanted it; otherwise, too few of its shares were left
}

func (KeyHolderAnswered) kind() string { return "key_holder_answered" }
func (NextKeyVoted) kind() string      { return "next_key_voted" }
func (KeyHoldersCalled) kind() string  { return "key_holders_called" }
func (NetworkKeyRetired) kind() string { return "network_key_retired" }
func (KeyLieShown) kind() string       { return "key_lie_shown" }
func (ResharingAdvanced) kind() string { return "resharing_advanced" }
func (KeyHoldersChanged) kind() string { return "key_holders_changed" }

func (v *ResharingAdvanced) listFields(c *codec) {
	c.epoch(&v.Epoch)
	c.u32(&v.Generation)
	c.u32(&v.Attempt)
	c.u8(&v.Step)
}

func (v *KeyHoldersChanged) listFields(c *codec) {
	c.epoch(&v.Epoch)
	c.u32(&v.Generation)
}

func (v *KeyLieShown) listFields(c *codec) {
	c.epoch(&v.Epoch)
	c.nodeID(&v.Node)
}

func (v *KeyHoldersCalled) listFields(c *codec) {
	c.epoch(&v.Epoch)
	c.u32(&v.Number)
}

func (v *KeyHolderAnswered) listFields(c *codec) {
	c.epoch(&v.Epoch)
	c.nodeID(&v.Node)
	c.u32(&v.Number)
	c.bool(&v.Lost)
}

func (v *NextKeyVoted) listFields(c *codec) {
	c.epoch(&v.Epoch)
	c.nodeID(&v.Node)
	c.u16(&v.Weight)
}

func (v *NetworkKeyRetired) listFields(c *codec) {
	c.epoch(&v.Epoch)
	c.u32(&v.Number)
	c.bool(&v.Voted)
}

// reshareEventCodec is eventCodec for the events above.
func reshareEventCodec(kind string) (recordCodec[typedEvent], bool) {
	switch kind {
	case ResharingAdvanced{}.kind():
		return codecOf[typedEvent, ResharingAdvanced](), true
	case KeyHoldersChanged{}.kind():
		return codecOf[typedEvent, KeyHoldersChanged](), true
	case KeyLieShown{}.kind():
		return codecOf[typedEvent, KeyLieShown](), true
	case KeyHoldersCalled{}.kind():
		return codecOf[typedEvent, KeyHoldersCalled](), true
	case KeyHolderAnswered{}.kind():
		return codecOf[typedEvent, KeyHolderAnswered](), true
	case NextKeyVoted{}.kind():
		return codecOf[typedEvent, NextKeyVoted](), true
	case NetworkKeyRetired{}.kind():
		return codecOf[typedEvent, NetworkKeyRetired](), true
	}
	return marketEventCodec(kind)
}
