package mail

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"net"
	netmail "net/mail"
	"net/netip"
	"net/url"
	"os"
	"strconv"
	"strings"
	"time"
	"unicode"

	gomail "github.com/wneessen/go-mail"
	"github.com/wneessen/go-mail/smtp"
	"golang.org/x/net/idna"

	"grapevine/services/platform/text"
)

// attemptTime is the timeout for each step of a delivery.
const attemptTime = 20 * time.Second

// errRefused marks a permanent failure, which is not retried.
var errRefused = errors.New("permanently rejected")

// errAddress marks a failure that is the fault of the recipient's address.
var errAddress = errors.New("an address cannot be used")

// server is the SMTP server through which all mail is sent.
type server struct {
	host    string
	options []gomail.Option
	from    *netmail.Address
	domain  string // of this cluster
	// digest is that of its settings.
	digest [sha256.Size]byte
}

// unusable stands for a server whose settings are wrong.
var unusable = new(server)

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
	if u.Port() != "" {
		n, err := strconv.ParseUint(u.Port(), 10, 16)
		if port = int(n); err != nil || n == 0 {
			return nil, errors.New("must have a port from 1 to 65535, such as 587")
		}
	}
	s := &server{host: u.Hostname(), domain: domainOf(cfg)}
	s.digest = sha256.Sum256(fmt.Appendf(nil, "%q", []string{cfg.Server, cfg.Password, cfg.From}))
	if s.from, err = parseAddress(cfg.From); err != nil {
		return nil, fmt.Errorf("--mail-from: %w", err)
	}
	s.options = []gomail.Option{security, gomail.WithPort(port), gomail.WithTimeout(attemptTime), gomail.WithHELO(s.domain)}
	if cfg.Dial != nil {
		s.options = append(s.options, gomail.WithDialContextFunc(cfg.Dial))
	}
	if u.User != nil {
		password := []byte(cfg.Password)
		if cfg.PasswordFile != "" {
			password, err = os.ReadFile(cfg.PasswordFile)
		}
		if err != nil {
			return nil, fmt.Errorf("--smtp-password-file: %w", err)
		}
		// Authentication always uses TLS. Servers often offer NTLM and CRAM-MD5 without being able
		// to check them, so these are the last resort.
		s.options = append(s.options, gomail.WithUsername(u.User.Username()), gomail.WithPassword(strings.TrimSpace(string(text.BytesToUTF8(password)))),
			gomail.WithOpportunisticSMTPAuth(gomail.SMTPAuthPlain, gomail.SMTPAuthSCRAMSHA256PLUS, gomail.SMTPAuthSCRAMSHA256,
				gomail.SMTPAuthSCRAMSHA1PLUS, gomail.SMTPAuthSCRAMSHA1, gomail.SMTPAuthLogin, gomail.SMTPAuthCramMD5, gomail.SMTPAuthNTLM))
	}
	if _, err = gomail.NewClient(s.host, s.options...); err != nil {
		return nil, err
	}
	return s, nil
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
	if s == unusable {
		return errors.New("the settings for mail are not usable on this node")
	}
	recipient, err := parseAddress(to)
	if err != nil {
		return errors.Join(errRefused, errAddress, err)
	}
	m := gomail.NewMsg(gomail.WithNoDefaultUserAgent())
	m.FromMailAddress(s.from)
	m.ToMailAddress(recipient)
	m.SetMessageIDWithValue(id + "@" + s.domain)
	m.Subject(subject)
	m.SetGenHeader("Auto-Submitted", "auto-generated")
	m.SetBodyString(gomail.TypeTextPlain, body)
	err = s.transmit(ctx, m, !isASCII(s.from.Address+recipient.Address))
	if m.IsDelivered() {
		return nil // the server has accepted it, however the connection ended
	}
	if refusal, ok := errors.AsType[*gomail.SendError](err); ok && refusal.ErrorCode() >= 500 {
		return errors.Join(errRefused, err)
	}
	return err
}

// transmit passes a message to the server. It uses SMTPUTF8 (RFC 6531) only for a message with an
// international address, because a relay bounces such a message if the next server lacks the extension.
func (s *server) transmit(ctx context.Context, m *gomail.Msg, international bool) error {
	client, session, err := s.connect(ctx)
	if err != nil {
		return err
	}
	defer func() { _ = client.CloseWithSMTPClient(session) }() // the outcome is known by then
	if offered, _ := session.Extension("SMTPUTF8"); international && !offered {
		return fmt.Errorf("%w: %w: it has non-ASCII characters before the @, and the SMTP server does not offer SMTPUTF8",
			errRefused, errAddress)
	}
	session.SkipSMTPUTF8(!international)
	return client.SendWithSMTPClient(session, m)
}

// connect opens a session, and logs in.
func (s *server) connect(ctx context.Context) (*gomail.Client, *smtp.Client, error) {
	client, err := gomail.NewClient(s.host, s.options...) // a client is mutated by authentication, so it is not shared
	if err != nil {
		return nil, nil, err
	}
	session, err := client.DialToSMTPClientWithContext(ctx)
	if err != nil {
		return nil, nil, fmt.Errorf("connecting to the SMTP server: %w", err)
	}
	return client, session, nil
}

// parseAddress parses an address, and converts an international domain to punycode.
func parseAddress(address string) (*netmail.Address, error) {
	parsed, err := netmail.ParseAddress(address)
	if err != nil {
		return nil, err
	}
	at := strings.LastIndex(parsed.Address, "@") + 1
	if domain := parsed.Address[at:]; !isASCII(domain) {
		if domain, err = idna.Lookup.ToASCII(domain); err != nil {
			return nil, err
		}
		parsed.Address = parsed.Address[:at] + domain
	}
	return parsed, nil
}

func isASCII(s string) bool {
	return !strings.ContainsFunc(s, func(r rune) bool { return r > unicode.MaxASCII })
}
