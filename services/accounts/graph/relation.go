package graph

import (
	"context"
	"slices"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// Relation returns the relation of the authenticated user, whom ref must name, to another account.
func (s *Service) Relation(ctx context.Context, who social.Identity, ref, other string) (social.Relation, error) {
	id, err := s.pair(ctx, who, ref, other, "other")
	if err != nil {
		return social.Relation{}, err
	}
	all, err := s.RelationsTo(ctx, who, []string{id})
	if err != nil {
		return social.Relation{}, err
	}
	return all[0], nil
}

// Relations returns the user's relations to the accounts with these ids, in the same order,
// omitting those that do not exist.
func (s *Service) Relations(ctx context.Context, who social.Identity, ids []string) ([]social.Related, error) {
	users, err := s.users.GetMany(ctx, ids)
	if err != nil {
		return nil, err
	}
	relations, err := s.RelationsTo(ctx, who, idsOf(users))
	var all []social.Related
	for i, r := range relations {
		all = append(all, social.Related{User: users[i], Relation: r})
	}
	return all, err
}

// RelationsTo returns the user's relation to each id. It reads only the user's rows, so it does not
// tell a suspended account from one that does not exist.
func (s *Service) RelationsTo(ctx context.Context, who social.Identity, ids []string) ([]social.Relation, error) {
	if len(ids) == 0 {
		return nil, nil
	}
	var keys []store.Key
	for _, id := range ids {
		keys = append(keys, relationKeys(who.User, id)...)
	}
	rows, err := s.between(ctx, keys...)
	if err != nil {
		return nil, err
	}
	blocked, err := s.DomainBlocked(ctx, who.User, ids)
	all := make([]social.Relation, len(ids))
	for i := range all {
		all[i] = s.relationOf(rows[i*len(rows)/len(ids):])
		all[i].DomainBlocking = slices.Contains(blocked, ids[i])
	}
	return all, err
}

// relationKeys returns the keys of the rows that describe a user's relation to another.
func relationKeys(user, other string) []store.Key {
	return []store.Key{
		schema.Following(user, other), schema.Follower(user, other), schema.Agreed(user, other), schema.Asked(user, other),
		schema.Block(user, other), schema.Mute(user, other), schema.Applied(user, other), schema.Applicant(user, other),
		schema.Subscribed(user, other), schema.HiddenReposts(user, other), schema.FollowedLanguages(user, other), schema.FeaturedAccount(user, other),
		schema.AccountNote(user, other),
	}
}

// relationOf decodes the rows named by relationKeys.
func (s *Service) relationOf(rows []crdt.Row) social.Relation {
	agreed, asked := rows[2].Exists(), rows[3].Exists()
	note, _ := rows[12].Last()
	r := social.Relation{
		Following: rows[0].Exists(), FollowedBy: rows[1].Exists(),
		Friends: agreed && asked, Requested: agreed && !asked, Asked: asked && !agreed,
		Blocking: rows[4].Exists(), Muting: schema.IsMuting(rows[5], s.now()), FollowRequested: rows[6].Exists(), FollowAsked: rows[7].Exists(),
		Note: string(note.Value),
	}
	if r.Muting {
		r.Mute = schema.MuteOptions(rows[5])
	}
	if r.Following || r.FollowRequested { // options outlive their follow until fan-out removes them
		r.Notify, r.HideReposts, r.Featured = rows[8].Exists(), rows[9].Exists(), r.Following && rows[11].Exists()
		if rows[10].Exists() {
			r.Languages = new([]string(schema.DecodeLanguages(rows[10])))
		}
	}
	return r
}
