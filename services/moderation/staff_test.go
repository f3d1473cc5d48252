package moderation_test

import (
	"fmt"
	"strings"
	"testing"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// told returns the accounts that the rows of a family notify.
func (w *world) told(f store.Family) (ids []string) {
	for _, k := range w.rows.Keys(f) {
		ids = append(ids, schema.Last(k))
	}
	return ids
}

func TestStaffAreToldOfTheFirstOpenComplaintUnlessItIsAboutThem(t *testing.T) {
	inWorld(t, func(w *world) {
		w.report(w.bob, social.NewReport{User: "@mia", Reason: "unfair"})
		w.report(w.eve, social.NewReport{User: "@mia", Reason: "rude"})
		w.wantText("["+w.ada.User+"]", w.told(schema.FamilyReportSent))
	})
}

func TestModeratorsOfAnEarlierReleaseAreListed(t *testing.T) {
	inWorld(t, func(w *world) {
		mustGet(w.SetRole(w.ctx, operator, "@ada", social.RoleMember))
		mustGet(w.rows.Write(w.ctx, store.Write{Mutations: []store.Mutation{{Key: schema.Role(w.mia.User), Op: store.Remove}}}))
		mustGet(0, w.ListStaff(w.ctx))
		if got := w.rows.Keys(schema.FamilyRole); len(got) != 1 || got[0] != schema.Role(w.mia.User) {
			w.t.Errorf("the list has %v", got)
		}
	})
}

func TestWorkOnAReportIsHiddenFromTheModeratorWhomItIsAbout(t *testing.T) {
	inWorld(t, func(w *world) {
		r := w.report(w.bob, social.NewReport{User: "@mia", Reason: "unfair"})
		before := len(w.log(w.mia))
		for _, act := range []social.Act{social.ActAssign, social.ActClassify, social.ActDismiss, social.ActReopen} {
			a := mustGet(w.act(w.ada, social.NewAction{Action: act, Report: r.ID}))
			w.fails(social.NotFound)(w.Appeal(w.ctx, w.mia, a.ID, "why?"))
		}
		w.fails(social.NotFound)(w.Complaint(w.ctx, w.mia, r.ID))
		w.wantText("0 0", len(w.log(w.mia))-before, len(mustGet(w.Users.Notices(w.ctx, w.mia))))
		r = w.newest()
		w.wantText("the rules unfair "+w.ada.User, r.Reason, r.Comment, r.Assignee)
	})
}

func TestRestrictedModeratorsNeitherResetNorDeleteButRejectSignUps(t *testing.T) {
	inWorld(t, func(w *world) {
		patch := social.SettingsPatch{RestrictModerators: new(true), SignUp: new(social.SignUpApproval)}
		mustGet(w.Configure(w.ctx, w.ada, patch))

		deletion := social.NewAction{Action: social.ActDelete, User: "@bob"}
		if _, err := w.Reset(w.ctx, w.mia, "@bob", social.StaffReset{}); !strings.Contains(fmt.Sprint(err), "only admins") {
			t.Errorf("a moderator's reset: %v", err)
		}
		w.fails(social.Forbidden)(w.act(w.mia, deletion))
		mustGet(w.act(w.mia, social.NewAction{Action: social.ActDelete, User: w.signUp("applicant").User}))
		mustGet(w.Reset(w.ctx, w.ada, "@bob", social.StaffReset{}))
		mustGet(w.act(w.ada, deletion))
	})
}
