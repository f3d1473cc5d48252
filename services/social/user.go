package social

import (
	"crypto/sha256"
	"encoding/base32"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"
)

// User is an account as everybody sees it.
type User struct {
	ID          string `json:"id"`
	Username    string `json:"username"`
	DisplayName string `json:"display_name"`
	Bio         string `json:"bio"`
	Avatar      string `json:"avatar,omitempty" doc:"The path of an uploaded image on any node, an https URL, or the ID of an image stored elsewhere."`
	Header      string `json:"header,omitempty" doc:"The profile's header image, in the same form as avatar."`
	// Fields is nil if there are none. It is a pointer so that users can be compared.
	Fields    *[]ProfileField `json:"fields,omitempty" nullable:"false" doc:"Extra profile fields, such as a website or pronouns, in the user's order. Plain text, not HTML."`
	CreatedAt time.Time       `json:"created_at"`

	BioHTML string `json:"bio_html,omitempty" doc:"For an account of another server: the bio as sanitized HTML, like the html of a post. Absent if that would add nothing."`
	// VerifiedLinks is nil if there are none.
	VerifiedLinks *[]VerifiedLink `json:"verified_links,omitempty" nullable:"false" doc:"The values of fields that are pages which link back to the profile with rel=me."`
	// FieldsHTML is nil if no field has any.
	FieldsHTML *[]string `json:"fields_html,omitempty" nullable:"false" doc:"The same for the value of each of fields, in their order. An item is empty if it would add nothing."`

	Locked       bool     `json:"locked,omitempty" doc:"Whether new followers must be approved."`
	Unsearchable bool     `json:"unsearchable,omitempty" doc:"Whether the account and its posts are excluded from search."`
	Role         Role     `json:"role,omitempty" enum:"admin,moderator,member" doc:"Absent means member."`
	Standing     Standing `json:"standing,omitempty" enum:"silenced,suspended,pending" doc:"silenced: only followers see its activity. pending: its sign-up is awaiting approval. Only moderators can see suspended and pending accounts."`

	// Only moderators and the account itself are shown these three.
	Disabled    bool `json:"disabled,omitempty" doc:"For moderators: the account cannot log in, but stays visible."`
	Sensitive   bool `json:"sensitive,omitempty" doc:"For moderators: all its media are shown as sensitive."`
	Unconfirmed bool `json:"unconfirmed,omitempty" doc:"It is pending at least until its email address is confirmed."`

	Undiscoverable bool `json:"undiscoverable,omitempty" doc:"Whether the account is excluded from suggestions and the directory of Mastodon apps, and its posts from trending posts."`
	Unindexed      bool `json:"unindexed,omitempty" doc:"Whether its posts are excluded from other people's search results. The account can still be found."`
	PrivateFollows bool `json:"private_follows,omitempty" doc:"Whether only the account can list its followers, follows and friends. Their numbers are public."`
	Bot            bool `json:"bot,omitempty" doc:"Whether the account says that it is automated."`
	Group          bool `json:"group,omitempty" doc:"Whether it is a group on another server, which passes on what its members post."`

	Origin *Origin `json:"origin,omitempty" doc:"Set for an account of another server. Its username is then its address, such as ada@example.org."`

	// Aliases is nil if there are none.
	Aliases *[]string `json:"aliases,omitempty" nullable:"false" doc:"The ActivityPub IDs of the owner's other accounts, which may move their followers to this one."`
	MovedTo string    `json:"moved_to,omitempty" doc:"The ID of the account to which this one has moved. It takes no new followers."`

	Data Data `json:"data,omitempty"`
}

// Name returns the username as it is claimed and compared. One that came from another server may have capitals.
func (u User) Name() string { return strings.ToLower(u.Username) }

// FieldHTML returns the HTML of the value of a profile field, or "" if it has none.
func (u User) FieldHTML(i int) string {
	if u.FieldsHTML == nil || i >= len(*u.FieldsHTML) {
		return ""
	}
	return (*u.FieldsHTML)[i]
}

// Discoverable reports whether the account may be recommended to strangers.
func (u User) Discoverable() bool { return !u.Undiscoverable && !u.Unsearchable }

// Indexable reports whether other people can search the account's posts.
func (u User) Indexable() bool { return !u.Unindexed && !u.Unsearchable }

// HidesFollowsFrom reports whether a viewer, given by id, may not list the account's followers,
// follows and friends.
func (u User) HidesFollowsFrom(viewer string) bool { return u.PrivateFollows && u.ID != viewer }

// ProfileField is a custom field that a user adds to the profile, such as a website.
type ProfileField struct {
	Name  string `json:"name" minLength:"1" maxLength:"255"`
	Value string `json:"value" minLength:"1" maxLength:"255"`
}

// NewUser is the input for signing up.
type NewUser struct {
	Username    string
	Password    string
	DisplayName string // the username when empty
	Bio         string
	Email       string // optional; it is sent a confirmation code
	Data        Data
	Device      string           // names the login that comes with the account
	Invite      string           // the code of an invitation
	Reason      string           // for moderators who approve sign-ups
	Language    string           // the default language of its posts
	Proof       string           // a solved Challenge
	External    ExternalIdentity // if it has an ID, it replaces the password
	// Key makes the sign-up safe to repeat: the same key and password lead to the same
	// account. It has at most MaxKey bytes; empty means none.
	Key string
}

// HasVerifiedEmail reports whether the provider of single sign-on vouches for the address.
func (n NewUser) HasVerifiedEmail() bool {
	return n.External.EmailVerified && strings.EqualFold(n.Email, n.External.Email)
}

// UserPatch changes the fields that are not nil. It is the body of PATCH /v1/users/{user}.
type UserPatch struct {
	Username    *string `json:"username,omitempty" minLength:"1" maxLength:"32" doc:"A new username, under the same rules as at sign-up."`
	DisplayName *string `json:"display_name,omitempty" maxLength:"64" doc:"Defaults to the username."`
	Bio         *string `json:"bio,omitempty" maxLength:"500"`
	Avatar      *string `json:"avatar,omitempty" maxLength:"500" doc:"An https URL, or the ID of an image stored elsewhere (letters, digits and . _ ~ -). Empty for none."`
	Header      *string `json:"header,omitempty" maxLength:"500" doc:"The profile's header image. The same rules apply as for avatar."`

	Fields *[]ProfileField `json:"fields,omitempty" maxItems:"4" nullable:"false" doc:"Extra profile fields, such as a website or pronouns. They replace all existing fields."`

	Locked       *bool `json:"locked,omitempty" doc:"Whether new followers need your approval. Your public posts stay public. Unlocking approves all pending requests."`
	Unsearchable *bool `json:"unsearchable,omitempty" doc:"Whether your account and posts are excluded from search."`

	Undiscoverable *bool `json:"undiscoverable,omitempty" doc:"Whether your account is excluded from suggestions and the directory of Mastodon apps, and your posts from trending posts."`
	Unindexed      *bool `json:"unindexed,omitempty" doc:"Whether your posts are excluded from other people's search results."`
	PrivateFollows *bool `json:"private_follows,omitempty" doc:"Whether only you can list your followers, follows and friends. You still appear in other people's lists."`
	Bot            *bool `json:"bot,omitempty" doc:"Whether your account is marked as automated."`

	Data *Data `json:"data,omitempty"` // replaces all of it; none when empty
}

// Notice informs an account's owner of what the system or a moderator did to the account.
type Notice struct {
	ID          string    `json:"id"`
	Kind        string    `json:"kind" enum:"renamed,moderated" doc:"moderated: a moderator took action; you can appeal with POST /v1/appeals. renamed: the account was renamed because another account had claimed the username first during a network split."`
	At          time.Time `json:"at"`
	OldUsername string    `json:"old_username"`
	NewUsername string    `json:"new_username" doc:"The username to log in with now; the password has not changed."`
	Action      Act       `json:"action,omitempty" doc:"What the moderator did."`
	Reason      string    `json:"reason,omitempty"`
	Post        string    `json:"post,omitempty"`
	Excerpt     string    `json:"excerpt,omitempty" doc:"Identifies a post that was removed or rejected: its first 140 characters, or its attachments if it had no text."`
	EndsAt      time.Time `json:"ends_at,omitzero" doc:"When the action is lifted automatically."`
}

// The kinds of a Notice.
const (
	NoticeRenamed   = "renamed"   // the account lost its name to an earlier claim
	NoticeModerated = "moderated" // the notice has the id of the Action
)

// Limits of a user's texts, in characters.
//
// A username has 1 to MaxUsername characters from a-z, 0-9 and _, and is not Reserved. Upper case
// is folded, so that no two names differ only by case and I cannot be mistaken for l. Only ASCII is
// allowed, so that each name is its own NFKC form and no letter of another script can imitate an
// ASCII one. Digits stay distinct from letters that resemble them; otherwise user1 would block
// userl.
const (
	MaxUsername    = 32
	MinPassword    = 8
	MaxPassword    = 256
	MaxDisplayName = 64
	MaxBio         = 500
	MaxAvatar      = 500 // bytes; also applies to the header

	MaxProfileFields = 4   // extra fields of a profile
	MaxFieldName     = 255 // of such a field
	MaxFieldValue    = 255 // of such a field
)

// Reserved reports whether a name is refused. One reason is that the account could impersonate the
// people who run the service, including with digits in place of similar letters. The other is that
// programs give the word a special meaning: me is a token's own account; everyone, here and all are
// group mentions in many apps; and null and undefined are what buggy programs send for a missing
// name. Accounts that already have such a name keep it.
func Reserved(name string) bool {
	name = FoldName(name)
	switch name {
	case "me", "api", "everyone", "here", "all", "null", "undefined":
		return true
	}
	switch strings.NewReplacer("0", "o", "1", "i", "3", "e", "4", "a", "5", "s").Replace(name) {
	case "admin", "administrator", "grapevine", "moderator", "official", "root", "security", "staff", "support", "system":
		return true
	}
	return false
}

// SubstituteName returns the i-th replacement for a username that a user has lost. It is
// deterministic.
func SubstituteName(lost, user string, i int) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%s\x00%s\x00%d", lost, user, i))
	suffix := strings.ToLower(base32.StdEncoding.EncodeToString(sum[:])[:4])
	return lost[:min(len(lost), MaxUsername-len(suffix)-1)] + "_" + suffix
}

// VerifiedLink is a link in a profile whose page links back.
type VerifiedLink struct {
	URL        string    `json:"url"`
	VerifiedAt time.Time `json:"verified_at"`
}

// Links returns the values of the profile's fields that are only a URL. If one has markup, which may lead elsewhere, it does not count.
func (u User) Links() (links []string) {
	if u.Fields == nil {
		return nil
	}
	var marked []string
	for i, f := range *u.Fields {
		if u.FieldHTML(i) != "" {
			marked = append(marked, f.Value)
		} else if (strings.HasPrefix(f.Value, "https://") || strings.HasPrefix(f.Value, "http://")) && !strings.ContainsFunc(f.Value, unicode.IsSpace) {
			links = append(links, f.Value)
		}
	}
	return slices.DeleteFunc(links, func(link string) bool { return slices.Contains(marked, link) })
}

// VerifiedAt returns when the value of a field was verified, or nil.
func (u User) VerifiedAt(value string) *time.Time {
	if u.VerifiedLinks != nil {
		for _, l := range *u.VerifiedLinks {
			if l.URL == value {
				return &l.VerifiedAt
			}
		}
	}
	return nil
}
