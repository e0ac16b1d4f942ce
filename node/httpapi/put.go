package httpapi

import (
	"fmt"
	"net/http"
	"strconv"

	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/shard"
)

// putBlob is PUT /v1/blobs. walrus-service.md §1.6
func (a *api) putBlob(w http.ResponseWriter, r *http.Request, p *writePermit) error {
	opt, err := a.storeOptions(r, p)
	if err != nil {
		return err
	}
	net, err := a.blobs.Network(r.Context())
	if err != nil {
		return err
	}
	if err := checkEpochs(opt.Epochs, net); err != nil {
		return err
	}
	params := net.Committee.Params()
	most, over := a.sizeLimit(params, opt)
	allowed, err := p.allowStore(r.Context(), opt.StoreOptions, r.ContentLength, most)
	if err != nil {
		return err
	}
	if allowed < most {
		over = overTokenLimit(allowed)
	}
	in, err := a.receiveBody(w, r, allowed, over, p.chargeQuota)
	if err != nil {
		return err
	}
	result, err := a.storeBody(r, in, int64(params.MaxBlobSize()), opt, p)
	if err != nil {
		return err
	}
	writeJSON(w, client.ToStoredFile(result))
	return nil
}

// sizeLimit returns how many bytes may be stored with these options, and the function that makes
// the error for a larger body.
func (a *api) sizeLimit(params shard.Params, opt client.FileOptions) (most int64, over func(int64, bool) problem) {
	if opt.NoSplit {
		return min(a.max, int64(params.MaxBlobSize())), a.overLimit(params, a.max)
	}
	return a.max, func(size int64, exact bool) problem { return overBodyLimit(a.max, size, exact) }
}

// storeBody stores a body as it arrives. It first waits for all of the body if the size is not
// known, or if the body is stored in parts: no part may stay if the rest is wrong.
func (a *api) storeBody(r *http.Request, in *checkedBody, whole int64, opt client.FileOptions, p *writePermit) (*client.FileResult, error) {
	if in.size >= 0 && in.size <= whole {
		return a.blobs.StoreFile(r.Context(), in, in.size, opt)
	}
	f, err := a.publish.Spill.New()
	if err != nil {
		return nil, err
	}
	defer f.Close() //nolint:errcheck // it has no name and is of no more use
	if err := f.Fill(in); err != nil {
		return nil, err
	}
	if err := p.checkSize(f.Size()); err != nil {
		return nil, err
	}
	return a.blobs.StoreFile(r.Context(), f.Reader(), f.Size(), opt)
}

// checkEpochs returns an error if storage is not sold for so many epochs.
func checkEpochs(epochs uint32, net *client.Network) error {
	if most := net.Params.MaxEpochsAhead; epochs > most {
		p := malformedProblem("epochs=%d is too many: storage is sold for 1 to %d", epochs, most)
		return &p
	}
	return nil
}

// overBodyLimit returns the problem of a body that is larger than the gateway takes. If exact is
// false, the body has at least size bytes.
func overBodyLimit(ours, size int64, exact bool) problem {
	p := problem{
		code: http.StatusRequestEntityTooLarge, status: statusSizeExceeded, reason: reasonTooLarge,
		message:  fmt.Sprintf("the body is larger than the %d bytes that this gateway takes", ours),
		metadata: map[string]string{"maxSize": strconv.FormatInt(ours, 10)},
	}
	if exact {
		p.message = fmt.Sprintf("a body of %d bytes is larger than the %d that this gateway takes", size, ours)
		p.metadata["size"] = strconv.FormatInt(size, 10)
	}
	return p
}

// overTokenLimit returns a function that makes the problem of a body that is larger than a token
// allows.
func overTokenLimit(most int64) func(int64, bool) problem {
	return func(int64, bool) problem {
		return problem{
			code: http.StatusBadRequest, status: statusFailedPrecond, reason: "INVALID_SIZE", domain: domainAuth,
			message: fmt.Sprintf("the body is larger than the %d bytes that the token allows", most),
		}
	}
}
