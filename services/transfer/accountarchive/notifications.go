package accountarchive

import (
	"context"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

// Notifications is what the service needs of services/feeds/notify.
type Notifications interface {
	Policy(ctx context.Context, who social.Identity) (social.NotificationPolicy, error)
	SetPolicy(ctx context.Context, who social.Identity, change social.NotificationPolicy) (social.NotificationPolicy, error)
	AcceptedSenders(ctx context.Context, who social.Identity, pageReq social.PageRequest) (social.Page[social.User], error)
	AcceptSenders(ctx context.Context, who social.Identity, senders ...string) error
}

// The types of the lines about notifications.
const (
	typePolicy = "notification-policy"
	typeSender = "accepted-sender"
)

type policyLine struct {
	Type string `json:"type"`
	social.NotificationPolicy
}

// exportPolicy writes the notification policy, if the account has changed it, and the senders that
// are exempt from it.
func (s *Service) exportPolicy(ctx context.Context, out *writer, who social.Identity) error {
	policy, err := s.notifications.Policy(ctx, who)
	if err == nil && policy != social.DefaultNotificationPolicy() {
		err = out.line(policyLine{typePolicy, policy})
	}
	if err != nil {
		return err
	}
	return exportPages(ctx, out, func(ctx context.Context, pageReq social.PageRequest) (social.Page[social.User], error) {
		return s.notifications.AcceptedSenders(ctx, who, pageReq)
	}, func(u social.User) any {
		return personLine{Type: typeSender, person: personOf(u)}
	})
}

// policy loosens no rule that the account has tightened.
func (im *importer) policy(ctx context.Context, b []byte) error {
	return importOne(im, typePolicy, b, func(p social.NotificationPolicy) error {
		now, err := im.notifications.Policy(ctx, im.who)
		if err != nil {
			return err
		}
		current, initial := schema.PolicyRules(&now), schema.PolicyRules(new(social.DefaultNotificationPolicy()))
		for i, rule := range schema.PolicyRules(&p) {
			if is := *current[i].Action; is != *initial[i].Action && (is == social.PolicyDrop || *rule.Action == social.PolicyAccept) {
				*rule.Action = is
			}
		}
		_, err = im.notifications.SetPolicy(ctx, im.who, p)
		return err
	})
}

func (im *importer) acceptedSender(ctx context.Context, b []byte) error {
	return importOne(im, typeSender, b, func(p person) error {
		ids, err := im.localIDs(ctx, []person{p})
		switch {
		case err != nil:
			return err
		case ids[0] == "":
			im.skip(typeSender, social.SkipNoSuchUser, p.name(), im.line)
		case ids[0] == im.who.User:
			im.skip(typeSender, social.SkipYourself, p.name(), im.line)
		default:
			return im.notifications.AcceptSenders(ctx, im.who, ids[0])
		}
		return nil
	})
}
