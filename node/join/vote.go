package join

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"slices"
	"sync"

	"grapevine/p2p"
	"grapevine/store/ring"
)

const (
	// protoVote proposes a vote, and the reply is the first that the node has seen for that token. An empty request is a ping.
	protoVote = "join/vote"
	// maxVotes is the number of votes that a node remembers. They are needed only until the row of the use has spread.
	maxVotes = 1024
)

// vote is the ID of a token, and the hash of the attempt that has used it.
type vote [len(Token{}.ID) + sha256.Size]byte

func (v vote) token() [8]byte { return [8]byte(v[:]) }

var (
	errUsed     = &Refusal{"the join token has already been used", newToken + ". If you do not know who has used it, revoke any unknown node there, and rotate the secret"}
	errMinority = errors.New("it reaches too few nodes to know that the token is unused; start the others, or forget those that will never return")
)

func (s *Server) answer(_ context.Context, _ p2p.NodeID, request []byte) ([]byte, error) {
	if len(request) != len(vote{}) {
		return nil, nil
	}
	proposed := vote(request)
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, v := range s.votes {
		if v.token() == proposed.token() {
			return v[:], nil
		}
	}
	s.votes = append(s.votes[max(0, len(s.votes)+1-maxVotes):], proposed)
	return proposed[:], nil
}

// poll succeeds if more than half of the ring accept a proposal, or half with the token's issuer. Any two such groups share a node.
func (s *Server) poll(ctx context.Context, view *ring.View, issuer string, proposal []byte) error {
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	members := slices.DeleteFunc(view.Members(), func(m ring.Member) bool { return m.State == ring.Gone })
	answers := make([]error, len(members))
	var calls sync.WaitGroup
	for i, m := range members {
		calls.Go(func() { answers[i] = s.propose(ctx, m.Node, proposal) })
	}
	calls.Wait()
	lead, hasIssuer := 0, false
	for i, err := range answers {
		if err != nil {
			lead--
		} else {
			lead, hasIssuer = lead+1, hasIssuer || members[i].Node.Short() == issuer
		}
	}
	switch {
	case errors.Is(errors.Join(answers...), errUsed):
		return errUsed
	case lead < 0 || lead == 0 && !hasIssuer:
		return errMinority
	}
	return nil
}

func (s *Server) propose(ctx context.Context, node p2p.NodeID, proposal []byte) error {
	if !s.cfg.Members.Alive(node) {
		return p2p.ErrUnreachable
	}
	first, err := s.cfg.Transport.Call(ctx, node, protoVote, proposal)
	if err == nil && !bytes.Equal(first, proposal) {
		return errUsed
	}
	return err
}
