package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/node/apitypes"
	"grapevine/services/social"
)

// Conversations manages the direct posts of accounts.
type Conversations interface {
	List(ctx context.Context, who social.Identity, pageReq social.PageRequest) (social.Page[social.Conversation[*social.Post]], error)
	Posts(ctx context.Context, who social.Identity, id string, pageReq social.PageRequest) (social.Page[*social.Post], error)
	Read(ctx context.Context, who social.Identity, id, upTo string) error
	Unread(ctx context.Context, who social.Identity) (int, error)
	Hide(ctx context.Context, who social.Identity, id string) error
}

// ConversationInput is the path parameter of a conversation.
type ConversationInput struct {
	ID string `path:"id" maxLength:"64" doc:"The ID of one of your conversations."`
}

func (a *api) conversationRoutes() {
	tags := []string{"conversations"}
	register(a, account.scoped("read:statuses", prefersHome), replies[apitypes.ConversationPage](a, huma.Operation{
		OperationID: "list-conversations", Method: http.MethodGet, Path: "/v1/conversations", Tags: tags,
		Summary: "List your conversations, most recently active first",
		Description: "A conversation is all direct posts among the same participants. To continue one, reply to its last post with a direct post that lists " +
			"the participants in `to`. Without `to`, everyone mentioned in the text can read it too. A page reads at most 10,000 direct posts.",
	}), func(ctx context.Context, in *Paging) (*rawReply, error) {
		p, err := a.Conversations.List(ctx, viewer(ctx), in.pageRequest())
		if err != nil {
			return nil, err
		}
		return marshalPage(&p, &p)
	})
	register(a, account.scoped("read:statuses"), replies[social.Page[social.Post]](a, huma.Operation{
		OperationID: "list-conversation-posts", Method: http.MethodGet, Path: "/v1/conversations/{id}/posts", Tags: tags,
		Summary: "List the posts of a conversation, newest first", Description: directions,
	}), func(ctx context.Context, in *struct {
		ConversationInput
		Paging
	}) (*rawReply, error) {
		return a.pageOfPosts(a.Conversations.Posts(ctx, viewer(ctx), in.ID, in.pageRequest()))
	})
	register(a, account.scoped("write:conversations"), huma.Operation{
		OperationID: "read-conversation", Method: http.MethodPost, Path: "/v1/conversations/{id}/read", Tags: tags,
		Summary: "Mark a conversation as read on all your devices", DefaultStatus: http.StatusNoContent,
	}, func(ctx context.Context, in *struct {
		ConversationInput
		UpTo string `query:"up_to" maxLength:"64" doc:"The ID of the last post that you have read. Defaults to the newest."`
	}) (*struct{}, error) {
		return nil, a.Conversations.Read(ctx, viewer(ctx), in.ID, in.UpTo)
	})
	register(a, account.scoped("read:statuses"), huma.Operation{
		OperationID: "count-unread-conversations", Method: http.MethodGet, Path: "/v1/conversations/unread", Tags: tags,
		Summary: "Count your unread conversations, up to 100", Description: "Only your newest 500 direct posts are considered.",
	}, func(ctx context.Context, _ *struct{}) (*unreadReply, error) {
		n, err := a.Conversations.Unread(ctx, viewer(ctx))
		return &unreadReply{apitypes.Unread{Count: n}}, err
	})
	register(a, account.scoped("write:conversations"), huma.Operation{
		OperationID: "hide-conversation", Method: http.MethodDelete, Path: "/v1/conversations/{id}", Tags: tags,
		Summary: "Remove a conversation from your list until it has a new post", DefaultStatus: http.StatusNoContent,
	}, func(ctx context.Context, in *ConversationInput) (*struct{}, error) {
		return nil, a.Conversations.Hide(ctx, viewer(ctx), in.ID)
	})
}
