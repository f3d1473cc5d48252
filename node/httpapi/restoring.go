package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/node/apitypes"
	"grapevine/services/social"
)

// Restoring restores single accounts, and manages the work that a restore holds back.
type Restoring interface {
	RestoreAccount(ctx context.Context, in social.AccountRestore) (social.RestoredAccount, error)
	Overdue(ctx context.Context) ([]social.Overdue, error)
	SettleOverdue(ctx context.Context, q social.OverdueQuery, drop bool) (social.SettledOverdue, error)
}

const (
	restoreAccountPath = restorePath + "/account"
	restoreLostPath    = restorePath + "/lost"
	overduePath        = "/v1/cluster/overdue"
	// maxRestoreAccountBody fits a batch of rows that ends with one of the largest size, in base64.
	maxRestoreAccountBody = 1 << 20
	// maxRestoreLostBody fits a block of the largest size, in base64.
	maxRestoreLostBody = 2 << 20
)

func (a *api) restoringRoutes() {
	tags := []string{"cluster"}
	register(a, operator.with(takesUpTo(maxRestoreAccountBody)), huma.Operation{
		OperationID: "restore-account", Method: http.MethodPost, Path: restoreAccountPath, Tags: tags, Errors: []int{http.StatusConflict},
		Summary: "Perform a step of restoring one account from a backup",
		Description: "`grapevine restore --account` finds the rows and sends them. Each step can be repeated. 409 when the name of a deleted account is taken, " +
			"or a node is down or not upgraded. 503 while a deletion is still being cleaned up. The body can have up to 1 MiB.",
	}, func(ctx context.Context, in *struct{ Body social.AccountRestore }) (*bodyReply[social.RestoredAccount], error) {
		return with(a.Restoring.RestoreAccount(ctx, in.Body))
	})
	register(a, operator.with(takesUpTo(maxRestoreLostBody)), huma.Operation{
		OperationID: "restore-lost", Method: http.MethodPost, Path: restoreLostPath, Tags: tags,
		Summary: "Perform a step of restoring the lost partitions from a backup",
		Description: "`grapevine restore --lost` sends all steps, to one node. The partitions are served after the last. " +
			"409 while a member does not answer, or if a partition is no longer lost. The body can have up to 2 MiB.",
		Errors: []int{http.StatusConflict},
	}, func(ctx context.Context, in *struct{ Body apitypes.LostRestore }) (*bodyReply[apitypes.RestoredLoss], error) {
		return with(a.Cluster.RestoreLost(ctx, in.Body))
	})
	register(a, operator, huma.Operation{
		OperationID: "list-overdue", Method: http.MethodGet, Path: overduePath, Tags: tags,
		Summary: "Count the work that came due before a restore, and waits to be released or dropped",
	}, func(ctx context.Context, _ *struct{}) (*pageReply[social.Overdue], error) {
		return whole(a.Restoring.Overdue(ctx))
	})
	for _, r := range []struct{ verb, summary string }{
		{"release", "Let work that came due before a restore run now"},
		{"drop", "Drop work that came due before a restore; jobs and webhook deliveries become dead"},
	} {
		register(a, operator, huma.Operation{
			OperationID: r.verb + "-overdue", Method: http.MethodPost, Path: overduePath + "/" + r.verb, Tags: tags, Summary: r.summary,
		}, func(ctx context.Context, in *struct{ Body social.OverdueQuery }) (*bodyReply[social.SettledOverdue], error) {
			return with(a.Restoring.SettleOverdue(ctx, in.Body, r.verb == "drop"))
		})
	}
}
