package moderation

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net/mail"
	"slices"
	"strings"
	"unicode/utf8"

	"grapevine/services/moderation/policy"
	"grapevine/services/platform/paging"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// SignUpRules lists the rules of a list for an admin, newest first. With a subject, it returns those that cover that address or domain.
func (s *Service) SignUpRules(ctx context.Context, who social.Identity, list social.SignUpList, subject string, pageReq social.PageRequest) (page social.Page[social.SignUpRule], err error) {
	if err := s.CheckAdmin(ctx, who); err != nil {
		return page, err
	}
	expired := func(r social.SignUpRule) bool { return !r.InForce(s.Now()) }
	var found []social.SignUpRule
	if subject = strings.TrimSpace(subject); subject != "" {
		found, err = s.Policy.RulesFor(ctx, list, subject)
		page.Items = slices.DeleteFunc(append([]social.SignUpRule{}, found...), expired)
		return page, err
	}
	return paging.Timeline[social.SignUpRule]{
		Scan: func(ctx context.Context, after string, older bool, limit int) (ids []string, err error) {
			found, err = s.Policy.ReadRules(ctx, schema.SignUpRules(list, schema.AllRules, after, older, limit))
			for _, r := range found {
				ids = append(ids, r.ID)
			}
			return ids, err
		},
		Load:   func(context.Context, []string) ([]social.SignUpRule, error) { return found, nil },
		Hidden: expired,
	}.Page(ctx, pageReq)
}

// SignUpRule returns a rule to an admin, or NotFound.
func (s *Service) SignUpRule(ctx context.Context, who social.Identity, list social.SignUpList, id string) (none social.SignUpRule, _ error) {
	if err := s.CheckAdmin(ctx, who); err != nil {
		return none, err
	}
	row, err := s.first(ctx, schema.SignUpRule(list, schema.AllRules, fmt.Sprintf("%.40s", id)))
	if err != nil {
		return none, cmp.Or(unlessMissing(err), error(social.Errorf(social.NotFound, "the list has no rule %.40q", id)))
	}
	return schema.DecodeDocument[social.SignUpRule](row)
}

// AddSignUpRule adds a rule, as an admin. It fails with Conflict if admins have one for the same value.
func (s *Service) AddSignUpRule(ctx context.Context, who social.Identity, list social.SignUpList, n social.NewSignUpRule) (social.SignUpRule, error) {
	return txn.Result(ctx, social.Operators, func(tx context.Context) (social.SignUpRule, error) {
		return s.putSignUpRule(tx, who, social.SignUpRule{List: list}, n)
	})
}

// EditSignUpRule changes a rule, as an admin. edit runs again if that changes meanwhile.
func (s *Service) EditSignUpRule(ctx context.Context, who social.Identity, list social.SignUpList, id string, edit func(*social.NewSignUpRule) error) (social.SignUpRule, error) {
	return txn.Result(ctx, social.Operators, func(tx context.Context) (social.SignUpRule, error) {
		old, err := s.SignUpRule(tx, who, list, id)
		n := old.NewSignUpRule
		if err = cmp.Or(err, edit(&n)); err != nil {
			return old, err
		}
		return s.putSignUpRule(tx, who, old, n)
	})
}

// putSignUpRule replaces a rule, which has no ID if there is none yet.
func (s *Service) putSignUpRule(tx context.Context, who social.Identity, old social.SignUpRule, n social.NewSignUpRule) (social.SignUpRule, error) {
	by, err := s.staff(tx, who, social.RoleAdmin)
	r, invalid := s.newSignUpRule(old.List, n)
	if err = cmp.Or(err, invalid); err == nil && r.Effect == social.EffectNoAccess {
		err = s.checkNoAccess(tx, by, r)
	} else if err == nil && r.List == social.BlockedNetworks {
		err = s.checkNotProxy(tx, r.Value)
	}
	if err != nil {
		return r, err
	}
	replaced, err := s.sameValue(tx, r)
	if slices.ContainsFunc(replaced, func(other social.SignUpRule) bool { return other.InForce(s.Now()) }) && schema.RuleValue(old.Value) != schema.RuleValue(r.Value) {
		err = &social.Error{Kind: social.Conflict, Field: "value", Detail: "is on the list already; remove that rule first"}
	}
	if err != nil {
		return r, err
	}
	if old.ID != "" {
		r.ID, r.CreatedAt, replaced = old.ID, old.CreatedAt, append(replaced, old)
	}
	return r, s.changeSignUpRules(tx, s.ruleEntry(by, social.ActAddSignUpRule, r), []social.SignUpRule{r}, replaced)
}

// sameValue returns the rules that admins have for the value of one. Each side of a split may have added it.
func (s *Service) sameValue(ctx context.Context, r social.SignUpRule) ([]social.SignUpRule, error) {
	rules, err := s.Policy.ReadRules(ctx, schema.SignUpRules(r.List, schema.RuleValue(r.Value), "", true, social.MaxPage))
	return slices.DeleteFunc(rules, func(other social.SignUpRule) bool { return other.User != r.User }), err
}

func (s *Service) checkNoAccess(ctx context.Context, by staff, r social.SignUpRule) error {
	if err := s.checkSparesOthers(ctx, by, r.Value); err != nil {
		return err
	}
	n, err := s.Rows.Count(ctx, schema.SignUpRules(r.List, schema.NoAccessRules, "", false, social.MaxNoAccess))
	if n >= social.MaxNoAccess {
		return social.Errorf(social.Conflict,
			"the limit is %d networks without access; remove some, or block only sign-ups", n).WithCode(social.CodeLimitReached)
	}
	return err
}

// RemoveSignUpRule removes a rule, as an admin.
func (s *Service) RemoveSignUpRule(ctx context.Context, who social.Identity, list social.SignUpList, id string) error {
	by, err := s.staff(ctx, who, social.RoleAdmin)
	if err != nil {
		return err
	}
	return txn.Run(ctx, social.Operators, func(tx context.Context) error {
		r, err := s.SignUpRule(tx, who, list, id)
		if err != nil {
			return err
		}
		same, err := s.sameValue(tx, r)
		if err != nil {
			return err
		}
		return s.changeSignUpRules(tx, s.ruleEntry(by, social.ActRemoveSignUpRule, r), nil, append(same, r))
	})
}

// ruleEntry names only domains, because the log is permanent, and all moderators read it.
func (s *Service) ruleEntry(by staff, act social.Act, r social.SignUpRule) social.Action {
	what := map[social.SignUpList]string{social.BlockedMailboxes: "a mailbox", social.BlockedNetworks: "a network", social.AllowedMailDomains: "the allowed domain " + r.Value}
	return s.entry(by, act, social.Operators, cmp.Or(what[r.List], r.Value))
}

// changeSignUpRules commits rules. The entry for the audit log may be zero.
func (s *Service) changeSignUpRules(ctx context.Context, entry social.Action, added, removed []social.SignUpRule) (err error) {
	var ms []store.Mutation
	for _, r := range added {
		ms = append(append(ms, schema.PutSignUpRule(r)...), policy.ListChanged(r)...)
	}
	for _, r := range removed {
		ms = append(append(ms, schema.RemoveSignUpRule(r)...), policy.ListChanged(r)...)
	}
	written := map[store.Key]bool{}
	ms = slices.DeleteFunc(ms, func(m store.Mutation) (again bool) {
		again, written[m.Key] = written[m.Key], true
		return again
	})
	if entry.ID == "" {
		_, err = s.Rows.Write(ctx, store.Write{Mutations: ms})
		return err
	}
	if err = s.commit(ctx, entry, ms...); err == nil {
		_ = s.Policy.Refresh(ctx) // otherwise this node applies it within a minute, like the others
	}
	return err
}

const maxRuleComment = 500

func (s *Service) newSignUpRule(list social.SignUpList, n social.NewSignUpRule) (r social.SignUpRule, err error) {
	r = social.SignUpRule{ID: social.OrderedID(0, s.Now()), List: list, NewSignUpRule: n}
	r.CreatedAt, r.ExpiresAt, r.Comment = social.TimeOf(r.ID), n.ExpiresAt.UTC(), tidy(n.Comment)
	switch r.Value, err = ruleValue(list, n.Value); {
	case err != nil:
	case utf8.RuneCountInString(r.Comment) > maxRuleComment:
		err = social.InvalidField("comment", "must have at most %d characters", maxRuleComment).
			WithCode(social.CodeTooLong).WithLimit(maxRuleComment)
	case !r.InForce(s.Now()) || r.ExpiresAt.Year() > 9999:
		err = social.InvalidField("expires_at", "must be in the future").WithCode(social.CodeNotInFuture)
	case list == social.AllowedMailDomains:
		if n.Effect != "" || !n.ExpiresAt.IsZero() {
			err = social.InvalidField("effect", "must be empty for an allowed domain, as must expires_at")
		}
	case n.Effect == "":
		r.Effect = social.EffectBlock
	case n.Effect != social.EffectApproval && n.Effect != social.EffectBlock && (n.Effect != social.EffectNoAccess || list != social.BlockedNetworks):
		err = social.InvalidField("effect", "must be approval, block or, for a network, no_access")
	}
	return r, err
}

// ruleValue normalizes an entry of a list.
func ruleValue(list social.SignUpList, typed string) (string, error) {
	switch typed = strings.TrimSpace(typed); list {
	case social.BlockedNetworks:
		if network, ok := policy.ParseNetwork(typed); ok {
			return network.String(), nil
		}
		return "", social.InvalidField("value", "must be an IP address, or a network such as 192.0.2.0/24")
	case social.BlockedMailboxes:
		if hash, err := hex.DecodeString(typed); err == nil && len(hash) == sha256.Size {
			return strings.ToLower(typed), nil
		}
		if a, err := mail.ParseAddress(strings.TrimPrefix(typed, "mailto:")); err == nil {
			return text.MailboxHashes(a.Address)[0], nil
		}
		return "", social.InvalidField("value", "must be an email address, or the SHA-256 of its canonical form")
	}
	typed = strings.TrimPrefix(strings.TrimPrefix(typed, "*@"), "@")
	isTopLevel := strings.HasPrefix(strings.TrimPrefix(typed, "*"), ".")
	if domain, ok := text.Domain(typed); ok && domain != "" && !strings.ContainsAny(domain, ":*") && (isTopLevel || text.IsDomainName(typed)) {
		return domain, nil
	}
	return "", social.InvalidField("value", "must be a domain name such as example.org")
}
