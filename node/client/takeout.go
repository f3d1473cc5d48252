package client

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"

	"grapevine/services/social"
)

// Export writes the client's own account to w, as a file that Import accepts. A file that
// is incomplete, for example after an error, lacks its last line.
func (c *Client) Export(ctx context.Context, ref string, w io.Writer) error {
	return c.export(ctx, userPath(ref)+"/export", w)
}

// StartExport has the client's own account exported in the background. When the job is done,
// LoadExport gets the file.
func (c *Client) StartExport(ctx context.Context, ref string) (social.Job, error) {
	return c.StartExportOnce(ctx, ref, "")
}

// StartExportOnce is StartExport with an Idempotency-Key.
func (c *Client) StartExportOnce(ctx context.Context, ref, key string) (out social.Job, err error) {
	return out, c.call(ctx, http.MethodPost, userPath(ref)+"/exports", nil, &out, HeaderIdempotency, key)
}

// LoadExport writes the file that a job of StartExport has made to w.
func (c *Client) LoadExport(ctx context.Context, ref, job string, w io.Writer) error {
	return c.export(ctx, userPath(ref)+"/exports/"+url.PathEscape(job), w)
}

func (c *Client) export(ctx context.Context, path string, w io.Writer) error {
	resp, err := c.stream(ctx, http.MethodGet, path, nil)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if _, err := io.Copy(w, resp.Body); err != nil {
		return fmt.Errorf("client: reading an export: %w", err)
	}
	return nil
}

// Import imports an exported account into the client's own. It reads r to its end, as
// fast as the node accepts it.
func (c *Client) Import(ctx context.Context, ref string, r io.Reader) (out social.Imported, err error) {
	return upload[social.Imported](ctx, c, http.MethodPost, userPath(ref)+"/import", r)
}

// ImportAccounts follows, blocks or mutes the accounts of a list in CSV, or puts them on
// lists, as far as they are here. Kind is "following", "blocks", "mutes" or "lists", or empty
// if the file tells, as most of Mastodon's do.
func (c *Client) ImportAccounts(ctx context.Context, ref, kind string, r io.Reader) (out social.Imported, err error) {
	return upload[social.Imported](ctx, c, http.MethodPost, userPath(ref)+"/import?type="+url.QueryEscape(kind), r)
}

// StartImport is Import, or with a kind ImportAccounts, in the background. It returns when the
// file is stored. The result of the job is an Imported.
func (c *Client) StartImport(ctx context.Context, ref, kind string, r io.Reader) (social.Job, error) {
	return c.StartImportOnce(ctx, ref, kind, "", r)
}

// StartImportOnce is StartImport with an Idempotency-Key.
func (c *Client) StartImportOnce(ctx context.Context, ref, kind, key string, r io.Reader) (social.Job, error) {
	return upload[social.Job](ctx, c, http.MethodPost, userPath(ref)+"/imports?type="+url.QueryEscape(kind), r, HeaderIdempotency, key)
}

// upload sends what r has, and decodes the JSON reply.
func upload[T any](ctx context.Context, c *Client, method, path string, r io.Reader, header ...string) (out T, err error) {
	resp, err := c.stream(ctx, method, path, r, header...)
	if err != nil {
		return out, err
	}
	defer resp.Body.Close()
	if err := json.NewDecoder(io.LimitReader(resp.Body, maxReply)).Decode(&out); err != nil {
		return out, fmt.Errorf("client: response to %s %s: %w", method, path, err)
	}
	return out, nil
}

// stream sends a request without a timeout other than ctx. The caller closes the reply's
// body. Header is a list of names and values.
func (c *Client) stream(ctx context.Context, method, path string, body io.Reader, header ...string) (*http.Response, error) {
	req, err := c.request(ctx, method, path, nil)
	if err != nil {
		return nil, err
	}
	if body != nil {
		req.Body = io.NopCloser(body)
		req.Header.Set("Content-Type", "application/octet-stream")
	}
	for i := 0; i+1 < len(header); i += 2 {
		if header[i+1] != "" {
			req.Header.Set(header[i], header[i+1])
		}
	}
	patient := *c.http
	patient.Timeout = 0
	resp, err := patient.Do(req)
	if err != nil {
		return nil, err // a *url.Error, which names method and URL
	}
	c.note(ctx, resp)
	if resp.StatusCode < 400 {
		return resp, nil
	}
	defer resp.Body.Close()
	reply, err := io.ReadAll(io.LimitReader(resp.Body, maxReply))
	if err != nil {
		return nil, fmt.Errorf("client: reading response to %s %s: %w", method, path, err)
	}
	return nil, parseProblem(resp, reply)
}
