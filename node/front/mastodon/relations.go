package mastodon

import (
	"context"

	"grapevine/services/social"
)

func (f *Front) relationRoutes() {
	const account, request = "POST /api/v1/accounts/{id}/", "POST /api/v1/follow_requests/{id}/"
	f.handle(account+"follow", member, "write:follows", f.follow)
	f.handle(account+"unfollow", member, "write:follows", relate(f.Graph.Unfollow))
	f.handle(account+"remove_from_followers", member, "write:follows", relate(f.Graph.RemoveFollower))
	f.handle(account+"block", member, "write:blocks", relate(f.Graph.Block))
	f.handle(account+"unblock", member, "write:blocks", relate(f.Graph.Unblock))
	f.handle(account+"mute", member, "write:mutes", f.mute)
	f.handle(account+"unmute", member, "write:mutes", relate(f.Graph.Unmute))
	f.handle(request+"authorize", member, "write:follows", f.approve)
	f.handle(request+"reject", member, "write:follows", f.decline)

	f.handle("GET /api/v1/accounts/relationships", member, "read:follows", f.getRelationships)
	f.handle("GET /api/v1/accounts/familiar_followers", member, "read:follows", f.familiarFollowers)
	f.handle("GET /api/v1/accounts/{id}/followers", visitor, "read:accounts", accountsOf(f.Graph.FollowersFor))
	f.handle("GET /api/v1/accounts/{id}/following", visitor, "read:accounts", accountsOf(f.Graph.FollowingFor))
	f.handle("GET /api/v1/follow_requests", member, "read:follows", ownRelations(f.Graph.FollowRequests))
	f.handle("GET /api/v1/blocks", member, "read:blocks", ownRelations(f.Graph.Blocks))
	f.handle("GET /api/v1/mutes", member, "read:mutes", ownRelations(f.Graph.Mutes))
}

// relationship is Mastodon's Relationship.
type relationship struct {
	ID                  string `json:"id"`
	Following           bool   `json:"following"`
	ShowingReblogs      bool   `json:"showing_reblogs"`
	Notifying           bool   `json:"notifying"`
	FollowedBy          bool   `json:"followed_by"`
	Blocking            bool   `json:"blocking"`
	BlockedBy           bool   `json:"blocked_by"`
	Muting              bool   `json:"muting"`
	MutingNotifications bool   `json:"muting_notifications"`
	Requested           bool   `json:"requested"`
	RequestedBy         bool   `json:"requested_by"`
	DomainBlocking      bool   `json:"domain_blocking"`
	Endorsed            bool   `json:"endorsed"`
	Note                string `json:"note"`
}

func (c *call) relationships(ids []string) ([]relationship, error) {
	related, err := c.f.Graph.Relations(c.ctx, c.who, ids)
	if err != nil || len(related) == 0 {
		return nil, err
	}
	blocked, err := c.f.Graph.Blocked(c.ctx, c.who.User, ids) // in either direction
	all := make([]relationship, len(related))
	for i, r := range related {
		all[i] = relationship{
			ID: r.User.ID, Following: r.Following, ShowingReblogs: r.Following || r.FollowRequested, FollowedBy: r.FollowedBy,
			Blocking: r.Blocking, BlockedBy: blocked[r.User.ID] && !r.Blocking, Muting: r.Muting, MutingNotifications: r.Muting,
			Requested: r.FollowRequested, RequestedBy: r.FollowAsked,
		}
	}
	return all, err
}

func (f *Front) getRelationships(c *call) (any, error) {
	ids, err := c.ids()
	if err != nil {
		return nil, err
	}
	return c.relationships(ids)
}

// relationChange changes the relation between the caller, identified by ref, and another account.
type relationChange func(ctx context.Context, who social.Identity, ref, other string) error

func relate(change relationChange) handler {
	return func(c *call) (any, error) { return c.relate(change) }
}

// relate changes the relation to the account in the path, and returns the result.
func (c *call) relate(change relationChange) (relationship, error) {
	other, err := c.f.Users.Resolve(c.ctx, c.id())
	if err == nil {
		err = change(c.ctx, c.who, c.who.User, other)
	}
	if err != nil {
		return relationship{}, err
	}
	all, err := c.relationships([]string{other})
	if len(all) == 0 { // it was deleted meanwhile
		return relationship{ID: other}, err
	}
	return all[0], err
}

func (f *Front) follow(c *call) (any, error) {
	in := struct {
		Reblogs   bool     `param:"reblogs"`
		Notify    bool     `param:"notify"`
		Languages []string `param:"languages"`
	}{Reblogs: true}
	if err := c.bind(&in); err != nil {
		return nil, err
	}
	if !in.Reblogs || in.Notify || len(in.Languages) > 0 {
		return nil, unsupported("hiding an account's boosts or languages, or notifications of all its posts")
	}
	return c.relate(f.Graph.Follow)
}

func (f *Front) mute(c *call) (any, error) {
	var in struct {
		Duration int `param:"duration"`
	}
	if err := c.bind(&in); err != nil {
		return nil, err
	}
	if in.Duration != 0 {
		return nil, unsupported("mutes that expire; mute the account indefinitely")
	}
	return c.relate(f.Graph.Mute)
}

func (f *Front) approve(c *call) (any, error) {
	r, err := c.relate(f.Graph.Approve)
	r.FollowedBy, r.RequestedBy = true, false // the lists may show this only after fan-out
	return r, err
}

func (f *Front) decline(c *call) (any, error) {
	r, err := c.relate(f.Graph.Decline)
	r.RequestedBy = false // as in approve
	return r, err
}

// ownRelations lists a relation that only the token's account may see.
func ownRelations(list func(context.Context, social.Identity, string, social.PageRequest) (userPage, error)) handler {
	return func(c *call) (any, error) {
		return c.accountList(func(pageReq social.PageRequest) (userPage, error) { return list(c.ctx, c.who, c.who.User, pageReq) })
	}
}

// maxFamiliar is the maximum number of familiar followers per account. Apps show two or three.
const maxFamiliar = 10

func (f *Front) familiarFollowers(c *call) (any, error) {
	ids, err := c.ids()
	if err != nil {
		return nil, err
	}
	users, err := f.Users.GetMany(c.ctx, ids)
	if err != nil {
		return nil, err
	}
	all := make([]struct {
		ID       string     `json:"id"`
		Accounts []*account `json:"accounts"`
	}, len(users))
	for i, u := range users {
		page, err := f.Graph.Familiar(c.ctx, c.who, u.ID, social.PageRequest{Limit: maxFamiliar})
		if all[i].ID = u.ID; err == nil {
			all[i].Accounts, err = c.accounts(page.Items)
		}
		if err != nil {
			return nil, err
		}
	}
	return all, nil
}
