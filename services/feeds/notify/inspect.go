package notify

import (
	"cmp"
	"context"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// slotAccounts is far more accounts than a slot has.
const slotAccounts = 1000

// InspectMessage returns a message by its ID, whoever may see it, or NotFound. Its author is among the accounts of its slot.
func (s *Service) InspectMessage(ctx context.Context, id string) (social.ChannelMessage, error) {
	return consistency.Confirm(ctx, func(ctx context.Context) (m social.ChannelMessage, _ error) {
		slot, _ := social.SlotOf(id)
		accounts, err := s.rows.Scan(ctx, store.Range{Slot: store.Slot(slot), Family: schema.FamilyUser, Limit: slotAccounts})
		for _, e := range accounts {
			if social.IsRemote(e.Key.Sort) {
				break
			}
			if m, err := s.published(ctx, e.Key.Sort, id); social.KindOf(err) != social.NotFound {
				return m, err
			}
		}
		return m, cmp.Or(err, error(social.Errorf(social.NotFound, "there is no message %.40q", id)))
	})
}

// InspectChannel returns a private channel, whoever may see it, or NotFound.
func (s *Service) InspectChannel(ctx context.Context, name string) (social.Channel, error) {
	owner, _, _ := social.SplitChannel(social.FoldChannel(name))
	return s.private(ctx, social.Identity{User: owner}, name)
}

// CheckReader fails with NotFound for a private channel of which who is not a member.
func (s *Service) CheckReader(ctx context.Context, who social.Identity, channel string) error {
	_, err := s.accessibleChannel(ctx, who, channel)
	return err
}
