package social

import (
	"strings"
	"time"

	"grapevine/services/platform/text"
)

// DomainRule moderates a domain and its subdomains. The most specific rule applies.
type DomainRule struct {
	Domain string `json:"domain" doc:"In lower case and ASCII. It has a port only if the rule is for that port."`
	NewDomainRule
	Allowed   bool      `json:"allowed,omitempty" doc:"Whether the domain is on the allow list. It stays there if its action changes to limit or none."`
	CreatedAt time.Time `json:"created_at"`
	// Subscription is cleared when a moderator changes the rule.
	Subscription string `json:"subscription,omitempty" doc:"The ID of the subscription to a block list that has made the rule. Rules without one take precedence, even if they are for a parent domain."`
}

// NewDomainRule is the input for a DomainRule.
type NewDomainRule struct {
	Action        DomainAction `json:"action" enum:"suspend,limit,none,allow" doc:"suspend: nothing is exchanged with the domain, and its accounts, posts and follows are hidden. They are removed after 7 days, unless the suspension is lifted. limit: its accounts are silenced. none: only the options apply. allow: it is on the allow list, or exempt from the rule of a parent domain."`
	RejectMedia   bool         `json:"reject_media,omitempty" doc:"Its pictures, video and audio are not fetched or shown."`
	RejectReports bool         `json:"reject_reports,omitempty" doc:"Its reports are ignored."`
	Comment       string       `json:"comment,omitempty" maxLength:"1000" doc:"For other moderators."`
	PublicComment string       `json:"public_comment,omitempty" maxLength:"1000" doc:"For those who get the exported list."`
	Obfuscate     bool         `json:"obfuscate,omitempty" doc:"Asks servers that import the list not to show the domain in full."`
}

// DomainAction is what a DomainRule does.
type DomainAction string

// The actions.
const (
	DomainSuspend DomainAction = "suspend"
	DomainLimit   DomainAction = "limit"
	DomainNone    DomainAction = "none"
	DomainAllow   DomainAction = "allow"
)

// Standing returns the standing that an action gives to a domain's accounts.
func (a DomainAction) Standing() Standing {
	switch a {
	case DomainSuspend:
		return Suspended
	case DomainLimit:
		return Silenced
	}
	return ""
}

// Severity returns Mastodon's name of an action.
func (a DomainAction) Severity() string {
	switch a {
	case DomainSuspend:
		return "suspend"
	case DomainLimit:
		return "silence"
	}
	return "noop"
}

// ParseSeverity is the inverse of Severity. It also accepts the names of actions and those that other
// programs use, and returns "" for anything else.
func ParseSeverity(name string) DomainAction {
	switch name {
	case "suspend", "suspended", "block", "blocked":
		return DomainSuspend
	case "silence", "silenced", "limit", "limited":
		return DomainLimit
	case "noop", "none":
		return DomainNone
	}
	return ""
}

// Restricts reports whether a rule does more than put its domain on the allow list.
func (r DomainRule) Restricts() bool {
	return r.Action != DomainAllow || r.RejectMedia || r.RejectReports
}

// Limits of rules for domains.
const (
	MaxDomainRules   = 20_000 // of a community
	MaxDomainComment = 1000   // characters
	MaxDomainBlocks  = 5000   // of a member
)

// The entries of the audit log for domains. Their reason is the domain or, for an import, the number of rules.
const (
	ActSuspendDomain     Act = "suspend_domain"
	ActLimitDomain       Act = "limit_domain"
	ActAllowDomain       Act = "allow_domain"
	ActSetDomainRule     Act = "set_domain_rule"
	ActRemoveDomainRule  Act = "remove_domain_rule"
	ActImportDomainRules Act = "import_domain_rules"
)

// DomainGraceDays is how long the posts and follows of a suspended domain are only hidden, before they are removed.
const DomainGraceDays = 7

// DomainImpact is what suspending domains would hide, and remove after DomainGraceDays.
type DomainImpact struct {
	Servers int `json:"servers" doc:"Known servers that are not suspended yet, and would be."`
	ServerFollows
	Posts     int  `json:"posts" doc:"Their posts that are stored here, including direct ones and reposts."`
	MorePosts bool `json:"more_posts,omitempty" doc:"There may be more posts: too many remote accounts are stored to check them all."`
}

// ImportedDomainRules is the result of importing a list of domain blocks.
type ImportedDomainRules struct {
	Added  int          `json:"added" doc:"New rules."`
	Kept   int          `json:"kept" doc:"Domains that already have a rule, which stays as it is."`
	Impact DomainImpact `json:"impact"`
	Failed []FailedRow  `json:"failed" nullable:"false" doc:"The first 1,000 rows that cannot be imported."`

	FailedRows     int      `json:"failed_rows" doc:"The number of all such rows."`
	SkippedColumns []string `json:"skipped_columns,omitempty" doc:"Columns that are unknown."`

	Titles []string `json:"titles,omitempty" doc:"Lines that were taken for titles: ten, then how many more."`
}

// FailedRow is a row of a CSV file that was not imported.
type FailedRow struct {
	Line   int    `json:"line" doc:"Counted from 1."`
	Value  string `json:"value" doc:"Its address, domain or URL."`
	Reason string `json:"reason"`
}

// MaxFailedRows is the maximum number of failed rows that a result lists.
const MaxFailedRows = 1000

// DomainBlock is a domain that a member has blocked.
type DomainBlock struct {
	Domain string `json:"domain"`
}

// ParseDomain is text.Domain with an Invalid error.
func ParseDomain(typed string) (string, error) {
	domain, ok := text.Domain(typed)
	if !ok {
		return "", InvalidField("domain", "must be a domain name such as example.org")
	}
	return domain, nil
}

// Domains returns the host of a remote account, and the domain of its address. It returns nil for a member.
func (u User) Domains() []string {
	if u.Origin == nil {
		return nil
	}
	_, domain, _ := strings.Cut(u.Username, "@")
	return []string{u.Origin.Domain, domain}
}
