// Package backups takes scheduled backups of the cluster. Every node runs a Worker, and the first
// one that is able to takes the backup, so that there is one per interval. Two concurrent backups,
// as on both sides of a network split, do no harm.
package backups

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/p2p"
	"grapevine/store/archive"
)

// Config configures a Worker. All fields are required.
type Config struct {
	Storage  archive.Storage
	Location string        // the storage location, for messages
	Every    time.Duration // from the start of one backup to the start of the next
	Keep     int           // the newest backups to keep; 0 keeps all

	// Take writes a backup of the whole cluster.
	Take func(context.Context, archive.File) (archive.Summary, error)
	// Cluster returns the id of the cluster.
	Cluster func() string
	// Able reports whether this node is in a state to take backups.
	Able func() bool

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

	mu       sync.Mutex
	busy     bool
	idle     bool      // another node takes the backups
	last     time.Time // when the newest known backup began
	size     int64     // of this node's last backup, in bytes
	failed   error     // the error of the last attempt, or nil
	failures int       // consecutive
	total    int       // failures since the start
}

// New returns a worker that already responds to other nodes. Call Run to start taking backups.
func New(cfg Config) *Worker {
	w := &Worker{cfg: cfg}
	cfg.Transport.Handle(protoBackups, w.answer)
	cfg.Metrics.MustRegister(metrics{w})
	return w
}

func (w *Worker) answer(_ context.Context, _ p2p.NodeID, request []byte) ([]byte, error) {
	var q question
	if err := json.Unmarshal(request, &q); err != nil {
		return nil, &p2p.RemoteError{Code: "malformed", Message: "the request cannot be read: it is from a different version"}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	mine := q.Cluster == w.cfg.Cluster()
	return json.Marshal(answer{Takes: mine && w.failed == nil && w.cfg.Able(), Busy: mine && w.busy})
}

// Run takes backups until ctx ends.
func (w *Worker) Run(ctx context.Context) {
	for {
		next := time.NewTimer(w.step(ctx))
		select {
		case <-next.C:
		case <-ctx.Done():
			next.Stop()
			return
		}
	}
}

// step takes a backup if one is due and this node is responsible for it. It returns the delay until
// the next step. While it backs off after a failure, it still checks whether another node has taken
// a backup.
func (w *Worker) step(ctx context.Context) time.Duration {
	wait, err := w.due(ctx)
	switch {
	case err == nil && wait > 0:
		w.recordResult(nil)
		return wait
	case !w.cfg.Able():
		return soon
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

// due returns the time until the next backup; 0 means that it is due. Backups dated in the future
// by a wrong clock are ignored.
func (w *Worker) due(ctx context.Context) (time.Duration, error) {
	now := w.cfg.Now()
	until := func(last time.Time) time.Duration {
		if last.After(now) {
			return 0
		}
		return max(0, last.Add(w.cfg.Every).Sub(now))
	}
	w.mu.Lock()
	wait := until(w.last)
	w.mu.Unlock()
	if wait > 0 {
		return wait, nil
	}
	all, err := w.list(ctx)
	if err != nil {
		return 0, err
	}
	for _, b := range slices.Backward(all) {
		if !b.taken.After(now) {
			w.mu.Lock()
			defer w.mu.Unlock()
			w.last = b.taken
			return until(b.taken), nil
		}
	}
	return 0, nil
}

// anotherNodeTakes reports whether another node takes the next backup: one that has already
// started, or the first by id that is able to.
func (w *Worker) anotherNodeTakes(ctx context.Context) bool {
	request, _ := json.Marshal(question{w.cfg.Cluster()}) // cannot fail
	self := w.cfg.Transport.Self()
	for _, m := range w.cfg.Members.Members() {
		if !m.Alive || m.ID == self {
			continue
		}
		a, err := w.ask(ctx, m.ID, request)
		if err == nil && (a.Busy || a.Takes && m.ID < self) {
			w.mu.Lock()
			defer w.mu.Unlock()
			w.idle = true
			return true
		}
	}
	return false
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

// take takes a backup, reads it back, and only then removes old ones.
func (w *Worker) take(ctx context.Context) error {
	w.setBusy(true)
	defer w.setBusy(false)
	began := w.cfg.Now()
	b := backup{taken: began.Truncate(time.Second), node: w.cfg.Transport.Self().Short()}
	name := b.name(w.cfg.Cluster())
	unfinished := func(name string) bool {
		left, ok := parse(name, w.cfg.Cluster())
		return ok && left.node == b.node
	}
	if err := w.cfg.Storage.Prepare(ctx, unfinished); err != nil {
		return err
	}
	var written archive.Summary
	err := w.cfg.Storage.Write(ctx, name, func(f archive.File) (err error) {
		written, err = w.cfg.Take(ctx, f)
		return err
	})
	if err != nil {
		return err
	}
	if err := w.verify(ctx, name, written); err != nil {
		if errors.Is(err, archive.ErrDamaged) { // otherwise it would count as a backup, and displace good ones
			err = errors.Join(err, w.cfg.Storage.Remove(ctx, name))
		}
		return fmt.Errorf("reading %s back: %w", name, err)
	}
	w.mu.Lock()
	w.last, w.size = b.taken, written.Bytes
	w.mu.Unlock()
	w.cfg.Log.Info("the cluster is backed up", "to", w.cfg.Location, "name", name, "rows", written.Rows, "bytes", written.Bytes, "took", w.cfg.Now().Sub(began))
	if err := w.prune(ctx); err != nil {
		return fmt.Errorf("the cluster is backed up, but old backups cannot be removed: %w", err)
	}
	return nil
}

func (w *Worker) setBusy(busy bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.busy = busy
}

// verify reads a backup back and checks that it matches what was written.
func (w *Worker) verify(ctx context.Context, name string, written archive.Summary) error {
	f, err := w.cfg.Storage.Open(ctx, name)
	if err != nil {
		return err
	}
	defer f.Close()
	read, err := archive.Verify(f)
	if err == nil && read.Digest != written.Digest {
		err = fmt.Errorf("%w: it is another one", archive.ErrDamaged)
	}
	return err
}

// prune removes all but the newest backups. Those dated in the future by a wrong clock are removed
// first, since they would otherwise outlast every backup taken before that date.
func (w *Worker) prune(ctx context.Context) error {
	all, err := w.list(ctx)
	if err != nil || w.cfg.Keep == 0 {
		return err
	}
	now := w.cfg.Now()
	if at := slices.IndexFunc(all, func(b backup) bool { return b.taken.After(now) }); at >= 0 {
		all = slices.Concat(all[at:], all[:at])
	}
	for _, b := range all[:max(0, len(all)-w.cfg.Keep)] {
		if err := w.cfg.Storage.Remove(ctx, b.name(w.cfg.Cluster())); err != nil {
			return err
		}
	}
	return nil
}

// list returns the backups that workers of this cluster have written, the newest last.
func (w *Worker) list(ctx context.Context) (all []backup, err error) {
	names, err := w.cfg.Storage.List(ctx, prefix(w.cfg.Cluster()))
	for _, name := range names {
		if b, ok := parse(name, w.cfg.Cluster()); ok {
			all = append(all, b)
		}
	}
	slices.SortFunc(all, func(a, b backup) int {
		return cmp.Or(a.taken.Compare(b.taken), strings.Compare(a.node, b.node))
	})
	return all, err
}
