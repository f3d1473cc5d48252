package simulation

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"iter"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"grapevine/node/client"
	"grapevine/node/ops/loadgen"
	"grapevine/p2p"
	"grapevine/testnet/internal/people"
	"grapevine/testnet/internal/readers"
)

// propagationTime is the maximum time that the asynchronous effects of a write may take in a
// cluster without faults.
const propagationTime = 2 * time.Minute

// broken maps the fault kinds of package people to the invariants that they break.
var broken = map[string]string{
	people.Lost: AcknowledgedKept, people.Resurrected: DeletedStaysDeleted, people.Unexpected: RowsEqualModel,
	people.Diverged: Converged, people.Stuck: SessionMonotonic, people.Backwards: SessionMonotonic, people.Late: ConsequencesFollow,
	people.Twice: readers.PostedOnce, people.Denied: readers.SidesKeepServing,
}

// person uses the nodes like an app: over HTTP, and with one request at a time.
type person struct {
	number int
	queue  chan func()
	names  int // number of usernames tried

	mu sync.Mutex
	me *people.Person // nil without an account; written under mu, since other people read it
}

func newPerson(w *world, number int) *person {
	p := &person{number: number, queue: make(chan func(), queueLen)}
	w.clients.Go(func() {
		for act := range p.queue {
			act()
		}
	})
	return p
}

func (w *world) person(number int) *person { return w.people[(max(number, 1)-1)%len(w.people)] }

// account returns a person's account, or nil, for calls by another person.
func (p *person) account() *people.Person {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.me
}

// via returns the node of an action, for a request with the action's durability.
func (w *world) via(a Action) *loadgen.Nodes {
	copies := ""
	if a.N < 0 {
		copies = "all"
	} else if a.N > 0 {
		copies = strconv.Itoa(a.N)
	}
	nodes := loadgen.Connect(2 * hangTime)
	nodes.Set(a.Node, w.web.At("http://"+string(w.id(a.Node))).With(client.WithDurability(copies)))
	return nodes
}

// RoundTrip implements http.RoundTripper: it runs a request through the handler of the
// node that the URL names.
func (w *world) RoundTrip(r *http.Request) (*http.Response, error) {
	if strings.Contains(r.URL.Path, "/stream") {
		return w.stream(r)
	}
	n, life := w.named(p2p.NodeID(r.URL.Host)).running()
	if n == nil {
		return nil, syscall.ECONNREFUSED
	}
	hung := time.AfterFunc(hangTime, func() {
		w.trace.fail(Terminates, "%s %s on %s has hung", r.Method, r.URL.Path, n.ID())
	})
	defer hung.Stop()
	var body io.Reader
	if r.Body != nil {
		body = r.Body
	}
	in, reply := httptest.NewRequest(r.Method, r.URL.RequestURI(), body), httptest.NewRecorder()
	in = in.WithContext(r.Context())
	in.Header = r.Header
	judge := w.expectResponse(in, n.ID())
	n.Handler().ServeHTTP(reply, in)
	if life.Err() != nil {
		return nil, io.ErrUnexpectedEOF // the client does not receive it
	}
	defer judge(reply)
	w.trace.event("  %s %s on %s: %d on %s copies",
		r.Method, r.URL.RequestURI(), n.ID(), reply.Code, cmp.Or(reply.Header().Get(client.HeaderCopies), "0"))
	if w.trace.verbose {
		w.trace.event("    %s", strings.TrimSpace(reply.Body.String()))
	}
	return reply.Result(), nil
}

// signUp creates the person's account. After an attempt with an unknown outcome, the next
// one uses another username.
func (w *world) signUp(a Action) {
	p := w.person(a.Session)
	p.queue <- func() {
		if p.me == nil {
			p.names++
			me := w.crowd.SignUp(context.Background(), w.via(a), fmt.Sprintf("person_%d_%d", p.number, p.names))
			p.mu.Lock()
			p.me = me
			p.mu.Unlock()
		}
	}
}

// as queues do for a person. It is skipped if the person has no account.
func (w *world) as(a Action, do func(ctx context.Context, via *loadgen.Nodes, me *people.Person)) {
	p := w.person(a.Session)
	p.queue <- func() {
		if p.me != nil {
			do(context.Background(), w.via(a), p.me)
			w.blame(w.crowd.Faults())
		}
	}
}

// blame reports faults, and first those that are no mere consequence of another.
func (w *world) blame(faults []people.Fault) {
	rank := map[string]int{people.Diverged: 1, people.Late: 2}
	byRank := func(a, b people.Fault) int { return rank[a.Kind] - rank[b.Kind] }
	for _, f := range slices.SortedStableFunc(slices.Values(faults), byRank) {
		w.trace.fail(broken[f.Kind], "%v", f)
	}
}

func (w *world) post(a Action) {
	text := string(w.value())
	w.as(a, func(ctx context.Context, via *loadgen.Nodes, me *people.Person) { w.crowd.Post(ctx, via, me, text) })
}

// retryPost sends the person's last post again, with its key.
func (w *world) retryPost(a Action) { w.as(a, w.crowd.Retry) }

// deletePost deletes the person's oldest post that certainly still exists.
func (w *world) deletePost(a Action) { w.deleteFirst(a, slices.All) }

// deleteLast deletes the newest one.
func (w *world) deleteLast(a Action) { w.deleteFirst(a, slices.Backward) }

func (w *world) deleteFirst(a Action, order func([]*people.Note) iter.Seq2[int, *people.Note]) {
	w.as(a, func(ctx context.Context, via *loadgen.Nodes, me *people.Person) {
		for _, n := range order(me.Posts) {
			if !n.Deleted() {
				w.crowd.Delete(ctx, via, me, n)
				return
			}
		}
	})
}

// towards queues do for a person, with the ID of the other person that the row names, if that has an account.
func (w *world) towards(a Action, do func(ctx context.Context, via *loadgen.Nodes, me *people.Person, other string)) {
	w.as(a, func(ctx context.Context, via *loadgen.Nodes, me *people.Person) {
		if other := w.person(a.Row).account(); other != nil && other != me {
			do(ctx, via, me, other.ID)
		}
	})
}

func (w *world) follow(a Action)   { w.setFollow(a, true) }
func (w *world) unfollow(a Action) { w.setFollow(a, false) }

func (w *world) setFollow(a Action, follows bool) {
	w.towards(a, func(ctx context.Context, via *loadgen.Nodes, me *people.Person, other string) {
		w.crowd.Follow(ctx, via, me, other, follows)
	})
}

func (w *world) lock(a Action)           { w.as(a, w.crowd.Lock) }
func (w *world) approve(a Action)        { w.towards(a, w.crowd.Approve) }
func (w *world) removeFollower(a Action) { w.towards(a, w.crowd.RemoveFollower) }
func (w *world) unlike(a Action)         { w.as(a, w.crowd.Unlike) }

// like likes the last post of the other person.
func (w *world) like(a Action) {
	w.towards(a, func(ctx context.Context, via *loadgen.Nodes, me *people.Person, other string) {
		if post := w.crowd.Journal.LastPost(other); post != "" {
			w.crowd.Like(ctx, via, me, post)
		}
	})
}

// reply answers the last post of the other person.
func (w *world) reply(a Action) {
	text := string(w.value())
	w.towards(a, func(ctx context.Context, via *loadgen.Nodes, me *people.Person, other string) {
		if post := w.crowd.Journal.LastPost(other); post != "" {
			w.crowd.Reply(ctx, via, me, post, text)
		}
	})
}

// home reads the person's home timeline, which must contain the person's own posts
// immediately.
func (w *world) home(a Action) { w.as(a, w.crowd.ReadHome) }

// judgePeople compares the API's answers with what people were promised: accounts and posts
// immediately, home timelines within propagationTime. Each node has its own views of these.
func (w *world) judgePeople() {
	for i, p := range w.peers {
		if !p.up() {
			continue
		}
		_, v, err := w.crowd.Compare(context.Background(), w.via(Action{Node: i + 1}).All(), true, propagationTime)
		if err != nil {
			w.trace.fail(AcknowledgedKept, "%v", err)
			return
		}
		if w.blame(v.Faults); len(v.Faults) > 0 {
			return
		}
	}
}
