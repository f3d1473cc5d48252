// Package builtin runs background work for an account: it publishes scheduled posts, and runs
// exports and imports of any size. Each is a job in one of the account's queues, so it survives the
// loss of the node that accepted it, and can be monitored, retried and deleted like other jobs.
package builtin

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"sync"
	"time"

	"grapevine/services/content/posts"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/files"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/services/transfer/accountarchive"
	"grapevine/store"
)

// Jobs is the part of services/integrations/jobs that this service uses.
type Jobs interface {
	Order(ctx context.Context, who social.Identity, in social.NewJob, files []string) (social.Job, error)
	Ordered(ctx context.Context, who social.Identity, queue, once string) (social.Job, error)
	Get(ctx context.Context, who social.Identity, id string) (social.Job, error)
	Reschedule(ctx context.Context, who social.Identity, id string, at time.Time) (social.Job, error)
	SetProgress(ctx context.Context, who social.Identity, id string, p social.JobProgress) error
}

// Service enqueues built-in jobs and runs them. All its fields are required. It is safe for
// concurrent use.
type Service struct {
	Jobs    Jobs
	Posts   *posts.Service
	Takeout *accountarchive.Service
	Files   *files.Service
	// Hold holds a post for moderation.
	Hold func(context.Context, social.Identity, social.NewPost) (social.Job, error)
	Now  func() time.Time
}

func (s *Service) order(ctx context.Context, who social.Identity, job social.NewJob, payload any, files ...string) (_ social.Job, err error) {
	if job.Payload, err = social.JSON(payload); err != nil {
		return social.Job{}, fmt.Errorf("encode a job for %s: %w", job.Queue, err)
	}
	return s.Jobs.Order(ctx, who, job, files)
}

// lateness is how far in the past the time of a post may be, to allow for clock skew and retries.
const lateness = time.Minute

// Schedule schedules a post for publication. It rejects a post that could not be published now. A
// retry with the same key returns the first job, even after the scheduled time.
func (s *Service) Schedule(ctx context.Context, who social.Identity, n social.NewPost, at time.Time) (social.Job, error) {
	checked, err := s.checkPost(ctx, who, n, at)
	if err != nil {
		if first, missing := s.Jobs.Ordered(ctx, who, social.PostsQueue, n.Key); missing == nil {
			return first, nil
		}
		return social.Job{}, err
	}
	return s.order(ctx, who, social.NewJob{Queue: social.PostsQueue, RunAt: at, Once: n.Key}, schema.PendingPost(checked), checked.Media...)
}

// ScheduledPost returns the post that a job of Schedule will publish. It fails with NotFound for any other
// job, and for one that has ended.
func ScheduledPost(job social.Job) (n social.NewPost, err error) {
	if job.Queue != social.PostsQueue || job.State != social.JobWaiting || job.RunAt == nil {
		return n, social.Errorf(social.NotFound, "you have no scheduled post %q", job.ID)
	}
	return schema.DecodePendingPost(job.ID, job.Payload)
}

// Reschedule moves a scheduled post to another time. A poll keeps its duration if it was given one, and
// otherwise its end.
func (s *Service) Reschedule(ctx context.Context, who social.Identity, id string, at time.Time) (social.Job, error) {
	job, err := s.Jobs.Get(ctx, who, id)
	if err != nil {
		return job, err
	}
	n, err := ScheduledPost(job)
	if err = cmp.Or(err, s.Posts.CheckMove(n.Poll, at), s.checkTime(at)); err != nil {
		return job, err
	}
	return s.Jobs.Reschedule(ctx, who, id, at)
}

func (s *Service) checkTime(at time.Time) error {
	if wait := at.Sub(s.Now()); wait < -lateness || wait > social.MaxJobDelay {
		return social.InvalidField("publish_at", "must be within the next year; omit it to publish now")
	}
	return nil
}

func (s *Service) checkPost(ctx context.Context, who social.Identity, n social.NewPost, at time.Time) (social.NewPost, error) {
	if err := s.checkTime(at); err != nil {
		return n, err
	}
	n, err := s.Posts.Check(ctx, who, n, at)
	if err != nil && !errors.Is(err, social.ErrReview) {
		return n, err
	}
	return n, nil
}

// Publish runs a job created by Schedule.
func (s *Service) Publish(ctx context.Context, who social.Identity, job social.LeasedJob) (any, error) {
	d, err := schema.DecodePendingPost(job.ID, job.Payload)
	if err != nil {
		return nil, err
	}
	p, err := s.Posts.CreateScheduled(ctx, who, &d)
	if errors.Is(err, social.ErrReview) {
		held, err := s.Hold(ctx, who, d)
		return map[string]string{"held": held.ID}, err
	}
	return map[string]string{"post": p.ID}, err
}

// StartExport starts a job that exports who's account, which ref must name, to a file. If an export
// is already waiting, or was started with the same Idempotency-Key (once), it returns that job.
func (s *Service) StartExport(ctx context.Context, who social.Identity, ref, once string) (social.Job, error) {
	if err := s.Takeout.Check(ctx, who, ref, ""); err != nil {
		return social.Job{}, err
	}
	return s.order(ctx, who, social.NewJob{Queue: social.ExportsQueue, Key: "export", Once: once}, struct{}{})
}

// exported is the result of an export job. Nothing references the file, so it is deleted after a
// day, like the job.
type exported struct {
	File string `json:"file"`
	Size int64  `json:"size"`
}

// Export runs a job created by StartExport.
func (s *Service) Export(ctx context.Context, who social.Identity, _ social.LeasedJob) (any, error) {
	r, w := io.Pipe()
	var (
		f       files.File
		failed  error
		keeping sync.WaitGroup
	)
	keeping.Go(func() {
		f, failed = s.Files.Create(ctx, who.User, r, math.MaxInt64)
		r.CloseWithError(failed)
	})
	defer w.CloseWithError(io.ErrUnexpectedEOF) // in case the export panics
	w.CloseWithError(s.Takeout.Export(ctx, w, who, who.User))
	keeping.Wait()
	return exported{f.ID, f.Size}, failed
}

// OpenExport opens the file produced by a StartExport job, and also returns its id. It fails with
// Conflict if the job is not done.
func (s *Service) OpenExport(ctx context.Context, who social.Identity, ref, job string) (io.ReadSeekCloser, string, error) {
	var done exported
	if err := s.result(ctx, who, ref, job, social.ExportsQueue, "export", &done); err != nil {
		return nil, "", err
	}
	r, err := s.open(ctx, done.File)
	return r, done.File, err
}

// result reads the result of a job in a queue. what names such a job.
func (s *Service) result(ctx context.Context, who social.Identity, ref, job, queue, what string, into any) error {
	if err := s.Takeout.Check(ctx, who, ref, ""); err != nil {
		return err
	}
	j, err := s.Jobs.Get(ctx, who, job)
	if err == nil && j.State != social.JobDone { // another node may have reported it as done
		if known, err := s.Jobs.Get(consistency.Everyone(ctx), who, job); err == nil {
			j = known
		}
	}
	switch {
	case err != nil:
		return err
	case j.Queue != queue:
		return social.Errorf(social.NotFound, "you have no %s %.40q", what, job)
	case j.State != social.JobDone:
		return social.Errorf(social.Conflict, "the %s is not done; GET /v1/jobs/%s shows its state", what, j.ID)
	}
	if err := json.Unmarshal(j.Result, into); err != nil {
		return fmt.Errorf("job %s: %w", job, err)
	}
	return nil
}

func (s *Service) open(ctx context.Context, file string) (io.ReadSeekCloser, error) {
	r, err := s.Files.Open(ctx, file)
	if errors.Is(err, store.ErrNotFound) {
		err = social.Errorf(social.NotFound, "the file expired after a day; start again")
	}
	if err != nil {
		return nil, err
	}
	return r, nil
}

// upload is the payload of a job that imports a file.
type upload struct {
	File string `json:"file"`
	Size int64  `json:"size"`
	Type string `json:"type,omitempty"`
}

// StartImport stores the content of r, whose size the caller limits, and starts a job that imports
// it with accountarchive.Service.Import. If an import was started with the same Idempotency-Key (once), it
// returns that job.
func (s *Service) StartImport(ctx context.Context, r io.Reader, who social.Identity, ref, kind, once string) (social.Job, error) {
	if err := cmp.Or(s.Takeout.Check(ctx, who, ref, kind), txn.CheckKey(once)); err != nil {
		return social.Job{}, err
	}
	f, err := s.Files.Create(ctx, who.User, r, math.MaxInt64)
	if err != nil {
		return social.Job{}, err
	}
	return s.order(ctx, who, social.NewJob{Queue: social.ImportsQueue, Once: once}, upload{f.ID, f.Size, kind}, f.ID)
}

// Import runs a job created by StartImport.
func (s *Service) Import(ctx context.Context, who social.Identity, job social.LeasedJob) (any, error) {
	var u upload
	if err := json.Unmarshal(job.Payload, &u); err != nil {
		return nil, fmt.Errorf("job %s: %w", job.ID, err)
	}
	r, err := s.open(ctx, u.File)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	var reported time.Time
	done, failures, err := s.Takeout.ImportWith(ctx, r, who, who.User, u.Type, func(done, total int) {
		if now := s.Now(); now.Sub(reported) >= time.Second {
			reported = now
			_ = s.Jobs.SetProgress(ctx, who, job.ID, social.JobProgress{Done: done, Total: total}) // the import matters more
		}
	})
	var file files.File
	if err == nil && failures != nil {
		file, err = s.Files.Create(ctx, who.User, bytes.NewReader(failures), math.MaxInt64)
	}
	return brief(imported{done, file.ID}), err
}

// imported is the result of an import job. Like an export, its file is deleted after a day.
type imported struct {
	social.Imported
	Failures string `json:"failures_file,omitempty"`
}

// OpenFailures is like OpenExport, for the rows of a CSV file that a StartImport job has skipped.
func (s *Service) OpenFailures(ctx context.Context, who social.Identity, ref, job string) (io.ReadSeekCloser, string, error) {
	var done imported
	if err := s.result(ctx, who, ref, job, social.ImportsQueue, "import", &done); err != nil {
		return nil, "", err
	}
	if done.Failures == "" {
		return nil, "", social.Errorf(social.NotFound, "no row of the import has failed")
	}
	r, err := s.open(ctx, done.Failures)
	return r, done.Failures, err
}

// brief drops failed rows and then details from the end of an import's result until it fits into a job result.
func brief(done imported) imported {
	fits := func() bool {
		b, _ := social.JSON(done)
		return len(b) <= social.MaxJobResult
	}
	for len(done.Failed) > 0 && !fits() {
		done.Failed = done.Failed[:len(done.Failed)*3/4]
	}
	for i := len(done.Skipped) - 1; i >= 0 && !fits(); i-- {
		done.Skipped[i].Detail = ""
	}
	return done
}
