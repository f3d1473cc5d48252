package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"sync/atomic"
	"time"

	"grapevine/node/client"
	"grapevine/node/transfer/dump"
)

type exportVerb struct {
	operator `embed:""`
	Dir      string `arg:"" help:"The folder to write to."`
	Format   string `default:"parquet" enum:"parquet,ndjson" placeholder:"FORMAT" help:"Format of the files: ${enum}. (${default})"`
	Since    string `placeholder:"TIME" help:"Export only data created or changed since then: a date such as 2026-01-31, or an RFC 3339 time."`
	Direct   bool   `help:"Include direct posts."`
}

// Help implements kong.HelpProvider.
func (exportVerb) Help() string {
	return `Writes the cluster's data to files that DuckDB, pandas and Spark read directly: a folder for each
table, with a file for each partition. The tables are those of grapevine replica.

  grapevine export monday --data /var/lib/grapevine
  duckdb -c "SELECT u.username, count(*) FROM 'monday/posts/*.parquet' p
             JOIN 'monday/users/*.parquet' u ON u.id = p.author_id GROUP BY 1 ORDER BY 2 DESC"
  python -c "import pandas; print(pandas.read_parquet('monday/follows'))"

Each partition is a consistent snapshot, and all of an account's data is in one partition. If the
export is interrupted, run the same command again to write the missing partitions. With --since,
deletions are not included, but polls that were still open at that time are. Passwords and tokens
are never exported.`
}

func (v *exportVerb) Run(c *console) error {
	api, err := v.client(c)
	if err != nil {
		return err
	}
	plan := dump.Plan{Format: v.Format, Direct: v.Direct}
	if plan.Since, err = parseSince(v.Since); err != nil {
		return err
	}
	ring, err := api.Ring(c.ctx)
	if err != nil {
		return c.withAdvice(err)
	}
	plan.Cluster, plan.Partitions = ring.Cluster, ring.Partitions
	folder, err := dump.Open(v.Dir, plan)
	if errors.Is(err, dump.ErrOther) {
		return &hinted{err, "choose another folder, or repeat the command that created this one"}
	}
	if err != nil {
		return &hinted{err, "choose a writable folder"}
	}
	var rows, done atomic.Int64
	all, err := api.EachPartition(c.ctx, func(p int) bool { return !folder.Has(p) }, func(ctx context.Context, node *client.Client, partition int) error {
		part := folder.Part(partition)
		defer part.Close()
		if err := node.ExportPartition(ctx, partition, plan.Since, v.Direct, func(l client.Change) error { return part.Add(l.Type, l.Object) }); err != nil {
			return err
		}
		n, err := part.Commit()
		rows.Add(int64(n))
		done.Add(1)
		return err
	})
	if err != nil {
		do := "run the command again to write the missing partitions"
		if errors.As(err, new(*fs.PathError)) {
			do = "check that the disk has free space, and run the command again"
		}
		return &hinted{err, do}
	}
	report := exportReport{v.Dir, all, int(done.Load()), rows.Load()}
	if c.json {
		return c.encode(report)
	}
	fmt.Fprintf(c.out, "%s has all %d partitions; %d of them, with %d rows, were written now.\n", report.Dir, report.Partitions, report.Written, report.Rows)
	return nil
}

// exportReport is the output for an export.
type exportReport struct {
	Dir        string `json:"dir"`
	Partitions int    `json:"partitions"`
	Written    int    `json:"written"` // of these, written by this run
	Rows       int64  `json:"rows"`
}

// parseSince parses a date, or a date and time. An empty one is the zero time.
func parseSince(s string) (at time.Time, err error) {
	if s == "" {
		return at, nil
	}
	for _, layout := range []string{time.DateOnly, time.RFC3339} {
		if at, err = time.Parse(layout, s); err == nil {
			return at.UTC(), nil
		}
	}
	return at, usage{fmt.Errorf("--since: %q is neither a date such as 2026-01-31 nor a time such as 2026-01-31T15:04:05Z", s)}
}
