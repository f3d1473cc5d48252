package node_test

import (
	"testing"

	"grapevine/node/client"
	"grapevine/services/social"
)

func TestQuotesAreLimitedCountedAndRevokedThroughANodeThatOwnsNothing(t *testing.T) {
	sharded.withCommunity(t, func(w *community) {
		ctx := w.t.Context()
		ada, bob, mia := w.as("ada", 0), w.as("bob", 0), w.as("mia", 0)
		w.succeeds(mia.Follow(ctx, client.Me, "@ada"))
		post := mustValue(ada.Post(ctx, client.NewPost{Text: "hello", QuotePolicy: social.QuoteFollowers})).ID
		w.equal("true", mustValue(bob.GetPost(ctx, post)).Viewer.QuoteDenied)
		w.refused(422, "")(bob.Post(ctx, client.NewPost{Text: "look", Quote: post}))
		quote := mustValue(mia.Post(ctx, client.NewPost{Text: "look", Quote: post})).ID
		w.settle()
		w.equal("1 1", mustValue(bob.GetPost(ctx, post)).Counts.Quotes, len(mustValue(bob.Quotes(ctx, post, firstPage)).Items))

		w.succeeds(ada.RevokeQuote(ctx, post, quote))
		w.equal("", mustValue(ada.GetPost(ctx, quote)).Quote)
		w.settle()
		w.equal("0 0", mustValue(bob.GetPost(ctx, post)).Counts.Quotes, len(mustValue(bob.Quotes(ctx, post, firstPage)).Items))
	})
}
