package schema

import (
	"grapevine/services/social"
	"grapevine/store"
)

// Accounts and their names.
var (
	FamilyUser = family(Kind{Number: 1, Name: "account", Key: Parts{userID("user")},
		Origin: source, Lifetime: withAccount, Handler: leader, Indexed: true, Cached: true, Stream: store.Published, Essential: true,
		Export: imported, Restore: notRestored(firstStep), Feed: Feed{Type: social.TypeUser, Public: true}, Access: ByField})
	FieldDisplayName = field(Field{Number: 1, Name: "display name"}, FamilyUser)
	FieldBio         = field(Field{Number: 2, Name: "bio"}, FamilyUser)
	FieldAvatar      = field(Field{Number: 3, Name: "avatar"}, FamilyUser)
	// The credential outlives the user row, and fan-out processes its changes.
	FieldUsername = field(Field{Number: 4, Name: "username", NoSync: true}, FamilyUser, FamilyCredential)
	FieldSignedUp = field(Field{Number: 5, Name: "sign-up repeated"}, FamilyUser) // the sign-up request was repeated
	FieldHeader   = field(Field{Number: 6, Name: "header"}, FamilyUser)
	// All of the user's custom profile fields.
	FieldProfile      = field(Field{Number: 7, Name: "profile fields"}, FamilyUser)
	FieldLocked       = field(Field{Number: 8, Name: "locked", DecidesAccess: true}, FamilyUser)
	FieldUnsearchable = field(Field{Number: 9, Name: "unsearchable", DecidesAccess: true}, FamilyUser)
	FieldMutedWords   = field(Field{Number: 10, Name: "muted words"}, FamilyUser)
	// The owner never writes this field or the next three, so a split cannot undo them.
	FieldRole      = field(Field{Number: 11, Name: "role", DecidesAccess: true}, FamilyUser)
	FieldSilenced  = field(Field{Number: 12, Name: "silenced", DecidesAccess: true}, FamilyUser)  // see Sanction
	FieldSuspended = field(Field{Number: 13, Name: "suspended", DecidesAccess: true}, FamilyUser) // see Sanction
	FieldPending   = field(Field{Number: 14, Name: "awaiting approval", DecidesAccess: true}, FamilyUser)
	// For this field and the next, see Sanction.
	FieldDisabled          = field(Field{Number: 15, Name: "disabled", DecidesAccess: true}, FamilyUser)
	FieldSensitized        = field(Field{Number: 16, Name: "media are sensitive", DecidesAccess: true}, FamilyUser)
	FieldUnconfirmed       = field(Field{Number: 17, Name: "awaiting confirmation", DecidesAccess: true}, FamilyUser)
	FieldDefaultVisibility = field(Field{Number: 20, Name: "default visibility", DecidesAccess: true}, FamilyUser)
	FieldDefaultLanguage   = field(Field{Number: 21, Name: "default language"}, FamilyUser)
	FieldDefaultSensitive  = field(Field{Number: 22, Name: "sensitive by default", DecidesAccess: true}, FamilyUser)
	// The account has followed a hashtag at some time.
	FieldFollowsTags      = field(Field{Number: 23, Name: "follows hashtags"}, FamilyUser)
	FieldDefaultLocalOnly = field(Field{Number: 24, Name: "local-only by default", DecidesAccess: true}, FamilyUser)
	FieldReplyPolicy      = field(Field{Number: 25, Name: "default reply policy", DecidesAccess: true}, FamilyUser)
	// The account has hidden a reply at some time.
	FieldHidesReplies       = field(Field{Number: 26, Name: "hides replies", DecidesAccess: true}, FamilyUser)
	FieldVerifiedLinks      = field(Field{Number: 27, Name: "verified links"}, FamilyUser)
	FieldFilters            = field(Field{Number: 30, Name: "has filters"}, FamilyUser)         // the account has had filters or muted threads at some time
	FieldExclusiveLists     = field(Field{Number: 37, Name: "has exclusive lists"}, FamilyUser) // at some time
	FieldDefaultQuotePolicy = field(Field{Number: 39, Name: "default quote policy", DecidesAccess: true}, FamilyUser)
	FieldRepostsPrivately   = field(Field{Number: 40, Name: "has followers-only reposts"}, FamilyUser) // the account has made a followers-only repost at some time
	FieldFiltersFollows     = field(Field{Number: 47, Name: "filters follows"}, FamilyUser)            // the account has hidden reposts or languages of a followee at some time
	FieldUndiscoverable     = field(Field{Number: 51, Name: "undiscoverable", DecidesAccess: true}, FamilyUser)
	FieldUnindexed          = field(Field{Number: 52, Name: "unindexed", DecidesAccess: true}, FamilyUser)
	FieldPrivateFollows     = field(Field{Number: 53, Name: "private follows", DecidesAccess: true}, FamilyUser)
	FieldBot                = field(Field{Number: 54, Name: "bot"}, FamilyUser)
	FieldOrigin             = field(Field{Number: 70, Name: "origin"}, FamilyUser, FamilyPost)     // of an account or post of another server
	FieldActor              = field(Field{Number: 71, Name: "endpoints and keys"}, FamilyUser)     // see Actor
	FieldJoined             = field(Field{Number: 72, Name: "created at the origin"}, FamilyUser)  // when the account was created on its server
	FieldDomainStanding     = field(Field{Number: 73, Name: "standing of the domain"}, FamilyUser) // the standing that the rule for its domain gives it
	FieldAliases            = field(Field{Number: 74, Name: "aliases"}, FamilyUser)
	FieldMovedTo            = field(Field{Number: 75, Name: "moved to", DecidesAccess: true}, FamilyUser)
	FieldSuspendedThere     = field(Field{Number: 76, Name: "suspended by its server"}, FamilyUser)          // its own server has suspended it
	FieldMarkup             = field(Field{Number: 80, Name: "HTML of the profile"}, FamilyUser)              // see profileMarkup and, for posts, MarkupField
	FieldTotals             = field(Field{Number: 90, Name: "totals at the origin"}, FamilyUser, FamilyPost) // see AccountTotals and PostTotals
	FieldGroup              = field(Field{Number: 91, Name: "group"}, FamilyUser)
	FieldSpelledName        = field(Field{Number: 92, Name: "username with capitals"}, FamilyUser) // FieldUsername with its capitals, if it has any

	FamilyCredential = family(Kind{Number: 2, Name: "credential", Key: Parts{userID("user")},
		Origin: source, Lifetime: withAccount, Handler: leader, Sync: store.Sync{Update: true}, Cached: true, Essential: true,
		Export: notImported("only the email address is exported, and setting it needs the password"), Restore: notRestored(firstStep), Feed: notFed(secret), Access: Grants})
	FieldGone       = field(Field{Number: 1, Name: "deleted"}, FamilyCredential, FamilyAuthorPost) // see Gone
	FieldHash       = field(Field{Number: 2, Name: "password hash"}, FamilyCredential)
	FieldGeneration = field(Field{Number: 3, Name: "generation"}, FamilyCredential)
	FieldEmail      = field(Field{Number: 5, Name: "email address"}, FamilyCredential)
	FieldNewEmail   = field(Field{Number: 6, Name: "new email address"}, FamilyCredential) // not confirmed yet
	// The secret of an authenticator, encrypted.
	FieldFactor    = field(Field{Number: 7, Name: "second factor"}, FamilyCredential)
	FieldNewFactor = field(Field{Number: 8, Name: "new second factor"}, FamilyCredential) // not confirmed yet
	// The time step of the latest code that was accepted.
	FieldFactorUsed = field(Field{Number: 9, Name: "last two-factor code", NoSync: true}, FamilyCredential)
	// Identifies the latest password reset: see IsAuthorized.
	FieldReset = field(Field{Number: 10, Name: "latest reset"}, FamilyCredential)
	// When FieldEmail was confirmed, unless it is the address of the sign-up.
	FieldEmailChanged = field(Field{Number: 11, Name: "address changed at"}, FamilyCredential)
	// Of a deleted account: see MemberRemoval.
	FieldLastSettings = field(Field{Number: 12, Name: "last settings"}, FamilyCredential)
	// The id of the one that was added last, even if it was removed.
	FieldLastPasskey = field(Field{Number: 13, Name: "latest passkey"}, FamilyCredential)
	// Its former server had the password checked elsewhere.
	FieldMailPassword = field(Field{Number: 14, Name: "gets a password by email"}, FamilyCredential)
	// The Mark of the latest logout everywhere, which a new password includes.
	FieldLoggedOut = field(Field{Number: 15, Name: "latest logout everywhere", Feature: Issuers}, FamilyCredential)
	// Takes its place if that logout keeps something, and so never overwrites one from the other side of a split.
	FieldKeptAccess = field(Field{Number: 17, Name: "latest logout with keep", Feature: Issuers}, FamilyCredential)
	// The Mark of the latest demotion or suspension.
	FieldDemoted = field(Field{Number: 16, Name: "latest demotion", Feature: Issuers}, FamilyCredential)
	FieldContact = field(Field{Number: 70, Name: "URI and inbox"}, FamilyCredential) // see Contact
	// The social.Languages of the request that entered the address.
	FieldMailLanguages = field(Field{Number: 115, Name: "languages of email"}, FamilyCredential)
	// Set while the account is being restored.
	FieldRestoring = field(Field{Number: 121, Name: "being restored", NoSync: true}, FamilyCredential)

	FamilyDeparted = family(Kind{Number: 13, Name: "deleted account", Key: Parts{userID("user")},
		Origin: from(FamilyCredential), Lifetime: never, Handler: everyOwner, Sync: removals})
	FamilyName = family(Kind{Number: 3, Name: "name claim", Key: Parts{label("name")},
		Origin: source, Lifetime: never, Handler: everyOwner, Cached: true, Stream: store.Published,
		Export: notExported(redundant), Restore: notRestored(firstStep), Feed: notFed(redundant), Access: Neutral})
	FieldClaimKey = field(Field{Number: 1, Name: "sign-up key"}, FamilyName) // the ClaimKey of the sign-up's Idempotency-Key

	// These outlive their account, so that it still has its names if it is restored.
	FamilyFormerName = family(Kind{Number: 12, Name: "former names", Key: Parts{userID("user"), label("name")},
		Origin: source, Lifetime: never, Handler: nobody, Access: Neutral,
		Export: notExported(ofCommunity), Restore: Restore{Phase: PhaseSettings, OnlyDeleted: true}, Feed: notFed(noType)})
	FamilyNotice = family(Kind{Number: 11, Name: "notices", Key: Parts{userID("user"), label("notice")},
		Origin: from(FamilyName), Lifetime: withAccount, Handler: leader,
		Export: notExported(ofOthers), Restore: Restore{Phase: PhaseSettings, OnlyDeleted: true}})
	FieldNoticeAct    = field(Field{Number: 1, Name: "act"}, FamilyNotice)
	FieldNoticeReason = field(Field{Number: 2, Name: "reason"}, FamilyNotice)
	FieldNoticePost   = field(Field{Number: 3, Name: "post"}, FamilyNotice)
	FieldNoticeText   = field(Field{Number: 4, Name: "excerpt"}, FamilyNotice)
	FieldNoticeEnd    = field(Field{Number: 5, Name: "end"}, FamilyNotice)

	FamilyRevoked = family(Kind{Number: 10, Name: "revoked tokens", Key: Parts{userID("user"), label("token")},
		Origin: source, Lifetime: withAccount, Handler: leader, Private: true, Cached: true, Essential: true,
		Export: notExported(temporary), Restore: notRestored(temporary), Feed: notFed(secret), Access: Restricts})
	FamilyDistrusted = family(Kind{Number: 196, Name: "revoked log-ins", Key: Parts{userID("user"), label("token")},
		Origin: source, Lifetime: withAccount, Handler: leader, Sync: everyChange, Private: true, Cached: true,
		Essential: true, Export: notExported(secret), Restore: Restore{Phase: PhaseSettings, OnlyDeleted: true},
		Feed: notFed(secret), Access: Restricts, Feature: Issuers})
	FamilyLogIn = family(Kind{Number: 14, Name: "log-ins", Key: Parts{userID("user"), label("token")},
		Origin: source, Lifetime: withAccount, Handler: leader, Private: true, Essential: true,
		Export: notExported(secret), Restore: notRestored(revocable), Feed: notFed(secret), Access: Grants})
	FieldExpires      = field(Field{Number: 1, Name: "expiry"}, FamilyLogIn)                         // of the latest token
	FieldTokenDigests = field(Field{Number: 2, Name: "digests of tokens"}, FamilyLogIn, FamilyGrant) // of the latest ones
	// The key that made the login: see LogInKey.
	FieldLogInKey = field(Field{Number: 3, Name: "application key"}, FamilyLogIn)

	FamilyImported = family(Kind{Number: 15, Name: "imported ids", Key: Parts{label("name")},
		Origin: source, Lifetime: never, Handler: nobody,
		Export: notExported(ofCommunity), Restore: notRestored(ofCommunity), Feed: notFed(ofCommunity), Access: Neutral})
	FamilyIdempotency = family(Kind{Number: 9, Name: "idempotency keys", Key: Parts{userID("user"), label("key")},
		Origin: source, Lifetime: withAccount, Handler: leader,
		Export: notExported(temporary), Restore: notRestored(temporary), Feed: notFed(temporary), Access: Neutral})
	FieldRepeated = field(Field{Number: 1, Name: "request repeated"}, FamilyIdempotency)
	_             = field(Field{Number: 2, Name: "attempt"}, FamilyIdempotency)    // only in old rows
	_             = field(Field{Number: 3, Name: "unanswered"}, FamilyIdempotency) // only in old rows
	// The key is that of a post, so the row is kept for AttemptLife.
	FieldOfPost = field(Field{Number: 4, Name: "of a post", Feature: mergedAttempts}, FamilyIdempotency)
	// The attempt that this birth names was deleted.
	FieldDeletedAttempt = field(Field{Number: 5, Name: "deleted attempt", Feature: mergedAttempts}, FamilyIdempotency)
	// The fields that were set on the attempt that this birth names.
	FieldChangedAttempt = field(Field{Number: 6, Name: "changed attempt", Feature: mergedAttempts}, FamilyIdempotency)

	FamilyReach = family(Kind{Number: 19, Name: "changes of visibility", Key: Parts{userID("user"), label("what")},
		Origin: source, Lifetime: withAccount, Handler: leader, Sync: everyChange, Essential: true,
		Export: notExported(temporary), Restore: notRestored(temporary), Feed: notFed(temporary), Access: Neutral})
)

// Profiles.
var (
	FamilyFeaturedTag = family(Kind{Number: 190, Name: "featured hashtags", Key: Parts{userID("user"), label("tag")},
		Origin: source, Lifetime: withAccount, Handler: leader, Cached: true, Stream: store.Published,
		Export: imported, Restore: Restore{Phase: PhaseSettings}, Feed: notFed(noType), Access: Neutral,
		Switched: true})
	FieldSpelling = field(Field{Number: 1, Name: "spelling"}, FamilyFeaturedTag) // as the account wrote it
)

// Account recovery.
var (
	FamilyAddress = family(Kind{Number: 16, Name: "email addresses", Key: Parts{userID("user"), label("address")},
		Origin: source, Lifetime: withAccount, Handler: leader, Private: true,
		Export: notExported(redundant), Restore: Restore{Phase: PhaseSettings, OnlyDeleted: true},
		Feed: notFed(redundant), Access: Neutral, Switched: true})
	FamilyAddressee = family(Kind{Number: 17, Name: "accounts of the address", Key: Parts{label("address"), userID("user")},
		Origin: reverseOf(FamilyAddress), Lifetime: withAccount, Handler: leader, Private: true})
	FamilyRecoveryCode = family(Kind{Number: 18, Name: "recovery codes", Key: Parts{userID("user"), label("code")},
		Origin: source, Lifetime: withAccount, Handler: leader, Private: true,
		Export: notExported(secret), Restore: Restore{Phase: PhaseSettings, OnlyDeleted: true}, Feed: notFed(secret), Access: Grants})
)

// Logging in without a password.
var (
	FamilyPasskey = family(Kind{Number: 191, Name: "passkeys", Key: Parts{userID("user"), label("passkey")},
		Origin: source, Lifetime: withAccount, Handler: leader, Sync: everyChange, Private: true, Essential: true,
		Export: notExported(secret), Restore: Restore{Phase: PhaseSettings, OnlyDeleted: true},
		Feed: notFed(secret), Access: Grants, Switched: true})
	FieldSignCount   = field(Field{Number: 1, Name: "signature counter", NoSync: true}, FamilyPasskey)
	FieldPasskeyUsed = field(Field{Number: 2, Name: "last used", NoSync: true}, FamilyPasskey)

	FamilyIdentity = family(Kind{Number: 192, Name: "links to single sign-on",
		Key:    Parts{userID("user"), label("identity")},
		Origin: source, Lifetime: withAccount, Handler: leader, Sync: everyChange, Private: true,
		Export: notExported(secret), Restore: Restore{Phase: PhaseSettings, OnlyDeleted: true}, Feed: notFed(secret), Access: Grants})
	// The name of the application that created the account. Such a link has no issuer, and a reset does not disable it.
	FieldApplication = field(Field{Number: 1, Name: "application"}, FamilyIdentity)

	FamilyIdentified = family(Kind{Number: 193, Name: "accounts of the identity",
		Key:    Parts{label("identity"), userID("user")},
		Origin: reverseOf(FamilyIdentity), Lifetime: withAccount, Handler: leader, Private: true})
)

// OAuth apps, and the access that accounts gave them.
var (
	FamilyApp = family(Kind{Number: 115, Name: "app", Key: Parts{label("state"), label("app")},
		Origin: source, Lifetime: never, Handler: nobody, Indexed: true,
		Export: notExported(ofCommunity), Restore: notRestored(ofCommunity), Feed: notFed(ofCommunity), Access: Grants})
	FamilyAppRevoked = family(Kind{Number: 116, Name: "revoked tokens of the app", Key: Parts{label("app"), label("token")},
		Origin: source, Lifetime: never, Handler: nobody, Sync: store.Sync{Put: true},
		Export: notExported(ofCommunity), Restore: notRestored(ofCommunity), Feed: notFed(ofCommunity), Access: Restricts})
	FamilyGrant = family(Kind{Number: 117, Name: "authorized apps", Key: Parts{userID("user"), label("token")},
		Origin: source, Lifetime: withAccount, Handler: leader, Sync: everyChange, Private: true, Cached: true, Essential: true,
		Export: notExported(secret), Restore: notRestored(revocable), Feed: notFed(secret), Access: Grants})
)
