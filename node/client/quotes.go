package client

import (
	"context"
	"net/url"

	"grapevine/node/apitypes"
	"grapevine/services/social"
)

type (
	// QuotePolicy says who may quote a post.
	QuotePolicy = social.QuotePolicy
	// NewQuotePolicy is the body that SetQuotePolicy sends.
	NewQuotePolicy = apitypes.NewQuotePolicy
	// MissingQuote says why a post is shown without the post that it quoted.
	MissingQuote = social.MissingQuote
)

// The values of QuotePolicy and MissingQuote.
const (
	QuotePublic    = social.QuotePublic
	QuoteFollowers = social.QuoteFollowers
	QuoteNobody    = social.QuoteNobody
	QuoteRevoked   = social.QuoteRevoked
	QuoteDeleted   = social.QuoteDeleted
)

// Quotes lists the posts that quote a post.
func (c *Client) Quotes(ctx context.Context, id string, page social.PageRequest) (social.Page[social.Post], error) {
	return listPosts(ctx, c, postPath(id)+"/quotes", page, nil)
}

// SetQuotePolicy changes who may quote a post of the client's account.
func (c *Client) SetQuotePolicy(ctx context.Context, id string, q QuotePolicy) error {
	return c.call(ctx, "PUT", postPath(id)+"/quote-policy", NewQuotePolicy{QuotePolicy: q}, nil)
}

// RevokeQuote removes a post of the client's account from a post that quotes it.
func (c *Client) RevokeQuote(ctx context.Context, id, quote string) error {
	return c.call(ctx, "DELETE", postPath(id)+"/quotes/"+url.PathEscape(quote), nil, nil)
}
