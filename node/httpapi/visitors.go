package httpapi

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/danielgtaylor/huma/v2/queryparam"

	"grapevine/services/content/media"
	"grapevine/services/social"
)

// admit refuses visitors of a members-only community, unless the route is open. Every request passes it.
func (x *exchange) admit() error {
	rt := x.api.routeOf(x.r)
	if rt.isOpen || x.IsOperator() || x.mustProveIdentity(rt.need) {
		return nil
	}
	var file string
	if rt.isFile {
		file = social.MediaOf(x.r.URL.Path)
	}
	if file != "" && x.api.Signer.Valid(file, queryparam.Get(x.r.URL.RawQuery, media.SignatureParam)) {
		return nil
	}
	who, err := x.AdmitReader()
	switch {
	case err == nil:
		x.isMember = !who.Anonymous()
	case file != "" && x.showsCommunityImage(file):
		return nil
	case file != "" && errors.Is(err, social.ErrMembersOnly) && x.r.URL.Query().Has(media.SignatureParam):
		return errBadSignature
	}
	return err
}

var errBadSignature = &social.Error{
	Kind: social.Unauthenticated, Code: social.CodeSignatureInvalid, Field: media.SignatureParam,
	Detail: "is invalid or has expired; load the post or profile again for a new URL",
}

// mustProveIdentity reports whether authorize fails for the request unless it has the valid token of
// an account, a worker or an application, or is the operator's or a monitor's.
func (x *exchange) mustProveIdentity(need access) bool {
	switch need {
	case account, accountOrOperator, worker, operator, monitor, application, applicationOnly:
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
		return social.Errorf(social.Unauthenticated,
			"this community is for members only, and the key is for public data; create a key with --private").
			WithCode(social.CodeMembersOnly)
	}
	return err
}
