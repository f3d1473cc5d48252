package httpapi

import (
	"context"

	"grapevine/services/social"
)

type fakeConversations struct{ *fakeBackend }

func (f fakeConversations) List(ctx context.Context, who social.Identity, pageReq social.PageRequest) (social.Page[social.Conversation[*social.Post]], error) {
	one := social.Conversation[*social.Post]{ID: postID, People: []social.User{alice}, LastPost: &hello, Unread: true}
	return social.Page[social.Conversation[*social.Post]]{Items: []social.Conversation[*social.Post]{one}, Next: "more"}, f.do(ctx, who, pageReq)
}

func (f fakeConversations) Posts(ctx context.Context, who social.Identity, id string, pageReq social.PageRequest) (social.Page[*social.Post], error) {
	return social.Page[*social.Post]{Items: []*social.Post{&hello}, Next: "more"}, f.recordRefs(id).do(ctx, who, pageReq)
}

func (f fakeConversations) Read(ctx context.Context, who social.Identity, id, upTo string) error {
	if upTo == "" {
		return f.recordRefs(id).write(ctx, who)
	}
	return f.recordRefs(id, upTo).write(ctx, who)
}

func (f fakeConversations) Unread(ctx context.Context, who social.Identity) (int, error) {
	return 2, f.do(ctx, who, social.PageRequest{})
}

func (f fakeConversations) Hide(ctx context.Context, who social.Identity, id string) error {
	return f.recordRefs(id).write(ctx, who)
}
