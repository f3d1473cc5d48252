package push

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"encoding/base64"
	"net/url"
	"strings"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"grapevine/services/platform/secrets"
	"grapevine/services/social"
)

// vapidLife is how long a signature is valid. Push services accept at most a day.
const vapidLife = 12 * time.Hour

// vapid identifies the cluster to push services (RFC 8292).
type vapid struct {
	key    *ecdsa.PrivateKey
	public []byte // an uncompressed point
}

func newVAPID(secret []byte) vapid {
	secret[0] &= 0x7f // below the order of the curve
	return vapidOf(secret)
}

func vapidOf(raw []byte) vapid {
	key := secrets.Must(ecdsa.ParseRawPrivateKey(elliptic.P256(), raw))
	return vapid{key, secrets.Must(key.PublicKey.Bytes())}
}

// importedKey is the VAPID key of another server, to which its apps' subscriptions are bound.
type importedKey struct {
	vapid
	sealed []byte
	from   *secrets.Set
}

const importedLabel = "VAPID key"

// SealKey encrypts a private VAPID key for Config.ImportedKey.
func (s *Service) SealKey(raw []byte) ([]byte, error) {
	if _, err := ecdsa.ParseRawPrivateKey(elliptic.P256(), raw); err != nil {
		return nil, social.Errorf(social.Invalid, "the VAPID key is not a private key on the curve P-256")
	}
	return s.tokens.Seal(raw, importedLabel), nil
}

func (s *Service) vapid() vapid {
	set := s.cfg.Secrets.Load()
	var sealed []byte
	if s.cfg.ImportedKey != nil {
		sealed = s.cfg.ImportedKey()
	}
	if known := s.imported.Load(); known != nil && bytes.Equal(known.sealed, sealed) && known.from == set {
		return known.vapid
	}
	for _, secret := range set.Kept(secrets.PushKey) { // a rotation can retire it, like a derived one
		if raw, err := s.tokens.Keys.Of(secret).Open(nil, nil, sealed, []byte(importedLabel)); err == nil {
			s.imported.Store(&importedKey{vapidOf(raw), sealed, set})
			return vapidOf(raw)
		}
	}
	return s.vapids.Of(set.Oldest(secrets.PushKey).Secret)
}

// PublicKey returns the VAPID key with which apps subscribe, in base64url. It is derived from the
// cluster's secret, or imported, and so the same on all nodes.
func (s *Service) PublicKey() string { return base64.URLEncoding.EncodeToString(s.vapid().public) }

// authorize adds a signature to the header of an encrypted message.
func (v vapid) authorize(header map[string]string, sub social.PushSubscription, now time.Time) error {
	endpoint, err := url.Parse(sub.Endpoint)
	if err != nil {
		return err
	}
	signed, err := jwt.NewWithClaims(jwt.SigningMethodES256, jwt.MapClaims{
		"aud": originOf(endpoint), "exp": now.Add(vapidLife).Unix(), "sub": contactOf(sub.Origin),
	}).SignedString(v.key)
	if sub.Standard {
		header["Authorization"] = "vapid t=" + signed + ",k=" + encode(v.public)
	} else {
		header["Authorization"] = "WebPush " + signed
		header["Crypto-Key"] += ";p256ecdsa=" + encode(v.public)
	}
	return err
}

// originOf returns the origin of a URL as RFC 6454 writes it: in lower case, and without a default port.
func originOf(u *url.URL) string {
	origin := u.Scheme + "://" + hostOf(u)
	port := strings.TrimLeft(u.Port(), "0")
	if port == "" || u.Scheme == "https" && port == "443" || u.Scheme == "http" && port == "80" {
		return origin
	}
	return origin + ":" + port
}

// hostOf returns the host of a URL without its port. An IPv6 address keeps its brackets.
func hostOf(u *url.URL) string { return strings.ToLower(strings.TrimSuffix(u.Host, ":"+u.Port())) }

// contactOf returns the operator's contact address for push services. It must be an https or mailto
// URI (RFC 8292, 2.1), even if the app reached the cluster without TLS.
func contactOf(origin string) string {
	u, err := url.Parse(origin)
	switch {
	case err != nil || u.Hostname() == "":
		return "https://localhost"
	case u.Scheme == "https":
		return originOf(u)
	}
	return "https://" + hostOf(u)
}
