package lists

import (
	"context"
	"errors"
	"fmt"

	"grapevine/services/platform/paging"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// Members lists the accounts in one of the user's lists, oldest account first. It omits accounts
// that the user blocks or is blocked by.
func (s *Service) Members(ctx context.Context, who social.Identity, id string, pageReq social.PageRequest) (social.Page[social.User], error) {
	if _, err := s.Get(ctx, who, id); err != nil {
		return social.Page[social.User]{Items: []social.User{}}, err
	}
	return paging.Timeline[social.User]{
		Scan: func(ctx context.Context, after string, older bool, limit int) ([]string, error) {
			r := schema.ListMembers(who.User, id, after, limit)
			r.Reverse = older
			entries, err := s.cfg.Rows.Scan(ctx, r)
			if err != nil {
				return nil, fmt.Errorf("read members of list %s: %w", id, err)
			}
			members := make([]string, len(entries))
			for i, e := range entries {
				_, _, members[i] = schema.SplitListMember(e.Key)
			}
			return members, nil
		},
		Load:   func(ctx context.Context, ids []string) ([]social.User, error) { return s.load(ctx, who, ids) },
		Hidden: func(u social.User) bool { return u.ID == "" },
	}.Accounts(ctx, pageReq)
}

// Containing returns the user's lists that contain the account that ref names, oldest first.
func (s *Service) Containing(ctx context.Context, who social.Identity, ref string) ([]social.List, error) {
	member, err := s.cfg.Users.Resolve(ctx, ref)
	if err != nil {
		return nil, err
	}
	all, err := s.List(ctx, who, social.PageRequest{Limit: social.MaxLists})
	if err != nil || len(all.Items) == 0 {
		return nil, err
	}
	keys := make([]store.Key, len(all.Items))
	for i, l := range all.Items {
		keys[i] = schema.ListMember(who.User, l.ID, member)
	}
	rows, err := s.cfg.Rows.GetMany(ctx, keys)
	if err != nil {
		return nil, fmt.Errorf("read the lists that have %s: %w", member, err)
	}
	var found []social.List
	for i, row := range rows {
		if row.Exists() {
			found = append(found, all.Items[i])
		}
	}
	return found, nil
}

// load returns the users with these ids, with the zero User for one that does not exist or is
// hidden by a block.
func (s *Service) load(ctx context.Context, who social.Identity, ids []string) ([]social.User, error) {
	found, err := s.cfg.Users.GetMany(ctx, ids)
	if err != nil {
		return nil, err
	}
	blocked, err := s.cfg.Relations.Blocked(ctx, who.User, ids)
	if err != nil {
		return nil, err
	}
	users := make([]social.User, len(ids))
	for i, id := range ids {
		if len(found) > 0 && found[0].ID == id {
			if !blocked[id] {
				users[i] = found[0]
			}
			found = found[1:]
		}
	}
	return users, nil
}

// Add adds the account that ref names to one of the user's lists, unless it is already a member. It
// fails with Forbidden if either blocks the other, and with Conflict if the list has
// social.MaxListMembers members.
func (s *Service) Add(ctx context.Context, who social.Identity, id, ref string) error {
	member, err := s.find(ctx, who, id, ref)
	if err != nil {
		return err
	}
	blocked, err := s.cfg.Relations.Blocked(ctx, who.User, []string{member})
	if err != nil {
		return err
	}
	if blocked[member] {
		return social.Errorf(social.Forbidden, "cannot add to the list: one of the two accounts blocks the other").
			WithCode(social.CodeBlocked)
	}
	key := schema.ListMember(who.User, id, member)
	return txn.Run(ctx, who.User, func(tx context.Context) error {
		if _, err := s.Get(tx, who, id); err != nil { // it may be deleted meanwhile
			return err
		}
		_, err := s.cfg.Rows.Get(tx, key)
		if errors.Is(err, store.ErrNotFound) {
			err = s.checkLimit(tx, schema.ListMembers(who.User, id, "", social.MaxListMembers), "accounts in the list, which is the limit; remove one first")
		}
		if err != nil {
			return err
		}
		if _, err := txn.Affirm(tx, s.cfg.Rows, store.Mutation{Key: key}); err != nil {
			return fmt.Errorf("add to list %s: %w", id, err)
		}
		return nil
	})
}

// Remove removes the account that ref names from one of the user's lists. It does nothing if the
// account is not a member.
func (s *Service) Remove(ctx context.Context, who social.Identity, id, ref string) error {
	member, err := s.find(ctx, who, id, ref)
	if err != nil {
		return err
	}
	return s.write(ctx, store.Mutation{Key: schema.ListMember(who.User, id, member), Op: store.Remove})
}

// find checks that a list belongs to the user, and returns the id of the account that ref names.
func (s *Service) find(ctx context.Context, who social.Identity, id, ref string) (string, error) {
	if _, err := s.Get(ctx, who, id); err != nil {
		return "", err
	}
	return s.cfg.Users.Resolve(ctx, ref)
}
