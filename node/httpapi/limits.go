package httpapi

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"mime"
	"net"
	"net/http"
	"net/url"
	"path"
	"strings"
	"sync/atomic"
	"time"
	"unicode/utf8"

	"github.com/danielgtaylor/huma/v2/queryparam"

	"grapevine/node/client"
	"grapevine/store"
)

// isProbe reports whether a path must be served even when the node is too busy for
// anything else.
func isProbe(path string) bool {
	return path == "/healthz" || path == "/readyz" || path == "/metrics"
}

// admit applies the concurrency limit. The caller must call leave when the request is
// over.
func (x *exchange) admit() (leave func(), f *fault) {
	header := x.r.Header.Get("Authorization")
	if isProbe(x.r.URL.Path) || isConsole(x.r.URL.Path) || isLive(x.r.URL.Path) || x.isOperator(header) { // streams have a bound of their own
		return func() {}, nil
	}
	who := header
	if who == "" {
		who = x.clientAddress()
	}
	door, writes := x.api.admission, x.r.Method != http.MethodGet && x.r.Method != http.MethodHead
	if isLease(x.r) {
		door, writes = x.api.leases, false // nothing else comes in there
	}
	switch door.enter(who, writes) {
	case full:
		return nil, tooBusy()
	case unfair:
		return nil, limited(time.Second, "the node is busy and serves as many requests of yours as is fair; let some of them end")
	case admitted:
	}
	began := time.Now()
	return func() {
		now := time.Now()
		door.leave(who, now.Sub(began), !x.tookItsTime(), now)
	}, nil
}

// isOperator reports whether the request has the operator token.
func (x *exchange) isOperator(header string) bool {
	token, ok := strings.CutPrefix(header, "Bearer ")
	return ok && len(token) == len(x.api.OperatorToken) && sameSecret(token, x.api.OperatorToken)
}

// operates reports whether the request comes from an operator, for operations that others
// may ask too.
func (x *exchange) operates() bool { return x.isOperator(x.r.Header.Get("Authorization")) }

// tookItsTime reports whether the request may be slow for other reasons than load.
func (x *exchange) tookItsTime() bool {
	return x.isStream() || checksPassword(x.r) || isUpload(x.r) || strings.HasSuffix(x.r.URL.Path, "/export") || isPreview(x.r.URL.Path) || isContent(x.r.URL.Path) ||
		x.req.Durability != store.Default || x.req.Consistency != store.One
}

// checksPassword reports whether a request hashes a password, for which it waits in a queue
// that has a bound of its own.
func checksPassword(r *http.Request) bool {
	switch r.Method + " " + r.URL.Path {
	case "POST /v1/users", "POST /v1/sessions", "POST /v1/appeals":
		return true
	}
	switch r.Method + " " + path.Base(r.URL.Path) {
	case "PUT password", "PUT email", "POST two-factor", "POST disable":
		return true
	}
	return strings.HasPrefix(r.URL.Path, resetsPath)
}

// gate bounds concurrent entries.
type gate struct{ inside atomic.Int64 }

func (g *gate) enter(most int) bool {
	if g.inside.Add(1) > int64(most) {
		g.leave()
		return false
	}
	return true
}

func (g *gate) leave() { g.inside.Add(-1) }

func tooBusy() *fault {
	return newFault(overloaded, "", "the node serves as many requests as it can; try again later or ask another node")
}

// checkURL returns a fault if the path or the query is not valid UTF-8.
func checkURL(u *url.URL) *fault {
	if !utf8.ValidString(u.Path) {
		return newFault(badRequest, "", "the path is not valid UTF-8")
	}
	if !strings.Contains(u.RawQuery, "%") {
		return nil
	}
	for parameter := range strings.SplitSeq(u.RawQuery, "&") {
		name, value, _ := strings.Cut(parameter, "=")
		name, fine := unescaped(name)
		if _, too := unescaped(value); !fine || !too {
			return newFault(badRequest, name, "the query is not valid, percent-encoded UTF-8")
		}
	}
	return nil
}

// unescaped decodes a part of a query. It reports false if the result is not valid UTF-8.
func unescaped(part string) (text string, ok bool) {
	text, err := url.QueryUnescape(part)
	if err != nil || !utf8.ValidString(text) {
		return "", false
	}
	return text, true
}

// readWishes reads the session tokens and the options for durability and consistency.
func (x *exchange) readWishes() *fault {
	// A browser joins headers of one name with commas. A token has none.
	for token := range strings.SplitSeq(strings.Join(x.r.Header.Values(client.HeaderSession), ","), ",") {
		if token = strings.TrimSpace(token); token == "" {
			continue
		}
		if err := x.req.Resume(token); err != nil {
			return newFault(badRequest, client.HeaderSession, "no node issued this session token; send back the one of the latest reply, or none")
		}
	}
	if x.r.URL.RawQuery == "" {
		return nil
	}
	switch d := queryparam.Get(x.r.URL.RawQuery, "durability"); d {
	case "":
	case "1", "2", "3":
		x.req.Durability = int(d[0] - '0')
	case "all":
		x.req.Durability = store.All
	default:
		return newFault(invalid, "durability", "must be 1, 2, 3 or all")
	}
	switch queryparam.Get(x.r.URL.RawQuery, "consistency") {
	case "", "one":
	case "quorum":
		x.req.Consistency = store.Quorum
	default:
		return newFault(invalid, "consistency", "must be one or quorum")
	}
	return nil
}

// isUpload reports whether a request's body has limits of its own.
func isUpload(r *http.Request) bool {
	return r.URL.Path == restorePath || r.URL.Path == bulkPath || isImport(r) || isMediaUpload(r)
}

// readBody reads the whole body, if there is an operation for it, within its limits and checks its encoding: encoding/json
// would silently replace invalid UTF-8 and so change the client's text.
func (x *exchange) readBody() *fault {
	if x.r.Body == nil || x.r.Body == http.NoBody || isUpload(x.r) || !x.api.takes(x.r) {
		return nil
	}
	// Slow uploads have a limit of their own, so that they do not block other requests.
	if !x.api.bodies.enter(x.api.MaxInFlight) {
		return tooBusy()
	}
	defer x.api.bodies.leave()
	if x.r.ContentLength > MaxBody {
		x.Header().Set("Connection", "close")
		return bodyTooLarge(MaxBody)
	}
	body, err := io.ReadAll(http.MaxBytesReader(x.ResponseWriter, x.r.Body, MaxBody))
	if err != nil {
		return x.bodyFault(err)
	}
	x.received()
	if !isText(body) {
		return newFault(badRequest, badField(body), "is not valid UTF-8, or has half of a surrogate pair")
	}
	x.body, x.r.Body = body, io.NopCloser(bytes.NewReader(body))
	kind := x.r.Header.Get("Content-Type")
	if kind == "application/json" {
		return nil
	}
	switch kind, _, _ = mime.ParseMediaType(kind); kind {
	case "application/json", // in any spelling
		"application/x-www-form-urlencoded", "text/plain": // the defaults of curl and fetch; no operation accepts these types
		x.r.Header.Set("Content-Type", "application/json")
	}
	return nil
}

// bodyFault returns the fault for a body that could not be read. The connection ends with
// it, since no further request can be found on it.
func (x *exchange) bodyFault(err error) *fault {
	x.Header().Set("Connection", "close")
	var large *http.MaxBytesError
	var slow net.Error
	switch {
	case errors.As(err, &large):
		return bodyTooLarge(large.Limit)
	case errors.As(err, &slow) && slow.Timeout():
		return newFault(bodyTimeout, "", "the body stopped coming; send the request again")
	default:
		return newFault(badRequest, "", "the body ended early")
	}
}

func bodyTooLarge(most int64) *fault {
	return newFault(tooLarge, "", fmt.Sprintf("the body of this request has at most %d bytes", most))
}
