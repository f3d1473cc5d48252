package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/node/apitypes"
	"grapevine/services/social"
	"grapevine/store"
)

// Insights counts community activity by day, week or month, and reports how many partitions the
// counts cover.
type Insights interface {
	Insights(ctx context.Context, by string) (social.Insights, store.Coverage, error)
}

type insightsReply struct{ Body apitypes.Insights }

func (a *api) insightRoutes() {
	register(a, operator, huma.Operation{
		OperationID: "get-insights", Method: http.MethodGet, Path: "/v1/cluster/insights", Tags: []string{"cluster"},
		Summary: "Count sign-ups, active accounts, posts and follows by day, week or month",
		Description: "Also returns the retention of new accounts and the top hashtags and languages. Deleted data is not counted, and imported posts count " +
			"at their original time. Nodes compute the figures in the background. `coverage` says how many partitions are included; if some " +
			"are still being counted, try again later.",
	}, func(ctx context.Context, in *struct {
		By string `query:"by" enum:"day,week,month" default:"day"`
	}) (*insightsReply, error) {
		figures, coverage, err := a.Insights.Insights(ctx, in.By)
		return &insightsReply{apitypes.Insights{Insights: figures, Coverage: coverage}}, err
	})
}
