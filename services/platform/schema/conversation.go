package schema

import (
	"fmt"
	"slices"
	"time"

	"grapevine/crdt"
	"grapevine/services/social"
	"grapevine/store"
)

// Direct is the key of a direct post among those that a user wrote or received.
func Direct(user, post string) store.Key { return pair(FamilyDirect, user, post) }

// ConversationRead is the key of a user's read marker in a conversation.
func ConversationRead(user, conversation string) store.Key {
	return pair(FamilyConversationRead, user, conversation)
}

// ConversationHidden is the key of the last post of a conversation that a user has removed from the list.
func ConversationHidden(user, conversation string) store.Key {
	return ConversationRead(user, conversation+".hidden")
}

// DirectBackfilled is the key that marks a user's Direct rows as backfilled with the posts
// delivered by nodes that do not write such rows.
func DirectBackfilled(user string) store.Key { return ConversationRead(user, "*") }

// ConversationID returns the id of the conversation between the author and recipients of a direct
// post. It is derived from the participants, so it is the same for all of them and on every node.
func ConversationID(author string, readers []string) string {
	people := append(slices.Clone(readers), author)
	slices.Sort(people)
	return social.DerivedID(0, time.UnixMilli(0), slices.Compact(people)...)
}

// DirectEntry is the value of a Direct row.
type DirectEntry struct {
	Conversation string
	By           string // the author
}

const directVersion = 1

type directRecord struct {
	_            struct{} `cbor:",toarray"`
	Version      uint8
	Conversation string
	By           string
}

// NewDirect returns the mutation that lists a direct post among those of a user.
func NewDirect(user, post, author string, readers []string) store.Mutation {
	return store.Mutation{Key: Direct(user, post), Op: store.Put, Value: encode(directRecord{
		Version: directVersion, Conversation: ConversationID(author, readers), By: author,
	})}
}

// DecodeDirect reads a row of Direct.
func DecodeDirect(row crdt.Row) (DirectEntry, error) {
	value, err := birthValue(row)
	if err != nil {
		return DirectEntry{}, err
	}
	var rec directRecord
	if err := decode(value, &rec, &rec.Version, directVersion); err != nil {
		return DirectEntry{}, fmt.Errorf("direct post: %w", err)
	}
	return DirectEntry{Conversation: rec.Conversation, By: rec.By}, nil
}

// ReadTo returns the id of the last post that a ConversationRead row marks as read, or "" if there
// is none. If several devices set markers concurrently, the latest post wins.
func ReadTo(row crdt.Row) (post string) {
	for _, b := range row.Births {
		post = max(post, string(b.Value))
	}
	return post
}
