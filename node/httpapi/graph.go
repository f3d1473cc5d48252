package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/node/apitypes"
	"grapevine/services/social"
)

// PairInput is the path parameters of two accounts.
type PairInput struct {
	UserInput
	Other string `path:"other" maxLength:"321" doc:"A user ID, an @name, an @name@host, or me."`
}

// RelationInput is the input of lists that belong to an account.
type RelationInput struct {
	UserInput
	Paging
}

func (a *api) followRoutes() {
	tags := []string{"follows"}
	a.relationAction("write:follows", http.MethodPut, "follow", "following", tags,
		"Follow an account, or send a follow request if it is locked", a.Graph.Follow)
	relationSetting(a, "write:follows", http.MethodPatch, "set-follow-options", "following/{other}/options", tags,
		"Follow an account with options, or change them",
		"Options that the body omits are unchanged. They apply to a follow request once it is approved, and end with the follow.", a.Graph.FollowWith)
	a.relationAction("write:follows", http.MethodDelete, "unfollow", "following", tags,
		"Unfollow an account, or withdraw your request", a.Graph.Unfollow)
	a.privateRelation("read:follows", "follow-requests", tags, "List your pending follow requests", a.Graph.FollowRequests)
	a.relationAction("write:follows", http.MethodPut, "approve-follower", "follow-requests", tags,
		"Approve a follow request", a.Graph.Approve)
	a.relationAction("write:follows", http.MethodDelete, "decline-follower", "follow-requests", tags,
		"Decline a follow request", a.Graph.Decline)
	a.relationAction("write:follows", http.MethodDelete, "remove-follower", "followers", tags,
		"Remove a follower without notifying them", a.Graph.RemoveFollower)
	a.relation("following", tags, "List the accounts that an account follows", a.Graph.Following)
	a.relation("followers", tags, "List an account's followers", a.Graph.Followers)
	a.relation("featured-accounts", tags, "List the accounts that an account features on its profile", a.Graph.Featured)
	a.relationAction("write:accounts", http.MethodPut, "feature-account", "featured-accounts", tags,
		"Feature an account that you follow on your profile", a.Graph.Feature)
	a.relationAction("write:accounts", http.MethodDelete, "unfeature-account", "featured-accounts", tags,
		"Stop featuring an account", a.Graph.Unfeature)
	a.relationAction("write:accounts", http.MethodDelete, "dismiss-suggestion", "suggestions", tags,
		"Remove an account from your suggestions permanently", a.Graph.DismissSuggestion)
	relationSetting(a, "write:accounts", http.MethodPut, "set-account-note", "notes/{other}", tags,
		"Set your private note about an account",
		"Only you see it, in your relationship with the account.",
		func(ctx context.Context, who social.Identity, ref, other string, note social.AccountNote) error {
			return a.Graph.SetNote(ctx, who, ref, other, note.Text)
		})
	register(a, visitor.scoped("read:accounts"), huma.Operation{
		OperationID: "list-mutuals", Method: http.MethodGet, Path: "/v1/users/{user}/mutuals/{other}", Tags: tags,
		Summary: "List the followers that two accounts have in common",
	}, func(ctx context.Context, in *struct {
		PairInput
		Paging
	}) (*pageReply[social.User], error) {
		return page(a.Graph.Mutuals(ctx, viewer(ctx), in.User, in.Other, in.pageRequest()))
	})
	register(a, visitor.scoped("read:accounts"), huma.Operation{
		OperationID: "list-suggestions", Method: http.MethodGet, Path: "/v1/users/{user}/suggestions", Tags: tags,
		Summary: "List follow suggestions for an account, with reasons",
		Description: "Suggests accounts followed by the accounts that this one follows, most common first, unless they have moved, are undiscoverable or are limited by moderators. " +
			"Your own suggestions continue with members who have posted publicly of late, most followed first, whose `count` is 0. " +
			"They exclude accounts that you block, mute, have asked to follow or have dismissed, that block you, or that moderators have yet to review.",
	}, func(ctx context.Context, in *RelationInput) (*pageReply[social.Suggestion], error) {
		return page(a.Graph.Suggestions(ctx, viewer(ctx), in.User, in.pageRequest()))
	})
	register(a, visitor.scoped("read:accounts"), huma.Operation{
		OperationID: "get-path", Method: http.MethodGet, Path: "/v1/users/{user}/path/{other}", Tags: tags,
		Summary:     "Find a shortest chain of follows between two accounts",
		Description: "The chain has at most 6 follows. Returns 404 if none is found within the search limits, which `detail` states.",
	}, a.path)
}

type pathReply struct{ Body apitypes.Path }

func (a *api) path(ctx context.Context, in *PairInput) (*pathReply, error) {
	users, err := a.Graph.Path(ctx, viewer(ctx), in.User, in.Other)
	if users == nil {
		users = []social.User{}
	}
	return &pathReply{apitypes.Path{Path: users}}, err
}

// relationAction registers an operation of one account on another.
func (a *api) relationAction(scope social.Scope, method, id, how string, tags []string, summary string,
	do func(ctx context.Context, who social.Identity, ref, other string) error) {
	register(a, account.scoped(scope), huma.Operation{
		OperationID: id, Method: method, Path: "/v1/users/{user}/" + how + "/{other}", Tags: tags,
		Summary: summary, DefaultStatus: http.StatusNoContent,
	}, func(ctx context.Context, in *PairInput) (*struct{}, error) {
		return nil, do(ctx, viewer(ctx), in.User, in.Other)
	})
}

// relationSetting is like relationAction, for an operation with a body.
func relationSetting[B any](a *api, scope social.Scope, method, id, path string, tags []string, summary,
	description string, do func(ctx context.Context, who social.Identity, ref, other string, body B) error) {
	register(a, account.scoped(scope), huma.Operation{
		OperationID: id, Method: method, Path: "/v1/users/{user}/" + path, Tags: tags,
		Summary: summary, Description: description, DefaultStatus: http.StatusNoContent,
	}, func(ctx context.Context, in *struct {
		PairInput
		Body B
	}) (*struct{}, error) {
		return nil, do(ctx, viewer(ctx), in.User, in.Other, in.Body)
	})
}

// relation registers a public list of the accounts that are related to one.
func (a *api) relation(name string, tags []string, summary string, list func(context.Context, social.Identity, string, social.PageRequest) (social.Page[social.User], error)) {
	register(a, visitor.scoped("read:accounts"), huma.Operation{
		OperationID: "list-" + name, Method: http.MethodGet, Path: "/v1/users/{user}/" + name,
		Summary: summary, Tags: tags, Description: "If the account has `private_follows`, its followers, follows and friends are empty for everybody else.",
	}, func(ctx context.Context, in *RelationInput) (*pageReply[social.User], error) {
		return page(list(ctx, viewer(ctx), in.User, in.pageRequest()))
	})
}

// privateRelation is like relation, for a list that only the account itself may see.
func (a *api) privateRelation(scope social.Scope, name string, tags []string, summary string,
	list func(context.Context, social.Identity, string, social.PageRequest) (social.Page[social.User], error)) {
	register(a, account.scoped(scope), huma.Operation{
		OperationID: "list-" + name, Method: http.MethodGet, Path: "/v1/users/{user}/" + name,
		Summary: summary, Tags: tags, Errors: []int{http.StatusForbidden},
	}, func(ctx context.Context, in *RelationInput) (*pageReply[social.User], error) {
		return page(list(ctx, viewer(ctx), in.User, in.pageRequest()))
	})
}

func (a *api) friendRoutes() {
	tags := []string{"friends"}
	a.relation("friends", tags, "List an account's friends: accepted friend requests and mutual follows", a.Graph.Friends)
	register(a, account.scoped("write:follows"), huma.Operation{
		OperationID: "befriend", Method: http.MethodPost, Path: "/v1/users/{user}/friends", Tags: tags,
		Summary: "Send a friend request, or accept one", DefaultStatus: http.StatusCreated,
		Description: "Repeating the request changes nothing.",
	}, a.befriend)
	a.relationAction("write:follows", http.MethodDelete, "unfriend", "friends", tags,
		"Withdraw or decline a friend request, or remove a friend", a.Graph.Unfriend)
	register(a, account.scoped("read:follows"), huma.Operation{
		OperationID: "list-friend-requests", Method: http.MethodGet, Path: "/v1/users/{user}/friend-requests", Tags: tags,
		Summary: "List your pending friend requests", Errors: []int{http.StatusForbidden},
	}, func(ctx context.Context, in *struct {
		RelationInput
		Direction social.RequestDirection `query:"direction" enum:"in,out" default:"in" doc:"in: requests waiting for your answer. out: your requests waiting for an answer."`
	}) (*pageReply[social.User], error) {
		return page(a.Graph.Requests(ctx, viewer(ctx), in.User, in.Direction, in.pageRequest()))
	})
	register(a, account.scoped("read:follows"), huma.Operation{
		OperationID: "get-relation", Method: http.MethodGet, Path: "/v1/users/{user}/relations/{other}", Tags: tags,
		Summary: "Get your relationship with another account", Errors: []int{http.StatusForbidden},
	}, func(ctx context.Context, in *PairInput) (*relationReply, error) {
		r, err := a.Graph.Relation(ctx, viewer(ctx), in.User, in.Other)
		return &relationReply{r}, err
	})
	register(a, account.scoped("read:follows"), huma.Operation{
		OperationID: "list-relations", Method: http.MethodGet, Path: "/v1/users/relations", Tags: tags,
		Summary: "Get your relationships with several accounts",
	}, func(ctx context.Context, _ *AccountIDs) (*pageReply[social.Related], error) {
		ids, _, err := accountIDs(ctx)
		if err != nil || len(ids) == 0 {
			return page(social.Page[social.Related]{}, err)
		}
		related, err := a.Graph.Relations(ctx, viewer(ctx), ids)
		return page(social.Page[social.Related]{Items: related}, err)
	})
}

type (
	relationReply   struct{ Body social.Relation }
	befriendedReply struct{ Body apitypes.Befriended }
)

func (a *api) befriend(ctx context.Context, in *struct {
	UserInput
	Body apitypes.NewFriend
}) (*befriendedReply, error) {
	state, err := a.Graph.Befriend(ctx, viewer(ctx), in.User, in.Body.Friend)
	return &befriendedReply{apitypes.Befriended{State: state}}, err
}

func (a *api) blockRoutes() {
	tags := []string{"blocks"}
	a.relationAction("write:blocks", http.MethodPut, "block", "blocks", tags,
		"Block an account: remove follows and friendship, and hide each other's posts", a.Graph.Block)
	a.relationAction("write:blocks", http.MethodDelete, "unblock", "blocks", tags,
		"Unblock an account; follows and friendship are not restored", a.Graph.Unblock)
	a.relationAction("write:mutes", http.MethodPut, "mute", "mutes", tags,
		"Mute an account: hide it from your timelines, notifications, searches, streams and threads", a.Graph.Mute)
	relationSetting(a, "write:mutes", http.MethodPut, "set-mute-options", "mutes/{other}/options", tags,
		"Mute an account for a while, or except for its notifications",
		"Muting again, with or without options, replaces them.", a.Graph.MuteWith)
	a.relationAction("write:mutes", http.MethodDelete, "unmute", "mutes", tags, "Unmute an account", a.Graph.Unmute)
	a.privateRelation("read:blocks", "blocks", tags, "List the accounts that you block", a.Graph.Blocks)
	a.privateRelation("read:mutes", "mutes", tags, "List the accounts that you mute", a.Graph.Mutes)
	register(a, account.scoped("read:filters"), huma.Operation{
		OperationID: "get-muted-words", Method: http.MethodGet, Path: "/v1/users/{user}/muted-words", Tags: tags,
		Summary: "Get your muted words", Errors: []int{http.StatusForbidden},
	}, func(ctx context.Context, in *UserInput) (*bodyReply[apitypes.MutedWords], error) {
		words, err := a.Users.MutedWords(ctx, viewer(ctx), in.User)
		return with(apitypes.MutedWords{Words: words}, err)
	})
	register(a, account.scoped("write:filters"), huma.Operation{
		OperationID: "mute-words", Method: http.MethodPut, Path: "/v1/users/{user}/muted-words", Tags: tags, DefaultStatus: http.StatusNoContent,
		Summary: "Set your muted words: hide posts that contain or quote them from your timelines, searches, notifications, streams and threads",
	}, func(ctx context.Context, in *struct {
		UserInput
		Body apitypes.MutedWords
	}) (*struct{}, error) {
		return nil, a.Users.MuteWords(ctx, viewer(ctx), in.User, in.Body.Words)
	})
}
