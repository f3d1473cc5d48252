package lookup

import (
	"context"
	"fmt"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/transact"
)

// Authorize returns the field with which a row of who's account works until the next reset. It fails with
// Unauthenticated if a reset has overtaken the request.
func Authorize(ctx context.Context, rows store.Rows, who social.Identity) (store.FieldValue, error) {
	var found []crdt.Row
	key := schema.Credential(who.User)
	err := transact.Run(ctx, key.Slot, func(tx context.Context) (err error) {
		found, err = rows.GetMany(tx, []store.Key{key})
		return err
	})
	if err != nil {
		return store.FieldValue{}, fmt.Errorf("read the credential of %s: %w", who.User, err)
	}
	reset := schema.TextOf(found[0], schema.FieldReset)
	if reset != "" && who.Generation != schema.Generation(found[0]) {
		return store.FieldValue{}, social.Errorf(social.Unauthenticated,
			"the account was logged out meanwhile; log in again").WithCode(social.CodeTokenInvalid)
	}
	return schema.Text(schema.FieldAuthorized, reset), nil
}
