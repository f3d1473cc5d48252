package announcements_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/services/accounts/users"
	"grapevine/services/content/announcements"
	"grapevine/services/moderation"
	"grapevine/services/platform/secrets"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
)

var operator = social.Identity{User: social.Operators}

// inCommunity runs a test in virtual time, with a member.
func inCommunity(t *testing.T, test func(t *testing.T, s *announcements.Service, ada social.Identity)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		rows := servicetest.New(nil)
		accounts := must(users.New(users.Config{Secrets: secrets.NewKeyring(secrets.Secret{1}), Rows: rows, HashCost: users.Cost{Memory: 8, Time: 1, Threads: 1}}))
		ada := must(accounts.Create(t.Context(), social.NewUser{Username: "ada", Password: "a long password"})).User
		admins := &moderation.Service{Rows: rows, Users: accounts, Now: time.Now}
		test(t, &announcements.Service{Rows: rows, Admins: admins, Users: accounts, Now: time.Now, IsCustomEmoji: func(string) bool { return false }}, social.Identity{User: ada.ID})
	})
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func wantKind(t *testing.T, kind social.Kind, err error) {
	t.Helper()
	if err == nil || social.KindOf(err) != kind {
		t.Errorf("got %v, want an error of kind %d", err, kind)
	}
}

func in(d time.Duration) *time.Time { return new(time.Now().Add(d)) }

func TestScheduledAnnouncementIsShownAndStreamedFromItsTimeUntilItsEnd(t *testing.T) {
	inCommunity(t, func(t *testing.T, s *announcements.Service, ada social.Identity) {
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		servicetest.Host{}.Run(t, s.Task())
		must(s.Create(ctx, operator, social.NewAnnouncement{Text: "from before"}))
		w := s.Watch(ctx)
		defer w.Close()
		n := social.NewAnnouncement{Text: "tea", PublishAt: in(time.Minute), EndsAt: in(2 * time.Minute), Key: "k"}
		a := must(s.Create(ctx, operator, n))
		if again := must(s.Create(ctx, operator, n)); again.ID != a.ID || len(must(s.All(ctx, operator))) != 2 || len(must(s.List(ctx, ada))) != 1 {
			t.Errorf("the admins see %v, and members %v", must(s.All(ctx, operator)), must(s.List(ctx, ada)))
		}
		wantKind(t, social.NotFound, s.Dismiss(ctx, ada, a.ID))

		next := func(want string) {
			t.Helper()
			events := must(w.Next(ctx))
			got := "removed"
			if e := events[0]; e.Published != nil {
				got = e.Published.Text
			} else if e.Reaction != nil {
				got = fmt.Sprint(e.Reaction.Emoji, e.Reaction.Count)
			}
			if len(events) != 1 || events[0].ID != a.ID || got != want {
				t.Fatalf("got %s in %+v, want %s", got, events, want)
			}
		}
		next("tea")
		if time.Now().Before(*n.PublishAt) {
			t.Error("it was published early")
		}
		must(0, s.React(ctx, ada, a.ID, "🍵"))
		next("🍵1")
		if changed := must(s.Replace(ctx, operator, a.ID, social.NewAnnouncement{Text: "coffee", EndsAt: n.EndsAt})); !changed.PublishedAt.Equal(a.PublishedAt) || len(changed.Reactions) != 1 {
			t.Errorf("after a change it is %+v", changed)
		}
		next("coffee")
		must(0, s.Unreact(ctx, ada, a.ID, "🍵"))
		next("🍵0")
		next("removed")
	})
}

func TestAnnouncementHasAtMostEightDifferentEmoji(t *testing.T) {
	inCommunity(t, func(t *testing.T, s *announcements.Service, ada social.Identity) {
		ctx := t.Context()
		id := must(s.Create(ctx, operator, social.NewAnnouncement{Text: "tea"})).ID
		for _, emoji := range []string{"", "a", "🍵🍵", "🍵/", ":tea:"} {
			wantKind(t, social.Invalid, s.React(ctx, ada, id, emoji))
		}
		for emoji := range strings.FieldsSeq("👍 👍🏽 ❤️ 🇳🇿 1️⃣ 👩‍🔬 🍵 🎉 🎉") {
			must(0, s.React(ctx, ada, id, emoji))
		}
		wantKind(t, social.Conflict, s.React(ctx, ada, id, "🍇"))
		must(0, s.Unreact(ctx, ada, id, "👍"))
		must(0, s.React(ctx, ada, id, "🍇"))
		reactions := must(s.List(ctx, ada))[0].Reactions
		for _, r := range reactions {
			if len(reactions) != social.MaxReactions || r.Count != 1 || !r.Mine {
				t.Fatalf("the reactions are %v", reactions)
			}
		}
	})
}

func TestOnlyAdminsAnnounceAndWithinTheLimits(t *testing.T) {
	inCommunity(t, func(t *testing.T, s *announcements.Service, ada social.Identity) {
		ctx, tea := t.Context(), social.NewAnnouncement{Text: "tea"}
		for field, n := range map[string]social.NewAnnouncement{
			"text": {Text: " \n"}, "ends_at": {Text: "x", StartsAt: in(time.Hour), EndsAt: in(time.Minute)}, "publish_at": {Text: "x", PublishAt: in(1e5 * time.Hour)},
			"ends_at: must be after": {Text: "x", PublishAt: in(time.Hour), EndsAt: in(time.Minute)},
		} {
			if _, err := s.Create(ctx, operator, n); err == nil || !strings.HasPrefix(err.Error(), field) {
				t.Errorf("%+v: %v", n, err)
			}
		}
		var id string
		for range social.MaxAnnouncements {
			id = must(s.Create(ctx, operator, tea)).ID
		}
		_, err := s.Create(ctx, operator, tea)
		wantKind(t, social.Conflict, err)
		_, creating := s.Create(ctx, ada, tea)
		_, replacing := s.Replace(ctx, ada, id, tea)
		_, listing := s.All(ctx, ada)
		for _, err := range []error{creating, replacing, listing, s.Remove(ctx, ada, id)} {
			wantKind(t, social.Forbidden, err)
		}
	})
}
