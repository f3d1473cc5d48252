// Package frommastodon copies a Mastodon server into a cluster. It reads Mastodon's database and files, turns them
// into our rows, and sends those to services/transfer/takeover on a node. DESIGN.md explains how.
package frommastodon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"grapevine/services/federation"
	"grapevine/services/transfer/takeover"
	"grapevine/store/archive"
)

// Config describes a run. Only ChunkSize, Named and Progress are optional.
type Config struct {
	Database string // a PostgreSQL URL
	Env      Env
	Media    archive.Opener
	Node     Node
	Release  string // of this program

	// DryRun reads and converts everything, and writes nothing.
	DryRun bool
	// CopyOnly is for a Mastodon that still serves. The cluster then stays closed to sign-ups and other servers.
	CopyOnly bool
	// AcceptDifferences opens the cluster even if the comparison finds some.
	AcceptDifferences bool
	// ChunkSize is the number of records that are compared and written together. 0 means 5,000.
	ChunkSize int
	// Named is told, one call at a time, everything that a note or a difference is about. The Report has only the first 100,000 of each.
	Named func(note, name string)
	// Progress is told, one call at a time, what is being done and how many of the records have been dealt with.
	Progress func(what string, done, total int)
}

// Migration is a run that has checked both sides, and holds a snapshot of the database.
type Migration struct {
	cfg    Config
	source *source
	target *target
	media  *mediaStore
	tables []*table

	columnKeys [][]byte

	site         settings
	restrictions takeover.Restrictions
	lifted       lifted

	began      time.Time // the first run's start, so that every run makes the same rows
	hasEnded   bool      // an earlier run has opened the cluster
	remoteDays int
	translator federation.Translator

	mu          sync.Mutex
	report      Report
	done, total int
}

// Open connects to both sides, and fails if the run could not succeed. It changes nothing. The caller must call Close.
func Open(ctx context.Context, cfg Config) (_ *Migration, err error) {
	m := &Migration{cfg: cfg, target: &target{node: cfg.Node, release: cfg.Release}}
	if m.source, err = openSource(ctx, cfg.Database); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			m.Close()
		}
	}()
	for _, t := range tables(cfg.Env) {
		if m.source.has(t.needs) && !(t.isLive && cfg.CopyOnly) {
			m.tables = append(m.tables, &t)
		}
	}
	m.report = Report{Mastodon: m.source.release, DryRun: cfg.DryRun, CopyOnly: cfg.CopyOnly}
	if err := cmp.Or(m.checkColumns(ctx), m.checkSecrets(ctx)); err != nil {
		return nil, err
	}
	if m.media, err = m.findMedia(ctx); err != nil {
		return nil, err
	}
	if err := m.chooseSettings(ctx); err != nil {
		return nil, err
	}
	_, err = m.begin(ctx, true)
	return m, err
}

// Close disconnects from the database.
func (m *Migration) Close() { m.source.close() }

// Mastodon names the release whose schema the database has.
func (m *Migration) Mastodon() string { return m.source.release }

func (m *Migration) begin(ctx context.Context, dryRun bool) (takeover.Reply, error) {
	env := m.cfg.Env
	b := takeover.Begin{DryRun: dryRun, Domain: env.Domain, PushKey: env.pushKey}
	if env.handleDomain != env.Domain {
		b.HandleDomain = env.handleDomain
	}
	const instance = `select coalesce((select min(created_at)::text from accounts where domain is null), ''), coalesce((select username from accounts where id = -99), '')`
	if err := m.source.one(ctx, instance, &b.Source, &b.InstanceName); err != nil {
		return takeover.Reply{}, err
	}
	return m.target.begin(ctx, b)
}

// Run copies what the cluster lacks, removes what Mastodon no longer has, and compares both sides. After any
// failure, another run goes on from there.
func (m *Migration) Run(ctx context.Context) (Report, error) {
	started := time.Now()
	begun, err := m.begin(ctx, m.cfg.DryRun)
	if err == nil && !m.cfg.DryRun {
		err = m.restrict(ctx) // before anything arrives that they protect
	}
	if err != nil {
		return m.report, err
	}
	state := begun.Takeover
	if m.hasEnded = state.HasEnded; m.hasEnded {
		m.note(Note{Text: "an earlier run has opened the cluster, so its settings change only where Mastodon's have become stricter since; see `grapevine community`"})
	}
	if m.hasEnded && m.cfg.CopyOnly {
		m.note(Note{Text: "this run has closed the cluster to sign-ups and other servers again"})
	}
	m.began, m.translator = state.Began, federation.NewTranslator(m.cfg.Env.Domain, state.Began)
	m.chooseRetention(begun.RemoteDays)
	ofSettings := len(m.report.Notes)
	// Removals come first: a follow that was ended and made again is two records with one row.
	if err := each(ctx, m.tables, m.prepare); err != nil {
		return m.report, err
	}
	backward := slices.Clone(m.tables)
	slices.Reverse(backward)
	for _, stage := range []struct {
		tables []*table
		do     func(context.Context, *table) error
	}{{backward, m.findChanges}, {m.tables, m.copyChanges}, {m.tables, m.verify}} {
		for _, t := range stage.tables {
			if err := stage.do(ctx, t); err != nil {
				return m.report, err
			}
		}
	}
	if err := m.listLeftOut(ctx); err != nil {
		return m.report, err
	}
	sortNotes(m.report.Notes[ofSettings:])
	if err := m.listUnknown(ctx); err != nil {
		return m.report, err
	}
	// Once the cluster has been open, its members make differences, so they must not keep it closed.
	isFit := len(m.report.Differences) == 0 || m.cfg.AcceptDifferences || m.hasEnded
	if m.report.Opened = isFit && !m.cfg.DryRun && !m.cfg.CopyOnly; m.report.Opened {
		err = m.finish(ctx)
	}
	m.report.Seconds = time.Since(started).Seconds()
	return m.report, err
}

// checkColumns fails if the database lacks a table or a column that a query needs.
func (m *Migration) checkColumns(ctx context.Context) error {
	return each(ctx, m.tables, func(ctx context.Context, t *table) error {
		_, err := m.source.hashes(ctx, t, 0, &chunk{})
		if e, ok := errors.AsType[*pgconn.PgError](err); ok && slices.Contains([]string{"42703", "42P01"}, e.Code) {
			return &Error{
				fmt.Errorf("the %s cannot be read: %s; this release knows the schemas of Mastodon 4.1 to %s", t.name, e.Message, releases[0].name),
				"finish Mastodon's migrations, or use a newer release of Grapevine",
			}
		}
		return err
	})
}

// prepare counts the rows of a table, and finds those that cannot come whatever they contain.
func (m *Migration) prepare(ctx context.Context, t *table) (err error) {
	var n int
	var unnumbered []int64
	if err := m.source.one(ctx, "select count(*), array_agg(coalesce(id, 0)::bigint) filter (where coalesce(id, 0) <= 0) from (select id from "+t.keys+") keys", &n, &unnumbered); err != nil {
		return err
	}
	if m.tally(func(*Report) { m.total += n }); t.skips != "" {
		m.leaveOut(t, "whose ID is not positive", unnumbered...)
	}
	t.conflicts, err = m.source.conflicts(ctx, t.excludes)
	return err
}

// progress adds to the records that have been dealt with.
func (m *Migration) progress(what string, records int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.done += records; m.cfg.Progress != nil {
		m.cfg.Progress(what, min(m.done, m.total), m.total)
	}
}

// tally changes the report. It is safe for concurrent use.
func (m *Migration) tally(change func(*Report)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	change(&m.report)
}

// Error is a failure that the operator can correct.
type Error struct {
	Err error
	Do  string // what to do next
}

func (e *Error) Error() string { return e.Err.Error() }
func (e *Error) Unwrap() error { return e.Err }
