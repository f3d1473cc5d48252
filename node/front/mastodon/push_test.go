package mastodon_test

import (
	"bytes"
	"crypto/ecdh"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"grapevine/node"
	"grapevine/node/config"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/store"
	"grapevine/testnet/testenv"
)

const pushPath = "/api/v1/push/subscription"

// phone is a device with its own push service.
type phone struct {
	t        *testing.T
	key      *ecdh.PrivateKey
	auth     []byte
	service  *httptest.Server
	answer   atomic.Int64 // the status of the next reply, if it is not 201
	messages chan pushed
}

type pushed struct {
	header http.Header
	body   []byte
}

var base64URL = base64.RawURLEncoding.EncodeToString

func newPhone(t *testing.T) *phone {
	p := &phone{t: t, key: must(ecdh.P256().GenerateKey(rand.Reader)), auth: []byte(rand.Text()[:16]), messages: make(chan pushed, 100)}
	p.service = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		w.WriteHeader(int(max(p.answer.Swap(0), http.StatusCreated)))
		p.messages <- pushed{r.Header, body}
	}))
	t.Cleanup(p.service.Close)
	return p
}

func (p *phone) subscription(standard bool, data object) object {
	keys := object{"p256dh": base64URL(p.key.PublicKey().Bytes()), "auth": base64.StdEncoding.EncodeToString(p.auth)}
	return object{"subscription": object{"endpoint": p.service.URL + "/device", "standard": standard, "keys": keys}, "data": data}
}

func (p *phone) next() pushed {
	p.t.Helper()
	select {
	case m := <-p.messages:
		return m
	case <-time.After(time.Minute):
		p.t.Fatal("no push message came")
		return pushed{}
	}
}

// parameter returns the value of name=… in a header.
func (m pushed) parameter(header, name string) string {
	if found := regexp.MustCompile(`\b` + name + `([\w.-]+)`).FindStringSubmatch(m.header.Get(header)); found != nil {
		return found[1]
	}
	return ""
}

// eceModules is where .ci/test-programs installs http_ece, the implementation by the author of RFC 8188.
const eceModules = "/usr/local/lib/http_ece/node_modules"

const decryptScript = `
const params = JSON.parse(process.argv[1]);
const privateKey = require('crypto').createECDH('prime256v1');
privateKey.setPrivateKey(Buffer.from(params.own, 'base64url'));
process.stdout.write(require('http_ece').decrypt(require('fs').readFileSync(0), {...params, privateKey}));`

// decrypt returns the payload of a message, wrapped in a reply so that its methods can be used.
func (p *phone) decrypt(m pushed) reply {
	p.t.Helper()
	params := object{"version": m.header.Get("Content-Encoding"), "own": base64URL(p.key.Bytes()), "authSecret": base64URL(p.auth)}
	if params["version"] == "aesgcm" {
		params["salt"], params["dh"] = m.parameter("Encryption", "salt="), m.parameter("Crypto-Key", "dh=")
	}
	cmd := exec.CommandContext(p.t.Context(), "node", "-e", decryptScript, string(must(json.Marshal(params))))
	cmd.Env, cmd.Stdin, cmd.Stderr = append(os.Environ(), "NODE_PATH="+eceModules), bytes.NewReader(m.body), os.Stderr
	payload, err := cmd.Output()
	if err != nil {
		p.t.Fatalf("decrypt: %v", err)
	}
	return reply{t: p.t, asked: "the push message", body: payload}
}

// checkSignature verifies that the holder of a VAPID key sent a message, for this push service.
func (p *phone) checkSignature(m pushed, vapid string) {
	p.t.Helper()
	token, named := m.parameter("Authorization", "vapid t="), m.parameter("Authorization", "k=")
	if m.header.Get("Content-Encoding") == "aesgcm" {
		token, named = m.parameter("Authorization", "WebPush "), m.parameter("Crypto-Key", "p256ecdsa=")
	}
	key := must(base64.URLEncoding.DecodeString(vapid))
	_, err := jwt.Parse(token, func(*jwt.Token) (any, error) { return ecdsa.ParseUncompressedPublicKey(elliptic.P256(), key) },
		jwt.WithAudience(p.service.URL), jwt.WithExpirationRequired())
	if err != nil || named != base64URL(key) || m.header.Get("TTL") == "" {
		p.t.Errorf("the message has the header %v: %v", m.header, err)
	}
}

func TestPushMessagesGoOnlyToThePublicInternet(t *testing.T) {
	t.Parallel()
	ada := signUp(t, "ada")
	ada.try("POST", pushPath, newPhone(t).subscription(true, nil)).is(422)
	ada.try("GET", pushPath, nil).is(404)
}

func TestWebPush(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 5, func(cfg *config.Config, _ *node.Deps) { cfg.WebhookAllowPrivate = true })
	t.Cleanup(c.close)
	mentions := object{"alerts": object{"mention": true}}

	for encoding, standard := range map[string]bool{"aes128gcm": true, "aesgcm": false} {
		t.Run("another implementation decrypts "+encoding, func(t *testing.T) {
			ada, bob, p := c.signUp(t, "ada"), c.signUp(t, "bob"), newPhone(t)
			vapid := ada.post(pushPath, p.subscription(standard, mentions)).has("standard", standard, "policy", "all", "alerts.follow", false).at("server_key")
			var subscription nativeSubscription
			ada.get(pushPath).decodeStrictly(&subscription)
			for range c.nodes {
				ada.get("/api/v2/instance").has("configuration.vapid.public_key", vapid)
			}
			ada.post("/api/v1/apps", object{"client_name": "app", "redirect_uris": "app://here"}).has("vapid_key", vapid)
			bob.publish("a <secret> 🍇 for @" + ada.name)
			m := p.next()
			if got := m.header.Get("Content-Encoding"); got != encoding {
				t.Fatalf("the encoding is %s", got)
			}
			p.checkSignature(m, vapid)
			testenv.RequireFull(t)
			if _, err := os.Stat(filepath.Join(eceModules, "http_ece")); err != nil {
				t.Skip("needs Node.js and http_ece")
			}
			payload := p.decrypt(m).has("notification_type", "mention", "access_token", ada.token, "title", bob.name+" mentioned you", "body", "a <secret> 🍇 for @"+ada.name)
			var message nativeMessage
			payload.decodeStrictly(&message)
			path := inboxPath + "/" + strconv.FormatInt(message.Notification, 10)
			for range c.nodes {
				ada.get(path).has("account.id", bob.id)
			}
			bob.try("GET", path, nil).is(404)
			ada.post(path+"/dismiss", nil)
			ada.try("GET", path, nil).is(404)
		})
	}

	t.Run("a new post of an account with notify is pushed", func(t *testing.T) {
		ada, bob, p := c.signUp(t, "ada"), c.signUp(t, "bob"), newPhone(t)
		ada.post(pushPath, p.subscription(true, object{"alerts": object{"status": true}})).has("alerts.status", true)
		ada.post(accounts+bob.id+"/follow", object{"notify": true})
		bob.publish("news")
		p.next()
	})

	t.Run("alerts and policy select, failures are repeated, and a dead subscription goes", func(t *testing.T) {
		ada, bob, eve, p := c.signUp(t, "ada"), c.signUp(t, "bob"), c.signUp(t, "eve"), newPhone(t)
		ada.post("/api/v1/accounts/"+bob.id+"/follow", nil)
		ada.post(pushPath, p.subscription(true, nil))
		ada.do("PUT", pushPath, object{"data": mentions, "policy": "followed"}).has("alerts.mention", true, "policy", "followed")
		ada.try("PUT", pushPath, object{"policy": "friends"}).is(422)
		bob.post("/api/v1/accounts/"+ada.id+"/follow", nil)
		eve.publish("a stranger, @" + ada.name)
		const done = "/v1/queues/grapevine.push/jobs?state=done"
		ada.await(done, "items.#", 1)
		if len(p.messages) > 0 {
			t.Error("a message was sent that alerts or policy exclude")
		}
		p.answer.Store(http.StatusServiceUnavailable)
		bob.publish("hi @" + ada.name)
		p.next()
		p.next()
		p.answer.Store(http.StatusGone)
		bob.publish("again, @" + ada.name)
		eventually(t, "the subscription is gone", func() bool { return ada.try("GET", pushPath, nil).status == http.StatusNotFound })
	})

	t.Run("a filtered notification is not sent", func(t *testing.T) {
		ada, bob, p := c.signUp(t, "ada"), c.signUp(t, "bob"), newPhone(t)
		ada.do("PATCH", groupsPath+"/policy", object{"for_not_following": "filter"})
		ada.post(pushPath, p.subscription(false, mentions))
		bob.publish("hi @" + ada.name)
		ada.await("/v1/queues/grapevine.push/jobs?state=done", "items.#", 1)
		if len(p.messages) > 0 {
			t.Error("a message was sent")
		}
	})

	t.Run("a subscription needs keys, hides its token and goes with it", func(t *testing.T) {
		ada, p := c.signUp(t, "ada"), newPhone(t)
		for _, name := range []string{"p256dh", "auth"} {
			bad := p.subscription(true, mentions)
			bad["subscription"].(object)["keys"].(object)[name] = "AAAA"
			ada.try("POST", pushPath, bad).is(422)
		}
		ada.post(pushPath, p.subscription(true, mentions))
		ada.do("DELETE", pushPath, nil)
		ada.try("GET", pushPath, nil).is(404)
		ada.post(pushPath, p.subscription(true, mentions))
		ada.post(pushPath, p.subscription(false, mentions))
		stored := func() []store.Entry {
			return must(c.nodes[0].Store().Scan(consistency.Everyone(t.Context()), schema.Pushes(ada.id)))
		}
		rows := stored()
		if len(rows) != 1 || bytes.Contains(must(schema.DecodeDocument[schema.PushRecord](rows[0].Row)).Token, []byte(ada.token)) {
			t.Errorf("want one subscription without a readable token, got %v", rows)
		}
		if err := ada.v1().LogOut(t.Context()); err != nil {
			t.Fatal(err)
		}
		eventually(t, "the subscription is gone", func() bool { return len(stored()) == 0 })
	})
}
