package libp2pnet

import (
	"context"
	"log/slog"

	pubsub "github.com/libp2p/go-libp2p-pubsub"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/gologshim"
)

// quiet lowers the level of a library's log records: warnings become debug, errors become
// info. gossipsub warns for each delivered message that the host keeps no tags for it
// (the host trims no connections). Relevant problems of gossipsub are counted in metrics.
type quiet struct{ slog.Handler }

const quieter = slog.LevelWarn - slog.LevelDebug

// logQuietly redirects libp2p's log to this node's; by default it is written to standard
// error. libp2p has one log per process, so the log of the first host that logs something
// is used.
func logQuietly(log *slog.Logger) { gologshim.SetDefaultHandler(quiet{log.Handler()}) }

func (q quiet) Enabled(ctx context.Context, l slog.Level) bool {
	return q.Handler.Enabled(ctx, l-quieter)
}

func (q quiet) Handle(ctx context.Context, r slog.Record) error {
	r.Level -= quieter
	return q.Handler.Handle(ctx, r)
}

func (q quiet) WithAttrs(attrs []slog.Attr) slog.Handler { return quiet{q.Handler.WithAttrs(attrs)} }

func (q quiet) WithGroup(name string) slog.Handler { return quiet{q.Handler.WithGroup(name)} }

// rpcLog receives gossipsub's log about what peers send. A warning there means that a
// peer violated the protocol. gossipsub reports this in no other way.
type rpcLog struct {
	slog.Handler
	host *Host
}

// Enabled implements slog.Handler.
func (l rpcLog) Enabled(ctx context.Context, level slog.Level) bool {
	return level >= slog.LevelWarn || l.Handler.Enabled(ctx, level)
}

// Handle implements slog.Handler.
func (l rpcLog) Handle(ctx context.Context, r slog.Record) error {
	if r.Level >= slog.LevelWarn {
		r.Attrs(func(a slog.Attr) bool {
			if from, ok := a.Value.Any().(peer.ID); ok {
				l.host.recordOffence(nodeID(from), gossipProtocol, weightMalformed, errBadFrame)
			}
			return true
		})
	}
	if !l.Handler.Enabled(ctx, r.Level) {
		return nil
	}
	return l.Handler.Handle(ctx, r)
}

// WithAttrs implements slog.Handler.
func (l rpcLog) WithAttrs(attrs []slog.Attr) slog.Handler {
	return rpcLog{l.Handler.WithAttrs(attrs), l.host}
}

// WithGroup implements slog.Handler.
func (l rpcLog) WithGroup(name string) slog.Handler { return rpcLog{l.Handler.WithGroup(name), l.host} }

// forged reports whether reason, for which gossipsub rejected a message, is the sender's
// fault. Honest peers send messages without signature and author.
func forged(reason string) bool {
	switch reason {
	case pubsub.RejectUnexpectedSignature, pubsub.RejectUnexpectedAuthInfo,
		pubsub.RejectMissingSignature, pubsub.RejectInvalidSignature:
		return true
	}
	return false
}
