package frommastodon

import (
	"cmp"
	"regexp"
	"strings"

	"grapevine/services/moderation/policy"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/social"
)

// The variables with mail domains, each under its two names.
var (
	allowedDomains = []string{"EMAIL_DOMAIN_ALLOWLIST", "EMAIL_DOMAIN_WHITELIST"}
	deniedDomains  = []string{"EMAIL_DOMAIN_DENYLIST", "EMAIL_DOMAIN_BLACKLIST"}
)

// mailDomains returns the domains in such a variable. Mastodon takes it for a regular expression, so it returns none if it is more than a list.
func (e Env) mailDomains(names []string) (all []string) {
	for entry := range strings.SplitSeq(cmp.Or(e.value(names[0]), e.value(names[1])), "|") {
		domain, ok := text.Domain(entry)
		if !ok || strings.ContainsAny(entry, `*()[]\'{`) {
			return nil
		}
		all = append(all, domain)
	}
	return all
}

type signUpRule struct {
	Created        stamp `json:"created_at"`
	Expires        stamp `json:"expires_at"`
	Value, Comment string
	Effect         social.SignUpEffect
}

func signUpTables(env Env) []table {
	listed := func(names []string) string {
		return `(select abs(hashtext(value)::bigint) + 1 as id, value from unnest('{` + strings.Join(env.mailDomains(names), ",") + `}'::text[]) value) listed`
	}
	return []table{
		ruleTable("blocks of email addresses", "canonical_email_blocks.canonical_email_hash", "canonical_email_blocks", social.BlockedMailboxes,
			`created_at, canonical_email_hash as value, 'block' as effect`),
		ruleTable("blocks of email domains", "email_domain_blocks", "email_domain_blocks", social.BlockedMailDomains,
			`created_at, domain as value, case when {{column "email_domain_blocks" "email_domain_blocks" "allow_with_approval" "false"}} then 'approval' else 'block' end as effect`),
		ruleTable("blocks of IP addresses", "ip_blocks.ip", "ip_blocks", social.BlockedNetworks,
			`created_at, expires_at, comment, ip::text as value, case severity when 5000 then 'approval' when 9999 then 'no_access' else 'block' end as effect`),
		ruleTable("denied email domains", "users", listed(deniedDomains), social.BlockedMailDomains, `value, 'block' as effect`),
		ruleTable("allowed email domains", "users", listed(allowedDomains), social.AllowedMailDomains, `value`),
	}
}

var mailboxHash = regexp.MustCompile(`^[0-9a-f]{64}$`)

func ruleTable(name, needs, keys string, list social.SignUpList, columns string) table {
	return table{
		name: name, needs: needs, keys: keys, skips: orphans, query: `select id, ` + columns + ` from ` + keys + ` where {{chunk "id"}}`,
		build: from(func(m *Migration, in signUpRule, r *record) error {
			value, ok := text.Domain(in.Value)
			switch network, isNetwork := policy.ParseNetwork(in.Value); list {
			case social.BlockedMailboxes:
				value, ok = in.Value, mailboxHash.MatchString(in.Value)
			case social.BlockedNetworks:
				value, ok = network.String(), isNetwork
			}
			if !ok {
				return leftOut("that are not valid")
			}
			rule := social.SignUpRule{List: list, CreatedAt: cmp.Or(in.Created.Time, m.began)}
			rule.ID = social.DerivedID(0, rule.CreatedAt, name, r.name())
			rule.NewSignUpRule = social.NewSignUpRule{Value: value, Effect: in.Effect, Comment: in.Comment, ExpiresAt: in.Expires.Time}
			r.own(schema.PutSignUpRule(rule)...)
			r.add(policy.ListChanged(rule)...)
			return nil
		}),
	}
}
