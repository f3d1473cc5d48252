package httpapi

import (
	"encoding/hex"
	"net/http"

	"github.com/zeebo/xxh3"

	"grapevine/node/front/console"
)

// WriteHeader implements http.ResponseWriter. A JSON reply to a GET gets an ETag, so its header is
// delayed until the body is written. The whole body must come in the first Write.
func (x *exchange) WriteHeader(status int) {
	isJSON := x.Status() == 0 && x.Header().Get("Content-Type") == "application/json"
	if x.signs = isJSON && x.signsMedia(); x.signs {
		x.Header().Del("Content-Length") // the body will grow
	}
	x.awaitsETag = isJSON && status == http.StatusOK && (x.r.Method == http.MethodGet || x.r.Method == http.MethodHead)
	if !x.awaitsETag {
		x.Exchange.WriteHeader(status)
	}
}

// Write implements http.ResponseWriter.
func (x *exchange) Write(b []byte) (int, error) {
	if x.Status() == 0 {
		x.WriteHeader(http.StatusOK)
	}
	body := b
	if x.signs {
		body = x.api.Signer.SignJSON(b, "") // first, so that the ETag changes with the signatures
	}
	if x.awaitsETag {
		x.awaitsETag = false
		x.writeETag(body)
	}
	if x.Status() == http.StatusNotModified {
		return len(b), nil
	}
	n, err := x.Exchange.Write(body)
	return min(n, len(b)), err
}

// writeETag sends the header of a reply with this body, or 304 if the client already has the body.
// Every node computes the same ETag for a body. It is weak, because the body may be compressed.
func (x *exchange) writeETag(body []byte) {
	sum := xxh3.Hash128(body).Bytes()
	h, tag, status := x.Header(), `"`+hex.EncodeToString(sum[:])+`"`, http.StatusOK
	h.Set("Cache-Control", "private, no-cache") // a browser may cache it, but must revalidate
	h.Set("ETag", "W/"+tag)
	if console.Matches(x.r.Header.Get("If-None-Match"), tag) {
		status = http.StatusNotModified
		h.Del("Content-Type")
		h.Del("Content-Length")
	}
	x.Exchange.WriteHeader(status)
}
