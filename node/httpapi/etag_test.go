package httpapi

import (
	"compress/gzip"
	"io"
	"net/http"
	"strings"
	"testing"
)

func TestUnchangedReplyIsNotModified(t *testing.T) {
	t.Parallel()
	a, _ := newAPI(t, nil)
	for _, target := range []string{"/v1/posts/" + postID, "/v1/users/@alice", "/v1/timelines/home"} {
		first := send(a, "GET", target, "", asAlice...)
		tag := first.Header().Get("ETag")
		if first.Code != http.StatusOK || !strings.HasPrefix(tag, `W/"`) || first.Header().Get("Cache-Control") != "private, no-cache" {
			t.Fatalf("%s: %d %v", target, first.Code, first.Header())
		}
		for _, held := range []string{tag, strings.TrimPrefix(tag, "W/"), `"other", ` + tag} {
			again := send(a, "GET", target, "", append([]string{"If-None-Match", held}, asAlice...)...)
			h := again.Header()
			if again.Code != http.StatusNotModified || again.Body.Len() > 0 || h.Get("ETag") != tag || h.Get("Grapevine-Session") == "" || h.Get("Content-Length") != "" {
				t.Errorf("%s with %s: %d %v %q", target, held, again.Code, h, again.Body)
			}
		}
		if other := send(a, "GET", target, "", append([]string{"If-None-Match", `"other"`}, asAlice...)...); other.Body.String() != first.Body.String() {
			t.Errorf("%s with the tag of something else: %d %q", target, other.Code, other.Body)
		}
	}
}

func TestLongRepliesAreCompressedIfAccepted(t *testing.T) {
	t.Parallel()
	a, _ := newAPI(t, nil)
	plain, packed := send(a, "GET", "/openapi.json", ""), send(a, "GET", "/openapi.json", "", "Accept-Encoding", "gzip")
	r, err := gzip.NewReader(packed.Body)
	if err != nil {
		t.Fatalf("%v: %v", err, packed.Header())
	}
	if text, err := io.ReadAll(r); err != nil || string(text) != plain.Body.String() {
		t.Errorf("%d bytes, %v, want %d", len(text), err, plain.Body.Len())
	}
	if h := packed.Header(); h.Get("Content-Encoding") != "gzip" || h.Get("Vary") != "Accept-Encoding" || h.Get("ETag") != plain.Header().Get("ETag") {
		t.Errorf("%v, plain %v", h, plain.Header())
	}
	for _, c := range [][]string{
		{"GET", "/openapi.json", "", "Accept-Encoding", "gzip;q=0"},
		{"GET", "/v1/users/@alice", "", "Accept-Encoding", "gzip"}, // short
		{"POST", "/v1/posts", `{"text":"hello"}`, "Accept-Encoding", "gzip"},
	} {
		if rec := send(a, c[0], c[1], c[2], append(c[3:], asAlice...)...); rec.Header().Get("Content-Encoding") != "" || rec.Code >= 300 {
			t.Errorf("%q: %d %v", c, rec.Code, rec.Header())
		}
	}
}
