// Package history records a node's load and events without a database: in fixed-size ring buffers
// in memory, and in one small file that is read at the next start.
package history

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"grapevine/crdt/hlc"
	"grapevine/node/apitypes"
	"grapevine/services/platform/tasks"
)

// saveEvery is the interval between two saves, and so the most that a crash can lose.
const saveEvery = 5 * time.Minute

// Config configures a History. All fields but File are required.
type Config struct {
	Node string // the id of this node
	Load func(context.Context) (apitypes.Load, error)
	// Members returns the nodes as this one sees them, and Updates is signalled when that
	// may have changed.
	Members func(context.Context) []apitypes.Member
	Updates func() (updates <-chan struct{}, stop func())
	// Problems returns this node's own problems.
	Problems func(context.Context) []apitypes.HealthProblem
	// Ask fetches another node's load history, in the form that Load returns.
	Ask  func(ctx context.Context, node, span string, after time.Time) (apitypes.NodeHistory, error)
	File string // "" means in memory only
	Now  func() time.Time
	Log  *slog.Logger
}

// History is safe for concurrent use.
type History struct {
	cfg      Config
	mu       sync.Mutex
	tracks   []*track
	others   map[string][]*track // by node id
	events   events
	latest   apitypes.Rates // at the time measured
	measured time.Time
}

// New loads the history from the file. It never fails: an unreadable file is logged, and
// overwritten later.
func New(cfg Config) *History {
	h := &History{cfg: cfg, tracks: newTracks(), events: events{node: cfg.Node}}
	if err := h.load(); err != nil {
		cfg.Log.Warn("could not read the node's history; starting a new one", "file", cfg.File, "error", err)
	}
	return h
}

// Start notes that the node has started, and returns the tasks that record from then on. Call Save after they end.
func (h *History) Start() []tasks.Task {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.events.add(h.cfg.Now(), apitypes.EventStarted, h.cfg.Node, "this node started")
	all := []tasks.Task{
		{Name: "record_load", Period: finest, Run: h.measure},
		{Name: "record_events", Period: finest, Wake: h.cfg.Updates, Run: h.observe},
		{Name: "record_neighbours", Period: finest, Run: h.follow},
		{Name: "save_history", Period: saveEvery, Delay: saveEvery, Run: func(context.Context, *tasks.Pass) error {
			return h.Save()
		}},
	}
	for i := range all {
		all[i].Scope, all[i].BeforeJoining = tasks.Node, true
	}
	return all
}

func (h *History) observe(ctx context.Context, pass *tasks.Pass) error {
	members, problems := h.cfg.Members(ctx), h.cfg.Problems(ctx)
	h.mu.Lock()
	defer h.mu.Unlock()
	h.events.observe(h.cfg.Now(), members, problems)
	pass.Next(hlc.UntilNext(h.cfg.Now(), finest))
	return nil
}

func (h *History) measure(ctx context.Context, pass *tasks.Pass) error {
	load, err := h.cfg.Load(ctx)
	now := h.cfg.Now()
	if pass.Next(hlc.UntilNext(now, finest)); err != nil {
		return err
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if before := h.tracks[0].before; before.Node != "" && h.tracks[0].number(now) != h.tracks[0].last {
		h.latest, h.measured = apitypes.RatesOf(before, load), now
	}
	for _, t := range h.tracks {
		t.record(now, load)
	}
	return nil
}

// Latest returns the rates of the latest step, or nil if they are stale.
func (h *History) Latest() *apitypes.Rates {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.cfg.Now().Sub(h.measured) > 3*finest {
		return nil
	}
	latest := h.latest
	return &latest
}

// Load returns the load over a span, limited to the steps that ended later than after. An unknown
// span has no steps.
func (h *History) Load(span string, after time.Time) apitypes.NodeHistory {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, t := range h.tracks {
		if t.name == span {
			out := t.since(h.cfg.Now(), after)
			out.Node = h.cfg.Node
			return out
		}
	}
	return apitypes.NodeHistory{Node: h.cfg.Node, At: []int64{}, Figures: map[string][]float64{}}
}

// Events returns the events that this node observed, the latest last.
func (h *History) Events() []apitypes.Event {
	h.mu.Lock()
	defer h.mu.Unlock()
	return append([]apitypes.Event{}, h.events.all...)
}
