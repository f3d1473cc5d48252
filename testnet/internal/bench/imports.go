package bench

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"sync"
	"time"

	"grapevine/node/client"
	"grapevine/node/ops/loadgen"
	"grapevine/services/social"
)

// importedEachSecond is the number of posts in an import, for each second of Config.Duration.
const importedEachSecond = 2000

// imports measures, on every cluster, what an import costs members, and what they cost the import.
func (b *bench) imports(ctx context.Context) error {
	for _, t := range b.targets {
		if err := b.importsInto(ctx, t); err != nil {
			return fmt.Errorf("%s: %w", t.Name, err)
		}
		b.show()
	}
	return nil
}

func (b *bench) importsInto(ctx context.Context, t *target) error {
	posts := max(int(b.Duration.Seconds()*importedEachSecond), 100)
	b.Say(fmt.Sprintf("%s: %d requests a second, and two imports of %d posts", t.Name, lightRate, posts))
	if _, err := t.awaitIdle(ctx, 0); err != nil {
		return err
	}
	quiet, err := t.withMembers(ctx, func() error { return loadgen.Pause(ctx, b.Duration) })
	if err != nil {
		return err
	}
	var shared time.Duration
	busy, err := t.withMembers(ctx, func() (err error) {
		shared, err = t.timeImport(ctx, posts)
		return err
	})
	if err != nil {
		return err
	}
	if _, err := t.drain(ctx); err != nil { // this outlasts the time for which a cluster counts as in use
		return err
	}
	alone, err := t.timeImport(ctx, posts)
	if err != nil {
		return err
	}
	b.report.add(Line{What: b.label("import without members", t), Value: alone.Seconds(), Unit: "s",
		Note: fmt.Sprintf("%d posts, until fanned out and indexed", posts)})
	b.report.add(Line{What: "  with members", Value: shared.Seconds(), Unit: "s",
		Ratio: shared.Seconds() / alone.Seconds(), Of: "import without members"})
	before, during := quiet.line("  members' p99 before"), busy.line("  members' p99 meanwhile")
	if before.Value > 0 {
		during.Ratio, during.Of = during.Value/before.Value, before.What
	}
	b.report.add(before)
	b.report.add(during)
	return nil
}

// timeImport imports new accounts with their posts through the first node.
func (t *target) timeImport(ctx context.Context, posts int) (time.Duration, error) {
	source := unique("old")
	file, operator := oldCommunity(source, posts), t.nodes.All()[0].With(client.WithToken(t.Operator))
	began := time.Now()
	done, err := operator.Bulk(ctx, file, client.BulkOptions{Source: source}, func(social.BulkLine) {})
	if err == nil && (!done.Complete || done.Refused > 0) {
		err = fmt.Errorf("the import is incomplete: %+v", done)
	}
	if err == nil {
		err = t.awaitAtMost(ctx, lightBacklog, backlogs)
	}
	return time.Since(began), err
}

// oldCommunity returns a bulk file. For every 100 posts it has an account, 10 follows, 10 hashtags and 20 likes.
func oldCommunity(prefix string, posts int) *bytes.Buffer {
	var file bytes.Buffer
	line := func(format string, values ...any) { fmt.Fprintf(&file, "{"+format+"}\n", values...) }
	users := max(posts/100, 20)
	for n := range users {
		line(`"type":"user","id":%d,"username":"%s_%[1]d"`, n, prefix)
	}
	for n := range posts {
		words, at := text(n), time.Now().Add(time.Duration(n-posts)*time.Minute).Unix()
		if n%10 == 0 {
			words += fmt.Sprintf(" #tag%d", n%997)
			line(`"type":"follow","user":%d,"other":%d`, n/10%users, (n/10+1+n/10/users)%users)
		}
		line(`"type":"post","id":%d,"author":%d,"text":%q,"created_at":%d`, n, n%users, words, at)
		if n%5 == 0 {
			line(`"type":"like","user":%d,"post":%d`, (n/5+1)%users, n)
		}
	}
	return &file
}

// withMembers is underLightLoad for the target's people, who post and read their own posts in turn.
func (t *target) withMembers(ctx context.Context, do func() error) (p period, err error) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	conns, began := connect(len(t.people), t.addrs()), time.Now()
	defer conns.close()
	var mu sync.Mutex
	var clients sync.WaitGroup
	for i, member := range t.people {
		requests := [][]byte{
			render(http.MethodPost, "/v1/posts", member.Token, fmt.Appendf(nil, `{"text":%q}`, text(i))),
			render(http.MethodGet, "/v1/users/me/posts", member.Token, nil),
		}
		clients.Go(func() {
			for turn := 0; ; turn++ {
				due := began.Add(time.Duration(turn*len(conns)+i) * time.Second / lightRate)
				if loadgen.Pause(ctx, time.Until(due)) != nil || ctx.Err() != nil {
					return
				}
				_, err := conns[i].call(requests[(turn+i)%len(requests)])
				mu.Lock()
				if p.took = append(p.took, time.Since(due)); err != nil {
					p.failed++
				}
				mu.Unlock()
			}
		})
	}
	err = do()
	stop()
	clients.Wait()
	return p, err
}
