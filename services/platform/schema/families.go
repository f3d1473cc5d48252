package schema

import "grapevine/store"

// The numbers of the families. They are on disk and never change meaning.
const (
	FamilyUser             store.Family = 1
	FamilyCredential       store.Family = 2
	FamilyName             store.Family = 3
	FamilyFollowing        store.Family = 4
	FamilyFollower         store.Family = 5
	FamilyPost             store.Family = 6
	FamilyAuthorPost       store.Family = 7
	FamilyHome             store.Family = 8
	FamilyIdempotency      store.Family = 9
	FamilyRevoked          store.Family = 10
	FamilyNotice           store.Family = 11
	FamilyFormerName       store.Family = 12
	FamilyDeparted         store.Family = 13
	FamilyLogIn            store.Family = 14
	FamilyImported         store.Family = 15
	FamilyAddress          store.Family = 16
	FamilyAddressee        store.Family = 17
	FamilyRecoveryCode     store.Family = 18
	FamilyReach            store.Family = 19
	FamilyLiked            store.Family = 20
	FamilyLike             store.Family = 21
	FamilyReposted         store.Family = 22
	FamilyRepost           store.Family = 23
	FamilyReply            store.Family = 24
	FamilyTagged           store.Family = 25
	FamilyMentioned        store.Family = 26
	FamilyEdit             store.Family = 27
	FamilyUncounted        store.Family = 28
	FamilyFollowedTag      store.Family = 29
	FamilyAgreed           store.Family = 30
	FamilyAsked            store.Family = 31
	FamilyEnded            store.Family = 32
	FamilyBlock            store.Family = 33
	FamilyBlockedBy        store.Family = 34
	FamilyMute             store.Family = 35
	FamilyMutedBy          store.Family = 36
	FamilyApplied          store.Family = 37
	FamilyApplicant        store.Family = 38
	FamilyNotification     store.Family = 40
	FamilyNotificationRead store.Family = 41
	FamilyNotifyPreference store.Family = 42
	FamilyChannelMessage   store.Family = 43
	FamilyMerged           store.Family = 44
	FamilyHighFollower     store.Family = 45
	FamilyList             store.Family = 46
	FamilyListMember       store.Family = 47
	FamilyListed           store.Family = 48
	FamilyPublished        store.Family = 49
	FamilyWebhook          store.Family = 50
	FamilyWebhookDelivery  store.Family = 51
	FamilyWebhookChannel   store.Family = 52
	FamilyWebhookListener  store.Family = 53
	FamilyDirect           store.Family = 54
	FamilyConversationRead store.Family = 55
	FamilyApplicationKey   store.Family = 58
	FamilyChangePosition   store.Family = 59

	// Files. 60 to 69 are for files and media, 75 to 79 for buckets, objects and keys.
	FamilyFile             store.Family = 60
	FamilyPiece            store.Family = 61
	FamilyBlockUse         store.Family = 62
	FamilyUnreferencedFile store.Family = 63

	// The object store.
	FamilyAccessKey  store.Family = 69
	FamilyBucket     store.Family = 75
	FamilyBucketName store.Family = 76
	FamilyObject     store.Family = 77
	FamilyUpload     store.Family = 78
	FamilyUploadPart store.Family = 79

	FamilyPostMedia      store.Family = 66
	FamilyProfilePicture store.Family = 67
	FamilyEmoji          store.Family = 210
	FamilyThumbnail      store.Family = 211

	// Jobs.
	FamilyQueue       store.Family = 70
	FamilyJob         store.Family = 71
	FamilyJobPlace    store.Family = 72
	FamilyJobKey      store.Family = 73
	FamilySchedule    store.Family = 74
	FamilyWorkerToken store.Family = 98

	// Moderation.
	FamilyReport    store.Family = 80
	FamilyReported  store.Family = 81
	FamilyAction    store.Family = 82
	FamilySetting   store.Family = 83
	FamilyFilter    store.Family = 84
	FamilyInvite    store.Family = 85
	FamilyInviteUse store.Family = 86

	FamilyModerationNote store.Family = 110

	// Exclusions from counts and from the public change feed.
	FamilyWithheld    store.Family = 87
	FamilyDiscounted  store.Family = 88
	FamilyNeverPublic store.Family = 89

	// Profiles.
	FamilyFeaturedTag store.Family = 190

	// Polls, bookmarks, pins and private channels.
	FamilyVote          store.Family = 90
	FamilyVoted         store.Family = 91
	FamilyBookmarked    store.Family = 92
	FamilyBookmark      store.Family = 93
	FamilyPinned        store.Family = 94
	FamilyChannel       store.Family = 95
	FamilyChannelMember store.Family = 96
	FamilyJoined        store.Family = 97

	// The takeover of another server.
	FamilyForeign store.Family = 111
	FamilyCopied  store.Family = 112

	// Relays and block lists.
	FamilyRelay          store.Family = 107
	FamilyBlocklist      store.Family = 108
	FamilyBlocklistEntry store.Family = 109

	// OAuth.
	FamilyApp        store.Family = 115
	FamilyAppRevoked store.Family = 116
	FamilyGrant      store.Family = 117

	// Filters, markers, Web Push, and the causes of further notifications.
	FamilyContentFilter store.Family = 130
	FamilyMutedThread   store.Family = 131
	FamilyHomeMarker    store.Family = 132
	FamilyQuote         store.Family = 133
	FamilyEdited        store.Family = 134
	FamilyPollDeadline  store.Family = 135
	FamilyPollEnded     store.Family = 136
	FamilyPush          store.Family = 137

	// The stored home timelines of earlier releases.
	FamilyHomeState      store.Family = 140
	FamilyPaused         store.Family = 141
	FamilyPausedFollower store.Family = 142

	// An account's settings for another.
	FamilySubscribed          store.Family = 175
	FamilySubscriber          store.Family = 176
	FamilyPosted              store.Family = 177
	FamilyHiddenReposts       store.Family = 178
	FamilyFollowedLanguages   store.Family = 179
	FamilyFeaturedAccount     store.Family = 180
	FamilyAccountNote         store.Family = 181
	FamilyNotedBy             store.Family = 182
	FamilyDismissedSuggestion store.Family = 183
	FamilyDismissedBy         store.Family = 184

	// Notification policies.
	FamilyNotificationPolicy store.Family = 150
	FamilyAcceptedSender     store.Family = 151
	FamilyAcceptedBy         store.Family = 152

	// Quotes and followers-only reposts.
	FamilyCountedQuote      store.Family = 165
	FamilyRevokedQuote      store.Family = 166
	FamilyPrivatelyReposted store.Family = 167
	FamilyPrivateRepost     store.Family = 168

	// Link previews and trends.
	FamilyPreviewRequest store.Family = 200
	FamilyCachedPreview  store.Family = 201
	FamilyRemovedTrend   store.Family = 202

	// Announcements, and notifications of moderation.
	FamilyAnnouncement     store.Family = 220
	FamilyReaction         store.Family = 221
	FamilyReacted          store.Family = 222
	FamilyAnnouncementRead store.Family = 223
	FamilyRole             store.Family = 224
	FamilyStaff            store.Family = 225
	FamilySignUpSent       store.Family = 226
	FamilySignUpReceived   store.Family = 227
	FamilyReportSent       store.Family = 228
	FamilyReportReceived   store.Family = 229
	FamilyWarned           store.Family = 230

	// Backups.
	FamilyRestored store.Family = 120
	FamilyOverdue  store.Family = 121
	FamilyTies     store.Family = 122

	// HTTPS.
	FamilyCertificate store.Family = 125

	// The cluster secret.
	FamilyKeyring store.Family = 126

	// Federation.
	FamilyAlias            store.Family = 240
	FamilyAliasOf          store.Family = 241
	FamilyReceived         store.Family = 242
	FamilySent             store.Family = 243
	FamilySigningKey       store.Family = 244
	FamilyRemotePublic     store.Family = 245
	FamilyRemoteReader     store.Family = 246
	FamilyFederationJob    store.Family = 247
	FamilyActivityDelivery store.Family = 248
	FamilyDomainRule       store.Family = 249
	FamilyDomainBlock      store.Family = 250
	FamilyServer           store.Family = 251
	FamilyCrossFollow      store.Family = 252
	FamilyServerFollow     store.Family = 253
	FamilyFormerActor      store.Family = 104
)

// kinds declares every kind of row. All code that treats families differently reads this table, so
// a new kind of row begins with a line here; CONTRIBUTING.md has the recipe. The columns are:
//
//  1. the name that operators see;
//  2. the parts of the key. The first determines the slot. A row whose key begins with that of
//     an account, post, list, webhook or file is removed with it, even if it arrives later;
//  3. whether a user's action writes the rows (source), or what they are derived from;
//  4. what they are deleted with. Posts, lists, webhooks and queues are deleted with their
//     account, and a file with whatever refers to it;
//  5. who processes a change: the partition's leader; every owner, because the row may interact
//     with rows that not all owners have yet; or nobody. In the last case nothing is derived
//     from the row, and it is kept if it arrives by itself after its parent was deleted;
//  6. whether the rows are included in an account's export, and whether they are imported;
//  7. whether replicas keep an index of them over all slots, for Rows.ScanIndex, and
//     whether their account is hidden from operators;
//  8. the version of the replica/write protocol spoken by owners that know the family.
var kinds = [256]Kind{
	// Accounts and their names.
	FamilyUser:        {"account", "user", source, withAccount, leader, imported, indexed, 1},
	FamilyCredential:  {"credential", "user", source, withAccount, leader, notExported, plain, 1},
	FamilyDeparted:    {"deleted account", "user", from(FamilyCredential), never, everyOwner, notExported, plain, 1},
	FamilyName:        {"name claim", "name", source, withAccount, everyOwner, notExported, plain, 1},
	FamilyFormerName:  {"former names", "user/name", source, withAccount, leader, notExported, plain, 1},
	FamilyNotice:      {"notices", "user/notice", from(FamilyName), withAccount, leader, notExported, plain, 1},
	FamilyRevoked:     {"revoked tokens", "user/token", source, withAccount, leader, notExported, private, 1},
	FamilyLogIn:       {"log-ins", "user/token", source, withAccount, leader, notExported, private, 3},
	FamilyImported:    {"imported ids", "name", source, never, nobody, notExported, plain, 3},
	FamilyIdempotency: {"idempotency keys", "user/key", source, withAccount, nobody, notExported, plain, 1},
	FamilyReach:       {"changes of visibility", "user/what", source, withAccount, leader, notExported, plain, 3},

	// Profiles.
	FamilyFeaturedTag: {"featured hashtags", "user/tag", source, withAccount, leader, imported, plain, 5},

	// Account recovery.
	FamilyAddress:      {"email addresses", "user/address", source, withAccount, leader, notExported, private, 3},
	FamilyAddressee:    {"accounts of the address", "address/user", reverseOf(FamilyAddress), withAccount, leader, notExported, private, 3},
	FamilyRecoveryCode: {"recovery codes", "user/code", source, withAccount, leader, notExported, private, 3},

	// OAuth apps, and the access that accounts gave them.
	FamilyApp:        {"app", "state/app", source, never, nobody, notExported, indexed, 4},
	FamilyAppRevoked: {"revoked tokens of the app", "app/token", source, never, nobody, notExported, plain, 4},
	FamilyGrant:      {"authorized apps", "user/token", source, withAccount, leader, notExported, private, 4},

	// Relations between two accounts.
	FamilyFollowing: {"following", "user/followee", source, withAccount, leader, imported, plain, 1},
	FamilyFollower:  {"followers", "user/follower", reverseOf(FamilyFollowing), withAccount, leader, exported, plain, 1},
	FamilyApplied:   {"follow requests sent", "user/followee", source, withAccount, leader, notExported, plain, 3},
	FamilyApplicant: {"follow requests received", "user/follower", reverseOf(FamilyApplied), withAccount, leader, notExported, plain, 3},
	FamilyAgreed:    {"friends", "user/other", source, withAccount, leader, imported, plain, 1},
	FamilyAsked:     {"friend requests", "user/other", reverseOf(FamilyAgreed), withAccount, leader, notExported, plain, 1},
	FamilyEnded:     {"ended friendships", "user/other/act", source, withAccount, leader, notExported, plain, 1},
	FamilyBlock:     {"blocks", "user/blocked", source, withAccount, everyOwner, imported, private, 1},
	FamilyBlockedBy: {"blocks by others", "user/blocker", reverseOf(FamilyBlock), withAccount, leader, notExported, private, 1},
	FamilyMute:      {"mutes", "user/muted", source, withAccount, leader, imported, private, 1},
	FamilyMutedBy:   {"mutes by others", "user/muter", reverseOf(FamilyMute), withAccount, leader, notExported, private, 1},

	// The options of a follow, which are removed with it, and the posts of which a subscriber is notified.
	FamilySubscribed:        {"subscriptions to posts", "user/followee", source, withAccount, leader, imported, private, 5},
	FamilySubscriber:        {"subscribers", "user/follower", reverseOf(FamilySubscribed), withAccount, leader, notExported, private, 5},
	FamilyPosted:            {"posts of subscriptions", "user/post", causedBy(FamilyAuthorPost, FamilySubscriber), withPost, leader, notExported, private, 5},
	FamilyHiddenReposts:     {"hidden reposts", "user/followee", source, withAccount, leader, imported, private, 5},
	FamilyFollowedLanguages: {"followed languages", "user/followee", source, withAccount, leader, imported, private, 5},
	FamilyFeaturedAccount:   {"featured accounts", "user/followee", source, withAccount, leader, imported, plain, 5},

	// Private notes and dismissed suggestions. The reverse index rows serve only account deletion.
	FamilyAccountNote:         {"notes on accounts", "user/other", source, withAccount, leader, imported, private, 5},
	FamilyNotedBy:             {"notes by others", "user/other", reverseOf(FamilyAccountNote), withAccount, leader, notExported, private, 5},
	FamilyDismissedSuggestion: {"dismissed suggestions", "user/other", source, withAccount, leader, imported, private, 5},
	FamilyDismissedBy:         {"dismissals by others", "user/other", reverseOf(FamilyDismissedSuggestion), withAccount, leader, notExported, private, 5},

	// Posts and their indexes.
	FamilyPost:        {"post", "post", source, withPost, nobody, imported, indexed, 1},
	FamilyAuthorPost:  {"posts of the author", "user/post", from(FamilyPost), withPost, leader, notExported, plain, 1},
	FamilyEdit:        {"edits", "post/edit", source, withPost, leader, imported, plain, 1},
	FamilyTagged:      {"hashtag", "tag/post", from(FamilyAuthorPost, FamilyEdit), withPost, nobody, notExported, plain, 1},
	FamilyFollowedTag: {"followed hashtags", "user/tag", source, withAccount, leader, imported, private, 4},
	FamilyMentioned:   {"mentions", "user/post", causedBy(FamilyAuthorPost, FamilyEdit), withPost, leader, notExported, plain, 1},
	FamilyReply:       {"replies", "post/reply", causedBy(FamilyAuthorPost), withPost, leader, notExported, plain, 1},
	FamilyUncounted:   {"uncounted replies", "post/reply", causedBy(FamilyAuthorPost), withPost, leader, notExported, plain, 2},

	// The stored home timelines of earlier releases: see IsStoredHome.
	FamilyHome:           {"home timeline", "user/post", from(FamilyAuthorPost, FamilyFollower), withPost, nobody, notExported, plain, 1},
	FamilyHighFollower:   {"high-follower author", "user", from(FamilyFollower), withAccount, nobody, notExported, plain, 2},
	FamilyMerged:         {"authors merged at reading", "user/author", from(FamilyHighFollower, FamilyFollower), withAccount, nobody, notExported, plain, 2},
	FamilyHomeState:      {"state of the home timeline", "user/state", from(FamilyHome), withAccount, leader, notExported, private, 5},
	FamilyPaused:         {"paused follows", "user/author", from(FamilyHomeState, FamilyFollowing), withAccount, leader, notExported, private, 5},
	FamilyPausedFollower: {"paused followers", "user/follower", reverseOf(FamilyPaused), withAccount, leader, notExported, private, 5},

	// Conversations: the direct posts of an account, sent and received.
	FamilyDirect:           {"direct posts", "user/post", from(FamilyAuthorPost), withPost, nobody, notExported, plain, 3},
	FamilyConversationRead: {"conversations read", "user/conversation", source, withAccount, leader, notExported, plain, 3},

	// Users' actions on posts.
	FamilyLiked:      {"likes given", "user/post", source, withPost, leader, imported, plain, 1},
	FamilyLike:       {"likes", "post/user", reverseOf(FamilyLiked), withPost, leader, notExported, plain, 1},
	FamilyReposted:   {"reposts made", "user/post", source, withPost, leader, notExported, plain, 1},
	FamilyRepost:     {"reposts", "post/user", reverseOf(FamilyReposted), withPost, leader, notExported, plain, 1},
	FamilyBookmarked: {"bookmarks made", "user/post", source, withPost, leader, notExported, private, 3},
	FamilyBookmark:   {"bookmarks", "post/user", reverseOf(FamilyBookmarked), withPost, leader, notExported, private, 3},
	FamilyVote:       {"votes", "post/user", source, withPost, leader, notExported, private, 3},
	FamilyVoted:      {"votes given", "user/post", reverseOf(FamilyVote), withPost, leader, notExported, private, 3},
	FamilyPinned:     {"pinned posts", "user/post", source, withAccount, leader, notExported, plain, 3},

	// The quotes that a post's count includes, and revocations, which are under the quoting post.
	FamilyCountedQuote: {"counted quotes", "post/quote", causedBy(FamilyAuthorPost), withPost, leader, notExported, plain, 5},
	FamilyRevokedQuote: {"revoked quotes", "post/quoted", source, withPost, leader, notExported, plain, 5},

	// Followers-only reposts, which are not counted, listed or notified.
	FamilyPrivatelyReposted: {"followers-only reposts made", "user/post", source, withPost, leader, notExported, private, 5},
	FamilyPrivateRepost:     {"followers-only reposts", "post/user", reverseOf(FamilyPrivatelyReposted), withPost, leader, notExported, private, 5},

	// Lists of accounts.
	FamilyList:       {"lists", "user/list", source, withList, leader, imported, plain, 2},
	FamilyListMember: {"list members", "user/list/member", source, withList, leader, imported, plain, 2},
	FamilyListed:     {"lists of others", "user/owner/list", reverseOf(FamilyListMember), withList, leader, notExported, private, 2},

	// Notifications, and messages in channels.
	FamilyNotification:     {"notifications", "user/notification", notificationCauses, withPost, nobody, notExported, plain, 2},
	FamilyNotificationRead: {"read marker", "user/notification", source, withAccount, leader, notExported, plain, 2},
	FamilyNotifyPreference: {"notification settings", "user/kind", source, withAccount, leader, notExported, plain, 2},
	FamilyPublished:        {"messages in channels", "user/message", source, withAccount, leader, notExported, plain, 2},
	FamilyChannelMessage:   {"channel", "channel/message", from(FamilyPublished), withAccount, leader, notExported, plain, 2},
	FamilyChannel:          {"private channels", "user/private", source, withChannel, leader, notExported, plain, 3},
	FamilyChannelMember:    {"members of channels", "user/private/member", source, withChannel, leader, notExported, private, 3},
	FamilyJoined:           {"channels joined", "user/owner/private", reverseOf(FamilyChannelMember), withChannel, leader, notExported, private, 3},

	// A reader's filters and read markers.
	FamilyContentFilter: {"filters", "user/filter/part", source, withAccount, leader, imported, private, 4},
	FamilyMutedThread:   {"muted threads", "user/thread", source, withAccount, leader, imported, private, 4},
	FamilyHomeMarker:    {"home marker", "user/timeline", source, withAccount, leader, notExported, private, 4},

	// Notification policies, and the accounts that are exempt from them.
	FamilyNotificationPolicy: {"notification policy", "user/what", source, withAccount, leader, imported, private, 5},
	FamilyAcceptedSender:     {"accepted senders", "user/sender", source, withAccount, leader, imported, private, 5},
	FamilyAcceptedBy:         {"acceptances by others", "user/recipient", reverseOf(FamilyAcceptedSender), withAccount, leader, notExported, private, 5},

	// Web Push.
	FamilyPush: {"push subscriptions", "user/token", source, withAccount, leader, notExported, private, 4},

	// Quotes, edits and the ends of polls, as causes of notifications. A deadline is stored in the
	// slot of its post.
	FamilyQuote:        {"quotes", "post/quote", causedBy(FamilyAuthorPost), withPost, leader, notExported, plain, 4},
	FamilyEdited:       {"edits of reposted posts", "user/post", causedBy(FamilyEdit), withPost, leader, notExported, plain, 4},
	FamilyPollDeadline: {"deadline of a poll", "deadline/post", from(FamilyAuthorPost), withPost, leader, notExported, indexed, 4},
	FamilyPollEnded:    {"ended polls", "user/post", causedBy(FamilyPollDeadline), withPost, leader, notExported, private, 4},

	// Moderation. A report is stored in the slot of its id, and is deleted with its index row under
	// the account.
	FamilyReport:    {"report", "state/report", source, withAccount, nobody, notExported, indexed, 3},
	FamilyReported:  {"reports on the account", "user/subject/reporter/report", source, withAccount, leader, notExported, private, 3},
	FamilyAction:    {"moderator actions", "action", source, never, nobody, notExported, indexed, 3},
	FamilySetting:   {"community settings", "community/name", source, never, nobody, notExported, plain, 3},
	FamilyFilter:    {"community filters", "community/filter", source, never, nobody, notExported, plain, 3},
	FamilyInvite:    {"invitation", "invite", source, never, nobody, notExported, indexed, 3},
	FamilyInviteUse: {"invitation uses", "invite/number", source, never, nobody, notExported, plain, 3},

	FamilyModerationNote: {"notes of moderators", "user/note", source, withAccount, leader, notExported, private, 6},

	// Who moderates, and the causes of notifications of moderation.
	FamilyRole:           {"role", "user/community", from(FamilyUser), withAccount, leader, notExported, plain, 5},
	FamilyStaff:          {"moderators", "community/user", reverseOf(FamilyRole), withAccount, leader, notExported, plain, 5},
	FamilySignUpSent:     {"moderators told of the sign-up", "user/moderator", source, withAccount, leader, notExported, private, 5},
	FamilySignUpReceived: {"sign-ups received", "user/other", reverseOf(FamilySignUpSent), withAccount, leader, notExported, private, 5},
	FamilyReportSent:     {"moderators told of reports", "user/report/reporter/moderator", source, withAccount, leader, notExported, private, 5},
	FamilyReportReceived: {"reports received", "user/other/report/reporter", reverseOf(FamilyReportSent), withAccount, leader, notExported, private, 5},
	FamilyWarned:         {"warnings", "user/action/actor", from(FamilyAction), withAccount, leader, notExported, private, 5},

	// Announcements.
	FamilyAnnouncement:     {"announcement", "announcement", source, never, leader, notExported, plain, 5},
	FamilyReaction:         {"reactions", "announcement/emoji/user", source, withAnnouncement, leader, notExported, private, 5},
	FamilyReacted:          {"reactions given", "user/announcement/emoji", reverseOf(FamilyReaction), withAnnouncement, leader, notExported, private, 5},
	FamilyAnnouncementRead: {"announcements read", "user/announcement", source, withAccount, leader, notExported, private, 5},

	// Actions of suspended and silenced accounts. The target, and the first part of the reverse
	// row's key, may be a post.
	FamilyWithheld:   {"withheld interactions", "user/family/other/target", from(FamilyReach), withAccount, leader, notExported, private, 4},
	FamilyDiscounted: {"withheld interactions of others", "user/actor/family/other", reverseOf(FamilyWithheld), withAccount, leader, notExported, private, 4},

	// Webhooks.
	FamilyWebhook:         {"webhooks", "user/webhook", source, withWebhook, leader, notExported, indexed, 2},
	FamilyWebhookChannel:  {"channels of webhooks", "user/webhook/channel", source, withWebhook, leader, notExported, plain, 2},
	FamilyWebhookListener: {"webhooks of the channel", "channel/user/webhook", reverseOf(FamilyWebhookChannel), withWebhook, leader, notExported, plain, 2},
	FamilyWebhookDelivery: {"webhook deliveries", "user/webhook/delivery",
		from(FamilyNotification, FamilyChannelMessage), withWebhook, nobody, notExported, plain, 2},

	// Link previews and trends. services/content/previews removes a request once it has handled it.
	FamilyPreviewRequest: {"requests for a link preview", "name/post", from(FamilyAuthorPost, FamilyEdit), never, nobody, notExported, indexed, 5},
	FamilyCachedPreview:  {"cached link preview", "slot", from(FamilyPreviewRequest), never, nobody, notExported, plain, 5},
	FamilyRemovedTrend:   {"removed trends", "community/trend", source, never, nobody, notExported, plain, 5},

	// When a backup was restored into a slot, the work that this has held back, and what a deleted account
	// may get back. services/transfer/restore removes the last two.
	FamilyRestored: {"restore mark", "slot", from(FamilyUser), never, nobody, notExported, plain, 3},
	FamilyOverdue: {"overdue work", "state/family/row",
		from(FamilyJob, FamilyWebhookDelivery, FamilyFederationJob, FamilyActivityDelivery), never, nobody, notExported, indexed, 6},
	FamilyTies: {"ties of a deleted account", "name", from(FamilyCredential), never, nobody, notExported, indexed, 6},

	// The certificate of --acme and the orders for it, encrypted.
	FamilyCertificate: {"TLS certificates", "community/part/scope/number", source, never, nobody, notExported, plain, 5},

	// The secrets that the cluster had before one, encrypted with that one.
	FamilyKeyring: {"earlier cluster secrets", "community/secret", source, never, nobody, notExported, plain, 6},

	// Federation. Jobs and deliveries outlive their account, whose deletion they may carry.
	FamilyAlias:            {"remote identifiers", "user/alias", source, withAccount, everyOwner, notExported, plain, 5},
	FamilyAliasOf:          {"accounts of the remote identifier", "alias/user", reverseOf(FamilyAlias), withAccount, leader, notExported, plain, 5},
	FamilyReceived:         {"activities received", "user/what", source, withAccount, leader, notExported, private, 5},
	FamilySent:             {"activities sent", "user/what", source, withAccount, leader, notExported, private, 5},
	FamilySigningKey:       {"signing key", "user/what", source, withAccount, leader, notExported, private, 5},
	FamilyRemotePublic:     {"public remote post", "post/what", from(FamilyPost), withPost, leader, notExported, indexed, 5},
	FamilyRemoteReader:     {"remote readers", "post/user", from(FamilyFederationJob), withPost, leader, notExported, private, 5},
	FamilyFederationJob:    {"federation jobs", "actor/job", source, never, nobody, notExported, indexed, 5},
	FamilyActivityDelivery: {"deliveries to other servers", "server/delivery", from(FamilyFederationJob), never, nobody, notExported, indexed, 5},
	FamilyFormerActor:      {"account that its server deleted", "name", from(FamilyCredential), never, nobody, notExported, plain, 6},
	FamilyDomainRule:       {"rules for domains", "community/domain", source, never, nobody, notExported, plain, 5},
	FamilyDomainBlock:      {"blocked domains", "user/domain", source, withAccount, leader, imported, private, 5},
	FamilyServer:           {"other server", "host", source, never, nobody, notExported, indexed, 5},
	FamilyCrossFollow:      {"follows between servers", "user/member/server", from(FamilyFollowing, FamilyFollower), withAccount, leader, notExported, private, 5},
	FamilyServerFollow:     {"follows of the server", "server/user/member", reverseOf(FamilyCrossFollow), withAccount, leader, notExported, private, 5},

	// The names that things had on a server that the community has taken over, and what was copied from there.
	FamilyForeign: {"foreign name", "name", source, never, nobody, notExported, plain, 6},
	FamilyCopied:  {"copied records", "table/chunk", source, never, nobody, notExported, plain, 6},

	// What the community subscribes to.
	FamilyRelay:          {"relays", "community/relay", source, never, nobody, notExported, plain, 6},
	FamilyBlocklist:      {"subscriptions to block lists", "community/subscription", source, never, nobody, notExported, plain, 6},
	FamilyBlocklistEntry: {"entries of block lists", "community/subscription/domain", source, never, nobody, notExported, plain, 6},

	// Readers of the change feed.
	FamilyChangePosition: {"consumer group positions", "group/partition", source, never, nobody, notExported, plain, 3},
	FamilyApplicationKey: {"keys of applications", "community/kind/id", source, never, nobody, notExported, plain, 4},
	FamilyNeverPublic:    {"deletion that the public feed omits", "name", from(FamilyPost, FamilyUser), never, nobody, notExported, indexed, 4},

	// Files. Code that removes the row referring to a file also removes the file.
	FamilyFile:             {"file", "file", source, withFile, leader, notExported, plain, 3},
	FamilyPiece:            {"file pieces", "file/offset/block", source, withFile, leader, notExported, plain, 3},
	FamilyBlockUse:         {"block references", "block/file/offset", reverseOf(FamilyPiece), withFile, nobody, notExported, indexed, 3},
	FamilyUnreferencedFile: {"new file", "file", from(FamilyFile), withFile, nobody, notExported, indexed, 3},

	// The object store. An object or part is deleted together with the file that it refers to.
	FamilyAccessKey:  {"access keys", "user/key", source, withAccount, leader, notExported, private, 3},
	FamilyBucketName: {"bucket name claim", "name", source, withAccount, nobody, notExported, plain, 3},
	FamilyBucket:     {"buckets", "user/bucket", source, withBucket, leader, notExported, plain, 3},
	FamilyObject:     {"objects", "user/bucket/object", source, withBucket, leader, notExported, plain, 3},
	FamilyUpload:     {"multipart uploads", "user/bucket/upload", source, withBucket, leader, notExported, indexed, 3},
	FamilyUploadPart: {"upload parts", "user/bucket/upload/part", source, withUpload, leader, notExported, plain, 3},

	// Images, video and audio. Their files are deleted with these rows.
	FamilyPostMedia:      {"post media", "post/file", source, withPost, leader, notExported, plain, 3},
	FamilyProfilePicture: {"profile images", "user/file", source, withAccount, leader, notExported, plain, 3},
	FamilyThumbnail:      {"thumbnails", "file/image", source, withFile, leader, notExported, plain, 5},
	FamilyEmoji:          {"custom emoji", "community/shortcode", source, never, nobody, notExported, plain, 5},

	// Jobs. They change often, and only services/integrations/jobs acts on the changes. A job is deleted with
	// its JobPlace row.
	FamilyQueue:       {"queues", "user/queue", source, withQueue, leader, notExported, indexed, 3},
	FamilyJob:         {"jobs", "user/job", source, withAccount, nobody, notExported, plain, 3},
	FamilyJobPlace:    {"job index", "user/queue/place", source, withQueue, nobody, notExported, plain, 3},
	FamilyJobKey:      {"keys of waiting jobs", "user/queue/key", source, withQueue, nobody, notExported, plain, 3},
	FamilySchedule:    {"job schedules", "user/queue/schedule", source, withQueue, leader, notExported, plain, 3},
	FamilyWorkerToken: {"worker tokens", "user/queue/token", source, withQueue, leader, notExported, private, 4},
}

// Kind declares a kind of row: a line of the table.
type Kind struct {
	Name     string
	Key      string
	Origin   Origin
	Lifetime Lifetime
	Handler  Handler
	Takeout  Takeout
	Trait    Trait
	Wire     uint8
}

// Origin describes where the rows of a family come from. Rows that are not a source are derived: by
// services/fanout, or in the same write as their source if both are in one slot.
type Origin struct {
	how uint8
	of  []store.Family
}

const (
	bySource uint8 = iota + 1
	byReversal
	byCause
	byOthers
)

var source = Origin{how: bySource}

// reverseOf declares a reverse index: the row repeats its source in the other party's slot. Its key
// has the parts of the source's key, with the last one first.
func reverseOf(f store.Family) Origin { return Origin{byReversal, []store.Family{f}} }

// causedBy declares a row whose value is a Cause, which names the acting user.
func causedBy(of ...store.Family) Origin { return Origin{byCause, of} }

func from(of ...store.Family) Origin { return Origin{byOthers, of} }

// Lifetime specifies what a row is deleted with.
type Lifetime uint8

const (
	never Lifetime = iota + 1
	withAccount
	withPost
	withList
	withWebhook
	withFile
	withBucket
	withUpload
	withQueue
	withChannel
	withAnnouncement
)

// Handler specifies which owners process a change to a row.
type Handler uint8

const (
	nobody Handler = iota + 1
	leader
	everyOwner
)

// Takeout specifies whether a row is included in an export of its account.
type Takeout uint8

const (
	notExported Takeout = iota + 1 // not in an export
	exported                       // exported for information only: an import skips it
	imported                       // exported and imported
)

// Trait is any other special property of a family.
type Trait uint8

const (
	plain Trait = iota + 1
	indexed
	private
)
