package graph_test

import (
	"slices"
	"testing"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/testnet/testenv"
)

func TestActiveMembersWhoShareASlotAreAllSuggested(t *testing.T) {
	t.Parallel()
	const slot = 7
	f := newFixture(1)
	var authors []string
	for i := range 3 {
		author := social.NewID(slot, time.UnixMilli(int64(2000+i)))
		f.users[author], authors = social.User{ID: author}, append(authors, author)
		for range 2 {
			p := social.Post{ID: social.NewID(slot, time.Now()), Author: author, Visibility: social.Public}
			put := store.Mutation{Key: schema.Post(p.ID), Op: store.Put, Value: schema.EncodePost(p)}
			testenv.Must(f.rows.Write(t.Context(), store.Write{Mutations: []store.Mutation{put}}))
		}
	}

	var got []string
	for _, s := range testenv.Must(f.Suggestions(t.Context(), as(f.ids[0]), f.ids[0], social.PageRequest{})).Items {
		got = append(got, s.User.ID)
	}
	if !slices.Equal(got, authors) {
		t.Errorf("suggested %v, want %v", got, authors)
	}
}
