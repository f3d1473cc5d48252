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

	Logo   *Media `json:"logo,omitempty" doc:"Shown beside the name."`
	Icon   *Media `json:"icon,omitempty" doc:"For browser tabs and home screens: a PNG of 512 × 512 pixels."`
	Accent string `json:"accent,omitempty" doc:"A colour as #rrggbb. Pages lighten or darken it as far as their contrast needs."`

	LacksEmail bool `json:"lacks_email,omitempty" doc:"The operator has not set up email, so members get none. Only in the reply to GET."`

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
	Accent      *string   `json:"accent,omitempty" maxLength:"7" doc:"A colour as #rrggbb."`
}

// CommunityImage names one of the images of a Community.
type CommunityImage string

// The images of a Community.
const (
	CommunityPicture CommunityImage = "picture"
	CommunityLogo    CommunityImage = "logo"
	CommunityIcon    CommunityImage = "icon"
)

// IconSide is the width and the height of a community's icon, in pixels.
const IconSide = 512

// Images returns all the images. One that is not set is nil.
func (c Community) Images() map[CommunityImage]*Media {
	return map[CommunityImage]*Media{CommunityPicture: c.Picture, CommunityLogo: c.Logo, CommunityIcon: c.Icon}
}

// DefaultCommunityName is the name of a community whose admin has not set one.
const DefaultCommunityName = "Grapevine"

// MaxRule is the maximum length of a community's rule, in characters.
const MaxRule = 500

// RuleHint separates a rule from its explanation, if it has one.
const RuleHint = "\n\n"

// MaxRuleHint is the maximum length of that explanation, in characters.
const MaxRuleHint = 1500
