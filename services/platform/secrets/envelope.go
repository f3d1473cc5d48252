package secrets

import (
	"encoding/base64"
	"encoding/json"
	"time"
)

// Envelope encrypts short-lived state that a client carries from one node to another. Unlike a Cipher, it does not trust retired secrets.
type Envelope[T any] struct{ cipher Cipher }

// NewEnvelope returns the Envelope for a purpose.
func NewEnvelope[T any](k *Keyring, purpose string) Envelope[T] {
	return Envelope[T]{NewCipher(k, purpose)}
}

type expiring[T any] struct {
	Value   T
	Expires int64
}

// Seal returns a value in base64url. No two results are the same.
func (e Envelope[T]) Seal(value T, expires time.Time) string {
	return base64.RawURLEncoding.EncodeToString(e.cipher.Seal(Must(json.Marshal(expiring[T]{value, expires.Unix()})), ""))
}

// Open returns the value in a result of Seal, unless that has expired. It accepts no other spelling, so the text identifies the result.
func (e Envelope[T]) Open(text string, now time.Time) (none T, ok bool) {
	sealed, _ := base64.RawURLEncoding.DecodeString(text)
	if base64.RawURLEncoding.EncodeToString(sealed) != text {
		return none, false
	}
	for _, secret := range e.cipher.Keyring.Load().Accepted() {
		var content expiring[T]
		if plain, err := e.cipher.Keys.Of(secret).Open(nil, nil, sealed, nil); err == nil && json.Unmarshal(plain, &content) == nil && now.Unix() < content.Expires {
			return content.Value, true
		}
	}
	return none, false
}
