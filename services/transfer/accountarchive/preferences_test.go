package accountarchive_test

import (
	"fmt"
	"strings"
	"testing"

	"grapevine/services/social"
)

func TestAnImportLoosensNoSetting(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	ctx, ann := t.Context(), w.signUp("ann")
	set := func(v social.Visibility, q social.QuotePolicy, sensitive bool, strangers social.PolicyAction) {
		_, err := w.users.SetPostingDefaults(ctx, ann, ann.User, social.PostingDefaultsPatch{Visibility: &v, QuotePolicy: &q, Sensitive: &sensitive})
		if err == nil {
			_, err = w.inbox().SetPolicy(ctx, ann, social.NotificationPolicy{NotFollowing: strangers})
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	set(social.Unlisted, social.QuoteFollowers, false, social.PolicyFilter)
	var export strings.Builder
	if err := w.Export(ctx, &export, ann, ann.User); err != nil {
		t.Fatal(err)
	}
	set(social.Followers, social.QuoteNobody, true, social.PolicyDrop)

	w.importFile(ann, strings.Replace(export.String(), `"bio":""`, `"locked":true,"bio":"`+strings.Repeat("x", social.MaxBio+1)+`"`, 1))
	d, _ := w.users.PostingDefaults(ctx, ann, ann.User)
	policy, _ := w.inbox().Policy(ctx, ann)
	u, _ := w.users.Get(ctx, ann.User)
	if got := fmt.Sprintln(d.Visibility, d.QuotePolicy, d.Sensitive, policy.NotFollowing, u.Locked); got != "followers nobody true drop true\n" {
		t.Errorf("the account has %s", got)
	}
}
