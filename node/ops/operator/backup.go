package operator

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/node/apitypes"
	"grapevine/node/ops/backups"
	"grapevine/services/moderation/policy"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/archive"
	"grapevine/store/ring"
)

// Backups reads and writes whole partitions.
type Backups struct {
	Store backupStore
	// Blocks holds the contents of files.
	Blocks store.Blocks
	Now    func() time.Time
	// Hold returns the rows to restore for some rows of a backup, with the work that is due held back.
	Hold func([]store.Entry) []store.Entry
	// SecretID returns the ID of the cluster secret.
	SecretID func() string
	// Secrets is needed only to restore.
	Secrets Secrets
	Version schema.ClusterVersion
}

// Secrets handles the encrypted rows of a backup.
type Secrets interface {
	// Check counts the rows that cannot be decrypted, and encrypts in place what earlier releases did not.
	Check(rows []store.Entry) apitypes.Unreadable
	// Adopt gives the nodes the earlier cluster secrets among restored rows.
	Adopt(ctx context.Context, rows []store.Entry) error
}

// backupStore is the part of the replicated store that backups use.
type backupStore interface {
	Ring() *ring.Ring
	Get(ctx context.Context, k store.Key) (crdt.Row, error)
	Export(ctx context.Context, p store.Partition, asIs bool, begin func(*causal.Vector) error, row func(store.Entry) error) error
	Restore(ctx context.Context, rows []store.Entry) (restored, copyCount int, err error)
	ScanIndex(ctx context.Context, r store.IndexRange) ([]store.Entry, store.Coverage, error)
	Write(ctx context.Context, w store.Write) (store.Receipt, error)
}

// Backup implements httpapi.Backups.
func (b Backups) Backup(ctx context.Context, w io.Writer, p store.Partition, asIs, files bool) error {
	ring := b.Store.Ring()
	if ring == nil {
		return store.ErrUnavailable
	}
	if int(p) >= ring.Partitions() {
		return &social.Error{Kind: social.NotFound, Field: "partitions", Detail: fmt.Sprintf("there is no partition %d; there are %d", p, ring.Partitions())}
	}
	head := archive.Partition{ID: p}
	head.First, head.Last = ring.Slots(p)
	var out *archive.PartitionWriter
	content := contents{blocks: b.Blocks, asIs: asIs}
	err := b.Store.Export(ctx, p, asIs, func(v *causal.Vector) (err error) {
		head.Vector = v
		out, err = archive.NewPartitionWriter(w, head)
		return err
	}, func(e store.Entry) error {
		if holdsIPAddress(e.Key.Family) {
			return nil
		}
		if files && e.Key.Family == schema.FamilyPiece {
			if err := content.add(ctx, out, e.Key); err != nil {
				return err
			}
		}
		return out.Add(e)
	})
	if err != nil {
		return err
	}
	return out.Close()
}

// holdsIPAddress reports whether rows say from where a member has logged in. Backups leave them out, since nothing
// could delete them there when the community's time for them is over.
func holdsIPAddress(f store.Family) bool { return f == schema.FamilyUsedIP || f == schema.FamilyIPUser }

// maxAdded is the maximum number of block ids that are tracked so that a block shared by several
// files is added only once.
const maxAdded = 1 << 18

// contents adds file blocks to the backup of the partition that holds the file's rows, because a
// block's own partition learns of its use only a moment later.
type contents struct {
	blocks store.Blocks
	asIs   bool // also skip blocks that are unreachable
	added  map[store.BlockID]struct{}
}

func (c *contents) add(ctx context.Context, out *archive.PartitionWriter, piece store.Key) error {
	_, _, name, err := schema.SplitPiece(piece)
	if err != nil {
		return err
	}
	id, err := store.ParseBlockID(name)
	if err != nil {
		return err
	}
	if _, before := c.added[id]; before {
		return nil
	}
	if c.added == nil || len(c.added) >= maxAdded {
		c.added = map[store.BlockID]struct{}{}
	}
	c.added[id] = struct{}{}
	data, err := c.blocks.Get(ctx, id)
	if errors.Is(err, store.ErrNotFound) || err != nil && c.asIs && ctx.Err() == nil {
		out.SkipContent()
		return nil
	}
	if err != nil {
		return fmt.Errorf("file contents: %w", err)
	}
	return out.AddContent(data)
}

// Restore implements httpapi.Backups.
func (b Backups) Restore(ctx context.Context, block []byte, resume bool, only string) (apitypes.Restored, error) {
	if only == apitypes.RestoreFinished {
		return apitypes.Restored{}, b.noteRestore(ctx, []byte{1})
	}
	var rows []store.Entry
	data, isContent, err := archive.Content(block)
	if !isContent && err == nil {
		rows, err = archive.Rows(block)
	}
	if err != nil {
		return apitypes.Restored{}, social.InvalidField("body", "%v; send the block exactly as it is in the file", err)
	}
	switch {
	case only == apitypes.RestoreCheck:
		return apitypes.Restored{Rows: len(rows), Unreadable: b.Secrets.Check(rows)}, nil
	case only == apitypes.RestoreFiles && isContent:
		return b.heal(ctx, data)
	case only == apitypes.RestoreFiles:
		return apitypes.Restored{}, nil
	}
	if !resume {
		if err := b.empty(ctx); err != nil {
			return apitypes.Restored{}, err
		}
	}
	if slices.ContainsFunc(rows, func(e store.Entry) bool { return !b.Version.Accepts(e) }) {
		return apitypes.Restored{}, social.Errorf(social.Conflict, "the backup has data that the previous release would mishandle; finalize this cluster's upgrade, and continue the restore with --force")
	}
	if err := b.noteRestore(ctx, nil); err != nil {
		return apitypes.Restored{}, err
	}
	if isContent {
		_, err := b.Blocks.Put(ctx, data)
		if errors.Is(err, store.ErrPurged) {
			err = nil
		}
		return apitypes.Restored{}, err
	}
	if only != apitypes.RestoreCauses {
		if _, _, err := b.Store.Restore(ctx, schema.RestoreMarks(rows, b.Now())); err != nil {
			return apitypes.Restored{}, err
		}
	}
	if only != "" {
		rows = slices.DeleteFunc(rows, func(e store.Entry) bool { return isResult(e.Key.Family) != (only == apitypes.RestoreResults) })
	}
	out := apitypes.Restored{Rows: len(rows), Unreadable: b.Secrets.Check(rows)}
	// Partitions are backed up one after another, so a follow may have ended between the
	// backup of its partition and that of its follower row. Follower rows are derived again, and
	// the marks of an earlier restore are replaced.
	rows = slices.DeleteFunc(rows, func(e store.Entry) bool {
		return e.Key.Family == schema.FamilyFollower || e.Key.Family == schema.FamilyRestored
	})
	out.Restored, out.Copies, err = b.Store.Restore(ctx, b.Hold(rows))
	if err == nil {
		err = b.Secrets.Adopt(ctx, rows)
	}
	if err == nil {
		err = b.reloadRules(ctx, rows)
	}
	if err != nil {
		return out, err
	}
	return out, b.markWebhooks(ctx, rows)
}

// noteRestore tells scheduled backups that a restore is under way or, with a value, that it has finished.
func (b Backups) noteRestore(ctx context.Context, finished []byte) error {
	ring := b.Store.Ring()
	if ring == nil {
		return store.ErrUnavailable
	}
	_, err := b.Store.Write(ctx, store.Write{Wait: store.WaitCopies, Mutations: []store.Mutation{{Key: schema.LastRestore(ring.Cluster().ID), Op: store.Put, Value: finished}}})
	return err
}

// State implements backups.Config.State. What cannot be read does not hold a backup up.
func (b Backups) State(ctx context.Context) backups.State {
	state := backups.State{IsEmpty: b.empty(ctx) == nil}
	row, _ := b.Store.Get(ctx, schema.LastRestore(b.Store.Ring().Cluster().ID))
	if last, ok := row.Last(); ok {
		state.Restored, state.IsRestoring = last.Time.Time(), len(last.Value) == 0
	}
	return state
}

// heal stores a block of a file on all reachable owners, and counts it as restored if it was lost.
func (b Backups) heal(ctx context.Context, data []byte) (out apitypes.Restored, _ error) {
	if _, err := b.Blocks.Get(ctx, store.BlockIDOf(data)); errors.Is(err, store.ErrNotFound) {
		out.Restored = 1
	}
	_, err := b.Blocks.Put(store.WithRequest(ctx, &store.Request{Durability: store.All}), data)
	if errors.Is(err, store.ErrPurged) {
		return apitypes.Restored{}, nil
	}
	if err != nil {
		_, err = b.Blocks.Put(ctx, data)
	}
	return out, err
}

// reloadRules makes the nodes read restored relays, rules and purges. They may have read them when the settings
// were restored, with an earlier block.
func (b Backups) reloadRules(ctx context.Context, rows []store.Entry) error {
	has := func(families ...store.Family) bool {
		return slices.ContainsFunc(rows, func(e store.Entry) bool { return slices.Contains(families, e.Key.Family) })
	}
	var ms []store.Mutation
	if has(schema.FamilyRelay, schema.FamilyDomainRule, schema.FamilySignUpRule) {
		ms = append(ms, policy.Reload())
	}
	if has(schema.FamilyPurged) {
		ms = append(ms, store.Mutation{Key: schema.LastPurge(), Op: store.Put})
	}
	if len(ms) == 0 {
		return nil
	}
	if _, err := b.Store.Write(ctx, store.Write{Mutations: ms}); err != nil {
		return fmt.Errorf("announce the restored rules: %w", err)
	}
	return nil
}

// markWebhooks records when webhooks were restored, so that earlier events are not sent to them
// again.
func (b Backups) markWebhooks(ctx context.Context, rows []store.Entry) error {
	for _, e := range rows {
		if e.Key.Family != schema.FamilyWebhook {
			continue
		}
		mark := store.FieldValue{ID: schema.FieldWebhookRestored, Value: schema.EncodeTime(b.Now())}
		if _, err := b.Store.Write(ctx, store.Write{Mutations: []store.Mutation{{Key: e.Key, Op: store.Update, Fields: []store.FieldValue{mark}}}}); err != nil {
			return fmt.Errorf("marking a webhook as restored: %w", err)
		}
	}
	return nil
}

// isResult reports whether rows of a family are restored before the rows that they are derived
// from, so that fan-out finds them. Webhooks are also restored early, so that they can be marked.
// Messages come before the webhooks that subscribe to their channel, and deliveries after the
// events that they report. Jobs come with their accounts and queues, without which they are removed.
func isResult(f store.Family) bool {
	switch f {
	case schema.FamilyChannelMessage, schema.FamilyWebhook:
		return true
	case schema.FamilyWebhookDelivery, schema.FamilyJob, schema.FamilyJobPlace, schema.FamilyJobKey, schema.FamilyFederationJob:
		return false
	}
	return !schema.KindOf(f).HasConsequences()
}

// empty returns an error if the cluster has users: restoring a backup of another cluster
// would mix the data of both.
func (b Backups) empty(ctx context.Context) error {
	users, coverage, err := b.Store.ScanIndex(ctx, store.IndexRange{Family: schema.FamilyUser, Limit: 1})
	switch {
	case err != nil && !errors.Is(err, store.ErrNotFound):
		return err
	case len(users) > 0:
		return &social.Error{Kind: social.Conflict, Detail: "the cluster already has users; restore into an empty cluster, or set resume (grapevine restore --force) to continue an interrupted restore"}
	case coverage.Answered < coverage.Asked:
		return fmt.Errorf("looking for users in all partitions: %w", store.ErrUnavailable)
	}
	return nil
}
