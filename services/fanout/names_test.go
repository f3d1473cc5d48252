package fanout_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/services/fanout"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// signUpAcrossSplit signs up on the other side of a network split, where a name that is taken here
// is free. The account has arrived here, but its claim has not.
func (w *fixture) signUpAcrossSplit(name string) social.Identity {
	w.t.Helper()
	who := w.signUp("beyond")
	row, err := w.rows.Get(w.t.Context(), schema.Credential(who.User))
	w.must(err)
	credential, err := schema.DecodeCredential(row)
	w.must(err)
	w.write(store.Mutation{Key: schema.Name("beyond"), Op: store.Remove})
	w.write(
		store.Mutation{Key: schema.User(who.User), Op: store.Put, Value: schema.EncodeUser(social.User{Username: name})},
		store.Mutation{Key: schema.Credential(who.User), Op: store.Put, Value: schema.EncodeCredential(name, credential.PHC)},
	)
	return who
}

func (w *fixture) write(ms ...store.Mutation) {
	w.t.Helper()
	_, err := w.rows.Write(w.t.Context(), store.Write{Mutations: ms})
	w.must(err)
}

// deliverClaim delivers an account's claim to a name.
func (w *fixture) deliverClaim(who social.Identity, name string) {
	w.rows.Concurrently(schema.Name(name), []byte(who.User))
}

func (w *fixture) user(who social.Identity) social.User {
	w.t.Helper()
	u, err := w.users.Get(w.t.Context(), who.User)
	w.must(err)
	return u
}

func TestLaterClaimantIsRenamedAndNotified(t *testing.T) {
	inBubble(t, func(w *fixture) {
		ann := w.signUp("ann")
		time.Sleep(time.Second)
		other := w.signUpAcrossSplit("ann")
		w.deliverClaim(other, "ann")
		w.start(newLog(w), true, nil)
		synctest.Wait()
		if u := w.user(ann); u.Username != "ann" {
			t.Errorf("the earlier claim is by %s", u.Username)
		}
		u := w.user(other)
		if u.Username != social.SubstituteName("ann", other.User, 0) || u.DisplayName != u.Username {
			t.Errorf("the later claimant is %+v", u)
		}
		session, err := w.users.LogIn(w.t.Context(), u.Username, "correct horse", "", "")
		w.must(err)
		if session.User.ID != other.User {
			t.Errorf("%s logs in as %s", u.Username, session.User.ID)
		}
		notices, err := w.users.Notices(w.t.Context(), other)
		w.must(err)
		if len(notices) != 1 || notices[0].OldUsername != "ann" || notices[0].NewUsername != u.Username || notices[0].Kind != social.NoticeRenamed {
			t.Errorf("it is told %+v", notices)
		}
		w.must(w.users.Dismiss(w.t.Context(), other, "@"+u.Username, notices[0].ID))
		if notices, _ := w.users.Notices(w.t.Context(), other); len(notices) != 0 {
			t.Errorf("after it was dismissed: %+v", notices)
		}
	})
}

func TestAccountArrivingAfterLosingItsClaimIsRenamed(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		w.signUp("ann")
		time.Sleep(time.Second)
		id := social.Identity{User: social.NewID(3, time.Now())}
		w.deliverClaim(id, "ann")
		synctest.Wait()
		w.write(
			store.Mutation{Key: schema.User(id.User), Op: store.Put, Value: schema.EncodeUser(social.User{Username: "ann"})},
			store.Mutation{Key: schema.Credential(id.User), Op: store.Put, Value: schema.EncodeCredential("ann", "$")},
		)
		synctest.Wait()
		if u := w.user(id); u.Username != social.SubstituteName("ann", id.User, 0) {
			t.Errorf("it bears the name %s", u.Username)
		}
	})
}

// Another node has announced each claim as done, but it may have seen only one of them.
func TestEveryOwnerResolvesClaimsDespiteAnnouncements(t *testing.T) {
	inBubble(t, func(w *fixture) {
		l := newLog(w)
		l.hold(true)
		n := w.start(l, false, nil)
		ann := w.signUp("ann")
		time.Sleep(time.Second)
		other := w.signUpAcrossSplit("ann")
		w.deliverClaim(other, "ann")
		changes, err := w.rows.Changes(w.t.Context(), 0, 100)
		w.must(err)
		var progress []store.Seen
		for _, c := range changes {
			progress = append(progress, store.Seen{Partition: c.Partition, Dot: c.Dot})
		}
		n.Done(progress)
		l.hold(false)
		w.write(store.Mutation{Key: schema.Following(ann.User, other.User), Op: store.Put}) // wakes the worker
		synctest.Wait()
		if u := w.user(other); u.Username == "ann" {
			t.Error("both accounts bear the name")
		}
	})
}

func TestNodesResolvingClaimsAgree(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.signUp("ann")
		time.Sleep(time.Second)
		other := w.signUpAcrossSplit("ann")
		w.deliverClaim(other, "ann")
		for range 3 {
			w.start(newLog(w), true, func(c *fanout.Config) { c.TakeOver = time.Second })
		}
		time.Sleep(time.Minute)
		synctest.Wait()
		if got := w.rows.Keys(schema.FamilyNotice); len(got) != 1 {
			t.Errorf("notices %v, want one", got)
		}
		if names := w.rows.Keys(schema.FamilyName); len(names) != 2 {
			t.Errorf("names %v, want ann and its substitute", names)
		}
	})
}

func TestTakenSubstituteNameIsSkipped(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.signUp("ann")
		time.Sleep(time.Second)
		other := w.signUpAcrossSplit("ann")
		w.signUp(social.SubstituteName("ann", other.User, 0))
		w.deliverClaim(other, "ann")
		w.start(newLog(w), true, nil)
		synctest.Wait()
		if u := w.user(other); u.Username != social.SubstituteName("ann", other.User, 1) {
			t.Errorf("the later claimant is %+v", u)
		}
	})
}

func (w *fixture) wantTaken(name string) {
	w.t.Helper()
	time.Sleep(time.Hour) // longer than an abandoned claim lasts
	_, err := w.users.Create(w.t.Context(), social.NewUser{Username: name, Password: "correct horse"})
	if social.KindOf(err) != social.Conflict {
		w.t.Errorf("a sign-up as %s: %v, want that the name is taken", name, err)
	}
}

func TestARenamedAccountKeepsItsOldNameAndCanReturnToIt(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		ann := w.signUp("ann")
		w.ok(w.users.Update(w.t.Context(), ann, ann.User, social.UserPatch{Username: new("anna")}))
		w.wantTaken("ann")
		w.ok(w.users.Update(w.t.Context(), ann, ann.User, social.UserPatch{Username: new("ann")}))
		w.wantTaken("anna")
	})
}

func TestDeletedAccountLeavesNoNoticesAndKeepsItsNames(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		w.signUp("ann")
		time.Sleep(time.Second)
		other := w.signUpAcrossSplit("ann")
		w.deliverClaim(other, "ann")
		synctest.Wait()
		w.ok(w.users.Update(w.t.Context(), other, other.User, social.UserPatch{Username: new("renamed")}))
		w.must(w.users.Delete(w.t.Context(), other, other.User))
		synctest.Wait()
		if keys := w.rows.Keys(schema.FamilyNotice); len(keys) != 0 {
			t.Errorf("%v are left", keys)
		}
		w.wantTaken(social.SubstituteName("ann", other.User, 0))
		w.wantTaken("renamed")
	})
}

// The missing claim may be the earliest.
func TestAnAccountWhoseClaimHasNotArrivedKeepsItsName(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		w.signUp("ann")
		time.Sleep(time.Second)
		other := w.signUpAcrossSplit("ann")
		synctest.Wait()
		if u := w.user(other); u.Username != "ann" {
			t.Errorf("before its claim: %+v", u)
		}
		w.deliverClaim(other, "ann")
		synctest.Wait()
		if u := w.user(other); u.Username == "ann" {
			t.Error("after its claim both bear the name")
		}
	})
}

func (w *fixture) claimants(name string) []string {
	w.t.Helper()
	row, err := w.rows.Get(w.t.Context(), schema.Name(name))
	w.must(err)
	var users []string
	for _, claim := range row.Births {
		users = append(users, string(claim.Value))
	}
	return users
}

func TestAFormerNameWinsOverALaterClaimFromAcrossASplit(t *testing.T) {
	inBubble(t, func(w *fixture) {
		ann := w.signUp("ann")
		w.ok(w.users.Update(w.t.Context(), ann, ann.User, social.UserPatch{Username: new("anna")}))
		time.Sleep(time.Second)
		other := w.signUpAcrossSplit("ann")
		w.deliverClaim(other, "ann")
		w.start(newLog(w), true, nil)
		time.Sleep(time.Hour)
		if u, claims := w.user(other), w.claimants("ann"); u.Username == "ann" || !slices.Equal(claims, []string{ann.User}) {
			t.Errorf("the later claimant is %s, and the name is claimed by %v", u.Username, claims)
		}
	})
}

func TestLostClaimEndsWhenAccountIsRenamed(t *testing.T) {
	inBubble(t, func(w *fixture) {
		ann := w.signUp("ann")
		time.Sleep(time.Second)
		w.deliverClaim(w.signUpAcrossSplit("ann"), "ann")
		w.start(newLog(w), true, nil)
		synctest.Wait()
		if claims := w.claimants("ann"); !slices.Equal(claims, []string{ann.User}) {
			t.Errorf("the name is claimed by %v", claims)
		}
	})
}
