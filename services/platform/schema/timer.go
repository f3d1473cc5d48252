package schema

import (
	"time"

	"grapevine/services/social"
	"grapevine/store"
)

// TimerKind says what a Timer does.
type TimerKind string

// The kinds of timer, with their subjects.
const (
	ReportFiled      TimerKind = "report"       // the report
	ActionTaken      TimerKind = "action"       // the action
	ActionEnds       TimerKind = "end"          // the action
	DigestDue        TimerKind = "digest"       // the moderator
	ConfirmationEnds TimerKind = "confirmation" // the account
	LinksChanged     TimerKind = "links"        // the account
	VideoUploaded    TimerKind = "video"        // the file
	OldPostsDue      TimerKind = "old posts"    // the account
)

// Timer is work that is due at a time: see services/platform/timers. It is in the slot of its subject, so it can be written
// atomically with that. Two that differ only in State are the same row.
type Timer struct {
	At      time.Time `json:"at"`
	Kind    TimerKind `json:"kind"`
	Subject string    `json:"subject"`
	Topic   string    `json:"topic,omitempty"`
	State   string    `json:"state,omitempty"`
}

// Key returns the key of the timer, which sorts by its time.
func (t Timer) Key() store.Key {
	return single(FamilyTimer, social.DerivedID(uint16(slot(t.Subject)), t.At, string(t.Kind), t.Subject, t.Topic))
}

// Put returns the mutation that sets the timer.
func (t Timer) Put() store.Mutation {
	t.At = t.At.UTC()
	return store.Mutation{Key: t.Key(), Op: store.Put, Value: Document(t)}
}
