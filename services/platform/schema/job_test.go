package schema_test

import (
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"grapevine/crdt/causal"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

func anyPlace(t *rapid.T) schema.JobPlace {
	p := schema.JobPlace{
		State: rapid.SampledFrom([]social.JobState{social.JobWaiting, social.JobLeased, social.JobDone, social.JobDead}).Draw(t, "state"),
		Job:   social.DerivedID(7, at, rapid.StringMatching("[a-z]{2}").Draw(t, "job")),
	}
	if p.State == social.JobLeased {
		p.Lease = rapid.StringMatching(`[1-9]\.[A-Z2-7]{13}`).Draw(t, "lease")
		return p
	}
	p.At = time.UnixMilli(rapid.Int64Range(0, 1<<43).Draw(t, "at")).UTC()
	if p.State == social.JobWaiting {
		p.Priority = rapid.IntRange(-social.MaxJobPriority, social.MaxJobPriority).Draw(t, "priority")
	}
	return p
}

func TestWaitingJobsSortInLeaseOrder(t *testing.T) {
	t.Parallel()
	user := social.NewID(7, at)
	rapid.Check(t, func(t *rapid.T) {
		a, b := anyPlace(t), anyPlace(t)
		for _, p := range []schema.JobPlace{a, b} {
			owner, queue, again, ok := schema.SplitPlace(p.Key(user, "q"))
			if !ok || owner != user || queue != "q" || again != p {
				t.Fatalf("%+v comes back as %+v, %v", p, again, ok)
			}
		}
		if a.State != social.JobWaiting || b.State != social.JobWaiting || a == b {
			return
		}
		first := a.Priority > b.Priority || a.Priority == b.Priority && (a.At.Before(b.At) || a.At.Equal(b.At) && a.Job < b.Job)
		if (a.Text() < b.Text()) != first {
			t.Fatalf("%+v lies at %s, %+v at %s", a, a.Text(), b, b.Text())
		}
		if a.Priority > b.Priority && (schema.AfterPriority(a.Priority) < a.Text() || schema.AfterPriority(a.Priority) > b.Text()) {
			t.Fatalf("%s is not between %s and %s", schema.AfterPriority(a.Priority), a.Text(), b.Text())
		}
	})
}

func FuzzDecodeJob(f *testing.F) {
	j := schema.JobRecord{ID: social.NewID(7, at), Queue: "q", Payload: []byte("1"), JobStatus: schema.JobStatus{State: social.JobDone, At: at}, Result: []byte("2")}
	m := schema.NewJob(j.ID, j)
	f.Add(m.Value, m.Fields[0].Value)
	f.Fuzz(func(t *testing.T, value, status []byte) {
		got, err := schema.DecodeJob(j.ID, withField(value, schema.FieldJobStatus, status))
		if refused(t, err) {
			return
		}
		made := schema.NewJob(j.ID, got)
		row := born(made.Value)
		slices.SortFunc(made.Fields, func(a, b store.FieldValue) int { return int(a.ID) - int(b.ID) })
		for i, field := range made.Fields {
			row.Fields = append(row.Fields, row.Update(causal.Dot{Replica: 1, Seq: uint64(i) + 2}, 2, field.ID, field.Value).Fields...)
		}
		again, err := schema.DecodeJob(j.ID, row)
		same(t, got, again, err)
	})
}
