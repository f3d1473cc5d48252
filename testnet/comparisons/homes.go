package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/gomodule/redigo/redis"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"grapevine/testnet/internal/peers"
)

// homeLength is how many posts each home timeline keeps.
const homeLength = 800

// Homes is the design that many social networks start with: PostgreSQL stores the posts, durably on
// one disk, and Redis a list of the newest posts for each user's home timeline, in memory only.
type Homes struct {
	dir             string
	postgres, redis *peers.Server
	posts           *pgxpool.Pool
	homes           *redis.Pool
}

// StartHomes starts both servers with their default settings, for the given number of concurrent
// clients. Their data is stored in a temporary directory that all users can access, because
// PostgreSQL does not run as root.
func StartHomes(ctx context.Context, clients int) (*Homes, error) {
	dir, err := os.MkdirTemp("", "grapevine-peers-")
	if err != nil {
		return nil, err
	}
	h := &Homes{dir: dir}
	err = os.Chmod(dir, 0o711)
	if err == nil {
		err = h.startPostgres(ctx, filepath.Join(dir, "postgres"), clients)
	}
	if err == nil {
		err = h.startRedis(ctx, filepath.Join(dir, "redis"), clients)
	}
	if err != nil {
		return nil, errors.Join(err, h.Close())
	}
	return h, nil
}

// postgresProgram returns the path of a program of PostgreSQL. Debian does not put them in
// the PATH.
func postgresProgram(name string) (string, error) {
	if path, err := exec.LookPath(name); err == nil {
		return path, nil
	}
	found, err := filepath.Glob(filepath.Join("/usr/lib/postgresql/*/bin", name))
	if err != nil || len(found) == 0 {
		return "", fmt.Errorf("%s is not installed", name)
	}
	return slices.Max(found), nil
}

func (h *Homes) startPostgres(ctx context.Context, dir string, clients int) error {
	initdb, err := postgresProgram("initdb")
	if err != nil {
		return err
	}
	server, err := postgresProgram("postgres")
	if err != nil {
		return err
	}
	free, err := peers.Ports(1)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	create := exec.CommandContext(ctx, initdb,
		"--pgdata", dir, "--username", "bench", "--auth", "trust", "--encoding", "UTF8", "--locale", "C")
	create.Dir = dir
	if err := peers.As(create, "postgres", dir); err != nil {
		return err
	}
	if out, err := create.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", initdb, err, out)
	}
	h.postgres, err = peers.Start("postgres", dir, server,
		"-D", dir, "-h", "127.0.0.1", "-p", strconv.Itoa(free[0]), "-k", "", "-N", strconv.Itoa(clients+10))
	if err != nil {
		return err
	}
	url := fmt.Sprintf("postgres://bench@127.0.0.1:%d/postgres?sslmode=disable&pool_max_conns=%d", free[0], clients)
	h.posts, err = pgxpool.New(ctx, url)
	if err != nil {
		return err
	}
	return h.postgres.Await(ctx, func(ctx context.Context) error {
		_, err := h.posts.Exec(ctx, `CREATE TABLE IF NOT EXISTS posts (id bigserial PRIMARY KEY, author int NOT NULL,
			text text NOT NULL, created_at timestamptz NOT NULL DEFAULT now())`)
		return err
	})
}

func (h *Homes) startRedis(ctx context.Context, dir string, clients int) error {
	free, err := peers.Ports(1)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	h.redis, err = peers.Start("", dir, "redis-server",
		"--bind", "127.0.0.1", "--port", strconv.Itoa(free[0]), "--dir", dir)
	if err != nil {
		return err
	}
	h.homes = &redis.Pool{MaxIdle: clients, DialContext: func(ctx context.Context) (redis.Conn, error) {
		return redis.DialContext(ctx, "tcp", fmt.Sprint("127.0.0.1:", free[0]), redis.DialReadTimeout(time.Minute))
	}}
	return h.redis.Await(ctx, func(context.Context) error {
		conn := h.homes.Get()
		defer conn.Close()
		_, err := conn.Do("PING")
		return err
	})
}

func home(user int) string { return "home:" + strconv.Itoa(user) }

// Post stores a post and adds it to the home timelines of its readers.
func (h *Homes) Post(ctx context.Context, author int, text string, readers []int) error {
	var id int64
	const insert = `INSERT INTO posts (author, text) VALUES ($1, $2) RETURNING id`
	if err := h.posts.QueryRow(ctx, insert, author, text).Scan(&id); err != nil {
		return err
	}
	conn := h.homes.Get()
	defer conn.Close()
	for _, reader := range readers {
		list := home(reader)
		if err := errors.Join(conn.Send("LPUSH", list, id), conn.Send("LTRIM", list, 0, homeLength-1)); err != nil {
			return err
		}
	}
	_, err := conn.Do("") // sends the pipeline, and reads its replies
	return err
}

// Row is a post in a home timeline.
type Row struct {
	ID     int64
	Author int
	Text   string
}

// Home returns the newest posts of a user's home timeline.
func (h *Homes) Home(ctx context.Context, user, limit int) ([]Row, error) {
	conn := h.homes.Get()
	ids, err := redis.Int64s(conn.Do("LRANGE", home(user), 0, limit-1))
	if err = errors.Join(err, conn.Close()); err != nil {
		return nil, err
	}
	rows, err := h.posts.Query(ctx, `SELECT id, author, text FROM posts WHERE id = ANY($1) ORDER BY id DESC`, ids)
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, pgx.RowToStructByPos[Row])
}

// Close stops both servers.
func (h *Homes) Close() error {
	var errs []error
	if h.posts != nil {
		h.posts.Close()
	}
	if h.homes != nil {
		errs = append(errs, h.homes.Close())
	}
	for _, s := range []*peers.Server{h.postgres, h.redis} {
		if s != nil {
			errs = append(errs, s.Close())
		}
	}
	errs = append(errs, os.RemoveAll(h.dir))
	return errors.Join(errs...)
}
