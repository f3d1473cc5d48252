// Package mail sends the cluster's email through an SMTP server. Without one it refuses password resets, and
// drops other messages.
//
// Mail waits in a job queue, so it survives the loss of the node that accepted it. Messages contain
// codes that give access to accounts. So the queue belongs to no account, which keeps it out of the
// job routes, and payloads are encrypted with a cluster key that is not in backups.
package mail

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"sync/atomic"
	"text/template"
	"time"

	"grapevine/services/platform/secrets"
	"grapevine/services/platform/tasks"
	"grapevine/services/social"
	"grapevine/store"
)

const (
	attempts = 10 // about three hours with the backoff of services/integrations/jobs
	// maxAge is the age at which mail is dropped, because it waited too long or was restored from a
	// backup.
	maxAge = 24 * time.Hour
	// maxLocal is the maximum number of tasks waiting in memory.
	maxLocal = 1024
)

// Jobs is the part of services/integrations/jobs that this service uses.
type Jobs interface {
	Order(ctx context.Context, who social.Identity, in social.NewJob, files []string) (social.Job, error)
}

// Config configures how mail is sent. Secrets and the fields after it are required.
type Config struct {
	// Server is smtp://USER@HOST:PORT, which needs STARTTLS unless it is local and has no USER, or
	// smtps://USER@HOST:PORT for implicit TLS.
	Server       string
	PasswordFile string
	Password     string // used without a PasswordFile
	From         string
	Templates    string // a directory whose files override the built-in templates
	PublicURL    string // the console's public URL; without it, messages have codes but no links
	// ExpectsServer, if it reports true without a server, keeps mail in the queue.
	ExpectsServer func() bool
	// LogsMail writes mail to the log while there is no server, with its addresses and codes. It is for tests.
	LogsMail bool
	// Dial connects to the server; nil means over TCP.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)

	Secrets *secrets.Keyring
	Jobs    Jobs
	Now     func() time.Time
	Log     *slog.Logger
}

// Service sends e-mail. It is safe for concurrent use.
type Service struct {
	cfg       Config
	server    atomic.Pointer[server] // nil if there is none
	templates map[string]*template.Template
	cipher    secrets.Cipher
	local     chan task
	watch     *tasks.Watch
}

// task is the payload of a job: a message to send or, without one, a request for a reset.
type task struct {
	ID       string
	At       time.Time
	Message  *social.MailMessage `json:",omitempty"`
	Username string              `json:",omitempty"`
	Address  string              `json:",omitempty"`
	// Languages are those of the request for a reset.
	Languages social.Languages `json:",omitempty"`
}

// New returns the service. It fails if a file or a template cannot be used.
func New(cfg Config) (*Service, error) {
	s := &Service{cfg: cfg, cipher: secrets.NewCipher(cfg.Secrets, "queued mail"), templates: map[string]*template.Template{}, local: make(chan task, maxLocal)}
	s.watch = tasks.NewWatch(tasks.WatchConfig{Name: TaskName, Probe: s.probe, Settings: s.settings, Memory: maxAge})
	for _, name := range []string{social.MailConfirm, social.MailReset, social.MailModerated, social.MailSecurity, social.MailStaff} {
		if err := s.load(name); err != nil {
			return nil, fmt.Errorf("the template %s.txt: %w; fix it, or omit --mail-templates", name, err)
		}
	}
	use, err := s.PrepareServer(cfg)
	if err != nil {
		return nil, err
	}
	use()
	return s, nil
}

// PrepareServer returns the function that sends further mail through the Server of cfg, with its password and sender.
func (s *Service) PrepareServer(cfg Config) (use func(), err error) {
	var next *server
	if cfg.Server != "" {
		next, err = newServer(cfg)
	}
	return func() { s.server.Store(next) }, err
}

// currentServer returns nil if there is none.
func (s *Service) currentServer() *server {
	server := s.server.Load()
	if server == nil && s.cfg.ExpectsServer != nil && s.cfg.ExpectsServer() {
		return unusable
	}
	return server
}

// testTime is how long SendTest waits for the server.
const testTime = 8 * time.Second

// SendTest sends a message at once, and fails with the server's answer.
func (s *Service) SendTest(ctx context.Context, to string) error {
	if _, err := parseAddress(to); err != nil {
		return social.InvalidField("to", "must be an address such as ada@example.org")
	}
	server := s.currentServer()
	if server == nil {
		return social.Errorf(social.Conflict, "this node has no mail server; set smtp")
	}
	ctx, cancel := context.WithTimeout(ctx, testTime)
	defer cancel()
	const body = "The operator of a Grapevine community has sent this email to test its settings. They work.\n"
	if err := s.send(ctx, server, rand.Text(), to, "A test from Grapevine", body); err != nil {
		return social.Errorf(social.Conflict, "the email was not sent: %.500s", strings.ReplaceAll(err.Error(), "\n", ": "))
	}
	return nil
}

// errNoServer refuses a password reset, which would never arrive.
var errNoServer = social.Errorf(social.Conflict, "this community cannot send email; ask an admin for a reset code, "+
	"which `grapevine user reset NAME` prints").WithCode(social.CodeEmailNotSetUp)

// IsOn reports whether mail has somewhere to go.
func (s *Service) IsOn() bool { return s.currentServer() != nil || s.cfg.LogsMail }

// Send queues a message for sending. Without a server it fails for a reset, with social.CodeEmailNotSetUp, and drops
// any other message, since the action that caused it stands without it.
func (s *Service) Send(ctx context.Context, m social.MailMessage) error {
	if !s.IsOn() {
		if m.Template == social.MailReset {
			return errNoServer
		}
		return nil
	}
	if m.Once == "" {
		return s.submit(ctx, task{Message: &m})
	}
	// Only the queue knows what other nodes have sent. If it is out of reach, this node sends the
	// message, and the recipient's mailbox can drop a duplicate by its ID.
	t := task{ID: fmt.Sprintf("%.16x", sha256.Sum256([]byte(m.Once))), At: s.cfg.Now(), Message: &m}
	if err := s.enqueue(ctx, t, t.ID); !errors.Is(err, store.ErrUnavailable) {
		return err
	}
	return s.keep(t)
}

// SendReset queues a request to send the messages that Worker.Resets returns. That is called later,
// so the caller cannot tell whether there are any. The languages of the request come before the account's.
// Without a server it fails like Send.
func (s *Service) SendReset(ctx context.Context, username, address string) error {
	if !s.IsOn() {
		return errNoServer
	}
	return s.submit(ctx, task{Username: username, Address: address, Languages: social.RequestLanguages(ctx)})
}

// submit queues a task. If mail is only logged, this node handles the task itself.
func (s *Service) submit(ctx context.Context, t task) error {
	t.ID, t.At = rand.Text(), s.cfg.Now()
	if s.currentServer() != nil {
		return s.enqueue(ctx, t, "")
	}
	return s.keep(t)
}

// keep leaves a task to this node's Worker.Run.
func (s *Service) keep(t task) error {
	select {
	case s.local <- t:
		return nil
	default:
		return social.Errorf(social.Overloaded, "too many emails are queued; try again later")
	}
}

// enqueue adds a task as a job; once is its idempotency key, if it needs one.
func (s *Service) enqueue(ctx context.Context, t task, once string) error {
	plain, err := json.Marshal(t)
	if err != nil {
		return fmt.Errorf("encode an email: %w", err)
	}
	job := social.NewJob{Queue: social.MailQueue, MaxAttempts: attempts, Once: once}
	if job.Payload, err = json.Marshal(s.cipher.Seal(plain, "")); err != nil {
		return fmt.Errorf("encode an email: %w", err)
	}
	// Keep the write out of the client's session. Its token would reveal how much mail was queued
	// between two requests, and so whether an address has an account.
	_, err = s.cfg.Jobs.Order(store.WithRequest(ctx, &store.Request{}), social.Identity{User: social.Operators}, job, nil)
	return err
}

// Worker sends what a Service has queued. It is separate, since the accounts queue mail, and also write some of it.
type Worker struct {
	*Service
	// Resets returns the messages to send for a SendReset request.
	Resets func(ctx context.Context, username, address string) ([]social.MailMessage, error)
}

// Work runs a job from social.MailQueue.
func (s Worker) Work(ctx context.Context, _ social.Identity, job social.LeasedJob) (any, error) {
	t, err := s.decrypt(job.Payload)
	switch {
	case err != nil:
		err = fmt.Errorf("%w: %w", errRefused, err)
	case s.cfg.Now().Sub(t.At) > maxAge:
		err = fmt.Errorf("%w: it is more than a day old", errRefused)
	default:
		// Each message of a reset is its own job, so that one failure does not resend the others.
		err = s.do(ctx, t, func(m task) error { return s.enqueue(ctx, m, m.ID) })
	}
	if errors.Is(err, errRefused) || err != nil && job.Attempt >= attempts {
		s.cfg.Log.Error("an email was not sent", "attempts", job.Attempt, "error", err)
		err = social.Errorf(social.Invalid, "not sent; see the node logs")
	}
	return nil, err
}

func (s *Service) decrypt(payload json.RawMessage) (t task, _ error) {
	var sealed []byte
	if err := json.Unmarshal(payload, &sealed); err != nil {
		return t, err
	}
	plain, err := s.cipher.Open(sealed, "")
	if err != nil {
		return t, err
	}
	return t, json.Unmarshal(plain, &t)
}

// Run handles the tasks that were left to this node, until ctx ends. Failed tasks are added to
// the job queue.
func (s Worker) Run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case t := <-s.local:
			if err := s.try(ctx, t); err != nil && ctx.Err() == nil {
				s.cfg.Log.Error("an email was not sent", "error", err)
			}
		}
	}
}

func (s Worker) try(ctx context.Context, t task) error {
	attempt, cancel := context.WithTimeout(ctx, attemptTime)
	defer cancel()
	err := s.do(attempt, t, func(m task) error { return s.try(ctx, m) })
	if err == nil || errors.Is(err, errRefused) {
		return err
	}
	queueing, cancel := context.WithTimeout(ctx, attemptTime)
	defer cancel()
	return s.enqueue(queueing, t, t.ID)
}

// do sends the message of a task, or passes each message of a reset to next.
func (s Worker) do(ctx context.Context, t task, next func(task) error) error {
	if t.Message != nil {
		return s.deliver(ctx, t.ID, *t.Message)
	}
	messages, err := s.Resets(ctx, t.Username, t.Address)
	for _, m := range messages {
		m.Languages = t.Languages.Then(m.Languages)
		err = errors.Join(err, next(task{ID: t.ID + "." + m.Username, At: t.At, Message: &m}))
	}
	return err
}

func (s *Service) deliver(ctx context.Context, id string, m social.MailMessage) error {
	subject, body, err := s.render(m)
	if err != nil {
		return errors.Join(errRefused, err)
	}
	if server := s.currentServer(); server != nil {
		return withoutAddresses(s.send(ctx, server, id, m.To, subject, body))
	}
	if !s.cfg.LogsMail {
		return errors.New("this node has no mail server") // the next attempt may be another node's
	}
	s.cfg.Log.Warn("logging an email because of --unsafe-log-mail",
		"to", m.To, "subject", subject, "code", m.Code, "text", body)
	return nil
}
