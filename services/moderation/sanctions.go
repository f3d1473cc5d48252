package moderation

import (
	"context"
	"fmt"
	"slices"

	"grapevine/services/platform/lookup"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// sanctionsOf returns the kinds of sanction that an action imposes or can lift. If only is set, a restore lifts no
// other standing.
func sanctionsOf(a social.Action, only social.Standing) []schema.Sanction {
	switch isRestore := a.Action == social.ActRestore; {
	case a.Post != "" && (isRestore || a.Action == social.ActMarkSensitive):
		return []schema.Sanction{schema.SensitiveMark(a.Post)}
	case a.Action == social.ActSilence, isRestore && only == social.Silenced:
		return []schema.Sanction{schema.Silence()}
	case a.Action == social.ActSuspend, isRestore && only == social.Suspended:
		return []schema.Sanction{schema.Suspension()}
	case isRestore:
		return []schema.Sanction{schema.Silence(), schema.Suspension()}
	}
	return nil
}

// sanction returns the mutations with which an action imposes or lifts sanctions, and the field for its log entry.
func (s *Service) sanction(ctx, tx context.Context, a social.Action, m target, kinds []schema.Sanction) (ms []store.Mutation, logged []store.FieldValue, _ error) {
	key := schema.User(a.User)
	if kinds[0].Post != "" {
		key = schema.Post(a.Post)
	}
	row, err := s.Rows.Get(tx, key)
	if err != nil {
		return nil, nil, fmt.Errorf("read %s: %w", key, err)
	}
	history, err := lookup.History(tx, s.Rows, a.User)
	if err != nil {
		return nil, nil, err
	}
	var listed []string
	var fields []store.FieldValue
	for _, kind := range kinds {
		named, left := apply(a, history.InForce(kind, row))
		if len(named) == 0 {
			continue
		}
		if listed, fields = append(listed, named...), append(fields, kind.Value(left)); kind == schema.Suspension() {
			ms = append(ms, schema.NextGeneration(a.User, a.CreatedAt)) // lifting it ends logins from the other side of a split
		}
	}
	if a.Action == social.ActSuspend && m.user.Origin != nil {
		ms = append(ms, schema.FederationJob{Actor: a.User, Kind: schema.PurgeAccount}.Put())
	}
	switch {
	case len(fields) == 0:
	case key.Family == schema.FamilyUser:
		ms = append(schema.SetStanding(a.User, fields...), ms...)
	case s.Policy.HasFederated(ctx):
		ms = schema.Amend(m.post, a.CreatedAt, fields...)
	default:
		ms = append(ms, schema.Set(key, fields...))
	}
	return ms, []store.FieldValue{schema.Sanctions(listed)}, nil
}

// apply returns the actions of a kind that a names in its log entry, and those that are in force after it.
func apply(a social.Action, inForce []string) (named, left []string) {
	switch i := slices.Index(inForce, a.Undoes); {
	case a.Action != social.ActRestore:
		inForce = append(inForce, a.ID)
		return inForce, inForce
	case a.Undoes == "":
		return inForce, nil
	case i < 0:
		return nil, inForce
	default:
		return []string{a.Undoes}, slices.Delete(inForce, i, i+1)
	}
}

// appealedPost returns the post that granting an appeal changes, or "". It fails with Conflict if the appealed action
// cannot be undone that way.
func (s *Service) appealedPost(ctx context.Context, appeal social.Report) (string, error) {
	switch a, err := s.action(ctx, appeal.Against); {
	case err != nil:
		return "", err
	case a.Action == social.ActMarkSensitive:
		return a.Post, nil
	case a.Action == social.ActRemove:
		return "", social.Errorf(social.Conflict, "a removed post cannot be restored; answer the appeal with dismiss and a reason")
	case a.Action == social.ActRole:
		return "", social.Errorf(social.Conflict, "restore does not change roles; set the role, and answer the appeal with dismiss and a reason")
	}
	return "", nil
}
