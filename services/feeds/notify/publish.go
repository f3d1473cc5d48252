package notify

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"
	"unicode/utf8"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/watermark"
)

// Publish publishes a message to a channel as who. Fan-out adds it to the channel a
// moment later. If n has a Key with which who has already published, Publish returns that
// message instead.
func (s *Service) Publish(ctx context.Context, who social.Identity, n social.NewChannelMessage) (social.ChannelMessage, error) {
	m, err := s.compose(who, n)
	if err == nil {
		_, err = s.accessibleChannel(ctx, who, m.Channel)
	}
	if err == nil {
		err = cmp.Or(s.screen(ctx, who.User, "message", m.Message), s.screenName(ctx, m))
	}
	if err != nil {
		return m, err
	}
	once := txn.Once{Rows: s.rows, Now: s.now, User: m.Author, Scope: "message", Key: n.Key}
	return txn.Perform(ctx, once, func(ctx context.Context, id string) (social.ChannelMessage, error) {
		return s.published(ctx, m.Author, id)
	}, func(remember txn.Remember) (social.ChannelMessage, error) {
		defer s.watermarks.Begin(watermark.Writing).End()
		return txn.Result(ctx, m.Author, func(tx context.Context) (social.ChannelMessage, error) {
			return s.publish(tx, m, remember)
		})
	})
}

// screenName applies the filters to the name of an open channel, which anybody can make up.
func (s *Service) screenName(ctx context.Context, m social.ChannelMessage) error {
	if _, _, private := social.SplitChannel(m.Channel); private {
		return nil
	}
	// A filter can have the words of the name, or its separators too. With spaces around those, the name is no link.
	words, spelled := strings.NewReplacer(".", " ", "_", " "), strings.NewReplacer(".", " . ")
	screen := func(r *strings.Replacer) error { return s.screen(ctx, m.Author, "channel", r.Replace(m.Channel)) }
	return cmp.Or(screen(words), screen(spelled))
}

// compose validates n and builds the message, without its id and time.
func (s *Service) compose(who social.Identity, n social.NewChannelMessage) (social.ChannelMessage, error) {
	none := social.ChannelMessage{}
	if err := loggedIn(who, "publish to a channel"); err != nil {
		return none, err
	}
	channel, err := channelOf(n.Channel)
	switch {
	case err != nil:
		return none, err
	case !utf8.ValidString(n.Message):
		return none, social.InvalidField("message", "must be valid UTF-8")
	case len(n.Message) > social.MaxMessage:
		return none, social.InvalidField("message", "must have at most %d bytes, has %d", social.MaxMessage, len(n.Message))
	case strings.TrimSpace(n.Message) == "":
		return none, social.InvalidField("message", "must not be empty")
	}
	return social.ChannelMessage{Channel: channel, Author: who.User, Message: n.Message}, nil
}

// publish dates a message, and stores it.
func (s *Service) publish(
	tx context.Context, m social.ChannelMessage, remember txn.Remember,
) (social.ChannelMessage, error) {
	now := s.now()
	slot, _ := social.SlotOf(m.Author)
	m.ID, m.CreatedAt = social.OrderedID(slot, now), now.UTC().Truncate(time.Millisecond)
	w := store.Write{Mutations: []store.Mutation{
		{Key: schema.Published(m.Author, m.ID), Op: store.Put, Value: schema.EncodePublished(m)},
	}}
	if err := remember(&w, m.ID); err != nil {
		return m, err
	}
	if _, err := s.rows.Write(tx, w); err != nil {
		return m, fmt.Errorf("publish a message: %w", err)
	}
	return m, nil
}

// published returns a message of an author, or NotFound.
func (s *Service) published(ctx context.Context, author, id string) (social.ChannelMessage, error) {
	row, err := s.rows.Get(ctx, schema.Published(author, id))
	if errors.Is(err, store.ErrNotFound) || schema.IsGone(row) {
		return social.ChannelMessage{}, social.Errorf(social.NotFound, "there is no message %.40q", id)
	}
	if err != nil {
		return social.ChannelMessage{}, fmt.Errorf("read message %s: %w", id, err)
	}
	return schema.DecodePublished(author, id, row)
}
