package accountarchive

import (
	"context"
	"slices"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

// Notifications is what the service needs of services/feeds/notify.
type Notifications interface {
	Preferences(ctx context.Context, who social.Identity) (social.NotificationPreferences, error)
	Prefer(ctx context.Context, who social.Identity, change social.NotificationPreferences) (social.NotificationPreferences, error)
	Policy(ctx context.Context, who social.Identity) (social.NotificationPolicy, error)
	SetPolicy(ctx context.Context, who social.Identity, change social.NotificationPolicy) (social.NotificationPolicy, error)
	AcceptedSenders(ctx context.Context, who social.Identity, pageReq social.PageRequest) (social.Page[social.User], error)
	AcceptSenders(ctx context.Context, who social.Identity, senders ...string) error
}

// The types of the lines about notifications.
const (
	typePreferences = "notification-preferences"
	typePolicy      = "notification-policy"
	typeSender      = "accepted-sender"
)

type preferencesLine struct {
	Type string `json:"type"`
	social.NotificationPreferences
}

type policyLine struct {
	Type string `json:"type"`
	social.NotificationPolicy
}

// exportNotifications writes the preferences and the policy, if the account has changed them, and the senders that
// are exempt from the policy.
func (s *Service) exportNotifications(ctx context.Context, out *writer, who social.Identity) error {
	p, err := s.Notifications.Preferences(ctx, who)
	if err == nil && slices.ContainsFunc(social.NotificationKinds(), func(k social.NotificationKind) bool { return *p.Of(k) != social.NotifyAll }) {
		err = out.line(preferencesLine{typePreferences, p})
	}
	if err != nil {
		return err
	}
	policy, err := s.Notifications.Policy(ctx, who)
	if err == nil && policy != social.DefaultNotificationPolicy() {
		err = out.line(policyLine{typePolicy, policy})
	}
	if err != nil {
		return err
	}
	return exportPages(ctx, out, func(ctx context.Context, pageReq social.PageRequest) (social.Page[social.User], error) {
		return s.Notifications.AcceptedSenders(ctx, who, pageReq)
	}, func(u social.User) any {
		return personLine{Type: typeSender, person: personOf(u)}
	})
}

// preferences turns on no notifications that the account has turned off.
func (im *importer) preferences(ctx context.Context, p social.NotificationPreferences) error {
	now, err := im.Notifications.Preferences(ctx, im.who)
	if err != nil {
		return err
	}
	for _, kind := range social.NotificationKinds() {
		if *p.Of(kind) == social.NotifyAll || *now.Of(kind) == social.NotifyOff {
			*p.Of(kind) = ""
		}
	}
	_, err = im.Notifications.Prefer(ctx, im.who, p)
	return err
}

// policy loosens no rule that the account has tightened.
func (im *importer) policy(ctx context.Context, p social.NotificationPolicy) error {
	now, err := im.Notifications.Policy(ctx, im.who)
	if err != nil {
		return err
	}
	current, initial := schema.PolicyRules(&now), schema.PolicyRules(new(social.DefaultNotificationPolicy()))
	for i, rule := range schema.PolicyRules(&p) {
		if is := *current[i].Action; is != *initial[i].Action && (is == social.PolicyDrop || *rule.Action == social.PolicyAccept) {
			*rule.Action = is
		}
	}
	_, err = im.Notifications.SetPolicy(ctx, im.who, p)
	return err
}

func (im *importer) acceptedSender(ctx context.Context, p person) error {
	p = im.withAddress(p)
	ids, err := im.localIDs(ctx, []person{p})
	switch {
	case err != nil:
		return err
	case ids[0] == "":
		im.skip(typeSender, social.SkipNoSuchUser, p.name(), im.line)
	case ids[0] == im.who.User:
		im.skip(typeSender, social.SkipYourself, p.name(), im.line)
	default:
		return im.Notifications.AcceptSenders(ctx, im.who, ids[0])
	}
	return nil
}
