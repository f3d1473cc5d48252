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
	// maxMentions is the number of accounts beyond which only members are added to a post, up to maxRecipients.
	maxMentions, maxRecipients = 50, 200
	// mentionTimeout limits the fetching of all accounts that a post mentions.
	mentionTimeout = 3 * time.Second
)

// mentions are the accounts that a post mentions or is addressed to.
type mentions struct {
	ids    []string
	byLink map[string]social.User // by URI, by URL, and by nameKey
}

// nameKey identifies a name as a post writes it, in a link to the server of a URL.
func nameKey(name, url string) string { return strings.ToLower(name) + " " + activitypub.Host(url) }

// textOf returns the text for a link that is one of the mentions, and otherwise "".
func (m mentions) textOf(href, label string) string {
	if u := cmp.Or(m.byLink[href], m.byLink[nameKey(label, href)]); u.ID != "" {
		return "@" + u.Username
	}
	return ""
}

// names returns the ids of the accounts by their usernames.
func (m mentions) names() map[string]string {
	ids := map[string]string{}
	for _, u := range m.byLink {
		ids[u.Username] = u.ID
	}
	return ids
}

// mentionsOf finds the accounts in a post's tags and, unless it is for everyone, the members in its audience.
// An account that cannot be fetched in time is left out.
func (c remotePosts) mentionsOf(ctx context.Context, o *activitypub.Object, v social.Visibility) (mentions, error) {
	m := mentions{byLink: map[string]social.User{}}
	c = c.briefly(ctx, mentionTimeout)
	tags := slices.DeleteFunc(slices.Clone(o.Tags), func(t activitypub.Tag) bool { return t.Type != "Mention" })
	for _, uri := range slices.Concat(o.To, o.CC) {
		if !v.Open() && c.memberOf(uri) != "" {
			tags = append(tags, activitypub.Tag{Href: uri})
		}
	}
	asked := map[bool]int{} // for members, and for others
	for _, t := range tags {
		isMember := c.isMemberLink(t.Href)
		if len(m.ids) == maxRecipients || asked[isMember] == 2*maxRecipients || !isMember && (len(m.ids) >= maxMentions || asked[false] == 2*maxMentions) {
			continue
		}
		asked[isMember]++
		u, err := c.mentioned(ctx, t.Href)
		if skipped(err) != nil {
			return m, err
		}
		if err != nil {
			continue
		}
		m.add(c.uris, u, t)
	}
	return m, nil
}

// add adds the account that a tag names.
func (m *mentions) add(own uris, u social.User, t activitypub.Tag) {
	if !slices.Contains(m.ids, u.ID) {
		m.ids = append(m.ids, u.ID)
	}
	page := own.profileURL(u.Username)
	if u.Origin != nil {
		page = u.Origin.URL
	}
	m.byLink[t.Href], m.byLink[page] = u, u
	if name, _, _ := strings.Cut(strings.TrimPrefix(t.Name, "@"), "@"); name != "" {
		m.byLink[nameKey(t.Name, t.Href)], m.byLink[nameKey("@"+name, t.Href)] = u, u
	}
	delete(m.byLink, "")
}

// isMemberLink reports whether a URL has the form of a member's URI or page.
func (u uris) isMemberLink(uri string) bool {
	return u.memberOf(uri) != "" || strings.HasPrefix(uri, u.base+"/@")
}

// mentioned returns the member or the remote account with a URI.
func (c remotePosts) mentioned(ctx context.Context, uri string) (social.User, error) {
	if name, ok := strings.CutPrefix(uri, c.base+"/@"); ok || c.memberOf(uri) != "" {
		return c.users.Get(ctx, cmp.Or(c.memberOf(uri), "@"+name))
	}
	a, err := c.accounts.account(ctx, uri)
	return a.User, err
}
