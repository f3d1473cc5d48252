package mastodon

import "context"

// openRoutes has the patterns that a members-only community serves without an account: those that an
// app needs to describe the server, sign up and log in. Every other route is closed.
var openRoutes = map[string]bool{
	"GET /api/v1/instance":                         true,
	"GET /api/v2/instance":                         true,
	"GET /api/v1/instance/rules":                   true,
	"GET /api/v1/instance/extended_description":    true,
	"GET /api/v1/instance/privacy_policy":          true,
	"GET /api/v1/instance/terms_of_service":        true,
	"GET /api/v1/instance/terms_of_service/{date}": true,
	"GET /api/v1/instance/languages":               true,
	"GET /api/v1/instance/translation_languages":   true,
	"GET " + defaultAvatar:                         true,
	"GET " + defaultHeader:                         true,

	"POST /api/v1/apps":                           true,
	"GET /api/v1/apps/verify_credentials":         true,
	"GET /.well-known/oauth-authorization-server": true,
	"GET " + authorizePath:                        true,
	"POST " + authorizePath:                       true,
	"POST /oauth/token":                           true,
	"POST /oauth/revoke":                          true,

	"POST /api/v1/accounts":                 true,
	"POST /api/v1/emails/confirmations":     true,
	"GET /api/v1/emails/check_confirmation": true,

	"GET " + healthPath:                true,
	"GET " + streamingPath + "/health": true,
}

// admit refuses visitors of a members-only community, unless the route is open. Every request passes
// it after authorize. Apps with only their own token are visitors, and so are applicants.
func (c *call) admit(rt *route) error {
	if c.isMember = !c.who.Anonymous() && rt.need != applicant; c.isMember || openRoutes[rt.pattern] {
		return nil
	}
	return c.admitReader()
}

// admitReader fails unless the client may read the community. An open route calls it before it
// names or counts members.
func (c *call) admitReader() error {
	who, err := c.AdmitReader()
	c.isMember = err == nil && !who.Anonymous()
	return err
}

// shutOut returns the error that ends a visitor's stream once the community is members-only.
func (c *call) shutOut(ctx context.Context) error {
	if c.isMember {
		return nil
	}
	return c.AdmitVisitor(ctx)
}

// signMedia signs the media URLs in a member's JSON, if they need it.
func (c *call) signMedia(doc []byte) []byte {
	if !c.isMember {
		return doc
	}
	return c.f.Signer.SignJSON(doc, c.base)
}
