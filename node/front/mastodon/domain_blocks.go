package mastodon

import (
	"context"
	"slices"

	"grapevine/services/social"
)

const domainPage pageSize = 100

func (f *Front) domainBlockRoutes() {
	const path = " /api/v1/domain_blocks"
	f.handle("GET"+path, member, "read:blocks", (*call).blockedDomains)
	f.handle("POST"+path, member, "write:blocks", func(c *call) (any, error) { return c.changeDomainBlock(f.Graph.BlockDomain) })
	f.handle("DELETE"+path, member, "write:blocks", func(c *call) (any, error) { return c.changeDomainBlock(f.Graph.UnblockDomain) })
}

// blockedDomains lists the caller's blocked domains alphabetically. A domain serves as the id in the Link header.
func (c *call) blockedDomains() (any, error) {
	p, err := c.paging(domainPage)
	if err != nil {
		return nil, err
	}
	all, err := c.f.Graph.BlockedDomains(c.ctx, c.who, c.who.User)
	if err == nil && c.hasPosition() {
		return c.namesByPosition(domainPage, all)
	}
	all = slices.DeleteFunc(all, func(domain string) bool {
		return domain <= p.MaxID || p.MinID != "" && domain >= p.MinID || p.SinceID != "" && domain >= p.SinceID
	})
	if len(all) > p.Limit {
		all = all[:p.Limit]
		c.link(all[p.Limit-1], "")
	}
	return all, err
}

func (c *call) changeDomainBlock(change func(ctx context.Context, who social.Identity, ref, domain string) error) (any, error) {
	var in struct {
		Domain string `param:"domain"`
	}
	if err := c.bind(&in); err != nil {
		return nil, err
	}
	return nil, change(c.ctx, c.who, c.who.User, in.Domain)
}
