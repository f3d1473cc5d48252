package posts

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"grapevine/crdt"
	"grapevine/services/platform/lookup"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/social"
	"grapevine/store"
)

// Archive returns posts of an author, oldest first. It reads up to limit index entries
// after the id after and leaves out deleted posts. last is the value of after for the
// next call, empty at the end.
func (s *Service) Archive(ctx context.Context, author, after string, limit int) (posts []social.ArchivedPost, last string, err error) {
	entries, err := s.rows.Scan(ctx, schema.Of(schema.FamilyAuthorPost, author, after, false, limit))
	if err != nil {
		return nil, "", fmt.Errorf("list posts of %s: %w", author, err)
	}
	keys := make([]store.Key, len(entries))
	for i, e := range entries {
		keys[i] = schema.Post(schema.Other(e.Key))
	}
	if len(keys) == 0 {
		return nil, "", nil
	}
	rows, err := s.rows.GetMany(ctx, keys)
	if err != nil {
		return nil, "", fmt.Errorf("read %d posts: %w", len(keys), err)
	}
	var mentionedIDs []string
	for i, row := range rows {
		if !row.Exists() {
			continue
		}
		p, err := archived(keys[i].Sort, row)
		if err != nil {
			return nil, "", err
		}
		if p.Poll != nil {
			r, err := s.results.Get(ctx, p.ID)
			if err != nil {
				return nil, "", err
			}
			p.Poll = r.Fill(*p.Poll, s.now())
		}
		posts = append(posts, p)
		mentionedIDs = mentioned(mentionedIDs, p.Post)
	}
	names, err := s.usernames(ctx, mentionedIDs)
	if err != nil {
		return nil, "", err
	}
	for i, p := range posts {
		posts[i].Entities = currentEntities(p.Post, names)
	}
	if len(entries) == limit {
		last = keys[limit-1].Sort
	}
	return posts, last, nil
}

func archived(id string, row crdt.Row) (social.ArchivedPost, error) {
	p, err := schema.DecodePost(id, row)
	if err != nil || p.EditedAt == nil {
		return social.ArchivedPost{Post: p}, err
	}
	original, err := schema.OriginalText(row)
	return social.ArchivedPost{Post: p, OriginalText: original}, err
}

// importBytes is the amount of text at which an import's batch is written.
const importBytes = store.MaxWrite / 4

// clockSlack is how far the time of an archived post may be ahead of this node's clock.
const clockSlack = time.Minute

// Import creates copies of archived posts for who. It returns a result
// for each.
//
// The id of a copy is derived from the account and the archived id, so that importing
// twice has no further effect, and the copy keeps its archived time; ImportedAt marks it
// as imported. An import notifies nobody: copies mention nobody, and only the author sees
// a direct one. A copy remains a reply, or a quote, if the other post was imported too or is
// visible here. Its media are uploads of who, and its poll has no votes.
func (s *Service) Import(ctx context.Context, who social.Identity, posts []social.ArchivedPost) ([]social.PostImport, error) {
	im := s.newImporter(who, len(posts))
	for i, p := range posts {
		im.skipped[i] = im.skipReason(p)
	}
	if err := im.skipExisting(ctx, posts); err != nil {
		return nil, err
	}
	here, err := im.referred(ctx, posts)
	if err != nil {
		return nil, err
	}
	copies := make([]social.ArchivedPost, len(posts))
	for i, p := range posts {
		p.ReplyTo, p.Quote = here[p.ReplyTo].ID, here[p.Quote].ID
		answered := here[posts[i].ReplyTo]
		if denied, err := s.replyDenied(ctx, who, &answered); err != nil {
			return nil, err
		} else if denied {
			p.ReplyTo = ""
		}
		quoted := here[posts[i].Quote]
		denied, err := s.quoteDenied(ctx, who, &quoted)
		if err != nil {
			return nil, err
		}
		if denied || !quotable(who, quoted, p.Visibility) {
			p.Quote = ""
		}
		if p.Text == "" && len(p.Media) == 0 && p.Quote == "" { // it was only a quote
			im.skipped[i] = cmp.Or(im.skipped[i], social.SkipInvalid)
		}
		p.LocalOnly = p.LocalOnly || here[posts[i].ReplyTo].LocalOnly || p.Quote != "" && quoted.LocalOnly
		if own, ok := here[p.ID]; ok { // for the replies to it
			own.LocalOnly = p.LocalOnly
			here[p.ID] = own
		}
		copies[i] = p
	}
	if err := im.write(ctx, copies); err != nil {
		return nil, err
	}
	results := make([]social.PostImport, len(posts))
	for i, p := range posts {
		if results[i].Skipped = im.skipped[i]; im.skipped[i] == "" {
			results[i].Lost = lost(p.Post, copies[i].Post)
		}
	}
	return results, nil
}

// HasImported reports whether Import has made who a copy of the archived post with an id.
func (s *Service) HasImported(ctx context.Context, who social.Identity, id string) (bool, error) {
	rows, err := s.rows.GetMany(ctx, []store.Key{schema.Post(s.newImporter(who, 0).derived(id))})
	if err != nil {
		return false, fmt.Errorf("look for an imported post: %w", err)
	}
	return rows[0].Exists(), nil
}

// lost returns the parts of an archived post that its copy lacks.
func lost(archived, made social.Post) (all []social.Skip) {
	if archived.ReplyTo != "" && made.ReplyTo == "" {
		all = append(all, social.Skip{Type: "reply", Reason: social.SkipNoSuchPost, Detail: "the post was imported, " +
			"but the post that it replies to does not exist here or does not allow your reply"})
	}
	if archived.Quote != "" && made.Quote == "" {
		all = append(all, social.Skip{Type: "quote", Reason: social.SkipNoSuchPost, Detail: "the post was imported, but the post that it quotes does not exist here or cannot be quoted"})
	}
	if len(archived.Recipients()) > 0 {
		all = append(all, social.Skip{Type: "recipients", Reason: social.SkipNotImportable, Detail: "the post was imported, but is not addressed to anybody"})
	}
	if archived.Poll != nil && archived.Poll.Voters > 0 {
		all = append(all, social.Skip{Type: "poll-votes", Reason: social.SkipNotImportable, Detail: "the poll was imported without its votes, which belong to the voters"})
	}
	return all
}

// withoutVotes returns a poll without its votes, or nil if p is nil.
func withoutVotes(p *social.Poll) *social.NewPoll {
	if p == nil {
		return nil
	}
	n := &social.NewPoll{Multiple: p.Multiple, EndsAt: p.EndsAt, HideTotals: p.HideTotals}
	for _, o := range p.Options {
		n.Options = append(n.Options, o.Text)
	}
	return n
}

func (s *Service) newImporter(who social.Identity, n int) *importer {
	slot, _ := social.SlotOf(who.User)
	return &importer{Service: s, who: who, slot: slot, skipped: make([]string, n), ids: map[string]string{}}
}

// importer is the state of one import.
type importer struct {
	*Service
	who     social.Identity
	slot    uint16
	ids     map[string]string // archived id → id of the copy
	skipped []string
}

func (im *importer) derived(id string) string {
	return social.DerivedID(im.slot, social.TimeOf(id), "import", im.who.User, id)
}

// skipReason returns why a post cannot be imported, judging only by the post itself. If it can be
// imported, skipReason records the id of the copy.
func (im *importer) skipReason(p social.ArchivedPost) string {
	_, isID := social.SlotOf(p.ID)
	_, repeated := im.ids[p.ID]
	current := social.NewPost{Text: p.Text, Visibility: p.Visibility, Media: mediaIDs(p), ContentWarning: p.ContentWarning, Quote: p.Quote, QuotePolicy: p.QuotePolicy, ReplyPolicy: p.ReplyPolicy}
	_, inData := social.ParseData(p.Data)
	switch {
	case p.RepostOf != "":
		return social.SkipNotImportable
	case inData != nil:
		return social.SkipInvalid
	case !isID, validate(current) != nil, p.EditedAt != nil && validateTexts(p.OriginalText, "") != nil:
		return social.SkipInvalid
	case p.EditedAt != nil && !im.validEditTime(p.ID, *p.EditedAt), validatePoll(withoutVotes(p.Poll), time.Time{}) != nil:
		return social.SkipInvalid
	case social.TimeOf(p.ID).After(im.now().Add(clockSlack)):
		return social.SkipFuture
	case repeated:
		return social.SkipRepeated
	}
	im.ids[p.ID] = im.derived(p.ID)
	return ""
}

// validEditTime reports whether a post could have been edited at the given time.
func (im *importer) validEditTime(post string, at time.Time) bool {
	return !at.Before(social.TimeOf(post)) && !at.After(im.now().Add(clockSlack))
}

// skipExisting skips posts that the account already has, or that a moderator has removed, under the original id or that
// of an imported copy.
func (im *importer) skipExisting(ctx context.Context, posts []social.ArchivedPost) error {
	if len(posts) == 0 {
		return nil
	}
	history, err := lookup.History(ctx, im.rows, im.who.User)
	if err != nil {
		return err
	}
	isRemoved := func(id string) bool { return history.HasRemoved(id, social.Item{}, time.Time{}) }
	var keys []store.Key
	var of []int
	for i, p := range posts {
		id := im.ids[p.ID]
		if im.skipped[i] == "" && (isRemoved(p.ID) || isRemoved(id)) {
			im.skipped[i] = social.SkipRemoved
		}
		if im.skipped[i] != "" {
			continue
		}
		keys, of = append(keys, schema.Post(id), schema.AuthorPost(im.who.User, id)), append(of, i, i)
		if slot, _ := social.SlotOf(p.ID); slot == im.slot {
			keys, of = append(keys, schema.AuthorPost(im.who.User, p.ID)), append(of, i)
		}
	}
	if len(keys) == 0 {
		return nil
	}
	rows, err := im.rows.GetMany(ctx, keys)
	if err != nil {
		return fmt.Errorf("look for imported posts: %w", err)
	}
	for j, row := range rows {
		switch i := of[j]; {
		case !row.Exists():
		case keys[j].Family == schema.FamilyAuthorPost && schema.IsGone(row):
			im.skipped[i] = social.SkipDeleted
		case im.skipped[i] == "":
			im.skipped[i] = social.SkipExists
		}
	}
	return nil
}

// referred returns, by archived id, the local equivalents of the posts that posts reply to or
// quote: the imported copy, or else the post itself if it is visible.
func (im *importer) referred(ctx context.Context, posts []social.ArchivedPost) (map[string]social.Post, error) {
	var asked []string
	for i, p := range posts {
		for _, id := range []string{p.ReplyTo, p.Quote} {
			if _, isID := social.SlotOf(id); im.skipped[i] == "" && isID {
				asked = append(asked, id, im.derived(id))
			}
		}
	}
	views, _, err := im.visible(ctx, im.who, asked)
	if err != nil {
		return nil, err
	}
	here := map[string]social.Post{}
	for i, v := range views {
		if v != nil && v.post.RepostOf == "" {
			here[asked[i-i%2]] = v.post
		}
	}
	for i, p := range posts {
		if im.skipped[i] == "" {
			here[p.ID] = social.Post{ID: im.ids[p.ID], Author: im.who.User, Visibility: p.Visibility}
		}
	}
	return here, nil
}

// write creates the posts that were not skipped.
func (im *importer) write(ctx context.Context, posts []social.ArchivedPost) error {
	at := im.now()
	var next batch
	for i, p := range posts {
		if im.skipped[i] != "" {
			continue
		}
		p.Poll = withoutVotes(p.Poll).Poll()
		media, err := im.media(ctx, im.who, "", mediaIDs(p))
		if err == nil {
			err = im.vet(ctx, social.Post{Author: im.who.User, Text: p.Text + "\n" + p.OriginalText, ContentWarning: p.ContentWarning, Media: media, Poll: p.Poll, ImportedAt: &at}, false)
		}
		if kind := social.KindOf(err); kind == social.Invalid {
			im.skipped[i] = social.SkipInvalid
			continue
		}
		if err != nil {
			return err
		}
		ms := importMutations(p, im.ids[p.ID], im.who.User, media, at)
		size := len(p.OriginalText) + len(strings.Join(p.Texts(), "")) + len(p.Data)
		if err := next.add(ctx, im.rows, size, ms...); err != nil {
			return err
		}
	}
	return next.flush(ctx, im.rows)
}

// batch collects mutations of one slot that are written together.
type batch struct {
	mutations []store.Mutation
	bytes     int // of their texts
}

// add adds mutations that contain the given number of bytes of text, after flushing the batch if it
// would exceed importBytes.
func (b *batch) add(ctx context.Context, rows store.Rows, bytes int, ms ...store.Mutation) error {
	if b.bytes+bytes > importBytes {
		if err := b.flush(ctx, rows); err != nil {
			return err
		}
	}
	b.mutations, b.bytes = append(b.mutations, ms...), b.bytes+bytes
	return nil
}

func (b *batch) flush(ctx context.Context, rows store.Rows) error {
	if len(b.mutations) == 0 {
		return nil
	}
	_, err := rows.Write(ctx, store.Write{Mutations: b.mutations})
	*b = batch{}
	if err != nil {
		return fmt.Errorf("import posts: %w", err)
	}
	return nil
}

// importMutations returns the mutations that create an author's copy of an archived post.
func importMutations(p social.ArchivedPost, id, author string, media []social.Media, at time.Time) []store.Mutation {
	first := social.Post{ID: id, Author: author, Text: p.Text, ReplyTo: p.ReplyTo, Visibility: p.Visibility, Tags: text.Tags(p.Text), Media: media}
	first.ContentWarning, first.Sensitive, first.Poll, first.Quote = p.ContentWarning, p.Sensitive, p.Poll, p.Quote
	first.Sensitive, first.LocalOnly = first.Sensitive || hasMediaAndWarning(first), p.LocalOnly
	first.QuotePolicy, first.ReplyPolicy = quotePolicy(p.Visibility, p.QuotePolicy), p.ReplyPolicy.Limit()
	first.Language, _ = social.ParseLanguage(p.Language) // an invalid one is dropped
	first.Data, _ = social.ParseData(p.Data)             // skipReason has accepted it
	fields := append(schema.Named(p.Text, nil), store.FieldValue{ID: schema.FieldImported, Value: schema.EncodeTime(at)})
	if p.EditedAt != nil {
		first.Text = p.OriginalText
		fields = append(fields, store.FieldValue{ID: schema.FieldEdit, Value: schema.EncodeEdit(*p.EditedAt, p.Text)})
	}
	ms := creation(first, "").Mutations
	ms[0].Fields = append(fields, schema.Extras(first)...)
	return ms
}

func mediaIDs(p social.ArchivedPost) []string {
	ids := make([]string, len(p.Media))
	for i, m := range p.Media {
		ids[i] = m.ID
	}
	return ids
}

// archivedMarks holds the row family and the action for each kind of mark.
var archivedMarks = map[social.MarkKind]struct {
	family store.Family
	act    func(*Service, context.Context, social.Identity, string) error
}{
	social.MarkLike:     {schema.FamilyLiked, (*Service).Like},
	social.MarkBookmark: {schema.FamilyBookmarked, (*Service).Bookmark},
	social.MarkPin:      {schema.FamilyPinned, (*Service).Pin},
	social.MarkThread:   {schema.FamilyMutedThread, (*Service).MuteThread},
}

// ArchiveMarks returns the ids of up to limit posts that a user has marked, oldest post first,
// starting after the id after. last is the value of after for the next call, empty at the
// end.
func (s *Service) ArchiveMarks(ctx context.Context, mark social.MarkKind, user, after string, limit int) (posts []string, last string, err error) {
	entries, err := s.rows.Scan(ctx, schema.Of(archivedMarks[mark].family, user, after, false, limit))
	if err != nil {
		return nil, "", fmt.Errorf("list %ss of %s: %w", mark, user, err)
	}
	posts = schema.Others(entries)
	if len(entries) == limit {
		last = posts[limit-1]
	}
	return posts, last, nil
}

// ImportMark marks a post named in an archive: the copy that Import made of it, or else
// the post with that id. It returns NotFound if who can see neither.
func (s *Service) ImportMark(ctx context.Context, mark social.MarkKind, who social.Identity, id string) error {
	return s.onImported(who, id, func(id string) error { return archivedMarks[mark].act(s, ctx, who, id) })
}

// onImported acts on the copy of an archived post or, if there is none, on the post with its id.
func (s *Service) onImported(who social.Identity, id string, act func(id string) error) error {
	if _, isID := social.SlotOf(id); !isID {
		return social.InvalidField("post", "must be the id of a post")
	}
	err := act(s.newImporter(who, 0).derived(id))
	if social.KindOf(err) == social.NotFound {
		err = act(id)
	}
	return err
}

// ArchiveVotes is ArchiveMarks for the votes of a user.
func (s *Service) ArchiveVotes(ctx context.Context, user, after string, limit int) (votes []social.ArchivedVote, last string, err error) {
	entries, err := s.rows.Scan(ctx, schema.Of(schema.FamilyVoted, user, after, false, limit))
	if err != nil {
		return nil, "", fmt.Errorf("list votes of %s: %w", user, err)
	}
	posts := schema.Others(entries)
	keys := make([]store.Key, len(posts))
	for i, post := range posts {
		keys[i] = schema.Vote(post, user)
	}
	rows, err := s.rows.GetMany(ctx, keys)
	if err != nil {
		return nil, "", fmt.Errorf("read votes of %s: %w", user, err)
	}
	views, err := s.load(ctx, posts)
	if err != nil {
		return nil, "", err
	}
	for i, row := range rows {
		if views[i] == nil || views[i].post.Poll == nil {
			continue
		}
		if choices := schema.Choices(row, views[i].post.Poll.Revision); choices != nil {
			votes = append(votes, social.ArchivedVote{Post: posts[i], Choices: choices})
		}
	}
	if len(posts) == limit {
		last = posts[limit-1]
	}
	return votes, last, nil
}

// ImportVote is ImportMark for a vote. It fails as Vote does.
func (s *Service) ImportVote(ctx context.Context, who social.Identity, v social.ArchivedVote) error {
	return s.onImported(who, v.Post, func(id string) error { return s.Vote(ctx, who, id, v.Choices) })
}
