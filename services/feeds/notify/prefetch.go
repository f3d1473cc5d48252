package notify

import (
	"context"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// fewNew is how many notifications a reader who returns is assumed to have got meanwhile.
const fewNew = 2

// prefetchInbox fetches a user's notifications from another node, with their causes and what else decides on them.
func (s *Service) prefetchInbox(ctx context.Context, user string, list store.Range) {
	if s.prefetcher == nil {
		return
	}
	inbox := store.ExpandedRead(list)
	markers, preferences := store.RangeRead(markersOf(user)), store.RangeRead(preferencesOf(user))
	// A new notification drops the whole list from the cache, but not the causes of the others.
	if hasReadBefore := len(s.prefetcher.Missing(ctx, preferences)) == 0; hasReadBefore {
		inbox.Expand.Rows = fewNew
	}
	s.prefetcher.Prefetch(ctx, inbox, markers, preferences)
}

// prefetchPosts fetches the posts of others that a first page shows. If any is missing, the actors share its step.
func (s *Service) prefetchPosts(ctx context.Context, all []entry) {
	var reads []store.Read
	for _, e := range all[:min(len(all), social.DefaultPage+1)] {
		if e.showsOthersPost() {
			reads = append(reads, store.RowRead(schema.Post(e.stored.Post)))
		}
	}
	if s.prefetcher == nil || len(s.prefetcher.Missing(ctx, reads...)) == 0 {
		return
	}
	for _, actor := range actors(all) {
		reads = append(reads, store.RowRead(schema.User(actor)))
	}
	s.prefetcher.Prefetch(ctx, reads...)
}
