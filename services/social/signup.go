package social

import "time"

// SignUpList is a list of SignUpRules.
type SignUpList string

// The lists.
const (
	BlockedMailboxes   SignUpList = "mailboxes"
	BlockedMailDomains SignUpList = "mail-domains"
	AllowedMailDomains SignUpList = "allowed-mail-domains"
	BlockedNetworks    SignUpList = "networks"
)

// SignUpEffect is what a SignUpRule does.
type SignUpEffect string

// The effects.
const (
	EffectApproval SignUpEffect = "approval"
	EffectBlock    SignUpEffect = "block"
	EffectNoAccess SignUpEffect = "no_access"
)

// The entries of the audit log about SignUpRules.
const (
	ActAddSignUpRule     Act = "add_sign_up_rule"
	ActRemoveSignUpRule  Act = "remove_sign_up_rule"
	ActImportSignUpRules Act = "import_sign_up_rules"
)

// Limits of the rules for sign-ups.
const (
	MaxSignUpRules  = 500_000 // in a list, after an import
	MaxNoAccess     = 20_000  // networks without any access
	UnconfirmedDays = 7       // until an account that must confirm its address is deleted
)

// ErrAddressRefused does not say whether the mailbox or its domain is blocked, since anybody can enter any address.
var ErrAddressRefused = InvalidField("email",
	"is not accepted in this community; use another address, or contact the moderators").WithCode(CodeEmailRefused)

// NewSignUpRule is the input for a SignUpRule.
type NewSignUpRule struct {
	Value     string       `json:"value" minLength:"1" maxLength:"320" doc:"An email address or its hash, of which only the hash is stored; a domain, which includes its subdomains; or an IP address or a network such as 192.0.2.0/24."`
	Effect    SignUpEffect `json:"effect,omitempty" enum:"approval,block,no_access" doc:"approval: sign-ups wait for a moderator. block, the default: they are refused. no_access, only for networks: all requests are refused. Allowed domains have none."`
	Comment   string       `json:"comment,omitempty" maxLength:"500"`
	ExpiresAt time.Time    `json:"expires_at,omitzero"`
}

// SignUpRule blocks a mailbox, a mail domain or a network, or allows a mail domain.
type SignUpRule struct {
	ID   string     `json:"id"`
	List SignUpList `json:"list" enum:"mailboxes,mail-domains,allowed-mail-domains,networks"`
	NewSignUpRule
	CreatedAt time.Time `json:"created_at"`
	User      string    `json:"user,omitempty" doc:"The ID of the account whose suspension has made the rule."`
	Username  string    `json:"username,omitempty" doc:"Its username at the time."`
}

// InForce reports whether a rule has not expired.
func (r SignUpRule) InForce(now time.Time) bool {
	return r.ExpiresAt.IsZero() || now.Before(r.ExpiresAt)
}

// ImportedSignUpRules is the result of importing a list.
type ImportedSignUpRules struct {
	Added      int         `json:"added"`
	Kept       int         `json:"kept" doc:"Entries that were on the list already."`
	FailedRows int         `json:"failed_rows"`
	Failed     []FailedRow `json:"failed" nullable:"false" doc:"The first of the rows that could not be used."`

	SkippedColumns []string `json:"skipped_columns,omitempty" doc:"The other columns, by name or else by number."`
	Titles         []string `json:"titles,omitempty" doc:"Lines that were taken for titles: ten, then how many more."`
}

// Admission is the decision to accept a sign-up.
type Admission struct {
	NeedsApproval, NeedsConfirmation bool
	// Why tells moderators why a sign-up needs approval although others do not.
	Why  string
	Role Role
	// Work identifies the proof of work, if one was needed. It counts for one account.
	Work        string
	WorkExpires time.Time
}

// Challenge is a proof of work in ALTCHA's format. Its solution is the number that, appended to the salt, hashes to the challenge.
type Challenge struct {
	Algorithm string `json:"algorithm"`
	Challenge string `json:"challenge"`
	MaxNumber int64  `json:"maxNumber"`
	Salt      string `json:"salt"`
	Signature string `json:"signature"`
}

// AccountLinks tells admins what an account has in common with others.
type AccountLinks struct {
	MailDomain string        `json:"mail_domain,omitempty" doc:"The domain of its email address."`
	IPs        []UsedIP      `json:"ips" nullable:"false" doc:"From where it has signed up and logged in, the latest first. Empty unless the setting ip_days is on."`
	Links      []AccountLink `json:"links" nullable:"false" doc:"Banned accounts come first."`
}

// UsedIP is an address from which an account was used. For IPv6 it is a /64 network.
type UsedIP struct {
	IP     string    `json:"ip"`
	UsedAt time.Time `json:"used_at"`
}

// AccountLink is another account with the same mailbox or IP address.
type AccountLink struct {
	User     string `json:"user"`
	Username string `json:"username"`
	Banned   bool   `json:"banned" doc:"Whether it is suspended or disabled."`
	IP       string `json:"ip,omitempty" doc:"The address that they share. Absent if they share a mailbox."`
}

// AddressCorrection is the input for replacing the address of an account that awaits its confirmation.
type AddressCorrection struct {
	Email string `json:"email" minLength:"1" maxLength:"254"`
	Credentials
}

// Credentials stand in for the token that a suspended or disabled account cannot get.
type Credentials struct {
	Username string `json:"username" minLength:"1" maxLength:"254" doc:"The username or email address."`
	Password string `json:"password" minLength:"1" maxLength:"256"`
	Code     string `json:"code,omitempty" maxLength:"64" doc:"With two-factor authentication: a code from the app, or a recovery code."`
}
