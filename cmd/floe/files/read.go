package files

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/cmd/floe/connect"
	"github.com/floe-storage/floe/cmd/floe/resolve"
	"github.com/floe-storage/floe/internal/heartbeat"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/p2p/tracing"
	"github.com/floe-storage/floe/shard"
)

func newReadCommand(a *cli.App) *cobra.Command {
	var net connect.Flags
	var what readRequest
	var strict, skip bool
	var check, span string
	cmd := &cobra.Command{
		Use:   "read ID [-o FILE]",
		Short: "read a file or a blob",
		Long: `read fetches a blob by its ID, or by the ID of a blob object, checks it and writes
its bytes to standard output, or to a file that appears only when all is there. With
--json and without -o the bytes are in the object, as base64. The ID of a file that
floe store has stored in parts gives the file; --raw gives the blob of that ID, the
list of the parts. A file that was stored with --policy is decrypted if the policy
allows your account to read it; --raw gives the encrypted bytes.

On a terminal it shows text only, and asks before it overwrites a file; --yes does not.

--range fetches only what it needs, and checks that, not the whole: 0-99 is the
first hundred bytes, 100- all after them, -100 the last hundred.` + cli.ExitHelp(cli.ExitNotFound, cli.ExitUnavailable, cli.ExitWrongNetwork, cli.ExitInconsistent, cli.ExitDeclined),
		Args: cli.ExactArgs(1, "one blob ID"),
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if what.of, err = resolve.ParseSubject(args[0], false); err != nil {
				return err
			}
			if what.out == cli.StdoutName {
				what.out = ""
			}
			if what.check, err = parseCheck(check, strict, skip); err != nil {
				return err
			}
			if what.check != shard.CheckDefault && span != "" {
				return cli.WrongUsage(errors.New("--check is about the whole blob, --range about a part"), "leave out one of them")
			}
			if span != "" {
				if what.span, err = parseByteRange(span); err != nil {
					return err
				}
			}
			ctx, cancel, err := net.PrepareContext(cmd.Context(), a)
			if err != nil {
				return err
			}
			defer cancel()
			return readBlob(ctx, a, &net, what)
		},
	}
	cmd.Flags().StringVarP(&what.out, "out", "o", "", "write to this file; - is standard output")
	cmd.Flags().BoolVarP(&what.yes, "yes", "y", false, "overwrite the file without asking")
	cmd.Flags().StringVar(&span, "range", "", "read these bytes only, such as 0-99, 100- or -100")
	cmd.Flags().BoolVar(&what.raw, "raw", false, "read the blob itself, also if it stands for a file in parts")
	cmd.Flags().StringVar(&check, "check", checkDefault, "default: check as much as makes all readers agree; strict: encode the whole blob again; none: check the slivers alone")
	cmd.Flags().BoolVar(&strict, "strict-consistency-check", false, "--check strict, in Walrus's words")
	cmd.Flags().BoolVar(&skip, "skip-consistency-check", false, "--check none, in Walrus's words")
	net.AddFlags(cmd, false)
	cmd.Flags().StringVar(&net.Account, "account", "", "account that reads a file which a policy protects, by name or by the file with its key")
	return cmd
}

// The values of --check.
const (
	checkDefault = "default"
	checkStrict  = "strict"
	checkNone    = "none"
)

// parseCheck returns how thoroughly to check a blob.
func parseCheck(word string, strict, skip bool) (shard.Check, error) {
	switch {
	case strict && skip, (strict || skip) && word != checkDefault:
		return 0, cli.WrongUsage(errors.New("--check, --strict-consistency-check and --skip-consistency-check exclude each other"), "leave out all but one of them")
	case strict, word == checkStrict:
		return shard.CheckStrict, nil
	case skip, word == checkNone:
		return shard.CheckSkip, nil
	case word == checkDefault:
		return shard.CheckDefault, nil
	}
	return 0, cli.WrongUsage(fmt.Errorf("--check %q", word), "it is one of default, strict and none")
}

// readRequest says what to read and where to write it.
type readRequest struct {
	of    resolve.Subject
	raw   bool
	span  *byteRange // nil: everything
	check shard.Check
	out   string // file; "": standard output
	yes   bool   // overwrite it without asking
}

// blobContent is implemented by *openedFile and *client.Blob.
type blobContent interface {
	Size() int64
	WriteTo(ctx context.Context, w io.Writer, check shard.Check) (int64, error)
	WriteRange(ctx context.Context, w io.Writer, off, n int64) (int64, error)
}

func readBlob(ctx context.Context, a *cli.App, net *connect.Flags, what readRequest) (err error) {
	var out *cli.OutputFile
	if what.out != "" { // before fetching anything
		if err := a.ConfirmOverwrite(ctx, what.out, what.yes); err != nil {
			return err
		}
		if out, err = cli.CreateOutput(what.out); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, out.Close()) }()
	}
	ctx, span := tracing.Start(ctx, "floe read")
	defer func() { span.End(err) }()
	session, err := net.Dial(ctx, a, false)
	if err != nil {
		return err
	}
	defer session.Close() //nolint:errcheck // nothing was written through it
	id, err := what.of.FindBlobID(ctx, a, session)
	if err != nil {
		return err
	}
	from, err := what.openContent(ctx, a, net, session, id)
	if err != nil {
		return connect.ExplainMissing(ctx, session, id, err)
	}
	if out == nil && isOutputOnScreen(a) {
		if err := what.checkIsText(ctx, from); err != nil {
			return err
		}
		_, err := what.copyWanted(ctx, &textWriter{w: a.Out}, from)
		return err
	}
	if out == nil && !a.JSON {
		_, err := what.copyWanted(ctx, heartbeat.Through(a.Out), from)
		return err
	}
	report := readReport{BlobID: id, Out: what.out}
	if out == nil {
		data := bytes.NewBuffer([]byte{}) // not nil, which would be null in JSON
		if report.Size, err = what.copyWanted(ctx, data, from); err != nil {
			return err
		}
		b := data.Bytes()
		report.Blob = &b
		return a.PrintJSON(report)
	}
	progress := a.NewProgress()
	progress.StartSubject(what.out)
	report.Size, err = what.copyWanted(ctx, &cli.ProgressWriter{Writer: out, Progress: progress, All: what.wantedLength(from.Size())}, from)
	progress.End()
	if err != nil {
		return err
	}
	if err := out.Commit(); err != nil {
		return err
	}
	if a.JSON {
		return a.PrintJSON(report)
	}
	a.PrintNotice("%s written to %s", cli.FormatSize(uint64(report.Size)), what.out)
	return nil
}

// openContent opens what a blob stands for, or with --raw the blob itself.
func (r readRequest) openContent(ctx context.Context, a *cli.App, net *connect.Flags, session *client.Session, id shard.BlobID) (blobContent, error) {
	if r.raw {
		return session.Open(ctx, id)
	}
	f, err := session.OpenFile(ctx, id)
	if err != nil {
		return nil, err
	}
	opened := openWithAccount(a, net, session, f)
	if r.span != nil || isOutputOnScreen(a) { // these depend on the size
		err = opened.openContent(ctx)
	}
	return opened, err
}

// wantedLength returns how many bytes to read if the content has size bytes.
func (r readRequest) wantedLength(size int64) int64 {
	if r.span == nil {
		return size
	}
	_, n, err := r.span.resolveFor(size)
	if err != nil {
		return 0
	}
	return n
}

// copyWanted writes the selected bytes and returns their number.
func (r readRequest) copyWanted(ctx context.Context, w io.Writer, from blobContent) (int64, error) {
	if r.span == nil {
		return from.WriteTo(ctx, w, r.check)
	}
	off, n, err := r.span.resolveFor(from.Size())
	if err != nil {
		return 0, err
	}
	return from.WriteRange(ctx, w, off, n)
}

// readReport is what --json prints.
type readReport struct {
	BlobID shard.BlobID `json:"blobId"`
	Size   int64        `json:"size"` // of the part that was read
	Out    string       `json:"out,omitempty"`
	Blob   *[]byte      `json:"blob,omitempty"` // base64, unless it went to a file
}
