package live

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

const (
	// maxShown is the number of posts that a stream remembers of a channel.
	maxShown = 100
	// reloaded is the number of posts that it reads of the channel's timeline.
	reloaded = 40
)

// shown is the top of a timeline as the client has it: the first page when the stream began,
// with the events since. It lets the stream find the changes that it has missed. A nil *shown remembers nothing.
type shown struct {
	posts []shownPost // newest first
	floor string      // it knows all posts with a greater id
	// exact makes the stream also report posts that appear or disappear for another reason than being created or deleted.
	exact bool
	// stale means that the timeline may differ, and is to be reloaded, though not before retry.
	stale bool
	retry time.Time
}

type shownPost struct {
	id        string
	subject   string // the original of a repost, otherwise id
	sent      bool   // in an event
	edited    int64  // the time of the subject's version, 0 for the first
	isSuspect bool   // it may have changed without an event
}

func (s *shown) isExact() bool { return s != nil && s.exact }

func editOf(p *social.Post) int64 {
	if at := cmp.Or(p.Reposted, p).EditedAt; at != nil {
		return at.UnixMicro()
	}
	return 0
}

// update records the version of a post, and reports whether another was shown.
func (s *shown) update(p *social.Post) (isOther bool) {
	if s == nil {
		return false
	}
	if i, has := s.find(p.ID); has {
		isOther, s.posts[i].edited = s.posts[i].edited != editOf(p), editOf(p)
	}
	return isOther
}

func (s *shown) suspects() (all []entry) {
	for i := 0; s != nil && i < len(s.posts); i++ {
		if s.posts[i].isSuspect {
			all = append(all, entry{ID: s.posts[i].id})
		}
	}
	return all
}

func (s *shown) find(id string) (int, bool) {
	return slices.BinarySearchFunc(s.posts, id, func(p shownPost, id string) int { return strings.Compare(id, p.id) })
}

// lacks reports whether the client is known not to have a post.
func (s *shown) lacks(id string) bool {
	if !s.isExact() || id <= s.floor {
		return false
	}
	_, has := s.find(id)
	return !has
}

// add records a post, and reports whether it had been sent before.
func (s *shown) add(p *social.Post, sent bool) (repeated bool) {
	i, has := s.find(p.ID)
	if has {
		repeated, s.posts[i].sent = s.posts[i].sent, s.posts[i].sent || sent
		return repeated
	}
	subject := cmp.Or(p.RepostOf, p.ID)
	// Entries can arrive in any order, so this one may turn a later repost into a repeat.
	s.stale = s.stale || slices.ContainsFunc(s.posts, func(other shownPost) bool { return other.subject == subject })
	if s.posts = slices.Insert(s.posts, i, shownPost{id: p.ID, subject: subject, sent: sent, edited: editOf(p)}); len(s.posts) > maxShown {
		s.floor, s.posts = max(s.floor, s.posts[maxShown].id), s.posts[:maxShown]
	}
	return false
}

// remove forgets a post, and reports whether it was shown.
func (s *shown) remove(id string) bool {
	if s == nil {
		return false
	}
	i, has := s.find(id)
	if has {
		s.posts = slices.Delete(s.posts, i, i+1)
	}
	return has
}

// invalidate makes the stream reload the timeline.
func (s *shown) invalidate() {
	if s != nil {
		s.stale = true
	}
}

// withReposts returns changes with each edit and deletion repeated for the shown reposts of its post.
func (s *shown) withReposts(changes []entry) []entry {
	if !s.isExact() {
		return changes
	}
	all := slices.Clip(changes)
	for _, e := range changes {
		for _, p := range s.posts {
			if p.subject == e.ID && p.id != e.ID && e.change.Kind != KindCounts {
				all = append(all, entry{ID: p.id, change: e.change})
			}
		}
	}
	return all
}

// beginShown reads the first page of each channel of posts, if the client applies deletions or edits.
func (st *Stream) beginShown(ctx context.Context) {
	for i, ch := range st.channels {
		if ch.kind != KindPost || !st.wants(KindUpdated) && !st.wants(KindDeleted) {
			continue
		}
		s := &shown{floor: schema.Earliest(st.s.cfg.Now()), exact: ch.filter.Concise && st.wants(KindPost) && st.wants(KindDeleted)}
		if st.channels[i].shown = s; ch.name == "direct" { // it has no timeline
			continue
		}
		if page, err := st.s.cfg.Timelines.Newest(ctx, st.who, ch.filter, reloaded); err == nil { // otherwise it begins with the present
			s.addPage(page)
		}
	}
}

// addPage records the first page of the timeline.
func (s *shown) addPage(page social.Page[*social.Post]) {
	s.floor = min(s.floor, page.Next)
	for _, p := range page.Items {
		s.add(p, false)
	}
	s.stale = false
}

// reloadStale returns the events that bring the client's stale timelines up to date.
func (st *Stream) reloadStale(ctx context.Context) (events []Event) {
	for _, ch := range st.channels {
		if !ch.shown.isExact() || !ch.shown.stale || st.s.cfg.Now().Before(ch.shown.retry) {
			continue
		}
		found, err := st.reload(ctx, ch)
		if err != nil && ctx.Err() == nil {
			st.s.cfg.Logger.Debug("a stream could not reload its timeline; will retry", "error", err)
			ch.shown.retry = st.s.cfg.Now().Add(refreshAge)
		}
		events = append(events, found...)
	}
	return events
}

// reload compares a channel's timeline with what the client has. It reads from all owners, since the
// reason for reloading may have reached only one.
func (st *Stream) reload(ctx context.Context, ch channel) (events []Event, _ error) {
	joining, stop := context.WithTimeout(ctx, retryWait)
	st.awaitSources(joining) // so that a post of a new source is in the page or in its feed
	stop()
	ctx, cancel := context.WithTimeout(consistency.Everyone(ctx), openTime)
	defer cancel()
	page, err := st.s.cfg.Timelines.Newest(ctx, st.who, ch.filter, reloaded)
	if err != nil && social.KindOf(err) != social.NotFound { // a deleted list is empty
		return nil, err
	}
	// A post can be missing from the page because it is older, or its entry is late.
	var missing []string
	for _, p := range ch.shown.posts {
		if !slices.ContainsFunc(page.Items, func(listed *social.Post) bool { return listed.ID == p.id }) {
			missing = append(missing, p.id)
		}
	}
	reads := store.RequestOf(ctx)
	gaps := reads.Gaps()
	items, _, err := st.load(ctx, ch, missing)
	if err == nil && reads.Gaps() > gaps {
		err = store.ErrUnavailable // an unreachable post is not gone
	}
	if err != nil {
		return nil, err
	}
	for i, id := range missing {
		if items[i] == nil && ch.shown.remove(id) {
			events = append(events, st.event(ch, KindDeleted, social.PostDeleted{ID: id}))
		}
	}
	for _, p := range slices.Backward(page.Items) {
		if ch.shown.lacks(p.ID) {
			ch.shown.add(p, true)
			events = append(events, st.event(ch, KindPost, p))
		}
	}
	ch.shown.addPage(page)
	return events, nil
}
