package changes

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
	"time"
	"unicode/utf8"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/secrets"
	"grapevine/services/social"
)

// Keys creates and verifies the keys with which applications read the change feed. A key contains
// its own permissions, so it can be created offline. Applications tracks revocations.
type Keys struct{ secret []byte }

// KeyPurpose is the label used to derive the secret of Keys from the cluster secret.
const KeyPurpose = "keys of applications"

// NewKeys returns the Keys of a cluster, whose nodes share the secret.
func NewKeys(secret []byte) Keys { return Keys{secret} }

// Key is the content of an application key.
type Key struct {
	Application string // human-readable name
	Public      bool   // grants access only to what an anonymous visitor may see
	Accounts    bool   // also logs the application's own users in
	Until       time.Time
	Issued      time.Time // zero in keys of earlier releases

	secret secrets.Secret // that signed it; set by Applications
}

// ID identifies a key without granting access.
func (k Key) ID() string {
	content := fmt.Sprintf("%q %t %d %d", k.Application, k.Public, k.Until.Unix(), k.Issued.UnixMilli())
	if k.Accounts {
		content += " accounts"
	}
	return schema.ShortHash(content)
}

// Describe returns what is shown of a key.
func (k Key) Describe() social.ApplicationKey {
	d := social.ApplicationKey{
		ID: k.ID(), Application: k.Application, PublicOnly: k.Public, Accounts: k.Accounts, ExpiresAt: k.Until.UTC(),
	}
	if k.secret != (secrets.Secret{}) {
		d.SecretID = k.secret.ID()
	}
	if !k.Issued.IsZero() {
		d.CreatedAt = new(k.Issued.UTC())
	}
	return d
}

const (
	keyPrefix      = "gvapp_"
	keyVersion     = 1
	maxApplication = 64 // bytes
	sumBytes       = 16

	// accountsVersion replaces keyVersion in a key with Accounts, which earlier releases must refuse.
	accountsVersion = 2
)

// IsKey reports whether a bearer token is meant as an application key, valid or not.
func IsKey(token string) bool { return strings.HasPrefix(token, keyPrefix) }

// Encode returns the text of a key. Until is kept to the second, and Issued to the millisecond. That
// follows the name, behind a zero byte.
func (ks Keys) Encode(k Key) (string, error) {
	if k.Application == "" || len(k.Application) > maxApplication || !utf8.ValidString(k.Application) || strings.Contains(k.Application, "\x00") {
		return "", errors.New("an application name must be 1 to 64 bytes long")
	}
	b := []byte{keyVersion, 0}
	if k.Accounts {
		b[0] = accountsVersion
	}
	if k.Public {
		b[1] = 1
	}
	b = binary.BigEndian.AppendUint64(b, uint64(k.Until.Unix()))
	b = append(b, k.Application...)
	if !k.Issued.IsZero() {
		b = binary.BigEndian.AppendUint64(append(b, 0), uint64(k.Issued.UnixMilli()))
	}
	return keyPrefix + base64.RawURLEncoding.EncodeToString(append(b, ks.sum(b)...)), nil
}

// Open decodes a key. It returns false if the key is not from this cluster or has expired.
func (ks Keys) Open(text string, now time.Time) (Key, bool) {
	encoded, ok := strings.CutPrefix(text, keyPrefix)
	b, err := base64.RawURLEncoding.Strict().DecodeString(encoded)
	if !ok || err != nil || len(b) <= 10+sumBytes || len(ks.secret) == 0 {
		return Key{}, false
	}
	b, sum := b[:len(b)-sumBytes], b[len(b)-sumBytes:]
	if !hmac.Equal(sum, ks.sum(b)) || b[0] != keyVersion && b[0] != accountsVersion {
		return Key{}, false
	}
	name, issued, _ := bytes.Cut(b[10:], []byte{0})
	k := Key{Application: string(name), Public: b[1] == 1, Until: time.Unix(int64(binary.BigEndian.Uint64(b[2:])), 0)}
	k.Accounts = b[0] == accountsVersion
	if len(issued) >= 8 {
		k.Issued = time.UnixMilli(int64(binary.BigEndian.Uint64(issued)))
	}
	return k, now.Before(k.Until)
}

func (ks Keys) sum(b []byte) []byte {
	h := hmac.New(sha256.New, ks.secret)
	_, _ = h.Write(b)
	return h.Sum(nil)[:sumBytes]
}
