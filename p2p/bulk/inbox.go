package bulk

import (
	"context"
	"errors"
	"sync"
	"time"

	"grapevine/p2p"
)

// maxHeld is the maximum memory of the parts in an inbox, in bytes. Each counts as at least minPart.
const maxHeld = 256 << 20

var (
	errUnawaited = errors.New("bulk: nobody waits for this reply")
	errFull      = errors.New("bulk: too many transfers are unfinished")
)

// inbox collects the parts that peers send. The zero value is empty.
type inbox struct {
	mu        sync.Mutex
	transfers map[transferKey]*transfer
	held      int
}

type transferKey struct {
	from p2p.NodeID
	id   transferID
}

// transfer is a request or reply that is arriving. The inbox's mutex guards it until it is complete.
type transfer struct {
	key            transferKey
	parts          map[int][]byte // by offset
	total, arrived int            // bytes
	held           int            // its share of inbox.held
	complete       chan struct{}
	advance        func()      // reports a part to the call that waits for it; nil until there is one
	expiry         *time.Timer // until then, drops it if its sender has given up
}

// open returns a transfer for which the call of ctx waits. That call must close it.
func (in *inbox) open(ctx context.Context, key transferKey) *transfer {
	in.mu.Lock()
	defer in.mu.Unlock()
	tr := in.transfer(key)
	tr.advance = progressOf(ctx)
	if tr.expiry != nil {
		tr.expiry.Stop()
	}
	return tr
}

// transfer returns a transfer, which it creates if necessary. The caller holds in.mu.
func (in *inbox) transfer(key transferKey) *transfer {
	if in.transfers == nil {
		in.transfers = map[transferKey]*transfer{}
	}
	if in.transfers[key] == nil {
		in.transfers[key] = &transfer{key: key, parts: map[int][]byte{}, complete: make(chan struct{})}
	}
	return in.transfers[key]
}

// close forgets a transfer.
func (in *inbox) close(tr *transfer) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.transfers[tr.key] == tr {
		delete(in.transfers, tr.key)
		in.held -= tr.held
	}
}

// handlePart keeps a part. Those of a request arrive before their call.
func (in *inbox) handlePart(_ context.Context, from p2p.NodeID, m []byte) ([]byte, error) {
	p, err := decodePart(m)
	if err != nil {
		return nil, err
	}
	key, cost := transferKey{from, p.id}, max(len(p.data), minPart)
	in.mu.Lock()
	defer in.mu.Unlock()
	switch {
	case p.id&replyBit != 0 && in.transfers[key] == nil:
		return nil, broken(errUnawaited)
	case in.held+cost > maxHeld:
		return nil, broken(errFull)
	}
	tr := in.transfer(key)
	if !tr.add(p) {
		return nil, errMalformed
	}
	tr.held += cost
	in.held += cost
	switch {
	case tr.advance != nil:
		tr.advance()
	case tr.expiry != nil:
		tr.expiry.Reset(stallTimeout)
	default:
		tr.expiry = time.AfterFunc(stallTimeout, func() { in.close(tr) })
	}
	return nil, nil
}

// add adds a part, and reports whether it fits those before it.
func (tr *transfer) add(p part) bool {
	if tr.arrived > 0 && p.total != tr.total || tr.parts[p.offset] != nil || tr.arrived+len(p.data) > p.total {
		return false
	}
	tr.parts[p.offset], tr.total = p.data, p.total
	if tr.arrived += len(p.data); tr.arrived == tr.total {
		close(tr.complete)
	}
	return true
}

// await returns the message once it is complete.
func (tr *transfer) await(ctx context.Context) ([]byte, error) {
	select {
	case <-tr.complete:
		return tr.join(), nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// join returns the message of a complete transfer.
func (tr *transfer) join() []byte {
	if len(tr.parts) == 1 {
		return tr.parts[0]
	}
	message := make([]byte, tr.total)
	for offset, data := range tr.parts {
		copy(message[offset:], data)
	}
	return message
}
