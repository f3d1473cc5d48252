package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/node/apitypes"
)

// ClusterSettings keeps the settings that are stored in the cluster.
type ClusterSettings interface {
	Get() apitypes.ClusterSettings
	Change(context.Context, apitypes.ClusterSettingsPatch) (apitypes.ClusterSettings, error)
}

// JoinTokens issues join tokens.
type JoinTokens interface {
	Issue(apitypes.NewJoinToken) (apitypes.JoinToken, error)
}

type clusterSettingsReply struct{ Body apitypes.ClusterSettings }

type joinTokenReply struct{ Body apitypes.JoinToken }

func (a *api) setupRoutes() {
	tags := []string{"cluster"}
	register(a, operator, huma.Operation{
		OperationID: "get-cluster-settings", Method: http.MethodGet, Path: "/v1/cluster/settings", Tags: tags,
		Summary:     "Get the settings that are stored in the cluster",
		Description: "They apply to every node that has no value of its own.",
	}, func(context.Context, *struct{}) (*clusterSettingsReply, error) {
		return &clusterSettingsReply{a.ClusterSettings.Get()}, nil
	})
	register(a, operator, huma.Operation{
		OperationID: "change-cluster-settings", Method: http.MethodPatch, Path: "/v1/cluster/settings", Tags: tags,
		Summary:     "Change the settings that are stored in the cluster",
		Description: "Mail, backups and link previews change at once, the others when a node next starts. If one value is invalid, nothing changes.",
		Errors:      []int{http.StatusConflict},
	}, func(ctx context.Context, in *struct{ Body apitypes.ClusterSettingsPatch }) (*clusterSettingsReply, error) {
		settings, err := a.ClusterSettings.Change(ctx, in.Body)
		return &clusterSettingsReply{settings}, err
	})
	register(a, operator.with(slow, writesNothing), huma.Operation{
		OperationID: "send-test-email", Method: http.MethodPost, Path: "/v1/cluster/test-email", Tags: tags,
		Summary:       "Send a test email through this node's mail server",
		Description:   "It is not queued. 409 says why it was not sent, with the server's answer.",
		DefaultStatus: http.StatusNoContent, Errors: []int{http.StatusConflict},
	}, func(ctx context.Context, in *struct{ Body apitypes.TestEmail }) (*struct{}, error) {
		return nil, a.SendTestEmail(ctx, in.Body.To)
	})
	register(a, operator, huma.Operation{
		OperationID: "create-join-token", Method: http.MethodPost, Path: "/v1/cluster/join-tokens", Tags: tags,
		Summary:     "Create a token with which one machine joins the cluster",
		Description: "Whoever uses it first gets the cluster's secret. 409 while that is being rotated, which ends all tokens.",
		Errors:      []int{http.StatusConflict},
	}, func(_ context.Context, in *struct{ Body apitypes.NewJoinToken }) (*joinTokenReply, error) {
		token, err := a.JoinTokens.Issue(in.Body)
		return &joinTokenReply{token}, err
	})
}
