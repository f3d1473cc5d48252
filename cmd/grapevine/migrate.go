package main

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/schollz/progressbar/v3"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/transfer/frommastodon"
	"grapevine/store/archive"
	"grapevine/store/backupstore"
)

type migrateVerbs struct {
	Mastodon migrateMastodonVerb `cmd:"" help:"Take over a Mastodon server, with its domain, logins, posts and follows."`
}

type migrateMastodonVerb struct {
	operator    `embed:""`
	destructive `embed:""`
	Database    string `required:"" placeholder:"URL" help:"Mastodon's PostgreSQL database. It is only read. The password can be in PGPASSWORD."`
	Env         string `required:"" placeholder:"FILE" help:"Mastodon's environment file, such as .env.production."`
	Media       string `required:"" placeholder:"DIR" help:"Mastodon's directory public/system, or s3://BUCKET/PREFIX."`
	Report      string `placeholder:"FILE" help:"Save the whole report in this file, with a line for every row that is left out or changed."`
	DryRun      bool   `help:"Read everything and change nothing. Say what will come, what cannot, and how much disk it needs."`
	CopyOnly    bool   `help:"Do not open the cluster afterwards, because Mastodon goes on serving. This is the default while Mastodon answers at its address."`

	AcceptDifferences bool `help:"Open the cluster even if it differs from Mastodon."`
}

// Help implements kong.HelpProvider.
func (migrateMastodonVerb) Help() string {
	return `The cluster must have no accounts, and its --public-url must be Mastodon's address.

  grapevine migrate mastodon --database postgres://mastodon@localhost/mastodon_production \
    --env live/.env.production --media live/public/system --data /var/lib/grapevine

Run it once while Mastodon serves. Then stop Mastodon, run it again, and point the proxy at the cluster.
Each run copies only what has changed, and goes on after a crash. It ends by comparing both sides; the
exit code is 1 if there is a difference that it has not announced, and the cluster then stays closed.`
}

func (v *migrateMastodonVerb) Run(c *console) error {
	cfg, err := v.config(c)
	if err != nil {
		return err
	}
	meter := &migrationMeter{out: c.err}
	if !c.json {
		cfg.Progress = meter.show
	}
	file, err := os.OpenFile(cmp.Or(v.Report, os.DevNull), os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return &hinted{err, "give --report a file that you can write"}
	}
	defer file.Close()
	saved := bufio.NewWriter(file)
	cfg.Named = func(note, name string) { fmt.Fprintf(saved, "%s\t%s\n", note, name) }
	m, err := frommastodon.Open(c.ctx, cfg)
	if err != nil {
		return withMigrationAdvice(c, err)
	}
	defer m.Close()
	if !v.DryRun {
		what := "take over"
		if cfg.CopyOnly {
			what = "copy, while it still serves,"
		}
		if err := v.confirm(c, "%s Mastodon %s at %s", what, m.Mastodon(), cfg.Env.Domain); err != nil {
			return err
		}
	}
	report, err := m.Run(c.ctx)
	if meter.close(); err != nil {
		return withMigrationAdvice(c, err)
	}
	if c.json {
		err = c.encode(report)
	} else {
		err = printMigration(c.out, report, cfg.Env.Domain)
	}
	if unsaved := errors.Join(printMigration(saved, report, cfg.Env.Domain), saved.Flush(), file.Close()); unsaved != nil {
		return &hinted{unsaved, "run the command again with another --report"}
	}
	if err != nil || len(report.Differences) == 0 || report.Opened && v.AcceptDifferences {
		return err
	}
	do := "run the command again; unless members have changed these things here, do not switch while a difference stays"
	if !report.Opened && !report.CopyOnly {
		do = "run the command again; if a difference stays and is harmless, add --accept-differences to open the cluster"
	}
	return &hinted{errors.New("the cluster differs from Mastodon"), do}
}

func (v *migrateMastodonVerb) config(c *console) (cfg frommastodon.Config, err error) {
	cfg = frommastodon.Config{Database: v.Database, Release: node.Version(), DryRun: v.DryRun}
	cfg.AcceptDifferences = v.AcceptDifferences
	if cfg.Node, err = v.client(c); err != nil {
		return cfg, err
	}
	const giveEnv = "give --env the file that Mastodon runs with, such as .env.production"
	file, err := os.Open(v.Env)
	if err != nil {
		return cfg, &hinted{err, giveEnv}
	}
	defer file.Close()
	if cfg.Env, err = frommastodon.ParseEnv(file); err != nil {
		do := giveEnv
		if e, ok := errors.AsType[*frommastodon.Error](err); ok {
			do = e.Do
		}
		return cfg, &hinted{fmt.Errorf("%s %w", v.Env, err), do}
	}
	at, err := archive.ParseLocation(v.Media)
	if err == nil {
		cfg.Media, err = backupstore.Open(at)
	}
	if err != nil {
		return cfg, usage{fmt.Errorf("--media %w", err)}
	}
	cfg.CopyOnly = !v.DryRun && (v.CopyOnly || isMastodonAt(c.ctx, cfg.Env.Domain))
	return cfg, nil
}

// isMastodonAt reports whether another program than Grapevine answers at a domain.
func isMastodonAt(ctx context.Context, domain string) bool {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+domain+"/nodeinfo/2.0", nil)
	if err != nil {
		return false
	}
	req.URL.RawQuery = fmt.Sprint(time.Now().UnixNano()) // a proxy may have cached the answer
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return false
	}
	defer resp.Body.Close()
	var info struct{ Software struct{ Name string } }
	_ = json.NewDecoder(io.LimitReader(resp.Body, 1<<20)).Decode(&info) // a proxy's error page has no name
	return info.Software.Name != "" && info.Software.Name != "grapevine"
}

func withMigrationAdvice(c *console, err error) error {
	if e, ok := errors.AsType[*frommastodon.Error](err); ok {
		return &hinted{err, e.Do}
	}
	if p, ok := errors.AsType[*client.Problem](err); ok && p.Status == http.StatusConflict {
		what, do, _ := strings.Cut(p.Detail, "; ")
		return &hinted{reworded{err, what}, do}
	}
	if !errors.As(err, new(*client.Problem)) && !errors.As(err, new(*url.Error)) {
		return &hinted{err, "run the command again; it goes on where it stopped"}
	}
	return c.withAdvice(err)
}

// migrationMeter shows progress: as a bar in a terminal, and otherwise as a line now and then.
type migrationMeter struct {
	out   io.Writer
	bar   *progressbar.ProgressBar
	shown time.Time
}

func (m *migrationMeter) show(what string, done, total int) {
	if !isTerminal(m.out) {
		if time.Since(m.shown) > 10*time.Second {
			m.shown = time.Now()
			fmt.Fprintf(m.out, "%d of %d records: %s\n", done, total, what)
		}
		return
	}
	if m.bar == nil {
		m.bar = progressbar.NewOptions(total+1, progressbar.OptionSetWriter(m.out), progressbar.OptionShowCount(), progressbar.OptionThrottle(100*time.Millisecond),
			progressbar.OptionShowDescriptionAtLineEnd(), progressbar.OptionSetWidth(30))
	}
	m.bar.Describe(what)
	_ = m.bar.Set(done) // a bar that cannot be drawn must not stop the work
}

func (m *migrationMeter) close() {
	if m.bar != nil {
		_ = m.bar.Clear()
	}
}

func printMigration(out io.Writer, r frommastodon.Report, domain string) error {
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	if r.DryRun {
		fmt.Fprintf(w, "RECORDS\tIN MASTODON %s\tWILL COME\n", r.Mastodon)
	} else {
		fmt.Fprintf(w, "RECORDS\tIN MASTODON %s\tIN THE CLUSTER\tLEFT OUT\tWRITTEN NOW\tREMOVED NOW\n", r.Mastodon)
	}
	written := 0
	for _, t := range r.Tables {
		if written += t.Written; r.DryRun {
			fmt.Fprintf(w, "%s\t%d\t%d\n", t.Name, t.Source, t.Written)
		} else {
			fmt.Fprintf(w, "%s\t%d\t%d\t%d\t%d\t%d\n", t.Name, t.Source, t.Cluster, t.LeftOut, t.Written, t.Removed)
		}
	}
	printNotes(w, "What does not come, or comes changed (--report FILE names all)", r.Notes)
	printNotes(w, "Differences", r.Differences)
	if r.DryRun {
		fmt.Fprintf(w, "\nEach copy needs about %s of disk: %s for rows, and %s for %s. The cluster keeps up to three copies, and needs as much again for compaction.\nNothing was changed.\n",
			size(r.DataBytes+r.FileBytes), size(r.DataBytes), size(r.FileBytes), count(r.Files, "file"))
		return w.Flush()
	}
	fmt.Fprintf(w, "\nWrote %s and %s in %s.\n", count(written, "record"), count(r.Files, "file"), time.Duration(r.Seconds*float64(time.Second)).Round(time.Second))
	switch {
	case len(r.Differences) > 0 && r.Opened:
		fmt.Fprintln(w, "The cluster is open, despite the differences.")
	case len(r.Differences) > 0:
		fmt.Fprintln(w, "The cluster is not open yet.")
	case r.CopyOnly:
		fmt.Fprintln(w, "Mastodon still serves, so the cluster is not open yet. To switch, stop Mastodon, let its queues drain, and run this again.")
	default:
		fmt.Fprintf(w, "Both sides agree. Point the proxy for %s at the cluster.\n", domain)
	}
	return w.Flush()
}

const shownNames = 10

func printNotes(w io.Writer, title string, notes []frommastodon.Note) {
	if len(notes) > 0 {
		fmt.Fprintf(w, "\n%s:\n", title)
	}
	for _, n := range notes {
		if !n.IsList {
			n.Examples = n.Examples[:min(len(n.Examples), shownNames)]
		}
		details := strings.Join(n.Examples, ", ")
		if n.Count > len(n.Examples) {
			details = strings.TrimSuffix(fmt.Sprint(n.Count, ", such as ", details), ", such as ")
		}
		if details != "" {
			details = " (" + details + ")"
		}
		fmt.Fprintf(w, "- %s%s\n", n.Text, details)
	}
}
