package httpapi

import (
	"context"
	"strings"
	"testing"
	"testing/iotest"

	"grapevine/services/content/media"
	"grapevine/store"
)

// oneFile opens the same content under every id.
type oneFile struct {
	fakeMedia
	content media.Content
}

func (s oneFile) Open(_ context.Context, id string, _ bool) (media.Content, error) {
	c := s.content
	c.ID = id
	return c, nil
}

// unreadable is content of which no byte can be read.
type unreadable struct{ opened }

func (unreadable) Read(b []byte) (int, error) { return iotest.ErrReader(store.ErrUnavailable).Read(b) }

func serving(t *testing.T, kind string, c media.Content) *api {
	t.Helper()
	c.Type = kind
	a, _ := newAPI(t, func(cfg *Config) { cfg.Media = oneFile{cfg.Media.(fakeMedia), c} })
	return a
}

func TestFilesCannotRunCodeInAPIOrigin(t *testing.T) {
	t.Parallel()
	for kind, shown := range map[string]bool{
		"image/png": true, "video/mp4": true, "audio/ogg": true,
		"image/svg+xml": false, "text/html": false, "application/pdf": false, "": false,
	} {
		a := serving(t, kind, media.Content{ReadSeekCloser: opened{strings.NewReader("<script>")}})
		h := send(a, "GET", "/v1/media/"+postID+"/original", "").Header()
		if isInlineType := h.Get("Content-Type") == kind && h.Get("Content-Disposition") == ""; isInlineType != shown {
			t.Errorf("%q is shown: %v, want %v", kind, isInlineType, shown)
		}
		if !strings.Contains(h.Get("Content-Security-Policy"), "sandbox") || h.Get("X-Content-Type-Options") != "nosniff" {
			t.Errorf("%q comes with %v", kind, h)
		}
	}
}

func TestUnreadableFileIsUncacheableError(t *testing.T) {
	t.Parallel()
	a := serving(t, "image/png", media.Content{ReadSeekCloser: unreadable{opened{strings.NewReader("a picture")}}})
	for _, part := range []string{"", "bytes=2-4"} {
		rec := send(a, "GET", "/v1/media/"+postID+"/original", "", "Range", part)
		if h := rec.Header(); rec.Code != 503 || h.Get("ETag") != "" || h.Get("Cache-Control") != "no-store" || h.Get("Content-Range") != "" {
			t.Errorf("part %q: %d with %v", part, rec.Code, h)
		}
	}
}

func TestFileRepliesFollowHTTPSemantics(t *testing.T) {
	t.Parallel()
	a := serving(t, "image/png", media.Content{ReadSeekCloser: opened{strings.NewReader("0123456789")}})
	tag := `"` + postID + `"`
	for _, c := range []struct {
		method, header, value string
		status                int
		body                  string
	}{
		{"GET", "", "", 200, "0123456789"},
		{"HEAD", "", "", 200, ""},
		{"GET", "Range", "bytes=-3", 206, "789"},
		{"GET", "Range", "bytes=0-1,4-5", 200, "0123456789"},
		{"GET", "Range", "bytes=10-", 416, ""},
		{"GET", "If-None-Match", tag, 304, ""},
		{"GET", "If-None-Match", `"another"`, 200, "0123456789"},
		{"GET", "If-Match", `"another"`, 412, ""},
	} {
		rec := send(a, c.method, "/v1/media/"+postID+"/original", "", c.header, c.value)
		if rec.Code != c.status || rec.Code < 300 && rec.Body.String() != c.body {
			t.Errorf("%s with %s %s: %d %q, want %d %q", c.method, c.header, c.value, rec.Code, rec.Body, c.status, c.body)
		}
		if length := rec.Header().Get("Content-Length"); c.method == "HEAD" && length != "10" {
			t.Errorf("HEAD says that there are %q bytes", length)
		}
	}
}
