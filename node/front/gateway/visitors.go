package gateway

import (
	"context"

	"grapevine/services/social"
)

// Visitors decides whether people without an account may read the community.
type Visitors interface {
	// AdmitVisitor fails with social.ErrMembersOnly if they may not, and with Unavailable if that is unknown.
	AdmitVisitor(ctx context.Context) error
}

// AdmitVisitor fails unless people without an account may read the community now.
func (x *Exchange) AdmitVisitor(ctx context.Context) error {
	if x.gateway.cfg.Visitors == nil {
		return nil
	}
	return x.gateway.cfg.Visitors.AdmitVisitor(ctx)
}

// AdmitReader is AdmitVisitor for a route that has no other use for the token. If visitors are
// refused, it checks the token after all, and returns its account. An app's own token has none.
func (x *Exchange) AdmitReader() (social.Identity, error) {
	err := x.AdmitVisitor(x.Request.Context())
	if err == nil || !x.HasCredentials() || social.IsClientToken(x.bearer()) {
		return social.Identity{}, err
	}
	return x.Authenticate()
}
