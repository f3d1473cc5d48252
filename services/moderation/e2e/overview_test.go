package e2e_test

import (
	"slices"
	"testing"
	"time"

	"grapevine/services/social"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

func TestOnlyAdminsSeeHowTheClusterIsDoing(t *testing.T) {
	t.Parallel()
	simcluster.SimulateBackedUp(t, 5, simcluster.LAN, simcluster.NewBackupDir(t).Of, func(w *simcluster.Simulation) {
		ctx := w.T.Context()
		w.Join("ada", "mia")
		w.Succeeds(w.Operator().SetRole(ctx, "@ada", social.RoleAdmin))
		w.Succeeds(w.Operator().SetRole(ctx, "@mia", social.RoleModerator))
		w.Refused(403, "")(w.As("mia", 0).AdminOverview(ctx))
		time.Sleep(simcluster.BackupEvery)
		for node := range 5 {
			o := testenv.Must(w.As("ada", node).AdminOverview(ctx))
			w.Equal("ok 5 2 true true", o.Status, o.Responding, o.Members, slices.Contains(o.Lacks, "email"), time.Since(o.LastBackup) < 2*simcluster.BackupEvery)
		}
		w.Crash(4)
		w.Settle()
		o := testenv.Must(w.As("ada", 0).AdminOverview(ctx))
		w.Equal("degraded 4 5", o.Status, o.Responding, o.Nodes)
	})
}
