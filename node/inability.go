package node

import (
	"crypto/ed25519"
	"errors"
	"fmt"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
)

// Inability says why the node cannot send its duties to the ledger in the state r, and what to do. It returns "" if
// the node can, or has none.
func (n *Node) Inability(r ledger.Reader) (string, error) {
	if n.Committee().Member(n.id) == nil {
		return "", nil
	}
	return inability(r, n.id, ledger.AddressOf(n.keys.Account.Public().(ed25519.PublicKey)))
}

// inability is Node.Inability for a member. signer is the account whose key it has.
func inability(r ledger.Reader, id committee.NodeID, signer ledger.Address) (string, error) {
	const what = "it cannot report shards and audits or take part in the key for policies, and may lose stake for that"
	n, err := ledger.ReadNode(r, id)
	if refusal, ok := errors.AsType[*ledger.Error](err); ok && refusal.Code == ledger.CodeNotFound {
		return "", nil // it has just left
	}
	if err != nil {
		return "", err
	}
	if n.Account != signer {
		return fmt.Sprintf("%s: the ledger wants these from account %v, whose key is not the node's account.key", what, n.Account), nil
	}
	params, err := ledger.ReadParams(r)
	if err != nil {
		return "", err
	}
	account, err := ledger.ReadAccount(r, signer)
	if err != nil {
		return "", err
	}
	allowance, err := ledger.ReadAllowance(r, n.ID)
	if err != nil {
		return "", err
	}
	canGoFree := allowance >= ledger.MaxTxSize+ledger.MaxBlockWork
	canPay := account.Balance >= params.FeePerByte*ledger.MaxTxSize+params.FeePerWork*ledger.MaxBlockWork
	if canGoFree || canPay {
		return "", nil
	}
	return fmt.Sprintf("%s: its account has only %d FROST for fees: have money sent to %v", what, account.Balance, signer), nil
}
