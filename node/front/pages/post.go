package pages

import (
	"cmp"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/clipperhouse/uax29/v3/graphemes"

	"grapevine/services/social"
)

// person is an account as pages show it.
type person struct {
	Name     []piece
	Username string
	Link     string // its page here, or on its own server
	IsRemote bool
	Avatar   string // empty unless it was uploaded here
	Initial  string
	Hue      int // of the initial's background, as in the console
}

func nameOf(u social.User) string { return cmp.Or(u.DisplayName, u.Username) }

// titleOf names an account in titles.
func titleOf(u social.User) string { return nameOf(u) + " (@" + u.Username + ")" }

// uploaded returns the path of a profile's image, and "" for an image on another site.
func uploaded(picture string) string {
	if social.MediaOf(picture) == "" {
		return ""
	}
	return picture
}

// avatarOf returns an account's image for previews, or nil.
func avatarOf(u social.User) *image {
	if uploaded(u.Avatar) == "" {
		return nil
	}
	return &image{Path: u.Avatar}
}

func (v *visit) person(u social.User) *person {
	p := &person{Name: v.withEmoji(nameOf(u), u.Origin), Username: u.Username, Link: profilePath(u.Username), Avatar: uploaded(u.Avatar)}
	if u.Origin != nil {
		p.Link, p.IsRemote = u.Origin.URL, true
	}
	p.Initial = strings.ToUpper(graphemes.FromString(nameOf(u)).First())
	for _, c := range u.ID {
		p.Hue = (p.Hue*31 + int(c)) % 8
	}
	return p
}

// meet loads the accounts that showing posts needs.
func (v *visit) meet(posts ...*social.Post) error {
	ids := map[string]bool{}
	var add func(p *social.Post)
	add = func(p *social.Post) {
		if p != nil {
			ids[p.Author], ids[cmp.Or(p.ReplyToAuthor, p.Author)] = true, true
			for _, e := range p.Entities {
				if social.IsRemote(e.User) {
					ids[e.User] = true
				}
			}
			add(p.Reposted)
			add(p.Quoted)
		}
	}
	for _, p := range posts {
		add(p)
	}
	users, err := v.f.Users.GetMany(v.ctx, slices.Collect(maps.Keys(ids)))
	v.people = make(map[string]social.User, len(users))
	for _, u := range users {
		v.people[u.ID] = u
	}
	return err
}

// author returns the author of a post that is about to be shown, and false if the account is gone.
// Search engines cannot be told to skip a part of a page, so one author who opted out keeps all of
// it out of their index.
func (v *visit) author(p *social.Post) (social.User, bool) {
	u, ok := v.people[p.Author]
	v.noIndex = v.noIndex || ok && !u.Indexable()
	return u, ok
}

// post is a post as pages show it.
type post struct {
	*social.Post
	By         *person
	Path       string  // of its page here
	Warning    []piece // covers everything below until the reader opens it
	Body       []piece
	Results    *results
	Quoting    *post
	RepostedBy *person
	Answering  *person // the author of its parent, unless that is shown above it
	Depth      int     // of its indentation
	IsFocus    bool
	IsAncestor bool
	IsPinned   bool
	IsVersion  bool // in an edit history
}

// Link returns the URL of a remote post's original, or else base followed by the path of its page.
func (p *post) Link(base string) string {
	if p.Origin != nil {
		return p.Origin.URL
	}
	return base + p.Path
}

// IsVeiled reports whether the post's media need a cover of their own, as they have no warning above them.
func (p *post) IsVeiled() bool { return p.Sensitive && p.ContentWarning == "" }

// post returns nil if there is nothing to show. Call meet first.
func (v *visit) post(p *social.Post) *post {
	if p == nil {
		return nil
	}
	author, ok := v.author(p)
	if !ok {
		return nil
	}
	if p.RepostOf != "" {
		original := v.post(p.Reposted)
		if original != nil {
			original.RepostedBy = v.person(author)
		}
		return original
	}
	shown := &post{
		Post: p, By: v.person(author), Path: postPath(author.Username, p.ID), Warning: v.withEmoji(p.ContentWarning, p.Origin),
		Body: v.pieces(p.Text, p.Entities, p.Origin), Results: v.results(p.Poll, p.Origin), Quoting: v.post(p.Quoted),
	}
	if p.HTML != "" {
		shown.Body = v.marked(p.HTML, p.Entities, p.Origin)
	}
	if parent, ok := v.people[p.ReplyToAuthor]; ok {
		shown.Answering = v.person(parent)
	}
	return shown
}

func (v *visit) posts(posts []*social.Post) (all []*post) {
	for _, p := range posts {
		if shown := v.post(p); shown != nil {
			all = append(all, shown)
		}
	}
	return all
}

// results is a poll as pages show it.
type results struct {
	Options          []option
	Voters           int
	EndsAt           time.Time
	Closed, IsHidden bool
}

// HasEnd is false for a poll of another server that never ends, which is stored with the year 9999.
func (r *results) HasEnd() bool { return r.EndsAt.Year() < 9999 }

type option struct {
	Text    []piece
	Percent int
	Leads   bool
}

func (v *visit) results(p *social.Poll, from *social.Origin) *results {
	if p == nil {
		return nil
	}
	r, voters := &results{Voters: p.Voters, EndsAt: p.EndsAt, Closed: p.Closed, IsHidden: p.HideTotals && !p.Closed}, max(p.Voters, 1)
	most := 1
	for _, o := range p.Options {
		most = max(most, o.Votes)
	}
	for _, o := range p.Options {
		r.Options = append(r.Options, option{v.withEmoji(o.Text, from), (100*o.Votes + voters/2) / voters, !r.IsHidden && o.Votes == most})
	}
	return r
}

// attachment is a file of a post.
type attachment struct {
	social.Media
	Kind string // image, video or audio; "" if it cannot be shown
}

// Source returns the host at which the file of another server is opened.
func (a attachment) Source() string { return hostOf(a.RemoteURL) }

// hostOf returns the host of a URL, for a link that says where it goes.
func hostOf(link string) string {
	u, err := url.Parse(link)
	if err != nil {
		return link
	}
	return u.Host
}

// IsGIF reports whether the file may be animated, which its preview is not.
func (a attachment) IsGIF() bool { return a.Type == "image/gif" }

// IsLoop reports whether the file is a short video without sound, which other servers make of a GIF.
func (a attachment) IsLoop() bool { return a.Kind == "video" && a.Silent && a.Duration <= 60 }

// OneLine returns the description without line breaks.
func (a attachment) OneLine() string { return excerpt(a.Description, social.MaxDescription) }

// Attachments returns the post's media.
func (p *post) Attachments() []attachment {
	all := make([]attachment, len(p.Media))
	for i, m := range p.Media {
		kind, _, _ := strings.Cut(m.Type, "/")
		if m.Unavailable {
			kind = ""
		}
		all[i] = attachment{m, kind}
	}
	return all
}

// gist describes a post where a warning cannot be opened: in titles and previews.
func (v *visit) gist(p *social.Post, most int) string {
	switch {
	case p.ContentWarning != "":
		return v.T("Content warning: {warning}", "warning", excerpt(p.ContentWarning, most))
	case strings.TrimSpace(p.Text) != "" || len(p.Media) == 0:
		return excerpt(p.Text, most)
	case p.Sensitive:
		return v.T("Sensitive content")
	}
	return cmp.Or(excerpt(p.Media[0].Description, most), v.Plural(len(p.Media), "{count} attachment", "{count} attachments"))
}

// pictureOf returns a post's image for previews, or nil.
func pictureOf(p *social.Post) *image {
	if p.ContentWarning != "" || p.Sensitive || len(p.Media) == 0 || p.Media[0].PreviewURL == "" {
		return nil
	}
	return &image{p.Media[0].PreviewURL, p.Media[0].Description, true}
}
