package keyholder

import (
	"context"

	"github.com/floe-storage/floe/access/ibe"
)

// TakeSteps does what Run does between two pauses.
func (h *Holder) TakeSteps(ctx context.Context) (waits bool, err error) { return h.takeSteps(ctx) }

// SharesOf returns the node's shares of a generation of the current key.
func (h *Holder) SharesOf(generation uint32) []ibe.Share {
	return h.keys[len(h.keys)-1].sharesOfGeneration(generation)
}
