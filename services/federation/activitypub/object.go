// Package activitypub reads and signs what ActivityPub servers exchange. It does no I/O, and treats all
// input as hostile: every text and list that it returns is bounded, if only by the size of a document.
//
// Documents are read as plain JSON, with the names that Mastodon uses. Contexts are never fetched.
package activitypub

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"grapevine/services/social"
)

// Names that the protocol defines.
const (
	MediaType = "application/activity+json"
	Context   = "https://www.w3.org/ns/activitystreams"
	Public    = Context + "#Public" // the audience that stands for everyone
)

// MaxDocument is the maximum size of a document, in bytes.
const MaxDocument = 1 << 20

// Object is any ActivityStreams object, reduced to what Grapevine uses. A reference to an object has only
// its ID. All URLs are absolute https URLs. Its JSON form is stored in jobs, and is not ActivityStreams.
type Object struct {
	ID   string `json:"id,omitempty"`
	Type string `json:"type,omitempty"`

	// Of activities.
	Actor      string   `json:"actor,omitempty"`
	Object     *Object  `json:"object,omitempty"`
	Instrument *Object  `json:"instrument,omitempty"`
	Target     string   `json:"target,omitempty"`
	Result     string   `json:"result,omitempty"`
	Flagged    []string `json:"flagged,omitempty"`     // all objects of a Flag
	SignerKeys string   `json:"signer_keys,omitempty"` // a digest of the keys that its actor had when it arrived
	Sync       Sync     `json:"sync,omitzero"`         // from the request, not from the document
	// Original is what Forwardable returns for the activity, if it may have to be passed on.
	Original json.RawMessage `json:"original,omitempty"`

	// Of activities, posts and actors. Content is HTML, and so is Summary except in a note.
	To          []string     `json:"to,omitempty"`
	CC          []string     `json:"cc,omitempty"`
	Published   time.Time    `json:"published,omitzero"`
	Updated     time.Time    `json:"updated,omitzero"`
	Name        string       `json:"name,omitempty"`
	Summary     string       `json:"summary,omitempty"`
	URL         string       `json:"url,omitempty"`
	Tags        []Tag        `json:"tags,omitempty"`
	Attachments []Attachment `json:"attachments,omitempty"`
	Icon        Attachment   `json:"icon,omitzero"`
	Image       Attachment   `json:"image,omitzero"`

	// Of posts.
	Author    string   `json:"author,omitempty"`
	Content   string   `json:"content,omitempty"`
	IsCut     bool     `json:"is_cut,omitempty"` // it has more content or attachments than were read
	Language  string   `json:"language,omitempty"`
	Sensitive bool     `json:"sensitive,omitempty"`
	Direct    bool     `json:"direct,omitempty"` // whatever its audience says
	LocalOnly bool     `json:"-"`
	InReplyTo string   `json:"in_reply_to,omitempty"`
	Audience  string   `json:"audience,omitempty"` // the group in which it was posted
	Replies   *Object  `json:"-"`
	Poll      *Poll    `json:"poll,omitempty"`
	Quote     Quote    `json:"quote,omitzero"`
	MayReply  []string `json:",omitempty"` // empty without a policy

	Totals Totals `json:"totals,omitzero"`

	// Of events.
	Starts time.Time `json:"starts,omitzero"`
	Place  string    `json:"place,omitempty"`

	// Of quote authorizations.
	Quoting string `json:"-"`
	Quoted  string `json:"-"`

	// Of actors. A document that is only a key has it in Keys.
	Username     string   `json:"username,omitempty"`
	Inbox        string   `json:"inbox,omitempty"`
	SharedInbox  string   `json:"shared_inbox,omitempty"`
	Outbox       string   `json:"outbox,omitempty"`
	Followers    string   `json:"followers,omitempty"`
	Following    string   `json:"following,omitempty"`
	Address      string   `json:"address,omitempty"` // as it claims (FEP-2c59)
	Featured     string   `json:"featured,omitempty"`
	Keys         []Key    `json:"keys,omitempty"`
	Aliases      []string `json:"aliases,omitempty"`
	MovedTo      string   `json:"moved_to,omitempty"`
	Locked       bool     `json:"locked,omitempty"`
	Discoverable bool     `json:"discoverable,omitempty"`
	Indexable    bool     `json:"indexable,omitempty"`
	Suspended    bool     `json:"suspended,omitempty"`

	// Of collections and their pages.
	Items []*Object `json:"-"`
	First *Object   `json:"-"`
	Next  string    `json:"-"`
	Total *int      `json:"-"` // nil if it is hidden
}

// Tag is a Mention, a Hashtag or an Emoji.
type Tag struct {
	Type string `json:"type"`
	Name string `json:"name,omitempty"`
	Href string `json:"href,omitempty"` // for an emoji, its image
}

// Attachment is a file, a link, or a field of a profile.
type Attachment struct {
	Type      string    `json:"type,omitempty"`
	MediaType string    `json:"media_type,omitempty"`
	URL       string    `json:"url,omitempty"`
	Name      string    `json:"name,omitempty"`
	Value     string    `json:"value,omitempty"` // HTML
	Width     int       `json:"width,omitempty"`
	Height    int       `json:"height,omitempty"`
	BlurHash  string    `json:"blurhash,omitempty"`
	Focus     []float64 `json:"focus,omitempty"`
}

// Poll is the part of a Question that a Note lacks.
type Poll struct {
	Options  []Option  `json:"options"`
	Multiple bool      `json:"multiple,omitempty"`
	Ends     time.Time `json:"ends,omitzero"`
	Closed   bool      `json:"closed,omitempty"`
	Voters   int       `json:"voters,omitempty"`
}

// Option is an answer of a Poll.
type Option struct {
	Name  string `json:"name"`
	Votes int    `json:"votes,omitempty"`
}

// Quote is what a post says about quotes (FEP-044f).
type Quote struct {
	Of            string `json:"of,omitempty"`
	Authorization string `json:"authorization,omitempty"`
	// AsksConsent is false for software that quotes without asking.
	AsksConsent bool `json:"asks_consent,omitempty"`
	// Allowed has those who may quote the post without its author's review, if HasPolicy is set.
	HasPolicy bool     `json:"has_policy,omitempty"`
	Allowed   []string `json:"allowed,omitempty"`
}

// Key is an actor's public key.
type Key struct {
	ID    string `json:"id"`
	Owner string `json:"owner,omitempty"`
	PEM   string `json:"pem"`
}

// Ref returns the ID of an object, which may be nil.
func (o *Object) Ref() string {
	if o == nil {
		return ""
	}
	return o.ID
}

// Is reports whether an object, which may be nil, has one of some types.
func (o *Object) Is(types ...string) bool { return o != nil && slices.Contains(types, o.Type) }

// IsActor reports whether an object is an account.
func (o *Object) IsActor() bool {
	return o.Is("Person", "Service", "Application", "Group", "Organization")
}

// IsCollection reports whether an object is a collection or one of its pages.
func (o *Object) IsCollection() bool {
	return o.Is("Collection", "CollectionPage", "OrderedCollection", "OrderedCollectionPage")
}

// IsNote reports whether an object is a post that is shown in full.
func (o *Object) IsNote() bool { return o.Is("Note", "Question", "ChatMessage") }

// IsPost reports whether an object is a note, or something that is shown as a post with a link.
func (o *Object) IsPost() bool {
	return o.IsNote() || o.Is("Article", "Page", "Video", "Audio", "Image", "Event")
}

// Warning returns the content warning of a note. Its summary is plain text, as on Mastodon. One that has nothing to
// show still hides its post.
func (o *Object) Warning() string {
	if strings.TrimSpace(o.Summary) == "" {
		return ""
	}
	return cmp.Or(Line(o.Summary), "…")
}

// QuotePolicy translates who may quote a post. followers is as for Visibility. Software without policies lets everyone.
func (o *Object) QuotePolicy(followers string) social.QuotePolicy {
	switch {
	case !o.Quote.HasPolicy || slices.Contains(o.Quote.Allowed, Public):
		return ""
	case slices.Contains(o.Quote.Allowed, followers):
		return social.QuoteFollowers
	}
	return social.QuoteNobody
}

// ReplyPolicy translates who may reply to a post, including those whom its author would have to approve.
// Whom the author follows is not known, so that is left to its server.
func (o *Object) ReplyPolicy(followers string) social.ReplyPolicy {
	switch {
	case len(o.MayReply) == 0 || slices.Contains(o.MayReply, Public) || slices.Contains(o.MayReply, o.Author+"/following"):
		return ""
	case slices.Contains(o.MayReply, followers):
		return social.ReplyFollowers
	}
	return social.ReplyMentioned
}

// Visibility derives a visibility from the audience of a post or an activity, as Mastodon does. followers is
// the collection of its author's followers.
func (o *Object) Visibility(followers string) social.Visibility {
	switch {
	case o.Direct:
		return social.Direct
	case slices.Contains(o.To, Public):
		return social.Public
	case slices.Contains(o.CC, Public):
		return social.Unlisted
	case slices.Contains(o.To, followers) || slices.Contains(o.CC, followers):
		return social.Followers
	}
	return social.Direct
}

// EachURI visits the URIs in an object, and in those that it embeds, which may name something of the receiver.
func (o *Object) EachURI(visit func(*string)) {
	if o == nil {
		return
	}
	for _, uri := range []*string{&o.ID, &o.Actor, &o.Author, &o.Target, &o.Result, &o.InReplyTo, &o.MovedTo, &o.Quoting, &o.Quoted, &o.Quote.Of, &o.Quote.Authorization} {
		visit(uri)
	}
	for _, uris := range [][]string{o.To, o.CC, o.Flagged, o.Aliases} {
		for i := range uris {
			visit(&uris[i])
		}
	}
	for i := range o.Tags {
		if o.Tags[i].Type == "Mention" {
			visit(&o.Tags[i].Href)
		}
	}
	for _, inner := range append([]*Object{o.Object, o.Instrument, o.First}, o.Items...) {
		inner.EachURI(visit)
	}
}
