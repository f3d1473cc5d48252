package httpapi

import (
	"compress/gzip"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"

	"github.com/klauspost/compress/gzhttp"

	"grapevine/crdt/causal"
	"grapevine/services/social"
	"grapevine/store"
)

func TestWhatHasNotChangedIsNotSentAgain(t *testing.T) {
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

func TestLongRepliesAreCompressedForThoseWhoAcceptIt(t *testing.T) {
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

type longPost struct{ Posts }

func (longPost) EncodedOne(context.Context, social.Identity, string) (json.RawMessage, error) {
	return social.JSON(social.Post{ID: postID, Text: strings.Repeat("a long post ", 200)})
}

func TestAReplyThatComesAgainIsKeptInEachEncoding(t *testing.T) {
	t.Parallel()
	a, _ := newAPI(t, func(c *Config) { c.Posts = longPost{c.Posts} })
	plain := send(a, "GET", "/v1/posts/"+postID, "").Body.String()
	if first := send(a, "GET", "/v1/posts/"+postID, "", "Accept-Encoding", "gzip"); first.Header().Get("Content-Encoding") != "gzip" || a.Compressor.kept.Figures().Entries > 0 {
		t.Errorf("the first time: %v, %+v", first.Header(), a.Compressor.kept.Figures())
	}
	for accepted, want := range map[string]string{"gzip": "gzip", "gzip, br, zstd": "zstd", "gzip;q=0": ""} {
		for range 3 {
			rec := send(a, "GET", "/v1/posts/"+postID, "", "Accept-Encoding", accepted)
			h, length := rec.Header(), strconv.Itoa(rec.Body.Len())
			if h.Get("Content-Encoding") != want || h.Get("Vary") != "Accept-Encoding" || want != "" && h.Get("Content-Length") != length || decoded(t, rec) != plain {
				t.Errorf("%s: %v, %s bytes", accepted, h, length)
			}
		}
	}
	if f := a.Compressor.kept.Figures(); f.Entries != 3 || f.Hits != 6 {
		t.Errorf("%+v", f)
	}
}

func TestABodyThatWasMadeToHaveTheTagOfAnotherDoesNotGetIt(t *testing.T) {
	t.Parallel()
	a, _ := newAPI(t, nil)
	r := httptest.NewRequest("GET", "/", nil)
	r.Header.Set("Accept-Encoding", "gzip")
	secret, forged := strings.Repeat("secret", 200), strings.Repeat("forged", 200)
	for _, body := range []string{secret, secret, forged, forged} {
		rec := httptest.NewRecorder()
		rec.Body.Write(a.Compressor.whole(r, rec.Header(), "the same", []byte(body)))
		if got := decoded(t, rec); got != body {
			t.Errorf("got %.6s for %.6s", got, body)
		}
	}
}

// decoded returns the body of a reply as its client reads it.
func decoded(t *testing.T, rec *httptest.ResponseRecorder) string {
	t.Helper()
	reply, err := gzhttp.Transport(recorded{rec}).RoundTrip(httptest.NewRequest("GET", "/", nil))
	if err != nil {
		t.Fatal(err)
	}
	defer reply.Body.Close()
	body, err := io.ReadAll(reply.Body)
	if err != nil {
		t.Fatal(err)
	}
	return string(body)
}

type recorded struct{ *httptest.ResponseRecorder }

func (r recorded) RoundTrip(*http.Request) (*http.Response, error) { return r.Result(), nil }

func TestTheTokensOfParallelRepliesAreSentTogether(t *testing.T) {
	t.Parallel()
	var tokens []string
	for p := range store.Partition(3) {
		var r store.Request
		r.Record(store.Receipt{Partition: p, Dot: causal.Dot{Replica: 1, Seq: 10}, Copies: 1})
		tokens = append(tokens, r.Token())
	}
	for how, headers := range map[string][]string{
		"headers": tokens, "a list": {strings.Join(tokens, ",")}, "both, with spaces": {tokens[0] + " , " + tokens[1] + ",", "", tokens[2]},
	} {
		a, w := newAPI(t, nil)
		r, rec := httptest.NewRequest("GET", "/v1/users/@alice", nil), httptest.NewRecorder()
		r.Header["Grapevine-Session"] = headers
		a.ServeHTTP(rec, r)
		var next store.Request
		if err := next.Resume(rec.Header().Get("Grapevine-Session")); err != nil {
			t.Fatal(err)
		}
		for p := range store.Partition(3) {
			if rec.Code != http.StatusOK || len(w.req.Needs(p)) != 1 || len(next.Needs(p)) != 1 {
				t.Errorf("%s: %d; of partition %d the request needs %v, and the next one %v", how, rec.Code, p, w.req.Needs(p), next.Needs(p))
			}
		}
	}
}
