package schema

import (
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"strconv"
	"strings"
	"time"

	"grapevine/crdt"
	"grapevine/services/social"
	"grapevine/store"
)

// Versions of the records of jobs.
const (
	jobVersion      = 1
	statusVersion   = 1
	errorsVersion   = 1
	originVersion   = 1
	scheduleVersion = 1
)

// Queue is the key of a user's queue of jobs. The row has no value.
func Queue(user, queue string) store.Key { return pair(FamilyQueue, user, queue) }

// Job is the key of a user's job. The row holds everything about the job except its lease.
func Job(user, job string) store.Key { return pair(FamilyJob, user, job) }

// JobKey is the key that records that a job with the given key is waiting in a queue.
func JobKey(user, queue, key string) store.Key {
	sum := sha256.Sum256([]byte(key))
	return pair(FamilyJobKey, user, queue+separator+base64.RawURLEncoding.EncodeToString(sum[:16]))
}

// JobPlace is the position of a job in its queue. Its row exists while the job is in that position,
// so if several writes move the job from the same position, only the first succeeds.
type JobPlace struct {
	State    social.JobState
	Priority int       // of a waiting job
	At       time.Time // when a waiting job is due, or a finished one ended; in millisecond precision
	Job      string
	Lease    string // of a leased job
}

// The first part of a place is the state, so jobs in the same state are adjacent. Waiting jobs are
// in the order in which they are leased.
var placeStates = map[social.JobState]string{
	social.JobWaiting: "w", social.JobLeased: "l", social.JobDone: "d", social.JobDead: "x",
}

// Text returns the last part of the key of a place.
func (p JobPlace) Text() string {
	state := placeStates[p.State]
	switch p.State {
	case social.JobWaiting:
		return state + separator + priorityText(p.Priority) + separator + timeText(p.At) + separator + p.Job
	case social.JobLeased:
		return state + separator + p.Job + separator + p.Lease
	default:
		return state + separator + timeText(p.At) + separator + p.Job
	}
}

func priorityText(priority int) string { return fmt.Sprintf("%03d", social.MaxJobPriority-priority) }

func timeText(at time.Time) string { return fmt.Sprintf("%014d", max(at.UnixMilli(), 0)) }

// Key returns the key of a place in a user's queue.
func (p JobPlace) Key(user, queue string) store.Key { return PlaceKey(user, queue, p.Text()) }

// PlaceKey returns the key of a place by its Text.
func PlaceKey(user, queue, text string) store.Key {
	return pair(FamilyJobPlace, user, queue+separator+text)
}

// SplitPlace returns the parts of the key of a place, and false for another key.
func SplitPlace(k store.Key) (user, queue string, p JobPlace, ok bool) {
	if k.Family != FamilyJobPlace || strings.Count(k.Sort, separator) < 4 {
		return "", "", p, false
	}
	parts := strings.Split(k.Sort, separator)
	user, queue = parts[0], parts[1]
	for state, letter := range placeStates {
		if parts[2] == letter {
			p.State = state
		}
	}
	rest := parts[3:]
	switch {
	case p.State == "":
		return "", "", p, false
	case p.State == social.JobLeased && len(rest) == 2:
		p.Job, p.Lease = rest[0], rest[1]
		return user, queue, p, true
	case p.State == social.JobWaiting && len(rest) == 3:
		n, err := strconv.Atoi(rest[0])
		if err != nil {
			return "", "", p, false
		}
		p.Priority, rest = social.MaxJobPriority-n, rest[1:]
	case p.State == social.JobWaiting || len(rest) != 2:
		return "", "", p, false
	}
	at, err := strconv.ParseInt(rest[0], 10, 64)
	p.At, p.Job = time.UnixMilli(at).UTC(), rest[1]
	return user, queue, p, err == nil
}

// JobPlaces selects the places of one state in a user's queue. After, when not empty, is the
// Text of the last one already seen.
func JobPlaces(user, queue string, state social.JobState, after string, reverse bool, limit int) store.Range {
	r := store.Range{
		Slot: slot(user), Family: FamilyJobPlace, Reverse: reverse, Limit: limit,
		Prefix: user + separator + queue + separator + placeStates[state] + separator,
	}
	if after != "" {
		r.After = user + separator + queue + separator + after
	}
	return r
}

// JobPlacesOf is JobPlaces for waiting jobs of one priority.
func JobPlacesOf(user, queue string, priority int, after string, limit int) store.Range {
	r := JobPlaces(user, queue, social.JobWaiting, after, false, limit)
	r.Prefix += priorityText(priority) + separator
	return r
}

// AfterPriority returns the text after which the places of waiting jobs with a lower priority
// begin, for JobPlaces.
func AfterPriority(priority int) string {
	return placeStates[social.JobWaiting] + separator + priorityText(priority) + separator + "~"
}

// LeasesOf selects the places of a leased job: one, or several after a network split.
func LeasesOf(user, queue, job string) store.Range {
	r := JobPlaces(user, queue, social.JobLeased, "", false, 8)
	r.Prefix += job + separator
	return r
}

// JobRecord is the stored form of a job.
type JobRecord struct {
	ID          string
	Queue       string
	Payload     []byte // JSON
	Priority    int
	MaxAttempts int
	Key         string
	CreatedAt   time.Time
	// Once is the idempotency row of the key from which ID is derived, or zero.
	Once store.Key
	JobStatus
	Errors   []social.JobError
	Result   []byte // JSON, nil for none
	Progress *social.JobProgress

	// ErrorCode is the code of Error. It is stored only with a dead job.
	ErrorCode social.Code

	// Duplicates are the places in which the job was added, if several nodes added it.
	Duplicates []JobPlace
}

// JobStatus is the mutable part of a job. Leasing the job does not change it.
type JobStatus struct {
	State    social.JobState // never JobLeased
	Attempts int
	At       time.Time // when it is due, or ended; to the millisecond
	Error    string
	Lease    string // the lease of the last attempt; empty before the first
	Keyed    bool   // the JobKey row belongs to this job
}

// Place returns the job's place when it is not leased.
func (j JobRecord) Place() JobPlace {
	p := JobPlace{State: j.State, At: j.At, Job: j.ID}
	if j.State == social.JobWaiting {
		p.Priority = j.Priority
	}
	return p
}

type jobRecord struct {
	_           struct{} `cbor:",toarray"`
	Version     uint8
	Queue       string
	Payload     []byte
	Priority    int
	MaxAttempts int
	Key         string
}

type statusRecord struct {
	_        struct{} `cbor:",toarray"`
	Version  uint8
	State    string
	Attempts int
	At       int64 // Unix milliseconds
	Error    string
	Lease    string
	Keyed    bool
}

type errorsRecord struct {
	_       struct{} `cbor:",toarray"`
	Version uint8
	Errors  []errorRecord
}

type errorRecord struct {
	_       struct{} `cbor:",toarray"`
	Attempt int
	At      int64 // Unix milliseconds
	Error   string
}

// originRecord holds the information that an id derived from an Idempotency-Key does not contain.
type originRecord struct {
	_       struct{} `cbor:",toarray"`
	Version uint8
	Created int64  // Unix milliseconds
	Once    string // the Sort of the idempotency row
}

// NewJob returns the mutation that creates a job's row. The write fails with store.ErrExists if the
// id is taken.
func NewJob(user string, j JobRecord) store.Mutation {
	fields := j.fields()
	if j.Once != (store.Key{}) {
		fields = append(fields, store.FieldValue{ID: FieldJobOrigin, Value: encode(originRecord{
			Version: originVersion, Created: j.CreatedAt.UnixMilli(), Once: j.Once.Sort,
		})})
	}
	return store.Mutation{Key: Job(user, j.ID), Op: store.Put, If: store.IfAbsent, Fields: fields, Value: encode(jobRecord{
		Version: jobVersion, Queue: j.Queue, Payload: j.Payload, Priority: j.Priority, MaxAttempts: j.MaxAttempts, Key: j.Key,
	})}
}

// ChangedJob returns the mutation that records the status, the errors and the result of a job.
// The write fails if the job is gone.
func ChangedJob(user string, j JobRecord) store.Mutation { return Set(Job(user, j.ID), j.fields()...) }

func (j JobRecord) fields() []store.FieldValue {
	fields := []store.FieldValue{{ID: FieldJobStatus, Value: encode(statusRecord{
		Version: statusVersion, State: placeStates[j.State], Attempts: j.Attempts, At: j.At.UnixMilli(),
		Error: j.Error, Lease: j.Lease, Keyed: j.Keyed,
	})}}
	if j.Result != nil {
		fields = append(fields, store.FieldValue{ID: FieldResult, Value: j.Result})
	}
	if j.State == social.JobDead { // also if it is empty, to replace that of an earlier failure
		fields = append(fields, Text(FieldJobErrorCode, string(j.ErrorCode)))
	}
	if len(j.Errors) > 0 {
		record := errorsRecord{Version: errorsVersion}
		for _, e := range j.Errors {
			record.Errors = append(record.Errors, errorRecord{Attempt: e.Attempt, At: e.At.UnixMilli(), Error: e.Error})
		}
		fields = append(fields, store.FieldValue{ID: FieldJobErrors, Value: encode(record)})
	}
	return fields
}

// DecodeJob reads the row of a job.
func DecodeJob(id string, row crdt.Row) (JobRecord, error) {
	value, err := birthValue(row)
	if err != nil {
		return JobRecord{}, err
	}
	var rec jobRecord
	if err := decode(value, &rec, &rec.Version, jobVersion); err != nil {
		return JobRecord{}, fmt.Errorf("job %s: %w", id, err)
	}
	j := JobRecord{
		ID: id, Queue: rec.Queue, Payload: rec.Payload, Priority: rec.Priority, MaxAttempts: rec.MaxAttempts, Key: rec.Key, CreatedAt: social.TimeOf(id),
	}
	if err := cmp.Or(j.readStatus(row), j.readOrigin(row), j.readErrors(row)); err != nil {
		return JobRecord{}, fmt.Errorf("job %s: %w", id, err)
	}
	if j.State == social.JobWaiting { // or leased, which is not in this row
		_ = decodeOptional(row, FieldJobProgress, &j.Progress) // the job is shown without it
	}
	if f, ok := row.Field(FieldResult); ok && j.State == social.JobDone {
		j.Result = f.Value
	}
	if j.State == social.JobDead {
		j.ErrorCode = social.Code(TextOf(row, FieldJobErrorCode))
	}
	return j, nil
}

// readStatus reads the status of a job. Nodes that added the same job independently have each
// written one. The latest wins, but a status written after an attempt takes precedence: a retried
// request must not restart a finished job.
func (j *JobRecord) readStatus(row crdt.Row) (err error) {
	attempted := crdt.Row{Births: row.Births}
	for _, f := range row.Fields {
		if f.ID != FieldJobStatus || len(row.Births) == 1 {
			continue
		}
		if j.JobStatus, err = decodeStatus(f.Value); err != nil {
			return err
		}
		if j.Lease == "" {
			j.Duplicates = append(j.Duplicates, j.Place())
		} else {
			attempted.Fields = append(attempted.Fields, f)
		}
	}
	status, ok := attempted.Field(FieldJobStatus)
	if !ok {
		status, _ = row.Field(FieldJobStatus)
	}
	j.JobStatus, err = decodeStatus(status.Value)
	return err
}

func decodeStatus(value []byte) (JobStatus, error) {
	var s statusRecord
	if err := decode(value, &s, &s.Version, statusVersion); err != nil {
		return JobStatus{}, err
	}
	for state, letter := range placeStates {
		if letter == s.State && state != social.JobLeased {
			return JobStatus{State: state, Attempts: s.Attempts, At: time.UnixMilli(s.At).UTC(), Error: s.Error, Lease: s.Lease, Keyed: s.Keyed}, nil
		}
	}
	return JobStatus{}, fmt.Errorf("%w: state %.8q", ErrMalformed, s.State)
}

func (j *JobRecord) readOrigin(row crdt.Row) error {
	f, ok := row.Field(FieldJobOrigin)
	if !ok {
		return nil
	}
	var rec originRecord
	err := decode(f.Value, &rec, &rec.Version, originVersion)
	j.CreatedAt, j.Once = time.UnixMilli(rec.Created).UTC(), keyOf(FamilyIdempotency, rec.Once)
	return err
}

func (j *JobRecord) readErrors(row crdt.Row) error {
	f, ok := row.Field(FieldJobErrors)
	if !ok {
		return nil
	}
	var rec errorsRecord
	err := decode(f.Value, &rec, &rec.Version, errorsVersion)
	for _, e := range rec.Errors {
		j.Errors = append(j.Errors, social.JobError{Attempt: e.Attempt, At: time.UnixMilli(e.At).UTC(), Error: e.Error})
	}
	return err
}

// LeaseUntil returns the field that stores a lease's expiry time on the job's JobPlace row.
func LeaseUntil(at time.Time) store.FieldValue {
	return store.FieldValue{ID: FieldUntil, Value: EncodeTime(at)}
}

// DecodeLease returns a lease's expiry time from the job's JobPlace row.
func DecodeLease(row crdt.Row) (time.Time, error) {
	f, _ := row.Field(FieldUntil)
	return decodeTime(f.Value)
}

// Schedule is the key of a schedule that adds jobs to a user's queue at certain times.
func Schedule(user, queue, name string) store.Key {
	return pair(FamilySchedule, user, queue+separator+name)
}

// SplitSchedule returns the parts of a key of Schedule.
func SplitSchedule(k store.Key) (user, queue, name string) { return SplitListMember(k) }

// Schedules selects rows of Schedule, of one queue.
func Schedules(user, queue string, limit int) store.Range {
	return store.Range{Slot: slot(user), Family: FamilySchedule, Prefix: user + separator + queue + separator, Limit: limit}
}

type scheduleRecord struct {
	_       struct{} `cbor:",toarray"`
	Version uint8
	Cron    string
	Zone    string
	Payload []byte
}

// NewSchedule returns the mutation that creates or replaces a schedule. Its next run is the first
// after the given time.
func NewSchedule(user string, s social.JobSchedule, after time.Time) store.Mutation {
	return store.Mutation{
		Key: Schedule(user, s.Queue, s.Name), Op: store.Put, Fields: []store.FieldValue{{ID: FieldPlanned, Value: EncodeTime(after)}},
		Value: encode(scheduleRecord{Version: scheduleVersion, Cron: s.Cron, Zone: s.Zone, Payload: s.Payload}),
	}
}

// SetPlanned returns the mutation that records the time up to which a schedule's jobs were created.
// The write fails if the schedule is gone.
func SetPlanned(k store.Key, upTo time.Time) store.Mutation {
	return store.Mutation{Key: k, Op: store.Update, If: store.IfExists, Fields: []store.FieldValue{{ID: FieldPlanned, Value: EncodeTime(upTo)}}}
}

// DecodeSchedule reads the row of a schedule. Its next run is the first after the returned time.
func DecodeSchedule(k store.Key, row crdt.Row) (s social.JobSchedule, after time.Time, err error) {
	value, err := birthValue(row)
	if err != nil {
		return s, after, err
	}
	_, s.Queue, s.Name = SplitSchedule(k)
	var rec scheduleRecord
	if err := decode(value, &rec, &rec.Version, scheduleVersion); err != nil {
		return s, after, fmt.Errorf("schedule %s: %w", s.Name, err)
	}
	s.Cron, s.Zone, s.Payload = rec.Cron, rec.Zone, rec.Payload
	f, _ := row.Field(FieldPlanned)
	after, err = decodeTime(f.Value)
	return s, after, err
}

// WorkerToken is the key of a token for the workers of a user's queue. The value is a Document of
// a social.WorkerToken without its secret.
func WorkerToken(user, queue, id string) store.Key {
	return pair(FamilyWorkerToken, user, queue+separator+id)
}
