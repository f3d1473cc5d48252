package federation

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"grapevine/services/federation/activitypub"
	"grapevine/services/social"
)

const (
	maxMentions = 50
	// mentionTimeout limits the fetching of all accounts that a post mentions.
	mentionTimeout = 3 * time.Second
)

// mentions are the accounts that a post mentions or is addressed to.
type mentions struct {
	ids    []string
	byLink map[string]social.User // by URI, by URL, and by name as the post writes it
}

// mentionsOf finds the accounts in a post's tags and, unless it is for everyone, the members in its audience.
// An account that cannot be fetched in time is left out.
func (c community) mentionsOf(ctx context.Context, o *activitypub.Object, v social.Visibility) (mentions, error) {
	m := mentions{byLink: map[string]social.User{}}
	c = c.briefly(ctx, mentionTimeout)
	tags := slices.DeleteFunc(slices.Clone(o.Tags), func(t activitypub.Tag) bool { return t.Type != "Mention" })
	for _, uri := range slices.Concat(o.To, o.CC) {
		if !v.Open() && c.memberOf(uri) != "" {
			tags = append(tags, activitypub.Tag{Href: uri})
		}
	}
	for _, t := range tags {
		u, err := c.mentioned(ctx, t.Href)
		if skipped(err) != nil {
			return m, err
		}
		if err != nil || len(m.ids) == maxMentions {
			continue
		}
		if !slices.Contains(m.ids, u.ID) {
			m.ids = append(m.ids, u.ID)
		}
		page := c.profileURL(u.Username)
		if u.Origin != nil {
			page = u.Origin.URL
		}
		m.byLink[t.Href], m.byLink[page], m.byLink[strings.ToLower(t.Name)] = u, u, u
	}
	delete(m.byLink, "")
	return m, nil
}

// mentioned returns the member or the remote account with a URI.
func (c community) mentioned(ctx context.Context, uri string) (social.User, error) {
	if name, ok := strings.CutPrefix(uri, c.base+"/@"); ok || c.memberOf(uri) != "" {
		return c.users.Get(ctx, cmp.Or(c.memberOf(uri), "@"+name))
	}
	a, err := c.account(ctx, uri)
	return a.User, err
}
