package swim

import (
	"bytes"
	"crypto/tls"
	"io"
	"net"
	"testing"
	"time"
)

func TestANodeWithAnotherSecretIsACallerWhileItCalls(t *testing.T) {
	simulate(t, 0, func(t *testing.T, w *world) {
		s := w.start('a', nil)
		other := w.start('a', func(c *Config) { c.Secrets, c.Join = [][32]byte{{2}}, []string{s.GossipAddr()} })
		time.Sleep(20 * time.Second)
		for range 10 {
			if got := s.Callers(); len(got) != 1 || got[0].Addr != other.ownAddress().Addr() {
				t.Fatalf("the callers are %v", got)
			}
			time.Sleep(callerMemory)
		}
		other.Close()
		time.Sleep(callerMemory + time.Second)
		if got := s.Callers(); got != nil {
			t.Errorf("after it has stopped, the callers are %v", got)
		}
	})
}

func TestAScannerIsNoCaller(t *testing.T) {
	waits := func(conn net.Conn) { io.Copy(io.Discard, conn) }
	for name, scan := range map[string]func(net.Conn){
		"silence":             waits,
		"text":                func(c net.Conn) { c.Write(bytes.Repeat([]byte("GET / HTTP/1.1\r\n"), 30)); waits(c) },
		"TLS":                 func(c net.Conn) { tls.Client(c, &tls.Config{ServerName: "example.org"}).Handshake() },
		"a little noise":      func(c net.Conn) { c.Write(random(200)); waits(c) },
		"noise, and hangs up": func(c net.Conn) { c.Write(random(1000)) },
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 0, func(t *testing.T, w *world) {
				s, scanner := w.start('a', nil), w.start('a', nil)
				for range 10 {
					conn, err := scanner.transport.network.dial(t.Context(), s.GossipAddr())
					if err != nil {
						t.Fatal(err)
					}
					scan(conn)
					conn.Close()
					time.Sleep(2 * time.Second)
				}
				if got := s.Callers(); got != nil {
					t.Errorf("the callers are %v", got)
				}
			})
		})
	}
}
