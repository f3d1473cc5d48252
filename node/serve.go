package node

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"

	"grapevine/node/config"
	"grapevine/node/front/gateway"
	"grapevine/node/httpapi"
	"grapevine/p2p"
)

const (
	// drainTime is the maximum time for requests in flight to finish once the node is stopping.
	drainTime = 10 * time.Second
	// finalServeTime is how long a draining node keeps serving existing connections after it stops
	// accepting new ones.
	finalServeTime = time.Second
	// leaveTime is the timeout for announcing to the other nodes that this one is stopping.
	leaveTime = 2 * time.Second
)

// apiListener is a listener of the node's HTTP server.
type apiListener struct {
	net.Listener
	handler http.Handler
	// operatorsAt is the URL of the listener that serves operators; "" means this one.
	operatorsAt string
	// isAdmin means that it is that of --admin. It may use the file descriptors that are reserved from clients.
	isAdmin bool
}

// handlerKey is the context key for the handler of a request's apiListener.
type handlerKey struct{}

// serve serves the API until ctx ends or the node has left the ring. On shutdown the node first
// drains (see linger), and then waits for requests in flight.
func (n *Node) serve(ctx context.Context, listeners []apiListener, ready config.Ready) error {
	server := gateway.Server(http.HandlerFunc(n.answer), n.log)
	limit := &connectionLimit{log: n.log, canAccept: n.deps.CanAccept, crowded: &n.crowded, idle: map[net.Conn]time.Time{}}
	server.ConnState = limit.track
	server.BaseContext = func(l net.Listener) context.Context {
		api := l.(*apiListener)
		ctx := context.WithValue(context.Background(), handlerKey{}, api.handler)
		if api.isAdmin {
			return httpapi.AdminListener(ctx)
		}
		return httpapi.PublicListener(ctx, api.operatorsAt)
	}
	failed := make(chan error, len(listeners))
	var serving sync.WaitGroup
	for _, l := range listeners {
		if !l.isAdmin {
			l.Listener = &limitingListener{Listener: l.Listener, connectionLimit: limit}
		}
		serving.Go(func() { failed <- server.Serve(&l) })
	}
	defer serving.Wait()
	announced := until(func(ctx context.Context) { n.announceReady(ctx, ready) })
	var err error
	select {
	case err = <-failed:
		if n.isRevoked() { // it has closed its public listeners
			err = nil
			<-ctx.Done()
		}
	case <-n.store.Left():
		n.log.Info("left the ring: the other nodes have all of this node's data")
		err = n.linger(ctx, listeners, failed)
	case <-ctx.Done():
		err = n.linger(ctx, listeners, failed)
	}
	n.stopping.Store(true)
	_ = announced() // never fails
	if err != nil {
		_ = server.Close() // the other listeners
		return fmt.Errorf("serving HTTP: %w", err)
	}
	n.live.Drain()
	n.changes.Drain()
	drain, cancel := context.WithTimeout(context.WithoutCancel(ctx), drainTime)
	defer cancel()
	if err := server.Shutdown(drain); err != nil {
		_ = server.Close() // abort the remaining requests
	}
	return nil
}

// errFatal is the cancellation cause for a node that must stop serving at once.
var errFatal = errors.New("fatal error; stopping the node")

// linger keeps serving for DrainSeconds while the node reports itself as not ready, so that load
// balancers, DNS and peers switch to other nodes before requests are refused. It returns early if
// the server fails. It does not wait if no other node is alive, if the node is revoked, or after a fatal error.
//
// An http.Server drops requests that arrive while it shuts down, and proxies do not retry a POST.
// So linger first closes the listeners, and serves the connections already accepted.
func (n *Node) linger(ctx context.Context, listeners []apiListener, failed <-chan error) error {
	alone := !slices.ContainsFunc(n.deps.Members.Members(), func(m p2p.Member) bool { return m.Alive && m.ID != n.ID() })
	if n.cfg.DrainSeconds == 0 || alone || n.isRevoked() || errors.Is(context.Cause(ctx), errFatal) {
		return nil
	}
	n.draining.Store(true)
	n.log.Info("draining", "seconds", n.cfg.DrainSeconds)
	n.live.Drain()
	n.changes.Drain()
	n.store.Drain()
	over := time.NewTimer(time.Duration(n.cfg.DrainSeconds) * time.Second)
	defer over.Stop()
	select {
	case <-over.C:
	case err := <-failed:
		return err
	}
	for _, l := range listeners {
		if l, ok := l.Listener.(interface{ quiesce() }); ok {
			l.quiesce()
		}
		_ = l.Close() // the server reports this on failed, which is no longer read
	}
	time.Sleep(finalServeTime)
	return nil
}

// answer serves a request. While the node drains, is revoked or has too many connections, it closes the
// connection after the reply, so that the client's next request does not fail on it.
func (n *Node) answer(w http.ResponseWriter, r *http.Request) {
	if n.draining.Load() || n.crowded.Load() || n.isRevoked() {
		w.Header().Set("Connection", "close")
	}
	r.Context().Value(handlerKey{}).(http.Handler).ServeHTTP(w, r)
}
