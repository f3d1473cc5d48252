// Package jobs keeps queues of work for the programs of an account. Service implements the
// API on every node. Broker runs on the node that leads the partition of a queue: it gives
// waiting jobs to workers, and takes back those whose lease has run out. DESIGN.md, beside
// this file, states the guarantees.
package jobs

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/crdt/causal"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// Nodes represents the nodes of the cluster. Only it interprets their names.
type Nodes interface {
	// Owners returns the nodes that may lead the partition of a slot, the likeliest first.
	Owners(slot store.Slot) []string
	// Ask passes a request to the Broker of a node. It returns when ctx ends.
	Ask(ctx context.Context, node string, request []byte) ([]byte, error)
}

// Config is what the service needs. Rows and Nodes are required.
type Config struct {
	Rows  store.Rows
	Nodes Nodes
	// Stopping reports whether this node is about to stop. Then nobody waits for jobs here any
	// longer. Nil means never.
	Stopping func() bool
	// Ahead returns by how much the clock of the node that leads the partition of a slot is ahead
	// of this node's. Nil means not at all.
	Ahead   func(context.Context, store.Slot) time.Duration
	Now     func() time.Time      // the wall clock; nil means time.Now
	Metrics prometheus.Registerer // nil means none
}

// Service implements the API of jobs. It is safe for concurrent use.
type Service struct {
	cfg    Config
	moves  moves
	rooms  rooms
	events *prometheus.CounterVec
}

// New returns the service.
func New(cfg Config) *Service {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.Stopping == nil {
		cfg.Stopping = func() bool { return false }
	}
	if cfg.Ahead == nil {
		cfg.Ahead = func(context.Context, store.Slot) time.Duration { return 0 }
	}
	return &Service{cfg: cfg, moves: moves{cfg.Rows}, events: newEvents(cfg.Metrics)}
}

// now returns the time by the clock of the node that leads the queues of who. That node decides when
// jobs are due and when leases end, so another clock would delay jobs, or end leases too soon.
func (s *Service) now(ctx context.Context, who social.Identity) time.Time {
	slot, _ := social.SlotOf(who.User)
	return s.cfg.Now().Add(s.cfg.Ahead(ctx, store.Slot(slot)))
}

// addTries bounds the attempts to add a job while its queue, or another job with its key, comes
// and goes.
const addTries = 8

// Add puts a job into a queue of who, or returns the one that waits there with the same key,
// or that an earlier request with the same Once made. It fails with Conflict if who has
// social.MaxQueues others, and with Overloaded if the queue is full.
func (s *Service) Add(ctx context.Context, who social.Identity, in social.NewJob) (social.Job, error) {
	if err := checkOpen(who, in.Queue); err != nil {
		return social.Job{}, err
	}
	return s.Order(ctx, who, in, nil)
}

// Order is Add for the cluster's own queues, too. The files, which are who's, stay for as long
// as the job does.
func (s *Service) Order(ctx context.Context, who social.Identity, in social.NewJob, files []string) (social.Job, error) {
	if err := s.check(who, &in); err != nil {
		return social.Job{}, err
	}
	once := schema.Once{Rows: s.cfg.Rows, Now: s.cfg.Now, User: who.User, Scope: "job", Key: in.Once}
	if isOwn(in.Queue) {
		once.Scope = in.Queue
	}
	return schema.Perform(ctx, once, func(ctx context.Context, id string) (social.Job, error) {
		return s.Get(ctx, who, id)
	}, func(remember schema.Remember) (social.Job, error) {
		return s.add(ctx, who, in, files, remember)
	})
}

func (s *Service) add(ctx context.Context, who social.Identity, in social.NewJob, files []string, remember schema.Remember) (social.Job, error) {
	if err := s.rooms.take(ctx, s.cfg, who.User, in.Queue); err != nil {
		return social.Job{}, err
	}
	for range addTries {
		slot, _ := social.SlotOf(who.User)
		now := s.now(ctx, who)
		j := schema.JobRecord{
			ID: social.OrderedID(slot, now), Queue: in.Queue, Payload: in.Payload, Priority: in.Priority, MaxAttempts: in.MaxAttempts, Key: in.Key,
			JobStanding: schema.JobStanding{State: social.JobWaiting, At: dueAt(in.RunAt, now), Keyed: in.Key != ""},
		}
		write := store.Write{Serial: true, Mutations: []store.Mutation{
			present(who.User, in.Queue),
			schema.NewJob(who.User, j),
			{Key: j.Place().Key(who.User, in.Queue), Op: store.Put},
		}}
		if j.Keyed {
			write.Mutations = append(write.Mutations, claim(who.User, j))
		}
		for _, file := range files {
			write.Mutations = append(write.Mutations, schema.HoldFile(file, who.User, j.ID))
		}
		if err := remember(ctx, &write, j.ID); err != nil {
			return social.Job{}, err
		}
		_, err := s.cfg.Rows.Write(ctx, write)
		switch {
		case errors.Is(err, store.ErrNotFound):
			err = s.open(ctx, who.User, in.Queue)
		case errors.Is(err, store.ErrExists) && j.Keyed:
			if first, found, err := s.withKey(ctx, who, in); found || err != nil {
				return first, err
			}
			if in.Once != "" {
				return social.Job{}, err // the request was repeated, or the key is free again: Perform finds out
			}
			err = nil
		case err == nil:
			s.events.WithLabelValues(added).Inc()
			return shown(j, time.Time{}), nil
		}
		if err != nil {
			return social.Job{}, fmt.Errorf("add a job to %s: %w", in.Queue, err)
		}
	}
	return social.Job{}, social.Errorf(social.Overloaded, "the queue, or what the job needs, is changing; try again")
}

// dueAt returns when a job is due, to the millisecond.
func dueAt(wanted, now time.Time) time.Time {
	if wanted.Before(now) {
		wanted = now
	}
	return wanted.Truncate(time.Millisecond).UTC()
}

// withKey returns the job that waits with the key of a new one.
func (s *Service) withKey(ctx context.Context, who social.Identity, in social.NewJob) (social.Job, bool, error) {
	sure := schema.Majority(ctx)
	row, err := s.cfg.Rows.Get(sure, schema.JobKey(who.User, in.Queue, in.Key))
	if errors.Is(err, store.ErrNotFound) {
		return social.Job{}, false, nil
	}
	if err != nil {
		return social.Job{}, false, fmt.Errorf("read the key of a job: %w", err)
	}
	last, _ := row.Last()
	first, err := s.get(sure, who, string(last.Value))
	if social.KindOf(err) == social.NotFound || err == nil && first.State != social.JobWaiting {
		// A network split may have left the key of a job that has moved on.
		_, err = s.cfg.Rows.Write(ctx, store.Write{Serial: true, Mutations: []store.Mutation{{
			Key: schema.JobKey(who.User, in.Queue, in.Key), Op: store.Remove, Ends: []causal.Dot{last.Dot},
		}}})
		return social.Job{}, false, err
	}
	return first, err == nil, err
}

// open makes a queue.
func (s *Service) open(ctx context.Context, user, queue string) error {
	n, err := s.cfg.Rows.Count(ctx, schema.Of(schema.FamilyQueue, user, "", false, social.MaxQueues))
	if err != nil {
		return err
	}
	if n >= social.MaxQueues && !isOwn(queue) {
		return social.Errorf(social.Conflict, "you have %d queues: use one of them, or delete one", n)
	}
	_, err = s.cfg.Rows.Write(ctx, store.Write{Serial: true, Mutations: []store.Mutation{{Key: schema.Queue(user, queue), Op: store.Put}}})
	return err
}

// check validates a new job of who and fills in the defaults.
func (s *Service) check(who social.Identity, in *social.NewJob) error {
	if err := checkQueue(who, in.Queue); err != nil {
		return err
	}
	if in.MaxAttempts == 0 {
		in.MaxAttempts = social.UsualAttempts
	}
	if err := checkJSON("payload", in.Payload, social.MaxJobPayload); err != nil {
		return err
	}
	switch {
	case in.Priority < -social.MaxJobPriority || in.Priority > social.MaxJobPriority:
		return social.InvalidField("priority", "must be -%d to %d", social.MaxJobPriority, social.MaxJobPriority)
	case in.MaxAttempts < 1 || in.MaxAttempts > social.MaxJobAttempts:
		return social.InvalidField("max_attempts", "must be 1 to %d", social.MaxJobAttempts)
	case len(in.Key) > social.MaxJobKey:
		return social.InvalidField("key", "must have at most %d bytes", social.MaxJobKey)
	case in.RunAt.Sub(s.cfg.Now()) > social.MaxJobDelay:
		return social.InvalidField("run_at", "must be within a year")
	}
	return nil
}

// checkJSON checks what a program leaves with a job. It must also be JSON where replies have it,
// which is deeper in them.
func checkJSON(field string, value json.RawMessage, most int) error {
	if _, err := social.JSON([][][][]json.RawMessage{{{{value}}}}); err != nil || len(value) == 0 {
		return social.InvalidField(field, "must be JSON, with less than 10,000 levels")
	}
	if len(value) > most {
		return social.InvalidField(field, "must have at most %d bytes of JSON; keep more in a file, and send its id", most)
	}
	return nil
}

// checkQueue checks that who may have a queue with this name.
func checkQueue(who social.Identity, queue string) error {
	if who.Anonymous() {
		return social.Errorf(social.Unauthenticated, "log in to keep jobs")
	}
	if !isName(queue) {
		return social.InvalidField("queue", "must have 1 to %d of a-z, A-Z, 0-9, point, - and _", social.MaxQueueName)
	}
	return nil
}

// isName reports whether a queue or a schedule may have a name.
func isName(name string) bool {
	odd := func(r rune) bool {
		return r != '-' && r != '_' && r != '.' && (r < '0' || r > '9') && (r < 'a' || r > 'z') && (r < 'A' || r > 'Z')
	}
	return name != "" && len(name) <= social.MaxQueueName && !strings.ContainsFunc(name, odd)
}

func noJob(id string) error { return social.Errorf(social.NotFound, "you have no job %.40q", id) }
