package httpapi

import (
	"context"
	"net/http"
	"strings"
	"testing"

	"grapevine/services/social"
)

var friendsList = social.List{ID: postID, Title: "friends", CreatedAt: madeAt}

type fakeLists struct{ *fakeBackend }

func (f fakeLists) Create(ctx context.Context, who social.Identity, in social.NewList) (social.List, error) {
	return friendsList, f.recordRefs(in.Title).write(ctx, who)
}
func (f fakeLists) Get(ctx context.Context, who social.Identity, id string) (social.List, error) {
	return friendsList, f.recordRefs(id).do(ctx, who, social.PageRequest{})
}
func (f fakeLists) Update(ctx context.Context, who social.Identity, id string, _ social.ListPatch) (social.List, error) {
	return friendsList, f.recordRefs(id).write(ctx, who)
}
func (f fakeLists) Delete(ctx context.Context, who social.Identity, id string) error {
	return f.recordRefs(id).write(ctx, who)
}
func (f fakeLists) List(ctx context.Context, who social.Identity, pageReq social.PageRequest) (social.Page[social.List], error) {
	return social.Page[social.List]{Items: []social.List{friendsList}, Next: "more"}, f.do(ctx, who, pageReq)
}
func (f fakeLists) Containing(ctx context.Context, who social.Identity, ref string) ([]social.List, error) {
	return []social.List{friendsList}, f.recordRefs(ref).do(ctx, who, social.PageRequest{})
}
func (f fakeLists) Members(ctx context.Context, who social.Identity, id string, pageReq social.PageRequest) (social.Page[social.User], error) {
	return social.Page[social.User]{Items: []social.User{alice}, Next: "more"}, f.recordRefs(id).do(ctx, who, pageReq)
}
func (f fakeLists) Add(ctx context.Context, who social.Identity, id, ref string) error {
	return f.recordRefs(id, ref).write(ctx, who)
}
func (f fakeLists) Remove(ctx context.Context, who social.Identity, id, ref string) error {
	return f.recordRefs(id, ref).write(ctx, who)
}

func (f fakeTimelines) List(ctx context.Context, who social.Identity, list string, only social.PostFilter, pageReq social.PageRequest) (social.Page[*social.Post], error) {
	return social.Page[*social.Post]{Items: []*social.Post{&hello}, Next: "more"}, f.recordRefs(list).recordFilter(only).do(ctx, who, pageReq)
}

func TestListNeedsValidTitle(t *testing.T) {
	t.Parallel()
	a, _ := newAPI(t, nil)
	for _, body := range []string{`{}`, `{"title":""}`, `{"title":7}`, `{"title":"` + strings.Repeat("x", 257) + `"}`} {
		rec := send(a, "POST", "/v1/lists", body, "Authorization", "Bearer "+aliceToken)
		if rec.Code != http.StatusUnprocessableEntity || !strings.Contains(rec.Body.String(), "title") {
			t.Errorf("%s: %d %s", body, rec.Code, rec.Body)
		}
	}
}

func TestListTimelinePassesFilterToService(t *testing.T) {
	t.Parallel()
	a, w := newAPI(t, nil)
	rec := send(a, "GET", "/v1/timelines/lists/"+postID+"?tag=go&limit=7", "", "Authorization", "Bearer "+aliceToken)
	if rec.Code != http.StatusOK || w.refs[0] != postID || w.only.Tag != "go" || w.cut.Limit != 7 || w.who.User != aliceID {
		t.Errorf("%d: list %v, filter %+v, cut %+v, of %+v", rec.Code, w.refs, w.only, w.cut, w.who)
	}
}
