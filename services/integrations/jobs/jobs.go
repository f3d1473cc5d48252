// Package jobs implements job queues for the programs of an account. Service implements the API on
// every node. Broker runs on the leader of a queue's partition: it leases waiting jobs to workers,
// and requeues jobs whose lease has expired. A place (schema.JobPlace) is the row that records a
// job's state and position in its queue. DESIGN.md states the guarantees.
package jobs

import (
	"context"
	"encoding/json"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/services/platform/secrets"
	"grapevine/services/social"
	"grapevine/store"
)

// Nodes represents the nodes of the cluster. Only it interprets their names.
type Nodes interface {
	// Owners returns the nodes that may lead the partition of a slot, the likeliest first.
	Owners(slot store.Slot) []string
	// Ask sends a request to the Broker of a node. It returns when ctx ends.
	Ask(ctx context.Context, node string, request []byte) ([]byte, error)
}

// Config holds the dependencies of a Service. Rows and Nodes are required.
type Config struct {
	Rows  store.Rows
	Nodes Nodes
	// Secrets signs worker tokens. Without it none is valid.
	Secrets *secrets.Keyring
	// Stopping reports whether this node is about to stop, in which case workers no longer wait for
	// jobs here. Nil means never.
	Stopping func() bool
	Now      func() time.Time      // the wall clock; nil means time.Now
	Metrics  prometheus.Registerer // nil means none
}

// Service implements the API of jobs. It is safe for concurrent use.
type Service struct {
	cfg      Config
	moves    moves
	capacity capacity
	events   *prometheus.CounterVec
}

// New returns the service.
func New(cfg Config) *Service {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.Stopping == nil {
		cfg.Stopping = func() bool { return false }
	}
	return &Service{cfg: cfg, moves: moves{cfg.Rows}, events: newEvents(cfg.Metrics)}
}

// dueAt returns when a job is due, to the millisecond.
func dueAt(wanted, now time.Time) time.Time {
	if wanted.Before(now) {
		wanted = now
	}
	return wanted.Truncate(time.Millisecond).UTC()
}

// checkJSON validates JSON that a program stores with a job. It must stay valid when replies nest
// it more deeply.
func checkJSON(field string, value json.RawMessage, most int) error {
	if _, err := social.JSON([][][][]json.RawMessage{{{{value}}}}); err != nil || len(value) == 0 {
		return social.InvalidField(field, "must be JSON nested fewer than 10,000 levels deep")
	}
	if len(value) > most {
		return social.InvalidField(field, "must be at most %d bytes of JSON; store larger data in a file and send its ID", most)
	}
	return nil
}

// checkQueue checks that who may have a queue with this name.
func checkQueue(who social.Identity, queue string) error {
	if who.Anonymous() {
		return social.Errorf(social.Unauthenticated, "log in to use jobs")
	}
	if who.Queue != "" && who.Queue != queue {
		return social.Errorf(social.Forbidden, "the token is for the queue %s; create another one for this queue", who.Queue)
	}
	if !isName(queue) {
		return social.InvalidField("queue", "must be 1 to %d characters from a-z, A-Z, 0-9, period, - and _", social.MaxQueueName)
	}
	return nil
}

// isName reports whether name is valid for a queue or a schedule.
func isName(name string) bool {
	odd := func(r rune) bool {
		return r != '-' && r != '_' && r != '.' && (r < '0' || r > '9') && (r < 'a' || r > 'z') && (r < 'A' || r > 'Z')
	}
	return name != "" && len(name) <= social.MaxQueueName && !strings.ContainsFunc(name, odd)
}

func noJob(id string) error { return social.Errorf(social.NotFound, "you have no job %.40q", id) }
