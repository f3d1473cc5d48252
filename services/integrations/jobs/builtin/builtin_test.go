package builtin_test

import (
	"context"
	"encoding/json"
	"io"
	"strings"
	"testing"
	"time"

	"grapevine/services/accounts/graph"
	"grapevine/services/accounts/users"
	"grapevine/services/content/media"
	"grapevine/services/content/posts"
	"grapevine/services/feeds/filters"
	"grapevine/services/feeds/lists"
	"grapevine/services/feeds/notify"
	"grapevine/services/integrations/jobs"
	"grapevine/services/integrations/jobs/builtin"
	"grapevine/services/platform/files"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/secrets"
	"grapevine/services/platform/servicetest"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/services/transfer/accountarchive"
	"grapevine/store"
)

// fixture has the real services on one store, and a clock that tests set. Tests run jobs manually.
type fixture struct {
	*builtin.Service
	t        *testing.T
	at       time.Time
	rows     *servicetest.Store
	ada, bob social.Identity
}

func newFixture(t *testing.T) *fixture {
	t.Parallel()
	w := &fixture{t: t, at: time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)}
	now := func() time.Time { return w.at }
	w.rows = servicetest.New(now)
	accounts, err := users.New(users.Config{Secrets: secrets.NewKeyring(secrets.Secret{1}), Rows: w.rows, Now: now, HashCost: users.Cost{Memory: 8, Time: 1, Threads: 1}})
	w.must(err)
	relations := graph.New(graph.Config{Rows: w.rows, Users: accounts, Now: now})
	postService := posts.New(posts.Config{Rows: w.rows, Users: accounts, Now: now})
	kept := files.New(files.Config{Rows: w.rows, Blocks: &servicetest.Blocks{}, Now: now})
	w.Service = &builtin.Service{
		Jobs: jobs.New(jobs.Config{Rows: w.rows, Now: now}), Posts: postService, Files: kept, Now: now,
		Takeout: &accountarchive.Service{
			Rows: w.rows, Users: accounts, Posts: postService, Graph: relations, Jobs: jobs.New(jobs.Config{Rows: w.rows, Now: now}), Now: now,
			Lists:         lists.New(lists.Config{Rows: w.rows, Users: accounts, Relations: relations, Now: now}),
			Filters:       &filters.Service{Rows: w.rows, Now: now},
			Media:         media.New(media.Config{Rows: w.rows, Files: kept, Dir: t.TempDir()}),
			Notifications: notify.New(notify.Config{Rows: w.rows, Users: accounts}),
		},
	}
	for name, who := range map[string]*social.Identity{"ada": &w.ada, "bob": &w.bob} {
		s, err := accounts.Create(t.Context(), social.NewUser{Username: name, Password: "correct horse"})
		w.must(err)
		who.User = s.User.ID
	}
	return w
}

func (w *fixture) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *fixture) refused(kind social.Kind, err error) {
	w.t.Helper()
	if social.KindOf(err) != kind {
		w.t.Errorf("got %v, want an error of kind %d", err, kind)
	}
}

// do makes an attempt at a job, records that it is done, and returns its result.
func (w *fixture) do(work jobs.Work, who social.Identity, j social.Job) string {
	w.t.Helper()
	result, err := work(w.t.Context(), who, social.LeasedJob{ID: j.ID, Payload: j.Payload})
	w.must(err)
	done := schema.JobRecord{ID: j.ID, JobStatus: schema.JobStatus{State: social.JobDone, At: w.at}}
	done.Result, err = json.Marshal(result)
	w.must(err)
	_, err = w.rows.Write(w.t.Context(), store.Write{Mutations: []store.Mutation{schema.ChangedJob(who.User, done)}})
	w.must(err)
	return string(done.Result)
}

func (w *fixture) hasPosts(want int) {
	w.t.Helper()
	if got := len(w.rows.Keys(schema.FamilyPost)); got != want {
		w.t.Errorf("there are %d posts, want %d", got, want)
	}
}

func TestScheduledPostIsPublishedOnceDespiteRetries(t *testing.T) {
	w := newFixture(t)
	post, at := social.NewPost{Text: "good morning", Key: "k"}, w.at.Add(time.Hour)
	j, err := w.Schedule(t.Context(), w.ada, post, at)
	if err != nil || j.Queue != social.PostsQueue || !j.RunAt.Equal(at) {
		t.Fatalf("the job is %+v, %v", j, err)
	}
	w.hasPosts(0)
	w.at = at.Add(time.Hour)
	if first, second := w.do(w.Publish, w.ada, j), w.do(w.Publish, w.ada, j); first != second {
		t.Errorf("two attempts published %s and %s", first, second)
	}
	if again, err := w.Schedule(t.Context(), w.ada, post, at); err != nil || again.ID != j.ID {
		t.Errorf("the repeated request returned %+v, %v, want job %s", again, err, j.ID)
	}
	w.hasPosts(1)
}

func TestExpiredKeySchedulesAnotherPost(t *testing.T) {
	w := newFixture(t)
	for n := range 2 {
		w.at = w.at.AddDate(0, 0, 7)
		j, err := w.Schedule(t.Context(), w.ada, social.NewPost{Text: "a new week", Key: "monday"}, w.at)
		w.must(err)
		w.do(w.Publish, w.ada, j)
		w.hasPosts(n + 1)
		_, err = w.rows.Write(t.Context(), store.Write{Mutations: []store.Mutation{
			{Key: txn.Once{User: w.ada.User, Scope: social.PostsQueue, Key: "monday"}.Row(), Op: store.Remove},
			{Key: schema.Job(w.ada.User, j.ID), Op: store.Remove},
		}})
		w.must(err)
	}
}

func TestUnpublishablePostIsNotScheduled(t *testing.T) {
	w := newFixture(t)
	for text, in := range map[string]time.Duration{"late": -time.Hour, "early": social.MaxJobDelay + time.Hour, "": time.Hour} {
		_, err := w.Schedule(t.Context(), w.ada, social.NewPost{Text: text, Key: text}, w.at.Add(in))
		w.refused(social.Invalid, err)
	}
	if left := w.rows.Keys(schema.FamilyJob); len(left) > 0 {
		t.Errorf("there are jobs: %v", left)
	}
}

func TestOwnerDownloadsFinishedExportAndImportsItOnce(t *testing.T) {
	w := newFixture(t)
	ctx := t.Context()
	_, err := w.Posts.Create(ctx, w.ada, social.NewPost{Text: "worth keeping"})
	w.must(err)
	_, err = w.StartExport(ctx, w.bob, "@ada", "")
	w.refused(social.Forbidden, err)
	export, err := w.StartExport(ctx, w.ada, "@ada", "k")
	w.must(err)
	if other, err := w.StartExport(ctx, w.ada, "@ada", ""); err != nil || other.ID != export.ID {
		t.Errorf("export %s, %v, waits beside %s", other.ID, err, export.ID)
	}
	_, _, err = w.OpenExport(ctx, w.ada, "@ada", export.ID)
	w.refused(social.Conflict, err)
	w.do(w.Export, w.ada, export)
	if again, err := w.StartExport(ctx, w.ada, "@ada", "k"); err != nil || again.ID != export.ID {
		t.Errorf("the repeated request returned %s, %v, want %s", again.ID, err, export.ID)
	}
	_, _, err = w.OpenExport(ctx, w.bob, "@bob", export.ID)
	w.refused(social.NotFound, err)

	var imports [2]social.Job
	for i := range imports {
		file, _, err := w.OpenExport(ctx, w.ada, "@ada", export.ID)
		w.must(err)
		imports[i], err = w.StartImport(ctx, file, w.bob, "@bob", "", "k")
		w.must(err)
		w.must(file.Close())
		if result := w.do(w.Import, w.bob, imports[i]); !strings.Contains(result, `"complete":true`) || imports[i].ID != imports[0].ID {
			t.Errorf("import %s, after %s, ended with %s", imports[i].ID, imports[0].ID, result)
		}
	}
	w.hasPosts(2)
	_, _, err = w.OpenExport(ctx, w.bob, "@bob", imports[0].ID)
	w.refused(social.NotFound, err)
}

func TestInterruptedUploadCreatesNoJob(t *testing.T) {
	w := newFixture(t)
	r, pipe := io.Pipe()
	pipe.CloseWithError(context.Canceled)
	if j, err := w.StartImport(t.Context(), r, w.ada, "@ada", "", ""); err == nil || len(w.rows.Keys(schema.FamilyJob)) > 0 {
		t.Errorf("it made %+v, %v", j, err)
	}
}
