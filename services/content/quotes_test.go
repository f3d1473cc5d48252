package content_test

import (
	"testing"

	"grapevine/node/client"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

func TestQuotesAreLimitedCountedAndRevokedThroughANodeThatOwnsNothing(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx := w.T.Context()
		ada, bob, mia := w.As("ada", 0), w.As("bob", 0), w.As("mia", 0)
		w.Succeeds(mia.Follow(ctx, client.Me, "@ada"))
		post := testenv.Must(ada.Post(ctx, client.NewPost{Text: "hello", QuotePolicy: social.QuoteFollowers})).ID
		w.Equal("true", testenv.Must(bob.GetPost(ctx, post)).Viewer.QuoteDenied)
		w.Refused(422, "")(bob.Post(ctx, client.NewPost{Text: "look", Quote: post}))
		quote := testenv.Must(mia.Post(ctx, client.NewPost{Text: "look", Quote: post})).ID
		w.Settle()
		w.Equal("1 1", testenv.Must(bob.GetPost(ctx, post)).Counts.Quotes, len(testenv.Must(bob.Quotes(ctx, post, social.PageRequest{})).Items))

		w.Succeeds(ada.RevokeQuote(ctx, post, quote))
		w.Equal("", testenv.Must(ada.GetPost(ctx, quote)).Quote)
		w.Settle()
		w.Equal("0 0", testenv.Must(bob.GetPost(ctx, post)).Counts.Quotes, len(testenv.Must(bob.Quotes(ctx, post, social.PageRequest{})).Items))
	})
}
