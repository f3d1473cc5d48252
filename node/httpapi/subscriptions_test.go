package httpapi

import (
	"context"
	"errors"
	"slices"
	"testing"

	"grapevine/node/client"
	"grapevine/services/social"
)

var aRelay = social.Relay{ID: postID, URL: "https://relay.example/actor", Handshake: social.RelayLitePub, State: social.RelayPending}

func (f fakeFederation) Relays(ctx context.Context, who social.Identity) ([]social.Relay, error) {
	return []social.Relay{aRelay}, f.do(ctx, who, social.PageRequest{})
}

func (f fakeFederation) AddRelay(ctx context.Context, who social.Identity, in social.NewRelay) (social.Relay, error) {
	return aRelay, f.recordRefs(in.URL).write(ctx, who)
}

func (f fakeFederation) RemoveRelay(ctx context.Context, who social.Identity, id string) error {
	return f.recordRefs(id).write(ctx, who)
}

var aSubscription = social.BlocklistSubscription{ID: postID, NewBlocklistSubscription: social.NewBlocklistSubscription{URL: "https://lists.example/a"}}

var aPreview = social.BlocklistPreview{
	Subscription: aSubscription, Token: "0a1b", Add: []social.DomainRule{}, Change: []social.DomainRuleChange{}, Lift: []social.DomainRule{}, Kept: []string{}, Servers: []social.Server{}, Failed: []social.FailedRow{},
}

func (f fakeModeration) BlocklistSubscriptions(ctx context.Context, who social.Identity) ([]social.BlocklistSubscription, error) {
	return []social.BlocklistSubscription{aSubscription}, f.do(ctx, who, social.PageRequest{})
}

func (f fakeModeration) SubscribeToBlocklist(ctx context.Context, who social.Identity, in social.NewBlocklistSubscription) (social.BlocklistPreview, error) {
	return aPreview, f.recordRefs(in.URL).write(ctx, who)
}

func (f fakeModeration) SetBlocklistMode(ctx context.Context, who social.Identity, id string, in social.BlocklistMode) (social.BlocklistSubscription, error) {
	set := aSubscription
	set.Automatic = in.Automatic
	return set, f.recordRefs(id).write(ctx, who)
}

func (f fakeModeration) PreviewBlocklist(ctx context.Context, who social.Identity, id string) (social.BlocklistPreview, error) {
	return aPreview, f.recordRefs(id).write(ctx, who)
}

func (f fakeModeration) ApplyBlocklist(ctx context.Context, who social.Identity, id string, in social.BlocklistApproval) (social.BlocklistSubscription, error) {
	if in.Token != aPreview.Token {
		return aSubscription, social.Errorf(social.Conflict, "the list has changed")
	}
	return aSubscription, f.recordRefs(id).write(ctx, who)
}

func (f fakeModeration) UnsubscribeFromBlocklist(ctx context.Context, who social.Identity, id string, lift bool) error {
	if lift {
		return f.recordRefs(id, "lift").write(ctx, who)
	}
	return f.recordRefs(id).write(ctx, who)
}

func TestClientManagesRelaysAndBlocklistSubscriptions(t *testing.T) {
	t.Parallel()
	c, w := serve(t, nil)
	ctx := t.Context()
	sent := func(err error, refs ...string) {
		t.Helper()
		if err != nil || !slices.Equal(w.refs, refs) {
			t.Errorf("the service got %q, want %q: %v", w.refs, refs, err)
		}
	}
	_, err := c.AddRelay(ctx, client.NewRelay{URL: aRelay.URL})
	sent(err, aRelay.URL)
	sent(c.RemoveRelay(ctx, postID), postID)
	_, err = c.SubscribeToBlocklist(ctx, client.NewBlocklistSubscription{URL: "https://lists.example/a"})
	sent(err, "https://lists.example/a")
	set, err := c.SetBlocklistMode(ctx, postID, client.BlocklistMode{Automatic: true})
	sent(got(err, set.Automatic), postID)
	preview, err := c.PreviewBlocklist(ctx, postID)
	sent(err, postID)
	_, err = c.ApplyBlocklist(ctx, postID, preview.Token)
	sent(err, postID)
	sent(c.UnsubscribeFromBlocklist(ctx, postID, true), postID, "lift")
	sent(c.UnsubscribeFromBlocklist(ctx, postID, false), postID)
	relays, err1 := c.Relays(ctx)
	lists, err2 := c.BlocklistSubscriptions(ctx)
	if err := errors.Join(err1, err2); err != nil || len(relays.Items) != 1 || len(lists.Items) != 1 {
		t.Errorf("listed %v and %v: %v", relays, lists, err)
	}
}
