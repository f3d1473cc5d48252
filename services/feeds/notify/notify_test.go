package notify_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"grapevine/crdt"
	"grapevine/crdt/hlc"
	"grapevine/services/accounts/graph"
	"grapevine/services/accounts/users"
	"grapevine/services/content/posts"
	"grapevine/services/feeds/notify"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/secrets"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/transact"
)

// fixture holds the services over one store. The tests write the rows that fan-out would write.
type fixture struct {
	*notify.Service
	t     *testing.T
	rows  *servicetest.Store
	users *users.Service
	graph *graph.Service
	posts *posts.Service
	now   time.Time
	ada   social.Identity
}

func newFixture(t *testing.T) *fixture {
	t.Helper()
	h := &fixture{t: t, now: time.Date(2026, 11, 23, 12, 0, 0, 0, time.UTC)}
	now := func() time.Time { return h.now }
	h.rows = servicetest.New(now)
	var err error
	h.users, err = users.New(users.Config{Secrets: secrets.NewKeyring(secrets.Secret{1}), Rows: h.rows, Now: now, HashCost: users.Cost{Memory: 8, Time: 1, Threads: 1}})
	h.must(err)
	h.graph = graph.New(graph.Config{Rows: h.rows, Users: h.users, Now: now})
	h.posts = posts.New(posts.Config{Rows: h.rows, Users: h.users, Relations: h.graph, Now: now})
	h.Service = notify.New(notify.Config{Rows: h.rows, Posts: h.posts, Users: h.users, Relations: h.graph, Now: now})
	h.ada = h.signUp("ada")
	return h
}

func (h *fixture) must(err error) {
	h.t.Helper()
	if err != nil {
		h.t.Fatal(err)
	}
}

func (h *fixture) signUp(name string) social.Identity {
	h.t.Helper()
	s, err := h.users.Create(h.t.Context(), social.NewUser{Username: name, Password: "correct horse"})
	h.must(err)
	return social.Identity{User: s.User.ID}
}

func (h *fixture) put(k store.Key, value []byte) {
	h.t.Helper()
	_, err := h.rows.Write(h.t.Context(), store.Write{Mutations: []store.Mutation{{Key: k, Op: store.Put, Value: value}}})
	h.must(err)
}

// notify writes the rows that fan-out writes for an action one second after the previous one.
func (h *fixture) notify(stored schema.StoredNotification) string {
	h.t.Helper()
	h.now = h.now.Add(time.Second)
	return h.notifyAt(stored, h.now)
}

func (h *fixture) notifyAt(stored schema.StoredNotification, at time.Time) string {
	h.t.Helper()
	cause := schema.Cause{At: hlc.At(at), By: stored.Actor}
	id := stored.ID(h.ada.User, cause.At)
	h.put(stored.Cause(h.ada.User), schema.EncodeCause(cause))
	h.put(schema.Notification(h.ada.User, id), schema.EncodeNotification(stored))
	return id
}

func (h *fixture) post(who social.Identity, text string, v social.Visibility) string {
	h.t.Helper()
	p, err := h.posts.Create(h.t.Context(), who, social.NewPost{Text: text, Visibility: v})
	h.must(err)
	return p.ID
}

func (h *fixture) page(grouped bool, pageReq social.PageRequest) social.NotificationPage[*social.Post] {
	h.t.Helper()
	var q social.NotificationQuery
	if grouped {
		q.Grouped = social.NotificationKinds()
	}
	p, err := h.Find(h.t.Context(), h.ada, q, pageReq)
	h.must(err)
	return p
}

func idsOf(p social.NotificationPage[*social.Post]) []string {
	ids := []string{}
	for _, n := range p.Items {
		ids = append(ids, n.ID)
	}
	return ids
}

func TestInboxPagesBothWaysWithoutSplittingGroups(t *testing.T) {
	t.Parallel()
	h := newFixture(t)
	var liked []string
	for i := range 3 {
		liked = append(liked, h.post(h.ada, fmt.Sprint(i), social.Public))
	}
	count := map[string]int{}
	for i := range 30 {
		h.notify(schema.StoredNotification{Kind: social.NotifyLike, Post: liked[i%3], Actor: h.signUp(fmt.Sprintf("fan%d", i)).User})
		count["like:"+liked[i%3]]++
	}
	all := h.page(true, social.PageRequest{})
	if len(all.Items) != 3 || all.Unread != 30 {
		t.Fatalf("%d items, %d unread", len(all.Items), all.Unread)
	}
	var down []string
	pageReq := social.PageRequest{Limit: 1}
	for {
		p := h.page(true, pageReq)
		down = append(down, idsOf(p)...)
		if n := p.Items[0]; n.Count != count[n.GroupKey] || len(n.Actors) != social.MaxActors {
			t.Errorf("%+v", n)
		}
		if p.Next == "" {
			up := h.page(true, social.PageRequest{Limit: 2, Cursor: p.Prev})
			if !slices.Equal(idsOf(up), idsOf(all)[:2]) {
				t.Errorf("newer are %v of %v", idsOf(up), idsOf(all))
			}
			break
		}
		pageReq.Cursor = p.Next
	}
	if !slices.Equal(down, idsOf(all)) {
		t.Errorf("by one: %v, want %v", down, idsOf(all))
	}
	if singles := h.page(false, social.PageRequest{}); len(singles.Items) != 30 {
		t.Errorf("%d one by one", len(singles.Items))
	}
}

func TestFollowsAreGroupedByDay(t *testing.T) {
	t.Parallel()
	h := newFixture(t)
	for i, name := range []string{"bob", "cat", "dan"} {
		h.notifyAt(schema.StoredNotification{Kind: social.NotifyFollow, Actor: h.signUp(name).User}, h.now.Add(time.Duration(i)*8*time.Hour))
	}
	p := h.page(true, social.PageRequest{})
	if len(p.Items) != 2 || p.Items[0].GroupKey != "follow:2026-11-24" || p.Items[1].Count != 2 {
		t.Errorf("%+v", p.Items)
	}
}

func TestDeletedOrHiddenContentHasNoNotification(t *testing.T) {
	t.Parallel()
	h := newFixture(t)
	bob := h.signUp("bob")
	mine := h.post(h.ada, "mine", social.Public)
	secret := h.post(bob, "@ada secret", social.Followers)
	like := schema.StoredNotification{Kind: social.NotifyLike, Post: mine, Actor: bob.User}
	likeID := h.notify(like)
	mentionID := h.notify(schema.StoredNotification{Kind: social.NotifyMention, Post: secret, Actor: bob.User})
	want := func(what string, want ...string) {
		t.Helper()
		p := h.page(true, social.PageRequest{})
		if !slices.Equal(idsOf(p), append([]string{}, want...)) || p.Unread != len(want) {
			t.Errorf("%s: %v with %d unread, want %v", what, idsOf(p), p.Unread, want)
		}
		raw, err := h.Notifications(t.Context(), h.ada, []string{mentionID, "no id", likeID})
		h.must(err)
		if len(raw) != 3 || (raw[0] != nil) != slices.Contains(want, mentionID) || raw[1] != nil || (raw[2] != nil) != slices.Contains(want, likeID) {
			t.Errorf("%s: by id %v, want %v", what, raw, want)
		}
	}
	want("a post for followers, and no follower", likeID)
	h.must(h.graph.Follow(t.Context(), h.ada, h.ada.User, bob.User))
	want("a follower", mentionID, likeID)
	_, err := h.Prefer(t.Context(), h.ada, social.NotificationPreferences{Mention: social.NotifyOff, Like: social.NotifyFollowing})
	h.must(err)
	want("mentions not wanted", likeID)
	_, err = h.Prefer(t.Context(), h.ada, social.NotificationPreferences{Mention: social.NotifyAll})
	h.must(err)
	h.must(h.graph.Mute(t.Context(), h.ada, h.ada.User, bob.User))
	want("muted")
	h.must(h.graph.Unmute(t.Context(), h.ada, h.ada.User, bob.User))
	h.put(schema.BlockedBy(h.ada.User, bob.User), nil)
	want("blocked")
	_, err = h.rows.Write(t.Context(), store.Write{Mutations: []store.Mutation{{Key: schema.BlockedBy(h.ada.User, bob.User), Op: store.Remove}}})
	h.must(err)
	again := h.now.Add(time.Minute)
	h.put(schema.Like(mine, bob.User), schema.EncodeCause(schema.Cause{At: hlc.At(again)}))
	want("a like that is another by now", mentionID)
	likeID = h.notifyAt(like, again)
	want("and is notified", likeID, mentionID)
	h.must(h.posts.Delete(t.Context(), h.ada, mine))
	want("of a post that is gone", mentionID)
	h.must(h.posts.Delete(t.Context(), bob, secret))
	want("nothing is left")
}

func TestMarkersMergeAndCoverOnlyExistingNotifications(t *testing.T) {
	t.Parallel()
	h := newFixture(t)
	mine := h.post(h.ada, "mine", social.Public)
	like := func(name string, at time.Time) string {
		return h.notifyAt(schema.StoredNotification{Kind: social.NotifyLike, Post: mine, Actor: h.signUp(name).User}, at)
	}
	one, two, three := like("bob", h.now.Add(1*time.Second)), like("cat", h.now.Add(2*time.Second)), like("dan", h.now.Add(3*time.Second))
	unread := func(want ...string) {
		t.Helper()
		var got []string
		for _, n := range h.page(false, social.PageRequest{}).Items {
			if !n.Read {
				got = append(got, n.ID)
			}
		}
		n, err := h.Unread(t.Context(), h.ada)
		h.must(err)
		if !slices.Equal(got, want) || n != len(want) {
			t.Errorf("unread are %v (%d), want %v", got, n, want)
		}
	}
	unread(three, two, one)
	h.must(h.Read(t.Context(), h.ada, two))
	unread(three)
	h.must(h.Read(t.Context(), h.ada, one)) // marks nothing as unread
	unread(three)
	h.rows.Concurrently(schema.NotificationRead(h.ada.User, three), schema.EncodeReadMark([]string{three}))
	unread()
	late := like("eve", h.now.Add(1500*time.Millisecond))
	unread(late)
	h.must(h.Read(t.Context(), h.ada, "7ZZZZZZZZZZZZZZZZZZZZZZZZZ"))
	unread()
	later := like("fay", h.now.Add(time.Hour))
	unread(later)
	if n := len(h.rows.Keys(schema.FamilyNotificationRead)); n != 1 {
		t.Errorf("%d markers are kept", n)
	}
}

func TestOperatorsAreNotToldOfHiddenFollows(t *testing.T) {
	t.Parallel()
	h := newFixture(t)
	bob := h.signUp("bob")
	follow := h.notify(schema.StoredNotification{Kind: social.NotifyFollow, Actor: bob.User})
	for _, hidden := range []bool{false, true} {
		_, err := h.users.Update(t.Context(), bob, bob.User, social.UserPatch{PrivateFollows: &hidden})
		h.must(err)
		if public, err := h.Public(t.Context(), h.ada.User, []string{follow}); err != nil || (public[0] == nil) != hidden {
			t.Errorf("with private_follows %t, operators get %v: %v", hidden, public[0], err)
		}
	}
}

func TestKindsOfALaterReleaseAreSkipped(t *testing.T) {
	t.Parallel()
	h := newFixture(t)
	follow := h.notify(schema.StoredNotification{Kind: social.NotifyFollow, Actor: h.signUp("bob").User})
	unknown := schema.StoredNotification{Kind: "later"}.ID(h.ada.User, hlc.At(h.now))
	h.put(schema.Notification(h.ada.User, unknown), []byte{0x85, 1, 0x18, 200, 0x61, 'a', 0x60, 0x60}) // code 200
	if page := h.page(true, social.PageRequest{}); !slices.Equal(idsOf(page), []string{follow}) || page.Unread != 1 {
		t.Errorf("the inbox is %+v", page)
	}
	if _, err := h.Get(t.Context(), h.ada, unknown); social.KindOf(err) != social.NotFound {
		t.Errorf("reading it by id: %v", err)
	}
	if public, err := h.Public(t.Context(), h.ada.User, []string{unknown}); err != nil || public[0] != nil {
		t.Errorf("operators get %v: %v", public, err)
	}

	var off social.NotificationPreferences
	for _, kind := range social.NotificationKinds() {
		*off.Of(kind) = social.NotifyOff
	}
	h.put(schema.NotifyPreference(h.ada.User, "later"), []byte(social.NotifyAll))
	_, err := h.Prefer(t.Context(), h.ada, off)
	h.must(err)
	if got, err := h.Preferences(t.Context(), h.ada); err != nil || got != off {
		t.Errorf("the preferences are %+v: %v", got, err)
	}
}

// laggingOwner answers reads that any owner may serve as if it had no rows yet.
type laggingOwner struct{ store.Rows }

func (l laggingOwner) Scan(ctx context.Context, r store.Range) ([]store.Entry, error) {
	if store.RequestOf(ctx).AllowsStale() && !transact.Of(ctx).Covers(r.Slot) {
		return nil, nil
	}
	return l.Rows.Scan(ctx, r)
}

func (l laggingOwner) GetMany(ctx context.Context, keys []store.Key) ([]crdt.Row, error) {
	if store.RequestOf(ctx).AllowsStale() && !transact.Of(ctx).Covers(keys[0].Slot) {
		return make([]crdt.Row, len(keys)), nil
	}
	return l.Rows.GetMany(ctx, keys)
}

func TestMarkersAdvanceThroughALaggingOwner(t *testing.T) {
	t.Parallel()
	h := newFixture(t)
	id := h.notify(schema.StoredNotification{Kind: social.NotifyFollow, Actor: h.signUp("bob").User})
	lagging := notify.New(notify.Config{Rows: laggingOwner{h.rows}})
	for _, timeline := range []string{social.HomeMarker, social.NotificationsMarker} {
		for version := 1; version <= 2; version++ {
			if m, err := lagging.Mark(t.Context(), h.ada, timeline, id); err != nil || m.Version != version {
				t.Errorf("the %s marker has version %d, want %d: %v", timeline, m.Version, version, err)
			}
		}
	}
	if n, err := h.Unread(t.Context(), h.ada); n != 0 || err != nil {
		t.Errorf("%d notifications are unread: %v", n, err)
	}
}

func TestConcurrentPreferencesForTwoKindsAreBothKept(t *testing.T) {
	t.Parallel()
	h := newFixture(t)
	_, err := h.Prefer(t.Context(), h.ada, social.NotificationPreferences{Like: social.NotifyOff})
	h.must(err)
	h.rows.Concurrently(schema.NotifyPreference(h.ada.User, social.NotifyFollow), []byte(social.NotifyFollowing))
	h.rows.Concurrently(schema.NotifyPreference(h.ada.User, social.NotifyLike), []byte(social.NotifyAll)) // later
	p, err := h.Preferences(t.Context(), h.ada)
	h.must(err)
	if p.Follow != social.NotifyFollowing || p.Like != social.NotifyAll || p.Mention != social.NotifyAll {
		t.Errorf("%+v", p)
	}
	if _, err := h.Prefer(t.Context(), h.ada, social.NotificationPreferences{Reply: "never"}); social.KindOf(err) != social.Invalid || !strings.Contains(err.Error(), "reply") {
		t.Errorf("a preference that is none: %v", err)
	}
}

func TestAMessageWithAKeyIsPublishedOnce(t *testing.T) {
	t.Parallel()
	h := newFixture(t)
	in := social.NewChannelMessage{Channel: "News", Message: "hello", Key: "k"}
	first, err := h.Publish(t.Context(), h.ada, in)
	h.must(err)
	h.now = h.now.Add(time.Second)
	again, err := h.Publish(t.Context(), h.ada, in)
	h.must(err)
	if first != again || first.Channel != "news" {
		t.Errorf("%+v, then %+v", first, again)
	}
	if n := len(h.rows.Keys(schema.FamilyPublished)); n != 1 {
		t.Errorf("%d messages", n)
	}
	// Posts have a separate key namespace.
	if _, err := h.posts.Create(t.Context(), h.ada, social.NewPost{Text: "x", Key: "k"}); err != nil {
		t.Errorf("a post with the key of a message: %v", err)
	}
	_, err = h.rows.Write(t.Context(), store.Write{Mutations: []store.Mutation{{Key: schema.Published(h.ada.User, first.ID), Op: store.Remove}}})
	h.must(err)
	if _, err := h.Publish(t.Context(), h.ada, in); social.KindOf(err) != social.Conflict {
		t.Errorf("again when the first is gone: %v", err)
	}
}

func TestChannelShowsRecentVisibleMessages(t *testing.T) {
	t.Parallel()
	h := newFixture(t)
	bob, cat := h.signUp("bob"), h.signUp("cat")
	say := func(who social.Identity, text string) string {
		h.now = h.now.Add(time.Second)
		m := social.ChannelMessage{ID: social.NewID(1, h.now), Channel: "news", Author: who.User, Message: text}
		h.put(schema.ChannelMessage(m.Channel, m.ID), schema.EncodeMessage(m))
		return m.ID
	}
	say(bob, "old")
	h.now = h.now.Add(social.ChannelHistory)
	one, two, three := say(bob, "one"), say(cat, "two"), say(h.ada, "three")
	want := func(what string, want ...string) {
		t.Helper()
		p, err := h.History(t.Context(), h.ada, "NEWS", social.PageRequest{})
		h.must(err)
		raw, err := h.Messages(t.Context(), h.ada, "News", []string{one, two, three, "gone"})
		h.must(err)
		var got, each []string
		for _, m := range p.Items {
			got = append(got, m.Message)
		}
		for i := range raw {
			if m := raw[len(raw)-1-i]; m != nil {
				each = append(each, m.Message)
			}
		}
		if !slices.Equal(got, want) || !slices.Equal(each, want) {
			t.Errorf("%s: %q and %q, want %q", what, got, each, want)
		}
	}
	want("all", "three", "two", "one")
	h.must(h.graph.Mute(t.Context(), h.ada, h.ada.User, cat.User))
	want("one muted", "three", "one")
	h.must(h.graph.Block(t.Context(), h.ada, h.ada.User, bob.User))
	want("one blocked", "three")
	for _, name := range []string{"", "a b", "a/b", strings.Repeat("x", social.MaxChannel+1), "é"} {
		if _, err := h.History(t.Context(), h.ada, name, social.PageRequest{}); social.KindOf(err) != social.Invalid {
			t.Errorf("channel %q: %v", name, err)
		}
	}
}

func TestNotificationsRequireLogin(t *testing.T) {
	t.Parallel()
	h := newFixture(t)
	nobody := social.Identity{}
	_, list := h.Find(t.Context(), nobody, social.NotificationQuery{}, social.PageRequest{})
	_, unread := h.Unread(t.Context(), nobody)
	_, each := h.Notifications(t.Context(), nobody, nil)
	_, messages := h.Messages(t.Context(), nobody, "news", nil)
	_, history := h.History(t.Context(), nobody, "news", social.PageRequest{})
	_, publish := h.Publish(t.Context(), nobody, social.NewChannelMessage{Channel: "news", Message: "x"})
	_, preferences := h.Preferences(t.Context(), nobody)
	for i, err := range []error{list, unread, each, messages, history, publish, preferences, h.Read(t.Context(), nobody, h.ada.User)} {
		if social.KindOf(err) != social.Unauthenticated {
			t.Errorf("%d: %v", i, err)
		}
	}
}

func TestMutesApplyToMentionsAndQuotes(t *testing.T) {
	t.Parallel()
	h := newFixture(t)
	ctx, bob, eve := t.Context(), h.signUp("bob"), h.signUp("eve")
	h.must(h.users.MuteWords(ctx, h.ada, h.ada.User, []string{"spoiler"}))
	h.must(h.graph.Mute(ctx, h.ada, h.ada.User, eve.User))
	mention := func(n social.NewPost) (post, stored string) {
		p, err := h.posts.Create(ctx, bob, n)
		h.must(err)
		return p.ID, h.notify(schema.StoredNotification{Kind: social.NotifyMention, Actor: bob.User, Post: p.ID})
	}
	var muted []string
	for _, n := range []social.NewPost{
		{Text: "@ada a spoiler"},
		{Text: "@ada", ContentWarning: "Spoiler"},
		{Text: "@ada look", Quote: h.post(bob, "a spoiler", social.Public)},
		{Text: "@ada look", Quote: h.post(eve, "hello", social.Public)},
	} {
		post, _ := mention(n)
		muted = append(muted, post)
	}
	_, welcome := mention(social.NewPost{Text: "@ada look", Quote: h.post(bob, "hello", social.Public)})
	like := h.notify(schema.StoredNotification{Kind: social.NotifyLike, Actor: bob.User, Post: h.post(h.ada, "my own spoiler", social.Public)})
	if p := h.page(false, social.PageRequest{}); !slices.Equal(idsOf(p), []string{like, welcome}) || p.Unread != 2 {
		t.Errorf("ada is notified of %v, and %d are unread", idsOf(p), p.Unread)
	}
	home, err := h.posts.Select(ctx, h.ada, muted, social.PostFilter{Unmuted: true})
	if err != nil || slices.ContainsFunc(home, func(p *social.Post) bool { return p != nil }) {
		t.Errorf("a timeline shows %v, %v", home, err)
	}
}
