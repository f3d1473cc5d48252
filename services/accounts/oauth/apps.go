package oauth

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/subtle"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/ratelimit"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// OutOfBand is the redirect URI of an app whose user copies the code by hand.
const OutOfBand = "urn:ietf:wg:oauth:2.0:oob"

const (
	maxName = 60   // characters
	maxURLs = 2000 // bytes of the website, and of all redirect URIs together

	// unusedLife is the lifetime of an app that is not in use. An app is in use once an account has
	// authorized it, or if it uses its credentials when it is older than trial.
	unusedLife = 30 * 24 * time.Hour
	trial      = 24 * time.Hour

	// Each registration removes up to sweepApps expired apps, within sweepTime, so it removes more
	// than it adds.
	sweepApps = 4
	sweepTime = time.Second
	sweepRows = 1000 // revocations of one app
)

// NewApp is a request to register an app.
type NewApp struct {
	Name, Website string
	RedirectURIs  []string
	Scopes        string // empty means read
}

// App is a registered client. Its JSON is the stored form.
type App struct {
	ID           string        `json:"id"` // also its client_id
	Name         string        `json:"name"`
	Website      string        `json:"website,omitempty"`
	RedirectURIs []string      `json:"redirect_uris"`
	Scopes       social.Scopes `json:"scopes"` // the scopes that it may request
	SecretHash   string        `json:"secret_hash"`

	inUse bool
}

// Register adds an app, and returns it with its client secret, which cannot be read later.
func (s *Service) Register(ctx context.Context, n NewApp) (app App, secret string, err error) {
	if app, err = validate(n); err != nil {
		return App{}, "", err
	}
	if err := s.writes.Spend(ctx, "apps", s.cfg.Now(), ratelimit.Client(ctx)); err != nil {
		return App{}, "", err
	}
	secret = rand.Text() + rand.Text()
	app.ID, app.SecretHash = social.NewID(social.RandomSlot(), s.cfg.Now()), hash(secret)
	w := store.Write{Mutations: []store.Mutation{{Key: schema.NewApp(app.ID), Op: store.Put, Value: schema.Document(app)}}}
	if _, err := s.cfg.Rows.Write(ctx, w); err != nil {
		return App{}, "", fmt.Errorf("write app: %w", err)
	}
	_ = s.sweep(ctx) // the next registration retries
	return app, secret, nil
}

// Imported returns the mutation that stores an app that is in use, and whose client secret is known.
func Imported(app App, secret string) store.Mutation {
	app.SecretHash = hash(secret)
	return store.Mutation{Key: schema.App(app.ID), Op: store.Put, Value: schema.Document(app)}
}

func validate(n NewApp) (app App, err error) {
	app = App{Name: strings.TrimSpace(n.Name), Website: strings.TrimSpace(n.Website), RedirectURIs: strings.Fields(strings.Join(n.RedirectURIs, " "))}
	if app.Name == "" || utf8.RuneCountInString(app.Name) > maxName || !printable(app.Name) {
		return app, social.InvalidField("client_name", "must have 1 to %d characters, and no control characters", maxName)
	}
	if u, err := url.Parse(app.Website); app.Website != "" && (err != nil || !isWeb(u) || u.Host == "" || len(app.Website) > maxURLs || !printable(app.Website)) {
		return app, social.InvalidField("website", "must be an http or https URL of at most %d bytes", maxURLs)
	}
	if size := len(strings.Join(app.RedirectURIs, " ")); size == 0 || size > maxURLs {
		return app, social.InvalidField("redirect_uris", "must have 1 to %d bytes; an app without a URI of its own uses %s", maxURLs, OutOfBand)
	}
	for _, uri := range app.RedirectURIs {
		u, err := url.Parse(uri)
		if err != nil || !u.IsAbs() || isWeb(u) && u.Host == "" || strings.Contains(uri, "#") || !printable(uri) {
			return app, social.InvalidField("redirect_uris", "%.80q must be an absolute URI without a fragment", uri)
		}
		if slices.Contains([]string{"javascript", "vbscript", "data", "blob", "file", "about"}, u.Scheme) {
			return app, social.InvalidField("redirect_uris", "the scheme %s is not allowed; use https, or a scheme of the app's own", u.Scheme)
		}
	}
	app.Scopes, err = social.ParseScopes("scopes", n.Scopes)
	app.Scopes = cmp.Or(app.Scopes, "read")
	return app, err
}

func isWeb(u *url.URL) bool { return u.Scheme == "http" || u.Scheme == "https" }

// printable reports whether a text can be shown on the consent page without affecting the
// surrounding text.
func printable(s string) bool {
	return utf8.ValidString(s) && !strings.ContainsFunc(s, func(r rune) bool { return unicode.In(r, unicode.Cc, unicode.Bidi_Control) })
}

var errNoApp = social.Errorf(social.NotFound, "there is no app with this client_id, or it has expired; register it again")

// App returns the app of a client_id. The error is NotFound if there is none.
func (s *Service) App(ctx context.Context, id string) (App, error) {
	if _, ok := social.SlotOf(id); !ok {
		return App{}, errNoApp
	}
	return consistency.Confirm(ctx, func(ctx context.Context) (App, error) {
		rows, err := s.cfg.Rows.GetMany(ctx, []store.Key{schema.App(id), schema.NewApp(id)})
		switch {
		case err != nil:
			return App{}, fmt.Errorf("read app %s: %w", id, err)
		case rows[0].Exists():
			app, err := schema.DecodeDocument[App](rows[0])
			app.inUse = true
			return app, err
		case rows[1].Exists() && s.age(id) < unusedLife:
			return schema.DecodeDocument[App](rows[1])
		}
		return App{}, errNoApp
	})
}

// Client returns the app with this client_id and secret. If they are wrong, the error is
// InvalidClient.
func (s *Service) Client(ctx context.Context, id, secret string) (App, error) {
	app, err := s.App(ctx, id)
	if social.KindOf(err) == social.NotFound || err == nil && subtle.ConstantTimeCompare([]byte(hash(secret)), []byte(app.SecretHash)) != 1 {
		return App{}, errorf(InvalidClient, "client_id or client_secret is wrong, or the app has expired; register it again")
	}
	if err == nil {
		s.noteUse(ctx, app)
	}
	return app, err
}

// noteUse makes an app permanent if it uses its credentials after its first day.
func (s *Service) noteUse(ctx context.Context, app App) {
	if s.age(app.ID) > trial {
		_ = s.keep(ctx, app) // the next use tries again
	}
}

// keep makes an app permanent. It writes a different row from the one that sweep removes, so the
// two cannot conflict. It leaves that one to sweep: an owner that is catching up could get its removal first, and find
// neither.
func (s *Service) keep(ctx context.Context, app App) error {
	if app.inUse {
		return nil
	}
	used := store.Mutation{Key: schema.App(app.ID), Op: store.Put, Value: schema.Document(app)}
	if _, err := s.cfg.Rows.Write(ctx, store.Write{Mutations: []store.Mutation{used}}); err != nil {
		return fmt.Errorf("keep app %s: %w", app.ID, err)
	}
	return nil
}

// sweep removes the oldest apps that have expired.
func (s *Service) sweep(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(store.WithRequest(ctx, &store.Request{}), sweepTime)
	defer cancel()
	oldest, _, err := s.cfg.Rows.ScanIndex(ctx, store.IndexRange{Family: schema.FamilyApp, Limit: sweepApps})
	if err != nil {
		return err
	}
	for _, e := range oldest {
		id := schema.Other(e.Key)
		if e.Key != schema.NewApp(id) || s.age(id) < unusedLife {
			break
		}
		if err := s.remove(ctx, id); err != nil {
			return err
		}
	}
	return nil
}

// remove removes the row of an expired app and, unless the app came into use, its revocations.
func (s *Service) remove(ctx context.Context, id string) error {
	used, err := s.cfg.Rows.GetMany(consistency.Everyone(ctx), []store.Key{schema.App(id)})
	var revoked []store.Entry
	if err == nil && !used[0].Exists() {
		revoked, err = s.cfg.Rows.Scan(ctx, schema.Of(schema.FamilyAppRevoked, id, "", false, sweepRows))
	}
	if err != nil {
		return err
	}
	var w store.Write
	for _, e := range revoked {
		w.Mutations = append(w.Mutations, store.Mutation{Key: e.Key, Op: store.Remove})
	}
	if len(revoked) < sweepRows { // otherwise the next sweep continues
		w.Mutations = append(w.Mutations, store.Mutation{Key: schema.NewApp(id), Op: store.Remove})
	}
	_, err = s.cfg.Rows.Write(ctx, w)
	return err
}

// allowed returns the requested scopes, which the app must have registered. The default is read or,
// for an app without that scope, all of the app's scopes.
func (app App) allowed(list string) (social.Scopes, error) {
	scopes, err := social.ParseScopes("scope", list)
	switch {
	case err != nil:
		return "", errorf(InvalidScope, "%v", err)
	case scopes == "" && app.Scopes.Include("read"):
		return "read", nil
	}
	for _, name := range scopes.List() {
		if !app.Scopes.Include(social.Scope(name)) {
			return "", errorf(InvalidScope, "the app was not registered with the scope %s; it may ask for: %s", name, app.Scopes)
		}
	}
	return cmp.Or(scopes, app.Scopes), nil
}
