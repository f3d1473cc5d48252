package httpapi

import (
	"context"

	"grapevine/services/social"
)

type fakeFilters struct{ *fakeBackend }

var wine = social.ContentFilter{
	FilterRule: social.FilterRule{ID: postID, Title: "wine", Contexts: social.FilterContexts(), Action: social.FilterWarn},
	Keywords:   []social.FilterKeyword{{ID: postID, Keyword: "merlot"}}, Posts: []social.FilteredPost{},
}

func (f fakeFilters) List(ctx context.Context, who social.Identity) ([]social.ContentFilter, error) {
	return []social.ContentFilter{wine}, f.do(ctx, who, social.PageRequest{})
}

func (f fakeFilters) Get(ctx context.Context, who social.Identity, id string) (social.ContentFilter, error) {
	return wine, f.recordRefs(id).do(ctx, who, social.PageRequest{})
}

func (f fakeFilters) Create(ctx context.Context, who social.Identity, in social.NewContentFilter) (social.ContentFilter, error) {
	return wine, f.recordRefs(in.Title, in.Key).write(ctx, who)
}

func (f fakeFilters) Update(ctx context.Context, who social.Identity, id string, _ social.ContentFilterPatch) (social.ContentFilter, error) {
	return wine, f.recordRefs(id).write(ctx, who)
}

func (f fakeFilters) Delete(ctx context.Context, who social.Identity, id string) error {
	return f.recordRefs(id).write(ctx, who)
}

func (f fakePosts) MuteThread(ctx context.Context, who social.Identity, id string) error {
	return f.recordRefs(id).write(ctx, who)
}

func (f fakePosts) UnmuteThread(ctx context.Context, who social.Identity, id string) error {
	return f.recordRefs(id).write(ctx, who)
}
