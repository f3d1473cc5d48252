//go:build full

package console_test

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/ecdh"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/browser"
	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/cdproto/serviceworker"
	"github.com/chromedp/chromedp"

	"grapevine/services/platform/delivery"
	"grapevine/testnet/browsertest"
)

// pushService stands in for a browser's push service, which Chromium lacks here. It has one subscription.
type pushService struct {
	key      *ecdh.PrivateKey
	auth     []byte
	messages chan []byte
}

func (s *pushService) Send(_ context.Context, r delivery.Request) (delivery.Reply, error) {
	s.messages <- r.Body
	return delivery.Reply{Status: http.StatusCreated}, nil
}

// script replaces the page's PushManager.
func (s *pushService) script() string {
	encode := base64.RawURLEncoding.EncodeToString
	return fmt.Sprintf(`{
		const endpoint = 'https://push.example/one', keys = { p256dh: %q, auth: %q };
		const current = () => localStorage.subscribed ? {
			endpoint, toJSON: () => ({ endpoint, keys }), unsubscribe: async () => delete localStorage.subscribed,
			options: { applicationServerKey: new Uint8Array(localStorage.subscribed.split(',')).buffer },
		} : null;
		PushManager.prototype.getSubscription = async () => current();
		PushManager.prototype.subscribe = async ({ applicationServerKey }) => (localStorage.subscribed = applicationServerKey, current());
	}`, encode(s.key.PublicKey().Bytes()), encode(s.auth))
}

// next waits for a message, and decrypts it as in RFC 8291.
func (s *pushService) next(t *testing.T) string {
	t.Helper()
	var body []byte
	select {
	case body = <-s.messages:
	case <-time.After(browsertest.WaitTimeout):
		t.Fatal("no push message was sent")
	}
	salt, sender, sealed := body[:16], body[21:86], body[86:]
	public, err1 := ecdh.P256().NewPublicKey(sender)
	shared, err2 := s.key.ECDH(public)
	secret, err3 := hkdf.Key(sha256.New, shared, s.auth, "WebPush: info\x00"+string(s.key.PublicKey().Bytes())+string(sender), 32)
	key, err4 := hkdf.Key(sha256.New, secret, salt, "Content-Encoding: aes128gcm\x00", 16)
	nonce, err5 := hkdf.Key(sha256.New, secret, salt, "Content-Encoding: nonce\x00", 12)
	block, err6 := aes.NewCipher(key)
	gcm, err7 := cipher.NewGCM(block)
	record, err8 := gcm.Open(nil, nonce, sealed, nil)
	if err := errors.Join(err1, err2, err3, err4, err5, err6, err7, err8); err != nil {
		t.Fatal(err)
	}
	return strings.TrimSuffix(string(record), "\x02")
}

// runFirst runs a script in this page, and before the app in each one after it.
func runFirst(p *browsertest.Tab, script string) {
	p.T.Helper()
	if _, err := chromedp.Call(p.Ctx, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: script, RunImmediately: new(true)}); err != nil {
		p.T.Fatal(err)
	}
}

func permitNotifications(p *browsertest.Tab, origin string, setting browser.PermissionSetting) {
	p.T.Helper()
	params := browser.SetPermissionParams{Permission: &browser.PermissionDescriptor{Name: "notifications"}, Setting: setting, Origin: origin}
	if _, err := chromedp.CallBrowser(p.Ctx, browser.SetPermission, params); err != nil {
		p.T.Fatal(err)
	}
}

// pusher returns a function that hands a message to the service worker of an origin.
func pusher(p *browsertest.Tab, origin string) func(message string) {
	p.T.Helper()
	ctx, cancel := context.WithTimeout(p.Ctx, browsertest.WaitTimeout)
	defer cancel()
	updates := chromedp.Events(ctx, serviceworker.WorkerRegistrationUpdated)
	if _, err := chromedp.Call(ctx, serviceworker.Enable, cdp.Empty{}); err != nil {
		p.T.Fatal(err)
	}
	for update := range updates {
		if len(update.Registrations) == 0 {
			continue
		}
		// An idle worker is stopped, and cannot be attached to.
		browsertest.Command(p, serviceworker.StartWorker, serviceworker.StartWorkerParams{ScopeURL: origin + "/"})
		return func(message string) {
			params := serviceworker.DeliverPushMessageParams{Origin: origin, RegistrationID: update.Registrations[0].RegistrationID, Data: message}
			if _, err := chromedp.Call(p.Ctx, serviceworker.DeliverPushMessage, params); err != nil {
				p.T.Fatal(err)
			}
		}
	}
	p.T.Fatal("there is no service worker")
	return nil
}

// serviceWorker attaches to the service worker, to run scripts in it.
func serviceWorker(p *browsertest.Tab) *browsertest.Tab {
	p.T.Helper()
	for begun := time.Now(); time.Since(begun) < browsertest.WaitTimeout; p.Do(chromedp.Sleep(50 * time.Millisecond)) {
		targets, _ := chromedp.Targets(p.Ctx) // then there is none
		for _, target := range targets {
			if target.Type == "service_worker" && strings.HasSuffix(target.URL, "/sw.js") {
				ctx, cancel := chromedp.NewContext(p.Ctx, chromedp.WithTargetID(target.TargetID))
				p.T.Cleanup(cancel)
				if err := chromedp.Do(ctx); err != nil { // it lives as long as the context of its first action
					p.T.Fatal(err)
				}
				return &browsertest.Tab{T: p.T, Ctx: ctx}
			}
		}
	}
	p.T.Fatal("the service worker is not running")
	return nil
}

// watchShown makes the worker set isShown after each notification, and wait for its details however busy the machine is.
const watchShown = `{
  const show = registration.showNotification.bind(registration);
  registration.showNotification = (...args) => show(...args).then(() => { self.isShown = true; });
  AbortSignal.timeout = () => undefined;
}`

const shownNotifications = `(await (await navigator.serviceWorker.ready).getNotifications())`

func isNotified(p *browsertest.Tab, title, body, path string) {
	p.T.Helper()
	p.Eventually(fmt.Sprintf(`return %s.some(n => n.title.replace(/[\u2068\u2069]/g, '') === %q && n.body === %q && n.data === %q)`, shownNotifications, title, body, path))
}

func TestPushMessagesAreShownAndLeadToTheirViews(t *testing.T) {
	t.Parallel()
	key, err := ecdh.P256().GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	service := &pushService{key, []byte("sixteen bytes ok"), make(chan []byte, 100)}
	cluster := browsertest.NewCluster(t, 1, browsertest.WithWorker, func(v *browsertest.Cluster) { v.Poster = service })
	s := &browsertest.Fixture{Browser: browsertest.FullChromium(t), Cluster: cluster}
	ada, bo := s.Join(t, "ada"), s.Join(t, "bo")
	p, x := ownProfile(s, ada, "/settings/notifications")
	runFirst(p, service.script())

	permitNotifications(p, x.URL, browser.PermissionSettingDenied)
	p.Refreshed(`document.querySelector('#push')?.textContent.includes('are blocked')`)
	permitNotifications(p, x.URL, browser.PermissionSettingGranted)
	p.Refreshed(`Boolean(document.querySelector('#push-switch'))`)
	p.Click("#push-switch")
	p.Click("#push [name=follow]")
	p.Shows("#say", "Changes saved")
	p.CheckLayout("push")
	p.Do(chromedp.EmulateViewport(1400, 900)) // wide enough for the button that logs out
	deliver, worker := pusher(p, x.URL), serviceWorker(p)
	worker.Run(watchShown)
	push := func(message string) {
		worker.Run("self.isShown = false")
		deliver(message)
		worker.Until("isShown") // Chromium can drop a notification if they are listed while it is being shown
	}

	bo.Follow(ada) // which is turned off
	id := bo.Post("hello @ada")
	mention := service.next(t)
	push(mention)
	isNotified(p, "BO mentioned you", "hello @ada", "/@bo/"+id)
	worker.Run(`registration.getNotifications().then(([notification]) => {
		dispatchEvent(Object.assign(new NotificationEvent('notificationclick', { notification }), { waitUntil: (done) => done.catch(() => {}) }));
	})`)
	p.Shows(".post .text", "hello @ada")

	// A subscription ends with its login, and resumes with the next.
	ada.Call("DELETE", "/v1/sessions", nil)
	p.GoTo("/home")
	p.Refreshed(`!localStorage.token && !localStorage.subscribed`)
	logInAs(p, ada)
	p.Until(`JSON.parse(localStorage.push).tokenEnd === localStorage.token.slice(-8)`)
	id = bo.Post("@ada, in private", "visibility", "direct")
	push(service.next(t))
	isNotified(p, "BO sent you a direct message", "@ada, in private", "/messages/post/"+id)

	// The token of this one has ended, so its details cannot be read.
	push(mention)
	isNotified(p, "New notification", "hello @ada", "/notifications")

	p.GoTo("/settings/notifications")
	p.Press("Turn off push notifications")
	p.Eventually(`return !localStorage.subscribed && (await fetch('/api/v1/push/subscription', { headers: { Authorization: 'Bearer ' + localStorage.token } })).status === 404`)
	p.Press("Turn on push notifications")
	p.Visible("#push [name=follow]")
	p.LogOut()
	p.Eventually(`return !localStorage.subscribed && !localStorage.push && ` + shownNotifications + `.length === 0`)

	logInAs(p, bo)
	runFirst(p, `delete window.PushManager`)
	p.Refreshed(`document.querySelector('#push')?.textContent.includes('does not support')`)
	p.Run(`Object.defineProperties(navigator, { standalone: { value: false }, maxTouchPoints: { value: 5 } })`)
	p.Refreshed(`document.querySelector('#push').textContent.includes('Add to Home Screen')`)
}
