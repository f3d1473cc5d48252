package users

import (
	"context"

	"grapevine/services/platform/issuers"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

// A reset code from staff is signed together with FieldIssuer of the credential. So it ends with its issuer, and when
// somebody else issues another.

// GetsResetMail reports whether a reset code can be mailed to an account. It fails with Conflict for a remote one.
func (s *Service) GetsResetMail(ctx context.Context, u social.User) (bool, error) {
	if social.IsRemote(u.ID) {
		return false, social.Errorf(social.Conflict, "@%s is on another server, and has no password here", u.Username)
	}
	a, err := s.latest(ctx, u.ID)
	if err != nil || schema.ResetAddress(a.credential) == "" || s.sendsEmail == nil || !s.sendsEmail() {
		return false, err
	}
	err = s.permit(ctx, a, attempt{intent: toReset, proof: proof{method: byMailedCode}})
	if social.KindOf(err) == social.Forbidden {
		return false, nil
	}
	return err == nil, err
}

// ResetCode issues a password reset code for staff, who must have recorded themselves as the credential's issuer. It
// is valid only while the account has u's role, which the caller has checked. Unless how.ShowCode is set, it is
// mailed, and GetsResetMail must be true.
func (s *Service) ResetCode(ctx context.Context, u social.User, how social.StaffReset) (social.ResetCode, error) {
	a, err := s.latest(ctx, u.ID)
	if err != nil {
		return social.ResetCode{}, err
	}
	a.user.Role = u.Role
	p := purposeStaffReset
	if how.TwoFactor {
		p = purposeUnlock
	}
	if how.ShowCode {
		return s.resetCode(a, p, codeLife), s.alert(ctx, a, alertResetCode, nil)
	}
	code := s.resetCode(a, p, mailedLife)
	return social.ResetCode{Mailed: true, ExpiresAt: code.ExpiresAt}, s.mail.Send(ctx, resetMessage(a, code))
}

// checkIssuer refuses the codes from staff if their issuer is no longer trusted.
func (s *Service) checkIssuer(ctx context.Context, a account) error {
	by, err := schema.IssuerOf(a.credential)
	switch {
	case err != nil:
		return err
	case !by.Unrecorded.IsZero(): // the previous release showed codes to moderators
		return errNoCode
	case by.Account == "": // the operator's codes end with the secret that has signed them
		return nil
	}
	ended, err := s.access.Issuers.EndedForOthers(ctx, social.AccessResetCode, issuers.Issued{By: by})
	if err == nil && ended[0] != "" {
		return errNoCode
	}
	return err
}
