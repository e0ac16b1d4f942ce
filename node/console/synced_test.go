package console

import (
	"net/http"
	"strings"
	"testing"

	"github.com/floe-storage/floe/node/httpapi"
)

func TestFoldersAreShownOnlyToTheOwner(t *testing.T) {
	t.Parallel()
	for access, isShown := range map[httpapi.Access]bool{owner: true, {Read: true}: false} {
		c := newTestConsole(t, newFakeNetwork(t), func(cfg *Config) {
			cfg.Access = func(*http.Request) httpapi.Access { return access }
			cfg.Folders = func() ([]SyncedFolder, error) {
				return []SyncedFolder{{Dir: "/home/a/Pictures", Place: "pictures:", Says: "the disk is full", Trouble: true}}, nil
			}
		})
		body := visitPage(t, c, "/").Body.String()
		for _, text := range []string{"/home/a/Pictures", "the disk is full", "is not in step"} {
			if strings.Contains(body, text) != isShown {
				t.Errorf("with %+v, %q is shown: %v", access, text, !isShown)
			}
		}
	}
}
