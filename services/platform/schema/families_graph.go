package schema

import (
	"grapevine/services/social"
	"grapevine/store"
)

// Relations between two accounts.
var (
	FamilyFollowing = family(Kind{Number: 4, Name: "following", Key: Parts{userID("user"), userID("followee")},
		Origin: source, Lifetime: withAccount, Handler: leader, Cached: true, Stream: store.Published, Tie: true,
		Export: imported, Restore: Restore{Phase: PhaseActions},
		Feed: Feed{Type: social.TypeFollow, Public: true}, Access: Grants, Switched: true})
	FieldSince = field(Field{Number: 1, Name: "created at the source"}, FamilyFollowing, FamilyLiked) // of an imported row

	FamilyFollower = family(Kind{Number: 5, Name: "followers", Key: Parts{userID("user"), userID("follower")},
		Origin: reverseOf(FamilyFollowing), Lifetime: withAccount, Handler: leader, Cached: true, Stream: store.Published, Tie: true,
		Notifies: []social.NotificationKind{social.NotifyFollow}, Export: notImported(ofOthers)})
	FamilyApplied = family(Kind{Number: 37, Name: "follow requests sent", Key: Parts{userID("user"), userID("followee")},
		Origin: source, Lifetime: withAccount, Handler: leader, Cached: true, Tie: true,
		Export: imported, Restore: Restore{Phase: PhaseActions, OnlyDeleted: true}, Feed: notFed(personal), Access: Neutral,
		Switched: true})
	FamilyApplicant = family(Kind{Number: 38, Name: "follow requests received", Key: Parts{userID("user"), userID("follower")},
		Origin: reverseOf(FamilyApplied), Lifetime: withAccount, Handler: leader, Cached: true, Tie: true,
		Notifies: []social.NotificationKind{social.NotifyFollowRequest},
		Export:   notImported(ofOthers)})
	// Friendships are not in the public feed, where a request would appear as the end of one.
	FamilyAgreed = family(Kind{Number: 30, Name: "friends", Key: Parts{userID("user"), userID("other")},
		Origin: source, Lifetime: withAccount, Handler: leader, Cached: true, Tie: true,
		Export: imported, Restore: Restore{Phase: PhaseActions, OnlyDeleted: true},
		Feed: Feed{Type: social.TypeFriend}, Access: Grants, Switched: true})
	FamilyAsked = family(Kind{Number: 31, Name: "friend requests", Key: Parts{userID("user"), userID("other")},
		Origin: reverseOf(FamilyAgreed), Lifetime: withAccount, Handler: leader, Cached: true, Tie: true,
		Notifies: []social.NotificationKind{social.NotifyFriendRequest, social.NotifyFriendAccept}, Export: notImported(ofOthers), Feed: Feed{Type: social.TypeFriend}})
	FamilyBlock = family(Kind{Number: 33, Name: "blocks", Key: Parts{userID("user"), userID("blocked")},
		Origin: source, Lifetime: withAccount, Handler: everyOwner, Sync: everyChange, Private: true, Cached: true, Prefetched: true,
		Export: imported, Restore: Restore{Phase: PhaseSettings},
		Feed: Feed{Type: social.TypeBlock}, Access: Restricts, Priority: 2, Switched: true})
	FamilyBlockedBy = family(Kind{Number: 34, Name: "blocks by others", Key: Parts{userID("user"), userID("blocker")},
		Origin: reverseOf(FamilyBlock), Lifetime: withAccount, Handler: leader, Private: true, Cached: true, Prefetched: true, Tie: true})
	FamilyMute = family(Kind{Number: 35, Name: "mutes", Key: Parts{userID("user"), userID("muted")},
		Origin: source, Lifetime: withAccount, Handler: leader, Sync: everyChange, Private: true, Cached: true, Prefetched: true,
		Export: imported, Restore: Restore{Phase: PhaseSettings}, Feed: Feed{Type: social.TypeMute}, Access: Restricts,
		Switched: true})
	FieldMuteExpires       = field(Field{Number: 47, Name: "expiry"}, FamilyMute)
	FieldKeepNotifications = field(Field{Number: 48, Name: "keeps notifications"}, FamilyMute)

	FamilyMutedBy = family(Kind{Number: 36, Name: "mutes by others", Key: Parts{userID("user"), userID("muter")},
		Origin: reverseOf(FamilyMute), Lifetime: withAccount, Handler: leader, Private: true, Tie: true})
)

// The options of a follow, which are removed with it, and the posts of which a subscriber is notified.
var (
	FamilySubscribed = family(Kind{Number: 175, Name: "subscriptions to posts", Key: Parts{userID("user"), userID("followee")},
		Origin: source, Lifetime: withAccount, Handler: leader, Sync: everyChange, Private: true, Cached: true,
		Export: imported, Restore: Restore{Phase: PhaseOptions}, Feed: notFed(personal), Access: Neutral,
		Switched: true})
	FamilySubscriber = family(Kind{Number: 176, Name: "subscribers", Key: Parts{userID("user"), userID("follower")},
		Origin: reverseOf(FamilySubscribed), Lifetime: withAccount, Handler: leader, Private: true})
	FamilyPosted = family(Kind{Number: 177, Name: "posts of subscriptions", Key: Parts{userID("user"), postID("post")},
		Origin: causedBy(FamilyAuthorPost, FamilySubscriber), Lifetime: withPost, Handler: leader, Private: true, Cached: true,
		Notifies: []social.NotificationKind{social.NotifyNewPost}})
	FamilyHiddenReposts = family(Kind{Number: 178, Name: "hidden reposts", Key: Parts{userID("user"), userID("followee")},
		Origin: source, Lifetime: withAccount, Handler: leader, Sync: everyChange, Private: true, Cached: true,
		Export: imported, Restore: Restore{Phase: PhaseOptions}, Feed: notFed(personal), Access: Neutral,
		Switched: true})
	FamilyFollowedLanguages = family(Kind{Number: 179, Name: "followed languages", Key: Parts{userID("user"), userID("followee")},
		Origin: source, Lifetime: withAccount, Handler: leader, Sync: everyChange, Private: true, Cached: true,
		Export: imported, Restore: Restore{Phase: PhaseOptions}, Feed: notFed(personal), Access: Neutral,
		Switched: true})
	FamilyFeaturedAccount = family(Kind{Number: 180, Name: "featured accounts", Key: Parts{userID("user"), userID("followee")},
		Origin: source, Lifetime: withAccount, Handler: leader, Cached: true, Stream: store.Published,
		Export: imported, Restore: Restore{Phase: PhaseOptions}, Feed: notFed(noType), Access: Neutral,
		Switched: true})
)

// Private notes and dismissed suggestions. The reverse index rows serve only account deletion.
var (
	FamilyAccountNote = family(Kind{Number: 181, Name: "notes on accounts", Key: Parts{userID("user"), userID("other")},
		Origin: source, Lifetime: withAccount, Handler: leader, Private: true, Cached: true,
		Export: imported, Restore: Restore{Phase: PhaseSettings}, Feed: notFed(personal), Access: Neutral,
		Switched: true})
	FamilyNotedBy = family(Kind{Number: 182, Name: "notes by others", Key: Parts{userID("user"), userID("other")},
		Origin: reverseOf(FamilyAccountNote), Lifetime: withAccount, Handler: leader, Private: true, Tie: true})
	FamilyDismissedSuggestion = family(Kind{Number: 183, Name: "dismissed suggestions", Key: Parts{userID("user"), userID("other")},
		Origin: source, Lifetime: withAccount, Handler: leader, Private: true, Cached: true,
		Export: imported, Restore: Restore{Phase: PhaseSettings}, Feed: notFed(personal), Access: Neutral})
	FamilyDismissedBy = family(Kind{Number: 184, Name: "dismissals by others", Key: Parts{userID("user"), userID("other")},
		Origin: reverseOf(FamilyDismissedSuggestion), Lifetime: withAccount, Handler: leader, Private: true, Tie: true})
)

// Lists of accounts.
var (
	FamilyList = family(Kind{Number: 46, Name: "lists", Key: Parts{userID("user"), label("list")},
		Origin: source, Lifetime: withList, Handler: leader, Reads: store.ConfirmMiss, Stream: store.Announced,
		Export: imported, Restore: Restore{Phase: PhaseSettings}, Feed: Feed{Type: social.TypeList}, Access: Neutral,
		Switched: true})
	FieldTitle         = field(Field{Number: 1, Name: "title"}, FamilyList) // of a renamed list
	FieldRepliesPolicy = field(Field{Number: 37, Name: "replies policy"}, FamilyList)
	FieldExclusive     = field(Field{Number: 38, Name: "exclusive"}, FamilyList)

	FamilyListMember = family(Kind{Number: 47, Name: "list members", Key: Parts{userID("user"), label("list"), userID("member")},
		Origin: source, Lifetime: withList, Handler: leader, Stream: store.Announced,
		Export: imported, Restore: Restore{Phase: PhaseActions}, Feed: Feed{Type: social.TypeListMember}, Access: Neutral,
		Switched: true})
	FamilyListed = family(Kind{Number: 48, Name: "lists of others", Key: Parts{userID("user"), userID("owner"), label("list")},
		Origin: reverseOf(FamilyListMember), Lifetime: withList, Handler: leader, Private: true, Tie: true})
)
