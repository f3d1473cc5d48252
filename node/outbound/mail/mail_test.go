package mail_test

import (
	"context"
	"io"
	"log/slog"
	"mime"
	"mime/quotedprintable"
	"net"
	netmail "net/mail"
	"net/textproto"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"grapevine/node/outbound/mail"
	"grapevine/services/social"
)

// receive answers one connection as an SMTP server, and returns the message that it was given.
func receive(t *testing.T, l net.Listener, greeting string) (message string) {
	conn, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	c := textproto.NewConn(conn)
	for reply := greeting; c.PrintfLine("%s", reply) == nil && reply < "400"; {
		line, err := c.ReadLine()
		switch reply = "250 fine"; {
		case err != nil:
			return message
		case line == "QUIT":
			reply = "221 bye"
		case line == "DATA":
			_ = c.PrintfLine("354 go on")
			b, _ := c.ReadDotBytes()
			message = string(b)
		}
	}
	return message
}

func withTemplate(t *testing.T, source string) string {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "reset.txt"), []byte(source), 0o600); err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestALetterOfTheOperatorsOwnReachesAServerThatWasBusy(t *testing.T) {
	t.Parallel()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	office, err := mail.New(mail.Config{
		Server: "smtp://" + l.Addr().String(), From: "Town <hello@example.org>", PublicURL: "https://example.org/", Log: slog.New(slog.DiscardHandler),
		Templates: withTemplate(t, "\ufeffFür {{.Username}}\r\n\r\nÖffne {{.URL}}\r\n"),
	})
	if err != nil {
		t.Fatal(err)
	}
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() { office.Run(t.Context()) })
	if err := office.Send(func(context.Context) ([]social.Letter, error) {
		return []social.Letter{{Template: social.LetterReset, To: "ada@example.org", Username: "ada", Path: "/#/reset/CODE"}}, nil
	}); err != nil {
		t.Fatal(err)
	}
	receive(t, l, "421 busy")
	m, err := netmail.ReadMessage(strings.NewReader(receive(t, l, "220 here")))
	if err != nil {
		t.Fatal(err)
	}
	subject, _ := new(mime.WordDecoder).DecodeHeader(m.Header.Get("Subject"))
	body, _ := io.ReadAll(quotedprintable.NewReader(m.Body))
	if subject != "Für ada" || m.Header.Get("To") != "<ada@example.org>" || string(body) != "Öffne https://example.org/#/reset/CODE\n" {
		t.Errorf("the server got %v and %q", m.Header, body)
	}
}

func TestWhatIsUnfitIsRefusedAtTheStart(t *testing.T) {
	t.Parallel()
	missing := filepath.Join(t.TempDir(), "missing")
	for says, cfg := range map[string]mail.Config{
		"reset.txt":            {Templates: withTemplate(t, "{{.Pasword}}")},
		"--mail-templates":     {Templates: missing},
		"--smtp-password-file": {Server: "smtp://ada@127.0.0.1", PasswordFile: missing},
	} {
		if _, err := mail.New(cfg); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("got %v, want an error that names %s", err, says)
		}
	}
}
