package client

import (
	"context"
	"io"
	"net/http"
	"net/url"

	"grapevine/services/social"
)

// Export writes the client's own account to w, as a file that Import accepts. A file that
// is incomplete, for example after an error, lacks its last line.
func (c *Client) Export(ctx context.Context, ref string, w io.Writer) error {
	return c.download(ctx, userPath(ref)+"/export", "an export", w)
}

// ExportTable writes one list of the client's own account to w, as the CSV file that Mastodon imports. kind is
// as for ImportAccounts.
func (c *Client) ExportTable(ctx context.Context, ref, kind string, w io.Writer) error {
	return c.download(ctx, userPath(ref)+"/export?type="+url.QueryEscape(kind), "an export", w)
}

// LoadImportFailures writes the rows of a CSV file that a StartImport job has skipped to w.
func (c *Client) LoadImportFailures(ctx context.Context, ref, job string, w io.Writer) error {
	return c.download(ctx, userPath(ref)+"/imports/"+url.PathEscape(job)+"/failures", "the failed rows", w)
}

// StartExport starts a background export of the client's own account. When the job is done,
// LoadExport downloads the file.
func (c *Client) StartExport(ctx context.Context, ref string) (social.Job, error) {
	return c.StartExportOnce(ctx, ref, "")
}

// StartExportOnce is StartExport with an Idempotency-Key.
func (c *Client) StartExportOnce(ctx context.Context, ref, key string) (out social.Job, err error) {
	return out, c.call(ctx, http.MethodPost, userPath(ref)+"/exports", nil, &out, HeaderIdempotency, key)
}

// LoadExport writes the file produced by a StartExport job to w.
func (c *Client) LoadExport(ctx context.Context, ref, job string, w io.Writer) error {
	return c.download(ctx, userPath(ref)+"/exports/"+url.PathEscape(job), "an export", w)
}

// Import imports an exported account, or Mastodon's archive, into the client's own. It reads r to its end, as
// fast as the node accepts it.
func (c *Client) Import(ctx context.Context, ref string, r io.Reader) (out social.Imported, err error) {
	return upload[social.Imported](ctx, c, http.MethodPost, userPath(ref)+"/import", r)
}

// ImportAccounts follows, blocks or mutes the accounts in a CSV file, or adds them to lists. It also
// takes bookmarks and domains. Kind is "following", "blocks", "mutes", "lists", "bookmarks" or "domains", or
// empty if it can be detected from the file.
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
