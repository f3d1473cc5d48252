package graph

import (
	"context"
	"fmt"
	"slices"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// A member's block of a domain acts as a block of every account on it and its subdomains, but no server is told.

// domainSet holds the domains that a member blocks, sorted.
type domainSet []string

func (d domainSet) size() int { return 64 * len(d) }

// covers reports whether the set includes the host of an account, or the domain of its address.
func (d domainSet) covers(u social.User) bool {
	for _, name := range u.Domains() {
		for domain := range text.Domains(name) {
			if _, found := slices.BinarySearch(d, domain); found {
				return true
			}
		}
	}
	return false
}

// domainChunk is how many blocked domains are read at once. The row cache gets no longer ranges from other nodes.
const domainChunk = 4096

func (s *Service) readDomains(ctx context.Context, user string) (all domainSet, _ error) {
	for after := ""; len(all) < 2*social.MaxDomainBlocks; after = all[len(all)-1] { // both sides of a split may add some
		entries, err := s.rows.Scan(ctx, schema.Of(schema.FamilyDomainBlock, user, after, false, domainChunk))
		if err != nil {
			return nil, fmt.Errorf("read the blocked domains of %s: %w", user, err)
		}
		if all = append(all, schema.Others(entries)...); len(entries) < domainChunk {
			break
		}
	}
	return all, nil
}

// DomainBlocked returns those of some accounts that are on a domain that a member blocks. Unless there are
// remote ones among them, it reads nothing.
func (s *Service) DomainBlocked(ctx context.Context, member string, ids []string) (found []string, _ error) {
	if member == "" || social.IsRemote(member) || !slices.ContainsFunc(ids, social.IsRemote) {
		return nil, nil
	}
	blocked, err := s.domains.Get(ctx, member)
	if err != nil || len(blocked) == 0 {
		return nil, err
	}
	users, err := s.remoteUsers(ctx, ids)
	for _, u := range users {
		if blocked.covers(u) {
			found = append(found, u.ID)
		}
	}
	return found, err
}

// remoteUsers returns the remote accounts among some ids, also those that are suspended.
func (s *Service) remoteUsers(ctx context.Context, ids []string) ([]social.User, error) {
	ids = slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return !social.IsRemote(id) })
	users, err := s.users.GetMany(ctx, ids)
	if err != nil || len(users) == len(ids) {
		return users, err
	}
	keys := make([]store.Key, len(ids))
	for i, id := range ids {
		keys[i] = schema.User(id)
	}
	rows, err := s.between(ctx, keys...)
	users = users[:0]
	for i, row := range rows {
		if u, unknown := schema.DecodeUser(ids[i], row); unknown == nil {
			users = append(users, u)
		}
	}
	return users, err
}

// separatedByDomain returns those of some accounts that are separated from a user by a domain block of either.
func (s *Service) separatedByDomain(ctx context.Context, user string, others []string) (found []string, _ error) {
	if !social.IsRemote(user) {
		return s.DomainBlocked(ctx, user, others)
	}
	for _, member := range others {
		blocked, err := s.DomainBlocked(ctx, member, []string{user})
		if err != nil {
			return nil, err
		}
		if len(blocked) > 0 {
			found = append(found, member)
		}
	}
	return found, nil
}

// BlockedDomains lists the domains that the authenticated user, whom ref must name, blocks, alphabetically.
func (s *Service) BlockedDomains(ctx context.Context, who social.Identity, ref string) ([]string, error) {
	user, err := s.own(ctx, who, ref)
	if err != nil {
		return nil, err
	}
	return txn.Result(ctx, user, func(tx context.Context) ([]string, error) { return s.readDomains(tx, user) })
}

// BlockDomain blocks a domain for the authenticated user, whom ref must name. A job then ends the follows
// in both directions. It is idempotent.
func (s *Service) BlockDomain(ctx context.Context, who social.Identity, ref, domain string) error {
	key, err := s.domainKey(ctx, who, ref, domain)
	if err != nil {
		return err
	}
	return txn.Run(ctx, who.User, func(tx context.Context) error {
		count, err := s.rows.Count(tx, schema.Of(schema.FamilyDomainBlock, who.User, "", false, social.MaxDomainBlocks))
		if err != nil {
			return fmt.Errorf("count the blocked domains of %s: %w", who.User, err)
		}
		if count == social.MaxDomainBlocks {
			if rows, err := s.between(tx, key); err != nil || rows[0].Exists() {
				return err
			}
			return social.Errorf(social.Conflict, "you block %d domains, which is the limit; unblock one first", count).
				WithCode(social.CodeLimitReached)
		}
		_, err = s.affirm(tx, key, schema.FederationJob{Actor: who.User, Kind: schema.EndFollows}.Put())
		return err
	})
}

// UnblockDomain removes the block of a domain. It restores no follows, and does nothing if there is no block.
func (s *Service) UnblockDomain(ctx context.Context, who social.Identity, ref, domain string) error {
	key, err := s.domainKey(ctx, who, ref, domain)
	if err != nil {
		return err
	}
	return s.change(ctx, store.Mutation{Key: key, Op: store.Remove})
}

func (s *Service) domainKey(ctx context.Context, who social.Identity, ref, domain string) (store.Key, error) {
	user, err := s.own(ctx, who, ref)
	if err == nil {
		domain, err = social.ParseDomain(domain)
	}
	return schema.DomainBlock(user, domain), err
}
