package social

import "time"

// BlocklistSubscription is a list of domain blocks at a URL, which is checked for changes every hour.
type BlocklistSubscription struct {
	ID string `json:"id"`
	NewBlocklistSubscription
	Rules     int       `json:"rules" doc:"The rules for domains that it has made."`
	Waiting   int       `json:"waiting" doc:"The changes that the last download has found, and that are not applied."`
	LastError string    `json:"last_error,omitempty" doc:"Why the last check failed, or did not apply its changes automatically."`
	CheckedAt time.Time `json:"checked_at"`
	AppliedAt time.Time `json:"applied_at,omitzero"`
	CreatedAt time.Time `json:"created_at"`
}

// NewBlocklistSubscription is the input for a BlocklistSubscription.
type NewBlocklistSubscription struct {
	URL       string `json:"url" minLength:"1" maxLength:"1000" doc:"The https URL of a CSV file of domain blocks, of a file with one domain on each line, or of a server's /api/v1/instance/domain_blocks."`
	Automatic bool   `json:"automatic,omitempty" doc:"Once a first preview has been applied, later changes are applied without one."`
}

// BlocklistMode says how a subscription's changes are applied.
type BlocklistMode struct {
	Automatic bool `json:"automatic" doc:"Once a first preview has been applied, later changes are applied without one."`
}

// BlocklistPreview is what the current version of a list would change.
type BlocklistPreview struct {
	Subscription BlocklistSubscription `json:"subscription"`
	Token        string                `json:"token" doc:"Names this version of the list and these changes, for applying them."`

	Add    []DomainRule       `json:"add" nullable:"false"`
	Change []DomainRuleChange `json:"change" nullable:"false"`
	Lift   []DomainRule       `json:"lift" nullable:"false"`
	Kept   []string           `json:"kept" nullable:"false" doc:"Listed domains that stay as moderators have decided."`

	Impact  DomainImpact `json:"impact"`
	Servers []Server     `json:"servers" nullable:"false" doc:"The servers whose follows would be cut."`

	Failed     []FailedRow `json:"failed" nullable:"false" doc:"The first 1,000 entries that cannot be used."`
	FailedRows int         `json:"failed_rows" doc:"The number of all such entries."`
}

// Changes returns the number of rules that would be added, changed or lifted.
func (p BlocklistPreview) Changes() int { return len(p.Add) + len(p.Change) + len(p.Lift) }

// DomainRuleChange is a rule, and what replaces it.
type DomainRuleChange struct {
	From DomainRule `json:"from"`
	To   DomainRule `json:"to"`
}

// BlocklistApproval is the input for applying a BlocklistPreview.
type BlocklistApproval struct {
	Token string `json:"token" minLength:"1" maxLength:"64" doc:"From the preview."`
}

// MaxBlocklistSubscriptions is the maximum number of a community's subscriptions.
const MaxBlocklistSubscriptions = 10

// The entries of the audit log for subscriptions. Their reason is the URL and, after a space, the details.
const (
	ActSubscribeBlocklist   Act = "subscribe_blocklist"
	ActChangeBlocklist      Act = "change_blocklist"
	ActApplyBlocklist       Act = "apply_blocklist"
	ActUnsubscribeBlocklist Act = "unsubscribe_blocklist"
)
