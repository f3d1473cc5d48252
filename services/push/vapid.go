package push

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"encoding/base64"
	"net/url"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"grapevine/services/social"
)

// vapidLife is how long a signature is valid. Push services accept at most a day.
const vapidLife = 12 * time.Hour

// vapid identifies the cluster to push services (RFC 8292).
type vapid struct {
	key    *ecdsa.PrivateKey
	public []byte // an uncompressed point
}

func newVAPID(secret []byte) (v vapid, err error) {
	secret[0] &= 0x7f // below the order of the curve
	if v.key, err = ecdsa.ParseRawPrivateKey(elliptic.P256(), secret); err == nil {
		v.public, err = v.key.PublicKey.Bytes()
	}
	return v, err
}

// PublicKey returns the VAPID key with which apps subscribe, in base64url. It is derived from the
// cluster's secret, and so the same on all nodes.
func (s *Service) PublicKey() string { return base64.URLEncoding.EncodeToString(s.vapid.public) }

// authorize adds a signature to the header of an encrypted message.
func (v vapid) authorize(header map[string]string, sub social.PushSubscription, now time.Time) error {
	endpoint, err := url.Parse(sub.Endpoint)
	if err != nil {
		return err
	}
	signed, err := jwt.NewWithClaims(jwt.SigningMethodES256, jwt.MapClaims{
		"aud": endpoint.Scheme + "://" + endpoint.Host, "exp": now.Add(vapidLife).Unix(), "sub": sub.Origin,
	}).SignedString(v.key)
	if sub.Standard {
		header["Authorization"] = "vapid t=" + signed + ",k=" + encode(v.public)
	} else {
		header["Authorization"] = "WebPush " + signed
		header["Crypto-Key"] += ";p256ecdsa=" + encode(v.public)
	}
	return err
}
