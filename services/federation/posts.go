package federation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"grapevine/services/content/posts"
	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

const (
	// quietAge is the age from which a post that was fetched notifies nobody.
	quietAge = time.Hour
	// editedAge is the age from which a post that arrives in an Update counts as fetched.
	editedAge = 24 * time.Hour
	// lateAge is the age from which a delivered post is listed by its arrival even while the cluster may be split.
	lateAge = 10 * time.Second
)

// arrival says how a post has reached the community.
type arrival struct {
	fetched  bool // it was not delivered as a new post
	depth    int  // the number of posts that were fetched on the way to it
	approved bool // by a moderator
	created  bool // it came in its Create, so its totals are its first
}

// remotePosts fetches and stores the posts of other servers, with the posts and accounts that they refer to.
type remotePosts struct {
	*scope
	posts       *posts.Service
	media       Media
	moderation  Moderation
	fetcher     fetcher
	accounts    remoteAccounts
	broadcaster broadcaster

	slowFiles *recent // domains whose files a new post does not wait for
	started   time.Time
}

func newRemotePosts(cfg fullConfig, remote *Remote) remotePosts {
	return remotePosts{
		posts: cfg.Posts, media: cfg.Media, moderation: cfg.Moderation,
		fetcher: remote.fetcher, accounts: remote.accounts, slowFiles: new(recent), started: remote.cfg.Now(),
	}
}

func (c remotePosts) within(s *scope) remotePosts {
	c.scope, c.broadcaster = s, broadcaster{s}
	c.fetcher, c.accounts = c.fetcher.within(s), c.accounts.within(s)
	return c
}

// briefly limits the wait for other servers, as fetcher.briefly does.
func (c remotePosts) briefly(ctx context.Context, wait time.Duration) remotePosts {
	c.fetcher = c.fetcher.briefly(ctx, wait)
	c.accounts.fetcher = c.fetcher
	return c
}

// storePost stores or updates a post that came from its own server.
func (c remotePosts) storePost(ctx context.Context, o *activitypub.Object, how arrival) (social.Post, error) {
	if !o.IsPost() || !activitypub.SameOrigin(o.ID, o.Author) {
		return social.Post{}, social.Errorf(social.NotFound, "%.100q is not a post by an account of its server", o.ID)
	}
	author, err := c.accounts.account(ctx, o.Author)
	if err != nil {
		return social.Post{}, err
	}
	if author.Standing.Hidden() {
		return social.Post{}, social.Errorf(social.Forbidden, "the account is %s", author.Standing)
	}
	r := posts.RemotePost{Post: social.Post{Author: author.ID, Visibility: o.Visibility(author.Followers)}}
	age := c.cfg.Now().Sub(o.Published)
	r.Quiet = how.fetched && age > quietAge
	// Both sides of a split may get a post, and can agree only on an id that follows from its date.
	r.IsNew = !how.fetched && (age > lateAge || c.cfg.Steady())
	r.Reported = posts.Reported{Likes: o.Totals.Likes, Reposts: o.Totals.Shares, Replies: o.Totals.Replies, AreFirst: how.created}
	mentions, err := c.mentionsOf(ctx, o, r.Visibility)
	if err != nil {
		return r.Post, err
	}
	r.Mentions = mentions.ids
	if err := c.checkWanted(ctx, author, r.Post); err != nil {
		return r.Post, err
	}
	parent, parentErr := c.parentOf(ctx, o, author, how.depth)
	if parentErr != nil && !isRefusal(parentErr) && !isUnreachable(parentErr) {
		return r.Post, parentErr
	}
	if err := c.checkReplyPolicy(ctx, o, author, parent); err != nil {
		return r.Post, err
	}
	quoted, revoked, err := c.quotedBy(ctx, o, r.Post, how.depth)
	if err != nil {
		return r.Post, err
	}
	r.ReplyTo, r.ReplyToAuthor, r.Quote = parent.ID, parent.Author, quoted.ID
	r.MissingParent, r.Group = parentErr != nil, groupIn(o, author, parent, mentions)
	translator{c.scope}.translate(&r, o, author, mentions, c.quoteLinks(ctx, o, quoted))
	if !how.approved {
		if err := c.vet(ctx, o, author, r.Shown(), quoted); err != nil {
			if stored, unknown := c.posts.ByURI(ctx, o.ID); unknown == nil && isRefusal(err) {
				return stored, nil // it keeps its earlier version
			}
			return r.Post, err
		}
	}
	if how.created && isMember(parent.Author) { // in place of addReaderOf, which writes to another partition
		answered := received{Target: parent.ID, Author: parent.Author}
		r.With = []store.Mutation{answered.Put(schema.Received(author.ID, "reply "+o.ID))}
	}
	p, err := c.receiveWithFiles(ctx, r)
	if err != nil {
		return p, err
	}
	if how.created {
		if err := c.acceptReply(ctx, author, parent, p.ID, o); err != nil {
			return p, err
		}
	}
	if revoked && p.Quote != "" {
		return p, c.posts.DetachQuote(ctx, p.ID, p.Quote)
	}
	if quoted.Origin != nil && quoted.Author != author.ID && o.Quote.Authorization != "" {
		err = c.listApproved(ctx, quoted.Author, o.Quote.Authorization, p.ID)
	}
	if r.With == nil || p.ReplyTo != parent.ID { // a post that is stored already may get its parent only now
		err = errors.Join(err, c.broadcaster.addReaderOf(ctx, parent, author.ID))
	}
	err = errors.Join(err, c.broadcaster.addReaderOf(ctx, quoted, author.ID))
	if parentErr != nil && p.ReplyTo == "" {
		err = errors.Join(err, c.awaitParent(ctx, p, o.InReplyTo, isUnreachable(parentErr), how.depth))
	}
	return p, errors.Join(err, c.adoptReplies(ctx, p, o.Published))
}

// checkWanted refuses a private post that no member can read.
func (c remotePosts) checkWanted(ctx context.Context, author account, p social.Post) error {
	switch {
	case p.Visibility.Open() || slices.ContainsFunc(p.Mentions, isMember):
		return nil
	case p.Visibility == social.Followers:
		// A request counts too, since the post may overtake its Accept.
		found, err := c.rows.ScanMany(consistency.Everyone(ctx), schema.Of(schema.FamilyApplicant, author.ID, "", false, 1), schema.Of(schema.FamilyFollower, author.ID, "", false, 1),
			schema.Of(schema.FamilyAuthorPost, author.ID, "", false, 1))
		if err != nil || len(found[0])+len(found[1])+len(found[2]) > 0 {
			return err
		}
	}
	return social.Errorf(social.NotFound, "the post is not for any member")
}

// knownPost returns the post with a URI, of a member or not, without fetching. Nobody on another server
// can refer to a local-only post.
func (c remotePosts) knownPost(ctx context.Context, uri string) (social.Post, error) {
	id := c.ownPost(uri)
	if id == "" {
		return c.posts.ByURI(ctx, uri)
	}
	p, err := c.posts.Inspect(ctx, id)
	if err == nil && (p.LocalOnly || p.RepostOf != "") {
		return social.Post{}, social.Errorf(social.NotFound, "there is no post %s", id)
	}
	return p, err
}

// admittedPost is knownPost for a server that the community federates with. mayFetch is set if the post is
// not stored, but that server may have it.
func (c remotePosts) admittedPost(ctx context.Context, uri string) (p social.Post, mayFetch bool, err error) {
	isOwn := c.ownPost(uri) != ""
	if err := c.admit(uri); err != nil && !isOwn {
		return p, false, err
	}
	p, err = c.knownPost(ctx, uri)
	return p, !isOwn && social.KindOf(err) == social.NotFound, err
}

// refreshPost is fetchPost for a post that nobody has delivered.
func (c remotePosts) refreshPost(ctx context.Context, uri string, depth int) (social.Post, *activitypub.Object, error) {
	return c.fetchPost(ctx, uri, arrival{fetched: true, depth: depth})
}

// fetchPost fetches a post and stores it, or deletes it if its server says that it is gone.
func (c remotePosts) fetchPost(ctx context.Context, uri string, how arrival) (social.Post, *activitypub.Object, error) {
	o, err := c.fetcher.fetch(ctx, uri)
	if errors.Is(err, errGone) {
		if p, unknown := c.posts.ByURI(ctx, uri); unknown == nil {
			err = cmp.Or(c.posts.Retract(ctx, p.Author, uri), err)
		}
	}
	if err != nil {
		return social.Post{}, nil, err
	}
	p, err := c.storePost(ctx, o, how)
	return p, o, err
}

// addReaders records that remote accounts have one of the members' posts.
func (c broadcaster) addReaders(ctx context.Context, post string, users []string) error {
	keys := make([]store.Key, len(users))
	for i, user := range users {
		keys[i] = schema.RemoteReader(post, user)
	}
	rows, err := c.rows.GetMany(ctx, keys)
	if err != nil {
		return fmt.Errorf("read the readers of post %s: %w", post, err)
	}
	var ms []store.Mutation
	for i, row := range rows {
		if !row.Exists() {
			ms = append(ms, store.Mutation{Key: keys[i], Op: store.Put})
		}
	}
	if len(ms) == 0 {
		return nil
	}
	return c.write(ctx, ms...)
}

// addReaderOf records that a remote account has a post, if that is a member's.
func (c broadcaster) addReaderOf(ctx context.Context, p social.Post, user string) error {
	if !isMember(p.Author) {
		return nil
	}
	return c.addReaders(ctx, p.ID, []string{user})
}
