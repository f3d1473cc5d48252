package peers

import (
	"context"
	"crypto/rand"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
)

// goToSocialSettings are GoToSocial's defaults, with SQLite, except that it does not log requests,
// limits neither their rate nor sign-ups, and connects only to loopback.
const goToSocialSettings = `
host: %[1]q
protocol: %[5]s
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
http-client:
  allow-ips: ["127.0.0.0/8"]
  block-ips: ["0.0.0.0/0", "::/0"]
`

// GoToSocial is a server for Mastodon's client API that runs on one machine.
type GoToSocial struct {
	Addr         string
	program, dir string
	scheme, host string
	roots        string
	password     string // of all accounts
	server       *Server
}

// StartGoToSocial starts the gotosocial in PATH under a host name, with its data in a new directory
// below dir. The web directory must be next to the program, as it is in a release. The error is
// exec.ErrNotFound if there is no such program. With roots, a file of certificates, it federates as if
// it were behind a proxy for HTTPS.
func StartGoToSocial(ctx context.Context, dir, host, roots string) (_ *GoToSocial, err error) {
	g := &GoToSocial{scheme: "http", host: host, roots: roots, password: rand.Text()}
	if roots != "" {
		g.scheme = "https"
	}
	if g.program, err = exec.LookPath("gotosocial"); err != nil {
		return nil, err
	}
	if g.program, err = filepath.EvalSymlinks(g.program); err != nil {
		return nil, err
	}
	free, err := Ports(1)
	if err != nil {
		return nil, err
	}
	if g.dir, err = os.MkdirTemp(dir, "gotosocial-"); err != nil {
		return nil, err
	}
	g.Addr = net.JoinHostPort("127.0.0.1", strconv.Itoa(free[0]))
	web := filepath.Join(filepath.Dir(g.program), "web")
	settings := fmt.Appendf(nil, goToSocialSettings, host, free[0], filepath.Join(web, "template"), filepath.Join(web, "assets"), g.scheme)
	err = errors.Join(os.WriteFile(filepath.Join(g.dir, "config.yaml"), settings, 0o600), os.Mkdir(filepath.Join(g.dir, "storage"), 0o700))
	if err == nil {
		err = g.start(ctx)
	}
	if err != nil {
		return nil, joinClose(err, g)
	}
	return g, nil
}

func (g *GoToSocial) start(ctx context.Context) (err error) {
	g.server, err = Start("", g.dir,
		"env", "SSL_CERT_FILE="+g.roots, g.program, "--config-path", "config.yaml", "server", "start")
	if err != nil {
		return err
	}
	// It compiles SQLite and migrates its database first, and answers 503 meanwhile.
	return g.server.awaitFor(ctx, 10*startTimeout, func(ctx context.Context) error {
		_, err := g.browser().send(ctx, http.MethodGet, "/api/v1/instance", nil, nil)
		return err
	})
}

// browser keeps cookies, and follows no redirects.
type browser struct {
	client http.Client
	origin string
}

func (g *GoToSocial) browser() *browser {
	jar, _ := cookiejar.New(nil) // it cannot fail without options
	dial := func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, g.Addr)
	}
	return &browser{origin: g.scheme + "://" + g.host, client: http.Client{
		Jar: jar, Transport: &http.Transport{DialContext: dial, DialTLSContext: dial, DisableKeepAlives: true},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
}

// send submits a form, and decodes the JSON reply unless into is nil. It returns the Location header.
func (b *browser) send(ctx context.Context, method, path string, form url.Values, into any) (string, error) {
	request, err := http.NewRequestWithContext(ctx, method, b.origin+path, strings.NewReader(form.Encode()))
	if err != nil {
		return "", err
	}
	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	reply, err := b.client.Do(request)
	if err != nil {
		return "", err
	}
	defer reply.Body.Close()
	if reply.StatusCode >= http.StatusBadRequest {
		return "", fmt.Errorf("%s %s: %s", method, path, reply.Status)
	}
	if into != nil {
		err = json.NewDecoder(reply.Body).Decode(into)
	}
	return reply.Header.Get("Location"), err
}

// SignUp fills in the sign-up form. The account works after ApproveAll.
func (g *GoToSocial) SignUp(ctx context.Context, name string) error {
	form := url.Values{"username": {name}, "email": {name + "@example.org"}, "password": {g.password}, "agreement": {"true"}, "locale": {"en"}}
	_, err := g.browser().send(ctx, http.MethodPost, "/signup", form, nil)
	return err
}

// LogIn registers an app, has an account authorize it, and returns the token.
func (g *GoToSocial) LogIn(ctx context.Context, name string) (string, error) {
	const redirect, scopes = "testnet://done", "read write"
	var app struct {
		ID     string `json:"client_id"`
		Secret string `json:"client_secret"`
		Token  string `json:"access_token"`
	}
	b := g.browser()
	if _, err := b.send(ctx, http.MethodPost, "/api/v1/apps", url.Values{"client_name": {"testnet"}, "redirect_uris": {redirect}, "scopes": {scopes}}, &app); err != nil {
		return "", err
	}
	grant := url.Values{"client_id": {app.ID}, "redirect_uri": {redirect}, "scope": {scopes}, "response_type": {"code"}}
	if _, err := b.send(ctx, http.MethodGet, "/oauth/authorize?"+grant.Encode(), nil, nil); err != nil {
		return "", err
	}
	if _, err := b.send(ctx, http.MethodPost, "/auth/sign_in", url.Values{"username": {name + "@example.org"}, "password": {g.password}}, nil); err != nil {
		return "", err
	}
	location, err := b.send(ctx, http.MethodPost, "/oauth/authorize", nil, nil)
	if err != nil {
		return "", err
	}
	back, err := url.Parse(location)
	if err != nil {
		return "", err
	}
	grant["grant_type"], grant["client_secret"], grant["code"] = []string{"authorization_code"}, []string{app.Secret}, back.Query()["code"]
	_, err = b.send(ctx, http.MethodPost, "/oauth/token", grant, &app)
	return app.Token, err
}

// PID returns the id of its process, which ApproveAll changes.
func (g *GoToSocial) PID() int { return g.server.cmd.Process.Pid }

// ApproveAll confirms, approves and unlocks the accounts that have signed up. Its CLI would need a
// process for each, so this changes the database while the server is stopped.
// The program must link a driver for SQLite.
func (g *GoToSocial) ApproveAll(ctx context.Context) error {
	err := g.server.Close()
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
	if err := joinClose(err, db); err != nil {
		return fmt.Errorf("approve the accounts: %w", err)
	}
	return g.start(ctx)
}

// Close stops the server.
func (g *GoToSocial) Close() error { return end(g.server, g.dir) }
