package schema

import (
	"grapevine/services/social"
	"grapevine/store"
)

// Posts and their indexes.
var (
	FamilyPost = family(Kind{Number: 6, Name: "post", Key: Parts{postID("post")},
		Origin: source, Lifetime: withPost, Handler: nobody, Sync: removals, Indexed: true, Cached: true, Stream: store.Published,
		Export: imported, Restore: Restore{Phase: PhasePosts}, Feed: Feed{Type: social.TypePost, Public: true}, Access: ByField})
	FieldEdit          = field(Field{Number: 1, Name: "edit"}, FamilyPost)
	FieldEditMentions  = field(Field{Number: 2, Name: "mentions of the edit"}, FamilyPost) // of FieldEdit's text; valid if both come from the same write
	FieldNamed         = field(Field{Number: 3, Name: "names in the text"}, FamilyPost)    // the user that each name in the text refers to; valid if written with FieldEdit, or if there is no edit. See Named
	FieldMedia         = field(Field{Number: 4, Name: "media"}, FamilyPost)                // all images, video and audio of the post
	FieldWarning       = field(Field{Number: 5, Name: "content warning"}, FamilyPost)
	FieldSensitive     = field(Field{Number: 6, Name: "sensitive"}, FamilyPost)
	FieldMarked        = field(Field{Number: 7, Name: "marked by a moderator"}, FamilyPost) // as sensitive, by a moderator
	FieldPoll          = field(Field{Number: 8, Name: "poll"}, FamilyPost)
	FieldQuote         = field(Field{Number: 9, Name: "quote"}, FamilyPost)
	FieldPinned        = field(Field{Number: 10, Name: "pinned"}, FamilyPost)
	FieldUnlisted      = field(Field{Number: 11, Name: "unlisted"}, FamilyPost, FamilyAuthorPost) // see visibilityNumber
	FieldLanguage      = field(Field{Number: 12, Name: "language"}, FamilyPost)
	FieldTo            = field(Field{Number: 13, Name: "recipients"}, FamilyPost)                 // the recipients of a followers-only post. A release that does not know it shows the post only to followers
	FieldDecided       = field(Field{Number: 14, Name: "audience"}, FamilyPost, FamilyAuthorPost) // see Decide
	FieldMediaDuration = field(Field{Number: 15, Name: "duration of media"}, FamilyPost)          // of its video or audio
	FieldRepostOf      = field(Field{Number: 20, Name: "repost of"}, FamilyPost)
	FieldThread        = field(Field{Number: 21, Name: "thread"}, FamilyPost) // of a reply: the id of the thread's root post
	_                  = field(Field{Number: FieldReplyPolicy, Name: "reply policy"}, FamilyPost)
	FieldImported      = field(Field{Number: 32, Name: "imported"}, FamilyPost)
	FieldQuotePolicy   = field(Field{Number: 39, Name: "quote policy"}, FamilyPost)
	FieldQuoteRevoked  = field(Field{Number: 40, Name: "quote revoked"}, FamilyPost)    // FieldQuote is then empty
	FieldHasQuotes     = field(Field{Number: 41, Name: "has quotes"}, FamilyPost)       // only in old rows
	FieldPreview       = field(Field{Number: 57, Name: "link preview"}, FamilyPost)     // see FetchedPreview
	FieldMediaDetails  = field(Field{Number: 59, Name: "details of media"}, FamilyPost) // of each file, what FieldMedia has no place for
	FieldLocalOnly     = field(Field{Number: 71, Name: "local-only"}, FamilyPost, FamilyAuthorPost)
	FieldLateParent    = field(Field{Number: 72, Name: "late parent"}, FamilyPost)   // if it came later or merged
	FieldLateNames     = field(Field{Number: 73, Name: "late mentions"}, FamilyPost) // the accounts of names and addresses that were resolved later
	FieldQuoteApproval = field(Field{Number: 74, Name: "approval of the quote"}, FamilyPost)
	FieldAmended       = field(Field{Number: 77, Name: "amended at"}, FamilyPost) // see Amend
	FieldEditedAt      = field(Field{Number: 78, Name: "edited at"}, FamilyPost)  // the time of the last edit that kept the text
	_                  = field(Field{Number: FieldMarkup, Name: "HTML and entities"}, FamilyPost)
	FieldFindings      = field(Field{Number: 85, Name: "findings about media"}, FamilyPost) // see Finding
	FieldPublished     = field(Field{Number: 100, Name: "published at"}, FamilyPost)        // if the ID of a remote post has the time of its arrival
	FieldInGroup       = field(Field{Number: 101, Name: "group"}, FamilyPost)
	FieldMissingParent = field(Field{Number: 102, Name: "missing parent"}, FamilyPost, FamilyAuthorPost) // it arrived as a reply without its parent
	FieldRestoredBy    = field(Field{Number: 121, Name: "restored by"}, FamilyPost)                      // the restore of its account that brought it back

	// When a post that was hidden was first written: see WrittenAt.
	FieldFirstWritten = field(Field{Number: 122, Name: "first written at"}, FamilyPost)
	// A social.Data.
	FieldData = field(Field{Number: 130, Name: "data"}, FamilyPost, FamilyUser)
	// The social.Post.KeyHash.
	FieldKeyHash = field(Field{Number: 131, Name: "idempotency key", Feature: mergedAttempts}, FamilyPost)
	// See FormerIDs.
	FieldFormerIDs = field(Field{Number: 132, Name: "former IDs", Feature: mergedAttempts}, FamilyPost)

	// Its fields list what is derived from the post, because the row outlives the post.
	FamilyAuthorPost = family(Kind{Number: 7, Name: "posts of the author", Key: Parts{userID("user"), postID("post")},
		Origin: from(FamilyPost), Lifetime: withPost, Handler: leader, Cached: true, Stream: store.Published,
		Restore: Restore{Phase: PhaseIndexes}})
	FieldTags        = field(Field{Number: 20, Name: "hashtags"}, FamilyAuthorPost) // of a public post's original text; later ones are in its edits
	FieldMentions    = field(Field{Number: 21, Name: "mentions"}, FamilyAuthorPost)
	FieldReplyTo     = field(Field{Number: 22, Name: "reply to"}, FamilyAuthorPost)
	FieldReplyAuthor = field(Field{Number: 23, Name: "author of the parent post"}, FamilyAuthorPost)
	FieldUndecided   = field(Field{Number: 24, Name: "widest visibility"}, FamilyAuthorPost) // see Undecided
	// The post gets its author's default for local-only, which could not be read.
	FieldMayBeLocal = field(Field{Number: 25, Name: "awaits the default for local-only"}, FamilyAuthorPost)
	FieldQuoted     = field(Field{Number: 30, Name: "quoted post"}, FamilyAuthorPost)
	// The original text has a link that can get a card.
	FieldHasLink  = field(Field{Number: 58, Name: "has a link"}, FamilyAuthorPost)
	FieldIsRepost = field(Field{Number: 76, Name: "repost"}, FamilyAuthorPost) // while the community federates
	// The post into which the attempt that the row is about was merged.
	FieldMergedInto = field(Field{Number: 133, Name: "merged into", Feature: mergedAttempts},
		FamilyAuthorPost, FamilyNotification)

	FamilyEdit = family(Kind{Number: 27, Name: "edits", Key: Parts{postID("post"), label("edit")},
		Origin: source, Lifetime: withPost, Handler: leader, Stream: store.Announced,
		Export: imported, Restore: Restore{Phase: PhaseActions}, Feed: notFed(inParent), Access: Neutral})
	_                   = field(Field{Number: FieldEditMentions, Name: "mentions"}, FamilyEdit)
	FieldPollEnd        = field(Field{Number: 31, Name: "end of the poll"}, FamilyEdit, FamilyAuthorPost)
	FieldReplaced       = field(Field{Number: 39, Name: "replaced details"}, FamilyEdit) // the Details that the post had before
	FieldReplacedMarkup = field(Field{Number: 81, Name: "replaced HTML"}, FamilyEdit)    // the HTML that the post had before
	FieldEditTags       = field(Field{Number: 82, Name: "hashtags"}, FamilyEdit)         // the hashtags that were declared for its text

	FamilyPendingMention = family(Kind{Number: 185, Name: "pending mentions", Key: Parts{postID("post"), label("name")},
		Origin: source, Lifetime: withPost, Handler: nobody, Indexed: true,
		Export: notExported(temporary), Restore: notRestored(temporary), Feed: notFed(temporary), Access: Neutral})

	FamilyTagged = family(Kind{Number: 25, Name: "hashtag", Key: Parts{label("tag"), postID("post")},
		Origin: from(FamilyAuthorPost, FamilyEdit), Lifetime: withPost, Handler: nobody, Cached: true, Stream: store.Published})
	FamilyFollowedTag = family(Kind{Number: 29, Name: "followed hashtags", Key: Parts{userID("user"), label("tag")},
		Origin: source, Lifetime: withAccount, Handler: leader, Private: true, Cached: true, Prefetched: true,
		Export: imported, Restore: Restore{Phase: PhaseSettings}, Feed: notFed(personal), Access: Neutral,
		Switched: true})
	FieldTagSpelling = field(Field{Number: 1, Name: "spelling"}, FamilyFollowedTag) // on a server that was taken over

	FamilyMentioned = family(Kind{Number: 26, Name: "mentions", Key: Parts{userID("user"), postID("post")},
		Origin: causedBy(FamilyAuthorPost, FamilyEdit), Lifetime: withPost, Handler: leader, Cached: true,
		Notifies: []social.NotificationKind{social.NotifyMention}, Restore: Restore{Phase: PhaseActions, OnlyDeleted: true, Received: true}})
	FamilyReply = family(Kind{Number: 24, Name: "replies", Key: Parts{postID("post"), postID("reply")},
		Origin: causedBy(FamilyAuthorPost), Lifetime: withPost, Handler: leader, Cached: true, Stream: store.Published,
		Notifies: []social.NotificationKind{social.NotifyReply}, Restore: Restore{Phase: PhaseActions, Received: true}})
	FamilyUncounted = family(Kind{Number: 28, Name: "uncounted replies", Key: Parts{postID("post"), postID("reply")},
		Origin: causedBy(FamilyAuthorPost), Lifetime: withPost, Handler: leader, Cached: true, Stream: store.Published,
		Restore: Restore{Phase: PhaseActions, Received: true}})
)

var mergedAttempts = feature(Feature{Name: "merging posts with the same idempotency key", Version: 7, Before: written})

// The IDs of the attempts that were merged into a post, and the way from such an ID to the post. See Reconcile.
var (
	FamilyFormerID = family(Kind{Number: 219, Name: "former IDs", Key: Parts{postID("post"), label("attempt")},
		Origin: source, Lifetime: withPost, Handler: leader, Feature: mergedAttempts,
		Export: notExported(inParent), Restore: Restore{Phase: PhaseActions}, Feed: notFed(inParent), Access: Neutral})
	FamilyMergedInto = family(Kind{Number: 218, Name: "merged attempts", Key: Parts{label("attempt"), postID("post")},
		Origin: reverseOf(FamilyFormerID), Lifetime: withPost, Handler: leader, Feature: mergedAttempts})
)

// Users' actions on posts.
var (
	FamilyLiked = family(Kind{Number: 20, Name: "likes given", Key: Parts{userID("user"), postID("post")},
		Origin: source, Lifetime: withPost, Handler: leader, Cached: true, Prefetched: true,
		Export: imported, Restore: Restore{Phase: PhaseActions}, Feed: Feed{Type: social.TypeLike}, Access: Neutral,
		Switched: true})
	FieldFederates = field(Field{Number: 75, Name: "federates"}, FamilyLiked, FamilyEdit, FamilyAuthorPost) // it concerns another server

	FamilyLike = family(Kind{Number: 21, Name: "likes", Key: Parts{postID("post"), userID("user")},
		Origin: reverseOf(FamilyLiked), Lifetime: withPost, Handler: leader, Cached: true, Stream: store.Published, Tie: true,
		Notifies: []social.NotificationKind{social.NotifyLike}})
	FamilyReposted = family(Kind{Number: 22, Name: "reposts made", Key: Parts{userID("user"), postID("post")},
		Origin: source, Lifetime: withPost, Handler: leader, Sync: removals, Cached: true, Prefetched: true, Stream: store.Published,
		Export: notExported(notifiesAgain), Restore: Restore{Phase: PhaseActions},
		Feed: Feed{Type: social.TypeRepost, Public: true}, Access: Neutral, Switched: true})
	// The repost is unlisted. Fan-out needs that to write its post again.
	FieldUnlistedRepost = field(Field{Number: 135, Name: "unlisted", Feature: TimedRemovals},
		FamilyReposted, FamilyPrivatelyReposted)
	// See NamedAttempts.
	FieldAttempts = field(Field{Number: 136, Name: "other attempts", Feature: mergedAttempts},
		FamilyLiked, FamilyBookmarked, FamilyReposted, FamilyPrivatelyReposted)
	// The Cause that a like or repost had before it was moved from an attempt.
	FieldMoved   = field(Field{Number: 134, Name: "moved", Feature: mergedAttempts}, FamilyLiked, FamilyReposted)
	FamilyRepost = family(Kind{Number: 23, Name: "reposts", Key: Parts{postID("post"), userID("user")},
		Origin: reverseOf(FamilyReposted), Lifetime: withPost, Handler: leader, Cached: true, Stream: store.Published, Tie: true,
		Notifies: []social.NotificationKind{social.NotifyRepost}})
	FamilyBookmarked = family(Kind{Number: 92, Name: "bookmarks made", Key: Parts{userID("user"), postID("post")},
		Origin: source, Lifetime: withPost, Handler: leader, Private: true, Cached: true, Prefetched: true,
		Export: imported, Restore: Restore{Phase: PhaseActions}, Feed: notFed(personal), Access: Neutral,
		Switched: true})
	FamilyBookmark = family(Kind{Number: 93, Name: "bookmarks", Key: Parts{postID("post"), userID("user")},
		Origin: reverseOf(FamilyBookmarked), Lifetime: withPost, Handler: leader, Private: true, Tie: true})
	FamilyVote = family(Kind{Number: 90, Name: "votes", Key: Parts{postID("post"), userID("user")},
		Origin: source, Lifetime: withPost, Handler: leader, Private: true, Cached: true, Stream: store.Published,
		Export: imported, Restore: Restore{Phase: PhaseActions}, Feed: notFed(inParent), Access: Neutral})
	FamilyVoted = family(Kind{Number: 91, Name: "votes given", Key: Parts{userID("user"), postID("post")},
		Origin: reverseOf(FamilyVote), Lifetime: withPost, Handler: leader, Private: true})
	FamilyPinned = family(Kind{Number: 94, Name: "pinned posts", Key: Parts{userID("user"), postID("post")},
		Origin: source, Lifetime: withAccount, Handler: leader, Cached: true, Stream: store.Published,
		Export: imported, Restore: Restore{Phase: PhaseActions}, Feed: notFed(inParent), Access: Neutral,
		Switched: true})
)

// What authors decide about their threads and their old posts.
var (
	// FamilyHiddenReply outlasts the reply, which an appeal or a restore can bring back.
	FamilyHiddenReply = family(Kind{Number: 186, Name: "hidden replies", Key: Parts{userID("user"), label("reply")},
		Origin: source, Lifetime: withAccount, Handler: leader, Sync: everyChange, Private: true, Cached: true,
		Export: notExported("an import brings no replies"), Restore: Restore{Phase: PhaseActions},
		Feed: notFed(personal), Access: Restricts, Switched: true})

	FamilyAutoDelete = family(Kind{Number: 188, Name: "automatic deletion", Key: Parts{userID("user"), label("what")},
		Origin: source, Lifetime: withAccount, Handler: leader, Sync: everyChange, Private: true,
		Export: notExported(deletesAgain), Restore: notRestored(deletesAgain), Feed: notFed(personal), Access: Neutral,
		Switched: true})
	_ = field(Field{Number: FieldAuthorized, Name: "authorized after"}, FamilyAutoDelete)
)

// The quotes that a post's count includes, and revocations, which are under the quoting post.
var (
	FamilyCountedQuote = family(Kind{Number: 165, Name: "counted quotes", Key: Parts{postID("post"), postID("quote")},
		Origin: causedBy(FamilyAuthorPost), Lifetime: withPost, Handler: leader, Cached: true, Stream: store.Published,
		Restore: Restore{Phase: PhaseActions, Received: true}})
	FamilyRevokedQuote = family(Kind{Number: 166, Name: "revoked quotes", Key: Parts{postID("post"), label("quoted")},
		Origin: source, Lifetime: withPost, Handler: leader, Sync: everyChange, Stream: store.Announced,
		Export: notExported(inParent), Restore: Restore{Phase: PhaseUses}, Feed: notFed(inParent), Access: Restricts})
)

// Followers-only reposts, which are not counted, listed or notified.
var (
	FamilyPrivatelyReposted = family(Kind{Number: 167, Name: "followers-only reposts made", Key: Parts{userID("user"), postID("post")},
		Origin: source, Lifetime: withPost, Handler: leader, Sync: removals, Private: true, Cached: true,
		Export: notExported(notifiesAgain), Restore: Restore{Phase: PhaseActions}, Feed: notFed(personal), Access: Neutral,
		Switched: true})
	FamilyPrivateRepost = family(Kind{Number: 168, Name: "followers-only reposts", Key: Parts{postID("post"), userID("user")},
		Origin: reverseOf(FamilyPrivatelyReposted), Lifetime: withPost, Handler: leader, Private: true, Tie: true})
)

// Link previews and trends. services/content/previews removes a request once it has handled it.
var (
	FamilyPreviewRequest = family(Kind{Number: 200, Name: "requests for a link preview", Key: Parts{label("name"), postID("post")},
		Origin: from(FamilyAuthorPost, FamilyEdit), Lifetime: never, Handler: nobody, Indexed: true})
	FamilyCachedPreview = family(Kind{Number: 201, Name: "cached link preview", Key: Parts{label("slot")},
		Origin: from(FamilyPreviewRequest), Lifetime: never, Handler: nobody, Reads: store.PreferMajority})
	FamilyRemovedTrend = family(Kind{Number: 202, Name: "removed trends", Key: Parts{label("community"), label("trend")},
		Origin: source, Lifetime: never, Handler: nobody,
		Export: notExported(ofCommunity), Restore: notRestored(ofCommunity), Feed: notFed(ofCommunity), Access: Restricts,
		Switched: true})
)
