package jobs

import (
	"context"
	"fmt"
	"slices"

	"grapevine/services/platform/paging"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// readJobs is the maximum number of jobs read at once: with their payloads, errors and results,
// they must fit into a message between nodes.
const readJobs = 8

// List lists the jobs of one state in a queue of who: waiting ones in the order in which they
// will be leased, ended ones latest first.
func (s *Service) List(ctx context.Context, who social.Identity, queue string, state social.JobState, pageReq social.PageRequest) (social.Page[social.Job], error) {
	page := social.Page[social.Job]{Items: []social.Job{}}
	if err := checkQueue(who, queue); err != nil {
		return page, err
	}
	if pageReq.Limit == 0 {
		pageReq.Limit = social.DefaultPage
	}
	if pageReq.Limit < 1 || pageReq.Limit > social.MaxPage {
		return page, social.InvalidField("limit", "must be 1 to %d", social.MaxPage)
	}
	places, next, err := s.places(ctx, who.User, queue, state, pageReq)
	if err != nil {
		return page, err
	}
	jobs, err := s.inPlaces(ctx, who.User, places)
	if err != nil {
		return page, err
	}
	for _, j := range jobs {
		var leases []store.Entry
		if state == social.JobLeased {
			leases = []store.Entry{j.place}
		}
		job, err := withLease(j.JobRecord, leases)
		if err != nil {
			return page, err
		}
		page.Items = append(page.Items, job)
	}
	page.Next = next
	return page, nil
}

// isCursor reports whether text is empty or a valid cursor for the places of a state.
func isCursor(user, queue string, state social.JobState, text string) bool {
	_, _, p, ok := schema.SplitPlace(schema.PlaceKey(user, queue, text))
	return text == "" || ok && p.State == state
}

// places returns a page of the places of one state, and the cursor of the next page, if any.
func (s *Service) places(ctx context.Context, user, queue string, state social.JobState, pageReq social.PageRequest) (_ []store.Entry, next string, _ error) {
	if !isCursor(user, queue, state, pageReq.Cursor) {
		return nil, "", paging.InvalidCursor("list")
	}
	ended := state == social.JobDone || state == social.JobDead
	places, err := s.cfg.Rows.Scan(ctx, schema.JobPlaces(user, queue, state, pageReq.Cursor, ended, pageReq.Limit+1))
	if err != nil {
		return nil, "", fmt.Errorf("read the %s jobs of %s: %w", state, queue, err)
	}
	if len(places) > pageReq.Limit {
		places = places[:pageReq.Limit]
		_, _, last, _ := schema.SplitPlace(places[pageReq.Limit-1].Key)
		next = last.Text()
	}
	return places, next, nil
}

// placed is a job with the row of its place.
type placed struct {
	schema.JobRecord
	place store.Entry
}

// inPlaces returns the jobs in the given places, skipping those that have since moved.
func (s *Service) inPlaces(ctx context.Context, user string, places []store.Entry) (jobs []placed, _ error) {
	for some := range slices.Chunk(places, readJobs) {
		keys := make([]store.Key, len(some))
		for i, e := range some {
			_, _, p, _ := schema.SplitPlace(e.Key)
			keys[i] = schema.Job(user, p.Job)
		}
		rows, err := s.cfg.Rows.GetMany(ctx, keys)
		if err != nil {
			return nil, fmt.Errorf("read jobs: %w", err)
		}
		for i, e := range some {
			if !rows[i].Exists() {
				continue
			}
			_, _, p, _ := schema.SplitPlace(e.Key)
			j, err := schema.DecodeJob(p.Job, rows[i])
			if err != nil {
				return nil, err
			}
			if p.State == social.JobLeased || j.Place() == p {
				jobs = append(jobs, placed{j, e})
			}
		}
	}
	return jobs, nil
}

// Queues lists the queues of who by name, with the number of their jobs.
func (s *Service) Queues(ctx context.Context, who social.Identity) ([]social.Queue, error) {
	if who.Anonymous() {
		return nil, social.Errorf(social.Unauthenticated, "log in to use jobs")
	}
	rows, err := s.cfg.Rows.Scan(ctx, schema.Of(schema.FamilyQueue, who.User, "", false, 2*social.MaxQueues))
	if err != nil {
		return nil, fmt.Errorf("read the queues of %s: %w", who.User, err)
	}
	states := []social.JobState{social.JobWaiting, social.JobLeased, social.JobDone, social.JobDead}
	var ranges []store.Range
	names := schema.Others(rows)
	for _, name := range names {
		for _, state := range states {
			most := social.MaxFinishedJobs
			if state == social.JobWaiting {
				most = social.MaxCountedJobs
			}
			ranges = append(ranges, schema.JobPlaces(who.User, name, state, "", false, most))
		}
	}
	queues := make([]social.Queue, len(names))
	if len(names) == 0 {
		return queues, nil
	}
	counts, err := s.cfg.Rows.CountMany(ctx, ranges)
	if err != nil {
		return nil, fmt.Errorf("count the jobs of %s: %w", who.User, err)
	}
	for i, name := range names {
		n := counts[len(states)*i:]
		queues[i] = social.Queue{Name: name, Waiting: n[0], Leased: n[1], Done: n[2], Dead: n[3], Paused: schema.IsSet(rows[i].Row, schema.FieldPaused)}
		if n[0] == 0 {
			continue
		}
		if queues[i].Oldest, err = s.oldest(ctx, who, name); err != nil {
			return nil, err
		}
	}
	return queues, nil
}

// oldest returns for how many seconds the longest-waiting job has been due.
func (s *Service) oldest(ctx context.Context, who social.Identity, queue string) (seconds int, err error) {
	now := s.cfg.Now()
	err = eachPriority(ctx, s.cfg.Rows, who.User, queue, func(first schema.JobPlace) {
		seconds = max(seconds, int(now.Sub(first.At).Seconds()))
	})
	return seconds, err
}

// eachPriority visits the first waiting job of each priority in a queue, the highest first.
func eachPriority(ctx context.Context, rows store.Rows, user, queue string, visit func(schema.JobPlace)) error {
	for after := ""; ; {
		first, err := rows.Scan(ctx, schema.JobPlaces(user, queue, social.JobWaiting, after, false, 1))
		if err != nil || len(first) == 0 {
			return err
		}
		_, _, p, ok := schema.SplitPlace(first[0].Key)
		if !ok {
			return fmt.Errorf("%w: place %s", schema.ErrMalformed, first[0].Key.Sort)
		}
		visit(p)
		after = schema.AfterPriority(p.Priority)
	}
}
