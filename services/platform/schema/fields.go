package schema

import (
	"slices"

	"grapevine/store"
)

// The fields of each kind of row. Their numbers are on disk and never change meaning.

// The fields of a user row.
const (
	FieldDisplayName uint8 = 1
	FieldBio         uint8 = 2
	FieldAvatar      uint8 = 3
	FieldUsername    uint8 = 4 // of the credential row, too
	FieldSignedUp    uint8 = 5 // the sign-up request was repeated
	FieldHeader      uint8 = 6
	FieldProfile     uint8 = 7 // all of the user's custom profile fields

	FieldLocked       uint8 = 8
	FieldUnsearchable uint8 = 9
	FieldMutedWords   uint8 = 10

	FieldDefaultQuotePolicy uint8 = 39
	FieldRepostsPrivately   uint8 = 40 // the account has made a followers-only repost at some time

	// The account's owner never writes these, so the owner's writes during a split cannot undo
	// them.
	FieldRole      uint8 = 11
	FieldSilenced  uint8 = 12 // see Sanction
	FieldSuspended uint8 = 13 // see Sanction
	FieldPending   uint8 = 14

	FieldDefaultVisibility uint8 = 20
	FieldDefaultLanguage   uint8 = 21
	FieldDefaultSensitive  uint8 = 22
	FieldFollowsTags       uint8 = 23 // the account has followed a hashtag at some time
	FieldDefaultLocalOnly  uint8 = 24
	FieldFilters           uint8 = 30 // the account has had filters or muted threads at some time

	FieldUndiscoverable uint8 = 51
	FieldUnindexed      uint8 = 52
	FieldPrivateFollows uint8 = 53
	FieldBot            uint8 = 54
)

// The fields of a credential row. It also has FieldUsername, because the row outlives the user row,
// and because fan-out processes changes to this row.
const (
	FieldGone       uint8 = 1 // of an author post row, too: see Gone
	FieldHash       uint8 = 2
	FieldGeneration uint8 = 3
	FieldEmail      uint8 = 5
	FieldNewEmail   uint8 = 6 // not confirmed yet
	FieldFactor     uint8 = 7 // the secret of an authenticator, encrypted
	FieldNewFactor  uint8 = 8 // not confirmed yet
	FieldFactorUsed uint8 = 9 // the time step of the latest code that was accepted

	FieldReset        uint8 = 10 // identifies the latest password reset: see IsAuthorized
	FieldEmailChanged uint8 = 11 // when FieldEmail was confirmed, unless it is the address of the sign-up
	FieldLastSettings uint8 = 12 // of a deleted account: see MemberRemoval

	FieldMailLanguages uint8 = 115 // the social.Languages of the request that entered the address
)

// FieldAuthorized holds, on a row that gives access to an account, the FieldReset under which its owner enabled it.
// On a credential row it applies to the email address.
const FieldAuthorized uint8 = 116

// FieldSanctions holds, on an entry of the audit log, the sanctions that it imposes or lifts. See Sanctions.
const FieldSanctions uint8 = 1

// The fields of a notice of a moderator's action.
const (
	FieldNoticeAct    uint8 = 1
	FieldNoticeReason uint8 = 2
	FieldNoticePost   uint8 = 3
	FieldNoticeText   uint8 = 4
)

// FieldClaimKey holds, on a name row, the ClaimKey of the Idempotency-Key with which the
// sign-up claimed the name.
const FieldClaimKey uint8 = 1

// FieldExpires is the expiry time of a login's latest token.
const FieldExpires uint8 = 1

// FieldTokenDigests holds, on the row of a login or grant, the digests of its latest tokens.
const FieldTokenDigests uint8 = 2

// FieldSecretID names, on the row of an access key, the cluster secret from which its secret is derived.
const FieldSecretID uint8 = 1

// FieldSince is the time at which an imported follow or like was originally made.
const FieldSince uint8 = 1

// FieldSpelling is a featured hashtag as its account wrote it.
const FieldSpelling uint8 = 1

// FieldFiltersFollows marks a user row whose account has hidden reposts or languages of a followee at some time.
const FieldFiltersFollows uint8 = 47

// The fields of a mute row.
const (
	FieldMuteExpires       uint8 = 47
	FieldKeepNotifications uint8 = 48
)

// FieldRepeated marks an idempotency row whose request was repeated.
const FieldRepeated uint8 = 1

// The fields of a post row.
const (
	FieldEdit          uint8 = 1
	FieldEditMentions  uint8 = 2 // the users that FieldEdit's text mentions; valid if both come from the same write. An edit row has it too
	FieldNamed         uint8 = 3 // the user that each name in the text refers to; valid if written with FieldEdit, or if there is no edit. See Named
	FieldMedia         uint8 = 4 // all images, video and audio of the post
	FieldWarning       uint8 = 5
	FieldSensitive     uint8 = 6
	FieldMarked        uint8 = 7 // as sensitive, by a moderator
	FieldPoll          uint8 = 8
	FieldQuote         uint8 = 9
	FieldPinned        uint8 = 10
	FieldUnlisted      uint8 = 11 // of an author post row, too: see visibilityNumber
	FieldLanguage      uint8 = 12
	FieldTo            uint8 = 13 // the recipients of a followers-only post. A release that does not know it shows the post only to followers
	FieldDecided       uint8 = 14 // of an author post row, too: see Decide
	FieldMediaDuration uint8 = 15 // of its video or audio
	FieldThread        uint8 = 21 // of a reply: the id of the thread's root post
	FieldRepostOf      uint8 = 20
	FieldImported      uint8 = 32
)

// The fields of a post row about quotes.
const (
	FieldQuotePolicy  uint8 = 39
	FieldQuoteRevoked uint8 = 40 // FieldQuote is then empty
	FieldHasQuotes    uint8 = 41 // the post has had a counted quote at some time
)

// FieldReplaced holds, on an edit row, the Details that the post had before. The row of an edit
// that sets a poll also has FieldPollEnd.
const FieldReplaced uint8 = 39

// The fields of an author post row other than FieldGone, which list what else is derived from the
// post. They are here because the row outlives the post. Tags are those of a public post's original
// text; those of later texts are in its edits.
const (
	FieldTags        uint8 = 20
	FieldMentions    uint8 = 21
	FieldReplyTo     uint8 = 22
	FieldReplyAuthor uint8 = 23
	FieldQuoted      uint8 = 30
	FieldPollEnd     uint8 = 31
	FieldUndecided   uint8 = 24 // see Undecided
	FieldMayBeLocal  uint8 = 25 // the post gets its author's default for local-only, which could not be read
)

// The fields of link previews.
const (
	FieldPreview uint8 = 57 // of a post row: see FetchedPreview
	FieldHasLink uint8 = 58 // of an author post row: the original text has a link that can get a card
)

// The fields of a notification row.
const (
	FieldKind      uint8 = 1 // see legacy.go
	FieldDismissed uint8 = 2

	FieldFiltered uint8 = 35 // by the recipient's policy, or in a wave of strangers. The row of a direct post has it if that filtered or dropped its notification
	FieldAdmitted uint8 = 36 // the actor was silenced, and the recipient's policy did not drop such accounts
)

// The fields of a notification policy.
const (
	FieldNotFollowing    uint8 = 1
	FieldNotFollowers    uint8 = 2
	FieldNewAccounts     uint8 = 3
	FieldPrivateMentions uint8 = 4
	FieldLimitedAccounts uint8 = 5
)

// FieldVersion counts how often a marker row was updated.
const FieldVersion uint8 = 1

// FieldFilterPart holds the Document of a filter's rule, keyword or post.
const FieldFilterPart uint8 = 1

// The fields of a filter's rule that override members of its FieldFilterPart. See ChangeFilterRule.
const (
	FieldFilterTitle    uint8 = 2
	FieldFilterContexts uint8 = 3
	FieldFilterAction   uint8 = 4
	FieldFilterExpiry   uint8 = 5
)

// The fields of a list row.
const (
	FieldTitle         uint8 = 1 // of a renamed list
	FieldRepliesPolicy uint8 = 37
	FieldExclusive     uint8 = 38
)

// FieldExclusiveLists marks the user row of an account that has had an exclusive list at some time.
const FieldExclusiveLists uint8 = 37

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

// FieldEventDetails holds the EventDetails of a delivery row.
const FieldEventDetails uint8 = 2

// FieldAct records, on the row of an accepted delivery, which action it reported.
const FieldAct uint8 = 3

// The fields of a file row.
const (
	FieldContent uint8 = 1 // describes the content, once it is complete
	FieldKept    uint8 = 2 // something refers to the file
	FieldDue     uint8 = 3 // nothing referred to it after a day
	FieldHeld    uint8 = 4 // the job that needs the file
	FieldReport  uint8 = 5 // the report that uses the file as evidence

	FieldMedium      uint8 = 10 // the metadata of an image, video or audio file
	FieldDescription uint8 = 11 // the alt text
	FieldUsedBy      uint8 = 12 // the post or account that shows the file
	FieldDuration    uint8 = 15 // of video or audio, in milliseconds
)

// Further fields of media. The first is of a post row, the others of a file row.
const (
	FieldMediaDetails uint8 = 59 // of each file, what FieldMedia has no place for
	FieldFocus        uint8 = 59
	FieldThumbnail    uint8 = 60
	FieldPlayback     uint8 = 61 // whether a video is silent, and the size of a GIF's video
)

// The fields of media of other servers.
const (
	FieldFindings uint8 = 85 // of a post row: see Finding
	FieldCopy     uint8 = 85 // of a file row: see RemoteFile
)

// The fields of a custom emoji's row.
const (
	FieldEmojiCategory uint8 = 1
	FieldEmojiHidden   uint8 = 2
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

// FieldEvidence holds, on an open report, a map from the ids of the post's media to the ids of
// their copies.
const FieldEvidence uint8 = 1

// The fields with which moderators change a report.
const (
	FieldAssignee     uint8 = 62
	FieldReportReason uint8 = 63
)

// FieldAnnouncement holds the Document of an announcement.
const FieldAnnouncement uint8 = 1

// The fields of a job row.
const (
	FieldJobStatus   uint8 = 1 // a single register, so that a state is never combined with the time of another
	FieldResult      uint8 = 2
	FieldJobErrors   uint8 = 3
	FieldJobProgress uint8 = 70
	FieldJobOrigin   uint8 = 4 // of a job whose id is derived from an Idempotency-Key
)

// FieldPaused is set on the row of a queue whose workers get no jobs.
const FieldPaused uint8 = 1

// FieldUntil holds the expiry time of a lease, on the leased job's JobPlace row.
const FieldUntil uint8 = 1

// The fields of federation.
const (
	FieldOrigin uint8 = 70 // of the user or post row of another server

	FieldActor  uint8 = 71 // of a user row: see Actor
	FieldJoined uint8 = 72 // of a user row: when the account was created on its server

	FieldDomainStanding uint8 = 73 // of a user row: the standing that the rule for its domain gives it
	FieldAliases        uint8 = 74 // of a user row
	FieldMovedTo        uint8 = 75 // of a user row
	FieldSuspendedThere uint8 = 76 // of a user row: its own server has suspended it
	FieldContact        uint8 = 70 // of a credential row: see Contact
	FieldHeldPost       uint8 = 70 // of an open report: the remote post that it holds
	FieldStranger       uint8 = 70 // of a notification: its actor was a new remote account that the user did not follow

	FieldHealth        uint8 = 1 // of a server row: see Health
	FieldLastReceived  uint8 = 2 // of a server row
	FieldAddressDomain uint8 = 3 // of a server row

	FieldLocalOnly     uint8 = 71 // of a post row and an author post row
	FieldLateParent    uint8 = 72 // of a post row: its parent, if that arrived later
	FieldLateNames     uint8 = 73 // of a post row: the accounts of addresses that were resolved later
	FieldQuoteApproval uint8 = 74 // of a post row
	FieldFederates     uint8 = 75 // of an author post, edit or liked row: it concerns another server
	FieldIsRepost      uint8 = 76 // of an author post row, while the community federates
	FieldAmended       uint8 = 77 // of a post row: see Amend
	FieldEditedAt      uint8 = 78 // of a post row: the time of the last edit that kept the text

	FieldPublished     uint8 = 100 // of a remote post's row whose id has the time of its arrival
	FieldInGroup       uint8 = 101 // of a post row
	FieldMissingParent uint8 = 102 // of a post row and an author post row: it arrived as a reply without its parent

	FieldSource uint8 = 70 // of a file row: the URL of a file on another server
	FieldRetry  uint8 = 1  // of a federation job or delivery: see Retry
)

// Further fields of what other servers have.
const (
	FieldTotals      uint8 = 90 // of a user or post row: see AccountTotals and PostTotals
	FieldGroup       uint8 = 91 // of a user row
	FieldSpelledName uint8 = 92 // of a user row: FieldUsername with its capitals, if it has any
)

// The fields for the HTML of other servers.
const (
	FieldMarkup         uint8 = 80 // of a post row: see MarkupField. Of a user row: see profileMarkup
	FieldReplacedMarkup uint8 = 81 // of an edit row: the HTML that the post had before
	FieldEditTags       uint8 = 82 // of an edit row: the hashtags that were declared for its text
)

// The fields that a restore writes.
const (
	FieldOverdue    uint8 = 2   // of a federation job or delivery: it waits for the operator
	FieldRestoring  uint8 = 121 // of a credential row, while the account is being restored
	FieldRestoredBy uint8 = 121 // of a post row: the restore of its account that brought it back
)

// The fields that a takeover adds to several kinds of row.
const (
	FieldQuiet    uint8 = 120 // marks a write that is announced to nobody: see Quietly
	FieldPosition uint8 = 121 // see ForeignPosition
)

// FieldPlanned holds the time from which a schedule's next run is computed.
const FieldPlanned uint8 = 1

// fields lists the fields of each kind of row, with the names that operators see. A number that is
// used twice within a kind does not compile.
var fields = map[store.Family]map[uint8]string{
	FamilyUser: {
		FieldMarkup: "HTML of the profile",

		FieldDisplayName: "display name", FieldBio: "bio", FieldAvatar: "avatar", FieldUsername: "username",
		FieldSignedUp: "sign-up repeated", FieldHeader: "header", FieldProfile: "profile fields",
		FieldLocked: "locked", FieldUnsearchable: "unsearchable", FieldMutedWords: "muted words", FieldFilters: "has filters",
		FieldUndiscoverable: "undiscoverable", FieldUnindexed: "unindexed", FieldPrivateFollows: "private follows", FieldBot: "bot",
		FieldRole: "role", FieldSilenced: "silenced", FieldSuspended: "suspended", FieldPending: "awaiting approval",
		FieldDefaultVisibility: "default visibility", FieldDefaultLanguage: "default language", FieldDefaultSensitive: "sensitive by default",
		FieldFollowsTags: "follows hashtags", FieldFiltersFollows: "filters follows", FieldExclusiveLists: "has exclusive lists",

		FieldDefaultQuotePolicy: "default quote policy", FieldDefaultLocalOnly: "local-only by default", FieldRepostsPrivately: "has followers-only reposts",
		FieldTotals: "totals at the origin", FieldGroup: "group", FieldSpelledName: "username with capitals",
		FieldOrigin: "origin", FieldActor: "endpoints and keys", FieldJoined: "created at the origin",
		FieldDomainStanding: "standing of the domain", FieldAliases: "aliases", FieldMovedTo: "moved to", FieldSuspendedThere: "suspended by its server",
	},
	FamilyCredential: {
		FieldGone: "deleted", FieldHash: "password hash", FieldGeneration: "generation", FieldUsername: "username", FieldRestoring: "being restored",
		FieldEmail: "email address", FieldNewEmail: "new email address", FieldFactor: "second factor", FieldNewFactor: "new second factor",
		FieldFactorUsed: "last two-factor code", FieldContact: "URI and inbox", FieldMailLanguages: "languages of email",
		FieldReset: "latest reset", FieldEmailChanged: "address changed at", FieldLastSettings: "last settings", FieldAuthorized: "authorized after",
	},
	FamilyNotice:      {FieldNoticeAct: "act", FieldNoticeReason: "reason", FieldNoticePost: "post", FieldNoticeText: "excerpt"},
	FamilyName:        {FieldClaimKey: "sign-up key"},
	FamilyFollowing:   {FieldSince: "created at the source"},
	FamilyMute:        {FieldMuteExpires: "expiry", FieldKeepNotifications: "keeps notifications"},
	FamilyLiked:       {FieldSince: "created at the source", FieldFederates: "federates"},
	FamilyFeaturedTag: {FieldSpelling: "spelling"},
	FamilyLogIn:       {FieldExpires: "expiry", FieldTokenDigests: "digests of tokens"},
	FamilyGrant:       {FieldTokenDigests: "digests of tokens"},
	FamilyAccessKey:   {FieldSecretID: "cluster secret ID", FieldAuthorized: "authorized after"},
	FamilyWorkerToken: {FieldAuthorized: "authorized after"},
	FamilyAction:      {FieldSanctions: "sanctions"},
	FamilyIdempotency: {FieldRepeated: "request repeated"},
	FamilyPost: {
		FieldTotals: "totals at the origin", FieldMarkup: "HTML and entities",

		FieldPreview: "link preview", FieldAmended: "amended at", FieldEditedAt: "edited at", FieldRestoredBy: "restored by",

		FieldEdit: "edit", FieldEditMentions: "mentions of the edit", FieldNamed: "names in the text", FieldMedia: "media", FieldMediaDuration: "duration of media", FieldRepostOf: "repost of", FieldImported: "imported",
		FieldWarning: "content warning", FieldSensitive: "sensitive", FieldMarked: "marked by a moderator", FieldPoll: "poll", FieldQuote: "quote", FieldPinned: "pinned", FieldThread: "thread",
		FieldUnlisted: "unlisted", FieldLanguage: "language", FieldTo: "recipients", FieldDecided: "audience",
		FieldQuotePolicy: "quote policy", FieldQuoteRevoked: "quote revoked", FieldHasQuotes: "has quotes",
		FieldPublished: "published at", FieldInGroup: "group", FieldMissingParent: "missing parent",
		FieldMediaDetails: "details of media",
		FieldFindings:     "findings about media",
		FieldOrigin:       "origin", FieldLocalOnly: "local-only", FieldLateParent: "late parent", FieldLateNames: "late mentions", FieldQuoteApproval: "approval of the quote",
	},
	FamilyEdit: {FieldEditMentions: "mentions", FieldReplaced: "replaced details", FieldPollEnd: "end of the poll", FieldFederates: "federates", FieldReplacedMarkup: "replaced HTML", FieldEditTags: "hashtags"},
	FamilyAuthorPost: {
		FieldHasLink: "has a link", FieldLocalOnly: "local-only", FieldFederates: "federates", FieldIsRepost: "repost", FieldMissingParent: "missing parent",

		FieldGone: "deleted", FieldTags: "hashtags", FieldMentions: "mentions", FieldReplyTo: "reply to", FieldReplyAuthor: "author of the parent post",
		FieldQuoted: "quoted post", FieldPollEnd: "end of the poll",
		FieldUnlisted: "unlisted", FieldUndecided: "widest visibility", FieldMayBeLocal: "awaits the default for local-only", FieldDecided: "audience",
	},
	FamilyNotification:     {FieldKind: "kind", FieldDismissed: "dismissed", FieldFiltered: "filtered", FieldAdmitted: "from a silenced account", FieldStranger: "from a new remote account"},
	FamilyDirect:           {FieldFiltered: "filtered"},
	FamilyNotificationRead: {FieldVersion: "version"},
	FamilyHomeMarker:       {FieldVersion: "version"},
	FamilyContentFilter:    {FieldFilterPart: "content", FieldFilterTitle: "title", FieldFilterContexts: "contexts", FieldFilterAction: "action", FieldFilterExpiry: "expiry"},
	FamilyList:             {FieldTitle: "title", FieldRepliesPolicy: "replies policy", FieldExclusive: "exclusive"},
	FamilyNotificationPolicy: {
		FieldNotFollowing: "accounts not followed", FieldNotFollowers: "accounts not following", FieldNewAccounts: "new accounts",
		FieldPrivateMentions: "direct posts", FieldLimitedAccounts: "silenced accounts",
	},
	FamilyWebhook: {
		FieldWebhookURL: "address", FieldWebhookEvents: "events", FieldWebhookDescription: "description",
		FieldWebhookKeys: "keys", FieldWebhookDisabled: "disabled", FieldWebhookRestored: "restored", FieldAuthorized: "authorized after",
	},
	FamilyWebhookDelivery: {FieldProgress: "progress", FieldEventDetails: "matter", FieldAct: "act"},
	FamilyFile: {
		FieldContent: "content", FieldKept: "kept", FieldDue: "expires at", FieldHeld: "held for", FieldReport: "evidence of", FieldMedium: "kind of media", FieldDescription: "description", FieldUsedBy: "used by", FieldDuration: "duration",
		FieldFocus: "focal point", FieldThumbnail: "thumbnail", FieldPlayback: "playback", FieldSource: "source", FieldCopy: "name of the cached copy",
	},
	FamilyEmoji:    {FieldEmojiCategory: "category", FieldEmojiHidden: "hidden"},
	FamilyReport:   {FieldEvidence: "evidence", FieldAssignee: "assignee", FieldReportReason: "reason", FieldHeldPost: "held post"},
	FamilyBucket:   {FieldBucketPolicy: "policy", FieldBucketCORS: "CORS", FieldBucketTags: "tags", FieldBucketPublic: "public", FieldBucketNoACLs: "no ACLs"},
	FamilyObject:   {FieldObjectTags: "tags", FieldObjectPublic: "public", FieldObjectPartSums: "checksums of the parts"},
	FamilyUpload:   {FieldObjectPublic: "public"},
	FamilyQueue:    {FieldPaused: "paused"},
	FamilyJob:      {FieldJobStatus: "status", FieldResult: "result", FieldJobErrors: "errors", FieldJobProgress: "progress", FieldJobOrigin: "origin", FieldAuthorized: "authorized after"},
	FamilyJobPlace: {FieldUntil: "leased until"},
	FamilySchedule: {FieldPlanned: "planned up to"},

	FamilyAnnouncement: {FieldAnnouncement: "content"},

	FamilyServer:           {FieldHealth: "health", FieldLastReceived: "last received", FieldAddressDomain: "domain of addresses"},
	FamilyFederationJob:    {FieldRetry: "retry", FieldOverdue: "overdue"},
	FamilyActivityDelivery: {FieldRetry: "retry", FieldOverdue: "overdue"},
}

// FieldName returns the name of a field as shown to operators, or "" if the kind of row has no such
// field.
func FieldName(f store.Family, field uint8) string {
	if field == FieldQuiet && slices.Contains(quietFamilies, f) {
		return "not announced"
	}
	if field == FieldPosition && slices.Contains(positionedFamilies, f) {
		return "position on the former server"
	}
	return fields[f][field]
}
