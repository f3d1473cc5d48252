package posts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/social"
	"grapevine/store"
)

// Create publishes a post by who. If n has a Key with which who has already made a post,
// Create returns that post instead. It fails with social.ErrReview if a moderator must approve.
func (s *Service) Create(ctx context.Context, who social.Identity, n social.NewPost) (social.Post, error) {
	return s.publish(ctx, who, n, func(ctx context.Context, p social.Post) error { return s.vet(ctx, p, true) })
}

// Approve is Create for a post that a moderator has approved.
func (s *Service) Approve(ctx context.Context, who social.Identity, n social.NewPost) (social.Post, error) {
	return s.publish(ctx, who, n, nil)
}

// postCheck applies the moderation rules to a new post. It is nil for an approved one.
type postCheck func(context.Context, social.Post) error

func (s *Service) publish(ctx context.Context, who social.Identity, n social.NewPost, check postCheck) (social.Post, error) {
	if err := prepare(who, &n); err != nil {
		return social.Post{}, err
	}
	once := schema.Once{Rows: s.rows, Now: s.now, User: who.User, Key: n.Key}
	return schema.Perform(ctx, once, func(ctx context.Context, id string) (social.Post, error) {
		v, err := s.one(ctx, who, id)
		if err != nil {
			return social.Post{}, err
		}
		return s.single(ctx, who, v.post)
	}, func(remember schema.Remember) (social.Post, error) {
		return s.create(ctx, who, n, check, remember)
	})
}

func (s *Service) create(ctx context.Context, who social.Identity, n social.NewPost, check postCheck, remember schema.Remember) (social.Post, error) {
	asked := n
	p, err := s.compose(ctx, who, &n)
	if err == nil && check != nil {
		err = cmp.Or(validatePoll(n.Poll, p.CreatedAt), check(ctx, p))
	}
	if err != nil {
		return social.Post{}, err
	}
	thread, err := s.threadField(ctx, p)
	if err != nil {
		return social.Post{}, err
	}
	write := creation(p, p.ReplyToAuthor)
	write.Mutations = append(write.Mutations, s.ownHomeEntry(p)...)
	if isUndecided(asked, p) {
		if p, write, err = s.undecided(asked, p); err != nil {
			return social.Post{}, err
		}
	}
	write.Mutations[0].Fields = append(write.Mutations[0].Fields, thread...)
	write.Mutations[1].Fields = append(write.Mutations[1].Fields, s.federates(ctx, p)...)
	if err := remember(ctx, &write, p.ID); err != nil {
		return social.Post{}, err
	}
	if _, err := s.rows.Write(ctx, write); err != nil {
		return social.Post{}, fmt.Errorf("write post %s: %w", p.ID, schema.NotFoundAsBehind(err))
	}
	return p, nil
}

// Check returns the error with which Create would reject a post at the given time, as far as is
// known now. It also returns the post to store until then. That post has its visibility set, and
// ids for the names in its To and its text, because a name may pass to another account.
func (s *Service) Check(ctx context.Context, who social.Identity, n social.NewPost, at time.Time) (social.NewPost, error) {
	kept := n
	if err := prepare(who, &kept); err != nil {
		return n, err
	}
	p, err := s.compose(ctx, who, &kept)
	switch {
	case err != nil:
		return n, err
	case isUndecided(n, p):
		return n, errNoDefault
	}
	if len(kept.Names) == 0 {
		kept.Host = ""
	}
	return kept, cmp.Or(validatePoll(n.Poll, at), s.vet(ctx, p, true))
}

var errAnonymous = social.Errorf(social.Unauthenticated, "log in to post")

// prepare validates a new post by who, and normalizes its text and language.
func prepare(who social.Identity, n *social.NewPost) error {
	if who.Anonymous() {
		return errAnonymous
	}
	n.Text = text.Lines(n.Text)
	var err error
	n.Language, err = social.ParseLanguage(n.Language)
	checked := *n
	checked.Visibility = cmp.Or(n.Visibility, social.Direct) // compose finds the real one
	return cmp.Or(validate(checked), err)
}

func validate(n social.NewPost) error {
	if err := cmp.Or(n.Visibility.Validate(), validateTo(n), n.QuotePolicy.Validate(), validateTexts(n.Text, n.ContentWarning)); err != nil {
		return err
	}
	if n.Text == "" && len(n.Media) == 0 && n.Quote == "" {
		return blank("text")
	}
	return nil
}

// compose builds the post. It checks the posts that n refers to, and resolves its visibility,
// recipients and mentions, which it also sets in n.
func (s *Service) compose(ctx context.Context, who social.Identity, n *social.NewPost) (p social.Post, err error) {
	var parent social.Post
	if n.ReplyTo != "" {
		if parent, err = s.referred(ctx, who, "reply_to", n.ReplyTo); err != nil {
			return p, err
		}
	}
	n.LocalOnly = n.LocalOnly || parent.LocalOnly
	if n.Visibility == "" {
		if err := s.inherit(ctx, who, n, parent); err != nil {
			return p, err
		}
	}
	if n.Quote != "" {
		if err := s.quote(ctx, who, n); err != nil {
			return p, err
		}
	}
	found, err := s.mentionsIn(ctx, n)
	if err != nil {
		return p, err
	}
	mentions := text.UsersOf(found)
	if err := checkMentions(mentions, n.AllowedMentions); err != nil {
		return p, err
	}
	to, err := s.recipients(ctx, who, n, parent, mentions)
	if err != nil {
		return p, err
	}
	if n.LocalOnly && slices.ContainsFunc(to, social.IsRemote) {
		return p, social.InvalidField("local_only", "the post has recipients on other servers; remove them, or turn local_only off")
	}
	if n.Visibility == social.Direct {
		mentions, to = to, nil
	}
	media, err := s.media(ctx, who, "", n.Media)
	if err != nil {
		return p, err
	}
	now := s.now()
	slot, _ := social.SlotOf(who.User)
	p = social.Post{
		ID: social.OrderedID(slot, now), Author: who.User, Text: n.Text, ReplyTo: parent.ID, ReplyToAuthor: parent.Author,
		Visibility: n.Visibility, CreatedAt: now.UTC().Truncate(time.Millisecond), Mentions: union(mentions, to), To: to,
		Tags: text.TagsOf(found), Entities: found, Media: media,
		ContentWarning: n.ContentWarning, Poll: openPoll(n.Poll, now), Quote: n.Quote, Language: n.Language,
		QuotePolicy: quotePolicy(n.Visibility, n.QuotePolicy), LocalOnly: n.LocalOnly,
	}
	p.Sensitive = n.Sensitive || hasMediaAndWarning(p)
	return p, nil
}

// hasMediaAndWarning reports whether a post has both media and a content warning. That makes it
// sensitive, because apps hide only the text behind the warning.
func hasMediaAndWarning(p social.Post) bool { return p.ContentWarning != "" && len(p.Media) > 0 }

// referred returns the post that a field names, which who must be able to see; for a repost, the
// original. Absence is confirmed by a majority, since a client may reply on another node
// right after the post was made.
func (s *Service) referred(ctx context.Context, who social.Identity, field, id string) (social.Post, error) {
	v, err := s.confirmed(ctx, who, id)
	if social.KindOf(err) == social.NotFound {
		return social.Post{}, social.InvalidField(field, "there is no such post")
	}
	if err != nil {
		return social.Post{}, err
	}
	return v.subject().post, nil
}

// creation returns the write that creates a post and its entries in the index of the author's
// posts and, if it is direct, in the author's conversations. All are in the author's slot. A remote
// author has only the first two.
func creation(p social.Post, answered string) store.Write {
	post := store.Mutation{Key: schema.Post(p.ID), Op: store.Put, Value: schema.EncodePost(p)}
	post.Fields = schema.Named(p.Text, p.Entities)
	if p.RepostOf != "" {
		post.Fields = []store.FieldValue{{ID: schema.FieldRepostOf, Value: []byte(p.RepostOf)}}
	}
	post.Fields = append(post.Fields, schema.Extras(p)...)
	write := store.Write{Mutations: append(make([]store.Mutation, 0, 3), post, schema.NewAuthorPost(p, answered))}
	if social.IsRemote(p.Author) {
		return write
	}
	if p.Visibility == social.Direct && len(p.Mentions) > 0 {
		write.Mutations = append(write.Mutations, schema.NewDirect(p.Author, p.ID, p.Author, p.Mentions))
	}
	write.Mutations = append(write.Mutations, changeMedia(p.ID, nil, p.Media)...)
	return write
}

// Revise changes a post by who. The previous text is kept. The mentions change with the text,
// except for direct posts and while names cannot be resolved. Recipients never change. Media
// that the post no longer has are deleted.
func (s *Service) Revise(ctx context.Context, who social.Identity, id string, patch social.PostPatch) (social.Post, error) {
	if patch.Text != nil {
		patch.Text = new(text.Lines(*patch.Text))
	} else if patch == (social.PostPatch{Host: patch.Host}) {
		return social.Post{}, social.InvalidField("text", "is required unless you set media")
	}
	p, err := schema.Latest(ctx, func(ctx context.Context) (social.Post, error) { return s.own(ctx, who, id) })
	stored := p
	if err == nil {
		p, err = s.single(ctx, who, p)
	}
	if err != nil {
		return social.Post{}, err
	}
	if err := s.editable(ctx, p); err != nil {
		return social.Post{}, err
	}
	if err := cmp.Or(validatePatch(stored, patch), s.checkPollEdit(ctx, p, patch)); err != nil {
		return social.Post{}, err
	}
	t := p.Text
	if patch.Text != nil {
		t = *patch.Text
	}
	edit, err := s.setText(ctx, &p, t, patch.Host)
	if err == nil && patch.Media != nil {
		edit, err = s.replaceMedia(ctx, who, &p, *patch.Media, edit)
	}
	if err == nil {
		setWarning(&p, patch, &edit[0])
		err = cmp.Or(setLanguage(&p, patch.Language, &edit[0]), s.setQuotePolicy(&p, patch.QuotePolicy, &edit[0]))
	}
	if err == nil {
		edit, err = s.replacePoll(&p, patch, edit)
	}
	if err == nil {
		err = s.vet(ctx, p, false)
	}
	if err != nil {
		return social.Post{}, err
	}
	edit[1].Fields = append(edit[1].Fields, store.FieldValue{ID: schema.FieldReplaced, Value: schema.Document(detailsOf(stored))})
	edit[1].Fields = append(edit[1].Fields, s.federates(ctx, p)...)
	if stored.Poll != nil || p.Poll != nil || stored.QuotePolicy != p.QuotePolicy { // the next vote or quote depends on it
		err = schema.WriteEverywhere(ctx, s.rows, store.Write{Mutations: edit})
	} else {
		_, err = s.rows.Write(ctx, store.Write{Mutations: edit})
	}
	if err != nil {
		return social.Post{}, fmt.Errorf("edit post %s: %w", id, schema.NotFoundAsBehind(err))
	}
	p.Card = p.CurrentCard()
	if patch.Sensitive != nil || patch.Poll != nil {
		return s.Get(ctx, who, id) // a moderator's sensitive flag still applies, and votes may
	}
	return p, nil
}

// validatePatch checks the texts that a post would have after a patch.
func validatePatch(p social.Post, patch social.PostPatch) error {
	t, hasMedia := *cmp.Or(patch.Text, &p.Text), len(p.Media) > 0
	if patch.Media != nil {
		hasMedia = len(*patch.Media) > 0
	}
	switch {
	case t != "" || hasMedia || p.Quote != "" || p.MissingQuote != "":
		return validateTexts(t, *cmp.Or(patch.ContentWarning, &p.ContentWarning))
	case patch.Text != nil:
		return blank("text")
	}
	return social.InvalidField("media", "a post without text needs at least one attachment; add text, or delete the post")
}

// setWarning changes the content warning and sensitive flag of p, and adds them to the mutation of
// its row.
func setWarning(p *social.Post, patch social.PostPatch, m *store.Mutation) {
	if patch.ContentWarning != nil {
		p.ContentWarning, m.Fields = *patch.ContentWarning, append(m.Fields, schema.Text(schema.FieldWarning, *patch.ContentWarning))
	}
	if hasMediaAndWarning(*p) {
		patch.Sensitive = new(true)
	}
	if patch.Sensitive != nil {
		p.Sensitive, m.Fields = *patch.Sensitive, append(m.Fields, schema.Flag(schema.FieldSensitive, *patch.Sensitive))
	}
}

// setLanguage changes the language of p unless to is nil, and adds that to the mutation of its row.
func setLanguage(p *social.Post, to *string, m *store.Mutation) (err error) {
	if to != nil {
		p.Language, err = social.ParseLanguage(*to)
		m.Fields = append(m.Fields, schema.Text(schema.FieldLanguage, p.Language))
	}
	return err
}

// setText replaces the text of p, and returns the mutations for that. The first one changes the
// post row, and the second creates the edit row.
func (s *Service) setText(ctx context.Context, p *social.Post, t, host string) ([]store.Mutation, error) {
	at := p.NextUpdate(s.now())
	found, users, err := s.resolveNames(ctx, t, append(s.hosts(host), text.HostsOf(p.Text, p.Entities)...), nil)
	switch {
	case errors.Is(err, store.ErrUnavailable):
		users = map[string]string{} // the users that the post mentioned before
		for _, e := range p.Entities {
			users[e.Username] = e.User
		}
	case err != nil:
		return nil, err
	}
	users, _ = s.addAddresses(ctx, t, found, users, lookupWait(p.LocalOnly, false)) // the others are resolved later
	found = text.ResolveAddresses(t, found, users)
	var mentioning []store.FieldValue
	if p.Visibility != social.Direct {
		if err == nil {
			p.Mentions = union(text.UsersOf(found), p.To)
		}
		mentioning = []store.FieldValue{{ID: schema.FieldEditMentions, Value: schema.EncodeTexts(p.Mentions)}}
	}
	edit := newText(p.ID, at, t, mentioning)
	edit[0].Fields = append(edit[0].Fields, schema.Named(t, found)...)
	p.Text, p.EditedAt, p.Tags, p.Entities = t, &at, text.TagsOf(found), found
	return edit, nil
}

func (s *Service) editable(ctx context.Context, p social.Post) error {
	if p.RepostOf != "" {
		return social.Errorf(social.Conflict, "a repost has no text to edit")
	}
	edits, err := s.rows.Count(ctx, schema.Of(schema.FamilyEdit, p.ID, "", false, social.MaxEdits))
	if err != nil {
		return fmt.Errorf("count edits of post %s: %w", p.ID, err)
	}
	if edits == social.MaxEdits {
		return social.Errorf(social.Conflict, "the post has reached the limit of %d edits", social.MaxEdits)
	}
	return nil
}

// newText returns the mutations that replace the text of a post, along with the given
// fields, and record the edit in its history.
func newText(id string, at time.Time, text string, with []store.FieldValue) []store.Mutation {
	edit := schema.EncodeEdit(at, text)
	slot, _ := social.SlotOf(id)
	return []store.Mutation{
		{
			Key: schema.Post(id), Op: store.Update, If: store.IfExists,
			Fields: append([]store.FieldValue{{ID: schema.FieldEdit, Value: edit}}, with...),
		},
		{Key: schema.Edit(id, social.NewID(slot, at)), Op: store.Put, Value: edit, Fields: with},
	}
}

// Delete removes a post by who. Its entry in the index of the author's posts is hidden,
// and stays until fan-out has removed the derived rows.
func (s *Service) Delete(ctx context.Context, who social.Identity, id string) error {
	p, err := s.own(ctx, who, id)
	if err != nil {
		return err
	}
	if p.RepostOf != "" {
		return s.removeReposts(ctx, who, p.RepostOf, id)
	}
	if err := schema.WriteEverywhere(ctx, s.rows, store.Write{Mutations: Removal(p)}); err != nil {
		return fmt.Errorf("delete post %s: %w", id, schema.NotFoundAsBehind(err))
	}
	return nil
}

// Removal returns the mutations that delete a post that is not a repost. They fail with
// store.ErrNotFound if it is gone.
func Removal(p social.Post) []store.Mutation {
	removal := schema.PostRemoval(p.Author, p.ID)
	removal[0].If = store.IfExists
	if p.Visibility != social.Public {
		removal = append(removal, store.Mutation{Key: schema.NeverPublic(p.ID), Op: store.Put})
	}
	if p.Pinned {
		removal = append(removal, store.Mutation{Key: schema.Pinned(p.Author, p.ID), Op: store.Remove})
	}
	return append(removal, changeMedia(p.ID, p.Media, nil)...)
}

// own returns a post written by who. Absence is confirmed by a majority, since other
// nodes may have the post before this one.
func (s *Service) own(ctx context.Context, who social.Identity, id string) (social.Post, error) {
	if who.Anonymous() {
		return social.Post{}, social.Errorf(social.Unauthenticated, "log in to change your posts")
	}
	v, err := schema.Confirm(ctx, func(ctx context.Context) (*view, error) { return s.one(ctx, who, id) })
	if err != nil {
		return social.Post{}, err
	}
	if v.post.Author != who.User {
		return social.Post{}, social.Errorf(social.Forbidden, "only the author can change a post")
	}
	return v.post, nil
}
