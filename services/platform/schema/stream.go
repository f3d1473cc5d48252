package schema

import (
	"slices"

	"grapevine/services/social"
	"grapevine/store"
)

// Publication says what the change stream tells every node about a row: see Kind.Stream. An announcement
// says only whose rows have changed.
func Publication(k store.Key) (store.Key, store.Publication) {
	how := kinds[k.Family].Stream
	if first, _, more := Split(k); more && how == store.Announced {
		k.Sort = k.Sort[:len(first)+len(separator)]
	}
	return k, how
}

// Readers says in whose home timelines a post belongs, among its author and the author's followers. The
// zero value is nobody's.
type Readers struct {
	all  bool
	only []string
}

// ReadersOf returns the Readers of the post of an author post row, which may be missing.
func ReadersOf(listed store.Entry) Readers {
	if !listed.Row.Exists() || IsGone(listed.Row) {
		return Readers{}
	}
	audience, err := DecodeAudience(listed.Row)
	if err == nil && audience.Visibility == social.Direct {
		return Readers{only: append(audience.Mentions, First(listed.Key))}
	}
	return Readers{all: err == nil}
}

// Include reports whether the post belongs in the home timeline of its author, or of a follower.
func (r Readers) Include(reader string) bool { return r.all || slices.Contains(r.only, reader) }
