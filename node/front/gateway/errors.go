package gateway

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"grapevine/node/apitypes"
	"grapevine/services/platform/ratelimit"
	"grapevine/services/social"
	"grapevine/store"
)

// Class is a kind of error as clients see it.
type Class struct {
	Status int
	Name   string // for programs
	Title  string // human-readable name
	Retry  bool   // a retry in a second may succeed
}

// GeneralCode returns the code of the errors of a class that have no specific one.
func (c Class) GeneralCode() social.Code { return social.Code(strings.ReplaceAll(c.Name, "-", "_")) }

// The classes of errors, in the order of their status.
var (
	BadRequest      = Class{http.StatusBadRequest, "bad-request", "Malformed request", false}
	Unauthorized    = Class{http.StatusUnauthorized, "unauthenticated", "No valid token", false}
	Forbidden       = Class{http.StatusForbidden, "forbidden", "Forbidden", false}
	NotFound        = Class{http.StatusNotFound, "not-found", "Not found", false}
	WrongMethod     = Class{http.StatusMethodNotAllowed, "method-not-allowed", "Method not allowed", false}
	BodyTimeout     = Class{http.StatusRequestTimeout, "request-timeout", "Request timeout", false}
	Conflict        = Class{http.StatusConflict, "conflict", "Conflict", false}
	TooLarge        = Class{http.StatusRequestEntityTooLarge, "too-large", "Too large", false}
	NotJSON         = Class{http.StatusUnsupportedMediaType, "unsupported-media-type", "Not JSON", false}
	Invalid         = Class{http.StatusUnprocessableEntity, "invalid", "Invalid input", false}
	RateLimited     = Class{http.StatusTooManyRequests, "rate-limited", "Too many attempts", false}
	Canceled        = Class{499, "canceled", "Client disconnected", false}
	Internal        = Class{http.StatusInternalServerError, "internal", "Internal error", false}
	Overloaded      = Class{http.StatusServiceUnavailable, "overloaded", "Too busy", true}
	Unavailable     = Class{http.StatusServiceUnavailable, "unavailable", "Unavailable", true}
	Behind          = Class{http.StatusServiceUnavailable, "behind", "Your writes have not arrived yet", true}
	UnderReplicated = Class{http.StatusServiceUnavailable, "durability", "Fewer copies than requested", true}
	Uncertain       = Class{http.StatusServiceUnavailable, "uncertain", "Outcome unknown", true}
	Revoked         = Class{http.StatusServiceUnavailable, apitypes.KindRevoked, "Node revoked", false}
	NoSpace         = Class{http.StatusInsufficientStorage, "no-space", "Out of disk space", false}
)

// kinds maps the error kinds of services.
var kinds = map[social.Kind]Class{
	social.Invalid:         Invalid,
	social.Unauthenticated: Unauthorized,
	social.Forbidden:       Forbidden,
	social.NotFound:        NotFound,
	social.Conflict:        Conflict,
	social.TooLarge:        TooLarge,
	social.Overloaded:      Overloaded,
	social.Unavailable:     Unavailable,
	social.NoSpace:         NoSpace,
}

// causes maps errors of the store and of the context. The first entry found in an error's chain
// applies. Entries marked specific take precedence over the social.Kind that a service wrapped
// around them, because they are more informative.
var causes = []struct {
	err      error
	class    Class
	specific bool
	detail   string
}{
	{store.ErrDurability, UnderReplicated, true, "the write is stored with %s and will replicate when the other owners return; do not repeat it without an Idempotency-Key"},
	{store.ErrBehind, Behind, true, "no reachable owner has the writes in the Grapevine-Session token yet; try again, or omit the token to read possibly stale data"},
	{store.ErrUncertain, Uncertain, true, "the node that accepted the write failed before it responded; check whether the write was stored, or repeat it with the same Idempotency-Key"},
	{store.ErrNoSpace, NoSpace, true, "a node is low on disk space, so it rejects files first and then all new data, but not deletions; free some space there, or add a node"},
	{store.ErrConflict, Overloaded, true, "too many requests are changing the same data at once; try again later"},
	{store.ErrOverloaded, Overloaded, true, "too many writes are waiting; try again later"},
	{
		store.ErrAlone, Unavailable, true,
		"this node reaches no second storage node, and refuses writes that would be on only one disk; " +
			"try again later or try another node",
	},
	{
		store.ErrUnavailable, Unavailable, true,
		"too few owners of the data can be reached to serve it, or to confirm that it does not exist; " +
			"try again later or try another node",
	},
	{store.ErrNotFound, NotFound, false, "not found"},
	{store.ErrExists, Conflict, false, "it already exists"},
	{store.ErrPurged, Forbidden, false, "this community does not allow the file"},
	{store.ErrTooLarge, TooLarge, false, "the write is too large"},
	{store.ErrEngineClosed, Unavailable, false, "the node is shutting down; try another node"},
	{context.DeadlineExceeded, Unavailable, false, "the owners of the data did not answer in time; try again later"},
	{context.Canceled, Canceled, false, "the request was canceled"},
}

// Error describes a failed request to the client, independently of the reply format.
type Error struct {
	Class
	Field  string      // the member, parameter or header that is wrong, if any
	Detail string      // what is wrong, and what to do
	Header http.Header // of the reply

	Code   social.Code
	Params social.ErrorParams
}

func (e *Error) Error() string { return e.Detail }

// NewError returns an Error with the headers and the general code of its class. Field may be empty.
func NewError(c Class, field, detail string) *Error {
	e := &Error{Class: c, Field: field, Detail: detail, Header: http.Header{}, Code: c.GeneralCode()}
	if c.Retry {
		e.Header.Set("Retry-After", "1")
	}
	if c.Status == http.StatusUnauthorized {
		e.Header.Set("WWW-Authenticate", `Bearer realm="grapevine"`)
	}
	return e
}

// WithCode gives the error a specific code, and returns it.
func (e *Error) WithCode(code social.Code) *Error {
	e.Code = code
	return e
}

func internalError() *Error {
	return NewError(Internal, "", "internal error; search the node's log for the request ID")
}

// Fail answers the request with an error, in the format of its front.
func (x *Exchange) Fail(err error) {
	e := x.Classify(err)
	maps.Copy(x.Header(), e.Header)
	x.front.WriteError(x, e)
}

// foreignID matches an id for which a client may have sent a number of a server that was taken over. Errors leave it
// out, because it tells when a hidden post was written, and the slot of its author.
var foreignID = regexp.MustCompile(`"?\b\w{14}` + social.ForeignMark + `\w{7}\b"?`)

// Classify converts any error to the Error that the client gets. An unknown error is a bug in
// Grapevine: it is logged under the request's id, and its text is not sent.
func (x *Exchange) Classify(err error) *Error {
	e := x.classify(err)
	if x.isUnchecked && dependsOnViewer(e.Class) {
		return x.classify(ErrUnchecked)
	}
	// Services hide what they cannot check, which must not pass for a final answer.
	if x.store.Gaps() > 0 && slices.Contains([]int{http.StatusForbidden, http.StatusNotFound, http.StatusGone}, e.Status) {
		return x.classify(store.ErrUnavailable)
	}
	return e
}

func (x *Exchange) classify(err error) *Error {
	if known, ok := errors.AsType[*Error](err); ok {
		return known
	}
	if limit, ok := errors.AsType[*ratelimit.Error](err); ok {
		e := NewError(RateLimited, "", limit.Error())
		e.Header.Set("Retry-After", strconv.FormatInt(ratelimit.Seconds(limit.RetryAfter), 10))
		return e
	}
	entry := -1
	for i := range causes {
		if errors.Is(err, causes[i].err) {
			entry = i
			break
		}
	}
	var serviceErr *social.Error
	switch {
	case entry >= 0 && causes[entry].specific:
		return NewError(causes[entry].class, "", x.fill(causes[entry].detail))
	case errors.As(err, &serviceErr) && serviceErr.Kind != social.Internal:
		detail := foreignID.ReplaceAllString(serviceErr.Detail, "with this ID")
		e := NewError(kinds[serviceErr.Kind], serviceErr.Field, detail)
		e.Code, e.Params = social.CodeOf(serviceErr), serviceErr.Params
		return e
	case entry >= 0 && errors.Is(causes[entry].err, store.ErrPurged):
		return NewError(causes[entry].class, "", causes[entry].detail).WithCode(social.CodeContentNotAllowed)
	case entry >= 0:
		return NewError(causes[entry].class, "", causes[entry].detail)
	}
	x.gateway.cfg.Log.Error("request failed",
		"request", x.ID(), "method", x.Request.Method, "route", x.Route(), "error", err)
	return internalError()
}

// fill inserts the number of durable copies of the request's writes into detail.
func (x *Exchange) fill(detail string) string {
	if !strings.Contains(detail, "%s") {
		return detail
	}
	switch n, wrote := x.store.Copies(); {
	case !wrote:
		return fmt.Sprintf(detail, "fewer copies than requested")
	case n == 1:
		return fmt.Sprintf(detail, "1 durable copy")
	default:
		return fmt.Sprintf(detail, fmt.Sprintf("%d durable copies", n))
	}
}
