package users

import (
	"context"
	"crypto/rand"
	"errors"
	"time"

	"grapevine/services/platform/schema"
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
	_ = s.mail.Send(ctx, social.MailMessage{ // the change stands without it
		Template: social.MailSecurity, About: about, To: before.Email, Username: before.user.Username, Languages: before.languages,
		Path: "/settings/sessions", Once: rand.Text(),
	})
	return changeErr
}

// AlertAutoDelete is like alert, for a rule that deletes an account's old posts.
func (s *Service) AlertAutoDelete(ctx context.Context, user string, changeErr error) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), alertTimeout)
	defer cancel()
	rows, err := s.rows.GetMany(ctx, []store.Key{schema.User(user), schema.Credential(user)})
	if err != nil {
		return changeErr
	}
	a, _ := accountOf(user, rows) // one that is gone has no address
	return s.alert(ctx, a, alertAutoDelete, changeErr)
}
