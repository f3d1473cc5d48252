package accountarchive

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"grapevine/services/social"
)

type emailLine struct {
	Type        string `json:"type"`
	Email       string `json:"email,omitempty"`
	Unconfirmed string `json:"unconfirmed_email,omitempty"`
}

func (s *Service) exportEmail(ctx context.Context, out *writer, who social.Identity) error {
	now, err := s.Users.Security(ctx, who, who.User)
	if now.TwoFactor {
		out.omitted = append(out.omitted, "second factor")
	}
	if err != nil || now.Email+now.Unconfirmed == "" {
		return err
	}
	return out.line(emailLine{typeEmail, now.Email, now.Unconfirmed})
}

// email only reports the address. Even an unconfirmed one needs the password, because a token is enough to have its
// code sent again, and whoever confirms it can reset the password.
func (im *importer) email(ctx context.Context, l emailLine) error {
	now, err := im.Users.Security(ctx, im.who, im.who.User)
	switch address := cmp.Or(l.Email, l.Unconfirmed); {
	case err != nil, address == "":
	case strings.EqualFold(address, now.Email), strings.EqualFold(address, now.Unconfirmed):
		im.skip(typeEmail, social.SkipExists, "", im.line)
	default:
		im.skip(typeEmail, social.SkipNotImportable, fmt.Sprintf("an email address needs your password and a confirmation; if %.254q is yours, enter it in your settings", address), im.line)
	}
	return err
}
