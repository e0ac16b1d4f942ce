package s3

import (
	"bufio"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/floe-storage/floe/node/devnet"
	"github.com/floe-storage/floe/node/s3/sigv4"
)

// bench measures gateways of a network.
type bench struct {
	plan

	work string // directory
	net  *devnet.Net
}

// gateway is floe s3 as a process, or the gateway of the network.
type gateway struct {
	url, id, secret string

	process *exec.Cmd // nil: the gateway of the network
}

// start starts a gateway with a directory of its own, and more flags, and waits until it serves.
func (b *bench) start(ctx context.Context, dir string, flags ...string) (*gateway, error) {
	id, secret, err := b.net.S3Key()
	if err != nil {
		return nil, err
	}
	g := &gateway{id: id, secret: secret}
	g.process = exec.CommandContext(ctx, b.program, "s3", "--json", "--bind-address", "127.0.0.1:0", "--state-dir", filepath.Join(dir, "state"), "--epochs", "2")
	g.process.Args = append(g.process.Args, flags...)
	g.process.Env = b.environment(dir)
	g.process.Stderr = os.Stderr
	out, err := g.process.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := g.process.Start(); err != nil {
		return nil, err
	}
	line, err := bufio.NewReader(out).ReadBytes('\n')
	var report struct{ URL string }
	if err = errors.Join(err, json.Unmarshal(line, &report)); err != nil {
		return nil, errors.Join(fmt.Errorf("floe s3 does not serve: %w", err), g.kill())
	}
	g.url = report.URL
	return g, nil
}

// environment returns the variables for floe on a machine that keeps its files in a directory.
func (b *bench) environment(dir string) []string {
	return append(os.Environ(), "FLOE_DEVNET_DIR="+b.net.Dir(), "XDG_CACHE_HOME="+filepath.Join(dir, "cache"), "XDG_CONFIG_HOME="+dir)
}

// kill ends the process at once.
func (g *gateway) kill() error {
	err := g.process.Process.Kill()
	_ = g.process.Wait() // it was killed
	return err
}

// statusError is an answer that is no success.
type statusError struct {
	status int
	text   string
}

func (e *statusError) Error() string { return e.text }

// send sends a request, and returns the body of the answer unless to is set.
func (g *gateway) send(ctx context.Context, method, path string, body []byte, to io.Writer) ([]byte, error) {
	return g.sendWith(ctx, method, path, nil, body, to)
}

// sendWith is send with headers.
func (g *gateway) sendWith(ctx context.Context, method, path string, header http.Header, body []byte, to io.Writer) ([]byte, error) {
	r, err := http.NewRequestWithContext(ctx, method, g.url+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	maps.Copy(r.Header, header)
	hash := sigv4.Unsigned
	if len(body) < mib {
		sum := sha256.Sum256(body)
		hash = hex.EncodeToString(sum[:])
	}
	sigv4.Sign(r, g.id, g.secret, hash, time.Now())
	w, err := http.DefaultClient.Do(r)
	if err != nil {
		return nil, err
	}
	defer w.Body.Close() //nolint:errcheck // it was read
	var answer bytes.Buffer
	if to == nil || w.StatusCode/100 != 2 {
		to = &answer
	}
	if _, err := io.Copy(to, w.Body); err != nil {
		return nil, err
	}
	if w.StatusCode/100 != 2 {
		return nil, &statusError{w.StatusCode, fmt.Sprintf("%s %s: %d %s", method, path, w.StatusCode, answer.String())}
	}
	return answer.Bytes(), nil
}

// list returns the entity tags of all objects in a bucket, by key.
func (g *gateway) list(ctx context.Context, bucket string) (map[string]string, error) {
	tags := map[string]string{}
	for token := ""; ; {
		answer, err := g.send(ctx, http.MethodGet, "/"+bucket+"?list-type=2&continuation-token="+token, nil, nil)
		if err != nil {
			return nil, err
		}
		var page struct {
			Contents              []struct{ Key, ETag string }
			NextContinuationToken string
		}
		if err := xml.Unmarshal(answer, &page); err != nil {
			return nil, err
		}
		for _, o := range page.Contents {
			tags[o.Key] = o.ETag
		}
		if token = page.NextContinuationToken; token == "" {
			return tags, nil
		}
	}
}
