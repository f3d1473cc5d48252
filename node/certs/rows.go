package certs

import (
	"context"
	"time"

	"github.com/fxamacker/cbor/v2"

	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/store"
)

// maxOrders is the maximum number of order rows that a read returns. A scope usually has one or two.
const maxOrders = 64

// order is an attempt to get a certificate. It starts as a copy of the one before.
type order struct {
	Number  uint64     `cbor:"1,keyasint"` // from 1
	Host    string     `cbor:"2,keyasint"`
	Node    p2p.NodeID `cbor:"3,keyasint"`
	Started time.Time  `cbor:"4,keyasint"`
	Ended   time.Time  `cbor:"5,keyasint"` // zero while it runs, or if it was interrupted

	AccountKey []byte `cbor:"6,keyasint"` // PKCS #8
	ALPN       bool   `cbor:"7,keyasint"` // it uses TLS-ALPN-01, not HTTP-01
	Token      string `cbor:"8,keyasint"` // of the open challenge

	Failures   int       `cbor:"9,keyasint"`  // orders that failed or were interrupted since the last success
	Error      string    `cbor:"10,keyasint"` // of the last failure
	Advice     string    `cbor:"11,keyasint"`
	RetryAfter time.Time `cbor:"12,keyasint"` // set by the authority

	Replaces string `cbor:"13,keyasint,omitempty"` // the serial of a certificate that the operator wants renewed early
}

func (o order) running() bool { return o.Number > 0 && o.Ended.IsZero() }

// state is the decrypted content of the rows.
type state struct {
	certificate *certificate // the newest; nil if there is none
	births      []causal.Dot // of its row
	orders      []order      // of this scope, the newest first
	claims      int          // births of the newest order's row
	challenges  []order      // orders of any scope with an open challenge
}

// last returns the newest order, or the zero order if there is none.
func (s state) last() order {
	if len(s.orders) == 0 {
		return order{}
	}
	return s.orders[0]
}

func (n *member) readLatest(ctx context.Context) (state, error) {
	return consistency.Latest(ctx, n.read)
}

// read reads the rows with the consistency of ctx. It skips values that were encrypted with another secret.
func (n *member) read(ctx context.Context) (s state, err error) {
	ctx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	key := schema.Certificate(n.scope())
	found, err := n.Rows.ScanMany(ctx,
		store.Range{Slot: key.Slot, Family: key.Family, Prefix: key.Sort, Limit: 1},
		schema.CertificateOrders(n.scope(), maxOrders), schema.CertificateOrders("", maxOrders))
	if err != nil {
		return state{}, err
	}
	for _, e := range found[0] {
		for _, birth := range e.Row.Births {
			s.births = append(s.births, birth.Dot)
			if c := n.openCertificate(key.Sort, birth.Value); c.newerThan(s.certificate) {
				s.certificate = c
			}
		}
	}
	for _, e := range found[1] {
		var o order
		if birth, _ := e.Row.Last(); n.open(e.Key.Sort, birth.Value, &o) {
			if s.orders = append(s.orders, o); len(s.orders) == 1 {
				s.claims = len(e.Row.Births)
			}
		}
	}
	for _, e := range found[2] {
		for _, birth := range e.Row.Births {
			var o order
			if n.open(e.Key.Sort, birth.Value, &o) && o.Token != "" {
				s.challenges = append(s.challenges, o)
			}
		}
	}
	return s, nil
}

// share writes this node's certificate to the cluster if the rows have an older one.
func (n *member) share(ctx context.Context, s state) {
	c := n.current.Load()
	if !c.newerThan(s.certificate) {
		return
	}
	put := n.put(schema.Certificate(n.scope()), c)
	put.Ends = s.births
	if _, err := n.write(ctx, put); err != nil {
		n.cfg.Log.Debug("could not share the certificate; trying again later", "error", err)
	}
}

func (n *member) write(ctx context.Context, ms ...store.Mutation) (store.Receipt, error) {
	ctx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	return n.Rows.Write(ctx, store.Write{Mutations: ms, Serial: true})
}

func (m *Manager) put(k store.Key, value any) store.Mutation {
	return store.Mutation{Key: k, Op: store.Put, Value: m.seal(k.Sort, value)}
}

func (m *Manager) putOrder(o order) store.Mutation {
	return m.put(schema.CertificateOrder(m.scope(), o.Number), o)
}

// seal encodes and encrypts a value. It opens only under the same label.
func (m *Manager) seal(label string, value any) []byte {
	mode, _ := cbor.EncOptions{Time: cbor.TimeRFC3339Nano}.EncMode() // the options are valid
	plain, _ := mode.Marshal(value)                                  // the type of every field can be encoded
	return m.cipher.Seal(plain, label)
}

func (m *Manager) open(label string, sealed []byte, value any) bool {
	plain, err := m.cipher.Open(sealed, label)
	return err == nil && cbor.Unmarshal(plain, value) == nil
}
