package bucket

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"
)

const (
	// MaxSetting is the length of the longest value of a setting, in bytes.
	MaxSetting = 128 << 10

	settingLine = "# setting "
)

// ErrOldRules says that something needs a later version of the ledger's rules.
var ErrOldRules = errors.New("the network does not run version 8 of the ledger's rules")

// Setting returns a text that a program has stored in the bucket's description, or "". Whoever can read the bucket can read it.
func (b *Bucket) Setting(key string) string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.about.setting(key)
}

func (d *bucketDescription) setting(key string) string {
	for _, line := range d.settings {
		if value, ok := strings.CutPrefix(line, settingLine+key+": "); ok {
			return value
		}
	}
	return ""
}

// ChangeSetting replaces a setting by what change returns for its present value: one line of text, or "" for none. It calls change
// again if another machine changes the description first. A key has a-z, 0-9 and hyphens. The error is [ErrUnsigned] for a bucket
// of format 1.
func (b *Bucket) ChangeSetting(ctx context.Context, key string, change func(old string) string) error {
	if key == "" || strings.Trim(key, "abcdefghijklmnopqrstuvwxyz0123456789-") != "" {
		return fmt.Errorf("%.80q is not the key of a setting", key)
	}
	return b.replaceAnchor(ctx, func(now *bucketState) (*bucketDescription, error) {
		return now.about.withSetting(key, change(now.about.setting(key)))
	})
}

func (d *bucketDescription) withSetting(key, value string) (*bucketDescription, error) {
	switch {
	case value == d.setting(key):
		return d, nil
	case !d.isSigned():
		return nil, fmt.Errorf("bucket %s: %w", d.name, ErrUnsigned)
	case len(value) > MaxSetting || !utf8.ValidString(value) || strings.ContainsAny(value, "\r\n"):
		return nil, fmt.Errorf("the setting %s is not one line of UTF-8 with at most %d bytes", key, MaxSetting)
	}
	next, label := *d, settingLine+key+": "
	next.settings = slices.DeleteFunc(slices.Clone(d.settings), func(line string) bool { return strings.HasPrefix(line, label) })
	if value != "" {
		next.settings = append(next.settings, label+value)
	}
	return &next, nil
}

// CheckAmendable returns nil if the bucket takes entries of the kinds [tree.Drop] and [tree.Note]. Otherwise the error is
// [ErrUnsigned] or [ErrOldRules]: without checkpoints, cleaning could delete such an entry and keep its version.
func (b *Bucket) CheckAmendable() error {
	now := b.snapshot()
	return now.checkAmendable()
}

func (s *bucketState) checkAmendable() error {
	switch {
	case !s.about.isSigned():
		return fmt.Errorf("bucket %s: %w", s.about.name, ErrUnsigned)
	case !s.hasCheckpoints():
		return ErrOldRules
	}
	return nil
}
