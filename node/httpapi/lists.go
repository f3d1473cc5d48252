package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/services/social"
)

// Lists manages the private lists of accounts.
type Lists interface {
	Create(ctx context.Context, who social.Identity, in social.NewList) (social.List, error)
	Get(ctx context.Context, who social.Identity, id string) (social.List, error)
	Update(ctx context.Context, who social.Identity, id string, patch social.ListPatch) (social.List, error)
	Delete(ctx context.Context, who social.Identity, id string) error
	List(ctx context.Context, who social.Identity, pageReq social.PageRequest) (social.Page[social.List], error)
	Containing(ctx context.Context, who social.Identity, ref string) ([]social.List, error)
	Members(ctx context.Context, who social.Identity, id string, pageReq social.PageRequest) (social.Page[social.User], error)
	Add(ctx context.Context, who social.Identity, id, ref string) error
	Remove(ctx context.Context, who social.Identity, id, ref string) error
}

// ListInput is the path parameter of a list.
type ListInput struct {
	ID string `path:"id" maxLength:"64" doc:"The ID of one of your lists."`
}

// ListMemberInput is the path parameters of a list member.
type ListMemberInput struct {
	ListInput
	User string `path:"user" maxLength:"321" doc:"A user ID, an @name, an @name@host, or me."`
}

type (
	listReply       struct{ Body social.List }
	createListReply struct {
		Location string `header:"Location" doc:"The list's URL."`
		Body     social.List
	}
)

func (a *api) listRoutes() {
	tags := []string{"lists"}
	register(a, account.scoped("write:lists"), huma.Operation{
		OperationID: "create-list", Method: http.MethodPost, Path: "/v1/lists", Tags: tags,
		Summary: "Create a private list of accounts", DefaultStatus: http.StatusCreated,
		Description: "An account can have at most 100 lists (409).",
	}, func(ctx context.Context, in *struct {
		Key  string `header:"Idempotency-Key" maxLength:"128" doc:"Any string you choose. Repeating a request with the same key, on any node, returns the original list. Keys are kept for at least two days."`
		Body social.NewList
	}) (*createListReply, error) {
		in.Body.Key = in.Key
		l, err := a.Lists.Create(ctx, viewer(ctx), in.Body)
		return &createListReply{"/v1/lists/" + l.ID, l}, err
	})
	register(a, account.scoped("read:lists"), huma.Operation{
		OperationID: "list-lists", Method: http.MethodGet, Path: "/v1/lists", Tags: tags, Errors: []int{http.StatusNotFound},
		Summary: "List your lists, oldest first",
	}, func(ctx context.Context, in *struct {
		Paging
		Member string `query:"member" maxLength:"321" doc:"Only the lists that contain this account, all on one page: an ID, @name or @name@host."`
	}) (*pageReply[social.List], error) {
		if in.Member != "" {
			return whole(a.Lists.Containing(ctx, viewer(ctx), in.Member))
		}
		return page(a.Lists.List(ctx, viewer(ctx), in.pageRequest()))
	})
	register(a, account.scoped("read:lists"), huma.Operation{
		OperationID: "get-list", Method: http.MethodGet, Path: "/v1/lists/{id}", Tags: tags,
		Summary: "Get one of your lists",
	}, func(ctx context.Context, in *ListInput) (*listReply, error) {
		l, err := a.Lists.Get(ctx, viewer(ctx), in.ID)
		return &listReply{l}, err
	})
	register(a, account.scoped("write:lists"), huma.Operation{
		OperationID: "rename-list", Method: http.MethodPatch, Path: "/v1/lists/{id}", Tags: tags,
		Summary: "Change the title or settings of one of your lists",
	}, func(ctx context.Context, in *struct {
		ListInput
		Body social.ListPatch
	}) (*listReply, error) {
		l, err := a.Lists.Update(ctx, viewer(ctx), in.ID, in.Body)
		return &listReply{l}, err
	})
	register(a, account.scoped("write:lists"), huma.Operation{
		OperationID: "delete-list", Method: http.MethodDelete, Path: "/v1/lists/{id}", Tags: tags,
		Summary: "Delete one of your lists", DefaultStatus: http.StatusNoContent,
	}, func(ctx context.Context, in *ListInput) (*struct{}, error) {
		return nil, a.Lists.Delete(ctx, viewer(ctx), in.ID)
	})
	a.listMemberRoutes(tags)
}

func (a *api) listMemberRoutes(tags []string) {
	register(a, account.scoped("read:lists"), huma.Operation{
		OperationID: "list-list-members", Method: http.MethodGet, Path: "/v1/lists/{id}/members", Tags: tags,
		Summary: "List the accounts in one of your lists",
	}, func(ctx context.Context, in *struct {
		ListInput
		Paging
	}) (*pageReply[social.User], error) {
		return page(a.Lists.Members(ctx, viewer(ctx), in.ID, in.pageRequest()))
	})
	for _, action := range []struct {
		method, id, summary string
		do                  func(ctx context.Context, who social.Identity, id, ref string) error
	}{
		{http.MethodPut, "add-to-list", "Add an account to one of your lists", a.Lists.Add},
		{http.MethodDelete, "remove-from-list", "Remove an account from one of your lists", a.Lists.Remove},
	} {
		register(a, account.scoped("write:lists"), huma.Operation{
			OperationID: action.id, Method: action.method, Path: "/v1/lists/{id}/members/{user}", Tags: tags,
			Summary: action.summary, DefaultStatus: http.StatusNoContent,
			Description: "A list can have at most 1,000 members (409). The account is not notified.",
		}, func(ctx context.Context, in *ListMemberInput) (*struct{}, error) {
			return nil, action.do(ctx, viewer(ctx), in.ID, in.User)
		})
	}
	register(a, account.scoped("read:lists", prefersHome), replies[social.Page[social.Post]](a, huma.Operation{
		OperationID: "list-timeline", Method: http.MethodGet, Path: "/v1/timelines/lists/{id}", Tags: []string{"timelines"},
		Summary:     "List the posts of the accounts in one of your lists, newest first",
		Description: "Includes the posts that you can see, whether or not you follow the accounts, with replies as the list's replies_policy says. " + directions,
	}), func(ctx context.Context, in *struct {
		ListInput
		PostFilter
	}) (*rawReply, error) {
		return a.pageOfPosts(a.Timelines.List(ctx, viewer(ctx), in.ID, in.filter(), in.pageRequest()))
	})
}
