package accountarchive_test

import (
	"strings"
	"testing"
	"time"

	"grapevine/services/platform/ratelimit"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

func (w *world) schedule(who social.Identity, n social.NewPost, in time.Duration) {
	w.t.Helper()
	n, err := w.posts.Check(w.t.Context(), who, n, w.at.Add(in))
	w.must(err)
	_, err = w.jobs.Order(w.t.Context(), who, social.NewJob{Queue: social.PostsQueue, RunAt: w.at.Add(in), Payload: schema.Document(schema.PendingPost(n))}, nil)
	w.must(err)
}

func (w *world) scheduled(who social.Identity) []social.Job {
	w.t.Helper()
	page, err := w.jobs.List(w.t.Context(), who, social.PostsQueue, social.JobWaiting, social.PageRequest{})
	w.must(err)
	return page.Items
}

// wantScheduled imports a file, and checks how many posts the account then has scheduled, and how many were skipped for a reason.
func (w *world) wantScheduled(who social.Identity, file string, waiting int, reason string, skips int) {
	w.t.Helper()
	if done := w.importFile(who, file); len(w.scheduled(who)) != waiting || skipped(done, "scheduled-post", reason) != skips {
		w.t.Errorf("%d posts are scheduled after %+v, want %d, and %d skipped as %s", len(w.scheduled(who)), done, waiting, skips, reason)
	}
}

func (w *world) set(k store.Key, fields ...store.FieldValue) {
	w.t.Helper()
	_, err := w.rows.Write(w.t.Context(), store.Write{Mutations: []store.Mutation{schema.Set(k, fields...)}})
	w.must(err)
}

func TestAnImportSchedulesNoPostThatMayHaveBeenPublishedOrCancelled(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	ann, mia := w.signUp("ann"), w.signUp("mia")
	w.schedule(ann, social.NewPost{Text: "soon"}, time.Minute)
	w.schedule(ann, social.NewPost{Text: "later"}, 30*24*time.Hour)
	file := w.export(ann)
	w.wantScheduled(ann, file, 2, social.SkipExists, 2)

	w.at = w.at.Add(time.Minute)
	w.wantScheduled(mia, file, 1, social.SkipNotImportable, 1)
	w.wantScheduled(mia, file, 1, social.SkipExists, 1)
	w.wantScheduled(ann, w.export(mia), 2, social.SkipExists, 1)

	w.must(w.jobs.Delete(t.Context(), mia, w.scheduled(mia)[0].ID))
	w.must(w.jobs.Delete(t.Context(), ann, w.scheduled(ann)[1].ID))
	w.at = w.at.Add(7 * 24 * time.Hour)
	for i := range 200 { // these remove expired idempotency keys
		w.post(mia, social.NewPost{Text: "more", Key: time.Duration(i).String()})
	}
	w.wantScheduled(mia, file, 0, social.SkipExists, 1)
	w.wantScheduled(ann, file, 1, social.SkipNotImportable, 1)
}

func TestAnImportedScheduledPostDoesNotGoToANamesake(t *testing.T) {
	t.Parallel()
	old, w := newWorld(t), newWorld(t)
	ann, _, _ := old.signUp("ann"), old.signUp("bob"), w.signUp("bob")
	old.schedule(ann, social.NewPost{Text: "hello @bob"}, time.Hour)
	old.schedule(ann, social.NewPost{Text: "psst @bob", Visibility: social.Direct}, time.Hour)
	old.schedule(ann, social.NewPost{Text: "psst", Visibility: social.Followers, To: []string{"@bob"}}, time.Hour)
	old.wantScheduled(old.signUp("mia"), old.export(ann), 3, social.SkipInvalid, 0)
	mia := w.signUp("mia")
	w.wantScheduled(mia, old.export(ann), 1, social.SkipInvalid, 2)
	if mentioned := w.mentionedBy(mia, w.scheduled(mia)[0]); len(mentioned) > 0 {
		t.Errorf("the public post mentions %v", mentioned)
	}
}

func TestAResetDisablesExportedPostsButNotLaterImports(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	ann, mia := w.signUp("ann"), w.signUp("mia")
	w.schedule(ann, social.NewPost{Text: "later"}, time.Hour)
	before := w.export(ann)
	for _, who := range []social.Identity{ann, mia} {
		w.set(schema.Credential(who.User), schema.NextGeneration(who.User, w.at, schema.Text(schema.FieldReset, "a reset")).Fields...)
	}
	w.wantScheduled(mia, w.export(ann), 0, social.SkipNotImportable, 1)
	w.wantScheduled(mia, before, 1, social.SkipNotImportable, 0) // like a background job, mia has no login
}

func TestImportedScheduledPostsAreValidatedAndLimited(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	ann, mia := w.signUp("ann"), w.signUp("mia")
	w.schedule(ann, social.NewPost{Text: "one"}, time.Hour)
	w.schedule(ann, social.NewPost{Text: "two"}, time.Hour)
	file := w.export(ann)
	for _, wrong := range []string{`"visibility":""`, `"id":"x"`, `"media":["x"]`, `"reply_to":"x"`, `"text":" "`, `"publish_at":"3000-01-01T00:00:00Z"`} {
		w.wantScheduled(mia, strings.ReplaceAll(file, `"public"`, `"public",`+wrong), 0, social.SkipInvalid, 2)
	}
	w.Limit = ratelimit.PerMinute(1, "too fast")
	w.wantScheduled(mia, file, 1, social.SkipInvalid, 1)
	w.at = w.at.Add(time.Minute)
	w.wantScheduled(mia, file, 2, social.SkipExists, 1)
}
