package issuers

import (
	"context"
	"fmt"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// nearbyActions is how many entries of the audit log are searched for the one that was written with an invitation.
const nearbyActions = 32

// Invitations returns the invitations in some rows, with their issuers and with what has ended them.
func (s Service) Invitations(ctx context.Context, entries []store.Entry) ([]social.Invite, error) {
	invites, issued := make([]social.Invite, len(entries)), make([]Issued, len(entries))
	for i, e := range entries {
		var err error
		if invites[i], err = schema.DecodeDocument[social.Invite](e.Row); err != nil {
			return nil, err
		}
		if issued[i].By, err = s.inviter(ctx, e); err != nil {
			return nil, err
		}
		issued[i].ID, invites[i].Issuer = invites[i].Code, issued[i].By.Account
	}
	ended, err := s.EndedForOthers(ctx, social.AccessInvitation, issued...)
	for i, event := range ended {
		invites[i].EndedBy = event
	}
	return invites, err
}

// inviter returns the issuer of an invitation. If an earlier release has written that, the audit log names the
// moderator, in the first such entry that follows the code.
func (s Service) inviter(ctx context.Context, e store.Entry) (schema.Issuer, error) {
	by, err := schema.IssuerOf(e.Row)
	if err != nil || by.Unrecorded.IsZero() {
		return by, err
	}
	logged, err := s.Rows.Scan(ctx, schema.ActionsSince(e.Key.Sort, nearbyActions))
	if err != nil {
		return schema.Issuer{}, fmt.Errorf("read who has invited: %w", err)
	}
	for _, entry := range logged {
		a, err := schema.DecodeDocument[social.Action](entry.Row)
		if err != nil || a.Action != social.ActInvite || a.CreatedAt.Sub(social.TimeOf(e.Key.Sort)) > time.Minute {
			continue
		}
		if _, isAccount := social.SlotOf(a.Moderator); isAccount {
			by.Account, by.IsStaff = a.Moderator, true
		}
		break
	}
	return by, nil
}
