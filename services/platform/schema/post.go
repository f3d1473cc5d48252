package schema

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"time"

	"github.com/zeebo/xxh3"

	"grapevine/crdt"
	"grapevine/services/social"
	"grapevine/store"
)

// Liked is the key that records that a user likes a post.
func Liked(user, post string) store.Key { return pair(FamilyLiked, user, post) }

// Like is the key of Liked's reverse index row, under the post.
func Like(post, user string) store.Key { return pair(FamilyLike, post, user) }

// Reposted is the key of a user's repost of a post. The row holds the repost's id.
func Reposted(user, post string) store.Key { return pair(FamilyReposted, user, post) }

// Repost is the key of Reposted's reverse index row, under the post.
func Repost(post, user string) store.Key { return pair(FamilyRepost, post, user) }

// PrivatelyReposted is like Reposted, for a followers-only repost.
func PrivatelyReposted(user, post string) store.Key { return pair(FamilyPrivatelyReposted, user, post) }

// Bookmarked is the key of a user's bookmark of a post.
func Bookmarked(user, post string) store.Key { return pair(FamilyBookmarked, user, post) }

// Pinned is the key of a post that its author has pinned. The post has FieldPinned.
func Pinned(user, post string) store.Key { return pair(FamilyPinned, user, post) }

// Vote is the key of a user's vote in the poll of a post. Its value is a Ballot. Votes
// on both sides of a split are births of one row, of which the last counts.
func Vote(post, user string) store.Key { return pair(FamilyVote, post, user) }

// Reply is the key of a reply, under the post that it replies to.
func Reply(post, reply string) store.Key { return pair(FamilyReply, post, reply) }

// HiddenReply is the key that records that a user hides a reply in one of their threads.
func HiddenReply(user, reply string) store.Key { return pair(FamilyHiddenReply, user, reply) }

// AutoDelete is the key of a Document of a user's social.AutoDelete.
func AutoDelete(user string) store.Key { return pair(FamilyAutoDelete, user, "posts") }

// IsAutoDeleteEnabled is IsAuthorized for that row. If an earlier release has written it, only its time can tell.
func IsAutoDeleteEnabled(rule, credential crdt.Row) bool {
	_, hasField := rule.Field(FieldAuthorized)
	reset, _ := credential.Field(FieldReset)
	return IsAuthorized(rule, credential) || !hasField && rule.Time() > reset.Time
}

// AutoDeletePause is the key of a row that pauses a user's automatic deletion. run is the ID of an import.
func AutoDeletePause(user, run string) store.Key { return pair(FamilyAutoDelete, user, "import-"+run) }

// AutoDeletePauses selects those rows, the newest first.
func AutoDeletePauses(user string, limit int) store.Range {
	all := AutoDeletePause(user, "")
	return store.Range{Slot: all.Slot, Family: all.Family, Prefix: all.Sort, Reverse: true, Limit: limit}
}

// Quote is the key of a quoting post, under the post that it quotes.
func Quote(post, quote string) store.Key { return pair(FamilyQuote, post, quote) }

// CountedQuote is like Quote, for the quotes that anyone may read.
func CountedQuote(post, quote string) store.Key { return pair(FamilyCountedQuote, post, quote) }

// RevokedQuote is the key that records that the author of a post has revoked a quote of it. The
// quoting post has FieldQuoteRevoked.
func RevokedQuote(quote, post string) store.Key { return pair(FamilyRevokedQuote, quote, post) }

// Uncounted is the key that marks a post's Reply row as not public. The reply is excluded from the
// reply count, which everybody sees.
func Uncounted(post, reply string) store.Key { return pair(FamilyUncounted, post, reply) }

// Tagged is the key that records that a post has a hashtag, which must be folded.
func Tagged(tag, post string) store.Key {
	return store.Key{Slot: tagSlot(tag), Family: FamilyTagged, Sort: tag + separator + post}
}

// TaggedWith selects rows of Tagged like Of.
func TaggedWith(tag, after string, reverse bool, limit int) store.Range {
	return ofIn(tagSlot(tag), FamilyTagged, tag, after, reverse, limit)
}

// FollowedTag is the key that records that a user follows a hashtag, which must be folded.
func FollowedTag(user, tag string) store.Key { return pair(FamilyFollowedTag, user, tag) }

// FollowedTags selects the hashtags that a user follows. The sides of a split can together exceed the limit.
func FollowedTags(user string) store.Range {
	return Of(FamilyFollowedTag, user, "", false, 2*social.MaxFollowedTags)
}

func tagSlot(tag string) store.Slot { return store.Slot(uint16(xxh3.HashString("tag\x00" + tag))) }

// Mentioned is the key that records that a post mentions a user.
func Mentioned(user, post string) store.Key { return pair(FamilyMentioned, user, post) }

// Edit is the key of a later text of a post. The edit's id contains its time.
func Edit(post, edit string) store.Key { return pair(FamilyEdit, post, edit) }

// EncodeTexts returns the value of FieldTags, FieldMentions and FieldEditMentions.
func EncodeTexts(texts []string) []byte { return encode(texts) }

func decodeTexts(row crdt.Row, field uint8) ([]string, error) {
	f, ok := row.Field(field)
	if !ok {
		return nil, nil
	}
	var texts []string
	if err := decoding.Unmarshal(f.Value, &texts); err != nil {
		return nil, fmt.Errorf("%w: field %d: %w", ErrMalformed, field, err)
	}
	return texts, nil
}

// NewPost returns the mutations that create a post's row and its author post row.
func NewPost(p social.Post, answered string) (post, listed store.Mutation) {
	post = store.Mutation{Key: Post(p.ID), Op: store.Put, Value: EncodePost(p), Fields: Named(p.Text, p.Entities)}
	if p.RepostOf != "" {
		post.Fields = []store.FieldValue{Text(FieldRepostOf, p.RepostOf)}
	}
	post.Fields = append(post.Fields, Extras(p)...)
	return post, NewAuthorPost(p, answered)
}

// NewAuthorPost returns the mutation that adds a post to its author's list, with the fields that
// fan-out needs. Answered is the author of the post that p replies to, or "" if fan-out
// does not need it.
func NewAuthorPost(p social.Post, answered string) store.Mutation {
	m := store.Mutation{Key: AuthorPost(p.Author, p.ID), Op: store.Put, Value: EncodeAudience(p)}
	if p.Visibility == social.Public && len(p.Tags) > 0 {
		m.Fields = append(m.Fields, store.FieldValue{ID: FieldTags, Value: EncodeTexts(p.Tags)})
	}
	if p.Visibility == social.Unlisted {
		m.Fields = append(m.Fields, Flag(FieldUnlisted, true))
	}
	if len(p.Mentions) > 0 {
		m.Fields = append(m.Fields, store.FieldValue{ID: FieldMentions, Value: EncodeTexts(p.Mentions)})
	}
	if p.ReplyTo != "" {
		m.Fields = append(m.Fields, store.FieldValue{ID: FieldReplyTo, Value: []byte(p.ReplyTo)})
	}
	if answered != "" {
		m.Fields = append(m.Fields, store.FieldValue{ID: FieldReplyAuthor, Value: []byte(answered)})
	}
	if len(p.CardLinks()) > 0 {
		m.Fields = append(m.Fields, Flag(FieldHasLink, true))
	}
	if p.LocalOnly {
		m.Fields = append(m.Fields, Flag(FieldLocalOnly, true))
	}
	if p.MissingParent {
		m.Fields = append(m.Fields, Flag(FieldMissingParent, true))
	}
	if p.Quote != "" {
		m.Fields = append(m.Fields, Text(FieldQuoted, p.Quote))
	}
	if p.Poll != nil {
		m.Fields = append(m.Fields, Time(FieldPollEnd, p.Poll.EndsAt))
	}
	return m
}

// Links describes where a post is listed.
type Links struct {
	Tags        []string
	Mentions    []string
	ReplyTo     string
	ReplyAuthor string // of ReplyTo
	Quote       string
	PollEnd     time.Time // zero without a poll
}

// DecodeLinks reads an author post row.
func DecodeLinks(row crdt.Row) (l Links, err error) {
	if l.Tags, err = decodeTexts(row, FieldTags); err != nil {
		return l, err
	}
	if l.Mentions, err = decodeTexts(row, FieldMentions); err != nil {
		return l, err
	}
	f, _ := row.Field(FieldReplyTo)
	l.ReplyTo = string(f.Value)
	f, _ = row.Field(FieldReplyAuthor)
	l.ReplyAuthor = string(f.Value)
	l.Quote, l.PollEnd = TextOf(row, FieldQuoted), TimeOf(row, FieldPollEnd)
	return l, nil
}

// Revision is a later text of a post.
type Revision struct {
	social.PostVersion
	// Mentions are the users that the text mentions, if the row records them.
	Mentions []string
	PollEnd  time.Time // zero unless the edit sets a poll
	// Tags are the hashtags that another server has declared for the text.
	Tags []string
}

// Details are the parts of a version of a post other than its text.
type Details struct {
	ContentWarning string          `json:"content_warning,omitempty"`
	Sensitive      bool            `json:"sensitive,omitempty"`
	Media          []string        `json:"media,omitempty"` // their ids
	Poll           *social.NewPoll `json:"poll,omitempty"`
	Data           social.Data     `json:"data,omitempty"`
	HTML           string          `json:"-"` // in FieldReplacedMarkup, since JSON could triple its size
}

// Replaced returns the Details that an edit replaced, or nil if its row does not record them.
func Replaced(edit crdt.Row) (d *Details, err error) {
	if f, ok := edit.Field(FieldReplaced); ok {
		err = decodeDocument(f.Value, &d)
	}
	if d != nil {
		d.HTML = TextOf(edit, FieldReplacedMarkup)
	}
	return d, err
}

// DecodeEdit reads an edit row.
func DecodeEdit(row crdt.Row) (Revision, error) {
	value, err := birthValue(row)
	if err != nil {
		return Revision{}, err
	}
	r := Revision{PollEnd: TimeOf(row, FieldPollEnd)}
	if r.PostVersion, err = decodeEdit(value); err != nil {
		return Revision{}, err
	}
	if r.Tags, err = decodeTexts(row, FieldEditTags); err != nil {
		return Revision{}, err
	}
	r.Mentions, err = decodeTexts(row, FieldEditMentions)
	return r, err
}

// postRecord is the birth value of a post row.
type postRecord struct {
	_          struct{} `cbor:",toarray"`
	Version    uint8
	Author     string
	Text       string
	Visibility uint8
	ReplyTo    string
	Mentions   []string
}

// audienceRecord is the birth value of an author post row: the audience of the post,
// which is needed even after the post is gone. Mentions are its recipients.
type audienceRecord struct {
	_          struct{} `cbor:",toarray"`
	Version    uint8
	Visibility uint8
	Mentions   []string
}

// editRecord is the value of a post's FieldEdit. It is a single register, so that a text
// is never combined with the time of another.
type editRecord struct {
	_       struct{} `cbor:",toarray"`
	Version uint8
	At      int64 // Unix milliseconds
	Text    string
}

// visibilities maps the numbers on disk to visibilities.
var visibilities = [...]social.Visibility{1: social.Public, 2: social.Followers, 3: social.Direct}

// visibilityNumber returns the number of a visibility in a record. An unlisted post is stored as a
// followers-only post with FieldUnlisted. Releases that do not know the field then keep it out of
// public lists and deliver it to followers, whereas an unknown number would fail their whole page.
func visibilityNumber(v social.Visibility) uint8 {
	if v == social.Unlisted {
		v = social.Followers
	}
	for n, known := range visibilities {
		if n > 0 && known == v {
			return uint8(n)
		}
	}
	panic("schema: unknown visibility " + string(v)) // services validate it
}

func visibility(n uint8) (social.Visibility, error) {
	if n == 0 || int(n) >= len(visibilities) {
		return "", fmt.Errorf("%w: visibility %d", ErrMalformed, n)
	}
	return visibilities[n], nil
}

// visibilityOf returns the visibility of a post or author post row whose record has the number n.
func visibilityOf(row crdt.Row, n uint8) (social.Visibility, error) {
	v, err := visibility(n)
	if v == social.Followers && IsSet(row, FieldUnlisted) {
		v = social.Unlisted
	}
	return v, err
}

// EncodePost returns the birth value of a post row. The id and the time are in the
// key.
func EncodePost(p social.Post) []byte {
	return encode(postRecord{
		Version: postVersion, Author: p.Author, Text: p.Text,
		Visibility: visibilityNumber(p.Visibility), ReplyTo: p.ReplyTo, Mentions: p.Mentions,
	})
}

// DecodePost reads the post row of an id.
func DecodePost(id string, row crdt.Row) (social.Post, error) {
	value, err := birthValue(row)
	if err != nil {
		return social.Post{}, err
	}
	var rec postRecord
	if err := decode(value, &rec, &rec.Version, postVersion); err != nil {
		return social.Post{}, fmt.Errorf("post %s: %w", id, err)
	}
	p := social.Post{ID: id, Author: rec.Author, Text: rec.Text, ReplyTo: rec.ReplyTo, CreatedAt: social.TimeOf(id), Mentions: rec.Mentions}
	if p.Visibility, err = visibilityOf(row, rec.Visibility); err != nil {
		return social.Post{}, fmt.Errorf("post %s: %w", id, err)
	}
	if p.To, err = decodeTexts(row, FieldTo); err == nil {
		err = applyDecision(&p, row)
	}
	if err != nil {
		return social.Post{}, fmt.Errorf("audience of post %s: %w", id, err)
	}
	if f, ok := row.Field(FieldEdit); ok {
		edit, err := decodeEdit(f.Value)
		if err != nil {
			return social.Post{}, fmt.Errorf("edit of post %s: %w", id, err)
		}
		p.Text, p.EditedAt = edit.Text, &edit.At
		if m, ok := row.Field(FieldEditMentions); ok && m.Dot == f.Dot {
			if p.Mentions, err = decodeTexts(row, FieldEditMentions); err != nil {
				return social.Post{}, fmt.Errorf("edit of post %s: %w", id, err)
			}
		}
	}
	if f, ok := row.Field(FieldRepostOf); ok {
		p.RepostOf = string(f.Value)
	}
	if err := setEntities(&p, row); err != nil {
		return social.Post{}, fmt.Errorf("post %s: %w", id, err)
	}
	if f, ok := row.Field(FieldImported); ok {
		at, err := decodeTime(f.Value)
		if err != nil {
			return social.Post{}, fmt.Errorf("import of post %s: %w", id, err)
		}
		p.ImportedAt = &at
	}
	if err = decodeExtras(&p, row); p.Quote == "" {
		p.LinkQuote()
	}
	setCard(&p, row)
	return p, err
}

// Extras returns the fields of a new post's row for everything other than its text.
func Extras(p social.Post) (fields []store.FieldValue) {
	if len(p.Media) > 0 {
		fields = append(fields, MediaFields(p.Media)...)
	}
	if len(p.To) > 0 {
		fields = append(fields, store.FieldValue{ID: FieldTo, Value: EncodeTexts(p.To)})
	}
	if p.Poll != nil {
		fields = append(fields, PollField(p.Poll))
	}
	for _, f := range []store.FieldValue{
		Text(FieldWarning, p.ContentWarning), Flag(FieldSensitive, p.Sensitive), Text(FieldQuote, p.Quote),
		Flag(FieldUnlisted, p.Visibility == social.Unlisted), Text(FieldLanguage, p.Language),
		Text(FieldQuotePolicy, string(p.QuotePolicy)), Flag(FieldLocalOnly, p.LocalOnly),
		Text(FieldInGroup, p.Group), Flag(FieldMissingParent, p.MissingParent), Text(FieldReplyPolicy, string(p.ReplyPolicy)),
		Text(FieldData, string(p.Data)), Text(FieldKeyHash, p.KeyHash),
	} {
		if len(f.Value) > 0 {
			fields = append(fields, f)
		}
	}
	return fields
}

func decodeExtras(p *social.Post, row crdt.Row) (err error) {
	if len(row.Fields) == 0 {
		return nil
	}
	p.ContentWarning, p.Quote, p.Pinned = TextOf(row, FieldWarning), TextOf(row, FieldQuote), IsSet(row, FieldPinned)
	p.Sensitive, p.Language = IsSet(row, FieldSensitive) || IsSet(row, FieldMarked), TextOf(row, FieldLanguage)
	p.QuotePolicy, p.ReplyPolicy = social.QuotePolicy(TextOf(row, FieldQuotePolicy)), social.ReplyPolicy(TextOf(row, FieldReplyPolicy))
	p.LocalOnly, p.QuoteApproval = IsSet(row, FieldLocalOnly), TextOf(row, FieldQuoteApproval)
	p.ReplyTo = cmp.Or(TextOf(row, FieldLateParent), p.ReplyTo)
	p.Group, p.MissingParent = TextOf(row, FieldInGroup), p.ReplyTo == "" && IsSet(row, FieldMissingParent)
	p.CreatedAt = cmp.Or(TimeOf(row, FieldPublished), p.CreatedAt)
	p.Data, p.KeyHash = social.Data(TextOf(row, FieldData)), TextOf(row, FieldKeyHash)
	if p.Origin, err = decodeOrigin(row); err != nil {
		return fmt.Errorf("origin of post %s: %w", p.ID, err)
	}
	if at := TimeOf(row, FieldEditedAt); !at.IsZero() && (p.EditedAt == nil || at.After(*p.EditedAt)) {
		p.EditedAt = &at
	}
	if IsSet(row, FieldAmended) {
		p.AmendedAt = new(TimeOf(row, FieldAmended))
	}
	if IsSet(row, FieldQuoteRevoked) {
		p.MissingQuote = social.QuoteRevoked
	}
	if f, ok := row.Field(FieldMedia); ok {
		if p.Media, err = decodeMedia(f.Value, row, p.Origin); err != nil {
			return fmt.Errorf("media of post %s: %w", p.ID, err)
		}
	}
	if f, ok := row.Field(FieldPoll); ok {
		if p.Poll, err = decodePoll(f.Value); err != nil {
			return fmt.Errorf("poll of post %s: %w", p.ID, err)
		}
	}
	return nil
}

func decodeEdit(value []byte) (social.PostVersion, error) {
	var edit editRecord
	if err := decode(value, &edit, &edit.Version, editVersion); err != nil {
		return social.PostVersion{}, err
	}
	at := time.UnixMilli(edit.At).UTC()
	if at.Year() < 0 || at.Year() > 9999 { // not representable in RFC 3339
		return social.PostVersion{}, ErrMalformed
	}
	return social.PostVersion{Text: edit.Text, At: at}, nil
}

// OriginalText returns the first text of a post.
func OriginalText(row crdt.Row) (string, error) {
	value, err := birthValue(row)
	if err != nil {
		return "", err
	}
	var rec postRecord
	if err := decode(value, &rec, &rec.Version, postVersion); err != nil {
		return "", fmt.Errorf("post: %w", err)
	}
	return rec.Text, nil
}

// EncodeTime returns the value of FieldImported. The time is kept to the
// millisecond.
func EncodeTime(at time.Time) []byte {
	return binary.BigEndian.AppendUint64(nil, uint64(at.UnixMilli()))
}

func decodeTime(value []byte) (time.Time, error) {
	if len(value) != 8 {
		return time.Time{}, ErrMalformed
	}
	at := time.UnixMilli(int64(binary.BigEndian.Uint64(value))).UTC()
	if at.Year() < 0 || at.Year() > 9999 { // not representable in RFC 3339
		return time.Time{}, ErrMalformed
	}
	return at, nil
}

// EncodeEdit returns the value of a post's FieldEdit, and of the edit's row. The time is
// kept to the millisecond. The users that the text mentions are in FieldEditMentions of
// both rows, so that builds that do not know this field can read the text.
func EncodeEdit(at time.Time, to string) []byte {
	return encode(editRecord{Version: editVersion, At: at.UnixMilli(), Text: to})
}

// Audience describes who may see a post.
type Audience struct {
	Visibility social.Visibility
	Mentions   []string // the recipients: see social.Post.Recipients
	LocalOnly  bool
}

// IsPublic is social.Post.IsPublic.
func (a Audience) IsPublic() bool { return a.Visibility == social.Public && !a.LocalOnly }

// EncodeAudience returns the birth value of the author post row of p.
func EncodeAudience(p social.Post) []byte {
	return encode(audienceRecord{Version: audienceVersion, Visibility: visibilityNumber(p.Visibility), Mentions: p.Recipients()})
}

// DecodeAudience reads an author post row.
func DecodeAudience(row crdt.Row) (Audience, error) {
	value, err := birthValue(row)
	if err != nil {
		return Audience{}, err
	}
	var rec audienceRecord
	if err := decode(value, &rec, &rec.Version, audienceVersion); err != nil {
		return Audience{}, fmt.Errorf("audience: %w", err)
	}
	v, err := visibilityOf(row, rec.Visibility)
	a := Audience{Visibility: v, Mentions: rec.Mentions, LocalOnly: IsSet(row, FieldLocalOnly)}
	if err != nil || !IsSet(row, FieldDecided) {
		return a, err
	}
	var p social.Post
	err = applyDecision(&p, row)
	a.Visibility, a.Mentions = p.Visibility, p.Recipients()
	return a, err
}
