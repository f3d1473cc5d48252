package simulation

import (
	"fmt"
	"io"
	"log/slog"
	"strings"
	"sync"
	"time"

	"grapevine/p2p"
)

// Failure is an invariant that did not hold. The names are those in
// store/replica/DESIGN.md.
type Failure struct {
	Invariant string        `json:"invariant"`
	Detail    string        `json:"detail"`
	At        time.Duration `json:"at"` // virtual time since the start
}

// The invariants.
const (
	AcknowledgedKept    = "acknowledged-kept"     // a write on k copies survives the loss of k-1 disks
	ConfirmedOnTwo      = "confirmed-on-two"      // a default write is confirmed only with two copies
	LoneNodeRefuses     = "lone-node-refuses"     // a node that knows that it is alone writes nothing
	RevokedCannotAct    = "revoked-cannot-act"    // no node accepts a token that all owners know to be revoked
	ObjectsConsistent   = "objects-consistent"    // reads and conditions see the last confirmed change of an object
	Converged           = "converged"             // all owners hold equal bytes and vectors
	DeletedStaysDeleted = "deleted-stays-deleted" // rows that a write removed do not reappear
	DotsUnique          = "dots-unique"           // no two writes share a dot
	WritesOnce          = "writes-once"           // no client's write is made twice
	ReadsValidated      = "reads-validated"       // no coordinator accepts two transactions that replace the same state
	RowsEqualModel      = "rows-equal-model"      // rows equal those of the model
	SessionMonotonic    = "session-monotonic"     // a session's reads include its writes
	ReadsCaughtUp       = "reads-caught-up"       // no replica that lacks writes answers a read
	IndexesMatchRows    = "indexes-match-rows"    // every node has exactly the indexes and counts that its rows give
	CachesCurrent       = "caches-current"        // after its lease, no cache serves a row that has changed
	DeletionsSpread     = "deletions-spread"      // a node that reaches an owner with a deletion soon stops serving the row
	BlocksEqual         = "blocks-equal"          // all owners hold the blocks that files use
	FilesReferred       = "files-referred"        // files are deleted with the objects that refer to them
	CopiesRestored      = "copies-restored"       // every partition has all its copies
	LogsEmpty           = "logs-empty"            // logs, marks, hints and moved copies are removed
	NoGoroutineLeft     = "no-goroutine-left"     // no goroutine outlives its owner
	NoPanic             = "no-panic"              // no node panics
	StoredDecodes       = "stored-decodes"        // no commit fails because a node cannot decode what it has stored
	ConsequencesFollow  = "consequences-follow"   // all asynchronous effects of writes arrive
	JobsDone            = "jobs-done"             // a job that was accepted is done, and has its result
	ChangesDelivered    = "changes-told"          // a reader of the change feed has the same data as the cluster
	ServersAgree        = "servers-agree"         // other servers and the cluster have the same posts, follows, likes and reposts
	PrivateStays        = "private-stays"         // no server gets a post that is not for it
	Starts              = "starts"                // a node with space on its disk starts
	Terminates          = "terminates"            // calls end
)

// trace is the log of a run, in virtual time. It is safe for concurrent use.
type trace struct {
	began   time.Time
	verbose bool // it includes the nodes' logs

	mu      sync.Mutex
	out     io.Writer // nil to write nothing
	failure *Failure
}

func newTrace(out io.Writer, verbose bool) *trace {
	return &trace{began: time.Now(), out: out, verbose: verbose}
}

// event writes a line to the trace.
func (t *trace) event(format string, args ...any) {
	if t.out == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	fmt.Fprintf(t.out, "%10.4fs  %s\n", time.Since(t.began).Seconds(), fmt.Sprintf(format, args...))
}

// fail records that an invariant does not hold. The first failure counts.
func (t *trace) fail(invariant, format string, args ...any) {
	detail := fmt.Sprintf(format, args...)
	t.event("FAILED %s: %s", invariant, detail)
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.failure == nil {
		t.failure = &Failure{Invariant: invariant, Detail: detail, At: time.Since(t.began)}
	}
}

func (t *trace) failed() *Failure {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.failure
}

// logger returns the log of a node.
func (t *trace) logger(id p2p.NodeID) *slog.Logger {
	level := slog.LevelError
	if t.verbose {
		level = slog.LevelDebug
	}
	handler := slog.NewTextHandler(logWriter{t, id}, &slog.HandlerOptions{
		Level: level,
		ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
			if a.Key == slog.TimeKey {
				return slog.Attr{}
			}
			return a
		},
	})
	return slog.New(handler)
}

// logWriter checks the lines of a node's log, and writes them to a verbose trace.
type logWriter struct {
	trace *trace
	id    p2p.NodeID
}

func (w logWriter) Write(line []byte) (int, error) {
	text := strings.TrimSuffix(string(line), "\n")
	if w.trace.verbose {
		w.trace.event("  %s: %s", w.id, text)
	}
	if strings.Contains(text, `msg="commit failed"`) && strings.Contains(text, "malformed") {
		w.trace.fail(StoredDecodes, "%s: %s", w.id, text)
	}
	return len(line), nil
}
