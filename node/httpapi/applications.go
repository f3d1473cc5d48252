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
		Summary: "Create an application key; it is shown only once",
		Description: "It reads the public part of the change feed, and all of it with `private`. " +
			"With `accounts`, it can also call POST /v1/application/sessions.",
		Errors: []int{http.StatusConflict, http.StatusInsufficientStorage},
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
		Summary: "Revoke a key, or all keys of an application, on all nodes",
		Description: "Streams that use a revoked key receive no more data and close within a second. " +
			"The logins that it has made end, and what those have created is disabled. " +
			"The response lists the known keys that were revoked.",
		Errors: []int{http.StatusNotFound, http.StatusInsufficientStorage},
	}, func(ctx context.Context, in *struct{ Body social.KeyRevocation }) (*pageReply[social.ApplicationKey], error) {
		return whole(a.Applications.Revoke(ctx, in.Body))
	})
}

// applicationUserRoutes registers the routes with which an application's server acts for its own users. An external ID
// is in the body, because it can have any character and should stay out of proxies' logs.
func (a *api) applicationUserRoutes() {
	const needsKey = "It needs an application key with `accounts`. "
	tags := []string{"sessions"}
	register(a, applicationOnly.with(writesNothing), huma.Operation{
		OperationID: "log-in-application-user", Method: http.MethodPost, Path: "/v1/application/sessions", Tags: tags,
		Summary: "Log in a user of your own application", DefaultStatus: http.StatusCreated,
		Description: needsKey + "The first call for an `external_id` creates an account without a password, " +
			"whatever the rules for sign-ups, or returns 409 if the `username` is taken. Later calls log in to that " +
			"account, so a call is safe to repeat. A suspended account gets a 403. The login ends when the key is " +
			"revoked or expires.",
		Errors: []int{
			http.StatusForbidden, http.StatusConflict, http.StatusTooManyRequests, http.StatusInsufficientStorage,
		},
	}, func(ctx context.Context, in *struct{ Body social.ApplicationLogin }) (*sessionReply, error) {
		x := exchangeOf(ctx)
		s, err := a.Users.LogInFor(ctx, x.key.Describe(), in.Body)
		x.isMember = err == nil
		return &sessionReply{s}, err
	})
	register(a, applicationOnly, huma.Operation{
		OperationID: "log-out-application-user", Method: http.MethodPost, Path: "/v1/application/sessions/revoke",
		Summary: "End all logins of a user of your own application", Tags: tags, DefaultStatus: http.StatusNoContent,
		Description: needsKey + "An `external_id` without an account gets a 404.", Errors: []int{http.StatusNotFound},
	}, func(ctx context.Context, in *struct{ Body social.ApplicationUser }) (*struct{}, error) {
		return nil, a.Users.LogOutFor(ctx, exchangeOf(ctx).key.Describe(), in.Body.ExternalID)
	})
	register(a, applicationOnly, huma.Operation{
		OperationID: "delete-application-user", Method: http.MethodPost, Path: "/v1/application/accounts/delete",
		Summary: "Delete the account of a user of your own application", Tags: []string{"users"},
		Description: needsKey + "An `external_id` without an account gets a 404. " +
			"Its next login creates a new account, unless this one was suspended.",
		DefaultStatus: http.StatusNoContent, Errors: []int{http.StatusNotFound},
	}, func(ctx context.Context, in *struct{ Body social.ApplicationUser }) (*struct{}, error) {
		return nil, a.Users.DeleteFor(ctx, exchangeOf(ctx).key.Describe(), in.Body.ExternalID)
	})
}
