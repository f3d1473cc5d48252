package graph_test

import (
	"errors"
	"slices"
	"testing"
	"time"

	"grapevine/services/accounts/graph"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store/memo"
)

func TestAMuteCanExpireAndCanKeepNotifications(t *testing.T) {
	t.Parallel()
	for _, cached := range []bool{true, false} {
		f, now := newFixture(4), time.UnixMilli(1e12)
		var cache *memo.Cache
		if cached {
			cache = f.rows.NewCache()
		}
		f.Service = graph.New(graph.Config{Rows: f.rows, Users: f.users, Cache: cache, Now: func() time.Time { return now }})
		ctx, me, timed, quiet, renewed := t.Context(), f.ids[0], f.ids[1], f.ids[2], f.ids[3]
		mute := func(other string, o social.MuteOptions) {
			t.Helper()
			if err := f.MuteWith(ctx, as(me), me, other, o); err != nil {
				t.Fatal(err)
			}
		}
		hour := social.MuteOptions{ExpiresAt: new(now.Add(time.Hour))}
		mute(timed, hour)
		mute(quiet, social.MuteOptions{KeepNotifications: true})
		mute(renewed, hour)
		mute(renewed, social.MuteOptions{})
		f.wantAmong(t, "posts", f.Muted, me, timed, quiet, renewed)
		f.wantAmong(t, "notifications", f.MutedNotifications, me, timed, renewed)

		now = *hour.ExpiresAt
		f.wantAmong(t, "posts at the expiry", f.Muted, me, quiet, renewed)
		f.wantAmong(t, "notifications at the expiry", f.MutedNotifications, me, renewed)
		hidden, err1 := f.Hidden(ctx, me, true)
		listed, err2 := f.Mutes(ctx, as(me), me, social.PageRequest{})
		r, err3 := f.Relation(ctx, as(me), me, timed)
		if err := errors.Join(err1, err2, err3); err != nil || !slices.Equal(hidden, f.ids[2:]) || len(listed.Items) != 2 || r != (social.Relation{}) {
			t.Errorf("at the expiry: hidden %v, listed %v, relation %+v, %v", hidden, listed.Items, r, err)
		}
		if err := f.MuteWith(ctx, as(me), me, timed, hour); social.KindOf(err) != social.Invalid {
			t.Errorf("a mute that has expired already: %v", err)
		}
		mute(quiet, social.MuteOptions{KeepNotifications: true})
		if left := f.rows.Keys(schema.FamilyMute); len(left) != 2 {
			t.Errorf("the mutes %v are stored", left)
		}
	}
}
