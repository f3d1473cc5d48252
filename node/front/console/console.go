// Package console serves the web app at / of every node, for members, moderators and operators.
// It is embedded HTML, CSS and ES modules that use the public API of the node that served them.
// It loads nothing from other sites except profile images, and those only if the reader opts in.
package console

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"fmt"
	"io/fs"
	"mime"
	"net/http"
	"path"
	"strings"
	"sync"

	"github.com/tdewolff/minify/v2"
	"github.com/tdewolff/minify/v2/css"
	"github.com/tdewolff/minify/v2/js"
)

//go:embed assets
var embedded embed.FS

// Prefix is the path prefix of the page's assets.
const Prefix = "/console/"

// policy allows the page to run its own modules, to call its own node and to show images, and
// nothing else. With trusted types, browsers refuse to parse strings as markup, so user content
// cannot inject any, even where our code forgets to escape it.
const policy = "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self' https: data: blob:; media-src 'self' blob:; " +
	"manifest-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'"

// asset is an embedded file, plain and compressed. It is minified and compressed on first use,
// not at node startup.
type asset struct {
	contentType, tag string
	plain, packed    func() []byte
}

// New returns the handlers of / and of the assets under Prefix, by path. It fails only if
// the embedded files cannot be read.
func New() (map[string]http.Handler, error) {
	h := map[string]http.Handler{}
	err := fs.WalkDir(embedded, "assets", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := embedded.ReadFile(name)
		if err != nil {
			return err
		}
		if name == indexFile {
			h["/"] = newAsset(name, Frame{}.fill(content))
		} else {
			h[Prefix+path.Base(name)] = newAsset(name, content)
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("console: reading the embedded files: %w", err)
	}
	return h, nil
}

// Asset returns a handler that serves a static file in the same way as the console's own. The
// extension of name determines its type.
func Asset(name string, source []byte) http.Handler { return newAsset(name, source) }

func newAsset(name string, source []byte) asset {
	sum := sha256.Sum256(source)
	plain := sync.OnceValue(func() []byte { return minified(name, source) })
	packed := sync.OnceValue(func() []byte { return pack(plain()) })
	return asset{mime.TypeByExtension(path.Ext(name)), hex.EncodeToString(sum[:12]), plain, packed}
}

// minified returns a script or style sheet in its shortest form, with its licenses, and other files
// as they are. A file that it cannot parse is left to the browser.
func minified(name string, source []byte) []byte {
	var out bytes.Buffer
	shorten := map[string]minify.MinifierFunc{".js": js.Minify, ".css": css.Minify}[path.Ext(name)]
	if shorten == nil || shorten(minify.New(), &out, bytes.NewReader(source), nil) != nil {
		return source
	}
	return out.Bytes()
}

func pack(content []byte) []byte {
	var packed bytes.Buffer // writes to it cannot fail
	w, _ := gzip.NewWriterLevel(&packed, gzip.BestCompression)
	_, _ = w.Write(content)
	_ = w.Close()
	return packed.Bytes()
}

// ServeHTTP implements http.Handler. Browsers revalidate each time, and get a short 304
// if their copy is current.
func (a asset) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	header, content, tag := w.Header(), a.plain, `"`+a.tag+`"`
	if acceptsGzip(r) {
		header.Set("Content-Encoding", "gzip")
		content, tag = a.packed, `"`+a.tag+`-gzip"`
	}
	header.Set("Vary", "Accept-Encoding")
	header.Set("Content-Type", a.contentType)
	header.Set("Content-Security-Policy", policy)
	header.Set("X-Content-Type-Options", "nosniff")
	header.Set("Referrer-Policy", "no-referrer")
	header.Set("Cache-Control", "no-cache")
	header.Set("ETag", tag)
	if Matches(r.Header.Get("If-None-Match"), tag) {
		header.Del("Content-Encoding")
		w.WriteHeader(http.StatusNotModified)
		return
	}
	if r.Method != http.MethodHead {
		w.Write(content()) //nolint:errcheck // the client went away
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
