package fanout_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/services/feeds/notify"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

func (w *fixture) setPolicy(who social.Identity, p social.NotificationPolicy) {
	w.t.Helper()
	synctest.Wait()
	_, err := w.notify().SetPolicy(w.t.Context(), who, p)
	w.must(err)
}

// outcome makes a post, and returns what the recipient's policy did with its notification.
func (w *fixture) outcome(recipient, sender social.Identity, post social.NewPost) social.PolicyAction {
	w.t.Helper()
	tick()
	id := w.post(sender, post)
	synctest.Wait()
	page, err := w.notify().Find(w.t.Context(), recipient, social.NotificationQuery{Filtered: social.WithFiltered}, social.PageRequest{Limit: 1})
	w.must(err)
	switch {
	case len(page.Items) == 0 || page.Items[0].Post == nil || page.Items[0].Post.ID != id:
		return social.PolicyDrop
	case page.Items[0].Filtered:
		return social.PolicyFilter
	}
	return social.PolicyAccept
}

func TestEachRuleOfAPolicyMatchesItsSenders(t *testing.T) {
	inBubble(t, func(w *fixture) {
		ann, senders := w.signUp("ann"), map[string]social.Identity{}
		for _, name := range []string{"stranger", "followed", "follower", "recent", "silenced", "officer", "accepted"} {
			senders[name] = w.signUp(name)
		}
		w.follow(ann, senders["followed"])
		w.write(schema.Set(schema.User(senders["silenced"].User), schema.Flag(schema.FieldSilenced, true)))
		w.write(schema.Set(schema.User(senders["officer"].User), schema.Text(schema.FieldRole, string(social.RoleModerator))))
		w.must(w.notify().AcceptSenders(w.t.Context(), ann, senders["accepted"].User))
		time.Sleep(social.NewAccountAge)
		w.follow(senders["follower"], ann)
		time.Sleep(social.NewFollowAge)
		w.start(newLog(w), true, nil)
		w.follow(senders["recent"], ann)
		senders["young"] = w.signUp("young")

		for i, matched := range []string{
			"stranger follower recent silenced young",
			"stranger followed recent silenced young",
			"young",
			"stranger follower recent silenced young", // if the post is direct
			"silenced",
		} {
			for _, action := range []social.PolicyAction{social.PolicyFilter, social.PolicyDrop} {
				p := social.DefaultNotificationPolicy()
				p.LimitedAccounts = social.PolicyAccept
				rule := schema.PolicyRules(&p)[i]
				*rule.Action = action
				w.setPolicy(ann, p)
				for name, sender := range senders {
					for _, visibility := range []social.Visibility{social.Public, social.Direct} {
						want := social.PolicyAccept
						if strings.Contains(matched, name) && (visibility == social.Direct || p.PrivateMentions == social.PolicyAccept) {
							want = action
						}
						if got := w.outcome(ann, sender, social.NewPost{Text: "@ann", Visibility: visibility}); got != want {
							t.Errorf("%s is %s: a %s post by %s gets %s, want %s", rule.Name, action, visibility, name, got, want)
						}
					}
				}
			}
		}
	})
}

func TestAPolicyLetsRepliesToOwnDirectPostsThrough(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		ann, bob := w.signUp("ann"), w.signUp("bob")
		w.setPolicy(ann, social.NotificationPolicy{PrivateMentions: social.PolicyDrop})
		reply := func(to string) social.NewPost {
			return social.NewPost{Text: "@ann", ReplyTo: to, Visibility: social.Direct}
		}
		if got := w.outcome(ann, bob, reply(w.post(ann, social.NewPost{Text: "for all"}))); got != social.PolicyDrop {
			t.Errorf("a direct reply to a public post gets %s", got)
		}
		quote := social.NewPost{Text: "@ann", Quote: w.post(ann, social.NewPost{Text: "quotable"}), Visibility: social.Direct}
		if got := w.outcome(ann, bob, quote); got != social.PolicyDrop {
			t.Errorf("a direct quote gets %s", got)
		}
		answer := w.post(bob, reply(w.post(ann, social.NewPost{Text: "@bob", Visibility: social.Direct})))
		if got := w.outcome(ann, bob, reply(answer)); got != social.PolicyAccept {
			t.Errorf("a second reply to a direct post gets %s", got)
		}
		w.wantNotifications(ann, "in the end", "mention by bob*", "reply by bob*")
	})
}

func TestADroppedDirectPostStaysFilteredWhenItIsDerivedAgain(t *testing.T) {
	inBubble(t, func(w *fixture) {
		ann, bob := w.signUp("ann"), w.signUp("bob")
		w.start(newLog(w), true, nil)
		w.setPolicy(ann, social.NotificationPolicy{NotFollowing: social.PolicyDrop})
		id := w.post(bob, social.NewPost{Text: "@ann", Visibility: social.Direct})
		synctest.Wait()
		w.write(schema.Set(schema.AuthorPost(bob.User, id), schema.Flag(schema.FieldFederates, false)))
		synctest.Wait()
		if row, err := w.rows.Get(t.Context(), schema.Direct(ann.User, id)); !schema.IsSet(row, schema.FieldFiltered) {
			t.Errorf("the entry is %+v, %v", row, err)
		}
	})
}

func TestAPolicyAffectsOnlyLaterNotifications(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		ann := w.signUp("ann")
		for _, action := range []social.PolicyAction{social.PolicyAccept, social.PolicyFilter, social.PolicyDrop} {
			w.setPolicy(ann, social.NotificationPolicy{NotFollowing: action})
			w.post(w.signUp(string(action)), social.NewPost{Text: "@ann"})
			w.wantNotifications(ann, string(action), "mention by accept*")
		}
		w.setPolicy(ann, social.NotificationPolicy{NotFollowing: social.PolicyAccept})
		w.wantNotifications(ann, "without a policy", "mention by accept*")
		if pending, err := w.notify().Pending(w.t.Context(), ann); err != nil || pending.Requests != 1 {
			t.Errorf("pending: %+v, %v", pending, err)
		}
	})
}

func TestABlockEndsARequestAndAnAcceptance(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		ctx, ann, bob := w.t.Context(), w.signUp("ann"), w.signUp("bob")
		w.setPolicy(ann, social.NotificationPolicy{NewAccounts: social.PolicyFilter})
		w.outcome(ann, bob, social.NewPost{Text: "@ann"})
		w.must(w.notify().AcceptSenders(ctx, ann, bob.User))
		w.must(w.graph.Block(ctx, ann, ann.User, bob.User))
		w.must(w.graph.Unblock(ctx, ann, ann.User, bob.User))
		got := w.outcome(ann, bob, social.NewPost{Text: "@ann"})
		if pending, err := w.notify().Pending(ctx, ann); err != nil || pending.Notifications != 1 || got != social.PolicyFilter {
			t.Errorf("a later post gets %s; pending: %+v, %v", got, pending, err)
		}
	})
}

func TestThePolicyOfAnEarlierReleaseIsShownAndCanBeUndone(t *testing.T) {
	t.Parallel()
	w := newFixture(t)
	ctx, ann := t.Context(), w.signUp("ann")
	inbox := notify.New(notify.Config{Rows: w.rows})
	const followed = social.NotifyFollowing
	_, err := inbox.Prefer(ctx, ann, social.NotificationPreferences{
		Mention: followed, Reply: followed, Like: social.NotifyOff, Repost: followed, Follow: followed, FollowRequest: followed, Quote: followed,
	})
	w.must(err)
	if p, err := inbox.Policy(ctx, ann); err != nil || p.NotFollowing != social.PolicyDrop {
		t.Errorf("the policy is %+v, %v", p, err)
	}
	change := social.NotificationPolicy{NotFollowing: social.PolicyFilter}
	_, err = inbox.SetPolicy(ctx, ann, change)
	w.must(err)
	if p, err := inbox.Preferences(ctx, ann); err != nil || p.Mention != social.NotifyAll || p.Like != social.NotifyOff {
		t.Errorf("the preferences are %+v, %v", p, err)
	}
}
