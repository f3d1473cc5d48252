// Package issuers records where access came from, and says whether it has ended with its issuer.
//
// An event writes none of the rows that it ends. It replaces a mark in the account's credential, or adds one row or
// one secret, and each use of the access compares that with the recorded schema.Issuer. So an event is atomic however
// much it ends, and covers what its node has not seen. social.AccessKind.EndsWith says which events count.
package issuers

import (
	"context"
	"fmt"
	"slices"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/secrets"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/transact"
)

// Service is safe for concurrent use. Secrets is needed only for what the operator or an application has issued.
type Service struct {
	Rows    store.Rows
	Secrets *secrets.Keyring
}

// Issue returns who as an issuer. It fails with Unauthenticated if a logout everywhere has overtaken the request.
func (s Service) Issue(ctx context.Context, who social.Identity) (schema.Issuer, error) {
	by, _, err := s.issue(ctx, who)
	return by, err
}

// Fields is Issue for a row of who's own account. It returns the fields with which that row works.
func (s Service) Fields(ctx context.Context, who social.Identity) ([]store.FieldValue, error) {
	by, reset, err := s.issue(ctx, who)
	return []store.FieldValue{by.Field(), schema.Text(schema.FieldAuthorized, reset)}, err
}

func (s Service) issue(ctx context.Context, who social.Identity) (by schema.Issuer, reset string, _ error) {
	if who.User == social.Operators {
		return schema.Issuer{Secret: s.Secrets.Load().Current().ID()}, "", nil
	}
	var found []crdt.Row
	key := schema.Credential(who.User)
	err := transact.Run(ctx, key.Slot, func(tx context.Context) (err error) {
		found, err = s.Rows.GetMany(tx, []store.Key{key})
		return err
	})
	if err != nil {
		return by, "", fmt.Errorf("read the credential of %s: %w", who.User, err)
	}
	by = schema.Issuer{
		Account: who.User, Key: who.Key,
		LogIns:    slices.DeleteFunc([]string{who.TokenID, who.AuthorizedBy}, func(id string) bool { return id == "" }),
		LoggedOut: schema.TextOf(found[0], schema.FieldLoggedOut), Demoted: schema.TextOf(found[0], schema.FieldDemoted),
		Kept: schema.TextOf(found[0], schema.FieldKeptAccess),
	}
	reset = schema.TextOf(found[0], schema.FieldReset)
	if reset+by.LoggedOut+by.Kept != "" && who.Generation != schema.Generation(found[0]) {
		return by, "", social.Errorf(social.Unauthenticated,
			"the account was logged out meanwhile; log in again").WithCode(social.CodeTokenInvalid)
	}
	return by, reset, nil
}
