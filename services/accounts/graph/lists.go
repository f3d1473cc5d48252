package graph

import (
	"context"
	"fmt"
	"slices"

	"grapevine/crdt"
	"grapevine/services/platform/paging"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// All lists are ordered by the age of the accounts in them, oldest first unless the request
// asks otherwise. A list is empty if its account hides its follows from the viewer.

// Following lists the accounts followed by the user that ref names.
func (s *Service) Following(ctx context.Context, viewer social.Identity, ref string, pageReq social.PageRequest) (social.Page[social.User], error) {
	return s.of(ctx, viewer, ref, pageReq, relation{families: []store.Family{schema.FamilyFollowing}})
}

// Followers lists the followers of the user that ref names.
func (s *Service) Followers(ctx context.Context, viewer social.Identity, ref string, pageReq social.PageRequest) (social.Page[social.User], error) {
	return s.of(ctx, viewer, ref, pageReq, relation{families: []store.Family{schema.FamilyFollower}})
}

// Friends lists the friends of the user that ref names, each once: mutual follows and mutual
// agreements.
func (s *Service) Friends(ctx context.Context, viewer social.Identity, ref string, pageReq social.PageRequest) (social.Page[social.User], error) {
	if s.rows.UsesIndexes() {
		return s.of(ctx, viewer, ref, pageReq, relation{families: []store.Family{schema.FamilyFriends}})
	}
	return s.of(ctx, viewer, ref, pageReq, friends)
}

// Agreed lists the accounts with which the authenticated user, whom ref must name, has agreed to be
// friends: actual friends and open requests.
func (s *Service) Agreed(ctx context.Context, who social.Identity, ref string, pageReq social.PageRequest) (social.Page[social.User], error) {
	return s.private(ctx, who, ref, pageReq, relation{families: []store.Family{schema.FamilyAgreed}})
}

// Requests lists the open friend requests received or sent by the authenticated user, whom ref must
// name.
func (s *Service) Requests(ctx context.Context, who social.Identity, ref string, d social.RequestDirection, pageReq social.PageRequest) (social.Page[social.User], error) {
	switch d {
	case social.Incoming:
		return s.private(ctx, who, ref, pageReq, lacking(schema.FamilyAsked, schema.Agreed))
	case social.Outgoing:
		return s.private(ctx, who, ref, pageReq, lacking(schema.FamilyAgreed, schema.Asked))
	}
	return social.Page[social.User]{}, social.InvalidField("direction", "must be in or out")
}

// Blocks lists the accounts blocked by the authenticated user, whom ref must name.
func (s *Service) Blocks(ctx context.Context, who social.Identity, ref string, pageReq social.PageRequest) (social.Page[social.User], error) {
	return s.private(ctx, who, ref, pageReq, relation{families: []store.Family{schema.FamilyBlock}})
}

// Mutes lists the accounts muted by the authenticated user, whom ref must name.
func (s *Service) Mutes(ctx context.Context, who social.Identity, ref string, pageReq social.PageRequest) (social.Page[social.User], error) {
	return s.private(ctx, who, ref, pageReq, relation{
		families: []store.Family{schema.FamilyMute},
		keys:     []func(user, other string) store.Key{schema.Mute},
		holds:    func(rows []crdt.Row) bool { return schema.IsMuting(rows[0], s.now()) },
	})
}

// Mutuals lists the accounts that follow both of two users. It scans the followers of the user who
// has fewer.
func (s *Service) Mutuals(ctx context.Context, viewer social.Identity, ref, other string, pageReq social.PageRequest) (social.Page[social.User], error) {
	none := social.Page[social.User]{Items: []social.User{}}
	if _, err := paging.Verify(pageReq); err != nil {
		return none, err
	}
	ids := make([]string, 2)
	sizes := make([]int, 2)
	for i, r := range []string{ref, other} {
		var err error
		if ids[i], err = s.users.Resolve(ctx, r); err != nil {
			return none, err
		}
		counts, err := s.Counts(ctx, ids[i])
		if err != nil {
			return none, err
		}
		sizes[i] = counts.Followers
	}
	if hidden, err := s.hidesFollows(ctx, viewer, ids...); err != nil || hidden {
		return none, err
	}
	if sizes[1] < sizes[0] {
		slices.Reverse(ids)
	}
	return s.list(ctx, ids[0], pageReq, having(func(_, id string) store.Key { return schema.Follower(ids[1], id) }, schema.FamilyFollower))
}

// Familiar lists the accounts that the authenticated user follows and that follow another user,
// given by id. It is empty if that user blocks the authenticated user or hides its follows, and omits
// accounts that hide theirs.
func (s *Service) Familiar(ctx context.Context, who social.Identity, other string, pageReq social.PageRequest) (social.Page[social.User], error) {
	if blocked, err := s.isBlockedBy(ctx, who.User, other); err != nil || blocked {
		return social.Page[social.User]{Items: []social.User{}}, err
	}
	if hidden, err := s.hidesFollows(ctx, who, other); err != nil || hidden {
		return social.Page[social.User]{Items: []social.User{}}, err
	}
	r := having(func(_, id string) store.Key { return schema.Follower(other, id) }, schema.FamilyFollowing)
	counts, err := s.CountsOf(ctx, []string{who.User, other})
	if err != nil {
		return social.Page[social.User]{}, err
	}
	scanned := who.User
	if counts[1].Followers < counts[0].Following {
		scanned, r = other, having(func(_, id string) store.Key { return schema.Following(who.User, id) }, schema.FamilyFollower)
	}
	r.omits = func(u social.User) bool { return u.PrivateFollows && other != who.User }
	if _, err := s.own(ctx, who, who.User); err != nil {
		return social.Page[social.User]{}, err
	}
	return s.list(ctx, scanned, pageReq, r)
}

// relation selects accounts that are related to a user. Candidates come from the user's rows in
// some families. For each candidate, keys names further rows in the same slot, and holds decides
// from these rows.
type relation struct {
	families []store.Family
	keys     []func(user, other string) store.Key
	holds    func(rows []crdt.Row) bool
	omits    func(u social.User) bool // may be nil
}

// friends selects a user's friends.
var friends = relation{
	families: []store.Family{schema.FamilyFollowing, schema.FamilyAgreed},
	keys:     []func(user, other string) store.Key{schema.Following, schema.Follower, schema.Agreed, schema.Asked},
	holds: func(rows []crdt.Row) bool {
		return rows[0].Exists() && rows[1].Exists() || rows[2].Exists() && rows[3].Exists()
	},
}

// having selects the candidates from some families for which the row key exists.
func having(key func(user, other string) store.Key, families ...store.Family) relation {
	return relation{
		families: families,
		keys:     []func(user, other string) store.Key{key},
		holds:    func(rows []crdt.Row) bool { return rows[0].Exists() },
	}
}

// lacking selects the accounts in f for which the row answer does not exist.
func lacking(f store.Family, answer func(user, other string) store.Key) relation {
	return relation{
		families: []store.Family{f},
		keys:     []func(user, other string) store.Key{answer},
		holds:    func(rows []crdt.Row) bool { return !rows[0].Exists() },
	}
}

// of lists a relation of the user that ref names.
func (s *Service) of(ctx context.Context, viewer social.Identity, ref string, pageReq social.PageRequest, r relation) (social.Page[social.User], error) {
	if _, err := paging.Verify(pageReq); err != nil {
		return social.Page[social.User]{}, err
	}
	user, err := s.users.Resolve(ctx, ref)
	if err != nil {
		return social.Page[social.User]{}, err
	}
	if hidden, err := s.hidesFollows(ctx, viewer, user); err != nil || hidden && !r.isFeatured() {
		return social.Page[social.User]{Items: []social.User{}}, err
	}
	return s.list(ctx, user, pageReq, r)
}

// private lists a relation that only the user may see.
func (s *Service) private(ctx context.Context, who social.Identity, ref string, pageReq social.PageRequest, r relation) (social.Page[social.User], error) {
	user, err := s.own(ctx, who, ref)
	if err != nil {
		return social.Page[social.User]{}, err
	}
	return s.list(ctx, user, pageReq, r)
}

func (s *Service) list(ctx context.Context, user string, pageReq social.PageRequest, r relation) (social.Page[social.User], error) {
	return paging.Timeline[social.User]{
		Scan: func(ctx context.Context, after string, older bool, limit int) ([]string, error) {
			return s.candidates(ctx, user, r, after, older, limit)
		},
		Load: func(ctx context.Context, ids []string) ([]social.User, error) {
			shown, err := s.among(ctx, user, r, ids)
			if err != nil {
				return nil, err
			}
			return s.load(ctx, ids, shown)
		},
		Hidden: func(u social.User) bool { return u.ID == "" || r.omits != nil && r.omits(u) },
	}.Accounts(ctx, pageReq)
}

// candidates returns up to limit distinct ids that follow after, ascending unless older is set.
func (s *Service) candidates(ctx context.Context, user string, r relation, after string, older bool, limit int) ([]string, error) {
	var ids []string
	for _, family := range r.families {
		entries, err := s.rows.Scan(ctx, schema.Of(family, user, after, older, limit))
		if err != nil {
			return nil, fmt.Errorf("list relations of %s: %w", user, err)
		}
		ids = append(ids, schema.Others(entries)...)
	}
	if len(r.families) > 1 {
		slices.Sort(ids)
		if ids = slices.Compact(ids); older {
			slices.Reverse(ids)
		}
	}
	return ids[:min(limit, len(ids))], nil
}

// among returns the ids that are in relation r to a user.
func (s *Service) among(ctx context.Context, user string, r relation, ids []string) ([]string, error) {
	if r.holds == nil || len(ids) == 0 {
		return ids, nil
	}
	keys := make([]store.Key, 0, len(ids)*len(r.keys))
	for _, id := range ids {
		for _, key := range r.keys {
			keys = append(keys, key(user, id))
		}
	}
	rows, err := s.rows.GetMany(ctx, keys)
	if err != nil {
		return nil, fmt.Errorf("read relations of %s: %w", user, err)
	}
	var among []string
	for i, id := range ids {
		if r.holds(rows[i*len(r.keys) : (i+1)*len(r.keys)]) {
			among = append(among, id)
		}
	}
	return among, nil
}

// load returns the users with these ids, with a zero User for one that does not exist or
// is not in shown, a subsequence of ids.
func (s *Service) load(ctx context.Context, ids, shown []string) ([]social.User, error) {
	found, err := s.users.GetMany(ctx, shown)
	if err != nil {
		return nil, err
	}
	users := make([]social.User, len(ids))
	for i, id := range ids {
		if len(found) > 0 && found[0].ID == id {
			users[i], found = found[0], found[1:]
		}
	}
	return users, nil
}
