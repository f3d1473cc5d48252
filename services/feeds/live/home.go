package live

import (
	"context"
	"slices"
	"time"

	"github.com/zeebo/xxh3"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

// A home timeline has no rows, and so no vector. Each stream has a feed of its own, which gets the new posts
// of the followed authors, and remembers which of the newest posts its client has. Whenever the feed may
// have missed some, the stream reads the timeline and sends the difference.

// homeOf returns the list of a reader's home timeline.
func homeOf(reader string) list { return list{Family: schema.FamilyFollowing, Owner: reader} }

func (l list) isHome() bool { return l.Family == schema.FamilyFollowing }

// homes holds the feeds of home timelines. The hub's mutex guards it.
type homes struct {
	all      map[*feed]struct{}
	byAuthor map[uint64]map[*feed]struct{} // by the hash of the author
}

// add adds the post of a notice to the feeds that follow its author.
func (hs *homes) add(n notice) {
	for f := range hs.byAuthor[xxh3.HashString(n.list.Owner)] {
		if n.readers.Include(f.list.Owner) {
			f.expect(n.made)
			f.append([]entry{{ID: n.entry.ID}}, false)
		}
	}
}

// missed makes all streams read their timelines.
func (hs *homes) missed(since time.Time) {
	for f := range hs.all {
		f.expect(since)
		f.append(nil, true)
	}
}

// set makes a feed follow, or no longer follow, its reader and some authors.
func (hs *homes) set(f *feed, authors []string, follows bool) {
	if delete(hs.all, f); follows {
		hs.all[f] = struct{}{}
	}
	for _, author := range append(slices.Clip(authors), f.list.Owner) {
		hash := xxh3.HashString(author)
		feeds := hs.byAuthor[hash]
		switch {
		case follows && feeds == nil:
			hs.byAuthor[hash] = map[*feed]struct{}{f: {}}
		case follows:
			feeds[f] = struct{}{}
		default:
			if delete(feeds, f); len(feeds) == 0 {
				delete(hs.byAuthor, hash)
			}
		}
	}
}

// refreshFollows makes the feed of home follow the authors that the viewer does, and reports whether they have changed.
func (st *Stream) refreshFollows(ctx context.Context) (changed bool, _ error) {
	authors, err := st.s.cfg.Timelines.Followed(consistency.Brief(ctx), st.who.User)
	if err != nil {
		return false, err
	}
	h, f := st.s.hub, st.mains[st.home].feed
	h.mu.Lock()
	defer h.mu.Unlock()
	_, begun := h.homes.all[f]
	if changed = !begun || !slices.Equal(authors, f.authors); changed {
		h.homes.set(f, f.authors, false)
		h.homes.set(f, authors, true)
	}
	f.authors = authors // shared with the timeline's view
	return changed, nil
}

// refreshHome makes the stream read its home timeline if the viewer's follows may have changed.
func (st *Stream) refreshHome(ctx context.Context) {
	if st.home < 0 {
		return
	}
	if changed, err := st.refreshFollows(ctx); changed || err != nil {
		h := st.s.hub
		h.mu.Lock()
		defer h.mu.Unlock()
		st.mains[st.home].feed.append(nil, true)
	}
}

// newestOfHome returns the newest posts of home, oldest first. Later ones reach its feed.
func (st *Stream) newestOfHome(ctx context.Context) ([]entry, error) {
	if _, err := st.refreshFollows(ctx); err != nil {
		return nil, err
	}
	ids, err := st.s.cfg.Timelines.NewestFollowed(consistency.Brief(ctx), st.who.User, maxEntries)
	found := make([]entry, len(ids))
	for i, id := range ids {
		found[len(ids)-1-i].ID = id
	}
	return found, err
}

// beginHome sets the position of home: the posts that were sent, or the present if that is nil.
func (st *Stream) beginHome(ctx context.Context, sent *sentSet) error {
	found, err := st.newestOfHome(ctx)
	if err != nil {
		return err
	}
	if sent == nil {
		sent = &sentSet{at: st.s.cfg.Now().UnixMilli()}
		for _, e := range found {
			sent.keep(e.ID)
		}
		if len(found) == maxEntries {
			sent.from = social.TimeOf(found[0].ID).UnixMilli()
		}
	}
	st.channels[st.home].sent = sent
	st.sendMissing(found)
	return nil
}

// sendMissing queues those of the newest posts of home that the client lacks.
func (st *Stream) sendMissing(found []entry) {
	sent := st.channels[st.home].sent
	missed := len(found) == maxEntries && sent.lacks(found[0].ID)
	st.s.hub.setBacklog(st.mains[st.home], sent.lacking(found), missed)
}

// hasPassedLatePost reports, once the stream has caught up with home, whether a new post may be older than all that
// it remembers. Such a post is not sent. isReported means that the client has just been told of a gap.
func (st *Stream) hasPassedLatePost(t *tail, isReported bool) bool {
	h := st.s.hub
	h.mu.Lock()
	defer h.mu.Unlock()
	oldest := t.feed.oldest
	if oldest.IsZero() || !isReported && (t.pos < t.feed.end || len(t.backlog) > 0) {
		return false
	}
	t.feed.oldest = time.Time{}
	return !isReported && oldest.UnixMilli() < st.channels[st.home].sent.from
}

// recoverHome replaces a delivery of home's feed before which entries were lost by what the timeline has.
func (st *Stream) recoverHome(ctx context.Context, t *tail) error {
	h := st.s.hub
	h.mu.Lock()
	end := t.feed.end
	h.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, openTime)
	defer cancel()
	found, err := st.newestOfHome(ctx)
	if err != nil {
		return err
	}
	h.mu.Lock()
	t.pos = end
	h.mu.Unlock()
	st.sendMissing(found)
	return nil
}
