package graph_test

import (
	"fmt"
	"slices"
	"testing"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

func TestAllBlockedDomainsAreReadAtTheLimit(t *testing.T) {
	t.Parallel()
	f := newFixture(1)
	user := f.ids[0]
	var want []string
	for i := range social.MaxDomainBlocks {
		want = append(want, fmt.Sprintf("far%04d.example", i))
		block := store.Mutation{Key: schema.DomainBlock(user, want[i]), Op: store.Put}
		if _, err := f.rows.Write(t.Context(), store.Write{Mutations: []store.Mutation{block}}); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := f.BlockedDomains(t.Context(), as(user), user); err != nil || !slices.Equal(got, want) {
		t.Errorf("%d of %d domains, %v", len(got), len(want), err)
	}
}
