package mastodon

import (
	"bytes"
	"cmp"
	"crypto/rand"
	_ "embed"
	"errors"
	"html/template"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"grapevine/node/front/console"
	"grapevine/node/front/gateway"
	"grapevine/node/locales"
	"grapevine/services/accounts/oauth"
	"grapevine/services/social"
)

const authorizePath = "/oauth/authorize"

var responseModes = []string{"query", "fragment"}

//go:embed consent.html
var consentHTML string

var consentTemplate = locales.Once(func(l *locales.Locale) *template.Template {
	return template.Must(template.New("").Funcs(l.Funcs()).Parse(consentHTML))
})

// locale returns the language of the page. As in Mastodon, the app may choose it.
func (c *call) locale() *locales.Locale {
	return locales.Match(social.AcceptedLanguages(c.param("lang")).Then(social.RequestLanguages(c.ctx)))
}

// consentPage is the template data of consent.html, which shows the form if App is set, a code if
// Code is, and otherwise only the message.
type consentPage struct {
	Community, Host string
	Nonce           string // of the style sheet and the script
	Accent          template.CSS
	Message         string
	Detail          string // the English original of a Message that says less

	App         string
	Website     string
	Destination string // the host to which the browser goes next, if any
	Scheme      string // of the link that opens the app instead
	Permissions []string
	Hidden      map[string]string
	Username    string
	NeedsCode   bool
	OffersLogin bool // the page offers the console's login instead of the password
	ForcesLogin bool // the provider of single sign-on must ask for credentials too
	SignOn      social.SingleSignOn
	Passkeys    any // the options for a second factor, if the account has passkeys

	Code string
}

// showConsentForm shows the form on which a user logs in and authorizes an app. There are no
// cookies: every consent needs the password or the token that the console has stored in the browser.
// Another site can read neither, so it cannot forge a consent.
func (f *Front) showConsentForm(c *call) (any, error) {
	a, err := f.authorization(c)
	if err != nil {
		return nil, c.showProblem(consentPage{}, err)
	}
	page := c.consentForm(a)
	page.OffersLogin = !c.forcesLogin()
	return nil, c.show(http.StatusOK, page)
}

// forcesLogin reports whether the app wants the password to be entered. As in Mastodon, every value
// counts that does not mean false.
func (c *call) forcesLogin() bool {
	return !slices.Contains([]string{"", "0", "f", "false", "off"}, strings.ToLower(c.param("force_login")))
}

// submitConsentForm handles the submitted form.
func (f *Front) submitConsentForm(c *call) (any, error) {
	a, err := f.authorization(c)
	if err == nil && c.Request.Header.Get("Origin") != c.base && new(http.CrossOriginProtection).Check(c.Request) != nil {
		err = gateway.NewError(gateway.Forbidden, "", "this form was sent from another site; start again in the app")
	}
	if err != nil {
		return nil, c.showProblem(consentPage{}, err)
	}
	if c.param("deny") != "" {
		denial := url.Values{"error": {oauth.AccessDenied}, "error_description": {"The user denied the request."}}
		return nil, c.answerApp(a, denial, consentPage{Message: c.locale().T("{app} was not given access. You can close this page.", "app", a.App.Name)})
	}
	var consent oauth.Consent
	if token := c.param("login_token"); token != "" && !c.forcesLogin() {
		consent, err = f.OAuth.ConsentLoggedIn(c.ctx, a, token)
	} else {
		consent, err = f.OAuth.Consent(c.ctx, a, c.credentials())
	}
	if err == nil {
		c.ActsFor(consent.User)
		return nil, c.answerApp(a, url.Values{"code": {consent.Code}}, consentPage{Code: consent.Code})
	}
	page := c.consentForm(a)
	if consent.Ticket != "" {
		page.NeedsCode, page.Hidden["ticket"], page.Passkeys = true, consent.Ticket, consent.Passkeys.PublicKey
		if c.param("code") == "" && social.KindOf(err) == social.Unauthenticated {
			return nil, c.show(http.StatusOK, page)
		}
	}
	return nil, c.showProblem(page, err)
}

// authorization validates the app's request. If it is invalid, the browser is not redirected:
// anybody can register a redirect URI, so this server would become an open redirector.
func (f *Front) authorization(c *call) (oauth.Authorization, error) {
	if !slices.Contains(responseModes, cmp.Or(c.param("response_mode"), "query")) {
		return oauth.Authorization{}, &oauth.Error{Code: oauth.InvalidRequest, Description: "response_mode must be query or fragment"}
	}
	client, err := f.Foreign.Client(c.ctx, c.param("client_id"))
	if err != nil {
		return oauth.Authorization{}, err
	}
	return f.OAuth.Authorize(c.ctx, oauth.AuthorizationRequest{
		ResponseType: c.param("response_type"), ClientID: client, RedirectURI: c.param("redirect_uri"), Scope: c.scope(),
		CodeChallenge: c.param("code_challenge"), CodeChallengeMethod: c.param("code_challenge_method"),
	})
}

func (c *call) consentForm(a oauth.Authorization) consentPage {
	page := consentPage{App: a.App.Name, Website: a.App.Website, Username: c.param("username"), Hidden: map[string]string{"scope": string(a.Scopes)}}
	for _, name := range []string{"response_type", "response_mode", "client_id", "redirect_uri", "state", "code_challenge", "code_challenge_method", "force_login", "lang"} {
		if value := c.param(name); value != "" {
			page.Hidden[name] = value
		}
	}
	switch to, err := url.Parse(a.RedirectURI); {
	case err != nil || a.RedirectURI == oauth.OutOfBand:
	case to.Scheme == "http" || to.Scheme == "https":
		page.Destination = to.Host
	default:
		page.Scheme = to.Scheme + ":"
	}
	settings, _ := c.f.Moderation.Settings(c.ctx) // without them, the page offers the password
	page.SignOn, page.ForcesLogin = settings.SingleSignOn, c.forcesLogin()
	l := c.locale()
	for _, scope := range a.Scopes.List() {
		page.Permissions = append(page.Permissions, l.Scope(social.Scope(scope)))
	}
	return page
}

// answerApp redirects the browser to the app with a result, or shows a page if the app has no URI.
func (c *call) answerApp(a oauth.Authorization, result url.Values, outOfBand consentPage) error {
	if a.RedirectURI == oauth.OutOfBand {
		return c.show(http.StatusOK, outOfBand)
	}
	if state := c.param("state"); state != "" {
		result.Set("state", state)
	}
	joint := "?"
	if c.param("response_mode") == "fragment" {
		joint = "#"
	} else if strings.Contains(a.RedirectURI, "?") {
		joint = "&"
	}
	// Not every app reads + as a space.
	c.Header().Set("Location", a.RedirectURI+joint+strings.ReplaceAll(result.Encode(), "+", "%20"))
	c.WriteHeader(http.StatusSeeOther) // after any other redirect, a browser may post the password to the app
	return nil
}

// showProblem shows a page with the message of an error.
func (c *call) showProblem(page consentPage, err error) error {
	l := c.locale()
	if wrong, ok := errors.AsType[*oauth.Error](err); ok {
		page.Message = l.T("The app sent a request that is not valid: {problem}.", "problem", wrong.Description+" ("+wrong.Code+")")
		return c.show(http.StatusBadRequest, page)
	}
	e := c.Classify(err)
	maps.Copy(c.Header(), e.Header)
	page.Message = strings.TrimSpace(e.Field + " " + strings.Replace(e.Detail, "with POST /v1/appeals", "on the community's login page", 1))
	page.Message = strings.ToUpper(page.Message[:1]) + page.Message[1:] + "."
	if l != locales.English() {
		page.Message, page.Detail = c.paraphrase(l, e, page.Message)
	}
	return c.show(e.Status, page)
}

// paraphrase translates an error by its kind, since the services word theirs in English. It keeps the
// original if that may say more.
func (c *call) paraphrase(l *locales.Locale, e *gateway.Error, original string) (message, detail string) {
	switch {
	case e.Class == gateway.Unauthorized && e.Field == "code":
		return l.T("The code is wrong or already used. Wait for the next one, or enter a recovery code."), ""
	case e.Class == gateway.Unauthorized && c.param("ticket")+c.param("login_token") != "":
		return l.T("Your login has expired. Enter your password again."), ""
	case e.Class == gateway.Unauthorized:
		return l.T("The username or the password is wrong."), ""
	case e.Class == gateway.RateLimited:
		return l.T("There were too many attempts. Try again later."), original
	case e.Status >= http.StatusInternalServerError:
		return l.T("The server cannot answer right now. Try again in a moment."), original
	}
	return l.T("The app cannot be authorized."), original
}

// show sends a page that runs no script but its own, and cannot be framed.
func (c *call) show(status int, page consentPage) error {
	_, page.Host, _ = strings.Cut(c.base, "://")
	community, _ := c.f.Moderation.Community(c.ctx) // optional for the page
	page.Nonce, page.Community = rand.Text(), cmp.Or(community.Name, social.DefaultCommunityName)
	page.Accent = template.CSS(console.AccentSheet(community.Accent))
	var body bytes.Buffer
	l := c.locale()
	if err := consentTemplate(l).Execute(&body, page); err != nil {
		return err
	}
	h := c.Header()
	h.Set("Content-Type", "text/html; charset=utf-8")
	h.Set("Content-Language", l.Language)
	h.Add("Vary", "Accept-Language")
	// Omit form-action, which browsers also apply to the redirect to the app.
	policy := "default-src 'none'; img-src 'self'; style-src 'nonce-" + page.Nonce + "'; " +
		"base-uri 'none'; frame-ancestors 'none'"
	if page.App != "" {
		policy += "; script-src 'nonce-" + page.Nonce + "'; connect-src 'self'; require-trusted-types-for 'script'"
	}
	h.Set("Content-Security-Policy", policy)
	h.Set("X-Frame-Options", "DENY")
	h.Set("Referrer-Policy", "same-origin")
	c.WriteHeader(status)
	_, err := c.Write(body.Bytes())
	return err
}
