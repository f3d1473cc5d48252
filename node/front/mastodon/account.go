package mastodon

import (
	"errors"
	"slices"
	"strings"
	"time"

	"grapevine/services/federation"
	pages "grapevine/services/platform/paging"
	"grapevine/services/platform/text"
	"grapevine/services/social"
	"grapevine/store"
)

// account is Mastodon's Account.
type account struct {
	ID             string         `json:"id"`
	Username       string         `json:"username"`
	Acct           string         `json:"acct"`
	DisplayName    string         `json:"display_name"`
	Locked         bool           `json:"locked"`
	Bot            bool           `json:"bot"`
	Group          bool           `json:"group"`
	Discoverable   bool           `json:"discoverable"`
	Indexable      bool           `json:"indexable"`
	HidesFollows   bool           `json:"hide_collections"`
	CreatedAt      time.Time      `json:"created_at"`
	Note           string         `json:"note"`
	URL            string         `json:"url"`
	URI            string         `json:"uri"`
	Avatar         string         `json:"avatar"`
	AvatarStatic   string         `json:"avatar_static"`
	Header         string         `json:"header"`
	HeaderStatic   string         `json:"header_static"`
	FollowersCount int            `json:"followers_count"`
	FollowingCount int            `json:"following_count"`
	StatusesCount  int            `json:"statuses_count"`
	LastStatusAt   *string        `json:"last_status_at"`
	Limited        bool           `json:"limited,omitzero"`
	Moved          *account       `json:"moved,omitempty"`
	Emojis         []customEmoji  `json:"emojis"`
	Roles          []accountRole  `json:"roles"`
	Fields         []profileField `json:"fields"`
}

// none stands for a list that Grapevine does not support. It is encoded as [].
type none []struct{}

type accountRole struct {
	ID    string `json:"id"`
	Name  string `json:"name"`
	Color string `json:"color"`
}

type profileField struct {
	Name       string     `json:"name"`
	Value      string     `json:"value"`
	VerifiedAt *time.Time `json:"verified_at"`
}

// roles maps staff roles to Mastodon's names and ids.
var roles = map[social.Role]accountRole{
	social.RoleModerator: {ID: "1", Name: "Moderator"},
	social.RoleAdmin:     {ID: "2", Name: "Admin"},
}

// account renders a user for a profile.
func (c *call) account(u social.User) (*account, error) {
	c.f.Federation.RefreshAccount(c.who, u)
	counts, err := c.countsOf([]social.User{u})
	if err != nil {
		return nil, err
	}
	a := c.renderAccount(person{u, counts[0]})
	if u.MovedTo == "" {
		return a, nil
	}
	found, err := c.people([]string{u.MovedTo})
	a.Moved = c.renderAccount(found[u.MovedTo])
	return a, unlessUnavailable(err)
}

// accounts renders users in order.
func (c *call) accounts(users []social.User) ([]*account, error) {
	counts, err := c.countsOf(users)
	if err != nil {
		return nil, err
	}
	all := make([]*account, len(users))
	for i, u := range users {
		all[i] = c.renderAccount(person{u, counts[i]})
	}
	return all, nil
}

// person is the data from which an account is rendered.
type person struct {
	user   social.User
	counts accountCounts
}

// people loads users by id, omitting those that do not exist. Ids may repeat.
func (c *call) people(ids []string) (map[string]person, error) {
	if len(ids) == 0 {
		return nil, nil
	}
	users, err := pages.ReachableUsers(c.ctx, slices.Compact(slices.Sorted(slices.Values(ids))), c.f.Users.GetMany)
	if err != nil {
		return nil, err
	}
	counts, err := c.countsOf(users)
	byID := make(map[string]person, len(users))
	for i, u := range users {
		byID[u.ID] = person{u, counts[i]}
	}
	return byID, err
}

// renderAccount returns nil for the zero person.
func (c *call) renderAccount(p person) *account {
	u, n := p.user, p.counts
	if u.ID == "" {
		return nil
	}
	address, avatar, header := c.profileURL(u.Username), c.pictureURL(u.Avatar, defaultAvatar), c.pictureURL(u.Header, defaultHeader)
	a := &account{
		ID: u.ID, Username: u.Username, Acct: u.Username, DisplayName: u.DisplayName, Locked: u.Locked,
		Bot: u.Bot, Discoverable: u.Discoverable(), Indexable: u.Indexable(), HidesFollows: u.PrivateFollows, Limited: u.Standing == social.Silenced,
		CreatedAt: u.CreatedAt, Note: c.html(nil).Content(u.Bio, u.BioHTML, entitiesIn(u.Bio, u.Origin)), URL: address, URI: c.uriOf(federation.UsersPath, u.ID, address),
		Avatar: avatar, AvatarStatic: avatar, Header: header, HeaderStatic: header,
		FollowersCount: n.relations.Followers, FollowingCount: n.relations.Following, StatusesCount: n.posts.Shown(),
	}
	if u.Origin != nil {
		a.Username, _, _ = strings.Cut(u.Username, "@")
		a.URL, a.URI, a.Acct, a.Group = u.Origin.URL, u.Origin.URI, text.UnicodeAddress(u.Username), u.Group
	}
	a.Emojis = c.accountEmojis(u)
	if u.ID == c.who.User {
		a.StatusesCount += n.posts.Followers
	}
	if !n.posts.Latest.IsZero() {
		a.LastStatusAt = new(n.posts.Latest.Format(time.DateOnly))
	}
	if role, ok := roles[u.Role]; ok {
		a.Roles = []accountRole{role}
	}
	if u.Fields != nil {
		for i, f := range *u.Fields {
			value := c.html(nil).Markup(u.FieldHTML(i), nil)
			if value == "" {
				value = c.html(nil).Inline(f.Value, entitiesIn(f.Value, u.Origin))
			}
			a.Fields = append(a.Fields, profileField{Name: f.Name, Value: value, VerifiedAt: u.VerifiedAt(f.Value)})
		}
	}
	return a
}

// pictureURL returns the absolute URL of an avatar or header, or that of the fallback if there is none.
func (c *call) pictureURL(picture, fallback string) string {
	switch {
	case social.MediaOf(picture) != "":
		return c.base + picture
	case strings.HasPrefix(picture, "https://"):
		return picture
	}
	return c.base + fallback
}

// unlessUnavailable drops an unavailability error, for data that is optional in a reply.
func unlessUnavailable(err error) error {
	if errors.Is(err, store.ErrUnavailable) {
		return nil
	}
	return err
}
