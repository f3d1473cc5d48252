// Package rotations_test checks each kind of key on whole nodes, across a rotation of the secret and a restore.
package rotations_test

import (
	"bytes"
	"context"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pquerna/otp/totp"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/p2p"
	"grapevine/p2p/simnet"
	"grapevine/services/accounts/users"
	"grapevine/services/integrations/changes"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/secrets"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/memdb"
)

const password = "correct horse"

var oldSecret, newSecret = secrets.Secret{1}, secrets.Secret{2}

func must[T any](v T, err error) T { return secrets.Must(v, err) }

// cluster is whole nodes in virtual time. Its clients reach the node that joined last.
type cluster struct {
	*testing.T
	net    *simnet.Network
	nodes  []*node.Node
	secret secrets.Secret
	ahead  *atomic.Int64 // the clock of the last node, in nanoseconds
}

func newCluster(t *testing.T, secret secrets.Secret, nodes int) *cluster {
	c := &cluster{T: t, secret: secret, net: simnet.New(simnet.Options{Seed: 1, MinDelay: time.Millisecond, MaxDelay: 5 * time.Millisecond})}
	t.Cleanup(c.net.Close)
	for range nodes {
		c.join()
	}
	return c
}

func (c *cluster) join() {
	cfg := config.Default("unused")
	cfg.PartitionBits, cfg.PublicURL = 3, "https://town.example"
	if len(c.nodes) > 0 {
		cfg.Join = []string{"node-0:7402"}
	}
	name := fmt.Sprint("node-", len(c.nodes))
	net := c.net.Join(p2p.NodeID(name), p2p.Addrs{HTTP: name + ":7400"})
	ahead := new(atomic.Int64)
	c.ahead = ahead
	n := must(node.Assemble(cfg, node.Deps{
		Engine: memdb.New(), Transport: net.Transport(), Broadcaster: net.Broadcaster(), Members: net.Members(),
		Secret: c.secret, HashCost: users.Cost{Memory: 8, Time: 1, Threads: 1},
		Now: func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) },
	}, slog.New(slog.DiscardHandler)))
	c.Cleanup(func() { _ = n.Close() })
	for c.nodes = append(c.nodes, n); !n.Active(); {
		time.Sleep(100 * time.Millisecond)
	}
}

func (c *cluster) last() *node.Node { return c.nodes[len(c.nodes)-1] }

// RoundTrip implements http.RoundTripper.
func (c *cluster) RoundTrip(r *http.Request) (*http.Response, error) {
	in, w := httptest.NewRequestWithContext(r.Context(), r.Method, r.URL.String(), r.Body), httptest.NewRecorder()
	in.Header = r.Header
	to := c.last()
	for _, n := range c.nodes {
		if string(n.ID()) == r.URL.Hostname() { // as a backup does
			to = n
		}
	}
	to.Handler().ServeHTTP(w, in)
	return w.Result(), nil
}

func (c *cluster) as(token string) *client.Client {
	return client.New("https://town.example", client.WithHTTPClient(&http.Client{Transport: c}), client.WithToken(token))
}

func (c *cluster) operator() *client.Client {
	return c.as(c.secret.OperatorToken()).With(client.WithSecrets(c.secret))
}

func (c *cluster) send(method, path, token, form string) (int, string) {
	r := must(http.NewRequestWithContext(c.Context(), method, "https://town.example"+path, strings.NewReader(form)))
	r.Header.Set("Accept", "application/activity+json, application/json")
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	if token != "" {
		r.Header.Set("Authorization", "Bearer "+token)
	}
	reply := must(c.RoundTrip(r))
	defer reply.Body.Close()
	return reply.StatusCode, string(must(io.ReadAll(reply.Body)))
}

// member returns a text from a JSON reply.
func (c *cluster) member(name, method, path, token, form string) string {
	c.Helper()
	status, body := c.send(method, path, token, form)
	found := regexp.MustCompile(`"` + name + `":("[^"]+")`).FindStringSubmatch(body)
	var text string
	if found == nil || json.Unmarshal([]byte(found[1]), &text) != nil {
		c.Fatalf("%s: no %s in %d %s", path, name, status, body)
	}
	return text
}

// rotate changes the secret, keeps what the operator has created, and then adds a node that never had the old one.
func (c *cluster) rotate(replace ...string) {
	rotation := client.NewSecret{Secret: hex.EncodeToString(newSecret[:]), Replace: replace}
	for _, a := range must(c.operator().Access(c.Context(), social.EndingAll, social.PageRequest{})).Items {
		rotation.Keep = append(rotation.Keep, a.ID)
	}
	must(c.operator().RotateSecret(c.Context(), rotation))
	for c.secret = newSecret; must(c.operator().Secret(c.Context())).Rotation != nil; {
		time.Sleep(100 * time.Millisecond)
	}
	c.join()
}

func (c *cluster) backUp() []byte {
	f := must(os.Create(filepath.Join(c.TempDir(), "backup")))
	defer f.Close()
	must(c.operator().BackUp(c.Context(), f, client.BackupOptions{}, nil))
	return must(os.ReadFile(f.Name()))
}

func (c *cluster) restore(backup []byte) (unreadable client.Unreadable) {
	must(c.operator().RestoreAndCount(c.Context(), bytes.NewReader(backup), false, nil, &unreadable))
	return unreadable
}

// account is a member with every kind of key and token.
type account struct {
	id, name, login, app, worker, feed, factor, cursor string
	recovery                                           []string
	s3                                                 social.AccessKey
	webhook                                            social.Webhook
	federationKey, pushKey                             string
}

func (c *cluster) signUp(name string) (a account) {
	ctx := c.Context()
	must(c.operator().ChangeSettings(ctx, social.SettingsPatch{Federation: new(social.FederationOpen)}))
	time.Sleep(10 * time.Second) // until every node has the setting
	made := must(c.as("").SignUp(ctx, client.SignUp{Username: name, Password: password}))
	a.id, a.name, a.login = made.ID, name, made.Session.Token
	a.app = c.authorize(name)
	api := c.as(a.login)
	must(api.Post(ctx, client.NewPost{Text: "one"}))
	must(api.Post(ctx, client.NewPost{Text: "two"}))
	a.cursor = must(api.UserPosts(ctx, a.id, social.PageRequest{Limit: 1})).Next
	a.worker = must(api.CreateWorkerToken(ctx, "work", client.NewWorkerToken{})).Token
	a.s3 = must(api.CreateAccessKey(ctx, client.NewAccessKey{}))
	a.webhook = must(api.CreateWebhook(ctx, client.NewWebhook{URL: "https://hooks.example/", Events: []string{"*"}, Key: name}))
	a.feed = must(c.operator().CreateApplicationKey(ctx, client.NewApplicationKey{Application: name, Days: 1})).Key
	a.factor = must(api.EnrolTwoFactor(ctx, password)).Secret
	a.recovery = must(api.EnableTwoFactor(ctx, must(totp.GenerateCode(a.factor, time.Now())))).Codes
	a.federationKey, a.pushKey = c.publicKeys(a)
	return a
}

// authorize returns the token of a new Mastodon app.
func (c *cluster) authorize(name string) string {
	_, body := c.send("POST", "/api/v1/apps", "", "client_name=app&scopes=read&redirect_uris=urn:ietf:wg:oauth:2.0:oob")
	var app map[string]any
	must(0, json.Unmarshal([]byte(body), &app))
	return c.member("access_token", "POST", "/oauth/token", "",
		fmt.Sprintf("grant_type=password&username=%s&password=%s&client_id=%s&client_secret=%s", name, password, app["client_id"], app["client_secret"]))
}

func (c *cluster) publicKeys(a account) (federation, push string) {
	return c.member("publicKeyPem", "GET", "/ap/users/"+a.id, "", ""), c.member("public_key", "GET", "/api/v2/instance", "", "")
}

func (c *cluster) accepts(path, token string) bool {
	c.Helper()
	status, body := c.send("GET", path, token, "")
	if status != http.StatusOK && status != http.StatusUnauthorized {
		c.Fatalf("%s: %d %s", path, status, body)
	}
	return status == http.StatusOK
}

func (c *cluster) acceptsFeedKey(key string) bool {
	ctx, cancel := context.WithTimeout(c.Context(), time.Second)
	defer cancel()
	r := httptest.NewRequestWithContext(ctx, "GET", "/v1/changes", nil)
	r.Header.Set("Authorization", "Bearer "+key)
	reply := must(c.RoundTrip(r))
	defer reply.Body.Close()
	return reply.StatusCode == http.StatusOK
}

// expectKept checks that the keys and tokens of an account work, except for some groups.
func (c *cluster) expectKept(a account, except ...secrets.Group) {
	c.Helper()
	ctx := c.Context()
	time.Sleep(time.Minute) // for a new code
	login := client.Login{Username: a.name, Password: password, Code: must(totp.GenerateCode(a.factor, time.Now()))}
	api := c.as(must(c.as("").LogIn(ctx, login)).Token)
	must(api.UserPosts(ctx, a.id, social.PageRequest{Cursor: a.cursor}))
	federationKey, pushKey := c.publicKeys(a)
	_, s3, _ := c.last().Objects().Authenticate(ctx, a.s3.AccessKey)
	_, workerErr := c.last().Jobs().Authenticate(ctx, a.worker)
	webhook := must(api.CreateWebhook(ctx, client.NewWebhook{URL: "https://hooks.example/", Events: []string{"*"}, Key: a.name}))
	for group, works := range map[secrets.Group][]bool{
		secrets.LogIns:         {c.accepts("/v1/users/me", a.login), c.accepts("/api/v1/accounts/verify_credentials", a.app)},
		secrets.APIKeys:        {s3 == a.s3.SecretKey, workerErr == nil, webhook.Secret == a.webhook.Secret, c.acceptsFeedKey(a.feed)},
		secrets.FederationKeys: {federationKey == a.federationKey},
		secrets.PushKey:        {pushKey == a.pushKey},
	} {
		for i, kept := range works {
			if kept == strings.Contains(fmt.Sprint(except), string(group)) {
				c.Errorf("%s of %s, number %d: kept is %v", group, a.name, i, kept)
			}
		}
	}
}

func TestARotationKeepsEverythingButWhatTheOperatorReplaces(t *testing.T) {
	t.Parallel()
	for _, replaced := range [][]secrets.Group{nil, {secrets.LogIns, secrets.PushKey}, {secrets.APIKeys, secrets.FederationKeys}} {
		synctest.Test(t, func(t *testing.T) {
			c := newCluster(t, oldSecret, 4)
			ada := c.signUp("ada")
			var names []string
			for _, g := range replaced {
				names = append(names, string(g))
			}
			c.rotate(names...)
			c.expectKept(ada, replaced...)
			c.expectKept(c.signUp("bob"))
		})
	}
}

// The thief has the old secret and the data, and so can run a copy of the cluster.
func TestTheOldSecretMakesNoValidToken(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		ctx, c, thief := t.Context(), newCluster(t, oldSecret, 4), newCluster(t, oldSecret, 1)
		ada := must(c.as("").SignUp(ctx, client.SignUp{Username: "ada", Password: password})).Session
		thief.restore(c.backUp())
		c.rotate()
		time.Sleep(time.Minute)
		feedKey := must(changes.NewKeys(oldSecret.Key(changes.KeyPurpose)).Encode(changes.Key{Application: "thief", Until: time.Now().Add(time.Hour)}))
		login := client.Login{Username: "ada", Password: password}
		for what, accepted := range map[string]bool{
			"the operator token":           c.accepts("/v1/cluster/secret", oldSecret.OperatorToken()),
			"the monitoring token":         c.accepts("/metrics", oldSecret.MonitorToken()),
			"a new login":                  c.accepts("/v1/users/me", must(thief.as("").LogIn(ctx, login)).Token),
			"a token of an existing login": c.accepts("/v1/users/me", must(thief.as(ada.Token).Renew(ctx)).Token),
			"the token of an app":          c.accepts("/api/v1/accounts/verify_credentials", thief.authorize("ada")),
			"an application key":           c.acceptsFeedKey(feedKey),
		} {
			if accepted {
				t.Errorf("%s is accepted", what)
			}
		}
		if !c.accepts("/metrics", newSecret.MonitorToken()) {
			t.Error("the new monitoring token is refused")
		}
		code := must(thief.operator().GiveResetCode(ctx, "@ada", social.StaffReset{ShowCode: true})).Code
		if err := c.as("").ResetPassword(ctx, code, "the thief's password"); client.StatusOf(err) != http.StatusNotFound {
			t.Errorf("a reset code: %v", err)
		}
		if renewed := must(c.as(ada.Token).Renew(ctx)); !c.accepts("/v1/users/me", renewed.Token) || !c.accepts("/v1/users/me", ada.Token) {
			t.Error("the member was logged out")
		}
	})
}

func TestABackupOpensWithTheSecretOfItsTime(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, oldSecret, 2)
		ada := c.signUp("ada")
		before := c.backUp()
		c.rotate()
		bob := c.signUp("bob")
		after := c.backUp()
		for _, restored := range []struct {
			secret   secrets.Secret
			backup   []byte
			accounts []account
		}{{oldSecret, before, []account{ada}}, {newSecret, after, []account{ada, bob}}} {
			again := newCluster(t, restored.secret, 4)
			if unreadable := again.restore(restored.backup); unreadable != (client.Unreadable{}) {
				t.Errorf("unreadable: %+v", unreadable)
			}
			for _, a := range restored.accounts {
				again.expectKept(a)
			}
		}
	})
}

func TestAClusterWithoutTheSecretOfABackupCannotRestoreIt(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, thief := newCluster(t, oldSecret, 1), newCluster(t, oldSecret, 1)
		c.signUp("ada")
		c.rotate()
		_, err := thief.operator().RestoreAll(t.Context(), bytes.NewReader(c.backUp()), false, nil)
		if !strings.Contains(fmt.Sprint(err), "needs the cluster secret with the ID "+newSecret.ID()) {
			t.Errorf("got %v", err)
		}
	})
}

func TestTheOperatorTokenOpensNoBackup(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, oldSecret, 1)
		_, err := c.as(oldSecret.OperatorToken()).RestoreAll(t.Context(), bytes.NewReader(c.backUp()), true, nil)
		if !strings.Contains(fmt.Sprint(err), "needs the cluster secret with the ID "+oldSecret.ID()) {
			t.Errorf("got %v", err)
		}
	})
}

func TestARestoreWithAnotherSecretSaysWhatIsLostAndKeepsSecondFactorsOn(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, other := newCluster(t, oldSecret, 1), newCluster(t, newSecret, 1)
		ada := c.signUp("ada")
		var plain bytes.Buffer
		must(c.operator().BackUp(t.Context(), &plain, client.BackupOptions{Unencrypted: true}, nil))
		if got := other.restore(plain.Bytes()); got != (client.Unreadable{SecondFactors: 1, FederationKeys: 1}) {
			t.Errorf("unreadable: %+v", got)
		}
		time.Sleep(time.Minute)
		for code, want := range map[string]string{"": "is required", must(totp.GenerateCode(ada.factor, time.Now())): "must be a recovery code", ada.recovery[0]: "<nil>"} {
			login := client.Login{Username: "ada", Password: password, Code: code}
			if _, err := other.as("").LogIn(t.Context(), login); !strings.Contains(fmt.Sprint(err), want) {
				t.Errorf("with the code %q: got %v, want %s", code, err, want)
			}
		}
	})
}

func TestSecondFactorsAreEncryptedEvenIfAnEarlierReleaseStoredThem(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, restored := newCluster(t, oldSecret, 4), newCluster(t, oldSecret, 1)
		ada := c.signUp("ada")
		expectEncrypted := func(c *cluster, when string) {
			rows := must(c.last().Store().GetMany(t.Context(), []store.Key{schema.Credential(ada.id)}))
			if stored := schema.TextOf(rows[0], schema.FieldFactor); stored == "" || strings.Contains(stored, ada.factor) {
				t.Errorf("%s, the row has %q", when, stored)
			}
			c.expectKept(ada)
		}
		expectEncrypted(c, "after the enrolment")
		plain := schema.Set(schema.Credential(ada.id), schema.Text(schema.FieldFactor, ada.factor))
		must(c.last().Store().Write(t.Context(), store.Write{Mutations: []store.Mutation{plain}}))
		restored.restore(c.backUp())
		expectEncrypted(restored, "after a restore")
		upgraded := newCluster(t, oldSecret, 1)
		upgraded.restore(c.backUp())
		must(upgraded.last().Store().Write(t.Context(), store.Write{Mutations: []store.Mutation{plain}}))
		time.Sleep(2 * time.Minute)
		expectEncrypted(upgraded, "after an upgrade")
	})
}

func TestAClockThatIsAheadDoesNotDateARotation(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, oldSecret, 3)
		ahead := c.ahead
		ahead.Store(int64(time.Hour))
		time.AfterFunc(100*time.Millisecond, func() { ahead.Store(0) }) // or the node would stop serving
		c.rotate()
		if since := must(c.operator().Secret(c.Context())).Since; since.After(time.Now()) {
			t.Errorf("the rotation is dated %s", since)
		}
	})
}
