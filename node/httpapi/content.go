package httpapi

import (
	"context"
	"errors"
	"io"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/services/content/media"
	"grapevine/services/content/media/rendition"
	"grapevine/services/social"
)

func (a *api) contentRoutes() {
	types := map[string]*huma.MediaType{}
	for _, t := range []string{"image/jpeg", "image/png", "image/gif", "image/webp", "video/mp4", "video/webm", "audio/mpeg", "audio/ogg", "audio/mp4", "audio/webm"} {
		types[t] = &huma.MediaType{}
	}
	file := func(id, name, summary string, further ...*huma.Param) {
		a.stream(visitorOrOperator.scoped("read:statuses", servesFile),
			func(x *exchange) error { return a.loadFile(x, name) }, huma.Operation{
				OperationID: id, Method: http.MethodGet, Path: "/v1/media/{id}/" + name, Tags: []string{"media"},
				Summary: summary,
				Description: "No token is needed, so that web pages can embed the file: anyone with the URL can download it " +
					"until it is deleted. Caches may keep it " +
					"for an hour; shared caches only if it belongs to a public post or a profile. With a moderator's token, you " +
					"can also download the " +
					"originals and previews of suspended accounts, and deleted files while a report on their post is open.\n\n" +
					"A members-only community requires a token or the signature that is in its members' URLs, and allows no shared " +
					"caches.",
				Parameters: append([]*huma.Param{mediaID(), {
					Name: media.SignatureParam, In: "query", Schema: &huma.Schema{Type: huma.TypeString},
					Description: "Part of the URLs that a members-only community gives to its members.",
				}}, further...),
				Responses: map[string]*huma.Response{"200": {Description: "The file.", Content: types}},
			})
	}
	file("get-media-original", "original", "Download an image, video or audio file", &huma.Param{
		Name: rendition.Param, In: "query", Schema: &huma.Schema{Type: huma.TypeBoolean}, Description: "For an image that Mastodon would refuse, return a smaller still image that it accepts.",
	}, &huma.Param{
		Name: social.IconParam, In: "query", Schema: &huma.Schema{Type: huma.TypeString},
		Description: "For the community's icon or logo, return a PNG that can be seen on light and dark pages: " +
			"`heading` in its own proportions, `tab` as a square of 96 pixels, " +
			"or `small` (192), `large` (512) and `maskable` (512) as opaque squares.",
	})
	file("get-media-preview", "preview", "Download the preview of an image or video")
	file("get-media-video", "video", "Download an animated GIF as an MP4 video")
}

// Cache-Control values for files. The lifetime limits how long caches serve a deleted or hidden
// file. After that, the ETag avoids sending the file again.
const (
	publicFile  = "public, max-age=3600"
	privateFile = "private, max-age=3600"
)

func (a *api) loadFile(x *exchange, name string) (err error) {
	ctx, id, caching := context.WithoutCancel(x.r.Context()), x.r.PathValue("id"), privateFile
	var c media.Content
	if name == "video" {
		c, err = a.Media.OpenVideo(ctx, id)
	} else if form := x.r.URL.Query().Get(social.IconParam); name == "original" && form != "" {
		c, err = a.Media.OpenIcon(ctx, id, social.IconForm(form))
		id += "-" + form // for its ETag
	} else if name == "original" && x.r.URL.Query().Get(rendition.Param) == "true" {
		c, err = a.Media.OpenRendition(ctx, id)
		id += "-" + rendition.Param // for its ETag
	} else if c, err = a.Media.Open(ctx, id, name == "preview"); social.KindOf(err) == social.NotFound && x.HasCredentials() {
		c, err = a.inspectFile(ctx, x, name == "preview", err)
		caching = "no-store"
	}
	if err != nil {
		return err
	}
	defer c.Close()
	if c.Public && x.AdmitVisitor(ctx) == nil {
		caching = publicFile
	}
	if c.WillChange {
		caching, id = "no-store", id+"-unconverted"
	}
	c.ID = id // do not reveal the copy's id to the moderator
	return x.serveContent(c, caching)
}

// inspectFile opens a file that only moderators can load. Other callers get absent, their original
// error.
func (a *api) inspectFile(ctx context.Context, x *exchange, preview bool, absent error) (c media.Content, err error) {
	who := x.who
	if x.IsOperator() {
		who.User = social.Operators
	}
	file, err := a.Moderation.File(ctx, who, x.r.PathValue("id"))
	if err == nil {
		c, err = a.Media.Inspect(ctx, file, preview)
	}
	if kind := social.KindOf(err); kind == social.Forbidden || kind == social.NotFound {
		err = absent
	}
	return c, err
}

// serveContent sends an image, video or audio file. Nothing in it can run in the API's origin, and
// any other type of file can only be downloaded.
func (x *exchange) serveContent(c media.Content, caching string) error {
	h := x.Header()
	h.Set("Content-Type", c.Type)
	if !isInlineType(c.Type) {
		h.Set("Content-Type", "application/octet-stream")
		h.Set("Content-Disposition", "attachment")
	}
	h.Set("Cache-Control", caching)
	h.Set("Content-Security-Policy", "default-src 'none'; sandbox")
	return x.serveFile(c.ID, c.ReadSeekCloser)
}

// serveFile sends a file, or the requested range of it. If the first bytes cannot be read, the
// reply is an ordinary error.
func (x *exchange) serveFile(id string, file io.ReadSeeker) error {
	h := x.Header()
	h.Set("ETag", `"`+id+`"`)
	if strings.Contains(x.r.Header.Get("Range"), ",") {
		x.r.Header.Del("Range") // a multi-range request may be answered with the whole file
	}
	content := &errReadSeeker{errReader{Reader: file}, file}
	reply := &fileReply{exchange: x, body: x.Pace()}
	http.ServeContent(reply, x.r, "", time.Time{}, content)
	switch {
	case content.failed == nil:
		reply.begin()
	case reply.status != 0:
		for _, name := range []string{"Accept-Ranges", "Content-Disposition", "Content-Length", "Content-Range", "ETag"} {
			h.Del(name)
		}
		h.Set("Cache-Control", "no-store")
	}
	return content.failed
}

// isInlineType reports whether browsers display files of a type without running any code in them.
func isInlineType(kind string) bool {
	what, _, _ := strings.Cut(kind, "/")
	return (what == "image" || what == "video" || what == "audio") && !strings.HasPrefix(kind, "image/svg")
}

// errReader records the error of a failed read.
type errReader struct {
	io.Reader
	failed error
}

// errReadSeeker is an errReader for a seekable file.
type errReadSeeker struct {
	errReader
	io.Seeker
}

func (c *errReader) Read(b []byte) (int, error) {
	n, err := c.Reader.Read(b)
	if err != nil && !errors.Is(err, io.EOF) {
		c.failed = err
	}
	return n, err
}

// fileReply is a reply without an overall deadline. Its header is delayed until the first bytes are
// written.
type fileReply struct {
	*exchange
	body     io.Writer
	status   int   // not yet sent; 0 for none
	writeErr error // of a failed write
}

func (r *fileReply) WriteHeader(status int) {
	if status == http.StatusOK || status == http.StatusPartialContent {
		r.status = status
		return
	}
	r.exchange.WriteHeader(status)
}

func (r *fileReply) begin() {
	if r.status != 0 {
		r.exchange.WriteHeader(r.status)
		r.status = 0
	}
}

func (r *fileReply) Write(b []byte) (n int, err error) {
	r.begin()
	n, r.writeErr = r.body.Write(b)
	return n, r.writeErr
}

// ReadFrom implements io.ReaderFrom for http.ServeContent, so that stored files can send themselves
// with fewer and larger writes. They call it again with OS files, which the kernel copies to the
// connection.
func (r *fileReply) ReadFrom(from io.Reader) (n int64, err error) {
	limited, _ := from.(*io.LimitedReader)
	if limited == nil {
		return io.Copy(struct{ io.Writer }{r}, from)
	}
	switch source := limited.R.(type) {
	case *errReadSeeker:
		if file, ok := source.Reader.(sender); ok {
			if n, err = file.Send(r, limited.N); r.writeErr == nil {
				source.failed = err
			}
			return n, err
		}
	case *os.File:
		r.begin()
		n, r.writeErr = r.SendFile(limited)
		return n, r.writeErr
	}
	return io.Copy(struct{ io.Writer }{r}, from)
}

// sender is implemented by the files that the cluster stores.
type sender interface {
	Send(w io.Writer, n int64) (int64, error)
}
