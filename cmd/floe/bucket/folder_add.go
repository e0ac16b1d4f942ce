package bucket

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/cmd/floe/config"
	"github.com/floe-storage/floe/cmd/floe/connect"
	"github.com/floe-storage/floe/internal/foldersync"
	"github.com/floe-storage/floe/internal/heartbeat"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/node/describe"
)

// folderAdder is one run of floe folder add.
type folderAdder struct {
	app     *cli.App
	cmd     *cobra.Command
	net     connect.Flags
	service serviceFlag
	yes     bool
	folder  config.Folder
	isNamed bool // the user has named the bucket
}

func newFolderAddCommand(a *cli.App) *cobra.Command {
	add := &folderAdder{app: a}
	add.cmd = &cobra.Command{
		Use:   "add DIR [BUCKET[:PATH]]",
		Short: "keep a folder in step with a bucket from now on",
		Long: `add keeps a folder in step with a bucket, both ways, as floe sync --both --watch
does. It says what a month will cost, and installs a service that does the work.

The bucket is called like the folder, unless you name one. If there is none, add
makes a private one that the network renews from your account. On a second machine,
the same command fetches the files. A file .floeignore says what to leave out.

Examples:
  floe folder add ~/Pictures
  floe folder add ~/work backups:laptop/work --one-way up --delete` + cli.ExitHelp(cli.ExitNotFound, cli.ExitUnavailable, cli.ExitFunds, cli.ExitWrongNetwork, cli.ExitDeclined, cli.ExitRefused, cli.ExitExists),
		Args: cli.CountArgs(-2, "a folder, and perhaps a bucket"),
		RunE: func(cmd *cobra.Command, args []string) error { return add.run(cmd.Context(), args) },
	}
	f := add.cmd.Flags()
	f.StringVar(&add.folder.OneWay, "one-way", "", "up: only from the folder to the bucket; down: only back")
	f.BoolVar(&add.folder.Delete, "delete", false, "with --one-way: remove from the target what the source does not have")
	f.BoolVarP(&add.yes, "yes", "y", false, "do not ask")
	add.service.addFlag(add.cmd)
	add.net.AddFlags(add.cmd, true)
	return add.cmd
}

func (add *folderAdder) run(ctx context.Context, args []string) error {
	a := add.app
	if err := add.readArguments(args); err != nil {
		return err
	}
	folders, err := config.OpenFolders(a)
	if err != nil {
		return err
	}
	if err := refuseOverlap(folders, add.folder); err != nil {
		return err
	}
	if err := add.net.WithSession(ctx, a, true, add.prepareBucket); err != nil {
		return err
	}
	if err := folders.SaveStatus(add.folder, config.FolderStatus{}); err != nil {
		return err
	}
	if err := folders.Save(add.folder); err != nil {
		return err
	}
	if err := add.service.install(ctx, a); err != nil {
		return err
	}
	return tellFolder(a, reportFolder(folders, add.folder), "is added, with "+add.folder.Place()+"; floe folder list says when it is in step")
}

func (add *folderAdder) readArguments(args []string) (err error) {
	f := &add.folder
	switch {
	case f.OneWay != "" && f.OneWay != "up" && f.OneWay != "down":
		return cli.WrongUsage(fmt.Errorf("--one-way %q", f.OneWay), "it is up or down")
	case f.Delete && f.OneWay == "":
		return cli.WrongUsage(errors.New("--delete is for --one-way"), "both ways, a removal always reaches the other side")
	}
	if f.Dir, err = realFolder(args[0]); err != nil {
		return err
	}
	add.isNamed = len(args) > 1
	if !add.isNamed {
		f.Bucket = bucketNameFor(args[0])
		if bucket.CheckName(f.Bucket) != nil {
			return cli.WrongUsage(fmt.Errorf("no bucket can be called like %s", f.Dir), "name one after the folder, such as photos")
		}
		return nil
	}
	p, err := parseBucketPath(withColon(args[1]))
	if err == nil && p.owner != "" {
		return cli.WrongUsage(errors.New("only your own buckets can be added"), "floe sync --watch follows one of another account")
	}
	f.Bucket, f.Prefix = p.bucket, p.path
	return err
}

// realFolder returns the absolute path of a folder, without links.
func realFolder(path string) (string, error) {
	dir, err := filepath.Abs(path)
	if err != nil {
		return "", err
	}
	if dir, err = filepath.EvalSymlinks(dir); err != nil {
		return "", cli.WithHint(err, "check the name; to fetch a bucket into a new folder, make that first")
	}
	if !cli.IsDir(dir) || !utf8.ValidString(dir) {
		return "", cli.WrongUsage(fmt.Errorf("%q is no folder, or its path is not UTF-8", path), "floe cp stores a single file")
	}
	return dir, nil
}

var notInBucketName = regexp.MustCompile(`[^a-z0-9]+`)

func bucketNameFor(path string) string {
	if dir, err := filepath.Abs(path); err == nil {
		path = dir
	}
	return strings.Trim(notInBucketName.ReplaceAllString(strings.ToLower(filepath.Base(path)), "-"), "-")
}

// isWithin reports whether a path with slashes is a folder, or is in it. "" is the top.
func isWithin(path, folder string) bool {
	return folder == "" || strings.HasPrefix(path+"/", strings.TrimSuffix(folder, "/")+"/")
}

func overlap(x, y string) bool { return isWithin(x, y) || isWithin(y, x) }

// refuseOverlap returns an error if a new folder would share files with one that was added.
func refuseOverlap(folders config.Folders, f config.Folder) error {
	all, err := folders.List()
	for _, o := range all {
		exists := fmt.Errorf("%s, in step with %s, %w", o.Dir, o.Place(), cli.ErrExists)
		switch {
		case o.Dir == f.Dir:
			return cli.WithHint(exists, "floe folder resume goes on with it; to change it, floe folder remove it first")
		case overlap(filepath.ToSlash(o.Dir), filepath.ToSlash(f.Dir)):
			return cli.WithHint(exists, "one folder cannot be in another; floe folder remove takes it off the list")
		case o.Bucket == f.Bucket && overlap(o.Prefix, f.Prefix):
			return cli.WithHint(exists, "name another bucket after the folder")
		}
	}
	return err
}

// prepareBucket says what the folder costs, and makes its bucket if there is none.
func (add *folderAdder) prepareBucket(ctx context.Context, s *client.Session) error {
	a, f := add.app, &add.folder
	cfg, err := connect.BucketConfig(a, &add.net, "")
	if err != nil {
		return err
	}
	net, err := s.Network(ctx)
	if err != nil {
		return err
	}
	f.Owner, f.Env = s.Wallet.Address(), add.pinChoices(net.Params.ChainID)
	b, err := bucket.Open(ctx, s, f.Bucket, cfg)
	isMissing := errors.Is(err, bucket.ErrNoBucket) || errors.Is(err, bucket.ErrEnded)
	if err != nil && (!isMissing || f.OneWay == "down") {
		return err
	}
	stored, used := int64(0), uint64(0)
	if !isMissing {
		if !add.isNamed && (b.Public() || len(b.Readers()) > 0) {
			return cli.WrongUsage(fmt.Errorf("others can read bucket %s", f.Bucket), "name it after the folder if that is meant, or name another")
		}
		place := bucketPath{path: f.Prefix}.findIn(b)
		for v := range b.Tree().WithPrefix(place.prefix()) {
			stored += v.Size
		}
		f.Prefix, used = place.path, b.Pool().Used
		a.PrintNotice("%s is there already, with %s", f.Place(), cli.FormatSize(uint64(stored)))
	}
	size, err := add.measure(ctx)
	if err != nil {
		return err
	}
	room, err := roomFor(net, max(size-stored, 0))
	if err != nil {
		return err
	}
	if err := add.confirm(ctx, net.Params.MonthCost(used+room), size); err != nil {
		return err
	}
	if isMissing {
		opt := bucket.UsualOptions(net)
		if opt.Monthly > 0 {
			opt.Monthly = bucket.UsualMonthly(net.Params, room)
		}
		if b, err = bucket.Create(ctx, s, f.Bucket, opt, cfg); err != nil {
			return err
		}
	}
	if err := add.forgetEarlierRuns(b); err != nil {
		return err
	}
	return tellLife(ctx, a, b)
}

// forgetEarlierRuns keeps what was removed on one side while the folder was not on the list from being removed on the other.
func (add *folderAdder) forgetEarlierRuns(b *bucket.Bucket) error {
	pair, err := foldersync.Open(foldersync.Config{Dir: add.folder.Dir, Bucket: b, Prefix: add.folder.Prefix, StateDir: syncStateDir(add.app)})
	if err != nil {
		return err
	}
	return pair.Forget()
}

func (add *folderAdder) confirm(ctx context.Context, month uint64, size int64) error {
	a := add.app
	a.PrintNotice("with %s of this folder, a month of bucket %s will cost about %s WAL", cli.FormatSize(uint64(size)), add.folder.Bucket, describe.RoundWAL(month))
	if add.yes || !a.IsInteractive() {
		return nil
	}
	return a.AskYesNo(ctx, "keep it in step, and pay for that from your account?")
}

// measure returns the bytes that the folder has to store. It leaves what cannot be read to the first run, which names it.
func (add *folderAdder) measure(ctx context.Context) (size int64, err error) {
	if add.folder.OneWay == "down" {
		return 0, nil
	}
	err = fs.WalkDir(os.DirFS(add.folder.Dir), ".", func(path string, d fs.DirEntry, err error) error {
		heartbeat.Beat()
		if err != nil && path == "." {
			return fmt.Errorf("%s: %w", add.folder.Dir, err)
		}
		if info, err := d.Info(); err == nil && info.Mode().IsRegular() {
			size += info.Size()
		}
		return ctx.Err()
	})
	return size, err
}

// roomFor estimates how many encoded bytes files take.
func roomFor(net *client.Network, size int64) (uint64, error) {
	if size == 0 {
		return 0, nil
	}
	const usualBlob = 64 << 20
	params := net.Committee.Params()
	blob := min(uint64(size), usualBlob, params.MaxBlobSize())
	encoded, err := params.EncodedSize(blob)
	return uint64(min(float64(encoded)*float64(size)/float64(blob), math.MaxInt64)), err
}

// pinChoices returns the variables with which a process in another directory and environment uses the same network and account.
func (add *folderAdder) pinChoices(chain string) map[string]string {
	a, n := add.app, &add.net
	absolute := func(name string) string {
		if path, err := filepath.Abs(name); err == nil && cli.FileExists(name) {
			return path
		}
		return name
	}
	devnet := config.DevnetDir(a)
	account := n.ChooseAccount(a, devnet)
	if !config.IsAccountName(account) || !cli.FileExists(n.Accounts.KeyPath(account)) {
		account = absolute(account)
	}
	network := cmp.Or(n.Name, a.Getenv(config.EnvNetwork), chain)
	if network != chain {
		network = absolute(network)
	}
	return map[string]string{
		config.EnvAccount: account, config.EnvNetwork: network, config.EnvDevnetDir: absolute(devnet),
		config.EnvBootstrap: strings.Join(n.Bootstrap, ","), config.EnvTrust: cmp.Or(add.cmd.Flag("trust").Value.String(), a.Getenv(config.EnvTrust)),
	}
}
