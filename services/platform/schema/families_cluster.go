package schema

// When a backup was restored into a slot, the work that this has held back, and what a deleted account
// may get back. services/transfer/restore removes the last two.
var (
	FamilyRestored = family(Kind{Number: 120, Name: "restore mark", Key: Parts{label("slot")},
		Origin: from(FamilyUser), Lifetime: never, Handler: nobody})
	FamilyOverdue = family(Kind{Number: 121, Name: "overdue work", Key: Parts{label("state"), label("family"), label("row")},
		Origin: from(FamilyJob, FamilyWebhookDelivery, FamilyFederationJob, FamilyActivityDelivery), Lifetime: never, Handler: nobody, Sync: removals, Indexed: true})
	FamilyTies = family(Kind{Number: 122, Name: "ties of a deleted account", Key: Parts{label("name")},
		Origin: from(FamilyCredential), Lifetime: never, Handler: nobody, Indexed: true})
)

// The rows that fan-out cannot process until an unreachable node has answered.
var (
	FamilyInDoubt = family(Kind{Number: 39, Name: "rows in doubt", Key: Parts{label("family"), label("row")},
		Origin: from(FamilyLike, FamilyReply), Lifetime: never, Handler: leader, Indexed: true, Private: true,
		Feature: feature(Feature{Name: "keeping likes and edits through any outage", Version: 7, Before: written})})
)

// The certificate of --acme and the orders for it, encrypted.
var (
	FamilyCertificate = family(Kind{Number: 125, Name: "TLS certificates", Key: Parts{label("community"), label("part"), label("scope"), label("number")},
		Origin: source, Lifetime: never, Handler: nobody, Essential: true,
		Export: notExported(ofCommunity), Restore: notRestored(ofCommunity), Feed: notFed(ofCommunity), Access: Neutral})
)

// The secrets that the cluster had before one, encrypted with that one.
var (
	FamilyKeyring = family(Kind{Number: 126, Name: "earlier cluster secrets", Key: Parts{label("community"), label("secret")},
		Origin: source, Lifetime: never, Handler: nobody, Sync: everyChange, Essential: true,
		Export: notExported(ofCommunity), Restore: notRestored(ofCommunity), Feed: notFed(ofCommunity), Access: Neutral})
)

// What has happened to one cluster: a restore, or the use of a join token or of the first admin's link.
var (
	FamilyClusterEvent = family(Kind{Number: 127, Name: "cluster events", Key: Parts{label("community"), label("cluster"), label("event")},
		Origin: source, Lifetime: never, Handler: nobody, Sync: everyChange, Essential: true,
		Export: notExported(ofCommunity), Restore: notRestored(ofCommunity), Feed: notFed(ofCommunity), Access: Restricts})
)

// The names that things had on a server that the community has taken over, and what was copied from there.
var (
	FamilyForeign = family(Kind{Number: 111, Name: "foreign name", Key: Parts{label("name")},
		Origin: source, Lifetime: never, Handler: nobody, Cached: true,
		Export: notExported(ofCommunity), Restore: notRestored(ofCommunity), Feed: notFed(ofCommunity), Access: Grants})
	FamilyCopied = family(Kind{Number: 112, Name: "copied records", Key: Parts{label("table"), label("chunk")},
		Origin: source, Lifetime: never, Handler: nobody,
		Export: notExported(ofCommunity), Restore: notRestored(ofCommunity), Feed: notFed(ofCommunity), Access: Neutral})
)

// The fields that families of several files share.
var (
	// The FieldReset under which the owner enabled the row or, on a credential, the email address.
	FieldAuthorized = field(Field{Number: 116, Name: "authorized after", DecidesAccess: true},
		FamilyCredential, FamilyAccessKey, FamilyWorkerToken, FamilyWebhook, FamilyJob, FamilyPasskey, FamilyIdentity)
	// An Issuer. On a credential it is that of the latest reset code from staff.
	FieldIssuer = field(Field{Number: 117, Name: "issuer", Feature: Issuers},
		FamilyCredential, FamilyAccessKey, FamilyWorkerToken, FamilyWebhook, FamilyJob, FamilyAutoDelete, FamilyInvite)
	FieldQuiet = field(Field{Number: 120, Name: "not announced"},
		FamilyUser, FamilyCredential, FamilyReach, FamilyFollowing, FamilyApplied, FamilyBlock, FamilyPost, FamilyAuthorPost, FamilyEdit, FamilyLiked, FamilyReposted, FamilyVote, FamilyPinned, FamilySignUpSent, FamilyReportSent) // marks a write that is announced to nobody: see Quietly
	FieldPosition = field(Field{Number: 121, Name: "position on the former server"},
		FamilyFollowing, FamilyApplied, FamilyBlock, FamilyMute, FamilyLiked, FamilyReposted, FamilyListMember, FamilyFeaturedAccount, FamilyFollowedTag, FamilyDomainBlock) // see ForeignPosition
)
