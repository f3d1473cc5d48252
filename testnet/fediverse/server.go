package fediverse

import (
	"context"
	"crypto/rsa"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"path"
	"slices"
	"sync"
	"time"

	"filippo.io/keygen"

	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/delivery"
)

// Doc is a JSON document.
type Doc = map[string]any

// Key returns the key that accounts have unless they are given another. They share it, because making one is slow.
var Key = sync.OnceValue(func() *rsa.PrivateKey { return NewKey("the key of all accounts") })

// NewKey derives a key from a seed of at least 16 bytes.
func NewKey(seed string) *rsa.PrivateKey {
	key, err := keygen.RSA(2048, []byte(seed))
	if err != nil {
		panic(err)
	}
	return key
}

// Server is a scripted server. It serves what it is given, and records what it gets.
type Server struct {
	Host    string
	network *Network

	mu       sync.Mutex
	handlers map[string]http.HandlerFunc // by URL
	inbox    []Delivery
	fetched  []string
	serial   int
}

// Delivery is an activity that was posted to a Server.
type Delivery struct {
	Request  activitypub.Request
	Activity *activitypub.Object
}

// NewServer adds a server to the network.
func (n *Network) NewServer(host string) *Server {
	s := &Server{Host: host, network: n, handlers: map[string]http.HandlerFunc{}}
	n.Serve(host, s)
	return s
}

// NewID returns a URI that the server has not used.
func (s *Server) NewID() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.serial++
	return fmt.Sprintf("https://%s/objects/%d", s.Host, s.serial)
}

// Handle serves a URL with a handler. With nil, a GET gets a 404 again, and a POST is recorded.
func (s *Server) Handle(url string, h http.HandlerFunc) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.handlers[url] = h
}

// Publish serves a document at its id, as it is now, and returns it.
func (s *Server) Publish(d Doc) Doc {
	s.Handle(d["id"].(string), Content(activitypub.MediaType, JSON(d)))
	return d
}

// Content returns a handler that serves a body.
func Content(contentType string, body []byte) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", contentType)
		_, _ = w.Write(body)
	}
}

// JSON encodes a document.
func JSON(d Doc) []byte {
	b, err := json.Marshal(d)
	if err != nil {
		panic(err)
	}
	return b
}

// ServeHTTP implements http.Handler.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	url := "https://" + s.Host + r.URL.RequestURI()
	s.mu.Lock()
	h := s.handlers[url]
	if r.Method == http.MethodGet {
		s.fetched = append(s.fetched, url)
	}
	s.mu.Unlock()
	switch {
	case h != nil:
		h(w, r)
	case r.Method == http.MethodPost:
		d, err := Read(r)
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		s.inbox = append(s.inbox, d)
		w.WriteHeader(http.StatusAccepted)
	default:
		http.NotFound(w, r)
	}
}

// Read reads a request to an inbox.
func Read(r *http.Request) (d Delivery, _ error) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return d, err
	}
	d.Request = activitypub.NewRequest(r.Method, r.Host, r.URL.RequestURI(), r.Header, body)
	d.Activity, err = activitypub.Parse(body)
	return d, err
}

// Inbox returns the activities that the server has received, oldest first.
func (s *Server) Inbox() []Delivery {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.inbox)
}

// Fetched returns the URLs that were requested by GET, oldest first.
func (s *Server) Fetched() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.fetched)
}

// Account is an account of a Server.
type Account struct {
	*Server
	URI, Address, Followers string
	KeyID                   string
	Key                     *rsa.PrivateKey
	Actor                   Doc // publish it again after a change
}

// NewAccount publishes an actor, and its address in WebFinger.
func (s *Server) NewAccount(name string) *Account {
	uri := "https://" + s.Host + "/users/" + name
	a := &Account{Server: s, URI: uri, Address: name + "@" + s.Host, Followers: uri + "/followers", KeyID: uri + "#main-key", Key: Key()}
	a.Actor = s.Publish(Doc{
		"id": uri, "type": "Person", "preferredUsername": name, "url": "https://" + s.Host + "/@" + name, "discoverable": true, "indexable": true,
		"inbox": uri + "/inbox", "outbox": uri + "/outbox", "followers": a.Followers, "featured": uri + "/featured", "endpoints": Doc{"sharedInbox": "https://" + s.Host + "/inbox"},
		"publicKey": Doc{"id": a.KeyID, "owner": uri, "publicKeyPem": activitypub.EncodeKey(&a.Key.PublicKey)},
	})
	s.Handle("https://"+s.Host+"/.well-known/webfinger?resource="+url.QueryEscape("acct:"+a.Address), Content("application/jrd+json", JSON(Doc{
		"subject": "acct:" + a.Address, "links": []Doc{{"rel": "self", "type": activitypub.MediaType, "href": uri}},
	})))
	return a
}

// NewStatusID is like NewID, but returns a URI below the account's, as Mastodon gives to posts.
func (a *Account) NewStatusID() string { return a.URI + "/statuses/" + path.Base(a.NewID()) }

// Note returns a new public post of the account, which is not published. Servers differ in their URIs, and so does the
// work for them. Three of four notes in the network have a NewStatusID, and the others a NewID.
func (a *Account) Note(html string) Doc {
	newID := a.NewStatusID
	if a.network.notes.Add(1)%4 == 0 {
		newID = a.NewID
	}
	return Doc{
		"id": newID(), "type": "Note", "attributedTo": a.URI, "content": html,
		"published": a.network.now().UTC().Format(time.RFC3339Nano),
		"to":        []string{activitypub.Public}, "cc": []string{a.Followers},
	}
}

// Activity returns a new activity of the account.
func (a *Account) Activity(kind string, object any) Doc {
	return Doc{"id": a.NewID(), "type": kind, "actor": a.URI, "object": object}
}

// Sign returns a signed request of the account: a POST of the body or, if that is nil, a GET.
func (a *Account) Sign(url string, body []byte) delivery.Request {
	method := http.MethodPost
	if body == nil {
		method = http.MethodGet
	}
	header, err := activitypub.Sign(method, url, body, a.KeyID, a.Key, a.network.now())
	if err != nil {
		panic(err)
	}
	header["accept"] = activitypub.MediaType
	return delivery.Request{URL: url, Header: header, Body: body}
}

// Send posts an activity to an inbox, and returns the status and body of the reply.
func (a *Account) Send(ctx context.Context, inbox string, activity Doc) (status int, body string) {
	return a.network.Exchange(ctx, a.Sign(inbox, JSON(activity)))
}

// Exchange is like Do, but returns the status and the body. The status is 0 if there was no reply.
func (n *Network) Exchange(ctx context.Context, r delivery.Request) (status int, body string) {
	response, err := n.Do(ctx, r)
	if err != nil {
		return 0, err.Error()
	}
	defer response.Body.Close()
	b, _ := io.ReadAll(response.Body) // it is in memory
	return response.Status, string(b)
}
