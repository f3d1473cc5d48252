package posts

import (
	"context"

	"grapevine/services/platform/paging"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// prefetch fetches the rows of other nodes for several reads at once.
func (s *Service) prefetch(ctx context.Context, reads ...store.Read) {
	if s.prefetcher != nil && len(reads) > 0 {
		s.prefetcher.Prefetch(ctx, reads...)
	}
}

// prefetchLinks fetches the parents, quoted posts and mentioned accounts of posts, and with them the viewer's marks. It
// skips posts that were shown before, since memos may have what the row cache has dropped.
func (s *Service) prefetchLinks(ctx context.Context, viewer social.Identity, seen []resolved) {
	var reads []store.Read
	oldest := schema.MaxID
	for _, v := range seen {
		if v.view == nil {
			continue
		}
		p := &v.subject().post
		if oldest = min(oldest, p.ID); v.last.Load() == nil {
			reads = schema.Links{ReplyTo: p.ReplyTo, Quote: p.Quote, Mentions: p.Mentions}.AppendReads(reads)
		}
	}
	if len(reads) > 0 && !viewer.Anonymous() {
		for _, marks := range marksFrom(viewer.User, oldest) {
			reads = append(reads, store.RangeRead(marks))
		}
	}
	s.prefetch(ctx, reads...)
}

// prefetchLists fetches lists of an author with their posts.
func (s *Service) prefetchLists(ctx context.Context, lists []store.Range, others ...store.Read) {
	for _, list := range lists {
		others = append(others, store.ExpandedRead(list))
	}
	s.prefetch(ctx, others...)
}

// prefetchProfile fetches a page of an author's posts with the account, if that is missing. ref may be a name.
func (s *Service) prefetchProfile(
	ctx context.Context, viewer social.Identity, ref string, f social.PostFilter, pageReq social.PageRequest,
) {
	account := store.RowRead(schema.User(ref))
	if _, isID := social.SlotOf(ref); !isID || s.prefetcher == nil || len(s.prefetcher.Missing(ctx, account)) == 0 {
		return
	}
	pageReq, err := paging.Verify(pageReq)
	if err != nil {
		return
	}
	after, limit := pageReq.Cursor, pageReq.Limit+1+paging.Spare
	ranges := []store.Range{schema.Of(schema.FamilyAuthorPost, ref, after, true, limit)}
	if s.isSelective(f) {
		lists, _ := s.openLists(ctx, viewer, ref, f, nil) // the page reports the error
		ranges = rangesOfLists(ref, lists, after, true, limit)
	}
	s.prefetchLists(ctx, ranges, account)
}

// prefetchReplies fetches the lists of replies to posts. With a missing list it fetches the post, and the blocks that
// may detach replies.
func (w *walk) prefetchReplies(ctx context.Context, posts ...string) {
	if w.prefetcher == nil {
		return
	}
	var lists, reads []store.Read
	for _, id := range posts {
		lists = append(lists, store.RangeRead(schema.Of(schema.FamilyReply, id, "", false, w.chunk())))
	}
	for _, i := range w.prefetcher.Missing(ctx, lists...) {
		if _, isValid := social.SlotOf(posts[i]); isValid {
			reads = append(append(reads, lists[i], store.RowRead(schema.Post(posts[i]))), schema.BlocksOfAuthor(posts[i])...)
		}
	}
	w.prefetch(ctx, reads...)
}

// prefetchHosts fetches the blocks that may detach the posts on a path through a thread from their parents.
func (s *Service) prefetchHosts(ctx context.Context, path []*view) {
	var reads []store.Read
	for i := 1; i < len(path); i++ {
		if parent, reply := path[i-1], path[i]; parent != nil && reply != nil && parent.slot != reply.slot {
			reads = append(reads, schema.BlocksOfAuthor(parent.post.ID)...)
		}
	}
	s.prefetch(ctx, reads...)
}
