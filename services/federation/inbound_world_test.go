package federation_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/delivery"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/testnet/fediverse"
)

const (
	inboundHost  = "grapevine.example"
	inboundBase  = "https://" + inboundHost
	inboundInbox = inboundBase + "/ap/inbox"
)

type inboundDoc = fediverse.Doc

// inboundNetwork adds responses that are streamed, which the in-memory network cannot send.
type inboundNetwork struct {
	fediverse.Network
	streams sync.Map // functions that return a body, by URL
}

func (n *inboundNetwork) Do(ctx context.Context, r delivery.Request) (delivery.Response, error) {
	if open, ok := n.streams.Load(r.URL); ok {
		body := open.(func(context.Context) io.Reader)(ctx)
		return delivery.Response{Reply: delivery.Reply{Status: 200}, ContentType: activitypub.MediaType, Body: io.NopCloser(body)}, nil
	}
	return n.Network.Do(ctx, r)
}

// inboundWorld is a community that federates, with the members ada and bob. Other servers reach it through
// node 0, which owns nothing.
type inboundWorld struct {
	*simulation
	fedi     *inboundNetwork
	ctx      context.Context
	ada, bob *client.Client
	adaURI   string
	hosts    int
}

// inboundCases runs cases in turn on one cluster, because deriving its keys is slow. Each is a method of
// inboundWorld that uses servers of its own.
func inboundCases(t *testing.T, l layout, cases ...func(*inboundWorld)) {
	t.Parallel()
	fediverse.Key()
	synctest.Test(t, func(t *testing.T) {
		fedi, s := new(inboundNetwork), l.open(t)
		s.Configure = func(cfg *config.Config, deps *node.Deps) { cfg.PublicURL, deps.Servers = inboundBase, fedi }
		s.Run(func() {
			w := &inboundWorld{simulation: s, fedi: fedi, ctx: t.Context()}
			w.Join("ada", "bob")
			w.ada, w.bob = w.As("ada", 0), w.As("bob", 0)
			w.adaURI = inboundBase + "/ap/users/" + mustValue(w.ada.Account(w.ctx, "@ada")).ID
			fedi.Serve(inboundHost, s.Nodes[0].Handler())
			w.setMode(social.FederationOpen)
			for _, test := range cases {
				name := runtime.FuncForPC(reflect.ValueOf(test).Pointer()).Name()
				t.Log(name[strings.LastIndexByte(name, '.')+1:])
				test(w)
			}
		})
	})
}

// rest lets enough virtual time pass for jobs that wait for nobody, and for their fan-out.
func (w *inboundWorld) rest() { time.Sleep(2 * time.Second) }

func (w *inboundWorld) setMode(mode social.FederationMode) {
	w.configure(social.SettingsPatch{Federation: &mode})
}

func (w *inboundWorld) rule(domain string, action social.DomainAction) {
	w.setRule(domain, social.NewDomainRule{Action: action})
}

// setRule sets a rule, and lets it reach the stored accounts.
func (w *inboundWorld) setRule(domain string, n social.NewDomainRule) {
	w.T.Helper()
	w.Succeeds(w.Operator().SetDomainRule(w.ctx, domain, n))
	time.Sleep(8 * time.Second)
}

func (w *inboundWorld) configure(patch social.SettingsPatch) {
	w.T.Helper()
	w.Succeeds(w.Operator().ChangeSettings(w.ctx, patch))
	w.rest()
}

// advance moves all clocks forward, since simulating days takes too long.
func (w *inboundWorld) advance(d time.Duration) {
	w.fedi.Advance(d - w.SkipTime(d))
	w.rest()
}

// server returns what operators are told of a server.
func (w *inboundWorld) server(host string) social.Server {
	w.T.Helper()
	found := mustValue(w.Operator().Servers(w.ctx, social.ServerQuery{Name: host}, firstPage)).Items
	i := slices.IndexFunc(found, func(s social.Server) bool { return s.Host == host })
	if i < 0 {
		w.T.Fatalf("%s is not listed", host)
	}
	return found[i]
}

// follower returns an account on a new server that follows ada.
func (w *inboundWorld) follower(name string) *fediverse.Account {
	w.T.Helper()
	a := w.stranger(name)
	w.send(a, a.Activity("Follow", w.adaURI))
	return a
}

// mentioning returns a new post that mentions ada.
func (w *inboundWorld) mentioning(a *fediverse.Account, html string) inboundDoc {
	return inboundWith(a.Note(html), "tag", inboundMention(w.adaURI))
}

// appDo sends a form to the Mastodon API for a member, and returns the body.
func (w *inboundWorld) appDo(status int, name, method, path, form string) string {
	w.T.Helper()
	request, reply := httptest.NewRequest(method, inboundBase+path, strings.NewReader(form)), httptest.NewRecorder()
	request.Header.Set("Authorization", "Bearer "+w.Tokens[name])
	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	if w.Nodes[0].Handler().ServeHTTP(reply, request); reply.Code != status {
		w.T.Fatalf("%s %s: %d %s, want %d", method, path, reply.Code, reply.Body, status)
	}
	return reply.Body.String()
}

// has checks that a text contains each of some parts.
func (w *inboundWorld) has(text any, parts ...string) {
	w.T.Helper()
	for _, part := range parts {
		if !strings.Contains(fmt.Sprint(text), part) {
			w.T.Errorf("%.600v lacks %s", text, part)
		}
	}
}

func idOf(a *fediverse.Account) string { return social.RemoteID(a.URI) }

func textsOn(page social.Page[social.Post], err error) (texts []string) {
	for _, p := range mustValue(page, err).Items {
		texts = append(texts, p.Text)
	}
	return texts
}

// stranger returns an account on a new server.
func (w *inboundWorld) stranger(name string) *fediverse.Account {
	w.hosts++
	return w.fedi.NewServer(fmt.Sprintf("s%d.example", w.hosts)).NewAccount(name)
}

// known returns an account on a new server that the community has stored.
func (w *inboundWorld) known(name string) *fediverse.Account {
	w.T.Helper()
	a := w.stranger(name)
	w.send(a, a.Activity("Update", a.Actor))
	return a
}

// followed returns an account on a new server that ada follows.
func (w *inboundWorld) followed(name string) *fediverse.Account {
	w.T.Helper()
	a := w.known(name)
	w.send(a, a.Activity("Accept", w.askToFollow(a)))
	return a
}

// askToFollow returns the ID of ada's Follow.
func (w *inboundWorld) askToFollow(a *fediverse.Account) string {
	w.T.Helper()
	w.Succeeds(w.ada.Follow(w.ctx, client.Me, social.RemoteID(a.URI)))
	return w.got(a, "Follow").ID
}

// got returns the last activity of a type that an account's server has received.
func (w *inboundWorld) got(a *fediverse.Account, kind string) *activitypub.Object {
	w.T.Helper()
	var found *activitypub.Object
	w.rest()
	w.Eventually(a.Host+" gets "+kind, func() error {
		for _, d := range a.Inbox() {
			if d.Activity.Is(kind) {
				found = d.Activity
			}
		}
		if found == nil {
			return fmt.Errorf("it has %d other activities", len(a.Inbox()))
		}
		return nil
	})
	return found
}

// send posts activities that must be accepted, in order, and lets them take effect.
func (w *inboundWorld) send(from *fediverse.Account, activities ...inboundDoc) {
	w.T.Helper()
	for _, a := range activities {
		w.replies(http.StatusAccepted, "", from.Sign(inboundInbox, fediverse.JSON(a)))
		time.Sleep(5 * time.Millisecond)
	}
	w.rest()
}

// create sends a post, and returns it as ada sees it.
func (w *inboundWorld) create(from *fediverse.Account, note inboundDoc) social.Post {
	w.T.Helper()
	w.send(from, from.Activity("Create", note))
	return w.find(note)
}

// replies checks the status of the response to a request, and that its body says something.
func (w *inboundWorld) replies(status int, says string, r delivery.Request) string {
	w.T.Helper()
	got, body := w.fedi.Exchange(w.ctx, r)
	if got != status || !strings.Contains(body, says) {
		w.T.Errorf("%s: got %d %.300s, want %d with %q", r.URL, got, body, status, says)
	}
	return body
}

// rejects is replies for an activity.
func (w *inboundWorld) rejects(status int, says string, from *fediverse.Account, activity inboundDoc) {
	w.T.Helper()
	w.replies(status, says, from.Sign(inboundInbox, fediverse.JSON(activity)))
}

func inboundGet(url string) delivery.Request {
	return delivery.Request{URL: url, Header: map[string]string{"accept": activitypub.MediaType}}
}

// response returns the whole response of node 0 to a GET.
func (w *inboundWorld) response(r delivery.Request) *httptest.ResponseRecorder {
	request, reply := httptest.NewRequest("GET", r.URL, nil), httptest.NewRecorder()
	for name, value := range r.Header {
		request.Header.Set(name, value)
	}
	w.Nodes[0].Handler().ServeHTTP(reply, request)
	return reply
}

// idOf returns the id under which a post is stored, by whatever author, or "".
func (w *inboundWorld) idOf(note inboundDoc) string {
	ctx, rows, uri := consistency.Everyone(w.ctx), w.Nodes[0].Store(), note["id"].(string)
	authors := schema.Others(mustValue(rows.Scan(ctx, schema.AliasesOf(uri, 10))))
	if named := schema.AuthorIn(uri); named != "" {
		authors = append(authors, named)
	}
	for _, author := range authors {
		if id, _ := schema.PostsOfAlias(mustValue(rows.GetMany(ctx, []store.Key{schema.Alias(author, uri)}))[0]); id != "" {
			return id
		}
	}
	return ""
}

// find returns a post as ada sees it.
func (w *inboundWorld) find(note inboundDoc) social.Post {
	w.T.Helper()
	id := w.idOf(note)
	if id == "" {
		w.T.Fatalf("%s is not stored", note["id"])
	}
	return w.view(id)
}

func (w *inboundWorld) view(id string) social.Post {
	w.T.Helper()
	p, err := w.ada.GetPost(w.ctx, id)
	w.Succeeds(err)
	return p
}

func (w *inboundWorld) lacks(notes ...inboundDoc) {
	w.T.Helper()
	for i, note := range notes {
		if w.idOf(note) != "" {
			w.T.Errorf("post %d, %s, is stored", i, note["id"])
		}
	}
}

func (w *inboundWorld) profile(a *fediverse.Account) social.User {
	w.T.Helper()
	u, err := w.ada.Account(w.ctx, social.RemoteID(a.URI))
	w.Succeeds(err)
	return u.User
}

func (w *inboundWorld) relation(a *fediverse.Account) social.Relation {
	return mustValue(w.ada.Relation(w.ctx, client.Me, social.RemoteID(a.URI)))
}

// write returns the id and the URI of a new post by ada.
func (w *inboundWorld) write(n client.NewPost) (id, uri string) {
	w.T.Helper()
	p, err := w.ada.Post(w.ctx, n)
	w.Succeeds(err)
	w.rest()
	return p.ID, inboundBase + "/ap/posts/" + p.ID
}

// app decodes the response of the Mastodon API to ada.
func (w *inboundWorld) app(path string, out any) {
	w.T.Helper()
	body := w.replies(http.StatusOK, "", delivery.Request{URL: inboundBase + path, Header: map[string]string{"authorization": "Bearer " + w.Tokens["ada"]}})
	w.Succeeds(json.Unmarshal([]byte(body), out))
}

// search returns the addresses and the URIs of posts that an app finds for an address or a URL.
func (w *inboundWorld) search(query any) (found []string) {
	w.T.Helper()
	var results struct {
		Accounts []struct{ Acct string }
		Statuses []struct{ URI string }
	}
	w.app("/api/v2/search?resolve=true&q="+url.QueryEscape(query.(string)), &results)
	for _, a := range results.Accounts {
		found = append(found, a.Acct)
	}
	for _, s := range results.Statuses {
		found = append(found, s.URI)
	}
	return found
}

// notified returns the kinds of ada's notifications that an account has caused, sorted.
func (w *inboundWorld) notified(by *fediverse.Account) (kinds []string) {
	each := client.NotificationOptions{Ungrouped: true}
	for _, n := range mustValue(w.ada.Notifications(w.ctx, social.PageRequest{Limit: 50}, each)).Items {
		if len(n.Actors) > 0 && n.Actors[0].ID == social.RemoteID(by.URI) {
			kinds = append(kinds, string(n.Kind))
		}
	}
	slices.Sort(kinds)
	return kinds
}

// inboundWith returns a copy of a document with other properties, given as names and values. nil removes one.
func inboundWith(d inboundDoc, pairs ...any) inboundDoc {
	changed := inboundDoc{}
	for name, value := range d {
		changed[name] = value
	}
	for i := 0; i < len(pairs); i += 2 {
		if changed[pairs[i].(string)] = pairs[i+1]; pairs[i+1] == nil {
			delete(changed, pairs[i].(string))
		}
	}
	return changed
}

func inboundBoost(a *fediverse.Account, object any) inboundDoc {
	return inboundWith(a.Activity("Announce", object), "to", activitypub.Public)
}

func inboundMention(uri string) inboundDoc { return inboundDoc{"type": "Mention", "href": uri} }

func inboundTime(fromNow time.Duration) string {
	return time.Now().Add(fromNow).UTC().Format(time.RFC3339Nano)
}

// inboundServe serves a document at a URL that need not be its ID, and returns the URL.
func inboundServe(a *fediverse.Account, url string, d inboundDoc) string {
	a.Handle(url, fediverse.Content(activitypub.MediaType, fediverse.JSON(d)))
	return url
}

// inboundRedirect returns a URL on an account's server that redirects.
func inboundRedirect(a *fediverse.Account, to any) string {
	from := a.NewID()
	a.Handle(from, http.RedirectHandler(to.(string), http.StatusFound).ServeHTTP)
	return from
}

func inboundStatus(status int) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) }
}

func inboundHang(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }

// inboundFetches counts the requests for a URL.
func inboundFetches(a *fediverse.Account, url any) int {
	return len(slices.DeleteFunc(a.Fetched(), func(fetched string) bool { return fetched != url }))
}
