package policy

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"grapevine/services/platform/issuers"
	"grapevine/services/platform/paging"
	"grapevine/services/platform/ratelimit"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

var errNoInvite = &social.Error{
	Kind: social.Forbidden, Code: social.CodeInviteInvalid, Field: "invite",
	Detail: "is invalid, used up or expired; ask for a new one",
}

// Precheck returns the error with which Admit would reject a sign-up now.
func (s *Service) Precheck(ctx context.Context, n social.NewUser) error {
	_, _, err := s.checkSignUp(ctx, n)
	return err
}

// Admit accepts a sign-up request, and counts the use of its invitation. Each side of a network split may use up an invitation's
// remaining uses.
func (s *Service) Admit(ctx context.Context, n social.NewUser) (social.Admission, error) {
	a, invite, err := s.checkSignUp(ctx, n)
	if err == nil && isFirstAdmin(n) {
		return a, s.admitFirstAdmin(ctx)
	}
	if err != nil || invite.Code == "" {
		return a, err
	}
	return a, txn.RunSerial(ctx, invite.Code, func(tx context.Context) error {
		used, err := s.Rows.Count(tx, uses(invite))
		if err != nil {
			return fmt.Errorf("count the uses of an invitation: %w", err)
		}
		if used >= invite.MaxUses {
			return errNoInvite
		}
		_, err = s.Rows.Write(tx, store.Write{Mutations: []store.Mutation{{Key: schema.InviteUse(invite.Code, used), Op: store.Put, If: store.IfAbsent}}})
		return err
	})
}

// checkSignUp decides on a sign-up, and returns its invitation if one applies.
func (s *Service) checkSignUp(ctx context.Context, n social.NewUser) (a social.Admission, invite social.Invite, err error) {
	settings, further, err := s.latestSettings(ctx)
	if err == nil {
		settings, err = forMethod(settings, n)
	}
	switch {
	case s.Takeover(ctx).Copying: // the name may be one that has not been copied yet
		return a, invite, social.ErrCopying
	case n.External.Key != nil: // the operator has let the application decide who joins, but suspensions hold
		return a, invite, s.CheckIdentity(ctx, n.External)
	case isFirstAdmin(n):
		return social.Admission{Role: social.RoleAdmin}, invite, s.checkFirstAdmin(ctx, n.Invite)
	case err == nil:
		invite, err = s.checkMode(ctx, settings.SignUp, n.Invite)
	}
	var work string
	var expires time.Time
	if err == nil && settings.ProofOfWork {
		work, expires, err = s.checkProof(n)
	}
	if err != nil {
		return a, invite, err
	}
	if a, err = s.applyLists(ctx, further.lists, n.Email, ratelimit.Client(ctx)); err == nil {
		err = s.checkPerson(ctx, further.lists, n.External)
	}
	if errors.Is(err, store.ErrUnavailable) || errors.Is(err, context.DeadlineExceeded) {
		a, err = social.Admission{NeedsApproval: true, Why: RulesNotReached}, nil
	}
	a.Work, a.WorkExpires = work, expires
	a.NeedsApproval = a.NeedsApproval || settings.SignUp == social.SignUpApproval && invite.Code == ""
	a.NeedsConfirmation = (a.NeedsConfirmation || settings.RequireEmail) && !n.HasVerifiedEmail()
	if err == nil && a.NeedsConfirmation && n.Email == "" {
		err = errNoAddress
	}
	return a, invite, err
}

// RulesNotReached is the summary of a sign-up that is in the queue because its node could not apply the rules.
const RulesNotReached = "The rules for sign-ups could not be reached"

// checkMode refuses a sign-up that a mode does not allow, and returns its invitation if one applies.
func (s *Service) checkMode(ctx context.Context, mode social.SignUpMode, code string) (invite social.Invite, err error) {
	switch {
	case mode == social.SignUpOpen, mode == social.SignUpApproval && code == "":
		return invite, nil
	case mode == social.SignUpClosed:
		return invite, social.Errorf(social.Forbidden, "this community is closed to new accounts").
			WithCode(social.CodeSignUpClosed)
	case code == "":
		return invite, &social.Error{
			Kind: social.Forbidden, Code: social.CodeInviteRequired, Field: "invite",
			Detail: "is required to sign up here; ask a moderator for one",
		}
	}
	invite, err = s.Invite(ctx, code)
	admits := invite.Uses < invite.MaxUses && s.Now().Before(invite.ExpiresAt) && invite.EndedBy == ""
	if social.KindOf(err) == social.NotFound || err == nil && !admits {
		err = errNoInvite
	}
	return invite, err
}

// Invite returns an invitation with its uses, or NotFound.
func (s *Service) Invite(ctx context.Context, code string) (social.Invite, error) {
	code = strings.TrimSpace(code)
	key := schema.Invite(strings.ToUpper(code))
	if _, isOurs := social.SlotOf(key.Sort); !isOurs {
		key = schema.Invite(schema.ForeignInvite(code))
	}
	rows, err := s.Rows.GetMany(ctx, []store.Key{key})
	if err != nil {
		return social.Invite{}, fmt.Errorf("read an invitation: %w", err)
	}
	if !rows[0].Exists() {
		return social.Invite{}, social.Errorf(social.NotFound, "there is no such invitation")
	}
	invites, err := s.invitesIn(ctx, []store.Entry{{Key: key, Row: rows[0]}})
	if err != nil {
		return social.Invite{}, err
	}
	return invites[0], nil
}

// Invites lists the invitations with their uses, newest first.
func (s *Service) Invites(ctx context.Context, pageReq social.PageRequest) (social.Page[social.Invite], store.Coverage, error) {
	rows, coverage, err := paging.Index(ctx, s.Rows, schema.Invite(""), pageReq,
		func(e store.Entry) (store.Entry, error) { return e, nil }, nil)
	page := social.Page[social.Invite]{Next: rows.Next}
	if err == nil {
		page.Items, err = s.invitesIn(ctx, rows.Items)
	}
	return page, coverage, err
}

// Issuers returns the service that knows the issuers of invitations.
func (s *Service) Issuers() issuers.Service { return issuers.Service{Rows: s.Rows, Secrets: s.Secrets} }

// invitesIn returns the invitations in some rows, with their uses.
func (s *Service) invitesIn(ctx context.Context, entries []store.Entry) ([]social.Invite, error) {
	invites, err := s.Issuers().Invitations(ctx, entries)
	if err != nil {
		return nil, err
	}
	ranges := make([]store.Range, len(invites))
	for i, invite := range invites {
		ranges[i] = uses(invite)
	}
	counts, err := s.Rows.CountMany(ctx, ranges)
	for i, n := range counts {
		invites[i].Uses = n
	}
	return invites, err
}

func uses(i social.Invite) store.Range {
	return schema.Of(schema.FamilyInviteUse, i.Code, "", false, i.MaxUses)
}
