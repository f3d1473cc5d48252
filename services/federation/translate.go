package federation

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/text"
	"grapevine/services/posts"
	"grapevine/services/social"
)

// Limits of a remote post. Those of texts are in bytes.
const (
	maxText, maxExcerpt, maxWarning = 24_000, 600, 2000
	// maxEditAhead is how far in the future an edit may be dated. A later one would outrank all real ones.
	maxEditAhead = 24 * time.Hour
)

// translate sets the content of a post.
func (c community) translate(r *posts.RemotePost, o *activitypub.Object, author account, m mentions) {
	if !o.Is("Page") && c.admit(o.URL) != nil { // it must not pass for one of our pages
		o.URL = ""
	}
	r.Origin, r.CreatedAt, r.Sensitive, r.QuotePolicy = originOf(o), o.Published, o.Sensitive, o.QuotePolicy(author.Followers)
	if o.Updated.After(o.Published) && o.Updated.Before(c.cfg.Now().Add(maxEditAhead)) {
		r.EditedAt = &o.Updated
	}
	r.Language, _ = social.ParseLanguage(o.Language)
	r.Names = map[string]string{}
	for _, u := range m.byLink {
		r.Names[strings.ToLower(u.Username)] = u.ID
	}
	var links []string
	if r.Files, links = filesOf(o, author.ID); c.ruleFor(author).RejectMedia {
		if len(r.Files) > 0 {
			links = append(links, r.Origin.URL)
		}
		r.Files = nil
	} else {
		r.Origin.Emoji, r.Emoji = emojiOf(author.ID, o)
	}
	r.Poll = pollOf(o.Poll, c.cfg.Now())
	content := activitypub.Text(o.Content, activitypub.TextOptions{HasQuote: r.Quote != "", Mention: func(href, label string) string {
		if u := cmp.Or(m.byLink[href], m.byLink[strings.ToLower(label)]); u.ID != "" {
			return "@" + u.Username
		}
		return ""
	}})
	if o.Poll != nil && r.Poll == nil || o.MayBeCut() {
		links = append(links, r.Origin.URL)
	}
	if r.Quote == "" && o.Quote.Of != "" && !strings.Contains(o.Content, "quote-inline") {
		links = append(links, o.Quote.Of)
	}
	r.Text, r.ContentWarning = textOf(o, content, links)
}

// textOf returns the text and the warning of a post, given its content and links to add. Anything but a
// note is shown as its title, an excerpt and a link.
func textOf(o *activitypub.Object, content string, links []string) (s, warning string) {
	title, summary, page := shorten(activitypub.Line(o.Name), maxExcerpt), plain(o.Summary, maxWarning), originOf(o).URL
	if summary == title {
		summary = ""
	}
	if o.Is("Page") && o.URL != "" { // in a link aggregator, what the post is about
		links = append(links, o.URL)
	}
	if !o.IsNote() || len(content) > maxText {
		links = append(links, page)
	}
	if o.IsNote() {
		warning = shorten(o.Warning(), maxWarning)
	} else {
		content = shorten(cmp.Or(summary, content), maxExcerpt)
	}
	if strings.HasPrefix(content, title) {
		title = ""
	}
	s = paragraphs(title, whenAndWhere(o), shorten(content, maxText))
	var missing []string
	for _, link := range links {
		if !strings.Contains(s, link) && !slices.Contains(missing, link) {
			missing = append(missing, link)
		}
	}
	return paragraphs(s, strings.Join(missing, "\n"), missingHashtags(s, o.Tags)), warning
}

// whenAndWhere returns the line with the beginning and the place of an event, or "".
func whenAndWhere(o *activitypub.Object) string {
	if o.Starts.IsZero() {
		return activitypub.Line(o.Place)
	}
	return strings.TrimSuffix(o.Starts.Format("2006-01-02 15:04 UTC, ")+activitypub.Line(o.Place), ", ")
}

// plain converts HTML to a text of at most limit bytes.
func plain(html string, limit int) string {
	return shorten(activitypub.Text(html, activitypub.TextOptions{}), limit)
}

// shorten returns at most limit bytes of a text. It cuts between words if it can, and never within a link,
// which would then lead elsewhere.
func shorten(s string, limit int) string {
	if len(s) <= limit {
		return s
	}
	s = activitypub.Truncate(s, limit-len(" …"))
	if i := strings.LastIndexAny(s, " \n") + 1; i > limit*3/4 || strings.Contains(s[i:], "://") {
		s = s[:i]
	}
	return strings.TrimSpace(strings.TrimSpace(s) + " …")
}

func paragraphs(all ...string) string {
	return strings.Join(slices.DeleteFunc(all, func(s string) bool { return s == "" }), "\n\n")
}

// missingHashtags returns the hashtags that a post lists, but does not have in its text.
func missingHashtags(s string, tags []activitypub.Tag) string {
	has, missing := text.Tags(s), []string{}
	for _, t := range tags {
		if tag := text.FoldTag(t.Name); t.Type == "Hashtag" && tag != "" && !slices.Contains(has, tag) && len(has) < text.MaxTags {
			has, missing = append(has, tag), append(missing, "#"+strings.TrimLeft(t.Name, "#＃﹟"))
		}
	}
	return strings.Join(missing, " ")
}

// pollOf translates a poll. It returns nil if there is none, or if it has more options than polls here can have.
func pollOf(q *activitypub.Poll, now time.Time) *social.Poll {
	if q == nil || len(q.Options) > social.MaxOptions {
		return nil
	}
	p := &social.Poll{Multiple: q.Multiple, EndsAt: cmp.Or(q.Ends, time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC)), Voters: q.Voters}
	if q.Closed {
		p.EndsAt = earliest(p.EndsAt, now.UTC())
	}
	sum := 0
	for _, option := range q.Options {
		p.Options, sum = append(p.Options, social.PollOption{Text: option.Name, Votes: option.Votes}), sum+option.Votes
	}
	if p.Voters == 0 || !p.Multiple {
		p.Voters = sum
	}
	return p
}
