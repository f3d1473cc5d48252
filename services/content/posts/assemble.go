package posts

import (
	"slices"

	"grapevine/services/platform/text"
	"grapevine/services/social"
)

// additions are the comparable parts of a shown post that are not in its view.
type additions struct {
	counts                 social.PostCounts
	marks                  social.PostViewer
	hasCounts, hasMarks    bool
	noQuote, sensitive     bool
	replyTo, replyToAuthor string
	reposted, quoted       *social.Post
}

// shownPost is a post as some viewers see it.
type shownPost struct {
	additions
	entities []text.Entity // without the link that stands for a quote
	post     social.Post
}

// assemble returns the post as its viewer sees it, given the names of the mentioned users. counts and
// marks may be nil.
func (s resolved) assemble(names map[string]string, counts *counted, marks *social.PostViewer) *social.Post {
	var a additions
	if repost := s.view; s.original != nil {
		s.view, s.original = s.original, nil
		a.reposted = s.assemble(names, counts, marks)
		return repost.show(a, repost.post.Entities, nil, s.filtered)
	}
	entities := s.post.Entities
	if slices.ContainsFunc(entities, func(e text.Entity) bool { return e.Type == text.Mention }) {
		entities = currentEntities(s.post, names)
	}
	if s.parent != nil {
		a.replyTo, a.replyToAuthor = s.parent.post.ID, s.parent.post.Author
	}
	if a.noQuote, a.sensitive = s.noQuote, s.sensitive; s.quoted != nil {
		a.quoted = resolved{view: s.quoted, sensitive: s.quotedSensitive}.assemble(names, nil, nil)
	}
	if a.hasCounts = counts != nil; a.hasCounts {
		a.counts = counts.PostCounts.PostCounts
	}
	if a.hasMarks = marks != nil; a.hasMarks {
		a.marks = *marks
		a.marks.Muted, a.marks.Hidden, a.marks.Reposted = s.muted, s.hidden, marks.Reposted || s.reposted
	}
	return s.show(a, entities, s.poll, s.filtered)
}

// show returns the post with the parts that depend on the viewer or on other rows. If they are the same
// as last time, it usually returns the same pointer, by which the APIs find the post's JSON.
func (v *view) show(a additions, entities []text.Entity, poll *social.Poll, filtered []social.FilterMatch) *social.Post {
	shared, kept := poll == nil && filtered == nil, &v.last
	if !a.hasCounts && a.reposted == nil {
		kept = &v.lastQuoted
	}
	if last := kept.Load(); shared && last != nil && last.additions == a && slices.Equal(last.entities, entities) {
		return &last.post
	}
	shown := &shownPost{a, entities, v.post}
	p := &shown.post
	p.ReplyTo, p.ReplyToAuthor, p.Reposted, p.Quote, p.Quoted = a.replyTo, a.replyToAuthor, a.reposted, "", a.quoted
	p.Entities, p.Poll, p.Filtered, p.Sensitive = entities, poll, filtered, p.Sensitive || a.sensitive
	if a.quoted != nil {
		p.Quote = a.quoted.ID
	} else {
		p.LinkQuote()
	}
	if a.noQuote {
		p.MissingQuote = social.QuoteDeleted
	}
	if a.hasCounts {
		p.Counts = &shown.counts
	}
	if a.hasMarks {
		p.Viewer = &shown.marks
	}
	if shared && textBytes(a.reposted)+textBytes(a.quoted) <= viewBytes { // as much as view.size allows for
		kept.Store(shown)
	}
	return p
}

// textBytes returns the size of the texts and data of a post, which may be nil, and of the post that it quotes.
func textBytes(p *social.Post) (size int) {
	for ; p != nil; p = p.Quoted {
		for _, t := range p.Texts() {
			size += len(t)
		}
		size += len(p.HTML) + len(p.Data)
	}
	return size
}
