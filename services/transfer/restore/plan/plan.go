// Package plan says which rows of a backup make up an account, and in what order they are restored. It
// finds them in a backup. services/transfer/restore then decides which of them may come back.
package plan

import (
	"encoding/binary"
	"fmt"
	"strings"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// phase is a part of the order. A row comes after those that it refers to, and after those that fan-out
// must find when it derives the row's consequences.
type phase uint8

const (
	settings phase = iota + 1 // blocks come before anything that they hide
	posts                     // these have no consequences without their index rows
	uses                      // of posts and files; also notifications, so that their causes do not notify again
	files
	thumbnails
	thumbnailFiles
	pieces
	indexes // from here on, the posts are listed
	actions
	options // of follows
)

// Rule says how the rows of a family are restored.
type Rule struct {
	phase phase
	// OnlyDeleted rows come back only with a deleted account. In one that exists, their absence means that
	// they were used up, or that another account was shut out.
	OnlyDeleted bool
	// Received rows are derived from posts that are not restored, and so would not be derived again.
	Received bool
}

// rules has the families that are restored. Fan-out derives reverse index rows and the like again. Tokens,
// keys and grants are left out, because the backup cannot know which were revoked since.
var rules = map[store.Family]Rule{
	schema.FamilyBlock: {phase: settings}, schema.FamilyDomainBlock: {phase: settings}, schema.FamilyMute: {phase: settings},
	schema.FamilyContentFilter: {phase: settings}, schema.FamilyMutedThread: {phase: settings},
	schema.FamilyNotificationPolicy: {phase: settings}, schema.FamilyNotifyPreference: {phase: settings},
	schema.FamilyFeaturedTag: {phase: settings}, schema.FamilyFollowedTag: {phase: settings},
	schema.FamilyAccountNote: {phase: settings}, schema.FamilyDismissedSuggestion: {phase: settings},
	schema.FamilyList: {phase: settings}, schema.FamilyBucket: {phase: settings},

	schema.FamilyNotificationRead: {settings, true, false}, schema.FamilyConversationRead: {settings, true, false},
	schema.FamilyHomeMarker: {settings, true, false}, schema.FamilyAnnouncementRead: {settings, true, false},
	schema.FamilyNotice: {settings, true, false}, schema.FamilyFormerName: {settings, true, false}, schema.FamilyAcceptedSender: {settings, true, false},
	schema.FamilyAddress: {settings, true, false}, schema.FamilyRecoveryCode: {settings, true, false}, schema.FamilySigningKey: {settings, true, false},
	schema.FamilyWebhook: {settings, true, false}, schema.FamilyQueue: {settings, true, false}, schema.FamilyChannel: {settings, true, false},

	schema.FamilyPost: {phase: posts},

	schema.FamilyNotification: {phase: uses}, schema.FamilyPostMedia: {phase: uses}, schema.FamilyProfilePicture: {phase: uses},
	schema.FamilyObject: {phase: uses}, schema.FamilyRevokedQuote: {phase: uses}, schema.FamilyJob: {uses, true, false},

	schema.FamilyFile: {phase: files}, schema.FamilyThumbnail: {phase: thumbnails},
	schema.FamilyPiece: {phase: pieces}, schema.FamilyUnreferencedFile: {pieces, true, false},

	schema.FamilyAuthorPost: {phase: indexes},

	schema.FamilyEdit: {phase: actions}, schema.FamilyPinned: {phase: actions}, schema.FamilyListMember: {phase: actions},
	schema.FamilyFollowing: {phase: actions}, schema.FamilyApplied: {actions, true, false}, schema.FamilyAgreed: {actions, true, false},
	schema.FamilyLiked: {phase: actions}, schema.FamilyBookmarked: {phase: actions}, schema.FamilyVote: {phase: actions},
	schema.FamilyReposted: {phase: actions}, schema.FamilyPrivatelyReposted: {phase: actions}, schema.FamilyReaction: {phase: actions},
	schema.FamilyChannelMember: {actions, true, false}, schema.FamilyWebhookChannel: {actions, true, false},
	schema.FamilySchedule: {actions, true, false}, schema.FamilyJobKey: {actions, true, false}, schema.FamilyWarned: {actions, true, false},

	schema.FamilyReply: {actions, false, true}, schema.FamilyUncounted: {actions, false, true}, schema.FamilyRemoteReader: {actions, false, true},
	schema.FamilyQuote: {actions, false, true}, schema.FamilyCountedQuote: {actions, false, true},
	schema.FamilyMentioned: {actions, true, true}, schema.FamilyDirect: {actions, true, true},
	schema.FamilyEdited: {actions, true, true}, schema.FamilyPollEnded: {actions, true, true},

	schema.FamilySubscribed: {phase: options}, schema.FamilyHiddenReposts: {phase: options},
	schema.FamilyFollowedLanguages: {phase: options}, schema.FamilyFeaturedAccount: {phase: options},
}

// RuleOf returns the rule for a family, and false if its rows are not restored.
func RuleOf(f store.Family) (Rule, bool) {
	r, ok := rules[f]
	return r, ok
}

// Named returns the keys of the accounts and posts that the key of a row names.
func Named(k store.Key) (named []store.Key) {
	parts := strings.Split(k.Sort, "/")
	for i, name := range strings.Split(schema.KindOf(k.Family).Key, "/") {
		switch {
		case i >= len(parts) || k.Family == schema.FamilyPost:
		case name == "post" || name == "reply" || name == "quote":
			named = append(named, schema.Post(parts[i]))
		case name == "user" || name == "followee" || name == "other" || name == "blocked" || name == "muted" || name == "member" || name == "sender":
			named = append(named, schema.User(parts[i]))
		}
	}
	return named
}

// Row is a row of a backup. Needs, for a file, is the key of the row that uses it.
type Row struct {
	store.Entry
	Needs store.Key
}

func encodeKey(k store.Key) []byte {
	if k == (store.Key{}) {
		return nil
	}
	return append(append(binary.BigEndian.AppendUint16(nil, uint16(k.Slot)), byte(k.Family)), k.Sort...)
}

func decodeKey(b []byte) (store.Key, bool) {
	if len(b) <= 3 || len(b) > 3+store.MaxSort {
		return store.Key{}, false
	}
	k := store.Key{Slot: store.Slot(binary.BigEndian.Uint16(b)), Family: store.Family(b[2]), Sort: string(b[3:])}
	return k, strings.Count(k.Sort, "/") >= strings.Count(schema.KindOf(k.Family).Key, "/")
}

// Encode returns the row as the API takes it.
func (r Row) Encode() social.BackupRow {
	return social.BackupRow{Key: encodeKey(r.Key), Row: r.Row.Append(nil), Needs: encodeKey(r.Needs)}
}

// Decode undoes Encode. It fails with Invalid.
func Decode(encoded []social.BackupRow) ([]Row, error) {
	rows, seen := make([]Row, len(encoded)), map[store.Key]bool{}
	for i, in := range encoded {
		key, isKey := decodeKey(in.Key)
		needs, hasNeeds := decodeKey(in.Needs)
		row, rest, err := crdt.ConsumeRow(in.Row)
		if !isKey || seen[key] || !hasNeeds && len(in.Needs) > 0 || err != nil || len(rest) > 0 || !row.Exists() {
			return nil, social.InvalidField(fmt.Sprintf("rows[%d]", i), "is not a row of a backup, or is repeated; use grapevine restore --account")
		}
		rows[i], seen[key] = Row{store.Entry{Key: key, Row: row}, needs}, true
	}
	return rows, nil
}
