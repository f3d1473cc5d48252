package mastodon

import (
	"cmp"
	"io"

	"grapevine/services/content/media"
	"grapevine/services/social"
)

func (f *Front) profileRoutes() {
	f.handle("GET /api/v1/accounts/verify_credentials", member, "profile", f.ownAccount)
	f.handle("PATCH /api/v1/accounts/update_credentials", member, "write:accounts", func(c *call) (any, error) {
		return f.updateProfile(c, f.ownAccount)
	}).idempotent().takesFiles = true
	f.editableProfileRoutes()
	f.handle("DELETE /api/v1/profile/avatar", member, "write:accounts", f.removePicture(media.Avatar))
	f.handle("DELETE /api/v1/profile/header", member, "write:accounts", f.removePicture(media.Header))
	f.handle("GET /api/v1/preferences", member, "read:accounts", f.preferences)
}

// credentialAccount is Mastodon's CredentialAccount: an account as its owner sees it.
type credentialAccount struct {
	*account
	Source accountSource `json:"source"`
	Role   role          `json:"role"`
}

// accountSource holds a profile's raw text, and the defaults for new posts.
type accountSource struct {
	Note                string         `json:"note"`
	Fields              []profileField `json:"fields"`
	Privacy             string         `json:"privacy"`
	Sensitive           bool           `json:"sensitive"`
	Language            string         `json:"language"`
	FollowRequestsCount int            `json:"follow_requests_count"`
	Discoverable        bool           `json:"discoverable"`
	Indexable           bool           `json:"indexable"`
	HidesFollows        bool           `json:"hide_collections"`
	AttributionDomains  none           `json:"attribution_domains"`
	QuotePolicy         string         `json:"quote_policy"`
}

// role is Mastodon's Role.
type role struct {
	accountRole
	Permissions string `json:"permissions"`
	Highlighted bool   `json:"highlighted"`
}

// everyone is Mastodon's role of ordinary members.
var everyone = accountRole{ID: "-99"}

func (f *Front) ownAccount(c *call) (any, error) {
	u, err := f.Users.Get(c.ctx, c.who.User)
	if err != nil {
		return nil, err
	}
	a, err := c.account(u)
	if err != nil {
		return nil, err
	}
	defaults, err := f.Users.PostingDefaults(c.ctx, c.who, u.ID)
	if err != nil {
		return nil, err
	}
	requests, err := f.Graph.FollowRequests(c.ctx, c.who, u.ID, social.PageRequest{})
	own := credentialAccount{
		account: a, Role: renderRole(u.Role),
		Source: accountSource{
			Fields: rawFields(u), HidesFollows: a.HidesFollows,
			Note: u.Bio, Privacy: visibilityName(defaults.Visibility), Sensitive: defaults.Sensitive, Language: defaults.Language,
			FollowRequestsCount: len(requests.Items), Discoverable: a.Discoverable, Indexable: a.Indexable, QuotePolicy: quotePolicyName(defaults.QuotePolicy),
		},
	}
	return own, unlessUnavailable(err)
}

type profileInput struct {
	DisplayName     *string `param:"display_name"`
	Note            *string `param:"note"`
	Locked          *bool   `param:"locked"`
	Discoverable    *bool   `param:"discoverable"`
	Indexable       *bool   `param:"indexable"`
	Bot             *bool   `param:"bot"`
	HideCollections *bool   `param:"hide_collections"`
	Avatar          string  `param:"avatar"` // only if it was not sent as a file
	Header          string  `param:"header"`
	Fields          *[]struct {
		Name  string `param:"name"`
		Value string `param:"value"`
	} `param:"fields_attributes"`
	Source struct {
		Privacy   string  `param:"privacy"`
		Sensitive *bool   `param:"sensitive"`
		Language  *string `param:"language"`

		QuotePolicy social.QuotePolicy `param:"quote_policy"`
	} `param:"source"`
}

// updateProfile applies the request's changes, and then answers with reply.
func (f *Front) updateProfile(c *call, reply handler) (any, error) {
	u, err := f.Users.Get(c.ctx, c.who.User)
	if err != nil {
		return nil, err
	}
	set := func(place media.Place) func(io.Reader) error {
		return func(file io.Reader) (err error) {
			u, err = f.Publishing.SetPicture(c.ctx, c.who, u, place, file)
			return err
		}
	}
	if err := c.readFiles(map[string]func(io.Reader) error{"avatar": set(media.Avatar), "header": set(media.Header)}); err != nil {
		return nil, err
	}
	var in profileInput
	if err := c.bind(&in); err != nil {
		return nil, err
	}
	if err := c.refuseProfileExtras(); err != nil {
		return nil, err
	}
	if in.Avatar != "" || in.Header != "" {
		return nil, social.Errorf(social.Invalid, "send avatar and header as files in a multipart form")
	}
	if _, err := f.Users.Update(c.ctx, c.who, u.ID, in.patch(u)); err != nil {
		return nil, err
	}
	defaults := social.PostingDefaultsPatch{Sensitive: in.Source.Sensitive, Language: in.Source.Language}
	if in.Source.QuotePolicy != "" {
		if defaults.QuotePolicy = &in.Source.QuotePolicy; defaults.QuotePolicy.Validate() != nil {
			return nil, social.InvalidField("source[quote_policy]", "must be public, followers or nobody")
		}
	}
	if in.Source.Privacy != "" {
		v, err := parseVisibility("source[privacy]", in.Source.Privacy)
		if defaults.Visibility = &v; err != nil {
			return nil, err
		}
	}
	if defaults != (social.PostingDefaultsPatch{}) {
		if _, err := f.Users.SetPostingDefaults(c.ctx, c.who, u.ID, defaults); err != nil {
			return nil, err
		}
	}
	return reply(c)
}

// patch returns the changes to a profile. Apps send the whole form, so a flag counts only if it
// differs.
func (in profileInput) patch(u social.User) social.UserPatch {
	patch := social.UserPatch{
		DisplayName: in.DisplayName, Bio: in.Note, Bot: in.Bot, Locked: ifNot(u.Locked, in.Locked), PrivateFollows: ifNot(u.PrivateFollows, in.HideCollections),
	}
	// Unsearchable turns both of these off, so it must go if either is turned on.
	discoverable, indexable := *cmp.Or(in.Discoverable, new(u.Discoverable())), *cmp.Or(in.Indexable, new(u.Indexable()))
	if discoverable != u.Discoverable() || indexable != u.Indexable() {
		patch.Unsearchable = ifNot(u.Unsearchable, new(false))
		patch.Undiscoverable, patch.Unindexed = ifNot(u.Undiscoverable, new(!discoverable)), ifNot(u.Unindexed, new(!indexable))
	}
	if in.Fields != nil {
		fields := []social.ProfileField{}
		for _, field := range *in.Fields {
			if field.Name != "" || field.Value != "" {
				fields = append(fields, social.ProfileField(field))
			}
		}
		patch.Fields = &fields
	}
	return patch
}

// ifNot returns wanted, or nil if it equals the current value.
func ifNot(current bool, wanted *bool) *bool {
	if wanted != nil && *wanted == current {
		return nil
	}
	return wanted
}

func (f *Front) removePicture(place media.Place) handler {
	return func(c *call) (any, error) {
		u, err := f.Users.Get(c.ctx, c.who.User)
		if err == nil {
			err = f.Media.RemovePicture(c.ctx, c.who, u, place)
		}
		if err != nil {
			return nil, err
		}
		return f.ownAccount(c)
	}
}

func (f *Front) preferences(c *call) (any, error) {
	defaults, err := f.Users.PostingDefaults(c.ctx, c.who, c.who.User)
	return map[string]any{
		"posting:default:visibility": visibilityName(defaults.Visibility), "posting:default:sensitive": defaults.Sensitive,
		"posting:default:language": languageCode(defaults.Language), "posting:default:quote_policy": quotePolicyName(defaults.QuotePolicy),
		"reading:expand:media": "default", "reading:expand:spoilers": false, "reading:autoplay:gifs": false,
	}, err
}
