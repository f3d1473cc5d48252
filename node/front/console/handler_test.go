package console_test

import (
	"compress/gzip"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"grapevine/node/front/console"
)

func serve(t *testing.T, path string, headers ...string) *httptest.ResponseRecorder {
	t.Helper()
	files, err := console.Files()
	file := files[path]
	if path == "/" {
		file = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { new(console.Index).Serve(w, r, console.Frame{}) })
	}
	if err != nil || file == nil {
		t.Fatalf("%s: there is none: %v", path, err)
	}
	r := httptest.NewRequest(http.MethodGet, path, nil)
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	w := httptest.NewRecorder()
	file.ServeHTTP(w, r)
	return w
}

func TestCachedAssetsAreNotModified(t *testing.T) {
	t.Parallel()
	first := serve(t, "/", "Accept-Encoding", "br, gzip")
	again := serve(t, "/", "Accept-Encoding", "br, gzip", "If-None-Match", "W/"+first.Header().Get("ETag"))
	if first.Code != http.StatusOK || again.Code != http.StatusNotModified || again.Body.Len() > 0 {
		t.Errorf("%d, then %d with %d bytes", first.Code, again.Code, again.Body.Len())
	}
	if plain := serve(t, "/", "If-None-Match", first.Header().Get("ETag")); plain.Code != http.StatusOK {
		t.Errorf("the packed form passes for the plain one: %d", plain.Code)
	}
}

func TestAssetsAreCompressedIfAccepted(t *testing.T) {
	t.Parallel()
	packed, plain := serve(t, "/console/console.css", "Accept-Encoding", "gzip"), serve(t, "/console/console.css", "Accept-Encoding", "gzip;q=0")
	r, err := gzip.NewReader(packed.Body)
	if err != nil {
		t.Fatal(err)
	}
	unpacked, err := io.ReadAll(r)
	if err != nil || string(unpacked) != plain.Body.String() || plain.Header().Get("Content-Encoding") != "" {
		t.Errorf("%v: %d bytes packed, %d plain", err, len(unpacked), plain.Body.Len())
	}
}
