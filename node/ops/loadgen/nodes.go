// Package loadgen generates and measures load on a cluster as apps would. It has clients that know
// several nodes, and request loops. `grapevine bench` and the testnet share it.
package loadgen

import (
	"context"
	"errors"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"grapevine/node/client"
	"grapevine/services/social"
)

// setAside is how long a node is tried last after it rejected a request.
const setAside = time.Second

// Limits of the delay before all nodes are tried again. The delay doubles each time.
const (
	minPause = 20 * time.Millisecond
	maxPause = 2 * time.Second
)

// Node is a node that receives requests.
type Node struct {
	*client.Client
	Index int // identifies the node to the caller

	aside atomic.Int64 // until when it is tried last, in Unix nanoseconds
}

// SetAside makes other nodes preferred to this one for a while.
func (n *Node) SetAside(d time.Duration) { n.aside.Store(time.Now().Add(d).UnixNano()) }

func (n *Node) isAside() bool { return n.aside.Load() > time.Now().UnixNano() }

// Nodes are the nodes that an app knows. It is safe for concurrent use.
type Nodes struct {
	// Wait is the timeout for one node's reply.
	Wait time.Duration
	// Rand makes the random choices, for one caller at a time. It may be nil.
	Rand *rand.Rand

	mu  sync.Mutex
	all []*Node // by index
}

// Connect returns the nodes at these base URLs, with the indices 1, 2 and so on.
func Connect(wait time.Duration, urls ...string) *Nodes {
	n := &Nodes{Wait: wait}
	for i, url := range urls {
		n.Set(i+1, client.New(url))
	}
	return n
}

// Set adds a node, or replaces the one with that index.
func (n *Nodes) Set(index int, c *client.Client) {
	n.Remove(index)
	n.mu.Lock()
	defer n.mu.Unlock()
	n.all = append(n.all, &Node{Client: c, Index: index})
	slices.SortFunc(n.all, func(a, b *Node) int { return a.Index - b.Index })
}

// Remove removes a node, and closes its idle connections.
func (n *Nodes) Remove(index int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.all = slices.DeleteFunc(slices.Clone(n.all), func(node *Node) bool {
		if node.Index == index {
			node.Close()
		}
		return node.Index == index
	})
}

// Close closes all idle connections.
func (n *Nodes) Close() {
	for _, node := range n.All() {
		node.Close()
	}
}

// All returns the nodes by ascending index.
func (n *Nodes) All() []*Node {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.all[:len(n.all):len(n.all)]
}

// Order returns the nodes in random order, with those set aside at the end.
func (n *Nodes) Order() []*Node {
	shuffle := rand.Shuffle
	if n.Rand != nil {
		shuffle = n.Rand.Shuffle
	}
	all := slices.Clone(n.All())
	shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	var fit, aside []*Node
	for _, node := range all {
		if node.isAside() {
			aside = append(aside, node)
		} else {
			fit = append(fit, node)
		}
	}
	return append(fit, aside...)
}

// Do sends a request to one node after another until one serves it, trying each at least once. It
// then backs off and starts again, until patience has elapsed. It returns the number of nodes that
// rejected the request, and the last error. A request may take effect more than once, since a node
// that does not respond may still have served it.
//
// Do moves on to the next node after a Retryable error, or one with a status in also.
func (n *Nodes) Do(ctx context.Context, patience time.Duration, request func(context.Context, *client.Client) error, also ...int) (away int, err error) {
	err = Retry(ctx, patience, func() error {
		var err error
		for _, node := range n.Order() {
			err = n.Ask(ctx, node, request)
			if ctx.Err() != nil || !Retryable(err, also...) {
				return err
			}
			away++
			node.SetAside(setAside)
		}
		return err
	}, also...)
	return away, err
}

// Retry calls try, with increasing delays, until it returns no Retryable error or patience has
// elapsed.
func Retry(ctx context.Context, patience time.Duration, try func() error, also ...int) error {
	begun := time.Now()
	for round := 0; ; round++ {
		err := try()
		if !Retryable(err, also...) || time.Since(begun) >= patience || Pause(ctx, backoff(round, err)) != nil {
			return err
		}
	}
}

// listRetryTime is how long All retries the request for one page.
const listRetryTime = 30 * time.Second

// errEndless is returned for a list whose cursor never ends.
var errEndless = errors.New("the list's cursor repeats")

// All reads a list from one node in pages of the given size. If most is positive, it returns at
// most that many items.
func All[T any](ctx context.Context, size, most int, page func(social.PageRequest) (social.Page[T], error)) ([]T, error) {
	var items []T
	for pageReq := (social.PageRequest{Limit: size}); ; {
		var got social.Page[T]
		err := Retry(ctx, listRetryTime, func() (err error) {
			got, err = page(pageReq)
			return err
		})
		if err != nil {
			return nil, err
		}
		items = append(items, got.Items...)
		switch {
		case most > 0 && len(items) >= most:
			return items[:most], nil
		case got.Next == "":
			return items, nil
		case got.Next == pageReq.Cursor:
			return nil, errEndless
		}
		pageReq.Cursor = got.Next
	}
}

// Ask sends a request to one node, once.
func (n *Nodes) Ask(ctx context.Context, node *Node, request func(context.Context, *client.Client) error) error {
	ctx, cancel := context.WithTimeout(ctx, n.Wait)
	defer cancel()
	return request(ctx, node.Client)
}

// Retryable reports whether the request may succeed on another node, or later on the same one: the
// node did not respond, or returned a retryable status or one in also.
func Retryable(err error, also ...int) bool {
	switch status := client.StatusOf(err); status {
	case 0:
		return err != nil
	case http.StatusTooManyRequests, http.StatusBadGateway, http.StatusServiceUnavailable,
		http.StatusGatewayTimeout, http.StatusInsufficientStorage:
		return true
	default:
		return slices.Contains(also, status)
	}
}

// backoff returns the delay after a round. It doubles with each round, with jitter so that clients
// do not retry together, and is longer if the node requested that.
func backoff(round int, err error) time.Duration {
	d := min(minPause<<min(round, 10), maxPause)
	return min(d/2+rand.N(d/2)+RetryAfter(err), maxPause)
}

// RetryAfter returns how long to wait after a Retryable error: as long as the node requested, but
// at least a short minimum. It returns 0 for any other error, and for nil.
func RetryAfter(err error) time.Duration {
	var p *client.Problem
	if !errors.As(err, &p) || !Retryable(err) {
		return 0
	}
	return max(p.RetryAfter, minPause)
}

// Pause waits for d, or returns the context's error if it ends first.
func Pause(ctx context.Context, d time.Duration) error {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
