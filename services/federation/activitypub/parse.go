package activitypub

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"html"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode/utf8"
)

// Limits of what is read from a document. Texts are cut at these sizes in bytes, and lists at these lengths.
const (
	maxContent     = 64 << 10
	maxSummary     = 20 << 10
	maxText        = 6 << 10
	maxName        = 400
	maxList        = 100
	maxAttachments = 32
	maxKeys        = 4
	maxLinks       = 25
	maxNesting     = 3 // as in a collection, its page, an activity and its post
	maxNumber      = 1 << 30
)

// maxValues limits the JSON values in a document, since each may take a thousand times its size in memory.
const maxValues = 20_000

// Parse reads a document. Properties that are unknown or have an unexpected form are ignored.
func Parse(document []byte) (*Object, error) {
	if len(document) > MaxDocument {
		return nil, fmt.Errorf("the document has more than %d bytes", MaxDocument)
	}
	var fields map[string]any
	if err := json.Unmarshal(document, &fields); err != nil || fields == nil {
		return nil, errors.New("the document is not a JSON object")
	}
	if countValues(fields) > maxValues {
		return nil, fmt.Errorf("the document has more than %d values", maxValues)
	}
	return node{fields: fields}.object(0), nil
}

func countValues(v any) int {
	n := 1
	switch v := v.(type) {
	case []any:
		for _, element := range v {
			n += countValues(element)
		}
	case map[string]any:
		for _, member := range v {
			n += countValues(member)
		}
	}
	return n
}

// node is a JSON object, and the URL against which its relative URLs are resolved.
type node struct {
	fields map[string]any
	base   string
}

// values returns the values of a property, which may be one value or an array. Recipients and tags are not cut,
// because the one that decides who may read a post can come last. Narrow shortens them.
func (n node) values(name string) []any {
	switch v := n.fields[name].(type) {
	case nil:
		return nil
	case []any:
		if name == "to" || name == "cc" || name == "tag" || name == "automaticApproval" {
			return v
		}
		return v[:min(len(v), maxList)]
	default:
		return []any{v}
	}
}

// nodes returns the objects in a property. A string stands for the object with that id.
func (n node) nodes(name string) (all []node) {
	for _, v := range n.values(name) {
		switch v := v.(type) {
		case map[string]any:
			all = append(all, node{v, n.base})
		case string:
			all = append(all, node{map[string]any{"id": v}, n.base})
		}
	}
	return all
}

// node returns the first object in a property, or an empty one.
func (n node) node(name string) node {
	if all := n.nodes(name); len(all) > 0 {
		return all[0]
	}
	return node{}
}

// text returns the first string in a property that is not empty, or else in its map of translations.
func (n node) text(name string, limit int) string {
	for _, v := range n.values(name) {
		if s, ok := v.(string); ok && s != "" {
			return Truncate(s, limit)
		}
	}
	_, s := n.translation(name)
	return Truncate(s, limit)
}

// translation returns the first language of a property, and the text in it.
func (n node) translation(name string) (language, text string) {
	translations, _ := n.fields[name+"Map"].(map[string]any)
	if len(translations) == 0 {
		return "", ""
	}
	language = slices.Min(slices.Collect(maps.Keys(translations)))
	text, _ = translations[language].(string)
	return language, text
}

func (n node) kind() string { return strings.TrimPrefix(n.text("type", maxName), "as:") }

// url returns the URL of an object or a link.
func (n node) url() string {
	return absolute(cmp.Or(n.text("href", maxURL+1), n.text("id", maxURL+1)), n.base)
}

func (n node) link(name string) string { return n.node(name).url() }

// links returns the URLs in a property.
func (n node) links(name string) (all []string) {
	for _, target := range n.nodes(name) {
		if url := target.url(); url != "" && len(all) < maxLinks {
			all = append(all, url)
		}
	}
	return all
}

func (n node) flag(name string) bool { return n.fields[name] == true }

func (n node) number(name string) int {
	f, _ := n.fields[name].(float64)
	return int(min(max(f, 0), maxNumber))
}

// time returns a time, which is in UTC if it has no zone.
func (n node) time(name string) time.Time {
	for _, layout := range [...]string{time.RFC3339, "2006-01-02T15:04:05Z0700", "2006-01-02T15:04:05"} {
		if t, err := time.Parse(layout, n.text(name, maxName)); err == nil && t.Unix() > 0 && t.UTC().Year() < 9999 {
			return t.UTC()
		}
	}
	return time.Time{}
}

// audience returns the recipients in a property, with one spelling of Public.
func (n node) audience(name string) (all []string) {
	for _, recipient := range n.nodes(name) {
		switch id := recipient.text("id", maxURL); {
		case id == "Public" || id == "as:Public":
			all = append(all, Public)
		case recipient.url() != "":
			all = append(all, recipient.url())
		}
	}
	return all
}

// child returns the first object in a property, or nil.
func (n node) child(name string, depth int) *Object {
	if c := n.node(name); c.fields != nil {
		return c.object(depth + 1)
	}
	return nil
}

func (n node) object(depth int) *Object {
	if n.kind() == "Link" {
		return &Object{ID: n.url()}
	}
	o := &Object{ID: absolute(n.text("id", maxURL+1), n.base)}
	if depth > maxNesting {
		return o
	}
	n.base, o.Type = cmp.Or(o.ID, n.base), n.kind()
	o.Actor, o.Target, o.Result = n.link("actor"), n.link("target"), n.link("result")
	o.Object, o.Instrument = n.child("object", depth), n.child("instrument", depth)
	if o.Type == "Flag" {
		o.Flagged = n.links("object")
	}
	o.To, o.CC, o.Published, o.Updated = n.audience("to"), n.audience("cc"), n.time("published"), n.time("updated")
	o.Name, o.Summary, o.URL = n.text("name", maxText), n.text("summary", maxSummary), n.page()
	o.Icon, o.Image = n.picture("icon"), n.picture("image")
	o.Quoting, o.Quoted = n.link("interactingObject"), n.link("interactionTarget")
	for _, a := range n.nodes("attachment") {
		if len(o.Attachments) < maxAttachments {
			o.Attachments = append(o.Attachments, a.attachment())
		}
	}
	o.Tags = n.tags()
	n.readPost(o, depth)
	n.readActor(o)
	o.Totals, o.Total = n.totals(), n.total()
	o.First, o.Next = n.child("first", depth), n.link("next")
	for _, item := range append(n.nodes("orderedItems"), n.nodes("items")...) {
		o.Items = append(o.Items, item.object(depth+1))
	}
	return o
}

// page returns the URL of an object's web page: a link to HTML, or else one without a type.
func (n node) page() (untyped string) {
	for _, link := range n.nodes("url") {
		switch kind := link.mediaType(); {
		case strings.HasPrefix(kind, "text/html") && link.url() != "":
			return link.url()
		case kind == "":
			untyped = cmp.Or(untyped, link.url())
		}
	}
	return untyped
}

// mediaType returns the type of a file or a link. Some servers use the name from a draft of the standard.
func (n node) mediaType() string {
	return cmp.Or(n.text("mediaType", maxName), n.text("mimeType", maxName))
}

// picture returns the widest of the sizes in a property.
func (n node) picture(name string) (widest Attachment) {
	for _, size := range n.nodes(name) {
		if a := size.attachment(); widest.URL == "" || a.URL != "" && a.Width > widest.Width {
			widest = a
		}
	}
	return widest
}

// author returns the account that an object is attributed to, rather than the group that it was posted in.
func (n node) author() string {
	for _, a := range n.nodes("attributedTo") {
		if a.kind() != "Group" {
			return a.url()
		}
	}
	return n.link("attributedTo")
}

// group returns the group that a post names as its audience (FEP-1b12), or is also attributed to.
func (n node) group() string {
	for _, a := range n.nodes("attributedTo") {
		if a.kind() == "Group" && a.url() != n.author() {
			return a.url()
		}
	}
	return n.link("audience")
}

func (n node) attachment() Attachment {
	file := n.node("url")
	a := Attachment{
		Type: n.kind(), URL: cmp.Or(file.url(), n.url()), MediaType: cmp.Or(n.mediaType(), file.mediaType()),
		Name: cmp.Or(n.text("summary", maxText), n.text("name", maxText)), Value: n.text("value", maxText),
		Width: n.number("width"), Height: n.number("height"), BlurHash: n.text("blurhash", maxName),
	}
	if point := n.values("focalPoint"); len(point) == 2 {
		x, _ := point[0].(float64)
		y, _ := point[1].(float64)
		a.Focus = []float64{x, y}
	}
	return a
}

// tags returns all mentions, and the first emoji and hashtags.
func (n node) tags() (all []Tag) {
	counts := map[string]int{}
	for _, t := range n.nodes("tag") {
		tag := Tag{t.kind(), t.text("name", maxName), t.url()}
		if tag.Type == "Emoji" {
			tag.Href = t.node("icon").attachment().URL
		}
		if counts[tag.Type]++; tag.Type == "Mention" || (tag.Type == "Emoji" || tag.Type == "Hashtag") && counts[tag.Type] <= maxList {
			all = append(all, tag)
		}
	}
	return all
}

// Narrow shortens the recipients and mentions of an object, which may be nil, and of those in it. It keeps the
// first ones, Public, the collection of its author's followers, and a larger number of members.
func (o *Object) Narrow(followers string, isMember func(uri string) bool) {
	if o == nil {
		return
	}
	surplus := func() func(string) bool {
		counts, seen := map[bool]int{}, map[string]bool{}
		return func(uri string) bool {
			if seen[uri] {
				return true
			}
			seen[uri] = true
			member := isMember(uri)
			counts[member]++
			return uri != Public && uri != followers && (counts[member] > 2*maxList || !member && counts[false] > maxList)
		}
	}
	o.To, o.CC, o.Quote.Allowed = slices.DeleteFunc(o.To, surplus()), slices.DeleteFunc(o.CC, surplus()), slices.DeleteFunc(o.Quote.Allowed, surplus())
	isSurplus := surplus()
	o.Tags = slices.DeleteFunc(o.Tags, func(t Tag) bool { return t.Type == "Mention" && isSurplus(t.Href) })
	o.Object.Narrow(followers, isMember)
	o.Instrument.Narrow(followers, isMember)
}

// AsHTML returns the HTML that shows a plain text.
func AsHTML(plain string) string { return strings.ReplaceAll(html.EscapeString(plain), "\n", "<br>") }

func (n node) readPost(o *Object, depth int) {
	o.Author, o.Content, o.Sensitive, o.InReplyTo = n.author(), n.text("content", maxContent), n.flag("sensitive"), n.link("inReplyTo")
	if kind := n.text("mediaType", maxName); kind == "text/plain" || kind == "text/markdown" {
		o.Content = Truncate(AsHTML(o.Content), maxContent)
	}
	o.IsCut = len(o.Content) > maxContent-utf8.UTFMax || len(n.values("attachment")) > maxAttachments
	o.Direct, o.LocalOnly, o.Audience = n.flag("directMessage"), n.flag("localOnly"), n.group()
	language, _ := n.translation("content")
	o.Language = Truncate(cmp.Or(language, n.node("language").text("identifier", maxName)), maxName)
	o.Replies, o.Poll = n.child("replies", depth), n.poll()
	if o.Is("Event") {
		o.Starts, o.Place = n.time("startTime"), n.node("location").text("name", maxName)
	}
	for _, name := range []string{"automaticApproval", "manualApproval", "always", "approvalRequired"} { // the last two are older names
		o.MayReply = append(o.MayReply, n.node("interactionPolicy").node("canReply").audience(name)...)
	}
	policy := n.node("interactionPolicy").node("canQuote")
	o.Quote = Quote{
		Of:            cmp.Or(n.link("quote"), n.link("quoteUri"), n.link("quoteUrl"), n.link("_misskey_quote")),
		Authorization: n.link("quoteAuthorization"), AsksConsent: n.link("quote") != "",
		HasPolicy: policy.fields != nil, Allowed: policy.audience("automaticApproval"),
	}
}

func (n node) poll() *Poll {
	options := append(n.nodes("oneOf"), n.nodes("anyOf")...)
	if len(options) == 0 {
		return nil
	}
	p := &Poll{Multiple: len(n.nodes("oneOf")) == 0, Ends: cmp.Or(n.time("closed"), n.time("endTime")), Closed: n.flag("closed"), Voters: n.number("votersCount")}
	for _, option := range options {
		p.Options = append(p.Options, Option{strings.Map(written, cmp.Or(option.text("name", maxName), option.text("content", maxName))), option.node("replies").number("totalItems")})
	}
	return p
}

func (n node) readActor(o *Object) {
	o.Username, o.Inbox, o.SharedInbox = n.text("preferredUsername", maxName), n.link("inbox"), n.node("endpoints").link("sharedInbox")
	o.Outbox, o.Followers, o.Featured = n.link("outbox"), n.link("followers"), n.link("featured")
	o.Following, o.Address = n.link("following"), n.text("webfinger", maxName)
	o.Aliases, o.MovedTo = n.links("alsoKnownAs"), n.link("movedTo")
	o.Locked, o.Discoverable, o.Indexable, o.Suspended = n.flag("manuallyApprovesFollowers"), n.flag("discoverable"), n.flag("indexable"), n.flag("suspended")
	for _, k := range append(n.nodes("publicKey"), n) {
		if key := (Key{k.url(), k.link("owner"), k.text("publicKeyPem", maxText)}); key.ID != "" && key.PEM != "" && len(o.Keys) < maxKeys {
			o.Keys = append(o.Keys, key)
		}
	}
}

// Finger is a WebFinger document.
type Finger struct {
	Address string // without acct:
	Actor   string
}

// ParseFinger reads a WebFinger document, which must link to an actor.
func ParseFinger(document []byte) (Finger, error) {
	var n node
	_ = json.Unmarshal(document, &n.fields) // then it has no link
	for _, link := range n.nodes("links") {
		if link.text("rel", maxName) == "self" && IsMediaType(link.text("type", maxName)) && link.url() != "" {
			return Finger{strings.TrimPrefix(n.text("subject", maxName), "acct:"), link.url()}, nil
		}
	}
	return Finger{}, errors.New("WebFinger names no ActivityPub actor")
}
