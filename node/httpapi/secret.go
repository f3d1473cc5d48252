package httpapi

import (
	"context"
	"encoding/hex"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/node/apitypes"
	"grapevine/services/platform/secrets"
)

// Rotation changes the cluster secret.
type Rotation interface {
	Status() apitypes.Secret
	Rotate(ctx context.Context, secret secrets.Secret, replace []secrets.Group, spare ...string) (apitypes.Secret, error)
}

type secretReply struct{ Body apitypes.Secret }

// secretRoutes registers the operations that shut a machine out.
func (a *api) secretRoutes() {
	tags := []string{"cluster"}
	register(a, operator, huma.Operation{
		OperationID: "revoke-node", Method: http.MethodPost, Path: "/v1/cluster/revoke/{node}", Tags: tags,
		Summary:     "Forget a node, and bar its identity for good",
		Description: "The node may be running, or any former member. It still has the cluster secret, so rotate that next. 409 for the node that is asked, the only storage node, or a name that several nodes have had.",

		DefaultStatus: http.StatusAccepted, Errors: []int{http.StatusConflict},
	}, func(ctx context.Context, in *struct {
		Node string `path:"node" maxLength:"128" doc:"The node's ID, or its name or short ID if that is unique."`

		AcceptLoss bool `query:"accept_loss" doc:"Go ahead although the node may have the last copy of some partitions."`
	}) (*departureReply, error) {
		d, err := a.Cluster.Revoke(ctx, in.Node, in.AcceptLoss)
		return &departureReply{d}, err
	})
	register(a, operator, huma.Operation{
		OperationID: "get-secret", Method: http.MethodGet, Path: "/v1/cluster/secret", Tags: tags,
		Summary: "Show which secret is in use, the progress of a rotation, and the revoked nodes",
	}, func(context.Context, *struct{}) (*secretReply, error) {
		return &secretReply{a.Rotation.Status()}, nil
	})
	register(a, operator, huma.Operation{
		OperationID: "rotate-secret", Method: http.MethodPost, Path: "/v1/cluster/secret/rotate", Tags: tags,
		Summary: "Change the cluster secret",
		Description: "It ends the application keys, webhooks and invitations that the operator has created, apart " +
			"from `keep`. The nodes finish it by themselves; from now on, send the operator token of the new secret. " +
			"Repeating the request adds the nodes that have joined since. 409 while a node is down, or another " +
			"rotation is under way.",

		DefaultStatus: http.StatusAccepted, Errors: []int{http.StatusConflict},
	}, func(ctx context.Context, in *struct{ Body apitypes.NewSecret }) (*secretReply, error) {
		var secret secrets.Secret
		_, _ = hex.Decode(secret[:], []byte(in.Body.Secret)) // it has been validated
		var replace []secrets.Group
		for _, name := range in.Body.Replace {
			replace = append(replace, secrets.Group(name))
		}
		spare, err := a.AccessList.Spare(ctx, in.Body.Keep)
		if err != nil {
			return nil, err
		}
		status, err := a.Rotation.Rotate(ctx, secret, replace, spare...)
		return &secretReply{status}, err
	})
}
