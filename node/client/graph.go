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

// Unfollow ends a follow.
func (c *Client) Unfollow(ctx context.Context, ref, other string) error {
	return c.call(ctx, "DELETE", userPath(ref)+"/following/"+url.PathEscape(other), nil, nil)
}

// Following lists the accounts that an account follows.
func (c *Client) Following(ctx context.Context, ref string, cut social.PageRequest) (social.Page[social.User], error) {
	return list[social.User](ctx, c, userPath(ref)+"/following", cut)
}

// Followers lists an account's followers.
func (c *Client) Followers(ctx context.Context, ref string, cut social.PageRequest) (social.Page[social.User], error) {
	return list[social.User](ctx, c, userPath(ref)+"/followers", cut)
}

// Friends lists an account's friends: accepted friend requests and mutual follows.
func (c *Client) Friends(ctx context.Context, ref string, cut social.PageRequest) (social.Page[social.User], error) {
	return list[social.User](ctx, c, userPath(ref)+"/friends", cut)
}

// Mutuals lists the common followers of two accounts.
func (c *Client) Mutuals(ctx context.Context, ref, other string, cut social.PageRequest) (social.Page[social.User], error) {
	return list[social.User](ctx, c, toward(ref, "mutuals", other), cut)
}

// Suggestions lists accounts that an account might want to follow.
func (c *Client) Suggestions(ctx context.Context, ref string, cut social.PageRequest) (social.Page[social.Suggestion], error) {
	return list[social.Suggestion](ctx, c, userPath(ref)+"/suggestions", cut)
}

// Path returns a shortest chain of follows from one account to another.
func (c *Client) Path(ctx context.Context, ref, other string) (out Path, err error) {
	return out, c.call(ctx, "GET", toward(ref, "path", other), nil, &out)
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
	return out, c.call(ctx, "GET", toward(ref, "relations", other), nil, &out)
}

// Befriend sends a friend request to another account, or accepts its request.
func (c *Client) Befriend(ctx context.Context, ref, friend string) (out Befriended, err error) {
	return out, c.call(ctx, "POST", userPath(ref)+"/friends", NewFriend{Friend: friend}, &out)
}

// Unfriend ends a friendship, or withdraws or declines a request.
func (c *Client) Unfriend(ctx context.Context, ref, other string) error {
	return c.call(ctx, "DELETE", toward(ref, "friends", other), nil, nil)
}

// FriendRequests lists the open friend requests of the client's own account.
func (c *Client) FriendRequests(ctx context.Context, ref string, d social.RequestDirection, cut social.PageRequest) (out social.Page[social.User], err error) {
	q := cutValues(cut)
	q.Set("direction", string(d))
	return out, c.call(ctx, "GET", userPath(ref)+"/friend-requests?"+q.Encode(), nil, &out)
}

// BlockUser makes the client's own account block another.
func (c *Client) BlockUser(ctx context.Context, ref, other string) error {
	return c.call(ctx, "PUT", toward(ref, "blocks", other), nil, nil)
}

// UnblockUser ends a block.
func (c *Client) UnblockUser(ctx context.Context, ref, other string) error {
	return c.call(ctx, "DELETE", toward(ref, "blocks", other), nil, nil)
}

// Blocks lists the accounts that the client's own account blocks.
func (c *Client) Blocks(ctx context.Context, ref string, cut social.PageRequest) (social.Page[social.User], error) {
	return list[social.User](ctx, c, userPath(ref)+"/blocks", cut)
}

// MuteUser makes the client's own account mute another.
func (c *Client) MuteUser(ctx context.Context, ref, other string) error {
	return c.call(ctx, "PUT", toward(ref, "mutes", other), nil, nil)
}

// UnmuteUser ends a mute.
func (c *Client) UnmuteUser(ctx context.Context, ref, other string) error {
	return c.call(ctx, "DELETE", toward(ref, "mutes", other), nil, nil)
}

// Mutes lists the accounts that the client's own account mutes.
func (c *Client) Mutes(ctx context.Context, ref string, cut social.PageRequest) (social.Page[social.User], error) {
	return list[social.User](ctx, c, userPath(ref)+"/mutes", cut)
}

// relationPath returns the path of a relation between two accounts.
func toward(ref, how, other string) string {
	return userPath(ref) + "/" + how + "/" + url.PathEscape(other)
}

// FollowRequests lists the accounts that have requested to follow the client's account.
func (c *Client) FollowRequests(ctx context.Context, cut social.PageRequest) (social.Page[social.User], error) {
	return list[social.User](ctx, c, userPath(Me)+"/follow-requests", cut)
}

// ApproveFollower approves a follow request.
func (c *Client) ApproveFollower(ctx context.Context, other string) error {
	return c.call(ctx, "PUT", toward(Me, "follow-requests", other), nil, nil)
}

// DeclineFollower declines a follow request.
func (c *Client) DeclineFollower(ctx context.Context, other string) error {
	return c.call(ctx, "DELETE", toward(Me, "follow-requests", other), nil, nil)
}

// RemoveFollower removes a follower of the client's account.
func (c *Client) RemoveFollower(ctx context.Context, other string) error {
	return c.call(ctx, "DELETE", toward(Me, "followers", other), nil, nil)
}

// MutedWords returns the words that the client's account mutes.
func (c *Client) MutedWords(ctx context.Context) (out MutedWords, err error) {
	return out, c.call(ctx, "GET", userPath(Me)+"/muted-words", nil, &out)
}

// MuteWords replaces the muted words.
func (c *Client) MuteWords(ctx context.Context, words ...string) error {
	return c.call(ctx, "PUT", userPath(Me)+"/muted-words", MutedWords{Words: append([]string{}, words...)}, nil)
}
