package comet

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"

	cmtproto "github.com/cometbft/cometbft/proto/tendermint/types"
	"github.com/cometbft/cometbft/types"

	"github.com/floe-storage/floe/committee/light"
)

// A fresh trust root is newer than every snapshot. Each header has the hash of the one before, so the root proves
// all earlier headers, without any signature.
const (
	maxHeaders    = 1000                  // in one answer
	maxHeaderSize = 1 << 10               // bytes; CometBFT's have at most 626
	maxWalk       = 2 * DefaultKeepBlocks // headers between a snapshot and the root
)

// headersDownFrom answers askHeaders: up to count headers, from a height downwards. It returns nil if we do not have
// the first.
func (l *snapshotServer) headersDownFrom(ctx context.Context, height uint64, count uint32) []byte {
	c, err := l.n.enterChain(ctx)
	if err != nil {
		return nil
	}
	defer c.leave()
	if height > uint64(c.engine.blocks.Height()) {
		return nil
	}
	var out []byte
	for i := range min(uint64(count), maxHeaders, height) {
		meta := c.engine.blocks.LoadBlockMeta(int64(height - i))
		if meta == nil {
			break
		}
		header, err := meta.Header.ToProto().Marshal()
		if err != nil {
			break
		}
		out = append(binary.LittleEndian.AppendUint16(out, uint16(len(header))), header...)
	}
	return out
}

// fetchHeaders returns at least one header and at most count, which the peer says go from a height downwards. errLent
// means that the peer lied.
func (s snapshotSource) fetchHeaders(ctx context.Context, height uint64, count uint32) ([]*types.Header, error) {
	b, err := s.sendQuestion(ctx, snapshotQuestion{what: askHeaders, height: height, index: count}, int(count)*(2+maxHeaderSize))
	if err != nil {
		return nil, err
	}
	return parseHeaders(b, int(count))
}

func parseHeaders(b []byte, limit int) (headers []*types.Header, err error) {
	for len(b) >= 2 && len(headers) < limit {
		end := 2 + int(binary.LittleEndian.Uint16(b))
		var pb cmtproto.Header
		if end > len(b) || pb.Unmarshal(b[2:end]) != nil {
			break
		}
		header, err := types.HeaderFromProto(&pb)
		if err != nil {
			break
		}
		headers, b = append(headers, &header), b[end:]
	}
	if len(b) > 0 || len(headers) == 0 {
		return nil, fmt.Errorf("%w: no list of 1 to %d headers", errLent, limit)
	}
	return headers, nil
}

// fetchOneHeader is fetchHeaders for a peer of an earlier release, which knows only light blocks.
func (s snapshotSource) fetchOneHeader(ctx context.Context, chainID string, height uint64) ([]*types.Header, error) {
	raw, err := s.LightBlock(ctx, height)
	if err != nil {
		return nil, err
	}
	b, err := light.ParseBlock(chainID, raw)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errLent, err)
	}
	return []*types.Header{b.Header}, nil
}

// parentOf returns the root that names the header before h. If at does not name h, the error is errLent.
func parentOf(at light.Root, h *types.Header) (light.Root, error) {
	if !bytes.Equal(h.Hash(), at.Hash[:]) {
		return at, fmt.Errorf("%w: header %d is not the one that the trust root leads to", errLent, at.Height)
	}
	at.Height--
	copy(at.Hash[:], h.LastBlockID.Hash)
	return at, nil
}

// walkBack follows the hashes from the trust root down to the snapshot. It returns the roots that name the headers
// of the snapshot's proof, as far as these lie before the trust root.
func (j *joinAttempt) walkBack(ctx context.Context) (map[uint64]light.Root, error) {
	at, roots := j.client.Root(), map[uint64]light.Root{}
	if at.Height > j.offer.height+maxWalk {
		return nil, fmt.Errorf("%w: %d", light.ErrFar, at.Height-j.offer.height)
	}
	for at.Height > j.offer.height {
		err := j.askSources(ctx, func(ctx context.Context, s snapshotSource) error {
			headers, err := s.fetchHeaders(ctx, at.Height, uint32(min(at.Height-j.offer.height, maxHeaders)))
			if errors.Is(err, errNotLent) {
				headers, err = s.fetchOneHeader(ctx, at.ChainID, at.Height)
			}
			if err != nil {
				return err
			}
			for _, h := range headers {
				if at, err = parentOf(at, h); err != nil {
					return err
				}
				if at.Height <= j.offer.height+checkedTurns {
					roots[at.Height] = at
				}
			}
			return nil
		})
		if err != nil {
			return nil, fmt.Errorf("header %d, on the way back from the trust root: %w", at.Height, err)
		}
	}
	return roots, nil
}

// namedBlock fetches the light block that a root names.
func (j *joinAttempt) namedBlock(ctx context.Context, root light.Root) (b *types.LightBlock, err error) {
	err = j.askSources(ctx, func(ctx context.Context, s snapshotSource) error {
		raw, err := s.LightBlock(ctx, root.Height)
		if err != nil {
			return err
		}
		if b, err = light.ParseBlock(root.ChainID, raw); err != nil {
			return fmt.Errorf("%w: %w", errLent, err)
		}
		if _, err := parentOf(root, b.Header); err != nil {
			return err
		}
		if err := b.ValidatorSet.VerifyCommit(root.ChainID, b.Commit.BlockID, b.Height, b.Commit); err != nil {
			return fmt.Errorf("%w: %w", errLent, err)
		}
		return nil
	})
	return b, err
}
