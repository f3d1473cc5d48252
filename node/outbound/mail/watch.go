package mail

import (
	"context"
	"errors"
	"fmt"
	"net/textproto"
	"regexp"
	"slices"
	"strings"

	gomail "github.com/wneessen/go-mail"

	"grapevine/services/platform/tasks"
)

// TaskName is the name of Task.
const TaskName = "watch_mail_server"

// Task returns the task that fails while the mail server does.
func (s *Service) Task() tasks.Task { return s.watch.Task() }

// Works records that the server has accepted an email from another node.
func (s *Service) Works() { s.watch.Succeeded() }

// send passes a message to a server, and records what the result says of that.
func (s *Service) send(ctx context.Context, through *server, id, to, subject, body string) error {
	err := through.send(ctx, id, to, subject, body)
	refusal, hasAnswered := errors.AsType[*gomail.SendError](err)
	switch {
	case err == nil:
		s.watch.Succeeded()
	case errors.Is(err, errAddress) || through == unusable: // the settings have a finding of their own
	case !hasAnswered || canBeProbed(refusal):
		s.watch.Suspect()
	case !addressStatus.MatchString(withoutAddresses(refusal).Error()):
		s.watch.Failed(strings.ToLower(to), withoutAddresses(refusal))
	}
	return err
}

// canBeProbed reports whether the probe would be refused too, if the server is at fault. The probe sends no message,
// and its recipient may be local to a server that refuses to relay.
func canBeProbed(refusal *gomail.SendError) bool {
	return refusal.Reason == gomail.ErrSMTPMailFrom ||
		refusal.Reason == gomail.ErrSMTPRcptTo && !noRelay.MatchString(withoutAddresses(refusal).Error())
}

var (
	// The enhanced status codes for a recipient's address or mailbox, and for security or policy (RFC 3463).
	addressStatus = regexp.MustCompile(`\b[45]\.(1\.([0-6]|10)|2\.[0-2])\b`)
	policyStatus  = regexp.MustCompile(`\b[45]\.7\.\d+\b|(?i)relay`)
	noRelay       = regexp.MustCompile(`(?i)\brelay|\bauthenticat`)

	anAddress = regexp.MustCompile(`[^\s<>"(),:;]+@[^\s<>"(),:;]+`)
)

// blamesAddress reports whether the server's refusal of a recipient is about that address.
func blamesAddress(code int, reply string) bool {
	isForMailbox := slices.Contains([]int{450, 452, 501, 550, 551, 552, 553}, code)
	return addressStatus.MatchString(reply) || isForMailbox && !policyStatus.MatchString(reply)
}

// withoutAddresses returns an error that may be logged and stored, or nil for nil.
func withoutAddresses(err error) error {
	if err == nil {
		return nil
	}
	return masked{err}
}

// masked is an error whose text has no email address.
type masked struct{ cause error }

func (m masked) Error() string {
	text, _, _ := strings.Cut(m.cause.Error(), ", affected ")
	return anAddress.ReplaceAllString(text, "ADDRESS")
}

func (m masked) Unwrap() error { return m.cause }

func (s *Service) settings(context.Context) string {
	if server := s.server.Load(); server != nil {
		return string(server.digest[:])
	}
	return ""
}

// probe logs in, and names the sender's own address as the recipient. It sends no message.
func (s *Service) probe(ctx context.Context) error {
	server := s.server.Load()
	if server == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, attemptTime)
	defer cancel()
	client, session, err := server.connect(ctx)
	if err != nil {
		return err
	}
	defer func() { _ = client.CloseWithSMTPClient(session) }() // the outcome is known by then
	session.SkipSMTPUTF8(isASCII(server.from.Address))
	own := "<" + server.from.Address + ">"
	if err := session.Mail(own); err != nil {
		return fmt.Errorf("the server refuses the sender: %w", err)
	}
	err = session.Rcpt(own)
	if reply, ok := errors.AsType[*textproto.Error](err); err == nil || ok && blamesAddress(reply.Code, reply.Msg) {
		return nil // a sender need not have a mailbox
	}
	return fmt.Errorf("the server refuses recipients: %w", err)
}
