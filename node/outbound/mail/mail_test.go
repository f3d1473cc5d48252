package mail_test

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"mime"
	"mime/quotedprintable"
	"net"
	netmail "net/mail"
	"net/textproto"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/node/outbound/mail"
	"grapevine/services/platform/secrets"
	"grapevine/services/social"
)

// fixture is a service with its job queue and its SMTP server.
type fixture struct {
	mail.Worker
	jobs []social.NewJob

	replies  map[string]string // overrides the replies, by command; "" hangs up
	commands []string
	messages []string
}

func (w *fixture) Order(_ context.Context, _ social.Identity, job social.NewJob, _ []string) (social.Job, error) {
	if job.Once == "" || !slices.ContainsFunc(w.jobs, func(j social.NewJob) bool { return j.Once == job.Once }) {
		w.jobs = append(w.jobs, job)
	}
	return social.Job{}, nil
}

// serve answers one connection.
func (w *fixture) serve(conn net.Conn) {
	defer conn.Close()
	c := textproto.NewConn(conn)
	usual := map[string]string{"": "220 here", "EHLO": "250-hello\r\n250 AUTH NTLM CRAM-MD5 PLAIN", "AUTH": "235 welcome", "DATA": "354 go on", "QUIT": "221 bye"}
	for verb := ""; ; {
		reply, special := w.replies[verb]
		if !special {
			reply = cmp.Or(usual[verb], "250 fine")
		}
		if reply == "" || c.PrintfLine("%s", reply) != nil {
			return
		}
		if verb == "DATA" {
			b, _ := c.ReadDotBytes()
			w.messages, verb = append(w.messages, string(b)), "."
			continue
		}
		line, err := c.ReadLine()
		if err != nil {
			return
		}
		w.commands = append(w.commands, line)
		verb, _, _ = strings.Cut(line, " ")
	}
}

func (w *fixture) open(cfg mail.Config) (err error) {
	cfg.Server, cfg.From = cmp.Or(cfg.Server, "smtp://localhost"), cmp.Or(cfg.From, "Town <hello@example.org>")
	cfg.Secrets, cfg.Jobs, cfg.Now, cfg.Log = secrets.NewKeyring(secrets.Secret{1}), w, time.Now, slog.New(slog.DiscardHandler)
	w.Resets = func(_ context.Context, _, address string) ([]social.MailMessage, error) {
		return []social.MailMessage{{Template: social.MailReset, To: address, Username: "ada"}, {Template: social.MailReset, To: address, Username: "bob"}}, nil
	}
	cfg.Dial = func(context.Context, string, string) (net.Conn, error) {
		near, far := net.Pipe()
		go w.serve(far)
		return near, nil
	}
	w.Service, err = mail.New(cfg)
	return err
}

// withFixture runs a test in virtual time, with one message in the queue.
func withFixture(t *testing.T, cfg mail.Config, test func(t *testing.T, w *fixture)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := new(fixture)
		if err := w.open(cfg); err != nil {
			t.Fatal(err)
		}
		if err := w.Send(t.Context(), reset); err != nil {
			t.Fatal(err)
		}
		test(t, w)
		time.Sleep(time.Minute) // let abandoned connections time out
	})
}

var reset = social.MailMessage{Template: social.MailReset, To: "ada@example.org", Username: "ada", Code: "SECRETCODE", Path: "/#/reset/SECRETCODE"}

// work runs the i-th job, and returns how the queue would treat the outcome.
func (w *fixture) work(i int) string {
	_, err := w.Work(context.Background(), social.Identity{}, social.LeasedJob{Payload: w.jobs[i].Payload, Attempt: 1})
	synctest.Wait()
	switch {
	case err == nil:
		return "done"
	case social.KindOf(err) == social.Invalid:
		return "dead"
	}
	return "retry"
}

func fileWith(t *testing.T, name, content string) string {
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestMessageUsesOperatorTemplateAndIsQueuedEncrypted(t *testing.T) {
	t.Parallel()
	templates := filepath.Dir(fileWith(t, "reset.txt", "\ufeffFür {{.Username}}\r\n\r\nÖffne {{.URL}}\r\n"))
	withFixture(t, mail.Config{PublicURL: "https://example.org/", Templates: templates}, func(t *testing.T, w *fixture) {
		var stored []byte
		if err := json.Unmarshal(w.jobs[0].Payload, &stored); err != nil || bytes.Contains(stored, []byte(reset.Code)) || bytes.Contains(stored, []byte(reset.To)) {
			t.Errorf("the queue has %q: %v", stored, err)
		}
		w.work(0)
		m, err := netmail.ReadMessage(strings.NewReader(w.messages[0]))
		if err != nil {
			t.Fatal(err)
		}
		subject, _ := new(mime.WordDecoder).DecodeHeader(m.Header.Get("Subject"))
		body, _ := io.ReadAll(quotedprintable.NewReader(m.Body))
		if subject != "Für ada" || m.Header.Get("To") != "<ada@example.org>" || string(body) != "Öffne https://example.org/#/reset/SECRETCODE\n" {
			t.Errorf("the server got %v and %q", m.Header, body)
		}
		time.Sleep(25 * time.Hour)
		if got := w.work(0); got != "dead" || len(w.messages) != 1 {
			t.Errorf("from an old backup it is %s, and was sent %d times", got, len(w.messages))
		}
	})
}

func TestOnlyTemporaryFailuresAreRetried(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ command, reply, want string }{
		{"", "421 busy", "retry"},
		{"RCPT", "450 greylisted", "retry"},
		{".", "", "retry"},
		{"RCPT", "550 no such mailbox", "dead"},
		{".", "554 spam", "dead"},
		{"RSET", "", "done"},
		{"RSET", "502 not implemented", "done"},
		{"QUIT", "", "done"},
	} {
		withFixture(t, mail.Config{}, func(t *testing.T, w *fixture) {
			w.replies = map[string]string{c.command: c.reply}
			if got := w.work(0); got != c.want {
				t.Errorf("after %q to %q: %s, want %s", c.reply, c.command, got, c.want)
			}
		})
	}
}

func TestEHLOHasDomainAndAuthPrefersPlain(t *testing.T) {
	t.Parallel()
	for public, domain := range map[string]string{
		"https://social.example.org:8443": "social.example.org", "https://bücher.example": "xn--bcher-kva.example",
		"": "example.org", "http://localhost:7400": "example.org", "http://192.0.2.1": "example.org",
	} {
		cfg := mail.Config{Server: "smtps://ada@localhost", PasswordFile: fileWith(t, "password", "secret\n"), PublicURL: public}
		withFixture(t, cfg, func(t *testing.T, w *fixture) {
			if got := w.work(0); got != "done" || w.commands[0] != "EHLO "+domain || !strings.HasPrefix(w.commands[1], "AUTH PLAIN ") {
				t.Errorf("with %q: %s after %q", public, got, w.commands)
			}
		})
	}
}

func TestDomainsAreSentInPunycodeAndSMTPUTF8OnlyForALocalPart(t *testing.T) {
	t.Parallel()
	const plain, international = "250 hello", "250-hello\r\n250 SMTPUTF8"
	for _, c := range []struct{ relay, from, to, mail, rcpt string }{
		{international, "Bücher <a@example.org>", "bob@example.org", "<a@example.org>", "<bob@example.org>"},
		{international, "a@example.org", "bob@müller.example", "<a@example.org>", "<bob@xn--mller-kva.example>"},
		{plain, "a@Bücher.example", "bob@straße.example", "<a@xn--bcher-kva.example>", "<bob@xn--strae-oqa.example>"},
		{international, "a@example.org", "jörg@müller.example", "<a@example.org> SMTPUTF8", "<jörg@xn--mller-kva.example>"},
		{international, "grüße@example.org", "bob@example.org", "<grüße@example.org> SMTPUTF8", "<bob@example.org>"},
		{relay: plain, to: "jörg@example.org"}, // it cannot be sent
	} {
		withFixture(t, mail.Config{From: c.from}, func(t *testing.T, w *fixture) {
			w.replies = map[string]string{"EHLO": c.relay}
			if err := w.Send(t.Context(), social.MailMessage{Template: social.MailReset, To: c.to}); err != nil {
				t.Fatal(err)
			}
			outcome, said := w.work(1), strings.Join(w.commands, "\n")
			switch {
			case c.mail == "":
				if outcome != "dead" || strings.Contains(said, "MAIL") {
					t.Errorf("to %s: %s after %q", c.to, outcome, said)
				}
			case outcome != "done" || !strings.Contains(said, "MAIL FROM:"+c.mail+"\nRCPT TO:"+c.rcpt+"\n"):
				t.Errorf("to %s: %s after %q", c.to, outcome, said)
			case !strings.HasSuffix(c.mail, "SMTPUTF8") && strings.ContainsFunc(w.messages[0], func(r rune) bool { return r > 127 }):
				t.Errorf("without SMTPUTF8, the message is not ASCII:\n%s", w.messages[0])
			}
		})
	}
}

func TestEachMessageOfAResetIsOneJob(t *testing.T) {
	t.Parallel()
	withFixture(t, mail.Config{}, func(t *testing.T, w *fixture) {
		if err := w.SendReset(t.Context(), "", "family@example.org"); err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprintln(w.work(1), w.work(1), len(w.jobs), w.work(2), w.work(3), len(w.messages)); got != "done done 4 done done 2\n" {
			t.Error(got)
		}
	})
}

func TestInvalidConfigIsRejectedAtStartup(t *testing.T) {
	t.Parallel()
	missing := filepath.Join(t.TempDir(), "missing")
	for says, cfg := range map[string]mail.Config{
		"reset.txt":            {Templates: filepath.Dir(fileWith(t, "reset.txt", "{{.Pasword}}"))},
		"--mail-templates":     {Templates: missing},
		"--smtp-password-file": {Server: "smtp://ada@127.0.0.1", PasswordFile: missing},
	} {
		if err := new(fixture).open(cfg); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("got %v, want an error that names %s", err, says)
		}
	}
}

func TestMessagesAreTranslatedAndEncoded(t *testing.T) {
	t.Parallel()
	own := filepath.Dir(fileWith(t, "confirm.txt", "Hello {{.Username}}\n\nOur own words"))
	for _, c := range []struct {
		m             social.MailMessage
		subject, text string
	}{
		{social.MailMessage{Template: social.MailReset, Languages: "ko"}, "Reset the password for @ada", "by opening this link:\n\n    https://example.org/x\n"},
		{social.MailMessage{Template: social.MailReset, Languages: "ko,ja-JP"}, "@ada のパスワードの再設定", "ください：\n\n    https://example.org/x\n"},
		{social.MailMessage{Template: social.MailReset, Languages: "ar"}, "إعادة تعيين كلمة المرور للحساب \u2068@ada\u2069", "الرابط:\n\n    https://example.org/x\n"},
		{social.MailMessage{Template: social.MailModerated, Languages: "fr", Action: social.ActWarn, Reason: "{name} 100%"}, "Avis de modération pour @ada", "modération.\n\n{name} 100%\n"},
		{social.MailMessage{Template: social.MailConfirm, Languages: "de"}, "Hello ada", "Our own words"},
	} {
		withFixture(t, mail.Config{PublicURL: "https://example.org", Templates: own}, func(t *testing.T, w *fixture) {
			c.m.To, c.m.Username, c.m.Path = "ada@example.org", "ada", "/x"
			if err := w.Send(t.Context(), c.m); err != nil || w.work(1) != "done" {
				t.Fatalf("%+v was not sent: %v", c.m, err)
			}
			m, err := netmail.ReadMessage(strings.NewReader(w.messages[0]))
			if err != nil || strings.ContainsFunc(w.messages[0], func(r rune) bool { return r > 127 }) {
				t.Fatalf("the message is not ASCII: %v\n%s", err, w.messages[0])
			}
			subject, _ := new(mime.WordDecoder).DecodeHeader(m.Header.Get("Subject"))
			body, _ := io.ReadAll(quotedprintable.NewReader(m.Body))
			if subject != c.subject || !strings.Contains(string(body), c.text) {
				t.Errorf("in %s: got %q and %q", c.m.Languages, subject, body)
			}
		})
	}
}

func TestATestEmailIsSentAtOnceOrFailsWithTheServersAnswer(t *testing.T) {
	t.Parallel()
	withFixture(t, mail.Config{}, func(t *testing.T, w *fixture) {
		if err := w.SendTest(t.Context(), "bob@example.org"); err != nil || len(w.messages) != 1 {
			t.Errorf("sent %q: %v", w.messages, err)
		}
		w.replies = map[string]string{".": "554 spam"}
		for to, says := range map[string]string{"bob@example.org": "554", "bob": "must be an address"} {
			if err := w.SendTest(t.Context(), to); err == nil || !strings.Contains(err.Error(), says) {
				t.Errorf("to %s: %v, want %q", to, err, says)
			}
		}
	})
}

func TestTheErrorOfAnAttemptNamesNoAddress(t *testing.T) {
	t.Parallel()
	withFixture(t, mail.Config{}, func(t *testing.T, w *fixture) {
		w.replies = map[string]string{"RCPT": "450 4.2.1 <ada@example.org> is busy"}
		_, err := w.Work(t.Context(), social.Identity{}, social.LeasedJob{Payload: w.jobs[0].Payload, Attempt: 1})
		if text := fmt.Sprint(err); !strings.Contains(text, "is busy") || strings.Contains(text, "@") {
			t.Errorf("the job queue logs and stores %q", text)
		}
	})
}
