package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"

	"grapevine/node/client"
	"grapevine/node/ops/health"
)

// answer is the reply of one node, or the reason why there is none.
type answer[T any] struct {
	member client.Member
	value  T
	err    error
}

// maxConcurrentQueries is the maximum number of nodes that are queried at the same time.
const maxConcurrentQueries = 16

// errLoopbackOnly means that a node's API listens on the loopback interface of another machine, as
// it does by default.
var errLoopbackOnly = errors.New("its API listens only on its own loopback address")

// errUnknownAddress means that the queried node does not know another node's addresses, because it
// has had no contact with that node since it started.
var errUnknownAddress = errors.New("the queried node has not seen it since starting")

// queryAll sends a request to c's node and to all ring members that it knows. The answers are
// sorted by node id. The function named returns the id of the node that sent a reply, since an
// address may lead to a different node.
func queryAll[T any](ctx context.Context, c *client.Client, wait time.Duration,
	question func(context.Context, *client.Client) (T, error), named func(T) string,
) ([]answer[T], error) {
	first, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	members, err := c.Members(first)
	if err != nil {
		return nil, err
	}
	var out []answer[T]
	for _, m := range members {
		if health.InRing(m) || m.Self {
			out = append(out, answer[T]{member: m})
		}
	}
	var all errgroup.Group
	all.SetLimit(maxConcurrentQueries)
	for i := range out {
		a := &out[i]
		all.Go(func() error {
			a.err = queryMember(ctx, c, a.member, wait, func(ctx context.Context, to *client.Client) (string, error) {
				said, err := question(ctx, to)
				a.value = said
				return named(said), err
			})
			return nil
		})
	}
	_ = all.Wait() // errors are in the answers
	return out, nil
}

// queryMember calls ask with a client for member m. The function ask returns the id of the node
// that responded; queryMember fails if that is not m.
func queryMember(ctx context.Context, c *client.Client, m client.Member, wait time.Duration, ask func(context.Context, *client.Client) (string, error)) error {
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	to := c
	switch there := client.OnLoopback(client.URL(m.HTTP)); {
	case m.Self: // the URL of c is known to work
	case m.HTTP == "":
		return errUnknownAddress
	case there && !client.OnLoopback(c.Base()):
		return errLoopbackOnly
	default:
		to = c.At(client.URL(m.HTTP))
	}
	id, err := ask(ctx, to)
	if err == nil && id != m.ID {
		err = fmt.Errorf("node %s answers there", short(id))
		if client.OnLoopback(to.Base()) {
			err = errLoopbackOnly
		}
	}
	return err
}
