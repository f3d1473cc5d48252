package client

import (
	"context"
	"net/url"

	"grapevine/services/social"
)

// Follow makes the client's own account follow another.
func (c *Client) Follow(ctx context.Context, ref, other string) error {
	return c.call(ctx, "PUT", userPath(ref)+"/following/"+url.PathEscape(other), nil, nil)
}

// FollowWith makes the client's account follow another, and changes the options that patch names.
func (c *Client) FollowWith(ctx context.Context, other string, patch FollowPatch) error {
	return c.call(ctx, "PATCH", relationPath(Me, "following", other)+"/options", patch, nil)
}

// Unfollow ends a follow.
func (c *Client) Unfollow(ctx context.Context, ref, other string) error {
	return c.call(ctx, "DELETE", userPath(ref)+"/following/"+url.PathEscape(other), nil, nil)
}

// Following lists the accounts that an account follows.
func (c *Client) Following(ctx context.Context, ref string, page social.PageRequest) (social.Page[social.User], error) {
	return list[social.User](ctx, c, userPath(ref)+"/following", page)
}

// Followers lists an account's followers.
func (c *Client) Followers(ctx context.Context, ref string, page social.PageRequest) (social.Page[social.User], error) {
	return list[social.User](ctx, c, userPath(ref)+"/followers", page)
}

// Friends lists an account's friends: accepted friend requests and mutual follows.
func (c *Client) Friends(ctx context.Context, ref string, page social.PageRequest) (social.Page[social.User], error) {
	return list[social.User](ctx, c, userPath(ref)+"/friends", page)
}

// Mutuals lists the common followers of two accounts.
func (c *Client) Mutuals(ctx context.Context, ref, other string, page social.PageRequest) (social.Page[social.User], error) {
	return list[social.User](ctx, c, relationPath(ref, "mutuals", other), page)
}

// Suggestions lists accounts that an account might want to follow.
func (c *Client) Suggestions(ctx context.Context, ref string, page social.PageRequest) (social.Page[social.Suggestion], error) {
	return list[social.Suggestion](ctx, c, userPath(ref)+"/suggestions", page)
}

// DismissSuggestion stops suggesting an account to the client's account.
func (c *Client) DismissSuggestion(ctx context.Context, other string) error {
	return c.call(ctx, "DELETE", relationPath(Me, "suggestions", other), nil, nil)
}

// FeaturedAccounts lists the accounts that an account features on its profile.
func (c *Client) FeaturedAccounts(ctx context.Context, ref string, page social.PageRequest) (social.Page[social.User], error) {
	return list[social.User](ctx, c, userPath(ref)+"/featured-accounts", page)
}

// FeatureAccount shows an account on the profile of the client's account, which must follow it.
func (c *Client) FeatureAccount(ctx context.Context, other string) error {
	return c.call(ctx, "PUT", relationPath(Me, "featured-accounts", other), nil, nil)
}

// UnfeatureAccount undoes FeatureAccount.
func (c *Client) UnfeatureAccount(ctx context.Context, other string) error {
	return c.call(ctx, "DELETE", relationPath(Me, "featured-accounts", other), nil, nil)
}

// SetAccountNote replaces the private note about an account, which Relation returns. An empty text removes it.
func (c *Client) SetAccountNote(ctx context.Context, other, text string) error {
	return c.call(ctx, "PUT", relationPath(Me, "notes", other), social.AccountNote{Text: text}, nil)
}

// Path returns a shortest chain of follows from one account to another.
func (c *Client) Path(ctx context.Context, ref, other string) (out Path, err error) {
	return out, c.call(ctx, "GET", relationPath(ref, "path", other), nil, &out)
}

// Relations returns the relations between the client's own account and those with these ids, at
// most 100. Accounts that do not exist are omitted.
func (c *Client) Relations(ctx context.Context, ids ...string) ([]social.Related, error) {
	var p social.Page[social.Related]
	err := c.call(ctx, "GET", "/v1/users/relations?"+url.Values{"ids": ids}.Encode(), nil, &p)
	return p.Items, err
}

// Relation returns the relations between the client's own account and another.
func (c *Client) Relation(ctx context.Context, ref, other string) (out social.Relation, err error) {
	return out, c.call(ctx, "GET", relationPath(ref, "relations", other), nil, &out)
}

// Befriend sends a friend request to another account, or accepts its request.
func (c *Client) Befriend(ctx context.Context, ref, friend string) (out Befriended, err error) {
	return out, c.call(ctx, "POST", userPath(ref)+"/friends", NewFriend{Friend: friend}, &out)
}

// Unfriend ends a friendship, or withdraws or declines a request.
func (c *Client) Unfriend(ctx context.Context, ref, other string) error {
	return c.call(ctx, "DELETE", relationPath(ref, "friends", other), nil, nil)
}

// FriendRequests lists the open friend requests of the client's own account.
func (c *Client) FriendRequests(ctx context.Context, ref string, d social.RequestDirection, page social.PageRequest) (out social.Page[social.User], err error) {
	q := pageValues(page)
	q.Set("direction", string(d))
	return out, c.call(ctx, "GET", userPath(ref)+"/friend-requests?"+q.Encode(), nil, &out)
}

// BlockUser makes the client's own account block another.
func (c *Client) BlockUser(ctx context.Context, ref, other string) error {
	return c.call(ctx, "PUT", relationPath(ref, "blocks", other), nil, nil)
}

// UnblockUser ends a block.
func (c *Client) UnblockUser(ctx context.Context, ref, other string) error {
	return c.call(ctx, "DELETE", relationPath(ref, "blocks", other), nil, nil)
}

// Blocks lists the accounts that the client's own account blocks.
func (c *Client) Blocks(ctx context.Context, ref string, page social.PageRequest) (social.Page[social.User], error) {
	return list[social.User](ctx, c, userPath(ref)+"/blocks", page)
}

// MuteUser makes the client's own account mute another.
func (c *Client) MuteUser(ctx context.Context, ref, other string) error {
	return c.call(ctx, "PUT", relationPath(ref, "mutes", other), nil, nil)
}

// MuteUserWith makes the client's account mute another, and replaces the options of the mute.
func (c *Client) MuteUserWith(ctx context.Context, other string, o MuteOptions) error {
	return c.call(ctx, "PUT", relationPath(Me, "mutes", other)+"/options", o, nil)
}

// UnmuteUser ends a mute.
func (c *Client) UnmuteUser(ctx context.Context, ref, other string) error {
	return c.call(ctx, "DELETE", relationPath(ref, "mutes", other), nil, nil)
}

// Mutes lists the accounts that the client's own account mutes.
func (c *Client) Mutes(ctx context.Context, ref string, page social.PageRequest) (social.Page[social.User], error) {
	return list[social.User](ctx, c, userPath(ref)+"/mutes", page)
}

// relationPath returns the path of a relation between two accounts.
func relationPath(ref, how, other string) string {
	return userPath(ref) + "/" + how + "/" + url.PathEscape(other)
}

// FollowRequests lists the accounts that have requested to follow the client's account.
func (c *Client) FollowRequests(ctx context.Context, page social.PageRequest) (social.Page[social.User], error) {
	return list[social.User](ctx, c, userPath(Me)+"/follow-requests", page)
}

// ApproveFollower approves a follow request.
func (c *Client) ApproveFollower(ctx context.Context, other string) error {
	return c.call(ctx, "PUT", relationPath(Me, "follow-requests", other), nil, nil)
}

// DeclineFollower declines a follow request.
func (c *Client) DeclineFollower(ctx context.Context, other string) error {
	return c.call(ctx, "DELETE", relationPath(Me, "follow-requests", other), nil, nil)
}

// RemoveFollower removes a follower of the client's account.
func (c *Client) RemoveFollower(ctx context.Context, other string) error {
	return c.call(ctx, "DELETE", relationPath(Me, "followers", other), nil, nil)
}

// MutedWords returns the words that the client's account mutes.
func (c *Client) MutedWords(ctx context.Context) (out MutedWords, err error) {
	return out, c.call(ctx, "GET", userPath(Me)+"/muted-words", nil, &out)
}

// MuteWords replaces the muted words.
func (c *Client) MuteWords(ctx context.Context, words ...string) error {
	return c.call(ctx, "PUT", userPath(Me)+"/muted-words", MutedWords{Words: append([]string{}, words...)}, nil)
}
