package sqlreplica

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"grapevine/node/transfer/tables"
)

// postgres is a PostgreSQL database.
type postgres struct {
	conn     *pgx.Conn
	numbered map[string]string // statements with their ? placeholders rewritten to $1, $2 and so on
}

var postgresDialect = dialect{
	kinds:    map[tables.Kind]string{tables.Text: "text", tables.Integer: "bigint", tables.Time: "timestamptz", tables.Boolean: "boolean"},
	bytewise: ` COLLATE "C"`,
	comments: true,
	value: func(v any) any {
		if text, ok := v.(string); ok {
			return strings.ReplaceAll(text, "\x00", "") // PostgreSQL text cannot contain NUL
		}
		return v
	},
}

const connectTime = 15 * time.Second

func openPostgres(ctx context.Context, to string) (database, error) {
	config, err := pgx.ParseConfig(to)
	if err != nil {
		return nil, err
	}
	if !strings.Contains(to, "default_query_exec_mode") {
		// No prepared statements: behind a pooler, each transaction may have another connection.
		config.DefaultQueryExecMode = pgx.QueryExecModeExec
	}
	config.ConnectTimeout = cmp.Or(config.ConnectTimeout, connectTime)
	conn, err := pgx.ConnectConfig(ctx, config)
	if err != nil {
		return nil, err
	}
	return &postgres{conn, map[string]string{}}, nil
}

func (p *postgres) dialect() dialect { return postgresDialect }

// run sends all statements in one batch, so that latency to the server does not matter.
func (p *postgres) run(ctx context.Context, all []statement) error {
	tx, err := p.conn.Begin(ctx)
	if err != nil {
		return err
	}
	defer func() { _ = tx.Rollback(context.WithoutCancel(ctx)) }() // a no-op after a commit
	for len(all) > 0 && len(all[0].args) == 0 {                    // later statements may depend on these, and a batch is prepared before it runs
		if _, err := tx.Exec(ctx, all[0].sql); err != nil {
			return fmt.Errorf("%.80s: %w", all[0].sql, err)
		}
		all = all[1:]
	}
	if len(all) == 0 {
		return tx.Commit(ctx)
	}
	batch := &pgx.Batch{}
	for _, one := range all {
		batch.Queue(p.number(one.sql), one.args...)
	}
	results := tx.SendBatch(ctx, batch)
	changed := int64(0)
	for _, one := range all {
		tag, err := results.Exec()
		if err != nil {
			return errors.Join(fmt.Errorf("%.80s: %w", one.sql, err), results.Close())
		}
		changed = tag.RowsAffected()
	}
	if err := results.Close(); err != nil {
		return err
	}
	if changed == 0 {
		return ErrShared
	}
	return tx.Commit(ctx)
}

func (p *postgres) number(sql string) string {
	known, ok := p.numbered[sql]
	if !ok {
		for i, piece := range strings.Split(sql, "?") {
			if i > 0 {
				known += "$" + strconv.Itoa(i)
			}
			known += piece
		}
		p.numbered[sql] = known
	}
	return known
}

func (p *postgres) query(ctx context.Context, sql string, columns int) (rows [][]string, err error) {
	found, err := p.conn.Query(ctx, sql)
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(found, func(r pgx.CollectableRow) ([]string, error) {
		row, into := fields(columns)
		return row, r.Scan(into...)
	})
}

func (p *postgres) tables(ctx context.Context) (map[string][]string, error) {
	rows, err := p.query(ctx, "SELECT table_name::text, column_name::text FROM information_schema.columns WHERE table_schema = current_schema()", 2)
	return grouped(rows), err
}

func (p *postgres) close() error { return p.conn.Close(context.Background()) }
