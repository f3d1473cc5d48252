package blocks

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/fault"
	"grapevine/store/ring"
)

// The protocols of this package. An ID is 32 bytes.
const (
	protoPut  = "blocks/put"  // content -> nothing, when durable
	protoGet  = "blocks/get"  // ID -> content
	protoHave = "blocks/have" // IDs -> one byte per ID, 1 if the node has the block
)

// BulkProtocols returns the protocols that carry blocks, for bulk.Wrap.
func BulkProtocols() []string {
	if fault.SkipPacing.IsOn() {
		return nil
	}
	return []string{protoPut, protoGet}
}

// maxRequestIDs is the maximum number of block IDs in a request.
const maxRequestIDs = 4096

// wireErrors has the errors that keep their identity across nodes.
var wireErrors = map[string]error{
	"not-found":         store.ErrNotFound,
	"no-space":          store.ErrNoSpace,
	p2p.CodeUnsupported: store.ErrUnavailable, // the peer is starting
}

func (s *Store) register() {
	for protocol, answer := range map[string]func(request []byte) ([]byte, error){
		protoPut: s.answerPut, protoGet: s.answerGet, protoHave: s.answerHave,
	} {
		s.cfg.Transport.Handle(protocol, func(_ context.Context, _ p2p.NodeID, request []byte) ([]byte, error) {
			reply, err := answer(request)
			for code, known := range wireErrors {
				if errors.Is(err, known) {
					return nil, &p2p.RemoteError{Code: code, Message: err.Error()}
				}
			}
			return reply, err
		})
	}
}

func (s *Store) call(ctx context.Context, node p2p.NodeID, protocol string, request []byte) ([]byte, error) {
	reply, err := s.cfg.Transport.Call(ctx, node, protocol, request)
	var remote *p2p.RemoteError
	if errors.As(err, &remote) && wireErrors[remote.Code] != nil {
		return nil, fmt.Errorf("%w (%s)", wireErrors[remote.Code], node.Short())
	}
	return reply, err
}

func (s *Store) answerPut(data []byte) ([]byte, error) {
	if len(data) > store.MaxBlock {
		return nil, store.ErrTooLarge
	}
	return nil, s.accept(store.BlockIDOf(data), data)
}

func (s *Store) answerGet(request []byte) ([]byte, error) {
	if len(request) != len(store.BlockID{}) {
		return nil, errors.New("blocks: malformed request")
	}
	data, err := s.getLocal(store.BlockID(request))
	if isDamaged(err) {
		err = store.ErrNotFound
	}
	return data, err
}

func (s *Store) answerHave(request []byte) ([]byte, error) {
	const size = len(store.BlockID{})
	if len(request)%size != 0 || len(request) > maxRequestIDs*size {
		return nil, errors.New("blocks: malformed request")
	}
	have := make([]byte, 0, len(request)/size)
	for id := range slices.Chunk(request, size) {
		b := byte(0)
		// The caller may remove its own copy based on this answer.
		if s.cfg.Disk.Has(store.BlockID(id)) && !s.unreadable.has(store.BlockID(id)) {
			b = 1
		}
		have = append(have, b)
	}
	return have, nil
}

// lacking queries a node and returns those of the given blocks that it does not have.
func (s *Store) lacking(ctx context.Context, node p2p.NodeID, held []Held) (lacking []Held, err error) {
	for some := range slices.Chunk(held, maxRequestIDs) {
		var request []byte
		for _, h := range some {
			request = append(request, h.ID[:]...)
		}
		have, err := s.call(ctx, node, protoHave, request)
		if err != nil {
			return nil, err
		}
		if len(have) != len(some) {
			return nil, errors.New("blocks: malformed reply")
		}
		for i, h := range some {
			if have[i] != 1 {
				lacking = append(lacking, h)
			}
		}
	}
	return lacking, nil
}

// others returns the result of nodes, excluding this node.
func (s *Store) others(r *ring.Ring, p store.Partition) []p2p.NodeID {
	return slices.DeleteFunc(s.nodes(r, p), func(n p2p.NodeID) bool { return n == s.self })
}
