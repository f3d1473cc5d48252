package httpapi

import (
	"context"
	"io"
	"net/http"
	"reflect"
	"strconv"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/services/platform/sheet"
	"grapevine/services/social"
	"grapevine/store"
)

// DomainModeration shows and moderates other servers. It checks the caller's role.
type DomainModeration interface {
	Servers(ctx context.Context, who social.Identity, q social.ServerQuery, pageReq social.PageRequest) (social.Page[social.Server], store.Coverage, error)
	DomainRules(ctx context.Context, who social.Identity) ([]social.DomainRule, error)
	DomainImpact(ctx context.Context, who social.Identity, domain string) (social.DomainImpact, error)
	SetDomainRule(ctx context.Context, who social.Identity, domain string, in social.NewDomainRule) (social.DomainRule, error)
	RemoveDomainRule(ctx context.Context, who social.Identity, domain string) error
	ExportDomainRules(ctx context.Context, who social.Identity) ([]byte, error)
	ImportDomainRules(ctx context.Context, who social.Identity, file io.Reader, dryRun bool) (social.ImportedDomainRules, error)
}

// DomainBlocks has the domains that members block for themselves.
type DomainBlocks interface {
	BlockedDomains(ctx context.Context, who social.Identity, ref string) ([]string, error)
	BlockDomain(ctx context.Context, who social.Identity, ref, domain string) error
	UnblockDomain(ctx context.Context, who social.Identity, ref, domain string) error
}

// DomainInput is the path parameter of a rule for a domain, or of its block.
type DomainInput struct {
	Domain string `path:"domain" maxLength:"321" doc:"A domain name such as example.org. Its subdomains are included."`
}

func (a *api) domainRuleRoutes() {
	register(a, accountOrOperator.scoped("admin:read"), moderationOp("list-servers", http.MethodGet, "servers",
		"List the other servers that the community knows, with the state of deliveries to them"),
		func(ctx context.Context, in *struct {
			Paging
			Name  string `query:"q" maxLength:"321" doc:"A part of the host or the domain."`
			State string `query:"state" enum:"up,failing,down"`
			Order string `query:"order" enum:"host,followers,following,backlog" default:"host" doc:"Except by host, there is one page, with the largest."`
		}) (*gatheredReply[social.Server], error) {
			return gathered(a.Moderation.Servers(ctx, viewer(ctx), social.ServerQuery{Name: in.Name, State: social.ServerState(in.State), Order: in.Order}, in.pageRequest()))
		})
	register(a, accountOrOperator.scoped("admin:read"), moderationOp("list-domain-rules", http.MethodGet, "domains",
		"List the rules for domains, alphabetically and on one page"),
		func(ctx context.Context, _ *struct{}) (*pageReply[social.DomainRule], error) {
			return whole(a.Moderation.DomainRules(ctx, viewer(ctx)))
		})
	register(a, accountOrOperator.scoped("admin:read"), moderationOp("get-domain-impact", http.MethodGet,
		"domains/{domain}/impact", "Count the follows and posts that suspending a domain would affect"),
		func(ctx context.Context, in *DomainInput) (*bodyReply[social.DomainImpact], error) {
			return with(a.Moderation.DomainImpact(ctx, viewer(ctx), in.Domain))
		})
	register(a, accountOrOperator.scoped("admin:write"), moderationOp("set-domain-rule", http.MethodPut,
		"domains/{domain}", "Suspend, limit or allow a domain, replacing its rule (admins)"),
		func(ctx context.Context, in *struct {
			DomainInput
			Body social.NewDomainRule
		}) (*bodyReply[social.DomainRule], error) {
			return with(a.Moderation.SetDomainRule(ctx, viewer(ctx), in.Domain, in.Body))
		})
	register(a, accountOrOperator.scoped("admin:write"),
		moderationOp("remove-domain-rule", http.MethodDelete, "domains/{domain}", "Remove the rule for a domain (admins)"),
		func(ctx context.Context, in *DomainInput) (*struct{}, error) {
			return nil, a.Moderation.RemoveDomainRule(ctx, viewer(ctx), in.Domain)
		})
	a.blocklistRoutes()
}

func (a *api) blocklistRoutes() {
	export := moderationOp("export-blocklist", http.MethodGet, "blocklist", "Export the rules that restrict domains, as Mastodon's CSV file of domain blocks")
	export.Responses = csvReplies("The file. It lacks the comments for moderators.")
	a.stream(accountOrOperator.scoped("admin:read", slow), func(x *exchange) error {
		file, err := a.Moderation.ExportDomainRules(x.r.Context(), x.who)
		return x.sendCSV("domain_blocks", file, err)
	}, export)

	load := moderationOp("import-blocklist", http.MethodPost, "blocklist", "Add the rules in a CSV file of domain blocks (admins)")
	load.Description = "It takes Mastodon's export, with any separator, or one domain on each line, which are then suspended. A domain that has a rule keeps it."
	load.Parameters = []*huma.Param{{Name: "dry_run", In: "query", Schema: &huma.Schema{Type: huma.TypeBoolean}, Description: "Change nothing, and say what would be done."}}
	a.stream(accountOrOperator.scoped("admin:write", takesUpload), a.importBlocklist,
		takesList[social.ImportedDomainRules](a, load))
}

// takesList documents the request and the reply of importList.
func takesList[T any](a *api, load huma.Operation) huma.Operation {
	load.DefaultStatus = http.StatusOK
	load.RequestBody = &huma.RequestBody{Required: true, Description: "The file, of up to 4 MiB.", Content: map[string]*huma.MediaType{csvType: {}}}
	load.Responses = map[string]*huma.Response{"200": {Description: "What was added, and the rows that failed.", Content: map[string]*huma.MediaType{
		"application/json": {Schema: a.huma.OpenAPI().Components.Schemas.Schema(reflect.TypeFor[T](), true, "")},
	}}}
	return load
}

func (a *api) importBlocklist(x *exchange) error {
	query := x.r.URL.Query()
	dryRun, err := strconv.ParseBool(query.Get("dry_run"))
	if err != nil && query.Has("dry_run") {
		return social.InvalidField("dry_run", "must be true or false")
	}
	return importList(x, func(ctx context.Context, file io.Reader) (social.ImportedDomainRules, error) {
		return a.Moderation.ImportDomainRules(ctx, x.who, file, dryRun)
	})
}

// importList passes an uploaded list to add, and replies with the result.
func importList[T any](x *exchange, add func(context.Context, io.Reader) (T, error)) error {
	var done T
	err := x.Upload(sheet.MaxBytes, func(body io.Reader) (err error) {
		done, err = add(context.WithoutCancel(x.r.Context()), body)
		return err
	})
	if err != nil {
		return err
	}
	x.Header().Set("Content-Type", "application/json")
	return encodeJSON(x, done)
}

func (a *api) domainBlockRoutes() {
	op := func(id, method, path, summary string, status int) huma.Operation {
		return huma.Operation{
			OperationID: id, Method: method, Path: "/v1/users/{user}/blocked-domains" + path, Tags: []string{"blocks"}, Summary: summary, DefaultStatus: status, Errors: []int{http.StatusForbidden},
		}
	}
	type input struct {
		UserInput
		DomainInput
	}
	register(a, account.scoped("read:blocks"), op("list-blocked-domains", http.MethodGet, "",
		"List the domains that you block, alphabetically and on one page", http.StatusOK),
		func(ctx context.Context, in *UserInput) (*pageReply[social.DomainBlock], error) {
			domains, err := a.Graph.BlockedDomains(ctx, viewer(ctx), in.User)
			blocks := make([]social.DomainBlock, len(domains))
			for i, domain := range domains {
				blocks[i].Domain = domain
			}
			return whole(blocks, err)
		})
	register(a, account.scoped("write:blocks"), op("block-domain", http.MethodPut, "/{domain}",
		"Block all accounts of a domain, and end your follows there in both directions", http.StatusNoContent),
		func(ctx context.Context, in *input) (*struct{}, error) {
			return nil, a.Graph.BlockDomain(ctx, viewer(ctx), in.User, in.Domain)
		})
	register(a, account.scoped("write:blocks"),
		op("unblock-domain", http.MethodDelete, "/{domain}", "Unblock a domain", http.StatusNoContent),
		func(ctx context.Context, in *input) (*struct{}, error) {
			return nil, a.Graph.UnblockDomain(ctx, viewer(ctx), in.User, in.Domain)
		})
}
