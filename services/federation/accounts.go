package federation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/semaphore"

	"grapevine/services/accounts/users"
	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/social"
	"grapevine/store"
)

const (
	// profileAge is the age at which a remote account is fetched again, when it is next active.
	profileAge = 24 * time.Hour
	// suspendedAge replaces it while its server has suspended it, since being active suggests that this has ended.
	suspendedAge = time.Hour

	// Limits of a remote profile, in bytes. Other servers allow more than members get.
	maxDisplayName, maxBio, maxField = 400, 6000, 1000
	maxFields, maxEmoji              = 16, 50
)

// account is a remote account.
type account struct {
	social.User
	schema.Actor
	isDeleted bool          // by moderators; it has only its id, URI and inbox
	former    schema.Former // set by storedAt
}

// stored returns a remote account by its id, without fetching.
func (c *scope) stored(ctx context.Context, id string) (a account, err error) {
	a.User, a.Actor, err = c.users.Remote(ctx, id)
	return a, err
}

// storedAt is like stored, for the current account at a URI. If that is unknown, it has only its id and former.
func (c *scope) storedAt(ctx context.Context, uri string) (a account, err error) {
	a.User, a.Actor, a.former, err = c.users.RemoteAt(ctx, uri)
	return a, err
}

// recipient is like stored, but also returns an account that moderators have deleted.
func (c *scope) recipient(ctx context.Context, id string) (account, error) {
	a, err := c.stored(ctx, id)
	if !errors.Is(err, users.ErrDeleted) {
		return a, err
	}
	rows, unread := consistency.GetConfirmed(ctx, c.rows, schema.ContactRows(id)...)
	if unread != nil {
		return a, fmt.Errorf("read the deleted account %s: %w", id, unread)
	}
	if contact := schema.ContactOf(id, rows); contact.URI != "" {
		a.ID, a.Origin, a.Inbox, a.isDeleted, err = id, &social.Origin{URI: contact.URI}, contact.Inbox, true, nil
	}
	return a, err
}

// eachAccount visits the recipients among some ids. If one is missing and not deleted, it goes on, and fails with missing.
func (c *scope) eachAccount(ctx context.Context, ids []string, visit func(account)) (incomplete error) {
	for some := range slices.Chunk(ids, chunk) {
		keys := make([]store.Key, len(some))
		for i, id := range some {
			keys[i] = schema.User(id)
		}
		rows, err := c.rows.GetMany(c.cached(ctx), keys) // those that are missing are read again
		if err != nil {
			return fmt.Errorf("read %d accounts: %w", len(keys), err)
		}
		for i, id := range some {
			var a account
			if a.User, a.Actor, err = schema.DecodeRemoteUser(id, rows[i]); !rows[i].Exists() && social.IsRemote(id) {
				if a, err = c.recipient(ctx, id); unlessRefused(err) != nil {
					return err
				} else if isUnknown(err) {
					incomplete = missing{err}
				}
			}
			if err == nil {
				visit(a)
			}
		}
	}
	return incomplete
}

// isFollowed reports whether a member follows a remote account.
func (c *scope) isFollowed(ctx context.Context, id string) (bool, error) {
	n, err := c.rows.Count(ctx, schema.Of(schema.FamilyFollower, id, "", false, 1))
	if err != nil {
		return false, fmt.Errorf("read the followers of %s: %w", id, err)
	}
	return n > 0, nil
}

// isUnknown reports whether an error of stored means that the account may be fetched.
func isUnknown(err error) bool {
	return social.KindOf(err) == social.NotFound && !errors.Is(err, users.ErrDeleted)
}

// remoteAccounts finds, fetches and stores the accounts of other servers.
type remoteAccounts struct {
	*scope
	fetcher   fetcher
	refresher *refresher
	lookups   *semaphore.Weighted // members' requests that wait for another server
	recent    *recent             // the servers and the changes of keys that were noted lately

	checksMove    bool // the accounts that are stored start no further check of a move
	fetchesTotals bool // the caller fetches the numbers of the accounts that are stored
}

// maxLookups is the maximum number of members' requests to a node that wait for other servers.
const maxLookups = 256

func newRemoteAccounts(f fetcher, r *refresher) remoteAccounts {
	return remoteAccounts{fetcher: f, refresher: r, lookups: semaphore.NewWeighted(maxLookups), recent: new(recent)}
}

func (c remoteAccounts) within(s *scope) remoteAccounts {
	c.scope, c.fetcher = s, c.fetcher.within(s)
	return c
}

// briefly limits the wait for other servers, as fetcher.briefly does.
func (c remoteAccounts) briefly(ctx context.Context, wait time.Duration) remoteAccounts {
	c.fetcher = c.fetcher.briefly(ctx, wait)
	return c
}

// lookUp runs a function that waits for other servers during a request.
func (c remoteAccounts) lookUp(ctx context.Context, wait time.Duration, do func(context.Context) error) error {
	if !c.lookups.TryAcquire(1) {
		return social.Errorf(social.Overloaded, "too many requests are waiting for other servers; try again in a moment")
	}
	defer c.lookups.Release(1)
	waiting, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	err := do(waiting)
	if err != nil && waiting.Err() != nil {
		return errSlow
	}
	return err
}

// account returns the remote account with a URI, and fetches it unless it is stored.
func (c remoteAccounts) account(ctx context.Context, uri string) (account, error) {
	if err := c.admit(uri); err != nil {
		return account{}, err
	}
	if a, err := c.storedAt(ctx, uri); !isUnknown(err) {
		return a, err
	}
	return c.fetchAccount(ctx, uri)
}

func (c remoteAccounts) fetchAccount(ctx context.Context, uri string) (account, error) {
	o, err := c.fetcher.fetch(ctx, uri)
	if err != nil {
		return account{}, err
	}
	return c.storeAccount(ctx, o)
}

// refreshAccount fetches a stored account again, and deletes it if its server says that it is gone. If that fails,
// or the account has lost its address, it asks where the address leads now.
func (c remoteAccounts) refreshAccount(ctx context.Context, a account) error {
	o, err := c.fetcher.fetch(ctx, a.Origin.URI)
	switch {
	case errors.Is(err, errGone):
		err = c.users.DeleteRemote(ctx, a.User, nil)
	case err == nil && o.ID == a.Origin.URI:
		var now account
		if now, err = c.storeAccount(ctx, o); err != nil || sameAddress(now.Username, a.Username) {
			return err
		}
	}
	f, unknown := c.fetcher.finger(ctx, a.Username)
	switch {
	case errors.Is(err, errMissing) && errors.Is(unknown, errGone):
		return c.users.DeleteRemote(ctx, a.User, nil)
	case unknown != nil || f.Actor == a.Origin.URI:
		return err
	}
	_, err = c.fetchAccount(ctx, f.Actor)
	return err
}

// storeAccount stores an actor that came from its own server. Its numbers are fetched in the background.
func (c remoteAccounts) storeAccount(ctx context.Context, o *activitypub.Object) (account, error) {
	old, err := c.storedAt(ctx, o.ID)
	if err != nil && !isUnknown(err) {
		return account{}, err
	}
	if old.former.HasAny(keysOf(o)) {
		return account{}, users.ErrDeleted
	}
	a, pictures, err := translator{c.scope}.accountOf(old.ID, o)
	if err != nil {
		return a, err
	}
	a.Username = c.addressOf(ctx, o, a.Username, old.Username)
	rule := c.ruleFor(a)
	if a.DomainStanding = rule.Action.Standing(); rule.RejectMedia {
		a.Avatar, a.Header, a.Origin.Emoji, pictures = "", "", nil, nil
	}
	if a.User, a.Actor, err = c.users.PutRemote(ctx, a.User, a.Actor, old.former, pictures); err != nil {
		return a, err
	}
	c.noteServer(ctx, a, false)
	if !c.fetchesTotals {
		c.refresher.refreshTotals(a.User)
	}
	return a, errors.Join(c.noteKeys(ctx, old, a), c.noteMove(ctx, a, o.MovedTo))
}

var notInName = regexp.MustCompile(`^[^\pL\pN_]|[^\pL\pN_.~-]`)

// accountOf translates an actor. It also returns the account's pictures.
func (c translator) accountOf(id string, o *activitypub.Object) (a account, pictures []schema.RemoteFile, _ error) {
	host := activitypub.Host(o.ID)
	claimed, _, _ := strings.Cut(strings.TrimPrefix(o.Address, "acct:"), "@")
	name := cmp.Or(notInName.ReplaceAllString(activitypub.Truncate(cmp.Or(o.Username, claimed), 64), "_"), "_")
	address, ok := text.SpelledAddress(name + "@" + host)
	if !o.IsActor() || o.Inbox == "" || !ok {
		return a, nil, social.Errorf(social.NotFound, "%.100q is not an account with an inbox", o.ID)
	}
	now := c.cfg.Now().UTC()
	a.Actor = schema.Actor{
		Inbox: cmp.Or(o.SharedInbox, o.Inbox), Outbox: o.Outbox, Followers: o.Followers, Featured: o.Featured, Keys: keysOf(o), Updated: o.Updated, Fetched: now,
		SuspendedThere: o.Suspended, Following: o.Following,
	}
	a.User = social.User{
		ID: id, Group: o.Is("Group"), Username: address, DisplayName: cmp.Or(activitypub.Truncate(activitypub.Line(o.Name), maxDisplayName), name),
		Origin: originOf(o), Locked: o.Locked, Bot: o.Is("Service", "Application"), Undiscoverable: !o.Discoverable, Unindexed: !o.Indexable,
	}
	if o.Published.Before(now) {
		a.CreatedAt = o.Published
	}
	c.describe(&a.User, o)
	a.Aliases = new(o.Aliases[:min(len(o.Aliases), social.MaxAliases)])
	a.Origin.Emoji, pictures = emojiOf(a.ID, o)
	picture := func(source activitypub.Attachment, scope string) string {
		if source.URL == "" {
			return ""
		}
		pictures = append(pictures, schema.NewRemoteFile(a.ID, scope+" "+o.ID, source.URL, social.Media{Type: "image/png"}))
		return pictures[len(pictures)-1].URL
	}
	a.Avatar, a.Header = picture(o.Icon, "avatar"), picture(o.Image, "header")
	return a, pictures, nil
}

// keysOf returns the keys that an actor claims, by their URIs. They must be on its own server.
func keysOf(o *activitypub.Object) map[string]string {
	keys := map[string]string{}
	for _, k := range o.Keys {
		if activitypub.SameOrigin(k.ID, o.ID) && cmp.Or(k.Owner, o.ID) == o.ID {
			keys[k.ID] = k.PEM
		}
	}
	return keys
}

// originOf returns the origin of an actor or a post. As on Mastodon, only a post may have its page on another
// server, which bridges need. In a link aggregator, such a URL is what the post is about.
func originOf(o *activitypub.Object) *social.Origin {
	origin := &social.Origin{URI: o.ID, URL: o.ID, Domain: activitypub.Host(o.ID)}
	if activitypub.SameOrigin(o.URL, o.ID) || o.URL != "" && o.IsPost() && !o.Is("Page") {
		origin.URL = o.URL
	}
	return origin
}

var shortcode = regexp.MustCompile(`^[A-Za-z0-9_]{1,128}$`)

// emojiOf returns the custom emoji of an actor or a post, and their images, which belong to an account.
func emojiOf(owner string, o *activitypub.Object) (all []social.Emoji, images []schema.RemoteFile) {
	for _, t := range o.Tags {
		code := strings.Trim(t.Name, ":")
		listed := slices.ContainsFunc(all, func(e social.Emoji) bool { return e.Shortcode == code })
		if t.Type == "Emoji" && t.Href != "" && shortcode.MatchString(code) && !listed && len(all) < maxEmoji {
			image := schema.NewRemoteFile(owner, "emoji "+owner, t.Href, social.Media{Type: "image/png"})
			all, images = append(all, social.Emoji{Shortcode: code, URL: image.URL, StaticURL: image.PreviewURL, Hidden: true}), append(images, image)
		}
	}
	return all, images
}
