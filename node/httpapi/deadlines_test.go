package httpapi

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coder/websocket"

	"grapevine/node/front/gateway"
	"grapevine/services/social"
)

// pipes is a listener whose connections are in memory, so that a test can run in virtual
// time.
type pipes struct {
	dialed chan net.Conn
	closed chan struct{}
	once   sync.Once
}

func (p *pipes) Accept() (net.Conn, error) {
	select {
	case c := <-p.dialed:
		return c, nil
	case <-p.closed:
		return nil, net.ErrClosed
	}
}

func (p *pipes) Close() error {
	p.once.Do(func() { close(p.closed) })
	return nil
}

func (p *pipes) Addr() net.Addr { return &net.UnixAddr{Name: "pipe"} }

func (p *pipes) dial(context.Context, string, string) (net.Conn, error) {
	here, there := net.Pipe()
	p.dialed <- there
	return here, nil
}

// servePipes serves an API in memory, over HTTP/1.1 and unencrypted HTTP/2.
func servePipes(t *testing.T, h http.Handler) *pipes {
	p := &pipes{dialed: make(chan net.Conn), closed: make(chan struct{})}
	server := gateway.Server(h, h.(*api).Log)
	server.Protocols = new(http.Protocols)
	server.Protocols.SetHTTP1(true)
	server.Protocols.SetUnencryptedHTTP2(true)
	var serving sync.WaitGroup
	serving.Go(func() { _ = server.Serve(p) }) // ends with ErrServerClosed
	t.Cleanup(func() {
		server.Close()
		serving.Wait()
	})
	return p
}

func TestStalledClientGetsReplyAndIsDisconnected(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		request, header string
		status          int
		within          time.Duration
	}{
		{"POST /v1/posts", "", 408, 5 * time.Second},
		{"POST /v1/posts", "Grapevine-Session: none\r\n", 400, time.Second},
		{"POST /docs", "", 405, 5 * time.Second},
		{"POST /v1/nothing", "", 404, time.Second},
		{"POST /v1/users/@alice/import", "", 401, time.Second},
		{"POST /v1/users/@alice/import", "Authorization: Bearer " + aliceToken + "\r\n", 408, gateway.StallTimeout},
	} {
		t.Run(fmt.Sprint(c.request, " ", c.status), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				a, _ := newAPI(t, nil)
				conn, err := servePipes(t, a).dial(t.Context(), "", "")
				if err != nil {
					t.Fatal(err)
				}
				defer conn.Close()
				fmt.Fprintf(conn, "%s HTTP/1.1\r\nHost: x\r\n%sContent-Length: 100\r\n\r\n{", c.request, c.header)
				began, in := time.Now(), bufio.NewReader(conn)
				resp, err := http.ReadResponse(in, nil)
				if err != nil {
					t.Fatal(err)
				}
				if took := time.Since(began); resp.StatusCode != c.status || took > c.within {
					t.Errorf("status %d after %s, want %d within %s", resp.StatusCode, took, c.status, c.within)
				}
				if _, err := io.Copy(io.Discard, in); err != nil || time.Since(began) > c.within+2*time.Second {
					t.Errorf("the connection ended after %s: %v", time.Since(began), err)
				}
			})
		})
	}
}

// slowTakeout pauses between two parts of an archive for longer than a client may stall.
type slowTakeout struct{ fakeTakeout }

func (f slowTakeout) Import(ctx context.Context, r io.Reader, who social.Identity, ref, kind string) (social.Imported, error) {
	if _, err := io.ReadFull(r, make([]byte, 1)); err != nil {
		return social.Imported{}, err
	}
	time.Sleep(2 * gateway.StallTimeout)
	return f.fakeTakeout.Import(ctx, r, who, ref, kind)
}

func (f slowTakeout) Export(_ context.Context, w io.Writer, _ social.Identity, _ string) error {
	for range 3 {
		if _, err := io.WriteString(w, strings.Repeat("x", 10_000)); err != nil {
			return err
		}
		time.Sleep(2 * gateway.StallTimeout)
	}
	return nil
}

func TestDeadlineAppliesOnlyWhileWaitingForClient(t *testing.T) {
	t.Parallel()
	for _, http2 := range []bool{false, true} {
		for method, path := range map[string]string{"POST": "/v1/users/@alice/import", "GET": "/v1/users/@alice/export"} {
			t.Run(fmt.Sprint(path, " HTTP/2:", http2), func(t *testing.T) {
				t.Parallel()
				synctest.Test(t, func(t *testing.T) {
					a, w := newAPI(t, nil)
					a.Takeout = slowTakeout{fakeTakeout{w}}
					var protocols http.Protocols
					protocols.SetHTTP1(!http2)
					protocols.SetUnencryptedHTTP2(http2)
					transport := &http.Transport{DialContext: servePipes(t, a).dial, Protocols: &protocols}
					defer transport.CloseIdleConnections()
					r, err := http.NewRequestWithContext(t.Context(), method, "http://node"+path, strings.NewReader("{}"))
					if err != nil {
						t.Fatal(err)
					}
					r.Header.Set(asAlice[0], asAlice[1])
					resp, err := transport.RoundTrip(r)
					if err != nil {
						t.Fatal(err)
					}
					defer resp.Body.Close()
					if body, err := io.ReadAll(resp.Body); err != nil || resp.StatusCode != 200 {
						t.Errorf("status %d, %d bytes, %v", resp.StatusCode, len(body), err)
					}
				})
			})
		}
	}
}

func TestMessagesOfAWebSocketClientAreIgnored(t *testing.T) {
	t.Parallel()
	s := serveStreams(t, func(c *Config) { c.Live = openLive{} })
	conn, _, err := websocket.Dial(t.Context(), s.URL+"/v1/stream?channels=public", nil)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.CloseNow()
	for range 2 { // the opening event and a post: CloseRead closes the connection on an unread message
		if _, _, err := conn.Read(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	for _, kind := range []websocket.MessageType{websocket.MessageText, websocket.MessageBinary} {
		if err := conn.Write(t.Context(), kind, []byte("heartbeat")); err != nil {
			t.Fatal(err)
		}
	}
	reading := conn.CloseRead(t.Context())
	if err := conn.Ping(t.Context()); err != nil { // answered after the messages were read
		t.Errorf("the stream ended: %v, %v", err, context.Cause(reading))
	}
}

// openLive opens streams that stay open.
type openLive struct{}

func (openLive) Open(context.Context, social.Identity, []string, string, ...string) (Stream, error) {
	return &fakeStream{channels: []string{"public"}, ends: func(ctx context.Context) error {
		<-ctx.Done()
		return ctx.Err()
	}}, nil
}
