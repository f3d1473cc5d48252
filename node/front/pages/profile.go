package pages

import (
	"cmp"
	"net/url"
	"slices"
	"strings"

	"grapevine/services/platform/text"
	"grapevine/services/social"
)

// tab is a selection of an account's posts.
type tab struct {
	hashtag string // with its #, for the tab of one
	suffix  string
	filter  social.PostFilter
}

var (
	// SelfReplies would also leave out a reply to a hidden post, and so tell that there is one.
	postsTab   = tab{filter: social.PostFilter{Replies: new(false)}}
	repliesTab = tab{suffix: "/with_replies"}
	mediaTab   = tab{suffix: "/media", filter: social.PostFilter{WithMedia: true, NoReposts: true}}
)

func tagTab(name, tag string) tab {
	return tab{"#" + name, "/tagged/" + url.PathEscape(tag), social.PostFilter{Tag: name, NoReposts: true}}
}

// withTag serves the tab of the hashtag in the path.
func withTag(serve func(tab, *visit) error) func(*visit) error {
	return func(v *visit) error {
		name, tag, err := v.tag()
		if err != nil {
			return err
		}
		return serve(tagTab(name, tag), v)
	}
}

func (v *visit) label(t tab) string {
	switch t {
	case postsTab:
		return v.T("Posts")
	case repliesTab:
		return v.T("Posts and replies")
	case mediaTab:
		return v.T("Media")
	}
	return t.hashtag
}

// title names the tab of an account.
func (v *visit) title(t tab, u social.User) string {
	if t == postsTab {
		return titleOf(u)
	}
	return titleOf(u) + ": " + v.label(t)
}

// account returns the account in the path, which may have this server's domain. An account of another
// server is never fetched for a visitor.
func (v *visit) account() (social.User, error) {
	name := v.values["name"]
	if site, err := url.Parse(v.base); err == nil {
		if local, ok := text.LocalName(name, site.Host, site.Hostname(), cmp.Or(v.f.Foreign.Known().HandleDomain, site.Host)); ok {
			name = local
		}
	}
	u, err := v.f.Users.Get(v.ctx, "@"+name)
	if social.KindOf(err) == social.Invalid {
		err = errNotFound
	}
	v.noIndex = !u.Indexable() || u.Standing == social.Silenced || u.Origin != nil
	return u, err
}

func (v *visit) describe(u social.User) string {
	return cmp.Or(excerpt(u.Bio, descriptionLength), v.T("Public posts by {name}", "name", "@"+u.Username))
}

type profile struct {
	User    social.User
	Person  *person
	Address string
	Follow  string // the path of the page for following from another server, if that is possible
	Header  string
	Bio     []piece
	Fields  []field
	Counts  *social.RelationCounts // nil if they are not known
	Posts   int                    // as the server of a remote account reports them
	Tabs    []link
	Pinned  []*post
	List    list
}

type field struct {
	Name, Value []piece
	IsVerified  bool
}

type link struct {
	Label, Path string
	IsCurrent   bool
}

func (t tab) page(v *visit) error {
	u, err := v.account()
	if err != nil {
		return err
	}
	asked, err := v.pageRequest()
	if err != nil {
		return err
	}
	found, err := v.byAuthor(u, t.filter, asked)
	if err != nil {
		return err
	}
	var pinned social.Page[*social.Post]
	if t == postsTab && asked.Cursor == "" {
		pinned, err = v.f.Posts.Pinned(v.ctx, visitor, u.ID, social.PostFilter{}, social.PageRequest{Limit: pageSize})
	}
	if err = cmp.Or(err, v.meet(slices.Concat(pinned.Items, found.Items)...)); err != nil {
		return err
	}
	content := profile{
		User: u, Person: v.person(u), Header: uploaded(u.Header), Bio: v.linked(u.Bio, u.Origin), Fields: v.fields(u), Tabs: v.tabs(u, t), Pinned: v.posts(pinned.Items),
	}
	host, federates := v.home()
	if content.Address = v.addressOf(u, host); federates {
		content.Follow = profilePath(u.Username) + followSuffix
	}
	if u.BioHTML != "" {
		content.Bio = v.marked(u.BioHTML, nil, u.Origin)
	}
	for _, p := range content.Pinned {
		p.IsPinned = true
	}
	path := profilePath(u.Username) + t.suffix
	p := page{Title: v.title(t, u), Description: v.describe(u), Image: avatarOf(u), Origin: u.Origin, Content: &content}
	if content.Counts = v.counts(u); u.Origin == nil {
		p.Feed = path + ".rss"
	} else {
		v.addReported(&content)
	}
	content.List, p.Path = v.list(path, asked, found)
	return v.show("profile", p)
}

func (v *visit) counts(u social.User) *social.RelationCounts {
	counts, err := v.f.Graph.Counts(v.ctx, u.ID)
	if err != nil {
		v.partial = true
		return nil
	}
	return &counts
}

// addReported adds the number of a remote account's posts. If its server hides its numbers, none are shown.
func (v *visit) addReported(p *profile) {
	totals, err := v.f.Posts.Totals(v.ctx, p.User.ID)
	p.Posts, v.partial = totals.Reported, v.partial || err != nil
	if p.Posts == 0 && p.Counts != nil && *p.Counts == (social.RelationCounts{}) {
		p.Counts = nil
	}
}

func (v *visit) fields(u social.User) (all []field) {
	if u.Fields == nil {
		return nil
	}
	for n, f := range *u.Fields {
		value := v.linked(f.Value, u.Origin)
		if markup := u.FieldHTML(n); markup != "" {
			value = v.marked(markup, nil, u.Origin)
		}
		for i := range value {
			if u.Origin == nil {
				value[i].Rel = strings.TrimSpace("me " + value[i].Rel) // with which other sites verify a link back to the profile
			}
		}
		all = append(all, field{v.withEmoji(f.Name, u.Origin), value, u.VerifiedAt(f.Value) != nil})
	}
	return all
}

// tabs returns the usual tabs, those of the account's featured hashtags, and the current one.
func (v *visit) tabs(u social.User, current tab) (links []link) {
	featured, err := v.f.Posts.FeaturedTags(v.ctx, visitor, u.ID)
	v.partial = v.partial || err != nil
	all := []tab{postsTab, repliesTab, mediaTab}
	for _, f := range featured {
		all = append(all, tagTab(f.Name, f.Tag))
	}
	if !slices.ContainsFunc(all, func(t tab) bool { return t.suffix == current.suffix }) {
		all = append(all, current)
	}
	for _, t := range all {
		links = append(links, link{v.label(t), profilePath(u.Username) + t.suffix, t.suffix == current.suffix})
	}
	return links
}

func (t tab) feed(v *visit) error {
	u, err := v.account()
	if err != nil {
		return err
	}
	if u.Origin != nil {
		return errNotFound
	}
	filter := t.filter
	filter.NoReposts = true
	found, err := v.byAuthor(u, filter, social.PageRequest{Limit: pageSize})
	if err != nil {
		return err
	}
	return v.sendFeed(v.title(t, u), v.describe(u), profilePath(u.Username)+t.suffix, found.Items)
}

func (v *visit) byAuthor(u social.User, filter social.PostFilter, asked social.PageRequest) (social.Page[*social.Post], error) {
	return firstWithPosts(asked, func(r social.PageRequest) (social.Page[*social.Post], error) {
		return v.f.Posts.ByAuthor(v.ctx, visitor, u.ID, filter, r)
	})
}
