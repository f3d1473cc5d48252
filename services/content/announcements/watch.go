package announcements

import (
	"context"
	"slices"
	"sync"
	"time"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/tasks"
	"grapevine/services/social"
	"grapevine/store"
)

// While a node has watchers, it reads the announcements periodically, once for all of them, and reports
// the differences. That covers changes through other nodes, scheduled times and healed splits alike.
const (
	watchInterval = 2 * time.Second
	watchTimeout  = 2 * time.Second
)

// Event is a change to the announcements that members see. If it has only an ID, that announcement was
// removed or has ended.
type Event struct {
	ID        string
	Published *social.Announcement         // new or changed
	Reaction  *social.AnnouncementReaction // with its new count, which may be 0
}

// batch is a link in the chain of events. Its other fields are set before ready is closed.
type batch struct {
	ready  chan struct{}
	events []Event
	next   *batch
}

// watch is what the watchers of a node share.
type watch struct {
	once     sync.Once
	busy     chan struct{}
	watchers int
	last     []social.Announcement
	coming   *batch
}

// lock locks the watch. It is held during a read, and waiting for a mutex would stop a simulation's time.
func (w *watch) lock() (unlock func()) {
	w.once.Do(func() { w.busy = make(chan struct{}, 1) })
	w.busy <- struct{}{}
	return func() { <-w.busy }
}

// Watcher receives the events since its creation. It must be used by one goroutine only, which must
// keep calling Next, and then call Close.
type Watcher struct {
	watch  *watch
	coming *batch
}

// Watch returns a Watcher. It gets events only while Run runs.
func (s *Service) Watch(ctx context.Context) *Watcher {
	w := &s.watch
	defer w.lock()()
	if w.watchers++; w.watchers == 1 {
		w.coming = &batch{ready: make(chan struct{})}
		_, _ = s.changes(ctx) // nobody was watching when these happened
	}
	return &Watcher{w, w.coming}
}

// Next waits for events, which must not be modified. It fails only if ctx ends.
func (w *Watcher) Next(ctx context.Context) ([]Event, error) {
	select {
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-w.coming.ready:
	}
	events := w.coming.events
	w.coming = w.coming.next
	return events, nil
}

// Close ends the Watcher.
func (w *Watcher) Close() {
	defer w.watch.lock()()
	w.watch.watchers--
}

// Task returns the task that sends events to watchers.
func (s *Service) Task() tasks.Task {
	return tasks.Task{
		Name: "stream_announcements", Scope: tasks.Node, Period: watchInterval, Retry: watchInterval,
		Run: tasks.Plain(s.broadcast),
	}
}

func (s *Service) broadcast(ctx context.Context) error {
	w := &s.watch
	defer w.lock()()
	if w.watchers == 0 {
		return nil
	}
	events, err := s.changes(ctx)
	if len(events) > 0 {
		b := w.coming
		w.coming = &batch{ready: make(chan struct{})}
		b.events, b.next = events, w.coming
		close(b.ready)
	}
	return err
}

// changes returns the events since its last successful call. It reads from a majority, so that an owner
// which is behind undoes nothing. The caller holds the lock.
func (s *Service) changes(ctx context.Context) (events []Event, _ error) {
	ctx, cancel := context.WithTimeout(store.WithRequest(ctx, nil), watchTimeout)
	defer cancel()
	now, err := consistency.Latest(ctx, s.current)
	if err != nil {
		return nil, err
	}
	before := map[string]social.Announcement{}
	for _, a := range s.watch.last {
		if before[a.ID] = a; !slices.ContainsFunc(now, func(b social.Announcement) bool { return b.ID == a.ID }) {
			events = append(events, Event{ID: a.ID})
		}
	}
	for _, a := range slices.Backward(now) {
		if old := before[a.ID]; old.UpdatedAt.Equal(a.UpdatedAt) && old.Text == a.Text {
			events = append(events, recounted(old, a)...)
		} else {
			events = append(events, Event{ID: a.ID, Published: &a})
		}
	}
	s.watch.last = now
	return events, nil
}

// recounted returns an event for each emoji whose count has changed.
func recounted(old, a social.Announcement) (events []Event) {
	for _, r := range old.Reactions {
		if !slices.ContainsFunc(a.Reactions, func(o social.AnnouncementReaction) bool { return o.Emoji == r.Emoji }) {
			events = append(events, Event{ID: a.ID, Reaction: &social.AnnouncementReaction{Emoji: r.Emoji}})
		}
	}
	for _, r := range a.Reactions {
		if !slices.Contains(old.Reactions, r) {
			events = append(events, Event{ID: a.ID, Reaction: &r})
		}
	}
	return events
}
