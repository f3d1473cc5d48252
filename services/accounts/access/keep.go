package access

import (
	"cmp"
	"context"
	"slices"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// Keep returns the mutations with which some entries of who's List outlast an event that is written with them.
// mark is what it writes to schema.FieldKeptAccess, or "". Keeping takes a majority of the owners, so that only one
// side of a split writes that field.
func (s Service) Keep(
	ctx context.Context, who social.Identity, ids []string, mark string,
) (ms []store.Mutation, _ error) {
	if len(ids) == 0 {
		return nil, nil
	}
	rows, err := s.enabled(consistency.Confirming(ctx), who, ids)
	if err != nil {
		return nil, err
	}
	by, err := s.Issuers.Issue(ctx, who)
	by.Kept = cmp.Or(mark, by.Kept)
	for _, row := range rows {
		by.IsStaff = row.Family == schema.FamilyInvite
		ms = append(ms, schema.Set(row, by.Field()))
	}
	return ms, err
}

// Spare returns the IDs by which a rotation keeps some entries of the operator's List.
func (s Service) Spare(ctx context.Context, ids []string) (spared []string, _ error) {
	if len(ids) > 0 && !s.Version.Enables(schema.Issuers) { // the previous release would not pass them on
		return nil, social.ErrUpgrading
	}
	rows, err := s.enabled(ctx, social.Identity{User: social.Operators}, ids)
	for _, row := range rows {
		spared = append(spared, schema.Last(row))
	}
	return spared, err
}

// enabled returns the rows of some entries that can be kept, or fails with Invalid.
func (s Service) enabled(ctx context.Context, who social.Identity, ids []string) (rows []store.Key, _ error) {
	if len(ids) > social.MaxKept {
		return nil, social.InvalidField("keep", "must have at most %d IDs; enable the others afterwards", social.MaxKept).
			WithCode(social.CodeTooManyItems).WithLimit(social.MaxKept)
	}
	wanted, works := map[social.AccessKind][]store.Key{}, map[string]bool{}
	for _, id := range slices.Compact(slices.Sorted(slices.Values(ids))) {
		if k, row, ok := parse(who.User, id); ok && k.name.EndsWith(social.EventRotation) {
			wanted[k.name], rows = append(wanted[k.name], row), append(rows, row)
		}
	}
	for _, k := range kinds {
		found, err := s.load(ctx, who.User, k, wanted[k.name])
		if err != nil {
			return nil, err
		}
		for _, a := range found {
			works[a.ID] = a.Enabled
		}
	}
	for _, id := range ids {
		if !works[id] {
			return nil, social.InvalidField("keep",
				"has %.60q, which is nothing that would end; take the IDs from GET /v1/access?ending=all", id)
		}
	}
	return rows, nil
}
