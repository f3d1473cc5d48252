package mastodon

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

// Mastodon has two lists, of blocked and of allowed domains. Here a domain has one rule, which can be in both.

// domainAllow is Mastodon's Admin::DomainAllow.
type domainAllow struct {
	ID        string    `json:"id"`
	Domain    string    `json:"domain"`
	CreatedAt time.Time `json:"created_at"`
}

// domainBlock is Mastodon's Admin::DomainBlock.
type domainBlock struct {
	domainAllow
	Digest         string  `json:"digest"`
	Severity       string  `json:"severity"`
	RejectMedia    bool    `json:"reject_media"`
	RejectReports  bool    `json:"reject_reports"`
	PrivateComment *string `json:"private_comment"`
	PublicComment  *string `json:"public_comment"`
	Obfuscate      bool    `json:"obfuscate"`
}

func renderDomainAllow(id string, r social.DomainRule) any {
	return domainAllow{id, r.Domain, r.CreatedAt}
}

func renderDomainBlock(id string, r social.DomainRule) any {
	return domainBlock{
		domainAllow: domainAllow{id, r.Domain, r.CreatedAt}, Digest: fmt.Sprintf("%x", sha256.Sum256([]byte(r.Domain))), Severity: r.Action.Severity(),
		RejectMedia: r.RejectMedia, RejectReports: r.RejectReports, PrivateComment: nullable(r.Comment), PublicComment: nullable(r.PublicComment), Obfuscate: r.Obfuscate,
	}
}

// ruleList is one of the two lists.
type ruleList struct {
	name   string
	has    func(social.DomainRule) bool
	entity func(id string, r social.DomainRule) any
}

var (
	domainBlocks = ruleList{"domain_blocks", social.DomainRule.Restricts, renderDomainBlock}
	domainAllows = ruleList{"domain_allows", func(r social.DomainRule) bool { return r.Allowed }, renderDomainAllow}
)

var (
	errNoRule  error = social.Errorf(social.NotFound, "there is no such rule for a domain")
	errHasRule error = social.InvalidField("domain", "has a rule already; update that")
)

// isDomainBlock reports whether a rule exists, and does more than allow its domain.
func isDomainBlock(r social.DomainRule) bool { return r.Domain != "" && r.Restricts() }

func (f *Front) adminDomainRoutes() {
	for _, l := range []ruleList{domainBlocks, domainAllows} {
		path, read := " /api/v1/admin/"+l.name, "admin:read:"+l.name
		f.handle("GET"+path, member, read, l.page)
		f.handle("GET"+path+"/{id}", member, read, func(c *call) (any, error) {
			r, err := l.find(c)
			return l.shown(c, r, err)
		})
	}
	const blocks, allows = " /api/v1/admin/domain_blocks", " /api/v1/admin/domain_allows"
	f.handle("POST"+blocks, member, "admin:write:domain_blocks", (*call).createDomainBlock)
	f.handle("PUT"+blocks+"/{id}", member, "admin:write:domain_blocks", (*call).updateDomainBlock)
	f.handle("PATCH"+blocks+"/{id}", member, "admin:write:domain_blocks", (*call).updateDomainBlock)
	f.handle("DELETE"+blocks+"/{id}", member, "admin:write:domain_blocks", func(c *call) (any, error) {
		r, err := domainBlocks.find(c)
		if err != nil {
			return nil, err
		}
		return nil, c.f.Moderation.LiftDomainRule(c.ctx, c.who, r.Domain)
	})
	f.handle("POST"+allows, member, "admin:write:domain_allows", (*call).createDomainAllow)
	f.handle("DELETE"+allows+"/{id}", member, "admin:write:domain_allows", func(c *call) (any, error) {
		r, err := domainAllows.find(c)
		if err == nil {
			_, err = c.f.Moderation.SetDomainAllowed(c.ctx, c.who, r.Domain, false)
		}
		return nil, err
	})
}

func (l ruleList) render(c *call, r social.DomainRule) any {
	return l.entity(c.f.Foreign.Shown(c.ctx, social.Operators, schema.DomainRuleID(r)), r)
}

func (l ruleList) shown(c *call, r social.DomainRule, err error) (any, error) {
	if err != nil {
		return nil, err
	}
	return l.render(c, r), nil
}

func (l ruleList) all(c *call) ([]social.DomainRule, error) {
	all, err := c.f.Moderation.DomainRules(c.ctx, c.who)
	return slices.DeleteFunc(all, func(r social.DomainRule) bool { return !l.has(r) }), err
}

func (l ruleList) page(c *call) (any, error) {
	all, err := l.all(c)
	if err != nil {
		return nil, err
	}
	type listed struct {
		id string
		social.DomainRule
	}
	withIDs, id := make([]listed, len(all)), func(r listed) string { return r.id }
	for i, r := range all {
		withIDs[i] = listed{schema.DomainRuleID(r), r}
	}
	page, err := pageByID(c, domainPage, id, func(pageReq social.PageRequest) (social.Page[listed], error) {
		return slicePage(withIDs, id, pageReq), nil
	})
	rendered := make([]any, len(page))
	for i, r := range page {
		rendered[i] = l.render(c, r.DomainRule)
	}
	return rendered, err
}

// find returns the rule in the path.
func (l ruleList) find(c *call) (social.DomainRule, error) {
	all, err := l.all(c)
	if i := slices.IndexFunc(all, func(r social.DomainRule) bool { return schema.DomainRuleID(r) == c.id() }); i >= 0 {
		return all[i], nil
	}
	return social.DomainRule{}, cmp.Or(err, errNoRule)
}

func (c *call) createDomainAllow() (any, error) {
	var in struct {
		Domain string `param:"domain"`
	}
	if err := c.bind(&in); err != nil {
		return nil, err
	}
	r, err := c.f.Moderation.SetDomainAllowed(c.ctx, c.who, in.Domain, true)
	return domainAllows.shown(c, r, err)
}

func (c *call) createDomainBlock() (any, error) {
	var in struct {
		Domain string `param:"domain"`
	}
	if err := c.bind(&in); err != nil {
		return nil, err
	}
	var existing social.DomainRule
	r, err := c.f.Moderation.EditDomainRule(c.ctx, c.who, in.Domain, func(old social.DomainRule) (social.NewDomainRule, error) {
		if existing = old; isDomainBlock(old) {
			return old.NewDomainRule, errHasRule
		}
		return c.editDomainBlock(social.NewDomainRule{Action: social.DomainLimit})
	})
	if errors.Is(err, errHasRule) { // tools that sync lists then update that one
		body, err := social.JSON(map[string]any{"error": errHasRule.Error(), "existing_domain_block": domainBlocks.render(c, existing)})
		writeJSON(c.Exchange, http.StatusUnprocessableEntity, body)
		return nil, err
	}
	return domainBlocks.shown(c, r, err)
}

func (c *call) updateDomainBlock() (any, error) {
	r, err := domainBlocks.find(c)
	if err != nil {
		return nil, err
	}
	r, err = c.f.Moderation.EditDomainRule(c.ctx, c.who, r.Domain, func(old social.DomainRule) (social.NewDomainRule, error) {
		if !isDomainBlock(old) {
			return old.NewDomainRule, errNoRule
		}
		return c.editDomainBlock(old.NewDomainRule)
	})
	return domainBlocks.shown(c, r, err)
}

// editDomainBlock returns a rule with the changes that the request's parameters make.
func (c *call) editDomainBlock(n social.NewDomainRule) (social.NewDomainRule, error) {
	in := struct {
		Severity       string `param:"severity"`
		RejectMedia    bool   `param:"reject_media"`
		RejectReports  bool   `param:"reject_reports"`
		PrivateComment string `param:"private_comment"`
		PublicComment  string `param:"public_comment"`
		Obfuscate      bool   `param:"obfuscate"`
	}{n.Action.Severity(), n.RejectMedia, n.RejectReports, n.Comment, n.PublicComment, n.Obfuscate}
	if err := c.bind(&in); err != nil {
		return n, err
	}
	n = social.NewDomainRule{
		Action: social.ParseSeverity(in.Severity), RejectMedia: in.RejectMedia, RejectReports: in.RejectReports,
		Comment: in.PrivateComment, PublicComment: in.PublicComment, Obfuscate: in.Obfuscate,
	}
	if n.Action == "" {
		return n, social.InvalidField("severity", "must be silence, suspend or noop")
	}
	return n, nil
}
