package restores

import (
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/node/client"
	"grapevine/services/social"
)

func (w *world) overdue() (all []string) {
	for _, o := range must(w.operator(2).Overdue(w.ctx)).Items {
		all = append(all, fmt.Sprint(o.Count, " ", o.Kind))
	}
	return all
}

func (w *world) isMentionedByStatus() bool {
	return strings.Contains(string(must(json.Marshal(must(w.operator(4).Status(w.ctx))))), "grapevine overdue")
}

func TestWorkThatCameDueBeforeARestoreWaitsForTheOperator(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		old := newWorld(t)
		ctx, ada, began := old.ctx, old.signUp("ada"), time.Now()
		old.isCutOff.Store(true)
		schedule := func(text string, in time.Duration) string {
			return must(ada.SchedulePost(ctx, client.NewPost{Text: text}, began.Add(in))).ID
		}
		published, cancelled := schedule("published since", time.Minute), schedule("cancelled", time.Minute)
		schedule("missed", time.Hour)
		schedule("later", 2*time.Hour+3*time.Minute)
		for range 2 {
			must(ada.AddJob(ctx, "work", client.NewJob{Payload: json.RawMessage("1")}))
		}
		must(ada.LeaseJobs(ctx, "work", client.LeaseJobs{Max: 1, Seconds: 600}))
		must(ada.SetSchedule(ctx, "work", "hourly", client.NewSchedule{Cron: "30 * * * *", Payload: json.RawMessage("2")}))
		hook := must(ada.CreateWebhook(ctx, client.NewWebhook{URL: "https://hooks.example/ada", Events: events}))
		must(ada.TestWebhook(ctx, hook.ID, ""))
		must(old.at(1, "").SignUp(ctx, client.SignUp{Username: "bob", Password: password, Email: "bob@example.org"}))
		backup := old.backUp()
		old.Close()
		time.Sleep(time.Until(began.Add(2 * time.Hour)))

		w := newWorld(t)
		defer w.Close()
		for _, isRepeated := range []bool{false, true} {
			must(w.operator(1).RestoreAll(ctx, backup, isRepeated, nil))
			w.settle()
		}
		ada = w.logIn("ada")
		done := func() string {
			w.settle()
			leased := must(ada.LeaseJobs(ctx, "work", client.LeaseJobs{Max: 10, Seconds: 600}))
			return fmt.Sprint(texts(ada.UserPosts(ctx, client.Me, page)), len(leased), w.hooks.Load(), w.mails.Load())
		}
		time.Sleep(3 * time.Minute)
		w.equal("[later] 0 0 0", done())
		w.equal("[3 posts 1 mail 3 jobs 1 webhooks] true", w.overdue(), w.isMentionedByStatus())
		w.equal("3", len(must(ada.Jobs(ctx, social.PostsQueue, social.JobWaiting, page)).Items))
		w.do(ada.DeleteJob(ctx, cancelled))

		w.equal("1", must(w.operator(3).ReleaseOverdue(ctx, social.OverdueQuery{Kinds: []social.OverdueKind{social.OverduePosts}, DueAfter: began.Add(30 * time.Minute)})))
		w.equal("[missed later] 0 0 0", done())
		w.equal("1", must(w.operator(3).DropOverdue(ctx, social.OverdueQuery{Kinds: []social.OverdueKind{social.OverduePosts}})))
		w.equal("dead "+social.DroppedAfterRestore, must(ada.GetJob(ctx, published)).State, must(ada.GetJob(ctx, published)).Error)

		var operators sync.WaitGroup
		for node := range nodes {
			operators.Go(func() { must(w.operator(node+1).ReleaseOverdue(ctx, social.OverdueQuery{})) })
		}
		operators.Wait()
		w.equal("[missed later] 3 1 1", done())
		w.equal("[] false", w.overdue(), w.isMentionedByStatus())
	})
}

func TestAScheduledPostOfARestoredAccountWaitsIfItHasComeDue(t *testing.T) {
	simulate(t, func(w *world) {
		ada := w.signUp("ada")
		must(ada.SchedulePost(w.ctx, client.NewPost{Text: "soon", Media: []string{must(ada.Upload(w.ctx, picture(16), "")).ID}}, time.Now().Add(25*time.Second)))
		backup := w.backUp()
		w.do(ada.DeleteUser(w.ctx, client.Me, password))
		w.settle()
		w.restore(backup, "ada")
		ada = w.logIn("ada")
		w.equal("[] [1 posts]", texts(ada.UserPosts(w.ctx, client.Me, page)), w.overdue())
		must(w.operator(1).ReleaseOverdue(w.ctx, social.OverdueQuery{}))
		w.settle()
		w.equal("[soon]", texts(ada.UserPosts(w.ctx, client.Me, page)))
	})
}
