package mail

import (
	"context"
	"errors"
	"net"
	netmail "net/mail"
	"net/netip"
	"net/url"
	"os"
	"strconv"
	"strings"
	"time"

	gomail "github.com/wneessen/go-mail"
	"golang.org/x/net/idna"

	"grapevine/services/platform/text"
)

// attemptTime is the timeout for each step of a delivery.
const attemptTime = 20 * time.Second

// errRefused marks a permanent failure, which is not retried.
var errRefused = errors.New("permanently rejected")

// server is the SMTP server through which all mail is sent.
type server struct {
	host    string
	options []gomail.Option
	from    string
	domain  string // of this cluster
}

func newServer(cfg Config) (*server, error) {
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
	s := &server{host: u.Hostname(), from: cfg.From, domain: domainOf(cfg)}
	s.options = []gomail.Option{security, gomail.WithPort(port), gomail.WithTimeout(attemptTime), gomail.WithHELO(s.domain)}
	if cfg.Dial != nil {
		s.options = append(s.options, gomail.WithDialContextFunc(cfg.Dial))
	}
	if u.User != nil {
		password, err := os.ReadFile(cfg.PasswordFile)
		if err != nil {
			return nil, err
		}
		// Authentication always uses TLS. Servers often offer NTLM and CRAM-MD5 without being able
		// to check them, so these are the last resort.
		s.options = append(s.options, gomail.WithUsername(u.User.Username()), gomail.WithPassword(strings.TrimSpace(string(text.BytesToUTF8(password)))),
			gomail.WithOpportunisticSMTPAuth(gomail.SMTPAuthPlain, gomail.SMTPAuthSCRAMSHA256PLUS, gomail.SMTPAuthSCRAMSHA256,
				gomail.SMTPAuthSCRAMSHA1PLUS, gomail.SMTPAuthSCRAMSHA1, gomail.SMTPAuthLogin, gomail.SMTPAuthCramMD5, gomail.SMTPAuthNTLM))
	}
	_, err = gomail.NewClient(s.host, s.options...)
	return s, err
}

// domainOf returns a fully qualified name for EHLO (RFC 5321, 4.1.4): that of the public URL, or
// else of the sender's address. The host name of a machine or container is rarely fully qualified.
func domainOf(cfg Config) string {
	var names []string
	if u, err := url.Parse(cfg.PublicURL); err == nil {
		names = append(names, u.Hostname())
	}
	if from, err := netmail.ParseAddress(cfg.From); err == nil {
		names = append(names, from.Address[strings.LastIndex(from.Address, "@")+1:])
	}
	for _, name := range names {
		if _, err := netip.ParseAddr(name); err == nil {
			continue
		}
		if name, err := idna.Lookup.ToASCII(strings.TrimSuffix(name, ".")); err == nil && strings.Contains(name, ".") {
			return name
		}
	}
	return "[127.0.0.1]" // use an address literal if there is no name
}

// send delivers a message. All attempts have the same id, by which a mailbox can drop a duplicate.
func (s *server) send(ctx context.Context, id, to, subject, body string) error {
	m := gomail.NewMsg(gomail.WithNoDefaultUserAgent())
	if err := errors.Join(m.From(s.from), m.To(to)); err != nil {
		return errors.Join(errRefused, err)
	}
	m.SetMessageIDWithValue(id + "@" + s.domain)
	m.Subject(subject)
	m.SetGenHeader("Auto-Submitted", "auto-generated")
	m.SetBodyString(gomail.TypeTextPlain, body)
	client, err := gomail.NewClient(s.host, s.options...) // a client is mutated by authentication, so it is not shared
	if err != nil {
		return err
	}
	err = client.DialAndSendWithContext(ctx, m)
	if m.IsDelivered() {
		return nil // the server has accepted it, however the connection ended
	}
	if refusal, ok := errors.AsType[*gomail.SendError](err); ok && refusal.ErrorCode() >= 500 {
		return errors.Join(errRefused, err)
	}
	return err
}
