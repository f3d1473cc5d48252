package federation

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode"

	"grapevine/services/content/posts"
	"grapevine/services/federation/activitypub"
	"grapevine/services/social"
)

// Limits of a remote post. Those of texts are in bytes.
const (
	maxText, maxExcerpt, maxWarning = 24_000, 600, 2000
	maxLinks                        = 2500 // the URLs that are added to its text
	// maxEditAhead is how far in the future an edit may be dated. A later one would outrank all real ones.
	maxEditAhead = 24 * time.Hour
)

// translator turns the actors and posts of other servers into our accounts and posts. It reads and fetches nothing.
type translator struct{ *scope }

// translate sets the content of a post. quoteLinks are the URLs of the post that it quotes, if that is known.
func (c translator) translate(
	r *posts.RemotePost, o *activitypub.Object, author account, m mentions, quoteLinks []string,
) {
	if !o.Is("Page") && c.admit(o.URL) != nil { // it must not pass for one of our pages
		o.URL = ""
	}
	r.Origin, r.CreatedAt, r.Sensitive, r.QuotePolicy = originOf(o), o.Published, o.Sensitive, o.QuotePolicy(author.Followers)
	if len(o.MayReply) > 0 {
		r.ReplyPolicy = o.ReplyPolicy(author.Followers)
	}
	if o.Updated.After(o.Published) && o.Updated.Before(c.cfg.Now().Add(maxEditAhead)) {
		r.EditedAt = &o.Updated
	}
	r.Language, _ = social.ParseLanguage(o.Language)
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
	if o.Poll != nil && r.Poll == nil || o.IsCut {
		links = append(links, r.Origin.URL)
	}
	options := activitypub.TextOptions{Mention: m.textOf, Names: m.names(), Tags: o.Tags, Base: r.Origin.URL}
	if o.Quote.Of != "" {
		if options.HasQuote, options.QuoteLinks = true, append([]string{o.Quote.Of}, quoteLinks...); len(quoteLinks) == 0 {
			options.QuoteHost = activitypub.Host(o.Quote.Of)
		}
	}
	w := activitypub.Writer{Links: new(c.html(slices.Collect(maps.Values(m.byLink))))}
	r.QuoteLine = writePost(&w, o, options, links)
	if r.Text, r.HTML, r.Entities = w.Result(); o.IsNote() {
		r.ContentWarning = shorten(o.Warning(), maxWarning)
	}
}

// writePost writes a post with some further links, and returns the line that stands for its quote. Anything but a
// note is shown as its title, its summary or an excerpt, and a link.
func writePost(w *activitypub.Writer, o *activitypub.Object, options activitypub.TextOptions, links []string) (quoteLine string) {
	title, content, limit := activitypub.Line(o.Name), activitypub.Read(o.Content, options), maxText
	if !o.IsNote() {
		summary := activitypub.Read(o.Summary, options)
		switch s := summary.Text(); {
		case s == "" || s == title:
			limit = maxExcerpt
		case beginAlike(s, content.Text()): // NodeBB's excerpts have broken links
			limit = min(max(len(s), maxExcerpt), maxText)
		default:
			content = summary
		}
	}
	isTopic := o.IsNote() && o.InReplyTo != "" && content.Text() != "" // forums repeat its title in every reply
	if title != "" && !isTopic && !strings.HasPrefix(content.Text(), title) {
		w.Add(activitypub.Plain("h2", title), maxExcerpt)
	}
	w.Add(activitypub.Plain("p", whenAndWhere(o)), maxExcerpt)
	isWhole := w.Add(content, limit)
	if o.Is("Page") && o.URL != "" { // in a link aggregator, what the post is about
		links = append(links, o.URL)
	}
	page := []string{originOf(o).URL}
	if !isWhole || !o.IsNote() {
		links = append(links, page...)
	}
	if !w.AddLinks(links, maxLinks) {
		w.AddLinks(page, maxLinks)
	}
	w.AddHashtags(o.Tags)
	return content.QuoteLine
}

// beginAlike reports whether two texts have the same first letters.
func beginAlike(a, b string) bool {
	const compared = 24
	letters := func(s string) string {
		return activitypub.Truncate(strings.Join(strings.FieldsFunc(s, func(r rune) bool { return !unicode.IsLetter(r) }), ""), compared)
	}
	return letters(a) == letters(b)
}

// whenAndWhere returns the line with the beginning and the place of an event, or "".
func whenAndWhere(o *activitypub.Object) string {
	if o.Starts.IsZero() {
		return activitypub.Line(o.Place)
	}
	return strings.TrimSuffix(o.Starts.Format("2006-01-02 15:04 UTC, ")+activitypub.Line(o.Place), ", ")
}

// profileText returns a part of an actor's profile as a text of about limit bytes at most, and as markup.
func (c translator) profileText(o *activitypub.Object, source string, isField bool, limit int) (s, markup string) {
	w := activitypub.Writer{Links: new(c.html(nil))}
	w.Add(activitypub.Read(source, activitypub.TextOptions{Tags: o.Tags, Undeclared: true, Base: originOf(o).URL, Inline: isField}), limit)
	s, markup, _ = w.Result()
	return s, markup
}

// describe sets the bio and the profile fields of an account.
func (c translator) describe(u *social.User, o *activitypub.Object) {
	u.Bio, u.BioHTML = c.profileText(o, o.Summary, false, maxBio)
	var fields []social.ProfileField
	var markups []string
	for _, f := range o.Attachments {
		if f.Type == "PropertyValue" && f.Name != "" && len(fields) < maxFields {
			value, markup := c.profileText(o, f.Value, true, maxField)
			fields = append(fields, social.ProfileField{Name: activitypub.Truncate(activitypub.Line(f.Name), maxField), Value: activitypub.Line(value)})
			markups = append(markups, markup)
		}
	}
	if u.Fields = &fields; slices.ContainsFunc(markups, func(s string) bool { return s != "" }) {
		u.FieldsHTML = &markups
	}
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
