package schema

import (
	"encoding/json"
	"slices"
	"strings"
	"time"

	"grapevine/crdt"
	"grapevine/crdt/hlc"
	"grapevine/services/social"
	"grapevine/store"
)

// The rows with which services/federation exchanges activities. Its DESIGN.md explains them.

// Received is the key of what is remembered of a remote account's activity.
func Received(user, what string) store.Key { return pair(FamilyReceived, user, hashID(what)) }

// ReceivedActivity is the Document of a Received row.
type ReceivedActivity struct {
	ID     string `json:"id,omitempty"`
	Type   string `json:"type,omitempty"`
	Target string `json:"target,omitempty"` // the id of a member or a post
	// Author is the member whose post is the Target. Fan-out then lists the account as a RemoteReader of it.
	Author string `json:"author,omitempty"`

	// Some servers use an ID again. These tell such activities apart.
	Object    string    `json:"object,omitempty"` // its URI
	Digest    string    `json:"digest,omitempty"`
	Published time.Time `json:"published,omitzero"`
	// Overtaken is set if the activity arrived after its Undo, and so had no effect.
	Overtaken bool `json:"overtaken,omitempty"`
}

// Put returns the mutation that stores r under a Received key.
func (r ReceivedActivity) Put(k store.Key) store.Mutation {
	return store.Mutation{Key: k, Op: store.Put, Value: Document(r)}
}

// LatestKey returns the key of an account's latest activity with the same type and target.
func (r ReceivedActivity) LatestKey(actor string) store.Key {
	return Received(actor, r.Type+" "+r.Target)
}

// Sent is the key of a member's activity that may have to be undone, or is not to be repeated. kind and subject are those of its job.
func Sent(user string, kind JobKind, subject string) store.Key {
	return pair(FamilySent, user, string(kind)+"-"+subject)
}

// SplitSent returns the job that has written a Sent row.
func SplitSent(k store.Key) FederationJob {
	user, what, _ := Split(k)
	kind, subject, _ := strings.Cut(what, "-")
	return FederationJob{Actor: user, Kind: JobKind(kind), Subject: subject}
}

// SentActivity is the Document of a Sent row: an activity, and who got it.
type SentActivity struct {
	ID        string          `json:"id"`
	Activity  json.RawMessage `json:"activity,omitempty"`
	To        []string        `json:"to,omitempty"`
	Followers bool            `json:"followers,omitempty"`
	Limits    []string        `json:"limits,omitempty"` // of a profile: whatever restricts how it is shown
	Inbox     string          `json:"inbox,omitempty"`  // of a Reached or FormerFollower row
	// Pending is set in a Follow until its delivery has been queued.
	Pending bool `json:"pending,omitempty"`
}

// The kinds of Sent rows that record an inbox, not an activity.
const (
	reached        JobKind = "reached"
	formerFollower JobKind = "former"
)

// Reached returns the mutation that records that an inbox was sent something of a member.
func Reached(member, inbox string) store.Mutation {
	return store.Mutation{Key: Sent(member, reached, hashID(inbox)), Op: store.Put, Value: Document(SentActivity{Inbox: inbox})}
}

// FormerFollower returns the mutation that records that an account behind an inbox no longer follows a member. The
// inbox may have the member's posts that are older than the row and, since clocks differ, those up to newestPost.
func FormerFollower(member, follower, inbox, newestPost string) store.Mutation {
	return store.Mutation{Key: Sent(member, formerFollower, hashID(inbox)), Op: store.Put, Value: Document(SentActivity{ID: newestPost, To: []string{follower}, Inbox: inbox})}
}

// FormerFollowers selects a member's FormerFollower rows.
func FormerFollowers(member string, limit int) store.Range {
	r := Of(FamilySent, member, "", false, limit)
	r.Prefix += string(formerFollower) + "-"
	return r
}

// Amend returns the mutations that change fields of a post without an edit, in a community that has federated.
// Other servers apply only an update with a later time, so a post that they may have gets one, and a job that sends it.
func Amend(p social.Post, now time.Time, fields ...store.FieldValue) []store.Mutation {
	if p.LocalOnly || p.Origin != nil {
		return ChangePost(p, fields...)
	}
	at := p.NextUpdate(slices.MaxFunc([]time.Time{now, p.CreatedAt.Add(time.Millisecond)}, time.Time.Compare))
	send := FederationJob{Actor: p.Author, Kind: SendEdit, Subject: p.ID}
	return append(ChangePost(p, append(fields, Time(FieldAmended, at))...), send.Put())
}

// SigningKey is the key of an account's encrypted private key.
func SigningKey(user string) store.Key { return pair(FamilySigningKey, user, "rsa") }

// RemoteReader is the key that records that a remote account was sent a member's post, or has
// interacted with it. Its server is told of edits and of the deletion. If fan-out has written the row, each value is a
// Cause with the time of an interaction and the post's author.
func RemoteReader(post, user string) store.Key { return pair(FamilyRemoteReader, post, user) }

// JobKind says what a FederationJob does.
type JobKind string

// The kinds of job. Their names are on disk. The comments name the subject.
const (
	// For a member.
	SendPost         JobKind = "post"     // a new post, or a new or deleted repost
	SendEdit         JobKind = "edit"     // a changed post
	SendTally        JobKind = "tally"    // a poll with new votes
	SendDeletion     JobKind = "deletion" // a deleted post
	SendMentions     JobKind = "mentions" // a post with addresses that are not resolved yet
	SendToGroup      JobKind = "group"    // a post whose group could not be fetched
	SendLike         JobKind = "like"     // a remote post
	SendVote         JobKind = "vote"     // a remote post
	SendPin          JobKind = "pin"      // a post
	SendFollow       JobKind = "follow"   // a remote account
	SendBlock        JobKind = "block"    // a remote account
	SendRevocation   JobKind = "revoke"   // the member's post, a space, and a post that quoted it
	SendProfile      JobKind = "profile"
	SendAccountEnded JobKind = "account-deletion"
	SendMove         JobKind = "move" // the account to which the member has moved
	EndFollows       JobKind = "end-follows"

	// For the operators.
	ApplyRules JobKind = "rules" // the last account that was checked, or ""

	// For any account.
	MoveFollowers JobKind = "followers" // the account to which it has moved

	// For a remote account.
	ReceiveActivity JobKind = "inbox"  // a hash of the activity
	AnswerFollow    JobKind = "answer" // the member that it follows, or asks to
	FetchPost       JobKind = "fetch"  // the URI of a post
	FetchThread     JobKind = "thread" // the URI of a post
	FetchProfile    JobKind = "actor"  // "", OnlyTotals or FollowAgain
	FetchOutbox     JobKind = "outbox"
	FetchMedia      JobKind = "media" // a post
	FetchFollowers  JobKind = "sync"
	CheckMove       JobKind = "moved"   // the URI of the account to which it says it has moved
	SendReport      JobKind = "report"  // the report
	ReleasePost     JobKind = "release" // the report that held it
	PurgeAccount    JobKind = "purge"
	ExpireAccount   JobKind = "expire"

	// For a relay. The subject is the URI of a post.
	FetchRelayed   JobKind = "relayed"          // it is new
	RefreshRelayed JobKind = "relayed-update"   // it is new, or has changed
	CheckRelayed   JobKind = "relayed-deletion" // it is said to be deleted
)

// The subjects of a FetchProfile job. A release that does not know them fetches the profile.
const (
	OnlyTotals  = "totals"  // only the sizes of the account's collections are fetched
	FollowAgain = "follows" // the members' follows are sent again
)

// FederationJob is the Document of work to do for an account. Jobs that are equal share a row.
type FederationJob struct {
	Actor   string  `json:"actor"`
	Kind    JobKind `json:"kind"`
	Subject string  `json:"subject,omitempty"`
	// To has remote accounts to tell, Inboxes further servers, and Followers adds the actor's followers. They
	// are for deletions, after which the audience is no longer known.
	To        []string `json:"to,omitempty"`
	Inboxes   []string `json:"inboxes,omitempty"`
	Followers bool     `json:"followers,omitempty"`
	// Relays is set in the job that sends a deletion to the relays, and to nobody else.
	Relays bool `json:"relays,omitempty"`
	// Ended is set if the job follows from the removal of a row of Action, or from the refusal of a Follow.
	Ended bool `json:"ended,omitempty"`
	// Undone is the ID of a Follow whose Undo may have been sent.
	Undone string `json:"undone,omitempty"`
	// Forwarded is set if a third server has passed the post on as a new one.
	Forwarded bool `json:"forwarded,omitempty"`
	// Once is set for a fetch that is not retried.
	Once bool `json:"once,omitempty"`
	// Depth counts the posts that were fetched on the way to this one.
	Depth    int             `json:"depth,omitempty"`
	Activity json.RawMessage `json:"activity,omitempty"`
	Due      time.Time       `json:"due,omitzero"`
}

// ForwardedReport is the Activity of a SendReport job. It lacks the reporter.
type ForwardedReport struct {
	Post    string `json:"post,omitempty"` // its URI
	Comment string `json:"comment,omitempty"`
}

// Put returns the mutation that adds the job.
func (j FederationJob) Put() store.Mutation {
	value := Document(j)
	return store.Mutation{Key: pair(FamilyFederationJob, j.Actor, hashID(string(value))), Op: store.Put, Value: value}
}

// Action returns the rows of the like, repost, follow or block that a job sends or answers, or nil for other jobs.
// They are in the actor's slot.
func (j FederationJob) Action() []store.Key {
	switch j.Kind {
	case SendLike:
		return []store.Key{Liked(j.Actor, j.Subject)}
	case SendPost:
		return []store.Key{Post(j.Subject)}
	case SendFollow, AnswerFollow:
		return []store.Key{Applied(j.Actor, j.Subject), Following(j.Actor, j.Subject)}
	case SendBlock:
		return []store.Key{Block(j.Actor, j.Subject)}
	}
	return nil
}

// ActivityDelivery is the Document of an activity to send to an inbox.
type ActivityDelivery struct {
	Inbox string `json:"inbox"`
	Actor string `json:"actor"`
	// Activity is empty for the Create or Update of a Post, which is rendered when it is sent.
	Activity json.RawMessage `json:"activity,omitempty"`
	Post     string          `json:"post,omitempty"`
	IsUpdate bool            `json:"is_update,omitempty"`
	// Edited is the time of the edit that a Create or an Update is to carry, or a later one.
	Edited time.Time `json:"edited,omitzero"`
	// Shows is the post or repost that Activity contains, if any.
	Shows string `json:"shows,omitempty"`
	// Forwards is the remote post that Activity is about, if that is another actor's. Actor only signs the request.
	Forwards string `json:"forwards,omitempty"`
	// For lists the first accounts behind the inbox. One there must still be allowed to see Post or Shows.
	For []string `json:"for,omitempty"`
	// Redirected is set if it was meant for an inbox that has moved.
	Redirected bool `json:"redirected,omitempty"`
	// Relay is the id of the relay behind the inbox, if the activity is sent only while the community subscribes to it.
	Relay string    `json:"relay,omitempty"`
	Due   time.Time `json:"due,omitzero"`
}

// Key returns the key of the delivery among those for a host. A pending one of the same actor, inbox and
// topic has the same.
func (d ActivityDelivery) Key(host, topic string) store.Key {
	return pair(FamilyActivityDelivery, hashID(host), hashID(d.Inbox+" "+d.Actor+" "+topic))
}

// Put returns the mutation that adds the delivery.
func (d ActivityDelivery) Put(host, topic string) store.Mutation {
	return store.Mutation{Key: d.Key(host, topic), Op: store.Put, Value: Document(d)}
}

// Retry is the Document in FieldRetry.
type Retry struct {
	Of       hlc.Timestamp `json:"of"` // the birth that has failed
	Failures int           `json:"failures"`
	Due      time.Time     `json:"due"`
	Pause    time.Duration `json:"pause"` // before Due; it limits the wait of a node whose clock differs
	Error    string        `json:"error"`
}

// RetryOf reads the row of a job or a delivery. Failures before it was last put do not count.
func RetryOf(row crdt.Row) (r Retry) {
	last, _ := row.Last()
	if decodeOptional(row, FieldRetry, &r) != nil || r.Of != last.Time {
		return Retry{Of: last.Time}
	}
	return r
}
