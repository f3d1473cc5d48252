package schema

import (
	"time"

	"grapevine/crdt"
	"grapevine/services/social"
	"grapevine/store"
)

// Announcements and their reactions are stored in the slot of social.Operators, with the audit log
// entries about them.

// NewAnnouncementID returns an id for an announcement.
func NewAnnouncementID(now time.Time) string {
	return social.OrderedID(uint16(slot(social.Operators)), now)
}

// Announcement is the key of an announcement. Its content is in FieldAnnouncement, so that a change
// cannot bring back one that the other side of a split has removed.
func Announcement(id string) store.Key { return single(FamilyAnnouncement, id) }

// Announcements selects all announcements. The sides of a split can together exceed the limit.
func Announcements() store.Range {
	return store.Range{Slot: slot(social.Operators), Family: FamilyAnnouncement, Reverse: true, Limit: 2 * social.MaxAnnouncements}
}

// AnnouncementField returns the value of FieldAnnouncement.
func AnnouncementField(a social.Announcement) store.FieldValue {
	return store.FieldValue{ID: FieldAnnouncement, Value: Document(a)}
}

// DecodeAnnouncement reads the row of an announcement.
func DecodeAnnouncement(row crdt.Row) (a social.Announcement, err error) {
	f, _ := row.Field(FieldAnnouncement)
	err = decodeDocument(f.Value, &a)
	return a, err
}

// Reaction is the key of a user's reaction to an announcement. The emoji must not contain a slash.
func Reaction(announcement, emoji, user string) store.Key {
	return pair(FamilyReaction, announcement, emoji+separator+user)
}

// ReactionEmoji returns the emoji in a key of Reaction.
func ReactionEmoji(k store.Key) string { return First(store.Key{Sort: Other(k)}) }

// ReactionsWith selects the reactions to an announcement with one emoji.
func ReactionsWith(announcement, emoji string, limit int) store.Range {
	r := Of(FamilyReaction, announcement, "", false, limit)
	r.Prefix += emoji + separator
	return r
}

// NextReaction selects the first reaction to an announcement with an emoji that sorts after the given
// one, which may be empty.
func NextReaction(announcement, emoji string) store.Range {
	if emoji != "" {
		emoji += separator + MaxID
	}
	return Of(FamilyReaction, announcement, emoji, false, 1)
}

// AnnouncementRead is the key that records that a user has dismissed an announcement.
func AnnouncementRead(user, announcement string) store.Key {
	return pair(FamilyAnnouncementRead, user, announcement)
}
