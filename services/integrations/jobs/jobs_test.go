package jobs_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

func TestWaitingWorkerGetsJobAtOnceAndCompletesIt(t *testing.T) {
	inBubble(t, func(t *testing.T, w *fixture) {
		var got []social.LeasedJob
		var worker sync.WaitGroup
		worker.Go(func() { got = w.lease(5, 30*time.Second) })
		time.Sleep(12 * time.Second) // longer than one request between nodes
		began := time.Now()
		j := w.add("one")
		worker.Wait()
		if len(got) != 1 || got[0].ID != j.ID || got[0].Attempt != 1 || time.Since(began) > 0 {
			t.Fatalf("after %s the worker got %+v, want %s", time.Since(began), got, j.ID)
		}
		if now, err := w.service.Get(t.Context(), w.who, j.ID); err != nil || now.State != social.JobLeased || now.Attempts != 1 || now.LeasedUntil == nil {
			t.Errorf("the leased job is %+v, %v", now, err)
		}
		for range 2 { // the reply may be lost
			done, err := w.service.Complete(t.Context(), w.who, j.ID, got[0].Lease, json.RawMessage(`{"ok":true}`))
			if err != nil || done.State != social.JobDone || string(done.Result) != `{"ok":true}` || done.Attempts != 1 {
				t.Errorf("the completed job is %+v, %v", done, err)
			}
		}
		w.wantLeased()
	})
}

func TestConcurrentWorkersStayWithinTheLimitOnLeases(t *testing.T) {
	inBubble(t, func(t *testing.T, w *fixture) {
		const workers, each = 4, social.MaxJobsLeased
		add := func() {
			_, err := w.service.AddBatch(t.Context(), w.who, "q", "", numbered(each))
			w.must(err)
		}
		for range social.MaxLeasedJobs/each - 1 {
			add()
			w.lease(each, time.Second)
		}
		for range workers {
			add()
		}
		synctest.Wait()
		w.writeWait.Store(int64(time.Millisecond))
		got := make([][]social.LeasedJob, workers)
		var all sync.WaitGroup
		for i := range got {
			all.Go(func() { got[i] = w.lease(each, time.Second) })
		}
		all.Wait()
		leased := slices.Concat(got...)
		if len(leased) != each {
			t.Fatalf("%d jobs were leased with room for %d", len(leased), each)
		}
		w.finish(leased[:1])
		if n := len(w.lease(each, time.Second)); n != 1 {
			t.Errorf("%d jobs were leased after one had finished", n)
		}
	})
}

func TestJobsAreLeasedByPriorityThenDueTime(t *testing.T) {
	inBubble(t, func(t *testing.T, w *fixture) {
		urgent := func(n int) func(*social.NewJob) { return func(j *social.NewJob) { j.Priority = n } }
		in := func(d time.Duration) func(*social.NewJob) {
			return func(j *social.NewJob) { j.RunAt = time.Now().Add(d) }
		}
		w.add("later", in(time.Hour), urgent(9))
		for i, text := range []string{"first", "second", "low", "high"} {
			w.add(text, urgent([]int{0, 0, -5, 7}[i]))
			time.Sleep(time.Millisecond)
		}
		w.finish(w.wantLeased("high", "first", "second", "low"))
		began := time.Now()
		if got := payloads(w.lease(1, time.Minute)); len(got) > 0 {
			t.Errorf("%q came before its time", got)
		}
		for time.Since(began) < time.Hour-30*time.Second {
			time.Sleep(time.Minute / 2)
		}
		if got := payloads(w.lease(1, time.Minute)); !slices.Contains(got, "later") || time.Since(began) > time.Hour+time.Second {
			t.Errorf("after %s the worker got %q", time.Since(began), got)
		}
	})
}

func TestExpiredLeaseRequeuesJobAndIsRejected(t *testing.T) {
	inBubble(t, func(t *testing.T, w *fixture) {
		j := w.add("one", func(j *social.NewJob) { j.MaxAttempts = 2 })
		old := w.wantLeased("one")[0]
		time.Sleep(50 * time.Second)
		_, err := w.service.Extend(t.Context(), w.who, j.ID, old.Lease, time.Minute)
		w.must(err)
		time.Sleep(50 * time.Second)
		w.wantLeased() // still leased
		again := w.lease(1, 30*time.Second)
		if len(again) != 1 || again[0].Attempt != 2 {
			t.Fatalf("after its lease ran out, the job was leased as %+v", again)
		}
		_, err = w.service.Complete(t.Context(), w.who, j.ID, old.Lease, nil)
		refusedWith(t, social.Conflict, err)
		_, err = w.service.Extend(t.Context(), w.who, j.ID, old.Lease, time.Minute)
		refusedWith(t, social.Conflict, err)
		time.Sleep(2 * time.Minute)
		if now, err := w.service.Get(t.Context(), w.who, j.ID); err != nil || now.State != social.JobDead || now.Error == "" {
			t.Errorf("after its last attempt the job is %+v, %v", now, err)
		}
	})
}

func TestFailedJobBacksOffDiesAndCanBeRetried(t *testing.T) {
	inBubble(t, func(t *testing.T, w *fixture) {
		j := w.add("one", func(j *social.NewJob) { j.MaxAttempts = 4 })
		var before time.Duration
		for attempt := 1; attempt <= 4; attempt++ {
			began := time.Now()
			got := w.lease(1, time.Minute)
			if len(got) != 1 || got[0].Attempt != attempt || time.Since(began) <= before && attempt > 1 {
				t.Fatalf("attempt %d came after %s: %+v", attempt, time.Since(began), got)
			}
			before = time.Since(began)
			_, err := w.service.Fail(t.Context(), w.who, j.ID, got[0].Lease, "no luck", nil)
			w.must(err)
		}
		dead, err := w.service.List(t.Context(), w.who, "q", social.JobDead, social.PageRequest{})
		if err != nil || len(dead.Items) != 1 || dead.Items[0].Error != "no luck" || dead.Items[0].Attempts != 4 {
			t.Fatalf("the dead are %+v, %v", dead, err)
		}
		w.wantLeased()
		_, err = w.service.Retry(t.Context(), w.who, j.ID)
		w.must(err)
		soon := time.Minute
		_, err = w.service.Fail(t.Context(), w.who, j.ID, w.wantLeased("one")[0].Lease, "", &soon)
		w.must(err)
		w.wantLeased()
		time.Sleep(soon)
		synctest.Wait()
		w.wantLeased("one")
	})
}

func TestAKeyMakesAJobUniqueWhileItWaits(t *testing.T) {
	inBubble(t, func(t *testing.T, w *fixture) {
		keyed := func(j *social.NewJob) { j.Key = "k" }
		first := w.add("first", keyed)
		if same := w.add("second", keyed); same.ID != first.ID {
			t.Errorf("a second job %s was made beside %s", same.ID, first.ID)
		}
		leased := w.wantLeased("first")
		other := w.add("third", keyed)
		if other.ID == first.ID {
			t.Error("the key still named a job that is leased")
		}
		none := time.Duration(0)
		_, err := w.service.Fail(t.Context(), w.who, first.ID, leased[0].Lease, "", &none)
		w.must(err)
		w.must(w.service.Delete(t.Context(), w.who, other.ID))
		w.wantLeased("first")
		if w.add("fourth", keyed).ID == other.ID {
			t.Error("the key names a deleted job")
		}
	})
}

// The in-memory windows are smaller than the queue, and jobs arrive while they are refilled.
func TestManyWorkersShareALongQueueWithoutLossOrRepetition(t *testing.T) {
	inBubble(t, func(t *testing.T, w *fixture) {
		const before, during = 5000, 500
		for i := range before {
			w.add(fmt.Sprint(i), func(j *social.NewJob) { j.Priority = i % 2 })
		}
		w.start("b")
		w.lead("b") // which has none of them in memory
		var mu sync.Mutex
		times := map[string]int{}
		var all sync.WaitGroup
		for range 16 {
			all.Go(func() {
				for {
					got := w.lease(7, time.Second)
					if len(got) == 0 {
						return
					}
					mu.Lock()
					for _, text := range payloads(got) {
						times[text]++
					}
					mu.Unlock()
					time.Sleep(time.Millisecond)
				}
			})
		}
		for i := range during {
			w.add(fmt.Sprint(before + i))
			time.Sleep(time.Millisecond)
		}
		all.Wait()
		for text, n := range times {
			if n != 1 {
				t.Errorf("job %s was leased %d times", text, n)
			}
		}
		if len(times) != before+during {
			t.Errorf("%d jobs were leased, want %d", len(times), before+during)
		}
	})
}

func TestNewLeaderTakesOverWorkersLeasesAndSchedules(t *testing.T) {
	inBubble(t, func(t *testing.T, w *fixture) {
		w.add("one")
		w.wantLeased("one")
		stop := w.start("b")
		var got []social.LeasedJob
		var worker sync.WaitGroup
		worker.Go(func() { got = w.lease(1, time.Minute) })
		time.Sleep(time.Second)
		w.lead("b")
		time.Sleep(10 * time.Second)
		w.add("two")
		worker.Wait()
		if !slices.Equal(payloads(got), []string{"two"}) {
			t.Errorf("the worker that waited at the former leader got %q", payloads(got))
		}
		w.lead("a")
		stop()
		time.Sleep(time.Minute)
		w.wantLeased("one", "two") // their leases have expired
	})
}

func TestScheduleCreatesOneJobPerRunAndCoalescesMissedRuns(t *testing.T) {
	inBubble(t, func(t *testing.T, w *fixture) {
		payload := json.RawMessage(`"tick"`)
		s, err := w.service.SetSchedule(t.Context(), w.who, social.JobSchedule{Queue: "q", Name: "s", Cron: "*/10 * * * *", Zone: "Europe/Paris", Payload: payload})
		w.must(err)
		time.Sleep(time.Until(s.NextAt) + 35*time.Minute)
		w.finish(w.wantLeased("tick", "tick", "tick", "tick"))
		w.lead("nobody")
		time.Sleep(3 * time.Hour)
		w.lead("a")
		w.finish(w.wantLeased("tick"))
		time.Sleep(10 * time.Minute)
		w.wantLeased("tick")
	})
}

func TestJobIsListedOnlyInItsCurrentState(t *testing.T) {
	inBubble(t, func(t *testing.T, w *fixture) {
		for i := range 30 {
			w.add(fmt.Sprint(i))
			time.Sleep(time.Millisecond)
		}
		leased := w.lease(10, 0)
		_, err := w.service.Complete(t.Context(), w.who, leased[0].ID, leased[0].Lease, nil)
		w.must(err)
		for state, want := range map[social.JobState]int{social.JobWaiting: 20, social.JobLeased: 9, social.JobDone: 1, social.JobDead: 0} {
			n, pageReq := 0, social.PageRequest{Limit: 7}
			for {
				page, err := w.service.List(t.Context(), w.who, "q", state, pageReq)
				w.must(err)
				for _, j := range page.Items {
					if j.State != state {
						t.Errorf("among the %s: %+v", state, j)
					}
				}
				n += len(page.Items)
				if pageReq.Cursor = page.Next; page.Next == "" {
					break
				}
			}
			if n != want {
				t.Errorf("%d jobs are %s, want %d", n, state, want)
			}
		}
		time.Sleep(10 * time.Second)
		queues, err := w.service.Queues(t.Context(), w.who)
		if err != nil || len(queues) != 1 || queues[0] != (social.Queue{Name: "q", Waiting: 20, Leased: 9, Done: 1, Oldest: 10}) {
			t.Errorf("the queues are %+v, %v", queues, err)
		}
	})
}

func TestEndedJobsAreDeletedAfterRetention(t *testing.T) {
	inBubble(t, func(t *testing.T, w *fixture) {
		for _, text := range []string{"done", "dead"} {
			w.add(text, func(j *social.NewJob) { j.MaxAttempts = 1 })
			leased := w.wantLeased(text)[0]
			var err error
			if text == "done" {
				_, err = w.service.Complete(t.Context(), w.who, leased.ID, leased.Lease, nil)
			} else {
				_, err = w.service.Fail(t.Context(), w.who, leased.ID, leased.Lease, "", nil)
			}
			w.must(err)
		}
		left := func() int { return len(w.rows.Keys(schema.FamilyJob)) + len(w.rows.Keys(schema.FamilyJobPlace)) }
		for _, c := range []struct {
			after time.Duration
			rows  int
		}{{social.DoneJobRetention - time.Hour, 4}, {2 * time.Hour, 2}, {social.DeadJobRetention, 0}} {
			w.advance(c.after)
			if n := left(); n != c.rows {
				t.Errorf("%s later there are %d rows, want %d", c.after, n, c.rows)
			}
		}
	})
}

// A failed write may or may not have been applied; only the rows show which.
func TestNoJobIsLostWhenALeaseCannotBeWritten(t *testing.T) {
	inBubble(t, func(t *testing.T, w *fixture) {
		w.add("one")
		w.rows.Fail(func(keys []store.Key, write bool) error {
			if write {
				return store.ErrOverloaded
			}
			return nil
		})
		if got, err := w.service.Lease(t.Context(), w.who, "q", 1, time.Minute, 0); err == nil {
			t.Fatalf("the worker got %+v", got)
		}
		w.rows.Fail(nil)
		time.Sleep(2 * time.Second)
		w.wantLeased("one")
	})
}

func TestInvalidInputErrorNamesField(t *testing.T) {
	inBubble(t, func(t *testing.T, w *fixture) {
		fine := social.NewJob{Queue: "q", Payload: json.RawMessage("1")}
		for field, spoil := range map[string]func(*social.NewJob){
			"queue": func(j *social.NewJob) { j.Queue = "a/b" },
			"payload": func(j *social.NewJob) {
				j.Payload = json.RawMessage(`"` + strings.Repeat("x", social.MaxJobPayload) + `"`)
			},
			"priority":     func(j *social.NewJob) { j.Priority = 101 },
			"max_attempts": func(j *social.NewJob) { j.MaxAttempts = -1 },
			"run_at":       func(j *social.NewJob) { j.RunAt = time.Now().AddDate(2, 0, 0) },
		} {
			in := fine
			spoil(&in)
			_, err := w.service.Add(t.Context(), w.who, in)
			refusedFor(t, field, err)
		}
		for field, s := range map[string]social.JobSchedule{
			"cron": {Cron: "61 * * * *"}, "zone": {Cron: "@daily", Zone: "Local"}, "payload": {Cron: "@daily", Payload: json.RawMessage("{")}, "name": {Name: "a/b"},
		} {
			if s.Queue = "q"; s.Name == "" {
				s.Name = "s"
			}
			if s.Payload == nil {
				s.Payload = json.RawMessage("1")
			}
			_, err := w.service.SetSchedule(t.Context(), w.who, s)
			refusedFor(t, field, err)
		}
	})
}

func TestJobRequeuedDuringLeaseReplicationIsLeasedAgain(t *testing.T) {
	inBubble(t, func(t *testing.T, w *fixture) {
		w.add("slow")
		w.writeDelay.Store(int64(1500 * time.Millisecond))
		_, err := w.service.Lease(t.Context(), w.who, "q", 1, time.Second, 0)
		w.must(err)
		w.wantLeased("slow")
	})
}
