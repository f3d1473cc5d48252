package sso

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

// Links lists the accounts that are linked to single sign-on.
func (s *Service) Links(ctx context.Context, pageReq social.PageRequest) (social.Page[social.IdentityLink], error) {
	return s.cfg.Users.Links(ctx, pageReq)
}

// LinkOf returns the link of the account that ref names, or NotFound.
func (s *Service) LinkOf(ctx context.Context, ref string) (social.IdentityLink, error) {
	return s.cfg.Users.LinkOf(ctx, ref)
}

// RemoveLink unlinks the account that ref names, for the operator.
func (s *Service) RemoveLink(ctx context.Context, ref string) error {
	l, err := s.LinkOf(ctx, ref)
	if err == nil {
		err = s.cfg.Record(ctx, social.User{ID: l.User, Username: l.Username}, "removed it")
	}
	if err != nil {
		return err
	}
	return s.cfg.Users.RemoveLinks(ctx, l.User)
}

// SetLink links the account that ref names to a person at the current provider, for the operator.
func (s *Service) SetLink(ctx context.Context, ref string, to social.LinkTarget) (none social.IdentityLink, _ error) {
	if (strings.TrimSpace(to.Subject) == "") == (to.From == "") {
		return none, social.InvalidField("subject", "set either this or from")
	}
	p, err := s.configured(ctx)
	if err != nil {
		return none, err
	}
	u, _, err := s.cfg.Users.Inspect(ctx, ref)
	if err != nil {
		return none, err
	}
	person, from, what := claimed(p, to.Subject), social.User{}, "linked another person"
	if to.From != "" {
		if from, person, err = s.personOf(ctx, p, to.From); err != nil {
			return none, err
		}
		if from.ID == u.ID {
			return none, social.InvalidField("from", "must be another account")
		}
		what = "moved it from @" + from.Username
	}
	if err := s.cfg.Users.Relink(ctx, u.ID, person, from.ID); err != nil {
		return none, err
	}
	if err := s.cfg.Record(ctx, u, what); err != nil {
		return none, err
	}
	return s.LinkOf(ctx, u.ID)
}

// personOf returns the account that ref names, and whom it is linked to at a provider.
func (s *Service) personOf(
	ctx context.Context, p schema.Provider, ref string,
) (u social.User, none social.ExternalIdentity, err error) {
	if u, _, err = s.cfg.Users.Inspect(ctx, ref); err != nil {
		return u, none, err
	}
	people, err := s.cfg.Users.Identities(ctx, u.ID)
	if err != nil {
		return u, none, err
	}
	for _, person := range people {
		if person.Issuer == p.LinkIssuer() {
			return u, person, nil
		}
	}
	return u, none, social.InvalidField("from", "must be an account that is linked to %s", p.Name)
}

// eachLink visits the link of every account, until the first error.
func (s *Service) eachLink(ctx context.Context, visit func(social.IdentityLink) error) error {
	pageReq := social.PageRequest{Limit: social.MaxPage}
	for {
		page, err := s.Links(ctx, pageReq)
		if err != nil {
			return err
		}
		for _, l := range page.Items {
			if err := visit(l); err != nil {
				return err
			}
		}
		if pageReq.Cursor = page.Next; page.Next == "" {
			return nil
		}
	}
}

// countLinks returns the number of linked accounts by issuer.
func (s *Service) countLinks(ctx context.Context) (map[string]int, error) {
	counts := map[string]int{}
	return counts, s.eachLink(ctx, func(l social.IdentityLink) error {
		counts[l.Issuer]++
		return nil
	})
}

// takeBackMove ends an issuer's use of the links of an earlier one, if it has any. It removes the links that were made
// meanwhile: they are stored under the earlier issuer, where the same subject can be another person.
func (s *Service) takeBackMove(ctx context.Context, p *schema.Provider, issuer string) error {
	from, since := p.Moves[issuer], p.MovedAt[issuer]
	delete(p.Moves, issuer)
	delete(p.MovedAt, issuer)
	if since.IsZero() {
		return nil
	}
	return s.eachLink(ctx, func(l social.IdentityLink) error {
		if l.Issuer != from || l.LinkedAt.Before(since) {
			return nil
		}
		return s.RemoveLink(ctx, l.User)
	})
}

// settleLinks decides whether next takes over the links of an earlier issuer. If any would stop working, the operator
// must say.
func (s *Service) settleLinks(ctx context.Context, old schema.Provider, next *schema.Provider) error {
	choice := next.Links
	next.Moves, next.MovedAt = map[string]string{}, map[string]time.Time{}
	maps.Copy(next.Moves, old.Moves)
	maps.Copy(next.MovedAt, old.MovedAt)
	if choice == social.DropLinks { // they may have been kept by mistake
		if isReturn := old.Moves[old.Issuer] == next.Issuer; isReturn {
			return s.takeBackMove(ctx, next, old.Issuer)
		}
		return s.takeBackMove(ctx, next, next.Issuer)
	} else if choice == "" && old.Issuer == next.Issuer {
		return nil
	}
	counts, err := s.countLinks(ctx)
	from := old.LinkIssuer()
	if old.Issuer == "" || old.Issuer == next.Issuer { // after a removal, or to revise a choice
		from = next.LinkIssuer()
		for _, issuer := range slices.Sorted(maps.Keys(counts)) {
			if counts[issuer] > counts[from] {
				from = issuer
			}
		}
	}
	switch {
	case err != nil || from == next.LinkIssuer() || counts[from] == 0:
		return err
	case choice == "":
		return &social.Error{Kind: social.Conflict, Field: "links", Detail: fmt.Sprintf(
			"is required, because the links of %s to %s would stop working; keep them if the new issuer has the "+
				"same people under the same subjects, and otherwise drop them", accounts(counts[from]), from)}
	case !s.cfg.Version.Enables(schema.MovedIssuers):
		return social.ErrUpgrading
	}
	next.Moves[next.Issuer], next.MovedAt[next.Issuer] = from, s.cfg.Now().UTC()
	next.Imported.Claim, next.Imported.TrustsEmail = old.Imported.Claim, old.Imported.TrustsEmail
	return nil
}

func accounts(n int) string {
	if n == 1 {
		return "1 account"
	}
	return fmt.Sprint(n, " accounts")
}
