package people

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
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
}

// Note is a post that its author's client remembers, with the actions on it.
type Note struct {
	ID      string
	actions []Entry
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
	c.Journal.Add(e)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.people = append(c.people, p)
	return p
}

// Post creates a post. Its text must be unique.
func (c *Crowd) Post(ctx context.Context, via *loadgen.Nodes, p *Person, text string) {
	c.post(ctx, via, p, text, func(ctx context.Context, at *client.Client) (social.Post, int, error) {
		made, err := at.Post(ctx, client.NewPost{Text: text, Key: text})
		return made, math.MaxInt, err
	})
}

// PostSound is Post with an audio file. Its text must be unique.
func (c *Crowd) PostSound(ctx context.Context, via *loadgen.Nodes, p *Person, text string) {
	c.post(ctx, via, p, text, func(ctx context.Context, at *client.Client) (made social.Post, copies int, err error) {
		var reply client.Reply
		sound, err := at.Upload(client.Capture(ctx, &reply), bytes.NewReader(SoundOf(text)), text)
		if err == nil {
			made, err = at.Post(ctx, client.NewPost{Text: text, Media: []string{sound.ID}})
		}
		return made, reply.Copies, err
	})
}

// post creates a post by calling create, which also returns a number of copies. The journal records
// the lower of that number and the post's own.
func (c *Crowd) post(ctx context.Context, via *loadgen.Nodes, p *Person, text string, create func(context.Context, *client.Client) (social.Post, int, error)) {
	var made social.Post
	copies := 0
	e, ok := c.write(ctx, via, p, Entry{Action: Post, Text: text}, func(ctx context.Context, at *client.Client) (err error) {
		made, copies, err = create(ctx, at)
		return err
	})
	e.Copies = min(e.Copies, copies)
	if ok {
		e.Post = made.ID
		if len(made.Media) > 0 {
			e.Sound = made.Media[0].URL
		}
		c.Journal.Add(e)
		p.Posts = append(p.Posts, &Note{ID: made.ID, actions: []Entry{e}})
		p.Posts = p.Posts[max(0, len(p.Posts)-kept):]
	}
}

// Edit changes the text of a post.
func (c *Crowd) Edit(ctx context.Context, via *loadgen.Nodes, p *Person, n *Note, text string) {
	c.change(ctx, via, p, n, Entry{Action: Edit, Text: text}, func(ctx context.Context, at *client.Client) error {
		_, err := at.EditPost(ctx, n.ID, client.PostPatch{Text: text})
		return err
	})
}

// Delete deletes a post.
func (c *Crowd) Delete(ctx context.Context, via *loadgen.Nodes, p *Person, n *Note) {
	c.change(ctx, via, p, n, Entry{Action: Delete}, func(ctx context.Context, at *client.Client) error { return at.DeletePost(ctx, n.ID) })
}

func (c *Crowd) change(ctx context.Context, via *loadgen.Nodes, p *Person, n *Note, e Entry, do request) {
	e.Post = n.ID
	if e, ok := c.write(ctx, via, p, e, do); ok {
		c.Journal.Add(e)
		n.actions = append(n.actions, e)
	}
}

// Follow makes a person follow or unfollow another.
func (c *Crowd) Follow(ctx context.Context, via *loadgen.Nodes, p *Person, other string, follow bool) {
	e, do := Entry{Action: Follow, Other: other}, (*client.Client).Follow
	if !follow {
		e.Action, do = Unfollow, (*client.Client).Unfollow
	}
	e, ok := c.write(ctx, via, p, e, func(ctx context.Context, at *client.Client) error { return do(at, ctx, p.ID, other) })
	if ok {
		c.Journal.Add(e)
		p.Follows[other] = follow
	}
}

type request = func(context.Context, *client.Client) error

// write sends an action to one node after another until one acknowledges it, and returns its entry
// for the journal. If the outcome of an attempt is unknown, it adds that to the journal
// immediately, since that attempt may take effect even if a later one is acknowledged too.
func (c *Crowd) write(ctx context.Context, via *loadgen.Nodes, p *Person, e Entry, do request) (Entry, bool) {
	e.User, e.Begun = p.ID, c.Journal.Marks()
	unknown := false
	for try := range c.Tries {
		if try > 0 && loadgen.Pause(ctx, pause<<(try-1)) != nil {
			break
		}
		var sent atomic.Bool
		reply, node, err := c.ask(watch(ctx, &sent), via, p, Writes, do)
		e.Node = node
		if err == nil {
			e.Copies = reply.Copies
			return e, reply.Copies > 0
		}
		status := client.StatusOf(err)
		if status >= 400 && status < 500 && status != http.StatusTooManyRequests {
			// A 404 for the author's own post is a fault if that post must exist.
			if status == http.StatusNotFound && e.Post != "" && !(unknown && e.Action == Delete) {
				c.checkOwnPost(p, e.Post, node, string(e.Action), false, "")
			}
			break
		}
		refused := !sent.Load() && errors.Is(err, syscall.ECONNREFUSED)
		if !refused && status != http.StatusTooManyRequests && !unknown {
			unknown = true
			c.unknown(p, e)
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

// ReadPost reads a post that the person wrote, edited or deleted.
func (c *Crowd) ReadPost(ctx context.Context, via *loadgen.Nodes, p *Person, n *Note) {
	var got social.Post
	_, node, err := c.ask(ctx, via, p, Reads, func(ctx context.Context, at *client.Client) (err error) {
		got, err = at.GetPost(ctx, n.ID)
		return err
	})
	if err == nil || client.StatusOf(err) == http.StatusNotFound {
		c.checkOwnPost(p, n.ID, node, "read", err == nil, got.Text)
	}
}

// ReadHome reads the newest posts of the home timeline. The person's own posts must appear
// immediately.
func (c *Crowd) ReadHome(ctx context.Context, via *loadgen.Nodes, p *Person) {
	var page social.Page[social.Post]
	_, node, err := c.ask(ctx, via, p, Reads, func(ctx context.Context, at *client.Client) (err error) {
		page, err = at.Home(ctx, social.PageRequest{})
		return err
	})
	if err != nil {
		return
	}
	shown, oldest := map[string]bool{}, ""
	for _, post := range page.Items {
		shown[post.ID], oldest = true, post.ID
	}
	for _, n := range p.Posts {
		if page.Next == "" || oldest != "" && n.ID > oldest {
			c.checkOwnPost(p, n.ID, node, "home", shown[n.ID], "")
		}
	}
}

// ReadOther reads what another person posted, which is compared once the cluster has
// settled.
func (c *Crowd) ReadOther(ctx context.Context, via *loadgen.Nodes, p *Person, other string) {
	_, _, _ = c.ask(ctx, via, p, Reads, func(ctx context.Context, at *client.Client) error {
		_, err := at.UserPosts(ctx, other, social.PageRequest{})
		return err
	})
}

// checkOwnPost compares an answer about a person's own post with what the person's session must
// show. An empty text is not compared.
func (c *Crowd) checkOwnPost(p *Person, id string, node int, asked string, exists bool, text string) {
	at := slices.IndexFunc(p.Posts, func(n *Note) bool { return n.ID == id })
	if at < 0 {
		return
	}
	f := (&reader{marks: c.Journal.markEntries()}).post(p.Posts[at].actions)
	detail := ""
	switch {
	case exists && !f.Exists:
		detail = "the author reads a post that they deleted"
	case !exists && !f.Gone:
		detail = "the author does not find a post that they made"
	case exists && text != "" && !slices.Contains(f.Versions, text):
		detail = fmt.Sprintf("the author reads %q after %q", text, f.Versions)
	}
	if detail != "" {
		c.Fault(Fault{Kind: Backwards, Node: node, User: p.Name, Thing: id,
			Detail: fmt.Sprintf("%s (asked: %s, at %s, session %s)", detail, asked, time.Now().Format(time.TimeOnly), p.session)})
	}
}

// Fault records a wrong answer.
func (c *Crowd) Fault(f Fault) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.faults = append(c.faults, f)
}
