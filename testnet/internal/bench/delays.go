package bench

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"grapevine/node/client"
	"grapevine/node/ops/loadgen"
	"grapevine/services/social"
	"grapevine/testnet/internal/load"
)

const (
	lagSamples      = 300
	deliverySamples = 200 // posts delivered, and notifications
	arriveTimeout   = 10 * time.Second
	mostMissed      = 10
)

func (b *bench) latency(what string, took []time.Duration) {
	s := loadgen.Summarise(took)
	b.report.add(Line{
		What: what, Value: s.P50.Seconds() * 1000, Unit: "ms", P50: s.P50, P99: s.P99,
		Note: fmt.Sprintf("max %s, %d samples", loadgen.Short(s.Max), s.Count),
	})
}

// lag measures the time from a post's acknowledgement by one node until a client without
// the author's session can read it on another.
func (b *bench) lag(ctx context.Context) error {
	if len(b.Nodes) < 2 {
		return nil
	}
	b.Say("replication lag")
	var took []time.Duration
	for n := range lagSamples {
		id, at, err := b.post(ctx, b.people[n%len(b.people)], n)
		acknowledged := time.Now()
		if err != nil {
			return err
		}
		others := slices.DeleteFunc(b.nodes.Order(), func(n *loadgen.Node) bool { return n.Base() == at })
		if err := awaitPost(ctx, others[0].Client, id); err != nil {
			return err
		}
		took = append(took, time.Since(acknowledged))
	}
	b.latency("replication lag", took)
	return nil
}

// awaitPost polls a node until it has a post.
func awaitPost(ctx context.Context, at *client.Client, id string) error {
	for begun := time.Now(); ; {
		_, err := load.Account{}.As(at).GetPost(ctx, id)
		switch {
		case err == nil:
			return nil
		case client.StatusOf(err) != http.StatusNotFound && !loadgen.Retryable(err):
			return err
		case time.Since(begun) > arriveTimeout:
			return fmt.Errorf("post %s has not arrived after %s: %w", id, arriveTimeout, err)
		}
	}
}

// delivery measures two latencies with event streams: from a post's acknowledgement until
// all followers, who are spread over the nodes, have received it, and from a like until
// the author has received the notification.
func (b *bench) delivery(ctx context.Context) error {
	b.Say(fmt.Sprintf("delivery to %d followers, and notifications", followers))
	people, err := b.signUp(ctx, "stream", followers+1, 0)
	if err != nil {
		return err
	}
	author, readers := people[0], people[1:]
	err = each(ctx, readers, func(ctx context.Context, _ int, p *person) error {
		return load.Follow(ctx, b.nodes, p.Account, author.ID)
	})
	if err != nil {
		return err
	}
	listening, stop := context.WithCancel(ctx)
	streams, listening := errgroup.WithContext(listening)
	defer func() { stop(); _ = streams.Wait() }()
	posts, notified, ready := make(chan arrival, followers), make(chan arrival, 1), make(chan struct{}, len(people))
	nodes := b.nodes.All()
	streams.Go(func() error { return listen(listening, author.As(nodes[0].Client), "notifications", ready, notified) })
	for i, reader := range readers {
		at := reader.As(nodes[i%len(nodes)].Client)
		streams.Go(func() error { return listen(listening, at, "home", ready, posts) })
	}
	for range people {
		select {
		case <-ready:
		case <-listening.Done():
			return context.Cause(listening)
		}
	}
	return b.deliveries(ctx, author, readers, posts, notified)
}

// arrival records when a stream delivered a post, or a notification about one.
type arrival struct {
	post string
	at   time.Time
}

// collect waits until n streams have delivered a post or a notification about it, and returns the
// time of each since begun. It waits at most arriveTimeout.
func collect(ctx context.Context, from <-chan arrival, post string, n int, begun time.Time) (took []time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, arriveTimeout)
	defer cancel()
	for len(took) < n {
		select {
		case h := <-from:
			if h.post == post {
				took = append(took, max(0, h.at.Sub(begun)))
			}
		case <-ctx.Done():
			return took
		}
	}
	return took
}

// deliveries repeatedly creates a post, waits until all readers have received it, and has one of
// them like it. It ends early if too many deliveries are missed.
func (b *bench) deliveries(ctx context.Context, author person, readers []person, posts, notified <-chan arrival) error {
	var first, last, notices []time.Duration
	missed := 0
	for n := 0; n < deliverySamples && missed < mostMissed; n++ {
		id, _, err := b.post(ctx, author, n)
		if err != nil {
			return err
		}
		took := collect(ctx, posts, id, len(readers), time.Now())
		if len(took) == len(readers) {
			first, last = append(first, slices.Min(took)), append(last, slices.Max(took))
		}
		missed += len(readers) - len(took)
		var begun time.Time
		_, err = b.nodes.Do(ctx, load.RetryTimeout, func(ctx context.Context, c *client.Client) error {
			begun = time.Now()
			return readers[n%len(readers)].As(c).Like(ctx, id)
		})
		if err != nil {
			return err
		}
		took = collect(ctx, notified, id, 1, begun)
		notices, missed = append(notices, took...), missed+1-len(took)
	}
	b.latency("post in the first follower's stream", first)
	b.latency(fmt.Sprintf("post in the streams of all %d followers", len(readers)), last)
	b.latency("like to notification, by SSE", notices)
	b.report.add(Line{What: "not delivered to a stream", Value: float64(missed), Unit: "events",
		Goal: "<= 0", Met: missed == 0, Note: "within " + arriveTimeout.String()})
	return ctx.Err()
}

// listen sends to out the arrival time of each post and each like notification of a stream, until
// ctx ends. It signals on ready at the first event. Like any client, it resumes a stream that ends,
// and skips duplicates.
func listen(ctx context.Context, c *client.Client, channel string, ready chan<- struct{}, out chan<- arrival) error {
	last, seen := "", map[string]bool{}
	for {
		options := client.StreamOptions{Channels: []string{channel}, After: last}
		err := c.Stream(ctx, options, func(e client.StreamEvent) error {
			if last == "" {
				ready <- struct{}{} // buffered: every stream signals once
			}
			last = cmp.Or(e.ID, last)
			h := arrival{at: time.Now()}
			var item struct {
				ID   string
				Kind social.NotificationKind
				Post struct{ ID string }
			}
			if err := json.Unmarshal(e.Data, &item); err != nil {
				return err
			}
			switch {
			case e.Event == "post":
				h.post = item.ID
			case e.Event == "notification" && item.Kind == social.NotifyLike:
				h.post = item.Post.ID
			}
			if h.post == "" || seen[h.post] {
				return nil
			}
			seen[h.post] = true
			select {
			case out <- h:
			case <-ctx.Done():
			}
			return ctx.Err()
		})
		if client.StatusOf(err) != 0 && !loadgen.Retryable(err) {
			return err
		}
		if loadgen.Pause(ctx, 100*time.Millisecond) != nil {
			return nil // the measurement has ended
		}
	}
}
