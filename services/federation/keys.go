package federation

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rsa"
	"crypto/x509"
	"errors"
	"fmt"

	"filippo.io/keygen"
	"golang.org/x/sync/semaphore"

	"grapevine/services/platform/schema"
	"grapevine/store"
	"grapevine/store/memo"
)

const keyBits = 2048

// keyring has the accounts' private keys. A key is derived from the cluster secret and the account's id,
// so all nodes arrive at the same without talking to each other. That is slow, so it is also stored, encrypted.
type keyring struct {
	rows     store.Rows
	derive   func(purpose string) []byte
	cipher   cipher.AEAD
	cached   memo.Table[*rsa.PrivateKey]
	loads    flights
	deriving *semaphore.Weighted // so that requests for many actors take at most one core
}

func newKeyring(cfg Config) (*keyring, error) {
	k := &keyring{
		rows: cfg.Rows, derive: cfg.Key, deriving: semaphore.NewWeighted(1),
		cached: memo.NewTable(cfg.Cache, "signing_keys", func(*rsa.PrivateKey) int { return 2 * keyBits }),
	}
	block, err := aes.NewCipher(cfg.Key("encryption of signing keys"))
	if err == nil {
		k.cipher, err = cipher.NewGCMWithRandomNonce(block)
	}
	return k, err
}

// of returns the key of an account, even a deleted one.
func (k *keyring) of(ctx context.Context, user string) (*rsa.PrivateKey, error) {
	if key, ok := k.cached.Get(user); ok {
		return key, nil
	}
	return share(ctx, &k.loads, user, func() (*rsa.PrivateKey, error) {
		key, err := k.load(ctx, user)
		if err == nil {
			k.cached.Put(user, key)
		}
		return key, err
	})
}

func (k *keyring) load(ctx context.Context, user string) (*rsa.PrivateKey, error) {
	row, readErr := k.rows.Get(ctx, schema.SigningKey(user))
	last, _ := row.Last()
	if der, err := k.cipher.Open(nil, nil, last.Value, []byte(user)); err == nil {
		return x509.ParsePKCS1PrivateKey(der)
	}
	if err := k.deriving.Acquire(ctx, 1); err != nil {
		return nil, fmt.Errorf("wait to derive a key: %w", err)
	}
	key, err := keygen.RSA(keyBits, k.derive("signing key of "+user))
	k.deriving.Release(1)
	if err == nil && (readErr == nil || errors.Is(readErr, store.ErrNotFound)) { // a stored one is from another secret
		sealed := k.cipher.Seal(nil, nil, x509.MarshalPKCS1PrivateKey(key), []byte(user))
		_, _ = k.rows.Write(ctx, store.Write{Mutations: []store.Mutation{{Key: schema.SigningKey(user), Op: store.Put, Value: sealed}}}) // it can be derived again
	}
	return key, err
}
