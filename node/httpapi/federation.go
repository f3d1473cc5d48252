package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/services/social"
)

// Federation finds accounts and posts on other servers.
type Federation interface {
	Resolve(ctx context.Context, who social.Identity, query string) (social.Resolved, error)
}

// DomainModeration blocks and allows other servers. It checks the caller's role.
type DomainModeration interface {
	DomainRules(ctx context.Context, who social.Identity) ([]social.DomainRule, error)
	SetDomainRule(ctx context.Context, who social.Identity, domain string, in social.NewDomainRule) (social.DomainRule, error)
	RemoveDomainRule(ctx context.Context, who social.Identity, domain string) error
}

const resolvePath = "/v1/resolve"

// DomainInput is the path parameter of a rule for a domain.
type DomainInput struct {
	Domain string `path:"domain" maxLength:"321" doc:"A domain name such as example.org. The rule also covers its subdomains."`
}

func (a *api) federationRoutes() {
	register(a, account, huma.Operation{
		OperationID: "resolve", Method: http.MethodGet, Path: resolvePath, Tags: []string{"search"}, Errors: []int{http.StatusNotFound},
		Summary: "Find an account or a post of any server by its address or URL",
		Description: "The response has either `user` or `post`, with an ID that works in all other routes. " +
			"If it is not stored yet, the request waits a few seconds for the other server. The community must federate.",
	}, func(ctx context.Context, in *struct {
		Query string `query:"q" required:"true" minLength:"1" maxLength:"2048" doc:"An address such as @ada@example.org, or the https URL of an account or a post."`
	}) (*bodyReply[social.Resolved], error) {
		return with(a.Federation.Resolve(ctx, viewer(ctx), in.Query))
	})
	register(a, accountOrOperator, moderationOp("list-domain-rules", http.MethodGet, "domains", "List the domains that are blocked or allowed, alphabetically and on one page"),
		func(ctx context.Context, _ *struct{}) (*pageReply[social.DomainRule], error) {
			return whole(a.Moderation.DomainRules(ctx, viewer(ctx)))
		})
	register(a, accountOrOperator, moderationOp("set-domain-rule", http.MethodPut, "domains/{domain}", "Block or allow a domain, replacing its rule (admins)"),
		func(ctx context.Context, in *struct {
			DomainInput
			Body social.NewDomainRule
		}) (*bodyReply[social.DomainRule], error) {
			return with(a.Moderation.SetDomainRule(ctx, viewer(ctx), in.Domain, in.Body))
		})
	register(a, accountOrOperator, moderationOp("remove-domain-rule", http.MethodDelete, "domains/{domain}", "Remove the rule for a domain (admins)"),
		func(ctx context.Context, in *DomainInput) (*struct{}, error) {
			return nil, a.Moderation.RemoveDomainRule(ctx, viewer(ctx), in.Domain)
		})
}
