package httpapi

import (
	"context"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/node/apitypes"
	"grapevine/node/front/gateway"
	"grapevine/services/integrations/changes"
	"grapevine/services/social"
)

// access is the authorization that an operation requires.
type access uint8

const (
	anyone            access = iota // the Authorization header is ignored
	visitor                         // a token is optional, but an invalid one is rejected
	visitorOrOperator               // like visitor, but also accepts the operator token
	account                         // needs the token of an account
	accountOrOperator               // like account, but the operator token acts as social.Operators
	worker                          // like account, but also accepts a worker token for its queue
	operator                        // needs the operator token
	monitor                         // like operator, but also accepts the monitoring token, or the admin listener
	application                     // like operator, but also accepts an application key
	applicationOnly                 // needs an application key
)

// authenticate returns the middleware that checks the token of a request.
func (a *api) authenticate(need access, scope social.Scope) func(huma.Context, func(huma.Context)) {
	return func(ctx huma.Context, next func(huma.Context)) {
		x := exchangeOf(ctx.Context())
		if err := x.identify(need, scope); err != nil {
			x.Fail(err)
			return
		}
		next(ctx)
	}
}

// identify checks the token and its scope, and sets x.who to the token's account. It replaces "me"
// in the path with that account's id.
func (x *exchange) identify(need access, scope social.Scope) error {
	err := x.authorize(need)
	if need == visitor || need == visitorOrOperator {
		err = x.OrVisitor(err)
	}
	if err != nil {
		return err
	}
	if err := x.checkScope(scope); err != nil {
		return err
	}
	for _, name := range []string{"user", "other"} {
		if x.r.PathValue(name) != apitypes.Me {
			continue
		}
		if x.who.Anonymous() {
			return gateway.NewError(gateway.Unauthorized, "Authorization", "\"me\" requires a token; send Authorization: Bearer TOKEN")
		}
		x.r.SetPathValue(name, x.who.User)
	}
	return nil
}

func (x *exchange) authorize(need access) error {
	if !x.HasCredentials() && (need == visitor || need == visitorOrOperator) {
		return nil
	}
	if need == monitor {
		return x.checkMonitor()
	}
	token, err := x.Token()
	switch {
	case err != nil:
	case need == applicationOnly && !changes.IsKey(token):
		return gateway.NewError(gateway.Unauthorized, "Authorization",
			"must be an application key; create one with `grapevine applications create NAME --accounts`").
			WithCode(social.CodeTokenInvalid)
	case strings.HasPrefix(token, social.WorkerTokenPrefix):
		if need != worker {
			return gateway.NewError(gateway.Unauthorized, "Authorization", "a worker token can only lease and finish the jobs of its queue; use a login token")
		}
		x.who, err = x.api.Jobs.Authenticate(x.r.Context(), token)
	case need == accountOrOperator && x.IsOperator():
		x.who = social.Identity{User: social.Operators}
	case (need == visitorOrOperator || need == operator || need == application) && x.IsOperator():
	case need == operator:
		return gateway.NewError(gateway.Unauthorized, "Authorization",
			"not the operator token of this cluster; `grapevine token --secret-file FILE` prints it").
			WithCode(social.CodeTokenInvalid)
	case social.IsClientToken(token) && need != application:
		return x.authorizeApp(need, token)
	case need == application || need == applicationOnly:
		x.key, err = x.api.Applications.Authenticate(x.Request.Context(), token)
	default:
		x.who, err = x.Authenticate()
	}
	return err
}

// Apps checks OAuth apps' own tokens, which belong to no account.
type Apps interface {
	AuthenticateClient(ctx context.Context, token string) (social.Identity, error)
}

// authorizeApp checks an app's own token. It belongs to no account, so the request stays anonymous.
func (x *exchange) authorizeApp(need access, token string) error {
	if need != visitor && need != visitorOrOperator || x.api.Apps == nil {
		return gateway.NewError(gateway.Unauthorized, "Authorization", "the token is an app's own and belongs to no account; log in first")
	}
	_, err := x.api.Apps.AuthenticateClient(x.Request.Context(), token)
	return err
}
