package operator

import (
	"context"
	"errors"
	"strings"

	"grapevine/node/apitypes"
	"grapevine/p2p"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/replica"
	"grapevine/store/ring"
)

// CancelLeave implements httpapi.Cluster.
func (s *Service) CancelLeave(ctx context.Context) (apitypes.Departure, error) {
	if s.isEdge() {
		return apitypes.Departure{}, social.Errorf(social.Conflict, "an edge node is not in the ring, and cannot be leaving it; pass the address of the node that is")
	}
	wasLeaving := s.ringState() == ring.Leaving.String()
	switch err := s.cfg.Store.Stay(ctx); {
	case errors.Is(err, replica.ErrGone):
		return apitypes.Departure{}, social.Errorf(social.Conflict, "the node has already left the ring; when it has stopped, start it with an empty --data, the secret and --join")
	case err != nil:
		return apitypes.Departure{}, err
	case wasLeaving:
		s.cfg.Log.Info("staying in the ring at the operator's request")
	}
	return s.departure(s.self()), nil
}

// Leave implements httpapi.Cluster.
func (s *Service) Leave(context.Context) (apitypes.Departure, error) {
	if s.isEdge() {
		return apitypes.Departure{}, social.Errorf(social.Conflict, "an edge node stores no data and does not need to leave; just stop it")
	}
	switch err := s.cfg.Store.Leave(); {
	case errors.Is(err, replica.ErrLastMember):
		return apitypes.Departure{}, social.Errorf(social.Conflict, "no other active node could take over the data; start one with --join, or just stop this one")
	case err != nil:
		return apitypes.Departure{}, err
	}
	s.cfg.Log.Info("leaving the ring at the operator's request")
	return s.departure(s.self()), nil
}

// Forget implements httpapi.Cluster.
func (s *Service) Forget(ctx context.Context, name string, acceptLoss bool) (apitypes.Departure, error) {
	view := s.cfg.Store.RingView()
	if view == nil {
		return apitypes.Departure{}, store.ErrUnavailable
	}
	m, err := resolve(view, s.Members(ctx), "node", name)
	if err == nil && !acceptLoss && s.isDown(m.Node) { // one that is alive is refused anyway
		err = s.refuseLoss(ctx, m.Node)
	}
	if err != nil {
		return apitypes.Departure{}, err
	}
	switch err := s.cfg.Store.Forget(m.Node); {
	case errors.Is(err, replica.ErrAlive):
		return apitypes.Departure{}, social.Errorf(social.Conflict, "node %s is alive: remove it with `grapevine leave --node http://ITS-HTTP-ADDRESS --secret-file FILE`, or stop it first", m.Node.Short())
	case errors.Is(err, replica.ErrUnknownMember):
		return apitypes.Departure{}, unknownMember("node", name)
	case err != nil:
		return apitypes.Departure{}, err
	}
	s.cfg.Log.Warn("a node was forgotten at the operator's request", "node", m.Node)
	return s.departure(m.Node), nil
}

// Repair implements httpapi.Cluster.
func (s *Service) Repair(context.Context) error {
	if s.cfg.Store.RingView() == nil {
		return store.ErrUnavailable
	}
	s.cfg.Store.Repair()
	return nil
}

// RenewCertificate implements httpapi.Cluster.
func (s *Service) RenewCertificate(ctx context.Context) (apitypes.Certificate, error) {
	switch {
	case s.cfg.RenewCertificate == nil:
		return apitypes.Certificate{}, social.Errorf(social.Conflict, "this node runs without --acme, so it orders no certificates")
	case s.cfg.Store.RingView() == nil:
		return apitypes.Certificate{}, store.ErrUnavailable
	}
	return s.cfg.RenewCertificate(ctx), nil
}

// ConfirmCluster implements httpapi.Cluster.
func (s *Service) ConfirmCluster(context.Context) error {
	if s.cfg.Store.RingView() == nil {
		return store.ErrUnavailable
	}
	if s.cfg.Founding.Doubt() != nil {
		s.cfg.Log.Info("keeping this node's new cluster at the operator's request")
	}
	return s.cfg.Founding.Confirm()
}

// departure returns the current ring state of a member.
func (s *Service) departure(id p2p.NodeID) apitypes.Departure {
	m, _ := s.cfg.Store.RingView().Member(id)
	return apitypes.Departure{Node: string(id), State: m.State.String()}
}

// resolve finds a member by id, by unique short id, or by its name in members. Field is the name of
// the request parameter, for errors.
func resolve(view *ring.View, members []apitypes.Member, field, name string) (ring.Member, error) {
	if m, ok := view.Member(p2p.NodeID(name)); ok {
		return m, nil
	}
	var found []ring.Member
	for _, m := range view.Members() {
		if m.Node.Short() == name {
			found = append(found, m)
		}
	}
	switch len(found) {
	case 0:
		for _, m := range members {
			if is, ok := view.Member(p2p.NodeID(m.ID)); ok && m.Name == name && name != "" {
				return is, nil
			}
		}
		if names := namesakes(members, name); len(names) > 1 {
			choices := strings.Join(names, ", ")
			return ring.Member{}, social.InvalidField(field, "several nodes are called %q; use one of %s", name, choices)
		}
		return ring.Member{}, unknownMember(field, name)
	case 1:
		return found[0], nil
	}
	return ring.Member{}, social.InvalidField(field, "several members have the short ID %q; use the full ID", name)
}

// namesakes returns the names that disambiguateNames has given to the members that share one.
func namesakes(members []apitypes.Member, name string) (names []string) {
	for _, m := range members {
		if m.Name == name+"-"+m.Short {
			names = append(names, m.Name)
		}
	}
	return names
}

func unknownMember(field, name string) error {
	err := social.Errorf(social.NotFound, "no member of the ring is called %q", name)
	err.Field = field
	return err
}
