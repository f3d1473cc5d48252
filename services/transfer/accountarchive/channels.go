package accountarchive

import (
	"context"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

type (
	channelLine struct {
		Type string `json:"type"`
		social.Channel
	}
	messageLine struct {
		Type string `json:"type"`
		social.ChannelMessage
	}
)

// exportChannels writes the private channels that the account owns.
func (s *Service) exportChannels(ctx context.Context, out *writer, who social.Identity) error {
	return s.eachRow(ctx, schema.Of(schema.FamilyChannel, who.User, "", false, batch), func(e store.Entry) error {
		title, _ := e.Row.Last()
		name := social.PrivateChannel(who.User, schema.Other(e.Key))
		return out.line(channelLine{typeChannel, social.Channel{Name: name, Title: string(title.Value), Owner: who.User}})
	})
}

// exportMessages writes the account's messages that are still stored, also in channels that it has left.
func (s *Service) exportMessages(ctx context.Context, out *writer, who social.Identity) error {
	return s.eachRow(ctx, schema.Of(schema.FamilyPublished, who.User, "", false, batch), func(e store.Entry) error {
		if schema.IsGone(e.Row) {
			return nil
		}
		m, err := schema.DecodePublished(who.User, schema.Other(e.Key), e.Row)
		if err != nil {
			return err
		}
		return out.line(messageLine{typeMessage, m})
	})
}
