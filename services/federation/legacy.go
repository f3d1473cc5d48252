package federation

import (
	"context"
	"sync/atomic"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// Releases before cluster version 6 list a reply whose parent is missing under schema.AwaitedByHash, whatever the
// parent's URI, and look for it only there. Their fan-out derives no readers from received rows.

// upgrade knows since when no node runs such a release.
type upgrade struct {
	cfg      *RemoteConfig
	finished atomic.Int64 // when this node first saw it finalized, in Unix milliseconds; 0 before
}

func newUpgrade(cfg *RemoteConfig) *upgrade {
	u := &upgrade{cfg: cfg}
	u.isFinished()
	return u
}

func (u *upgrade) isFinished() bool {
	if u.finished.Load() == 0 && u.cfg.Cluster.Enables(schema.OneWriteActivities) {
		u.finished.CompareAndSwap(0, u.cfg.Now().UnixMilli())
	}
	return u.finished.Load() != 0
}

// precedes reports whether the upgrade is known to have finished before a time.
func (u *upgrade) precedes(t time.Time) bool {
	return u.isFinished() && u.finished.Load() <= t.UnixMilli()
}

// listsToJoin returns the aliases in which an account's reply waits for its parent.
func (c remotePosts) listsToJoin(user, parent string) []store.Key {
	if schema.AuthorIn(parent) == "" || c.upgrade.isFinished() {
		return []store.Key{schema.Awaited(user, parent)}
	}
	return []store.Key{schema.Awaited(user, parent), schema.AwaitedByHash(user, parent)}
}

// adoptLegacyReplies is adoptReplies for those that an earlier release has listed. It has seen none to a post that was
// published after the upgrade.
func (c remotePosts) adoptLegacyReplies(ctx context.Context, parent social.Post, published time.Time) error {
	if schema.AuthorIn(parent.Origin.URI) == "" || c.upgrade.precedes(published) {
		return nil
	}
	return c.adopt(ctx, parent, schema.AwaitedByHash(parent.Author, parent.Origin.URI))
}

// markAndListReader is mark for a member's post before the upgrade is finalized. The activity is remembered last, so
// that a repetition completes it.
func (in inbound) markAndListReader(ctx context.Context, p social.Post) error {
	if err := in.markWith(ctx, p, nil); err != nil {
		return err
	}
	if err := in.broadcaster.addReaderOf(ctx, p, in.actor.ID); err != nil {
		return err
	}
	return in.write(ctx, in.remember(p.ID, "")...)
}
