package schema

import "grapevine/store"

// Federation. Jobs and deliveries outlive their account, whose deletion they may carry.
var (
	FamilyAlias = family(Kind{Number: 240, Name: "remote identifiers", Key: Parts{userID("user"), label("alias")},
		Origin: source, Lifetime: withAccount, Handler: everyOwner,
		Export: notExported(ofOtherServers), Restore: notRestored(ofOtherServers), Feed: notFed(ofOtherServers), Access: Neutral})
	// FieldAtAuthor marks the alias of a URI that names its author. It needs no reverse index row: see AuthorIn.
	FieldAtAuthor = field(Field{Number: 1, Name: "found at its author"}, FamilyAlias)

	FamilyAliasOf = family(Kind{Number: 241, Name: "accounts of the remote identifier", Key: Parts{label("alias"), userID("user")},
		Origin: reverseOf(FamilyAlias), Lifetime: withAccount, Handler: leader})
	FamilyReceived = family(Kind{Number: 242, Name: "activities received", Key: Parts{userID("user"), label("what")},
		Origin: source, Lifetime: withAccount, Handler: leader, Private: true,
		Export: notExported(ofOtherServers), Restore: notRestored(ofOtherServers), Feed: notFed(ofOtherServers), Access: Neutral})
	FamilySent = family(Kind{Number: 243, Name: "activities sent", Key: Parts{userID("user"), label("what")},
		Origin: source, Lifetime: withAccount, Handler: leader, Private: true,
		Export: notExported(ofOtherServers), Restore: notRestored(ofOtherServers), Feed: notFed(ofOtherServers), Access: Neutral})
	FamilySigningKey = family(Kind{Number: 244, Name: "signing key", Key: Parts{userID("user"), label("what")},
		Origin: source, Lifetime: withAccount, Handler: leader, Private: true,
		Export: notExported(secret), Restore: Restore{Phase: PhaseSettings, OnlyDeleted: true}, Feed: notFed(secret), Access: Neutral})
	FamilyRemotePublic = family(Kind{Number: 245, Name: "public remote post", Key: Parts{postID("post"), label("what")},
		Origin: from(FamilyPost), Lifetime: withPost, Handler: leader, Indexed: true})
	FamilyRemoteReader = family(Kind{Number: 246, Name: "remote readers", Key: Parts{postID("post"), userID("user")},
		Origin: from(FamilyFederationJob), Lifetime: withPost, Handler: leader, Private: true,
		Restore: Restore{Phase: PhaseActions, Received: true}})
	FamilyFederationJob = family(Kind{Number: 247, Name: "federation jobs", Key: Parts{label("actor"), label("job")},
		Origin: source, Lifetime: never, Handler: nobody, Indexed: true,
		Export: notExported(ofOtherServers), Restore: notRestored(ofOtherServers), Feed: notFed(ofOtherServers), Access: Neutral})
	FieldRetry   = field(Field{Number: 1, Name: "retry"}, FamilyFederationJob, FamilyActivityDelivery)   // see Retry
	FieldOverdue = field(Field{Number: 2, Name: "overdue"}, FamilyFederationJob, FamilyActivityDelivery) // it waits for the operator

	FamilyActivityDelivery = family(Kind{Number: 248, Name: "deliveries to other servers", Key: Parts{label("server"), label("delivery")},
		Origin: from(FamilyFederationJob), Lifetime: never, Handler: nobody, Indexed: true})
	FamilyFormerActor = family(Kind{Number: 104, Name: "account that its server deleted", Key: Parts{label("name")},
		Origin: from(FamilyCredential), Lifetime: never, Handler: nobody})
	FamilyDomainRule = family(Kind{Number: 249, Name: "rules for domains", Key: Parts{label("community"), label("domain")},
		Origin: source, Lifetime: never, Handler: nobody, Sync: everyChange, Essential: true,
		Export: notExported(ofCommunity), Restore: notRestored(ofCommunity), Feed: notFed(ofCommunity), Access: Restricts,
		Switched: true})
	FamilyDomainBlock = family(Kind{Number: 250, Name: "blocked domains", Key: Parts{userID("user"), label("domain")},
		Origin: source, Lifetime: withAccount, Handler: leader, Sync: everyChange, Private: true, Cached: true,
		Prefetched: true,
		Export:     imported, Restore: Restore{Phase: PhaseSettings}, Feed: notFed(personal), Access: Restricts, Priority: 1,
		Switched: true})
	FamilyServer = family(Kind{Number: 251, Name: "other server", Key: Parts{label("host")},
		Origin: source, Lifetime: never, Handler: nobody, Indexed: true,
		Export: notExported(ofOtherServers), Restore: notRestored(ofOtherServers), Feed: notFed(ofOtherServers), Access: Neutral})
	FieldHealth        = field(Field{Number: 1, Name: "health"}, FamilyServer) // see Health
	FieldLastReceived  = field(Field{Number: 2, Name: "last received"}, FamilyServer)
	FieldAddressDomain = field(Field{Number: 3, Name: "domain of addresses"}, FamilyServer)

	FamilyCrossFollow = family(Kind{Number: 252, Name: "follows between servers", Key: Parts{userID("user"), userID("member"), label("server")},
		Origin: from(FamilyFollowing, FamilyFollower), Lifetime: withAccount, Handler: leader, Private: true})
	FamilyServerFollow = family(Kind{Number: 253, Name: "follows of the server", Key: Parts{label("server"), userID("user"), userID("member")},
		Origin: reverseOf(FamilyCrossFollow), Lifetime: withAccount, Handler: leader, Private: true})
)

// What the community subscribes to.
var (
	FamilyRelay = family(Kind{Number: 107, Name: "relays", Key: Parts{label("community"), label("relay")},
		Origin: source, Lifetime: never, Handler: nobody, Sync: everyChange, Reads: store.PreferMajority,
		Export: notExported(ofCommunity), Restore: notRestored(ofCommunity), Feed: notFed(ofCommunity), Access: Grants,
		Switched: true})
	FamilyBlocklist = family(Kind{Number: 108, Name: "subscriptions to block lists", Key: Parts{label("community"), label("subscription")},
		Origin: source, Lifetime: never, Handler: nobody,
		Export: notExported(ofCommunity), Restore: notRestored(ofCommunity), Feed: notFed(ofCommunity), Access: Restricts,
		Switched: true})
	FamilyBlocklistEntry = family(Kind{Number: 109, Name: "entries of block lists", Key: Parts{label("community"), label("subscription"), label("domain")},
		Origin: source, Lifetime: never, Handler: nobody, Sync: everyChange,
		Export: notExported(ofCommunity), Restore: notRestored(ofCommunity), Feed: notFed(ofCommunity), Access: Restricts})
)
