package httpapi

import (
	"encoding/hex"
	"net/http"

	"github.com/zeebo/xxh3"

	"grapevine/node/front/console"
)

// isTagged reports whether a reply gets an ETag: JSON that was asked for with GET. All of its
// body comes with the first Write.
func (x *exchange) isTagged() bool {
	return (x.r.Method == http.MethodGet || x.r.Method == http.MethodHead) && x.Header().Get("Content-Type") == "application/json"
}

// tag sends the header of a reply that has this body, or says that the client has it already.
// It returns what to send. Every node gives a body the same tag. It is weak, since proxies may compress.
func (x *exchange) tag(body []byte) []byte {
	x.held = false
	sum := xxh3.Hash128(body).Bytes()
	h, tag := x.Header(), `W/"`+hex.EncodeToString(sum[:])+`"`
	h["Cache-Control"] = noCache // a browser may keep it, and asks each time
	h["Etag"] = []string{tag}    // last: it is the eighth, after which any other makes the map grow
	if console.Matches(x.r.Header.Get("If-None-Match"), tag[len("W/"):]) {
		x.status = http.StatusNotModified
		h.Del("Content-Type")
		h.Del("Content-Length")
	} else {
		body = x.api.Compressor.whole(x.r, h, tag, body)
	}
	x.ResponseWriter.WriteHeader(x.status)
	return body
}
