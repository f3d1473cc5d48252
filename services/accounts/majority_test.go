package accounts_test

import (
	"net/http"
	"slices"
	"testing"

	"grapevine/node/client"
	"grapevine/p2p"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

// cutOffOneOwner splits off one owner of ada's account with a node that is none, and returns a node of each side.
func cutOffOneOwner(w *simcluster.Simulation) (minority, majority int) {
	owners := w.OwnersOf("ada")
	var few, many []p2p.NodeID
	spare := 1
	for i, n := range w.Nodes {
		switch {
		case i == owners[0]:
			few = append(few, n.Name)
		case spare > 0 && !slices.Contains(owners, i):
			few, spare = append(few, n.Name), spare-1
		default:
			many = append(many, n.Name)
		}
	}
	w.Settle()
	w.Net.Partition(few, many)
	w.Settle()
	return owners[0], owners[1]
}

func TestAPasswordThatWasReplacedOnTheOtherSideOfASplitChangesNothing(t *testing.T) {
	simcluster.WithCommunity(t, 5, func(w *simcluster.Simulation) {
		ctx, old := w.T.Context(), simcluster.Password
		code := testenv.Must(w.Operator().GiveResetCode(ctx, "@ada", social.StaffReset{ShowCode: true})).Code
		minority, majority := cutOffOneOwner(w)
		w.Succeeds(w.As("ada", majority).SetPassword(ctx, "me", client.NewPassword{Current: old, New: "the owner's own"}))

		thief, unavailable := w.As("ada", minority), w.Refused(http.StatusServiceUnavailable, "")
		unavailable(thief.SetPassword(ctx, "me", client.NewPassword{Current: old, New: "the thief's own"}))
		unavailable(thief.SetEmail(ctx, "thief@example.org", old))
		unavailable(thief.DeleteUser(ctx, "me", old))
		unavailable(w.As(simcluster.Visitor, minority).ResetPassword(ctx, code, "the thief's own"))

		w.Net.Heal()
		w.Converge()
		w.Succeeds(w.OpenSession(minority, "ada", "the owner's own"))
	})
}
