package mastodon

import (
	"cmp"
	"errors"
	"strconv"
	"strings"
	"time"

	"grapevine/services/social"
)

// signUpList is one of Mastodon's lists of blocks for sign-ups.
type signUpList struct {
	name   string
	list   social.SignUpList
	field  string // the parameter with a rule's value
	read   func(*call, *social.NewSignUpRule) error
	render func(social.SignUpRule) object
}

var severities = map[social.SignUpEffect]string{social.EffectApproval: "sign_up_requires_approval", social.EffectBlock: "sign_up_block", social.EffectNoAccess: "no_access"}

func (f *Front) adminSignUpRoutes() {
	networks := signUpList{"ip_blocks", social.BlockedNetworks, "ip", (*call).readIPBlock, renderIPBlock}
	mailboxes := signUpList{"canonical_email_blocks", social.BlockedMailboxes, "email", (*call).readMailboxBlock, func(r social.SignUpRule) object {
		return object{"id": r.ID, "canonical_email_hash": r.Value}
	}}
	domains := signUpList{"email_domain_blocks", social.BlockedMailDomains, "domain", (*call).readMailDomainBlock, func(r social.SignUpRule) object {
		return object{"id": r.ID, "domain": r.Value, "created_at": r.CreatedAt, "history": none{}, "allow_with_approval": r.Effect == social.EffectApproval}
	}}
	for _, l := range []signUpList{networks, mailboxes, domains} {
		path, read, write := " /api/v1/admin/"+l.name, "admin:read:"+l.name, "admin:write:"+l.name
		f.handle("GET"+path, member, read, func(c *call) (any, error) { return l.page(c, "") })
		f.handle("GET"+path+"/{id}", member, read, func(c *call) (any, error) { return l.shown(f.Moderation.SignUpRule(c.ctx, c.who, l.list, c.id())) })
		f.handle("POST"+path, member, write, l.create)
		f.handle("DELETE"+path+"/{id}", member, write, func(c *call) (any, error) { return nil, f.Moderation.RemoveSignUpRule(c.ctx, c.who, l.list, c.id()) })
	}
	for _, method := range []string{"PUT", "PATCH"} {
		f.handle(method+" /api/v1/admin/ip_blocks/{id}", member, "admin:write:ip_blocks", func(c *call) (any, error) {
			return networks.shown(f.Moderation.EditSignUpRule(c.ctx, c.who, networks.list, c.id(), c.readIPBlock))
		})
	}
	f.handle("POST /api/v1/admin/canonical_email_blocks/test", member, "admin:read:canonical_email_blocks", func(c *call) (any, error) {
		if strings.TrimSpace(c.param("email")) == "" {
			return nil, social.InvalidField("email", "is required")
		}
		return mailboxes.page(c, c.param("email"))
	})
}

func (l signUpList) page(c *call, subject string) (any, error) {
	found, err := pageByID(c, adminPage, func(r social.SignUpRule) string { return r.ID }, func(pageReq social.PageRequest) (social.Page[social.SignUpRule], error) {
		pageReq.Limit = min(pageReq.Limit, social.MaxPage)
		return c.f.Moderation.SignUpRules(c.ctx, c.who, l.list, subject, pageReq)
	})
	all := make([]object, len(found))
	for i, r := range found {
		all[i] = l.render(r)
	}
	return all, err
}

func (l signUpList) create(c *call) (any, error) {
	var n social.NewSignUpRule
	if err := cmp.Or(c.f.Moderation.CheckAdmin(c.ctx, c.who), l.read(c, &n)); err != nil {
		return nil, err
	}
	return l.shown(c.f.Moderation.AddSignUpRule(c.ctx, c.who, l.list, n))
}

func (l signUpList) shown(r social.SignUpRule, err error) (any, error) {
	if e, ok := errors.AsType[*social.Error](err); ok && e.Field == "value" {
		err = social.InvalidField(l.field, "%s", e.Detail)
	}
	return l.render(r), err
}

func (c *call) readMailboxBlock(n *social.NewSignUpRule) error {
	hash := c.param("canonical_email_hash")
	n.Value = cmp.Or(c.param("email"), hash)
	return nil
}

func (c *call) readMailDomainBlock(n *social.NewSignUpRule) error {
	var in struct {
		Domain   string `param:"domain"`
		Approval bool   `param:"allow_with_approval"`
	}
	err := c.bind(&in)
	if n.Value = in.Domain; in.Approval {
		n.Effect = social.EffectApproval
	}
	return err
}

// readIPBlock changes what the request names.
func (c *call) readIPBlock(n *social.NewSignUpRule) error {
	in := struct {
		IP        string  `param:"ip"`
		Severity  string  `param:"severity"`
		Comment   string  `param:"comment"`
		ExpiresIn *string `param:"expires_in"`
	}{IP: n.Value, Severity: severities[n.Effect], Comment: n.Comment}
	if err := c.bind(&in); err != nil {
		return err
	}
	if n.Value, n.Comment = in.IP, in.Comment; in.ExpiresIn != nil {
		seconds, err := strconv.ParseUint(cmp.Or(*in.ExpiresIn, "0"), 10, 32)
		if err != nil {
			return social.InvalidField("expires_in", "must be a number of seconds")
		}
		if n.ExpiresAt = (time.Time{}); seconds > 0 {
			n.ExpiresAt = c.f.Now().Add(time.Duration(seconds) * time.Second).Truncate(time.Millisecond)
		}
	}
	for effect, name := range severities {
		if name == in.Severity {
			n.Effect = effect
			return nil
		}
	}
	return social.InvalidField("severity", "must be sign_up_requires_approval, sign_up_block or no_access")
}

func renderIPBlock(r social.SignUpRule) object {
	block := object{"id": r.ID, "ip": r.Value, "severity": severities[r.Effect], "comment": r.Comment, "created_at": r.CreatedAt, "expires_at": nil}
	if !r.ExpiresAt.IsZero() {
		block["expires_at"] = r.ExpiresAt
	}
	return block
}
