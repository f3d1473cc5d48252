package gateway

import (
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"strings"
	"syscall"
	"testing"
)

func TestTheErrorsOfAConnectionAreLoggedWithoutItsAddresses(t *testing.T) {
	t.Parallel()
	for _, client := range []string{"203.0.113.9:50000", "[2001:db8::9]:50000", "[fe80::9%eth0]:50000"} {
		var out strings.Builder
		log, from := slog.New(slog.NewTextHandler(&out, nil)), netip.MustParseAddrPort(client)
		err := &net.OpError{Op: "write", Net: "tcp", Addr: net.TCPAddrFromAddrPort(from), Err: syscall.EPIPE}
		WithoutAddresses(log).With("part", "a").Error("request failed", "error", fmt.Errorf("send: %w", err))
		WithoutAddresses(log).Info("http: TLS handshake error from " + client)
		if got := out.String(); strings.Contains(got, from.Addr().String()) || !strings.Contains(got, "broken pipe") {
			t.Errorf("logged %s", got)
		}
	}
}
