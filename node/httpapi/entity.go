package httpapi

import (
	"compress/gzip"
	"encoding/hex"
	"net/http"

	"github.com/klauspost/compress/gzhttp"
	"github.com/zeebo/xxh3"

	"grapevine/node/console"
)

// compress returns a handler that compresses JSON and pages from 1 KiB, for clients that
// accept it. An attacker who has others ask for a text of his own choice learns secrets from
// the length of a compressed reply (BREACH). He cannot do that here: browsers do not add tokens
// by themselves. Replies to POST, which may have secrets, are never compressed.
func compress(h http.HandlerFunc) (http.HandlerFunc, error) {
	wrap, err := gzhttp.NewWrapper(gzhttp.ContentTypes([]string{"application/json", "text/html"}), gzhttp.CompressionLevel(gzip.BestSpeed))
	if err != nil {
		return nil, err
	}
	return wrap(h), nil
}

// isTagged reports whether a reply gets an ETag: JSON that was asked for with GET. All of its
// body comes with the first Write.
func (x *exchange) isTagged() bool {
	return (x.r.Method == http.MethodGet || x.r.Method == http.MethodHead) && x.Header().Get("Content-Type") == "application/json"
}

// tag sends the header of a reply that has this body, or says that the client has it already.
// Every node gives a body the same tag. It is weak, since proxies may compress.
func (x *exchange) tag(body []byte) {
	x.held = false
	sum := xxh3.Hash128(body).Bytes()
	h, tag := x.Header(), `W/"`+hex.EncodeToString(sum[:])+`"`
	h["Cache-Control"] = noCache // a browser may keep it, and asks each time
	h["Etag"] = []string{tag}    // last: it is the eighth, after which any other makes the map grow
	if console.Matches(x.r.Header.Get("If-None-Match"), tag[len("W/"):]) {
		x.status = http.StatusNotModified
		h.Del("Content-Type")
		h.Del("Content-Length")
	}
	x.ResponseWriter.WriteHeader(x.status)
}
