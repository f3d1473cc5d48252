package httpapi

import (
	"context"
	"io"
	"net/http"
	"slices"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/services/social"
)

// SignUpRules keeps banned people and bots from signing up.
type SignUpRules interface {
	SignUpRules(ctx context.Context, who social.Identity, list social.SignUpList, subject string, pageReq social.PageRequest) (social.Page[social.SignUpRule], error)
	AddSignUpRule(ctx context.Context, who social.Identity, list social.SignUpList, n social.NewSignUpRule) (social.SignUpRule, error)
	RemoveSignUpRule(ctx context.Context, who social.Identity, list social.SignUpList, id string) error
	ImportSignUpRules(ctx context.Context, who social.Identity, list social.SignUpList, effect social.SignUpEffect, file io.Reader) (social.ImportedSignUpRules, error)
	Links(ctx context.Context, who social.Identity, ref string) (social.AccountLinks, error)
	Challenge(username string) (social.Challenge, error)
}

// SignUpListInput names a list of rules.
type SignUpListInput struct {
	List social.SignUpList `path:"rules" enum:"mailboxes,mail-domains,allowed-mail-domains,networks" doc:"The list. Unless allowed-mail-domains is empty, signing up takes a confirmed address on one of them."`
}

var signUpLists = []any{"mailboxes", "mail-domains", "allowed-mail-domains", "networks"}

func (a *api) signUpRuleRoutes() {
	const path = "sign-up-rules/{rules}"
	register(a, accountOrOperator.scoped("admin:read"),
		moderationOp("list-sign-up-rules", http.MethodGet, path, "List rules for sign-ups, newest first (admins)"),
		func(ctx context.Context, in *struct {
			SignUpListInput
			Paging
			Subject string `query:"q" maxLength:"320" doc:"List only the rules that cover this email address, domain or IP address."`
		}) (*pageReply[social.SignUpRule], error) {
			found, err := a.Moderation.SignUpRules(ctx, viewer(ctx), in.List, in.Subject, in.pageRequest())
			found.Prev = ""
			return page(found, err)
		})
	register(a, accountOrOperator.scoped("admin:write"), moderationOp("add-sign-up-rule", http.MethodPost, path,
		"Block a mailbox, a mail domain or a network, or allow a mail domain (admins)"),
		func(ctx context.Context, in *struct {
			SignUpListInput
			Body social.NewSignUpRule
		}) (*bodyReply[social.SignUpRule], error) {
			return with(a.Moderation.AddSignUpRule(ctx, viewer(ctx), in.List, in.Body))
		})
	register(a, accountOrOperator.scoped("admin:write"),
		moderationOp("remove-sign-up-rule", http.MethodDelete, path+"/{id}", "Remove a rule for sign-ups (admins)"),
		func(ctx context.Context, in *struct {
			SignUpListInput
			ID string `path:"id" maxLength:"64" doc:"The ID of a rule."`
		}) (*struct{}, error) {
			return nil, a.Moderation.RemoveSignUpRule(ctx, viewer(ctx), in.List, in.ID)
		})
	load := moderationOp("import-sign-up-rules", http.MethodPost, path+"/import", "Add the entries of a file to a list (admins)")
	load.Description = "It takes one entry on each line, a CSV file, or a JSON array of strings. Comments and other columns are ignored."
	load.Parameters = []*huma.Param{
		{Name: "rules", In: "path", Required: true, Schema: &huma.Schema{Type: huma.TypeString, Enum: signUpLists}, Description: "The list."},
		{Name: "effect", In: "query", Schema: &huma.Schema{Type: huma.TypeString, Enum: []any{"approval", "block"}}, Description: "As in a rule."},
	}
	a.stream(accountOrOperator.scoped("admin:write", takesUpload), a.importSignUpRules,
		takesList[social.ImportedSignUpRules](a, load))

	register(a, accountOrOperator.scoped("admin:read:accounts"), moderationOp("get-account-links", http.MethodGet,
		"users/{user}/links", "Find the accounts that share a mailbox or an IP address with one (admins)"),
		func(ctx context.Context, in *UserInput) (*bodyReply[social.AccountLinks], error) {
			return with(a.Moderation.Links(ctx, viewer(ctx), in.User))
		})
	register(a, anyone.with(open), huma.Operation{
		OperationID: "get-sign-up-challenge", Method: http.MethodGet, Path: "/v1/sign-up-challenge", Tags: []string{"users"}, Summary: "Get a proof of work to solve for a sign-up",
		Description: "It is valid for 20 minutes, on any node. The proof is the Base64 of its JSON, with the solution added as `number`.",
	}, func(_ context.Context, in *struct {
		Username string `query:"username" required:"true" maxLength:"64" doc:"The username with which you will sign up."`
	}) (*bodyReply[social.Challenge], error) {
		return with(a.Moderation.Challenge(in.Username))
	})
}

func (a *api) importSignUpRules(x *exchange) error {
	list := x.r.PathValue("rules")
	if !slices.Contains(signUpLists, any(list)) {
		return social.InvalidField("rules", "must be mailboxes, mail-domains, allowed-mail-domains or networks")
	}
	return importList(x, func(ctx context.Context, file io.Reader) (social.ImportedSignUpRules, error) {
		return a.Moderation.ImportSignUpRules(ctx, x.who, social.SignUpList(list), social.SignUpEffect(x.r.URL.Query().Get("effect")), file)
	})
}
