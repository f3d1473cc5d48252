package mastodon

import (
	"cmp"
	"fmt"
	"math"
	"net/mail"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"grapevine/services/discovery/insights"
	"grapevine/services/platform/text"
	"grapevine/services/social"
)

// The Mastodon release whose API is served, and its API version. Apps use them to choose features.
const (
	mastodonVersion = "4.5.0"
	apiVersion      = 7
)

func (f *Front) instanceRoutes() {
	f.handle("GET /api/v1/instance", anyone, "", withCommunity((*call).instanceV1)).open()
	f.handle("GET /api/v2/instance", anyone, "", withCommunity((*call).instanceV2)).open()
	f.handle("GET /api/v1/instance/rules", anyone, "",
		withCommunity(func(_ *call, about community) (any, error) { return about.rules(), nil })).open()
	f.handle("GET /api/v1/instance/extended_description", anyone, "", withCommunity((*call).extendedDescription)).open()
	f.handle("GET /api/v1/instance/activity", anyone, "", f.activity)
	f.handle("GET /api/v1/instance/peers", anyone, "", func(c *call) (any, error) { return f.Moderation.PublishedPeers(c.ctx) })
	f.handle("GET /api/v1/peers/search", anyone, "", f.searchPeers)
	f.handle("GET /api/v1/instance/domain_blocks", anyone, "", f.publishedBlocks)
	f.handle("GET /api/v1/instance/languages", anyone, "", func(*call) (any, error) { return postLanguages(), nil }).open()
	f.handle("GET /api/v1/instance/translation_languages", anyone, "", func(*call) (any, error) {
		return struct{}{}, nil
	}).open()
	f.documentRoutes()
	f.nodeInfoRoutes()
}

// community holds the settings that admins have made.
type community struct {
	social.Community
	signUp    social.SignUpMode
	signUpURL *string // set if apps cannot sign up by themselves
}

// withCommunity returns a handler that reads the community first.
func withCommunity(serve func(*call, community) (any, error)) handler {
	return func(c *call) (any, error) {
		about, err := c.f.Moderation.Community(c.ctx)
		if err != nil {
			return nil, err
		}
		settings, err := c.f.Moderation.Settings(c.ctx)
		if err != nil {
			return nil, err
		}
		var form string
		if settings.ProofOfWork || settings.SingleSignOn.Only {
			form = c.base + "/join"
		}
		return serve(c, community{about, settings.SignUp, nullable(form)})
	}
}

// open reports whether people can sign up without an invitation.
func (a community) open() bool {
	return a.signUp == social.SignUpOpen || a.signUp == social.SignUpApproval
}

// summary returns the first paragraph of the description.
func (a community) summary() string {
	first, _, _ := strings.Cut(a.Description, "\n\n")
	return first
}

// email returns the contact if it is an email address. The member is required, so otherwise it
// returns a noreply address.
func (a community) email(site *url.URL) string {
	if address, err := mail.ParseAddress(a.Contact); err == nil {
		return address.Address
	}
	return "noreply@" + site.Hostname()
}

type rule struct {
	ID   string `json:"id"`
	Text string `json:"text"`
	Hint string `json:"hint"`
}

func (a community) rules() []rule {
	all := make([]rule, len(a.Rules))
	for i, wording := range a.Rules {
		all[i].ID = strconv.Itoa(i + 1)
		all[i].Text, all[i].Hint, _ = strings.Cut(wording, social.RuleHint)
	}
	return all
}

// object is a part of a reply that has no type of its own.
type object = map[string]any

// site returns the parsed base URL.
func (c *call) site() *url.URL {
	site, err := url.Parse(c.base)
	if err != nil {
		return &url.URL{Host: "localhost"} // the request had a malformed Host
	}
	return site
}

func (c *call) streamingURL() string { return "ws" + strings.TrimPrefix(c.base, "http") }

// release returns the program's version, without the commit.
func (f *Front) release() string {
	version, _, _ := strings.Cut(f.Version, " ")
	return cmp.Or(version, "devel")
}

func (f *Front) compatibleVersion() string {
	return mastodonVersion + " (compatible; Grapevine " + f.release() + ")"
}

// members returns the community's contact account, or nil, and its statistics. Visitors of a
// members-only community get neither.
func (c *call) members(about community) (contact *account, totals insights.Totals, _ error) {
	if admitted := c.admitReader() == nil; !admitted {
		return nil, totals, nil
	}
	totals = c.f.Census.Totals(c.ctx)
	if about.ContactUser == "" {
		return nil, totals, nil
	}
	people, err := c.people([]string{about.ContactUser})
	return c.renderAccount(people[about.ContactUser]), totals, unlessUnavailable(err)
}

func (c *call) thumbnail(about community) object {
	picture := cmp.Or(about.Picture, &social.Media{URL: defaultHeader})
	return object{"url": c.base + picture.URL, "blurhash": nullable(picture.BlurHash)}
}

// limits returns the part of the configuration that both versions of the instance entity share.
// Where Grapevine has no limit, it reports the largest number that all apps can parse.
func (f *Front) limits() object {
	const unlimited = math.MaxInt32
	pictureBytes, pixels := f.Media.MaxPicture()
	return object{
		"accounts": object{
			"max_featured_tags": social.MaxFeaturedTags, "max_pinned_statuses": social.MaxPins, "max_display_name_length": social.MaxDisplayName,
			"max_note_length": social.MaxBio, "max_profile_fields": social.MaxProfileFields,
			"profile_field_name_limit": social.MaxFieldName, "profile_field_value_limit": social.MaxFieldValue,
		},
		"statuses": object{"max_characters": social.MaxText, "max_media_attachments": social.MaxPictures, "characters_reserved_per_url": text.LinkLength},
		"media_attachments": object{
			"supported_mime_types": f.Media.Types(), "description_limit": social.MaxDescription,
			"image_size_limit": pictureBytes, "image_matrix_limit": pixels,
			"video_size_limit": min(f.Media.MaxBytes(), unlimited), "video_matrix_limit": unlimited, "video_frame_rate_limit": unlimited,
		},
		"polls": object{"max_options": social.MaxOptions, "max_characters_per_option": social.MaxOption, "min_expiration": 1, "max_expiration": unlimited},
	}
}

// languages has the default language, as in Mastodon. Apps and directories take it for the one that the
// community speaks, so it does not list the translations.
var languages = []string{"en"}

func (c *call) instanceV1(about community) (any, error) {
	contact, totals, err := c.members(about)
	site := c.site()
	return object{
		"uri": c.handleDomain(), "title": about.Name, "version": c.f.compatibleVersion(), "languages": languages,
		"short_description": about.summary(), "description": c.paragraphs(about.Description, text.Entities(about.Description)),
		"email": about.email(site), "contact_account": contact, "thumbnail": c.thumbnail(about)["url"], "rules": about.rules(),
		"registrations": about.open(), "approval_required": about.signUp == social.SignUpApproval, "invites_enabled": false,
		"urls":          object{"streaming_api": c.streamingURL()},
		"stats":         object{"user_count": totals.Users, "status_count": totals.Posts, "domain_count": c.f.Moderation.PeerCount(c.ctx)},
		"configuration": c.f.limits(), "max_toot_chars": social.MaxText, // for apps that predate configuration
	}, err
}

func (c *call) instanceV2(about community) (any, error) {
	contact, totals, err := c.members(about)
	site, configuration := c.site(), c.f.limits()
	configuration["urls"] = object{
		"streaming": c.streamingURL(), "about": c.base + "/about",
		"terms_of_service": c.documentURL(about.HasTerms, "/terms-of-service"), "privacy_policy": c.documentURL(about.HasPrivacyPolicy, "/privacy-policy"),
	}
	configuration["vapid"] = object{"public_key": c.f.Push.PublicKey()}
	configuration["translation"] = object{"enabled": false}
	return object{
		"domain": c.handleDomain(), "title": about.Name, "description": about.summary(), "languages": languages,
		"version": c.f.compatibleVersion(), "api_versions": object{"mastodon": apiVersion}, "source_url": c.base + "/docs",
		"thumbnail": c.thumbnail(about), "icon": c.icons(about), "rules": about.rules(), "configuration": configuration,
		"usage":         object{"users": object{"active_month": totals.Active}},
		"contact":       object{"email": about.email(site), "account": contact},
		"registrations": object{"enabled": about.open(), "approval_required": about.signUp == social.SignUpApproval, "reason_required": false, "message": nil, "url": about.signUpURL},
	}, err
}

func (c *call) extendedDescription(about community) (any, error) {
	return object{"updated_at": cmp.Or(about.UpdatedAt, time.Unix(0, 0).UTC()), "content": c.paragraphs(about.Description, text.Entities(about.Description))}, nil
}

// activity reports active accounts in place of logins, which are not counted.
func (f *Front) activity(c *call) (any, error) {
	var weeks []object
	for _, w := range f.Census.Totals(c.ctx).Weeks {
		weeks = append(weeks, object{
			"week": unixText(w.Start), "statuses": strconv.Itoa(w.Posts), "logins": strconv.Itoa(w.Active), "registrations": strconv.Itoa(w.SignUps),
		})
	}
	return weeks, nil
}

func (f *Front) searchPeers(c *call) (any, error) {
	const most = 10
	all, err := f.Moderation.PublishedPeers(c.ctx)
	prefix := strings.ToLower(strings.TrimSpace(c.param("q")))
	from, _ := slices.BinarySearch(all, prefix)
	to, _ := slices.BinarySearch(all, prefix+"\xff")
	return all[from:min(to, from+most)], err
}

func (f *Front) publishedBlocks(c *call) (any, error) {
	if c.authorize(&route{need: visitor}) != nil {
		c.who = social.Identity{} // like the other routes of the instance, it refuses no token
	}
	blocks, err := f.Moderation.PublishedBlocks(c.ctx, c.who)
	all := make([]object, len(blocks))
	for i, b := range blocks {
		all[i] = object{"domain": b.Domain, "digest": b.Digest, "severity": b.Action.Severity(), "comment": nullable(b.Comment)}
	}
	return all, err
}

func (c *call) icons(about community) []object {
	icons := []object{}
	for _, form := range []social.IconForm{social.IconTab, social.IconSmall, social.IconLarge} {
		if path := about.IconURL(form); path != "" {
			icons = append(icons, object{"src": c.base + path, "size": fmt.Sprintf("%[1]dx%[1]d", form.Side())})
		}
	}
	return icons
}
