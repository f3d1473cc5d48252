package accounts_test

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
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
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
	simcluster.WithCommunity(t, 5, func(w *simcluster.Simulation) {
		var serverUp atomic.Bool
		ctx, inbox := w.T.Context(), make(chan []byte, 100)
		w.Configure = func(cfg *config.Config, deps *node.Deps) {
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
			for i := range w.Nodes {
				w.Crash(i)
				w.Start(i)
				w.Converge()
			}
		}
		code := func() string {
			time.Sleep(5 * time.Minute)
			if len(inbox) != 1 {
				w.T.Fatalf("%d messages arrived, want 1", len(inbox))
			}
			return string(regexp.MustCompile(`[A-Z2-7]{56}`).Find(<-inbox))
		}
		restart()
		w.Succeeds(w.As("ada", 3).SetEmail(ctx, "ada@example.org", simcluster.Password))
		w.Equal("[]", testenv.Must(w.As("ada", 3).Queues(ctx)).Items)
		restart()
		serverUp.Store(true)
		w.Succeeds(w.As(simcluster.Visitor, 1).ConfirmEmail(ctx, code()))
		w.Succeeds(w.As(simcluster.Visitor, 4).AskForReset(ctx, client.LostPassword{Email: "ada@example.org"}))
		w.Succeeds(w.As(simcluster.Visitor, 2).ResetPassword(ctx, code(), "another password"))
	})
}
