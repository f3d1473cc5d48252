package jobs_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

func TestPausedQueueLeasesNoJobsUntilResumed(t *testing.T) {
	inBubble(t, func(t *testing.T, w *fixture) {
		w.add("begun")
		begun := w.wantLeased("begun")
		w.add("before")
		time.Sleep(time.Second)
		w.must(w.service.Pause(t.Context(), w.who, "q"))
		w.wantLeased()
		w.finish(begun)
		w.add("during")
		w.start("b")
		w.lead("b")
		if w.wantLeased(); !w.queue().Paused {
			t.Errorf("the queue is %+v", w.queue())
		}
		var got []social.LeasedJob
		var worker sync.WaitGroup
		worker.Go(func() { got = w.lease(5, time.Minute) })
		time.Sleep(12 * time.Second)
		resumed := time.Now()
		w.must(w.service.Resume(t.Context(), w.who, "q"))
		worker.Wait()
		if !slices.Equal(payloads(got), []string{"before", "during"}) || time.Since(resumed) > 0 {
			t.Errorf("%s after the pause the worker got %q", time.Since(resumed), payloads(got))
		}

		w.must(w.service.Pause(t.Context(), w.who, "q"))
		w.must(w.service.DeleteQueue(t.Context(), w.who, "q"))
		w.add("in a new queue")
		w.wantLeased("in a new queue")
		refusedFor(t, "queue", w.service.Pause(t.Context(), w.who, social.HeldQueue))
	})
}

func TestAllDeadJobsAreRetriedOnceOverSeveralCalls(t *testing.T) {
	inBubble(t, func(t *testing.T, w *fixture) {
		giveUp := func() (n int) {
			for leased := w.lease(100, 0); len(leased) > 0; leased = w.lease(100, 0) {
				for _, j := range leased {
					_, err := w.service.GiveUp(t.Context(), w.who, j.ID, j.Lease, "no")
					w.must(err)
					n++
				}
			}
			return n
		}
		for i := range 3 {
			batch := numbered(90)
			batch[0].Key = fmt.Sprint(i)
			_, err := w.service.AddBatch(t.Context(), w.who, "q", "", batch)
			w.must(err)
		}
		giveUp()
		w.rows.Fail(func(keys []store.Key, write bool) error { // large writes take long
			if write && len(keys) > 100 {
				w.mu.Lock()
				defer w.mu.Unlock()
				w.passed += 3 * time.Second
			}
			return nil
		})
		retried, redone, calls := 0, 0, 0
		for done := (social.RetriedJobs{}); calls == 0 || done.Next != ""; calls++ {
			var err error
			done, err = w.service.RetryDead(t.Context(), w.who, "q", done.Next)
			w.must(err)
			retried, redone = retried+done.Retried, redone+giveUp()
		}
		if retried != 270 || redone != 270 || calls != 3 {
			t.Errorf("%d calls retried %d jobs, of which workers got %d", calls, retried, redone)
		}
		_, err := w.service.RetryDead(t.Context(), w.who, "q", "nonsense")
		refusedFor(t, "after", err)
	})
}

func TestSnoozeDoesNotUseAnAttempt(t *testing.T) {
	inBubble(t, func(t *testing.T, w *fixture) {
		j := w.add("one", func(j *social.NewJob) { j.MaxAttempts = 1 })
		for range 3 {
			leased := w.wantLeased("one")[0]
			for range 2 { // the reply may be lost
				now, err := w.service.Snooze(t.Context(), w.who, j.ID, leased.Lease, time.Minute)
				if err != nil || leased.Attempt != 1 || now.State != social.JobWaiting || now.Attempts != 0 || now.Errors != nil {
					t.Fatalf("after attempt %d the job is %+v, %v", leased.Attempt, now, err)
				}
			}
			_, err := w.service.Fail(t.Context(), w.who, j.ID, leased.Lease, "", nil)
			refusedWith(t, social.Conflict, err)
			time.Sleep(59 * time.Second)
			w.wantLeased()
			time.Sleep(time.Second)
		}
	})
}

func TestAJobKeepsTheErrorsOfItsLatestAttempts(t *testing.T) {
	inBubble(t, func(t *testing.T, w *fixture) {
		j := w.add("one", func(j *social.NewJob) { j.MaxAttempts = 50 })
		for i := range social.MaxJobErrors {
			_, err := w.service.Fail(t.Context(), w.who, j.ID, w.wantLeased("one")[0].Lease, fmt.Sprint("error ", i+1), new(time.Duration))
			w.must(err)
		}
		w.wantLeased("one")
		time.Sleep(61 * time.Second) // the lease expires
		dead, err := w.service.GiveUp(t.Context(), w.who, j.ID, w.wantLeased("one")[0].Lease, "hopeless")
		if err != nil || dead.State != social.JobDead || dead.Attempts != 22 {
			t.Fatalf("the job that was given up is %+v, %v", dead, err)
		}
		_, err = w.service.RetryDead(t.Context(), w.who, "q", "")
		w.must(err)
		w.finish(w.wantLeased("one"))
		j, err = w.service.Get(t.Context(), w.who, j.ID)
		w.must(err)
		last := social.JobError{Attempt: 22, At: *dead.FinishedAt, Error: "hopeless"}
		if e := j.Errors; len(e) != social.MaxJobErrors || e[0].Error != "error 3" || e[18].Attempt != 21 || e[19] != last || j.Error != "" {
			t.Errorf("the finished job has the error %q, and before %+v", j.Error, e)
		}
	})
}

func TestScheduleIsRemovedAfterLastRun(t *testing.T) {
	inBubble(t, func(t *testing.T, w *fixture) { // it is New Year 2000
		for name, cron := range map[string]string{"once": "2 0 1 1 * 2000", "often": "@every 70s"} {
			_, err := w.service.SetSchedule(t.Context(), w.who, social.JobSchedule{Queue: "q", Name: name, Cron: cron, Payload: json.RawMessage(`"` + name + `"`)})
			w.must(err)
		}
		time.Sleep(3 * time.Minute)
		w.wantLeased("often", "once", "often")
		left, err := w.service.Schedules(t.Context(), w.who, "q")
		if err != nil || len(left) != 1 || len(w.rows.Keys(schema.FamilySchedule)) != 1 {
			t.Errorf("the schedules are %+v, %v", left, err)
		}
	})
}

// Rows arrive in any order when an owner that has lost its disk catches up.
func TestJobsWithoutAQueueAreKeptWhileANodeIsCutOff(t *testing.T) {
	inBubble(t, func(t *testing.T, w *fixture) {
		w.isSplit.Store(true)
		w.add("first")
		queue, place := schema.Queue(w.who.User, "q"), w.rows.Keys(schema.FamilyJobPlace)[0]
		for i, m := range []store.Mutation{{Key: queue, Op: store.Remove}, {Key: place, Op: store.Put}} {
			w.lead([]string{"b", "a"}[i]) // so that the leader has never seen the queue
			_, err := w.rows.Write(t.Context(), store.Write{Mutations: []store.Mutation{m}})
			w.must(err)
		}
		for _, want := range []int{1, 0} {
			time.Sleep(5 * time.Minute)
			if got := len(w.rows.Keys(schema.FamilyJob)); got != want {
				t.Errorf("%d jobs, want %d", got, want)
			}
			w.isSplit.Store(false)
		}
	})
}

func TestLeaderFindsJobsThatArrivedBeforeTheirQueue(t *testing.T) {
	inBubble(t, func(t *testing.T, w *fixture) {
		w.add("early")
		write := func(op store.Op) {
			_, err := w.rows.Write(t.Context(), store.Write{Mutations: []store.Mutation{{Key: schema.Queue(w.who.User, "q"), Op: op}}})
			w.must(err)
		}
		w.lead("b")
		write(store.Remove)
		w.lead("a")
		write(store.Put)
		w.wantLeased("early")
	})
}
