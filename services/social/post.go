package social

import (
	"time"

	"golang.org/x/text/language"

	"grapevine/services/platform/text"
)

// Visibility says who may see a post.
type Visibility string

// The visibilities of a post.
const (
	Public    Visibility = "public"    // everybody
	Unlisted  Visibility = "unlisted"  // everybody, but left out of public timelines, search and trends
	Followers Visibility = "followers" // the author, the author's followers and the users in Post.To
	Direct    Visibility = "direct"    // the author and the users in Post.Mentions
)

// Open reports whether anyone may read a post with this visibility.
func (v Visibility) Open() bool { return v == Public || v == Unlisted }

// Narrower returns the less public of two visibilities. An empty one is ignored.
func (v Visibility) Narrower(other Visibility) Visibility {
	for _, narrow := range [...]Visibility{Direct, Followers, Unlisted} {
		if v == narrow || other == narrow {
			return narrow
		}
	}
	return Public
}

// Post is a text by a user, which may be empty if there are Media. If RepostOf is not empty, it is
// a repost. Counts, Viewer, Quoted and Reposted are set when a post is read, but not in the
// response to a write.
type Post struct {
	ID         string     `json:"id"`
	Author     string     `json:"author" doc:"The author's user ID."`
	Text       string     `json:"text"`
	Visibility Visibility `json:"visibility" enum:"public,unlisted,followers,direct"`
	CreatedAt  time.Time  `json:"created_at"`
	EditedAt   *time.Time `json:"edited_at,omitempty"`
	ImportedAt *time.Time `json:"imported_at,omitempty" doc:"When the post was imported; created_at is then the time given in the archive."`
	Mentions   []string   `json:"mentions,omitempty" doc:"The IDs of the mentioned users, and of those in to. For a direct post, the IDs of its recipients."`
	To         []string   `json:"to,omitempty" nullable:"false" doc:"For a followers-only post: the IDs of the accounts that can see it without following its author."`
	Tags       []string   `json:"tags,omitempty" doc:"The hashtags in the text, normalized and without #."`
	RepostOf   string     `json:"repost_of,omitempty" doc:"The ID of the reposted post; text is empty then."`
	Media      []Media    `json:"media,omitempty" nullable:"false" doc:"Images, or one video or audio file."`

	HTML string `json:"html,omitempty" doc:"For a post of another server: the text as sanitized HTML, with its formatting. Absent if that would add nothing. The link of a mention has the user's ID in data-user, and that of a hashtag has its name in data-tag."`
	// QuoteLine stands for the quote of a remote post while that cannot be shown. It ends with a URL. See LinkQuote.
	QuoteLine string `json:"-"`

	Card *Preview `json:"card,omitempty" doc:"A preview of the first link that is written with its scheme and leads to another site, unless the post has media or a quote. It is added shortly after the post or its edit, if the operator has enabled link-previews."`

	ContentWarning string `json:"content_warning,omitempty" doc:"Show this in place of the post until the reader expands it."`
	Sensitive      bool   `json:"sensitive,omitempty" doc:"Whether the author or a moderator marked the post as sensitive."`
	Pinned         bool   `json:"pinned,omitempty" doc:"Whether the post is pinned to the author's profile."`
	Language       string `json:"language,omitempty" doc:"The language that the author gave, as a BCP 47 tag such as en or pt-BR."`

	Data Data `json:"data,omitempty"`

	Origin    *Origin `json:"origin,omitempty" doc:"Set for a post of another server, but not for its reposts."`
	LocalOnly bool    `json:"local_only,omitempty" doc:"Whether only members can read the post. It is kept from other servers and from visitors."`
	// QuoteApproval is the URI with which another server has approved Quote, if any.
	QuoteApproval string `json:"-"`
	// Group is the URI of the group on another server in which the post, or its thread, was posted. It is not verified.
	Group string `json:"-"`
	// KeyHash stands for the Idempotency-Key with which the post was made, if any.
	KeyHash string `json:"-"`
	// AmendedAt is the time of the last change that is no edit here, but one for other servers.
	AmendedAt *time.Time `json:"-"`

	QuotePolicy  QuotePolicy  `json:"quote_policy,omitempty" enum:"followers,nobody" doc:"Who may quote this public or unlisted post, besides its author. Absent means everyone."`
	MissingQuote MissingQuote `json:"-"`
	ReplyPolicy  ReplyPolicy  `json:"reply_policy,omitempty" enum:"followers,mentioned" doc:"Who may reply, besides its author and the accounts that it mentions. Absent means everyone who sees it."`

	Entities      []Entity      `json:"entities,omitempty" nullable:"false" doc:"The mentions, hashtags and links in the text, in order and without overlaps. Offsets count code points, not bytes or UTF-16 units. An entity's text is [...text].slice(start, end).join('') in JavaScript, String(String.UnicodeScalarView(Array(text.unicodeScalars)[start..<end])) in Swift, text.substring(text.offsetByCodePoints(0, start), text.offsetByCodePoints(0, end)) in Java, string([]rune(text)[start:end]) in Go and text[start:end] in Python."`
	ReplyTo       string        `json:"reply_to,omitempty" doc:"The ID of the post that this is a reply to. Absent if you may not see that post, or if it was deleted."`
	ReplyToAuthor string        `json:"reply_to_author,omitempty" doc:"The user ID of the author of that post. Absent if reply_to is."`
	MissingParent bool          `json:"missing_parent,omitempty" doc:"Whether this post came from another server as a reply to one that could not be fetched. reply_to is absent then."`
	Poll          *Poll         `json:"poll,omitempty"`
	Quote         string        `json:"quote,omitempty" doc:"The ID of the post that this one quotes. Absent if you may not see that post, or if it was deleted."`
	Quoted        *Post         `json:"quoted,omitempty" doc:"The quoted post, without its counts, its poll, and the posts that it replies to or quotes."`
	Counts        *PostCounts   `json:"counts,omitempty" doc:"The same for every reader: counts include accounts that you block, and exclude suspended accounts and replies from silenced ones. They can lag briefly, or by a few seconds above 1,000. For a post of another server, they include the totals that it reports."`
	Viewer        *PostViewer   `json:"viewer,omitempty" doc:"Your interactions with the post."`
	Filtered      []FilterMatch `json:"filtered,omitempty" nullable:"false" doc:"Your filters that match the post. In a list that has a context, only those for that context."`
	Reposted      *Post         `json:"reposted,omitempty" doc:"The reposted post."`
}

// Entity is a mention, a hashtag or a link in the text of a post.
type Entity = text.Entity

// EntityType says which of these an Entity is.
type EntityType = text.Type

// The types of entities.
const (
	EntityMention = text.Mention
	EntityTag     = text.Tag
	EntityLink    = text.Link
)

// Recipients returns the ids of the accounts that may see a direct or followers-only post because it is
// addressed to them.
func (p Post) Recipients() []string {
	if p.Visibility == Direct {
		return p.Mentions
	}
	return p.To
}

// NewPost is the input for posting, and the body of POST /v1/posts. Key, when not empty, is the
// Idempotency-Key: posting again with the same key returns the first post.
type NewPost struct {
	Text       string     `json:"text,omitempty" maxLength:"60000" doc:"Up to 5000 characters as readers see them. A link counts as at most 23, and the domain of a mention is free. Optional if the post has media."`
	ReplyTo    string     `json:"reply_to,omitempty" maxLength:"26" doc:"The ID of the post that this is a reply to."`
	Visibility Visibility `json:"visibility,omitempty" enum:"public,unlisted,followers,direct" doc:"Defaults to your default visibility or, for a reply, to its parent's if that is narrower. An unlisted post can be read by anyone, but is left out of the public and hashtag timelines, search and trends."`
	Media      []string   `json:"media,omitempty" maxItems:"4" nullable:"false" doc:"Upload IDs from POST /v1/media: up to four images, or one video or audio file."`
	Key        string     `json:"-"`

	ContentWarning string   `json:"content_warning,omitempty" maxLength:"60000" doc:"A warning shown in place of the post until the reader expands it. Up to 500 characters, or as many as the text leaves of its 5000."`
	Sensitive      bool     `json:"sensitive,omitempty" doc:"Whether the post is hidden until the reader reveals it. If omitted, your default applies."`
	Poll           *NewPoll `json:"poll,omitempty"`
	Quote          string   `json:"quote,omitempty" maxLength:"26" doc:"The ID of a post to show below this one: a public post, an unlisted one if this post is not public, or your own followers-only post if this one is followers-only or direct. Its quote_policy must allow it."`
	To             []string `json:"to,omitzero" minItems:"1" maxItems:"20" nullable:"false" doc:"The recipients of a direct or followers-only post, each an ID, @name or @name@host. They never change. A followers-only post is for them and your followers. A direct post is only for them; if this is omitted, it is for the mentioned accounts and the participants of the direct post that it replies to."`
	ToMentions     bool     `json:"to_mentions,omitempty" doc:"Adds the accounts that the text mentions to the recipients of a direct or followers-only post."`
	Language       string   `json:"language,omitempty" maxLength:"35" doc:"The language of the text, as a BCP 47 tag such as en or pt-BR."`

	QuotePolicy QuotePolicy `json:"quote_policy,omitempty" enum:"public,followers,nobody" doc:"Who may quote the post, besides you. If omitted, your default applies. Others can never quote a followers-only or direct post."`
	ReplyPolicy ReplyPolicy `json:"reply_policy,omitempty" enum:"anyone,followers,mentioned" doc:"Who may reply. You and the accounts that you mention always can. If omitted, your default applies."`

	LocalOnly bool `json:"local_only,omitempty" doc:"Keeps the post from other servers and from visitors. Replies to such a post, and quotes of it, are always local-only."`

	Data Data `json:"data,omitempty"`

	// The node sets the remaining fields. They are not part of a request.

	// NotSensitive, NotLocalOnly and NoLanguage record the author's explicit choice, which overrides the
	// account's defaults.
	NotSensitive bool `json:"-"`
	NotLocalOnly bool `json:"-"`
	NoLanguage   bool `json:"-"`
	// Default is the account's default visibility; empty means Public. services/content/posts sets both defaults.
	Default          Visibility `json:"-"`
	DefaultLocalOnly bool       `json:"-"`
	// Host is the host at which the author reached the cluster, so that @name@host is a mention.
	Host string `json:"-"`
	// Names has the ids of the accounts that the text mentioned when the post was scheduled or held.
	Names map[string]string `json:"-"`
	// NarrowToQuote makes the post no more public than the post that it quotes, instead of rejecting it.
	NarrowToQuote bool `json:"-"`
	// AllowedMentions, unless nil, has the ids of all accounts that the text may mention. If it mentions
	// others, the error is an *UnexpectedMentionsError.
	AllowedMentions []string `json:"-"`
}

// UnexpectedMentionsError rejects a post that mentions accounts outside its AllowedMentions.
type UnexpectedMentionsError struct {
	Users []string // their ids
}

func (e *UnexpectedMentionsError) Error() string { return e.Unwrap().Error() }

// Unwrap makes the error Invalid.
func (e *UnexpectedMentionsError) Unwrap() error {
	return InvalidField("allowed_mentions", "lacks accounts that the text mentions; add them, or remove the mentions")
}

// PostingDefaults are the settings that an account's new posts get unless they have their own.
type PostingDefaults struct {
	Visibility Visibility `json:"visibility" enum:"public,unlisted,followers,direct"`
	Language   string     `json:"language" doc:"A BCP 47 tag such as en or pt-BR. Empty for none."`
	Sensitive  bool       `json:"sensitive"`

	QuotePolicy QuotePolicy `json:"quote_policy,omitempty" enum:"followers,nobody" doc:"Who may quote your posts. Absent means everyone."`
	ReplyPolicy ReplyPolicy `json:"reply_policy,omitempty" enum:"followers,mentioned" doc:"Who may reply to your posts. Absent means everyone."`
	LocalOnly   bool        `json:"local_only,omitempty" doc:"Keeps your posts from other servers and from visitors, except direct posts and replies to their accounts."`
}

// PostingDefaultsPatch changes the PostingDefaults that are not nil.
type PostingDefaultsPatch struct {
	Visibility *Visibility `json:"visibility,omitempty" enum:"public,unlisted,followers,direct"`
	Language   *string     `json:"language,omitempty" maxLength:"35" doc:"A BCP 47 tag such as en or pt-BR. Empty for none."`
	Sensitive  *bool       `json:"sensitive,omitempty"`

	QuotePolicy *QuotePolicy `json:"quote_policy,omitempty" enum:"public,followers,nobody"`
	ReplyPolicy *ReplyPolicy `json:"reply_policy,omitempty" enum:"anyone,followers,mentioned"`
	LocalOnly   *bool        `json:"local_only,omitempty"`
}

// Validate returns an Invalid error unless v is one of the visibilities.
func (v Visibility) Validate() error {
	if !v.Open() && v != Followers && v != Direct {
		return InvalidField("visibility", "must be public, unlisted, followers or direct")
	}
	return nil
}

// ParseLanguage returns a BCP 47 language tag in its standard spelling, or an Invalid error.
// The empty string stays empty.
func ParseLanguage(s string) (string, error) {
	if s == "" {
		return "", nil
	}
	tag, err := language.Raw.Parse(s)
	if err != nil || len(s) > MaxLanguage {
		return "", InvalidField("language", "must be a language code such as en or pt-BR")
	}
	return tag.String(), nil
}

// Texts returns all the text that the author wrote in a post.
func (p Post) Texts() []string { return p.appendAttached([]string{p.ContentWarning, p.Text}) }

// OtherTexts returns Texts without the text itself, nil if the post has no other.
func (p Post) OtherTexts() (texts []string) {
	if p.ContentWarning != "" {
		texts = append(texts, p.ContentWarning)
	}
	return p.appendAttached(texts)
}

// appendAttached appends the descriptions of the media and the options of the poll.
func (p Post) appendAttached(texts []string) []string {
	for _, m := range p.Media {
		texts = append(texts, m.Description)
	}
	if p.Poll != nil {
		for _, o := range p.Poll.Options {
			texts = append(texts, o.Text)
		}
	}
	return texts
}

// PostCounts counts the likes of a post, and the reposts, replies and quotes that anyone may read.
type PostCounts struct {
	Likes   int `json:"likes"`
	Reposts int `json:"reposts"`
	Replies int `json:"replies"`
	Quotes  int `json:"quotes,omitempty"`
}

// PostViewer describes the viewer's actions on a post.
type PostViewer struct {
	Liked      bool `json:"liked"`
	Reposted   bool `json:"reposted"`
	Bookmarked bool `json:"bookmarked,omitempty"`
	Muted      bool `json:"muted,omitempty" doc:"You have muted the thread of the post."`

	QuoteDenied bool `json:"quote_denied,omitempty" doc:"The post's quote_policy excludes you."`
	ReplyDenied bool `json:"reply_denied,omitempty" doc:"The post's reply_policy excludes you."`
	Hidden      bool `json:"hidden,omitempty" doc:"In a thread: you have hidden this reply from others."`
}

// PostPatch changes the fields of a post that are not nil.
type PostPatch struct {
	Text  *string
	Media *[]string // the ids of all the post's media after the change

	ContentWarning *string
	Sensitive      *bool
	Language       *string // none when empty

	QuotePolicy QuotePolicy // unchanged when empty

	Data *Data // replaces all of it; none when empty

	// Poll adds or replaces the poll, and keeps its end if EndsAt is zero. Votes are discarded if its
	// options or Multiple change. Without Poll or RemovePoll, the text and media of a poll with votes cannot change.
	Poll       *NewPoll
	RemovePoll bool

	Host string // as in NewPost
}

// PostVersion is a former or the current version of a post.
type PostVersion struct {
	Text string    `json:"text"`
	At   time.Time `json:"at" doc:"When this version was written."`
	HTML string    `json:"html,omitempty" doc:"As in a post."`

	ContentWarning string   `json:"content_warning,omitempty"`
	Sensitive      bool     `json:"sensitive,omitempty"`
	Poll           *NewPoll `json:"poll,omitempty"`
	// Media is nil if there are none. It is a pointer so that versions can be compared.
	Media *[]Media `json:"media,omitempty" nullable:"false" doc:"Those of the version's media that the post still has."`

	Data Data `json:"data,omitempty"`
}

// PostFilter selects posts of a list. The zero value of each field excludes nothing.
type PostFilter struct {
	Author  string // a user id or @name
	Tag     string
	Since   time.Time // made at this time or later
	Until   time.Time // made before this time
	Replies *bool     // only replies, or none
	Public  bool      // only public posts, without reposts
	Unmuted bool      // without posts of accounts, or with words, that the viewer mutes
	// Context says which of the viewer's filters apply. If it is empty, Unmuted implies InPublic or,
	// with Followed, InHome.
	Context FilterContext
	// WithMedia selects posts that have media of their own, and NoReposts leaves out reposts.
	WithMedia, NoReposts bool
	// A post must have all hashtags of AllTags and none of NoTags. They are folded, and separated by spaces.
	AllTags, NoTags string
	// Followed selects what belongs in the viewer's home timeline: posts of accounts that
	// the viewer follows, the viewer's own, and public posts with a hashtag that the viewer follows.
	Followed bool
	// Searchable leaves out unlisted posts, and the posts of accounts that have opted out of
	// search.
	Searchable bool
	// List is the id of the viewer's list whose timeline this is. Its RepliesPolicy applies.
	List string
	// SelfReplies leaves out replies, except those that continue the author's own thread. NoDirect
	// leaves out direct posts.
	SelfReplies, NoDirect bool
	// Local selects the posts of members, and Remote those of other servers.
	Local, Remote bool
	// Concise leaves out what Mastodon leaves out of the same timeline. services/DESIGN.md has the rules.
	Concise bool
}

// Thread is a post with its ancestors and replies. T is the type of a post. Ancestors begin with
// the most distant. Each descendant comes after its parent, unless that is hidden; the replies to one post are in creation
// order.
type Thread[T any] struct {
	Ancestors   []T    `json:"ancestors"`
	Post        T      `json:"post"`
	Descendants []T    `json:"items"`
	Next        string `json:"next,omitempty" doc:"The cursor for more replies."`
	// Partial is set by the API.
	Partial bool `json:"partial,omitempty" doc:"Some data could not be reached, so items or their counts may be missing. Read the page again later."`
}

// MaxTextBytes limits the text and the content warning of a post together, as they are encoded in JSON.
const MaxTextBytes = 60_000

// Limits of a post. MaxText and MaxWarning are in characters, with a link counted as at most 23.
// A content warning may also use what the text leaves of MaxText.
const (
	MaxEdits    = 1000          // of a post
	MaxCount    = 100_000       // rows that are read for a count or a list that has no index
	MaxText     = 5000          // the text
	MaxWarning  = 500           // the content warning
	MaxPins     = 5             // of an account
	MaxMentions = text.MaxNames // accounts that a post mentions or is addressed to
	MaxKey      = 128           // bytes of an Idempotency-Key
	MaxLanguage = 35            // bytes
)

// UpdatedAt returns when a post was last edited or amended, or the zero time.
func (p *Post) UpdatedAt() (at time.Time) {
	for _, change := range []*time.Time{p.EditedAt, p.AmendedAt} {
		if change != nil && change.After(at) {
			at = *change
		}
	}
	return at
}

// NextUpdate returns the time for a change of a post. It follows that of the last one even if clocks differ,
// because other servers would ignore the change otherwise.
func (p *Post) NextUpdate(now time.Time) time.Time {
	return time.UnixMilli(max(now.UnixMilli(), p.UpdatedAt().UnixMilli()+1)).UTC()
}

// IsPublic reports whether a post may be listed for anybody, also without an account.
func (p *Post) IsPublic() bool { return p.Visibility == Public && !p.LocalOnly }
