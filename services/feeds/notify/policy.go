package notify

import (
	"context"
	"fmt"
	"strings"

	"grapevine/crdt"
	"grapevine/services/platform/lookup"
	"grapevine/services/platform/paging"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// Policy returns who's notification policy, which services/fanout applies.
func (s *Service) Policy(ctx context.Context, who social.Identity) (p social.NotificationPolicy, _ error) {
	wanted, err := s.Preferences(ctx, who)
	if err != nil {
		return p, err
	}
	rows, err := s.rows.GetMany(ctx, []store.Key{schema.NotificationPolicy(who.User)})
	if err != nil {
		return p, fmt.Errorf("read the notification policy of %s: %w", who.User, err)
	}
	if p = schema.DecodeNotificationPolicy(rows[0]); len(legacyDropped(wanted)) > 0 {
		p.NotFollowing = social.PolicyDrop
	}
	return p, nil
}

// SetPolicy changes the rules that are set in change, and returns the whole policy. It affects only
// later notifications. If two nodes change one rule at once, the later change wins.
func (s *Service) SetPolicy(ctx context.Context, who social.Identity, change social.NotificationPolicy) (social.NotificationPolicy, error) {
	return txn.Result(ctx, who.User, func(tx context.Context) (social.NotificationPolicy, error) {
		p, err := s.Policy(tx, who)
		if err != nil {
			return p, err
		}
		var fields []store.FieldValue
		rules := schema.PolicyRules(&p)
		for i, rule := range schema.PolicyRules(&change) {
			switch action := *rule.Action; action {
			case "":
			case social.PolicyAccept, social.PolicyFilter, social.PolicyDrop:
				*rules[i].Action, fields = action, append(fields, schema.Text(rule.Field, string(action)))
			default:
				return p, social.InvalidField(rule.Name, "must be accept, filter or drop")
			}
		}
		var undo []store.Mutation
		if change.NotFollowing != "" && change.NotFollowing != social.PolicyDrop {
			if undo, err = s.undoLegacyDrop(tx, who.User); err != nil {
				return p, err
			}
		}
		m := schema.Set(schema.NotificationPolicy(who.User), fields...)
		stored, err := s.rows.GetMany(tx, []store.Key{m.Key})
		if err != nil {
			return p, fmt.Errorf("read the notification policy of %s: %w", who.User, err)
		}
		if !stored[0].Exists() {
			m.Op, m.If = store.Put, store.IfAbsent
		}
		if _, err := s.rows.Write(tx, store.Write{Mutations: append(undo, m)}); err != nil {
			return p, fmt.Errorf("write the notification policy of %s: %w", who.User, err)
		}
		return p, nil
	})
}

// AcceptedSenders lists the accounts that who's policy does not apply to.
func (s *Service) AcceptedSenders(ctx context.Context, who social.Identity, pageReq social.PageRequest) (social.Page[social.User], error) {
	ids, err := paging.Owned(s.rows, schema.FamilyAcceptedSender, who.User, func(id string, _ crdt.Row) (string, error) { return id, nil }).Page(ctx, pageReq)
	if err != nil {
		return social.Page[social.User]{}, err
	}
	users, err := s.users.GetMany(ctx, ids.Items)
	return social.Page[social.User]{Items: users, Next: ids.Next}, err
}

// AcceptSenders exempts accounts, given by id, from who's policy, until who blocks them. Their
// filtered notifications join the others at once.
func (s *Service) AcceptSenders(ctx context.Context, who social.Identity, senders ...string) error {
	var w store.Write
	for _, sender := range senders {
		w.Mutations = append(w.Mutations, store.Mutation{Key: schema.AcceptedSender(who.User, sender), Op: store.Put})
	}
	if _, err := s.rows.Write(ctx, w); err != nil {
		return fmt.Errorf("write the accepted senders of %s: %w", who.User, err)
	}
	return nil
}

// unfilterAccepted clears filtered in the notifications whose sender the user has accepted.
func (s *Service) unfilterAccepted(ctx context.Context, user string, all []entry) error {
	accepted, err := lookup.AcceptedSenders(ctx, s.rows, user, actorsWhere(all, func(e entry) bool { return e.filtered }))
	for i := range all {
		all[i].filtered = all[i].filtered && !accepted[all[i].stored.Actor]
	}
	return err
}

// admitting returns who as a viewer that sees those silenced actors whom the policy admitted.
func admitting(who social.Identity, all []entry) social.Identity {
	who.Admitted = strings.Join(actorsWhere(all, func(e entry) bool { return e.admitted }), " ")
	return who
}
