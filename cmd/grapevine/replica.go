package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"grapevine/node/client"
	"grapevine/node/transfer/sqlreplica"
)

type replicaVerb struct {
	operator `embed:""`

	To     string `required:"" placeholder:"DATABASE" help:"sqlite:FILE, or postgres://USER@HOST/DATABASE."`
	Once   bool   `help:"Exit once the tables are up to date."`
	Direct bool   `help:"Also copy direct posts, which are private."`
}

// Help implements kong.HelpProvider.
func (replicaVerb) Help() string {
	return `Creates tables of accounts, posts, follows, likes and more in a SQL database, and keeps them up to
date until you press Ctrl-C. When restarted, against any node, it resumes where it stopped.

  grapevine replica --to sqlite:grapevine.db --data /var/lib/grapevine
  grapevine replica --to postgres://me@localhost/grapevine --secret-file secret
  sqlite3 grapevine.db 'SELECT tag, count(*) AS n FROM post_tags GROUP BY tag ORDER BY n DESC LIMIT 10'

You can read the tables while it runs. Do not write to them: your changes may be overwritten and never
reach the cluster. Passwords, tokens and keys are not copied. grapevine_replica.behind is 0 when the
tables are up to date; updated_at is the time of the last check, at most 15 s ago while this runs.

Put the PostgreSQL password in PGPASSWORD or ~/.pgpass: other users of this machine can see flags.`
}

func (v *replicaVerb) Run(c *console) error {
	api, err := v.client(c)
	if err != nil {
		return err
	}
	db, err := sqlreplica.Open(c.ctx, v.To, v.Direct)
	if err != nil {
		return withDatabaseAdvice(err)
	}
	defer db.Close()
	say := &replicaProgress{c: c}
	db.OnCommit = say.update
	nodes := []*client.Client{api} // the first one is in use
	for wait := minRetry; ; wait = min(2*wait, maxRetry) {
		if others := otherNodes(c.ctx, nodes[0]); len(others) > 0 {
			nodes = append(nodes[:1], others...)
		}
		began := time.Now()
		err := db.Follow(c.ctx, nodes[0].Changes, v.Once)
		var p *client.Problem
		answered := errors.As(err, &p)
		if time.Since(began) > maxRetry {
			wait = minRetry
		}
		var asked *url.Error
		if errors.As(err, &asked) {
			err = asked.Err // its URL contains a cursor of several kilobytes
		}
		var failure sqlreplica.Failure
		switch {
		case err == nil:
			return nil
		case errors.As(err, &failure) && !failure.Transient:
			return withDatabaseAdvice(err)
		case failure.Transient:
			fmt.Fprintf(c.err, "The database does not answer (%v); trying again in %s.\n", err, wait)
			if !pause(c.ctx, wait) {
				return nil
			}
			continue
		case answered && p.RetryAfter == 0 && p.Status < http.StatusInternalServerError, // a retry would get the same error
			!answered && len(nodes) == 1 && !say.begun: // the address may not be a node at all
			return c.withAdvice(err)
		}
		from := nodes[0].Base()
		nodes = append(nodes[1:], nodes[0])
		fmt.Fprintf(c.err, "Lost the feed from %s (%v); continuing with %s.\n", from, err, nodes[0].Base())
		if !pause(c.ctx, wait) {
			return nil
		}
	}
}

// The pauses between attempts to reach a node or the database.
const (
	minRetry = 500 * time.Millisecond
	maxRetry = 10 * time.Second
)

// otherNodes returns clients for the other nodes, any of which can resume the feed.
func otherNodes(ctx context.Context, api *client.Client) (others []*client.Client) {
	ctx, cancel := context.WithTimeout(ctx, minTimeout)
	defer cancel()
	members, err := api.Members(ctx)
	if err != nil {
		return nil // an application key may not list them, and the feed request reports other errors
	}
	for _, m := range members {
		if at := client.URL(m.HTTP); !m.Self && m.Alive && m.HTTP != "" && (client.OnLoopback(api.Base()) || !client.OnLoopback(at)) {
			others = append(others, api.At(at))
		}
	}
	return others
}

func withDatabaseAdvice(err error) error {
	var f sqlreplica.Failure
	if errors.As(err, &f) {
		return &hinted{err, f.Do}
	}
	return err
}

// replicaProgress prints a replica's progress: once a second while it is behind, and when it has
// caught up.
type replicaProgress struct {
	c     *console
	begun bool
	last  sqlreplica.Progress // the last progress printed, and when
	at    time.Time
}

func (p *replicaProgress) update(now sqlreplica.Progress) {
	if !p.begun {
		p.begun, p.last.Behind, p.at = true, 1, time.Now()
	}
	if now.Behind == 0 && p.last.Behind > 0 || now.Behind > 0 && time.Since(p.at) >= time.Second {
		p.say(now)
	}
}

func (p *replicaProgress) say(now sqlreplica.Progress) {
	rate := float64(now.Rows-p.last.Rows) / time.Since(p.at).Seconds()
	p.last, p.at = now, time.Now()
	if p.c.json {
		_ = p.c.encode(now) // the next line fails, too
		return
	}
	state := "up to date"
	if now.Behind > 0 {
		state = fmt.Sprintf("%.0f rows per second, about %d behind", rate, now.Behind)
	}
	fmt.Fprintf(p.c.out, "%s, %s\n", count(now.Changes, "change"), state)
}
