package mastodon

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"strings"

	"github.com/coder/websocket"

	"grapevine/node/front/gateway"
	"grapevine/services/feeds/live"
	"grapevine/services/social"
)

// socketProtocol returns the first subprotocol that a request offers. Apps put their token there.
func socketProtocol(r *http.Request) string {
	first, _, _ := strings.Cut(r.Header.Get("Sec-WebSocket-Protocol"), ",")
	return strings.TrimSpace(first)
}

// serveSocket serves the connection as a WebSocket. It calls start once events can be sent.
func (c *connection) serveSocket(start func()) error {
	// Pages of any origin may connect: a token authorizes the request, never a cookie. A browser
	// closes the socket unless the reply repeats its subprotocol.
	conn, err := websocket.Accept(c.Exchange, c.Request, &websocket.AcceptOptions{InsecureSkipVerify: true, Subprotocols: []string{socketProtocol(c.Request)}})
	if err != nil {
		return err // Accept has replied
	}
	out := socket{conn}
	c.out = out
	start()
	c.workers.Go(func() { c.end(c.readCommands(out)) })
	// An error from closing means that the client is gone.
	switch err := c.watch(); {
	case errors.Is(err, gateway.ErrLoggedOut), errors.Is(err, social.ErrMembersOnly):
		_ = conn.Close(websocket.StatusPolicyViolation, err.Error())
	case errors.Is(err, errGap), errors.Is(err, gateway.ErrUnchecked):
		_ = conn.Close(websocket.StatusTryAgainLater, err.Error())
	case errors.Is(err, live.ErrDraining):
		_ = conn.Close(websocket.StatusGoingAway, "the node is stopping; connect again")
	default:
		_ = conn.CloseNow()
	}
	return nil
}

// command is a message from a client.
type command struct {
	Type string `json:"type"`
	topic
}

// readCommands subscribes and unsubscribes until the socket closes. Other messages, such as the
// keep-alives of some apps, are ignored. The library limits a message to 32 KiB.
func (c *connection) readCommands(out socket) error {
	for {
		_, message, err := out.conn.Read(c.open)
		if err != nil {
			return err
		}
		var cmd command
		if json.Unmarshal(message, &cmd) != nil {
			continue
		}
		switch cmd.Type {
		case "unsubscribe":
			c.unsubscribe(cmd.topic)
		case "subscribe":
			s, err := c.subscribe(c.open, cmd.topic)
			if s != nil {
				c.workers.Go(s.run)
			} else if err != nil {
				refusal := c.Classify(err)
				if err := out.write(c.open, object{"error": refusal.Detail, "status": refusal.Status}); err != nil {
					return err
				}
			}
		}
	}
}

// socket is the sink for a WebSocket.
type socket struct{ conn *websocket.Conn }

func (s socket) send(ctx context.Context, e event) error { return s.write(ctx, e) }

func (s socket) write(ctx context.Context, message any) error {
	frame, err := social.JSON(message)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, gateway.StallTimeout)
	defer cancel()
	return s.conn.Write(ctx, websocket.MessageText, frame)
}

// keepAlive sends a ping and waits for the pong, to detect a dead client.
func (s socket) keepAlive(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, gateway.StallTimeout)
	defer cancel()
	return s.conn.Ping(ctx)
}
