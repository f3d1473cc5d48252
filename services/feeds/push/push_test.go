package push_test

import (
	"context"
	"crypto/ecdh"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"testing"
	"time"

	"grapevine/services/feeds/push"
	"grapevine/services/platform/delivery"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/secrets"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
)

const endpoint = "https://push.example/device"

// fixture has an account with a device, and fakes the other services and the push service.
type fixture struct {
	*push.Service
	t     *testing.T
	now   time.Time
	rows  *servicetest.Store
	who   social.Identity
	actor string
	key   *ecdh.PrivateKey // of the device
	auth  []byte

	payload  string // sent as a JSON string
	tokenErr error  // of Authenticate
	answer   answer // of the push service
	sent     []request
}

type answer struct {
	status int
	pause  time.Duration
	err    error
}

type request struct {
	header map[string]string
	body   []byte
}

func newFixture(t *testing.T) *fixture {
	t.Parallel()
	w := &fixture{t: t, now: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC), answer: answer{status: 201}, payload: "hello"}
	now := func() time.Time { return w.now }
	w.rows, w.key, w.auth = servicetest.New(now), must(ecdh.P256().GenerateKey(rand.Reader)), []byte(rand.Text()[:16])
	w.who, w.actor = social.Identity{User: social.NewID(1, w.now), TokenID: social.NewID(1, w.now)}, social.NewID(2, w.now)
	w.Service = push.New(push.Config{
		Rows: w.rows, Users: w, Inbox: inbox{w}, Now: now,
		Secrets:  secrets.NewKeyring(secrets.Secret{1}),
		CheckURL: func(string, string) error { return nil },
		Payload:  func(push.Message) any { return w.payload },
		Poster:   pushService{w},
	})
	return w
}

func (w *fixture) Authenticate(context.Context, string) (social.Identity, error) {
	return w.who, w.tokenErr
}

type pushService struct{ *fixture }

func (p pushService) Send(_ context.Context, r delivery.Request) (delivery.Reply, error) {
	p.sent = append(p.sent, request{r.Header, r.Body})
	return delivery.Reply{Status: p.answer.status, RetryAfter: p.answer.pause}, p.answer.err
}

type inbox struct{ *fixture }

func (i inbox) Get(_ context.Context, _ social.Identity, id string) (*social.Notification[*social.Post], error) {
	return &social.Notification[*social.Post]{ID: id, Actors: []social.User{{ID: i.actor}}}, nil
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

var base64URL = base64.RawURLEncoding

// subscription returns a valid subscription, for a test to modify.
func (w *fixture) subscription() social.PushSubscription {
	return social.PushSubscription{
		Endpoint: endpoint, Standard: true, Origin: "https://social.example",
		PublicKey: base64URL.EncodeToString(w.key.PublicKey().Bytes()), Auth: base64URL.EncodeToString(w.auth),
	}
}

func (w *fixture) subscribe(sub social.PushSubscription) {
	w.now = w.now.Add(time.Second)
	must(w.Subscribe(w.t.Context(), w.who, "a token", sub))
}

func (w *fixture) subscribed() bool {
	_, err := w.Get(w.t.Context(), w.who)
	return err == nil
}

// send runs the job for a notification of the given age.
func (w *fixture) send(age time.Duration) error {
	order := schema.PushPayload{Token: w.who.TokenID, Notification: social.NewID(1, w.now.Add(-age))}
	_, err := w.Send(w.t.Context(), social.Identity{User: w.who.User}, social.LeasedJob{Payload: schema.Document(order)})
	return err
}

// delivered sends a message, and returns the request that the push service got.
func (w *fixture) delivered() request {
	w.t.Helper()
	w.sent = nil
	if err := w.send(0); err != nil || len(w.sent) != 1 {
		w.t.Fatalf("%d messages were sent: %v", len(w.sent), err)
	}
	return w.sent[0]
}

func TestInvalidSubscriptionErrorNamesField(t *testing.T) {
	w := newFixture(t)
	for field, change := range map[string]func(*social.PushSubscription){
		"subscription[keys][p256dh]": func(s *social.PushSubscription) { s.PublicKey = s.PublicKey[4:] },
		"subscription[keys][auth]":   func(s *social.PushSubscription) { s.Auth = "AAAA" },
		"data[policy]":               func(s *social.PushSubscription) { s.Policy = "friends" },
	} {
		sub := w.subscription()
		change(&sub)
		_, err := w.Subscribe(t.Context(), w.who, "a token", sub)
		if e, ok := errors.AsType[*social.Error](err); !ok || e.Field != field || w.subscribed() {
			t.Errorf("%v, want an error for %s", err, field)
		}
	}
}

func TestNewSubscriptionReplacesSameEndpointOrOldest(t *testing.T) {
	w := newFixture(t)
	logIn := func(device int) social.Identity {
		sub := w.subscription()
		sub.Endpoint += fmt.Sprint(device)
		w.who.TokenID = social.NewID(1, w.now)
		w.subscribe(sub)
		return w.who
	}
	before, oldest := logIn(0), logIn(0)
	if w.who = before; w.subscribed() {
		t.Error("the device has two subscriptions")
	}
	for device := range social.MaxPushSubscriptions {
		logIn(device + 1)
	}
	if w.who = oldest; w.subscribed() || len(w.rows.Keys(schema.FamilyPush)) != social.MaxPushSubscriptions {
		t.Errorf("%d subscriptions; the oldest is left: %v", len(w.rows.Keys(schema.FamilyPush)), w.subscribed())
	}
}
