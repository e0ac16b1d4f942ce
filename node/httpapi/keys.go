package httpapi

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"net/http"

	"github.com/floe-storage/floe/access/ibe"
	"github.com/floe-storage/floe/access/request"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/node/httpapi/openapi"
	"github.com/floe-storage/floe/node/keyclient"
)

const (
	maxKeysBody = 16 << 10 // bytes; a request has at most 8 KiB

	reasonNoKey  = "NO_NETWORK_KEY"
	reasonPermit = "INVALID_PERMIT"
	// reasonAnnounce says that the ledger has not taken a reader's announcement.
	reasonAnnounce = "NOT_ANNOUNCED"
)

// KeySource asks the nodes that hold the network's key. *keyclient.Client implements it.
type KeySource interface {
	NetworkKey(ctx context.Context) (ibe.NetworkKey, error)
	Collect(ctx context.Context, r *request.Request) (*keyclient.Collection, error)
	// FindAnnouncement returns what the reader has to announce on the ledger first, or nil.
	FindAnnouncement(ctx context.Context, r *request.Request) (*keyclient.Announcement, error)
	// SendAnnouncement puts on the ledger what the reader has signed.
	SendAnnouncement(ctx context.Context, r *request.Request, tx []byte) error
}

// retiredKeySource is a KeySource that has retired keys, too. *keyclient.Client implements it.
type retiredKeySource interface {
	NetworkKeyWithID(ctx context.Context, id [32]byte) (ibe.NetworkKey, bool, error)
}

// NetworkKeyReport is the answer of GET /v1/keys.
type NetworkKeyReport struct {
	// PublicKey wraps the keys of files. The header of each file has its SHA-256, so a client need not believe the
	// gateway.
	PublicKey []byte `json:"publicKey"`
}

// KeysRequest is the body of POST /v1/keys.
type KeysRequest struct {
	Request []byte `json:"request"` // the canonical bytes of a request.Request
	// Announcement is the signed transaction that [KeysReport.Announce] asks for. The gateway sends it to the ledger first.
	Announcement []byte `json:"announcement,omitempty"`
}

// KeysReport is the answer of POST /v1/keys.
type KeysReport struct {
	Keys     []ReleasedKey `json:"keys"`     // one for each item, in the same order
	Receipts []KeyReceipt  `json:"receipts"` // of the nodes that have answered
	// Announce says what the reader has to put on the ledger before the nodes release the keys. Then there are no keys yet.
	Announce *NeededAnnouncement `json:"announce,omitempty"`
}

// NeededAnnouncement is what a program needs to sign a ledger.AnnounceReleases as the only message of a transaction.
type NeededAnnouncement struct {
	Items   []int  `json:"items"` // places in the request
	Nonce   uint64 `json:"nonce"`
	Expiry  uint64 `json:"expiry"`
	Fee     uint64 `json:"fee"`     // FROST
	Price   uint64 `json:"price"`   // FROST, which the ledger takes besides
	Balance uint64 `json:"balance"` // FROST, of the reader's account
}

// ReleasedKey is a key that only the client can open, or the reason why there is none.
type ReleasedKey struct {
	Key    []byte `json:"key,omitempty"`
	Denied bool   `json:"denied"` // the policy does not allow it; otherwise a later attempt may succeed
	Reason string `json:"reason,omitempty"`
}

// KeyReceipt is what a node has signed.
type KeyReceipt struct {
	Node   string `json:"node"`   // its peer ID
	Answer []byte `json:"answer"` // the canonical bytes of a request.Answer
}

// keyRoutes returns the operations with which pages and programs open files that are encrypted under a policy. There are
// none if the gateway has no KeySource.
func (a *api) keyRoutes() []route {
	if a.keys == nil {
		return nil
	}
	return []route{
		{
			Operation: openapi.Operation{
				Method: http.MethodGet, Path: "/v1/keys", ID: "get_network_key", Tag: tagRead,
				Doc: "Returns the network's key, under which files for the readers of a policy are encrypted.",
				Params: []openapi.Param{{
					Name: "id", In: openapi.InQuery,
					Doc: "The SHA-256 of a key in hexadecimal, from the header of a file. If the network has that key, also as a retired one, it is the answer.",
				}},
				Answers: []openapi.Answer{{
					Status: http.StatusOK, Doc: "The network's key.", Contents: openapi.JSON[NetworkKeyReport](),
				}},
				Faults: ledgerFaults(fault(http.StatusBadRequest, reasonMalformed), fault(http.StatusNotFound, reasonNoKey), fault(http.StatusTooManyRequests, reasonBusy)),
			},
			role: Aggregator, handle: a.limitRequests(a.reads, a.getNetworkKey),
		},
		{
			Operation: openapi.Operation{
				Method: http.MethodPost, Path: "/v1/keys", ID: "post_keys", Tag: tagRead,
				Doc:  "Asks the nodes for the keys of files whose policy allows the account that has signed the request. Only its sender can open the keys; the gateway cannot. No token is needed.",
				Body: &openapi.Body{Doc: "The signed request.", Contents: openapi.JSON[KeysRequest]()},
				Answers: []openapi.Answer{{
					Status: http.StatusOK, Doc: "A key or a reason for each item.", Contents: openapi.JSON[KeysReport](),
				}},
				Faults: ledgerFaults(fault(http.StatusForbidden, reasonPermit), fault(http.StatusForbidden, reasonAnnounce), fault(http.StatusNotFound, reasonNoKey),
					fault(http.StatusTooManyRequests, reasonBusy), fault(http.StatusRequestEntityTooLarge, reasonMalformed), fault(http.StatusRequestTimeout, reasonStalled)),
			},
			role: Aggregator, handle: a.limitRequests(a.reads, a.postKeys),
		},
	}
}

// getNetworkKey is GET /v1/keys.
func (a *api) getNetworkKey(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithTimeout(r.Context(), a.patience)
	defer cancel()
	id, err := hex.DecodeString(r.URL.Query().Get("id"))
	if err != nil || len(id) != 0 && len(id) != sha256.Size {
		a.answerProblem(w, r, malformedProblem("the ID of a key is 64 hexadecimal digits"))
		return
	}
	k, err := a.findNetworkKey(ctx, id)
	if err != nil {
		a.answerProblem(w, r, keyProblem(err))
		return
	}
	public := k.Public().Bytes()
	a.answerKeys(w, r, NetworkKeyReport{PublicKey: public[:]})
}

// findNetworkKey returns the key with an ID. If the ID is empty or of no key, it returns the current one.
func (a *api) findNetworkKey(ctx context.Context, id []byte) (ibe.NetworkKey, error) {
	if source, ok := a.keys.(retiredKeySource); ok && len(id) > 0 {
		if k, found, err := source.NetworkKeyWithID(ctx, [sha256.Size]byte(id)); found || err != nil {
			return k, err
		}
	}
	return a.keys.NetworkKey(ctx)
}

// postKeys is POST /v1/keys.
func (a *api) postKeys(w http.ResponseWriter, r *http.Request) {
	var in KeysRequest
	if fault := a.readJSON(w, r, maxKeysBody, &in); fault != nil {
		a.answerProblem(w, r, *fault)
		return
	}
	q, err := request.Parse(in.Request)
	if err != nil {
		a.answerProblem(w, r, malformedProblem("the request for keys cannot be read: %v", err))
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), a.patience)
	defer cancel()
	if needed, err := a.handleAnnouncement(ctx, q, in.Announcement); err != nil {
		a.answerProblem(w, r, keyProblem(err))
		return
	} else if needed != nil {
		a.answerKeys(w, r, needed)
		return
	}
	found, err := a.keys.Collect(ctx, q)
	if err != nil {
		a.answerProblem(w, r, keyProblem(err))
		return
	}
	out := KeysReport{Keys: []ReleasedKey{}, Receipts: []KeyReceipt{}}
	for _, result := range found.Results {
		if result.Err != nil {
			out.Keys = append(out.Keys, ReleasedKey{Denied: errors.Is(result.Err, keyclient.ErrDenied), Reason: result.Err.Error()})
			continue
		}
		key := result.Key.Bytes()
		out.Keys = append(out.Keys, ReleasedKey{Key: key[:]})
	}
	for _, receipt := range found.Receipts {
		out.Receipts = append(out.Receipts, KeyReceipt{receipt.Holder.String(), receipt.Answer.Bytes()})
	}
	a.answerKeys(w, r, out)
}

// handleAnnouncement sends the reader's announcement to the ledger, if there is one. If the reader still has to sign
// one, it returns the answer that says so.
func (a *api) handleAnnouncement(ctx context.Context, q *request.Request, tx []byte) (*KeysReport, error) {
	needed, err := a.keys.FindAnnouncement(ctx, q)
	if err != nil || needed == nil {
		return nil, err
	}
	if len(tx) > 0 {
		return nil, a.keys.SendAnnouncement(ctx, q, tx)
	}
	out := &KeysReport{Receipts: []KeyReceipt{}, Announce: &NeededAnnouncement{
		Items: needed.Items, Nonce: needed.Account.Nonce, Expiry: needed.Expiry, Fee: needed.Fee, Price: needed.Price, Balance: needed.Account.Balance,
	}}
	for range q.Items {
		out.Keys = append(out.Keys, ReleasedKey{Reason: "the ledger has no announcement of this release yet"})
	}
	return out, nil
}

func (a *api) answerKeys(w http.ResponseWriter, r *http.Request, v any) {
	text, err := json.Marshal(v)
	if err != nil {
		a.answerProblem(w, r, problemOf(err))
		return
	}
	h := w.Header()
	h.Set("Content-Type", "application/json")
	h.Set("Cache-Control", "no-store") // a policy may change at any time
	h.Set("X-Content-Type-Options", "nosniff")
	_, _ = w.Write(append(text, '\n')) // a client that has gone needs no answer
}

// keyProblem translates an error of a KeySource.
func keyProblem(err error) problem {
	switch {
	case errors.Is(err, keyclient.ErrNoKey):
		return problem{code: http.StatusNotFound, status: statusNotFound, reason: reasonNoKey, message: err.Error()}
	case errors.Is(err, request.ErrPermit):
		return problem{code: http.StatusForbidden, status: statusPermissionDenied, reason: reasonPermit, message: err.Error()}
	case errors.Is(err, keyclient.ErrNotAnnounced):
		return problem{code: http.StatusForbidden, status: statusPermissionDenied, reason: reasonAnnounce, message: err.Error()}
	case errors.Is(err, keyclient.ErrUnavailable):
		err = errors.Join(client.ErrUnavailable, err)
	}
	return problemOf(err)
}
