package users

import (
	"context"
	"errors"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// AuthenticateApplicant is like Authenticate, but also accepts an account that awaits approval. The
// identity is only for EmailConfirmed and ResendConfirmation.
func (s *Service) AuthenticateApplicant(ctx context.Context, token string) (social.Identity, error) {
	who, err := s.Authenticate(ctx, token)
	if errors.Is(err, errPending) {
		t, err := s.decrypt(token)
		return t.Identity, err
	}
	return who, err
}

// EmailConfirmed reports whether the user has a confirmed e-mail address.
func (s *Service) EmailConfirmed(ctx context.Context, who social.Identity) (bool, error) {
	a, err := s.latest(ctx, who.User)
	return a.Email != "", err
}

// ResendConfirmation mails another code to the address that awaits confirmation, and fails with
// Forbidden if there is none. If address is not empty, it replaces that address first. Whoever
// controls the address can reset the password, so only the token that CreateForApp led to may do
// this, and only until an address is confirmed.
func (s *Service) ResendConfirmation(ctx context.Context, who social.Identity, address string) error {
	a, err := s.latest(ctx, who.User)
	if err != nil {
		return err
	}
	if a.NewEmail == "" {
		return social.Errorf(social.Forbidden, "no email address is awaiting confirmation")
	}
	if address == "" {
		address = a.NewEmail
	} else if address, err = addressOf(address); err != nil {
		return err
	}
	if address != a.NewEmail && (who.TokenID != who.User || a.Email != "") {
		return &social.Error{Kind: social.Forbidden, Field: "email", Detail: "can be corrected only with the token of the sign-up; change it in the account's settings"}
	}
	return s.askToConfirm(ctx, a, address)
}

// CorrectAddress replaces the address of an account that cannot log in until that is confirmed, and mails a code to it.
func (s *Service) CorrectAddress(ctx context.Context, in social.AddressCorrection) error {
	address, err := addressOf(in.Email)
	if err != nil {
		return err
	}
	a, err := s.enter(ctx, in.Username, in.Password, attempt{intent: toCorrectAddress})
	if err == nil {
		err = s.checkSecondFactor(ctx, a, in.Code)
	}
	if err != nil {
		return err
	}
	return s.askToConfirm(ctx, a, address)
}

// askToConfirm mails a code to an address, which replaces the one that awaits confirmation.
func (s *Service) askToConfirm(ctx context.Context, a account, address string) error {
	if err := s.limitMail(ctx, "from "+a.user.ID); err != nil {
		return err
	}
	if err := s.limitConfirmation(ctx, address); err != nil {
		return err
	}
	if address != a.NewEmail {
		if err := s.admitAddress(ctx, a.user, address); err != nil {
			return err
		}
		indexed := store.Mutation{Key: schema.Address(a.user.ID, unconfirmed(address)), Op: store.Put}
		if err := s.setNewAddress(ctx, a.user.ID, address, indexed); err != nil {
			return err
		}
		a.NewEmail = address
	}
	return s.sendConfirmation(ctx, a, social.RequestLanguages(ctx))
}

// SendToUnconfirmed sends a message to the address that awaits an account's confirmation, if there is
// one, together with a new code. It has no rate limit, so only a moderator's action may cause it.
func (s *Service) SendToUnconfirmed(ctx context.Context, user string, m social.MailMessage) error {
	a, err := s.latest(ctx, user)
	if err != nil || a.NewEmail == "" {
		return err
	}
	return s.mail.Send(ctx, s.toNewAddress(a, m))
}
