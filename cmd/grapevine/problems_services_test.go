package main

import (
	"context"
	"crypto/ecdh"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/textproto"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/services/discovery/search/text"
	"grapevine/services/platform/delivery"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/tasks"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/testnet/signintest"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

// staysHealthy fails if status reports a problem within the time in which a task counts as failing.
func (s *simulatedSite) staysHealthy() {
	s.T.Helper()
	for range 12 {
		time.Sleep(10 * time.Second)
		s.says("status", "Healthy")
	}
}

// mailServer accepts all mail, but gives another reply to the commands that begin with some text.
type mailServer struct{ refusal atomic.Pointer[[2]string] }

// The steps of a session that are no commands.
const greeting, endOfData = "(greeting)", "(end of data)"

func (m *mailServer) refuse(command, reply string) { m.refusal.Store(&[2]string{command, reply}) }

func (m *mailServer) dial(context.Context, string, string) (net.Conn, error) {
	near, far := net.Pipe()
	go m.serve(textproto.NewConn(far))
	return near, nil
}

func (m *mailServer) serve(c *textproto.Conn) {
	defer c.Close()
	reply := func(command, usual string) bool {
		if r := m.refusal.Load(); r != nil && strings.HasPrefix(command, r[0]) {
			usual = r[1]
		}
		return c.PrintfLine("%s", usual) == nil && usual[0] < '4'
	}
	for ok := reply(greeting, "220 here"); ok; {
		switch line, err := c.ReadLine(); {
		case err != nil:
			return
		case line == "QUIT":
			reply(line, "221 bye")
			return
		case line != "DATA":
			reply(line, "250 fine")
		case reply(line, "354 go on"):
			_, _ = c.ReadDotBytes() // the next read fails too
			reply(endOfData, "250 queued")
		}
	}
}

// withMailServer runs a test on five nodes that send their mail through a server.
func withMailServer(t *testing.T, test func(*simulatedSite, *mailServer)) {
	onNodes(t, 5, func(s *simulatedSite) {
		server := new(mailServer)
		s.Configure = func(_ *config.Config, deps *node.Deps) { deps.DialMail = server.dial }
		s.restartAll()
		s.says("config set --smtp smtp://localhost --mail-from hello@example.org", "")
		s.Join("ada")
		test(s, server)
	})
}

func (s *simulatedSite) mailTo(addresses ...string) {
	for i, address := range addresses {
		s.Succeeds(s.As("ada", i%len(s.Nodes)).SetEmail(s.T.Context(), address, simcluster.Password))
	}
}

// findings returns the sum of a series of grapevine_findings over all nodes.
func (s *simulatedSite) findings(code string) (sum float64) {
	for i := range s.Nodes {
		sum += max(s.Metric(i, `grapevine_findings{code="`+code+`",severity="degraded"}`), 0)
	}
	return sum
}

func TestAMailServerThatRefusesEverythingIsReportedInEveryViewUntilItWorks(t *testing.T) {
	for _, step := range []string{greeting, "MAIL", "RCPT", "DATA", endOfData} {
		t.Run(step, func(t *testing.T) {
			withMailServer(t, func(s *simulatedSite, server *mailServer) {
				server.refuse(step, "554 5.7.1 <ada@example.net>: you are listed")
				s.mailTo("ada@example.net", "ada@example.net", "ada@example.com")
				time.Sleep(35 * time.Second)
				s.solveStatus("the mail server does not accept", func(s *simulatedSite, a advice) {
					for _, command := range []string{"status", "doctor", "tasks"} {
						if out, ok := s.try(command); ok || !strings.Contains(out, "you are listed") {
							s.T.Errorf("%s succeeds, or does not name the cause:\n%s", command, out)
						}
					}
					var admins client.AdminOverview
					s.Expect(http.StatusOK, 3, simcluster.TheOperator(), "GET", "/v1/moderation/overview", nil, &admins)
					s.Equal("degraded [mail_failing] 1", admins.Status, admins.Problems, s.findings("mail_failing"))
					public := s.Ask(2, simcluster.TheMonitor().Session.Token, "GET", "/v1/cluster/status").Body.String()
					if !strings.Contains(public, "mail_failing") || strings.Contains(public, "you are listed") {
						s.T.Errorf("a monitor sees %s", public)
					}
					server.refusal.Store(nil)
					if step == "DATA" || step == endOfData { // a probe sends no message, so it cannot tell
						a.run("config test-email", "ADDRESS", "ops@example.org")
					}
				})
				s.Equal("0", s.findings("mail_failing"))
			})
		})
	}
}

func TestAMailServerThatAcceptsOnlyItsOwnDomainIsReported(t *testing.T) {
	withMailServer(t, func(s *simulatedSite, server *mailServer) {
		server.refuse("RCPT TO:<ada", "554 5.7.1 Relay access denied")
		s.mailTo("ada@a.example", "ada@b.example", "ada@c.example")
		time.Sleep(35 * time.Second)
		s.Equal("1", s.findings("mail_failing"))
	})
}

func TestBadAddressesOfAMemberRaiseNoFinding(t *testing.T) {
	several := []string{"bad@a.example", "bad@b.example", "bad@c.example"}
	for _, c := range []struct {
		step, reply string
		addresses   []string
	}{
		{"RCPT TO:<bad", "550 5.1.1 no such user", several},
		{"RCPT TO:<bad", "450 domain not found", several},
		{"RCPT TO:<bad", "554 5.7.1 <bad@relay.example>: Recipient address rejected: Access denied", several},
		{endOfData, "552 5.2.2 the mailbox is full", several},
		{endOfData, "554 this user does not have an account", slices.Repeat(several[:1], 3)},
	} {
		t.Run(c.reply, func(t *testing.T) {
			withMailServer(t, func(s *simulatedSite, server *mailServer) {
				server.refuse(c.step, c.reply)
				s.mailTo(c.addresses...)
				s.staysHealthy()
			})
		})
	}
}

func TestStatusStillNamesACauseWhileANodeIsDown(t *testing.T) {
	withMailServer(t, func(s *simulatedSite, server *mailServer) {
		s.Crash(4)
		server.refuse(greeting, "554 you are listed")
		time.Sleep(time.Minute)
		s.mailTo("ada@example.net")
		time.Sleep(time.Minute)
		if out, _ := s.try("status"); !strings.Contains(out, "you are listed") || !strings.Contains(out, "can wait") {
			t.Errorf("status lacks the cause or the advice:\n%s", out)
		}
	})
}

func TestAProviderThatRefusesTheSecretIsReportedOnEveryNodeUntilThatIsCorrected(t *testing.T) {
	provider := signintest.StartMock(t)
	onNodes(t, 3, func(s *simulatedSite) {
		const public = "--public-url=http://localhost:7400"
		useSecret := func(secret string) {
			file := filepath.Join(s.dir, "client-secret")
			s.Succeeds(os.WriteFile(file, []byte(secret), 0o600))
			s.says("community sso set --issuer "+provider.Issuer+" --client-id grapevine --client-secret-file "+file, "")
			time.Sleep(2 * time.Second)
		}
		logIn := func(i int, token signintest.Claims) error {
			visitor := s.As(simcluster.Visitor, i)
			begun := testenv.Must(visitor.BeginSignOn(s.T.Context(), false))
			return simcluster.ErrorOf(visitor.FinishSignOn(s.T.Context(), provider.LogIn(begun, token, nil)))
		}
		s.restartAll(public)
		useSecret(signintest.MockSecret)
		for range 5 {
			s.Refused(http.StatusServiceUnavailable, "not working")(logIn(0, signintest.Claims{"sub": "eve", "nonce": "old"}))
		}
		s.staysHealthy()

		useSecret("wrong")
		for i := range s.Nodes {
			s.Refused(http.StatusServiceUnavailable, "not working")(logIn(i, signintest.Claims{"sub": "ada"}))
		}
		time.Sleep(35 * time.Second)
		s.Equal("3", s.findings("provider_failing"))
		s.solveStatus("the provider of single sign-on is failing", func(_ *simulatedSite, a advice) {
			a.run("community sso show")
			useSecret(signintest.MockSecret)
		})

		s.restartAll()
		s.solveStatus("there is no --public-url", func(s *simulatedSite, a advice) {
			a.has("restart").run("config set", "DOMAIN", "social.example.org")
			s.restartAll()
		})
	})
}

// pushService takes push messages, unless it is down.
type pushService struct{ isDown atomic.Bool }

func (p *pushService) Send(context.Context, delivery.Request) (delivery.Reply, error) {
	if p.isDown.Load() {
		return delivery.Reply{}, errors.New("no route to host")
	}
	return delivery.Reply{Status: http.StatusCreated}, nil
}

// subscribeToPush signs a member up, with a device that gets its mentions.
func (s *simulatedSite) subscribeToPush(name string) *simcluster.Account {
	member, encode := s.SignUp(0, name), base64.RawURLEncoding.EncodeToString
	key := testenv.Must(ecdh.P256().GenerateKey(rand.Reader)).PublicKey().Bytes()
	s.Expect(http.StatusOK, 0, member, "POST", "/api/v1/push/subscription", map[string]any{
		"data": map[string]any{"alerts": map[string]bool{"mention": true}},
		"subscription": map[string]any{
			"endpoint": "https://push.example.org/" + name,
			"keys":     map[string]string{"p256dh": encode(key), "auth": encode(make([]byte, 16))},
		},
	}, nil)
	return member
}

// upload has a member upload a file, whatever comes of it.
func (s *simulatedSite) upload(want int, file string) {
	s.Transfer(want, 0, s.SignUp(0, "ada"), "POST", "/v1/media", testenv.Must(os.ReadFile(file)))
}

func restartAsAdvised(s *simulatedSite, a advice) {
	a.has("restart")
	s.restartAll()
}

// unwritableIndex is a search index that can be made to refuse all changes.
type unwritableIndex struct {
	text.Memory
	isFull atomic.Bool
}

func (x *unwritableIndex) Apply(b text.Batch) error {
	if x.isFull.Load() {
		return errors.New("no inodes are left")
	}
	return x.Memory.Apply(b)
}

func serviceProblems() []problem {
	index := new(unwritableIndex)
	var unknown schema.Timer
	pushes := new(pushService)
	return []problem{
		{"the task fire_timers keeps failing", 5, func(s *simulatedSite) {
			unknown = schema.Timer{At: time.Now(), Kind: "odd", Subject: social.NewID(7, time.Now())}
			s.Succeeds(s.Nodes[0].Store().Write(s.T.Context(), store.Write{Mutations: []store.Mutation{unknown.Put()}}))
		}, func(s *simulatedSite, a advice) {
			a.has("`grapevine tasks")
			if out, ok := s.try("tasks"); ok || !strings.Contains(out, `unknown kind "odd"`) {
				s.T.Errorf("tasks succeeds, or does not name the cause:\n%s", out)
			}
			removal := store.Mutation{Key: unknown.Key(), Op: store.Remove}
			s.Succeeds(s.Nodes[0].Store().Write(s.T.Context(), store.Write{Mutations: []store.Mutation{removal}}))
		}},
		{"the task watch_search_index keeps failing", 1, func(s *simulatedSite) {
			s.restartWith(0, func(_ *config.Config, deps *node.Deps) { deps.Index = index })
			ada := s.SignUp(0, "ada")
			index.isFull.Store(true)
			s.Post(0, ada, "hello")
		}, func(s *simulatedSite, a advice) {
			a.has("`grapevine tasks")
			if out, _ := s.try("tasks"); !strings.Contains(out, "no inodes are left") {
				s.T.Errorf("tasks does not name the cause:\n%s", out)
			}
			index.isFull.Store(false)
		}},
		{"is overdue", 1, func(s *simulatedSite) {
			s.Nodes[0].Tasks().Start(tasks.Task{
				Name: "stuck", Scope: tasks.Node, Period: time.Hour, Takes: time.Minute,
				Run: tasks.Plain(func(ctx context.Context) error { <-ctx.Done(); return ctx.Err() }),
			})
		}, restartAsAdvised},
		{"push messages to several members", 1, func(s *simulatedSite) {
			pushes.isDown.Store(true)
			s.restartWith(0, func(_ *config.Config, deps *node.Deps) { deps.Webhooks = pushes })
			ada, bob := s.subscribeToPush("ada"), s.subscribeToPush("bob")
			for i := range 5 {
				s.Post(0, ada, fmt.Sprint("@bob ", i))
			}
			s.staysHealthy()
			s.Post(0, bob, "@ada")
		}, func(_ *simulatedSite, a advice) {
			a.has("retried")
			pushes.isDown.Store(false)
		}},
		{"the converter for HEIC", 1, func(s *simulatedSite) {
			s.restartWith(0, func(cfg *config.Config, _ *node.Deps) { cfg.Converter = []string{filepath.Join(s.dir, "gone")} })
			s.upload(http.StatusInternalServerError, "testdata/pictures/striped.heic")
		}, restartAsAdvised},
		{"the converter for videos", 1, func(s *simulatedSite) {
			s.restartWith(0, func(cfg *config.Config, _ *node.Deps) { cfg.FFmpeg = filepath.Join(s.dir, "gone") })
			s.upload(http.StatusCreated, "../../services/content/media/recordings/testdata/film.mp4")
		}, restartAsAdvised},
		{"the backup target keeps failing", 1, func(s *simulatedSite) {
			dir, _, _ := s.backUpPicture()
			s.says("config set --backup-every 10m", "")
			time.Sleep(time.Minute + time.Second/2) // the task runs at full seconds, and would replace what is removed
			s.Succeeds(errors.Join(os.RemoveAll(dir), os.WriteFile(dir, nil, 0o600)))
			time.Sleep(10 * time.Minute)
		}, func(s *simulatedSite, a advice) {
			a.has("retried")
			s.Succeeds(os.Remove(filepath.Join(s.dir, "backups")))
		}},
		{"must confirm an email address", 3, func(s *simulatedSite) {
			s.says("config set --smtp smtp://localhost --mail-from hello@example.org", "")
			s.says("community set --require-email", "")
			s.says("status", "Healthy")
			s.says("config unset smtp", "")
		}, func(_ *simulatedSite, a advice) { a.run("community set") }},
	}
}

func TestANodeThatIsDownIsShownWithWhatItOwns(t *testing.T) {
	onNodes(t, 5, func(s *simulatedSite) {
		owned := s.says("status", `(?m)^node-c\s+ok\s+yes\s+active\s+-\s+([1-9]\d*)\s`)
		s.Crash(2)
		s.awaitOutput("status", "is down or cut off")
		out, _ := s.try("status")
		isItsRow := func(line string) bool {
			return strings.HasPrefix(strings.Join(strings.Fields(line), " "), "node-c no answer NO active - "+owned+" ? ? ? ")
		}
		if !slices.ContainsFunc(strings.Split(out, "\n"), isItsRow) {
			s.T.Errorf("node-c owns %s partitions, but status says:\n%s", owned, out)
		}
	})
}
