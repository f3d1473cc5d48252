package moderation

import (
	"cmp"
	"context"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

// Reset issues a password reset code for an account, and sends its owner a notice. Whoever has the code can read the
// owner's direct messages, so it goes to the account's address. Without one, only an admin or the operator gets it.
func (s *Service) Reset(
	ctx context.Context, who social.Identity, ref string, how social.StaffReset,
) (none social.ResetCode, _ error) {
	least := social.RoleModerator
	if how.TwoFactor {
		least = social.RoleAdmin
	}
	by, u, err := s.staffAndUser(ctx, who, least, ref)
	if err == nil {
		err = cmp.Or(by.checkOutranks(u), s.checkUnrestricted(ctx, by))
	}
	if err == nil {
		how.ShowCode, err = s.showsCode(ctx, by, u, how.ShowCode)
	}
	if err != nil {
		return none, err
	}
	issuer, err := s.issuerField(ctx, who)
	if err != nil {
		return none, err
	}
	a := s.entryOn(by, social.ActReset, u, resetReason(how))
	if err := s.commit(ctx, a, schema.PutActionNotice(a, ""), schema.Set(schema.Credential(u.ID), issuer)); err != nil {
		return none, err
	}
	return s.Users.ResetCode(ctx, u, how)
}

// showsCode decides whether staff get a reset code themselves, or fails with Forbidden.
func (s *Service) showsCode(ctx context.Context, by staff, u social.User, isWanted bool) (bool, error) {
	getsMail, err := s.Users.GetsResetMail(ctx, u)
	switch {
	case err != nil:
		return false, err
	case getsMail && isWanted && by != operator:
		return false, social.Errorf(social.Forbidden,
			"the code goes to @%s by email; if that address is lost, ask the operator", u.Username).
			WithCode(social.CodeRoleRequired)
	case !getsMail && by.rank < social.RoleAdmin.Rank():
		return false, social.Errorf(social.Forbidden,
			"the code cannot go to @%s by email, and only an admin or the operator may see it; ask one", u.Username).
			WithCode(social.CodeRoleRequired)
	}
	return isWanted || !getsMail, nil
}

func resetReason(how social.StaffReset) string {
	if how.TwoFactor {
		return "a password reset code, turning off two-factor authentication"
	}
	return "a password reset code"
}
