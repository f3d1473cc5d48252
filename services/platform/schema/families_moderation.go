package schema

import (
	"grapevine/services/social"
	"grapevine/store"
)

// Moderation. A report is stored in the slot of its id, and is deleted with its index row under
// the account, unless it is a user's open report.
var (
	FamilyReport = family(Kind{Number: 80, Name: "report", Key: Parts{label("state"), label("report")},
		Origin: source, Lifetime: withAccount, Handler: nobody, Sync: removals, Indexed: true, Essential: true,
		Export:  notImported("only the words of their author are exported, and they concern this community"),
		Restore: notRestored(maybeResolved), Feed: notFed(ofModerators), Access: Neutral})
	FieldEvidence      = field(Field{Number: 1, Name: "evidence"}, FamilyReport) // maps the IDs of the post's media to those of their copies
	FieldAssignee      = field(Field{Number: 62, Name: "assignee"}, FamilyReport)
	FieldReportReason  = field(Field{Number: 63, Name: "reason"}, FamilyReport)
	FieldHeldPost      = field(Field{Number: 70, Name: "held post"}, FamilyReport) // the remote post that it holds
	FieldReportExpires = field(Field{Number: 71, Name: "expiry"}, FamilyReport)
	// A Document of FileHashes, which stays when the report is resolved.
	FieldReportedFiles = field(Field{Number: 74, Name: "hashes of files"}, FamilyReport)

	FamilyReported = family(Kind{Number: 81, Name: "reports on the account", Key: Parts{userID("user"), label("subject"), label("reporter"), label("report")},
		Origin: source, Lifetime: withAccount, Handler: leader, Private: true,
		Export: notExported(ofModerators), Restore: notRestored(maybeResolved), Feed: notFed(ofModerators), Access: Neutral})
	FamilyAction = family(Kind{Number: 82, Name: "moderator actions", Key: Parts{label("action")},
		Origin: source, Lifetime: never, Handler: nobody, Sync: everyChange, Indexed: true, Essential: true,
		Export: notExported(ofCommunity), Restore: notRestored(ofCommunity), Feed: notFed(ofCommunity), Access: Restricts})
	// Those that it imposes or lifts: see Sanctions.
	FieldSanctions = field(Field{Number: 1, Name: "sanctions"}, FamilyAction)
	// Those that a suspension blocks.
	FieldMailboxes = field(Field{Number: 72, Name: "hashes of mailboxes"}, FamilyAction, FamilyReport)
	// A Document of FileHashes, for a later purge.
	FieldFileHashes = field(Field{Number: 73, Name: "hashes of files"}, FamilyAction)

	FamilyEvidence = family(Kind{Number: 231, Name: "evidence for appeals", Key: Parts{userID("user"), label("action")},
		Origin: source, Lifetime: withAccount, Handler: leader, Private: true, Essential: true,
		Export: notExported(ofModerators), Restore: notRestored(temporary), Feed: notFed(ofModerators), Access: Neutral})
	FamilyCaseEntry = family(Kind{Number: 239, Name: "further evidence for appeals",
		Key:    Parts{userID("user"), label("action"), label("subject")},
		Origin: source, Lifetime: withEvidence, Handler: leader, Private: true, Essential: true,
		Export: notExported(ofModerators), Restore: notRestored(temporary), Feed: notFed(ofModerators), Access: Neutral})
	// It is removed with the entry of its case.
	FamilyHiddenPost = family(Kind{Number: 194, Name: "removed post", Key: Parts{label("post")},
		Origin: source, Lifetime: never, Handler: leader, Private: true, Essential: true,
		Export: notExported(ofModerators), Restore: notRestored(temporary), Feed: notFed(ofModerators), Access: Neutral})

	FamilyPurged = family(Kind{Number: 232, Name: "purged content", Key: Parts{label("community"), label("name")},
		Origin: source, Lifetime: never, Handler: nobody, Sync: everyChange, Essential: true,
		Export: notExported(ofCommunity), Restore: notRestored(ofCommunity), Feed: notFed(ofCommunity), Access: Restricts})

	FamilySignUpRule = family(Kind{Number: 233, Name: "rules for sign-ups", Key: Parts{label("community"), label("list"), label("value"), label("rule")},
		Origin: source, Lifetime: never, Handler: nobody, Sync: everyChange, Private: true,
		Export: notExported(ofCommunity), Restore: notRestored(ofCommunity), Feed: notFed(ofCommunity), Access: Restricts})

	FamilyUsedIP = family(Kind{Number: 234, Name: "IP addresses", Key: Parts{userID("user"), label("address")},
		Origin: source, Lifetime: withAccount, Handler: leader, Private: true, Essential: true,
		Export: notExported(ofModerators), Restore: notRestored(temporary), Feed: notFed(ofModerators), Access: Neutral})
	FamilyIPUser = family(Kind{Number: 235, Name: "accounts of the IP address", Key: Parts{label("address"), userID("user")},
		Origin: reverseOf(FamilyUsedIP), Lifetime: withAccount, Handler: leader, Private: true})

	FamilyTimer = family(Kind{Number: 236, Name: "timer", Key: Parts{label("timer")},
		Origin: source, Lifetime: never, Handler: nobody, Indexed: true, Essential: true,
		Export: notExported(temporary), Restore: notRestored(temporary), Feed: notFed(temporary), Access: Neutral})

	FamilySetting = family(Kind{Number: 83, Name: "community settings", Key: Parts{label("community"), label("name")},
		Origin: source, Lifetime: never, Handler: nobody, Sync: everyChange, Essential: true,
		Export: notExported(ofCommunity), Restore: notRestored(ofCommunity), Feed: notFed(ofCommunity), Access: Restricts})
	FamilyFilter = family(Kind{Number: 84, Name: "community filters", Key: Parts{label("community"), label("filter")},
		Origin: source, Lifetime: never, Handler: nobody,
		Export: notExported(ofCommunity), Restore: notRestored(ofCommunity), Feed: notFed(ofCommunity), Access: Restricts,
		Switched: true})
	FamilyInvite = family(Kind{Number: 85, Name: "invitation", Key: Parts{label("invite")},
		Origin: source, Lifetime: never, Handler: nobody, Reads: store.PreferMajority, Indexed: true,
		Export: notExported(ofCommunity), Restore: notRestored(ofCommunity), Feed: notFed(ofCommunity), Access: Grants})
	FamilyInviteUse = family(Kind{Number: 86, Name: "invitation uses", Key: Parts{label("invite"), label("number")},
		Origin: source, Lifetime: never, Handler: nobody,
		Export: notExported(ofCommunity), Restore: notRestored(ofCommunity), Feed: notFed(ofCommunity), Access: Restricts})
	FamilyModerationNote = family(Kind{Number: 110, Name: "notes of moderators", Key: Parts{userID("user"), label("note")},
		Origin: source, Lifetime: withAccount, Handler: leader, Sync: everyChange, Private: true,
		Export: notExported(ofModerators), Restore: Restore{Phase: PhaseSettings, OnlyDeleted: true}, Feed: notFed(ofModerators), Access: Neutral})
)

// Who moderates, and the causes of notifications of moderation.
var (
	FamilyRole = family(Kind{Number: 224, Name: "role", Key: Parts{userID("user"), label("community")},
		Origin: from(FamilyUser), Lifetime: withAccount, Handler: leader,
		Switched: true})
	FamilyStaff = family(Kind{Number: 225, Name: "moderators", Key: Parts{label("community"), userID("user")},
		Origin: reverseOf(FamilyRole), Lifetime: withAccount, Handler: leader, Sync: everyChange})
	FamilySignUpSent = family(Kind{Number: 226, Name: "moderators told of the sign-up", Key: Parts{userID("user"), userID("moderator")},
		Origin: source, Lifetime: withAccount, Handler: leader, Private: true,
		Export: notExported(ofModerators), Restore: notRestored(temporary), Feed: notFed(ofModerators), Access: Neutral})
	FamilySignUpReceived = family(Kind{Number: 227, Name: "sign-ups received", Key: Parts{userID("user"), userID("other")},
		Origin: reverseOf(FamilySignUpSent), Lifetime: withAccount, Handler: leader, Private: true, Cached: true,
		Notifies: []social.NotificationKind{social.NotifySignUp}})
	FamilyReportSent = family(Kind{Number: 228, Name: "moderators told of reports", Key: Parts{userID("user"), label("report"), label("reporter"), userID("moderator")},
		Origin: source, Lifetime: withAccount, Handler: leader, Private: true,
		Export: notExported(ofModerators), Restore: notRestored(temporary), Feed: notFed(ofModerators), Access: Neutral})
	FamilyReportReceived = family(Kind{Number: 229, Name: "reports received", Key: Parts{userID("user"), userID("other"), label("report"), label("reporter")},
		Origin: reverseOf(FamilyReportSent), Lifetime: withAccount, Handler: leader, Private: true, Cached: true,
		Notifies: []social.NotificationKind{social.NotifyReport}})
	FamilyWarned = family(Kind{Number: 230, Name: "warnings", Key: Parts{userID("user"), label("action"), label("actor")},
		Origin: from(FamilyAction), Lifetime: withAccount, Handler: leader, Private: true, Cached: true,
		Notifies: []social.NotificationKind{social.NotifyWarning}, Restore: Restore{Phase: PhaseActions, OnlyDeleted: true}})
)

// Announcements.
var (
	FamilyAnnouncement = family(Kind{Number: 220, Name: "announcement", Key: Parts{label("announcement")},
		Origin: source, Lifetime: never, Handler: leader,
		Export: notExported(ofCommunity), Restore: notRestored(ofCommunity), Feed: notFed(ofCommunity), Access: Neutral,
		Switched: true})
	FieldAnnouncement = field(Field{Number: 1, Name: "content"}, FamilyAnnouncement) // a Document

	FamilyReaction = family(Kind{Number: 221, Name: "reactions", Key: Parts{label("announcement"), label("emoji"), userID("user")},
		Origin: source, Lifetime: withAnnouncement, Handler: leader, Private: true,
		Export: notExported(ofCommunity), Restore: Restore{Phase: PhaseActions}, Feed: notFed(noType), Access: Neutral,
		Switched: true})
	FamilyReacted = family(Kind{Number: 222, Name: "reactions given", Key: Parts{userID("user"), label("announcement"), label("emoji")},
		Origin: reverseOf(FamilyReaction), Lifetime: withAnnouncement, Handler: leader, Private: true,
		Export: notImported("announcements stay with their community")})
	FamilyAnnouncementRead = family(Kind{Number: 223, Name: "announcements read", Key: Parts{userID("user"), label("announcement")},
		Origin: source, Lifetime: withAccount, Handler: leader, Private: true,
		Export: notExported(readMarker), Restore: Restore{Phase: PhaseSettings, OnlyDeleted: true}, Feed: notFed(readMarker), Access: Neutral})
)

// Actions of suspended and silenced accounts. The target, and the first part of the reverse
// row's key, may be a post.
var (
	FamilyWithheld = family(Kind{Number: 87, Name: "withheld interactions", Key: Parts{userID("user"), label("family"), label("other"), label("target")},
		Origin: from(FamilyReach), Lifetime: withAccount, Handler: leader, Private: true})
	FamilyDiscounted = family(Kind{Number: 88, Name: "withheld interactions of others", Key: Parts{userID("user"), userID("actor"), label("family"), label("other")},
		Origin: reverseOf(FamilyWithheld), Lifetime: withAccount, Handler: leader, Private: true, Cached: true, Stream: store.Published})
)
