package federation

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"time"

	"grapevine/services/accounts/users"
	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/memo"
)

var (
	errSignature   = unauthenticated("the signature does not match the actor's key")
	errDeletedHere = social.Errorf(social.Forbidden, "the account was deleted here")
)

// verifier finds out which account has signed a request.
type verifier struct {
	*scope
	fetcher  fetcher
	accounts remoteAccounts

	fetchedKeys memo.Table[fetchedKey]
	keyFetches  *flights // by the key's ID
	shares      *shares  // of these fetches
	slow        *recent  // hosts that are not asked for keys
}

// The numbers of keys that are fetched at once.
const keyFetchesOfSite, maxKeyFetches = 32, 256

func newVerifier(remote *Remote) verifier {
	return verifier{
		fetcher: remote.fetcher, accounts: remote.accounts, keyFetches: new(flights), slow: new(recent),
		fetchedKeys: memo.NewTable(remote.cfg.Cache, "fetched_keys", fetchedKey.size),
		shares:      &shares{each: keyFetchesOfSite, all: maxKeyFetches, what: "keys to fetch"},
	}
}

func (c verifier) within(s *scope) verifier {
	c.scope, c.fetcher, c.accounts = s, c.fetcher.within(s), c.accounts.within(s)
	return c
}

// signer returns the account that has made a signature. likely is the URI of the account to try first, or
// "". An account is stored only once its signature is valid.
func (c verifier) signer(ctx context.Context, s activitypub.Signature, likely string) (a account, err error) {
	if activitypub.SameOrigin(likely, s.KeyID) && c.cfg.Steady() {
		// New keys, suspensions and deletions wait for the caches, so those need no renewal before this write.
		leased := store.WithSession(ctx, &store.Request{Brief: true})
		if a, err := c.storedAt(leased, likely); err == nil && s.Verify(a.Keys[s.KeyID]) {
			return a, nil
		}
	}
	var storedKey, generation string
	for _, uri := range []string{likely, strings.TrimSuffix(withoutFragment(s.KeyID), "/main-key")} {
		if !activitypub.SameOrigin(uri, s.KeyID) {
			continue
		}
		a, err = c.storedAt(ctx, uri)
		if a.ID != social.RemoteID(uri) {
			generation = a.ID
		}
		switch storedKey = cmp.Or(a.Keys[s.KeyID], storedKey); {
		case errors.Is(err, users.ErrDeleted):
			return a, errDeletedHere
		case err != nil && !isUnknown(err), s.Verify(a.Keys[s.KeyID]):
			return a, err
		case s.Verify(a.former.Keys[s.KeyID]):
			return a, errDeletedHere
		}
	}
	return c.fetchSigner(ctx, s, s.KeyID+" "+generation, storedKey)
}

// A node does not fetch a key again for keyAge or, if its server was not available, for unavailableKeyAge.
const keyAge, unavailableKeyAge = 10 * time.Second, time.Second

// fetchedKey is the outcome of fetching a key.
type fetchedKey struct {
	owner   *activitypub.Object // nil if err is set
	account account             // zero unless the owner was stored
	err     error
	until   time.Time
	isNew   bool // it was not stored before
	bytes   int
}

func (k fetchedKey) size() int { return 512 + 2*k.bytes }

// fetchSigner is signer for a key that is not stored, or that does not match as storedKey. Any number of
// requests share one fetch. Its outcome is remembered under a name that changes when the account is deleted.
func (c verifier) fetchSigner(ctx context.Context, s activitypub.Signature, name, storedKey string) (account, error) {
	k, err := share(ctx, c.keyFetches, name, func() (fetchedKey, error) {
		k, _ := c.fetchedKeys.Get(name)
		if k.until.After(c.cfg.Now()) && (!k.isNew || keysOf(k.owner)[s.KeyID] != storedKey) { // even a new key may have been replaced
			return k, nil
		}
		return c.fetchKey(ctx, s, name, storedKey)
	})
	switch err = cmp.Or(err, k.err); {
	case err != nil:
	case !s.Verify(keysOf(k.owner)[s.KeyID]):
		return account{}, errSignature
	case k.account.ID != "":
		return k.account, nil
	default:
		k.account, err = c.accounts.storeAccount(ctx, k.owner)
	}
	if isRefusal(err) {
		err = unauthenticated("the key of the signature cannot be fetched: %v", err)
	}
	return k.account, err
}

// fetchKey fetches the owner of a key, and remembers the outcome. An error is not remembered.
func (c verifier) fetchKey(
	ctx context.Context, s activitypub.Signature, name, storedKey string,
) (k fetchedKey, _ error) {
	host := activitypub.Host(s.KeyID)
	if c.slow.expiry(host).After(c.cfg.Now()) {
		return k, errSlow
	}
	end, err := c.shares.begin(host)
	if err != nil {
		return k, err
	}
	defer end()
	waiting, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	if k.owner, err = c.fetcher.keyOwner(waiting, s.KeyID); err == nil {
		key := keysOf(k.owner)[s.KeyID]
		if s.Verify(key) || storedKey != "" && key != "" && key != storedKey { // or a bad signature could keep a new key out
			k.account, err = c.accounts.storeAccount(waiting, k.owner)
			k.isNew = err == nil && key != storedKey && s.Verify(key)
		}
		k.bytes = len(schema.Document(k.owner))
	}
	switch k.until = c.cfg.Now().Add(keyAge); {
	case err == nil:
	case waiting.Err() != nil:
		if ctx.Err() == nil {
			c.slow.add(host, c.cfg.Now(), slowAge)
		}
		return k, errSlow
	case isUnreachable(err):
		k = fetchedKey{err: err, until: c.cfg.Now().Add(unavailableKeyAge)}
	case isRefusal(err):
		k = fetchedKey{err: err, until: k.until}
	default:
		return k, err
	}
	c.fetchedKeys.Put(name, k)
	return k, nil
}

// keyOwner fetches the actor that a key names as its owner. The key's URI leads to the actor, to a
// part of it, or to the key alone.
func (c fetcher) keyOwner(ctx context.Context, keyID string) (*activitypub.Object, error) {
	o, err := c.fetch(ctx, keyID)
	if err != nil || o.IsActor() {
		return o, err
	}
	for _, k := range o.Keys {
		if k.ID == keyID && activitypub.SameOrigin(k.Owner, keyID) {
			return c.fetch(ctx, k.Owner)
		}
	}
	return nil, social.Errorf(social.NotFound, "it names no owner on its server")
}
