package client

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"

	"grapevine/services/social"
	"grapevine/store/archive"
)

// maxReply is the maximum reply size that the client reads, in bytes.
const maxReply = 64 << 20

// call sends a request with an optional JSON body, and decodes the JSON reply into out
// unless out is nil.
func (c *Client) call(ctx context.Context, method, path string, in, out any, header ...string) error {
	req, err := c.request(ctx, method, path, in, header...)
	if err != nil {
		return err
	}
	resp, err := c.sendHome(req)
	if err != nil {
		return err // a *url.Error, which names method and URL
	}
	c.recordReply(ctx, resp)
	return readReply(resp, method, path, out)
}

// list gets a page of a list.
func list[T any](ctx context.Context, c *Client, path string, page social.PageRequest) (out social.Page[T], err error) {
	return out, c.call(ctx, "GET", path+pageQuery(page), nil, &out)
}

// optionalQuery returns a query with one parameter, or nothing if its value is empty.
func optionalQuery(name, value string) string {
	if value == "" {
		return ""
	}
	return "?" + name + "=" + url.QueryEscape(value)
}

// upload sends the content of r, and decodes the JSON reply.
func upload[T any](ctx context.Context, c *Client, method, path string, r io.Reader, header ...string) (out T, err error) {
	resp, err := c.stream(ctx, method, path, r, header...)
	if err != nil {
		return out, err
	}
	return out, readReply(resp, method, path, &out)
}

// download writes the body of a reply to w. The what argument names the download in errors.
func (c *Client) download(ctx context.Context, path, what string, w io.Writer) error {
	resp, err := c.stream(ctx, http.MethodGet, path, nil)
	return copyReply(w, what, resp, err)
}

// copyReply copies the result of stream to w.
func copyReply(w io.Writer, what string, resp *http.Response, err error) error {
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if _, err := io.Copy(w, resp.Body); err != nil {
		return fmt.Errorf("client: reading %s: %w", what, err)
	}
	return nil
}

// stream sends a request without a timeout other than ctx. The caller closes the reply's body.
func (c *Client) stream(ctx context.Context, method, path string, body io.Reader, header ...string) (*http.Response, error) {
	req, err := c.request(ctx, method, path, nil, header...)
	if err != nil {
		return nil, err
	}
	if body != nil {
		req.Body = io.NopCloser(body)
		req.Header.Set("Content-Type", cmp.Or(req.Header.Get("Content-Type"), "application/octet-stream"))
	}
	resp, err := c.withoutTimeout().Do(req)
	if err != nil {
		return nil, err
	}
	c.recordReply(ctx, resp)
	if resp.StatusCode >= 400 {
		return nil, readReply(resp, method, path, nil)
	}
	return resp, nil
}

// open is like stream, for operator routes. It can retry the request on the node's --admin address,
// and leaves the session unchanged. Body is a block of an archive, or nil.
func (c *Client) open(ctx context.Context, method, path string, body []byte) (*http.Response, error) {
	req, err := c.request(ctx, method, path, nil)
	if err != nil {
		return nil, err
	}
	if body != nil {
		req.GetBody = func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(body)), nil }
		req.Body, _ = req.GetBody()
		req.ContentLength = int64(len(body))
		req.Header.Set("Content-Type", archive.MediaType)
	}
	resp, err := c.send(c.withoutTimeout(), req)
	if err == nil && resp.StatusCode >= 400 {
		return nil, readReply(resp, method, path, nil)
	}
	return resp, err
}

func (c *Client) withoutTimeout() *http.Client {
	h := *c.http
	h.Timeout = 0
	return &h
}

// request builds a request. Header is a list of names and values; empty values are left out.
func (c *Client) request(ctx context.Context, method, path string, in any, header ...string) (*http.Request, error) {
	var body io.Reader
	if in != nil {
		b, err := json.Marshal(in)
		if err != nil {
			return nil, fmt.Errorf("client: encoding request: %w", err)
		}
		body = bytes.NewReader(b)
	}
	req, err := http.NewRequestWithContext(ctx, method, c.base+path, body)
	if err != nil {
		return nil, fmt.Errorf("client: %w", err)
	}
	if in != nil {
		req.Header.Set("Content-Type", "application/json")
	}
	if c.token != "" {
		req.Header.Set("Authorization", "Bearer "+c.token)
	}
	if s := c.Session(); s != "" {
		req.Header.Set(HeaderSession, s)
	}
	for i := 0; i+1 < len(header); i += 2 {
		if header[i+1] != "" {
			req.Header.Set(header[i], header[i+1])
		}
	}
	c.prefer(req)
	return req, nil
}

// prefer adds the query parameters that override the node's defaults.
func (c *Client) prefer(req *http.Request) {
	if c.durability == "" && c.consistency == "" {
		return
	}
	q := req.URL.Query()
	if c.durability != "" {
		q.Set("durability", c.durability)
	}
	if c.consistency != "" {
		q.Set("consistency", c.consistency)
	}
	req.URL.RawQuery = q.Encode()
}

// readReply reads and closes the body of a reply. It returns a *Problem for an error status,
// and otherwise decodes the JSON into out unless out is nil.
func readReply(resp *http.Response, method, path string, out any) error {
	defer resp.Body.Close()
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxReply))
	if err != nil {
		return fmt.Errorf("client: reading response to %s %s: %w", method, path, err)
	}
	if resp.StatusCode >= 400 {
		return parseProblem(resp, body)
	}
	if out == nil {
		return nil
	}
	if err := json.Unmarshal(body, out); err != nil {
		return fmt.Errorf("client: response to %s %s: %w", method, path, err)
	}
	return nil
}
