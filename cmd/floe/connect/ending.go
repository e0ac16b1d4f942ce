package connect

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/cmd/floe/config"
	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/internal/bucketlife"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/node/describe"
	"github.com/floe-storage/floe/shard"
)

const (
	reminderTime = 3 * time.Second // how long a command may search for files that end soon
	remindersDir = "reminders"     // in the user's state: a file for each account, as old as its last reminder
)

// ExplainMissing replaces a "not found" error if the blob has ended. The new error says when.
func ExplainMissing(ctx context.Context, session *client.Session, id shard.BlobID, err error) error {
	if !errors.Is(err, client.ErrNotFound) {
		return err
	}
	end := client.FindEnding(ctx, session.Ledger, id)
	if end == nil {
		return err
	}
	return cli.WithHint(cli.WithText(err, fmt.Sprintf("blob %s: %s", id, FormatEnding(end, time.Now()))), "whoever has the file can store it again")
}

// FormatEnding describes for people when a blob ended.
func FormatEnding(e *client.Ending, now time.Time) string {
	return e.Format(describe.Date(e.At(), now))
}

// WarnOfEnds warns in one line if files of an account end soon.
func WarnOfEnds(a *cli.App, found *client.AccountBlobs, owner ledger.Address, dates Calendar) {
	if a.JSON {
		return
	}
	soon, first := 0, committee.Epoch(0)
	note := func(start, end committee.Epoch) {
		if end > dates.Epoch && dates.EndsSoon(start, end) {
			if soon++; first == 0 || end < first {
				first = end
			}
		}
	}
	ends := map[committee.ObjectID]committee.Epoch{}
	for _, f := range found.Files {
		ends[f.Object.ID] = f.End
	}
	for _, b := range found.Blobs() {
		end, ok := ends[b.ID]
		if !ok {
			end = b.Storage.End
		}
		note(b.Storage.Start, end)
	}
	if soon > 0 {
		a.PrintNotice("%s of account %v will end soon, the first on %s: floe blob extend keeps what you need", cli.FormatCount(soon, "file"), owner, dates.FormatEpoch(first))
	}
}

// remindOfEnds warns about files that end soon, at most once a day for each account.
func remindOfEnds(ctx context.Context, a *cli.App, session *client.Session) {
	owner := session.Wallet.Address()
	state, err := config.StateDir(a)
	if err != nil {
		return // otherwise every command would repeat the warning
	}
	path := filepath.Join(state, remindersDir, hex.EncodeToString(owner[:]))
	if info, err := os.Stat(path); err == nil && time.Since(info.ModTime()) < day {
		return
	}
	if os.MkdirAll(filepath.Dir(path), 0o700) != nil || os.WriteFile(path, nil, 0o600) != nil || os.Chtimes(path, time.Time{}, time.Now()) != nil {
		return // as above
	}
	ctx, cancel := context.WithTimeout(ctx, reminderTime)
	defer cancel()
	found, err := session.AccountBlobs(ctx, owner)
	if err != nil {
		return // the command itself reports the problem
	}
	if dates, err := FetchCalendar(ctx, session); err == nil {
		WarnOfEnds(a, found, owner, dates)
		warnOfPools(ctx, a, session, owner, dates)
	}
}

// warnOfPools warns in one line if buckets and pools of an account end soon.
func warnOfPools(ctx context.Context, a *cli.App, s *client.Session, owner ledger.Address, dates Calendar) {
	soon, first := 0, committee.Epoch(0)
	err := s.Ledger.View(ctx, func(r ledger.Reader, _ uint64) error {
		soon, first = 0, 0
		pools, err := OwnedBy(r, owner, ledger.KindPool, ledger.ReadPool)
		if err != nil {
			return err
		}
		for _, p := range pools {
			life, err := bucket.LifeOf(r, p)
			if err != nil {
				return err
			}
			if p.End > dates.Epoch && bucketlife.InDanger(life) {
				if soon++; first == 0 || life.Until < first {
					first = life.Until
				}
			}
		}
		return nil
	})
	if err == nil && soon > 0 && !a.JSON {
		a.PrintNotice("%s of account %v will end soon, the first on %s: floe bucket list shows them, floe bucket renew or fund keeps them", cli.FormatCount(soon, "bucket"), owner, dates.FormatEpoch(first))
	}
}

// DescribeStatus describes in one line what the ledger knows about a file.
func DescribeStatus(id shard.BlobID, s *client.FileStatus, dates Calendar) string {
	return fmt.Sprintf("%s: %s", id, describe.File(s, dates))
}
