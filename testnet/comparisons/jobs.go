package main

import (
	"context"
	"errors"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
)

// Jobs is a common kind of job queue: a PostgreSQL table, in which each worker locks the next row
// that no other has locked.
type Jobs struct{ pool *pgxpool.Pool }

// Jobs creates the job table in the database of the posts.
func (h *Homes) Jobs(ctx context.Context) (*Jobs, error) {
	_, err := h.posts.Exec(ctx, `CREATE TABLE IF NOT EXISTS jobs (id bigserial PRIMARY KEY, payload jsonb NOT NULL,
		priority int NOT NULL DEFAULT 0, run_at timestamptz NOT NULL DEFAULT now(), state text NOT NULL DEFAULT 'waiting',
		attempts int NOT NULL DEFAULT 0, leased_until timestamptz, finished_at timestamptz);
		CREATE INDEX IF NOT EXISTS jobs_next ON jobs (priority DESC, run_at, id) WHERE state = 'waiting'`)
	return &Jobs{h.posts}, err
}

// Add puts a job into the queue.
func (j *Jobs) Add(ctx context.Context, payload string) error {
	_, err := j.pool.Exec(ctx, `INSERT INTO jobs (payload) VALUES ($1)`, payload)
	return err
}

// Lease gives a worker the next job for a minute. It polls until there is one: the statement also
// finds none if another worker took its row a moment ago.
func (j *Jobs) Lease(ctx context.Context) (id int64, payload string, err error) {
	for err = pgx.ErrNoRows; errors.Is(err, pgx.ErrNoRows); {
		id, payload, err = j.lease(ctx)
	}
	return id, payload, err
}

func (j *Jobs) lease(ctx context.Context) (id int64, payload string, err error) {
	err = j.pool.QueryRow(ctx, `UPDATE jobs SET state = 'leased', attempts = attempts + 1,
		leased_until = now() + interval '1 minute' WHERE id = (
		SELECT id FROM jobs WHERE state = 'waiting' AND run_at <= now()
		ORDER BY priority DESC, run_at, id LIMIT 1 FOR UPDATE SKIP LOCKED)
		RETURNING id, payload`).Scan(&id, &payload)
	return id, payload, err
}

// Complete records that a job is done.
func (j *Jobs) Complete(ctx context.Context, id int64) error {
	_, err := j.pool.Exec(ctx, `UPDATE jobs SET state = 'done', finished_at = now()
		WHERE id = $1 AND state = 'leased'`, id)
	return err
}
