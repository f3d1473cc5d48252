package social

import "time"

// Community describes a cluster to its visitors. An admin sets it.
type Community struct {
	Name        string    `json:"name" doc:"Grapevine, until an admin sets a name."`
	Description string    `json:"description" doc:"Plain text. Apps use the first paragraph as a summary."`
	Rules       []string  `json:"rules" nullable:"false" doc:"Plain text, in the admin's order."`
	Contact     string    `json:"contact" doc:"How to reach the admins, usually an email address."`
	ContactUser string    `json:"contact_user,omitempty" doc:"The ID of the account to contact. It may have been deleted since. A members-only community shows it only to members."`
	Picture     *Media    `json:"picture,omitempty"`
	UpdatedAt   time.Time `json:"updated_at,omitzero" required:"false" doc:"When an admin last changed any of this."`

	HasTerms         bool `json:"has_terms,omitempty" doc:"Whether there are terms of service, at /v1/community/terms and on the page /terms-of-service."`
	HasPrivacyPolicy bool `json:"has_privacy_policy,omitempty" doc:"Whether there is a privacy policy, at /v1/community/privacy-policy and on the page /privacy-policy."`
}

// CommunityPatch changes the fields of the Community that are not nil. An empty value clears a
// field.
type CommunityPatch struct {
	Name        *string   `json:"name,omitempty" maxLength:"64"`
	Description *string   `json:"description,omitempty" maxLength:"5000"`
	Rules       *[]string `json:"rules,omitempty" maxItems:"30" nullable:"false" doc:"Replaces all rules. Each has at most 500 characters, and after an empty line an explanation of up to 1,500."`
	Contact     *string   `json:"contact,omitempty" maxLength:"254"`
	ContactUser *string   `json:"contact_user,omitempty" maxLength:"64" doc:"A user ID or @name."`
}

// DefaultCommunityName is the name of a community whose admin has not set one.
const DefaultCommunityName = "Grapevine"

// MaxRule is the maximum length of a community's rule, in characters.
const MaxRule = 500

// RuleHint separates a rule from its explanation, if it has one.
const RuleHint = "\n\n"

// MaxRuleHint is the maximum length of that explanation, in characters.
const MaxRuleHint = 1500
