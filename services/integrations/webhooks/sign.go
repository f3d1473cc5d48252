package webhooks

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"strconv"
	"strings"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/secrets"
)

// Signatures are those of the Standard Webhooks specification, version 1
// (standardwebhooks.com): HMAC-SHA256 over "ID.TIMESTAMP.BODY".
const (
	headerID        = "webhook-id"
	headerTimestamp = "webhook-timestamp"
	headerSignature = "webhook-signature"

	// FormerKey is how long after a rotation the former secret signs too.
	FormerKey = 24 * time.Hour

	nonceBytes = 16
)

// newNonce generates the value from which a webhook's signing key is derived, together with a
// cluster secret. Data on disks or in backups is not enough to sign. It consists of random bytes and,
// except in earlier releases, the ID of that secret.
func newNonce(cluster secrets.Secret) []byte {
	var b [nonceBytes]byte
	rand.Read(b[:])
	return append(b[:], cluster.ID()...)
}

// repeatableNonce is like newNonce, but the same for each request with one Idempotency-Key.
func repeatableNonce(cluster secrets.Secret, webhook, key string) []byte {
	return append(derive(cluster, webhook+"rotated", []byte(key))[:nonceBytes], cluster.ID()...)
}

func signingKey(keys *secrets.Keyring, webhook string, nonce []byte) []byte {
	return derive(keys.Load().Named(string(nonce[min(len(nonce), nonceBytes):]), secrets.APIKeys), webhook, nonce)
}

func derive(cluster secrets.Secret, webhook string, nonce []byte) []byte {
	mac := hmac.New(sha256.New, cluster.Key("signatures of webhooks"))
	mac.Write([]byte(webhook)) // fixed length
	mac.Write(nonce)
	return mac.Sum(nil)
}

// secretText returns a key in the form that receivers expect.
func secretText(key []byte) string { return "whsec_" + base64.StdEncoding.EncodeToString(key) }

// signed returns the signature headers of an attempt.
func signed(keys *secrets.Keyring, h schema.Hook, id string, body []byte, now time.Time) map[string]string {
	timestamp := strconv.FormatInt(now.Unix(), 10)
	signature := func(nonce []byte) string {
		mac := hmac.New(sha256.New, signingKey(keys, h.ID, nonce))
		mac.Write([]byte(id + "." + timestamp + "."))
		mac.Write(body)
		return "v1," + base64.StdEncoding.EncodeToString(mac.Sum(nil))
	}
	signatures := []string{signature(h.Keys.Current)}
	if len(h.Keys.Former) > 0 && now.Sub(h.Keys.Since) < FormerKey {
		signatures = append(signatures, signature(h.Keys.Former))
	}
	return map[string]string{
		headerID: id, headerTimestamp: timestamp, headerSignature: strings.Join(signatures, " "),
	}
}
