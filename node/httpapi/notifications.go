package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/node/apitypes"
	"grapevine/services/social"
)

// Notifications manages notifications and channels.
type Notifications interface {
	NotificationPolicies
	Unread(ctx context.Context, who social.Identity) (int, error)
	Read(ctx context.Context, who social.Identity, upTo string) error
	Dismiss(ctx context.Context, who social.Identity, id string) error
	Clear(ctx context.Context, who social.Identity, group string) error
	Markers(ctx context.Context, who social.Identity) (social.Markers, error)
	Mark(ctx context.Context, who social.Identity, timeline, id string) (social.Marker, error)
	Preferences(ctx context.Context, who social.Identity) (social.NotificationPreferences, error)
	Prefer(ctx context.Context, who social.Identity, change social.NotificationPreferences) (social.NotificationPreferences, error)
	History(ctx context.Context, viewer social.Identity, channel string, pageReq social.PageRequest) (social.Page[social.ChannelMessage], error)
}

// notificationKindEnum stands for social.NotificationKind in the OpenAPI document.
type notificationKindEnum string

// Schema implements huma.SchemaProvider.
func (notificationKindEnum) Schema(huma.Registry) *huma.Schema {
	s := &huma.Schema{Type: huma.TypeString}
	for _, kind := range social.NotificationKinds() {
		s.Enum = append(s.Enum, string(kind))
	}
	return s
}

const notificationHelp = "Returns the newest 1,000. Likes of the same post, reposts of the same post, and follows on the same day are each grouped " +
	"into one item, with the ID and time of the newest; `grouped=false` lists them separately. Notifications whose cause was undone, " +
	"or that come from accounts you mute or block, or that block you, are left out. Use `next` as the cursor for older notifications " +
	"and `prev` for newer ones."

const channelHelp = "A channel name has 1 to 64 characters of a-z, 0-9, period, - and _; upper case becomes lower case. Everyone who is logged in can read and write every channel, except the private ones of POST /v1/channels. "

func (a *api) notificationRoutes() {
	tags := []string{"notifications"}
	register(a, account.scoped("read:notifications", prefersHome), replies[apitypes.NotificationPage](a, huma.Operation{
		OperationID: "list-notifications", Method: http.MethodGet, Path: "/v1/notifications", Tags: tags,
		Summary: "List your notifications, newest first", Description: notificationHelp,
	}), a.notifications)
	register(a, account.scoped("read:notifications"), huma.Operation{
		OperationID: "count-unread", Method: http.MethodGet, Path: "/v1/notifications/unread", Tags: tags,
		Summary: "Count your unread notifications, up to 100",
	}, func(ctx context.Context, _ *struct{}) (*unreadReply, error) {
		n, err := a.Notifications.Unread(ctx, viewer(ctx))
		return &unreadReply{apitypes.Unread{Count: n}}, err
	})
	register(a, account.scoped("write:notifications"), huma.Operation{
		OperationID: "read-notifications", Method: http.MethodPost, Path: "/v1/notifications/read", Tags: tags,
		Summary: "Mark notifications as read on all your devices", DefaultStatus: http.StatusNoContent,
		Description: "Marks everything up to the given notification. Notifications that arrive afterwards are unread, whatever their timestamp. An ID beyond " +
			"the newest notification is treated as the newest.",
	}, func(ctx context.Context, in *struct{ Body apitypes.ReadUpTo }) (*struct{}, error) {
		return nil, a.Notifications.Read(ctx, viewer(ctx), in.Body.UpTo)
	})
	register(a, account.scoped("write:notifications"), huma.Operation{
		OperationID: "dismiss-notification", Method: http.MethodDelete, Path: "/v1/notifications/{id}", Tags: tags,
		Summary: "Dismiss a notification", DefaultStatus: http.StatusNoContent,
	}, func(ctx context.Context, in *struct {
		ID string `path:"id" maxLength:"64" doc:"The ID of one of your notifications."`
	}) (*struct{}, error) {
		return nil, a.Notifications.Dismiss(ctx, viewer(ctx), in.ID)
	})
	register(a, account.scoped("write:notifications"), huma.Operation{
		OperationID: "clear-notifications", Method: http.MethodDelete, Path: "/v1/notifications", Tags: tags,
		Summary: "Dismiss all your notifications, or a group of them", DefaultStatus: http.StatusNoContent,
	}, func(ctx context.Context, in *struct {
		Group string `query:"group_key" maxLength:"64" doc:"Dismiss only the notifications with this group key."`
	}) (*struct{}, error) {
		return nil, a.Notifications.Clear(ctx, viewer(ctx), in.Group)
	})
	a.markerRoutes(tags)
	a.preferenceRoutes(tags)
	a.notificationPolicyRoutes(tags)
	a.channelRoutes()
}

func (a *api) markerRoutes(tags []string) {
	register(a, account.scoped("read:statuses"), huma.Operation{
		OperationID: "get-markers", Method: http.MethodGet, Path: "/v1/markers", Tags: tags,
		Summary: "Get your read markers for home and notifications",
	}, func(ctx context.Context, _ *struct{}) (*bodyReply[social.Markers], error) {
		return with(a.Notifications.Markers(ctx, viewer(ctx)))
	})
	register(a, account.scoped("write:statuses"), huma.Operation{
		OperationID: "set-marker", Method: http.MethodPut, Path: "/v1/markers/{timeline}", Tags: tags,
		Summary:     "Set a read marker, for all your devices",
		Description: "Setting the marker of `notifications` is the same as `POST /v1/notifications/read`, so it never moves back.",
	}, func(ctx context.Context, in *struct {
		Timeline string `path:"timeline" enum:"home,notifications"`
		Body     apitypes.NewMarker
	}) (*bodyReply[social.Marker], error) {
		return with(a.Notifications.Mark(ctx, viewer(ctx), in.Timeline, in.Body.LastReadID))
	})
}

func (a *api) preferenceRoutes(tags []string) {
	register(a, account.scoped("read:notifications"), huma.Operation{
		OperationID: "get-notification-preferences", Method: http.MethodGet, Path: "/v1/notifications/preferences", Tags: tags,
		Summary: "Get your notification preferences",
	}, func(ctx context.Context, _ *struct{}) (*preferencesReply, error) {
		p, err := a.Notifications.Preferences(ctx, viewer(ctx))
		return &preferencesReply{p}, err
	})
	register(a, account.scoped("write:notifications"), huma.Operation{
		OperationID: "set-notification-preferences", Method: http.MethodPatch, Path: "/v1/notifications/preferences", Tags: tags,
		Summary: "Change your notification preferences",
		Description: "For each kind, choose `all`, `following` (only from accounts that you follow) or `off`. Changes apply immediately, including to " +
			"existing notifications. Omitted kinds are unchanged.",
	}, func(ctx context.Context, in *struct {
		Body social.NotificationPreferences
	}) (*preferencesReply, error) {
		p, err := a.Notifications.Prefer(ctx, viewer(ctx), in.Body)
		return &preferencesReply{p}, err
	})
}

func (a *api) channelRoutes() {
	tags := []string{"channels"}
	register(a, account.scoped("write:notifications", rateLimited), huma.Operation{
		OperationID: "publish", Method: http.MethodPost, Path: "/v1/notifications", Tags: tags,
		Summary: "Send a message to a channel", DefaultStatus: http.StatusAccepted, Errors: []int{http.StatusNotFound},
		Description: channelHelp + "The message appears in the channel a moment later.",
	}, a.publish)
	register(a, account.scoped("read:notifications"), huma.Operation{
		OperationID: "list-channel", Method: http.MethodGet, Path: "/v1/channels/{channel}", Tags: tags,
		Summary: "List the messages in a channel, newest first",
		Description: channelHelp + "The newest 500 messages are kept, for 7 days. " +
			"Use `next` as the cursor for older messages and `prev` for newer ones, including future ones.",
	}, func(ctx context.Context, in *struct {
		Channel string `path:"channel" maxLength:"64"`
		Paging
	}) (*pageReply[social.ChannelMessage], error) {
		return page(a.Notifications.History(ctx, viewer(ctx), in.Channel, in.pageRequest()))
	})
}

type (
	unreadReply      struct{ Body apitypes.Unread }
	preferencesReply struct {
		Body social.NotificationPreferences
	}
	publishedReply struct{ Body social.ChannelMessage }
)

func (a *api) notifications(ctx context.Context, in *struct {
	Paging
	Grouped bool                   `query:"grouped" default:"true" doc:"Whether similar notifications are combined into one item."`
	Kinds   []notificationKindEnum `query:"kinds" maxItems:"100" doc:"Only these kinds. sign_up, report and warning are listed only if they are named here."`
}) (*rawReply, error) {
	var q social.NotificationQuery
	if in.Grouped {
		q.Grouped = social.NotificationKinds()
	}
	for _, kind := range in.Kinds {
		q.Kinds = append(q.Kinds, social.NotificationKind(kind))
	}
	p, err := a.Notifications.Find(ctx, viewer(ctx), q, in.pageRequest())
	if err != nil {
		return nil, err
	}
	return marshalPage(&p.Page, &p)
}

func (a *api) publish(ctx context.Context, in *struct {
	Key  string `header:"Idempotency-Key" maxLength:"128" doc:"Any string you choose. Repeating a request with the same key, on any node, returns the original message. Keys are kept for at least two days."`
	Body apitypes.NewMessage
}) (*publishedReply, error) {
	in.Body.Key = in.Key
	m, err := a.Publishing.Message(ctx, viewer(ctx), social.NewChannelMessage(in.Body))
	return &publishedReply{m}, err
}
