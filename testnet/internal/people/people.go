package people

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"grapevine/node/client"
	"grapevine/node/ops/loadgen"
	"grapevine/services/social"
)

const (
	pause = 100 * time.Millisecond // before the first retry of an action, doubled for each further one
	avoid = 3 * time.Second        // for which a node that did not answer is tried last
	kept  = 100                    // newest posts of a user that are still read, edited and deleted
)

// Kinds of request, in Crowd.Tally.
const (
	Writes = "write"
	Reads  = "read"
)

// Crowd is the users of a cluster.
type Crowd struct {
	Journal *Journal
	Tally   *loadgen.Tally
	Tries   int // per action, each at a random node
	// ClockError returns the value for Entry.ClockError. Nil means that all clocks are right.
	ClockError func() time.Duration

	mu     sync.Mutex
	people []*Person
	faults []Fault
}

// Person is a user, and what their client remembers. They make one request at a time.
type Person struct {
	ID, Name string
	Posts    []*Note // the newest ones, deleted ones too
	Follows  map[string]bool

	token, session string
	signUp         Entry
	last           draft       // the post that was sent last
	liked          string      // id of the post whose like was sent last
	mayBeLocked    atomic.Bool // other people read it
}

// Note is a post that its author's client remembers, with the actions on it.
type Note struct {
	ID      string
	alias   string // the last other id that a retry got
	actions []Entry
}

// is reports whether a post is this one, under any id.
func (n *Note) is(post social.Post) bool {
	isVersion := func(e Entry) bool { return e.Text != "" && e.Text == post.Text }
	return post.ID == n.ID || slices.ContainsFunc(n.actions, isVersion)
}

// Deleted reports whether the author has tried to delete the post.
func (n *Note) Deleted() bool {
	return slices.ContainsFunc(n.actions, func(e Entry) bool { return e.Action == Delete })
}

// Everybody returns all people.
func (c *Crowd) Everybody() []*Person {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.people[:len(c.people):len(c.people)]
}

// Faults returns the wrong answers that people got.
func (c *Crowd) Faults() []Fault {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.faults[:len(c.faults):len(c.faults)]
}

// SignUp creates an account. It returns nil if no node acknowledges the sign-up; nobody
// then uses the account.
func (c *Crowd) SignUp(ctx context.Context, via *loadgen.Nodes, name string) *Person {
	p := &Person{Name: name, Follows: map[string]bool{}}
	var made client.SignedUp
	e, ok := c.write(ctx, via, p, Entry{Action: SignUp, Name: name}, func(ctx context.Context, at *client.Client) (err error) {
		made, err = at.SignUp(ctx, client.SignUp{Username: name, Password: "the password of " + name})
		return err
	})
	if !ok {
		return nil
	}
	p.ID, p.token, e.User = made.ID, made.Session.Token, made.ID
	p.signUp = e
	c.Journal.Add(e)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.people = append(c.people, p)
	return p
}

type request = func(context.Context, *client.Client) error

// write sends an action to one node after another until one acknowledges it, and returns its entry
// for the journal. If the outcome of an attempt is unknown, it adds that to the journal
// itself, since that attempt may take effect even if a later one is acknowledged too.
func (c *Crowd) write(ctx context.Context, via *loadgen.Nodes, p *Person, e Entry, do request) (Entry, bool) {
	e.User, e.Begun, e.Sent = cmp.Or(e.User, p.ID), c.Journal.Marks(), c.Journal.now()
	unknown, dropped := false, false
	defer func() {
		if e.Copies, e.Dropped = 0, dropped; unknown {
			c.unknown(p, e)
		}
	}()
	for try := range c.Tries {
		if try > 0 && loadgen.Pause(ctx, pause<<(try-1)) != nil {
			break
		}
		var sent atomic.Bool
		reply, node, err := c.ask(watch(ctx, &sent), via, p, Writes, do)
		e.Node = node
		if err == nil {
			if e.Copies = reply.Copies; c.ClockError != nil {
				e.ClockError = c.ClockError()
			}
			return e, reply.Copies > 0
		}
		status := client.StatusOf(err)
		if status >= 400 && status < 500 && status != http.StatusTooManyRequests {
			if status == http.StatusNotFound && !(unknown && e.Action == Delete) {
				c.checkAbsence(p, e)
			}
			// An unlike also removes the like of a post that is hidden.
			unknown = unknown || e.Action == Unlike && status == http.StatusNotFound
			break
		}
		refused := !sent.Load() && errors.Is(err, syscall.ECONNREFUSED)
		if !refused && status != http.StatusTooManyRequests {
			unknown, dropped = true, dropped || status == 0
		}
	}
	return e, false
}

// watch returns a context that sets sent when a request has been written to a connection. The error
// does not show this: net/http resends a request whose connection broke, and then returns the
// second attempt's error.
func watch(ctx context.Context, sent *atomic.Bool) context.Context {
	return httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{WroteHeaders: func() { sent.Store(true) }})
}

// unknown records an action of unknown outcome.
func (c *Crowd) unknown(p *Person, e Entry) {
	if e.Action == SignUp {
		return
	}
	c.Journal.Add(e)
	for _, n := range p.Posts {
		if n.ID == e.Post {
			n.actions = append(n.actions, e)
		}
	}
}

// ask sends a request to a random node, with the person's token and session. It returns
// the index of the node.
func (c *Crowd) ask(ctx context.Context, via *loadgen.Nodes, p *Person, what string, r request) (reply client.Reply, node int, err error) {
	n := via.Order()[0]
	own := n.With(client.WithToken(p.token), client.WithSession(p.session))
	begun := time.Now()
	err = via.Ask(client.Capture(ctx, &reply), n, func(ctx context.Context, _ *client.Client) error { return r(ctx, own) })
	switch status := client.StatusOf(err); {
	case err == nil:
		p.session = own.Session()
		c.Tally.Done(what, time.Since(begun))
	case status == http.StatusNotFound && what == Reads:
		c.Tally.Done(what, time.Since(begun))
	case ctx.Err() != nil: // the run has ended
	default:
		if status == http.StatusUnauthorized && c.Journal.isEverywhere(p.signUp) {
			c.Fault(Fault{Kind: Denied, Node: n.Index, User: p.Name, Thing: p.ID, Detail: "a valid token is refused"})
		}
		c.Tally.Failed(what, reason(err))
		if status == 0 {
			n.SetAside(avoid)
		}
	}
	return reply, n.Index, err
}

// reason returns a short name of an error.
func reason(err error) string {
	var timeout net.Error
	switch {
	case client.StatusOf(err) != 0:
		return strconv.Itoa(client.StatusOf(err))
	case errors.Is(err, syscall.ECONNREFUSED):
		return "connection refused"
	case errors.Is(err, context.DeadlineExceeded), errors.As(err, &timeout) && timeout.Timeout():
		return "no answer in time"
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, syscall.ECONNRESET), errors.Is(err, syscall.EPIPE):
		return "connection broken"
	}
	return "other"
}

// Fault records a wrong answer.
func (c *Crowd) Fault(f Fault) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.faults = append(c.faults, f)
}
