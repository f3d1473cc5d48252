package readers

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"
)

type object = map[string]string

// request is a request without a session token. Only line is required.
type request struct {
	line      string // such as "GET /path"
	node      string // empty for any
	by        account
	key       string // Idempotency-Key
	after     string // Last-Event-ID
	body      object
	out       any
	isDropped *bool // set if there was no response
}

func (c *Community) send(ctx context.Context, r request) (*http.Response, error) {
	method, path, _ := strings.Cut(r.line, " ")
	var body io.Reader
	if r.body != nil {
		encoded, _ := json.Marshal(r.body) // strings can be encoded
		body = bytes.NewReader(encoded)
	}
	nodes := c.cfg.Nodes()
	if len(nodes) == 0 {
		return nil, errors.New("no node is up")
	}
	out, err := http.NewRequestWithContext(ctx, method, cmp.Or(r.node, nodes[c.draw(len(nodes))])+path, body)
	if err != nil {
		return nil, err
	}
	out.Header.Set("Content-Type", "application/json")
	if token := r.by.Session.Token; token != "" {
		out.Header.Set("Authorization", "Bearer "+token)
	}
	if r.key != "" {
		out.Header.Set("Idempotency-Key", r.key)
	}
	if r.after != "" {
		out.Header.Set("Last-Event-ID", r.after)
	}
	return c.cfg.Transport.RoundTrip(out)
}

// try sends a request once, and returns an error unless it succeeds.
func (c *Community) try(ctx context.Context, r request) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	var body []byte
	reply, err := c.send(ctx, r)
	if err == nil {
		defer reply.Body.Close()
		body, err = io.ReadAll(reply.Body)
	}
	switch {
	case err != nil && r.isDropped != nil:
		*r.isDropped = true
	case err != nil:
	case reply.StatusCode >= http.StatusMultipleChoices:
		err = refusal{reply.StatusCode, reply.Header.Get("Retry-After"), string(body)}
	case r.out != nil:
		err = json.Unmarshal(body, r.out)
	}
	return err
}

// refusal is a response that is no success.
type refusal struct {
	status           int
	retryAfter, body string
}

func (r refusal) Error() string { return fmt.Sprint(r.status, " ", r.body) }

// isPostponed reports whether an error is a 503 that tells the app when to try again.
func isPostponed(err error) bool {
	r, _ := errors.AsType[refusal](err)
	return r.status == http.StatusServiceUnavailable && r.retryAfter != ""
}

// insist repeats a request until it succeeds, and reports whether it has.
func (c *Community) insist(ctx context.Context, r request) bool {
	for range maxTries {
		if err := c.try(ctx, r); err == nil || !sleep(ctx, retryWait) {
			return err == nil
		}
	}
	return false
}

// item is a post or a notification, in either API.
type item struct {
	ID, Text, Content string
	Post, Status      *item
}

var keyPattern = regexp.MustCompile(`post-\d+`)

// key returns the key of the post that an item is, or is about.
func (i *item) key() string {
	post := cmp.Or(i.Post, i.Status, i)
	return keyPattern.FindString(post.Text + post.Content)
}

// postID returns the ID of the post that an item is, or is about.
func (i *item) postID() string { return cmp.Or(i.Post, i.Status, i).ID }

// page is a page of either API.
type page struct {
	Items      []item
	Next, Prev string
	Partial    bool
}

// UnmarshalJSON implements json.Unmarshaler.
func (p *page) UnmarshalJSON(b []byte) error {
	if bytes.HasPrefix(b, []byte("[")) {
		return json.Unmarshal(b, &p.Items)
	}
	type plain page
	return json.Unmarshal(b, (*plain)(p))
}
