package httpapi_test

import (
	"bytes"
	"context"
	"encoding/hex"
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"github.com/floe-storage/floe/access/curve"
	"github.com/floe-storage/floe/access/ibe"
	"github.com/floe-storage/floe/access/request"
	"github.com/floe-storage/floe/node/httpapi"
)

// twoKeys is a network that has retired one key.
type twoKeys struct {
	httpapi.KeySource
	retired, current ibe.NetworkKey
}

func (k twoKeys) NetworkKey(context.Context) (ibe.NetworkKey, error) { return k.current, nil }

func (k twoKeys) NetworkKeyWithID(_ context.Context, id [32]byte) (ibe.NetworkKey, bool, error) {
	return k.retired, id == request.KeyID(k.retired.Public()), nil
}

func TestARetiredKeyIsServedByItsID(t *testing.T) {
	t.Parallel()
	newKey := func(secret uint64) ibe.NetworkKey {
		k, err := ibe.NewNetworkKey([]curve.G2{curve.BaseG2(curve.NewScalar(secret))})
		if err != nil {
			t.Fatal(err)
		}
		return k
	}
	keys := twoKeys{retired: newKey(5), current: newKey(7)}
	h, id := newAPI(t, httpapi.Config{Blobs: &fake{}, Keys: keys}), request.KeyID(keys.retired.Public())
	for query, key := range map[string]ibe.NetworkKey{
		"":                                 keys.current,
		"?id=" + hex.EncodeToString(id[:]): keys.retired,
		"?id=" + strings.Repeat("1", 64):   keys.current,
	} {
		res, want := do(t, h, http.MethodGet, "/v1/keys"+query, nil), key.Public().Bytes()
		var got httpapi.NetworkKeyReport
		if err := json.Unmarshal([]byte(res.body), &got); err != nil || !bytes.Equal(got.PublicKey, want[:]) {
			t.Errorf("%q: got %d %s, want the key %x", query, res.code, res.body, want)
		}
	}
	for _, malformed := range []string{"zz", "11", strings.Repeat("1", 66)} {
		if res := do(t, h, http.MethodGet, "/v1/keys?id="+malformed, nil); res.code != http.StatusBadRequest {
			t.Errorf("%q: got %d, want 400", malformed, res.code)
		}
	}
}
