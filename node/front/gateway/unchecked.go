package gateway

import (
	"context"
	"errors"
	"net/http"

	"grapevine/services/social"
	"grapevine/store"
)

// A token is unchecked while its account or its revocations are unreachable. It then reads what a visitor may, and gets
// a 503 for everything else.

// OrVisitor takes the result of checking a token that the route does not require. If the token is unchecked and a
// visitor could make the request, it returns nil, and the request continues as a visitor's with a partial result.
func (x *Exchange) OrVisitor(err error) error {
	if !errors.Is(err, store.ErrUnavailable) || !x.reads() || x.store.Consistency == store.Quorum {
		return err
	}
	if x.AdmitVisitor(x.Request.Context()) != nil {
		return err
	}
	x.isUnchecked = true
	x.store.NoteGap()
	return nil
}

// IsUnchecked reports whether OrVisitor has made the request a visitor's.
func (x *Exchange) IsUnchecked() bool { return x.isUnchecked }

// ErrUnchecked stands for a reply that would depend on an unchecked token. It also ends a stream, which the client
// should then open again.
var ErrUnchecked = social.Errorf(social.Unavailable,
	"the token could not be checked, since its account was unreachable; try again later or try another node")

// ErrLoggedOut ends a stream whose token has expired or was revoked.
var ErrLoggedOut = social.Errorf(social.Unauthenticated, "the token is no longer valid; log in again").
	WithCode(social.CodeTokenInvalid)

// dependsOnViewer reports whether an account might not get an error that a visitor gets.
func dependsOnViewer(c Class) bool {
	return c.Status == http.StatusUnauthorized || c.Status == http.StatusForbidden || c.Status == http.StatusNotFound
}

// Recheck checks the token of a stream again, and returns ErrLoggedOut or ErrUnchecked if the stream must end. One that
// was opened with an unchecked token is a visitor's, and ends once the token can be checked.
func (x *Exchange) Recheck(ctx context.Context) error {
	if !x.isAuthenticated && !x.isUnchecked {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, x.gateway.cfg.Timeout)
	defer cancel()
	_, err := x.authenticate(ctx)
	switch kind := social.KindOf(err); {
	case x.isUnchecked && errors.Is(err, store.ErrUnavailable), x.isAuthenticated && err == nil:
		return nil
	case x.isAuthenticated && (kind == social.Unauthenticated || kind == social.Forbidden): // or the account was disabled
		return ErrLoggedOut
	}
	return ErrUnchecked
}
