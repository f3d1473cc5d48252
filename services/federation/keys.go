package federation

import (
	"context"
	"crypto/cipher"
	"crypto/rsa"
	"crypto/x509"
	"errors"
	"fmt"

	"filippo.io/keygen"
	"golang.org/x/sync/semaphore"

	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/secrets"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/memo"
)

const keyBits = 2048

// keyring has the accounts' private keys. A key is derived from the account's id and the cluster secret at its creation,
// so all nodes arrive at the same without talking to each other. That is slow, so it is also stored, encrypted.
// The keys of a server that the community has taken over are only stored.
type keyring struct {
	rows     store.Rows
	secrets  *secrets.Keyring
	ciphers  *secrets.Keys[cipher.AEAD]
	cached   memo.Table[signingKey]
	loads    flights
	deriving *semaphore.Weighted // so that requests for many actors take at most one core
}

type signingKey struct {
	*rsa.PrivateKey
	from *secrets.Set
	run  int // of a takeover
}

func newKeyring(cfg RemoteConfig) *keyring {
	return &keyring{
		rows: cfg.Rows, secrets: cfg.Secrets, ciphers: secrets.Derive("encryption of signing keys", secrets.GCM), deriving: semaphore.NewWeighted(1),
		cached: memo.NewTable(cfg.Cache, "signing_keys", func(signingKey) int { return 2 * keyBits }),
	}
}

// signingKey returns the key of an account, and its URI.
func (c fetcher) signingKey(ctx context.Context, user string) (*rsa.PrivateKey, string, error) {
	name, err := c.published(ctx, c.keyURI(user))
	if err != nil {
		return nil, "", err
	}
	key, err := c.keys.of(ctx, user, c.Foreign)
	return key, name[0], err
}

// signDocument adds a member's signature to an activity, without which Mastodon drops it when a relay passes it on.
func (c fetcher) signDocument(ctx context.Context, member string, activity []byte) ([]byte, error) {
	key, name, err := c.signingKey(ctx, member)
	if err == nil {
		err = c.signing.Acquire(ctx, 1)
	}
	if err != nil {
		return nil, err
	}
	defer c.signing.Release(1)
	signed, err := activitypub.SignDocument(activity, name, key, c.cfg.Now())
	if err != nil {
		c.cfg.Log.Warn("sending an activity to a relay without its signature", "err", err)
		return activity, nil
	}
	return signed, nil
}

// of returns the key of an account, even a deleted one.
func (k *keyring) of(ctx context.Context, user string, t schema.Takeover) (*rsa.PrivateKey, error) {
	set := k.secrets.Load()
	if key, ok := k.cached.Get(user); ok && key.from == set && key.run == t.Run {
		return key.PrivateKey, nil
	}
	return share(ctx, &k.loads, user, func() (*rsa.PrivateKey, error) {
		key, err := k.load(ctx, user, secretsOf(set, user), t.Exists() && (social.IsForeign(user) || user == social.Operators))
		if err == nil {
			k.cached.Put(user, signingKey{key, set, t.Run})
		}
		return key, err
	})
}

func secretsOf(set *secrets.Set, user string) []secrets.Secret {
	return set.AsOf(social.TimeOf(user), secrets.FederationKeys)
}

// ImportedKey returns the mutations that give an account, or the instance actor, a private key in PKCS #1. The first
// row outlives the account, whose Delete must be signed.
func (s *Service) ImportedKey(user string, der []byte) []store.Mutation {
	sealed := s.keys.ciphers.Of(secretsOf(s.keys.secrets.Load(), user)[0]).Seal(nil, nil, der, []byte(user))
	return []store.Mutation{schema.PutForeign(schema.ForeignKey, user, schema.ForeignEntry{Sealed: sealed}), {Key: schema.SigningKey(user), Op: store.Put, Value: sealed}}
}

// load returns the stored key if it is from one of these secrets, and otherwise derives it from the first. A key is
// from an earlier secret if the node that stored it had not yet learned of a rotation.
func (k *keyring) load(ctx context.Context, user string, from []secrets.Secret, isForeign bool) (*rsa.PrivateKey, error) {
	row, readErr := k.rows.Get(ctx, schema.SigningKey(user))
	last, _ := row.Last()
	if isForeign && !row.Exists() { // another key would cut the account off from other servers
		rows, err := consistency.GetConfirmed(ctx, k.rows, schema.Foreign(schema.ForeignKey, user))
		if err != nil {
			return nil, fmt.Errorf("read the key of %s: %w", user, err)
		}
		e, err := schema.DecodeForeign(rows[0])
		if last.Value = e.Sealed; err != nil {
			return nil, err
		}
	}
	for _, secret := range from {
		if der, err := k.ciphers.Of(secret).Open(nil, nil, last.Value, []byte(user)); err == nil {
			return x509.ParsePKCS1PrivateKey(der)
		}
	}
	if err := k.deriving.Acquire(ctx, 1); err != nil {
		return nil, fmt.Errorf("wait to derive a key: %w", err)
	}
	key, err := keygen.RSA(keyBits, from[0].Key("signing key of "+user))
	k.deriving.Release(1)
	if err == nil && (readErr == nil || errors.Is(readErr, store.ErrNotFound)) { // a stored one is from another secret
		sealed := k.ciphers.Of(from[0]).Seal(nil, nil, x509.MarshalPKCS1PrivateKey(key), []byte(user))
		_, _ = k.rows.Write(ctx, store.Write{Mutations: []store.Mutation{{Key: schema.SigningKey(user), Op: store.Put, Value: sealed}}}) // it can be derived again
	}
	return key, err
}

// CanReadKey reports whether the row of a signing key was encrypted with a secret that the cluster has or had.
func (s *Remote) CanReadKey(e store.Entry) bool {
	last, _ := e.Row.Last()
	_, err := secrets.Cipher{Keyring: s.keys.secrets, Keys: s.keys.ciphers}.Open(last.Value, schema.First(e.Key))
	return err == nil
}
