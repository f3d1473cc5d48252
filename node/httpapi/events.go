package httpapi

import (
	"reflect"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/services/feeds/live"
	"grapevine/services/social"
)

// eventTypes lists each kind of stream event with its data.
var eventTypes = []struct {
	kind   live.Kind
	schema string
	data   reflect.Type
}{
	{live.KindOpen, "OpenEvent", reflect.TypeFor[social.StreamOpened]()},
	{live.KindPost, "PostEvent", reflect.TypeFor[social.Post]()},
	{live.KindNotification, "NotificationEvent", reflect.TypeFor[social.Notification[*social.Post]]()},
	{live.KindMessage, "MessageEvent", reflect.TypeFor[social.ChannelMessage]()},
	{live.KindUpdated, "PostUpdatedEvent", reflect.TypeFor[social.Post]()},
	{live.KindDeleted, "PostDeletedEvent", reflect.TypeFor[social.PostDeleted]()},
	{live.KindCounts, "PostCountsEvent", reflect.TypeFor[social.PostCounted]()},
	{live.KindGap, "GapEvent", reflect.TypeFor[social.StreamGap]()},
	{live.KindClosed, "ClosedEvent", reflect.TypeFor[social.StreamClosed]()},
}

// eventSchema declares the events of streams.
func (a *api) eventSchema() *huma.Schema {
	schemas := a.huma.OpenAPI().Components.Schemas
	text := &huma.Schema{Type: huma.TypeString}
	all := &huma.Schema{
		Description:   "An event as sent over a WebSocket. In server-sent events, `id` and `event` are separate lines, and `channel` and `user` are in the data.",
		Discriminator: &huma.Discriminator{PropertyName: "event", Mapping: map[string]string{}},
	}
	for _, e := range eventTypes {
		ref := schemaPrefix + e.schema
		schemas.Map()[e.schema] = &huma.Schema{
			Type: huma.TypeObject, Required: []string{"event", "data"},
			Properties: map[string]*huma.Schema{
				"id":      {Type: huma.TypeString, Description: "The position in the stream. Use it to resume after this event."},
				"event":   {Type: huma.TypeString, Enum: []any{string(e.kind)}},
				"channel": text,
				"user":    {Type: huma.TypeString, Description: "The ID of the account that the event is for. Absent without a token."},
				"data":    schemas.Schema(e.data, true, ""),
			},
		}
		all.OneOf = append(all.OneOf, &huma.Schema{Ref: ref})
		all.Discriminator.Mapping[string(e.kind)] = ref
	}
	schemas.Map()["StreamEvent"] = all
	return &huma.Schema{Ref: schemaPrefix + "StreamEvent"}
}
