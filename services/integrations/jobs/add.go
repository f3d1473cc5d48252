package jobs

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// addTries is the maximum number of attempts to add jobs while other jobs with the same keys, or
// their files, are concurrently created and deleted.
const addTries = 8

// Add adds a job to one of who's queues. If a job with the same key is waiting there, or an earlier
// request with the same Once created one, it returns that job instead. It fails with Conflict if
// who already has social.MaxQueues other queues, and with Overloaded if the queue is full.
func (s *Service) Add(ctx context.Context, who social.Identity, in social.NewJob) (social.Job, error) {
	if err := checkUserQueue(who, in.Queue); err != nil {
		return social.Job{}, err
	}
	return s.Order(ctx, who, in, nil)
}

// Order is like Add, but also accepts built-in queues. The files, which belong to who, are kept as
// long as the job.
func (s *Service) Order(ctx context.Context, who social.Identity, in social.NewJob, files []string) (social.Job, error) {
	if err := s.check(who, &in); err != nil {
		return social.Job{}, err
	}
	b := batch{who: who, once: s.once(who, in.Queue, in.Once), jobs: []social.NewJob{in}, files: files}
	if actsForAccount(in.Queue) {
		issued, err := s.issuers().Fields(ctx, who)
		if err != nil {
			return social.Job{}, err
		}
		b.fields = append(b.fields, issued...)
	}
	return first(s.add(ctx, b))
}

// Ordered returns the job that an earlier call of Order with the same Once created, or NotFound.
func (s *Service) Ordered(ctx context.Context, who social.Identity, queue, once string) (social.Job, error) {
	return txn.Perform(ctx, s.once(who, queue, once), func(ctx context.Context, id string) (social.Job, error) {
		return s.Get(ctx, who, id)
	}, func(txn.Remember) (social.Job, error) {
		return social.Job{}, social.Errorf(social.NotFound, "no job was created with the key")
	})
}

// AddBatch is Add for up to social.MaxJobsAdded jobs, atomically. Queue and once apply to all of
// them. The result has one job for each, in the same order.
func (s *Service) AddBatch(ctx context.Context, who social.Identity, queue, once string, jobs []social.NewJob) ([]social.Job, error) {
	if err := checkUserQueue(who, queue); err != nil {
		return nil, err
	}
	if len(jobs) < 1 || len(jobs) > social.MaxJobsAdded {
		return nil, social.InvalidField("jobs", "must have 1 to %d jobs; split larger batches into several requests", social.MaxJobsAdded)
	}
	b := batch{who: who, once: s.once(who, queue, once), jobs: slices.Clone(jobs)}
	b.once.Scope = "jobs"
	for i := range b.jobs {
		b.jobs[i].Queue = queue
		if wrong, ok := errors.AsType[*social.Error](s.check(who, &b.jobs[i])); ok {
			field := fmt.Sprintf("jobs[%d].%s", i, wrong.Field)
			return nil, social.InvalidField(field, "%s", wrong.Detail).WithCode(wrong.Code).With(wrong.Params)
		}
	}
	return s.add(ctx, b)
}

func first(jobs []social.Job, err error) (social.Job, error) {
	if err != nil {
		return social.Job{}, err
	}
	return jobs[0], nil
}

func (s *Service) once(who social.Identity, queue, key string) txn.Once {
	once := txn.Once{Rows: s.cfg.Rows, Now: s.cfg.Now, User: who.User, Scope: "job", Key: key}
	if isBuiltin(queue) {
		once.Scope = queue
	}
	if queue == social.PostsQueue || queue == social.HeldQueue {
		once.Earlier = new(string)
	}
	return once
}

// batch holds the validated jobs of one request, all for the same queue.
type batch struct {
	who    social.Identity
	once   txn.Once
	jobs   []social.NewJob
	files  []string           // that the job needs
	fields []store.FieldValue // further ones for the row of each job
}

// idSeparator joins the ids of a batch in the row of its Idempotency-Key.
const idSeparator = ","

// add adds a batch, unless its Idempotency-Key was used before.
func (s *Service) add(ctx context.Context, b batch) ([]social.Job, error) {
	return txn.Perform(ctx, b.once, func(ctx context.Context, ids string) (found []social.Job, _ error) {
		for id := range strings.SplitSeq(ids, idSeparator) {
			j, err := s.Get(ctx, b.who, id)
			if err != nil {
				return nil, err
			}
			found = append(found, j)
		}
		return found, nil
	}, func(remember txn.Remember) ([]social.Job, error) {
		if err := s.capacity.take(ctx, s.cfg, b.who.User, b.jobs[0].Queue, len(b.jobs)); err != nil {
			return nil, err
		}
		return s.insert(ctx, b, remember)
	})
}

// insert writes the jobs of a batch. It first assumes that none of them exists, and only looks
// for them when that write has failed.
func (s *Service) insert(ctx context.Context, b batch, remember txn.Remember) ([]social.Job, error) {
	user, queue := b.who.User, b.jobs[0].Queue
	existing := make([]social.Job, len(b.jobs))
	derived := b.once.Key != ""
	for range addTries {
		began, now := time.Now(), s.cfg.Now()
		var lead time.Duration
		if derived {
			// A derived id sorts first within its millisecond. To keep its order among the client's
			// other jobs, the job uses the next millisecond, and the reply is delayed until then.
			lead = now.Truncate(time.Millisecond).Add(time.Millisecond).Sub(now)
		}
		records := b.records(now.Add(lead), derived)
		jobs, write, made := b.write(records, existing)
		ids := make([]string, len(jobs))
		for i, j := range jobs {
			ids[i] = j.ID
		}
		err := remember(&write, strings.Join(ids, idSeparator))
		if err == nil {
			_, err = s.cfg.Rows.Write(ctx, write)
		}
		if errors.Is(err, store.ErrNotFound) { // the queue is new
			err = s.inQueue(ctx, user, queue, write)
		}
		switch {
		case err == nil:
			s.events.WithLabelValues(added).Add(float64(made))
			time.Sleep(lead - time.Since(began))
			return jobs, nil
		case errors.Is(err, store.ErrNotFound):
			err = nil
		case errors.Is(err, store.ErrExists):
			err = s.findExisting(ctx, b, records, existing)
		}
		if err != nil {
			return nil, fmt.Errorf("add jobs to %s: %w", queue, err)
		}
	}
	return nil, social.Errorf(social.Overloaded, "the queue or a resource of the job changed concurrently; try again")
}

// records returns the jobs of a batch as they are stored. Their ids ascend.
func (b batch) records(now time.Time, derived bool) []schema.JobRecord {
	slot, _ := social.SlotOf(b.who.User)
	records, ids := make([]schema.JobRecord, len(b.jobs)), make([]string, len(b.jobs))
	for i := range ids {
		ids[i] = social.OrderedID(slot, now)
	}
	slices.Sort(ids)
	for i, in := range b.jobs {
		records[i] = schema.JobRecord{
			ID: ids[i], Queue: in.Queue, Payload: in.Payload, Priority: in.Priority, MaxAttempts: in.MaxAttempts, Key: in.Key, CreatedAt: dueAt(now, now),
			JobStatus: schema.JobStatus{State: social.JobWaiting, At: dueAt(in.RunAt, now), Keyed: in.Key != ""},
		}
		if derived {
			records[i].ID, records[i].Once = b.derivedID(slot, i), b.once.Row()
		}
	}
	return records
}

// derivedID returns the id that every node computes for a job of a request with an Idempotency-Key.
// Its time part holds the job's position in the batch. Queue and priority are inputs because they
// determine the job's place, on which duplicates must agree.
func (b batch) derivedID(slot uint16, i int) string {
	in := b.jobs[i]
	of := []string{b.who.User, b.once.Scope, b.once.Key, in.Queue, strconv.Itoa(in.Priority)}
	if in.Queue == social.PostsQueue {
		// The id is the post's idempotency key, which may be remembered for longer than the job's.
		of = append(of, strconv.FormatInt(in.RunAt.UnixMilli(), 10))
	}
	if earlier := b.once.Earlier; earlier != nil && *earlier != "" {
		of = append(of, *earlier)
	}
	return social.DerivedID(slot, time.UnixMilli(int64(i)), of...)
}

// write returns the jobs of a batch, the write that creates the new ones, and their number. Jobs of
// the batch that share a key are one job.
func (b batch) write(records []schema.JobRecord, existing []social.Job) (jobs []social.Job, w store.Write, made int) {
	user := b.who.User
	jobs = slices.Clone(existing)
	w = store.Write{Serial: true, Mutations: []store.Mutation{present(user, records[0].Queue)}}
	for i, j := range records {
		if jobs[i].ID != "" {
			continue
		}
		if same := slices.IndexFunc(records[:i], func(o schema.JobRecord) bool { return j.Keyed && o.Key == j.Key }); same >= 0 {
			jobs[i] = jobs[same]
			continue
		}
		jobs[i] = shown(j, time.Time{})
		made++
		put := schema.NewJob(user, j)
		put.Fields = append(put.Fields, b.fields...)
		w.Mutations = append(w.Mutations, put, store.Mutation{Key: j.Place().Key(user, j.Queue), Op: store.Put})
		if j.Keyed {
			w.Mutations = append(w.Mutations, claim(user, j))
		}
		for _, file := range b.files {
			w.Mutations = append(w.Mutations, schema.HoldFile(file, user, j.ID))
		}
	}
	return jobs, w, made
}

// findExisting records the jobs that conflict with new ones: they are waiting with the same key, or
// have outlived the Idempotency-Key from which their id is derived. It fails with store.ErrExists
// if a concurrent request has used that key.
func (s *Service) findExisting(ctx context.Context, b batch, records []schema.JobRecord, existing []social.Job) error {
	if b.once.Key != "" {
		// The failed write is part of the session, so this read sees the row that it conflicted
		// with.
		if _, err := s.cfg.Rows.Get(ctx, b.once.Row()); !errors.Is(err, store.ErrNotFound) {
			return store.ErrExists
		}
	}
	ctx = store.ConfirmReads(ctx) // they may be newer than the write
	for i, j := range records {
		var err error
		if j.Keyed {
			existing[i], err = s.withKey(ctx, b.who, j.Queue, j.Key)
		}
		if err == nil && existing[i].ID == "" && j.Once != (store.Key{}) {
			var rows []crdt.Row // Get would ask a majority about each new job
			if rows, err = s.cfg.Rows.GetMany(ctx, []store.Key{schema.Job(b.who.User, j.ID)}); err == nil && rows[0].Exists() {
				existing[i], err = s.Get(ctx, b.who, j.ID)
			}
		}
		if err != nil && social.KindOf(err) != social.NotFound {
			return err
		}
	}
	return nil
}

// withKey returns the waiting job with a key, or the zero Job.
func (s *Service) withKey(ctx context.Context, who social.Identity, queue, key string) (social.Job, error) {
	majority := consistency.Majority(ctx)
	row, err := s.cfg.Rows.Get(majority, schema.JobKey(who.User, queue, key))
	if errors.Is(err, store.ErrNotFound) {
		return social.Job{}, nil
	}
	if err != nil {
		return social.Job{}, fmt.Errorf("read the key of a job: %w", err)
	}
	last, _ := row.Last()
	j, err := s.Get(majority, who, string(last.Value))
	if social.KindOf(err) == social.NotFound || err == nil && j.State != social.JobWaiting {
		// A network split may have left behind the key of a job that is no longer waiting.
		_, err = s.cfg.Rows.Write(ctx, store.Write{Serial: true, Mutations: []store.Mutation{{
			Key: schema.JobKey(who.User, queue, key), Op: store.Remove, Ends: []causal.Dot{last.Dot},
		}}})
		return social.Job{}, err
	}
	return j, err
}

// check validates a new job of who and fills in the defaults.
func (s *Service) check(who social.Identity, in *social.NewJob) error {
	if err := checkQueue(who, in.Queue); err != nil {
		return err
	}
	if in.MaxAttempts == 0 {
		in.MaxAttempts = social.DefaultJobAttempts
	}
	most := social.MaxJobPayload
	if isBuiltin(in.Queue) {
		most *= 2 // for the longest post
	}
	if err := checkJSON("payload", in.Payload, most); err != nil {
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
