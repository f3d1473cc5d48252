package httpapi

import (
	"context"
	"net/http"
	"slices"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/node/apitypes"
	"grapevine/services/content/posts"
	"grapevine/services/social"
)

// UserInput is the path parameter of an account.
type UserInput struct {
	User string `path:"user" maxLength:"321" doc:"A user ID, an @name, an @name@host, or me."`
}

type (
	userReply    struct{ Body social.User }
	accountReply struct{ Body apitypes.Account }
	usersReply   struct{ Body apitypes.UsersPage }
)

func (a *api) userRoutes() {
	tags := []string{"users"}
	register(a, anyone.with(open, slow, rateLimited), huma.Operation{
		OperationID: "sign-up", Method: http.MethodPost, Path: "/v1/users", Tags: tags,
		Summary: "Sign up: create an account and its first token", DefaultStatus: http.StatusCreated,
		Description: "GET /v1/moderation/settings returns the sign-up policy. If `standing` is `pending`, the token works once a moderator approves the account.",
		Errors:      []int{http.StatusTooManyRequests},
	}, a.signUp)
	register(a, visitor.scoped("read:accounts"), huma.Operation{
		OperationID: "list-users", Method: http.MethodGet, Path: "/v1/users", Tags: tags,
		Summary: "List all accounts, newest first, or look up several by ID",
		Description: "With `ids`, accounts are returned in the same order, and unknown IDs are skipped. Use this to fetch the authors of a page of posts in " +
			"one request. `shards` is then 0 of 0.",
	}, a.listUsers)
	register(a, visitor.scoped("read:accounts"), huma.Operation{
		OperationID: "get-user", Method: http.MethodGet, Path: "/v1/users/{user}", Tags: tags,
		Summary: "Get an account",
	}, a.getUser)
	register(a, account.scoped("write:accounts"), huma.Operation{
		OperationID: "update-user", Method: http.MethodPatch, Path: "/v1/users/{user}", Tags: tags,
		Summary: "Update your account",
		Description: "Fields are updated independently: when nodes change several at once, the latest change to each " +
			"field wins. Your old username stays yours, and leads to your account; you can have 20 of those. " +
			"If a network split heals and an earlier claim to your new username turns up, your account gets another " +
			"name and a notice.",
	}, a.updateUser)
	register(a, account.with(slow), huma.Operation{
		OperationID: "set-password", Method: http.MethodPut, Path: "/v1/users/{user}/password", Tags: tags,
		Summary: "Change your password, and log out everywhere", DefaultStatus: http.StatusNoContent,
		Errors: []int{http.StatusTooManyRequests},
	}, a.setPassword)
	register(a, account.scoped("write:accounts"), huma.Operation{
		OperationID: "dismiss-notice", Method: http.MethodDelete, Path: "/v1/users/{user}/notices/{id}", Tags: tags,
		Summary: "Dismiss a notice", DefaultStatus: http.StatusNoContent,
	}, func(ctx context.Context, in *struct {
		UserInput
		ID string `path:"id" maxLength:"64" doc:"The ID of a notice."`
	}) (*struct{}, error) {
		return nil, a.Users.Dismiss(ctx, viewer(ctx), in.User, in.ID)
	})
	for _, op := range []huma.Operation{
		{OperationID: "delete-user", Method: http.MethodDelete, Path: "/v1/users/{user}"},
		{OperationID: "confirm-deletion", Method: http.MethodPost, Path: "/v1/users/{user}/deletion"},
	} {
		op.Summary, op.Tags = "Delete your account, if the password is right", tags
		op.DefaultStatus, op.Errors = http.StatusNoContent, []int{http.StatusForbidden}
		register(a, account.with(slow), op, func(ctx context.Context, in *ProofInput) (*struct{}, error) {
			return nil, a.Users.ConfirmDeletion(ctx, viewer(ctx), in.User, in.Body.Password)
		})
	}
}

// maxIDs is the maximum number of account ids in a request.
const maxIDs = 100

// AccountIDs is the query parameter that lists accounts.
type AccountIDs struct {
	IDs []string `query:"ids,explode" maxItems:"100" doc:"Only the accounts with these IDs, repeated or comma-separated. Unknown IDs are skipped. All results are on one page."`
}

// accountIDs returns the ids in AccountIDs, and whether the parameter was present. An empty one
// selects no accounts, but huma treats it as absent.
func accountIDs(ctx context.Context) (ids []string, given bool, err error) {
	query := exchangeOf(ctx).r.URL.Query()
	ids, given = listOf(query, "ids"), query.Has("ids")
	ids = slices.DeleteFunc(ids, func(id string) bool { return id == "" })
	if len(ids) > maxIDs {
		err = social.InvalidField("ids", "has more than %d IDs; request them in smaller batches", maxIDs).
			WithCode(social.CodeTooManyItems).WithLimit(maxIDs)
	}
	return ids, given, err
}

func (a *api) listUsers(ctx context.Context, in *struct {
	Paging
	AccountIDs
}) (*usersReply, error) {
	ids, given, err := accountIDs(ctx)
	if err != nil {
		return nil, err
	}
	if given {
		users := []social.User{}
		if len(ids) > 0 {
			users, err = a.Users.GetMany(ctx, ids)
		}
		return &usersReply{apitypes.UsersPage{Page: social.Page[social.User]{Items: users}}}, err
	}
	p, shards, err := a.Users.List(ctx, in.pageRequest())
	return &usersReply{apitypes.UsersPage{Page: p, Shards: shards}}, err
}

type signUpReply struct {
	Location string `header:"Location" doc:"The account's URL."`
	Body     apitypes.SignedUp
}

func (a *api) signUp(ctx context.Context, in *struct {
	Key  string `header:"Idempotency-Key" maxLength:"128" doc:"Any secret string you choose. Repeating a request with the same key, username and password, on any node, logs in to the original account."`
	Body apitypes.SignUp
}) (*signUpReply, error) {
	in.Body.Key, in.Body.Device = in.Key, deviceOf(ctx, in.Body.Device)
	b := in.Body
	s, err := a.Users.Create(ctx, social.NewUser{
		Username: b.Username, Password: b.Password, DisplayName: b.DisplayName, Bio: b.Bio, Email: b.Email, Device: b.Device, Invite: b.Invite, Reason: b.Reason, Proof: b.Proof, Key: b.Key,
		Data: b.Data,
	})
	if err != nil {
		return nil, err
	}
	return &signUpReply{
		Location: "/v1/users/" + s.User.ID,
		Body:     apitypes.SignedUp{User: s.User, Session: apitypes.Token{Token: s.Token, ExpiresAt: s.ExpiresAt}},
	}, nil
}

func (a *api) updateUser(ctx context.Context, in *struct {
	UserInput
	Body social.UserPatch
}) (*userReply, error) {
	u, err := a.Users.Update(ctx, viewer(ctx), in.User, in.Body)
	return &userReply{u}, err
}

func (a *api) getUser(ctx context.Context, in *UserInput) (*accountReply, error) {
	u, err := a.Users.Get(ctx, in.User)
	reply := &accountReply{apitypes.Account{User: u}}
	if err == nil {
		reply.Body.RelationCounts, err = a.Graph.Counts(ctx, u.ID)
	}
	if err == nil && u.Origin != nil {
		a.Federation.RefreshAccount(viewer(ctx), u)
		var totals posts.Totals
		totals, err = a.Posts.Totals(ctx, u.ID)
		reply.Body.Posts = new(totals.Shown())
	}
	if err == nil && u.ID == viewer(ctx).User {
		reply.Body.Notices, err = a.Users.Notices(ctx, viewer(ctx))
	}
	return reply, err
}

func (a *api) setPassword(ctx context.Context, in *struct {
	UserInput
	Body apitypes.NewPassword
}) (*struct{}, error) {
	return nil, a.Users.SetPassword(ctx, viewer(ctx), in.User, in.Body.Current, in.Body.New, in.Body.Keep...)
}
