package httpapi

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2/queryparam"

	"grapevine/node/front/console"
	"grapevine/services/content/media"
	"grapevine/services/social"
)

// openRoutes has the patterns that a members-only community serves without an account, besides the
// console's assets. Every other route is closed.
var openRoutes = map[string]bool{
	"GET " + communityPath:        true,
	"GET " + termsPath:            true,
	"GET " + privacyPolicyPath:    true,
	"GET /v1/moderation/settings": true,

	"POST /v1/users":                       true,
	"POST /v1/sessions":                    true,
	"POST /v1/passkeys/challenges":         true,
	"POST /v1/passkeys/tickets":            true,
	"POST /v1/sso/flows":                   true,
	"POST /v1/sso/tickets":                 true,
	"POST /v1/sso/accounts":                true,
	"POST /v1/sso/links":                   true,
	"GET /v1/sign-up-challenge":            true,
	"POST /v1/suspended/export":            true,
	"POST /v1/suspended/delete":            true,
	"POST /v1/appeals":                     true, // takes the password of a suspended account
	"POST /v1/password-resets":             true,
	"POST " + resetsPath + "{code}":        true,
	"POST " + confirmationsPath + "{code}": true,

	"GET /healthz": true,
	"GET /readyz":  true,
	"GET /metrics": true,

	"GET /{$}":           true,
	"GET /openapi.json":  true,
	"GET /docs":          true,
	"GET /docs/docs.css": true,
	"GET /docs/docs.js":  true,
	"/":                  true, // see noRoute
}

// diagnostics has the closed routes that say nothing about members or posts. A node that cannot read
// the setting still serves them, since that is when they are needed.
var diagnostics = map[string]bool{
	"GET /v1/cluster/members":    true,
	"GET /v1/cluster/ring":       true,
	"GET /v1/cluster/partitions": true,
	"GET /v1/cluster/health":     true,
	"GET /v1/cluster/load":       true,
	"GET /v1/cluster/status":     true,
	"GET /v1/cluster/plan":       true,
}

// admit refuses visitors of a members-only community, unless the route is open. Every request passes it.
func (x *exchange) admit() error {
	_, pattern := x.api.mux.Handler(x.r)
	if openRoutes[pattern] || console.IsFile(strings.TrimPrefix(pattern, "GET ")) || x.IsOperator() || x.mustProveIdentity(x.api.needs[pattern]) {
		return nil
	}
	var file string
	if isContent(pattern[strings.IndexByte(pattern, ' ')+1:]) {
		file = social.MediaOf(x.r.URL.Path)
	}
	if file != "" && x.api.Signer.Valid(file, queryparam.Get(x.r.URL.RawQuery, media.SignatureParam)) {
		return nil
	}
	who, err := x.AdmitReader()
	switch {
	case err == nil:
		x.isMember = !who.Anonymous()
	case file != "" && x.showsCommunityImage(file), diagnostics[pattern] && social.KindOf(err) == social.Unavailable:
		return nil
	case file != "" && errors.Is(err, social.ErrMembersOnly) && x.r.URL.Query().Has(media.SignatureParam):
		return errBadSignature
	}
	return err
}

var errBadSignature = &social.Error{Kind: social.Unauthenticated, Field: media.SignatureParam, Detail: "is invalid or has expired; load the post or profile again for a new URL"}

// mustProveIdentity reports whether authorize fails for the request unless it has the valid token of
// an account, a worker or an application.
func (x *exchange) mustProveIdentity(need access) bool {
	switch need {
	case account, accountOrOperator, worker, operator, application:
		return true
	case visitor, visitorOrOperator:
		token, _ := x.Token() // authorize rejects a malformed header
		return x.HasCredentials() && !social.IsClientToken(token)
	default:
		return false
	}
}

func (x *exchange) showsCommunityImage(file string) bool {
	c, err := x.api.Moderation.Community(x.r.Context())
	return err == nil && slices.ContainsFunc(slices.Collect(maps.Values(c.Images())), func(m *social.Media) bool { return m != nil && m.ID == file })
}

// seesMembers reports whether the reply of an open route may name members.
func (x *exchange) seesMembers() bool {
	if x.IsOperator() {
		return true
	}
	_, err := x.AdmitReader()
	return err == nil
}

// signsMedia reports whether the media URLs in the reply need a signature, and the client may have one.
func (x *exchange) signsMedia() bool {
	return x.api.Signer.Signs() && (x.isMember || !x.who.Anonymous() || x.IsOperator())
}

// shutOut returns the error that ends a visitor's stream once the community is members-only.
func (x *exchange) shutOut(ctx context.Context) error {
	if !x.who.Anonymous() {
		return nil
	}
	return x.AdmitVisitor(ctx)
}

// admitKey treats an application key for public data like a visitor, since a members-only community has none.
func (x *exchange) admitKey(ctx context.Context) error {
	if !x.key.Public {
		return nil
	}
	err := x.AdmitVisitor(ctx)
	if errors.Is(err, social.ErrMembersOnly) {
		return social.Errorf(social.Unauthenticated, "this community is for members only, and the key is for public data; create a key without --public-only")
	}
	return err
}
