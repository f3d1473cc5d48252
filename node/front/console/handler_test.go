package console_test

import (
	"compress/gzip"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"grapevine/node/front/console"
	"grapevine/services/social"
)

var files = sync.OnceValues(console.New)

func serve(t *testing.T, path string, headers ...string) *httptest.ResponseRecorder {
	t.Helper()
	files, err := files()
	if err != nil || files[path] == nil {
		t.Fatalf("%s: there is none: %v", path, err)
	}
	r := httptest.NewRequest(http.MethodGet, path, nil)
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	w := httptest.NewRecorder()
	files[path].ServeHTTP(w, r)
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
	packed, plain := serve(t, "/console/main.js", "Accept-Encoding", "gzip"), serve(t, "/console/main.js", "Accept-Encoding", "gzip;q=0")
	r, err := gzip.NewReader(packed.Body)
	if err != nil {
		t.Fatal(err)
	}
	unpacked, err := io.ReadAll(r)
	if err != nil || string(unpacked) != plain.Body.String() || plain.Header().Get("Content-Encoding") != "" {
		t.Errorf("%v: %d bytes packed, %d plain", err, len(unpacked), plain.Body.Len())
	}
}

// The page and its modules refer only to files that exist.
func TestAllAssetsAreEmbeddedAndNoScriptIsInline(t *testing.T) {
	t.Parallel()
	page := serve(t, "/")
	if policy := page.Header().Get("Content-Security-Policy"); strings.Contains(policy, "unsafe") || !strings.Contains(policy, "script-src 'self'") {
		t.Errorf("policy %q", policy)
	}
	if found := regexp.MustCompile(`(?i)https?://|\son\w+=|style=|<script>`).FindString(page.Body.String()); found != "" {
		t.Errorf("the page has %q", found)
	}
	const atOnce = `(?:src|href)="(/console/[^"]+)"|from"\./([^"]+)"`
	_, first := load(t, regexp.MustCompile(atOnce))
	seen, size := load(t, regexp.MustCompile(atOnce+`|["'](/console/[^"']+)["']|import\(["\x60]\./([^"\x60]+)`))
	scripts, err := filepath.Glob("assets/*.js")
	if err != nil || len(seen) < 15 {
		t.Errorf("only %d files were found: %v", len(seen), err)
	}
	for _, name := range scripts {
		if !seen[console.Prefix+filepath.Base(name)] {
			t.Errorf("nothing loads %s", name)
		}
	}
	t.Log(first, "bytes at first and", size, "in all, compressed")
	if first > 66_000 || size > 128_000 {
		t.Errorf("the page loads %d bytes at first and %d in all, compressed", first, size)
	}
}

// load returns the paths of the page and of all that it refers to, and their compressed size.
func load(t *testing.T, reference *regexp.Regexp) (seen map[string]bool, size int) {
	t.Helper()
	seen, queue := map[string]bool{}, []string{"/"}
	for len(queue) > 0 {
		path := queue[0]
		queue = queue[1:]
		if seen[path] {
			continue
		}
		seen[path] = true
		w := serve(t, path)
		size += serve(t, path, "Accept-Encoding", "gzip").Body.Len()
		if w.Code != http.StatusOK {
			t.Errorf("%s: %d", path, w.Code)
		}
		for _, m := range reference.FindAllStringSubmatch(w.Body.String(), -1) {
			queue = append(queue, console.Prefix+strings.TrimPrefix(strings.Join(m[1:], ""), console.Prefix))
		}
	}
	return seen, size
}

// source returns an asset as it is written.
func source(t *testing.T, name string) string {
	t.Helper()
	content, err := os.ReadFile(filepath.Join("assets", name))
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

func TestModulesHaveNoImportCycles(t *testing.T) {
	t.Parallel()
	imports := regexp.MustCompile(`(?:from |import |import\()'\./([^']+)'`)
	done := map[string]bool{}
	var visit func(chain ...string)
	visit = func(chain ...string) {
		module := chain[len(chain)-1]
		if slices.Index(chain, module) < len(chain)-1 {
			t.Fatalf("import cycle: %s", strings.Join(chain, " → "))
		}
		if done[module] {
			return
		}
		for _, m := range imports.FindAllStringSubmatch(source(t, module), -1) {
			visit(append(chain, m[1])...)
		}
		done[module] = true
	}
	visit("main.js")
	visit("worker.js")
	all, _ := files() // serve has checked the error
	for path := range all {
		if module := strings.TrimPrefix(path, console.Prefix); strings.HasSuffix(module, ".js") && !done[module] {
			t.Errorf("nothing imports %s", module)
		}
	}
}

func TestConsoleHasWordingForEveryNotificationKind(t *testing.T) {
	t.Parallel()
	script := source(t, "inbox.js")
	for _, kind := range social.NotificationKinds() {
		if !regexp.MustCompile(`(?m)^  ` + string(kind) + `: \['.+', '.+', '.+'\],$`).MatchString(script) {
			t.Errorf("kinds in inbox.js needs an icon, a wording and a label for %s", kind)
		}
	}
}
