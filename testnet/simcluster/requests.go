package simcluster

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"time"

	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/services/platform/schema"
)

// Account is a user with a session, as an app keeps it.
type Account struct {
	ID       string `json:"id"`
	Username string `json:"username"` // at the sign-up
	Session  struct {
		Token string `json:"token"`
	} `json:"session"`
	Seen string `json:"-"` // Grapevine-Session
}

// TheOperator returns an account with the operator token.
func TheOperator() *Account {
	operator := &Account{}
	operator.Session.Token = config.Secret{1}.OperatorToken()
	return operator
}

// TheMonitor returns an account with the monitoring token.
func TheMonitor() *Account {
	monitor := &Account{}
	monitor.Session.Token = config.Secret{1}.MonitorToken()
	return monitor
}

// Operator returns the operator's client for node 0.
func (c *Cluster) Operator() *client.Client { return c.As("operator", 0) }

// LogIn returns a new session, and the status of the request.
func (c *Cluster) LogIn(i int, name, password string) (*Account, int) {
	c.T.Helper()
	var session struct {
		Token string
		User  struct{ ID string }
	}
	who := &Account{}
	code := c.Do(i, who, "POST", "/v1/sessions", map[string]string{"username": name, "password": password}, &session)
	who.ID, who.Session.Token = session.User.ID, session.Token
	return who, code
}

// As returns a user's client for a node. It has no session, so it knows of no earlier writes.
func (c *Cluster) As(name string, node int) *client.Client {
	return client.New("http://node", client.WithToken(c.Tokens[name]), client.WithSecrets(config.Secret{1}),
		client.WithHTTPClient(&http.Client{Transport: c.Nodes[node]}))
}

// OpenSession logs in on a node, as a visitor.
func (c *Cluster) OpenSession(node int, name, password string) (client.Session, error) {
	return c.As(Visitor, node).LogIn(c.T.Context(), client.Login{Username: name, Password: password})
}

// Join signs accounts up, and keeps their tokens.
func (c *Cluster) Join(names ...string) {
	for _, name := range names {
		c.Tokens[name] = c.SignUp(0, name).Session.Token
	}
	c.Settle()
}

// SignUp returns a new account.
func (c *Cluster) SignUp(i int, name string) *Account {
	c.T.Helper()
	a := &Account{}
	c.Expect(http.StatusCreated, i, a, "POST", "/v1/users", map[string]string{"username": name, "password": "a long password"}, a)
	return a
}

// SignUpOwnedBy returns a new account that a node owns.
func (c *Cluster) SignUpOwnedBy(i int, name string) *Account {
	for n := 0; ; n++ {
		if who := c.SignUp(0, fmt.Sprint(name, n)); c.OwnsSlot(i, schema.User(who.ID).Slot) {
			return who
		}
	}
}

// Do sends a request to a node and decodes the reply into out.
func (c *Cluster) Do(i int, who *Account, method, path string, body, out any) int {
	c.T.Helper()
	var b bytes.Buffer
	if body != nil {
		if err := json.NewEncoder(&b).Encode(body); err != nil {
			c.T.Fatal(err)
		}
	}
	r := httptest.NewRequest(method, path, &b)
	r.Header.Set("Content-Type", "application/json")
	if who != nil {
		if who.Session.Token != "" {
			r.Header.Set("Authorization", "Bearer "+who.Session.Token)
		}
		r.Header.Set("Grapevine-Session", who.Seen)
	}
	w := httptest.NewRecorder()
	c.Nodes[i].Handler().ServeHTTP(w, r)
	if token := w.Header().Get("Grapevine-Session"); who != nil && token != "" {
		who.Seen = token
	}
	if out != nil && w.Code < 300 {
		if err := json.Unmarshal(w.Body.Bytes(), out); err != nil {
			c.T.Fatalf("%s %s: %v in %s", method, path, err, w.Body)
		}
	}
	if w.Code >= 500 {
		c.T.Logf("%s %s on %d: %d %s", method, path, i, w.Code, w.Body)
	}
	return w.Code
}

// Expect is like Do, for a request that must get a status.
func (c *Cluster) Expect(want, i int, who *Account, method, path string, body, out any) {
	c.T.Helper()
	if got := c.Do(i, who, method, path, body, out); got != want {
		c.T.Fatalf("%s %s on node %d: %d, want %d", method, path, i, got, want)
	}
}

// Send sends a body unchanged and returns the reply.
func (c *Cluster) Send(i int, who *Account, method, path, body string) *httptest.ResponseRecorder {
	c.T.Helper()
	r := httptest.NewRequest(method, path, strings.NewReader(body))
	r.Header.Set("Authorization", "Bearer "+who.Session.Token)
	r.Header.Set("Grapevine-Session", who.Seen)
	w := httptest.NewRecorder()
	c.Nodes[i].Handler().ServeHTTP(w, r)
	who.Seen = w.Header().Get("Grapevine-Session")
	return w
}

// Transfer uploads or downloads a file.
func (c *Cluster) Transfer(want, i int, who *Account, method, path string, file []byte, header ...string) *httptest.ResponseRecorder {
	c.T.Helper()
	r, w := httptest.NewRequest(method, path, bytes.NewReader(file)), httptest.NewRecorder()
	r.Header.Set("Authorization", "Bearer "+who.Session.Token)
	for h := range slices.Chunk(header, 2) {
		r.Header.Set(h[0], h[1])
	}
	if c.Nodes[i].Handler().ServeHTTP(w, r); w.Code != want {
		c.T.Fatalf("%s %s: %d %s, want %d", method, path, w.Code, w.Body, want)
	}
	return w
}

// Ask sends a request with an empty object as its body. A stream ends after a second.
func (c *Cluster) Ask(node int, token, method, path string) *httptest.ResponseRecorder {
	ctx, cancel := context.WithTimeout(c.T.Context(), time.Second)
	defer cancel()
	var body io.Reader
	if method != "GET" && method != "HEAD" {
		body = strings.NewReader("{}")
	}
	r, reply := httptest.NewRequestWithContext(ctx, method, path, body), httptest.NewRecorder()
	if r.Header.Set("Content-Type", "application/json"); token != "" {
		r.Header.Set("Authorization", "Bearer "+token)
	}
	c.Nodes[node].Handler().ServeHTTP(reply, r)
	return reply
}

// Post returns the id of a new post.
func (c *Cluster) Post(i int, who *Account, text string) string {
	c.T.Helper()
	time.Sleep(5 * time.Millisecond) // ids, and hence timelines, are ordered only to the millisecond
	var post struct {
		ID string `json:"id"`
	}
	c.Expect(http.StatusCreated, i, who, "POST", "/v1/posts", map[string]string{"text": text}, &post)
	return post.ID
}

// PostText is like Post for an account that has joined, and lets the cluster settle.
func (c *Cluster) PostText(name string, node int, text string) string {
	c.T.Helper()
	p, err := c.As(name, node).Post(c.T.Context(), client.NewPost{Text: text})
	c.Succeeds(err)
	c.Settle()
	return p.ID
}

// Explained requests an explanation from a node, as the operator.
func (c *Cluster) Explained(i int, id string) client.Explanation {
	c.T.Helper()
	return c.ExplainedTo(TheOperator(), i, id)
}

// ExplainedTo requests an explanation from a node.
func (c *Cluster) ExplainedTo(who *Account, i int, id string) client.Explanation {
	c.T.Helper()
	var e client.Explanation
	c.Expect(http.StatusOK, i, who, "GET", "/v1/cluster/explain/"+url.PathEscape(id), nil, &e)
	return e
}
