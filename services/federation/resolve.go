package federation

import (
	"context"
	"regexp"
	"strings"
	"sync"
	"time"

	"grapevine/services/content/posts"
	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/ratelimit"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/social"
)

// lookupTimeout is how long a request waits for other servers. It is below the request's own timeout.
const lookupTimeout = 8 * time.Second

// resolver finds the account or the post that a member has named by an address or a URL.
type resolver struct {
	*scope
	posts       *posts.Service
	fetcher     fetcher
	refresher   *refresher
	accounts    remoteAccounts
	remotePosts remotePosts

	limit      *ratelimit.Limiter // for each member
	backfilled *recent            // accounts whose posts were asked for lately
}

func newResolver(cfg fullConfig, remote *Remote, p remotePosts) resolver {
	return resolver{
		posts: cfg.Posts, fetcher: remote.fetcher, refresher: remote.refresher, accounts: remote.accounts,
		remotePosts: p,
		limit:       ratelimit.New(300, time.Second, "too many lookups on other servers"), backfilled: new(recent),
	}
}

func (c resolver) within(s *scope) resolver {
	c.scope, c.fetcher = s, c.fetcher.within(s)
	c.accounts, c.remotePosts = c.accounts.within(s), c.remotePosts.within(s)
	return c
}

// IsResolvable reports whether a search query is an address or an https URL.
func IsResolvable(query string) bool {
	_, isAddress := text.Address(query)
	return isAddress || activitypub.Host(strings.TrimSpace(query)) != ""
}

// Resolve finds the account at an address, or the account or post at a URL, for a member. It asks the
// other server for what is not stored. It fails with NotFound if there is nothing that the member may see.
func (s *Service) Resolve(ctx context.Context, who social.Identity, query string) (found social.Resolved, _ error) {
	if who.Anonymous() {
		return found, social.Errorf(social.Unauthenticated, "log in to look up accounts and posts")
	}
	if !IsResolvable(query) {
		return found, social.InvalidField("q", "must be an address such as @ada@example.org, or an https URL")
	}
	c, err := s.open(ctx)
	if err != nil {
		return found, err
	}
	return s.resolver.within(c).search(ctx, who, query)
}

// search is Resolve for a valid query.
func (c resolver) search(ctx context.Context, who social.Identity, query string) (found social.Resolved, _ error) {
	err := c.limit.Take(time.Now(), who.User)
	if err != nil {
		return found, err
	}
	var user, post string
	c.accounts.fetchesTotals = true // not for the accounts that remotePosts stores on its way to a post
	err = c.accounts.lookUp(ctx, lookupTimeout, func(ctx context.Context) (err error) {
		user, post, err = c.resolve(ctx, strings.TrimSpace(query))
		return err
	})
	switch {
	case isRefusal(err):
		return found, social.Errorf(social.NotFound, "nothing was found: %v", err)
	case err != nil:
		return found, err
	case post != "":
		found.Post, err = c.posts.View(ctx, who, post)
		return found, err
	}
	u, err := c.users.Get(ctx, user)
	if err != nil || u.Origin == nil {
		return social.Resolved{User: &u}, err
	}
	c.refresher.refresh(profileOf(u), searchRefresh)
	awaitTotals := func(ctx context.Context) error { return c.accounts.awaitTotals(ctx, u.ID) }
	_ = c.accounts.lookUp(ctx, totalsWait+time.Second, awaitTotals) // it is served without them
	if c.backfilled.add(u.ID, c.cfg.Now(), profileAge) {
		err = c.queue(ctx, job{Actor: u.ID, Kind: schema.FetchOutbox})
	}
	return social.Resolved{User: &u}, err
}

// resolve returns a reference to an account, or the id of a post.
func (c resolver) resolve(ctx context.Context, query string) (user, post string, _ error) {
	if address, ok := text.SpelledAddress(query); ok {
		if name, local := text.LocalName(address, c.Domain, c.handleDomain()); local && (strings.HasSuffix(address, "@"+c.Domain) || strings.HasSuffix(address, "@"+c.handleDomain())) {
			return "@" + name, "", nil
		}
		user, err := c.accounts.accountAt(ctx, address, true)
		return user, "", err
	}
	query, err := c.cfg.Foreign.URI(ctx, c.base, activitypub.ASCII(query))
	if err != nil {
		return "", "", err
	}
	if user, post = c.memberOf(query), c.ownPost(query); user != "" || post != "" {
		return user, post, nil
	}
	if name, ok := strings.CutPrefix(query, c.base+"/@"); ok {
		return "@" + name, "", nil
	}
	if err := c.admit(query); err != nil {
		return "", "", err
	}
	if a, err := c.storedAt(ctx, query); err == nil {
		return a.ID, "", nil
	}
	if p, err := c.storedPost(ctx, query); err == nil {
		return "", p.ID, nil
	}
	o, err := c.fetcher.locate(ctx, query, acceptPage)
	if err == nil && o.Is("Create") && o.Object != nil {
		o, err = c.fetcher.fetch(ctx, o.Object.ID)
	}
	if err != nil {
		return "", "", err
	}
	if o.IsActor() {
		a, err := c.accounts.storeAccount(ctx, o)
		return a.ID, "", err
	}
	p, err := c.remotePosts.storePost(ctx, o, arrival{fetched: true})
	return "", p.ID, err
}

// postPage matches the page of a post on Mastodon and GoToSocial.
var postPage = regexp.MustCompile(`/@([\w.-]+)/(?:statuses/)?(\w+)$`)

// storedPost returns the remote post with a URI or at a page. The page of a private post cannot be fetched, so
// its URI is guessed.
func (c resolver) storedPost(ctx context.Context, url string) (social.Post, error) {
	if guess := postPage.ReplaceAllString(url, "/users/$1/statuses/$2"); guess != url {
		if p, err := c.posts.ByURI(ctx, guess); err == nil && p.Origin.URL == url {
			return p, nil
		}
	}
	return c.posts.ByURI(ctx, url)
}

// Posts returns the ids of the posts at some URIs or URLs, as far as it finds them within wait. It fetches those
// that are not stored unless wait is 0, but not their parents.
func (s *Service) Posts(ctx context.Context, uris []string, wait time.Duration) map[string]string {
	c, err := s.open(ctx)
	if err != nil {
		return nil
	}
	accounts, remotePosts := s.accounts.within(c), s.remotePosts.within(c)
	ids := make([]string, len(uris))
	var lookups sync.WaitGroup
	for i, uri := range uris {
		find := func(ctx context.Context) error { // the caller reports what is missing
			uri, err := c.cfg.Foreign.URI(ctx, c.base, uri)
			if err != nil {
				return err
			}
			var p social.Post
			if wait == 0 {
				p, _, err = remotePosts.admittedPost(ctx, uri)
			} else {
				p, err = remotePosts.briefly(ctx, wait).referred(ctx, uri, maxDepth)
			}
			if err == nil {
				ids[i] = p.ID
			}
			return err
		}
		if wait == 0 {
			_ = find(ctx)
		} else {
			lookups.Go(func() { _ = accounts.lookUp(ctx, 2*wait, find) })
		}
	}
	lookups.Wait()
	found := map[string]string{}
	for i, uri := range uris {
		found[uri] = ids[i]
	}
	return found
}
