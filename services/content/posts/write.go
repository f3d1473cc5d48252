package posts

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/watermark"
)

// Create publishes a post by who. If n has a Key with which who has already made a post,
// Create returns that post instead. It fails with social.ErrReview if a moderator must approve.
func (s *Service) Create(ctx context.Context, who social.Identity, n social.NewPost) (social.Post, error) {
	return s.publish(ctx, who, n, func(ctx context.Context, p social.Post) error { return s.vet(ctx, p, true) })
}

// CreateScheduled is Create for a post that is due. It takes the files that were purged meanwhile out of n.
func (s *Service) CreateScheduled(ctx context.Context, who social.Identity, n *social.NewPost) (social.Post, error) {
	return s.withoutPurged(ctx, n, func() (social.Post, error) { return s.Create(ctx, who, *n) })
}

// Approve is CreateScheduled for a post that a moderator has approved.
func (s *Service) Approve(ctx context.Context, who social.Identity, n social.NewPost) (social.Post, error) {
	return s.withoutPurged(ctx, &n, func() (social.Post, error) { return s.publish(ctx, who, n, nil) })
}

// postCheck applies the moderation rules to a new post. It is nil for an approved one.
type postCheck func(context.Context, social.Post) error

func (s *Service) publish(ctx context.Context, who social.Identity, n social.NewPost, check postCheck) (social.Post, error) {
	if err := prepare(who, &n); err != nil {
		return social.Post{}, err
	}
	once := txn.Once{Rows: s.rows, Now: s.now, User: who.User, Key: n.Key}
	return txn.Perform(ctx, once, func(ctx context.Context, id string) (social.Post, error) {
		v, err := s.one(ctx, who, id)
		if err != nil {
			return social.Post{}, err
		}
		return s.single(ctx, who, v.post)
	}, func(remember txn.Remember) (social.Post, error) {
		return s.create(ctx, who, n, check, remember)
	})
}

func (s *Service) create(ctx context.Context, who social.Identity, n social.NewPost, check postCheck, remember txn.Remember) (social.Post, error) {
	p, err := s.compose(ctx, who, &n)
	if err != nil {
		return social.Post{}, err
	}
	thread, err := s.threadField(ctx, p)
	if err != nil {
		return social.Post{}, err
	}
	defer s.watermarks.Begin(watermark.Writing).End() // after compose, which may wait for other servers
	p.KeyHash = schema.KeyHash(who.User, n.Key)
	return txn.Result(ctx, who.User, func(tx context.Context) (social.Post, error) {
		p, err := s.attach(tx, who, s.dated(p, n), n.Media)
		if err == nil && check != nil {
			err = cmp.Or(validatePoll(n.Poll, p.CreatedAt), check(ctx, p))
		}
		if err != nil {
			return social.Post{}, err
		}
		write := creation(p, p.ReplyToAuthor)
		write.Independent = true
		write.Mutations[0].Fields = append(write.Mutations[0].Fields, thread...)
		write.Mutations[1].Fields = append(write.Mutations[1].Fields, s.federates(ctx, p)...)
		write.Mutations = append(write.Mutations, pendingMentions(p.ID, p.Text, s.hosts(n.Host), n.Names)...)
		if err := remember(&write, p.ID); err != nil {
			return social.Post{}, err
		}
		if _, err := s.rows.Write(tx, write); err != nil {
			return social.Post{}, fmt.Errorf("write post %s: %w", p.ID, err)
		}
		return p, nil
	})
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
	if err == nil {
		p, err = s.attach(ctx, who, s.dated(p, kept), kept.Media)
	}
	if err != nil {
		return n, err
	}
	if kept.Names == nil {
		kept.Host = ""
	}
	return kept, cmp.Or(validatePoll(n.Poll, at), s.vet(ctx, p, true))
}

var errAnonymous = social.Errorf(social.Unauthenticated, "log in to post")

// prepare validates a new post by who, and normalizes its text, language and data.
func prepare(who social.Identity, n *social.NewPost) error {
	if who.Anonymous() {
		return errAnonymous
	}
	n.Text = text.Lines(n.Text)
	var inLanguage, inData error
	n.Language, inLanguage = social.ParseLanguage(n.Language)
	n.Data, inData = social.ParseData(n.Data)
	checked := *n
	checked.Visibility = cmp.Or(n.Visibility, social.Direct) // compose finds the real one
	return cmp.Or(validate(checked), inLanguage, inData)
}

func validate(n social.NewPost) error {
	if err := cmp.Or(n.Visibility.Validate(), validateTo(n), n.QuotePolicy.Validate(), n.ReplyPolicy.Validate(), validateTexts(n.Text, n.ContentWarning)); err != nil {
		return err
	}
	if isEmpty(n) {
		return blank("text")
	}
	return nil
}

func isEmpty(n social.NewPost) bool { return n.Text == "" && len(n.Media) == 0 && n.Quote == "" }

// compose builds the post, without what dated and attach add. It checks the posts that n refers to, and resolves its visibility,
// recipients and mentions, which it also sets in n.
func (s *Service) compose(ctx context.Context, who social.Identity, n *social.NewPost) (p social.Post, err error) {
	var parent social.Post
	if n.ReplyTo != "" {
		if parent, err = s.referred(ctx, who, "reply_to", n.ReplyTo); err == nil {
			err = s.MayReply(ctx, who, parent)
		}
		if err != nil {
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
	n.LocalOnly = n.LocalOnly || n.DefaultLocalOnly && takesLocalDefault(*n, parent.Author)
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
	p = social.Post{
		Author: who.User, Text: n.Text, ReplyTo: parent.ID, ReplyToAuthor: parent.Author,
		Visibility: n.Visibility, Mentions: union(mentions, to), To: to,
		Tags: text.TagsOf(found), Entities: found, Sensitive: n.Sensitive,
		ContentWarning: n.ContentWarning, Quote: n.Quote, Language: n.Language, Data: n.Data,
		QuotePolicy: quotePolicy(n.Visibility, n.QuotePolicy), ReplyPolicy: n.ReplyPolicy.Limit(), LocalOnly: n.LocalOnly,
	}
	if p.Visibility.Open() {
		p.Group = parent.Group
	}
	return p, nil
}

// dated returns a composed post with its id, its time and its poll.
func (s *Service) dated(p social.Post, n social.NewPost) social.Post {
	now := s.now()
	slot, _ := social.SlotOf(p.Author)
	p.ID, p.CreatedAt, p.Poll = social.OrderedID(slot, now), now.UTC().Truncate(time.Millisecond), openPoll(n.Poll, now)
	return p
}

// attach returns a new post with who's uploads.
func (s *Service) attach(ctx context.Context, who social.Identity, p social.Post, uploads []string) (_ social.Post, err error) {
	p.Media, err = s.media(ctx, who, "", uploads)
	p.Sensitive = p.Sensitive || hasMediaAndWarning(p)
	return p, err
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
		return social.Post{}, social.InvalidField(field, "there is no such post").WithCode(social.CodePostNotFound)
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
	post, listed := schema.NewPost(p, answered)
	write := store.Write{Mutations: append(make([]store.Mutation, 0, 3), post, listed)}
	if social.IsRemote(p.Author) {
		return write
	}
	if p.Visibility == social.Direct && len(p.Mentions) > 0 {
		write.Mutations = append(write.Mutations, schema.NewDirect(p.Author, p.ID, p.Author, p.Mentions))
	}
	write.Mutations = append(write.Mutations, changeMedia(p.ID, nil, p.Media)...)
	return write
}

// Delete removes a post by who. Its entry in the index of the author's posts is hidden,
// and stays until fan-out has removed the derived rows.
func (s *Service) Delete(ctx context.Context, who social.Identity, id string) error {
	return s.changeOwn(ctx, who, id, func(tx context.Context, p social.Post) error {
		if p.RepostOf != "" {
			return s.removeReposts(tx, who, p.RepostOf, id)
		}
		if _, err := s.rows.Write(tx, store.Write{Mutations: Removal(p)}); err != nil {
			return fmt.Errorf("delete post %s: %w", id, err)
		}
		return nil
	})
}

// Removal returns the mutations that delete a post that is not a repost. They fail with
// store.ErrNotFound if it is gone.
func Removal(p social.Post) []store.Mutation {
	removal := schema.PostRemoval(p.Author, p.ID)
	removal[0].If = store.IfExists
	if !p.IsPublic() {
		removal = append(removal, store.Mutation{Key: schema.NeverPublic(p.ID), Op: store.Put})
	}
	if p.Pinned {
		removal = append(removal, store.Mutation{Key: schema.Pinned(p.Author, p.ID), Op: store.Remove})
	}
	return slices.Concat(removal, schema.DeletedAttempt(p), changeMedia(p.ID, p.Media, nil))
}

// Unhiding returns the mutations that put back the row of a post that an action has hidden. They fail like those of
// Restoration.
func Unhiding(p social.Post, hidden schema.Hidden, action string) []store.Mutation {
	p.Media = nil // its files are still attached
	ms := Restoration(p, action)
	hidden.Fields[schema.FieldRestoredBy] = []byte(action)
	ms[0].Value, ms[0].Fields = hidden.Value, hidden.Fields.Fields()
	if p.Pinned {
		ms = append(ms, store.Mutation{Key: schema.Pinned(p.Author, p.ID), Op: store.Put})
	}
	return append(ms, store.Mutation{Key: schema.HiddenPost(p.ID), Op: store.Remove})
}

// Restoration returns the mutations that bring back a post that was removed without being hidden, as before
// data format 6. Its media are new uploads.
// They fail with store.ErrExists until fan-out has finished with the removal.
func Restoration(p social.Post, action string) []store.Mutation {
	ms := creation(p, p.ReplyToAuthor).Mutations
	ms[0].Fields, ms[1].If = append(ms[0].Fields, schema.Text(schema.FieldRestoredBy, action)), store.IfAbsent
	if p.EditedAt != nil {
		ms[0].Fields = append(ms[0].Fields, schema.Time(schema.FieldEditedAt, *p.EditedAt))
	}
	if p.ImportedAt != nil {
		ms[0].Fields = append(ms[0].Fields, schema.Time(schema.FieldImported, *p.ImportedAt))
	}
	return ms
}

// own returns a post written by who. Absence is confirmed by a majority, since other
// nodes may have the post before this one.
func (s *Service) own(ctx context.Context, who social.Identity, id string) (social.Post, error) {
	if who.Anonymous() {
		return social.Post{}, social.Errorf(social.Unauthenticated, "log in to change your posts")
	}
	v, err := consistency.Confirm(ctx, func(ctx context.Context) (*view, error) { return s.one(ctx, who, id) })
	if err != nil {
		return social.Post{}, err
	}
	if v.post.Author != who.User {
		return social.Post{}, social.Errorf(social.Forbidden, "only the author can change a post")
	}
	return v.post, nil
}

// changeOwn runs a transaction on a post written by who.
func (s *Service) changeOwn(ctx context.Context, who social.Identity, id string, decide func(tx context.Context, p social.Post) error) error {
	if _, err := s.own(ctx, who, id); err != nil {
		return err
	}
	return s.change(ctx, id, decide)
}

// change runs a transaction on a post, whoever may see it.
func (s *Service) change(ctx context.Context, id string, decide func(tx context.Context, p social.Post) error) error {
	return txn.Run(ctx, id, func(tx context.Context) error {
		p, err := s.Inspect(tx, id)
		if err != nil {
			return err
		}
		return decide(tx, p)
	})
}
