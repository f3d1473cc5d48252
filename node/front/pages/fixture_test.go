package pages_test

import (
	"bytes"
	"fmt"
	"image"
	"image/png"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/net/html"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/p2p"
	"grapevine/p2p/simnet"
	"grapevine/services/accounts/users"
	"grapevine/services/social"
	"grapevine/store/blocks"
	"grapevine/store/memdb"
)

// origin is the address of the requests.
const origin = "http://example.com"

// site is a cluster in virtual time. Requests go to a node that owns no data.
type site struct {
	t        *testing.T
	net      *simnet.Network
	nodes    []*node.Node
	operator *client.Client
}

// withSite runs a test on a new site. configure may be nil.
func withSite(t *testing.T, configure func(*config.Config, *node.Deps), test func(*site)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := &site{t: t, net: simnet.New(simnet.Options{})}
		defer s.net.Close()
		for i := range 2 {
			cfg, id := config.Default("unused"), p2p.NodeID(fmt.Sprintf("node-%c", 'a'+i))
			cfg.PartitionBits, cfg.Copies, cfg.PostsPerMinute = 3, 1, 0
			if i == 0 {
				cfg.Weight = 0
			} else {
				cfg.Join = []string{"node-a:7402"}
			}
			net := s.net.Join(id, p2p.Addrs{HTTP: string(id) + ":7400"})
			deps := node.Deps{
				Engine: memdb.New(), Blocks: new(blocks.Memory), Transport: net.Transport(), Broadcaster: net.Broadcaster(), Members: net.Members(),
				Secret: config.Secret{1}, HashCost: users.Cost{Memory: 8, Time: 1, Threads: 1},
			}
			if configure != nil {
				configure(&cfg, &deps)
			}
			n := must(node.Assemble(cfg, deps, slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelError}))))
			defer n.Close()
			s.nodes = append(s.nodes, n)
		}
		for slices.ContainsFunc(s.nodes, func(n *node.Node) bool { return !n.Active() }) {
			time.Sleep(time.Second)
		}
		time.Sleep(time.Minute)
		s.operator = s.client(config.Secret{1}.OperatorToken())
		// Through the owner, so that the other node has not read the community yet.
		owner := &site{t: t, nodes: s.nodes[1:]}
		must(owner.client(config.Secret{1}.OperatorToken()).DescribeCommunity(t.Context(), social.CommunityPatch{Name: new("Tea Club"), Description: new("All about tea.\n\nAnd cake.")}))
		test(s)
	})
}

func must[T any](v T, err error) T {
	check(err)
	return v
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func (s *site) RoundTrip(r *http.Request) (*http.Response, error) {
	w, served := httptest.NewRecorder(), httptest.NewRequest(r.Method, r.URL.String(), r.Body)
	served.Header = r.Header
	s.nodes[0].Handler().ServeHTTP(w, served)
	return w.Result(), nil
}

func (s *site) client(token string) *client.Client {
	return client.New(origin, client.WithToken(token), client.WithHTTPClient(&http.Client{Transport: s}))
}

// settle lets enough virtual time pass for fan-out to complete, and for caches to expire.
func (s *site) settle() { time.Sleep(10 * time.Second) }

type member struct {
	*client.Client
	s     *site
	token string
}

func (s *site) join(name string) member {
	token := must(s.client("").SignUp(s.t.Context(), client.SignUp{Username: name, Password: "a long password"})).Session.Token
	return member{s.client(token), s, token}
}

// write returns the id of a new post.
func (m member) write(p client.NewPost) string {
	time.Sleep(2 * time.Millisecond) // ids are ordered only to the millisecond
	return must(m.Post(m.s.t.Context(), p)).ID
}

func (m member) edit(patch client.UserPatch) { must(m.UpdateUser(m.s.t.Context(), "me", patch)) }

func picture() io.Reader {
	var file bytes.Buffer
	check(png.Encode(&file, image.NewGray(image.Rect(0, 0, 3, 2))))
	return &file
}

// upload returns the id of a new image.
func (m member) upload(description string) string {
	return must(m.Upload(m.s.t.Context(), picture(), description)).ID
}

// reply is the answer to a request.
type reply struct {
	t    *testing.T
	path string
	*httptest.ResponseRecorder
	text string
}

// send sends a request with headers, given as names and values.
func (s *site) send(method, path string, headers ...string) reply {
	r, w := httptest.NewRequest(method, path, nil), httptest.NewRecorder()
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	s.nodes[0].Handler().ServeHTTP(w, r)
	return reply{s.t, path, w, w.Body.String()}
}

// get requests a path that must have a status.
func (s *site) get(status int, path string, headers ...string) reply {
	s.t.Helper()
	r := s.send(http.MethodGet, path, headers...)
	if r.Code != status {
		s.t.Fatalf("%s: %d, want %d: %s", path, r.Code, status, r.text)
	}
	return r
}

func (r reply) has(parts ...string) reply {
	r.t.Helper()
	for _, part := range parts {
		if !strings.Contains(r.text, part) {
			r.t.Errorf("%s lacks %q: %s", r.path, part, r.text)
		}
	}
	return r
}

func (r reply) lacks(parts ...string) reply {
	r.t.Helper()
	for _, part := range parts {
		if strings.Contains(r.text, part) {
			r.t.Errorf("%s has %q: %s", r.path, part, r.text)
		}
	}
	return r
}

func (r reply) header(name, want string) reply {
	r.t.Helper()
	if got := r.Header().Get(name); got != want {
		r.t.Errorf("%s: %s is %q, want %q", r.path, name, got, want)
	}
	return r
}

// elements returns the elements of a page as a browser parses them.
func (r reply) elements() (all []*html.Node) {
	for n := range must(html.Parse(strings.NewReader(r.text))).Descendants() {
		if n.Type == html.ElementNode {
			all = append(all, n)
		}
	}
	return all
}

func attribute(n *html.Node, name string) string {
	for _, a := range n.Attr {
		if a.Key == name {
			return a.Val
		}
	}
	return ""
}

// link returns the target of the first link with a relation, or "".
func (r reply) link(rel string) string {
	for _, n := range r.elements() {
		if attribute(n, "rel") == rel {
			return attribute(n, "href")
		}
	}
	return ""
}

// meta checks the content of meta elements, given as names and values.
func (r reply) meta(pairs ...string) reply {
	r.t.Helper()
	found := map[string]string{}
	for _, n := range r.elements() {
		if n.Data == "meta" {
			found[attribute(n, "name")+attribute(n, "property")] = attribute(n, "content")
		}
	}
	for i := 0; i < len(pairs); i += 2 {
		if found[pairs[i]] != pairs[i+1] {
			r.t.Errorf("%s: %s is %q, want %q", r.path, pairs[i], found[pairs[i]], pairs[i+1])
		}
	}
	return r
}

// uncovered returns the page without what closed details elements hide.
func (r reply) uncovered() reply {
	all := r.elements()
	for _, n := range all {
		if n.Data == "details" && !slices.ContainsFunc(n.Attr, func(a html.Attribute) bool { return a.Key == "open" }) {
			for summary := n.FirstChild; summary.NextSibling != nil; {
				n.RemoveChild(summary.NextSibling)
			}
		}
	}
	var page strings.Builder
	check(html.Render(&page, all[0]))
	r.text = page.String()
	return r
}
