package httpapi

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"

	"grapevine/node/client"
	"grapevine/services/social"
)

type fakeNotifications struct{ *fakeBackend }

func (f fakeNotifications) Find(ctx context.Context, who social.Identity, q social.NotificationQuery, pageReq social.PageRequest) (social.NotificationPage[*social.Post], error) {
	n := social.Notification[*social.Post]{
		ID: postID, Kind: social.NotifyLike, Actors: []social.User{alice}, Count: 1, Post: &hello, CreatedAt: madeAt,
	}
	if q.Grouped != nil {
		n.Count, n.GroupKey = 4, "like:"+postID
	}
	p := social.NotificationPage[*social.Post]{Unread: 3}
	p.Next = "more"
	p.Items = []social.Notification[*social.Post]{n, {ID: postID, Kind: social.NotifyFollow, Actors: []social.User{alice}, Count: 1}}
	if q.Kinds != nil {
		p.Items = slices.DeleteFunc(p.Items, func(n social.Notification[*social.Post]) bool { return !slices.Contains(q.Kinds, n.Kind) })
	}
	return p, f.do(ctx, who, pageReq)
}
func (f fakeNotifications) Unread(ctx context.Context, who social.Identity) (int, error) {
	return 3, f.do(ctx, who, social.PageRequest{})
}
func (f fakeNotifications) Read(ctx context.Context, who social.Identity, upTo string) error {
	return f.recordRefs(upTo).write(ctx, who)
}
func (f fakeNotifications) Dismiss(ctx context.Context, who social.Identity, id string) error {
	return f.recordRefs(id).write(ctx, who)
}
func (f fakeNotifications) Clear(ctx context.Context, who social.Identity, group string) error {
	return f.recordRefs(group).write(ctx, who)
}
func (f fakeNotifications) Markers(ctx context.Context, who social.Identity) (social.Markers, error) {
	return social.Markers{Home: &social.Marker{LastReadID: postID}}, f.do(ctx, who, social.PageRequest{})
}
func (f fakeNotifications) Mark(ctx context.Context, who social.Identity, timeline, id string) (social.Marker, error) {
	return social.Marker{LastReadID: id}, f.recordRefs(timeline).write(ctx, who)
}
func (f fakeNotifications) Preferences(ctx context.Context, who social.Identity) (social.NotificationPreferences, error) {
	return social.NotificationPreferences{Like: social.NotifyAll}, f.do(ctx, who, social.PageRequest{})
}
func (f fakeNotifications) Prefer(ctx context.Context, who social.Identity, change social.NotificationPreferences) (social.NotificationPreferences, error) {
	return change, f.write(ctx, who)
}
func (f fakeNotifications) Policy(ctx context.Context, who social.Identity) (social.NotificationPolicy, error) {
	return social.DefaultNotificationPolicy(), f.do(ctx, who, social.PageRequest{})
}
func (f fakeNotifications) SetPolicy(ctx context.Context, who social.Identity, change social.NotificationPolicy) (social.NotificationPolicy, error) {
	return change, f.write(ctx, who)
}
func (f fakeNotifications) Requests(ctx context.Context, who social.Identity, pageReq social.PageRequest) (social.Page[social.NotificationRequest], error) {
	request := social.NotificationRequest{ID: postID, From: alice, Count: 1, LastPost: &hello, CreatedAt: madeAt, UpdatedAt: madeAt}
	return social.Page[social.NotificationRequest]{Items: []social.NotificationRequest{request}, Next: "more"}, f.do(ctx, who, pageReq)
}
func (f fakeNotifications) AcceptRequests(ctx context.Context, who social.Identity, ids ...string) error {
	return f.recordRefs(ids...).write(ctx, who)
}
func (f fakeNotifications) DismissRequests(ctx context.Context, who social.Identity, ids ...string) error {
	return f.recordRefs(ids...).write(ctx, who)
}
func (f fakeNotifications) Publish(ctx context.Context, who social.Identity, in social.NewChannelMessage) (social.ChannelMessage, error) {
	m := social.ChannelMessage{ID: postID, Channel: in.Channel, Author: who.User, Message: in.Message + in.Key, CreatedAt: madeAt}
	return m, f.write(ctx, who)
}
func (f fakeNotifications) History(ctx context.Context, viewer social.Identity, channel string, pageReq social.PageRequest) (social.Page[social.ChannelMessage], error) {
	return social.Page[social.ChannelMessage]{Next: "more"}, f.recordRefs(channel).do(ctx, viewer, pageReq)
}

func TestNotificationsIncludePostAndAreGroupedByDefault(t *testing.T) {
	t.Parallel()
	a, _ := newAPI(t, nil)
	for query, want := range map[string]int{"": 4, "?grouped=true": 4, "?grouped=false": 1} {
		var page client.NotificationPage
		rec := send(a, "GET", "/v1/notifications"+query, "", "Authorization", "Bearer "+aliceToken)
		if err := json.Unmarshal(rec.Body.Bytes(), &page); err != nil {
			t.Fatalf("%v: %s", err, rec.Body)
		}
		if len(page.Items) != 2 || page.Items[0].Count != want || page.Unread != 3 ||
			page.Items[0].Post == nil || page.Items[0].Post.Text != hello.Text || page.Items[1].Post != nil {
			t.Errorf("%s: %s", query, rec.Body)
		}
	}
}

func TestNotificationsCanBeLimitedToKinds(t *testing.T) {
	t.Parallel()
	a, _ := newAPI(t, nil)
	for kinds, want := range map[string]int{"": 2, "follow": 1, "like,follow": 2, "mention,reply": 0} {
		var page client.NotificationPage
		rec := send(a, "GET", "/v1/notifications?kinds="+kinds, "", "Authorization", "Bearer "+aliceToken)
		if err := json.Unmarshal(rec.Body.Bytes(), &page); err != nil || rec.Code != http.StatusOK || len(page.Items) != want {
			t.Errorf("%q: %v: %s", kinds, err, rec.Body)
		}
	}
	var problem client.Problem
	rec := send(a, "GET", "/v1/notifications?kinds=like,poke", "", "Authorization", "Bearer "+aliceToken)
	if err := json.Unmarshal(rec.Body.Bytes(), &problem); err != nil || rec.Code/100 != 4 || !strings.HasPrefix(problem.Field, "kinds") {
		t.Errorf("an unknown kind: %v: %s", err, rec.Body)
	}
}

func TestPublishingIsAcceptedAndPassesTheKeyOn(t *testing.T) {
	t.Parallel()
	a, _ := newAPI(t, nil)
	rec := send(a, "POST", "/v1/notifications", `{"channel":"news","message":"hello "}`,
		"Authorization", "Bearer "+aliceToken, client.HeaderIdempotency, "k1")
	var m social.ChannelMessage
	if err := json.Unmarshal(rec.Body.Bytes(), &m); err != nil || rec.Code != http.StatusAccepted || m.Message != "hello k1" || m.Channel != "news" {
		t.Errorf("status %d, %v: %s", rec.Code, err, rec.Body)
	}
}

func TestABadPreferenceNamesItsKind(t *testing.T) {
	t.Parallel()
	a, _ := newAPI(t, nil)
	rec := send(a, "PATCH", "/v1/notifications/preferences", `{"like":"sometimes"}`, "Authorization", "Bearer "+aliceToken)
	if rec.Code != http.StatusUnprocessableEntity || !strings.Contains(rec.Body.String(), "like") {
		t.Errorf("status %d: %s", rec.Code, rec.Body)
	}
}
