package federation

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// An account moves to another that lists it among its aliases. Each server then moves its own members who follow
// the old account. Either account may be a member's.

// SetAliases replaces the aliases of the authenticated user, whom ref must name. Each is an address or a URL.
func (s *Service) SetAliases(ctx context.Context, who social.Identity, ref string, aliases []string) (social.User, error) {
	c, u, err := s.openFor(ctx, who, ref)
	if err != nil {
		return u, err
	}
	if len(aliases) > social.MaxAliases {
		return u, social.InvalidField("aliases", "must be at most %d", social.MaxAliases)
	}
	var uris []string
	for _, alias := range aliases {
		if u.Aliases == nil || !slices.Contains(*u.Aliases, alias) { // its server may be gone by now
			other, err := c.otherAccount(ctx, u, "aliases", alias)
			if err != nil {
				return u, err
			}
			alias = c.userURI(other)
		}
		if !slices.Contains(uris, alias) {
			uris = append(uris, alias)
		}
	}
	return s.changeMember(ctx, u.ID, schema.Aliases(&uris))
}

// Move marks the account of the authenticated user, whom ref must name, as moved, and has its followers follow the
// new one. That must have it as an alias. Repeating a move sends it again.
func (s *Service) Move(ctx context.Context, who social.Identity, ref string, m social.Move) (social.User, error) {
	c, u, err := s.openFor(ctx, who, ref)
	if err == nil {
		err = c.users.Reauthenticate(ctx, who, ref, m.Password)
	}
	if err != nil {
		return u, err
	}
	target, err := c.otherAccount(ctx, u, "to", m.To)
	if err == nil {
		err = c.accounts.lookUp(ctx, lookupTimeout, func(ctx context.Context) (err error) {
			target, err = c.accounts.checkMove(ctx, u, c.userURI(target))
			return err
		})
	}
	if err != nil {
		return u, err
	}
	return s.changeMember(ctx, u.ID, schema.Text(schema.FieldMovedTo, target.ID),
		job{Actor: u.ID, Kind: schema.SendMove, Subject: target.ID}.Put(), job{Actor: u.ID, Kind: schema.MoveFollowers, Subject: target.ID}.Put())
}

// CancelMove lets the account of the authenticated user, whom ref must name, take followers again. Those that
// have moved do not come back.
func (s *Service) CancelMove(ctx context.Context, who social.Identity, ref string) (social.User, error) {
	u, err := s.cfg.Users.Own(ctx, who, ref)
	if err != nil {
		return u, err
	}
	return s.changeMember(ctx, u.ID, schema.Text(schema.FieldMovedTo, ""))
}

// openFor returns the resolver for a request of a member about the own account, which asks other servers.
func (s *Service) openFor(ctx context.Context, who social.Identity, ref string) (resolver, social.User, error) {
	u, err := s.cfg.Users.Own(ctx, who, ref)
	if err != nil {
		return resolver{}, u, err
	}
	c, err := s.open(ctx)
	if err == nil {
		err = s.resolver.limit.Take(s.cfg.Now(), u.ID)
	}
	return s.resolver.within(c), u, err
}

func (s *Service) changeMember(
	ctx context.Context, id string, field store.FieldValue, further ...store.Mutation,
) (social.User, error) {
	change := store.Write{Mutations: append(further, schema.Set(schema.User(id), field))}
	if err := consistency.WriteEverywhere(ctx, s.cfg.Rows, change); err != nil {
		return social.User{}, fmt.Errorf("change user %s: %w", id, err)
	}
	return s.cfg.Users.Get(ctx, id)
}

// otherAccount returns the account at an address or a URL that a member has typed into a field.
func (c resolver) otherAccount(ctx context.Context, member social.User, field, query string) (u social.User, _ error) {
	if query = strings.TrimSpace(query); !IsResolvable(query) {
		return u, social.InvalidField(field, "%.100q must be an address such as @ada@example.org, or the https URL of an account", query)
	}
	err := c.accounts.lookUp(ctx, lookupTimeout, func(ctx context.Context) error {
		ref, _, err := c.resolve(ctx, query)
		if err == nil {
			u, err = c.users.Get(ctx, ref)
		}
		return err
	})
	switch {
	case isRefusal(err):
		err = social.InvalidField(field, "no account was found at %.100q: %v", query, err)
	case err == nil && u.ID == member.ID:
		err = social.InvalidField(field, "must not be this account")
	}
	return u, err
}

// checkMove returns the current state of the account with a URI, if another may move to it.
func (c remoteAccounts) checkMove(ctx context.Context, old social.User, uri string) (target social.User, err error) {
	var fetched *activitypub.Object
	if id := c.memberOf(uri); id != "" {
		target, err = c.users.Get(consistency.Everyone(ctx), id)
	} else if fetched, err = c.fetcher.fetch(ctx, uri); err == nil {
		c.checksMove = true
		var a account
		a, err = c.storeAccount(ctx, fetched)
		target = a.User
	}
	switch {
	case err != nil:
	case target.ID == old.ID || target.Standing.Hidden():
		err = social.InvalidField("to", "cannot be moved to; choose another account")
	case target.MovedTo != "" || fetched != nil && fetched.MovedTo != "":
		err = social.InvalidField("to", "has moved itself; cancel the move of @%s first", target.Username)
	case target.Aliases == nil || !slices.Contains(*target.Aliases, c.userURI(old)):
		err = social.InvalidField("to", "does not list this account; add @%s@%s to the aliases of @%s first", old.Username, c.handleDomain(), target.Username)
	}
	return target, err
}

// sendMove tells the servers of a member's followers of the move, unless it was cancelled.
func (c outbox) sendMove(ctx context.Context, j job, a attempt) error {
	found, err := c.users.GetMany(ctx, []string{j.Actor, j.Subject})
	if err != nil || len(found) < 2 || found[0].MovedTo != j.Subject {
		return err
	}
	move := c.relationTo(j, "Move", a.created, c.actorURI(j.Actor), c.followersURI(j.Actor))
	move["target"] = c.userURI(found[1])
	if err := c.broadcaster.toRelays(ctx, "move", literal(j.Actor, move)); err != nil {
		return err
	}
	return c.broadcaster.broadcast(ctx, audience{followersOf: []string{j.Actor}}, "move", literal(j.Actor, move))
}

// move applies the actor's Move.
func (in inbound) move(ctx context.Context) error {
	if in.object.ID != in.actor.Origin.URI {
		return nil
	}
	return in.once(ctx, in.activity.ID, func() error {
		return in.accounts.applyMove(ctx, in.actor, in.activity.Target, true)
	})
}

// applyMove records that a remote account has moved to the one with a URI, if that agrees.
func (c remoteAccounts) applyMove(ctx context.Context, old account, uri string, withFollowers bool) error {
	target, err := c.checkMove(ctx, old.User, uri)
	if err != nil {
		return err
	}
	ms := []store.Mutation{schema.Set(schema.User(old.ID), schema.Text(schema.FieldMovedTo, target.ID))}
	if withFollowers {
		ms = append(ms, job{Actor: old.ID, Kind: schema.MoveFollowers, Subject: target.ID}.Put())
	}
	return c.write(ctx, ms...)
}

// noteMove makes a stored account agree with the movedTo of its actor. That alone moves no followers.
func (c remoteAccounts) noteMove(ctx context.Context, a account, movedTo string) error {
	switch {
	case movedTo == "" && a.MovedTo != "":
		return c.write(ctx, schema.Set(schema.User(a.ID), schema.Text(schema.FieldMovedTo, "")))
	case movedTo == "" || a.MovedTo != "" && (c.memberOf(movedTo) == a.MovedTo || schema.IsAccountAt(a.MovedTo, movedTo)) || c.checksMove: // or a chain of moves would be fetched without end
		return nil
	}
	return c.queue(ctx, job{Actor: a.ID, Kind: schema.CheckMove, Subject: movedTo})
}

// moveFollowers gives the members' blocks, mutes, notes, lists and follows of one account to another.
func (c worker) moveFollowers(ctx context.Context, from, to string) error {
	var err error
	for _, f := range []store.Family{
		schema.FamilyBlockedBy, schema.FamilyMutedBy, schema.FamilyNotedBy, schema.FamilyListed, schema.FamilyApplicant, schema.FamilyFollower,
	} {
		err = cmp.Or(err, c.pages(ctx, schema.Of(f, from, "", false, chunk), func(page []store.Entry) error {
			for _, e := range page {
				source, _, _ := schema.Pair(e.Key)
				if member := schema.First(source); isMember(member) && member != to {
					if err := unlessRefused(c.moveRelation(store.WithRequest(ctx, &store.Request{}), source, from, to)); err != nil {
						return err
					}
				}
			}
			return nil
		}))
	}
	return err
}

// moveRelation moves one row of a member, which names the account from.
func (c worker) moveRelation(ctx context.Context, source store.Key, from, to string) error {
	who := as(schema.First(source))
	relations, err := c.graph.RelationsTo(ctx, who, []string{from, to})
	if err != nil {
		return err
	}
	switch old, next := relations[0], relations[1]; {
	case source.Family == schema.FamilyListMember && !next.Blocking:
		moved := source
		moved.Sort = strings.TrimSuffix(source.Sort, from) + to
		return c.write(ctx, store.Mutation{Key: moved, Op: store.Put}, store.Mutation{Key: source, Op: store.Remove})
	case source.Family == schema.FamilyBlock && old.Blocking && !next.Following:
		return c.graph.Block(ctx, who, who.User, to)
	case source.Family == schema.FamilyMute && old.Muting && !next.Muting && !next.Following:
		return c.graph.MuteWith(ctx, who, who.User, to, old.Mute)
	case source.Family == schema.FamilyAccountNote && next.Note == "":
		return c.graph.SetNote(ctx, who, who.User, to, old.Note)
	case source.Family == schema.FamilyFollowing && old.Following, source.Family == schema.FamilyApplied && old.FollowRequested:
		var options social.FollowPatch
		if !next.Following {
			options = social.FollowPatch{Notify: &old.Notify, HideReposts: &old.HideReposts, Languages: old.Languages}
		}
		if err := c.graph.FollowWith(ctx, who, who.User, to, options); err != nil {
			return err
		}
		return c.graph.Unfollow(ctx, who, who.User, from)
	}
	return nil
}
