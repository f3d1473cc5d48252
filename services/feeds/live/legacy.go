package live

import (
	"context"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// Releases up to rules version 4 stored home timelines. In their event IDs, the mark of home is the vector of
// the reader's partition and the time of the last event.

// setKey returns the key under which a cursor has the posts that home has sent.
func (c channel) setKey() uint64 { return c.key() + 1 }

// markOf returns a channel's position in a cursor.
func (c cursor) markOf(ch channel) mark {
	if m, ok := c[ch.setKey()]; ok && ch.list.isHome() {
		return m
	}
	return c[ch.key()]
}

// knownAt returns a function that reports whether a client had a post of home at a mark of such a release. The
// vector decides for the viewer's own posts, and for entries that are still stored. Of the others, the client had
// those from more than a minute before. At an empty mark, it has all.
func (st *Stream) knownAt(ctx context.Context, m mark) (func(id string) bool, error) {
	seen := map[string]bool{}
	for _, k := range []store.Key{schema.Home(st.who.User, ""), schema.AuthorPost(st.who.User, "")} {
		if m.seen == nil {
			break
		}
		rows, err := st.s.cfg.Store.Scan(ctx, listOf(k).newest(maxEntries))
		if err != nil {
			return nil, err
		}
		for _, e := range entriesOf(rows) {
			seen[e.ID] = m.seen.Contains(e.Dot)
		}
	}
	return func(id string) bool {
		if known, stored := seen[id]; stored {
			return known
		}
		return m.at.IsZero() || social.TimeOf(id).Before(m.at.Add(-overlap))
	}, nil
}
