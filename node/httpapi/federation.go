package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/services/social"
)

// Federation finds accounts and posts on other servers, and moves accounts between servers.
type Federation interface {
	Relays

	Resolve(ctx context.Context, who social.Identity, query string) (social.Resolved, error)
	RefreshAccount(viewer social.Identity, u social.User)
	SetAliases(ctx context.Context, who social.Identity, ref string, aliases []string) (social.User, error)
	Move(ctx context.Context, who social.Identity, ref string, in social.Move) (social.User, error)
	CancelMove(ctx context.Context, who social.Identity, ref string) (social.User, error)
}

const resolvePath = "/v1/resolve"

func (a *api) federationRoutes() {
	register(a, account.scoped("read:search", slow), huma.Operation{
		OperationID: "resolve", Method: http.MethodGet, Path: resolvePath, Tags: []string{"search"}, Errors: []int{http.StatusNotFound},
		Summary: "Find an account or a post of any server by its address or URL",
		Description: "The response has either `user` or `post`, with an ID that works in all other routes. " +
			"If it is not stored yet, the request waits a few seconds for the other server. The community must federate.",
	}, func(ctx context.Context, in *struct {
		Query string `query:"q" required:"true" minLength:"1" maxLength:"2048" doc:"An address such as @ada@example.org, or the https URL of an account or a post."`
	}) (*bodyReply[social.Resolved], error) {
		return with(a.Federation.Resolve(ctx, viewer(ctx), in.Query))
	})
	op := func(id, method, path, summary, description string) huma.Operation {
		return huma.Operation{
			OperationID: id, Method: method, Path: "/v1/users/{user}/" + path, Tags: []string{"users"}, Summary: summary, Description: description, Errors: []int{http.StatusForbidden},
		}
	}
	register(a, account.with(slow), op("set-aliases", http.MethodPut, "aliases",
		"Name your other accounts, so that they can move their followers to this one", "The community must federate."),
		func(ctx context.Context, in *struct {
			UserInput
			Body social.Aliases
		}) (*bodyReply[social.User], error) {
			return with(a.Federation.SetAliases(ctx, viewer(ctx), in.User, in.Body.Aliases))
		})
	register(a, account.with(slow), op("move", http.MethodPost, "move", "Move your followers to another account",
		"They follow the new account and unfollow this one, which keeps its posts and takes no new followers. Repeating the request tells their servers again."),
		func(ctx context.Context, in *struct {
			UserInput
			Body social.Move
		}) (*bodyReply[social.User], error) {
			return with(a.Federation.Move(ctx, viewer(ctx), in.User, in.Body))
		})
	register(a, account, op("cancel-move", http.MethodDelete, "move", "Take followers again after a move", "Those that have moved do not come back."),
		func(ctx context.Context, in *UserInput) (*bodyReply[social.User], error) {
			return with(a.Federation.CancelMove(ctx, viewer(ctx), in.User))
		})
	a.domainBlockRoutes()
	a.domainRuleRoutes()
	a.relayRoutes()
	a.blocklistSubscriptionRoutes()
}
