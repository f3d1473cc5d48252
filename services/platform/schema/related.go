package schema

import (
	"sync"

	"grapevine/store"
)

const (
	// fewRows is more rows than most accounts have in any of the families of ReaderRows.
	fewRows = 512
	// fewBlocks and lastMarks are how many rows of a family are fetched for a request that may not need them.
	fewBlocks, lastMarks = 16, 2
)

// Related is a store.Related. It says what pages read after a row.
func Related(e store.Entry) []store.Read {
	switch id := First(e.Key); e.Key.Family {
	case FamilyAuthorPost, FamilyAuthorLists:
		return []store.Read{store.RowRead(Post(Last(e.Key)))}
	case FamilyPost:
		return relatedToPost(e)
	case FamilyUser:
		return []store.Read{store.RowRead(CountsOfAccount(id)), store.RangeRead(NewestPostOf(id))}
	case FamilyCredential: // it is read to check a token
		reads := newestOf(id, fewBlocks, FamilyBlock, FamilyBlockedBy, FamilyMute, FamilyDomainBlock)
		return append(reads, newestOf(id, lastMarks, FamilyLiked, FamilyReposted, FamilyBookmarked)...)
	case FamilyNotification:
		return relatedToNotification(e)
	}
	return nil
}

func relatedToPost(e store.Entry) []store.Read {
	var rec postRecord
	value, err := birthValue(e.Row)
	if err != nil || decode(value, &rec, &rec.Version, postVersion) != nil {
		return nil
	}
	reads := []store.Read{store.RangeRead(CountsOfPost(e.Key.Sort)), store.RowRead(User(rec.Author))}
	return Links{ReplyTo: rec.ReplyTo}.AppendReads(reads)
}

func relatedToNotification(e store.Entry) []store.Read {
	n, err := DecodeNotification(e.Row)
	if err != nil || n.Kind == "" {
		return nil
	}
	reads := []store.Read{store.RowRead(n.Cause(First(e.Key)))}
	if about := n.About(); about != "" {
		reads = append(reads, store.RowRead(Post(about)))
	}
	return reads
}

// NewestPostOf selects the newest entry in an author's list of posts.
func NewestPostOf(author string) store.Range { return Of(FamilyAuthorPost, author, "", true, 1) }

// AppendReads appends reads of the posts and accounts that are shown with a post.
func (l Links) AppendReads(reads []store.Read) []store.Read {
	for _, id := range [...]string{l.ReplyTo, l.Quote} {
		if id != "" {
			reads = append(reads, store.RowRead(Post(id)))
		}
	}
	for _, id := range l.Mentions {
		reads = append(reads, store.RowRead(User(id)))
	}
	return reads
}

// BlocksOfAuthor returns reads of the blocks and mutes of a post's author, for a caller that may not know who that is.
func BlocksOfAuthor(post string) (reads []store.Read) {
	for _, f := range [...]store.Family{FamilyBlock, FamilyBlockedBy, FamilyMute} {
		reads = append(reads, store.RangeRead(store.Range{Slot: slot(post), Family: f, Reverse: true, Limit: fewBlocks}))
	}
	return reads
}

var prefetched = sync.OnceValue(func() []store.Family {
	return familiesWhere(func(k *Kind) bool { return k.Prefetched })
})

// ReaderRows returns reads of the rows that affect how every page looks to a user.
func ReaderRows(user string) []store.Read { return newestOf(user, fewRows, prefetched()...) }

func newestOf(user string, limit int, families ...store.Family) (reads []store.Read) {
	for _, f := range families {
		reads = append(reads, store.RangeRead(Of(f, user, "", true, limit)))
	}
	return reads
}
