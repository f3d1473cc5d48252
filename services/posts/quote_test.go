package posts_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"grapevine/services/posts"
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

func TestWhatAnOlderNodeWouldMishandleWaitsForTheUpgrade(t *testing.T) {
	t.Parallel()
	f, ctx := newFixture(t), t.Context()
	poll := social.NewPoll{Options: []string{"a", "b"}, Duration: time.Hour}
	hidden := social.NewPoll{Options: poll.Options, Duration: time.Hour, HideTotals: true}
	id := f.post(t, f.ann, social.NewPost{Text: "which?", Poll: &poll}).ID
	quote := f.post(t, f.bob, social.NewPost{Text: "look", Quote: id}).ID
	s := posts.New(posts.Config{Rows: f.rows, Users: directory{}, HasOlderNode: func() bool { return true }})
	failure := func(_ any, err error) error { return err }
	for what, err := range map[string]error{
		"a post with a quote policy": failure(s.CreateWithDefaults(ctx, f.ann, social.NewPost{Text: "x", QuotePolicy: social.QuoteNobody})),
		"a new quote policy":         s.SetQuotePolicy(ctx, f.ann, id, social.QuoteNobody),
		"a revocation":               s.RevokeQuote(ctx, f.ann, id, quote),
		"a followers-only repost":    s.RepostAs(ctx, f.bob, id, social.Followers),
		"hidden totals":              failure(s.Create(ctx, f.ann, social.NewPost{Text: "x", Poll: &hidden})),
		"an edit of a poll":          failure(s.Revise(ctx, f.ann, id, social.PostPatch{RemovePoll: true})),
		"moving a scheduled poll":    s.CheckMove(&poll, time.Now()),
		"scheduling a long text":     failure(s.Check(ctx, f.ann, social.NewPost{Text: strings.Repeat("e\u0301", social.MaxText)}, time.Now())),
	} {
		if !errors.Is(err, social.ErrUpgrading) {
			t.Errorf("%s: %v", what, err)
		}
	}
}
