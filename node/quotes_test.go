package node_test

import (
	"testing"

	"grapevine/node/client"
	"grapevine/services/social"
)

func TestQuotesAreLimitedCountedAndRevokedThroughANodeThatOwnsNothing(t *testing.T) {
	sharded.withCommunity(t, func(w *community) {
		ctx := w.T.Context()
		ada, bob, mia := w.As("ada", 0), w.As("bob", 0), w.As("mia", 0)
		w.Succeeds(mia.Follow(ctx, client.Me, "@ada"))
		post := mustValue(ada.Post(ctx, client.NewPost{Text: "hello", QuotePolicy: social.QuoteFollowers})).ID
		w.Equal("true", mustValue(bob.GetPost(ctx, post)).Viewer.QuoteDenied)
		w.Refused(422, "")(bob.Post(ctx, client.NewPost{Text: "look", Quote: post}))
		quote := mustValue(mia.Post(ctx, client.NewPost{Text: "look", Quote: post})).ID
		w.Settle()
		w.Equal("1 1", mustValue(bob.GetPost(ctx, post)).Counts.Quotes, len(mustValue(bob.Quotes(ctx, post, firstPage)).Items))

		w.Succeeds(ada.RevokeQuote(ctx, post, quote))
		w.Equal("", mustValue(ada.GetPost(ctx, quote)).Quote)
		w.Settle()
		w.Equal("0 0", mustValue(bob.GetPost(ctx, post)).Counts.Quotes, len(mustValue(bob.Quotes(ctx, post, firstPage)).Items))
	})
}
