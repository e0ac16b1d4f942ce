package bucket

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/cmd/floe/config"
)

func newFolderCommand(a *cli.App) *cobra.Command {
	return cli.NewGroupCommand("folder", "keep folders in step with buckets, also after a reboot", `A folder that you add stays in step with a bucket from then on. A service of your
user does the work, and starts again after a reboot.

  floe folder add ~/Pictures
  floe folder list`,
		newFolderAddCommand(a), newFolderListCommand(a), newFolderPauseCommand(a), newFolderResumeCommand(a), newFolderRemoveCommand(a), newFolderRunCommand(a))
}

// folderReport is what --json prints of a folder.
type folderReport struct {
	ID     string `json:"id"`
	Dir    string `json:"dir"`
	Place  string `json:"place"` // BUCKET:PATH
	OneWay string `json:"oneWay,omitempty"`
	State  string `json:"state"`
	Says   string `json:"says"`
	config.FolderStatus
}

func reportFolder(folders config.Folders, f config.Folder) folderReport {
	status := folders.Status(f)
	state, says := f.Judge(status, time.Now())
	return folderReport{f.ID(), f.Dir, f.Place(), f.OneWay, state, says, status}
}

func newFolderListCommand(a *cli.App) *cobra.Command {
	var metrics bool
	cmd := &cobra.Command{
		Use:   "list",
		Short: "say how each folder is",
		Long: `list says for each folder since when it is in step, or what is left, or what is
wrong and what to do. It needs no network.

Examples:
  floe folder list
  floe folder list --metrics                # for Prometheus` + cli.ExitHelp(),
		Args: cli.ExactArgs(0, "no arguments"),
		RunE: func(*cobra.Command, []string) error {
			if metrics && a.JSON {
				return cli.WrongUsage(errors.New("--metrics and --json are two formats"), "leave out one of them")
			}
			folders, err := config.OpenFolders(a)
			if err != nil {
				return err
			}
			all, unread := folders.List()
			reports := make([]folderReport, len(all))
			for i, f := range all {
				reports[i] = reportFolder(folders, f)
			}
			switch {
			case metrics:
				return errors.Join(printFolderMetrics(a, reports), unread)
			case a.JSON && unread != nil:
				return unread
			}
			return errors.Join(printFolders(a, reports), unread)
		},
	}
	cmd.Flags().BoolVar(&metrics, "metrics", false, "print metrics in the text format of Prometheus")
	return cmd
}

func printFolders(a *cli.App, reports []folderReport) error {
	if a.JSON {
		return a.PrintJSON(struct {
			Folders []folderReport `json:"folders"`
		}{reports})
	}
	if len(reports) == 0 {
		a.PrintNotice("no folders; floe folder add DIR keeps one in a bucket")
		return nil
	}
	w := tabwriter.NewWriter(a.Out, 0, 0, 2, ' ', 0)
	cli.WriteRow(w, "FOLDER", "WAY", "BUCKET", "STATE")
	for _, r := range reports {
		cli.WriteRow(w, cli.QuoteUnprintable(r.Dir), cmp.Or(r.OneWay, "both"), cli.QuoteUnprintable(r.Place), r.Says)
	}
	return w.Flush()
}

// printFolderMetrics names folders by their IDs, because their paths are private.
func printFolderMetrics(a *cli.App, reports []folderReport) error {
	var text strings.Builder
	gauge := func(name, help string, value func(folderReport) int64) {
		fmt.Fprintf(&text, "# HELP floe_folder_%[1]s %[2]s\n# TYPE floe_folder_%[1]s gauge\n", name, help)
		for _, r := range reports {
			fmt.Fprintf(&text, "floe_folder_%s{folder=%q} %d\n", name, r.ID, value(r))
		}
	}
	gauge("last_success_time_seconds", "When a run last ended without an error; 0: never.", func(r folderReport) int64 { return max(r.LastSuccess.Unix(), 0) })
	gauge("left_out_files", "Files that the last run has left out.", func(r folderReport) int64 { return int64(r.LeftOut) })
	_, err := fmt.Fprint(a.Out, text.String())
	return err
}

// makeFolderCommand completes a command whose argument is a folder that was added.
func makeFolderCommand(a *cli.App, cmd *cobra.Command, do func(context.Context, config.Folders, config.Folder) error) *cobra.Command {
	cmd.Args = cli.ExactArgs(1, "a folder")
	cmd.Long += cli.ExitHelp(cli.ExitNotFound)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		folders, err := config.OpenFolders(a)
		if err != nil {
			return err
		}
		f, err := findFolder(folders, args[0])
		if err != nil {
			return err
		}
		return do(cmd.Context(), folders, f)
	}
	return cmd
}

// findFolder returns the folder that was added with a path, or to which the path leads. It need not exist any more.
func findFolder(folders config.Folders, path string) (config.Folder, error) {
	dir, err := filepath.Abs(path)
	if err != nil {
		return config.Folder{}, err
	}
	f, err := folders.Read(config.Folder{Dir: dir}.ID())
	if target, linkErr := filepath.EvalSymlinks(dir); errors.Is(err, fs.ErrNotExist) && linkErr == nil {
		f, err = folders.Read(config.Folder{Dir: target}.ID())
	}
	if errors.Is(err, fs.ErrNotExist) {
		return f, cli.WithHint(cli.WithText(err, dir+" was not added"), "floe folder list shows the folders that were")
	}
	return f, err
}

func newFolderPauseCommand(a *cli.App) *cobra.Command {
	return makeFolderCommand(a, &cobra.Command{
		Use:   "pause DIR",
		Short: "stop the work on a folder for now",
		Long: `pause stops the work on a folder until floe folder resume, also across reboots. It
returns when the work has stopped.

Examples:
  floe folder pause ~/Pictures
  floe folder resume ~/Pictures`,
	}, func(ctx context.Context, folders config.Folders, f config.Folder) error {
		f.Paused = true
		if err := folders.Save(f); err != nil {
			return err
		}
		if err := awaitStop(ctx, folders, f); err != nil {
			return err
		}
		return tellFolder(a, reportFolder(folders, f), "is paused")
	})
}

func newFolderResumeCommand(a *cli.App) *cobra.Command {
	var service serviceFlag
	return withFlags(makeFolderCommand(a, &cobra.Command{
		Use:   "resume DIR",
		Short: "go on with a folder",
		Long: `resume ends a pause. It also installs and starts the service, if that is missing
or the program has moved.

Examples:
  floe folder resume ~/Pictures
  floe folder resume ~/Pictures --no-service`,
	}, func(ctx context.Context, folders config.Folders, f config.Folder) error {
		f.Paused = false
		if err := folders.Save(f); err != nil {
			return err
		}
		if err := service.install(ctx, a); err != nil {
			return err
		}
		return tellFolder(a, reportFolder(folders, f), "goes on")
	}), service.addFlag)
}

func newFolderRemoveCommand(a *cli.App) *cobra.Command {
	return makeFolderCommand(a, &cobra.Command{
		Use:   "remove DIR",
		Short: "stop keeping a folder in step",
		Long: `remove stops keeping a folder in step, and returns when the work has stopped. The
files stay, here and in the bucket. The service goes with the last folder.

Examples:
  floe folder remove ~/Pictures
  floe bucket delete pictures               # if the bucket is to go, too`,
	}, func(ctx context.Context, folders config.Folders, f config.Folder) error {
		f.Paused = true // so that the command can be repeated if the work does not stop
		if err := folders.Save(f); err != nil {
			return err
		}
		if err := awaitStop(ctx, folders, f); err != nil {
			return err
		}
		if err := folders.Remove(f); err != nil {
			return err
		}
		if left, err := folders.List(); err == nil && len(left) == 0 {
			if err := removeService(ctx, a); err != nil {
				return err
			}
		}
		report := folderReport{ID: f.ID(), Dir: f.Dir, Place: f.Place(), OneWay: f.OneWay, State: "removed"}
		return tellFolder(a, report, "is no longer kept in step; its files stay, and bucket "+f.Bucket+" costs money until floe bucket delete")
	})
}

func tellFolder(a *cli.App, r folderReport, text string) error {
	if a.JSON {
		return a.PrintJSON(r)
	}
	a.PrintNotice("%s %s", cli.QuoteUnprintable(r.Dir), text)
	return nil
}

// awaitStop waits until nothing works on a paused folder, so that what the user does next stays on this machine.
func awaitStop(ctx context.Context, folders config.Folders, f config.Folder) error {
	const patience, pause = time.Minute, 50 * time.Millisecond
	for began := time.Now(); folders.Status(f).IsWatched(time.Now()) && isRunnerThere(folders); {
		if time.Since(began) > patience {
			return cli.WithHint(errors.New("the folder is paused, but the work on it has not stopped yet"), "give the command again")
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}
