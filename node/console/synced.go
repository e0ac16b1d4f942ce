package console

import "strings"

// SyncedFolder is a folder of this machine that is kept in step with a bucket.
type SyncedFolder struct {
	Dir     string `json:"dir"`
	Place   string `json:"place"`   // BUCKET:PATH
	Says    string `json:"says"`    // how it is, and what to do
	Trouble bool   `json:"trouble"` // it needs its owner
}

// addFolders adds the folders to the first page, which must not say that all is well if one is not.
func (c *Console) addFolders(p *page, view *homeView) {
	if c.cfg.Folders == nil {
		return
	}
	var err error
	view.Folders, err = c.cfg.Folders()
	trouble := ""
	if err != nil {
		trouble = "Not all folders can be listed: floe folder list says why."
	}
	for _, f := range view.Folders {
		if f.Trouble {
			trouble = "A folder of this machine is not in step: see below."
		}
	}
	if trouble == "" {
		return
	}
	if p.Mood != moodBad {
		p.Mood = moodWait
	}
	p.Next = strings.TrimSpace(p.Next + " " + trouble)
}
