package cluster

import (
	"errors"
	"net"
	"os"
	"runtime"
	"syscall"
	"testing"

	"grapevine/testnet/testenv"
)

// isUnused reports whether no socket is bound to an address, so that the system may give its port away.
func isUnused(t *testing.T, address string) bool {
	t.Helper()
	exclusive := net.ListenConfig{Control: func(_, _ string, c syscall.RawConn) error {
		var err error
		unshare := func(fd uintptr) { err = syscall.SetsockoptInt(int(fd), syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 0) }
		return errors.Join(c.Control(unshare), err)
	}}
	listener, err := exclusive.Listen(t.Context(), "tcp", address)
	if errors.Is(err, syscall.EADDRINUSE) {
		return false
	}
	if err != nil {
		t.Fatal(err)
	}
	return listener.Close() == nil
}

func TestANodeThatIsDownKeepsItsPortAndRefusesConnections(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux can keep the port")
	}
	testenv.StartsProcesses(t)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	self, err := os.Executable()
	must(err)
	exited := make(chan struct{}, startTries+1)
	c, err := Create(t.TempDir(), self, func(int, error) { exited <- struct{}{} })
	must(err)
	t.Cleanup(func() { must(c.Stop()) })
	node, err := c.Restart(t.Context(), 1)
	must(err)

	must(c.Kill(node))
	<-exited
	if isUnused(t, node.HTTP) {
		t.Error("another program can be given the port")
	}
	if _, err := new(net.Dialer).DialContext(t.Context(), "tcp", node.HTTP); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("a connection ends with %v, want a refusal", err)
	}
	if again, err := c.Restart(t.Context(), 1); err != nil || again.HTTP != node.HTTP {
		t.Errorf("it started again on %q (%v), want %s", again.HTTP, err, node.HTTP)
	}
}
