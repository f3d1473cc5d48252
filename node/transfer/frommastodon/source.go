package frommastodon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"text/template"
	"time"

	"github.com/jackc/pgx/v5"
)

// workers is the number of chunks that are read, converted and written at once.
const workers = 3

// source is Mastodon's database as it was at one moment. It can only be read.
type source struct {
	idle    chan pgx.Tx
	conns   []*pgx.Conn
	columns map[string]bool // TABLE and TABLE.COLUMN
	release string
	last    int64 // its latest migration
	now     time.Time
	cutoff  time.Time // before which remote posts have expired
	duplicates
	floors string // see notificationFloors
}

// releases has the last migration of each release of Mastodon, newest first.
var releases = []struct {
	migration int64
	name      string
}{
	{20260805130216, "4.7"}, {20260611150940, "4.6"}, {20251023210145, "4.5"}, {20250627132728, "4.4"}, {20241007071624, "4.3"}, {20230907150100, "4.2"},
	{oldestMigration, "4.1"}, {20221104133904, "4.0"}, {20220316233212, "3.5"}, {0, "3.4 or older"},
}

// The schemas that are known. A newer one is judged by its tables and columns.
const oldestMigration, newestMigration = 20221206114142, 20260812154114

func openSource(ctx context.Context, url string) (_ *source, err error) {
	cfg, err := pgx.ParseConfig(url)
	if err != nil {
		return nil, &Error{errors.New("--database is not a PostgreSQL URL"), "write it as postgres://USER@HOST/DATABASE, and put the password in PGPASSWORD"}
	}
	cfg.DefaultQueryExecMode = pgx.QueryExecModeExec // so that each range gets its own plan
	s := &source{idle: make(chan pgx.Tx, workers), columns: map[string]bool{}}
	defer func() {
		if err != nil {
			s.close()
		}
	}()
	for snapshot := ""; len(s.conns) < workers; {
		if snapshot, err = s.connect(ctx, cfg, snapshot); err != nil {
			return nil, &Error{fmt.Errorf("connect to the database: %w", err), "check --database; the password can be in PGPASSWORD"}
		}
	}
	var name string
	err = s.each(ctx, `select distinct unnest(array[relname::text, relname || '.' || attname]) from pg_class c join pg_attribute on attrelid = c.oid
		where relkind in ('r', 'p') and attnum > 0 and not attisdropped and pg_table_is_visible(c.oid) and relnamespace <> 'pg_catalog'::regnamespace`, nil, []any{&name}, func() error {
		s.columns[name] = true
		return nil
	})
	if err != nil {
		return nil, err
	}
	if err := s.checkSchema(ctx); err != nil {
		return nil, err
	}
	return s, cmp.Or(s.one(ctx, notificationFloors, &s.floors), s.findDuplicates(ctx))
}

// connect adds a connection that sees a snapshot or, if that is "", makes one.
func (s *source) connect(ctx context.Context, cfg *pgx.ConnConfig, snapshot string) (string, error) {
	conn, err := pgx.ConnectConfig(ctx, cfg)
	if err != nil {
		return "", err
	}
	s.conns = append(s.conns, conn)
	tx, err := conn.BeginTx(ctx, pgx.TxOptions{IsoLevel: pgx.RepeatableRead, AccessMode: pgx.ReadOnly})
	if err != nil {
		return "", err
	}
	if snapshot == "" {
		err = tx.QueryRow(ctx, "select pg_export_snapshot(), now()").Scan(&snapshot, &s.now)
	} else {
		_, err = tx.Exec(ctx, "set transaction snapshot '"+snapshot+"'")
	}
	if err == nil { // it waits for the cluster at times, and must leave the processors to Mastodon
		_, err = tx.Exec(ctx, `select set_config(name, '0', true) from pg_settings
			where name in ('idle_in_transaction_session_timeout', 'statement_timeout', 'transaction_timeout', 'jit', 'max_parallel_workers_per_gather')`)
	}
	if err == nil { // or PostgreSQL may read a whole table for each chunk
		_, err = tx.Exec(ctx, `select set_config('random_page_cost', '1', true), set_config('work_mem', '16MB', true)`)
	}
	s.idle <- tx
	return snapshot, err
}

func (s *source) checkSchema(ctx context.Context) error {
	if !s.has("schema_migrations") || !s.has("accounts.username") || !s.has("statuses") {
		return &Error{errors.New("the database is not Mastodon's"), "give --database the one in Mastodon's DB_NAME, such as postgres://mastodon@localhost/mastodon_production"}
	}
	var last int64
	if err := s.one(ctx, `select coalesce(max(version::bigint), 0) from schema_migrations where version ~ '^\d{1,18}$'`, &last); err != nil {
		return err
	}
	s.last = last
	for _, r := range releases {
		if s.release = r.name; last >= r.migration {
			break
		}
	}
	if last < oldestMigration {
		return &Error{
			fmt.Errorf("the database is that of Mastodon %s (migration %d); this release knows the schemas of 4.1 to %s", s.release, last, releases[0].name),
			"upgrade Mastodon to 4.1 or later first",
		}
	}
	return nil
}

func (s *source) close() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	for _, conn := range s.conns {
		_ = conn.Close(ctx) // nothing was written
	}
}

// has reports whether there is a table, or a TABLE.COLUMN.
func (s *source) has(name string) bool { return s.columns[name] }

// isMember returns the condition that an account's number is that of a member who has not been deleted.
func isMember(id string) string {
	return "exists (select from users member where member.account_id = " + id + ")"
}

// expand fills in a query, which is a template. That hides the differences between releases.
func (s *source) expand(query string) (string, error) {
	column := func(alias, table, name, otherwise string) string {
		if s.has(table + "." + name) {
			return alias + "." + name
		}
		return otherwise
	}
	account := func(a string) string { // an accountRef
		return fmt.Sprintf("row(%[1]s.id, %[1]s.created_at, %[1]s.username, %[1]s.domain, %[1]s.uri, %[2]s, %[1]s.domain is null and not %[3]s)",
			a, s.scheme(a, column(a, "accounts", "id_scheme", "0")), isMember(a+".id"))
	}
	t, err := template.New("").Funcs(template.FuncMap{
		"has": s.has, "column": column, "account": account,
		"post": func(p, author string) string {
			return fmt.Sprintf("row(%[1]s.id, %[1]s.created_at, %[1]s.uri, %[2]s)", p, account(author))
		}, // a postRef
		"chunk":  func(id string) string { return id + " > $1::bigint and " + id + " <= $2::bigint" },
		"now":    func() string { return "timestamp '" + s.now.UTC().Format(time.DateTime) + "'" },
		"after":  func(migration int64) bool { return s.last > migration },
		"member": isMember, "same": s.same, "hasCopies": s.hasCopies, "naming": func(id string) string { return lookUp(s.names, id) },
		"recent": func(alias string) string {
			return alias + ".created_at > timestamp '" + s.cutoff.UTC().Format(time.DateOnly) + "'"
		},
		"floors": func() string { return s.floors },
	}).Parse(query)
	var expanded strings.Builder
	if err == nil {
		err = t.Execute(&expanded, nil)
	}
	return expanded.String(), err
}

// each runs a query, and calls visit after scanning each row.
func (s *source) each(ctx context.Context, query string, args, into []any, visit func() error) error {
	query, err := s.expand(query)
	if err != nil {
		return err
	}
	select {
	case tx := <-s.idle:
		defer func() { s.idle <- tx }()
		rows, _ := tx.Query(ctx, query, args...) // ForEachRow returns the error
		if _, err := pgx.ForEachRow(rows, into, visit); err != nil {
			return &Error{fmt.Errorf("read the database: %w", err), "correct that, and run the command again; it goes on where it stopped"}
		}
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// one runs a query that has one row.
func (s *source) one(ctx context.Context, query string, into ...any) error {
	return s.each(ctx, query, nil, into, func() error { return nil })
}

// row is a record as the database returns it.
type row struct {
	number int64
	hash   int64 // never 0
	json   []byte
}

// hashed returns a query for the number, the hash and the JSON of a table's records. The hashes of a chunk can be added up.
func hashed(t *table, salt int64, where string) string {
	return `select id, (hashtextextended(json, ` + strconv.FormatInt(salt, 10) + `) >> 24) | 1 as hash, json
		from (select id::bigint, row_to_json(record)::text as json from (` + t.query + `) record ` + where + ` offset 0) records`
}

// hashes returns the hashes of the records in a chunk, by their numbers. If duplicate rows give a number several records, the highest hash counts.
func (s *source) hashes(ctx context.Context, t *table, salt int64, c *chunk) (map[int64]int64, error) {
	all := make(map[int64]int64, c.Count)
	var r row
	return all, s.each(ctx, `select id, hash from (`+hashed(t, salt, "")+`) chunk`, []any{c.After, c.last}, []any{&r.number, &r.hash}, func() error {
		if t.conflicts.admit(&r) && (all[r.number] == 0 || r.hash > all[r.number]) {
			all[r.number] = r.hash
		}
		return nil
	})
}

// rows returns the records of a chunk or, unless that is nil, only those with some numbers.
func (s *source) rows(ctx context.Context, t *table, salt int64, c *chunk, only []int64) (all []row, err error) {
	where, args := "", []any{c.After, c.last}
	if only != nil {
		where, args = "where id = any ($3::bigint[])", append(args, only)
	}
	var r row
	err = s.each(ctx, hashed(t, salt, where), args, []any{&r.number, &r.hash, &r.json}, func() error {
		if t.conflicts.admit(&r) {
			all = append(all, r)
		}
		return nil
	})
	slices.SortFunc(all, func(a, b row) int { return cmp.Or(cmp.Compare(a.number, b.number), cmp.Compare(b.hash, a.hash)) })
	return slices.CompactFunc(all, func(a, b row) bool { return a.number == b.number }), err
}

// keys returns the numbers of up to limit rows in a chunk.
func (s *source) keys(ctx context.Context, t *table, c *chunk, limit int) (all []int64, _ error) {
	var n int64
	err := s.each(ctx, `select id::bigint from (select id from `+t.keys+`) keys where {{chunk "id"}} limit $3`, []any{c.After, c.last, limit}, []any{&n}, func() error {
		all = append(all, n)
		return nil
	})
	return all, err
}

// cuts returns the numbers after which a chunk has to be cut, so that each piece has up to size records.
func (s *source) cuts(ctx context.Context, t *table, c *chunk, size int) (all []int64, err error) {
	var n int64
	query := `select id::bigint from (select id, row_number() over (order by id) as n, lead(id) over (order by id) as next
		from (select id from ` + t.keys + `) keys where {{chunk "id"}}) numbered where n % ` + strconv.Itoa(size) + ` = 0 and next is not null order by id`
	err = s.each(ctx, query, []any{c.After, c.last}, []any{&n}, func() error {
		all = append(all, n)
		return nil
	})
	return all, err
}
