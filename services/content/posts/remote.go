package posts

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/watermark"
)

// RemotePost is a post of another server, as far as the caller has verified it.
type RemotePost struct {
	// Post has no id, hashtags or media yet. Its Mentions include its recipients.
	social.Post
	Files []schema.RemoteFile
	Emoji []schema.RemoteFile
	Quiet bool // it notifies nobody
	// IsNew gives it an id with the time of its arrival, not of its publication. Lists are in the order of
	// ids, so it then reaches readers who ask for what is newer than the last post that they saw.
	IsNew bool

	Reported Reported
	// With has further mutations in the author's slot. They are made only if the post is new, in the same write.
	With []store.Mutation
}

// Shown returns the post with its media, so that all its texts can be checked.
func (r RemotePost) Shown() social.Post {
	if r.setID(""); r.Quote == "" {
		r.LinkQuote()
	}
	return r.Post
}

// ErrDeleted is returned for a remote post that its author or a moderator has deleted.
var ErrDeleted = social.Errorf(social.NotFound, "the post was deleted")

// maxClaimants is the maximum number of accounts that are considered for one URI.
const maxClaimants = 20

// ByURI returns a remote post regardless of its audience, or NotFound.
func (s *Service) ByURI(ctx context.Context, uri string) (social.Post, error) {
	return consistency.Confirm(ctx, func(ctx context.Context) (social.Post, error) {
		if author := schema.AuthorIn(uri); author != "" {
			if p, err := s.byAlias(ctx, author, uri); social.KindOf(err) != social.NotFound {
				return p, err
			}
		}
		entries, err := s.rows.Scan(ctx, schema.AliasesOf(uri, maxClaimants))
		if err != nil {
			return social.Post{}, fmt.Errorf("look up a URI: %w", err)
		}
		for _, author := range schema.Others(entries) {
			if p, err := s.byAlias(ctx, author, uri); social.KindOf(err) != social.NotFound {
				return p, err
			}
		}
		return social.Post{}, noPost(uri)
	})
}

// byAlias returns an author's post with a URI.
func (s *Service) byAlias(ctx context.Context, author, uri string) (social.Post, error) {
	rows, err := txn.Get(ctx, s.rows, schema.Alias(author, uri))
	if err != nil {
		return social.Post{}, fmt.Errorf("look up a post of %s: %w", author, err)
	}
	if !rows[0].Exists() {
		return social.Post{}, noPost(uri)
	}
	id, _ := schema.PostsOfAlias(rows[0])
	p, err := s.Inspect(ctx, id)
	if social.KindOf(err) == social.NotFound {
		err = ErrDeleted
	}
	return p, err
}

// Receive stores a remote post, or brings it up to date, and returns it. Versions may arrive in any
// order and more than once.
func (s *Service) Receive(ctx context.Context, r RemotePost) (social.Post, error) {
	r.Tags = text.TagsOf(r.Entities)
	r.setID("")
	r.Sensitive, r.QuotePolicy = r.Sensitive || hasMediaAndWarning(r.Post), quotePolicy(r.Visibility, r.QuotePolicy)
	stored, err := s.byAlias(ctx, r.Author, r.Origin.URI)
	if social.KindOf(err) == social.NotFound && !errors.Is(err, ErrDeleted) {
		create := func(tx context.Context) (social.Post, error) { return s.createRemote(ctx, tx, r) }
		if stored, err = txn.Result(ctx, r.Author, create); !errors.Is(err, store.ErrExists) {
			return stored, err
		}
		stored, err = s.byAlias(ctx, r.Author, r.Origin.URI)
	}
	if err != nil {
		return stored, err
	}
	if r.version(stored) > 0 { // otherwise both sides of a split could apply edits, and the older might win
		if _, err := s.Inspect(consistency.Majority(ctx), stored.ID); err != nil {
			return stored, err
		}
	}
	err = s.change(ctx, stored.ID, func(tx context.Context, current social.Post) error { return s.updateRemote(ctx, tx, current, r) })
	if err != nil || r.ReplyTo == "" || r.version(stored) < 0 {
		return stored, err
	}
	return stored, s.SetParent(ctx, stored.ID, r.ReplyTo)
}

func (s *Service) createRemote(ctx, tx context.Context, r RemotePost) (social.Post, error) {
	defer s.watermarks.Begin(watermark.Writing).End()
	p, now := r.Post, s.now()
	// No other account has a better claim to a URI than the one that it names.
	needsIndex := schema.AuthorIn(p.Origin.URI) != p.Author
	if needsIndex {
		if err := s.checkUnclaimed(ctx, p); err != nil {
			return p, err
		}
	}
	if p.CreatedAt.Unix() <= 0 || p.CreatedAt.After(now.Add(clockSlack)) {
		p.CreatedAt = now
	}
	slot, _ := social.SlotOf(p.Author)
	p.CreatedAt = p.CreatedAt.UTC().Truncate(time.Millisecond)
	listedAt := p.CreatedAt
	if r.IsNew {
		listedAt = now
	}
	r.setID(social.DerivedID(slot, listedAt, "remote post", p.Origin.URI))
	p.ID, p.Media = r.ID, r.Media
	if p.Visibility == social.Followers {
		p.To = p.Mentions
	}
	fields, err := s.threadField(ctx, p)
	if err != nil {
		return p, err
	}
	if fields = append(fields, schema.OriginField(p.Origin)); p.EditedAt != nil {
		fields = append(fields, store.FieldValue{ID: schema.FieldEdit, Value: schema.EncodeEdit(*p.EditedAt, p.Text)})
	}
	if markup := schema.MarkupField(p); len(markup.Value) > 0 {
		fields = append(fields, markup)
	}
	if r.IsNew {
		fields = append(fields, schema.Time(schema.FieldPublished, p.CreatedAt))
	}
	if fields = append(fields, r.firstTotals()...); r.Quiet {
		fields = append(fields, schema.Time(schema.FieldImported, now))
	}
	ms := append(creation(p, p.ReplyToAuthor).Mutations, schema.PostAlias(p))
	ms[0].Fields = slices.Concat(ms[0].Fields, fields, schema.FindingFields(p.Media))
	ms[1].If = store.IfAbsent // its author post row: after Forget, fan-out may still be removing it
	if p.Visibility == social.Public {
		ms = append(ms, store.Mutation{Key: schema.RemotePublic(p.ID), Op: store.Put})
	}
	ms = slices.Concat(ms, r.fileMutations(p.ID), r.With)
	if _, err := s.rows.Write(tx, store.Write{Serial: true, Mutations: ms}); err != nil { // it claims the URI
		return p, fmt.Errorf("write post %s: %w", p.ID, err)
	}
	if needsIndex { // if this fails, fan-out's review writes the row
		index := schema.IndexAlias(schema.Alias(p.Author, p.Origin.URI))
		_, _ = s.rows.Write(ctx, store.Write{Serial: true, Mutations: []store.Mutation{index}})
	}
	return p, nil
}

// checkUnclaimed fails if another account has a post with the same URI.
func (s *Service) checkUnclaimed(ctx context.Context, p social.Post) error {
	named := schema.AuthorIn(p.Origin.URI)
	claims, err := txn.ScanSerial(ctx, s.rows, schema.AliasesOf(p.Origin.URI, 1))
	if err != nil || len(claims) == 0 && (named == "" || named == p.Author) {
		return err
	}
	if other, err := s.ByURI(ctx, p.Origin.URI); social.KindOf(err) != social.NotFound && other.Author != p.Author {
		return cmp.Or(err, error(social.Errorf(social.Forbidden, "the post belongs to another account")))
	}
	return nil
}

// setID gives the post an id, and its files ids that follow from it. The sides of a split may store a post
// under two ids, and removing one must not remove the files of the other.
func (r *RemotePost) setID(id string) {
	r.ID, r.Files, r.Media = id, slices.Clone(r.Files), nil
	for i, f := range r.Files {
		r.Files[i] = f.In(r.Author, id)
		r.Media = append(r.Media, r.Files[i].Media)
	}
}

// fileMutations attaches the files to a post. Emoji belong to the author, so that each is fetched once.
func (r RemotePost) fileMutations(post string) (ms []store.Mutation) {
	for _, f := range r.Files {
		ms = append(ms, f.Use(r.Author, schema.PostMedia(post, f.ID))...)
	}
	for _, f := range r.Emoji {
		ms = append(ms, f.Use(r.Author, schema.ProfilePicture(r.Author, f.ID))...)
	}
	return ms
}

// updateRemote applies a version of a stored post. Only a later one with other content is an edit. Others can still have
// new votes and totals, or a parent, group or quote that was not available before. The audience never changes.
func (s *Service) updateRemote(ctx, tx context.Context, stored social.Post, r RemotePost) error {
	if s.files != nil { // its server still names them
		isPurged := func(f schema.RemoteFile) bool { return s.files.IsPurged(f.In(r.Author, stored.ID).ID) }
		r.Files = slices.DeleteFunc(slices.Clone(r.Files), isPurged)
	}
	r.setID(stored.ID)
	ms := []store.Mutation{schema.Set(schema.Post(r.ID))}
	switch r.version(stored) {
	case -1:
		return nil
	case 1:
		if err := s.editable(tx, stored); err != nil {
			return err
		}
		if r.differsFrom(stored) {
			former, err := s.rememberMedia(tx, stored.ID, stored.Media, r.Media)
			if err != nil {
				return err
			}
			ms = append(r.edit(stored), former...)
		} else { // its time still outdates earlier edits
			ms[0].Fields = append(ms[0].Fields, schema.Time(schema.FieldAmended, *r.EditedAt))
		}
	}
	ms = r.withPoll(stored, ms, s.now())
	if r.QuotePolicy != stored.QuotePolicy {
		ms[0].Fields = append(ms[0].Fields, schema.Text(schema.FieldQuotePolicy, string(r.QuotePolicy)))
	}
	if r.ReplyPolicy != stored.ReplyPolicy {
		ms[0].Fields = append(ms[0].Fields, schema.Text(schema.FieldReplyPolicy, string(r.ReplyPolicy)))
	}
	if stored.Group == "" && r.Group != "" {
		ms[0].Fields = append(ms[0].Fields, schema.Text(schema.FieldInGroup, r.Group))
	}
	if stored.Quote == "" && stored.MissingQuote == "" && r.Quote != "" {
		ms[0].Fields = append(ms[0].Fields, schema.Text(schema.FieldQuote, r.Quote))
		ms = append(ms, schema.Set(schema.AuthorPost(r.Author, r.ID), schema.Text(schema.FieldQuoted, r.Quote)))
	}
	totals, err := s.changedTotals(ctx, tx, stored, r, ms[0].Fields)
	if ms[0].Fields = append(ms[0].Fields, totals...); err != nil || len(ms[0].Fields) == 0 {
		return err
	}
	return s.mark(tx, ms...)
}

// version compares the time of r's last edit with that of a stored post.
func (r RemotePost) version(stored social.Post) int {
	return cmp.Or(r.EditedAt, new(time.Time)).Truncate(time.Millisecond).Compare(stored.UpdatedAt())
}

// differsFrom reports whether r has other content than a stored post. Some servers date a post anew when only its totals change.
func (r RemotePost) differsFrom(stored social.Post) bool {
	content := func(p social.Post) []byte {
		parts := []any{p.Text, p.HTML, p.QuoteLine, p.Language, p.Origin, detailsOf(p), slices.Sorted(slices.Values(p.Mentions)), slices.Sorted(slices.Values(p.Tags))}
		for _, m := range p.Media {
			parts = append(parts, m.Description, m.Focus)
		}
		return schema.Document(parts)
	}
	return !bytes.Equal(content(r.Post), content(stored))
}

// edit returns the mutations that replace the content of a stored post. The first two are those of newText.
func (r RemotePost) edit(stored social.Post) []store.Mutation {
	var mentioning []store.FieldValue
	if stored.Visibility != social.Direct {
		mentioning = []store.FieldValue{{ID: schema.FieldEditMentions, Value: schema.EncodeTexts(union(r.Mentions, stored.To))}}
	}
	ms := newText(r.ID, *r.EditedAt, r.Text, mentioning)
	ms[0].Fields = slices.Concat(ms[0].Fields, schema.Named(r.Text, r.Entities), schema.MediaFields(r.Media), []store.FieldValue{
		schema.Text(schema.FieldWarning, r.ContentWarning), schema.Flag(schema.FieldSensitive, r.Sensitive),
		schema.Text(schema.FieldLanguage, r.Language), schema.OriginField(r.Origin), schema.MarkupField(r.Post),
	})
	ms[1].Fields = append(ms[1].Fields, store.FieldValue{ID: schema.FieldReplaced, Value: schema.Document(detailsOf(stored))},
		schema.Text(schema.FieldReplacedMarkup, stored.HTML), store.FieldValue{ID: schema.FieldEditTags, Value: schema.EncodeTexts(r.Tags)})
	for _, m := range stored.Media {
		if !slices.ContainsFunc(r.Media, func(kept social.Media) bool { return kept.ID == m.ID }) {
			ms = append(ms, schema.EndMedia(schema.PostMedia(r.ID, m.ID))...)
		}
	}
	return append(ms, r.fileMutations(r.ID)...)
}

// withPoll adds a change of the poll to the mutations of a post. Only an edit may change its options.
func (r RemotePost) withPoll(stored social.Post, ms []store.Mutation, now time.Time) []store.Mutation {
	had, isEdit := stored.Poll, len(ms) > 1
	same := had != nil && r.Poll != nil && had.Multiple == r.Poll.Multiple && slices.Equal(withoutVotes(had).Options, withoutVotes(r.Poll).Options)
	switch {
	case same && (isEdit || r.Poll.Voters >= had.Voters): // fewer voters mean an older tally
		r.Poll.Revision = had.Revision
	case !isEdit:
		return ms
	case r.Poll != nil:
		r.Poll.Revision = schema.Other(ms[1].Key)
	}
	if field := schema.PollField(r.Poll); !bytes.Equal(field.Value, schema.PollField(had).Value) {
		ms[0].Fields = append(ms[0].Fields, field)
	}
	if isEdit && r.Poll != nil && r.Poll.EndsAt.After(now) {
		ms[1].Fields = append(ms[1].Fields, schema.Time(schema.FieldPollEnd, r.Poll.EndsAt))
		ms = append(ms, store.Mutation{Key: schema.PollDeadline(r.ID, r.Poll.EndsAt), Op: store.Put})
	}
	return ms
}

// SetParent makes a remote post a reply to one that arrived later. It does nothing if the post has a
// parent, or if it would become its own ancestor.
func (s *Service) SetParent(ctx context.Context, id, parentID string) error {
	p, err := s.Inspect(ctx, id)
	if err != nil || p.ReplyTo != "" {
		return err
	}
	parent, err := s.Inspect(ctx, parentID)
	for above, n := parent, 0; err == nil; n++ {
		if above.ID == id || n == maxWhole {
			return nil
		}
		if above.ReplyTo == "" {
			break
		}
		if above, err = s.Inspect(ctx, above.ReplyTo); social.KindOf(err) == social.NotFound {
			err = nil
		}
	}
	if err != nil {
		return err
	}
	return s.mark(ctx, schema.Set(schema.Post(id), schema.Text(schema.FieldLateParent, parentID)),
		schema.Set(schema.AuthorPost(p.Author, id), schema.Text(schema.FieldReplyTo, parentID), schema.Text(schema.FieldReplyAuthor, parent.Author)))
}

// Retract deletes a remote author's post by its URI. If the post arrives later, it is not stored.
func (s *Service) Retract(ctx context.Context, author, uri string) error {
	return txn.RunSerial(ctx, author, func(tx context.Context) error {
		ms := []store.Mutation{schema.DeletedAlias(author, uri)}
		switch p, err := s.byAlias(tx, author, uri); {
		case err == nil:
			ms = append(ms, Removal(p)...)
		case social.KindOf(err) != social.NotFound:
			return err
		}
		if err := consistency.WriteEverywhere(tx, s.rows, store.Write{Mutations: ms}); err != nil {
			return fmt.Errorf("delete a post of %s: %w", author, err)
		}
		return nil
	})
}

// forgottenAtOnce is the number of posts that Forget removes in one write.
const forgottenAtOnce = 20

// Forget removes posts and reposts of one remote author. Unlike deleted ones, they can be stored again.
func (s *Service) Forget(ctx context.Context, all []social.Post) error {
	for some := range slices.Chunk(all, forgottenAtOnce) {
		var ms []store.Mutation
		for _, p := range some {
			if p.RepostOf != "" {
				if err := s.removeReposts(ctx, social.Identity{User: p.Author}, p.RepostOf, p.ID); err != nil {
					return err
				}
				continue
			}
			ms = append(append(ms, Removal(p)...), store.Mutation{Key: schema.Alias(p.Author, p.Origin.URI), Op: store.Remove})
		}
		if len(ms) == 0 {
			continue
		}
		if _, err := s.rows.Write(ctx, store.Write{Mutations: ms, Wait: store.WaitCopies}); err != nil {
			return fmt.Errorf("remove posts of %s: %w", some[0].Author, err)
		}
	}
	return nil
}

// AddChoice records a remote account's vote for the option with a text. Other servers send one vote for
// each choice. Unless the poll allows several, only the first counts.
func (s *Service) AddChoice(ctx context.Context, who social.Identity, id, option string) error {
	p, err := s.Subject(ctx, who, id)
	if err != nil || p.Poll == nil {
		return err
	}
	return txn.Run(ctx, p.ID, func(tx context.Context) error {
		rows, err := s.rows.GetMany(tx, []store.Key{schema.Vote(p.ID, who.User)})
		if err != nil {
			return fmt.Errorf("read a vote on post %s: %w", id, err)
		}
		choices := schema.Choices(rows[0], p.Poll.Revision)
		choice := slices.IndexFunc(p.Poll.Options, func(o social.PollOption) bool { return strings.TrimSpace(o.Text) == strings.TrimSpace(option) })
		if slices.Contains(choices, choice) {
			return nil
		}
		vote, _, err := s.ballot(ctx, who, id, append(choices, choice))
		if err != nil {
			return err
		}
		return s.mark(tx, vote)
	})
}

// MayQuote returns an Invalid error unless who may quote a post in one with a visibility.
func (s *Service) MayQuote(ctx context.Context, who social.Identity, id string, v social.Visibility) error {
	return s.quote(ctx, who, &social.NewPost{Quote: id, Visibility: v})
}

// ApproveQuote records the URI with which another server has approved the quote in a post.
func (s *Service) ApproveQuote(ctx context.Context, id, approval string) error {
	return s.mark(ctx, schema.Set(schema.Post(id), schema.Text(schema.FieldQuoteApproval, approval)))
}

// DetachQuote is RevokeQuote without its checks, for a decision of the quoted author's server.
func (s *Service) DetachQuote(ctx context.Context, quote, id string) error {
	_, err := s.rows.Write(ctx, store.Write{Mutations: []store.Mutation{
		schema.Set(schema.Post(quote), schema.Text(schema.FieldQuote, ""), schema.Flag(schema.FieldQuoteRevoked, true)),
		{Key: schema.RevokedQuote(quote, id), Op: store.Put},
	}})
	if err != nil {
		return fmt.Errorf("revoke quote %s: %w", quote, err)
	}
	return nil
}
