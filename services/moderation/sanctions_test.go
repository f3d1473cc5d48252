package moderation_test

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// grant has bob appeal an action, and grants the appeal.
func (w *world) grant(action string) (social.Action, error) {
	return w.act(w.mia, social.NewAction{Action: social.ActRestore, Report: mustGet(w.Appeal(w.ctx, w.bob, action, "sorry")).ID})
}

func (w *world) standing() social.Standing { return mustGet(w.User(w.ctx, operator, "@bob")).Standing }

func TestStandingFollowsFromTheActionsInForceWhateverTheClocksSay(t *testing.T) {
	inWorld(t, func(w *world) {
		random, post := rand.New(rand.NewPCG(1, 2)), w.post(w.bob, "hello")
		w.Now = func() time.Time { return time.Now().Add(time.Duration(random.IntN(48)) * time.Hour) }
		acts := []social.Act{social.ActWarn, social.ActSilence, social.ActSuspend, social.ActMarkSensitive}
		var appealable, inForce []social.Action
		has := func(act social.Act) bool {
			return slices.ContainsFunc(inForce, func(a social.Action) bool { return a.Action == act })
		}
		for step := range 300 {
			switch n := random.IntN(20); {
			case n == 0:
				mustGet(w.act(w.mia, social.NewAction{Action: social.ActRestore, User: "@bob"}))
				inForce = slices.DeleteFunc(inForce, func(a social.Action) bool { return a.Action != social.ActMarkSensitive })
			case n < 10 || len(appealable) == 0:
				a := mustGet(w.act(w.mia, social.NewAction{Action: acts[n%len(acts)], Post: post}))
				appealable, inForce = append(appealable, a), append(inForce, a)
			default:
				appealed := appealable[random.IntN(len(appealable))].ID
				mustGet(w.grant(appealed))
				isUndone := func(a social.Action) bool { return a.ID == appealed }
				appealable, inForce = slices.DeleteFunc(appealable, isUndone), slices.DeleteFunc(inForce, isUndone)
			}
			var want social.Standing
			if has(social.ActSuspend) {
				want = social.Suspended
			} else if has(social.ActSilence) {
				want = social.Silenced
			}
			if marked := mustGet(w.Posts.Inspect(w.ctx, post)).Sensitive; w.standing() != want || marked != has(social.ActMarkSensitive) {
				w.t.Fatalf("step %d: the account is %q and the post marked %t, with these in force: %+v", step, w.standing(), marked, inForce)
			}
		}
	})
}

func TestAnAppealLeavesTheOtherSanctionsOfAnEarlierReleaseOrServer(t *testing.T) {
	inWorld(t, func(w *world) {
		write := func(ms ...store.Mutation) { tick(); mustGet(w.rows.Write(w.ctx, store.Write{Mutations: ms})) }
		account := schema.User(w.bob.User)
		suspend := func() string {
			id := social.NewID(uint16(account.Slot), time.Now())
			write(schema.PutAction(social.Action{ID: id, Action: social.ActSuspend, User: w.bob.User, CreatedAt: time.Now()}), schema.Set(account, schema.Text(schema.FieldSuspended, id)))
			return id
		}
		write(schema.Set(account, schema.Flag(schema.FieldSilenced, true))) // without an entry in the log
		first, second := suspend(), suspend()
		mustGet(w.grant(second))
		w.wantText("suspended", w.standing())
		mustGet(w.grant(first))
		w.wantText("silenced", w.standing())
		mustGet(w.grant(mustGet(w.act(w.mia, social.NewAction{Action: social.ActSilence, User: "@bob"})).ID))
		w.wantText("silenced", w.standing())
		w.fails(social.Unavailable)(w.grant(mustGet(w.act(w.mia, social.NewAction{Action: social.ActRemove, Post: w.post(w.bob, "rude")})).ID)) // no fan-out runs here
		mustGet(w.act(w.mia, social.NewAction{Action: social.ActRestore, User: "@bob"}))
		w.wantText("", w.standing())
	})
}
