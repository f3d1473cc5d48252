package readers

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"grapevine/services/social"
)

// post is what an author knows of an acknowledged post.
type post struct {
	id, key string
	by      account
	made    period
	// texts has the last text that was acknowledged, and the later ones whose outcome is unknown.
	texts []string
	// mayBeDeleted means that its deletion was requested, and deleted is when that succeeded.
	mayBeDeleted bool
	deleted      time.Time
}

// Chat has each author take some turns, a pause apart, while the reader's apps poll.
func (c *Community) Chat(ctx context.Context, turns int, pause time.Duration) {
	polling, stop := context.WithCancel(ctx)
	var pollers sync.WaitGroup
	for _, p := range c.pollers {
		pollers.Go(func() {
			for wait := pause; sleep(polling, wait); wait += wait / 8 { // it slows down while the authors wait for a fault to end
				_ = c.poll(ctx, p, "") // the next poll tries again
			}
		})
	}
	c.Write(ctx, turns, pause)
	stop()
	pollers.Wait()
}

// Write is Chat while no app polls.
func (c *Community) Write(ctx context.Context, turns int, pause time.Duration) {
	var writers sync.WaitGroup
	made := make([][]*post, len(c.authors))
	for i, by := range c.authors {
		writers.Go(func() {
			own := slices.DeleteFunc(slices.Clone(c.posts), func(p *post) bool { return p.by != by || p.mayBeDeleted })
			for turn := 0; turn < turns && sleep(ctx, time.Duration(c.draw(int(2*pause)))); turn++ {
				switch roll := c.draw(8); {
				case roll == 0 && len(own) > 1:
					c.delete(ctx, own[0])
					own = own[1:]
				case roll <= 2 && len(own) > 0:
					c.edit(ctx, own[len(own)-1])
				default:
					if p := c.post(ctx, by); p != nil {
						own, made[i] = append(own, p), append(made[i], p)
					}
				}
			}
		})
	}
	writers.Wait()
	c.posts = append(c.posts, slices.Concat(made...)...)
}

// newText returns a text that begins with a post's key, and puts it into all of the reader's lists.
func (c *Community) newText(key string) string {
	return fmt.Sprint(key, " @the_reader #readers ", c.draw(1<<30))
}

// post returns nil if the post was not acknowledged.
func (c *Community) post(ctx context.Context, by account) *post {
	p := &post{key: fmt.Sprint("post-", c.draw(1<<30)), by: by, made: period{from: time.Now()}}
	p.texts = []string{c.newText(p.key)}
	var made struct{ ID string }
	r := request{by: by, key: p.key, out: &made}
	r.line, r.body = "POST /v1/posts", object{"text": p.texts[0], "visibility": "public"}
	if c.draw(2) == 0 {
		r.line, r.body = "POST /api/v1/statuses", object{"status": p.texts[0], "visibility": "public"}
	}
	if !c.insist(ctx, r) {
		return nil
	}
	p.id, p.made.to = made.ID, time.Now()
	if at := social.TimeOf(p.id); at.Before(p.made.from.Add(-time.Second)) || at.After(p.made.to.Add(time.Second)) {
		c.fail(DatedRight, "%s was made at %s, and is dated %s", p.key, p.made.from.UTC(), at)
	}
	return p
}

// edit changes a post twice. It does not repeat a request that fails.
func (c *Community) edit(ctx context.Context, p *post) {
	for range 2 {
		text, isDropped := c.newText(p.key), false
		r := request{line: "PATCH /v1/posts/" + p.id, by: p.by, body: object{"text": text}, isDropped: &isDropped}
		if c.draw(3) > 0 {
			r.line, r.body = "PUT /api/v1/statuses/"+p.id, object{"status": text}
		}
		if c.try(ctx, r) == nil {
			p.texts = nil
		}
		if p.texts = append(p.texts, text); isDropped {
			sleep(ctx, 4*time.Second) // no node could wait for the end of its lease
		}
	}
}

func (c *Community) delete(ctx context.Context, p *post) {
	if p.mayBeDeleted = true; c.try(ctx, request{line: "DELETE /v1/posts/" + p.id, by: p.by}) == nil {
		p.deleted = time.Now()
	}
}
