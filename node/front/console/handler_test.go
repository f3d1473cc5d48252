package console_test

import (
	"cmp"
	"compress/gzip"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"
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

// load returns the compressed size of a file and of all that it needs before it can run.
func load(t *testing.T, seen map[string]bool, name string) int {
	t.Helper()
	if seen[name] {
		return 0
	}
	seen[name] = true
	size := serve(t, name, "Accept-Encoding", "gzip").Body.Len()
	for _, m := range regexp.MustCompile(`(?:src|href)="(/console/[^"?]+)|(?:from|import)"\./([^"]+)"`).FindAllStringSubmatch(serve(t, name).Body.String(), -1) {
		size += load(t, seen, cmp.Or(m[1], path.Join(path.Dir(name), m[2])))
	}
	return size
}

func TestFirstLoadIsAtMost100kBInEveryLanguage(t *testing.T) {
	t.Parallel()
	seen := map[string]bool{}
	size, catalogue := load(t, seen, "/"), 0
	files, _ := console.Files() // serve has checked the error
	for name := range files {
		if strings.Contains(name, "/stream-worker-") {
			size += load(t, seen, name)
		} else if strings.Contains(name, "/locale-") && !strings.Contains(name, "-deferred-") { // those come with their views
			catalogue = max(catalogue, load(t, seen, name))
		}
	}
	t.Log(size, "bytes, and up to", catalogue, "for a translation")
	if size < 30_000 || catalogue == 0 || size+catalogue > 100_000 {
		t.Errorf("the page loads %d bytes, and up to %d for a translation", size, catalogue)
	}
}

func TestPageHasNothingInlineOrFromElsewhere(t *testing.T) {
	t.Parallel()
	page := serve(t, "/")
	if policy := page.Header().Get("Content-Security-Policy"); strings.Contains(policy, "unsafe") || !strings.Contains(policy, "script-src 'self';") {
		t.Errorf("policy %q", policy)
	}
	if found := regexp.MustCompile(`(?i)https?://|\son\w+=|style=|<script>`).FindString(page.Body.String()); found != "" {
		t.Errorf("the page has %q", found)
	}
}

func TestOnlyFilesNamedAfterTheirContentAreCachedForEver(t *testing.T) {
	t.Parallel()
	files, err := console.Files()
	if err != nil || len(files) == 0 {
		t.Fatalf("no files: %v", err)
	}
	for name := range files {
		caching := serve(t, name).Header().Get("Cache-Control")
		if isHashed := regexp.MustCompile(`-[\w-]{8}\.\w+$`).MatchString(name); isHashed != strings.Contains(caching, "immutable") {
			t.Errorf("%s: %s", name, caching)
		}
	}
}

// A reload must find the app at each of its paths.
func TestServerKnowsEveryRouteOfTheApp(t *testing.T) {
	t.Parallel()
	source, err := os.ReadFile("web/src/shell/routes.ts")
	routes := regexp.MustCompile(`'/(?:\{\w+:([^}]+)\}|([\w-]*))[^']*',`).FindAllStringSubmatch(string(source), -1)
	if err != nil || len(routes) < 30 {
		t.Fatalf("%d routes: %v", len(routes), err)
	}
	for _, m := range routes {
		for section := range strings.SplitSeq(m[1]+m[2], "|") {
			if isPublicPage := section == "@.+" || section == "about"; !isPublicPage && !console.IsView("/"+section) {
				t.Errorf("sections in index.go lacks %q", section)
			}
		}
	}
}

// The check of the web app finds more, but needs Node.js.
func TestEveryMessageOfTheAppIsInTheCatalogue(t *testing.T) {
	t.Parallel()
	template, err := os.ReadFile("../../locales/app.pot")
	files, _ := filepath.Glob("web/src/*/*.ts*") // the pattern is valid
	if err != nil || len(files) == 0 {
		t.Fatalf("%d files: %v", len(files), err)
	}
	message := regexp.MustCompile(`\b(?:t\(|tc\('[^']+',|plural\([^,']+,)\s*'([^'\\]+)'`)
	for _, file := range files {
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range message.FindAllStringSubmatch(string(source), -1) {
			if !strings.Contains(string(template), `msgid "`+strings.ReplaceAll(m[1], `"`, `\"`)+`"`) {
				t.Errorf("%s: %q is not in the catalogue; run `npm run messages`", file, m[1])
			}
		}
	}
}
