package mastodon

import "grapevine/services/social"

func (f *Front) editableProfileRoutes() {
	f.handle("GET /api/v1/profile", member, "profile", f.editableProfile)
	for _, method := range updates {
		f.handle(method+" /api/v1/profile", member, "write:accounts", func(c *call) (any, error) {
			return f.updateProfile(c, f.editableProfile)
		}).idempotent().takesFiles = true
	}
}

// editableProfile is Mastodon's Profile: the raw values of a form that edits it.
type editableProfile struct {
	ID           string         `json:"id"`
	DisplayName  string         `json:"display_name"`
	Note         string         `json:"note"`
	Fields       []profileField `json:"fields"`
	Avatar       *string        `json:"avatar"`
	AvatarStatic *string        `json:"avatar_static"`
	Header       *string        `json:"header"`
	HeaderStatic *string        `json:"header_static"`
	Locked       bool           `json:"locked"`
	Bot          bool           `json:"bot"`
	HidesFollows bool           `json:"hide_collections"`
	Discoverable bool           `json:"discoverable"`
	Indexable    bool           `json:"indexable"`
	FeaturedTags []featuredTag  `json:"featured_tags"`
	profileExtras
}

// profileExtras are the settings of a profile that Grapevine lacks.
type profileExtras struct {
	AvatarDescription  string   `json:"avatar_description" param:"avatar_description"`
	HeaderDescription  string   `json:"header_description" param:"header_description"`
	AttributionDomains []string `json:"attribution_domains" param:"attribution_domains"`
	ShowMedia          bool     `json:"show_media" param:"show_media"`
	ShowMediaReplies   bool     `json:"show_media_replies" param:"show_media_replies"`
	ShowFeatured       bool     `json:"show_featured" param:"show_featured"`
}

// fixedExtras are their values for every account.
var fixedExtras = profileExtras{ShowMedia: true, ShowMediaReplies: true, ShowFeatured: true}

// refuseProfileExtras fails if the request would change one of them.
func (c *call) refuseProfileExtras() error {
	in := fixedExtras
	switch err := c.bind(&in); {
	case err != nil:
		return err
	case in.AvatarDescription != "":
		return unsupported("avatar_description; leave it empty")
	case in.HeaderDescription != "":
		return unsupported("header_description; leave it empty")
	case len(in.AttributionDomains) > 0:
		return unsupported("attribution_domains; leave them empty")
	case !in.ShowMedia || !in.ShowMediaReplies || !in.ShowFeatured:
		return unsupported("turning off show_media, show_media_replies or show_featured")
	}
	return nil
}

func (f *Front) editableProfile(c *call) (any, error) {
	u, err := f.Users.Get(c.ctx, c.who.User)
	if err != nil {
		return nil, err
	}
	featured, err := c.featuredTags(u.ID)
	avatar, header := c.ownPictureURL(u.Avatar), c.ownPictureURL(u.Header)
	return editableProfile{
		ID: u.ID, DisplayName: u.DisplayName, Note: u.Bio, Fields: rawFields(u), Avatar: avatar, AvatarStatic: avatar, Header: header, HeaderStatic: header,
		Locked: u.Locked, Bot: u.Bot, HidesFollows: u.PrivateFollows, Discoverable: u.Discoverable(), Indexable: u.Indexable(),
		FeaturedTags: featured, profileExtras: fixedExtras,
	}, err
}

// ownPictureURL is like pictureURL, but returns nil instead of a fallback.
func (c *call) ownPictureURL(picture string) *string {
	if url := c.pictureURL(picture, ""); url != c.base {
		return &url
	}
	return nil
}

// rawFields returns the fields of a profile as its owner wrote them.
func rawFields(u social.User) (all []profileField) {
	if u.Fields != nil {
		for _, field := range *u.Fields {
			all = append(all, profileField{Name: field.Name, Value: field.Value, VerifiedAt: u.VerifiedAt(field.Value)})
		}
	}
	return all
}
