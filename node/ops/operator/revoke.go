package operator

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"grapevine/node/apitypes"
	"grapevine/p2p"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/replica"
	"grapevine/store/ring"
)

// Revoke implements httpapi.Cluster.
func (s *Service) Revoke(ctx context.Context, name string, acceptLoss bool) (apitypes.Departure, error) {
	view := s.cfg.Store.RingView()
	if view == nil {
		return apitypes.Departure{}, store.ErrUnavailable
	}
	id, err := s.resolveFormer(ctx, name)
	switch {
	case err != nil:
	case id == s.self():
		err = social.Errorf(social.Conflict, "a node cannot revoke itself; ask another node of the cluster")
	case !slices.ContainsFunc(view.Members(), func(other ring.Member) bool { return other.Node != id && other.State != ring.Gone }):
		err = social.Errorf(social.Conflict, "node %s is the only one that stores data; start another with --join first", id.Short())
	case !acceptLoss:
		err = s.refuseLoss(ctx, id)
	}
	if err == nil {
		err = s.cfg.Revoke(ctx, id)
	}
	if err != nil {
		return apitypes.Departure{}, err
	}
	s.cfg.Log.Warn("a node was revoked at the operator's request", "node", id)
	if _, inRing := view.Member(id); !inRing {
		return apitypes.Departure{Node: string(id), State: ring.Gone.String()}, nil
	}
	// The node counts as alive until the relays to it have failed too.
	for range revokeAttempts {
		if err = s.cfg.Store.Forget(id); !errors.Is(err, replica.ErrAlive) {
			return s.departure(id), err
		}
		select {
		case <-time.After(revokePause):
		case <-ctx.Done():
			return apitypes.Departure{}, ctx.Err()
		}
	}
	return apitypes.Departure{}, social.Errorf(social.Conflict, "node %s is barred, but a node that does not know this yet still relays its traffic; "+
		"fix the links that `grapevine rtt --secret-file FILE` reports", id.Short())
}

const (
	revokeAttempts = 80
	revokePause    = 100 * time.Millisecond
)

// resolveFormer finds a node that is or was a member. It refuses a name that several have had, since a
// replacement often takes the name of the machine that is to be revoked.
func (s *Service) resolveFormer(ctx context.Context, name string) (p2p.NodeID, error) {
	names := s.cfg.Roster.Gather(ctx)
	for _, m := range s.cfg.Store.RingView().Members() {
		names[m.Node] = s.cfg.Roster.Name(m.Node)
	}
	if _, known := names[p2p.NodeID(name)]; known {
		return p2p.NodeID(name), nil
	}
	var found p2p.NodeID
	var choices []string
	for id, called := range names {
		if name != called && name != id.Short() && name != called+"-"+id.Short() {
			continue
		}
		state := " (not alive)"
		if s.cfg.Members.Alive(id) {
			state = " (alive)"
		}
		found, choices = id, append(choices, string(id)+state)
	}
	switch len(choices) {
	case 0:
		err := social.Errorf(social.NotFound, "no present or former member is called %q", name)
		err.Field = "node"
		return "", err
	case 1:
		return found, nil
	}
	slices.Sort(choices)
	return "", social.Errorf(social.Conflict, "several nodes have been called %q; choose one by its ID: %s", name, strings.Join(choices, ", "))
}
