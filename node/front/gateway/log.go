package gateway

import (
	"context"
	"log/slog"
	"regexp"
)

// WithoutAddresses returns the log for code that talks to clients. The errors of a connection name both of its ends,
// and a log would keep a client's address for longer than the community has chosen.
func WithoutAddresses(log *slog.Logger) *slog.Logger { return slog.New(masking{log.Handler()}) }

// connectionEnd matches an IP address with a port, as package net prints it.
var connectionEnd = regexp.MustCompile(`(\d{1,3}(\.\d{1,3}){3}|\[[\da-f.]*:[^\]\s]+\]):\d+`)

func mask(text string) string { return connectionEnd.ReplaceAllString(text, "ADDRESS") }

// masking removes addresses from the message and the errors of a record.
type masking struct{ slog.Handler }

// Handle implements slog.Handler.
func (m masking) Handle(ctx context.Context, r slog.Record) error {
	masked := slog.NewRecord(r.Time, r.Level, mask(r.Message), r.PC)
	for a := range r.Attrs {
		if err, isError := a.Value.Any().(error); isError {
			a.Value = slog.StringValue(mask(err.Error()))
		}
		masked.AddAttrs(a)
	}
	return m.Handler.Handle(ctx, masked)
}

// WithAttrs implements slog.Handler.
func (m masking) WithAttrs(attrs []slog.Attr) slog.Handler {
	return masking{m.Handler.WithAttrs(attrs)}
}

// WithGroup implements slog.Handler.
func (m masking) WithGroup(name string) slog.Handler { return masking{m.Handler.WithGroup(name)} }
