package client

import (
	"context"
	"io"
	"net/http"
	"net/url"

	"grapevine/services/social"
)

// Export writes the client's own account to w, as a file that Import accepts. A file that is incomplete, for
// example after an error, lacks its last line. With a kind, as for Import, it writes only that list, as the
// CSV file that Mastodon imports.
func (c *Client) Export(ctx context.Context, ref, kind string, w io.Writer) error {
	return c.download(ctx, userPath(ref)+"/export"+optionalQuery("type", kind), "an export", w)
}

// LoadImportFailures writes the rows of a CSV file that a StartImport job has skipped to w.
func (c *Client) LoadImportFailures(ctx context.Context, ref, job string, w io.Writer) error {
	return c.download(ctx, userPath(ref)+"/imports/"+url.PathEscape(job)+"/failures", "the failed rows", w)
}

// StartExport starts a background export of the client's own account. When the job is done,
// LoadExport downloads the file. Key is the Idempotency-Key, and may be empty.
func (c *Client) StartExport(ctx context.Context, ref, key string) (out social.Job, err error) {
	return out, c.call(ctx, http.MethodPost, userPath(ref)+"/exports", nil, &out, HeaderIdempotency, key)
}

// LoadExport writes the file produced by a StartExport job to w.
func (c *Client) LoadExport(ctx context.Context, ref, job string, w io.Writer) error {
	return c.download(ctx, userPath(ref)+"/exports/"+url.PathEscape(job), "an export", w)
}

// Import imports an exported account, Mastodon's archive, or one of its CSV files into the client's own account.
// Kind is that of a CSV file: "following", "blocks", "mutes", "lists", "bookmarks" or "domains", or empty if it
// can be detected. Import reads r to its end, as fast as the node accepts it.
func (c *Client) Import(ctx context.Context, ref, kind string, r io.Reader) (out social.Imported, err error) {
	return upload[social.Imported](ctx, c, http.MethodPost, userPath(ref)+"/import"+optionalQuery("type", kind), r)
}

// StartImport is Import in the background. It returns when the file is stored. The result of the job is
// an Imported. Key is the Idempotency-Key, and may be empty.
func (c *Client) StartImport(ctx context.Context, ref, kind, key string, r io.Reader) (social.Job, error) {
	path := userPath(ref) + "/imports" + optionalQuery("type", kind)
	return upload[social.Job](ctx, c, http.MethodPost, path, r, HeaderIdempotency, key)
}
