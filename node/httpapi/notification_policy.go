package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/node/apitypes"
	"grapevine/services/social"
)

// NotificationPolicies manages notification policies, and what they have filtered.
type NotificationPolicies interface {
	Policy(ctx context.Context, who social.Identity) (social.NotificationPolicy, error)
	SetPolicy(ctx context.Context, who social.Identity, change social.NotificationPolicy) (social.NotificationPolicy, error)
	Find(ctx context.Context, who social.Identity, q social.NotificationQuery, pageReq social.PageRequest) (social.NotificationPage[*social.Post], error)
	Requests(ctx context.Context, who social.Identity, pageReq social.PageRequest) (social.Page[social.NotificationRequest], error)
	AcceptRequests(ctx context.Context, who social.Identity, ids ...string) error
	DismissRequests(ctx context.Context, who social.Identity, ids ...string) error
}

func (a *api) notificationPolicyRoutes(tags []string) {
	register(a, account.scoped("read:notifications"), huma.Operation{
		OperationID: "get-notification-policy", Method: http.MethodGet, Path: "/v1/notifications/policy", Tags: tags,
		Summary: "Get your notification policy",
	}, func(ctx context.Context, _ *struct{}) (*bodyReply[social.NotificationPolicy], error) {
		return with(a.Notifications.Policy(ctx, viewer(ctx)))
	})
	register(a, account.scoped("write:notifications"), huma.Operation{
		OperationID: "set-notification-policy", Method: http.MethodPatch, Path: "/v1/notifications/policy", Tags: tags,
		Summary: "Change your notification policy",
		Description: "For each group of senders, choose `accept`, `filter` (set aside until you accept the sender) or `drop`. If several rules match, the strictest " +
			"applies. Changes affect only later notifications. Omitted rules are unchanged.",
	}, func(ctx context.Context, in *struct{ Body social.NotificationPolicy }) (*bodyReply[social.NotificationPolicy], error) {
		return with(a.Notifications.SetPolicy(ctx, viewer(ctx), in.Body))
	})
	register(a, account.scoped("read:notifications"), replies[apitypes.NotificationPage](a, huma.Operation{
		OperationID: "list-filtered-notifications", Method: http.MethodGet, Path: "/v1/notifications/filtered", Tags: tags,
		Summary: "List the notifications that your policy has filtered, newest first",
	}), func(ctx context.Context, in *struct{ Paging }) (*rawReply, error) {
		p, err := a.Notifications.Find(ctx, viewer(ctx), social.NotificationQuery{Filtered: social.OnlyFiltered}, in.pageRequest())
		if err != nil {
			return nil, err
		}
		return marshalPage(&p.Page, &p)
	})
	a.notificationRequestRoutes(tags)
}

func (a *api) notificationRequestRoutes(tags []string) {
	type request struct {
		ID string `path:"id" maxLength:"64" doc:"The ID of one of your notification requests."`
	}
	register(a, account.scoped("read:notifications"), replies[social.Page[social.NotificationRequest]](a, huma.Operation{
		OperationID: "list-notification-requests", Method: http.MethodGet, Path: "/v1/notifications/requests", Tags: tags,
		Summary:     "List your notification requests, newest first",
		Description: "There is one for each account whose mentions, replies or quotes your policy has filtered.",
	}), func(ctx context.Context, in *struct{ Paging }) (*rawReply, error) {
		p, err := a.Notifications.Requests(ctx, viewer(ctx), in.pageRequest())
		if err != nil {
			return nil, err
		}
		return marshalPage(&p, &p)
	})
	register(a, account.scoped("write:notifications"), huma.Operation{
		OperationID: "accept-notification-request", Method: http.MethodPost, Path: "/v1/notifications/requests/{id}/accept", Tags: tags,
		Summary: "Accept a notification request", DefaultStatus: http.StatusNoContent,
		Description: "The sender's filtered notifications join the others, and your policy no longer applies to the sender. A block undoes this.",
	}, func(ctx context.Context, in *request) (*struct{}, error) {
		return nil, a.Notifications.AcceptRequests(ctx, viewer(ctx), in.ID)
	})
	register(a, account.scoped("write:notifications"), huma.Operation{
		OperationID: "dismiss-notification-request", Method: http.MethodDelete, Path: "/v1/notifications/requests/{id}", Tags: tags,
		Summary: "Dismiss a notification request and its sender's filtered notifications", DefaultStatus: http.StatusNoContent,
	}, func(ctx context.Context, in *request) (*struct{}, error) {
		return nil, a.Notifications.DismissRequests(ctx, viewer(ctx), in.ID)
	})
}
