package moderation

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"grapevine/services/platform/lookup"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// sanctionsOf returns the kinds of sanction that an action imposes or can lift.
func sanctionsOf(a social.Action, n social.NewAction) []schema.Sanction {
	act := a.Action
	if act == social.ActRestore {
		act = cmp.Or(n.Only, map[social.Standing]social.Act{social.Silenced: social.ActSilence, social.Suspended: social.ActSuspend}[n.Standing], act)
	}
	switch {
	case a.Post != "" && (act == social.ActRestore || act == social.ActMarkSensitive):
		return []schema.Sanction{schema.SensitiveMark(a.Post)}
	case act == social.ActRestore || act.Restricts():
		return slices.DeleteFunc(schema.AccountSanctions(), func(s schema.Sanction) bool { return act != social.ActRestore && s.Act != act })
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
			// Lifting it ends logins and invitations from the other side of a split.
			mark := schema.Mark(schema.FieldDemoted, social.EventSuspension, a.CreatedAt)
			ms = append(ms, schema.NextGeneration(a.User, a.CreatedAt, mark))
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
		ms = schema.Amend(m.content.asPost(), a.CreatedAt, fields...)
	default:
		ms = append(ms, schema.ChangePost(m.content.asPost(), fields...)...)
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

// endAction handles schema.ActionEnds.
func (s *Service) endAction(ctx context.Context, t schema.Timer) error {
	a, err := s.action(ctx, t.Subject)
	if err != nil {
		return err
	}
	if history, err := lookup.History(ctx, s.Rows, a.User); err != nil || history.IsUndone(a.ID) {
		return err
	}
	o := byOperator(social.NewAction{Action: social.ActRestore, User: a.User, Only: a.Action, Key: "end " + a.ID})
	o.ends = a.ID
	_, err = s.act(ctx, o)
	return err
}

// byOperator returns the order for an action that is taken automatically.
func byOperator(n social.NewAction) order {
	return order{NewAction: n, who: social.Identity{User: social.Operators}, by: operator, assignee: operator}
}
