package mastodon

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"grapevine/services/platform/text"
	"grapevine/services/social"
)

// status is Mastodon's Status.
type status struct {
	ID                 string         `json:"id"`
	CreatedAt          time.Time      `json:"created_at"`
	EditedAt           *time.Time     `json:"edited_at"`
	InReplyToID        *string        `json:"in_reply_to_id"`
	InReplyToAccountID *string        `json:"in_reply_to_account_id"`
	Sensitive          bool           `json:"sensitive"`
	SpoilerText        string         `json:"spoiler_text"`
	Visibility         string         `json:"visibility"`
	Language           *string        `json:"language"`
	URI                string         `json:"uri"`
	URL                string         `json:"url"`
	RepliesCount       int            `json:"replies_count"`
	ReblogsCount       int            `json:"reblogs_count"`
	FavouritesCount    int            `json:"favourites_count"`
	QuotesCount        int            `json:"quotes_count"`
	Favourited         bool           `json:"favourited"`
	Reblogged          bool           `json:"reblogged"`
	Bookmarked         bool           `json:"bookmarked"`
	Muted              bool           `json:"muted"`
	Filtered           []filterResult `json:"filtered"`
	Pinned             bool           `json:"pinned"`
	LocalOnly          bool           `json:"local_only,omitzero"`
	Content            string         `json:"content"`
	Text               *string        `json:"text,omitzero"` // only in the reply to a deletion
	Reblog             *status        `json:"reblog"`
	Application        *struct{}      `json:"application"`
	Account            *account       `json:"account"`
	MediaAttachments   []attachment   `json:"media_attachments"`
	Mentions           []mention      `json:"mentions"`
	Tags               []statusTag    `json:"tags"`
	Emojis             []customEmoji  `json:"emojis"`
	Card               *card          `json:"card"`
	Poll               *poll          `json:"poll"`
	Quote              *quote         `json:"quote"`
	QuoteApproval      quoteApproval  `json:"quote_approval"`

	author string
}

// each visits a status, which may be nil, and those inside it, in the order of their accounts in its JSON.
func (s *status) each(visit func(*status)) {
	if s == nil {
		return
	}
	s.Reblog.each(visit)
	if visit(s); s.Quote != nil {
		s.Quote.QuotedStatus.each(visit)
	}
}

type mention struct {
	ID       string `json:"id"`
	Username string `json:"username"`
	Acct     string `json:"acct"`
	URL      string `json:"url"`
}

type statusTag struct {
	Name string `json:"name"`
	URL  string `json:"url"`
}

type quote struct {
	State        string  `json:"state"`
	QuotedStatus *status `json:"quoted_status"`
}

// quoteApproval tells apps whether to offer quoting.
type quoteApproval struct {
	Automatic   []string `json:"automatic"`
	Manual      none     `json:"manual"`
	CurrentUser string   `json:"current_user"`
}

// private is Mastodon's name for social.Followers. The other visibilities have the same names.
const private = "private"

func visibilityName(v social.Visibility) string {
	if v == social.Followers {
		return private
	}
	return string(cmp.Or(v, social.Public))
}

func parseVisibility(param, name string) (social.Visibility, error) {
	for _, v := range []social.Visibility{social.Public, social.Unlisted, social.Followers, social.Direct} {
		if visibilityName(v) == name {
			return v, nil
		}
	}
	return "", social.InvalidField(param, "must be public, unlisted, private or direct")
}

// languageCode returns the code by which Mastodon knows the language of a BCP 47 tag. Only a few keep
// their region or script.
func languageCode(tag string) *string {
	switch tag {
	case "zh-CN", "zh-HK", "zh-TW", "nan-TW", "mn-Mong", "ms-Arab":
		return &tag
	case "yue":
		return new("zh-YUE")
	}
	code, _, _ := strings.Cut(tag, "-")
	return nullable(code)
}

// status renders a post, or returns NotFound if its author is gone.
func (c *call) status(p *social.Post) (*status, error) {
	all, err := c.statuses([]*social.Post{p})
	if err != nil {
		return nil, err
	}
	if len(all) == 0 {
		return nil, social.Errorf(social.NotFound, "there is no post %q", p.ID)
	}
	return all[0], nil
}

// statuses renders posts in order, and loads all their accounts at once. It omits nil posts and
// posts whose author is gone.
func (c *call) statuses(posts []*social.Post) ([]*status, error) {
	people, err := c.peopleIn(posts)
	if err != nil {
		return nil, err
	}
	all := make([]*status, 0, len(posts))
	for _, p := range posts {
		if s := c.renderStatus(p, people); s != nil {
			all = append(all, s)
		}
	}
	return all, nil
}

func (c *call) peopleIn(posts []*social.Post) (map[string]person, error) {
	ids := make([]string, 0, len(posts))
	for _, p := range posts {
		ids = appendPeople(ids, p)
	}
	return c.people(ids)
}

// appendPeople appends the ids of the accounts that rendering a post needs.
func appendPeople(ids []string, p *social.Post) []string {
	if p == nil {
		return ids
	}
	ids = append(ids, unnamed(p)...)
	return appendPeople(appendPeople(append(ids, p.Author), p.Reposted), p.Quoted)
}

func (c *call) renderStatus(p *social.Post, people map[string]person) *status {
	s := c.renderWithoutAccounts(p, people)
	s.each(func(s *status) { s.Account = c.renderAccount(people[s.author]) })
	return s
}

// renderWithoutAccounts must depend only on what encodeStatus compares.
func (c *call) renderWithoutAccounts(p *social.Post, people map[string]person) *status {
	if p == nil || people[p.Author].user.ID == "" {
		return nil
	}
	uri, url := c.locate(p, people[p.Author].user)
	s := &status{
		ID: p.ID, CreatedAt: p.CreatedAt, EditedAt: p.EditedAt, InReplyToID: nullable(p.ReplyTo), InReplyToAccountID: nullable(p.ReplyToAuthor),
		Sensitive: p.Sensitive || p.ContentWarning != "", SpoilerText: p.ContentWarning, Visibility: visibilityName(p.Visibility), Language: languageCode(p.Language),
		URI: uri, URL: url, LocalOnly: p.LocalOnly,
		Pinned: p.Pinned && p.Author == c.who.User, Content: c.html(people).Content(p.Text, p.HTML, p.Entities), author: p.Author,
		MediaAttachments: c.attachments(p.Media), Mentions: c.mentions(p, people), Poll: c.renderPoll(p), QuoteApproval: c.approvalOf(p),
	}
	s.Card = c.card(p.Card)
	s.Emojis = c.postEmojis(p.Origin, p.ContentWarning, p.Text, p.Poll)
	for _, name := range p.Tags {
		s.Tags = append(s.Tags, statusTag{Name: name, URL: c.tagURL(name)})
	}
	if n := p.Counts; n != nil {
		s.RepliesCount, s.ReblogsCount, s.FavouritesCount, s.QuotesCount = n.Replies, n.Reposts, n.Likes, n.Quotes
	}
	s.Filtered = filterResults(p.Filtered)
	if v := p.Viewer; v != nil {
		s.Favourited, s.Reblogged, s.Bookmarked, s.Muted = v.Liked, v.Reposted, v.Bookmarked, v.Muted
		// Counts are updated later by fan-out, but must not contradict what the viewer just did.
		s.FavouritesCount, s.ReblogsCount = max(s.FavouritesCount, recount(0, false, v.Liked)), max(s.ReblogsCount, recount(0, false, v.Reposted))
	}
	if quoted := c.renderWithoutAccounts(p.Quoted, people); quoted != nil {
		s.Quote = &quote{State: "accepted", QuotedStatus: quoted}
		if p.AwaitsQuoteApproval() {
			s.Quote = &quote{State: "pending"}
		}
		if p.Origin == nil || !slices.ContainsFunc(p.Entities, func(e social.Entity) bool { return e.URL == quoted.URL || e.URL == quoted.URI }) {
			s.Content += c.html(nil).QuoteLink(quoted.URL)
		}
	} else if p.MissingQuote != "" {
		s.Quote = &quote{State: string(p.MissingQuote)}
	}
	if p.RepostOf != "" {
		if s.Reblog = c.renderWithoutAccounts(p.Reposted, people); s.Reblog == nil {
			return nil
		}
		s.Favourited, s.Reblogged, s.Bookmarked, s.Muted = s.Reblog.Favourited, s.Reblog.Reblogged, s.Reblog.Bookmarked, s.Reblog.Muted
	}
	return s
}

// mentions returns the accounts that a post mentions, and its other recipients.
func (c *call) mentions(p *social.Post, people map[string]person) []mention {
	var all []mention
	add := func(id, name string) {
		if name != "" && !slices.ContainsFunc(all, func(m mention) bool { return m.ID == id }) {
			username, _, _ := strings.Cut(name, "@")
			all = append(all, mention{ID: id, Username: username, Acct: text.UnicodeAddress(name), URL: c.mentionURL(name, people[id].user)})
		}
	}
	for _, e := range p.Entities {
		add(e.User, e.Username)
	}
	for _, id := range unnamed(p) {
		add(id, people[id].user.Username)
	}
	return all
}

// unnamed returns the accounts of a post that its text need not mention, or whose pages are on other servers.
func unnamed(p *social.Post) []string {
	if p.Origin != nil || slices.ContainsFunc(p.Mentions, social.IsRemote) {
		return p.Mentions
	}
	return p.Recipients()
}

// nullable returns nil for "", which is encoded as null.
func nullable(s string) *string {
	if s == "" {
		return nil
	}
	return &s
}
