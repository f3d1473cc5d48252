package httpapi

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/coder/websocket"

	"grapevine/node/apitypes"
	"grapevine/node/front/gateway"
)

// socket writes events to a WebSocket. Messages from the client are ignored.
type socket struct {
	conn *websocket.Conn
	gone context.Context // done when the connection is closed
}

// wantsUpgrade reports whether a request asks for a WebSocket.
func wantsUpgrade(r *http.Request) bool {
	return strings.EqualFold(r.Header.Get("Upgrade"), "websocket")
}

// newSocket accepts a WebSocket.
func newSocket(x *exchange) (*socket, error) {
	if err := checkHandshake(x.r); err != nil {
		return nil, err
	}
	// Pages of any origin may connect: requests are authorized by a token that the page
	// holds, never by cookies.
	conn, err := websocket.Accept(x, x.r, &websocket.AcceptOptions{InsecureSkipVerify: true})
	if err != nil {
		return nil, fmt.Errorf("WebSocket: %w", err)
	}
	return &socket{conn: conn, gone: ignoreMessages(x.ClientContext(), conn)}, nil
}

// ignoreMessages reads and drops what the client sends, such as the heartbeats of many
// libraries, until the connection is closed. Then the returned context ends. The library
// answers pings only while somebody reads.
func ignoreMessages(ctx context.Context, conn *websocket.Conn) context.Context {
	ctx, cancel := context.WithCancel(ctx)
	go func() {
		defer cancel()
		for {
			_, message, err := conn.Reader(ctx)
			if err == nil {
				_, err = io.Copy(io.Discard, message)
			}
			if err != nil {
				return
			}
		}
	}()
	return ctx
}

// checkHandshake returns a precise error for an invalid handshake, for which the library
// has only text.
func checkHandshake(r *http.Request) error {
	key, err := base64.StdEncoding.DecodeString(r.Header.Get("Sec-WebSocket-Key"))
	connection := strings.ToLower(strings.Join(r.Header.Values("Connection"), ","))
	switch {
	case r.Method != http.MethodGet || !r.ProtoAtLeast(1, 1):
		return gateway.NewError(gateway.BadRequest, "Upgrade", "a WebSocket handshake must be an HTTP/1.1 GET request")
	case !strings.Contains(connection, "upgrade"):
		return gateway.NewError(gateway.BadRequest, "Connection", "must be Upgrade to open a WebSocket")
	case r.Header.Get("Sec-WebSocket-Version") != "13":
		return gateway.NewError(gateway.BadRequest, "Sec-WebSocket-Version", "must be 13")
	case err != nil || len(key) != 16:
		return gateway.NewError(gateway.BadRequest, "Sec-WebSocket-Key", "must be 16 bytes in base64")
	}
	return nil
}

func (s *socket) done() context.Context { return s.gone }

func (s *socket) write(events []apitypes.StreamEvent) error {
	for _, e := range events {
		frame, err := json.Marshal(e)
		if err != nil {
			return err
		}
		if err := s.text(frame); err != nil {
			return err
		}
	}
	return nil
}

func (s *socket) text(frame []byte) error {
	return s.withTimeout(func(ctx context.Context) error { return s.conn.Write(ctx, websocket.MessageText, frame) })
}

// keepAlive sends a ping and waits for the pong, to detect a dead client.
func (s *socket) keepAlive() error { return s.withTimeout(s.conn.Ping) }

func (s *socket) withTimeout(do func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(s.gone, gateway.StallTimeout)
	defer cancel()
	return do(ctx)
}

func (s *socket) close(reason string) {
	switch reason {
	case "":
		_ = s.conn.CloseNow() // the client is gone
	case "done":
		_ = s.conn.Close(websocket.StatusNormalClosure, reason)
	case "token":
		_ = s.conn.Close(websocket.StatusPolicyViolation, reason)
	default:
		_ = s.conn.Close(websocket.StatusGoingAway, reason)
	}
}
