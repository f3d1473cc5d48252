package load

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"time"

	"grapevine/node/client"
	"grapevine/node/ops/loadgen"
	"grapevine/services/accounts/users"
	"grapevine/services/social"
	"grapevine/testnet/internal/dataset"
)

// BulkThreshold is the number of items from which a dataset is loaded in bulk. Smaller ones are
// loaded as users would create them: one by one, through all nodes.
const BulkThreshold = 5000

// part is one kind of item in a dataset. Each item is a line of a file.
type part struct {
	what string
	of   int
	line func(i int) any
	note func(i int, l social.BulkLine) error // records the result of one item
}

// InBulk loads a dataset by POST /v1/bulk, for which it needs the operator token. It is idempotent:
// existing data is left unchanged.
func InBulk(ctx context.Context, cfg Config, operator string) ([]Phase, error) {
	var phases []Phase
	now := time.Now()
	parts := []part{cfg.userLines(now), cfg.followLines(), cfg.postLines(now)}
	if len(cfg.Data.Likes) > 0 {
		parts = append(parts, cfg.likeLines())
	}
	for _, p := range parts {
		phase, err := cfg.inBulk(ctx, operator, p)
		phases = append(phases, phase)
		if err != nil {
			return phases, fmt.Errorf("load %s of %s: %w", p.what, cfg.Data.Kind, err)
		}
	}
	for first := 0; first < len(cfg.Data.Follows); first += FollowChunk {
		if err := cfg.Journal.follows(first); err != nil {
			return phases, err
		}
	}
	return phases, nil
}

func (c Config) userLines(now time.Time) part {
	created := now.Add(-c.Data.Age)
	cheap := users.Cost{Memory: 8, Time: 1, Threads: 1} // the passwords are not secret
	return part{"users", len(c.Data.Users), func(i int) any {
		u := c.Data.Users[i]
		return social.BulkUser{
			Type: "user", ID: strconv.Itoa(i), Username: u.Username, DisplayName: u.DisplayName, Bio: u.Bio, PasswordHash: users.Hash(c.Data.Password(i), cheap),
			CreatedAt: &created,
		}
	}, func(i int, l social.BulkLine) error {
		if l.ID == "" {
			return refused(l)
		}
		return c.Journal.user(i, Account{ID: l.ID})
	}}
}

func refused(l social.BulkLine) error { return fmt.Errorf("line %d: %s %s", l.Line, l.Field, l.Detail) }

func (c Config) followLines() part {
	return part{"follows", len(c.Data.Follows), func(i int) any {
		f := c.Data.Follows[i]
		return social.BulkFollow{Type: "follow", User: strconv.Itoa(f.From), Other: strconv.Itoa(f.To)}
	}, func(_ int, l social.BulkLine) error { return refused(l) }}
}

func (c Config) likeLines() part {
	return part{"likes", len(c.Data.Likes), func(i int) any {
		l := c.Data.Likes[i]
		return social.BulkLike{Type: "like", User: strconv.Itoa(l.User), Post: strconv.Itoa(l.Post)}
	}, func(_ int, l social.BulkLine) error { return refused(l) }}
}

// postLines gives posts times that keep their order, up to now.
func (c Config) postLines(now time.Time) part {
	return part{"posts", len(c.Data.Posts), func(i int) any {
		p, at := c.Data.Posts[i], now.Add(time.Duration(i-len(c.Data.Posts))*time.Millisecond-c.Data.Posts[i].Age)
		l := social.BulkPost{Type: "post", ID: strconv.Itoa(i), Author: strconv.Itoa(p.Author), Text: p.Text, CreatedAt: &at}
		if p.ReplyTo != dataset.NoReply {
			l.ReplyTo = strconv.Itoa(p.ReplyTo)
		}
		return l
	}, func(i int, l social.BulkLine) error {
		if l.ID == "" {
			return c.Journal.refused(i, http.StatusUnprocessableEntity)
		}
		return c.Journal.post(i, l.ID)
	}}
}

// inBulk sends a part to a node, and to others if that fails.
func (c Config) inBulk(ctx context.Context, operator string, p part) (Phase, error) {
	meter := c.Meter(p.what+" of "+c.Data.Kind, p.of)
	defer meter.Done()
	start := time.Now()
	var done social.BulkDone
	var wrong error // an error in the data, which other nodes would reject too
	err := loadgen.Retry(ctx, RetryTimeout, func() (err error) {
		for _, node := range c.Nodes.Order() {
			file := p.file(meter)
			options := client.BulkOptions{Source: "testnet-" + c.Data.Kind, IDs: true}
			done, err = node.With(client.WithToken(operator)).Bulk(ctx, file, options, func(l social.BulkLine) {
				if wrong == nil {
					wrong = p.note(l.Line-1, l)
				}
			})
			_ = file.Close() // stops the writer, if the node has not read to the end
			if err == nil && !done.Complete {
				err = errors.New(done.Detail)
			}
			if wrong != nil || err == nil {
				return nil
			}
		}
		return err
	})
	return Phase{
		What: p.what, Done: done.Users + done.Follows + done.Posts + done.Likes, Before: done.Unchanged, Refused: done.Refused, Took: time.Since(start),
	}, errors.Join(err, wrong)
}

// file returns the lines of a part.
func (p part) file(meter Meter) io.ReadCloser {
	file, lines := io.Pipe()
	go func() {
		out := json.NewEncoder(lines)
		var err error
		for i := 0; i < p.of && err == nil; i++ {
			err = out.Encode(p.line(i))
			meter.Add(1)
		}
		lines.CloseWithError(err)
	}()
	return file
}
