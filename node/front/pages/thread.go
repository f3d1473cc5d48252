package pages

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"grapevine/services/social"
)

// Limits of a thread's page. Links lead to the rest.
const (
	maxAncestors = 20
	maxReplies   = 40
	maxIndent    = 3
	maxVersions  = 20
)

type thread struct {
	Earlier   string // the path of the post above the first ancestor, if any
	Ancestors []*post
	Post      *post
	Reply     string // the path of the page for replying from another server, if that is possible
	Replies   []*post
	More      string // the path of the next page of replies, if any
}

// threadPage ignores the name in the path, which may be outdated, and leads to the post's own path.
func threadPage(v *visit) error {
	offset := v.Request.URL.Query().Get("offset")
	if n, err := strconv.Atoi(cmp.Or(offset, "0")); err != nil || n < 0 {
		return social.InvalidField("offset", "must be a number of replies; remove it to see the first ones")
	}
	// This order's cursor is a count of visible replies, and so reveals no hidden one.
	t, err := v.f.Posts.Thread(v.ctx, visitor, v.values["id"], social.PageRequest{Cursor: offset, Limit: maxReplies, AuthorFirst: true})
	if err != nil {
		return err
	}
	above := t.Ancestors[max(0, len(t.Ancestors)-maxAncestors):]
	if err := v.meet(slices.Concat(above, []*social.Post{t.Post}, t.Descendants)...); err != nil {
		return err
	}
	focus := v.post(t.Post)
	if focus == nil {
		return errNotFound
	}
	if focus.Path != postPath(v.values["name"], v.values["id"]) {
		return v.redirect(focus.Path)
	}
	focus.IsFocus, focus.Answering = true, nil
	content := thread{Ancestors: v.posts(above), Post: focus, Replies: v.posts(t.Descendants)}
	for _, p := range content.Ancestors {
		p.Answering, p.IsAncestor = nil, true
	}
	if len(above) < len(t.Ancestors) && len(content.Ancestors) > 0 {
		content.Earlier = content.Ancestors[0].Path
	}
	if _, federates := v.home(); federates {
		content.Reply = focus.Path + replySuffix
	}
	indent(focus, content.Replies)
	if t.Next != "" {
		content.More = focus.Path + "?offset=" + t.Next
	}
	p := v.pageOf(focus, content)
	p.HasEmbed = focus.Origin == nil
	return v.show("thread", p)
}

// indent sets the depth of replies. One whose parent is on an earlier page says whom it answers.
func indent(focus *post, replies []*post) {
	below := map[string]int{focus.ID: 0}
	for _, p := range replies {
		depth, hasParent := below[p.ReplyTo]
		if p.Depth, below[p.ID] = min(depth, maxIndent), depth+1; hasParent {
			p.Answering = nil
		}
	}
}

// pageOf returns the page of a post.
func (v *visit) pageOf(p *post, content any) page {
	author := v.people[p.Author]
	v.noIndex = v.noIndex || p.Visibility == social.Unlisted || p.Origin != nil
	return page{
		Title: titleOf(author) + ": " + v.gist(p.Post, titleLength), Headline: titleOf(author), Description: v.gist(p.Post, descriptionLength), Path: p.Path,
		Image: cmp.Or(pictureOf(p.Post), avatarOf(author)), Published: p.CreatedAt, Origin: p.Origin, Content: content,
	}
}

type history struct {
	Post     *post
	Versions []*post // newest first
	HasOlder bool
}

func historyPage(v *visit) error {
	current, err := v.f.Posts.View(v.ctx, visitor, v.values["id"])
	if err != nil {
		return err
	}
	current = cmp.Or(current.Reposted, current)
	versions, err := v.f.Posts.History(v.ctx, visitor, current.ID, social.PageRequest{Limit: maxVersions})
	if err = cmp.Or(err, v.meet(current)); err != nil {
		return err
	}
	content := history{Post: v.post(current), HasOlder: versions.Next != ""}
	if content.Post == nil {
		return errNotFound
	}
	for _, version := range versions.Items {
		// A warning that was added later covers the earlier versions too.
		p := &social.Post{
			ID: current.ID, Author: current.Author, Origin: current.Origin, CreatedAt: version.At, Text: version.Text, HTML: version.HTML, Poll: version.Poll.Poll(),
			ContentWarning: cmp.Or(version.ContentWarning, current.ContentWarning), Sensitive: version.Sensitive || current.Sensitive,
		}
		if version.Media != nil {
			p.Media = *version.Media
		}
		shown := v.post(p)
		shown.IsVersion = true
		if shown.Results != nil {
			shown.Results.IsHidden, shown.Results.EndsAt = true, time.Time{}
		}
		content.Versions = append(content.Versions, shown)
	}
	v.noIndex = true // what the author has corrected must not turn up in searches
	p := v.pageOf(content.Post, content)
	p.Title, p.Path = v.T("Edit history")+" · "+p.Title, p.Path+"/history"
	return v.show("history", p)
}
