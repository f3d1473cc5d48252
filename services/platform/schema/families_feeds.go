package schema

import (
	"grapevine/services/social"
	"grapevine/store"
)

// Conversations: the direct posts of an account, sent and received.
var (
	FamilyDirect = family(Kind{Number: 54, Name: "direct posts", Key: Parts{userID("user"), postID("post")},
		Origin: from(FamilyAuthorPost), Lifetime: withPost, Handler: nobody, Stream: store.Announced,
		Restore: Restore{Phase: PhaseActions, OnlyDeleted: true, Received: true}})
	FamilyConversationRead = family(Kind{Number: 55, Name: "conversations read", Key: Parts{userID("user"), label("conversation")},
		Origin: source, Lifetime: withAccount, Handler: leader,
		Export: notExported(readMarker), Restore: Restore{Phase: PhaseSettings, OnlyDeleted: true},
		Feed: notFed(readMarker), Access: Neutral, Switched: true})
)

// Notifications, and messages in channels.
var (
	FamilyNotification = family(Kind{Number: 40, Name: "notifications", Key: Parts{userID("user"), label("notification")},
		Origin: from(), Lifetime: withPost, Handler: nobody, Cached: true,
		Export: notExported(ofOthers), Restore: Restore{Phase: PhaseUses}})
	FieldKind      = field(Field{Number: 1, Name: "kind"}, FamilyNotification) // see legacy.go
	FieldDismissed = field(Field{Number: 2, Name: "dismissed"}, FamilyNotification)
	FieldFiltered  = field(Field{Number: 35, Name: "filtered"}, FamilyNotification, FamilyDirect)    // by the recipient's policy, or in a wave of strangers. The row of a direct post has it if that filtered or dropped its notification
	FieldAdmitted  = field(Field{Number: 36, Name: "from a silenced account"}, FamilyNotification)   // the actor was silenced, and the recipient's policy did not drop such accounts
	FieldStranger  = field(Field{Number: 70, Name: "from a new remote account"}, FamilyNotification) // its actor was a new remote account that the user did not follow

	FamilyNotificationRead = family(Kind{Number: 41, Name: "read marker", Key: Parts{userID("user"), label("notification")},
		Origin: source, Lifetime: withAccount, Handler: leader, Cached: true,
		Export: notExported(readMarker), Restore: Restore{Phase: PhaseSettings, OnlyDeleted: true}, Feed: notFed(readMarker), Access: Neutral})
	FieldVersion = field(Field{Number: 1, Name: "version"}, FamilyNotificationRead, FamilyHomeMarker) // counts the updates

	FamilyNotifyPreference = family(Kind{Number: 42, Name: "notification settings", Key: Parts{userID("user"), label("kind")},
		Origin: source, Lifetime: withAccount, Handler: leader, Cached: true,
		Export: imported, Restore: Restore{Phase: PhaseSettings}, Feed: notFed(personal), Access: Neutral})
	FamilyPublished = family(Kind{Number: 49, Name: "messages in channels", Key: Parts{userID("user"), label("message")},
		Origin: source, Lifetime: withAccount, Handler: leader,
		Export: notImported(sendsAgain), Restore: notRestored(sendsAgain), Feed: notFed(temporary), Access: Neutral})
	_                    = field(Field{Number: FieldGone, Name: "removed"}, FamilyPublished)
	FamilyChannelMessage = family(Kind{Number: 43, Name: "channel", Key: Parts{channelName("channel"), label("message")},
		Origin: from(FamilyPublished), Lifetime: withAccount, Handler: leader, Stream: store.Announced})
	FamilyChannel = family(Kind{Number: 95, Name: "private channels", Key: Parts{userID("user"), label("private")},
		Origin: source, Lifetime: withChannel, Handler: leader, Sync: removals,
		Export:  notImported("a copy would have another name, and no members"),
		Restore: Restore{Phase: PhaseSettings, OnlyDeleted: true}, Feed: notFed(ofPrograms), Access: Neutral})
	FamilyChannelMember = family(Kind{Number: 96, Name: "members of channels", Key: Parts{userID("user"), label("private"), userID("member")},
		Origin: source, Lifetime: withChannel, Handler: leader, Sync: everyChange, Private: true,
		Export: notExported(ofPrograms), Restore: Restore{Phase: PhaseActions, OnlyDeleted: true},
		Feed: notFed(ofPrograms), Access: Grants, Switched: true})
	FamilyJoined = family(Kind{Number: 97, Name: "channels joined", Key: Parts{userID("user"), userID("owner"), label("private")},
		Origin: reverseOf(FamilyChannelMember), Lifetime: withChannel, Handler: leader, Private: true, Tie: true,
		Export: notExported(ofOthers)})
)

// A reader's filters and read markers.
var (
	FamilyContentFilter = family(Kind{Number: 130, Name: "filters", Key: Parts{userID("user"), label("filter"), label("part")},
		Origin: source, Lifetime: withAccount, Handler: leader, Private: true, Cached: true, Prefetched: true,
		Export: imported, Restore: Restore{Phase: PhaseSettings}, Feed: notFed(personal), Access: Neutral,
		Switched: true})
	FieldFilterPart     = field(Field{Number: 1, Name: "content"}, FamilyContentFilter) // the Document of a rule, keyword or post. The next fields override members of a rule: see ChangeFilterRule
	FieldFilterTitle    = field(Field{Number: 2, Name: "title"}, FamilyContentFilter)
	FieldFilterContexts = field(Field{Number: 3, Name: "contexts"}, FamilyContentFilter)
	FieldFilterAction   = field(Field{Number: 4, Name: "action"}, FamilyContentFilter)
	FieldFilterExpiry   = field(Field{Number: 5, Name: "expiry"}, FamilyContentFilter)

	FamilyMutedThread = family(Kind{Number: 131, Name: "muted threads", Key: Parts{userID("user"), label("thread")},
		Origin: source, Lifetime: withAccount, Handler: leader, Private: true, Cached: true, Prefetched: true,
		Export: imported, Restore: Restore{Phase: PhaseSettings}, Feed: notFed(personal), Access: Neutral,
		Switched: true})
	FamilyHomeMarker = family(Kind{Number: 132, Name: "home marker", Key: Parts{userID("user"), label("timeline")},
		Origin: source, Lifetime: withAccount, Handler: leader, Private: true,
		Export: notExported(readMarker), Restore: Restore{Phase: PhaseSettings, OnlyDeleted: true}, Feed: notFed(readMarker), Access: Neutral})
)

// Notification policies, and the accounts that are exempt from them.
var (
	FamilyNotificationPolicy = family(Kind{Number: 150, Name: "notification policy", Key: Parts{userID("user"), label("what")},
		Origin: source, Lifetime: withAccount, Handler: leader, Private: true, Cached: true,
		Export: imported, Restore: Restore{Phase: PhaseSettings}, Feed: notFed(personal), Access: Restricts, Priority: 3})
	FieldNotFollowing    = field(Field{Number: 1, Name: "accounts not followed"}, FamilyNotificationPolicy)
	FieldNotFollowers    = field(Field{Number: 2, Name: "accounts not following"}, FamilyNotificationPolicy)
	FieldNewAccounts     = field(Field{Number: 3, Name: "new accounts"}, FamilyNotificationPolicy)
	FieldPrivateMentions = field(Field{Number: 4, Name: "direct posts"}, FamilyNotificationPolicy)
	FieldLimitedAccounts = field(Field{Number: 5, Name: "silenced accounts"}, FamilyNotificationPolicy)

	FamilyAcceptedSender = family(Kind{Number: 151, Name: "accepted senders", Key: Parts{userID("user"), userID("sender")},
		Origin: source, Lifetime: withAccount, Handler: leader, Private: true, Cached: true,
		Export: imported, Restore: Restore{Phase: PhaseSettings, OnlyDeleted: true}, Feed: notFed(personal), Access: Grants,
		Switched: true})
	FamilyAcceptedBy = family(Kind{Number: 152, Name: "acceptances by others", Key: Parts{userID("user"), userID("recipient")},
		Origin: reverseOf(FamilyAcceptedSender), Lifetime: withAccount, Handler: leader, Private: true, Tie: true})
)

// Web Push.
var (
	FamilyPush = family(Kind{Number: 137, Name: "push subscriptions", Key: Parts{userID("user"), label("token")},
		Origin: source, Lifetime: withAccount, Handler: leader, Reads: store.ConfirmMiss, Private: true,
		Export: notExported(secret), Restore: notRestored(revocable), Feed: notFed(secret), Access: Grants,
		Switched: true})
)

// Quotes, edits and the ends of polls, as causes of notifications. A deadline is stored in the
// slot of its post.
var (
	FamilyQuote = family(Kind{Number: 133, Name: "quotes", Key: Parts{postID("post"), postID("quote")},
		Origin: causedBy(FamilyAuthorPost), Lifetime: withPost, Handler: leader, Cached: true, Stream: store.Published,
		Notifies: []social.NotificationKind{social.NotifyQuote}, Restore: Restore{Phase: PhaseActions, Received: true}})
	FamilyEdited = family(Kind{Number: 134, Name: "edits of reposted posts", Key: Parts{userID("user"), postID("post")},
		Origin: causedBy(FamilyEdit), Lifetime: withPost, Handler: leader, Cached: true,
		Notifies: []social.NotificationKind{social.NotifyEdit}, Restore: Restore{Phase: PhaseActions, OnlyDeleted: true, Received: true}})
	FamilyPollDeadline = family(Kind{Number: 135, Name: "deadline of a poll", Key: Parts{label("deadline"), postID("post")},
		Origin: from(FamilyAuthorPost), Lifetime: withPost, Handler: leader, Indexed: true,
		Restore: Restore{Phase: PhaseActions}})
	FamilyPollEnded = family(Kind{Number: 136, Name: "ended polls", Key: Parts{userID("user"), postID("post")},
		Origin: causedBy(FamilyPollDeadline), Lifetime: withPost, Handler: leader, Private: true, Cached: true,
		Notifies: []social.NotificationKind{social.NotifyPoll}, Restore: Restore{Phase: PhaseActions, OnlyDeleted: true, Received: true}})
)
