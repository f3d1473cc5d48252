//go:build full

package accounts_test

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/chromedp/cdproto/webauthn"
	"github.com/chromedp/chromedp"

	"grapevine/node/config"
	"grapevine/testnet/browsertest"
	"grapevine/testnet/signintest"
)

// balanced returns a cluster behind a proxy that sends each step of a login to another node. Passkeys need a name, so it is at localhost.
func balanced(t *testing.T) (s *browsertest.Fixture, site string) {
	x := browsertest.NewProxy(t, "")
	site = strings.Replace(x.URL, "127.0.0.1", "localhost", 1)
	cluster := browsertest.NewCluster(t, 2, browsertest.WithWorker, func(c *browsertest.Cluster) { c.PublicURL = site })
	s = &browsertest.Fixture{Browser: browsertest.FullChromium(t), Cluster: cluster}
	x.LeadTo(s.Cluster.URLs[0])
	var steps atomic.Int32
	x.Inject(func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		if r.Method == http.MethodPost {
			x.LeadTo(s.Cluster.URLs[steps.Add(1)%2])
		}
		node.ServeHTTP(w, r)
	})
	return s, site
}

// consentPage registers an app, and returns the path at which it makes people log in.
func consentPage(a *browsertest.Account) string {
	const outOfBand = "urn:ietf:wg:oauth:2.0:oob"
	app := a.Call("POST", "/api/v1/apps", map[string]string{"client_name": "An app", "redirect_uris": outOfBand})
	return fmt.Sprintf("/oauth/authorize?response_type=code&force_login=true&redirect_uri=%s&client_id=%s", outOfBand, app["client_id"])
}

func visit(p *browsertest.Tab, site, path string) {
	p.Do(chromedp.Navigate(site + "/healthz"))
	p.Run("localStorage.clear()")
	p.Do(chromedp.Navigate(site + path))
}

func TestAPasskeyReplacesThePasswordOrIsItsSecondFactor(t *testing.T) {
	t.Parallel()
	s, site := balanced(t)
	ada := s.Join(t, "ada")
	p := browsertest.Open(s.Browser, t, site+"/settings/account")
	browsertest.Command(p, webauthn.Enable, webauthn.EnableParams{})
	browsertest.Command(p, webauthn.AddVirtualAuthenticator, webauthn.AddVirtualAuthenticatorParams{Options: &webauthn.VirtualAuthenticatorOptions{
		Protocol: "ctap2", Transport: "internal", HasResidentKey: true, HasUserVerification: true, IsUserVerified: true, AutomaticPresenceSimulation: true, DefaultBackupEligibility: true,
	}})
	p.Send("#login", "username", "ada", "password", "a long password")
	p.Click("#passkeys [data-act=add]")
	p.Send("dialog", "name", "Laptop", "password", "a long password")
	p.Shows("dialog", "Recovery codes")

	visit(p, site, "/login")
	p.Send("#login", "username", "ada", "password", "a long password")
	p.Shows("#passkey", "security key")
	p.CheckLayout("second-factor")
	p.Click("#passkey")
	p.Shows("#account", "@ada")

	visit(p, site, consentPage(ada))
	p.Click("#passkey")
	p.Shows("#account", "@ada")
	p.Click("#authorize")
	p.Visible("#authorization-code")
	visit(p, site, consentPage(ada))
	p.Send("form", "username", "ada", "password", "a long password")
	p.Visible("#code")
	p.Click("#passkey")
	p.Visible("#authorization-code")

	visit(p, site, "/settings/account")
	p.Click("#passkey")
	p.Shows("#passkeys", "Replaces your password")
	p.CheckLayout("passkeys")
	p.Click("#passkeys [data-act=remove]")
	p.Click("dialog [data-act=passkey]")
	p.Shows("dialog", "Confirmed")
	p.Send("dialog")
	p.Until("!document.querySelector('#passkeys li')")
}

func TestSingleSignOnInTheWebAppAndForApps(t *testing.T) {
	t.Parallel()
	s, site := balanced(t)
	ada, provider := s.Join(t, "ada"), signintest.StartProvider(t, site)
	provider.Only = true
	(&browsertest.Account{T: t, URL: s.Cluster.URLs[0], Token: config.Secret{1}.OperatorToken()}).Call("PUT", "/v1/cluster/sso", provider.Provider)

	p := browsertest.Open(s.Browser, t, site+"/")
	p.Shows("#sso", "Log in with Campus")
	p.Lacks("main", "Password")
	p.CheckLayout("sso-only")
	p.Click("#sso")
	p.Send("#provider", "login", "grace")
	p.Has("#signup-name", "grace")
	p.Has("#display", "GRACE")
	p.CheckLayout("sso-new")
	p.Send("#signup", "display_name", "Amazing")
	p.Shows("#account", "@grace")

	visit(p, site, "/settings/account")
	p.Click("#sso")
	p.Shows("main", "grace@mail.example")
	p.Click("#two-factor")
	p.Click("dialog [data-act=sso]")
	p.Send("#provider", "login", "grace")
	p.Click("#two-factor")
	p.Send("dialog")
	p.Visible("#factor-key")

	app := browsertest.Open(s.Browser, t, site+consentPage(ada))
	app.Click("#sso")
	app.Send("#provider", "login", "lovelace")
	app.Send("#login", "username", "ada", "password", "a long password")
	app.Shows("#handle", "@ada")
	app.Click("#authorize")
	app.Visible("#authorization-code")
	visit(app, site, consentPage(ada))
	app.Click("#sso")
	app.Send("#provider", "login", "lovelace") // which asks again, for force_login
	app.Shows("#handle", "@ada")
	app.Click("#authorize")
	app.Visible("#authorization-code")

	provider.Stop()
	for _, path := range []string{consentPage(ada), "/login"} {
		visit(app, site, path)
		app.Click("#sso")
		app.Shows("body", "Single sign-on is not working right now")
	}
	p.Reload()
	p.Shows("main", "grace@mail.example")
}

func TestLoggingOutMakesTheProviderAskAgain(t *testing.T) {
	t.Parallel()
	s, site := balanced(t)
	provider := signintest.StartProvider(t, site)
	operator := &browsertest.Account{T: t, URL: s.Cluster.URLs[0], Token: config.Secret{1}.OperatorToken()}
	operator.Call("PUT", "/v1/cluster/sso", provider.Provider)
	p := browsertest.Open(s.Browser, t, site+"/login")
	p.Click("#sso")
	p.Send("#provider", "login", "grace")
	p.Has("#signup-name", "grace")
	p.Send("#signup")
	p.Until(`location.pathname === '/welcome' && !document.querySelector('main .loading, #signup')`) // closes menus
	p.Shows("#account", "@grace")
	p.LogOut()
	p.Do(chromedp.Navigate(site + "/login"))
	p.Click("#sso")
	p.Visible("#provider")
}

func TestAMistypedAddressIsCorrectedOnTheLoginPage(t *testing.T) {
	t.Parallel()
	s, site := balanced(t)
	s.Admin(t, "ada").Call("PATCH", "/v1/moderation/settings", map[string]bool{"require_email": true})
	applicant := map[string]string{"username": "bob", "password": "a long password", "email": "bob@mistyped.example"}
	(&browsertest.Account{T: t, URL: s.Cluster.URLs[0]}).Call("POST", "/v1/users", applicant)
	p := browsertest.Open(s.Browser, t, site+"/login")
	p.Send("#login", "username", "bob", "password", "a long password")
	p.Click("#correct-address")
	p.Has("dialog [name=email]", "bob@mistyped.example")
	p.Send("dialog", "email", "bob@example.org")
	p.Shows("main", "Thanks for signing up")
	p.Reload()
	p.Send("#login", "username", "bob", "password", "a long password")
	p.Click("#correct-address")
	p.Has("dialog [name=email]", "bob@example.org")
}
