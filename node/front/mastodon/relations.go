package mastodon

import (
	"context"
	"errors"
	"slices"
	"time"

	"grapevine/services/social"
)

func (f *Front) relationRoutes() {
	const account, request = "POST /api/v1/accounts/{id}/", "POST /api/v1/follow_requests/{id}/"
	f.handle(account+"follow", member, "write:follows", f.follow).idempotent()
	f.handle(account+"unfollow", member, "write:follows", relate(f.Graph.Unfollow)).idempotent()
	f.handle(account+"remove_from_followers", member, "write:follows", relate(f.Graph.RemoveFollower)).idempotent()
	f.handle(account+"block", member, "write:blocks", relate(f.Graph.Block)).idempotent()
	f.handle(account+"unblock", member, "write:blocks", relate(f.Graph.Unblock)).idempotent()
	f.handle(account+"mute", member, "write:mutes", f.mute).idempotent()
	f.handle(account+"unmute", member, "write:mutes", relate(f.Graph.Unmute)).idempotent()
	f.handle(account+"note", member, "write:accounts", f.setNote).idempotent()
	for _, verb := range []string{"endorse", "pin"} {
		f.handle(account+verb, member, "write:accounts", relate(f.Graph.Feature)).idempotent()
		f.handle(account+"un"+verb, member, "write:accounts", relate(f.Graph.Unfeature)).idempotent()
	}
	f.handle("DELETE /api/v1/suggestions/{id}", member, "write:accounts", f.dismissSuggestion)
	f.handle(request+"authorize", member, "write:follows", f.approve)
	f.handle(request+"reject", member, "write:follows", f.decline)

	f.handle("GET /api/v1/accounts/relationships", member, "read:follows", f.getRelationships)
	f.handle("GET /api/v1/accounts/familiar_followers", member, "read:follows", f.familiarFollowers)
	f.handle("GET /api/v1/accounts/{id}/followers", visitor, "read:accounts", accountsOf(f.Graph.FollowersFor))
	f.handle("GET /api/v1/accounts/{id}/following", visitor, "read:accounts", accountsOf(f.Graph.FollowingFor))
	f.handle("GET /api/v1/follow_requests", member, "read:follows", ownRelations(f.Graph.FollowRequests))
	f.handle("GET /api/v1/blocks", member, "read:blocks", ownRelations(f.Graph.Blocks))
	f.handle("GET /api/v1/mutes", member, "read:mutes", f.mutes)
	f.handle("GET /api/v1/endorsements", member, "read:accounts", ownRelations(f.Graph.FeaturedFor))
	f.handle("GET /api/v1/accounts/{id}/endorsements", visitor, "read:accounts", accountsOf(f.Graph.FeaturedFor))
}

// relationship is Mastodon's Relationship.
type relationship struct {
	ID                  string     `json:"id"`
	Following           bool       `json:"following"`
	ShowingReblogs      bool       `json:"showing_reblogs"`
	Notifying           bool       `json:"notifying"`
	Languages           *[]string  `json:"languages"`
	FollowedBy          bool       `json:"followed_by"`
	Blocking            bool       `json:"blocking"`
	BlockedBy           bool       `json:"blocked_by"`
	Muting              bool       `json:"muting"`
	MutingNotifications bool       `json:"muting_notifications"`
	MutingExpiresAt     *time.Time `json:"muting_expires_at"`
	Requested           bool       `json:"requested"`
	RequestedBy         bool       `json:"requested_by"`
	DomainBlocking      bool       `json:"domain_blocking"`
	Endorsed            bool       `json:"endorsed"`
	Note                string     `json:"note"`
}

// relationships returns the caller's relationship to each id.
func (c *call) relationships(ids []string) ([]relationship, error) {
	relations, err := c.f.Graph.RelationsTo(c.ctx, c.who, ids)
	if err != nil {
		return nil, err
	}
	blockers, err := c.f.Graph.Blockers(c.ctx, c.who, ids)
	all := make([]relationship, len(ids))
	for i, r := range relations {
		all[i] = relationship{
			ID: ids[i], Following: r.Following, FollowedBy: r.FollowedBy, Requested: r.FollowRequested, RequestedBy: r.FollowAsked,
			ShowingReblogs: (r.Following || r.FollowRequested) && !r.HideReposts, Notifying: r.Notify, Languages: r.Languages, Endorsed: r.Featured,
			Blocking: r.Blocking, DomainBlocking: r.DomainBlocking, BlockedBy: slices.Contains(blockers, ids[i]),
			Muting: r.Muting, MutingNotifications: r.Muting && !r.Mute.KeepNotifications, MutingExpiresAt: r.Mute.ExpiresAt, Note: r.Note,
		}
	}
	return all, err
}

func (f *Front) getRelationships(c *call) (any, error) {
	var in struct {
		WithSuspended bool `param:"with_suspended"`
	}
	if err := c.bind(&in); err != nil {
		return nil, err
	}
	ids, err := c.ids()
	if err != nil {
		return nil, err
	}
	if !in.WithSuspended {
		users, err := f.Users.GetMany(c.ctx, ids)
		if err != nil {
			return nil, err
		}
		ids = ids[:0]
		for _, u := range users {
			ids = append(ids, u.ID)
		}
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
	if invalid, ok := errors.AsType[*social.Error](err); ok && relationParams[invalid.Field] != "" {
		err = social.InvalidField(relationParams[invalid.Field], "%s", invalid.Detail)
	}
	if err != nil {
		return relationship{}, err
	}
	all, err := c.relationships([]string{other})
	if err != nil {
		return relationship{}, err
	}
	return all[0], nil
}

// relationParams maps the fields in the errors of services/accounts/graph to Mastodon's parameters.
var relationParams = map[string]string{"other": "id", "text": "comment", "expires_at": "duration"}

func (f *Front) follow(c *call) (any, error) {
	var in struct {
		Reblogs   *bool     `param:"reblogs"`
		Notify    *bool     `param:"notify"`
		Languages *[]string `param:"languages"`
	}
	if err := c.bind(&in); err != nil {
		return nil, err
	}
	patch := social.FollowPatch{Notify: in.Notify, Languages: in.Languages}
	if in.Reblogs != nil {
		patch.HideReposts = new(!*in.Reblogs)
	}
	return c.relate(func(ctx context.Context, who social.Identity, ref, other string) error {
		return f.Graph.FollowWith(ctx, who, ref, other, patch)
	})
}

func (f *Front) mute(c *call) (any, error) {
	in := struct {
		Duration      int  `param:"duration"`
		Notifications bool `param:"notifications"`
	}{Notifications: true}
	if err := c.bind(&in); err != nil {
		return nil, err
	}
	if in.Duration < 0 {
		return nil, social.InvalidField("duration", "must be a number of seconds, or 0 for a mute that does not expire")
	}
	return c.relate(func(ctx context.Context, who social.Identity, ref, other string) error {
		options := social.MuteOptions{KeepNotifications: !in.Notifications}
		if in.Duration > 0 {
			options.ExpiresAt = new(f.Now().Add(time.Duration(in.Duration) * time.Second))
		}
		return f.Graph.MuteWith(ctx, who, ref, other, options)
	})
}

// mutedAccount is Mastodon's MutedAccount.
type mutedAccount struct {
	*account
	MuteExpiresAt *time.Time `json:"mute_expires_at"`
}

func (f *Front) mutes(c *call) (any, error) {
	accounts, err := c.accountList(func(pageReq social.PageRequest) (userPage, error) {
		return f.Graph.Mutes(c.ctx, c.who, c.who.User, pageReq)
	})
	if err != nil {
		return nil, err
	}
	ids := make([]string, len(accounts))
	for i, a := range accounts {
		ids[i] = a.ID
	}
	relations, err := f.Graph.RelationsTo(c.ctx, c.who, ids)
	all := make([]mutedAccount, len(relations))
	for i, r := range relations {
		all[i] = mutedAccount{accounts[i], r.Mute.ExpiresAt}
	}
	return all, err
}

func (f *Front) setNote(c *call) (any, error) {
	var in struct {
		Comment string `param:"comment"`
	}
	if err := c.bind(&in); err != nil {
		return nil, err
	}
	return c.relate(func(ctx context.Context, who social.Identity, ref, other string) error {
		return f.Graph.SetNote(ctx, who, ref, other, in.Comment)
	})
}

// dismissSuggestion succeeds for an id that cannot be suggested, as in Mastodon.
func (f *Front) dismissSuggestion(c *call) (any, error) {
	err := f.Graph.DismissSuggestion(c.ctx, c.who, c.who.User, c.id())
	if social.KindOf(err) == social.NotFound || c.id() == c.who.User {
		return nil, nil
	}
	return nil, err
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
