package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/services/integrations/changes"
	"grapevine/services/social"
)

// Applications manages the keys with which applications read the change feed. Authenticate and
// Check fail with Unauthenticated for a key that is invalid, expired or revoked.
type Applications interface {
	Authenticate(ctx context.Context, key string) (changes.Key, error)
	Check(ctx context.Context, k changes.Key) error
	Create(ctx context.Context, n social.NewApplicationKey) (social.ApplicationKey, error)
	List(ctx context.Context) ([]social.ApplicationKey, error)
	Revoke(ctx context.Context, r social.KeyRevocation) ([]social.ApplicationKey, error)
}

func (a *api) applicationRoutes() {
	const path = "/v1/cluster/application-keys"
	tags := []string{"changes"}
	register(a, operator, huma.Operation{
		OperationID: "create-application-key", Method: http.MethodPost, Path: path, Tags: tags, DefaultStatus: http.StatusCreated,
		Summary: "Create an application key for the change feed; it is shown only once", Errors: []int{http.StatusInsufficientStorage},
	}, func(ctx context.Context, in *struct{ Body social.NewApplicationKey }) (*bodyReply[social.ApplicationKey], error) {
		return with(a.Applications.Create(ctx, in.Body))
	})
	register(a, operator, huma.Operation{
		OperationID: "list-application-keys", Method: http.MethodGet, Path: path, Tags: tags,
		Summary:     "List unexpired application keys",
		Description: "A key printed by `grapevine token --application` is listed after its first use. At most 1,000 keys are listed.",
	}, func(ctx context.Context, _ *struct{}) (*pageReply[social.ApplicationKey], error) {
		return whole(a.Applications.List(ctx))
	})
	register(a, operator, huma.Operation{
		OperationID: "revoke-application-keys", Method: http.MethodPost, Path: path + "/revoke", Tags: tags,
		Summary:     "Revoke a key, or all keys of an application, on all nodes",
		Description: "Streams that use a revoked key receive no more data and close within a second. The response lists the known keys that were revoked.",
		Errors:      []int{http.StatusNotFound, http.StatusInsufficientStorage},
	}, func(ctx context.Context, in *struct{ Body social.KeyRevocation }) (*pageReply[social.ApplicationKey], error) {
		return whole(a.Applications.Revoke(ctx, in.Body))
	})
}
