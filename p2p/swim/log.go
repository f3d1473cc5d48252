package swim

import (
	"bytes"
	"context"
	"log/slog"
	"time"

	"golang.org/x/time/rate"
)

// warnInterval is the minimum time between two warnings that other nodes can cause.
const warnInterval = 10 * time.Second

// logWriter converts memberlist's log lines to slog records. Errors become warnings,
// because network faults are expected; the rest becomes debug.
//
// Members can cause errors at will, so only one per warnInterval is a warning; the others
// are debug, too.
type logWriter struct {
	log      *slog.Logger
	logLimit *rate.Sometimes
}

func newLogWriter(l *slog.Logger) logWriter {
	return logWriter{l, &rate.Sometimes{Interval: warnInterval}}
}

// Write implements io.Writer. Each call receives one whole line.
func (w logWriter) Write(line []byte) (int, error) {
	level := slog.LevelDebug
	if bytes.HasPrefix(line, []byte("[ERR]")) {
		w.logLimit.Do(func() { level = slog.LevelWarn })
	}
	text := line
	if _, rest, ok := bytes.Cut(line, []byte("] memberlist: ")); ok {
		text = rest
	}
	w.log.Log(context.Background(), level, "memberlist", "event", string(bytes.TrimSpace(text)))
	return len(line), nil
}
