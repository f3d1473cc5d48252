package social

import "time"

// OverdueKind is a kind of work that a restore holds back.
type OverdueKind string

// The kinds of overdue work. Their names are on disk.
const (
	OverduePosts      OverdueKind = "posts" // scheduled posts
	OverdueMail       OverdueKind = "mail"
	OverduePush       OverdueKind = "push"
	OverdueJobs       OverdueKind = "jobs" // accounts' jobs, runs of their schedules, and imports
	OverdueWebhooks   OverdueKind = "webhooks"
	OverdueFederation OverdueKind = "federation"
)

// OverdueKinds returns all kinds of overdue work.
func OverdueKinds() []OverdueKind {
	return []OverdueKind{OverduePosts, OverdueMail, OverduePush, OverdueJobs, OverdueWebhooks, OverdueFederation}
}

// Overdue is the work of one kind that came due before a restore. The original cluster may have done
// it since the backup, or it may have been cancelled, so it waits for the operator.
type Overdue struct {
	Kind     OverdueKind `json:"kind" enum:"posts,mail,push,jobs,webhooks,federation"`
	Count    int         `json:"count"`
	More     bool        `json:"more,omitempty" doc:"There is too much to count, and the other members describe only a part."`
	Earliest time.Time   `json:"earliest" doc:"When the first came due."`
	Latest   time.Time   `json:"latest" doc:"When the last came due."`
}

// OverdueQuery selects overdue work. The zero value selects all.
type OverdueQuery struct {
	Kinds    []OverdueKind `json:"kinds,omitempty" maxItems:"6" enum:"posts,mail,push,jobs,webhooks,federation" doc:"Defaults to all."`
	DueAfter time.Time     `json:"due_after,omitzero" doc:"Only work that came due later, for example after the original cluster stopped."`
	After    string        `json:"after,omitempty" maxLength:"1200" doc:"The next of the previous reply."`
}

// SettledOverdue is the result of releasing or dropping overdue work.
type SettledOverdue struct {
	Count int    `json:"count" doc:"How much was released or dropped."`
	Next  string `json:"next,omitempty" doc:"If present, there is more: repeat the request with this as after."`
}

// RestoreStep is a step of restoring one account.
type RestoreStep string

// The steps, in order. Each can be repeated.
const (
	RestoreBegin  RestoreStep = "begin"
	RestoreRows   RestoreStep = "rows"
	RestoreFinish RestoreStep = "finish"
)

// MaxRestoredRows is the maximum number of rows in an AccountRestore.
const MaxRestoredRows = 100

// AccountRestore is the input for a step of restoring one account from a backup.
type AccountRestore struct {
	Step     RestoreStep `json:"step" enum:"begin,rows,finish" doc:"begin takes the account and its credential. rows takes further rows, each after those that it refers to."`
	Account  string      `json:"account" maxLength:"26" doc:"Its ID."`
	Taken    time.Time   `json:"taken" doc:"When the backup began."`
	Newest   time.Time   `json:"newest,omitzero" doc:"For begin: the time of the account's newest row in the backup."`
	Username string      `json:"username,omitempty" maxLength:"64" doc:"For begin: another name for a deleted account."`
	Rows     []BackupRow `json:"rows,omitempty" maxItems:"100"`
}

// BackupRow is a row of a backup, in the store's encoding.
type BackupRow struct {
	Key   []byte `json:"key"`
	Row   []byte `json:"row"`
	Needs []byte `json:"needs,omitempty" doc:"For a file: the key of the row that uses it."`
}

// RestoredAccount is the result of restoring one account, or of one step.
type RestoredAccount struct {
	Account   string   `json:"account" doc:"Its ID."`
	Username  string   `json:"username" doc:"Its name now."`
	Deleted   bool     `json:"deleted" doc:"Whether it had been deleted."`
	Rows      int      `json:"rows" doc:"Rows that were missing and are back."`
	Posts     int      `json:"posts" doc:"Its posts and reposts among them."`
	Following int      `json:"following" doc:"Its follows among them."`
	Followers int      `json:"followers" doc:"Its followers among them."`
	Requested int      `json:"requested" doc:"Follows that were requested again, because the other account is locked or on another server."`
	Blocks    int      `json:"blocks,omitempty" doc:"Blocks of its files that no node had, and that are back. Clients count these."`
	Notes     []string `json:"notes,omitempty" doc:"What could not be restored and needs attention."`
}

// DroppedAfterRestore is the error of a job or a webhook delivery that was overdue, and that the operator has dropped.
const DroppedAfterRestore = "it came due before a backup was restored, and the operator dropped it because it may have been done already"
