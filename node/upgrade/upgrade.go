// Package upgrade keeps the cluster version, which says what the nodes may write. DESIGN.md explains how it rises.
package upgrade

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"grapevine/node/apitypes"
	"grapevine/p2p"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/tasks"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/ring"
)

// pollEvery is the longest time between two polls of a node that is not finalized.
const pollEvery = 2 * time.Second

// Config configures a Tracker. All fields but Hold, IsIndexing and Save are required.
type Config struct {
	Transport p2p.Transport
	Members   p2p.Members
	// Ring returns the ring, which is nil until the node has joined.
	Ring func() *ring.Ring
	// Version is the last one that was saved.
	Version int
	// Save makes a higher version durable. The node uses it only afterwards.
	Save func(version int) error
	// Hold keeps all nodes from finalizing by themselves.
	Hold bool
	// IsIndexing reports whether the node is still building the indexes that the new version reads.
	IsIndexing func() bool
	Log        *slog.Logger
}

// Tracker is a node's knowledge of the cluster version. It is safe for concurrent use.
type Tracker struct {
	cfg     Config
	saving  sync.Mutex
	version atomic.Int64
	last    atomic.Pointer[answers] // nil before the first poll
	indexed atomic.Bool             // a poll has found the indexes built
}

// New returns a Tracker that answers other nodes.
func New(cfg Config) *Tracker {
	t := &Tracker{cfg: cfg}
	t.version.Store(int64(cfg.Version))
	cfg.Transport.Handle(protocol, t.answer)
	return t
}

// Version is a schema.ClusterVersion.
func (t *Tracker) Version() int { return int(t.version.Load()) }

func (t *Tracker) isFinalized() bool { return t.Version() >= schema.Version }

// IsKnown reports whether the node has asked the others for the version, or has no need to.
func (t *Tracker) IsKnown() bool { return t.last.Load() != nil || t.cfg.Version >= schema.Version }

// AreIndexesBuilt reports whether the owners are known to have their indexes. The previous version does not prove
// that, because older directories start at it too. It stays true, since a request may rely on it for several reads.
func (t *Tracker) AreIndexesBuilt() bool { return t.isFinalized() || t.indexed.Load() }

// raise adopts a version, if it is higher.
func (t *Tracker) raise(version int) error {
	t.saving.Lock()
	defer t.saving.Unlock()
	if version = min(version, schema.Version); version <= t.Version() {
		return nil
	}
	if t.cfg.Save != nil {
		if err := t.cfg.Save(version); err != nil {
			return fmt.Errorf("save cluster version %d: %w", version, err)
		}
	}
	t.version.Store(int64(version))
	t.cfg.Log.Info("the cluster version is finalized", "version", version)
	return nil
}

// Task returns the task that finalizes the upgrade once all nodes allow it. It ends when any node has done so.
func (t *Tracker) Task() tasks.Task {
	run := func(ctx context.Context) error {
		if t.cfg.Version >= schema.Version {
			return tasks.ErrDone
		}
		if _, err := t.advance(ctx, false); err != nil || !t.isFinalized() {
			return err
		}
		return tasks.ErrDone
	}
	return tasks.Task{
		Name: "finalize_upgrade", Scope: tasks.Node, Period: pollEvery, Retry: pollEvery, Wake: t.cfg.Members.Updates,
		Run: tasks.Plain(run),
	}
}

// advance polls the nodes, and finalizes the upgrade if they allow it.
func (t *Tracker) advance(ctx context.Context, despiteHolds bool) (a answers, _ error) {
	defer t.last.Store(&a)
	a = t.poll(ctx)
	if a.coversRing && len(a.indexing) == 0 {
		t.indexed.Store(true)
	}
	if err := t.raise(a.version); err != nil || t.isFinalized() || len(a.missing)+len(a.indexing) > 0 || len(a.holding) > 0 && !despiteHolds {
		return a, err
	}
	if err := t.raise(schema.Version); err != nil {
		return a, err
	}
	return t.poll(context.WithoutCancel(ctx)), nil // this one carries the new version
}

// Finalize finalizes the upgrade although nodes hold it. It fails with Conflict unless all nodes are upgraded and
// answer. It can be repeated.
func (t *Tracker) Finalize(ctx context.Context) (apitypes.Upgrade, error) {
	if t.cfg.Ring() == nil {
		return apitypes.Upgrade{}, store.ErrUnavailable
	}
	a, err := t.advance(ctx, true)
	switch {
	case err != nil || t.isFinalized():
	case len(a.missing) == 0:
		err = social.Errorf(social.Conflict, "the upgrade cannot be finalized while nodes are building indexes: %s; try again when they have finished", strings.Join(t.names(a.indexing), ", "))
	default:
		err = social.Errorf(social.Conflict, "the upgrade cannot be finalized while nodes run the previous release or do not answer: %s; upgrade and start them, or forget those that will never return",
			strings.Join(t.names(a.missing), ", "))
	}
	status := t.Status()
	status.WaitingFor = a.missing
	return status, err
}

func (t *Tracker) names(ids []string) (names []string) {
	members := t.cfg.Members.Members()
	for _, id := range ids {
		name := p2p.NodeID(id).Short()
		if i := slices.IndexFunc(members, func(m p2p.Member) bool { return string(m.ID) == id && m.Name != "" }); i >= 0 {
			isNamesake := func(m p2p.Member) bool { return m.Name == members[i].Name && m.ID != members[i].ID }
			if slices.ContainsFunc(members, isNamesake) {
				name = members[i].Name + "-" + name // as in the list of members
			} else {
				name = members[i].Name
			}
		}
		names = append(names, name)
	}
	return names
}

// Status describes the upgrade as of the last poll.
func (t *Tracker) Status() apitypes.Upgrade {
	s := apitypes.Upgrade{Version: t.Version(), Target: schema.Version}
	if s.Finalized = s.Version >= s.Target; s.Finalized {
		return s
	}
	s.Pending = schema.ClusterVersion(t.Version).Pending()
	if a := t.last.Load(); a != nil {
		s.WaitingFor, s.HeldBy, s.Indexing = a.missing, a.holding, a.indexing
	}
	return s
}
