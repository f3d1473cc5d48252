package operator

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/fxamacker/cbor/v2"
	"golang.org/x/sync/errgroup"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/node/apitypes"
	"grapevine/p2p"
	"grapevine/store"
)

const (
	// protoHeld requests a node's copies of some rows. The request is a heldRequest and the reply a
	// heldReply, both in CBOR.
	protoHeld = "node/held"
	// heldTimeout is the timeout for a node's reply.
	heldTimeout = 2 * time.Second
	// maxHeld is the maximum number of rows in one request.
	maxHeld = 16
	// heldOthers is the maximum number of non-owners that are queried. They may hold hints, or
	// copies of partitions that have moved.
	heldOthers = 16
	heldAtOnce = 16
)

type heldRequest struct {
	Partition store.Partition `cbor:"1,keyasint"`
	Keys      []heldKey       `cbor:"2,keyasint"`
}

// anyStrings decodes keys, which need not be UTF-8. Its options are constants, and valid.
var anyStrings, _ = cbor.DecOptions{UTF8: cbor.UTF8DecodeInvalid}.DecMode()

type heldKey struct {
	Slot   store.Slot   `cbor:"1,keyasint"`
	Family store.Family `cbor:"2,keyasint"`
	Sort   string       `cbor:"3,keyasint"`
}

type heldReply struct {
	Rows     [][]byte `cbor:"1,keyasint"` // in the order of the request
	Seen     []byte   `cbor:"2,keyasint"`
	CaughtUp bool     `cbor:"3,keyasint"`
}

// answerHeld is the handler of protoHeld.
func (s *Service) answerHeld(_ context.Context, _ p2p.NodeID, request []byte) ([]byte, error) {
	var in heldRequest
	if err := anyStrings.Unmarshal(request, &in); err != nil || len(in.Keys) > maxHeld {
		return nil, &p2p.RemoteError{Code: "malformed", Message: "the request cannot be read: it is from a different version"}
	}
	keys := make([]store.Key, len(in.Keys))
	for n, k := range in.Keys {
		keys[n] = store.Key{Slot: k.Slot, Family: k.Family, Sort: k.Sort}
	}
	rows, seen, err := s.cfg.Store.Held(in.Partition, keys)
	if err != nil {
		return nil, &p2p.RemoteError{Code: "unavailable", Message: err.Error()}
	}
	out := heldReply{Seen: seen.Append(nil), CaughtUp: s.owns(in.Partition) && !s.cfg.Store.Lags(in.Partition)}
	for _, row := range rows {
		out.Rows = append(out.Rows, row.Append(nil))
	}
	return cbor.Marshal(out)
}

func (s *Service) owns(p store.Partition) bool {
	ring := s.cfg.Store.Ring()
	return ring != nil && slices.Contains(ring.Owners(p), s.self())
}

// held is a node's answer: its copies of some rows of a partition.
type held struct {
	apitypes.ExplainedOwner
	seen *causal.Vector
	rows []crdt.Row
}

// gather queries every node that may have a copy of some rows of one partition. The replies are in
// order of preference, owners first.
func (s *Service) gather(ctx context.Context, p store.Partition, keys []store.Key) []*held {
	request := heldRequest{Partition: p}
	for _, k := range keys {
		request.Keys = append(request.Keys, heldKey{k.Slot, k.Family, k.Sort})
	}
	answers := s.holders(p)
	var all errgroup.Group
	all.SetLimit(heldAtOnce)
	for _, h := range answers {
		all.Go(func() error {
			if err := s.askHeld(ctx, h, request); err != nil {
				h.Error = err.Error()
			}
			return nil
		})
	}
	_ = all.Wait() // errors are in the answers
	return slices.DeleteFunc(answers, func(h *held) bool {
		return h.Role == roleOther && (!h.Answers || h.Writes == 0)
	})
}

// The roles of a holder.
const (
	roleOwner  = "owner"
	roleComing = "coming"
	roleOther  = "other"
)

// holders returns the nodes to query, with their replies still empty.
func (s *Service) holders(p store.Partition) (out []*held) {
	ring := s.cfg.Store.Ring()
	add := func(id p2p.NodeID, role string) {
		known := slices.ContainsFunc(out, func(h *held) bool { return h.Node == string(id) })
		if !known {
			out = append(out, &held{ExplainedOwner: apitypes.ExplainedOwner{Node: string(id), Role: role, Alive: s.cfg.Members.Alive(id)}})
		}
	}
	for _, id := range ring.Owners(p) {
		add(id, roleOwner)
	}
	for _, id := range ring.FutureOwners(p) {
		add(id, roleComing)
	}
	others := 0
	for _, m := range s.cfg.Members.Members() {
		if m.Alive && others < heldOthers {
			add(m.ID, roleOther)
			others++
		}
	}
	return out
}

func (s *Service) askHeld(ctx context.Context, h *held, request heldRequest) error {
	if !h.Alive {
		return errors.New("it is down")
	}
	ctx, cancel := context.WithTimeout(ctx, heldTimeout)
	defer cancel()
	question, err := cbor.Marshal(request)
	if err != nil {
		return err
	}
	answer, err := s.cfg.Transport.Call(ctx, p2p.NodeID(h.Node), protoHeld, question)
	if err != nil {
		return err
	}
	var reply heldReply
	if err := cbor.Unmarshal(answer, &reply); err != nil || len(reply.Rows) != len(request.Keys) {
		return errors.New("its answer cannot be read: it runs another version")
	}
	if h.seen, _, err = causal.ConsumeVector(reply.Seen); err != nil {
		return fmt.Errorf("reading its version vector: %w", err)
	}
	for _, b := range reply.Rows {
		row, _, err := crdt.ConsumeRow(b)
		if err != nil {
			return fmt.Errorf("a row: %w", err)
		}
		h.rows = append(h.rows, row)
	}
	h.Answers, h.CaughtUp, h.Writes = true, reply.CaughtUp, h.seen.Len()
	return nil
}
