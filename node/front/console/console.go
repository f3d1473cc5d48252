// Package console serves the web app of every node, for members, moderators and operators. It uses
// the public API of the node that served it, and loads nothing from other sites except profile images,
// and those only if the reader opts in. Its source is in web, and DESIGN.md describes it.
package console

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io/fs"
	"mime"
	"net/http"
	"path"
	"strings"
	"sync"
)

const (
	// Prefix is the path prefix of the app's files.
	Prefix = "/console/"
	// WorkerPath is that of the service worker, which can control only the pages below its own path.
	WorkerPath = "/sw.js"

	// hashedDir has the files that are named after their content.
	hashedDir = "hashed/"
)

// policy allows the page to run its own modules, to call its own node and to show images, and
// nothing else. With trusted types, browsers refuse to parse strings as markup, so user content
// cannot inject any, even where our code forgets to escape it.
const policy = "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self' https: data: blob:; media-src 'self' blob:; " +
	"manifest-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'"

// asset is an embedded file, plain and compressed. It is compressed on first use, not at node startup.
type asset struct {
	contentType, tag, caching, vary string
	plain                           []byte
	packed                          func() []byte
}

// Files returns the handlers of the app's files, by path. It fails only if they cannot be read.
func Files() (map[string]http.Handler, error) { return files() }

var files = sync.OnceValues(func() (map[string]http.Handler, error) {
	h := map[string]http.Handler{}
	err := fs.WalkDir(bundle, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || name == indexFile {
			return err
		}
		content, err := fs.ReadFile(bundle, name)
		if "/"+name == WorkerPath {
			h[WorkerPath] = newAsset(name, content)
		} else {
			h[Prefix+name] = newAsset(name, content)
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("console: reading the embedded files: %w", err)
	}
	return h, nil
})

// IsFile reports whether a path is where the app has its files.
func IsFile(path string) bool { return path == WorkerPath || strings.HasPrefix(path, Prefix) }

// Asset returns a handler that serves a static file in the same way as the console's own. The
// extension of name determines its type.
func Asset(name string, content []byte) http.Handler { return newAsset(name, content) }

func newAsset(name string, content []byte) asset {
	sum, caching := sha256.Sum256(content), "no-cache"
	if strings.HasPrefix(name, hashedDir) {
		caching = "public, max-age=31536000, immutable"
	}
	packed := sync.OnceValue(func() []byte { return pack(content) })
	return asset{mime.TypeByExtension(path.Ext(name)), hex.EncodeToString(sum[:12]), caching, "Accept-Encoding", content, packed}
}

func pack(content []byte) []byte {
	var packed bytes.Buffer // writes to it cannot fail
	w, _ := gzip.NewWriterLevel(&packed, gzip.BestCompression)
	_, _ = w.Write(content)
	_ = w.Close()
	return packed.Bytes()
}

// ServeHTTP implements http.Handler. Browsers revalidate a file that is not named after its
// content each time, and get a short 304 if their copy is current.
func (a asset) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	header, content, tag := w.Header(), a.plain, `"`+a.tag+`"`
	if acceptsGzip(r) {
		header.Set("Content-Encoding", "gzip")
		content, tag = a.packed(), `"`+a.tag+`-gzip"`
	}
	header.Set("Vary", a.vary)
	header.Set("Content-Type", a.contentType)
	header.Set("Content-Security-Policy", policy)
	header.Set("X-Content-Type-Options", "nosniff")
	header.Set("Referrer-Policy", "no-referrer")
	header.Set("Cache-Control", a.caching)
	header.Set("ETag", tag)
	if Matches(r.Header.Get("If-None-Match"), tag) {
		header.Del("Content-Encoding")
		w.WriteHeader(http.StatusNotModified)
		return
	}
	if r.Method != http.MethodHead {
		w.Write(content) //nolint:errcheck // the client went away
	}
}

func acceptsGzip(r *http.Request) bool {
	for offer := range strings.SplitSeq(r.Header.Get("Accept-Encoding"), ",") {
		coding, weight, _ := strings.Cut(strings.TrimSpace(offer), ";")
		if coding == "gzip" {
			weight = strings.ReplaceAll(weight, " ", "")
			return weight != "q=0" && weight != "q=0.0" && weight != "q=0.00" && weight != "q=0.000"
		}
	}
	return false
}

// Matches reports whether an If-None-Match header contains a tag.
func Matches(wanted, tag string) bool {
	for candidate := range strings.SplitSeq(wanted, ",") {
		candidate = strings.TrimPrefix(strings.TrimSpace(candidate), "W/")
		if candidate == tag || candidate == "*" {
			return true
		}
	}
	return false
}
