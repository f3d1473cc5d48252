package ratelimit

import "context"

type clientKey struct{}

// WithClient returns a context that carries the address of a request's client, by which services
// tell clients apart.
func WithClient(ctx context.Context, address string) context.Context {
	return context.WithValue(ctx, clientKey{}, address)
}

// Client returns the address that WithClient set. Requests without one count as a single client.
func Client(ctx context.Context) string {
	address, _ := ctx.Value(clientKey{}).(string)
	return address
}
