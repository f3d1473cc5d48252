// Package restores tests what comes back from a backup, on simulated clusters of five nodes.
package restores

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"image"
	"image/png"
	"io"
	"net"
	"net/http"
	"net/textproto"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/services/platform/delivery"
	"grapevine/services/social"
	"grapevine/testnet/internal/nodetest"
)

const (
	nodes    = 5
	password = "a long password"
)

var (
	page   = social.PageRequest{Limit: 50}
	events = []string{"follow", "like", "repost", "reply", "mention", "friend_request", "friend_accept", social.PostEdited}
)

// world is a cluster, with the servers to which it sends webhooks and email.
type world struct {
	*nodetest.Cluster
	t   *testing.T
	ctx context.Context

	isCutOff     atomic.Bool // from those servers
	hooks, mails atomic.Int32
	members      int
}

// simulate runs a test in virtual time.
func simulate(t *testing.T, test func(*world)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		defer w.Close()
		test(w)
	})
}

func newWorld(t *testing.T) *world {
	w := &world{Cluster: nodetest.New(t, 1), t: t, ctx: t.Context()}
	w.Configure = func(cfg *config.Config, deps *node.Deps) {
		cfg.SMTP, cfg.MailFrom, deps.DialMail, deps.Webhooks = "smtp://localhost", "hello@example.org", w.dialMail, w
	}
	for i := range nodes {
		w.Start(i + 1)
	}
	w.settle()
	return w
}

// settle lets enough virtual time pass for fan-out and its review.
func (w *world) settle() { time.Sleep(15 * time.Second) }

var errCutOff = errors.New("connection refused")

// Send implements delivery.Poster.
func (w *world) Send(context.Context, delivery.Request) (delivery.Reply, error) {
	if w.isCutOff.Load() {
		return delivery.Reply{}, errCutOff
	}
	w.hooks.Add(1)
	return delivery.Reply{Status: http.StatusOK}, nil
}

func (w *world) dialMail(context.Context, string, string) (net.Conn, error) {
	if w.isCutOff.Load() {
		return nil, errCutOff
	}
	near, far := net.Pipe()
	go func() {
		defer far.Close()
		c := textproto.NewConn(far)
		for reply := "220 here"; c.PrintfLine("%s", reply) == nil; reply = "250 fine" {
			if line, _ := c.ReadLine(); line == "DATA" {
				c.PrintfLine("354 go on")
				c.ReadDotBytes()
				w.mails.Add(1)
				c.PrintfLine("250 queued")
				return
			}
		}
	}()
	return near, nil
}

func (w *world) at(node int, token string) *client.Client {
	return client.New(fmt.Sprint("http://node-", node), client.WithHTTPClient(&http.Client{Transport: w.Cluster}), client.WithToken(token))
}

func (w *world) operator(node int) *client.Client {
	return w.at(node, config.Secret{1}.OperatorToken()).With(client.WithSecrets(config.Secret{1}))
}

// member is a client of an account. Members take turns at the nodes.
type member struct {
	*client.Client
	id string
}

func (w *world) signUp(name string) member {
	w.members++
	node := w.members%nodes + 1
	made := must(w.at(node, "").SignUp(w.ctx, client.SignUp{Username: name, Password: password}))
	return member{w.at(node, made.Session.Token), must(w.at(node, made.Session.Token).Account(w.ctx, client.Me)).ID}
}

func (w *world) logIn(name string) member {
	c := w.at(2, must(w.at(2, "").LogIn(w.ctx, client.Login{Username: name, Password: password})).Token)
	return member{c, must(c.Account(w.ctx, client.Me)).ID}
}

func (w *world) post(m member, n client.NewPost) social.Post { return must(m.Post(w.ctx, n)) }

func (w *world) backUp() io.ReadSeeker {
	w.settle()
	f := must(os.Create(filepath.Join(w.t.TempDir(), "backup")))
	w.t.Cleanup(func() { f.Close() })
	must(w.operator(1).BackUp(w.ctx, f, client.BackupOptions{}, nil))
	return f
}

func (w *world) restore(backup io.ReadSeeker, name string) social.RestoredAccount {
	w.t.Helper()
	done, err := w.operator(3).RestoreAccount(w.ctx, backup, client.AccountChoice{Account: name})
	w.do(err)
	w.settle()
	return done
}

func (w *world) do(errs ...error) {
	w.t.Helper()
	if err := errors.Join(errs...); err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) equal(want string, got ...any) {
	w.t.Helper()
	if text := strings.TrimSpace(fmt.Sprintln(got...)); text != want {
		w.t.Errorf("got  %s\nwant %s", text, want)
	}
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func texts(p social.Page[social.Post], err error) (all []string) {
	for _, post := range must(p, err).Items {
		all = append(all, post.Text)
	}
	return all
}

func names(p social.Page[social.User], err error) (all []string) {
	for _, u := range must(p, err).Items {
		all = append(all, u.Username)
	}
	slices.Sort(all)
	return all
}

func picture(size int) io.Reader {
	var b bytes.Buffer
	png.Encode(&b, image.NewGray(image.Rect(0, 0, size, size)))
	return &b
}
