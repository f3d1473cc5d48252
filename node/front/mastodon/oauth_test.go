package mastodon_test

import (
	"encoding/base64"
	"fmt"
	"html"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/pquerna/otp/totp"

	"grapevine/node/front/mastodon"
	"grapevine/services/accounts/oauth"
	"grapevine/services/social"
)

const (
	callback = "owl://back?from=grapevine"
	// The example of RFC 7636, appendix B.
	verifier  = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk"
	challenge = "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM"
)

// oauthClient is a registered app that may ask for any scope.
type oauthClient struct {
	*app
	clientID, secret string
}

func registerClient(t testing.TB) oauthClient {
	t.Helper()
	a := visitor(t)
	made := a.post("/api/v1/apps", object{
		"client_name": "<b>Owl</b>", "redirect_uris": []string{callback, oauth.OutOfBand}, "scopes": "read write follow push admin:read admin:write",
	}).has("website", nil, "redirect_uris.#", 2)
	return oauthClient{a, made.at("client_id"), made.at("client_secret")}
}

// send posts the client's credentials, and further name, value pairs.
func (c oauthClient) send(path string, pairs ...string) reply {
	c.t.Helper()
	form := url.Values{"client_id": {c.clientID}, "client_secret": {c.secret}}
	for pair := range slices.Chunk(pairs, 2) {
		form.Set(pair[0], pair[1])
	}
	return c.try("POST", path, form)
}

// withToken returns an app that uses the token in a reply.
func (c oauthClient) withToken(granted reply) *app {
	c.t.Helper()
	return &app{t: c.t, cluster: c.cluster, token: granted.is(200).at("access_token")}
}

func (c oauthClient) logIn(name, scope string) *app {
	c.t.Helper()
	return c.withToken(c.send("/oauth/token", "grant_type", "password", "username", name, "password", password, "scope", scope))
}

func (c oauthClient) consentPage(redirect string) reply {
	c.t.Helper()
	return c.try("GET", "/oauth/authorize/?"+url.Values{
		"response_type": {"code"}, "client_id": {c.clientID}, "redirect_uri": {redirect}, "scope": {"read write:statuses"}, "state": {`a "b"&c`},
		"code_challenge": {challenge}, "code_challenge_method": {"S256"},
	}.Encode(), nil)
}

var hiddenField = regexp.MustCompile(`type="hidden" name="(\w+)" value="([^"]*)"`)

// filledIn returns the form of a page, with further name, value pairs.
func filledIn(page reply, pairs ...string) url.Values {
	form := url.Values{}
	for _, field := range hiddenField.FindAllStringSubmatch(string(page.body), -1) {
		form.Set(field[1], html.UnescapeString(field[2]))
	}
	for pair := range slices.Chunk(pairs, 2) {
		form.Set(pair[0], pair[1])
	}
	return form
}

func (c oauthClient) submit(page reply, pairs ...string) reply {
	c.t.Helper()
	return c.try("POST", "/oauth/authorize", filledIn(page, pairs...))
}

// redirected returns the parameters of a reply's redirect to the callback.
func redirected(r reply) url.Values {
	r.t.Helper()
	to := r.is(http.StatusSeeOther).header.Get("Location")
	query := must(url.Parse(to)).Query()
	if !strings.HasPrefix(to, callback+"&") || query.Get("state") != `a "b"&c` {
		r.t.Errorf("redirected to %s", to)
	}
	return query
}

func TestRacingCodeRedemptionIssuesOneTokenAndRevokesIt(t *testing.T) {
	t.Parallel()
	ada, c := signUp(t, "ada"), registerClient(t)
	code := redirected(c.submit(c.consentPage(callback).is(200), "username", ada.name, "password", password)).Get("code")
	replies := make([]reply, len(c.cluster.servers))
	var racers sync.WaitGroup
	for i, server := range c.cluster.servers {
		racers.Go(func() {
			replies[i] = c.send(server.URL+"/oauth/token", "grant_type", "authorization_code", "code", code, "redirect_uri", callback, "code_verifier", verifier)
		})
	}
	racers.Wait()
	slices.SortFunc(replies, func(a, b reply) int { return a.status - b.status })
	for _, r := range replies[1:] {
		r.is(400).has("error", "invalid_grant")
	}
	raced := c.withToken(replies[0])
	for _, server := range c.cluster.servers {
		raced.try("GET", server.URL+"/oauth/userinfo", nil).is(401)
	}
}

func TestTheTokenOfACodeWorksUntilTheAppRevokesIt(t *testing.T) {
	t.Parallel()
	ada, c := signUp(t, "ada"), registerClient(t)
	code := redirected(c.submit(c.consentPage(callback).is(200), "username", ada.name, "password", password)).Get("code")
	granted := c.send("/oauth/token", "grant_type", "authorization_code", "code", code, "redirect_uri", callback, "code_verifier", verifier)
	owl := c.withToken(granted.has("scope", "read write:statuses", "token_type", "Bearer"))
	owl.get("/oauth/userinfo").has("preferred_username", ada.name)
	owl.get("/api/v1/apps/verify_credentials").has("name", "<b>Owl</b>", "client_secret", nil)
	ada.await("/v1/sessions", "items.0.app.name", "<b>Owl</b>")

	c.send("/oauth/revoke", "token", owl.token).is(200)
	for _, server := range c.cluster.servers {
		owl.try("GET", server.URL+"/oauth/userinfo", nil).is(401)
		owl.try("GET", server.URL+"/v1/timelines/home", nil).is(401)
	}
}

func TestTheConsentPageHasTheCommunitysIconInItsTab(t *testing.T) {
	t.Parallel()
	page := registerClient(t).consentPage(callback).is(200)
	isLinked := strings.Contains(string(page.body), `rel="icon" href="/favicon.ico"`)
	isAllowed := strings.Contains(page.header.Get("Content-Security-Policy"), "img-src 'self';")
	if !isLinked || !isAllowed {
		t.Errorf("the page has the headers %v:\n%s", page.header, page.body)
	}
}

func TestTheConsentPageIsSafe(t *testing.T) {
	t.Parallel()
	ada, c := signUp(t, "ada"), registerClient(t)
	page := c.consentPage(callback).is(200)
	if strings.Contains(string(page.body), "<b>") || !strings.Contains(page.header.Get("Content-Security-Policy"), "frame-ancestors 'none'") {
		t.Errorf("the page has the headers %v:\n%s", page.header, page.body)
	}
	c.consentPage(callback + "x").is(400)
	c.submit(page, "username", ada.name, "password", password, "redirect_uri", "https://other.example/").is(400)
	c.submit(page, "username", ada.name, "password", "wrong").is(401)
	for _, header := range [][]string{{"Origin", "https://other.example"}, {"Sec-Fetch-Site", "cross-site"}} {
		c.try("POST", "/oauth/authorize", filledIn(page, "username", ada.name, "password", password), header...).is(403)
	}
	if denied := redirected(c.submit(page, "username", ada.name, "password", password, "deny", "1")); denied.Get("error") != "access_denied" || denied.Has("code") {
		t.Errorf("a denial sends %v", denied)
	}
}

func TestTheConsentPageIsTranslated(t *testing.T) {
	t.Parallel()
	ada, c := signUp(t, "ada"), registerClient(t)
	says := func(page reply, language string, parts ...string) reply {
		t.Helper()
		if page.header.Get("Content-Language") != language || !slices.Contains(page.header.Values("Vary"), "Accept-Language") {
			t.Errorf("want %s, got the headers %v", language, page.header)
		}
		for _, part := range append(parts, `<html lang="`+language) {
			if !strings.Contains(string(page.body), part) {
				t.Errorf("the page lacks %q:\n%s", part, page.body)
			}
		}
		return page
	}
	english := says(c.consentPage(callback), "en", "Write, edit and delete your posts", "the app that opens owl: links", `href="/reset"`)
	path := "/oauth/authorize?" + filledIn(english).Encode()
	says(c.try("GET", path, nil, "Accept-Language", "de-CH, en;q=0.5"), "de", "&lt;/b&gt;</bdi> autorisieren?", "Deine Beiträge schreiben")
	says(c.try("GET", path, nil, "Accept-Language", "ar"), "ar", `dir="rtl"`)
	chosen := says(c.try("GET", path+"&lang=es", nil, "Accept-Language", "de"), "es", "Contraseña")
	says(c.submit(chosen, "username", ada.name, "password", "wrong").is(401), "es", "la contraseña son incorrectos")
	says(c.try("POST", "/oauth/authorize", filledIn(chosen), "Origin", "https://other.example").is(403), "es", "No se puede autorizar", `lang="en" dir="ltr">This form was sent`)
}

func TestTheConsentPageAsksForTheSecondFactor(t *testing.T) {
	t.Parallel()
	ada, c := signUp(t, "ada"), registerClient(t)
	secret := ada.try("POST", "/v1/users/me/two-factor", object{"password": password}).at("secret")
	recovery := ada.do("PUT", "/v1/users/me/two-factor", object{"code": must(totp.GenerateCode(secret, time.Now()))}).at("recovery_codes.0")
	c.send("/oauth/token", "grant_type", "password", "username", ada.name, "password", password).is(400).has("error", "invalid_grant")
	page := c.submit(c.consentPage(oauth.OutOfBand), "username", ada.name, "password", password).is(200)
	if strings.Contains(string(page.body), password) {
		t.Error("the page has the password")
	}
	page = c.submit(c.submit(page, "code", "wrong").is(401), "code", recovery).is(200)
	code := regexp.MustCompile(`<code[^>]*>(.*)</code>`).FindSubmatch(page.body)[1]
	c.send("/oauth/token", "grant_type", "authorization_code", "code", string(code), "redirect_uri", oauth.OutOfBand, "code_verifier", verifier).is(200)
}

func TestAppTokenCanSignUpButHasNoAccount(t *testing.T) {
	t.Parallel()
	c := registerClient(t)
	grant := url.Values{"grant_type": {"client_credentials"}, "scope": {"read write"}}
	basic := func(secret string) string {
		return "Basic " + base64.StdEncoding.EncodeToString([]byte(c.clientID+":"+secret))
	}
	c.try("POST", "/oauth/token", grant, "Authorization", basic("wrong")).is(401).has("error", "invalid_client")
	c.send("/oauth/token", "grant_type", "refresh_token").is(400).has("error", "unsupported_grant_type")
	own := c.withToken(c.try("POST", "/oauth/token", grant, "Authorization", basic(c.secret)))
	own.get("/api/v1/timelines/public")
	own.try("GET", "/api/v1/timelines/home", nil).is(401)
	own.try("GET", "/v1/timelines/home", nil).is(401)

	name := fmt.Sprint("cleo_", c.cluster.names.Add(1))
	own.post("/api/v1/accounts", object{"username": name, "email": name + "@example.org", "password": password, "agreement": true, "locale": "en"})
	eventually(t, "the address is indexed", func() bool {
		return c.send("/oauth/token", "grant_type", "password", "username", name+"@Example.org", "password", password).status != 400
	})
	c.logIn(name+"@example.org", "profile").get("/oauth/userinfo").has("preferred_username", name)

	c.send("/oauth/revoke", "token", own.token).is(200)
	eventually(t, "the token is refused", func() bool { return own.try("GET", "/api/v1/apps/verify_credentials", nil).status == 401 })
	c.get("/.well-known/oauth-authorization-server").has("code_challenge_methods_supported.*", "S256")
}

func TestEveryRouteThatTakesATokenEnforcesAScope(t *testing.T) {
	t.Parallel()
	ada, c := signUp(t, "ada"), registerClient(t)
	lacking := map[social.Scope]*app{}
	for pattern, need := range mastodon.RouteScopes() {
		if slices.Contains(routesForAnyScope, pattern) {
			continue
		}
		method, path, _ := strings.Cut(pattern, " ")
		reads := method == "GET" || strings.HasSuffix(path, "/admin/measures") || strings.HasSuffix(path, "_blocks/test")
		if !slices.Contains(social.AllScopes(), need) || !reads && need != "profile" && social.Scopes("read admin:read").Include(need) {
			t.Errorf("%s needs the scope %q", pattern, need)
			continue
		}
		if lacking[need] == nil {
			var others string
			for _, scope := range social.AllScopes() {
				if !social.Scopes(scope).Include(need) {
					others += " " + string(scope)
				}
			}
			lacking[need] = c.logIn(ada.name, others)
		}
		if got := lacking[need].try(method, regexp.MustCompile(`\{.*?\}`).ReplaceAllString(path, ada.id), nil); got.status != 403 {
			t.Errorf("%s with every scope but %s: %d %s", pattern, need, got.status, got.body)
		}
	}
	lacking["read:notifications"].try("GET", "/v1/stream?channels=home,notifications", nil).is(403)
	lacking["read:notifications"].try("GET", "/api/v1/streaming/user/notification", nil).is(403)
	for _, path := range []string{"/v1/stream?channels=home", "/api/v1/streaming/user", "/api/v1/streaming?stream=direct"} {
		lacking["read:statuses"].try("GET", path, nil).is(403)
	}
}

// routesForAnyScope take a token, but either reveal nothing about its account or check the scope
// themselves.
var routesForAnyScope = []string{"GET /api/v1/apps/verify_credentials", "GET /api/v1/streaming", "GET /api/v1/streaming/{stream...}"}

func TestOnlyALoginTokenReplacesThePasswordOnTheConsentPage(t *testing.T) {
	t.Parallel()
	ada, c := signUp(t, "ada"), registerClient(t)
	login := ada.try("POST", "/v1/sessions", object{"username": ada.name, "password": password}).at("token")
	page := c.consentPage(callback).is(200)
	readsLogin := func(r reply) bool { return strings.Contains(string(r.body), "getItem('token')") }
	if !readsLogin(page) {
		t.Errorf("the page does not read the login: %s", page.body)
	}
	code := redirected(c.submit(page, "login_token", login)).Get("code")
	granted := c.send("/oauth/token", "grant_type", "authorization_code", "code", code, "redirect_uri", callback, "code_verifier", verifier)
	owl := c.withToken(granted.has("scope", "read write:statuses"))
	owl.get("/oauth/userinfo").has("preferred_username", ada.name)

	asksForPassword := func(what string, r reply) {
		t.Helper()
		body := string(r.body)
		if r.status != 401 || !strings.Contains(body, `type="password"`) || readsLogin(r) || strings.Contains(body, login) {
			t.Errorf("%s: %d %s", what, r.status, body)
		}
	}
	own := c.send("/oauth/token", "grant_type", "client_credentials").at("access_token")
	for what, token := range map[string]string{"the app's token": owl.token, "one with all scopes": c.logIn(ada.name, "read write follow push").token, "a client token": own, "nonsense": "x"} {
		asksForPassword(what, c.submit(page, "login_token", token))
	}
	c.send("/oauth/token", "grant_type", "password", "login_token", login).is(400)
	c.try("POST", "/oauth/authorize", filledIn(page, "login_token", login), "Origin", "https://other.example").is(403)

	forced := c.try("GET", "/oauth/authorize?"+filledIn(page, "force_login", "true").Encode(), nil).is(200)
	if readsLogin(forced) {
		t.Errorf("with force_login, the page reads the login: %s", forced.body)
	}
	asksForPassword("force_login", c.submit(forced, "login_token", login))
	redirected(c.submit(page, "login_token", login, "force_login", "False"))

	(&app{t: t, cluster: c.cluster, token: login}).try("DELETE", "/v1/sessions/current", nil).is(204)
	for range c.cluster.servers {
		asksForPassword("after logging out", c.submit(page, "login_token", login))
	}
}
