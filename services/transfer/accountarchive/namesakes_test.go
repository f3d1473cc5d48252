package accountarchive_test

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

// withNamesakes returns two communities that do not federate. Both have bob, cyd and dan, and in the first ann has
// every kind of relation to them.
func withNamesakes(t *testing.T) (old, w *world, ann social.Identity, namesakes []social.Identity) {
	old, w = newWorld(t), newWorld(t)
	old.Hosts = func() []string { return []string{"old.example"} }
	ann, bob, cyd, dan := old.signUp("ann"), old.signUp("bob"), old.signUp("cyd"), old.signUp("dan")
	old.addRelations(ann, bob, cyd, dan)
	old.must(old.graph.Follow(t.Context(), ann, ann.User, bob.User))
	old.must(old.graph.Feature(t.Context(), ann, ann.User, bob.User))
	old.must(old.graph.SetNote(t.Context(), ann, ann.User, bob.User, "a note"))
	old.must(old.graph.DismissSuggestion(t.Context(), ann, ann.User, dan.User))
	old.must(old.inbox().AcceptSenders(t.Context(), ann, bob.User))
	return old, w, ann, []social.Identity{w.signUp("bob"), w.signUp("cyd"), w.signUp("dan")}
}

// wantStrangers checks that nothing in an account's export names some people.
func (w *world) wantStrangers(who social.Identity, people []social.Identity) {
	w.t.Helper()
	file := w.export(who)
	for _, p := range people {
		if strings.Contains(file, p.User) {
			w.t.Errorf("the account has a relation to %s:\n%s", p.User, file)
		}
	}
}

func TestAnExportOfAnotherCommunitySkipsAndListsNamesakes(t *testing.T) {
	t.Parallel()
	hosts := map[string]string{"": "", "old.example": "@old.example", "example.social": "@example.social"}
	for domain, host := range hosts {
		old, w, ann, namesakes := withNamesakes(t)
		mia := w.signUp("mia")
		file := strings.Replace(old.export(ann), `"version":1,`, `"version":1,"domain":"`+domain+`",`, 1)
		var got []string
		for _, s := range w.importFile(mia, file).Skipped {
			got = append(got, fmt.Sprint(s.Type, " ", s.Reason, " ", s.Detail))
		}
		var want []string
		for kind, name := range map[string]string{
			"following": "bob", "friend": "bob", "featured-account": "bob", "account-note": "bob", "list-member": "bob",
			"accepted-sender": "bob", "block": "cyd", "mute": "dan", "dismissed-suggestion": "dan",
		} {
			want = append(want, kind+" no-such-user "+name+host)
		}
		slices.Sort(got)
		if slices.Sort(want); !slices.Equal(got, want) {
			t.Errorf("from %q:\n got %q\nwant %q", domain, got, want)
		}
		w.wantStrangers(mia, namesakes)
	}
}

func TestAnExportedCSVFileNamesMembersOnlyInItsOwnCommunity(t *testing.T) {
	t.Parallel()
	old, w, ann, namesakes := withNamesakes(t)
	mia, neighbour := w.signUp("mia"), old.signUp("mia")
	for kind, name := range map[string]string{"following": "bob", "lists": "bob", "blocks": "cyd", "mutes": "dan"} {
		file, err := old.ExportTable(t.Context(), ann, ann.User, kind)
		old.must(err)
		done, err := w.Import(t.Context(), bytes.NewReader(file), mia, mia.User, kind)
		want := name + "@old.example it is not a member here, and this community does not federate"
		if err != nil || len(done.Failed) != 1 || done.Failed[0].Value+" "+done.Failed[0].Reason != want {
			t.Errorf("%s in another community: %+v, %v", kind, done, err)
		}
		done, err = old.Import(t.Context(), bytes.NewReader(file), neighbour, neighbour.User, kind)
		if err != nil || done.Following+done.Members+done.Blocks+done.Mutes != 1 {
			t.Errorf("%s in its own community: %+v, %v", kind, done, err)
		}
	}
	w.wantStrangers(mia, namesakes)
}

func TestALongListOfSkippedAccountsSaysThatItGoesOn(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	done := w.importFile(w.signUp("mia"), header+strings.Repeat(`{"type":"block","username":"nobody"}`+"\n", 1000))
	if s := done.Skipped[0]; s.Count != 1000 || !strings.HasSuffix(s.Detail, "nobody, …") {
		t.Errorf("%+v", s)
	}
}

// mentionedBy returns the accounts that a scheduled post mentions once it is published.
func (w *world) mentionedBy(who social.Identity, job social.Job) []string {
	w.t.Helper()
	n, err := schema.DecodePendingPost(job.ID, job.Payload)
	w.must(err)
	return w.post(who, n).Mentions
}
