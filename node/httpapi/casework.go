package httpapi

import (
	"context"
	"net/http"

	"grapevine/node/apitypes"
	"grapevine/services/social"
)

// Casework is the part of Moderation for actions on many reports, and for an account's history and notes.
type Casework interface {
	ActOnReports(ctx context.Context, who social.Identity, in social.NewBulkAction) ([]social.BulkOutcome, error)
	PlanPurge(ctx context.Context, who social.Identity, in social.NewAction) (social.PurgePlan, error)
	Staff(ctx context.Context, who social.Identity) ([]social.User, error)
	ReportsAbout(ctx context.Context, who social.Identity, ref, state string, pageReq social.PageRequest) (social.Page[social.Report], error)
	LogOf(ctx context.Context, who social.Identity, ref string, pageReq social.PageRequest) (social.Page[social.Action], error)
	Notes(ctx context.Context, who social.Identity, ref string) ([]social.ModerationNote, error)
	AddNote(ctx context.Context, who social.Identity, ref string, in social.NewModerationNote) (social.ModerationNote, error)
	RemoveNote(ctx context.Context, who social.Identity, ref, id string) error
}

func (a *api) caseworkRoutes() {
	bulk := moderationOp("moderate-reports", http.MethodPost, "reports/actions", "Act on up to 100 reports")
	bulk.DefaultStatus = http.StatusOK
	bulk.Description = "The action can fail for some reports, such as those that another moderator has resolved, so check each result."
	register(a, accountOrOperator.scoped("admin:write", slow), bulk, a.moderateReports)
	plan := moderationOp("plan-purge", http.MethodGet, "purge-plan", "See which files a purge would destroy")
	plan.Description = "Name its subject as for the action."
	register(a, accountOrOperator.scoped("admin:read:reports", slow), plan, a.planPurge)
	register(a, accountOrOperator.scoped("admin:read:accounts"), moderationOp("list-staff", http.MethodGet, "staff",
		"List the moderators and admins, to whom reports can be assigned"),
		func(ctx context.Context, _ *struct{}) (*pageReply[social.User], error) {
			return whole(a.Moderation.Staff(ctx, viewer(ctx)))
		})
	register(a, accountOrOperator.scoped("admin:read:reports"),
		moderationOp("list-user-reports", http.MethodGet, "users/{user}/reports",
			"List the reports about an account, and its appeals, held posts and sign-up, newest first"),
		func(ctx context.Context, in *struct {
			UserInput
			Paging
			State string `query:"state" enum:"open,resolved" default:"open"`
		}) (*pageReply[social.Report], error) {
			return page(a.Moderation.ReportsAbout(ctx, viewer(ctx), in.User, in.State, in.pageRequest()))
		})
	register(a, accountOrOperator.scoped("admin:read:accounts"), moderationOp("list-user-actions", http.MethodGet,
		"users/{user}/log", "List the audit log's entries about an account, newest first"),
		func(ctx context.Context, in *RelationInput) (*pageReply[social.Action], error) {
			return page(a.Moderation.LogOf(ctx, viewer(ctx), in.User, in.pageRequest()))
		})
	register(a, accountOrOperator.scoped("admin:read:accounts"), moderationOp("list-moderation-notes", http.MethodGet,
		"users/{user}/notes", "List the moderators' notes on an account other than yours, newest first"),
		func(ctx context.Context, in *UserInput) (*pageReply[social.ModerationNote], error) {
			return whole(a.Moderation.Notes(ctx, viewer(ctx), in.User))
		})
	register(a, accountOrOperator.scoped("admin:write"), moderationOp("add-moderation-note", http.MethodPost,
		"users/{user}/notes", "Add a note on an account, which only moderators can read"),
		func(ctx context.Context, in *struct {
			UserInput
			Repeatable
			Body social.NewModerationNote
		}) (*bodyReply[social.ModerationNote], error) {
			in.Body.Key = in.Key
			return with(a.Moderation.AddNote(ctx, viewer(ctx), in.User, in.Body))
		})
	register(a, accountOrOperator.scoped("admin:write"), moderationOp("remove-moderation-note", http.MethodDelete,
		"users/{user}/notes/{id}", "Delete a note on an account (its author and admins)"),
		func(ctx context.Context, in *struct {
			UserInput
			ID string `path:"id" maxLength:"64" doc:"The ID of a note."`
		}) (*struct{}, error) {
			return nil, a.Moderation.RemoveNote(ctx, viewer(ctx), in.User, in.ID)
		})
}

func (a *api) moderateReports(ctx context.Context, in *struct {
	Repeatable
	Body social.NewBulkAction
}) (*bodyReply[apitypes.ReportResults], error) {
	in.Body.Key = in.Key
	outcomes, err := a.Moderation.ActOnReports(ctx, viewer(ctx), in.Body)
	results := make([]apitypes.ReportResult, len(outcomes))
	for i, o := range outcomes {
		if results[i].Report = o.Report; o.Err != nil {
			results[i].Problem = asProblem(exchangeOf(ctx).Exchange, o.Err).Problem
		} else {
			results[i].Action = &o.Action
		}
	}
	return with(apitypes.ReportResults{Results: results}, err)
}

func (a *api) planPurge(ctx context.Context, in *struct {
	Report  string `query:"report" maxLength:"64"`
	Post    string `query:"post" maxLength:"64"`
	Object  string `query:"object" maxLength:"1088" doc:"BUCKET/KEY."`
	User    string `query:"user" maxLength:"321"`
	Profile bool   `query:"profile"`
	Media   string `query:"media" maxLength:"64" doc:"The ID of the only file to destroy."`
}) (*bodyReply[social.PurgePlan], error) {
	return with(a.Moderation.PlanPurge(ctx, viewer(ctx), social.NewAction{
		Report: in.Report, Post: in.Post, User: in.User, Media: in.Media,
		Item: social.Item{Object: in.Object, Profile: in.Profile},
	}))
}
