package inspect

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/cmd/floe/connect"
)

// checkOutcome is the outcome of a check.
type checkOutcome string

const (
	outcomeOK   checkOutcome = "ok"
	outcomeWarn checkOutcome = "warn"
	outcomeFail checkOutcome = "fail"
)

// checkFinding is the result of one check.
type checkFinding struct {
	Check   string       `json:"check"`
	Verdict checkOutcome `json:"verdict"`
	Message string       `json:"message"`
	Hint    string       `json:"hint,omitempty"` // what to do about it
}

// doctorRun is one run of floe doctor.
type doctorRun struct {
	app      *cli.App
	net      *connect.Flags
	dir      string // of a node; "": none
	findings []checkFinding
}

func newDoctorCommand(a *cli.App) *cobra.Command {
	net := connect.Flags{Timeout: time.Minute}
	var dir string
	cmd := &cobra.Command{
		Use:   "doctor",
		Short: "say what is wrong, and how to mend it",
		Long: `doctor looks at what floe needs: the files of the user and who can read them, room
on the disks, stores that were interrupted, which network is meant, which of its
peers answer by which protocol, whether they prove what they say, the clock, how many
nodes answer, and the account that would pay. With --dir it looks at the directory of
a node, too, and at that node's network. It mends nothing, and sends nothing that
costs.

Each check is one line of standard output: ok, warn or fail, and what was found; a
line below says what to do about it. With --json it is one object with a list. It
ends with status 1 if a check failed.` + cli.ExitHelp(),
		Args: cli.ExactArgs(0, "no arguments"),
		RunE: func(cmd *cobra.Command, _ []string) error {
			ctx, cancel, err := net.PrepareContext(cmd.Context(), a)
			if err != nil {
				return err
			}
			defer cancel()
			net.NodeDir = dir
			c := &doctorRun{app: a, net: &net, dir: dir}
			c.checkOwnFiles()
			c.checkDiskSpace()
			c.checkInterruptedStores()
			if dir != "" {
				c.checkNodeDir(ctx)
			}
			c.checkNetwork(ctx)
			if ctx.Err() != nil && errors.Is(ctx.Err(), context.Canceled) {
				return ctx.Err()
			}
			return c.printFindings()
		},
	}
	net.AddFlags(cmd, true)
	cmd.Flags().StringVar(&dir, "dir", "", "directory of a node to look at, too")
	return cmd
}

// addFinding records the result of a check.
func (c *doctorRun) addFinding(check string, v checkOutcome, hint, format string, args ...any) {
	text := strings.NewReplacer("\n  * ", "; ", "\n", "; ").Replace(fmt.Sprintf(format, args...)) // all on one line
	c.findings = append(c.findings, checkFinding{check, v, text, hint})
}

// addFailure records that a check failed, with the usual hint for such an error.
func (c *doctorRun) addFailure(check string, err error) {
	_, hint := cli.ClassifyError(err)
	c.addFinding(check, outcomeFail, hint, "%v", err)
}

// printFindings prints the results of all checks.
func (c *doctorRun) printFindings() error {
	failed := 0
	for _, f := range c.findings {
		if f.Verdict == outcomeFail {
			failed++
		}
	}
	report := struct {
		OK     bool           `json:"ok"`
		Checks []checkFinding `json:"checks"`
	}{failed == 0, c.findings}
	err := c.app.PrintAnswer(cli.Answer{JSON: report, Text: func(w io.Writer) {
		for _, f := range c.findings {
			cli.WriteRow(w, f.Verdict, f.Check, f.Message)
			if f.Hint != "" {
				cli.WriteRow(w, "", "", "→ "+f.Hint)
			}
		}
	}})
	if err == nil && failed > 0 {
		err = cli.ExitWith(cli.ExitError)
	}
	return err
}
