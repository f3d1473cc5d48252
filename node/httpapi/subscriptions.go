package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/services/social"
)

// Relays manages the subscriptions to relays. It checks the caller's role.
type Relays interface {
	Relays(ctx context.Context, who social.Identity) ([]social.Relay, error)
	AddRelay(ctx context.Context, who social.Identity, in social.NewRelay) (social.Relay, error)
	RemoveRelay(ctx context.Context, who social.Identity, id string) error
}

// BlocklistSubscriptions manages the subscriptions to block lists. It checks the caller's role.
type BlocklistSubscriptions interface {
	BlocklistSubscriptions(ctx context.Context, who social.Identity) ([]social.BlocklistSubscription, error)
	SubscribeToBlocklist(ctx context.Context, who social.Identity, in social.NewBlocklistSubscription) (social.BlocklistPreview, error)
	SetBlocklistMode(ctx context.Context, who social.Identity, id string, in social.BlocklistMode) (social.BlocklistSubscription, error)
	PreviewBlocklist(ctx context.Context, who social.Identity, id string) (social.BlocklistPreview, error)
	ApplyBlocklist(ctx context.Context, who social.Identity, id string, in social.BlocklistApproval) (social.BlocklistSubscription, error)
	UnsubscribeFromBlocklist(ctx context.Context, who social.Identity, id string, lift bool) error
}

// SubscriptionInput is the path parameter of a subscription to a relay or a block list.
type SubscriptionInput struct {
	ID string `path:"id" maxLength:"26" doc:"From the listing."`
}

func (a *api) relayRoutes() {
	register(a, accountOrOperator.scoped("admin:read"), moderationOp("list-relays", http.MethodGet, "relays",
		"List the relays with their state, oldest first and on one page (admins)"),
		func(ctx context.Context, _ *struct{}) (*pageReply[social.Relay], error) {
			return whole(a.Federation.Relays(ctx, viewer(ctx)))
		})
	add := moderationOp("add-relay", http.MethodPost, "relays", "Subscribe to a relay, and exchange public posts with it once it accepts (admins)")
	add.Description = "The community must federate. Repeating the request asks a relay that has not accepted again."
	add.Errors = append(add.Errors, http.StatusConflict)
	register(a, accountOrOperator.scoped("admin:write", slow), add,
		func(ctx context.Context, in *struct{ Body social.NewRelay }) (*bodyReply[social.Relay], error) {
			return with(a.Federation.AddRelay(ctx, viewer(ctx), in.Body))
		})
	register(a, accountOrOperator.scoped("admin:write"),
		moderationOp("remove-relay", http.MethodDelete, "relays/{id}", "End the subscription to a relay (admins)"),
		func(ctx context.Context, in *SubscriptionInput) (*struct{}, error) {
			return nil, a.Federation.RemoveRelay(ctx, viewer(ctx), in.ID)
		})
}

func (a *api) blocklistSubscriptionRoutes() {
	op := func(id, method, path, summary, description string, status int) huma.Operation {
		o := moderationOp(id, method, "blocklist-subscriptions"+path, summary)
		o.Description, o.DefaultStatus, o.Errors = description, status, append(o.Errors, http.StatusConflict)
		return o
	}
	register(a, accountOrOperator.scoped("admin:read"),
		moderationOp("list-blocklist-subscriptions", http.MethodGet, "blocklist-subscriptions",
			"List the subscriptions to block lists, with their failures and waiting changes, on one page"),
		func(ctx context.Context, _ *struct{}) (*pageReply[social.BlocklistSubscription], error) {
			return whole(a.Moderation.BlocklistSubscriptions(ctx, viewer(ctx)))
		})
	register(a, accountOrOperator.scoped("admin:write", slow),
		op("subscribe-to-blocklist", http.MethodPost, "", "Subscribe to the block list at a URL, and preview it (admins)",
			"No rule changes until you apply the preview.", http.StatusCreated),
		func(ctx context.Context, in *struct {
			Body social.NewBlocklistSubscription
		}) (*bodyReply[social.BlocklistPreview], error) {
			return with(a.Moderation.SubscribeToBlocklist(ctx, viewer(ctx), in.Body))
		})
	register(a, accountOrOperator.scoped("admin:write", slow), op("set-blocklist-mode", http.MethodPut, "/{id}/mode",
		"Set whether a list's changes wait for review (admins)", "", http.StatusOK),
		func(ctx context.Context, in *struct {
			SubscriptionInput
			Body social.BlocklistMode
		}) (*bodyReply[social.BlocklistSubscription], error) {
			return with(a.Moderation.SetBlocklistMode(ctx, viewer(ctx), in.ID, in.Body))
		})
	register(a, accountOrOperator.scoped("admin:write", slow), op("preview-blocklist", http.MethodPost, "/{id}/preview",
		"Download a list now, and show what it would add, change and lift (admins)",
		"It changes no rule. The status is 409 if the list cannot be downloaded or used.", http.StatusOK),
		func(ctx context.Context, in *SubscriptionInput) (*bodyReply[social.BlocklistPreview], error) {
			return with(a.Moderation.PreviewBlocklist(ctx, viewer(ctx), in.ID))
		})
	register(a, accountOrOperator.scoped("admin:write", slow),
		op("apply-blocklist", http.MethodPost, "/{id}/apply", "Make the changes of a preview (admins)",
			"The status is 409 if the list, or a rule for one of its domains, has changed since the preview.", http.StatusOK),
		func(ctx context.Context, in *struct {
			SubscriptionInput
			Body social.BlocklistApproval
		}) (*bodyReply[social.BlocklistSubscription], error) {
			return with(a.Moderation.ApplyBlocklist(ctx, viewer(ctx), in.ID, in.Body))
		})
	register(a, accountOrOperator.scoped("admin:write", slow), op("unsubscribe-from-blocklist", http.MethodDelete,
		"/{id}", "End the subscription to a block list, and keep or lift its rules (admins)", "", http.StatusNoContent),
		func(ctx context.Context, in *struct {
			SubscriptionInput
			Rules string `query:"rules" enum:"keep,lift" default:"keep" doc:"keep: its rules stay, as if set by hand. lift: they are removed, except for domains that another list names."`
		}) (*struct{}, error) {
			return nil, a.Moderation.UnsubscribeFromBlocklist(ctx, viewer(ctx), in.ID, in.Rules == "lift")
		})
}
