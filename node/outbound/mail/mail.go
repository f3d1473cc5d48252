// Package mail sends a node's e-mail through an SMTP server or, without one, writes it to the log.
//
// Letters wait in memory: they have codes that open accounts, which are not to lie in backups, and
// whoever gets none asks again.
package mail

import (
	"context"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"text/template"
	"time"

	gomail "github.com/wneessen/go-mail"

	"grapevine/services/platform/text"
	"grapevine/services/social"
)

//go:embed templates
var templates embed.FS

const (
	maxWaiting  = 1024
	senders     = 4
	attempts    = 4
	firstPause  = 2 * time.Second // it grows fourfold
	attemptTime = 20 * time.Second
)

// Config says how mail is sent. Only Log is required.
type Config struct {
	// Server is smtp://USER@HOST:PORT, which needs STARTTLS unless it is local and has no USER, or
	// smtps://USER@HOST:PORT for TLS from the start.
	Server       string
	PasswordFile string
	From         string
	Templates    string // a directory whose files replace those built in
	PublicURL    string // where people open the console; without it, letters have codes and no links
	Log          *slog.Logger
}

// Office sends letters. It is safe for concurrent use.
type Office struct {
	cfg       Config
	client    *gomail.Client // nil without a server
	templates map[string]*template.Template
	waiting   chan func(context.Context) ([]social.Letter, error)
}

// New returns an Office, which sends nothing before Run. It fails if a file or a template is unfit.
func New(cfg Config) (o *Office, err error) {
	o = &Office{cfg: cfg, templates: map[string]*template.Template{}, waiting: make(chan func(context.Context) ([]social.Letter, error), maxWaiting)}
	for _, name := range []string{social.LetterConfirm, social.LetterReset, social.LetterModerated} {
		if err := o.load(name); err != nil {
			return nil, fmt.Errorf("the template %s.txt: %w; mend it, or leave out --mail-templates", name, err)
		}
	}
	if cfg.Server != "" {
		if o.client, err = connect(cfg); err != nil {
			return nil, fmt.Errorf("%w; mend --smtp or --smtp-password-file", err)
		}
	}
	return o, nil
}

func (o *Office) load(name string) error {
	source, err := templates.ReadFile("templates/" + name + ".txt")
	if dir := o.cfg.Templates; dir != "" {
		if own, unread := os.ReadFile(filepath.Join(dir, name+".txt")); errors.Is(unread, fs.ErrNotExist) {
			_, err = os.Stat(dir)
		} else {
			source, err = text.SavedBytes(own), unread
		}
	}
	if err == nil {
		o.templates[name], err = template.New(name).Parse(text.Lines(string(source)))
	}
	if err == nil {
		_, _, err = o.render(social.Letter{Template: name})
	}
	return err
}

func connect(cfg Config) (*gomail.Client, error) {
	u, err := url.Parse(cfg.Server)
	if err != nil {
		return nil, err
	}
	port, security := gomail.DefaultPortTLS, gomail.WithTLSPolicy(gomail.TLSMandatory)
	switch {
	case u.Scheme == "smtps":
		port, security = gomail.DefaultPortSSL, gomail.WithSSL()
	case u.User == nil && (u.Hostname() == "localhost" || net.ParseIP(u.Hostname()).IsLoopback()):
		port, security = gomail.DefaultPort, gomail.WithTLSPolicy(gomail.NoTLS)
	}
	if n, err := strconv.Atoi(u.Port()); err == nil {
		port = n
	}
	options := []gomail.Option{security, gomail.WithPort(port), gomail.WithTimeout(attemptTime)}
	if u.User != nil {
		password, err := os.ReadFile(cfg.PasswordFile)
		if err != nil {
			return nil, err
		}
		options = append(options, gomail.WithSMTPAuth(gomail.SMTPAuthAutoDiscover),
			gomail.WithUsername(u.User.Username()), gomail.WithPassword(strings.TrimSpace(string(text.SavedBytes(password)))))
	}
	return gomail.NewClient(u.Hostname(), options...)
}

// render fills in the template of a letter, whose first line is the subject.
func (o *Office) render(l social.Letter) (subject, body string, err error) {
	data := struct {
		social.Letter
		URL string
	}{Letter: l}
	if o.cfg.PublicURL != "" {
		data.URL = strings.TrimSuffix(o.cfg.PublicURL, "/") + l.Path
	}
	var b strings.Builder
	err = o.templates[l.Template].Execute(&b, data)
	subject, body, _ = strings.Cut(b.String(), "\n")
	return subject, strings.TrimSpace(body) + "\n", err
}

// Send has the letters sent that write returns when it is called later, or fails with Overloaded.
func (o *Office) Send(write func(context.Context) ([]social.Letter, error)) error {
	select {
	case o.waiting <- write:
		return nil
	default:
		return social.Errorf(social.Overloaded, "too much mail waits to be sent; try again later")
	}
}

// Run sends until ctx ends.
func (o *Office) Run(ctx context.Context) {
	var running sync.WaitGroup
	defer running.Wait()
	for range senders {
		running.Go(func() {
			for {
				select {
				case <-ctx.Done():
					return
				case write := <-o.waiting:
					var letters []social.Letter
					o.try(ctx, func(ctx context.Context) (err error) {
						letters, err = write(ctx)
						return err
					})
					for _, l := range letters {
						o.try(ctx, func(ctx context.Context) error { return o.deliver(ctx, l) })
					}
				}
			}
		})
	}
}

// try calls do until it succeeds, the server refuses for good, or the attempts are used up.
func (o *Office) try(ctx context.Context, do func(context.Context) error) {
	for n, pause := 1, firstPause; ctx.Err() == nil; n, pause = n+1, 4*pause {
		attempt, cancel := context.WithTimeout(ctx, attemptTime)
		err := do(attempt)
		cancel()
		if err == nil {
			return
		}
		if refusal, ok := errors.AsType[*gomail.SendError](err); n == attempts || ok && refusal.ErrorCode() >= 500 {
			o.cfg.Log.Error("an e-mail was not sent", "attempts", n, "error", err)
			return
		}
		o.cfg.Log.Warn("an e-mail is sent later", "in", pause, "error", err)
		select {
		case <-time.After(pause):
		case <-ctx.Done():
		}
	}
}

func (o *Office) deliver(ctx context.Context, l social.Letter) error {
	subject, body, err := o.render(l)
	if err != nil {
		return err
	}
	if o.client == nil {
		o.cfg.Log.Warn("an e-mail is logged, since --smtp is not set", "to", l.To, "subject", subject, "code", l.Code, "text", body)
		return nil
	}
	m := gomail.NewMsg(gomail.WithNoDefaultUserAgent())
	if err := errors.Join(m.From(o.cfg.From), m.To(l.To)); err != nil {
		return err
	}
	m.Subject(subject)
	m.SetGenHeader("Auto-Submitted", "auto-generated")
	m.SetBodyString(gomail.TypeTextPlain, body)
	return o.client.DialAndSendWithContext(ctx, m)
}
