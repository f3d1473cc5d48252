package httpapi

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"errors"
	"hash/maphash"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/klauspost/compress/gzhttp"

	"grapevine/services/platform/cache"
)

// Bounds of the compressed replies that are kept, and of the length of one before it is compressed.
const keptBytes, longestKept = 4 << 20, 256 << 10

// Compressor compresses JSON and pages from 1 KiB, for clients that accept it. That takes longer than
// all else that a page of posts needs, so it keeps what it is given a second time, by its content.
//
// An attacker who has others ask for a text of his own choice learns secrets from the length of a
// compressed reply (BREACH). He cannot do that here: browsers do not add tokens by themselves.
// Replies to POST, which may have secrets, are never compressed.
type Compressor struct {
	wrap func(http.Handler) http.HandlerFunc
	kept *cache.Cache[encoded]
	seed maphash.Seed
	seen [4096]atomic.Uint64 // the hashes of recent bodies: most never come again
}

// encoded is a body with its Content-Encoding.
type encoded struct {
	encoding []string
	body     []byte
}

// NewCompressor returns a Compressor that has kept nothing.
func NewCompressor() (*Compressor, error) {
	wrap, err := gzhttp.NewWrapper(gzhttp.ContentTypes([]string{"application/json", "text/html"}), gzhttp.CompressionLevel(gzip.BestSpeed))
	kept, other := cache.New(keptBytes, func(key string, e encoded) uint32 { return uint32(len(key) + cap(e.body) + 128) })
	return &Compressor{wrap: wrap, kept: kept, seed: maphash.MakeSeed()}, errors.Join(err, other)
}

// Caches returns its cache by name.
func (c *Compressor) Caches() map[string]cache.Measured {
	return map[string]cache.Measured{"compressed": c.kept}
}

func mayCompress(r *http.Request) bool {
	return r.Method == http.MethodGet && !isLive(r.URL.Path) && !isContent(r.URL.Path)
}

// whole returns what to send for a whole body with a tag, and sets the headers that say so. What it
// leaves as it is, wrap compresses on the way, if at all.
func (c *Compressor) whole(r *http.Request, h http.Header, tag string, body []byte) []byte {
	accepted := r.Header.Get("Accept-Encoding")
	if len(body) < gzhttp.DefaultMinSize || len(body) > longestKept || !mayCompress(r) ||
		!strings.Contains(accepted, "gzip") && !strings.Contains(accepted, "zstd") {
		return body
	}
	// Whoever knows the tag of somebody's reply could make another with it. Nobody knows the seed.
	hash := maphash.Bytes(c.seed, body)
	key := string(binary.BigEndian.AppendUint64(nil, hash)) + tag + accepted
	e, ok := c.kept.Get(key)
	if !ok {
		if c.seen[hash%uint64(len(c.seen))].Swap(hash) != hash {
			return body
		}
		e = c.encode(r, body)
		c.kept.Put(key, e, 0) // nothing is ever dropped
	}
	if e.encoding != nil {
		h["Content-Encoding"], h["Content-Length"] = e.encoding, []string{strconv.Itoa(len(e.body))}
	}
	return e.body
}

func (c *Compressor) encode(r *http.Request, body []byte) encoded {
	out := &recorder{header: http.Header{"Content-Type": jsonType}}
	c.wrap(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = w.Write(body) // a buffer takes everything
	}))(out, r)
	return encoded{out.header["Content-Encoding"], out.Bytes()}
}

// recorder is an http.ResponseWriter in memory.
type recorder struct {
	bytes.Buffer
	header http.Header
}

func (r *recorder) Header() http.Header { return r.header }
func (*recorder) WriteHeader(int)       {}
