package tasks

import (
	"context"
	"sync"
	"time"
)

// WatchConfig describes an outside service. Name and Memory are required.
type WatchConfig struct {
	// Name is that of the Task.
	Name string
	// Probe tries the service without anything that a member has supplied. It is called only after a failure.
	Probe func(context.Context) error
	// Settings returns a value that changes with the service's settings. Failures under earlier ones do not count.
	Settings func(context.Context) string
	// Memory is how long failures that Probe cannot reproduce count, unless a success ends them.
	Memory time.Duration
}

// Watch tells the failures of an outside service from those that members cause, as with a mistyped address. Its Task
// fails for as long as the service does. It is safe for concurrent use.
type Watch struct {
	cfg     WatchConfig
	changed chan struct{}

	mu      sync.Mutex
	current *episode // nil since the last success
}

// episode is what is known of the failures since the last success.
type episode struct {
	failures   int
	subject    string // of the first counted failure
	hasSeveral bool   // subjects
	isCertain  bool
	last       error
	at         time.Time

	// Only the task uses these.
	settings    *string
	probeFailed bool
}

// NewWatch returns a Watch that has seen no failure.
func NewWatch(cfg WatchConfig) *Watch { return &Watch{cfg: cfg, changed: make(chan struct{}, 1)} }

// Succeeded records that the service works.
func (w *Watch) Succeeded() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.current != nil {
		w.current = nil
		w.wake()
	}
}

// Suspect records a failure that does not count by itself, but has the service probed.
func (w *Watch) Suspect() { w.update(func(*episode) {}) }

// Failed records a failure that may be the fault of its subject, such as a member. It takes several failures of more
// than one subject to blame the service. The operator sees err.
func (w *Watch) Failed(subject string, err error) {
	w.update(func(e *episode) {
		if e.failures == 0 {
			e.subject = subject
		}
		e.failures++
		e.hasSeveral = e.hasSeveral || subject != e.subject
		e.last, e.at = err, time.Now()
	})
}

// Broken records a failure that no member can cause.
func (w *Watch) Broken(err error) {
	w.update(func(e *episode) { e.isCertain, e.last, e.at = true, err, time.Now() })
}

func (w *Watch) update(change func(*episode)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	isFirst := w.current == nil
	if isFirst {
		w.current = new(episode)
	}
	wasBlamed := w.blame() != nil
	change(w.current)
	if isFirst || !wasBlamed && w.blame() != nil { // otherwise each failure would cause a probe
		w.wake()
	}
}

func (w *Watch) wake() {
	select {
	case w.changed <- struct{}{}:
	default:
	}
}

// blame returns the last failure, if the recorded ones are the service's fault. The caller holds the lock.
func (w *Watch) blame() error {
	e := w.current
	if e == nil || time.Since(e.at) >= w.cfg.Memory {
		return nil
	}
	if e.isCertain || e.hasSeveral && e.failures >= minFailures {
		return e.last
	}
	return nil
}

// Task returns the task that judges the service.
func (w *Watch) Task() Task {
	return Task{Name: w.cfg.Name, Scope: Node, Period: checkEvery, Wake: On(w.changed), Run: Plain(w.check)}
}

func (w *Watch) check(ctx context.Context) error {
	e := w.underCurrentSettings(ctx)
	if e == nil {
		return nil
	}
	if w.cfg.Probe != nil {
		if err := w.cfg.Probe(ctx); err != nil {
			e.probeFailed = true
			return flatten(err)
		}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	hasRecovered := e.probeFailed
	isStale := time.Since(e.at) >= w.cfg.Memory // as is one without a counted failure
	if w.current == e && (hasRecovered || isStale) {
		w.current = nil
	}
	return flatten(w.blame())
}

// underCurrentSettings returns the episode, or nil. If the settings have changed, what has failed before does not
// count, and only the probe decides.
func (w *Watch) underCurrentSettings(ctx context.Context) *episode {
	w.mu.Lock()
	e := w.current
	w.mu.Unlock()
	if e == nil || w.cfg.Settings == nil {
		return e
	}
	now := w.cfg.Settings(ctx)
	w.mu.Lock()
	defer w.mu.Unlock()
	if e.settings != nil && *e.settings != now {
		*e = episode{}
	}
	e.settings = &now
	return e
}

// outsideError hides the causes of an error from the Runner, which would blame a timeout on unreachable nodes.
type outsideError struct{ error }

func flatten(err error) error {
	if err == nil {
		return nil
	}
	return outsideError{err}
}
