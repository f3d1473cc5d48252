// Package people simulates users of a cluster that has faults, and records the replies that they
// got: a journal lists every action, and on how many copies it was acknowledged. The journal
// determines what every node must answer once the faults have ended.
package people

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"
)

// Action is the type of a journal entry.
type Action string

// The actions of users, and the two marks between them.
const (
	SignUp   Action = "sign-up"
	Post     Action = "post"
	Edit     Action = "edit"
	Delete   Action = "delete"
	Follow   Action = "follow"
	Unfollow Action = "unfollow"
	Lock     Action = "lock"
	Request  Action = "request" // a follow of an account that may be locked
	Like     Action = "like"
	Unlike   Action = "unlike"

	// Settled marks a time at which all nodes ran, all links worked and all owners had converged:
	// each action before it is on Copies disks.
	Settled Action = "settled"
	// DiskLost marks that a node's disk was emptied or rolled back to an older state.
	DiskLost Action = "disk-lost"
)

// Entry is one line of the journal: an action that was acknowledged, or whose outcome is unknown. A
// rejected action has no entry.
type Entry struct {
	At     time.Duration `json:"at_ns"` // of the outcome, since the start of the run
	Action Action        `json:"act"`
	User   string        `json:"user,omitempty"`  // id of the user whose data it changes
	By     string        `json:"by,omitempty"`    // id of the acting user, if that is another
	Name   string        `json:"name,omitempty"`  // username, of a sign-up
	Post   string        `json:"post,omitempty"`  // id; empty if it is unknown
	Alias  string        `json:"alias,omitempty"` // another id that a retry got for the post
	Other  string        `json:"other,omitempty"` // id of the followed user, or of the post that is liked or answered
	Text   string        `json:"text,omitempty"`
	Sound  string        `json:"sound,omitempty"` // URL of the post's audio file
	Node   int           `json:"node,omitempty"`  // the last one tried

	// Spared lists the users whose writes are known to be on other disks than the one that was lost.
	Spared []string `json:"spared,omitempty"`

	// Copies is the number of durable copies when the action was acknowledged. 0 means that its
	// outcome is unknown.
	Copies int `json:"copies"`
	// Begun is the number of marks in the journal when the first request was made.
	Begun int `json:"begun"`

	// Sent is when the first request was made, and Dropped means that a request got no response.
	Sent    time.Duration `json:"sent_ns,omitempty"`
	Dropped bool          `json:"dropped,omitempty"`
	// ClockError is the largest error of the time that any node has given to a write so far.
	ClockError time.Duration `json:"clock_error_ns,omitempty"`
}

const (
	// lateStart is how long a write can still begin after its client has given up.
	lateStart = 4 * time.Second
	// tick is the resolution of the cluster's time.
	tick = time.Millisecond
)

// precedes reports whether an action certainly comes before another in the cluster's time.
func (e Entry) precedes(later Entry) bool {
	end := e.At
	if e.Dropped {
		end += lateStart
	}
	return end+2*later.ClockError+tick < later.Sent
}

// Acknowledged reports whether the action was acknowledged.
func (e Entry) Acknowledged() bool { return e.Copies > 0 }

// Mark reports whether the entry is a mark between actions.
func (e Entry) Mark() bool { return e.Action == Settled || e.Action == DiskLost }

// Journal is the record of a run, in memory and as lines of JSON. It is safe for
// concurrent use.
type Journal struct {
	mu      sync.Mutex
	start   time.Time
	entries []Entry
	marks   []Entry
	out     *json.Encoder
	failed  error // of writing to out
}

// NewJournal begins a journal that is also written to out.
func NewJournal(out io.Writer) *Journal {
	return &Journal{start: time.Now(), out: json.NewEncoder(out)}
}

// Begin sets the start of the run, from which the times of entries count.
func (j *Journal) Begin(start time.Time) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.start = start
}

// now returns the time since the start of the run.
func (j *Journal) now() time.Duration {
	j.mu.Lock()
	defer j.mu.Unlock()
	return time.Since(j.start)
}

// isEverywhere reports whether all owners have had an action, and no disk was lost since it began.
func (j *Journal) isEverywhere(e Entry) bool {
	marks := j.markEntries()[e.Begun:]
	isLoss := func(mark Entry) bool { return mark.Action == DiskLost }
	return e.Acknowledged() && len(marks) > 0 && !slices.ContainsFunc(marks, isLoss)
}

// LastPost returns the id that a user was given last for a post, or "".
func (j *Journal) LastPost(user string) string {
	for _, e := range slices.Backward(j.Entries()) {
		if e.Action == Post && e.User == user && e.Acknowledged() {
			return cmp.Or(e.Alias, e.Post)
		}
	}
	return ""
}

// Marks returns the number of marks so far, for Entry.Begun.
func (j *Journal) Marks() int {
	j.mu.Lock()
	defer j.mu.Unlock()
	return len(j.marks)
}

// Losses returns how many disks were lost so far.
func (j *Journal) Losses() (n int) {
	for _, mark := range j.markEntries() {
		if mark.Action == DiskLost {
			n++
		}
	}
	return n
}

func (j *Journal) markEntries() []Entry {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.marks[:len(j.marks):len(j.marks)]
}

// Add appends an entry and sets its time.
func (j *Journal) Add(e Entry) {
	j.mu.Lock()
	defer j.mu.Unlock()
	e.At = time.Since(j.start)
	j.entries = append(j.entries, e)
	if e.Mark() {
		j.marks = append(j.marks, e)
	}
	if err := j.out.Encode(e); err != nil && j.failed == nil {
		j.failed = fmt.Errorf("journal: %w", err)
	}
}

// Entries returns all entries so far, in order.
func (j *Journal) Entries() []Entry {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.entries[:len(j.entries):len(j.entries)]
}

// Err returns an error if not every entry was written.
func (j *Journal) Err() error {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.failed
}
