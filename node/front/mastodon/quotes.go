package mastodon

import (
	"cmp"

	"grapevine/services/social"
)

func (f *Front) quoteRoutes() {
	f.handle("PUT /api/v1/statuses/{id}/interaction_policy", member, "write:statuses", f.setQuotePolicy).idempotent()
	f.handle("POST /api/v1/statuses/{id}/quotes/{quote}/revoke", member, "write:statuses", f.revokeQuote).idempotent()
}

// quotePolicyName returns Mastodon's name of the policy of a post or an account.
func quotePolicyName(q social.QuotePolicy) string { return string(cmp.Or(q, social.QuotePublic)) }

// approvalOf says who may quote a post, and whether the viewer may.
func (c *call) approvalOf(p *social.Post) quoteApproval {
	a := quoteApproval{CurrentUser: "denied"}
	if p.Visibility == social.Direct || p.RepostOf != "" {
		return a
	}
	if p.Visibility.Open() && p.QuotePolicy != social.QuoteNobody {
		a.Automatic = []string{quotePolicyName(p.QuotePolicy)}
	}
	switch {
	case p.Author == c.who.User:
		a.CurrentUser = "automatic"
	case a.Automatic == nil:
	case p.Viewer == nil && p.QuotePolicy != "": // a visitor, or a post inside a quote
		a.CurrentUser = "unknown"
	case p.Viewer == nil || !p.Viewer.QuoteDenied:
		a.CurrentUser = "automatic"
	}
	return a
}

func (f *Front) setQuotePolicy(c *call) (any, error) {
	policy, err := c.text("quote_approval_policy")
	if err != nil {
		return nil, err
	}
	if err := f.Posts.SetQuotePolicy(c.ctx, c.who, c.id(), social.QuotePolicy(policy)); err != nil {
		return nil, err
	}
	return c.statusByID(c.id())
}

// revokeQuote returns the status that no longer quotes the one in the path.
func (f *Front) revokeQuote(c *call) (any, error) {
	id := c.Request.PathValue("quote")
	if err := f.Posts.RevokeQuote(c.ctx, c.who, c.id(), id); err != nil {
		return nil, err
	}
	return c.statusByID(id)
}
