package users

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

const (
	pending     = "the account is pending a moderator's approval"
	awaitsEmail = "the account is missing a confirmed email address"
)

var (
	errPending     = social.Errorf(social.Forbidden, "%s; try again later", pending).WithCode(social.CodeApprovalPending)
	errUnconfirmed = &social.Error{
		Kind: social.Forbidden, Code: social.CodeEmailUnconfirmed, Err: errPending,
		Detail: awaitsEmail + "; open the link in the email",
	}
)

// standingError returns the error that explains why an account cannot log in, if so.
func (s *Service) standingError(ctx context.Context, a account) error {
	switch address := cmp.Or(a.Email, a.NewEmail); {
	case a.suspension != "":
		return s.suspensionError(ctx, a)
	case a.user.Unconfirmed:
		if s.limitConfirmation(ctx, address) == nil {
			_ = s.sendConfirmation(ctx, a, social.RequestLanguages(ctx)) // the first code may have expired
		}
		return social.Errorf(social.Forbidden, "%s; open the link in the email to %s", awaitsEmail, address).
			WithCode(social.CodeEmailUnconfirmed).With(social.ErrorParams{Email: address})
	case a.user.Standing != social.Pending:
		return nil
	case address != "":
		return social.Errorf(social.Forbidden, "%s; an email will go to %s when it is approved", pending, address).
			WithCode(social.CodeApprovalPending).With(social.ErrorParams{Email: address})
	}
	return social.Errorf(social.Forbidden,
		"%s; it has no email address to notify, so try logging in again later", pending).WithCode(social.CodeApprovalPending)
}

func (s *Service) suspensionError(ctx context.Context, a account) error {
	row, err := s.rows.Get(ctx, schema.Action(a.suspension))
	if err != nil {
		return fmt.Errorf("read the suspension of %s: %w", a.user.ID, err)
	}
	act, err := schema.DecodeDocument[social.Action](row)
	if err != nil {
		return err
	}
	state, code := "suspended", social.CodeAccountSuspended
	if act.Action == social.ActDisable {
		state, code = "disabled", social.CodeAccountDisabled
	}
	if !act.EndsAt.IsZero() {
		state += " until " + act.EndsAt.Format(time.RFC3339)
	}
	advice := "you can appeal once with POST /v1/appeals"
	if a.application != "" && a.PHC == "" {
		advice = "it has no password to appeal with, so contact the moderators"
	}
	refusal := social.Errorf(social.Forbidden, "the account is %s: “%s”; %s", state, act.Reason, advice).WithCode(code)
	return refusal.With(social.ErrorParams{Reason: act.Reason, Until: act.EndsAt})
}

// lockedOut authenticates the owner of a suspended or disabled account, who has no token.
func (s *Service) lockedOut(ctx context.Context, c social.Credentials) (account, error) {
	a, err := s.enter(ctx, c.Username, c.Password, attempt{intent: toActLockedOut})
	if err == nil {
		err = s.checkSecondFactor(ctx, a, c.Code)
	}
	return a, err
}

// Suspension authenticates the owner of a suspended or disabled account for an appeal, and also returns the id of the action.
func (s *Service) Suspension(ctx context.Context, c social.Credentials) (who social.Identity, action string, _ error) {
	a, err := s.lockedOut(ctx, c)
	return social.Identity{User: a.user.ID}, a.suspension, err
}

// AsLockedOut authenticates the owner of a suspended or disabled account as a login would. It returns the context of
// WithOwner, for exporting or deleting the account.
func (s *Service) AsLockedOut(ctx context.Context, c social.Credentials) (context.Context, social.Identity, error) {
	a, err := s.lockedOut(ctx, c)
	if err != nil {
		return ctx, social.Identity{}, err
	}
	return WithOwner(ctx, a.user.ID), social.Identity{User: a.user.ID}, nil
}

type ownerKey struct{}

// WithOwner returns a context in which Get finds an account even though it is hidden.
func WithOwner(ctx context.Context, user string) context.Context {
	return context.WithValue(ctx, ownerKey{}, user)
}

// BlockIfSuspended blocks the people behind a suspended account, before it is deleted with its links. An earlier
// release may have suspended it, or the operator may have linked it since. It also removes the links that a split has
// given those people to other accounts, which would then begin to work.
func (s *Service) BlockIfSuspended(ctx context.Context, u social.User) error {
	if u.Standing != social.Suspended {
		return nil
	}
	people, err := s.Identities(ctx, u.ID)
	if len(people) == 0 || s.policy == nil {
		return err
	}
	for _, person := range people {
		if err := s.unlinkNewer(ctx, person.ID, u.ID); err != nil {
			return err
		}
	}
	return s.policy.BlockPeople(ctx, u.ID, people)
}
