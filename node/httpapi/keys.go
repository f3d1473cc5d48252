package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/node/apitypes"
	"grapevine/services/social"
)

// AccessKeys manages the keys with which programs access the object store on behalf of accounts.
// The rest of the object store is served on its own port.
type AccessKeys interface {
	NewKey(ctx context.Context, who social.Identity, ref, description, once string) (social.AccessKey, error)
	Keys(ctx context.Context, who social.Identity, ref string) (social.Page[social.AccessKey], error)
	RevokeKey(ctx context.Context, who social.Identity, ref, accessKey string) error
}

type accessKeyReply struct{ Body social.AccessKey }

func (a *api) keyRoutes() {
	tags := []string{"access keys"}
	register(a, account, huma.Operation{
		OperationID: "create-access-key", Method: http.MethodPost, Path: "/v1/users/{user}/keys", Tags: tags,
		Summary: "Create an S3 access key", DefaultStatus: http.StatusCreated,
		Description: "The S3 API is served at the address that the operator sets with `--s3`. The secret is shown only in this response. An account can have " +
			"at most 20 keys (409).",
		Errors: []int{http.StatusForbidden, http.StatusNotFound, http.StatusConflict},
	}, func(ctx context.Context, in *struct {
		UserInput
		Key  string `header:"Idempotency-Key" maxLength:"128" doc:"Any string you choose. Repeating a request with the same key, on any node, returns the original access key and its secret. Keys are kept for at least two days."`
		Body *apitypes.NewAccessKey
	}) (*accessKeyReply, error) {
		description := ""
		if in.Body != nil {
			description = in.Body.Description
		}
		k, err := a.AccessKeys.NewKey(ctx, viewer(ctx), in.User, description, in.Key)
		return &accessKeyReply{k}, err
	})
	register(a, account, huma.Operation{
		OperationID: "list-access-keys", Method: http.MethodGet, Path: "/v1/users/{user}/keys", Tags: tags,
		Summary: "List your access keys",
		Errors:  []int{http.StatusForbidden, http.StatusNotFound},
	}, func(ctx context.Context, in *UserInput) (*pageReply[social.AccessKey], error) {
		return page(a.AccessKeys.Keys(ctx, viewer(ctx), in.User))
	})
	register(a, account, huma.Operation{
		OperationID: "revoke-access-key", Method: http.MethodDelete, Path: "/v1/users/{user}/keys/{access_key}", Tags: tags,
		Summary: "Revoke one of your access keys", DefaultStatus: http.StatusNoContent,
		Errors: []int{http.StatusForbidden, http.StatusNotFound},
	}, func(ctx context.Context, in *struct {
		UserInput
		AccessKey string `path:"access_key" maxLength:"64" doc:"One of your access keys."`
	}) (*struct{}, error) {
		return nil, a.AccessKeys.RevokeKey(ctx, viewer(ctx), in.User, in.AccessKey)
	})
}
