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

// Run records until ctx ends, and then saves.
func (h *History) Run(ctx context.Context) {
	updates, stop := h.cfg.Updates()
	defer stop()
	defer h.save()
	var following sync.WaitGroup
	following.Go(func() { h.follow(ctx) })
	defer following.Wait()
	h.mu.Lock()
	h.events.add(h.cfg.Now(), apitypes.EventStarted, h.cfg.Node, "this node started")
	h.mu.Unlock()
	next := time.NewTimer(0)
	defer next.Stop()
	saved := h.cfg.Now()
	for {
		select {
		case <-next.C:
			h.measure(ctx)
			now := h.cfg.Now()
			next.Reset(hlc.UntilNext(now, finest))
			if now.Sub(saved) >= saveEvery {
				h.save()
				saved = now
			}
		case <-updates:
		case <-ctx.Done():
			return
		}
		members, problems := h.cfg.Members(ctx), h.cfg.Problems(ctx)
		h.mu.Lock()
		h.events.observe(h.cfg.Now(), members, problems)
		h.mu.Unlock()
	}
}

func (h *History) measure(ctx context.Context) {
	load, err := h.cfg.Load(ctx)
	if err != nil {
		h.cfg.Log.Warn("could not record the load", "error", err)
		return
	}
	now := h.cfg.Now()
	h.mu.Lock()
	defer h.mu.Unlock()
	if before := h.tracks[0].before; before.Node != "" && h.tracks[0].number(now) != h.tracks[0].last {
		h.latest, h.measured = apitypes.RatesOf(before, load), now
	}
	for _, t := range h.tracks {
		t.record(now, load)
	}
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
