package moderation

import (
	"context"
	"fmt"
	"unicode/utf8"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// DomainRules lists the rules for domains, ordered by domain.
func (s *Service) DomainRules(ctx context.Context, who social.Identity) ([]social.DomainRule, error) {
	if _, err := s.staff(ctx, who, social.RoleModerator); err != nil {
		return nil, err
	}
	return txn.Result(ctx, social.Operators, s.Policy.DomainRules)
}

// domainActs has the entry of the audit log for each action of a rule.
var domainActs = map[social.DomainAction]social.Act{
	social.DomainSuspend: social.ActSuspendDomain, social.DomainLimit: social.ActLimitDomain,
	social.DomainNone: social.ActSetDomainRule, social.DomainAllow: social.ActAllowDomain,
}

// SetDomainRule sets the rule for a domain, as an admin. It replaces the domain's rule, if it has one.
func (s *Service) SetDomainRule(ctx context.Context, who social.Identity, domain string, n social.NewDomainRule) (rule social.DomainRule, _ error) {
	by, err := s.staff(ctx, who, social.RoleAdmin)
	if err == nil {
		rule, err = s.newDomainRule(domain, n)
	}
	if err != nil {
		return rule, err
	}
	return txn.Result(ctx, social.Operators, func(tx context.Context) (social.DomainRule, error) {
		rule := rule
		switch old, err := s.domainRule(tx, rule.Domain); {
		case err == nil:
			rule.CreatedAt, rule.Allowed = old.CreatedAt, rule.Allowed || old.Allowed && n.Action != social.DomainSuspend
		case social.KindOf(err) != social.NotFound:
			return rule, err
		default:
			if err := s.checkRoomForRules(tx, 1); err != nil {
				return rule, err
			}
		}
		return rule, s.changeDomains(tx, s.entry(by, domainActs[n.Action], social.Operators, rule.Domain), putDomainRule(rule))
	})
}

// EditDomainRule sets the rule that edit returns for a domain's current one, which is zero if it has none. edit runs
// again if that changes meanwhile.
func (s *Service) EditDomainRule(ctx context.Context, who social.Identity, domain string, edit func(social.DomainRule) (social.NewDomainRule, error)) (none social.DomainRule, _ error) {
	err := s.CheckAdmin(ctx, who)
	if err == nil {
		domain, err = social.ParseDomain(domain)
	}
	if err != nil {
		return none, err
	}
	return txn.Result(ctx, social.Operators, func(tx context.Context) (social.DomainRule, error) {
		old, err := s.domainRule(tx, domain)
		if err != nil && social.KindOf(err) != social.NotFound {
			return none, err
		}
		n, err := edit(old)
		if err != nil {
			return none, err
		}
		return s.SetDomainRule(tx, who, domain, n)
	})
}

func (s *Service) newDomainRule(domain string, n social.NewDomainRule) (rule social.DomainRule, err error) {
	n.Comment, n.PublicComment = text.Lines(n.Comment), text.Lines(n.PublicComment)
	rule = social.DomainRule{NewDomainRule: n, Allowed: n.Action == social.DomainAllow, CreatedAt: social.TimeOf(s.newID(social.Operators))}
	switch rule.Domain, err = social.ParseDomain(domain); {
	case err != nil:
	case domainActs[n.Action] == "":
		err = social.InvalidField("action", "must be suspend, limit, none or allow")
	case utf8.RuneCountInString(n.Comment) > social.MaxDomainComment:
		err = social.InvalidField("comment", "must have at most %d characters", social.MaxDomainComment).
			WithCode(social.CodeTooLong).WithLimit(social.MaxDomainComment)
	case utf8.RuneCountInString(n.PublicComment) > social.MaxDomainComment:
		err = social.InvalidField("public_comment", "must have at most %d characters", social.MaxDomainComment).
			WithCode(social.CodeTooLong).WithLimit(social.MaxDomainComment)
	}
	return rule, err
}

func putDomainRule(rule social.DomainRule) store.Mutation {
	return store.Mutation{Key: schema.DomainRule(rule.Domain), Op: store.Put, Value: schema.Document(rule)}
}

func (s *Service) domainRule(ctx context.Context, domain string) (social.DomainRule, error) {
	row, err := s.first(ctx, schema.DomainRule(domain))
	if social.KindOf(err) == social.NotFound {
		err = social.Errorf(social.NotFound, "there is no rule for %s", domain)
	}
	if err != nil {
		return social.DomainRule{}, err
	}
	return schema.DecodeDocument[social.DomainRule](row)
}

func (s *Service) checkRoomForRules(ctx context.Context, more int) error {
	count, err := s.Rows.Count(ctx, schema.Of(schema.FamilyDomainRule, social.Operators, "", false, social.MaxDomainRules))
	if err != nil {
		return fmt.Errorf("count the rules for domains: %w", err)
	}
	if count+more > social.MaxDomainRules {
		return social.Errorf(social.Conflict,
			"the limit is %d rules for domains, and there are %d; remove some first", social.MaxDomainRules, count).
			WithCode(social.CodeLimitReached)
	}
	return nil
}

// RemoveDomainRule removes the rule for a domain, as an admin. If a block list has made it, no list makes it again.
func (s *Service) RemoveDomainRule(ctx context.Context, who social.Identity, domain string) error {
	by, err := s.staff(ctx, who, social.RoleAdmin)
	if err != nil {
		return err
	}
	if domain, err = social.ParseDomain(domain); err != nil {
		return err
	}
	rule, err := s.domainRule(ctx, domain)
	var ms []store.Mutation
	if rule.Subscription != "" {
		ms, err = s.overrule(ctx, domain)
	}
	if err != nil {
		return err
	}
	return s.changeDomains(ctx, s.entry(by, social.ActRemoveDomainRule, social.Operators, domain), append(ms, store.Mutation{Key: schema.DomainRule(domain), Op: store.Remove})...)
}

// SetDomainAllowed puts a domain on the allow list or takes it off, as an admin, and keeps the rest of its rule.
func (s *Service) SetDomainAllowed(ctx context.Context, who social.Identity, domain string, allowed bool) (rule social.DomainRule, _ error) {
	by, err := s.staff(ctx, who, social.RoleAdmin)
	if err == nil {
		domain, err = social.ParseDomain(domain)
	}
	if err != nil {
		return rule, err
	}
	return txn.Result(ctx, social.Operators, func(tx context.Context) (social.DomainRule, error) {
		rule, err := s.domainRule(tx, domain)
		switch {
		case allowed && social.KindOf(err) == social.NotFound:
			return s.SetDomainRule(tx, who, domain, social.NewDomainRule{Action: social.DomainAllow})
		case err != nil || rule.Allowed == allowed:
			return rule, err
		case rule.Action == social.DomainSuspend:
			return rule, social.Errorf(social.Conflict, "%s is suspended; remove that rule first", domain)
		case !rule.Restricts():
			return rule, s.RemoveDomainRule(tx, who, domain)
		case rule.Action == social.DomainAllow:
			rule.Action = social.DomainNone
		}
		rule.Allowed, rule.Subscription = allowed, ""
		return rule, s.changeDomains(tx, s.entry(by, social.ActSetDomainRule, social.Operators, domain), putDomainRule(rule))
	})
}

// LiftDomainRule is RemoveDomainRule, except that a domain on the allow list stays there.
func (s *Service) LiftDomainRule(ctx context.Context, who social.Identity, domain string) error {
	return txn.Run(ctx, social.Operators, func(tx context.Context) error {
		rule, err := s.domainRule(tx, domain)
		if err != nil || !rule.Allowed {
			return s.RemoveDomainRule(tx, who, domain)
		}
		_, err = s.SetDomainRule(tx, who, domain, social.NewDomainRule{Action: social.DomainAllow})
		return err
	})
}

func (s *Service) changeDomains(ctx context.Context, entry social.Action, ms ...store.Mutation) error {
	if err := s.commit(ctx, entry, append(ms, s.Policy.DomainsChanged()...)...); err != nil {
		return err
	}
	return s.Policy.Refresh(ctx)
}
