package schema

import (
	"fmt"

	"github.com/zeebo/xxh3"

	"grapevine/crdt"
	"grapevine/services/social"
	"grapevine/store"
)

// Published is the key of a message that a user published, in the user's slot.
func Published(user, id string) store.Key { return pair(FamilyPublished, user, id) }

// ChannelMessage is the key of a message in a channel, whose name is folded.
func ChannelMessage(channel, id string) store.Key {
	return store.Key{Slot: channelSlot(channel), Family: FamilyChannelMessage, Sort: channel + separator + id}
}

// Channel is the key of a private channel. Its value is the title.
func Channel(owner, id string) store.Key { return pair(FamilyChannel, owner, id) }

// ChannelMember is the key of a member of a private channel. The channel's owner is a member too.
func ChannelMember(owner, id, member string) store.Key {
	return pair(FamilyChannelMember, owner, id+separator+member)
}

// InChannel selects rows of ChannelMessage like Of.
func InChannel(channel, after string, reverse bool, limit int) store.Range {
	return ofIn(channelSlot(channel), FamilyChannelMessage, channel, after, reverse, limit)
}

func channelSlot(channel string) store.Slot {
	return store.Slot(uint16(xxh3.HashString("channel\x00" + channel)))
}

// Versions of the records of channels.
const (
	publishedVersion = 1
	messageVersion   = 1
)

type publishedRecord struct {
	_       struct{} `cbor:",toarray"`
	Version uint8
	Channel string
	Text    string
}

type messageRecord struct {
	_       struct{} `cbor:",toarray"`
	Version uint8
	Author  string
	Text    string
}

// EncodePublished returns the value of the row of a message in its author's slot.
func EncodePublished(m social.ChannelMessage) []byte {
	return encode(publishedRecord{Version: publishedVersion, Channel: m.Channel, Text: m.Message})
}

// DecodePublished reads the row of a message in its author's slot.
func DecodePublished(author, id string, row crdt.Row) (social.ChannelMessage, error) {
	value, err := birthValue(row)
	if err != nil {
		return social.ChannelMessage{}, err
	}
	var rec publishedRecord
	if err := decode(value, &rec, &rec.Version, publishedVersion); err != nil {
		return social.ChannelMessage{}, fmt.Errorf("published message %s: %w", id, err)
	}
	return social.ChannelMessage{ID: id, Channel: rec.Channel, Author: author, Message: rec.Text, CreatedAt: social.TimeOf(id)}, nil
}

// EncodeMessage returns the value of the row of a message in its channel.
func EncodeMessage(m social.ChannelMessage) []byte {
	return encode(messageRecord{Version: messageVersion, Author: m.Author, Text: m.Message})
}

// DecodeMessage reads the row of a message in its channel.
func DecodeMessage(channel, id string, row crdt.Row) (social.ChannelMessage, error) {
	value, err := birthValue(row)
	if err != nil {
		return social.ChannelMessage{}, err
	}
	var rec messageRecord
	if err := decode(value, &rec, &rec.Version, messageVersion); err != nil {
		return social.ChannelMessage{}, fmt.Errorf("message %s: %w", id, err)
	}
	return social.ChannelMessage{ID: id, Channel: channel, Author: rec.Author, Message: rec.Text, CreatedAt: social.TimeOf(id)}, nil
}
