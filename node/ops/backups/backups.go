// Package backups takes scheduled backups of the cluster. Every node runs a Worker, and the first
// one that is able to takes the backup, so that there is one per interval. Two concurrent backups,
// as on both sides of a network split, do no harm; store/archive/DESIGN.md says why.
package backups

import (
	"context"
	"encoding/json"
	"iter"
	"log/slog"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/p2p"
	"grapevine/services/platform/secrets"
	"grapevine/services/platform/tasks"
	"grapevine/store"
	"grapevine/store/archive"
)

// Config configures a Worker.
type Config struct {
	Storage  archive.Storage // nil turns backups off
	Location string          // the storage location, for messages
	Every    time.Duration   // from the start of one backup to the start of the next
	Keep     int             // the newest backups to keep; 0 keeps all

	// Backups and their blocks are encrypted to Recipients or, without any, with the current one of Secrets. They are
	// not if Unencrypted is set, or Secrets is nil.
	Recipients  archive.Recipients
	Secrets     *secrets.Keyring
	Unencrypted bool
	// Spool is the directory for the temporary file of archive.Stream.
	Spool string

	// Take writes the rows of the whole cluster, with archive.NewSharingWriter.
	Take func(context.Context, archive.File, *archive.Sharer) (archive.Summary, error)
	// Block returns a block of a file, as store.Blocks does. If it is nil, files are left out.
	Block func(context.Context, store.BlockID) ([]byte, error)
	// Cluster returns the id of the cluster.
	Cluster func() string
	// Able reports whether this node is in a state to take backups.
	Able func() bool
	// State returns what decides whether the cluster is worth a backup now. It may be nil.
	State func(context.Context) State

	Transport p2p.Transport
	Members   p2p.Members
	Now       func() time.Time
	Log       *slog.Logger
	Metrics   prometheus.Registerer
}

const (
	// protoBackups asks a node whether it takes the backups of a cluster. The request is a question
	// and the reply an answer, both in JSON.
	protoBackups = "node/backups"
	askTimeout   = 5 * time.Second
	// checkInterval is the maximum delay between two checks of which node takes the backup, and the
	// minimum delay after a failure.
	checkInterval = time.Minute
	maxPause      = time.Hour // between two attempts
	soon          = time.Second
)

type question struct {
	Cluster string `json:"cluster"`
}

type answer struct {
	Takes bool `json:"takes"` // it is able to, and its last attempt did not fail
	Busy  bool `json:"busy"`  // it is taking one
}

// Worker takes the backups that this node is responsible for. Use New.
type Worker struct {
	cfg   Config
	retry time.Time // earliest time to retry after a failure
	// unverified is the last backup, if it is written but could not be read back.
	unverified *written
	named      time.Time // the time in the name of this node's last attempt
	made       time.Time // the same for its last verified one
	early      int       // how many in a row it has made before their time
	// The results of the last audit, the digest of its listing, and the time for another if that stays the same.
	damage  map[backup]string
	audited uint64
	auditAt time.Time

	changed chan struct{} // signals a change

	mu        sync.Mutex
	change    func(*Config) // that is not applied yet
	cancel    func()        // ends the step in progress
	busy      bool
	isDamaged bool      // the newest backup that was verified cannot be restored
	idle      bool      // another node takes the backups
	last      time.Time // when the newest verified backup began
	size      int64     // the bytes that this node's last backup stored
	failed    error     // the error of the last attempt, or nil
	failures  int       // consecutive
	total     int       // failures since the start
}

// New returns a worker that already responds to other nodes. Its Task takes the backups.
func New(cfg Config) *Worker {
	w := &Worker{cfg: cfg, named: cfg.Now().Truncate(time.Second)} // its last run may have used this second
	w.changed, w.cancel = make(chan struct{}, 1), func() {}
	cfg.Transport.Handle(protoBackups, w.answer)
	cfg.Metrics.MustRegister(metrics{w})
	return w
}

// Configure changes the configuration before the next step, and cancels the backup in progress.
func (w *Worker) Configure(change func(*Config)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.change = change
	w.cancel()
	select {
	case w.changed <- struct{}{}:
	default:
	}
}

// begin applies the last change of the configuration. It returns a context that ends with the next one.
func (w *Worker) begin(ctx context.Context) (_ context.Context, cancel func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.change != nil {
		w.change(&w.cfg)
		w.retry, w.last, w.made, w.auditAt = time.Time{}, time.Time{}, time.Time{}, time.Time{}
		w.unverified, w.damage, w.isDamaged, w.failed, w.failures = nil, nil, false, nil, 0
	}
	ctx, w.cancel = context.WithCancel(ctx)
	w.change = nil
	return ctx, w.cancel
}

func (w *Worker) answer(_ context.Context, _ p2p.NodeID, request []byte) ([]byte, error) {
	var q question
	if err := json.Unmarshal(request, &q); err != nil {
		return nil, &p2p.RemoteError{Code: "malformed", Message: "the request cannot be read: it is from a different version"}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	mine := q.Cluster == w.cfg.Cluster() && w.cfg.Storage != nil
	return json.Marshal(answer{Takes: mine && w.failed == nil && w.cfg.Able(), Busy: mine && w.busy})
}

// TaskName is the name of Task.
const TaskName = "back_up_if_due"

// Task returns the task that takes backups. It runs on every node, since the one that is responsible may be unable to.
func (w *Worker) Task() tasks.Task {
	run := func(ctx context.Context, pass *tasks.Pass) error {
		ctx, cancel := w.begin(ctx)
		defer cancel()
		if w.cfg.Storage == nil {
			return nil
		}
		pass.Next(w.step(ctx))
		return w.failure()
	}
	return tasks.Task{
		Name: TaskName, Scope: tasks.Node, Period: checkInterval, Takes: 24 * time.Hour, Wake: tasks.On(w.changed), Run: run,
	}
}

// failure returns why the last attempt has failed, unless another node has taken over.
func (w *Worker) failure() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.idle {
		return nil
	}
	return w.failed
}

// step takes a backup if one is due and this node is responsible for it. It returns the delay until
// the next step. While it backs off after a failure, it still checks whether another node has taken
// a backup.
func (w *Worker) step(ctx context.Context) time.Duration {
	defer w.cfg.Storage.CloseIdle()
	if !w.cfg.Able() {
		return soon
	}
	wait, err := w.due(ctx, !w.anotherNodeTakes(ctx))
	switch {
	case err == nil && wait > 0:
		w.recordResult(nil)
		return min(checkInterval, wait)
	case w.anotherNodeTakes(ctx):
		return min(checkInterval, w.cfg.Every)
	case time.Until(w.retry) > 0:
		return min(checkInterval, time.Until(w.retry))
	case err == nil:
		err = w.take(ctx)
	}
	if ctx.Err() != nil {
		return 0
	}
	pause := w.recordResult(err)
	if err != nil {
		w.cfg.Log.Warn("the backup failed", "to", w.cfg.Location, "error", err, "next", pause)
		w.retry = time.Now().Add(pause)
		return min(checkInterval, pause)
	}
	return 0
}

// recordResult records the result of an attempt, and returns the back-off delay after a failure.
func (w *Worker) recordResult(err error) time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.failed, w.idle = err, false
	if err == nil {
		w.failures = 0
		return 0
	}
	w.failures++
	w.total++
	return min(checkInterval<<min(w.failures-1, 10), maxPause, w.cfg.Every)
}

func (w *Worker) target() target { return target{w.cfg.Storage, w.cfg.Cluster()} }

// anotherNodeTakes reports whether another node takes the next backup: one that has already
// started, or the first by id that is able to.
func (w *Worker) anotherNodeTakes(ctx context.Context) (takes bool) {
	for id, a := range w.answers(ctx) {
		if takes = a.Busy || a.Takes && id < w.cfg.Transport.Self(); takes {
			break
		}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.idle = takes
	return takes
}

// answers asks the other nodes in turn, and leaves out those that do not answer.
func (w *Worker) answers(ctx context.Context) iter.Seq2[p2p.NodeID, answer] {
	return func(yield func(p2p.NodeID, answer) bool) {
		request, _ := json.Marshal(question{w.cfg.Cluster()}) // cannot fail
		for _, m := range w.cfg.Members.Members() {
			if !m.Alive || m.ID == w.cfg.Transport.Self() {
				continue
			}
			if a, err := w.ask(ctx, m.ID, request); err == nil && !yield(m.ID, a) {
				return
			}
		}
	}
}

func (w *Worker) ask(ctx context.Context, node p2p.NodeID, request []byte) (a answer, err error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	reply, err := w.cfg.Transport.Call(ctx, node, protoBackups, request)
	if err == nil {
		err = json.Unmarshal(reply, &a)
	}
	return a, err
}
