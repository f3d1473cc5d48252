package posts

import (
	"context"
	"fmt"
	"time"

	"grapevine/crdt"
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
	var called []string
	for i, row := range rows {
		if !row.Exists() {
			continue
		}
		p, err := archived(keys[i].Sort, row)
		if err != nil {
			return nil, "", err
		}
		posts = append(posts, p)
		called = mentioned(called, p.Post)
	}
	names, err := s.usernames(ctx, called)
	if err != nil {
		return nil, "", err
	}
	for i, p := range posts {
		posts[i].Entities = present(p.Post, names)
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

// MaxImport bounds the posts of one Import.
const MaxImport = 100

// importBytes bounds the texts of one write of an import.
const importBytes = store.MaxWrite / 4

// clockSlack is how far the time of an archived post may lie ahead of this node's clock.
const clockSlack = time.Minute

// Import creates copies of up to MaxImport archived posts for who. For each post it
// returns the reason for skipping it, or "".
//
// The id of a copy is derived from the account and the archived id, so that importing
// twice has no further effect, and the copy keeps its archived time; ImportedAt marks it
// as imported. An import notifies nobody: copies mention nobody, and only the author sees
// a direct one. A copy remains a reply if the post that it replies to was imported too or
// is visible here. Its media are uploads of who.
func (s *Service) Import(ctx context.Context, who social.Identity, posts []social.ArchivedPost) (skipped []string, err error) {
	im := s.importing(who, len(posts))
	for i, p := range posts {
		im.skipped[i] = im.refusal(p)
	}
	if err := im.passOverPresent(ctx, posts); err != nil {
		return nil, err
	}
	answers, err := im.answers(ctx, posts)
	if err != nil {
		return nil, err
	}
	return im.skipped, im.write(ctx, posts, answers)
}

func (s *Service) importing(who social.Identity, n int) *importing {
	slot, _ := social.SlotOf(who.User)
	return &importing{Service: s, who: who, slot: slot, skipped: make([]string, n), ids: map[string]string{}}
}

// ImportEdits records up to MaxImport archived texts of posts that Import created for
// who. For each it returns the reason for skipping it, or "".
func (s *Service) ImportEdits(ctx context.Context, who social.Identity, edits []social.ArchivedEdit) (skipped []string, err error) {
	im := s.importing(who, len(edits))
	var keys []store.Key
	for i, e := range edits {
		_, isID := social.SlotOf(e.Post)
		post := im.derived(e.Post)
		edit := ""
		if !isID || validateText(e.Text) != nil || !im.editedThen(e.Post, e.At) {
			im.skipped[i] = social.SkipInvalid
		} else {
			edit = importedEdit(im.slot, e.At, post)
		}
		keys = append(keys, schema.Post(post), schema.Edit(post, edit))
	}
	if len(keys) == 0 {
		return nil, nil
	}
	rows, err := s.rows.GetMany(ctx, keys)
	if err != nil {
		return nil, fmt.Errorf("look for imported edits: %w", err)
	}
	var next batch
	named := map[store.Key]bool{}
	for i, e := range edits {
		edit := keys[2*i+1]
		switch {
		case im.skipped[i] != "":
		case !rows[2*i].Exists() || rows[2*i+1].Exists():
			im.skipped[i] = social.SkipExists
		case named[edit]:
			im.skipped[i] = social.SkipRepeated
		default:
			named[edit] = true
			put := store.Mutation{Key: edit, Op: store.Put, Value: schema.EncodeEdit(e.At, e.Text)}
			if err := next.add(ctx, s.rows, len(e.Text), put); err != nil {
				return nil, err
			}
		}
	}
	return im.skipped, next.flush(ctx, s.rows)
}

// importedEdit returns the id of an imported edit.
func importedEdit(slot uint16, at time.Time, post string) string {
	return social.DerivedID(slot, at, "edit", post)
}

// importing is the state of one import.
type importing struct {
	*Service
	who     social.Identity
	slot    uint16
	ids     map[string]string // archived id → id of the copy
	skipped []string
}

func (im *importing) derived(id string) string {
	return social.DerivedID(im.slot, social.TimeOf(id), "import", im.who.User, id)
}

// refusal returns why a post cannot be imported, judging by the post alone. If it can,
// refusal records the id of the copy.
func (im *importing) refusal(p social.ArchivedPost) string {
	_, isID := social.SlotOf(p.ID)
	_, repeated := im.ids[p.ID]
	first := p.Text
	if p.EditedAt != nil && validateText(p.OriginalText) != nil {
		first = p.OriginalText
	}
	switch {
	case p.RepostOf != "":
		return social.SkipNotImportable
	case !isID, validate(social.NewPost{Text: first, Visibility: p.Visibility, Media: mediaIDs(p), ContentWarning: p.ContentWarning}) != nil:
		return social.SkipInvalid
	case p.EditedAt != nil && !im.editedThen(p.ID, *p.EditedAt):
		return social.SkipInvalid
	case social.TimeOf(p.ID).After(im.now().Add(clockSlack)):
		return social.SkipFuture
	case repeated:
		return social.SkipRepeated
	}
	im.ids[p.ID] = im.derived(p.ID)
	return ""
}

// editedThen reports whether a post can have been edited at a time.
func (im *importing) editedThen(post string, at time.Time) bool {
	return !at.Before(social.TimeOf(post)) && !at.After(im.now().Add(clockSlack))
}

// passOverPresent skips posts that the account already has, under the original id or that
// of an imported copy.
func (im *importing) passOverPresent(ctx context.Context, posts []social.ArchivedPost) error {
	var keys []store.Key
	var of []int
	for i, p := range posts {
		if im.skipped[i] != "" {
			continue
		}
		id := im.ids[p.ID]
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

// answers returns for each post the id that its copy replies to: the imported copy of the
// archived parent, or else the parent itself if it exists and is visible.
func (im *importing) answers(ctx context.Context, posts []social.ArchivedPost) ([]string, error) {
	answers := make([]string, len(posts))
	var asked []string
	for i, p := range posts {
		if _, isID := social.SlotOf(p.ReplyTo); im.skipped[i] == "" && isID {
			asked = append(asked, im.derived(p.ReplyTo), p.ReplyTo)
		}
	}
	views, _, err := im.visible(ctx, im.who, asked)
	if err != nil {
		return nil, err
	}
	there := map[string]bool{}
	for i, v := range views {
		there[asked[i]] = v != nil
	}
	for i, p := range posts {
		if _, isID := social.SlotOf(p.ReplyTo); im.skipped[i] != "" || !isID {
			continue
		}
		made := im.derived(p.ReplyTo)
		switch {
		case there[made] || im.ids[p.ReplyTo] != "":
			answers[i] = made
		case there[p.ReplyTo]:
			answers[i] = p.ReplyTo
		}
	}
	return answers, nil
}

// write creates the posts that were not skipped.
func (im *importing) write(ctx context.Context, posts []social.ArchivedPost, answers []string) error {
	at := im.now()
	var next batch
	for i, p := range posts {
		if im.skipped[i] != "" {
			continue
		}
		media, err := im.media(ctx, im.who, "", mediaIDs(p))
		if err == nil {
			err = im.vet(ctx, social.Post{Author: im.who.User, Text: p.Text + "\n" + p.OriginalText, ContentWarning: p.ContentWarning, Media: media, ImportedAt: &at}, false)
		}
		if kind := social.KindOf(err); kind == social.Invalid {
			im.skipped[i] = social.SkipInvalid
			continue
		}
		if err != nil {
			return err
		}
		ms := importation(p, im.ids[p.ID], im.who.User, answers[i], media, at)
		if err := next.add(ctx, im.rows, len(p.Text)+len(p.OriginalText)+len(p.ContentWarning), ms...); err != nil {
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

// add adds mutations with so many bytes of text, and flushes the batch once it exceeds
// importBytes.
func (b *batch) add(ctx context.Context, rows store.Rows, bytes int, ms ...store.Mutation) error {
	b.mutations = append(b.mutations, ms...)
	if b.bytes += bytes; b.bytes <= importBytes {
		return nil
	}
	return b.flush(ctx, rows)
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

// importation returns the mutations that create an author's copy of an archived post.
func importation(p social.ArchivedPost, id, author, answers string, media []social.Media, at time.Time) []store.Mutation {
	first := social.Post{ID: id, Author: author, Text: p.Text, ReplyTo: answers, Visibility: p.Visibility, Tags: text.Tags(p.Text), Media: media}
	first.ContentWarning, first.Sensitive = p.ContentWarning, p.Sensitive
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

// archivedMarks has the rows and the act of each mark.
var archivedMarks = map[social.MarkKind]struct {
	family store.Family
	act    func(*Service, context.Context, social.Identity, string) error
}{
	social.MarkLike:     {schema.FamilyLiked, (*Service).Like},
	social.MarkBookmark: {schema.FamilyBookmarked, (*Service).Bookmark},
	social.MarkPin:      {schema.FamilyPinned, (*Service).Pin},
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
	if _, isID := social.SlotOf(id); !isID {
		return social.InvalidField("post", "must be the id of a post")
	}
	err := archivedMarks[mark].act(s, ctx, who, s.importing(who, 0).derived(id))
	if social.KindOf(err) == social.NotFound {
		err = archivedMarks[mark].act(s, ctx, who, id)
	}
	return err
}
