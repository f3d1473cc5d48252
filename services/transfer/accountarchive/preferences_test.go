package accountarchive_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"grapevine/services/social"
)

func TestAnImportLoosensNoSetting(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	ctx, ann, bob := t.Context(), w.signUp("ann"), w.signUp("bob")
	set := func(v social.Visibility, q social.QuotePolicy, sensitive bool, strangers social.PolicyAction, from social.NotificationPreferences, mute social.MuteOptions, word string) {
		_, err := w.users.SetPostingDefaults(ctx, ann, ann.User, social.PostingDefaultsPatch{Visibility: &v, QuotePolicy: &q, Sensitive: &sensitive})
		w.must(err)
		_, err = w.inbox().SetPolicy(ctx, ann, social.NotificationPolicy{NotFollowing: strangers})
		w.must(err)
		_, err = w.inbox().Prefer(ctx, ann, from)
		w.must(err)
		w.must(w.graph.MuteWith(ctx, ann, ann.User, bob.User, mute))
		w.must(w.users.MuteWords(ctx, ann, ann.User, []string{word}))
	}
	set(social.Unlisted, social.QuoteFollowers, false, social.PolicyFilter, social.NotificationPreferences{Like: social.NotifyFollowing},
		social.MuteOptions{ExpiresAt: new(w.at.Add(time.Hour)), KeepNotifications: true}, "golf")
	file := w.export(ann)
	set(social.Followers, social.QuoteNobody, true, social.PolicyDrop, social.NotificationPreferences{Like: social.NotifyOff, Reply: social.NotifyFollowing},
		social.MuteOptions{}, "chess")

	w.importFile(ann, strings.Replace(file, `"bio":""`, `"locked":true,"bio":"`+strings.Repeat("x", social.MaxBio+1)+`"`, 1))
	w.importFile(ann, strings.Replace(file, `"hide"`, `"warn"`, 1))
	filters, _ := w.Filters.List(ctx, ann)
	d, _ := w.users.PostingDefaults(ctx, ann, ann.User)
	policy, _ := w.inbox().Policy(ctx, ann)
	from, _ := w.inbox().Preferences(ctx, ann)
	words, _ := w.users.MutedWords(ctx, ann, ann.User)
	u, _ := w.users.Get(ctx, ann.User)
	got := fmt.Sprintln(d.Visibility, d.QuotePolicy, d.Sensitive, policy.NotFollowing, u.Locked, from.Like, from.Reply, words, filters[0].Action, w.relation(ann, bob))
	if got != "followers nobody true drop true off following [chess golf] hide muting:true\n" {
		t.Errorf("the account has %s", got)
	}
}
