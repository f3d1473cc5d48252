package schema

import (
	"grapevine/services/social"
	"grapevine/store"
)

// Push is the key of the push subscription that was made with a token. Its value is the Document of a PushRecord.
func Push(user, token string) store.Key { return pair(FamilyPush, user, token) }

// Pushes selects the rows of Push of a user. The sides of a split can together exceed the limit.
func Pushes(user string) store.Range {
	return Of(FamilyPush, user, "", false, 2*social.MaxPushSubscriptions)
}

// PushRecord is a stored push subscription.
type PushRecord struct {
	social.PushSubscription
	// Token is the bearer token that every message carries, encrypted with a key of the cluster.
	Token []byte `json:"token"`
}

// PushPayload is the payload of a job that sends a notification to a subscription.
type PushPayload struct {
	Token        string `json:"token_id"`
	Notification string `json:"notification"`
}

// pushAttempts is enough attempts to retry a message for about an hour.
const pushAttempts = 9

// NewPushJob returns the mutations that add a push job; the first one creates the job itself. Every
// node derives the same job. Its queue must exist.
func NewPushJob(user string, payload PushPayload) []store.Mutation {
	at := social.TimeOf(payload.Notification)
	j := JobRecord{
		ID: social.DerivedID(uint16(slot(user)), at, social.PushQueue, payload.Token, payload.Notification), Queue: social.PushQueue,
		Payload: Document(payload), MaxAttempts: pushAttempts, JobStatus: JobStatus{State: social.JobWaiting, At: at},
	}
	job := NewJob(user, j)
	job.If = store.Always // it shares a write with other derived rows, which must not fail with it
	return []store.Mutation{job, {Key: j.Place().Key(user, j.Queue), Op: store.Put}}
}
