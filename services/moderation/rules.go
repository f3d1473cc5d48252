package moderation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"grapevine/services/moderation/policy"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// Settings returns the community's settings, which are public.
func (s *Service) Settings(ctx context.Context) (social.Settings, error) {
	return s.Policy.Settings(ctx)
}

// Challenge returns a proof of work for signing up with a username.
func (s *Service) Challenge(username string) (social.Challenge, error) {
	return s.Policy.Challenge(username)
}

// Configure changes settings, and returns them all.
func (s *Service) Configure(ctx context.Context, who social.Identity, patch social.SettingsPatch) (social.Settings, error) {
	by, err := s.staff(ctx, who, social.RoleAdmin)
	if err == nil && by != operator && patch.RequireStaffTwoFactor != nil && *patch.RequireStaffTwoFactor {
		err = s.Users.CheckHasFactor(ctx, by.id)
	}
	if err == nil {
		err = txn.Run(ctx, social.Operators, func(tx context.Context) error {
			domain, err := s.Policy.CheckFederation(tx, patch)
			if err != nil {
				return err
			}
			ms, err := s.Policy.PatchMutations(ctx, patch)
			if err != nil {
				return err
			}
			return s.commit(tx, s.entry(by, social.ActSettings, social.Operators, string(schema.Document(patch))), append(ms, domain...)...)
		})
	}
	if err == nil && (patch.Federation != nil || patch.SignedFetches != nil || patch.RemoteDays != nil || patch.RestrictModerators != nil || patch.IPDays != nil || patch.RequireStaffTwoFactor != nil) {
		err = s.Policy.Refresh(ctx)
	}
	if err == nil && patch.MembersOnly != nil {
		err = s.Policy.ReadAccess(ctx) // so that this node applies it before it replies
	}
	if err != nil {
		return social.Settings{}, err
	}
	return s.Settings(ctx)
}

// Filters lists the filters, ordered by phrase.
func (s *Service) Filters(ctx context.Context, who social.Identity) ([]social.Filter, error) {
	_, all, err := s.filters(ctx, who)
	slices.SortFunc(all, func(a, b social.Filter) int { return strings.Compare(a.Phrase, b.Phrase) })
	return all, err
}

func (s *Service) filters(ctx context.Context, who social.Identity) (staff, []social.Filter, error) {
	by, err := s.staff(ctx, who, social.RoleModerator)
	if err != nil {
		return by, nil, err
	}
	all, err := s.Policy.Filters(ctx)
	return by, all, err
}

// AddFilter filters a phrase in everything that is written from now on. It replaces any filter with
// the same phrase.
func (s *Service) AddFilter(ctx context.Context, who social.Identity, n social.NewFilter) (social.Filter, error) {
	n.Phrase = strings.TrimSpace(n.Phrase)
	f := social.Filter{ID: social.DerivedID(0, time.UnixMilli(0), text.Word(n.Phrase)), NewFilter: n}
	return txn.Result(ctx, social.Operators, func(tx context.Context) (social.Filter, error) {
		by, all, err := s.filters(tx, who)
		switch {
		case err != nil:
			return f, err
		case text.NewPhrases([]string{n.Phrase}).Len() == 0:
			return f, social.InvalidField("phrase", "must contain a word or a URL")
		case len(all) >= social.MaxFilters:
			return f, social.Errorf(social.Conflict, "the limit of %d filters has been reached; remove one first", len(all)).
				WithCode(social.CodeLimitReached)
		}
		return f, s.commit(tx, s.entry(by, social.ActAddFilter, social.Operators, n.Action+": "+n.Phrase),
			store.Mutation{Key: schema.Filter(f.ID), Op: store.Put, Value: schema.Document(f)})
	})
}

// RemoveFilter removes a filter.
func (s *Service) RemoveFilter(ctx context.Context, who social.Identity, id string) error {
	return txn.Run(ctx, social.Operators, func(tx context.Context) error {
		by, all, err := s.filters(tx, who)
		if err != nil {
			return err
		}
		i := slices.IndexFunc(all, func(f social.Filter) bool { return f.ID == id })
		if i < 0 {
			return social.Errorf(social.NotFound, "there is no filter %.40q", id)
		}
		return s.commit(tx, s.entry(by, social.ActRemoveFilter, social.Operators, all[i].Phrase), store.Mutation{Key: schema.Filter(id), Op: store.Remove})
	})
}

// Invite creates an invitation.
func (s *Service) Invite(ctx context.Context, who social.Identity, n social.NewInvite) (social.Invite, error) {
	by, err := s.staff(ctx, who, social.RoleModerator)
	if err != nil {
		return social.Invite{}, err
	}
	now, code := s.Now(), s.newID(who.User)
	expires := *cmp.Or(n.ExpiresAt, new(now.AddDate(0, 0, 7).Truncate(time.Second)))
	if !expires.After(now) || expires.After(now.AddDate(10, 0, 0)) {
		return social.Invite{}, social.InvalidField("expires_at", "must be within the next ten years")
	}
	once := txn.Once{Rows: s.Rows, Now: s.Now, User: who.User, Scope: "invite", Key: n.Key}
	return txn.Perform(ctx, once, s.Policy.Invite, func(remember txn.Remember) (social.Invite, error) {
		invite := social.Invite{Code: code, URL: "/#/join/" + code, MaxUses: cmp.Or(n.MaxUses, 1), ExpiresAt: expires.UTC()}
		issuer, err := s.issuerField(ctx, who)
		if err != nil {
			return invite, err
		}
		w := store.Write{Mutations: []store.Mutation{
			{Key: schema.Invite(code), Op: store.Put, Value: schema.Document(invite), Fields: []store.FieldValue{issuer}},
		}}
		if err := remember(&w, code); err != nil {
			return invite, err
		}
		if by != operator {
			invite.Issuer = by.id
		}
		return invite, s.commit(ctx, s.entry(by, social.ActInvite, code, terms(invite)), w.Mutations...)
	})
}

// termsFormat is how the audit log stores an invitation's uses and expiry.
const termsFormat = "for %d, until %s"

func terms(i social.Invite) string {
	return fmt.Sprintf(termsFormat, i.MaxUses, i.ExpiresAt.Format(time.RFC3339))
}

// Invites lists the invitations, newest first.
func (s *Service) Invites(ctx context.Context, who social.Identity, pageReq social.PageRequest) (social.Page[social.Invite], store.Coverage, error) {
	if _, err := s.staff(ctx, who, social.RoleModerator); err != nil {
		return social.Page[social.Invite]{}, store.Coverage{}, err
	}
	return s.Policy.Invites(ctx, pageReq)
}

// EnableInvite makes who the issuer of an invitation, so that it outlasts its former issuer, or works again.
func (s *Service) EnableInvite(ctx context.Context, who social.Identity, code string) error {
	by, err := s.staff(ctx, who, social.RoleModerator)
	if err != nil {
		return err
	}
	invite, err := s.Policy.Invite(ctx, code)
	if err != nil {
		return err
	}
	issuer, err := s.issuerField(ctx, who)
	if err != nil {
		return err
	}
	logged := s.entry(by, social.ActInvite, invite.Code, terms(invite))
	return s.commit(ctx, logged, schema.Set(schema.Invite(invite.Code), issuer))
}

// EndInvite deletes an invitation. Accounts that were created with it are unaffected.
func (s *Service) EndInvite(ctx context.Context, who social.Identity, code string) error {
	by, err := s.staff(ctx, who, social.RoleModerator)
	if err != nil {
		return err
	}
	invite, err := s.Policy.Invite(ctx, code)
	if err != nil {
		return err
	}
	ms := []store.Mutation{{Key: schema.Invite(invite.Code), Op: store.Remove}}
	for use := range invite.Uses {
		ms = append(ms, store.Mutation{Key: schema.InviteUse(invite.Code, use), Op: store.Remove})
	}
	return s.commit(ctx, s.entry(by, social.ActEndInvite, invite.Code, terms(invite)), ms...)
}

// SetProvider stores the provider of single sign-on for the operator, or removes it if it is zero. It returns once all nodes apply that.
func (s *Service) SetProvider(ctx context.Context, p schema.Provider) error {
	logged := s.entry(operator, social.ActSingleSignOn, social.Operators, cmp.Or(p.Issuer, "off"))
	if p.Only {
		logged.Reason += ", as the only way to log in"
	}
	if err := s.commit(ctx, logged, store.Mutation{Key: schema.ProviderSetting(), Op: store.Put, Value: schema.Document(p)}); err != nil {
		return err
	}
	return errors.Join(s.Policy.Refresh(ctx), policy.AwaitNodes(ctx))
}

// RecordLinkChange adds to the audit log that the operator has changed an account's link to single sign-on.
func (s *Service) RecordLinkChange(ctx context.Context, u social.User, what string) error {
	return s.commit(ctx, s.entryOn(operator, social.ActRelink, u, what))
}
