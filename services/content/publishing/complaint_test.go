package publishing_test

import (
	"slices"
	"testing"

	"grapevine/services/social"
)

func TestComplaintFilesOneReportPerPost(t *testing.T) {
	w := newFixture(t, "")
	ann, bob := w.who["ann"].User, w.who["bob"]
	own, foreign := w.post("ann", social.NewPost{Text: "one"}).ID, w.post("cyd", social.NewPost{Text: "two"}).ID
	must(0, w.Repost(t.Context(), w.who["ann"], foreign))
	repost := must(w.posts.RepostOf(t.Context(), w.who["ann"], foreign)).ID
	for _, c := range []struct {
		social.Complaint
		category string
		want     []social.NewReport
	}{
		{social.Complaint{User: ann, Comment: "rude"}, "other", []social.NewReport{{User: ann, Reason: "other", Comment: "rude"}}},
		{social.Complaint{User: ann, Category: "spam", Rules: []string{"1", "3"}}, "violation", []social.NewReport{{User: ann, Reason: "violation of rule 1, 3"}}},
		{social.Complaint{User: ann, Category: "spam", Posts: []string{own, repost}}, "spam", []social.NewReport{{User: ann, Post: own, Reason: "spam"}, {User: ann, Reason: "spam"}}},
	} {
		w.reports = nil
		if _, category, err := w.Complain(t.Context(), bob, c.Complaint); err != nil || category != c.category || !slices.Equal(w.reports, c.want) {
			t.Errorf("%+v filed %+v under %q: %v", c.Complaint, w.reports, category, err)
		}
	}

	w.reports = nil
	for _, c := range []social.Complaint{
		{User: ann, Category: "boring"}, {User: ann, Rules: []string{"100"}},
		{User: ann, Posts: slices.Repeat([]string{own}, 21)}, {User: ann, Posts: []string{own, foreign}},
	} {
		if _, _, err := w.Complain(t.Context(), bob, c); err == nil || len(w.reports) > 0 {
			t.Errorf("%+v filed %+v: %v", c, w.reports, err)
		}
	}
}
