package simulation

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"syscall"
	"time"

	"grapevine/p2p"
	"grapevine/testnet/internal/readers"
)

// audience runs package readers in a world.
type audience struct {
	*readers.Community
	queue   chan func()
	resumes []time.Time // of paused nodes
}

// waitedForPause is readers.Config.MayMiss. A paused node looks like one that has crashed, so lists must go on without
// the post that it was writing. It is confirmed when the node resumes.
func (a *audience) waitedForPause(dated, confirmed time.Time, _ bool) bool {
	const listsWait = 2 * time.Second
	return slices.ContainsFunc(a.resumes, func(at time.Time) bool {
		return at.Sub(dated) > listsWait && !confirmed.Before(at)
	})
}

// withReaders returns the world's audience, which it creates in a healthy cluster. It returns nil after a failure.
func (w *world) withReaders() *audience {
	if w.audience != nil {
		return w.audience
	}
	w.check(Action{})
	a := &audience{queue: make(chan func(), queueLen)}
	c, err := readers.Open(context.Background(), readers.Config{
		MayMiss: a.waitedForPause,

		Seed: w.schedule.Seed, Transport: w, Nodes: w.answering, Fail: func(rule, detail string) { w.trace.fail(rule, "%s", detail) },
	})
	if err != nil {
		w.trace.fail(readers.SidesKeepServing, "%v", err)
		return nil
	}
	a.Community = c
	w.clients.Go(func() {
		defer a.Close()
		for act := range a.queue {
			act()
		}
	})
	time.Sleep(2 * time.Second) // until the follows have left the caches
	w.audience = a
	return a
}

// answering returns the URLs of the nodes that are up and not paused, as a load balancer finds them.
func (w *world) answering() (urls []string) {
	for number := 1; number <= maxNodes; number++ {
		if p := w.peer(number); p.up() && !p.paused.Load() {
			urls = append(urls, "http://"+string(p.id))
		}
	}
	return urls
}

// chatPause is the mean time between two turns of an author.
const chatPause = 40 * time.Millisecond

func (w *world) chat(a Action) {
	if r := w.withReaders(); r != nil {
		r.queue <- func() { r.Chat(context.Background(), a.N, chatPause) }
	}
}

// chatUnread is chat while the apps are closed.
func (w *world) chatUnread(a Action) {
	if r := w.withReaders(); r != nil {
		r.queue <- func() { r.Write(context.Background(), a.N, chatPause) }
	}
}

// poll has all apps poll on one node.
func (w *world) poll(a Action) {
	if r := w.withReaders(); r != nil {
		r.queue <- func() { r.Poll(context.Background(), "http://"+string(w.id(a.Node))) }
	}
}

func (w *world) visit(Action) {
	if r := w.withReaders(); r != nil {
		time.Sleep(noticeTime)
		r.Visit(context.Background(), func(url string) bool {
			return w.seesAll(w.named(p2p.NodeID(strings.TrimPrefix(url, "http://"))))
		})
	}
}

// stream is RoundTrip for a response that does not end by itself.
func (w *world) stream(r *http.Request) (*http.Response, error) {
	n, life := w.named(p2p.NodeID(r.URL.Host)).running()
	if n == nil {
		return nil, syscall.ECONNREFUSED
	}
	body, out := io.Pipe()
	ctx, cancel := context.WithCancel(r.Context())
	in, reply := httptest.NewRequestWithContext(ctx, r.Method, r.URL.RequestURI(), nil), &streamReply{out, http.Header{}, make(chan int, 1)}
	in.Header = r.Header
	w.watchers.Go(func() {
		defer out.Close()
		defer cancel()
		defer context.AfterFunc(life, cancel)()
		defer reply.WriteHeader(http.StatusOK)
		n.Handler().ServeHTTP(reply, in)
	})
	status := <-reply.status
	w.trace.event("  GET %s on %s: %d", r.URL.RequestURI(), n.ID(), status)
	return &http.Response{StatusCode: status, Body: body}, nil
}

// streamReply is an http.ResponseWriter without a buffer.
type streamReply struct {
	io.Writer
	header http.Header
	status chan int
}

func (s *streamReply) Header() http.Header { return s.header }
func (s *streamReply) Flush()              {}

func (s *streamReply) WriteHeader(status int) {
	select {
	case s.status <- status:
	default:
	}
}
