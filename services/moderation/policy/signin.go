package policy

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"slices"

	"grapevine/services/platform/lookup"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// Provider returns the community's provider of single sign-on. It fails only on a node that has never read the rules.
func (s *Service) Provider(ctx context.Context) (schema.Provider, error) {
	r, err := s.known(ctx)
	return r.provider, err
}

// RequiresStaffTwoFactor returns the setting of that name. It fails like Provider.
func (s *Service) RequiresStaffTwoFactor(ctx context.Context) (bool, error) {
	r, err := s.known(ctx)
	return r.RequireStaffTwoFactor, err
}

// known is cached for the rules whose defaults would open something.
func (s *Service) known(ctx context.Context) (*rules, error) {
	if s.last.Load() != nil {
		return s.cached(ctx), nil
	}
	ctx, cancel := context.WithTimeout(ctx, maxAge)
	defer cancel()
	r, err := s.read(ctx)
	if err != nil {
		return new(rules), social.Errorf(social.Unavailable, "this node cannot reach the community's settings yet; try again in a moment")
	}
	return r, nil
}

// forMethod returns the settings as they apply to a sign-up with a password, or to one by single sign-on.
func forMethod(settings social.Settings, n social.NewUser) (social.Settings, error) {
	sso := settings.SingleSignOn
	switch {
	case n.External.ID != "":
		if settings.ProofOfWork = false; sso.AdmitsAll {
			settings.SignUp = social.SignUpOpen
		}
	case sso.Only:
		return settings, social.Errorf(social.Forbidden,
			"single sign-on is the only way to sign up here; log in with %s in a browser", sso.Name).
			WithCode(social.CodeSSORequired)
	}
	return settings, nil
}

// IdentityHash returns the value of a rule in social.BlockedMailboxes that blocks a person at a provider.
func IdentityHash(identity string) string {
	return fmt.Sprintf("%x", sha256.Sum256([]byte("identity "+identity)))
}

// checkPerson refuses a person whose identity is blocked, or whose address at the provider is, whichever they enter.
func (s *Service) checkPerson(ctx context.Context, inUse []social.SignUpList, person social.ExternalIdentity) error {
	if person.ID == "" {
		return nil
	}
	var ranges []store.Range
	if slices.Contains(inUse, social.BlockedMailDomains) {
		ranges = covering(social.BlockedMailDomains, person.Email)
	}
	if slices.Contains(inUse, social.BlockedMailboxes) {
		ranges = append(ranges, covering(social.BlockedMailboxes, person.Email)...)
		for _, id := range []string{person.ID, cmp.Or(person.FormerID, person.ID)} {
			value := schema.RuleValue(IdentityHash(id))
			ranges = append(ranges, schema.SignUpRules(social.BlockedMailboxes, value, "", true, social.MaxPage))
		}
	}
	rules, err := s.ReadRules(ctx, ranges...)
	blocks := func(r social.SignUpRule) bool { return r.InForce(s.Now()) && r.Effect != social.EffectApproval }
	if slices.ContainsFunc(rules, blocks) {
		return social.Errorf(social.Forbidden, "this community accepts no sign-up or link from you; contact the moderators").
			WithCode(social.CodeSignUpRefused)
	}
	return err
}

// CheckIdentity refuses a person whose identity is blocked.
func (s *Service) CheckIdentity(ctx context.Context, person social.ExternalIdentity) error {
	person.Email = "" // rules on addresses do not apply to members
	return s.checkPerson(ctx, []social.SignUpList{social.BlockedMailboxes}, person)
}

// SuspensionRule returns the rule by which a suspension blocks the hash of a mailbox or an identity.
func SuspensionRule(a social.Action, hash string) social.SignUpRule {
	return social.SignUpRule{
		ID: social.DerivedID(0, a.CreatedAt, a.ID, hash), List: social.BlockedMailboxes, CreatedAt: a.CreatedAt,
		User: a.User, Username: a.Username,
		NewSignUpRule: social.NewSignUpRule{Value: hash, Effect: social.EffectBlock, ExpiresAt: a.EndsAt},
	}
}

// BlockPeople adds a rule for each person whom the suspensions of an account have not blocked.
func (s *Service) BlockPeople(ctx context.Context, user string, people []social.ExternalIdentity) error {
	history, err := lookup.History(ctx, s.Rows, user)
	var ms []store.Mutation
	for _, e := range history {
		if e.Action.Action != social.ActSuspend || history.IsUndone(e.ID) {
			continue
		}
		for _, person := range people {
			if hash := IdentityHash(person.ID); !slices.Contains(e.Mailboxes, hash) {
				ms = append(ms, schema.PutSignUpRule(SuspensionRule(e.Action, hash))...)
			}
		}
	}
	if len(ms) == 0 {
		return err
	}
	ms = append(ms, ListChanged(social.SignUpRule{List: social.BlockedMailboxes})...)
	if _, err := s.Rows.Write(ctx, store.Write{Mutations: ms}); err != nil {
		return fmt.Errorf("block the single sign-on of %s: %w", user, err)
	}
	return nil
}

// KnownSettings returns the settings that this node last read, without reading, and whether they have a provider.
func (s *Service) KnownSettings() (_ social.Settings, hasProvider bool) {
	r := s.last.Load()
	if r == nil {
		return social.Settings{}, false
	}
	return r.Settings, r.provider.Issuer != ""
}
