package schema

import "grapevine/store"

// The fields of each kind of row. Their numbers are on disk and never change meaning.

// The fields of a user row.
const (
	FieldDisplayName uint8 = 1
	FieldBio         uint8 = 2
	FieldAvatar      uint8 = 3
	FieldUsername    uint8 = 4 // of the credential row, too
	FieldSignedUp    uint8 = 5 // the sign-up request was repeated
	FieldHeader      uint8 = 6
	FieldProfile     uint8 = 7 // the lines that the user adds to the profile, all together

	FieldLocked       uint8 = 8
	FieldUnsearchable uint8 = 9
	FieldMutedWords   uint8 = 10

	// The owner never writes these, so nothing that it does in a split undoes them.
	FieldRole      uint8 = 11
	FieldSilenced  uint8 = 12
	FieldSuspended uint8 = 13 // the id of the action
	FieldPending   uint8 = 14

	FieldDefaultVisibility uint8 = 20
	FieldDefaultLanguage   uint8 = 21
	FieldDefaultSensitive  uint8 = 22
	FieldFollowsTags       uint8 = 23 // the account has followed a hashtag at some time
	FieldFilters           uint8 = 30 // the account has had filters or muted threads at some time
)

// The fields of a credential row besides FieldUsername, which is there because the row
// outlives the user row, and because its change is what fan-out acts on.
const (
	FieldGone       uint8 = 1 // of an author post row, too: see Gone
	FieldHash       uint8 = 2
	FieldGeneration uint8 = 3
	FieldEmail      uint8 = 5
	FieldNewEmail   uint8 = 6 // not confirmed yet
	FieldFactor     uint8 = 7 // the secret of an authenticator
	FieldNewFactor  uint8 = 8 // not confirmed yet
	FieldFactorUsed uint8 = 9 // the time step of the latest code that was accepted
)

// The fields of a notice of what a moderator did.
const (
	FieldNoticeAct    uint8 = 1
	FieldNoticeReason uint8 = 2
	FieldNoticePost   uint8 = 3
	FieldNoticeText   uint8 = 4
)

// FieldClaimKey holds, on a name row, the ClaimKey of the Idempotency-Key with which the
// sign-up claimed the name.
const FieldClaimKey uint8 = 1

// FieldExpires says until when the latest token of a log-in is valid.
const FieldExpires uint8 = 1

// FieldSince says when an imported follow or like was made at its source.
const FieldSince uint8 = 1

// FieldRepeated marks an idempotency row whose request was repeated.
const FieldRepeated uint8 = 1

// The fields of a post row.
const (
	FieldEdit          uint8 = 1
	FieldEditMentions  uint8 = 2 // the users that the text of FieldEdit mentions; valid if both are of one write. An edit row has it, too
	FieldNamed         uint8 = 3 // whom the text calls by which name; valid if it is of the write of FieldEdit or there is none. See Named
	FieldMedia         uint8 = 4 // all pictures, videos and sounds of the post
	FieldWarning       uint8 = 5
	FieldSensitive     uint8 = 6
	FieldMarked        uint8 = 7 // as sensitive, by a moderator
	FieldPoll          uint8 = 8
	FieldQuote         uint8 = 9
	FieldPinned        uint8 = 10
	FieldUnlisted      uint8 = 11 // of an author post row, too: see visibilityNumber
	FieldLanguage      uint8 = 12
	FieldTo            uint8 = 13 // the recipients of a followers-only post. A release that does not know it shows the post to followers alone
	FieldDecided       uint8 = 14 // of an author post row, too: see Decide
	FieldMediaDuration uint8 = 15 // of its video or sound
	FieldThread        uint8 = 21 // of a reply: the id of the first post above it
	FieldRepostOf      uint8 = 20
	FieldImported      uint8 = 32
)

// The fields of an author post row besides FieldGone: what else is derived from the post.
// They are here because the row outlives the post. Tags are those of the first text of a
// public post; those of later texts are in its edits.
const (
	FieldTags        uint8 = 20
	FieldMentions    uint8 = 21
	FieldReplyTo     uint8 = 22
	FieldReplyAuthor uint8 = 23
	FieldQuoted      uint8 = 30
	FieldPollEnd     uint8 = 31
	FieldUndecided   uint8 = 24 // see Undecided
)

// The fields of a notification row.
const (
	FieldKind      uint8 = 1 // see legacy.go
	FieldDismissed uint8 = 2
)

// FieldVersion counts, on the row of a marker, how often it was moved.
const FieldVersion uint8 = 1

// FieldFilterPart has the Document of a filter's rule, keyword or post.
const FieldFilterPart uint8 = 1

// FieldTitle is the title of a renamed list.
const FieldTitle uint8 = 1

// The fields of a webhook row.
const (
	FieldWebhookURL         uint8 = 1
	FieldWebhookEvents      uint8 = 2
	FieldWebhookDescription uint8 = 3
	FieldWebhookKeys        uint8 = 4
	FieldWebhookDisabled    uint8 = 5 // the reason, empty while it is enabled
	FieldWebhookRestored    uint8 = 6 // when it was restored from a backup
)

// FieldProgress is the progress of a delivery. It is a single register, so that a state
// is never combined with the times of another.
const FieldProgress uint8 = 1

// FieldMatter says, on a delivery row, what the event is about beyond its subject.
const FieldMatter uint8 = 2

// FieldAct says, on a delivery row that was accepted, of which act it told.
const FieldAct uint8 = 3

// The fields of a file row.
const (
	FieldContent uint8 = 1 // what the file holds, once all of it is there
	FieldKept    uint8 = 2 // something refers to the file
	FieldDue     uint8 = 3 // nothing did after a day
	FieldHeld    uint8 = 4 // the job that needs the file
	FieldReport  uint8 = 5 // the report whose evidence the file is

	FieldMedium      uint8 = 10 // what picture, video or sound the file is
	FieldDescription uint8 = 11 // of what is to be seen or heard
	FieldUsedBy      uint8 = 12 // the post or account that shows the file
	FieldDuration    uint8 = 15 // of a video or sound, in seconds
)

// The fields of a bucket row.
const (
	FieldBucketPolicy uint8 = 1
	FieldBucketCORS   uint8 = 2
	FieldBucketTags   uint8 = 3
	FieldBucketPublic uint8 = 4
	FieldBucketNoACLs uint8 = 5
)

// The fields of an object's row. An upload's row may have FieldObjectPublic too.
const (
	FieldObjectTags     uint8 = 1 // replaces the tags in the row's value
	FieldObjectPublic   uint8 = 2
	FieldObjectPartSums uint8 = 3
)

// FieldEvidence has, on an open report, the ids of the copies of the post's media by those of the originals.
const FieldEvidence uint8 = 1

// The fields of a job row.
const (
	FieldJobStatus uint8 = 1 // a single register, so that a state is never combined with the time of another
	FieldResult    uint8 = 2
	FieldJobErrors uint8 = 3
	FieldJobOrigin uint8 = 4 // of a job whose id is derived from an Idempotency-Key
)

// FieldPaused is set on the row of a queue whose workers get no jobs.
const FieldPaused uint8 = 1

// FieldUntil says, on the place of a leased job, until when it is leased.
const FieldUntil uint8 = 1

// FieldPlanned says from when on the next time of a schedule counts.
const FieldPlanned uint8 = 1

// fields are the fields of each kind of row, with what operators call them. A number that
// is used twice within a kind does not compile.
var fields = map[store.Family]map[uint8]string{
	FamilyUser: {
		FieldDisplayName: "display name", FieldBio: "bio", FieldAvatar: "avatar", FieldUsername: "username",
		FieldSignedUp: "sign-up repeated", FieldHeader: "header", FieldProfile: "profile fields",
		FieldLocked: "locked", FieldUnsearchable: "unsearchable", FieldMutedWords: "muted words", FieldFilters: "has filters",
		FieldRole: "role", FieldSilenced: "silenced", FieldSuspended: "suspended", FieldPending: "awaiting approval",
		FieldDefaultVisibility: "default visibility", FieldDefaultLanguage: "default language", FieldDefaultSensitive: "sensitive by default",
		FieldFollowsTags: "follows hashtags",
	},
	FamilyCredential: {
		FieldGone: "deleted", FieldHash: "password hash", FieldGeneration: "generation", FieldUsername: "username",
		FieldEmail: "email address", FieldNewEmail: "new email address", FieldFactor: "second factor", FieldNewFactor: "new second factor",
		FieldFactorUsed: "last two-factor code",
	},
	FamilyNotice:      {FieldNoticeAct: "act", FieldNoticeReason: "reason", FieldNoticePost: "post", FieldNoticeText: "excerpt"},
	FamilyName:        {FieldClaimKey: "sign-up key"},
	FamilyFollowing:   {FieldSince: "created at the source"},
	FamilyLiked:       {FieldSince: "created at the source"},
	FamilyLogIn:       {FieldExpires: "expiry"},
	FamilyIdempotency: {FieldRepeated: "request repeated"},
	FamilyPost: {
		FieldEdit: "edit", FieldEditMentions: "mentions of the edit", FieldNamed: "names in the text", FieldMedia: "media", FieldMediaDuration: "duration of media", FieldRepostOf: "repost of", FieldImported: "imported",
		FieldWarning: "content warning", FieldSensitive: "sensitive", FieldMarked: "marked by a moderator", FieldPoll: "poll", FieldQuote: "quote", FieldPinned: "pinned", FieldThread: "thread",
		FieldUnlisted: "unlisted", FieldLanguage: "language", FieldTo: "recipients", FieldDecided: "audience",
	},
	FamilyEdit: {FieldEditMentions: "mentions"},
	FamilyAuthorPost: {
		FieldGone: "deleted", FieldTags: "hashtags", FieldMentions: "mentions", FieldReplyTo: "reply to", FieldReplyAuthor: "author of the parent post",
		FieldQuoted: "quoted post", FieldPollEnd: "end of the poll",
		FieldUnlisted: "unlisted", FieldUndecided: "widest visibility", FieldDecided: "audience",
	},
	FamilyNotification:     {FieldKind: "kind", FieldDismissed: "dismissed"},
	FamilyNotificationRead: {FieldVersion: "version"},
	FamilyHomeMarker:       {FieldVersion: "version"},
	FamilyContentFilter:    {FieldFilterPart: "content"},
	FamilyList:             {FieldTitle: "title"},
	FamilyWebhook: {
		FieldWebhookURL: "address", FieldWebhookEvents: "events", FieldWebhookDescription: "description",
		FieldWebhookKeys: "keys", FieldWebhookDisabled: "disabled", FieldWebhookRestored: "restored",
	},
	FamilyWebhookDelivery: {FieldProgress: "progress", FieldMatter: "matter", FieldAct: "act"},
	FamilyFile: {
		FieldContent: "content", FieldKept: "kept", FieldDue: "expires at", FieldHeld: "held for", FieldReport: "evidence of", FieldMedium: "kind of media", FieldDescription: "description", FieldUsedBy: "used by", FieldDuration: "duration",
	},
	FamilyReport:   {FieldEvidence: "evidence"},
	FamilyBucket:   {FieldBucketPolicy: "policy", FieldBucketCORS: "CORS", FieldBucketTags: "tags", FieldBucketPublic: "public", FieldBucketNoACLs: "no ACLs"},
	FamilyObject:   {FieldObjectTags: "tags", FieldObjectPublic: "public", FieldObjectPartSums: "checksums of the parts"},
	FamilyUpload:   {FieldObjectPublic: "public"},
	FamilyQueue:    {FieldPaused: "paused"},
	FamilyJob:      {FieldJobStatus: "status", FieldResult: "result", FieldJobErrors: "errors", FieldJobOrigin: "origin"},
	FamilyJobPlace: {FieldUntil: "leased until"},
	FamilySchedule: {FieldPlanned: "planned up to"},
}

// FieldName returns what operators call a field, "" if the kind of row has no such field.
func FieldName(f store.Family, field uint8) string { return fields[f][field] }
