package moderation

import (
	"context"
	"fmt"

	"grapevine/services/moderation/policy"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// DomainRules lists the rules for domains, ordered by domain.
func (s *Service) DomainRules(ctx context.Context, who social.Identity) ([]social.DomainRule, error) {
	if _, err := s.staff(ctx, who, social.RoleModerator); err != nil {
		return nil, err
	}
	return s.Policy.DomainRules(ctx)
}

// SetDomainRule blocks or allows a domain, as an admin. It replaces the domain's rule, if it has one.
func (s *Service) SetDomainRule(ctx context.Context, who social.Identity, domain string, n social.NewDomainRule) (rule social.DomainRule, _ error) {
	by, err := s.staff(ctx, who, social.RoleAdmin)
	if err != nil {
		return rule, err
	}
	if domain, err = policy.ParseDomain(domain); err != nil {
		return rule, err
	}
	act, ok := map[social.DomainAction]social.Act{social.DomainBlock: social.ActBlockDomain, social.DomainAllow: social.ActAllowDomain}[n.Action]
	if !ok {
		return rule, social.InvalidField("action", "must be block or allow")
	}
	count, err := s.Rows.Count(ctx, schema.Of(schema.FamilyDomainRule, social.Operators, "", false, social.MaxDomainRules))
	if err != nil {
		return rule, fmt.Errorf("count the rules for domains: %w", err)
	}
	if count == social.MaxDomainRules { // a rule can still be replaced
		if _, err := s.first(ctx, schema.DomainRule(domain)); social.KindOf(err) == social.NotFound {
			return rule, social.Errorf(social.Conflict, "the limit of %d rules for domains has been reached; remove one first", count)
		} else if err != nil {
			return rule, err
		}
	}
	entry := s.entry(by, act, social.Operators, domain)
	rule = social.DomainRule{Domain: domain, Action: n.Action, Comment: n.Comment, CreatedAt: entry.CreatedAt}
	return rule, s.changeDomain(ctx, entry, store.Mutation{Key: schema.DomainRule(domain), Op: store.Put, Value: schema.Document(rule)})
}

// RemoveDomainRule removes the rule for a domain, as an admin.
func (s *Service) RemoveDomainRule(ctx context.Context, who social.Identity, domain string) error {
	by, err := s.staff(ctx, who, social.RoleAdmin)
	if err != nil {
		return err
	}
	if domain, err = policy.ParseDomain(domain); err != nil {
		return err
	}
	if _, err := s.first(ctx, schema.DomainRule(domain)); social.KindOf(err) == social.NotFound {
		return social.Errorf(social.NotFound, "there is no rule for %s", domain)
	} else if err != nil {
		return err
	}
	return s.changeDomain(ctx, s.entry(by, social.ActRemoveDomainRule, social.Operators, domain), store.Mutation{Key: schema.DomainRule(domain), Op: store.Remove})
}

func (s *Service) changeDomain(ctx context.Context, entry social.Action, m store.Mutation) error {
	if err := s.commit(ctx, entry, m, policy.DomainsChanged()); err != nil {
		return err
	}
	return s.Policy.Refresh(ctx)
}
