package operator

import (
	"context"
	"fmt"
	"slices"
	"time"

	"grapevine/node/apitypes"
	"grapevine/node/ops/health"
	"grapevine/p2p"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/ring"
)

// refuseLoss fails if a member may have the last complete copy of a partition. Nodes that are down do not count as
// having one: they may be gone too, or have become owners while they were down.
func (s *Service) refuseLoss(ctx context.Context, id p2p.NodeID) error {
	r := s.cfg.Store.Ring()
	if m, ok := r.View().Member(id); !ok || m.State == ring.Gone {
		return nil
	}
	holders, _ := s.cfg.Store.CompleteCopies(ctx)
	var last []store.Partition
	for i, nodes := range holders {
		p := store.Partition(i)
		// The copy of a previous owner does not count, since it lacks the later writes.
		isCurrent := func(n p2p.NodeID) bool { return n != id && (r.Owns(n, p) || slices.Contains(r.FutureOwners(p), n)) }
		mayBePreviousOwner := !slices.ContainsFunc(r.Owners(p), s.isDown)
		if !slices.ContainsFunc(nodes, isCurrent) && (r.Owns(id, p) || mayBePreviousOwner) {
			last = append(last, p)
		}
	}
	if len(last) == 0 {
		return nil
	}
	err := social.Errorf(social.Conflict, "node %s may have the last copy of %s; no other running owner has one",
		id.Short(), describeLoss(r, last))
	err.Field = apitypes.AcceptLoss
	return err
}

// describeLoss says what some partitions hold.
func describeLoss(r *ring.Ring, ps []store.Partition) string {
	text := fmt.Sprintf("%d of %d partitions, with about that share of all accounts and their posts, follows and files",
		len(ps), r.Partitions())
	if holdsSettings(r, ps) {
		text += ", and the community's settings"
	}
	return text
}

func holdsSettings(r *ring.Ring, ps []store.Partition) bool {
	return slices.Contains(ps, r.PartitionOf(settingsSlot()))
}

func settingsSlot() store.Slot { return schema.User(social.Operators).Slot }

// StartEmpty implements httpapi.Cluster.
func (s *Service) StartEmpty(ctx context.Context) (apitypes.Loss, error) {
	r := s.cfg.Store.Ring()
	if r == nil {
		return apitypes.Loss{}, store.ErrUnavailable
	}
	lost, err := s.lostPartitions(ctx, r)
	loss := apitypes.Loss{Partitions: []int{}, Settings: holdsSettings(r, lost), ToDo: []string{}}
	if err != nil || len(lost) == 0 {
		return loss, err
	}
	// Reading all members can take longer than a request may.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), startTimeout)
	defer cancel()
	first, err := s.prepareStart(ctx, r, lost)
	if err == nil {
		err = s.cfg.Store.StartEmpty(ctx, lost, first)
	}
	if err != nil {
		return apitypes.Loss{}, err
	}
	for _, p := range lost {
		loss.Partitions = append(loss.Partitions, int(p))
	}
	loss.ToDo = health.AfterLoss(loss.Settings)
	s.cfg.Log.Warn("lost partitions start empty at the operator's request", "partitions", loss.Partitions)
	return loss, nil
}

const startTimeout = 10 * time.Minute

// prepareStart closes the community, and returns the rows that lost partitions must have from the start.
func (s *Service) prepareStart(ctx context.Context, r *ring.Ring, lost []store.Partition) ([]store.Mutation, error) {
	isLost := func(slot store.Slot) bool { return slices.Contains(lost, r.PartitionOf(slot)) }
	claims, err := s.cfg.Users.LostClaims(ctx, len(lost), isLost)
	if err != nil {
		return nil, err
	}
	if !holdsSettings(r, lost) {
		return claims, s.cfg.Policy.CloseSignUp(ctx)
	}
	settings, err := s.cfg.Policy.ClosedSettings(ctx)
	return append(claims, settings...), err
}

// lostPartitions returns the partitions of which no member has a complete copy. It fails unless all members answer.
func (s *Service) lostPartitions(ctx context.Context, r *ring.Ring) (lost []store.Partition, _ error) {
	if m, ok := r.View().Member(s.self()); !ok || m.State > ring.Active {
		return nil, social.Errorf(social.Conflict, "this node stores no data, or is leaving; ask another node")
	}
	holders, silent := s.cfg.Store.CompleteCopies(ctx)
	for _, m := range r.View().Members() {
		if m.State != ring.Gone && s.isDown(m.Node) || slices.Contains(silent, m.Node) {
			return nil, social.Errorf(social.Conflict, "node %[1]s does not answer, and may have a copy; start it or, "+
				"if its disk is gone, run `grapevine forget %[1]s --accept-loss --secret-file FILE`", m.Node.Short())
		}
	}
	for p, nodes := range holders {
		if len(nodes) == 0 {
			lost = append(lost, store.Partition(p))
		}
	}
	return lost, nil
}
