package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/services/social"
)

// Webhooks manages the private webhooks of accounts.
type Webhooks interface {
	Create(ctx context.Context, who social.Identity, in social.NewWebhook) (social.Webhook, error)
	Get(ctx context.Context, who social.Identity, id string) (social.Webhook, error)
	List(ctx context.Context, who social.Identity, pageReq social.PageRequest) (social.Page[social.Webhook], error)
	Update(ctx context.Context, who social.Identity, id string, patch social.WebhookPatch) (social.Webhook, error)
	Delete(ctx context.Context, who social.Identity, id string) error
	Rotate(ctx context.Context, who social.Identity, id, key string) (social.Webhook, error)
	Test(ctx context.Context, who social.Identity, id, key string) (social.WebhookDelivery, error)
	// Deliveries lists the deliveries in a state, or all if state is empty.
	Deliveries(ctx context.Context, who social.Identity, id string, state social.DeliveryState, pageReq social.PageRequest) (social.Page[social.WebhookDelivery], error)
	Redeliver(ctx context.Context, who social.Identity, id, delivery string) (social.WebhookDelivery, error)
}

// WebhookInput is the path parameter of a webhook.
type WebhookInput struct {
	ID string `path:"id" maxLength:"64" doc:"The ID of one of your webhooks."`
}

// DeliveryInput is the path parameters of a webhook delivery.
type DeliveryInput struct {
	WebhookInput
	Delivery string `path:"delivery" maxLength:"64" doc:"The ID of a delivery."`
}

type (
	webhookReply       struct{ Body social.Webhook }
	deliveryReply      struct{ Body social.WebhookDelivery }
	createWebhookReply struct {
		Location string `header:"Location" doc:"The webhook's URL."`
		Body     social.Webhook
	}
)

const webhookHelp = "Each event is sent at least once, as a POST of {type, timestamp, user, data}. `data` has the same JSON as this API, and `user` is " +
	"the ID of the account that the event is for. `post.updated` carries the edited post and `post.deleted` its `id`; both cover your " +
	"own posts and those that mention or reply to you. Webhooks created with the operator token get the public events of all accounts: " +
	"the notification kinds listed in `events`, except friend requests, and `post`, `post.updated` and `post.deleted` for all public " +
	"posts. Requests are signed as specified by standardwebhooks.com: webhook-signature contains v1 and the HMAC-SHA256 of " +
	"\"webhook-id.webhook-timestamp.body\". A 2xx status accepts the event, and 410 disables the webhook. Anything else is retried, 12 " +
	"times over 23 hours, with the same webhook-id. Redirects are not followed."

func (a *api) webhookRoutes() {
	tags := []string{"webhooks"}
	register(a, accountOrOperator, huma.Operation{
		OperationID: "create-webhook", Method: http.MethodPost, Path: "/v1/webhooks", Tags: tags,
		Summary: "Create a webhook that sends your notifications to a URL", DefaultStatus: http.StatusCreated,
		Description: webhookHelp + " The secret is shown only in this response. An account can have at most 10 webhooks (409).",
	}, func(ctx context.Context, in *struct {
		Key  string `header:"Idempotency-Key" maxLength:"128" doc:"Any string you choose. Repeating a request with the same key, on any node, returns the original webhook and its secret. Keys are kept for at least two days."`
		Body social.NewWebhook
	}) (*createWebhookReply, error) {
		in.Body.Key = in.Key
		w, err := a.Webhooks.Create(ctx, viewer(ctx), in.Body)
		return &createWebhookReply{"/v1/webhooks/" + w.ID, w}, err
	})
	register(a, accountOrOperator, huma.Operation{
		OperationID: "list-webhooks", Method: http.MethodGet, Path: "/v1/webhooks", Tags: tags,
		Summary: "List your webhooks, oldest first",
	}, func(ctx context.Context, in *Paging) (*pageReply[social.Webhook], error) {
		return page(a.Webhooks.List(ctx, viewer(ctx), in.pageRequest()))
	})
	register(a, accountOrOperator, huma.Operation{
		OperationID: "get-webhook", Method: http.MethodGet, Path: "/v1/webhooks/{id}", Tags: tags,
		Summary: "Get one of your webhooks",
	}, func(ctx context.Context, in *WebhookInput) (*webhookReply, error) {
		w, err := a.Webhooks.Get(ctx, viewer(ctx), in.ID)
		return &webhookReply{w}, err
	})
	register(a, accountOrOperator, huma.Operation{
		OperationID: "update-webhook", Method: http.MethodPatch, Path: "/v1/webhooks/{id}", Tags: tags,
		Summary:     "Change one of your webhooks",
		Description: "Omitted fields are unchanged. Disabling a webhook stops deliveries and moves pending ones to the dead letters.",
	}, func(ctx context.Context, in *struct {
		WebhookInput
		Body social.WebhookPatch
	}) (*webhookReply, error) {
		w, err := a.Webhooks.Update(ctx, viewer(ctx), in.ID, in.Body)
		return &webhookReply{w}, err
	})
	register(a, accountOrOperator, huma.Operation{
		OperationID: "delete-webhook", Method: http.MethodDelete, Path: "/v1/webhooks/{id}", Tags: tags,
		Summary: "Delete one of your webhooks and its pending deliveries", DefaultStatus: http.StatusNoContent,
	}, func(ctx context.Context, in *WebhookInput) (*struct{}, error) {
		return nil, a.Webhooks.Delete(ctx, viewer(ctx), in.ID)
	})
	register(a, accountOrOperator, huma.Operation{
		OperationID: "rotate-webhook-secret", Method: http.MethodPost, Path: "/v1/webhooks/{id}/secret", Tags: tags,
		Summary:     "Rotate the secret of one of your webhooks",
		Description: "The new secret is shown only in this response. For 24 hours events are signed with both secrets: webhook-signature then holds two signatures.",
	}, func(ctx context.Context, in *struct {
		WebhookInput
		Key string `header:"Idempotency-Key" maxLength:"128" doc:"Any string you choose. Repeating a request with the same key returns the same secret, unless it was rotated with another key since."`
	}) (*webhookReply, error) {
		w, err := a.Webhooks.Rotate(ctx, viewer(ctx), in.ID, in.Key)
		return &webhookReply{w}, err
	})
	a.deliveryRoutes(tags)
}

func (a *api) deliveryRoutes(tags []string) {
	register(a, accountOrOperator, huma.Operation{
		OperationID: "test-webhook", Method: http.MethodPost, Path: "/v1/webhooks/{id}/test", Tags: tags,
		Summary: "Send a test event to one of your webhooks", DefaultStatus: http.StatusAccepted,
	}, func(ctx context.Context, in *struct {
		WebhookInput
		Key string `header:"Idempotency-Key" maxLength:"128" doc:"Any string you choose. Repeating a request with the same key, on any node, returns the original event. Keys are kept for at least two days."`
	}) (*deliveryReply, error) {
		d, err := a.Webhooks.Test(ctx, viewer(ctx), in.ID, in.Key)
		return &deliveryReply{d}, err
	})
	register(a, accountOrOperator, huma.Operation{
		OperationID: "list-webhook-deliveries", Method: http.MethodGet, Path: "/v1/webhooks/{id}/deliveries", Tags: tags,
		Summary:     "List the deliveries of one of your webhooks, newest first",
		Description: "All pending deliveries, and about the newest 100 that finished in the last 7 days. Deliveries of events that you cannot see are omitted.",
	}, func(ctx context.Context, in *struct {
		WebhookInput
		State social.DeliveryState `query:"state" enum:"pending,delivered,dead" doc:"Only deliveries in this state."`
		Paging
	}) (*pageReply[social.WebhookDelivery], error) {
		return page(a.Webhooks.Deliveries(ctx, viewer(ctx), in.ID, in.State, in.pageRequest()))
	})
	register(a, accountOrOperator, huma.Operation{
		OperationID: "redeliver", Method: http.MethodPost, Path: "/v1/webhooks/{id}/deliveries/{delivery}/redeliver", Tags: tags,
		Summary: "Resend a delivery of one of your webhooks", DefaultStatus: http.StatusAccepted,
		Description: "The event keeps its ID, and its attempts are reset.",
	}, func(ctx context.Context, in *DeliveryInput) (*deliveryReply, error) {
		d, err := a.Webhooks.Redeliver(ctx, viewer(ctx), in.ID, in.Delivery)
		return &deliveryReply{d}, err
	})
}
