package mastodon

import (
	"cmp"
	"errors"
	"net/http"
	"net/url"
	"strings"

	"grapevine/services/accounts/oauth"
	"grapevine/services/social"
)

func (f *Front) oauthRoutes() {
	f.handle("POST /api/v1/apps", anyone, "", f.registerApp).open()
	f.handle("GET /api/v1/apps/verify_credentials", anyToken, "", f.verifyApp).open()
	f.handle("GET /.well-known/oauth-authorization-server", anyone, "", serverMetadata).open()
	f.handle("POST /oauth/token", anyone, "", f.forClient(f.issueToken)).open().policy.Slow = true
	f.handle("POST /oauth/revoke", anyone, "", f.forClient(f.revokeToken)).open()
	f.handle("GET /oauth/userinfo", member, "profile", f.userInfo)
	f.handle("POST /oauth/userinfo", member, "profile", f.userInfo)

	f.handle("GET "+authorizePath, anyone, "", f.showConsentForm).open().policy.CORS = nil
	answer := f.handle("POST "+authorizePath, anyone, "", f.submitConsentForm).open()
	answer.policy.CORS, answer.policy.Slow = nil, true
}

// registeredApp is Mastodon's Application.
type registeredApp struct {
	ID           string   `json:"id"`
	Name         string   `json:"name"`
	Website      *string  `json:"website"`
	Scopes       []string `json:"scopes"`
	RedirectURI  string   `json:"redirect_uri"`
	RedirectURIs []string `json:"redirect_uris"`
	VapidKey     string   `json:"vapid_key"`

	// Only the reply to a registration has these.
	ClientID      string `json:"client_id,omitempty"`
	ClientSecret  string `json:"client_secret,omitempty"`
	SecretExpires *int   `json:"client_secret_expires_at,omitempty"`
}

func (f *Front) renderApp(app oauth.App) registeredApp {
	return registeredApp{
		VapidKey: f.Push.PublicKey(),
		ID:       app.ID, Name: app.Name, Website: nullable(app.Website), Scopes: app.Scopes.List(),
		RedirectURI: strings.Join(app.RedirectURIs, "\n"), RedirectURIs: app.RedirectURIs,
	}
}

func (f *Front) registerApp(c *call) (any, error) {
	var in struct {
		Name         string   `param:"client_name"`
		Website      string   `param:"website"`
		RedirectURIs []string `param:"redirect_uris"`
		Scopes       []string `param:"scopes"`
	}
	if err := c.bind(&in); err != nil {
		return nil, err
	}
	app, secret, err := f.OAuth.Register(c.ctx, oauth.NewApp{Name: in.Name, Website: in.Website, RedirectURIs: in.RedirectURIs, Scopes: strings.Join(in.Scopes, " ")})
	out := f.renderApp(app)
	out.ClientID, out.ClientSecret, out.SecretExpires = app.ID, secret, new(0) // never
	return out, err
}

func (f *Front) verifyApp(c *call) (any, error) {
	if c.who.App == "" {
		return nil, social.Errorf(social.Unauthenticated, "the token is that of a login, not of an app; get one from POST /oauth/token")
	}
	app, err := f.OAuth.App(c.ctx, c.who.App)
	return f.renderApp(app), err
}

// forClient returns the handler of a route on which an app authenticates with its secret. Protocol
// errors have the format of RFC 6749, 5.2.
func (f *Front) forClient(serve func(*call, oauth.App) (any, error)) handler {
	return func(c *call) (reply any, _ error) {
		id, secret := c.clientCredentials()
		id, err := f.Foreign.Client(c.ctx, id)
		if err != nil {
			return nil, err
		}
		app, err := f.OAuth.Client(c.ctx, id, secret)
		if err == nil {
			reply, err = serve(c, app)
		}
		refusal, ok := errors.AsType[*oauth.Error](err)
		if !ok {
			return reply, err
		}
		status := http.StatusBadRequest
		switch refusal.Code {
		case oauth.InvalidClient:
			status = http.StatusUnauthorized
			if _, _, basic := c.Request.BasicAuth(); basic { // else a browser would prompt for a password
				c.Header().Set("WWW-Authenticate", `Basic realm="grapevine"`)
			}
		case oauth.UnauthorizedClient:
			status = http.StatusForbidden
		}
		c.reply(status, map[string]string{"error": refusal.Code, "error_description": refusal.Description})
		return nil, nil
	}
}

// clientCredentials returns the credentials in the Authorization header, or else in the parameters.
// Ids and secrets are alphanumeric, so the header needs no unescaping.
func (c *call) clientCredentials() (id, secret string) {
	if id, secret, ok := c.Request.BasicAuth(); ok {
		return id, secret
	}
	return c.param("client_id"), c.param("client_secret")
}

func (f *Front) issueToken(c *call, app oauth.App) (_ any, err error) {
	var token oauth.Token
	switch c.param("grant_type") {
	case "authorization_code":
		token, err = f.OAuth.Exchange(c.ctx, app, strings.TrimSpace(c.param("code")), c.param("redirect_uri"), c.param("code_verifier"))
	case "client_credentials":
		token, err = f.OAuth.ClientGrant(app, c.scope())
	case "password":
		token, err = f.OAuth.PasswordGrant(c.ctx, app, c.scope(), c.credentials())
	case "":
		err = &oauth.Error{Code: oauth.InvalidRequest, Description: "send grant_type"}
	default:
		err = &oauth.Error{Code: oauth.UnsupportedGrantType, Description: "grant_type must be authorization_code, client_credentials or password"}
	}
	if token.User != "" {
		c.ActsFor(token.User)
	}
	c.Header().Set("Pragma", "no-cache")
	return token, err
}

// scope returns the requested scopes. Some apps send them as "scopes", the name used at
// registration.
func (c *call) scope() string { return cmp.Or(c.param("scope"), c.param("scopes")) }

func (c *call) credentials() oauth.Credentials {
	return oauth.Credentials{Name: strings.TrimSpace(c.param("username")), Password: c.param("password"), Code: c.param("code"), Ticket: c.param("ticket")}
}

func (f *Front) revokeToken(c *call, app oauth.App) (any, error) {
	token, err := f.Foreign.Token(c.ctx, c.param("token"))
	if err != nil {
		return nil, err
	}
	return nil, f.OAuth.Revoke(c.ctx, app, token)
}

// userInfo answers with the claims of OpenID Connect.
func (f *Front) userInfo(c *call) (any, error) {
	u, err := f.Users.Get(c.ctx, c.who.User)
	return map[string]string{
		"iss": c.base + "/", "sub": c.base + "/v1/users/" + url.PathEscape(u.ID), "name": u.DisplayName, "preferred_username": u.Username,
		"profile": c.profileURL(u.Username), "picture": c.pictureURL(u.Avatar, defaultAvatar),
	}, err
}

// serverMetadata answers with the document of RFC 8414.
func serverMetadata(c *call) (any, error) {
	return map[string]any{
		"issuer":                                c.base + "/",
		"service_documentation":                 c.base + "/docs",
		"app_registration_endpoint":             c.base + "/api/v1/apps",
		"authorization_endpoint":                c.base + authorizePath,
		"token_endpoint":                        c.base + "/oauth/token",
		"revocation_endpoint":                   c.base + "/oauth/revoke",
		"userinfo_endpoint":                     c.base + "/oauth/userinfo",
		"scopes_supported":                      social.AllScopes(),
		"response_types_supported":              []string{"code"},
		"response_modes_supported":              responseModes,
		"code_challenge_methods_supported":      []string{"S256"},
		"grant_types_supported":                 []string{"authorization_code", "client_credentials", "password"},
		"token_endpoint_auth_methods_supported": []string{"client_secret_basic", "client_secret_post"},
	}, nil
}
