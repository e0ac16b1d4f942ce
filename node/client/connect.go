package client

import (
	"context"
	"crypto/ed25519"
	"os"

	"github.com/floe-storage/floe/internal/checkpoint"
	"github.com/floe-storage/floe/node/card"
)

// Connect joins the network that a card names. The card is one line of text, which floe network
// card prints. The key pays for what is stored; nil is for reading only. [keyfile.LoadAccount] reads
// one from a file.
//
// ctx bounds only the joining. The caller must close the session. Close first lets uploads finish.
//
// The session saves what it has verified in $XDG_STATE_HOME/floe or ~/.local/state/floe, as the
// command does. So the card keeps working; see [DialConfig.StateDir].
//
// To configure more, use [Dial]. Errors: [card.ErrMalformed], and as for Dial.
func Connect(ctx context.Context, text string, key ed25519.PrivateKey) (*Session, error) {
	c, err := card.Parse(text)
	if err != nil {
		return nil, err
	}
	state, _ := checkpoint.StateDir(os.Getenv) // without a home, nothing is saved
	return Dial(ctx, DialConfig{Bootstrap: c.Peers, Root: c.Root, Genesis: c.Genesis, StateDir: state, Account: key, FinishUploads: true})
}
