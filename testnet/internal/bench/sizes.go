package bench

import (
	"bytes"
	"context"
	"fmt"
	"path/filepath"
	"strconv"
	"time"

	"grapevine/node/ops/loadgen"
	"grapevine/testnet/internal/dataset"
)

// An account has oldPosts of its own, and then a usual or a large number of replies to others.
const oldPosts, usualSize, largeSize = 25, 500, 50_000

// talker returns an author with n replies, somebody who follows only the author, and a post with n/10 likes and replies.
func talker(n int) *dataset.Dataset {
	const author, follower, other = 0, 1, 2
	d := &dataset.Dataset{Kind: "size" + strconv.Itoa(n), Age: 48 * time.Hour, Follows: []dataset.Follow{{From: follower, To: author}}}
	for i := range n / 10 {
		d.Users, d.Likes = append(d.Users, dataset.User{Username: d.Kind + "_" + strconv.Itoa(i)}), append(d.Likes, dataset.Like{User: i})
	}
	add := func(n, author int, text string, parent func(int) int) {
		for i := range n {
			d.Posts = append(d.Posts, dataset.Post{Author: author, Text: text, ReplyTo: parent(i), Age: 24 * time.Hour})
		}
	}
	add(10, other, "a question", func(int) int { return dataset.NoReply })
	add(oldPosts, author, "long ago #rare", func(int) int { return dataset.NoReply })
	add(n, author, "an answer", func(i int) int { return i % 10 })
	return d
}

// sizes measures single requests about an account of the usual size, and about one that is a hundred times as large.
func (b *bench) sizes(ctx context.Context) error {
	for _, t := range b.targets {
		for _, n := range []int{usualSize, largeSize} {
			b.Say(fmt.Sprintf("%s: an account with %d replies", t.Name, n))
			if err := b.size(ctx, t, n); err != nil {
				return err
			}
			b.show()
		}
	}
	return nil
}

func (b *bench) size(ctx context.Context, t *target, n int) error {
	d := talker(n)
	p := newPopulation(d, 2, b.Words)
	_, err := p.importOnce(ctx, t.nodes, t.Operator, filepath.Join(t.Dir, "bench"), d)
	if err == nil {
		err = p.logIn(ctx, t.nodes, d)
	}
	if err == nil {
		_, err = t.drain(ctx)
	}
	if err != nil {
		return err
	}
	account, page, post, token := "/api/v1/accounts/"+p.members[0].ID, "/@"+p.members[0].name, "/api/v1/statuses/"+p.members[2].posts[0].id, p.members[1].Token
	c := &conn{addr: t.Nodes[0].Addr}
	defer c.close()
	for _, r := range []struct{ what, path, token string }{
		{"the profile", account, token}, {"its posts without replies", account + "/statuses?exclude_replies=true", token},
		{"its posts with a hashtag", account + "/statuses?tagged=rare", token}, {"its posts with media", account + "/statuses?only_media=true", ""},
		{"its public page", page, ""}, {"its RSS feed", page + ".rss", ""}, {"the follower's home", "/api/v1/timelines/home", token},
		{"the popular post", post, token}, {"its thread", post + "/context", token},
	} {
		var took []float64
		var last reply
		for range b.Rounds + 1 {
			began := time.Now()
			if last, err = c.call(render("GET", r.path, r.token, nil)); err != nil {
				return fmt.Errorf("%s: %w", r.what, err)
			}
			took = append(took, time.Since(began).Seconds()*1000)
		}
		b.report.add(Line{What: b.label(fmt.Sprintf("%d replies: %s", n, r.what), t), Value: took[0], Unit: "ms",
			Note: fmt.Sprintf("the first time; then %.1f ms; %d old posts", loadgen.Median(took[1:]), bytes.Count(last.body, []byte("long ago")))})
	}
	return nil
}
