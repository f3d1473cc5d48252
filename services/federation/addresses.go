package federation

import (
	"context"
	"errors"
	"net/url"
	"strings"
	"sync"
	"time"

	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/text"
	"grapevine/services/social"
)

// WebFinger connects addresses and actors. Its answers are not cached: only the stored accounts remember them.

// fingerTimeout limits the check of an address, without which the actor's own host is used.
const fingerTimeout = 2 * time.Second

// finger asks the server of an address for its actor. The address may have capitals, as may the one that it
// returns. That is the same unless the server names another.
func (c fetcher) finger(ctx context.Context, address string) (activitypub.Finger, error) {
	_, host, _ := strings.Cut(address, "@")
	ask := func(address string) (activitypub.Finger, error) {
		return c.fingerAt(ctx, "https://"+host+"/.well-known/webfinger?resource="+url.QueryEscape("acct:"+address), address)
	}
	f, err := ask(address)
	if lower := strings.ToLower(address); errors.Is(err, errMissing) && lower != address {
		f, err = ask(lower)
	}
	if !errors.Is(err, errMissing) {
		return f, err
	}
	d, unread := c.read(ctx, "", "https://"+host+"/.well-known/host-meta", "application/xrd+xml, application/xml, text/xml")
	if isUnreachable(unread) {
		return f, unread
	}
	if target := activitypub.FingerURL(d.body, "acct:"+address); target != "" {
		return c.fingerAt(ctx, target, address)
	}
	return f, err
}

func (c fetcher) fingerAt(ctx context.Context, target, address string) (activitypub.Finger, error) {
	d, err := c.read(ctx, "", target, "application/jrd+json, application/json")
	if err != nil {
		return activitypub.Finger{}, err
	}
	f, err := activitypub.ParseFinger(d.body)
	if err != nil {
		return f, social.Errorf(social.NotFound, "@%s: %v", address, err)
	}
	var ok bool
	if f.Address, ok = text.SpelledAddress(f.Address); !ok || sameAddress(f.Address, address) {
		f.Address = address
	}
	return f, nil
}

func sameAddress(a, b string) bool {
	a, _ = text.Address(a)
	b, _ = text.Address(b)
	return a == b
}

// discover asks for the account at an address, whatever is stored. As in Mastodon, a server may refer to
// one other address.
func (c remoteAccounts) discover(ctx context.Context, address string) (account, error) {
	f, err := c.fetcher.finger(ctx, address)
	if err != nil {
		return account{}, err
	}
	if f.Address != address {
		if other, err := c.fetcher.finger(ctx, f.Address); err == nil && other.Address == f.Address {
			f = other
		}
	}
	if err := c.admit(f.Actor); err != nil {
		return account{}, err
	}
	if a, err := c.storedAt(ctx, f.Actor); !isUnknown(err) && (err != nil || c.holds(ctx, a, f.Address)) {
		return a, err
	}
	return c.fetchAccount(ctx, f.Actor)
}

// holds reports whether an address leads to a stored account here.
func (c remoteAccounts) holds(ctx context.Context, a account, address string) bool {
	u, err := c.users.Find(ctx, "@"+address)
	return sameAddress(a.Username, address) && (err != nil || u.ID == a.ID)
}

// addressOf returns the address of an actor, given the one that it has on its own host, and the stored one, if any.
// The actor or its host may name an address on another domain, whose WebFinger must then confirm it. If WebFinger gives
// the address to another actor, this one's name gets a suffix.
func (c remoteAccounts) addressOf(ctx context.Context, o *activitypub.Object, onHost, stored string) string {
	ctx, cancel := context.WithTimeout(ctx, fingerTimeout)
	defer cancel()
	if claimed, ok := text.SpelledAddress(o.Address); ok && !sameAddress(claimed, onHost) {
		address, _, err := c.confirmAddress(ctx, o, claimed)
		if address != "" {
			return address
		}
		if err != nil && !isRefusal(err) && sameAddress(stored, claimed) {
			return stored
		}
	}
	name, host, _ := strings.Cut(onHost, "@")
	id := social.RemoteID(o.ID)
	suffixed := name + "~" + strings.ToLower(id[len(id)-8:]) + "@" + host
	storedName, _, _ := strings.Cut(stored, "@")
	switch address, isTaken, err := c.confirmAddress(ctx, o, onHost); {
	case isTaken:
		return suffixed
	case err != nil && !isRefusal(err) && (sameAddress(stored, suffixed) || strings.EqualFold(storedName, name)):
		return stored
	case address != "":
		return address
	}
	return onHost
}

// confirmAddress returns the address that WebFinger confirms for an actor that claims one, or "". isTaken is set
// if it gives the claimed one to another actor. err is that of the last request.
func (c remoteAccounts) confirmAddress(
	ctx context.Context, o *activitypub.Object, claimed string,
) (address string, isTaken bool, _ error) {
	f, err := c.fetcher.finger(ctx, claimed)
	if err != nil {
		return "", false, err
	}
	if f.Actor != o.ID {
		if holder, err := c.fetcher.fetch(ctx, f.Actor); err != nil || holder.ID != o.ID { // it may have several URLs
			return "", true, nil
		}
	}
	if f.Address == claimed {
		return claimed, false, nil
	}
	other, err := c.fetcher.finger(ctx, f.Address)
	if err == nil && other.Actor == f.Actor {
		return f.Address, false, nil
	}
	return claimed, false, err
}

// Accounts implements posts.Federation.
func (s *Remote) Accounts(ctx context.Context, addresses []string, wait time.Duration) (map[string]string, error) {
	c, err := s.open(ctx)
	if err != nil {
		return nil, unlessRefused(err)
	}
	return s.accounts.within(c).accountsAt(ctx, addresses, wait)
}

// accountsAt is accountAt for several addresses at once, which waits for other servers unless wait is 0. If some
// cannot be looked up now, it returns the others, and Unavailable.
func (c remoteAccounts) accountsAt(
	ctx context.Context, addresses []string, wait time.Duration,
) (_ map[string]string, err error) {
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

// accountAt returns the id of the remote account at an address. Only if mayFetch is set, it asks the server for
// one that is unknown or stale.
func (c remoteAccounts) accountAt(ctx context.Context, address string, mayFetch bool) (string, error) {
	id, err := c.users.Resolve(ctx, "@"+address)
	if err == nil && mayFetch && c.refreshIfStale(ctx, id) {
		id, err = c.users.Resolve(ctx, "@"+address)
	}
	if social.KindOf(err) != social.NotFound || !mayFetch {
		return id, err
	}
	a, err := c.discover(ctx, address)
	if err != nil {
		return "", err
	}
	return c.users.Resolve(ctx, a.ID) // it may be suspended
}

// staleWait is how long a request waits to check an address that was not checked for profileAge.
const staleWait = 2 * time.Second

// refreshIfStale reports whether it has tried to refresh an account, because that is older than profileAge.
func (c remoteAccounts) refreshIfStale(ctx context.Context, id string) bool {
	a, err := c.stored(ctx, id)
	if err != nil || c.cfg.Now().Sub(a.Fetched) < profileAge || !c.refresher.mayRefresh(profileOf(a.User), searchRefresh) {
		return false
	}
	c.fetchesTotals = false
	_ = c.briefly(ctx, staleWait).refreshAccount(ctx, a) // what is stored is served then
	return true
}
