package sqlreplica

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"time"

	_ "modernc.org/sqlite" // the driver "sqlite"

	"grapevine/node/transfer/tables"
)

var epoch = time.Unix(0, 0).UTC()

// sqlite is an SQLite database file.
type sqlite struct {
	db       *sql.DB
	conn     *sql.Conn
	prepared map[string]*sql.Stmt
}

// sqliteTime is a time layout that SQLite's functions and other programs can read. SQLAlchemy reads
// the fraction as microseconds.
const sqliteTime = "2006-01-02 15:04:05.000000"

var sqliteDialect = dialect{
	kinds: map[tables.Kind]string{tables.Text: "TEXT", tables.Integer: "INTEGER", tables.Time: "DATETIME", tables.Boolean: "BOOLEAN"},
	value: func(v any) any {
		if at, ok := v.(time.Time); ok {
			return at.Format(sqliteTime)
		}
		return v
	},
	last: "PRAGMA journal_mode = WAL", // others can read while this program writes
}

func openSQLite(ctx context.Context, file string) (database, error) {
	if file == "" || strings.HasPrefix(file, "//") {
		return nil, Failure{error: errors.New("sqlite: must be followed by the path of a file"), Do: howToName}
	}
	// A power cut may lose the last commits, but each is lost together with its cursor.
	options := url.Values{"_pragma": {"synchronous(NORMAL)", "foreign_keys(1)", "busy_timeout(10000)", "cache_size(-65536)"}}
	db, err := sql.Open("sqlite", "file:"+(&url.URL{Path: file}).EscapedPath()+"?"+options.Encode())
	if err != nil {
		return nil, err
	}
	conn, err := db.Conn(ctx)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, errors.Join(err, db.Close()))
	}
	return &sqlite{db, conn, map[string]*sql.Stmt{}}, nil
}

func (s *sqlite) dialect() dialect { return sqliteDialect }

func (s *sqlite) run(ctx context.Context, all []statement) (err error) {
	if _, err := s.conn.ExecContext(ctx, "BEGIN IMMEDIATE"); err != nil {
		return err
	}
	defer func() {
		if err != nil {
			// The transaction must be rolled back even if ctx has ended. If the disk is full, it
			// already has been.
			_, _ = s.conn.ExecContext(context.WithoutCancel(ctx), "ROLLBACK")
		}
	}()
	var last sql.Result
	for _, one := range all {
		if last, err = s.exec(ctx, one); err != nil {
			return err
		}
	}
	if n, err := last.RowsAffected(); err == nil && n == 0 && len(all[len(all)-1].args) > 0 {
		return ErrShared
	}
	_, err = s.conn.ExecContext(ctx, "COMMIT")
	return err
}

func (s *sqlite) exec(ctx context.Context, one statement) (sql.Result, error) {
	if len(one.args) == 0 { // a one-off statement that creates or drops something
		return s.conn.ExecContext(ctx, one.sql)
	}
	stmt := s.prepared[one.sql]
	if stmt == nil {
		var err error
		if stmt, err = s.conn.PrepareContext(ctx, one.sql); err != nil {
			return nil, err
		}
		s.prepared[one.sql] = stmt
	}
	return stmt.ExecContext(ctx, one.args...)
}

func (s *sqlite) query(ctx context.Context, text string, columns int) (rows [][]string, err error) {
	found, err := s.conn.QueryContext(ctx, text)
	if err != nil {
		return nil, err
	}
	defer found.Close()
	for found.Next() {
		row, into := fields(columns)
		if err := found.Scan(into...); err != nil {
			return nil, err
		}
		rows = append(rows, row)
	}
	return rows, found.Err()
}

func (s *sqlite) tables(ctx context.Context) (map[string][]string, error) {
	rows, err := s.query(ctx, "SELECT t.name, c.name FROM sqlite_schema t JOIN pragma_table_info(t.name) c WHERE t.type IN ('table', 'view')", 2)
	return grouped(rows), err
}

func (s *sqlite) close() error {
	var all []error
	for _, stmt := range s.prepared {
		all = append(all, stmt.Close())
	}
	return errors.Join(append(all, s.conn.Close(), s.db.Close())...)
}
