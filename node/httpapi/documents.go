package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/services/social"
)

const (
	termsPath         = communityPath + "/terms"
	privacyPolicyPath = communityPath + "/privacy-policy"

	// maxDocumentBody leaves room for social.MaxDocument characters of any script, even as \uXXXX.
	maxDocumentBody = 256 << 10
)

func (a *api) documentRoutes() {
	tags := []string{"moderation"}
	for _, d := range []struct {
		kind           social.DocumentKind
		id, path, name string
	}{
		{social.Terms, "terms", termsPath, "terms of service"},
		{social.PrivacyPolicy, "privacy-policy", privacyPolicyPath, "privacy policy"},
	} {
		register(a, anyone.with(open), huma.Operation{
			OperationID: "get-" + d.id, Method: http.MethodGet, Path: d.path, Tags: tags,
			Summary: "Get the community's " + d.name,
		}, func(ctx context.Context, _ *struct{}) (*bodyReply[social.Document], error) {
			return with(a.Moderation.Document(ctx, d.kind))
		})
		register(a, accountOrOperator.scoped("admin:write", takesUpTo(maxDocumentBody)), huma.Operation{
			OperationID: "set-" + d.id, Method: http.MethodPut, Path: d.path, Tags: tags, Errors: []int{http.StatusForbidden},
			Summary: "Replace or remove the community's " + d.name + ", as an admin", Description: "The body can have up to 256 KiB.",
		}, func(ctx context.Context, in *struct{ Body social.NewDocument }) (*bodyReply[social.Document], error) {
			return with(a.Moderation.SetDocument(ctx, viewer(ctx), d.kind, in.Body))
		})
	}
}
