package keyholder

import (
	"bytes"
	"crypto/rand"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/floe-storage/floe/access/keygen"
	"github.com/floe-storage/floe/committee/keyfile"
	"github.com/floe-storage/floe/p2p"
)

const (
	// firstPurpose is the purpose for which a node's identity derives the secret that receives shares, if the rules of the
	// network do not pass the key on. The next one is for a seed from a file.
	firstPurpose = "floe/receiver/1"
	seedPurpose  = "floe/receiver/2/"
	seedSize     = 32
	// numberSize is the size of a generation's number before its seed. After the seed of a later key comes that key's number.
	numberSize = 4
	// receiverBytes is enough randomness for several attempts to make a scalar of it.
	receiverBytes = 16 * 32

	// seedSlots is how many seeds of a key a node has at most: of the last, the present and the next generation.
	seedSlots = 3
	// seedFiles is how many seeds a node has at most. The first files are for the first key, and the others for any later one.
	seedFiles = 64
)

var errNotJoined = errors.New("keyholder: the node was absent when the shares were dealt")

// SeedFiles returns the files in [Config.Dir] that a node may have. A copy of the node needs them to have its shares.
func SeedFiles(dir string) []string {
	files := make([]string, seedFiles)
	for i := range files {
		files[i] = filepath.Join(dir, "seed-"+strconv.Itoa(i)+".key")
	}
	return files
}

// seed is the content of a file. It is useless without the node's identity, and the other way round. So the shares of a
// generation are gone for good when its seed is erased.
type seed struct {
	key, generation uint32
	secret          []byte
}

func readSeed(path string) (seed, error) {
	b, err := keyfile.Load(path)
	if err != nil {
		return seed{}, err
	}
	const size = numberSize + seedSize
	if len(b) != size && len(b) != size+numberSize {
		return seed{}, fmt.Errorf("%w: %s has no seed", keyfile.ErrMalformed, path)
	}
	s := seed{key: 1, generation: binary.BigEndian.Uint32(b), secret: b[numberSize:size]}
	if len(b) > size {
		s.key = binary.BigEndian.Uint32(b[size:])
	}
	return s, nil
}

// isGone reports whether an error says that a seed is missing or destroyed, and not only that it cannot be read now.
func isGone(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, keyfile.ErrMalformed)
}

// filesFor returns the files in which the seed of a generation can be.
func (h *heldKey) filesFor(generation uint32) []string {
	files := SeedFiles(h.cfg.Dir)
	if h.number == 1 {
		return files[generation%seedSlots:][:1]
	}
	return files[seedSlots:]
}

// makeReceiver returns the secret with which the node receives its shares of a generation. It creates the seed if there is
// none. It never replaces the seed of a later generation: the node's ledger may be far behind.
func (h *heldKey) makeReceiver(generation uint32) (keygen.Receiver, error) {
	if r, err := h.loadReceiver(generation); !isGone(err) {
		return r, err
	}
	if err := os.MkdirAll(h.cfg.Dir, 0o700); err != nil {
		return keygen.Receiver{}, fmt.Errorf("keyholder: %w", err)
	}
	files := h.filesFor(generation)
	free := slices.IndexFunc(files, func(path string) bool {
		s, err := readSeed(path)
		return isGone(err) || err == nil && s.key == h.number && s.generation+seedSlots <= generation
	})
	if free < 0 {
		return keygen.Receiver{}, fmt.Errorf("keyholder: %s has no room for a seed of generation %d", h.cfg.Dir, generation)
	}
	if err := keyfile.Erase(files[free]); err != nil {
		return keygen.Receiver{}, err
	}
	if _, err := keyfile.LoadOrCreate(files[free], func() ([]byte, error) {
		b := binary.BigEndian.AppendUint32(nil, generation)
		b = append(b, make([]byte, seedSize)...)
		_, err := rand.Read(b[numberSize:])
		if h.number > 1 {
			b = binary.BigEndian.AppendUint32(b, h.number)
		}
		return b, err
	}); err != nil {
		return keygen.Receiver{}, err
	}
	return h.loadReceiver(generation)
}

// loadReceiver is makeReceiver for a seed that exists. Otherwise, the error is [fs.ErrNotExist].
func (h *heldKey) loadReceiver(generation uint32) (keygen.Receiver, error) {
	fault := fmt.Errorf("keyholder: seed of generation %d: %w", generation, fs.ErrNotExist)
	for _, path := range h.filesFor(generation) {
		s, err := readSeed(path)
		if err == nil && s.key == h.number && s.generation == generation {
			return deriveReceiver(h.cfg.Identity, seedPurpose+hex.EncodeToString(s.secret))
		}
		if err != nil && !isGone(err) {
			fault = err
		}
	}
	return keygen.Receiver{}, fault
}

// publishedReceiver returns the secret for the key that the node has published to receive shares. If the node has none, or
// another one from a backup, the error is [fs.ErrNotExist].
func (h *heldKey) publishedReceiver(generation uint32, published []byte) (keygen.Receiver, error) {
	r, err := h.loadReceiver(generation)
	if err == nil && !isSecretOf(r, published) {
		err = fmt.Errorf("keyholder: the seed with which the node has joined generation %d: %w", generation, fs.ErrNotExist)
	}
	return r, err
}

func isSecretOf(r keygen.Receiver, published []byte) bool {
	key := r.Key()
	return bytes.Equal(key[:], published)
}

// newFirstReceiver returns the secret with which the node receives its shares of a new key. If no other shares will follow,
// it can be derived as long as the node has its identity.
func (h *heldKey) newFirstReceiver(passesOn bool) (keygen.Receiver, error) {
	if passesOn && h.cfg.Dir != "" {
		return h.makeReceiver(1)
	}
	return deriveReceiver(h.cfg.Identity, h.seedlessPurpose())
}

// firstReceiver is publishedReceiver for the first generation, which may have a secret without a seed.
func (h *heldKey) firstReceiver(published []byte) (keygen.Receiver, error) {
	if published == nil {
		return keygen.Receiver{}, fmt.Errorf("%w: %w", errNotJoined, fs.ErrNotExist)
	}
	r, err := deriveReceiver(h.cfg.Identity, h.seedlessPurpose())
	if err != nil || isSecretOf(r, published) {
		return r, err
	}
	return h.publishedReceiver(1, published)
}

// seedlessPurpose returns the purpose of a secret without a seed.
func (h *heldKey) seedlessPurpose() string {
	if h.number == 1 {
		return firstPurpose
	}
	return fmt.Sprintf("%s/%d", firstPurpose, h.number)
}

func deriveReceiver(i p2p.Identity, purpose string) (keygen.Receiver, error) {
	secret, err := i.Secret(purpose, receiverBytes)
	if err != nil {
		return keygen.Receiver{}, err
	}
	return keygen.NewReceiver(bytes.NewReader(secret))
}

// eraseReceivers erases the key's seeds of all generations before the given one.
func (h *heldKey) eraseReceivers(before uint32) error {
	var faults []error
	for _, path := range SeedFiles(h.cfg.Dir) {
		s, err := readSeed(path)
		if err == nil && s.key == h.number && s.generation < before {
			err = keyfile.Erase(path)
		}
		if !isGone(err) {
			faults = append(faults, err)
		}
	}
	return errors.Join(faults...)
}
