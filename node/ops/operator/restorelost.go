package operator

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"

	"github.com/fxamacker/cbor/v2"

	"grapevine/crdt/causal"
	"grapevine/node/apitypes"
	"grapevine/p2p"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/services/transfer/restore/refill"
	"grapevine/store"
	"grapevine/store/archive"
	"grapevine/store/ring"
)

var errNoLongerLost = social.Errorf(social.Conflict, "a partition is no longer lost; begin again")

// RestoreLost implements httpapi.Cluster. "Lost partitions" in services/transfer/restore/DESIGN.md has the steps.
func (s *Service) RestoreLost(ctx context.Context, in apitypes.LostRestore) (out apitypes.RestoredLoss, err error) {
	r := s.cfg.Store.Ring()
	switch out.Node = string(s.self()); {
	case r == nil:
		return out, store.ErrUnavailable
	case in.Cluster != r.Cluster().ID:
		return out, social.InvalidField("cluster", "the backup is of cluster %s, and this is %s", in.Cluster, r.Cluster().ID)
	case in.Step != apitypes.LostBegin && in.Node != out.Node:
		return out, social.InvalidField("node", "all steps must go to one node; use its own address, not a load balancer's")
	case slices.ContainsFunc(in.Partitions, func(p int) bool { return p < 0 || p >= r.Partitions() }):
		return out, social.InvalidField("partitions", "must be below %d", r.Partitions())
	}
	loss := refill.Loss{
		Rows: s.cfg.Rows, Taken: in.Taken, Now: s.cfg.Now(), Hold: s.cfg.Hold,
		IsLost: func(slot store.Slot) bool { return slices.Contains(in.Partitions, int(r.PartitionOf(slot))) },
	}
	switch in.Step {
	case apitypes.LostBegin:
		var lost []store.Partition
		lost, err = s.lostPartitions(ctx, r)
		for _, p := range lost {
			out.Partitions = append(out.Partitions, int(p))
		}
		out.Settings = holdsSettings(r, lost)
	case apitypes.LostRows:
		out.Rows, err = s.stageRows(ctx, loss, in.Block)
	case apitypes.LostPairs:
		out.Next, err = s.completePairs(ctx, r, loss, in)
	case apitypes.LostFinish:
		out.Deleted, err = s.startRestored(ctx, r, loss, in)
	default:
		err = social.InvalidField("step", "must be begin, rows, pairs or finish")
	}
	if errors.Is(err, store.ErrConflict) {
		err = errNoLongerLost
	}
	return out, err
}

// stageRows stages a block of the backup, and returns how many of its rows come back.
func (s *Service) stageRows(ctx context.Context, loss refill.Loss, block string) (int, error) {
	saved, err := archive.Rows(fromBase64(block))
	if err != nil {
		return 0, social.InvalidField("block", "%v; send the block exactly as it is in the file", err)
	}
	original := make(map[store.Key]string, len(saved))
	for _, e := range saved {
		if original[e.Key] = string(e.Row.Append(nil)); !loss.IsLost(e.Key.Slot) {
			return 0, social.InvalidField("block", "it has rows of a partition that is not lost")
		}
	}
	s.cfg.Secrets.Check(saved)
	rows, err := loss.Select(ctx, saved)
	if err != nil {
		return 0, err
	}
	var kept, changed []store.Entry
	back := 0
	for _, e := range rows {
		was, isSaved := original[e.Key]
		if isSaved {
			back++
		}
		if was == string(e.Row.Append(nil)) {
			kept = append(kept, e)
		} else {
			changed = append(changed, e)
		}
	}
	return back, s.cfg.Store.Stage(ctx, kept, changed)
}

// completePairs processes a page of the rows in other partitions whose counterparts are lost. It returns the
// cursor of the next page, or "".
func (s *Service) completePairs(
	ctx context.Context, r *ring.Ring, loss refill.Loss, in apitypes.LostRestore,
) (next string, _ error) {
	request := pairsRequest{Lost: in.Partitions, Taken: in.Taken.Unix()}
	if in.After != "" && cbor.Unmarshal(fromBase64(in.After), &request.pairsCursor) != nil {
		return "", social.InvalidField("after", "must be the next of the previous reply")
	}
	for slices.Contains(in.Partitions, request.Partition) {
		request.Partition++
	}
	if request.Partition < 0 || request.Partition >= r.Partitions() {
		return "", nil
	}
	page, err := s.askPairs(ctx, r.Owners(store.Partition(request.Partition)), request)
	if err != nil {
		return "", err
	}
	for _, pair := range page.Rows {
		other, _ := refill.Counterpart(pair.entry())
		staged, _, err := s.cfg.Store.Held(r.PartitionOf(other.Slot), []store.Key{other})
		if err != nil {
			return "", err
		}
		ms, err := loss.Reconcile(ctx, pair.entry(), store.Entry{Key: other, Row: staged[0]})
		if err == nil {
			err = s.cfg.Store.StageWrites(ctx, ms)
		}
		if err != nil {
			return "", err
		}
	}
	if err := s.stageLinks(ctx, r, page.Links); err != nil {
		return "", err
	}
	cursor, err := cbor.Marshal(page.Next)
	return base64.StdEncoding.EncodeToString(cursor), err
}

// stageLinks adds the links that the backup lacks.
func (s *Service) stageLinks(ctx context.Context, r *ring.Ring, links []pairRow) error {
	var missing []store.Mutation
	for _, link := range links {
		k := link.Key.key()
		staged, _, err := s.cfg.Store.Held(r.PartitionOf(k.Slot), []store.Key{k})
		if err != nil {
			return err
		}
		if !staged[0].Exists() {
			missing = append(missing, store.Mutation{Key: k, Op: store.Put, Value: link.Value})
		}
	}
	return s.cfg.Store.StageWrites(ctx, missing)
}

// fromBase64 returns nil for a text that is not base64, which no decoder accepts.
func fromBase64(text string) []byte {
	b, err := base64.StdEncoding.DecodeString(text)
	if err != nil {
		return nil
	}
	return b
}

// startRestored has the partitions served, unless a disk has returned meanwhile. It returns the names of the
// accounts that stay deleted.
func (s *Service) startRestored(
	ctx context.Context, r *ring.Ring, loss refill.Loss, in apitypes.LostRestore,
) (deleted []string, _ error) {
	if len(in.Vectors) != len(in.Partitions) {
		return nil, social.InvalidField("vectors", "must have one for each partition")
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), startTimeout)
	defer cancel()
	lost, err := s.lostPartitions(ctx, r)
	if err != nil {
		return nil, err
	}
	from := map[store.Partition]*causal.Vector{}
	for i, p := range in.Partitions {
		if from[store.Partition(p)], _, err = causal.ConsumeVector(fromBase64(in.Vectors[i])); err != nil {
			return nil, social.InvalidField("vectors", "%v; send them as they are in the file", err)
		}
		if !slices.Contains(lost, store.Partition(p)) {
			return nil, errNoLongerLost
		}
	}
	first, err := s.cfg.Users.LostClaims(ctx, len(lost), loss.IsLost)
	if err != nil {
		return nil, err
	}
	for p := range from {
		names, deletions, err := s.settleAccounts(ctx, loss, p)
		if err != nil {
			return nil, err
		}
		deleted, first = append(deleted, names...), append(first, deletions...)
	}
	if loss.IsLost(settingsSlot()) {
		settings, err := s.cfg.Policy.RestoredSettings(ctx)
		if err != nil {
			return nil, err
		}
		first = append(first, settings...)
	}
	if err := s.cfg.Store.StartFrom(ctx, from, first); err != nil {
		return nil, fmt.Errorf("serve the restored partitions: %w", err)
	}
	s.cfg.Log.Warn("lost partitions were restored at the operator's request",
		"partitions", in.Partitions, "taken", in.Taken)
	slices.Sort(deleted)
	return deleted, nil
}

// settleAccounts is refill.Loss.Settle for the accounts of a staged partition.
func (s *Service) settleAccounts(
	ctx context.Context, loss refill.Loss, p store.Partition,
) (names []string, _ []store.Mutation, _ error) {
	var accounts []store.Entry
	err := s.cfg.Store.View(ctx, func(v store.View) error {
		isAccount := func(f store.Family) bool { return f == schema.FamilyUser }
		return v.Rows(p, store.Key{}, isAccount, func(e store.Entry) bool {
			accounts = append(accounts, e)
			return true
		})
	})
	if err != nil {
		return nil, nil, err
	}
	return loss.Settle(ctx, accounts)
}

// askPairs asks one owner after another.
func (s *Service) askPairs(ctx context.Context, owners []p2p.NodeID, request pairsRequest) (page pairsPage, err error) {
	encoded, err := cbor.Marshal(request)
	if err != nil {
		return page, err
	}
	for _, owner := range owners {
		var reply []byte
		if owner == s.self() {
			reply, err = s.answerPairs(ctx, owner, encoded)
		} else {
			reply, err = s.cfg.Transport.Call(ctx, owner, protoPairs, encoded)
		}
		if err == nil {
			return page, cbor.Unmarshal(reply, &page)
		}
	}
	return page, fmt.Errorf("read partition %d: %w", request.Partition, errors.Join(store.ErrUnavailable, err))
}
