package config

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/committee/ledger"
)

const (
	foldersDir     = "folders" // in the configuration and in the state: a file for each folder
	folderSuffix   = ".json"
	maxFolderBytes = 1 << 20

	// StatusEvery is how often floe folder run writes the status of a folder at least.
	StatusEvery = time.Minute
)

// Folder is a folder that floe folder keeps in step with a bucket.
type Folder struct {
	Dir    string         `json:"dir"` // absolute
	Owner  ledger.Address `json:"owner"`
	Bucket string         `json:"bucket"`
	Prefix string         `json:"prefix,omitempty"`
	OneWay string         `json:"oneWay,omitempty"` // up or down; "": both ways
	Delete bool           `json:"delete,omitempty"` // one way, too
	Paused bool           `json:"paused,omitempty"`
	// Env replaces the variables that choose the network and the account, so that later defaults do not change them.
	Env map[string]string `json:"env"`
}

// ID returns a name for the folder that does not tell its path.
func (f Folder) ID() string {
	sum := sha256.Sum256([]byte(f.Dir))
	return hex.EncodeToString(sum[:8])
}

// Place returns BUCKET:PATH.
func (f Folder) Place() string { return f.Bucket + ":" + f.Prefix }

// FolderStatus is what floe folder run last knew of a folder.
type FolderStatus struct {
	SeenAt      time.Time `json:"seenAt,omitzero"`      // when it was written; zero: the work on the folder has stopped
	LastSuccess time.Time `json:"lastSuccess,omitzero"` // the end of the last run without an error
	InStepSince time.Time `json:"inStepSince,omitzero"` // the end of the last run that had anything to do; zero: not in step
	Step        string    `json:"step,omitempty"`       // of the present run
	Done        int64     `json:"done,omitempty"`
	All         int64     `json:"all,omitempty"`
	LeftOut     int       `json:"leftOut,omitempty"` // files, by the last run
	FirstLeft   string    `json:"firstLeftOut,omitempty"`
	Conflict    string    `json:"conflict,omitempty"` // the latest conflict copy, while it is there
	Error       string    `json:"error,omitempty"`
	Hint        string    `json:"hint,omitempty"`
	Warning     string    `json:"warning,omitempty"` // of the bucket's end
}

// IsWatched reports whether a process works on the folder.
func (s FolderStatus) IsWatched(now time.Time) bool { return now.Sub(s.SeenAt).Abs() < 3*StatusEvery }

// The states of a folder.
const (
	FolderInStep     = "in-step"
	FolderWorking    = "working"
	FolderIncomplete = "incomplete"
	FolderFailing    = "failing"
	FolderPaused     = "paused"
	FolderUnwatched  = "unwatched"
)

// Judge returns the state of a folder, and a text that says how it is and what to do.
func (f Folder) Judge(s FolderStatus, now time.Time) (state, says string) {
	state, says = f.judgeWork(s, now)
	if state != FolderInStep && !s.LastSuccess.IsZero() {
		says += "; last success " + s.LastSuccess.Local().Format(time.DateTime)
	}
	if s.Conflict != "" && cli.FileExists(filepath.Join(f.Dir, s.Conflict)) {
		says += "; two edits met: compare and remove " + cli.QuoteUnprintable(s.Conflict)
	}
	if s.Warning != "" {
		says += "; " + s.Warning
	}
	return state, says
}

func (f Folder) judgeWork(s FolderStatus, now time.Time) (state, says string) {
	switch {
	case f.Paused:
		return FolderPaused, "paused: floe folder resume goes on"
	case !s.IsWatched(now):
		return FolderUnwatched, "nothing keeps it in step: floe folder resume starts the service, floe folder run does the work without one"
	case s.Error != "":
		return FolderFailing, strings.TrimSuffix(cli.QuoteUnprintable(s.Error)+": "+cli.QuoteUnprintable(s.Hint), ": ")
	case s.Step != "" && s.All > 0:
		return FolderWorking, fmt.Sprintf("%s: %.0f%% done", s.Step, 100*float64(s.Done)/float64(s.All))
	case s.Step != "":
		return FolderWorking, s.Step
	case s.LeftOut > 0:
		return FolderIncomplete, fmt.Sprintf("%s left out, the first is %s", cli.FormatCount(s.LeftOut, "file"), cli.QuoteUnprintable(s.FirstLeft))
	}
	return FolderInStep, "in step since " + s.InStepSince.Local().Format(time.DateTime)
}

// Folders is the folders of a user.
type Folders struct{ configDir, stateDir string }

// OpenFolders finds the user's folders.
func OpenFolders(a *cli.App) (Folders, error) {
	configDir, err := Dir(a)
	if err != nil {
		return Folders{}, err
	}
	stateDir, err := StateDir(a)
	return Folders{filepath.Join(configDir, foldersDir), filepath.Join(stateDir, foldersDir)}, err
}

// List returns the folders in the order of their paths. With an error, it returns those that it could read.
func (s Folders) List() (all []Folder, err error) {
	entries, err := os.ReadDir(s.configDir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	faults := []error{err}
	for _, e := range entries {
		id, ok := strings.CutSuffix(e.Name(), folderSuffix)
		if !ok || strings.HasPrefix(id, ".") {
			continue
		}
		f, err := s.Read(id)
		if err == nil {
			all = append(all, f)
		} else if !errors.Is(err, fs.ErrNotExist) {
			faults = append(faults, err)
		}
	}
	slices.SortFunc(all, func(x, y Folder) int { return strings.Compare(x.Dir, y.Dir) })
	return all, errors.Join(faults...)
}

// Read returns the folder with an ID.
func (s Folders) Read(id string) (f Folder, err error) {
	path := filepath.Join(s.configDir, id+folderSuffix)
	data, err := cli.ReadBounded(path, maxFolderBytes)
	if err != nil {
		return f, err
	}
	d := json.NewDecoder(strings.NewReader(string(data)))
	d.DisallowUnknownFields()
	err = d.Decode(&f)
	if err == nil && (f.ID() != id || !filepath.IsAbs(f.Dir) || !slices.Contains([]string{"", "up", "down"}, f.OneWay)) {
		err = errors.New("floe folder add has not written it")
	}
	if err != nil {
		return f, cli.WithHint(fmt.Errorf("%s: %w", path, err), "remove that file, and add its folder again")
	}
	return f, nil
}

// Save adds or changes a folder.
func (s Folders) Save(f Folder) error { return writeFolderFile(s.configDir, f, f) }

// Remove forgets a folder.
func (s Folders) Remove(f Folder) error {
	return os.Remove(filepath.Join(s.configDir, f.ID()+folderSuffix))
}

// Status returns the status of a folder. It is zero if there is none that can be read.
func (s Folders) Status(f Folder) (status FolderStatus) {
	data, err := cli.ReadBounded(filepath.Join(s.stateDir, f.ID()+folderSuffix), maxFolderBytes)
	if err != nil || json.Unmarshal(data, &status) != nil {
		return FolderStatus{}
	}
	return status
}

// SaveStatus replaces the status of a folder.
func (s Folders) SaveStatus(f Folder, status FolderStatus) error {
	return writeFolderFile(s.stateDir, f, status)
}

// LockPath returns the file that floe folder run locks, and makes its directory.
func (s Folders) LockPath() (string, error) {
	return filepath.Join(s.stateDir, "lock"), os.MkdirAll(s.stateDir, 0o700)
}

func writeFolderFile(dir string, f Folder, content any) error {
	data, err := json.MarshalIndent(content, "", "  ")
	if err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	return cli.WritePrivateFile(filepath.Join(dir, f.ID()+folderSuffix), append(data, '\n'))
}
