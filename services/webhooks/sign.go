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

// newNonce generates the random value from which a webhook's signing key is derived, together with
// a key that only nodes have. Data on disks or in backups is not enough to sign.
func newNonce() []byte {
	b := make([]byte, nonceBytes)
	rand.Read(b)
	return b
}

func signingKey(key []byte, webhook string, nonce []byte) []byte {
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(webhook)) // fixed length
	mac.Write(nonce)
	return mac.Sum(nil)
}

// secretText returns a key in the form that receivers expect.
func secretText(key []byte) string { return "whsec_" + base64.StdEncoding.EncodeToString(key) }

// signed returns the signature headers of an attempt.
func signed(key []byte, h schema.Hook, id string, body []byte, now time.Time) map[string]string {
	timestamp := strconv.FormatInt(now.Unix(), 10)
	signature := func(nonce []byte) string {
		mac := hmac.New(sha256.New, signingKey(key, h.ID, nonce))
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
