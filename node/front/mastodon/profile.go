package mastodon

import (
	"cmp"
	"io"

	"grapevine/services/media"
	"grapevine/services/social"
)

func (f *Front) profileRoutes() {
	f.handle("GET /api/v1/accounts/verify_credentials", member, "profile", f.ownAccount)
	f.handle("PATCH /api/v1/accounts/update_credentials", member, "write:accounts", f.updateProfile).takesFiles = true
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
	QuotePolicy         string         `json:"quote_policy"`
}

// role grants no permissions, since any would make apps offer Mastodon's admin API.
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
		account: a, Role: role{accountRole: cmp.Or(roles[u.Role], everyone), Permissions: "0", Highlighted: len(a.Roles) > 0},
		Source: accountSource{
			Note: u.Bio, Privacy: visibilityName(defaults.Visibility), Sensitive: defaults.Sensitive, Language: defaults.Language,
			FollowRequestsCount: len(requests.Items), Discoverable: a.Discoverable, Indexable: a.Indexable, QuotePolicy: "public",
		},
	}
	if u.Fields != nil {
		for _, field := range *u.Fields {
			own.Source.Fields = append(own.Source.Fields, profileField{Name: field.Name, Value: field.Value})
		}
	}
	return own, unlessUnavailable(err)
}

type profileInput struct {
	DisplayName     *string `param:"display_name"`
	Note            *string `param:"note"`
	Locked          *bool   `param:"locked"`
	Discoverable    *bool   `param:"discoverable"`
	Indexable       *bool   `param:"indexable"`
	Bot             bool    `param:"bot"`
	HideCollections bool    `param:"hide_collections"`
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
	} `param:"source"`
}

func (f *Front) updateProfile(c *call) (any, error) {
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
	switch {
	case in.Bot:
		return nil, unsupported("marking an account as a bot")
	case in.HideCollections:
		return nil, unsupported("hiding an account's followers")
	case in.Avatar != "" || in.Header != "":
		return nil, social.Errorf(social.Invalid, "send avatar and header as files in a multipart form")
	}
	if _, err := f.Users.Update(c.ctx, c.who, u.ID, in.patch(u)); err != nil {
		return nil, err
	}
	defaults := social.PostingDefaultsPatch{Sensitive: in.Source.Sensitive, Language: in.Source.Language}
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
	return f.ownAccount(c)
}

// patch returns the changes to a profile. Apps send the whole form, so a flag counts only if it
// differs. Grapevine has one flag for both discoverable and indexable.
func (in profileInput) patch(u social.User) social.UserPatch {
	patch := social.UserPatch{DisplayName: in.DisplayName, Bio: in.Note}
	if in.Locked != nil && *in.Locked != u.Locked {
		patch.Locked = in.Locked
	}
	for _, findable := range []*bool{in.Discoverable, in.Indexable} {
		if findable != nil && *findable == u.Unsearchable {
			patch.Unsearchable = new(!u.Unsearchable)
		}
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
		"posting:default:language": languageCode(defaults.Language), "posting:default:quote_policy": "public",
		"reading:expand:media": "default", "reading:expand:spoilers": false, "reading:autoplay:gifs": false,
	}, err
}
