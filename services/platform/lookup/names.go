package lookup

import (
	"context"
	"fmt"
	"time"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/store"
)

// ClaimLife is how long a claim to a username stays valid if its account does not get the name, for example
// because a node crashed during a sign-up or a rename.
const ClaimLife = time.Minute

// KeepsClaim reports whether the account of a claim has the name, or has had it. A deleted account keeps its claims.
// So does one that is missing from a restored slot: a lost disk may return with it.
func KeepsClaim(ctx context.Context, rows store.Rows, name string, claim crdt.Birth) (bool, error) {
	id := string(claim.Value)
	found, err := rows.GetMany(ctx, []store.Key{
		schema.User(id), schema.Credential(id), schema.FormerName(id, name), schema.Departed(id),
		schema.Restored(schema.User(id).Slot),
	})
	if err != nil {
		return false, fmt.Errorf("read the account that has claimed %s: %w", name, err)
	}
	user, credential, former, departed, restored := found[0], found[1], found[2], found[3], found[4]
	mayReturn := !user.Exists() && !departed.Exists() && restored.Time() > claim.Time
	switch {
	case mayReturn, departed.Exists(), former.Exists():
		return true, nil
	case !user.Exists():
		return credential.Exists(), nil
	}
	u, err := schema.DecodeUser(id, user)
	return u.Name() == name, err
}
