package posts_test

import (
	"testing"

	"grapevine/services/social"
)

func TestAnImportDoesNotBypassAQuotePolicy(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	closed := f.post(t, f.ann, social.NewPost{Text: "hello", QuotePolicy: social.QuoteNobody})
	archived := social.Post{ID: social.NewID(1, closed.CreatedAt), Text: "look", Visibility: social.Public, Quote: closed.ID}
	got, err := f.Import(t.Context(), f.bob, []social.ArchivedPost{{Post: archived}})
	if err != nil || len(got[0].Lost) != 1 || got[0].Lost[0].Type != "quote" {
		t.Errorf("imported as %+v, %v", got, err)
	}
}
