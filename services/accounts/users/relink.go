package users

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"grapevine/crdt"
	"grapevine/services/platform/paging"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// This file has what the operator does with links to single sign-on.

// Links lists the link of each member who has one, oldest account first.
func (s *Service) Links(ctx context.Context, pageReq social.PageRequest) (social.Page[social.IdentityLink], error) {
	return paging.List[social.IdentityLink]{
		Scan: func(ctx context.Context, after string, limit int) (ids []string, _ error) {
			members := store.IndexRange{Family: schema.FamilyUser, After: after, Limit: limit}
			entries, coverage, err := s.rows.ScanIndex(ctx, members)
			if err == nil && coverage.Answered < coverage.Asked {
				err = store.ErrUnavailable
			}
			for _, e := range entries {
				ids = append(ids, e.Key.Sort)
			}
			return slices.DeleteFunc(ids, social.IsRemote), err // which come last
		},
		Load:   s.describeLinks,
		Hidden: func(l social.IdentityLink) bool { return l.User == "" },
	}.Page(ctx, pageReq)
}

// LinkOf returns the link of the account that ref names, or NotFound.
func (s *Service) LinkOf(ctx context.Context, ref string) (none social.IdentityLink, _ error) {
	u, _, err := s.Inspect(ctx, ref)
	if err != nil {
		return none, err
	}
	found, err := s.describeLinks(ctx, []string{u.ID})
	if err != nil {
		return none, err
	} else if found[0].User == "" {
		return none, social.Errorf(social.NotFound, "@%s is not linked to single sign-on", u.Username)
	}
	return found[0], nil
}

// describeLinks returns each account's link that works, or else any. It is zero for an account without one.
func (s *Service) describeLinks(ctx context.Context, ids []string) ([]social.IdentityLink, error) {
	p, err := s.provider(ctx)
	if err != nil {
		return nil, err
	}
	var keys []store.Key
	var ranges []store.Range
	for _, id := range ids {
		keys, ranges = append(keys, schema.User(id), schema.Credential(id)), append(ranges, linkRows(id))
	}
	var rows []crdt.Row
	found, err := s.rows.ScanMany(ctx, ranges...)
	if err == nil {
		rows, err = s.rows.GetMany(ctx, keys)
	}
	if err != nil {
		return nil, fmt.Errorf("read links to single sign-on: %w", err)
	}
	all := make([]social.IdentityLink, len(ids))
	for i, id := range ids {
		a, gone := accountOf(id, rows[2*i:])
		for _, l := range linksIn(found[i], a) {
			if gone != nil || all[i].Works {
				break
			}
			oldest, _, err := s.linkedTo(ctx, l.identity()) // there is none until fan-out has indexed the link
			if err != nil {
				return nil, err
			}
			all[i] = social.IdentityLink{
				User: id, Username: a.user.Username, Issuer: l.issuer, LinkedAt: l.at.UTC(),
				Works: l.works(p) && cmp.Or(oldest.user.ID, id) == id,
			}
		}
	}
	return all, nil
}

// RemoveLinks removes the links of an account, and tells its owner.
func (s *Service) RemoveLinks(ctx context.Context, user string) error {
	a, err := s.latest(ctx, user)
	if err != nil {
		return err
	}
	return s.unlink(ctx, a)
}

// Relink links an account to a person in place of its links, and tells its owner. An account that had the person's link
// loses it if that is from; any other is a Conflict. Another person who had the account loses their logins and tickets.
func (s *Service) Relink(ctx context.Context, user string, person social.ExternalIdentity, from string) error {
	a, err := s.latest(ctx, user)
	if err != nil {
		return err
	}
	holder, _, err := s.linkedTo(ctx, person.ID)
	isTaken := holder.user.ID != "" && holder.user.ID != user
	if err != nil {
		return err
	} else if isTaken && holder.user.ID != from {
		return social.Errorf(social.Conflict, "@%s has this link; name that account to move it", holder.user.Username)
	}
	before, err := s.links(ctx, a)
	if err == nil && slices.ContainsFunc(before, func(l link) bool { return l.identity() != person.ID }) {
		// This comes first, since a repeat would no longer find the other person.
		err = s.logOutAll(ctx, social.Identity{User: user}, social.EventLogOutEverywhere, nil)
	}
	if err != nil {
		return err
	}
	if err := s.alert(ctx, a, alertLinked, s.replaceLinks(ctx, a, person, from)); err != nil || !isTaken {
		return err
	}
	return s.unlink(ctx, holder) // last, so that a repeat still finds the link there
}

// Identities returns the people to whom an account is linked, under any provider or application.
func (s *Service) Identities(ctx context.Context, user string) (people []social.ExternalIdentity, _ error) {
	entries, err := txn.ScanSerial(ctx, s.rows, linkRows(user))
	for _, e := range entries {
		last, _ := e.Row.Last()
		people = append(people, social.ExternalIdentity{ID: schema.Other(e.Key), Issuer: string(last.Value)})
	}
	return people, err
}

// LinkedAccount returns the account of an identity, or the zero User.
func (s *Service) LinkedAccount(ctx context.Context, identity string) (social.User, error) {
	a, _, err := s.linkedTo(ctx, identity)
	return a.user, err
}
