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

// undoMoves ends the moves that have led away from a provider's issuer, and with withOwn the one that led to it.
// The links that were made since are stored as if they were older, although their subjects can be other people here.
// So the operator must keep them, or they are removed.
func (s *Service) undoMoves(ctx context.Context, p *schema.Provider, withOwn bool) error {
	from, own := p.LinkIssuer(), p.MovedAt[p.Issuer]
	var since time.Time
	for issuer, earlier := range p.Moves {
		at := p.MovedAt[issuer]
		if isLater := earlier == from && at.After(own); isLater || withOwn && issuer == p.Issuer {
			delete(p.Moves, issuer)
			delete(p.MovedAt, issuer)
			if since.IsZero() || at.Before(since) {
				since = at
			}
		}
	}
	if since.IsZero() || p.Links == social.KeepLinks {
		return nil
	}
	return s.eachLink(ctx, func(l social.IdentityLink) error {
		switch {
		case l.Issuer != from || l.LinkedAt.Before(since):
			return nil
		case p.Links == social.DropLinks:
			return s.RemoveLink(ctx, l.User)
		}
		return &social.Error{Kind: social.Conflict, Field: "links", Detail: fmt.Sprintf(
			"is required, because accounts such as @%s were linked at a later issuer; keep those links if this one has "+
				"the same people under the same subjects, and otherwise drop them", l.Username)}
	})
}

// settleLinks decides whether next takes over the links of an earlier issuer. If any would stop working, the operator
// must say.
func (s *Service) settleLinks(ctx context.Context, old schema.Provider, next *schema.Provider) error {
	choice := next.Links
	next.Moves, next.MovedAt = map[string]string{}, map[string]time.Time{}
	maps.Copy(next.Moves, old.Moves)
	maps.Copy(next.MovedAt, old.MovedAt)
	if choice == "" && old.Issuer == next.Issuer {
		return nil
	}
	isRevision := old.Issuer == "" || old.Issuer == next.Issuer // after a removal, or of a choice
	drops := choice == social.DropLinks
	if err := s.undoMoves(ctx, next, drops && isRevision); err != nil || drops {
		return err
	}
	counts, err := s.countLinks(ctx)
	from := old.LinkIssuer()
	if isRevision {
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
