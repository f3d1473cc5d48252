package live

import (
	"cmp"
	"encoding/binary"
	"slices"
	"time"

	"github.com/zeebo/xxh3"

	"grapevine/services/social"
)

// clockSlack is how far the clock of the node that accepts a post may lag behind the clock of the
// node on which a stream starts.
const clockSlack = 2 * time.Second

// sentSet records the newest maxEntries posts that a client has of a channel, so that it can be resumed.
// For public, these are only the ones that are at most overlap older than the last.
type sentSet struct {
	from  int64 // Unix milliseconds: older posts are not sent
	at    int64 // Unix milliseconds: the time of the newest post sent
	posts []sentPost
}

// sentPost identifies a post by its time and part of its id's hash. Only posts from the same
// millisecond can collide.
type sentPost struct {
	ms  int64
	sum uint16
}

func (p sentPost) compare(o sentPost) int {
	return cmp.Or(cmp.Compare(o.ms, p.ms), cmp.Compare(p.sum, o.sum)) // newest first
}

func sentPostOf(id string) sentPost {
	return sentPost{social.TimeOf(id).UnixMilli(), uint16(xxh3.HashString(id))}
}

// newSentSet returns the set for a stream that starts at now.
func newSentSet(now time.Time) *sentSet {
	return &sentSet{from: now.Add(-clockSlack).UnixMilli(), at: now.UnixMilli()}
}

// since returns the time from which a resumed stream must look for posts.
func (g *sentSet) since() time.Time {
	return time.UnixMilli(max(g.from, g.at-overlap.Milliseconds()))
}

// lacks reports whether a post still has to be sent.
func (g *sentSet) lacks(id string) bool {
	return social.TimeOf(id).UnixMilli() >= g.from && !g.has(id)
}

func (g *sentSet) has(id string) bool {
	_, has := slices.BinarySearchFunc(g.posts, sentPostOf(id), sentPost.compare)
	return has
}

// lacking returns the entries that still have to be sent, each once.
func (g *sentSet) lacking(entries []entry) (fresh []entry) {
	for _, e := range entries {
		if g.lacks(e.ID) && !slices.Contains(fresh, e) {
			fresh = append(fresh, e)
		}
	}
	return fresh
}

// keep records that the client has a post. Posts that are older than the newest maxEntries are no longer sent.
func (g *sentSet) keep(id string) {
	if g.insert(id); len(g.posts) > maxEntries {
		g.from, g.posts = max(g.from, g.posts[maxEntries].ms), g.posts[:maxEntries]
	}
}

// add records that a public post was sent, and drops posts that are too old to matter.
func (g *sentSet) add(id string) {
	g.insert(id)
	oldest := g.since().UnixMilli()
	g.posts = slices.DeleteFunc(g.posts, func(p sentPost) bool { return p.ms < oldest })
	g.posts = g.posts[:min(len(g.posts), maxEntries)]
}

func (g *sentSet) insert(id string) {
	p := sentPostOf(id)
	if i, has := slices.BinarySearchFunc(g.posts, p, sentPost.compare); !has {
		g.posts = slices.Insert(g.posts, i, p)
	}
	g.at = max(g.at, p.ms)
}

// append adds the encoding of g, with the newest n of its posts, to b.
func (g *sentSet) append(b []byte, n int) []byte {
	posts := g.posts[:min(n, len(g.posts))]
	b = binary.AppendVarint(b, g.from)
	b = binary.AppendUvarint(b, uint64(len(posts)))
	last := g.at
	for _, p := range posts {
		b = binary.AppendUvarint(b, uint64(last-p.ms))
		b = binary.BigEndian.AppendUint16(b, p.sum)
		last = p.ms
	}
	return b
}

// consumeSentSet decodes a sentSet from the front of b, and returns the rest of b. at is the time
// of its newest post.
func consumeSentSet(at int64, b []byte) (*sentSet, []byte, error) {
	from, size := binary.Varint(b)
	if size <= 0 || from > maxMillis || from < -clockSlack.Milliseconds() {
		return nil, nil, ErrCursor
	}
	b = b[size:]
	n, size := binary.Uvarint(b)
	if size <= 0 || n > maxEntries {
		return nil, nil, ErrCursor
	}
	b = b[size:]
	g := &sentSet{from: from, at: at}
	for last := at; n > 0; n-- {
		ago, size := binary.Uvarint(b)
		if size <= 0 || ago > maxMillis || len(b) < size+2 {
			return nil, nil, ErrCursor
		}
		last -= int64(ago)
		g.posts = append(g.posts, sentPost{last, binary.BigEndian.Uint16(b[size:])})
		b = b[size+2:]
	}
	if !slices.IsSortedFunc(g.posts, sentPost.compare) {
		return nil, nil, ErrCursor
	}
	return g, b, nil
}
