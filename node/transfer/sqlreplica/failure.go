package sqlreplica

import (
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
	driver "modernc.org/sqlite"
	codes "modernc.org/sqlite/lib"
)

// ErrShared is returned if another program writes to the tables at the same time.
var ErrShared = errors.New("another program has changed the tables")

// ErrForeign is returned if a table exists that no replica created.
var ErrForeign = errors.New("the database contains a table that belongs to another program")

// Failure is an error of the database, not of the feed.
type Failure struct {
	error
	Do string // advice for the database's operator
	// Transient means that PostgreSQL was unreachable or aborted the transaction. Follow can be
	// called again.
	Transient bool
}

// Unwrap returns the cause.
func (f Failure) Unwrap() error { return f.error }

const howToName = "use sqlite:grapevine.db or postgres://USER@HOST/DATABASE"

const resumeNote = "; then run this command again to resume"

// failure adds advice to a database error.
func failure(err error) Failure {
	var known Failure
	if errors.As(err, &known) {
		return known
	}
	do := "check the database's error log" + resumeNote
	var lite *driver.Error
	var server *pgconn.PgError
	switch {
	case errors.Is(err, ErrShared):
		do = "stop the other grapevine replica, or give this one its own database"
	case errors.Is(err, ErrForeign):
		do = "use an empty database or a new file"
	case errors.As(err, &lite):
		do = sqliteAdvice(lite.Code(), do)
	case errors.As(err, &server):
		do = postgresAdvice(server.Code, do)
	case errors.As(err, new(*pgconn.ParseConfigError)):
		do = howToName
	case errors.As(err, new(*net.OpError)), errors.As(err, new(*pgconn.ConnectError)):
		do = "check that PostgreSQL is running and accepts connections" + resumeNote
	}
	return Failure{err, do, transient(err)}
}

// transient reports whether an error results from a PostgreSQL restart or failover, or from a
// deadlock with a reader.
func transient(err error) bool {
	var server *pgconn.PgError
	if errors.As(err, &server) {
		// Connection exceptions, transaction rollbacks, operator interventions, too many
		// connections, and a read-only standby.
		return slices.ContainsFunc([]string{"08", "40", "57", "53300", "25006"}, func(code string) bool { return strings.HasPrefix(server.Code, code) })
	}
	return errors.As(err, new(*net.OpError)) || errors.As(err, new(*pgconn.ConnectError)) || pgconn.SafeToRetry(err) ||
		errors.Is(err, pgconn.ErrConnClosed) || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
}

const diskFullAdvice = "free some space on its disk" + resumeNote

// sqliteAdvice returns advice for an SQLite result code, whose low byte is the primary code.
func sqliteAdvice(code int, otherwise string) string {
	switch code & 0xff {
	case codes.SQLITE_FULL, codes.SQLITE_IOERR:
		return diskFullAdvice
	case codes.SQLITE_NOTADB:
		return "use a SQLite file or a new file"
	case codes.SQLITE_CANTOPEN, codes.SQLITE_READONLY, codes.SQLITE_PERM:
		return "use a file in an existing, writable directory"
	case codes.SQLITE_BUSY, codes.SQLITE_LOCKED:
		return "stop the program that is writing to the file" + resumeNote
	}
	return otherwise
}

// postgresAdvice returns advice for a PostgreSQL error code.
func postgresAdvice(code, otherwise string) string {
	switch code {
	case "53100":
		return diskFullAdvice
	case "28P01", "28000":
		return "set PGPASSWORD, or write the password to ~/.pgpass"
	case "3D000":
		return "create the database first, for example with `createdb`"
	case "42501":
		return "let this user create tables: GRANT CREATE ON SCHEMA public TO …"
	}
	return otherwise
}

// foreign returns the error for a table of another program.
func foreign(table string) error { return fmt.Errorf("%w: %s", ErrForeign, table) }
