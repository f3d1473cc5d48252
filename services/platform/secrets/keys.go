package secrets

import (
	"crypto/aes"
	"crypto/cipher"
	"errors"
	"sync"
)

// Keys remembers the key of each secret for one purpose, in the form that its user needs. It is safe
// for concurrent use.
type Keys[T any] struct {
	purpose string
	build   func(key []byte) T

	mu    sync.RWMutex
	built map[Secret]T
}

// Derive returns the keys that build makes of Secret.Key(purpose).
func Derive[T any](purpose string, build func(key []byte) T) *Keys[T] {
	return &Keys[T]{purpose: purpose, build: build, built: map[Secret]T{}}
}

// Of returns the key of a secret.
func (k *Keys[T]) Of(secret Secret) T {
	k.mu.RLock()
	key, ok := k.built[secret]
	k.mu.RUnlock()
	if !ok {
		key = k.build(secret.Key(k.purpose))
		k.mu.Lock()
		defer k.mu.Unlock()
		k.built[secret] = key
	}
	return key
}

// Must returns a key that was built from 32 bytes, and panics if its constructor refused them.
func Must[T any](key T, err error) T {
	if err != nil {
		panic(err)
	}
	return key
}

// GCM returns AES-GCM with random nonces, for a key of 32 bytes.
func GCM(key []byte) cipher.AEAD { return Must(cipher.NewGCMWithRandomNonce(Must(aes.NewCipher(key)))) }

// ErrUnreadable means that a value was encrypted with a secret that the cluster never had.
var ErrUnreadable = errors.New("it was encrypted with another cluster secret")

// Cipher encrypts stored values with the current secret, and decrypts those of any.
type Cipher struct {
	Keyring *Keyring
	Keys    *Keys[cipher.AEAD]
}

// NewCipher returns the Cipher for a purpose.
func NewCipher(k *Keyring, purpose string) Cipher { return Cipher{k, Derive(purpose, GCM)} }

// Seal encrypts a value. It opens only under the same label.
func (c Cipher) Seal(plain []byte, label string) []byte {
	return c.Keys.Of(c.Keyring.Load().Current()).Seal(nil, nil, plain, []byte(label))
}

// Open decrypts a value, or fails with ErrUnreadable.
func (c Cipher) Open(sealed []byte, label string) ([]byte, error) {
	for _, secret := range c.Keyring.Load().All() {
		if plain, err := c.Keys.Of(secret).Open(nil, nil, sealed, []byte(label)); err == nil {
			return plain, nil
		}
	}
	return nil, ErrUnreadable
}
