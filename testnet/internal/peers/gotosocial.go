package peers

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"

	_ "modernc.org/sqlite" // the driver for GoToSocial's database
)

// goToSocialSettings are its defaults, with SQLite, except that it does not log requests, and limits
// neither their rate nor sign-ups.
const goToSocialSettings = `
host: %[1]q
protocol: http
bind-address: 127.0.0.1
port: %[2]d
log-level: error
db-type: sqlite
db-address: sqlite.db
storage-local-base-path: storage
web-template-base-dir: %[3]q
web-asset-base-dir: %[4]q
accounts-registration-open: true
accounts-reason-required: false
accounts-registration-daily-limit: 0
accounts-registration-backlog-limit: 0
advanced-rate-limit-requests: 0
advanced-throttling-multiplier: 0
`

// GoToSocial is a server for Mastodon's client API that runs on one machine.
type GoToSocial struct {
	Addr         string
	program, dir string
	server       *server
}

// StartGoToSocial starts the gotosocial in PATH under a host name, with its data in a new directory
// below dir. The folder web must lie beside the program, as it does in a release. The error is
// exec.ErrNotFound if there is no such program.
func StartGoToSocial(ctx context.Context, dir, host string) (_ *GoToSocial, err error) {
	g := &GoToSocial{}
	if g.program, err = exec.LookPath("gotosocial"); err != nil {
		return nil, err
	}
	if g.program, err = filepath.EvalSymlinks(g.program); err != nil {
		return nil, err
	}
	free, err := ports(1)
	if err != nil {
		return nil, err
	}
	if g.dir, err = os.MkdirTemp(dir, "gotosocial-"); err != nil {
		return nil, err
	}
	g.Addr = net.JoinHostPort("127.0.0.1", strconv.Itoa(free[0]))
	web := filepath.Join(filepath.Dir(g.program), "web")
	settings := fmt.Appendf(nil, goToSocialSettings, host, free[0], filepath.Join(web, "template"), filepath.Join(web, "assets"))
	err = errors.Join(os.WriteFile(filepath.Join(g.dir, "config.yaml"), settings, 0o600), os.Mkdir(filepath.Join(g.dir, "storage"), 0o700))
	if err == nil {
		err = g.start(ctx)
	}
	if err != nil {
		return nil, closed(err, g)
	}
	return g, nil
}

func (g *GoToSocial) start(ctx context.Context) (err error) {
	if g.server, err = start("", g.dir, g.program, "--config-path", "config.yaml", "server", "start"); err != nil {
		return err
	}
	// It compiles SQLite and migrates its database first, and answers 503 meanwhile.
	return g.server.awaitFor(ctx, 10*patience, func(ctx context.Context) error {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+g.Addr+"/api/v1/instance", nil)
		if err != nil {
			return err
		}
		reply, err := http.DefaultClient.Do(request)
		if err != nil {
			return err
		}
		defer reply.Body.Close()
		if reply.StatusCode != http.StatusOK {
			return errors.New(reply.Status)
		}
		return nil
	})
}

// PID returns the id of its process, which ApproveAll changes.
func (g *GoToSocial) PID() int { return g.server.cmd.Process.Pid }

// ApproveAll confirms, approves and unlocks the accounts that have signed up. Its CLI would need a
// process for each, so this changes the database while the server is stopped.
func (g *GoToSocial) ApproveAll(ctx context.Context) error {
	err := g.server.close()
	if g.server = nil; err != nil {
		return err
	}
	db, err := sql.Open("sqlite", filepath.Join(g.dir, "sqlite.db"))
	if err != nil {
		return err
	}
	_, err = db.ExecContext(ctx, `
		UPDATE users SET approved = true, confirmed_at = created_at, email = unconfirmed_email, unconfirmed_email = NULL;
		UPDATE accounts SET locked = false`)
	if err := closed(err, db); err != nil {
		return fmt.Errorf("approve the accounts: %w", err)
	}
	return g.start(ctx)
}

// Close ends it.
func (g *GoToSocial) Close() error { return end(g.server, g.dir) }
