package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/node/apitypes"
)

// Upgrade raises the cluster version.
type Upgrade interface {
	Finalize(context.Context) (apitypes.Upgrade, error)
}

type upgradeReply struct{ Body apitypes.Upgrade }

func (a *api) upgradeRoutes() {
	register(a, operator, huma.Operation{
		OperationID: "finalize-upgrade", Method: http.MethodPost, Path: "/v1/cluster/upgrade/finalize", Tags: []string{"cluster"},
		Summary: "Finalize an upgrade that --hold-upgrade holds",
		Description: "No node can go back to the previous release afterwards. It can be repeated. 409 while a node runs the previous release, or a storage node is down. " +
			"The nodes in `waiting_for` learn the new version when they reach another node.",

		Errors: []int{http.StatusConflict},
	}, func(ctx context.Context, _ *struct{}) (*upgradeReply, error) {
		status, err := a.Upgrade.Finalize(ctx)
		return &upgradeReply{status}, err
	})
}
