// Package trace follows a request across the nodes that handle it, with a single request id in
// their logs and with spans for an OpenTelemetry collector. Spans are sent as OTLP over HTTP in its
// JSON encoding, which needs none of OpenTelemetry's libraries.
package trace

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"log/slog"
	"strings"
	"time"
)

// Context is the trace state that is propagated with a request from node to node.
type Context struct {
	Trace   [16]byte
	Span    [8]byte // the caller's span
	Sampled bool    // spans are exported
	Request string  // the id in the logs, at most MaxRequest bytes
}

// MaxRequest is the maximum length of a request id, in bytes.
const MaxRequest = 64

type key struct{}

// Of returns the Context of the request that ctx belongs to, if any.
func Of(ctx context.Context) (Context, bool) {
	c, ok := ctx.Value(key{}).(Context)
	return c, ok
}

// Tracer makes spans. A nil Tracer makes none.
type Tracer struct {
	log      *slog.Logger
	exporter *Exporter
}

// New returns a Tracer that logs the requests of peers at debug level, and exports spans
// when exporter is not nil.
func New(log *slog.Logger, exporter *Exporter) *Tracer { return &Tracer{log, exporter} }

// wanted reports whether spans are exported or logged.
func (t *Tracer) wanted() bool {
	return t != nil && (t.exporter != nil || t.log.Enabled(context.Background(), slog.LevelDebug))
}

// Kinds of spans, by their numbers in OTLP.
const (
	Server = 2
	Client = 3
)

// Span is a piece of work. A nil Span is valid and records nothing.
type Span struct {
	tracer *Tracer
	Context
	parent     [8]byte // zero for none
	name       string
	kind       int
	start      time.Time
	attributes []Attribute
}

// Attribute is a key-value pair on a span, named by OpenTelemetry's conventions.
type Attribute struct {
	Key   string
	Value any // a string or an int, as the conventions say
}

// Serve begins the span of a client's request. parent is its traceparent header (W3C
// Trace Context); if it is valid, the span continues that trace.
func (t *Tracer) Serve(ctx context.Context, parent, request string) (context.Context, *Span) {
	if !t.wanted() {
		return ctx, nil
	}
	c, ok := parseParent(parent)
	if !ok {
		c.Sampled = true
		rand.Read(c.Trace[:])
	}
	c.Request = request[:min(len(request), MaxRequest)]
	return t.begin(ctx, c, "request", Server)
}

// begin starts a child span of c.
func (t *Tracer) begin(ctx context.Context, c Context, name string, kind int, attributes ...Attribute) (context.Context, *Span) {
	s := &Span{tracer: t, parent: c.Span, Context: c, name: name, kind: kind, start: time.Now(), attributes: attributes}
	rand.Read(s.Span[:])
	return context.WithValue(ctx, key{}, s.Context), s
}

// End ends the span and sets its final name. failure describes the error, or is "" on success.
func (s *Span) End(name, failure string, attributes ...Attribute) {
	if s == nil || s.tracer.exporter == nil || !s.Sampled {
		return
	}
	s.tracer.exporter.add(record{
		span: s, name: name, end: time.Now(), failure: failure,
		attributes: append(append(s.attributes, Attribute{"grapevine.request", s.Request}), attributes...),
	})
}

// parseParent reads a traceparent header of any version: the first four fields are
// the same in all.
func parseParent(header string) (Context, bool) {
	var c Context
	parts := strings.Split(header, "-")
	if len(header) > 256 || len(parts) < 4 || len(parts[0]) != 2 || parts[0] == "ff" || len(parts[3]) != 2 {
		return c, false
	}
	flags, err := hex.DecodeString(parts[3])
	err = errors.Join(err, decodeHex(c.Trace[:], parts[1]), decodeHex(c.Span[:], parts[2]))
	if err != nil || c.Trace == [16]byte{} || c.Span == [8]byte{} {
		return Context{}, false
	}
	c.Sampled = flags[0]&1 != 0
	return c, true
}

var errLength = errors.New("trace: wrong length")

func decodeHex(to []byte, text string) error {
	if len(text) != 2*len(to) {
		return errLength
	}
	_, err := hex.Decode(to, []byte(text))
	return err
}
