package users

import (
	"context"
	"crypto/rand"
	"errors"
	"time"

	"grapevine/services/social"
	"grapevine/store"
)

// The changes of which an account's owner is told by email. The template has them as About.
const (
	alertPassword       = "password"
	alertReset          = "reset"
	alertResetCode      = "reset_code"
	alertEmail          = "email"
	alertEmailRemoved   = "email_removed"
	alertFactor         = "two_factor"
	alertFactorOff      = "two_factor_off"
	alertPasskey        = "passkey"
	alertPasskeyRemoved = "passkey_removed"
	alertLinked         = "single_sign_on"
	alertUnlinked       = "single_sign_on_removed"
	alertAutoDelete     = "auto_delete"
)

// alertTimeout is the timeout for queueing an alert.
const alertTimeout = 5 * time.Second

// alert follows a change of an account's credentials, and returns its error. If the change was or may have been made,
// it tells the address that the account had before. Hanging up does not cancel that.
func (s *Service) alert(ctx context.Context, before account, about string, changeErr error) error {
	if before.Email == "" || changeErr != nil && !errors.Is(changeErr, store.ErrDurability) && !errors.Is(changeErr, store.ErrUncertain) {
		return changeErr
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), alertTimeout)
	defer cancel()
	_ = s.sendAlert(ctx, before, about) // the change stands without it
	return changeErr
}

func (s *Service) sendAlert(ctx context.Context, to account, about string) error {
	return s.mail.Send(ctx, social.MailMessage{
		Template: social.MailSecurity, About: about, To: to.Email, Username: to.user.Username, Languages: to.languages,
		Path: "/settings/sessions", Once: rand.Text(),
	})
}

// AlertAutoDelete queues the email about a rule that deletes an account's old posts, if the account has an address.
func (s *Service) AlertAutoDelete(ctx context.Context, user string) error {
	a, err := s.latest(ctx, user)
	if err != nil || a.Email == "" {
		return err
	}
	return s.sendAlert(ctx, a, alertAutoDelete)
}
