package httpapi

import (
	"context"
	"io"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/node/apitypes"
	"grapevine/services/social"
	"grapevine/store"
)

// Moderation handles reports and moderator actions. It checks the caller's role.
type Moderation interface {
	Casework
	TrendModeration
	DomainModeration
	BlocklistSubscriptions
	SignUpRules
	// ForExport returns the context and identity with which the operator exports a suspended account.
	ForExport(ctx context.Context, who social.Identity, ref string) (context.Context, social.Identity, error)

	Appeal(ctx context.Context, who social.Identity, action, answer string) (social.Report, error)
	Reports(ctx context.Context, who social.Identity, state string, pageReq social.PageRequest) (social.Page[social.Report], store.Coverage, error)
	Act(ctx context.Context, who social.Identity, in social.NewAction) (social.Action, error)
	Log(ctx context.Context, who social.Identity, pageReq social.PageRequest) (social.Page[social.Action], store.Coverage, error)
	// File returns the id under which Media.Inspect opens media for a moderator.
	File(ctx context.Context, who social.Identity, media string) (string, error)

	Members(ctx context.Context, who social.Identity, q social.MemberQuery, pageReq social.PageRequest) (social.Page[social.User], store.Coverage, error)
	User(ctx context.Context, who social.Identity, ref string) (social.User, error)
	SetRole(ctx context.Context, who social.Identity, ref string, role social.Role) (social.User, error)
	Reset(ctx context.Context, who social.Identity, ref string, how social.StaffReset) (social.ResetCode, error)

	Settings(ctx context.Context) (social.Settings, error)
	Configure(ctx context.Context, who social.Identity, in social.SettingsPatch) (social.Settings, error)
	Community(ctx context.Context) (social.Community, error)
	Describe(ctx context.Context, who social.Identity, in social.CommunityPatch) (social.Community, error)
	Document(ctx context.Context, kind social.DocumentKind) (social.Document, error)
	SetDocument(ctx context.Context, who social.Identity, kind social.DocumentKind, in social.NewDocument) (social.Document, error)
	// SetCommunityImage removes the image if file is nil.
	SetCommunityImage(ctx context.Context, who social.Identity, which social.CommunityImage, file io.Reader) (social.Community, error)
	Filters(ctx context.Context, who social.Identity) ([]social.Filter, error)
	AddFilter(ctx context.Context, who social.Identity, in social.NewFilter) (social.Filter, error)
	RemoveFilter(ctx context.Context, who social.Identity, id string) error
	Invites(ctx context.Context, who social.Identity, pageReq social.PageRequest) (social.Page[social.Invite], store.Coverage, error)
	Invite(ctx context.Context, who social.Identity, in social.NewInvite) (social.Invite, error)
	EndInvite(ctx context.Context, who social.Identity, code string) error
}

// Repeatable is the input of a POST that is safe to repeat.
type Repeatable struct {
	Key string `header:"Idempotency-Key" maxLength:"128" doc:"Any string you choose. Repeating a request with the same key, on any node, has no further effect. Keys are kept for at least two days."`
}

// moderationOp declares an operation under /v1/moderation.
func moderationOp(id, method, path, summary string) huma.Operation {
	return huma.Operation{
		OperationID: id, Method: method, Path: "/v1/moderation/" + path, Tags: []string{"moderation"}, Summary: summary,
		DefaultStatus: map[string]int{http.MethodPost: http.StatusCreated, http.MethodDelete: http.StatusNoContent}[method],
		Errors:        []int{http.StatusForbidden, http.StatusNotFound},
	}
}

func (a *api) reportRoutes() {
	tags := []string{"moderation"}
	register(a, account.scoped("write:reports", rateLimited), huma.Operation{
		OperationID: "report", Method: http.MethodPost, Path: "/v1/reports", Tags: tags, DefaultStatus: http.StatusCreated, Errors: []int{http.StatusNotFound},
		Summary:     "Report an account, or anything that it has published, to the moderators",
		Description: "The account is not told who reported it. If you already have an open report about the same thing, that report is returned.",
	}, func(ctx context.Context, in *struct{ Body social.NewReport }) (*bodyReply[social.Report], error) {
		return with(a.Publishing.Report(ctx, viewer(ctx), in.Body))
	})
	register(a, visitor.scoped("write:reports", open, slow), huma.Operation{
		OperationID: "appeal", Method: http.MethodPost, Path: "/v1/appeals", Tags: tags, DefaultStatus: http.StatusCreated, Errors: []int{http.StatusNotFound},
		Summary:     "Appeal a moderator's action; each can be appealed once",
		Description: "Send your token and `action`. A suspended account has no token: send `username` and `password` instead.",
	}, a.appeal)
	register(a, accountOrOperator.scoped("admin:read:reports"), moderationOp("list-reports", http.MethodGet, "reports",
		"List reports, appeals, held posts and pending sign-ups, newest first, except reports about you"),
		func(ctx context.Context, in *struct {
			Paging
			State string `query:"state" enum:"open,resolved" default:"open"`
		}) (*gatheredReply[social.Report], error) {
			return gathered(a.Moderation.Reports(ctx, viewer(ctx), in.State, in.pageRequest()))
		})
	register(a, accountOrOperator.scoped("admin:read:reports"),
		moderationOp("count-reports", http.MethodGet, "queue", "Count the open reports, up to 100"),
		func(ctx context.Context, _ *struct{}) (*unreadReply, error) {
			open, _, err := a.Moderation.Reports(ctx, viewer(ctx), social.ReportOpen, social.PageRequest{Limit: social.MaxUnread})
			return &unreadReply{apitypes.Unread{Count: len(open.Items)}}, err
		})
	register(a, accountOrOperator.scoped("admin:write", slow), moderationOp("moderate", http.MethodPost, "actions",
		"Act on a post, account or report; the user is told the action and reason, but not the moderator"),
		func(ctx context.Context, in *struct {
			Repeatable
			Body social.NewAction
		}) (*bodyReply[social.Action], error) {
			in.Body.Key = in.Key
			return with(a.Moderation.Act(ctx, viewer(ctx), in.Body))
		})
	register(a, accountOrOperator.scoped("admin:read"),
		moderationOp("list-actions", http.MethodGet, "log", "List the audit log, newest first"),
		func(ctx context.Context, in *Paging) (*gatheredReply[social.Action], error) {
			return gathered(a.Moderation.Log(ctx, viewer(ctx), in.pageRequest()))
		})
	members := moderationOp("inspect-users", http.MethodGet, "users", "List or search all accounts, newest first, including suspended and pending ones")
	members.Description = "A page looks at about 2,000 accounts, so it can be short or empty and still have a `next`."
	register(a, accountOrOperator.scoped("admin:read:accounts"), members, func(ctx context.Context, in *struct {
		Paging
		Name   string `query:"q" maxLength:"321" doc:"A part of the username or the display name. The account with exactly this username comes first."`
		State  string `query:"state" enum:"active,pending,silenced,suspended,disabled,sensitive" doc:"active: neither pending nor suspended."`
		Role   string `query:"role" enum:"admin,moderator,member"`
		Origin string `query:"origin" enum:"local,remote" default:"local" doc:"local: members. remote: accounts of other servers, in no useful order. An exact address in q finds one either way."`
	}) (*gatheredReply[social.User], error) {
		q := social.MemberQuery{Name: in.Name, State: in.State, Role: social.Role(in.Role), Remote: in.Origin == "remote"}
		return gathered(a.Moderation.Members(ctx, viewer(ctx), q, in.pageRequest()))
	})
	register(a, accountOrOperator.scoped("admin:read:accounts"), moderationOp("inspect-user", http.MethodGet,
		"users/{user}", "Get an account, even if it is suspended or awaiting approval"),
		func(ctx context.Context, in *UserInput) (*bodyReply[social.User], error) {
			return with(a.Moderation.User(ctx, viewer(ctx), in.User))
		})
	register(a, accountOrOperator.scoped("admin:read:accounts"),
		replies[social.Page[social.Post]](a, moderationOp("inspect-posts", http.MethodGet, "users/{user}/posts",
			"List an account's posts, newest first, even if it is silenced or suspended")),
		func(ctx context.Context, in *RelationInput) (*rawReply, error) {
			u, err := a.Moderation.User(ctx, viewer(ctx), in.User)
			if err != nil {
				return nil, err
			}
			return a.pageOfPosts(a.Posts.ByAuthor(ctx, viewer(ctx), u.ID, social.PostFilter{}, in.pageRequest()))
		})
	register(a, accountOrOperator, moderationOp("give-reset-code", http.MethodPost, "users/{user}/reset",
		"Email a password reset code to an account or, if that is impossible, show it to an admin"),
		func(ctx context.Context, in *struct {
			UserInput
			TwoFactor bool `query:"two_factor" doc:"Using the code also turns off two-factor authentication. Admins only."`
			ShowCode  bool `query:"show_code" doc:"Show the code although it could be emailed. The operator only."`
		}) (*bodyReply[social.ResetCode], error) {
			how := social.StaffReset{TwoFactor: in.TwoFactor, ShowCode: in.ShowCode}
			return with(a.Moderation.Reset(ctx, viewer(ctx), in.User, how))
		})
	register(a, accountOrOperator.scoped("admin:write"), huma.Operation{
		OperationID: "set-role", Method: http.MethodPut, Path: "/v1/users/{user}/role", Tags: tags, Summary: "Set an account's role (admins and the operator)",
		Description: "Only the operator can change an admin's role. An admin can step down.",
	}, func(ctx context.Context, in *struct {
		UserInput
		Body apitypes.NewRole
	}) (*bodyReply[social.User], error) {
		return with(a.Moderation.SetRole(ctx, viewer(ctx), in.User, in.Body.Role))
	})
}

func (a *api) appeal(ctx context.Context, in *struct{ Body apitypes.Appeal }) (*bodyReply[social.Report], error) {
	who, action := viewer(ctx), in.Body.Action
	if who.Anonymous() {
		var err error
		owner := social.Credentials{Username: in.Body.Username, Password: in.Body.Password, Code: in.Body.Code}
		if who, action, err = a.Security.Suspension(ctx, owner); err != nil {
			return nil, err
		}
	}
	return with(a.Moderation.Appeal(ctx, who, action, in.Body.Text))
}

func (a *api) ruleRoutes() {
	register(a, anyone.with(open), moderationOp("get-settings", http.MethodGet, "settings",
		"Get who can read and sign up, and the limits for new accounts (public)"),
		func(ctx context.Context, _ *struct{}) (*bodyReply[social.Settings], error) {
			return with(a.Moderation.Settings(ctx))
		})
	register(a, accountOrOperator.scoped("admin:write"), moderationOp("change-settings", http.MethodPatch, "settings",
		"Change who can read and sign up, and the limits for new accounts (admins)"),
		func(ctx context.Context, in *struct{ Body social.SettingsPatch }) (*bodyReply[social.Settings], error) {
			return with(a.Moderation.Configure(ctx, viewer(ctx), in.Body))
		})
	register(a, accountOrOperator.scoped("admin:read"), moderationOp("list-filters", http.MethodGet, "filters",
		"List the words and links that are blocked or held for review"),
		func(ctx context.Context, _ *struct{}) (*pageReply[social.Filter], error) {
			return whole(a.Moderation.Filters(ctx, viewer(ctx)))
		})
	register(a, accountOrOperator.scoped("admin:write"),
		moderationOp("add-filter", http.MethodPost, "filters", "Block words or links, or hold posts with them for review"),
		func(ctx context.Context, in *struct{ Body social.NewFilter }) (*bodyReply[social.Filter], error) {
			return with(a.Moderation.AddFilter(ctx, viewer(ctx), in.Body))
		})
	register(a, accountOrOperator.scoped("admin:write"),
		moderationOp("remove-filter", http.MethodDelete, "filters/{id}", "Remove a filter"),
		func(ctx context.Context, in *struct {
			ID string `path:"id" maxLength:"64" doc:"The ID of a filter."`
		}) (*struct{}, error) {
			return nil, a.Moderation.RemoveFilter(ctx, viewer(ctx), in.ID)
		})
	register(a, accountOrOperator.scoped("admin:write"),
		moderationOp("list-invites", http.MethodGet, "invites", "List invitations, newest first"),
		func(ctx context.Context, in *Paging) (*gatheredReply[social.Invite], error) {
			return gathered(a.Moderation.Invites(ctx, viewer(ctx), in.pageRequest()))
		})
	register(a, accountOrOperator.scoped("admin:write"),
		moderationOp("invite", http.MethodPost, "invites", "Create an invitation with a use limit and an expiry"),
		func(ctx context.Context, in *struct {
			Repeatable
			Body social.NewInvite
		}) (*bodyReply[social.Invite], error) {
			in.Body.Key = in.Key
			return with(a.Moderation.Invite(ctx, viewer(ctx), in.Body))
		})
	register(a, accountOrOperator.scoped("admin:write"),
		moderationOp("end-invite", http.MethodDelete, "invites/{code}", "Revoke an invitation"),
		func(ctx context.Context, in *CodeInput) (*struct{}, error) {
			return nil, a.Moderation.EndInvite(ctx, viewer(ctx), in.Code)
		})
}
