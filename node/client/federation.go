package client

import (
	"context"
	"net/url"

	"grapevine/services/social"
)

// Resolve finds the account at an address such as @ada@example.org, or the account or post at an https
// URL. It may wait a few seconds for the other server.
func (c *Client) Resolve(ctx context.Context, query string) (out social.Resolved, err error) {
	return out, c.call(ctx, "GET", "/v1/resolve?q="+url.QueryEscape(query), nil, &out)
}

// DomainRules lists the domains that are blocked or allowed, all on one page, as a moderator.
func (c *Client) DomainRules(ctx context.Context) (social.Page[social.DomainRule], error) {
	return list[social.DomainRule](ctx, c, moderationPath+"domains", social.PageRequest{})
}

// SetDomainRule blocks or allows a domain and its subdomains, as an admin.
func (c *Client) SetDomainRule(ctx context.Context, domain string, in social.NewDomainRule) (out social.DomainRule, err error) {
	return out, c.call(ctx, "PUT", moderationPath+"domains/"+url.PathEscape(domain), in, &out)
}

// RemoveDomainRule removes the rule for a domain, as an admin.
func (c *Client) RemoveDomainRule(ctx context.Context, domain string) error {
	return c.call(ctx, "DELETE", moderationPath+"domains/"+url.PathEscape(domain), nil, nil)
}
