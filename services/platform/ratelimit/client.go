package ratelimit

import (
	"context"
	"time"
)

type clientKey struct{}

// WithClient returns a context that carries the address of a request's client, which services use
// to distinguish clients.
func WithClient(ctx context.Context, address string) context.Context {
	return context.WithValue(ctx, clientKey{}, address)
}

// Client returns the address that WithClient set. Requests without one count as a single client.
func Client(ctx context.Context) string {
	address, _ := ctx.Value(clientKey{}).(string)
	return address
}

type reportKey struct{}

// WithReport returns a context in which Spend reports a limit's name and remaining quota, so that a
// front end can send them to its client.
func WithReport(ctx context.Context, report func(name string, q Quota)) context.Context {
	return context.WithValue(ctx, reportKey{}, report)
}

// Spend is like Take, for a limit that is reported to clients; see WithReport.
func (l *Limiter) Spend(ctx context.Context, name string, now time.Time, key string) error {
	err := l.Take(now, key)
	if report, ok := ctx.Value(reportKey{}).(func(string, Quota)); ok && l != nil {
		report(name, l.Quota(now, key))
	}
	return err
}
