package front_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"image"
	"image/png"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/p2p"
	"grapevine/services/platform/delivery"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

// openOperations are all that a members-only community serves without an account.
var openOperations = []string{
	"GET /v1/community", "GET /v1/community/terms", "GET /v1/community/privacy-policy", "GET /v1/moderation/settings",
	"POST /v1/users", "POST /v1/sessions", "POST /v1/appeals", "GET /v1/sign-up-challenge", "POST /v1/suspended/export", "POST /v1/suspended/delete",
	"POST /v1/passkeys/challenges", "POST /v1/passkeys/tickets", "POST /v1/sso/flows", "POST /v1/sso/tickets", "POST /v1/sso/accounts", "POST /v1/sso/links",
	"POST /v1/password-resets", "POST /v1/password-resets/{code}", "POST /v1/email-confirmations/{code}",
	"POST /v1/unconfirmed/email",
	"GET /healthz", "GET /readyz", "GET /docs", "GET /openapi.json",
}

const publicTimeline, needsNoData = "/v1/timelines/public", "/api/v1/instance/peers"

// bareURL matches a media URL without a signature in JSON.
var bareURL = regexp.MustCompile(`/v1/media/\w{26}/(original|preview|video)"`)

func setMembersOnly(w *simcluster.Simulation, node int, on bool) {
	w.T.Helper()
	w.Succeeds(w.As(simcluster.Operator, node).ChangeSettings(w.T.Context(), social.SettingsPatch{MembersOnly: &on}))
}

// answers checks the status of a GET.
func answers(w *simcluster.Simulation, status, node int, token, path string) *httptest.ResponseRecorder {
	w.T.Helper()
	reply := w.Ask(node, token, "GET", path)
	if reply.Code != status {
		w.T.Errorf("GET %s on node %d: %d %.200s, want %d", path, node, reply.Code, reply.Body, status)
	}
	return reply
}

// largePicture is large enough to get a preview of its own.
func largePicture() io.Reader {
	var file bytes.Buffer
	_ = png.Encode(&file, image.NewGray(image.Rect(0, 0, 900, 2))) // a buffer takes it
	return &file
}

func postPicture(w *simcluster.Simulation, name, text string) social.Post {
	m := testenv.Must(w.As(name, 0).Upload(w.T.Context(), largePicture(), ""))
	return testenv.Must(w.As(name, 0).Post(w.T.Context(), client.NewPost{Text: text, Media: []string{m.ID}}))
}

// appToken returns the token of an app that has no account.
func appToken(w *simcluster.Simulation) string {
	var app, granted map[string]any
	w.Expect(200, 0, nil, "POST", "/api/v1/apps", map[string]string{"client_name": "Owl", "redirect_uris": "owl://back"}, &app)
	w.Expect(200, 0, nil, "POST", "/oauth/token", map[string]any{"grant_type": "client_credentials", "client_id": app["client_id"], "client_secret": app["client_secret"]}, &granted)
	return granted["access_token"].(string)
}

// outsiders returns the tokens of all who are not members.
func outsiders(w *simcluster.Simulation) map[string]string {
	ctx, admin := w.T.Context(), w.As(simcluster.Operator, 0)
	w.Join("suspended", "deleted")
	w.Succeeds(admin.Moderate(ctx, social.NewAction{Action: "suspend", User: "@suspended", Reason: "Spam"}))
	w.Succeeds(admin.Moderate(ctx, social.NewAction{Action: "delete", User: "@deleted", Reason: "Spam"}))
	w.Succeeds(admin.ChangeSettings(ctx, social.SettingsPatch{SignUp: new(social.SignUpApproval)}))
	w.Join("applicant")
	return map[string]string{
		"a visitor": "", "garbage": "garbage", "an app": appToken(w), "a forged worker": social.WorkerTokenPrefix + "a.b.c.d",
		"suspended": w.Tokens["suspended"], "deleted": w.Tokens["deleted"], "an applicant": w.Tokens["applicant"],
	}
}

func TestAMembersOnlyCommunityServesOnlyOpenRoutesToOutsiders(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx, admin := w.T.Context(), w.As(simcluster.Operator, 0)
		w.Join("zebedee")
		post := postPicture(w, "zebedee", "a #gooseberry")
		w.Succeeds(w.As("zebedee", 0).SetAvatar(ctx, "me", largePicture()))
		w.Succeeds(admin.PutEmoji(ctx, "gooseberry", largePicture()))
		w.Succeeds(admin.DescribeCommunity(ctx, social.CommunityPatch{ContactUser: new("@zebedee")}))
		outsiders, member := outsiders(w), w.Tokens["zebedee"]
		var doc apiDocument
		w.Succeeds(json.Unmarshal(testenv.Must(os.ReadFile("../httpapi/openapi.json")), &doc))
		pathOf := func(op *apiOperation) string {
			path := strings.NewReplacer("/v1/media/{id}", "/v1/media/"+post.Media[0].ID, "{id}", post.ID, "{user}", post.Author, "{other}", post.Author).Replace(op.path)
			return regexp.MustCompile(`\{\w+\}`).ReplaceAllString(path, "gooseberry") + "?q=gooseberry&channels=public&key=@zebedee"
		}
		before := map[string]int{}
		for _, op := range doc.operations() {
			if op.method == "GET" {
				before[op.ID] = w.Ask(0, member, "GET", pathOf(op)).Code
			}
		}

		setMembersOnly(w, 1, true)
		time.Sleep(time.Second)
		unused := slices.Clone(openOperations)
		for i, op := range doc.operations() {
			name := op.method + " " + op.path
			unused = slices.DeleteFunc(unused, func(open string) bool { return open == name })
			for who, token := range outsiders {
				reply := w.Ask(i%len(w.Nodes), token, op.method, pathOf(op))
				refused := reply.Code == http.StatusUnauthorized || reply.Code == http.StatusForbidden && who == "an applicant"
				if isOpen := slices.Contains(openOperations, name); !isOpen && !refused || isOpen && refused && token == "" || reply.Code >= 500 {
					w.T.Errorf("%s answers %s with %d %.200s", name, who, reply.Code, reply.Body)
				}
				for _, secret := range []string{"zebedee", "gooseberry", post.Author, post.ID, "signature="} {
					if strings.Contains(reply.Body.String(), secret) {
						w.T.Errorf("%s shows %s to %s", name, secret, who)
					}
				}
			}
			if op.method != "GET" {
				continue
			}
			if head := w.Ask(0, "", "HEAD", pathOf(op)); (head.Code == http.StatusUnauthorized) == slices.Contains(openOperations, name) {
				w.T.Errorf("HEAD %s answers a visitor with %d", op.path, head.Code)
			}
			reply := answers(w, before[op.ID], 0, member, pathOf(op))
			if caching := reply.Header().Get("Cache-Control"); !strings.Contains(caching, "private") && caching != "no-store" {
				w.T.Errorf("%s has Cache-Control %q", name, caching)
			}
			if bare := bareURL.FindString(reply.Body.String()); bare != "" && reply.Header().Get("Content-Type") == "application/json" {
				w.T.Errorf("%s gives a member %s", name, bare)
			}
		}
		w.Equal("[]", unused)
		for path, status := range map[string]int{"/": 200, "/settings/profile": 200, "/console/console.css": 200, "/sw.js": 200, "/docs/docs.css": 200, "/debug/pprof/": 401, "/v1/nothing": 404} {
			answers(w, status, 0, "", path)
		}
		w.Equal(post.Author, testenv.Must(w.As("ada", 0).Community(ctx)).ContactUser)
		answers(w, 200, 0, w.Tokens[simcluster.Operator], "/v1/cluster/status")
		w.Succeeds(w.As("ada", 0).AddJob(ctx, "chores", client.NewJob{Payload: json.RawMessage("1")}))
		worker := testenv.Must(w.As("ada", 0).CreateWorkerToken(ctx, "chores", client.NewWorkerToken{}))
		w.Equal("200", w.Ask(0, worker.Token, "POST", "/v1/queues/chores/lease").Code)

		setMembersOnly(w, 1, false)
		time.Sleep(time.Second)
		w.Equal(post.Media[0].URL, testenv.Must(w.As("ada", 0).GetPost(ctx, post.ID)).Media[0].URL)
		w.Equal("public, max-age=3600", answers(w, 200, 0, "", post.Media[0].URL).Header().Get("Cache-Control"))
	})
}

// bodyRecorder keeps the bodies of webhook requests.
type bodyRecorder struct{ bodies chan string }

func (r bodyRecorder) Send(_ context.Context, request delivery.Request) (delivery.Reply, error) {
	r.bodies <- string(request.Body)
	return delivery.Reply{Status: http.StatusOK}, nil
}

// withConfigured is sharded.withCommunity for nodes with other dependencies.
func withConfigured(t *testing.T, configure func(*config.Config, *node.Deps), test func(*simcluster.Simulation)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := simcluster.Sharded.Open(t, simcluster.LAN, nil)
		s.Configure = configure
		s.RunTest(func(w *simcluster.Simulation) {
			w.Join("ada", "bob")
			test(w)
		})
	})
}

func TestMediaOfAMembersOnlyCommunityNeedsASignatureOrAToken(t *testing.T) {
	hooks := bodyRecorder{make(chan string, 16)}
	withConfigured(t, func(_ *config.Config, deps *node.Deps) { deps.Webhooks = hooks }, func(w *simcluster.Simulation) {
		ctx, ada, bob := w.T.Context(), w.As("ada", 0), w.As("bob", 0)
		operator := w.As(simcluster.Operator, 0)
		cover := testenv.Must(operator.SetCommunityImage(ctx, client.CommunityPicture, largePicture())).Picture
		logo := testenv.Must(w.Operator().SetCommunityImage(ctx, client.CommunityLogo, largePicture())).Logo
		old, other := postPicture(w, "ada", "before"), postPicture(w, "ada", "another")
		w.Succeeds(bob.CreateWebhook(ctx, client.NewWebhook{URL: "https://hooks.example/bob", Events: []string{"mention"}}))
		w.Settle()
		bare, tag := old.Media[0], answers(w, 200, 0, w.Tokens["bob"], "/v1/posts/"+old.ID).Header().Get("ETag")
		stream := w.Listen(2, &simcluster.Account{Session: struct {
			Token string `json:"token"`
		}{w.Tokens["bob"]}}, "public", "")
		defer stream.Stop()

		setMembersOnly(w, 1, true)
		time.Sleep(time.Second)
		signed := testenv.Must(bob.GetPost(ctx, old.ID)).Media[0]
		_, signature, _ := strings.Cut(signed.URL, "?")
		for i := range w.Nodes {
			for _, url := range []string{bare.URL, bare.PreviewURL, signed.URL + "x", other.Media[0].URL + "?" + signature, "/v1/media/" + bare.ID + "?" + signature} {
				answers(w, 401, i, "", url)
			}
			for url, token := range map[string]string{signed.URL: "", signed.PreviewURL: "", bare.URL: w.Tokens["bob"], cover.URL: "", cover.PreviewURL: "", logo.URL: ""} {
				w.Equal("private, max-age=3600", answers(w, 200, i, token, url).Header().Get("Cache-Control"))
			}
			w.Equal(signed.URL, testenv.Must(w.As("ada", i).GetPost(ctx, old.ID)).Media[0].URL)
		}
		if answers(w, 200, 0, w.Tokens["bob"], "/v1/posts/"+old.ID).Header().Get("ETag") == tag {
			w.T.Error("a cached reply with bare URLs is still current")
		}

		w.Equal(bare.URL, testenv.Must(ada.Post(ctx, client.NewPost{Text: bare.URL})).Text)
		fresh := postPicture(w, "ada", "for @bob")
		answers(w, 200, 3, "", fresh.Media[0].URL)
		w.Settle()
		for what, body := range map[string]string{"stream": stream.Body(), "webhook": <-hooks.bodies} {
			if !strings.Contains(body, fresh.Media[0].URL) {
				w.T.Errorf("the %s lacks %s: %s", what, fresh.Media[0].URL, body)
			}
		}

		avatar := testenv.Must(ada.SetAvatar(ctx, "me", largePicture())).Avatar
		w.Equal(avatar, testenv.Must(ada.UpdateUser(ctx, "me", client.UserPatch{Avatar: &avatar})).Avatar)
		w.Settle()
		var session struct{ User social.User }
		w.Expect(201, 4, nil, "POST", "/v1/sessions", map[string]string{"username": "ada", "password": simcluster.Password}, &session)
		answers(w, 200, 0, "", session.User.Avatar)
		if export := answers(w, 200, 0, w.Tokens["ada"], "/v1/users/me/export").Body.String(); strings.Contains(export, "signature=") {
			w.T.Errorf("an export has URLs that expire: %s", export)
		}

		w.SkipTime(48 * time.Hour)
		answers(w, 401, 0, "", signed.URL)
		answers(w, 200, 0, "", testenv.Must(bob.GetPost(ctx, old.ID)).Media[0].URL)
	})
}

func TestTurningMembersOnlyOnEndsWhatVisitorsHaveOpen(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		key := func(public bool) string {
			wanted := client.NewApplicationKey{Application: "site", Private: !public, Days: 1}
			return testenv.Must(w.Operator().CreateApplicationKey(w.T.Context(), wanted)).Key
		}
		public, full := key(true), key(false)
		var open sync.WaitGroup
		for i := range w.Nodes {
			for path, token := range map[string]string{"/v1/stream?channels=public": "", "/api/v1/streaming/public": "", "/v1/changes": public} {
				open.Go(func() {
					ctx, cancel := context.WithTimeout(w.T.Context(), 6500*time.Millisecond)
					defer cancel()
					r, reply := httptest.NewRequestWithContext(ctx, "GET", path, nil), httptest.NewRecorder()
					if token != "" {
						r.Header.Set("Authorization", "Bearer "+token)
					}
					w.Nodes[i].Handler().ServeHTTP(reply, r)
					if body := reply.Body.String(); ctx.Err() != nil || !strings.Contains(body, "for everyone") {
						w.T.Errorf("%s on node %d ended with %v: %s", path, i, ctx.Err(), body)
					}
				})
			}
		}
		time.Sleep(2 * time.Second)
		w.Succeeds(w.As("ada", 0).Post(w.T.Context(), client.NewPost{Text: "for everyone"}))
		time.Sleep(3 * time.Second)
		setMembersOnly(w, 1, true)
		open.Wait()
		answers(w, 401, 0, public, "/v1/changes")
		answers(w, 200, 0, full, "/v1/changes")
	})
}

// settingOwners returns the nodes that store the settings, and the others.
func settingOwners(w *simcluster.Simulation) (owners, others []int) {
	ring := w.Nodes[0].Store().Ring()
	ids := ring.Owners(ring.PartitionOf(schema.Setting("members_only").Slot))
	for i, n := range w.Nodes {
		if slices.Contains(ids, n.Name) {
			owners = append(owners, i)
		} else {
			others = append(others, i)
		}
	}
	return owners, others
}

func TestARestartedNodeFailsClosedUnlessItRemembersOrIsTold(t *testing.T) {
	for _, membersOnly := range []bool{false, true} {
		t.Run(fmt.Sprint("members-only=", membersOnly), func(t *testing.T) {
			dir := t.TempDir()
			withConfigured(t, func(_ *config.Config, deps *node.Deps) {
				deps.AccessFile = filepath.Join(dir, string(deps.Transport.Self()))
			}, func(w *simcluster.Simulation) {
				restart := func(i int) {
					w.Crash(i)
					w.Start(i)
					time.Sleep(5 * time.Second)
				}
				forget := func(i int) { w.Succeeds(os.Remove(filepath.Join(dir, string(w.Nodes[i].Name)))) }
				want := http.StatusOK
				if membersOnly {
					want = http.StatusUnauthorized
					setMembersOnly(w, 1, true)
					time.Sleep(time.Second)
				}
				owners, others := settingOwners(w)
				for _, i := range owners {
					w.Crash(i)
				}
				forget(0)
				restart(0)
				answers(w, want, 0, "", needsNoData) // from the other node

				w.Crash(others[1])
				restart(0)
				answers(w, want, 0, "", needsNoData) // from the file

				forget(0)
				restart(0)
				for _, path := range []string{needsNoData, publicTimeline} {
					if body := answers(w, 503, 0, "", path).Body.String(); !strings.Contains(body, "open to visitors") {
						w.T.Errorf("%s says %s", path, body)
					}
				}
				answers(w, 200, 0, simcluster.TheMonitor().Session.Token, "/v1/cluster/members")
				for _, i := range owners {
					w.Start(i)
				}
				w.Eventually("the node has read the setting", func() error {
					if got := w.Ask(0, "", "GET", publicTimeline).Code; got != want {
						return fmt.Errorf("status %d", got)
					}
					return nil
				})
			})
		})
	}
}

func TestARememberedValueDoesNotOutrankTheReplicatedOne(t *testing.T) {
	for _, membersOnly := range []bool{false, true} {
		t.Run(fmt.Sprint("members-only=", membersOnly), func(t *testing.T) {
			dir := t.TempDir()
			withConfigured(t, func(_ *config.Config, deps *node.Deps) {
				deps.AccessFile = filepath.Join(dir, string(deps.Transport.Self()))
			}, func(w *simcluster.Simulation) {
				setMembersOnly(w, 1, membersOnly)
				owners, _ := settingOwners(w)
				applies := func(want bool, nodes ...int) {
					w.T.Helper()
					for _, i := range nodes {
						answers(w, map[bool]int{false: 200, true: 401}[want], i, "", "/api/v1/instance/peers")
						w.Equal(fmt.Sprint(want), testenv.Must(w.As(simcluster.Operator, i).Settings(w.T.Context())).MembersOnly)
					}
				}
				w.Settle()
				w.Crash(owners[0])
				for _, i := range []int{0, owners[1]} {
					w.Crash(i)
					w.Succeeds(os.WriteFile(filepath.Join(dir, string(w.Nodes[i].Name)), fmt.Appendf(nil, `{"members_only":%t,"version":%d}`, !membersOnly, uint64(1)<<62), 0o600))
					w.Start(i)
					w.Settle()
				}
				applies(true, 0, owners[1]) // the owner that is down may have closed it
				w.Start(owners[0])
				time.Sleep(time.Minute) // an owner without visitors reads that seldom
				w.Settle()
				applies(membersOnly, 0, 1, 2, 3, 4)
			})
		})
	}
}

func TestAnUnreachableAccountIsNoMemberOfAMembersOnlyCommunity(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		applicant := outsiders(w)["an applicant"]
		setMembersOnly(w, 0, true)
		w.Net.Partition([]p2p.NodeID{w.Nodes[0].Name}, []p2p.NodeID{w.Nodes[1].Name, w.Nodes[2].Name, w.Nodes[3].Name, w.Nodes[4].Name})
		w.Settle()
		answers(w, 503, 0, applicant, needsNoData)
	})
}

func TestVisitorsOfAPublicCommunityCostOneReadASecond(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		calls := func(requests int, path string) (n int64) {
			w.Net.ResetTraffic()
			for range requests {
				answers(w, 200, 0, "", path)
				time.Sleep(4 * time.Second / time.Duration(requests))
			}
			for flow, sent := range w.Net.Traffic() {
				if flow.From == w.Nodes[0].Name && strings.HasPrefix(flow.Protocol, "replica/read") {
					n += sent.Messages
				}
			}
			return n
		}
		if idle, busy := calls(400, "/healthz"), calls(400, needsNoData); busy <= idle || busy > idle+5 {
			w.T.Errorf("in four seconds, visitors raise the reads from %d to %d: %v", idle, busy, w.Net.Traffic())
		}
	})
}

func TestMembersOnlyNeedsAnAdminAndIsLogged(t *testing.T) {
	simcluster.Scattered.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx := w.T.Context()
		w.Refused(403, "admin")(w.As("mia", 0).ChangeSettings(ctx, social.SettingsPatch{MembersOnly: new(true)}))
		setMembersOnly(w, 0, true)
		answers(w, 401, 0, "", publicTimeline)
		if latest := testenv.Must(w.As(simcluster.Operator, 0).AuditLog(ctx, social.PageRequest{})).Items[0]; latest.Action != social.ActSettings || !strings.Contains(latest.Reason, "members") {
			w.T.Errorf("the audit log has %+v", latest)
		}
	})
}
