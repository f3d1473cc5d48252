package httpapi

import (
	"context"
	"encoding/json"
	"io"
	"strings"
	"time"

	"grapevine/services/social"
)

var (
	thumbnail = social.Job{ID: postID, Queue: "thumbnails", State: social.JobWaiting, Payload: json.RawMessage(`{"a":1}`), MaxAttempts: 10, CreatedAt: madeAt, RunAt: &madeAt}
	leased    = social.LeasedJob{ID: postID, Lease: "1.x", Payload: json.RawMessage("1"), Attempt: 1, MaxAttempts: 10, LeasedUntil: madeAt}
	nightly   = social.JobSchedule{Name: "nightly", Queue: "thumbnails", Cron: "@daily", Zone: "UTC", Payload: json.RawMessage("1"), NextAt: madeAt}
)

type fakeJobs struct{ *fakeBackend }

func (f fakeJobs) Add(ctx context.Context, who social.Identity, in social.NewJob) (social.Job, error) {
	j := thumbnail
	j.Payload, j.MaxAttempts, j.Key = in.Payload, in.MaxAttempts, in.Key+in.Once
	return j, f.recordRefs(in.Queue).write(ctx, who)
}

func (f fakeJobs) AddBatch(ctx context.Context, who social.Identity, queue, once string, jobs []social.NewJob) ([]social.Job, error) {
	j := thumbnail
	j.Payload, j.Key = jobs[len(jobs)-1].Payload, once
	return []social.Job{j}, f.recordRefs(queue).write(ctx, who)
}

func (f fakeJobs) GiveUp(ctx context.Context, who social.Identity, id, lease, why string) (social.Job, error) {
	j := thumbnail
	j.State, j.Errors = social.JobDead, []social.JobError{{Attempt: 1, At: madeAt, Error: why}}
	return j, f.recordRefs(id).write(ctx, who)
}

func (f fakeJobs) Snooze(ctx context.Context, who social.Identity, id, lease string, pause time.Duration) (social.Job, error) {
	j, at := thumbnail, madeAt.Add(pause)
	j.RunAt = &at
	return j, f.recordRefs(id).write(ctx, who)
}

func (f fakeJobs) Pause(ctx context.Context, who social.Identity, queue string) error {
	return f.recordRefs(queue).write(ctx, who)
}

func (f fakeJobs) Resume(ctx context.Context, who social.Identity, queue string) error {
	return f.recordRefs(queue).write(ctx, who)
}

func (f fakeJobs) RetryDead(ctx context.Context, who social.Identity, queue, cursor string) (social.RetriedJobs, error) {
	done := social.RetriedJobs{Retried: 2}
	if cursor == "" {
		done.Next = "x/more"
	}
	return done, f.recordRefs(queue).write(ctx, who)
}

func (f fakeJobs) Lease(ctx context.Context, who social.Identity, queue string, most int, lease, _ time.Duration) ([]social.LeasedJob, error) {
	j := leased
	j.MaxAttempts, j.LeasedUntil = most, madeAt.Add(lease)
	return []social.LeasedJob{j}, f.recordRefs(queue).write(ctx, who)
}

func (f fakeJobs) Complete(ctx context.Context, who social.Identity, id, lease string, result json.RawMessage) (social.Job, error) {
	j := thumbnail
	j.Result = result
	return j, f.recordRefs(id).write(ctx, who)
}

func (f fakeJobs) Fail(ctx context.Context, who social.Identity, id, lease, why string, pause *time.Duration) (social.Job, error) {
	j := thumbnail
	if j.Error = why; pause != nil {
		j.Error += pause.String()
	}
	return j, f.recordRefs(id).write(ctx, who)
}

func (f fakeJobs) Extend(ctx context.Context, who social.Identity, id, lease string, by time.Duration) (social.Job, error) {
	j, until := thumbnail, madeAt.Add(by)
	j.LeasedUntil = &until
	return j, f.recordRefs(id).write(ctx, who)
}

func (f fakeJobs) Get(ctx context.Context, who social.Identity, id string) (social.Job, error) {
	return thumbnail, f.recordRefs(id).do(ctx, who, social.PageRequest{})
}

func (f fakeJobs) Retry(ctx context.Context, who social.Identity, id string) (social.Job, error) {
	return thumbnail, f.recordRefs(id).write(ctx, who)
}

func (f fakeJobs) Delete(ctx context.Context, who social.Identity, id string) error {
	return f.recordRefs(id).write(ctx, who)
}

func (f fakeJobs) List(ctx context.Context, who social.Identity, queue string, state social.JobState, pageReq social.PageRequest) (social.Page[social.Job], error) {
	j := thumbnail
	j.State = state
	return social.Page[social.Job]{Items: []social.Job{j}, Next: "more"}, f.recordRefs(queue).do(ctx, who, pageReq)
}

func (f fakeJobs) Queues(ctx context.Context, who social.Identity) ([]social.Queue, error) {
	return []social.Queue{{Name: "thumbnails", Waiting: 3, Oldest: 7}}, f.do(ctx, who, social.PageRequest{})
}

func (f fakeJobs) DeleteQueue(ctx context.Context, who social.Identity, queue string) error {
	return f.recordRefs(queue).write(ctx, who)
}

func (f fakeJobs) Schedules(ctx context.Context, who social.Identity, queue string) ([]social.JobSchedule, error) {
	return []social.JobSchedule{nightly}, f.recordRefs(queue).do(ctx, who, social.PageRequest{})
}

func (f fakeJobs) SetSchedule(ctx context.Context, who social.Identity, in social.JobSchedule) (social.JobSchedule, error) {
	in.NextAt = madeAt
	return in, f.recordRefs(in.Queue, in.Name).write(ctx, who)
}

func (f fakeJobs) DeleteSchedule(ctx context.Context, who social.Identity, queue, name string) error {
	return f.recordRefs(queue, name).write(ctx, who)
}

func (f fakeJobs) Authenticate(context.Context, string) (social.Identity, error) {
	return social.Identity{}, social.Errorf(social.Unauthenticated, "no such token")
}

func (f fakeJobs) NewToken(ctx context.Context, who social.Identity, queue, description, once string) (social.WorkerToken, error) {
	return social.WorkerToken{ID: postID, Queue: queue, Description: description, CreatedAt: madeAt, Token: once}, f.recordRefs(queue).write(ctx, who)
}

func (f fakeJobs) Tokens(ctx context.Context, who social.Identity, queue string) ([]social.WorkerToken, error) {
	return []social.WorkerToken{{ID: postID, Queue: queue, CreatedAt: madeAt}}, f.recordRefs(queue).do(ctx, who, social.PageRequest{})
}

func (f fakeJobs) RevokeToken(ctx context.Context, who social.Identity, queue, id string) error {
	return f.recordRefs(queue, id).write(ctx, who)
}

type fakeBackground struct{ *fakeBackend }

func (f fakeBackground) Schedule(ctx context.Context, who social.Identity, in social.NewPost, at time.Time) (social.Job, error) {
	return thumbnail, f.recordRefs(in.Text+in.Key+at.Format(time.DateOnly)).write(ctx, who)
}

func (f fakeBackground) StartExport(ctx context.Context, who social.Identity, ref, once string) (social.Job, error) {
	j := thumbnail
	j.Key = once
	return j, f.recordRefs(ref).write(ctx, who)
}

func (f fakeBackground) OpenExport(ctx context.Context, who social.Identity, ref, job string) (io.ReadSeekCloser, string, error) {
	err := f.recordRefs(ref, job).do(ctx, who, social.PageRequest{})
	return struct {
		io.ReadSeeker
		io.Closer
	}{strings.NewReader("{}\n"), io.NopCloser(nil)}, postID, err
}

func (f fakeBackground) StartImport(ctx context.Context, r io.Reader, who social.Identity, ref, kind, once string) (social.Job, error) {
	file, _ := io.ReadAll(r)
	j := thumbnail
	j.Key = kind + string(file) + once
	return j, f.recordRefs(ref).write(ctx, who)
}
