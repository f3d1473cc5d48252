package node_test

import (
	"context"
	"errors"
	"net"
	"net/textproto"
	"regexp"
	"sync/atomic"
	"testing"
	"time"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
)

// acceptOne acts as an SMTP server that hangs up as soon as it has accepted a message.
func acceptOne(conn net.Conn, inbox chan<- []byte) {
	defer conn.Close()
	c := textproto.NewConn(conn)
	for reply := "220 here"; c.PrintfLine("%s", reply) == nil; reply = "250 fine" {
		if line, _ := c.ReadLine(); line == "DATA" {
			_ = c.PrintfLine("354 go on")
			message, _ := c.ReadDotBytes()
			inbox <- message
			_ = c.PrintfLine("250 queued")
			return
		}
	}
}

func TestMailSurvivesNodeFailuresAndArrivesOnce(t *testing.T) {
	withCommunity(t, 5, func(w *community) {
		var serverUp atomic.Bool
		ctx, inbox := w.t.Context(), make(chan []byte, 100)
		w.configure = func(cfg *config.Config, deps *node.Deps) {
			cfg.SMTP, cfg.MailFrom = "smtp://localhost", "hello@example.org"
			deps.DialMail = func(context.Context, string, string) (net.Conn, error) {
				if !serverUp.Load() {
					return nil, errors.New("connection refused")
				}
				near, far := net.Pipe()
				go acceptOne(far, inbox)
				return near, nil
			}
		}
		restart := func() {
			for i := range w.nodes {
				w.crash(i)
				w.start(i)
				w.converge()
			}
		}
		code := func() string {
			time.Sleep(5 * time.Minute)
			if len(inbox) != 1 {
				w.t.Fatalf("%d messages arrived, want 1", len(inbox))
			}
			return string(regexp.MustCompile(`[A-Z2-7]{56}`).Find(<-inbox))
		}
		restart()
		w.succeeds(w.as("ada", 3).SetEmail(ctx, "ada@example.org", testPassword))
		w.equal("[]", mustValue(w.as("ada", 3).Queues(ctx)).Items)
		restart()
		serverUp.Store(true)
		w.succeeds(w.as(visitor, 1).ConfirmEmail(ctx, code()))
		w.succeeds(w.as(visitor, 4).AskForReset(ctx, client.LostPassword{Email: "ada@example.org"}))
		w.succeeds(w.as(visitor, 2).ResetPassword(ctx, code(), "another password"))
	})
}
