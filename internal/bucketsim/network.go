package bucketsim

import (
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"errors"
	"fmt"
	"time"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/bls"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/ledgerrpc"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/node/orders"
	"github.com/floe-storage/floe/p2p"
	"github.com/floe-storage/floe/p2p/exchange"
	"github.com/floe-storage/floe/p2p/links"
	"github.com/floe-storage/floe/shard"
)

const (
	chainID     = "floe-buckets"
	day         = 24 * time.Hour
	epochLength = 4 * day
	epochsSold  = 8
)

// The accounts of a network. All have money.
const (
	ownerAccount = iota
	strangerAccount
	timekeeperAccount
	firstReaderAccount
	accounts = firstReaderAccount + 2
)

func accountKey(account int) ed25519.PrivateKey {
	seed := sha256.Sum256(fmt.Append(nil, "account", account))
	return ed25519.NewKeyFromSeed(seed[:])
}

func accountAddress(account int) ledger.Address {
	return ledgerrpc.NewWallet(nil, accountKey(account)).Address()
}

// network is a chain, one storage node, and the machines that use them.
type network struct {
	params     shard.Params
	chain      *chain
	storage    *storageNode
	timekeeper *ledgerrpc.Wallet
	machines   []*machine

	// The fields below exist between connect and disconnect.
	links      *links.Net
	nodeHost   *p2p.Host
	server     *exchange.Server
	clientHost *p2p.Host // of all machines
}

// machine is a computer with the key of an account.
type machine struct {
	name      string
	account   int
	line      *ledgerLine
	blobCache int64 // as client.Config.CacheSize
	cfg       bucket.Config
	session   *client.Session
	bucket    *bucket.Bucket // nil: not open
	busy      bool           // it runs an operation
}

func nodeIdentity() p2p.Identity { return p2p.NewIdentity([32]byte{1}) }

func newNetwork(shards int, rules uint64) (*network, error) {
	params, err := shard.NewParams(shards)
	if err != nil {
		return nil, err
	}
	key, err := bls.ParseSecretKey(append(make([]byte, bls.SecretKeySize-1), 1))
	if err != nil {
		return nil, err
	}
	node := ledger.Founder{Stake: ledger.FrostPerWAL, Candidate: ledger.Candidate{
		Profile: ledger.Profile{Name: "node"}, Addrs: []string{links.Addr(0)}, Account: ledger.Address{1}, BLSKey: key.PublicKey(),
		NetworkKey: nodeIdentity().ID(), ConsensusKey: [32]byte{1},
	}}
	node.Possession = key.Sign(committee.PossessionMessage(0, node.Account, node.BLSKey))
	genesis := ledger.Genesis{
		Params: ledger.Params{
			ChainID: chainID, Shards: uint16(shards), EpochDuration: uint64(epochLength.Milliseconds()), MaxEpochsAhead: epochsSold, Capacity: 1 << 40,
			StoragePrice: 5, WritePrice: 7, FeePerByte: 1, FeePerWork: 1, HandoverBlocks: 1, CommitteeSize: 100, DepositRate: 5000, BurnRate: 300,
		},
		Time: uint64(time.Now().UnixMilli()), Nodes: []ledger.Founder{node}, Timekeeper: accountAddress(timekeeperAccount), Version: rules,
	}
	for account := range accounts {
		genesis.Accounts = append(genesis.Accounts, ledger.Funding{Address: accountAddress(account), Balance: 1_000_000 * ledger.FrostPerWAL})
	}
	c, err := newChain(genesis)
	if err != nil {
		return nil, err
	}
	return &network{
		params: params, chain: c, timekeeper: ledgerrpc.NewWallet(c, accountKey(timekeeperAccount)),
		storage: &storageNode{chain: c, key: key, blobs: map[shard.BlobID]storedBlob{}},
	}, nil
}

// addMachine adds a machine. It works after the next connect.
func (n *network) addMachine(name string, account int) *machine {
	m := &machine{name: name, account: account, line: newLedgerLine(n.chain), session: &client.Session{}}
	n.machines = append(n.machines, m)
	return m
}

// connect starts the hosts, and gives each machine a new client. Open buckets stay open.
func (n *network) connect(ctx context.Context) (err error) {
	const bitsPerSecond = 1 << 30
	n.links = links.New(links.Config{BitsPerSecond: bitsPerSecond})
	n.nodeHost, err = p2p.New(ctx, p2p.Config{Network: chainID, Identity: nodeIdentity(), Listen: []string{links.Addr(0)}, ListenUDP: n.links.Listen})
	if err != nil {
		return err
	}
	if n.server, err = exchange.Serve(n.nodeHost, n.storage, exchange.ServerConfig{Params: n.params}); err != nil {
		return err
	}
	orders.Serve(n.nodeHost, n.storage.takeOrder)
	if n.clientHost, err = p2p.New(ctx, p2p.Config{Network: chainID, Listen: []string{links.Addr(1)}, ListenUDP: n.links.Listen}); err != nil {
		return err
	}
	for _, m := range n.machines {
		if err := n.replaceClient(m); err != nil {
			return err
		}
	}
	return nil
}

// disconnect stops what connect has started, even if that failed halfway.
func (n *network) disconnect() (err error) {
	for _, m := range n.machines {
		if m.session.Client != nil {
			err = errors.Join(err, m.session.Client.Close())
		}
	}
	if n.clientHost != nil {
		err = errors.Join(err, n.clientHost.Close())
	}
	if n.server != nil {
		err = errors.Join(err, n.server.Close())
	}
	if n.nodeHost != nil {
		err = errors.Join(err, n.nodeHost.Close())
	}
	if n.links != nil {
		n.links.Close()
	}
	n.links, n.nodeHost, n.server, n.clientHost = nil, nil, nil, nil
	return err
}

func (n *network) replaceClient(m *machine) error {
	wallet := ledgerrpc.NewWallet(m.line, accountKey(m.account))
	c, err := client.New(client.Config{Host: n.clientHost, Ledger: m.line, Wallet: wallet, CacheSize: m.blobCache})
	if err != nil {
		return err
	}
	m.session.Client, m.session.Wallet = c, wallet
	return nil
}

// restart makes a machine forget all that is not on its disk.
func (n *network) restart(m *machine) error {
	m.bucket = nil
	return errors.Join(m.session.Client.Close(), n.replaceClient(m))
}

// idle lets a long time pass. The hosts are stopped meanwhile, because their timers would cost more than the whole run.
func (n *network) idle(ctx context.Context, d time.Duration) error {
	if err := n.disconnect(); err != nil {
		return err
	}
	n.storage.dropUnclaimed()
	for ; d > 0; d -= time.Hour {
		time.Sleep(min(d, time.Hour))
		n.chain.makeBlock()
	}
	return n.connect(ctx)
}

func (n *network) system() (ledger.System, error) {
	state, _ := n.chain.head()
	return ledger.ReadSystem(state)
}

// endEpoch begins the next epoch before its time.
func (n *network) endEpoch(ctx context.Context) error {
	before, err := n.system()
	if err != nil {
		return err
	}
	if _, err := n.timekeeper.Send(ctx, ledger.EndEpoch{Epoch: before.Epoch}); err != nil {
		return fmt.Errorf("end epoch %d: %w", before.Epoch, err)
	}
	const mostBlocks = 10
	for range mostBlocks {
		n.chain.makeBlock()
		now, err := n.system()
		if err != nil || now.Epoch > before.Epoch {
			return err
		}
	}
	return fmt.Errorf("epoch %d does not end", before.Epoch)
}

// upgradeRules puts the next version of the rules in force.
func (n *network) upgradeRules(ctx context.Context) error {
	sys, err := n.system()
	if err != nil {
		return err
	}
	message := committee.ProtocolVersion{Epoch: sys.Epoch, Start: sys.Epoch, Version: sys.Version() + 1}.Message()
	cert := committee.Certificate{Message: message, Signers: []byte{1}, Signature: n.storage.key.Sign(message)}
	if _, err := n.timekeeper.Send(ctx, ledger.UpdateProtocol{Certificate: cert}); err != nil {
		return fmt.Errorf("upgrade the rules: %w", err)
	}
	n.chain.makeBlock()
	return nil
}
