package jobs_test

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/services/integrations/jobs"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/servicetest"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

func once(key string) func(*social.NewJob) { return func(j *social.NewJob) { j.Once = key } }

func TestBatchIsAddedAtomicallyAndInOrder(t *testing.T) {
	inBubble(t, func(t *testing.T, w *fixture) {
		waiting := w.add("waiting", func(j *social.NewJob) { j.Key = "taken" })
		time.Sleep(time.Millisecond)
		batch := numbered(6)
		batch[1].Key, batch[2].Key, batch[4].Key, batch[5].Priority = "taken", "twice", "twice", 101
		_, err := w.service.AddBatch(t.Context(), w.who, "q", "", batch)
		refusedFor(t, "jobs[5].priority", err)
		_, err = w.service.AddBatch(t.Context(), w.who, "q", "", numbered(social.MaxJobsAdded+1))
		refusedFor(t, "jobs", err)

		batch[5].Priority = 0
		_, before := w.rows.Counts()
		added, err := w.service.AddBatch(t.Context(), w.who, "q", "", batch)
		w.must(err)
		if _, after := w.rows.Counts(); after != before+1 || len(added) != 6 || added[1].ID != waiting.ID || added[4].ID != added[2].ID {
			t.Errorf("%d writes added %+v", after-before, added)
		}
		synctest.Wait()
		w.wantLeased("waiting", "0", "2", "3", "5")
	})
}

func TestARepeatedBatchReturnsItsJobsAndAddsNone(t *testing.T) {
	inBubble(t, func(t *testing.T, w *fixture) {
		first, err := w.service.AddBatch(t.Context(), w.who, "q", "k", numbered(3))
		w.must(err)
		w.finish(w.wantLeased("0", "1", "2"))
		again, err := w.service.AddBatch(t.Context(), w.who, "q", "k", numbered(3))
		w.must(err)
		for i, j := range again {
			if j.ID != first[i].ID || j.State != social.JobDone || len(again) != 3 {
				t.Errorf("job %s was repeated as %+v", first[i].ID, j)
			}
		}
		w.wantLeased()
	})
}

func TestEveryNodeDerivesTheSameIDFromAnIdempotencyKey(t *testing.T) {
	inBubble(t, func(t *testing.T, w *fixture) {
		made := w.add("one", once("k"))
		if read, err := w.service.Get(t.Context(), w.who, made.ID); err != nil || !reflect.DeepEqual(read, made) || time.Since(made.CreatedAt) > time.Millisecond {
			t.Errorf("job %+v is read as %+v, %v", made, read, err)
		}
		time.Sleep(time.Minute)
		other := jobs.New(jobs.Config{Rows: servicetest.New(nil)})
		if duplicate, err := other.Add(t.Context(), w.who, social.NewJob{Queue: "q", Payload: made.Payload, Once: "k"}); err != nil || duplicate.ID != made.ID {
			t.Errorf("another node made %s, %v, want %s", duplicate.ID, err, made.ID)
		}
		if w.add("two", once("other")).ID == made.ID {
			t.Error("two keys have one id")
		}
	})
}

func TestIdempotencyKeyPreservesOrderWithinMillisecond(t *testing.T) {
	inBubble(t, func(t *testing.T, w *fixture) {
		want := strings.Fields("a b key-c key-d key-e f key-g h key-i key-j")
		for _, text := range want {
			time.Sleep(10 * time.Microsecond)
			if strings.HasPrefix(text, "key") {
				w.add(text, once(text))
			} else {
				w.add(text)
			}
		}
		synctest.Wait()
		w.wantLeased(want...)
	})
}

func TestAnIdempotencyKeyLastsTwoDaysAndAsLongAsItsJob(t *testing.T) {
	inBubble(t, func(t *testing.T, w *fixture) {
		const many = 400 // writes, some of which look for expired keys
		for i := range many {
			w.add("any", once(fmt.Sprint(i)))
		}
		if kept := len(w.rows.Keys(schema.FamilyIdempotency)); kept != many {
			t.Errorf("%d of %d new keys are kept", kept, many)
		}
		first := w.add("first", once("k"))
		key := txn.Once{User: w.who.User, Scope: "job", Key: "k"}.Row()
		_, err := w.rows.Write(t.Context(), store.Write{Mutations: []store.Mutation{{Key: key, Op: store.Remove}}})
		w.must(err)
		if again := w.add("again", once("k")); !reflect.DeepEqual(again, first) {
			t.Errorf("job %+v was replaced by %+v", first, again)
		}
	})
}

func TestIdempotencyKeyRemembersDeduplicatedJob(t *testing.T) {
	inBubble(t, func(t *testing.T, w *fixture) {
		keyed := func(j *social.NewJob) { j.Key = "k" }
		first := w.add("first", keyed)
		w.add("second", keyed, once("request"))
		w.finish(w.wantLeased("first"))
		if again := w.add("second", keyed, once("request")); again.ID != first.ID {
			t.Errorf("the repeated request made job %s beside %s", again.ID, first.ID)
		}
	})
}
