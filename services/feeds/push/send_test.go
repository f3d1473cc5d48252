package push_test

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/ecdh"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"grapevine/services/feeds/push"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// decrypt decrypts the body of a message as a device does (RFC 8291, 3.4).
func (w *fixture) decrypt(body []byte) string {
	salt, sender, record := body[:16], body[21:86], body[86:]
	shared := must(w.key.ECDH(must(ecdh.P256().NewPublicKey(sender))))
	secret := must(hkdf.Key(sha256.New, shared, w.auth, "WebPush: info\x00"+string(w.key.PublicKey().Bytes())+string(sender), 32))
	key := must(hkdf.Key(sha256.New, secret, salt, "Content-Encoding: aes128gcm\x00", 16))
	nonce := must(hkdf.Key(sha256.New, secret, salt, "Content-Encoding: nonce\x00", 12))
	return strings.TrimSuffix(string(must(must(cipher.NewGCM(must(aes.NewCipher(key)))).Open(nil, nonce, record, nil))), "\x02")
}

func TestTheLargestPayloadFillsOneRecordAndALargerOneIsNotRetried(t *testing.T) {
	w := newFixture(t)
	w.subscribe(w.subscription())
	w.payload = strings.Repeat("x", 3991)
	if body := w.delivered().body; !push.Fits(w.payload) || len(body) != 4096 || w.decrypt(body) != `"`+w.payload+`"` {
		t.Errorf("a body of %d bytes has %.40q", len(body), w.decrypt(body))
	}
	w.payload = w.payload[1:] + "<" // the same length, but longer as JSON
	if err := w.send(0); push.Fits(w.payload) || social.KindOf(err) != social.TooLarge || len(w.sent) != 1 {
		t.Errorf("%d messages were sent: %v", len(w.sent), err)
	}
}

func TestVAPIDHasEndpointOriginAndHTTPSContact(t *testing.T) {
	w := newFixture(t)
	key := must(ecdsa.ParseUncompressedPublicKey(elliptic.P256(), must(base64.URLEncoding.DecodeString(w.PublicKey()))))
	for _, c := range []struct{ endpoint, aud, origin, sub string }{
		{"https://push.example/a?b", "https://push.example", "https://social.example", "https://social.example"},
		{"https://Push.Example:443/a", "https://push.example", "https://social.example:8443", "https://social.example:8443"},
		{"http://push.example:80/a", "http://push.example", "http://social.example:7400", "https://social.example"},
		{"https://push.example:80/a", "https://push.example:80", "http://[::1]:7400", "https://[::1]"},
		{"https://[2001:db8::1]:443", "https://[2001:db8::1]", "http://", "https://localhost"},
	} {
		for standard, scheme := range map[bool]string{true: "vapid t=", false: "WebPush "} {
			sub := w.subscription()
			sub.Endpoint, sub.Origin, sub.Standard = c.endpoint, c.origin, standard
			w.subscribe(sub)
			token, _, _ := strings.Cut(strings.TrimPrefix(w.delivered().header["Authorization"], scheme), ",")
			claims := jwt.MapClaims{}
			_, err := jwt.ParseWithClaims(token, claims, func(*jwt.Token) (any, error) { return key, nil },
				jwt.WithExpirationRequired(), jwt.WithTimeFunc(func() time.Time { return w.now }))
			if err != nil || claims["aud"] != c.aud || claims["sub"] != c.sub {
				t.Errorf("%+v: the claims are %v: %v", c, claims, err)
			}
		}
	}
}

func TestPushServiceStatusDeterminesOutcome(t *testing.T) {
	w := newFixture(t)
	for a, want := range map[answer]struct{ retried, subscribed bool }{
		{status: 201}: {false, true}, {status: 400}: {false, true}, {status: 413}: {false, true},
		{status: 404}: {false, false}, {status: 410}: {false, false},
		{status: 408}: {true, true}, {status: 429}: {true, true}, {status: 503}: {true, true},
		{err: errors.New("the request timed out")}: {true, true},
	} {
		w.subscribe(w.subscription())
		w.answer = a
		err := w.send(0)
		if _, retried := errors.AsType[*social.RetryError](err); retried != want.retried || retried != (err != nil) || w.subscribed() != want.subscribed {
			t.Errorf("after %+v: %v, subscribed: %v", a, err, w.subscribed())
		}
	}
}

func TestRetryAfterIsCappedAtMessageLifetime(t *testing.T) {
	w := newFixture(t)
	w.subscribe(w.subscription())
	for asked, want := range map[time.Duration]time.Duration{time.Hour: time.Hour, 1000 * time.Hour: 48 * time.Hour} {
		w.answer, w.sent = answer{status: 429, pause: asked}, nil
		err := w.send(0)
		if retry, ok := errors.AsType[*social.RetryError](err); !ok || retry.After != want || len(w.sent) != 1 {
			t.Errorf("%d requests, and %#v; want one, and a pause of %v", len(w.sent), err, want)
		}
	}
}

func TestMessageIsRoutedBySubscriptionAndEndpointOrigin(t *testing.T) {
	w := newFixture(t)
	order := schema.Document(schema.PushPayload{Token: w.who.TokenID})
	if to, host, err := w.To(t.Context(), w.who.User, order); to != "" || host != "" || err != nil {
		t.Errorf("without a subscription it goes to %q at %q: %v", to, host, err)
	}
	w.subscribe(w.subscription())
	if to, host, err := w.To(t.Context(), w.who.User, order); to != must(w.Get(t.Context(), w.who)).ID || host != "https://push.example" || err != nil {
		t.Errorf("it goes to %q at %q: %v", to, host, err)
	}
}

func TestAPolicySelectsWhoseNotificationsAreSent(t *testing.T) {
	w := newFixture(t)
	must(w.rows.Write(t.Context(), store.Write{Mutations: []store.Mutation{{Key: schema.Following(w.who.User, w.actor), Op: store.Put}}}))
	for policy, want := range map[string]int{social.PushAll: 1, social.PushFollowed: 1, social.PushFollower: 0, social.PushNone: 0} {
		sub := w.subscription()
		sub.Policy, w.sent = policy, nil
		w.subscribe(sub)
		if err := w.send(0); err != nil || len(w.sent) != want {
			t.Errorf("%s: %d messages, want %d: %v", policy, len(w.sent), want, err)
		}
	}
}

func TestNothingIsSentForAnOldNotificationOrWithoutAValidToken(t *testing.T) {
	w := newFixture(t)
	w.subscribe(w.subscription())
	skipped := func(what string, age time.Duration, subscribed bool) {
		t.Helper()
		if err := w.send(age); err != nil || len(w.sent) > 0 || w.subscribed() != subscribed {
			t.Errorf("%s: %d messages, subscribed: %v, %v", what, len(w.sent), w.subscribed(), err)
		}
	}
	skipped("an old notification", 49*time.Hour, true)
	w.tokenErr = social.Errorf(social.Unauthenticated, "revoked")
	skipped("a revoked token", 0, false)
}
