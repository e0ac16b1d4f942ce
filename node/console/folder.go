package console

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/floe-storage/floe/internal/bucketlife"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/node/describe"
)

const mostInFolder = 200 // files and folders on one page

// folderView is the data of the page of a folder in a bucket.
type folderView struct {
	Bucket string      `json:"bucket"`
	Folder string      `json:"folder"` // with its slash; "": the whole bucket
	Rows   []folderRow `json:"files"`
	Next   string      `json:"next,omitempty"` // the address of the next page
	Above  string      `json:"-"`              // the address of the folder around it
}

type folderRow struct {
	Name     string `json:"name"`
	Folder   bool   `json:"folder,omitempty"`
	Size     uint64 `json:"size"`
	Modified string `json:"modified,omitempty"`
	Address  string `json:"address"`
}

// folderAddress returns the address of a folder's page.
func folderAddress(bucket, folder, after string) string {
	q := url.Values{"bucket": {bucket}}
	for key, value := range map[string]string{"folder": folder, "after": after} {
		if value != "" {
			q.Set(key, value)
		}
	}
	return "/?" + q.Encode()
}

// buildFolder shows a folder of one of the account's buckets.
func (c *Console) buildFolder(ctx context.Context, query url.Values) (*page, error) {
	owned, err := c.owned.get(ctx)
	if err != nil {
		return nil, err
	}
	name, folder := query.Get("bucket"), query.Get("folder")
	b := c.owned.bucketNamed(name)
	if i := slices.IndexFunc(owned.ended, func(e *bucket.EndedError) bool { return e.Name == name }); b == nil && i >= 0 {
		return nil, notThere("floe bucket create NAME --renew makes a bucket that the network keeps paid.", "The %v.", owned.ended[i])
	}
	if b == nil {
		return nil, notThere("The first page lists your buckets, and floe bucket create makes one.", "You have no bucket called %q.", name)
	}
	now, err := c.readNetwork(ctx)
	if err != nil {
		return nil, err
	}
	life, err := bucketlife.ReadStatus(ctx, b)
	if err != nil {
		return nil, err
	}
	view := &folderView{Bucket: name, Folder: folder, Rows: []folderRow{}}
	found := b.Tree().List(tree.Query{Prefix: folder, Delimiter: "/", After: query.Get("after"), Limit: mostInFolder})
	for _, group := range found.Groups {
		view.Rows = append(view.Rows, folderRow{Name: strings.TrimPrefix(group, folder), Folder: true, Address: folderAddress(name, group, "")})
	}
	for _, f := range found.Files {
		view.Rows = append(view.Rows, folderRow{
			Name: strings.TrimPrefix(f.Path, folder), Size: uint64(f.Size), Modified: describe.Date(f.Modified, now.now), Address: filePath(name, f.Path),
		})
	}
	if found.Next != "" {
		view.Next = folderAddress(name, folder, found.Next)
	}
	view.Above = "/"
	if folder != "" {
		above := strings.TrimSuffix(folder, "/")
		view.Above = folderAddress(name, above[:strings.LastIndex(above, "/")+1], "")
	}
	dates := describe.NewCalendar(now.Params, now.System, now.now)
	p := &page{Title: name + ":" + folder, Data: view, Mood: moodGood, command: "floe ls " + name + ":" + folder, parts: []string{"folder"}}
	p.Says = fmt.Sprintf("Its %s are safe until %s.", describe.Count(b.Tree().Len(), "file"), dates.FormatDate(life.Until))
	if b.Tree().Len() == 0 {
		p.Says, p.Next = "It has no files yet.", "floe cp FILE "+name+": stores one here."
	}
	if warning := life.Warning(); warning != "" {
		p.Mood, p.Next = moodWait, "The "+warning+"."
	}
	return p, nil
}

// bucketNamed returns a bucket of the account; nil if there is none.
func (c *ownedCache) bucketNamed(name string) *bucket.Bucket {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, b := range c.buckets {
		if b.Name() == name {
			return b
		}
	}
	return nil
}
