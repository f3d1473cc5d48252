package federation

import (
	"context"
	"strings"
	"sync"
	"time"

	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/social"
)

const (
	// lookupTimeout is how long a request waits for other servers. It is below the request's own timeout.
	lookupTimeout = 8 * time.Second
	// threadAge is how long a node does not fetch a thread again.
	threadAge = 5 * time.Minute
)

// lookUp runs a function that waits for other servers during a request.
func (c community) lookUp(ctx context.Context, wait time.Duration, do func(context.Context) error) error {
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
	if err == nil {
		err = s.resolves.Take(time.Now(), who.User)
	}
	if err != nil {
		return found, err
	}
	var user, post string
	err = c.lookUp(ctx, lookupTimeout, func(ctx context.Context) (err error) {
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
	if err == nil && u.Origin != nil && s.recent.add("outbox "+u.ID, s.cfg.Now(), profileAge) {
		err = c.queue(ctx, job{Actor: u.ID, Kind: schema.FetchOutbox})
	}
	return social.Resolved{User: &u}, err
}

// resolve returns a reference to an account, or the id of a post.
func (c community) resolve(ctx context.Context, query string) (user, post string, _ error) {
	if address, ok := text.Address(query); ok {
		if name, local := text.LocalName(address, c.Domain); local && strings.HasSuffix(address, "@"+c.Domain) {
			return "@" + name, "", nil
		}
		user, err := c.accountAt(ctx, address, true)
		return user, "", err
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
	if a, err := c.stored(ctx, social.RemoteID(query)); err == nil {
		return a.ID, "", nil
	}
	if p, err := c.posts.ByURI(ctx, query); err == nil {
		return "", p.ID, nil
	}
	o, err := c.locate(ctx, query)
	if err == nil && o.Is("Create") && o.Object != nil {
		o, err = c.fetch(ctx, o.Object.ID)
	}
	if err != nil {
		return "", "", err
	}
	if o.IsActor() {
		a, err := c.storeAccount(ctx, o)
		return a.ID, "", err
	}
	p, err := c.storePost(ctx, o, arrival{fetched: true})
	return "", p.ID, err
}

// accountAt returns the id of the remote account at an address. It asks its server only if mayFetch is set.
func (c community) accountAt(ctx context.Context, address string, mayFetch bool) (string, error) {
	id, err := c.users.Resolve(ctx, "@"+address)
	if social.KindOf(err) != social.NotFound || !mayFetch {
		return id, err
	}
	f, err := c.finger(ctx, address)
	if err != nil {
		return "", err
	}
	a, err := c.account(ctx, f.Actor)
	if err != nil {
		return "", err
	}
	return c.users.Resolve(ctx, a.ID) // it may be suspended
}

// Accounts implements posts.Federation.
func (s *Service) Accounts(ctx context.Context, addresses []string, wait time.Duration) (map[string]string, error) {
	c, err := s.open(ctx)
	if err != nil {
		return nil, unlessRefused(err)
	}
	ids, errs := make([]string, len(addresses)), make([]error, len(addresses))
	var lookups sync.WaitGroup
	for i, address := range addresses {
		lookups.Go(func() {
			if ids[i], errs[i] = c.accountAt(ctx, address, false); isRefusal(errs[i]) && wait > 0 {
				errs[i] = c.lookUp(ctx, wait, func(ctx context.Context) (err error) {
					ids[i], err = c.accountAt(ctx, address, true)
					return err
				})
			}
		})
	}
	lookups.Wait()
	found := map[string]string{}
	for i, address := range addresses {
		if errs[i] == nil {
			found[address] = ids[i]
		} else if !isRefusal(errs[i]) {
			err = unreachable("@"+address+" cannot be looked up now; try again later", 0)
		}
	}
	return found, err
}

// Posts returns the ids of the posts at some URIs or URLs, as far as it finds them within wait. It fetches those
// that are not stored, but not their parents.
func (s *Service) Posts(ctx context.Context, uris []string, wait time.Duration) map[string]string {
	c, err := s.open(ctx)
	if err != nil {
		return nil
	}
	ids := make([]string, len(uris))
	var lookups sync.WaitGroup
	for i, uri := range uris {
		lookups.Go(func() {
			_ = c.lookUp(ctx, 2*wait, func(ctx context.Context) error { // the caller reports what is missing
				p, err := c.briefly(ctx, wait).referred(ctx, uri, maxDepth)
				if err == nil {
					ids[i] = p.ID
				}
				return err
			})
		})
	}
	lookups.Wait()
	found := map[string]string{}
	for i, uri := range uris {
		found[uri] = ids[i]
	}
	return found
}

// CompleteThread implements posts.Federation.
func (s *Service) CompleteThread(ctx context.Context, p social.Post) {
	if !p.Visibility.Open() || !s.recent.add("thread "+p.ID, s.cfg.Now(), threadAge) {
		return
	}
	if c, err := s.open(ctx); err == nil {
		_ = c.queue(ctx, job{Actor: p.Author, Kind: schema.FetchThread, Subject: p.Origin.URI}) // the thread is served without it
	}
}
