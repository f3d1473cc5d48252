package schema

import "grapevine/store"

// Webhooks.
var (
	FamilyWebhook = family(Kind{Number: 50, Name: "webhooks", Key: Parts{userID("user"), label("webhook")},
		Origin: source, Lifetime: withWebhook, Handler: leader, Indexed: true,
		Export: notExported(ofPrograms), Restore: Restore{Phase: PhaseSettings, OnlyDeleted: true},
		Feed: notFed(ofPrograms), Access: Grants, Switched: true})
	FieldWebhookURL         = field(Field{Number: 1, Name: "address", DecidesAccess: true}, FamilyWebhook)
	FieldWebhookEvents      = field(Field{Number: 2, Name: "events", DecidesAccess: true}, FamilyWebhook)
	FieldWebhookDescription = field(Field{Number: 3, Name: "description"}, FamilyWebhook)
	FieldWebhookKeys        = field(Field{Number: 4, Name: "keys", DecidesAccess: true}, FamilyWebhook)
	FieldWebhookDisabled    = field(Field{Number: 5, Name: "disabled", DecidesAccess: true}, FamilyWebhook) // the reason, empty while it is enabled
	FieldWebhookRestored    = field(Field{Number: 6, Name: "restored"}, FamilyWebhook)                      // when it was restored from a backup

	FamilyWebhookChannel = family(Kind{Number: 52, Name: "channels of webhooks", Key: Parts{userID("user"), label("webhook"), channelName("channel")},
		Origin: source, Lifetime: withWebhook, Handler: leader,
		Export: notExported(ofPrograms), Restore: Restore{Phase: PhaseActions, OnlyDeleted: true},
		Feed: notFed(ofPrograms), Access: Neutral, Switched: true})
	FamilyWebhookListener = family(Kind{Number: 53, Name: "webhooks of the channel", Key: Parts{channelName("channel"), userID("user"), label("webhook")},
		Origin: reverseOf(FamilyWebhookChannel), Lifetime: withWebhook, Handler: leader})
	FamilyWebhookDelivery = family(Kind{Number: 51, Name: "webhook deliveries", Key: Parts{userID("user"), label("webhook"), label("delivery")},
		Origin: from(FamilyNotification, FamilyChannelMessage), Lifetime: withWebhook, Handler: nobody,
		Restore: notRestored("they may have been sent since")})
	// FieldProgress is a single register, so that a state is never combined with the times of another.
	FieldProgress = field(Field{Number: 1, Name: "progress"}, FamilyWebhookDelivery)
	// FieldAct is the action that an accepted delivery reported.
	FieldAct = field(Field{Number: 3, Name: "act"}, FamilyWebhookDelivery)

	// FamilyWebhookEvent has the events for accounts whose webhooks could not be read: see NewEvent.
	FamilyWebhookEvent = family(Kind{Number: 56, Name: "events for webhooks", Key: Parts{userID("user"), label("event")},
		Origin: from(FamilyNotification, FamilyAuthorPost, FamilyEdit), Lifetime: withAccount, Handler: leader,
		Feature: feature(Feature{Name: "posts that need not wait for unreachable webhooks", Version: 7})})
	FieldEventDetails = field(Field{Number: 2, Name: "matter"}, FamilyWebhookDelivery, FamilyWebhookEvent) // EventDetails
)

// Readers of the change feed.
var (
	FamilyChangePosition = family(Kind{Number: 59, Name: "consumer group positions", Key: Parts{label("group"), label("partition")},
		Origin: source, Lifetime: never, Handler: nobody,
		Export: notExported(ofCommunity), Restore: notRestored(ofCommunity), Feed: notFed(ofCommunity), Access: Neutral})
	FamilyApplicationKey = family(Kind{Number: 58, Name: "keys of applications", Key: Parts{label("community"), label("kind"), label("id")},
		Origin: source, Lifetime: never, Handler: nobody, Sync: everyChange, Reads: store.PreferMajority,
		Export: notExported(ofCommunity), Restore: notRestored(ofCommunity), Feed: notFed(ofCommunity), Access: Grants})
	_ = field(Field{Number: 1, Name: "logs users in"}, FamilyApplicationKey) // no longer written
	// Every request of an application's users checks their key, so it needs revocations that can be cached.
	FamilyRevocationCopy = family(Kind{Number: 195, Name: "revoked keys, for logins",
		Key:    Parts{label("community"), label("kind"), label("id")},
		Origin: source, Lifetime: never, Handler: nobody, Sync: everyChange, Cached: true,
		Export: notExported(ofCommunity), Restore: notRestored(ofCommunity), Feed: notFed(ofCommunity),
		Access: Restricts})
	FamilyNeverPublic = family(Kind{Number: 89, Name: "deletion that the public feed omits", Key: Parts{label("name")},
		Origin: from(FamilyPost, FamilyUser), Lifetime: never, Handler: nobody, Indexed: true})
)

// The object store. An object or part is deleted together with the file that it refers to.
var (
	FamilyAccessKey = family(Kind{Number: 69, Name: "access keys", Key: Parts{userID("user"), label("key")},
		Origin: source, Lifetime: withAccount, Handler: leader, Sync: removals, Private: true,
		Export: notExported(secret), Restore: notRestored(revocable), Feed: notFed(secret), Access: Grants})
	FieldSecretID = field(Field{Number: 1, Name: "cluster secret ID"}, FamilyAccessKey) // the key's secret is derived from that one

	FamilyBucketName = family(Kind{Number: 76, Name: "bucket name claim", Key: Parts{label("name")},
		Origin: source, Lifetime: withAccount, Handler: nobody,
		Export: notExported(redundant), Restore: notRestored(firstStep), Feed: notFed(redundant), Access: Neutral})
	FamilyBucket = family(Kind{Number: 75, Name: "buckets", Key: Parts{userID("user"), label("bucket")},
		Origin: source, Lifetime: withBucket, Handler: leader, Sync: store.Sync{Update: true, Remove: true}, Switched: true,
		Export: notExported(ofPrograms), Restore: Restore{Phase: PhaseSettings}, Feed: notFed(ofPrograms), Access: Grants})
	FieldBucketPolicy = field(Field{Number: 1, Name: "policy", DecidesAccess: true}, FamilyBucket)
	FieldBucketCORS   = field(Field{Number: 2, Name: "CORS", DecidesAccess: true}, FamilyBucket)
	FieldBucketTags   = field(Field{Number: 3, Name: "tags"}, FamilyBucket)
	FieldBucketPublic = field(Field{Number: 4, Name: "public", DecidesAccess: true}, FamilyBucket)
	FieldBucketNoACLs = field(Field{Number: 5, Name: "no ACLs", DecidesAccess: true}, FamilyBucket)
	// FieldBucketClosed marks a bucket that is deleted, unless it has objects.
	FieldBucketClosed = field(Field{Number: 6, Name: "closed", NoSync: true, Feature: feature(Feature{
		Name: "deletions of buckets that spare later objects", Version: 7, Before: written,
	})}, FamilyBucket)

	FamilyObject = family(Kind{Number: 77, Name: "objects", Key: Parts{userID("user"), label("bucket"), label("object")},
		Origin: source, Lifetime: withBucket, Handler: leader, Switched: true,
		Export: notExported(ofPrograms), Restore: Restore{Phase: PhaseUses}, Feed: notFed(ofPrograms), Access: Grants, Priority: -2})
	FieldObjectTags     = field(Field{Number: 1, Name: "tags"}, FamilyObject) // replaces the tags in the row's value
	FieldObjectPublic   = field(Field{Number: 2, Name: "public", DecidesAccess: true}, FamilyObject, FamilyUpload)
	FieldObjectPartSums = field(Field{Number: 3, Name: "checksums of the parts"}, FamilyObject)

	FamilyUpload = family(Kind{Number: 78, Name: "multipart uploads", Key: Parts{userID("user"), label("bucket"), label("upload")},
		Origin: source, Lifetime: withBucket, Handler: leader, Indexed: true,
		Export: notExported(temporary), Restore: notRestored("they may have been completed or aborted since"), Feed: notFed(temporary), Access: Neutral})
	FamilyUploadPart = family(Kind{Number: 79, Name: "upload parts", Key: Parts{userID("user"), label("bucket"), label("upload"), label("part")},
		Origin: source, Lifetime: withUpload, Handler: leader,
		Export: notExported(temporary), Restore: notRestored(temporary), Feed: notFed(temporary), Access: Neutral})
)

// Jobs. They change often, and only services/integrations/jobs acts on the changes. A job is deleted with
// its JobPlace row.
var (
	FamilyQueue = family(Kind{Number: 70, Name: "queues", Key: Parts{userID("user"), label("queue")},
		Origin: source, Lifetime: withQueue, Handler: leader, Indexed: true,
		Export: notExported(ofPrograms), Restore: Restore{Phase: PhaseSettings, OnlyDeleted: true}, Feed: notFed(ofPrograms), Access: Neutral})
	FieldPaused = field(Field{Number: 1, Name: "paused"}, FamilyQueue) // its workers get no jobs

	FamilyJob = family(Kind{Number: 71, Name: "jobs", Key: Parts{userID("user"), label("job")},
		Origin: source, Lifetime: withAccount, Handler: nobody, Reads: store.ConfirmMiss,
		Export: imported /* the scheduled posts */, Restore: Restore{Phase: PhaseUses, OnlyDeleted: true}, Feed: notFed(ofPrograms), Access: Grants, Priority: -1})
	FieldJobStatus   = field(Field{Number: 1, Name: "status", DecidesAccess: true}, FamilyJob) // a single register, so that a state is never combined with the time of another
	FieldResult      = field(Field{Number: 2, Name: "result"}, FamilyJob)
	FieldJobErrors   = field(Field{Number: 3, Name: "errors"}, FamilyJob)
	FieldJobOrigin   = field(Field{Number: 4, Name: "origin"}, FamilyJob) // of a job whose id is derived from an Idempotency-Key
	FieldJobProgress = field(Field{Number: 70, Name: "progress"}, FamilyJob)

	_ = field(Field{Number: 130, Name: "post has data"}, FamilyJob) // no longer written

	FieldJobErrorCode = field(Field{Number: 5, Name: "error code"}, FamilyJob)

	FamilyJobPlace = family(Kind{Number: 72, Name: "job index", Key: Parts{userID("user"), label("queue"), label("place")},
		Origin: source, Lifetime: withQueue, Handler: nobody,
		Export: imported, Restore: notRestored(firstStep), Feed: notFed(redundant), Access: Neutral})
	FieldUntil = field(Field{Number: 1, Name: "leased until"}, FamilyJobPlace)

	FamilyJobKey = family(Kind{Number: 73, Name: "keys of waiting jobs", Key: Parts{userID("user"), label("queue"), label("key")},
		Origin: source, Lifetime: withQueue, Handler: nobody,
		Export: notExported(redundant), Restore: Restore{Phase: PhaseActions, OnlyDeleted: true}, Feed: notFed(redundant), Access: Neutral})
	FamilySchedule = family(Kind{Number: 74, Name: "job schedules", Key: Parts{userID("user"), label("queue"), label("schedule")},
		Origin: source, Lifetime: withQueue, Handler: leader,
		Export: notExported(ofPrograms), Restore: Restore{Phase: PhaseActions, OnlyDeleted: true},
		Feed: notFed(ofPrograms), Access: Neutral, Switched: true})
	FieldPlanned = field(Field{Number: 1, Name: "planned up to"}, FamilySchedule) // the next run is computed from it

	FamilyWorkerToken = family(Kind{Number: 98, Name: "worker tokens", Key: Parts{userID("user"), label("queue"), label("token")},
		Origin: source, Lifetime: withQueue, Handler: leader, Sync: removals, Private: true,
		Export: notExported(secret), Restore: notRestored(revocable), Feed: notFed(secret), Access: Grants})
)
