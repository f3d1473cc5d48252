package client

import (
	"context"
	"io"
	"net/url"
	"strconv"
	"strings"

	"grapevine/services/social"
)

// Resolve finds the account at an address such as @ada@example.org, or the account or post at an https
// URL. It may wait a few seconds for the other server.
func (c *Client) Resolve(ctx context.Context, query string) (out social.Resolved, err error) {
	return out, c.call(ctx, "GET", "/v1/resolve?q="+url.QueryEscape(query), nil, &out)
}

// SetAliases names the other accounts of the client's own, by addresses or URLs, so that they can move to it.
func (c *Client) SetAliases(ctx context.Context, ref string, aliases ...string) (out social.User, err error) {
	return out, c.call(ctx, "PUT", userPath(ref)+"/aliases", social.Aliases{Aliases: append([]string{}, aliases...)}, &out)
}

// Move moves the followers of the client's own account to another, which must have it as an alias.
func (c *Client) Move(ctx context.Context, ref string, in social.Move) (out social.User, err error) {
	return out, c.call(ctx, "POST", userPath(ref)+"/move", in, &out)
}

// CancelMove lets the client's own account take followers again.
func (c *Client) CancelMove(ctx context.Context, ref string) (out social.User, err error) {
	return out, c.call(ctx, "DELETE", userPath(ref)+"/move", nil, &out)
}

// BlockedDomains lists the domains that the client's own account blocks, all on one page.
func (c *Client) BlockedDomains(ctx context.Context, ref string) (social.Page[social.DomainBlock], error) {
	return list[social.DomainBlock](ctx, c, userPath(ref)+"/blocked-domains", social.PageRequest{})
}

// BlockDomain blocks all accounts of a domain and its subdomains, for the client's own account.
func (c *Client) BlockDomain(ctx context.Context, ref, domain string) error {
	return c.call(ctx, "PUT", userPath(ref)+"/blocked-domains/"+url.PathEscape(domain), nil, nil)
}

// UnblockDomain undoes BlockDomain.
func (c *Client) UnblockDomain(ctx context.Context, ref, domain string) error {
	return c.call(ctx, "DELETE", userPath(ref)+"/blocked-domains/"+url.PathEscape(domain), nil, nil)
}

// Servers lists the other servers that the community knows, as a moderator.
func (c *Client) Servers(ctx context.Context, q social.ServerQuery, page social.PageRequest) (out Gathered[social.Server], err error) {
	query, _ := url.ParseQuery(strings.TrimPrefix(pageQuery(page), "?"))
	for name, value := range map[string]string{"q": q.Name, "state": string(q.State), "order": q.Order} {
		if value != "" {
			query.Set(name, value)
		}
	}
	return out, c.call(ctx, "GET", moderationPath+"servers?"+query.Encode(), nil, &out)
}

// DomainRules lists the rules for domains, all on one page, as a moderator.
func (c *Client) DomainRules(ctx context.Context) (social.Page[social.DomainRule], error) {
	return list[social.DomainRule](ctx, c, moderationPath+"domains", social.PageRequest{})
}

// DomainImpact counts the follows and posts that suspending a domain would affect, as a moderator.
func (c *Client) DomainImpact(ctx context.Context, domain string) (out social.DomainImpact, err error) {
	return out, c.call(ctx, "GET", moderationPath+"domains/"+url.PathEscape(domain)+"/impact", nil, &out)
}

// SetDomainRule suspends, limits or allows a domain and its subdomains, as an admin.
func (c *Client) SetDomainRule(ctx context.Context, domain string, in social.NewDomainRule) (out social.DomainRule, err error) {
	return out, c.call(ctx, "PUT", moderationPath+"domains/"+url.PathEscape(domain), in, &out)
}

// RemoveDomainRule removes the rule for a domain, as an admin.
func (c *Client) RemoveDomainRule(ctx context.Context, domain string) error {
	return c.call(ctx, "DELETE", moderationPath+"domains/"+url.PathEscape(domain), nil, nil)
}

// ExportBlocklist writes the rules that restrict domains to w, as Mastodon's CSV file of domain blocks.
func (c *Client) ExportBlocklist(ctx context.Context, w io.Writer) error {
	return c.download(ctx, moderationPath+"blocklist", "a block list", w)
}

// ImportBlocklist adds the rules in a CSV file of domain blocks, as an admin. With dryRun it changes nothing.
func (c *Client) ImportBlocklist(ctx context.Context, r io.Reader, dryRun bool) (social.ImportedDomainRules, error) {
	return upload[social.ImportedDomainRules](ctx, c, "POST", moderationPath+"blocklist?dry_run="+strconv.FormatBool(dryRun), r)
}
