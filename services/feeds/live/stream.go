package live

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/watermark"
)

// Kind is the type of an event.
type Kind string

// The kinds of event. Open is the first event of a stream. Gap means that items of a channel were
// skipped before the next one. Closed is the last event of a stream that the node ends. Updated,
// Deleted and Counts report changes to posts in the channel, and are sent only to streams that
// request them.
const (
	KindOpen         Kind = "open"
	KindPost         Kind = "post"
	KindNotification Kind = "notification"
	KindMessage      Kind = "message"
	KindGap          Kind = "gap"
	KindClosed       Kind = "closed"
	KindUpdated      Kind = "post.updated"
	KindDeleted      Kind = "post.deleted"
	KindCounts       Kind = "post.counts"

	// KindModeration is no event. Requesting it adds sign-ups, reports and warnings to notifications.
	KindModeration Kind = "notification.moderation"
)

// defaultKinds are the kinds of event that a stream gets if it requests none. optionalKinds must be
// requested by name, since clients may not expect them.
var (
	defaultKinds  = []Kind{KindPost, KindNotification, KindMessage}
	optionalKinds = []Kind{KindUpdated, KindDeleted, KindCounts}
)

// Event is one event of a stream. ID, if not empty, is the stream's position after the
// event: a stream opened with it, on any node, continues from there. Data depends on Kind. It is a
// *social.Post, *social.Notification[*social.Post] or *social.ChannelMessage, which must not be
// modified, or a social.StreamOpened, StreamGap, PostDeleted or PostCounted.
type Event struct {
	ID      string
	Kind    Kind
	Channel string
	Data    any
}

// ErrDraining ends the streams of a node that is shutting down.
var ErrDraining = errors.New("live: the node is shutting down")

const (
	openTime  = 5 * time.Second // limit for reading the lists of a new stream
	batch     = 50              // items that Next renders at once
	retryWait = time.Second     // before a failed read is retried
)

// Stream is one client's stream. It must be used by one goroutine only.
type Stream struct {
	s         *Service
	w         *waiter
	who       social.Identity
	channels  []channel
	kinds     []Kind           // requested events, besides open, gap and closed
	mains     []*tail          // one per channel, in the same order
	actions   []action         // already notified, oldest first
	changes   []*tail          // of changed and counted, as far as the stream wants them
	retryAt   time.Time        // zero unless something could not be read
	sources   map[source]*tail // followed hashtags of home, and members of lists
	refreshed time.Time        // when sources were last read
	sent      []string         // the latest posts of home, which several sources may have
	pending   []Event          // returned by the next call of Next
	home      int              // index of home in channels, -1 if absent
}

// Open starts a stream of 1 to MaxChannels channels for a user: home, notifications, public,
// public:local and public:remote (each also with :media), direct, list:ID, tag:NAME, tag:NAME:local,
// channel:NAME, or a timeline with the prefix concise:. after, if not empty, is the id of the last event that
// the client received from any node; newer items of the channels in that stream are sent first.
// types are the kinds of event to send; the default is posts, notifications and messages. Errors
// are Invalid for malformed channels, Unauthenticated for channels that need an account, ErrCursor,
// Overloaded and Unavailable.
func (s *Service) Open(ctx context.Context, who social.Identity, channels []string, after string, types ...string) (*Stream, error) {
	all, err := parseChannels(who, channels)
	if err != nil {
		return nil, err
	}
	kinds, err := parseKinds(types)
	if err != nil {
		return nil, err
	}
	from := cursor{}
	if after != "" {
		if from, err = parseCursor(after); err != nil {
			return nil, err
		}
	}
	w := newWaiter()
	if err := s.hub.admit(who, w, s.cfg); err != nil {
		return nil, err
	}
	st := &Stream{s: s, w: w, who: who, channels: all, kinds: kinds, home: -1}
	ctx, cancel := context.WithTimeout(ctx, openTime)
	defer cancel()
	if err := st.begin(ctx, from); err != nil {
		st.Close()
		if errors.Is(err, context.DeadlineExceeded) {
			err = store.ErrUnavailable
		}
		return nil, err
	}
	return st, nil
}

// Hold opens a stream without channels, for a connection that adds and removes channels over time.
// It counts against the limits, and its Next reports rechecks and draining like any other stream's.
func (s *Service) Hold(who social.Identity) (*Stream, error) {
	w := newWaiter()
	if err := s.hub.admit(who, w, s.cfg); err != nil {
		return nil, err
	}
	return &Stream{s: s, w: w, who: who, home: -1}, nil
}

// parseKinds returns the kinds of event that types name.
func parseKinds(types []string) ([]Kind, error) {
	if len(types) == 0 {
		return defaultKinds, nil
	}
	kinds := make([]Kind, len(types))
	for i, name := range types {
		if kinds[i] = Kind(name); !slices.Contains(defaultKinds, kinds[i]) && !slices.Contains(optionalKinds, kinds[i]) && kinds[i] != KindModeration {
			return nil, social.InvalidField("types", "there is no type %.40q; use post, notification, message, post.updated, post.deleted or post.counts", name)
		}
	}
	return kinds, nil
}

// wants reports whether the stream gets events of a kind.
func (st *Stream) wants(k Kind) bool { return slices.Contains(st.kinds, k) }

// admit checks the limits and counts a new stream with its waiter.
func (h *hub) admit(who social.Identity, w *waiter, cfg Config) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	switch {
	case h.draining:
		return social.Errorf(social.Unavailable, "the node is shutting down; try another node")
	case h.cfg.Ring.Partitions() == 0:
		return social.Errorf(social.Unavailable, "the node has not joined its cluster yet; try another node")
	case h.streams >= cfg.MaxStreams:
		return social.Errorf(social.Overloaded, "the node has reached its limit of open streams; try another node")
	case !h.accounts.add(who.User, w, cfg.MaxPerAccount):
		return social.Errorf(social.Overloaded, "your account has %d streams on this node; close one", cfg.MaxPerAccount)
	}
	h.streams++
	h.metrics.streams.Set(float64(h.streams))
	return nil
}

// Close ends the stream.
func (st *Stream) Close() {
	for _, t := range st.mains {
		st.s.hub.leave(t)
	}
	for _, t := range st.sources {
		st.s.hub.leave(t)
	}
	for _, t := range st.changes {
		st.s.hub.leave(t)
	}
	st.mains, st.sources, st.changes = nil, nil, nil
	h := st.s.hub
	h.accounts.remove(st.who.User, st.w)
	h.mu.Lock()
	defer h.mu.Unlock()
	h.streams--
	h.metrics.streams.Set(float64(h.streams))
}

// begin joins the lists of all channels.
func (st *Stream) begin(ctx context.Context, from cursor) error {
	h := st.s.hub
	if err := h.awaitFlow(ctx); err != nil {
		return err
	}
	for _, l := range []list{changed, counted} {
		if slices.ContainsFunc(optionalKinds, func(k Kind) bool { return st.wants(k) && listOfChange(k) == l }) {
			t, _ := h.join(l, st.w, 0, nil)
			st.changes = append(st.changes, t)
		}
	}
	var resumed []*tail
	for i, c := range st.channels {
		m := from[c.key()]
		t, resume := h.join(c.list, st.w, uint64(i), m.seen)
		st.mains = append(st.mains, t)
		if resume {
			resumed = append(resumed, t)
		}
		var err error
		switch {
		case c.list == public && m.sent != nil:
			st.channels[i].sent = m.sent
			err = st.resumePublic(ctx, t, m.sent)
		case c.list == public:
			st.channels[i].sent = newSentSet(st.s.cfg.Now())
		case c.list.isHome():
			st.home = i
			err = st.beginHome(ctx, m.sent)
		}
		if err != nil {
			return err
		}
	}
	for _, t := range resumed {
		if err := h.resume(ctx, t); err != nil {
			return err
		}
	}
	for _, t := range st.mains {
		if t.feed.list == public || t.feed.list.isHome() {
			continue
		}
		if _, err := h.known(ctx, t.feed); err != nil {
			return err
		}
	}
	if err := st.beginSources(ctx); err != nil {
		return err
	}
	st.beginShown(ctx)
	if w := st.s.cfg.Watermarks; w != nil { // so that a page that is read afterwards has all that the stream will not send
		w.Await(ctx, watermark.Notifications, w.Now(), true)
	}
	st.queueOpenEvent()
	st.pending = append(st.pending, st.gapsBelow(from)...)
	return nil
}

// queueOpenEvent creates the first event.
func (st *Stream) queueOpenEvent() {
	names := make([]string, len(st.channels))
	for i, c := range st.channels {
		names[i] = c.name
	}
	st.pending = []Event{{ID: st.cursor(), Kind: KindOpen, Data: social.StreamOpened{Channels: names}}}
}

// resumePublic adds the posts made since the stream's position to the tail of public.
func (st *Stream) resumePublic(ctx context.Context, t *tail, sent *sentSet) error {
	found, full, err := st.s.hub.newestPosts(ctx, sent.since())
	if err != nil {
		return err
	}
	st.s.hub.setBacklog(t, found, full && sent.lacks(found[0].ID))
	return nil
}

// setBacklog sets a tail's backlog: the entries that were added before it joined.
func (h *hub) setBacklog(t *tail, found []entry, missed bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	t.backlog, t.missed = found, missed
	t.wake()
}

// cursor returns the stream's position.
func (st *Stream) cursor() string {
	h := st.s.hub
	c := cursor{}
	h.mu.Lock()
	for i, t := range st.mains {
		if ch := st.channels[i]; i != st.home {
			c[ch.key()] = mark{seen: cmp.Or(ch.resumeFrom, t.seen), sent: ch.sent}
		} else {
			c[ch.key()] = mark{sent: ch.sent}
		}
	}
	h.mu.Unlock()
	if since, isSplit := st.s.cfg.Watermarks.Split(); isSplit {
		c[splitKey] = mark{sent: &sentSet{at: since.UnixMilli()}}
	}
	return c.String()
}

// Next waits for events and returns them. An event may be repeated, especially after a stream was
// resumed. If it returns neither events nor an error, the stream's login may have ended: see
// Service.Recheck. Next returns ErrDraining if the node shuts down, and ctx's error if ctx ends
// first; the stream then remains usable.
func (st *Stream) Next(ctx context.Context) ([]Event, error) {
	if first := st.pending; first != nil {
		st.pending = nil
		return first, nil
	}
	h := st.s.hub
	for {
		select {
		case <-h.drained:
			return nil, ErrDraining
		default:
		}
		if st.w.recheck.Swap(false) {
			st.refreshFromMajority(ctx)
			st.refreshHome(ctx)
			for _, ch := range st.channels {
				ch.shown.invalidate()
			}
			return nil, nil
		}
		if st.s.cfg.Now().Sub(st.refreshed) >= refreshAge {
			st.refresh(ctx)
		}
		if events := st.reloadStale(ctx); len(events) > 0 {
			return events, nil
		}
		if !st.retryAt.IsZero() && !time.Now().Before(st.retryAt) {
			if events := st.retry(ctx); len(events) > 0 {
				return events, nil
			}
		}
		if t, c := h.next(st.w, batch); t != nil {
			events, err := st.take(ctx, t, c)
			if err != nil || len(events) > 0 {
				return events, err
			}
			continue
		}
		var retry <-chan time.Time
		if !st.retryAt.IsZero() {
			retry = time.After(time.Until(st.retryAt))
		}
		select {
		case <-st.w.woken:
		case <-retry:
		case <-h.drained:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// take turns the new entries of a tail into events. If they cannot be read now, it
// retries later.
func (st *Stream) take(ctx context.Context, t *tail, c delivery) ([]Event, error) {
	h := st.s.hub
	if slices.Contains(st.changes, t) {
		return st.takeChanges(ctx, t, c), nil
	}
	ch := st.channels[t.tag]
	if !st.wants(ch.kind) {
		h.advance(t, c)
		return nil, nil
	}
	isHome := t.feed.list.isHome()
	if isHome && c.lost {
		if err := st.recoverHome(ctx, t); err != nil {
			return nil, st.retryLater(ctx, t, err)
		}
		return nil, nil
	}
	if isHome || ch.list == public {
		c.entries = ch.sent.lacking(c.entries)
	}
	h.mu.Lock()
	seen := t.seen
	h.mu.Unlock()
	events := st.send(ctx, int(t.tag), c.entries, seen, c.gap)
	if h.advance(t, c); isHome && st.hasPassedLatePost(t, c.gap) {
		events = append(events, st.gap(ch, ""))
	}
	return st.withID(events), nil
}

// withID gives the last event the stream's position.
func (st *Stream) withID(events []Event) []Event {
	if len(events) > 0 {
		events[len(events)-1].ID = st.cursor()
	}
	return events
}

func (st *Stream) retryLater(ctx context.Context, t *tail, err error) error {
	st.s.cfg.Logger.Debug("a stream could not read new items; will retry", "list", t.feed.list, "error", err)
	st.s.hub.wakeAgain(t)
	return pause(ctx, retryWait)
}

// events returns the events for the visible items of entries.
func (st *Stream) events(ch channel, at int, entries []entry, items []any, gap bool) []Event {
	var events []Event
	first, now := "", st.s.cfg.Now()
	for i, item := range items {
		if n, ok := item.(*social.Notification[*social.Post]); ok && st.omits(n) {
			continue
		}
		if id := entries[i].ID; item != nil && !st.isDuplicate(at, id, item) {
			events = append(events, Event{Kind: ch.kind, Channel: ch.name, Data: item})
			first = cmp.Or(first, id)
			st.s.metrics.recordSent(ch.kind, id, now)
			if ch.list == public {
				ch.sent.add(id)
			}
		}
	}
	if gap {
		events = slices.Insert(events, 0, st.gap(ch, first))
	}
	return events
}

// isDuplicate reports whether an item of a channel was already sent, and remembers it if not.
func (st *Stream) isDuplicate(channel int, id string, item any) bool {
	if shown := st.channels[channel].shown; shown != nil {
		return shown.add(item.(*social.Post), true)
	}
	return channel == st.home && st.wasSent(id)
}

// event returns an event that has no position in a list, and counts it.
func (st *Stream) event(ch channel, kind Kind, data any) Event {
	st.s.metrics.events.WithLabelValues(string(kind)).Inc()
	return Event{Kind: kind, Channel: ch.name, Data: data}
}

// gap returns an event that reports skipped items before the one with the id first, which may
// be empty.
func (st *Stream) gap(ch channel, first string) Event {
	st.s.metrics.gaps.Inc()
	data := social.StreamGap{Before: first, Detail: "items were skipped; fetch them from the list"}
	return Event{Kind: KindGap, Channel: ch.name, Data: data}
}
