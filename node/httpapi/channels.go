package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/node/apitypes"
	"grapevine/services/social"
)

// Channels manages private channels and their members.
type Channels interface {
	NewChannel(ctx context.Context, who social.Identity, title, key string) (social.Channel, error)
	Channels(ctx context.Context, who social.Identity) ([]social.Channel, error)
	DeleteChannel(ctx context.Context, who social.Identity, name string) error
	Members(ctx context.Context, who social.Identity, name string, pageReq social.PageRequest) (social.Page[social.User], error)
	AddMember(ctx context.Context, who social.Identity, name, other string) error
	RemoveMember(ctx context.Context, who social.Identity, name, other string) error
}

// ChannelInput is the path parameter of a private channel.
type ChannelInput struct {
	Channel string `path:"channel" maxLength:"64" doc:"The name of a private channel."`
}

func (a *api) privateChannelRoutes() {
	tags := []string{"channels"}
	register(a, account.scoped("write:notifications"), huma.Operation{
		OperationID: "create-channel", Method: http.MethodPost, Path: "/v1/channels", Tags: tags, DefaultStatus: http.StatusCreated,
		Summary:     "Create a private channel that only its members can read and write",
		Description: "The response has a generated `name`. Use it like any other channel name, for messages, streams and webhooks.",
	}, func(ctx context.Context, in *struct {
		Repeatable
		Body apitypes.NewChannel
	}) (*bodyReply[social.Channel], error) {
		return with(a.Channels.NewChannel(ctx, viewer(ctx), in.Body.Title, in.Key))
	})
	register(a, account.scoped("read:notifications"), huma.Operation{
		OperationID: "list-channels", Method: http.MethodGet, Path: "/v1/channels", Tags: tags, Summary: "List the private channels that you belong to",
	}, func(ctx context.Context, _ *struct{}) (*pageReply[social.Channel], error) {
		return whole(a.Channels.Channels(ctx, viewer(ctx)))
	})
	register(a, account.scoped("write:notifications"), huma.Operation{
		OperationID: "delete-channel", Method: http.MethodDelete, Path: "/v1/channels/{channel}", Tags: tags, DefaultStatus: http.StatusNoContent,
		Summary: "Delete your private channel and its messages",
	}, func(ctx context.Context, in *ChannelInput) (*struct{}, error) {
		return nil, a.Channels.DeleteChannel(ctx, viewer(ctx), in.Channel)
	})
	register(a, account.scoped("read:notifications"), huma.Operation{
		OperationID: "list-channel-members", Method: http.MethodGet, Path: "/v1/channels/{channel}/members", Tags: tags,
		Summary: "List the members of a private channel that you belong to",
	}, func(ctx context.Context, in *struct {
		ChannelInput
		Paging
	}) (*pageReply[social.User], error) {
		return page(a.Channels.Members(ctx, viewer(ctx), in.Channel, in.pageRequest()))
	})
	member := func(id, method, summary string, do func(ctx context.Context, who social.Identity, name, other string) error) {
		register(a, account.scoped("write:notifications"), huma.Operation{
			OperationID: id, Method: method, Path: "/v1/channels/{channel}/members/{user}", Tags: tags, Summary: summary, DefaultStatus: http.StatusNoContent,
		}, func(ctx context.Context, in *struct {
			ChannelInput
			UserInput
		}) (*struct{}, error) {
			return nil, do(ctx, viewer(ctx), in.Channel, in.User)
		})
	}
	member("add-channel-member", http.MethodPut, "Add a member to your private channel, with access to earlier messages", a.Channels.AddMember)
	member("remove-channel-member", http.MethodDelete, "Leave a private channel, or remove a member from yours", a.Channels.RemoveMember)
}
