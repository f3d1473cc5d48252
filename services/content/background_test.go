package content_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"image"
	"image/png"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"grapevine/p2p"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
)

func schedulePost(s *simcluster.Simulation, i int, who *simcluster.Account, text string, in time.Duration, media ...string) (job social.Job) {
	s.T.Helper()
	s.Expect(http.StatusAccepted, i, who, "POST", "/v1/posts", map[string]any{"text": text, "publish_at": time.Now().Add(in), "media": append([]string{}, media...)}, &job)
	return job
}

// awaitJob waits until a job is in the given state, and returns it.
func awaitJob(s *simcluster.Simulation, i int, who *simcluster.Account, id string, state social.JobState) (job social.Job) {
	s.T.Helper()
	s.Eventually("the job ends", func() error {
		if s.Do(i, who, "GET", "/v1/jobs/"+id, nil, &job); job.State != state {
			return fmt.Errorf("it is %s: %s", job.State, job.Error)
		}
		return nil
	})
	return job
}

func TestScheduledPostAppearsOnceAndOnTimeWithAnyNodeDown(t *testing.T) {
	for _, how := range []string{"dead", "cut off"} {
		t.Run(how, func(t *testing.T) {
			t.Parallel()
			simcluster.Simulate(t, 3, simcluster.LAN, func(s *simcluster.Simulation) {
				ada := s.SignUp(0, "ada")
				var want []string
				for away := range 3 { // one of them leads her queue
					text, here := fmt.Sprint("without ", away), (away+1)%3
					job, regretted := schedulePost(s, away, ada, text, 20*time.Second), schedulePost(s, away, ada, "regretted", 20*time.Second)
					if how == "dead" {
						s.Crash(away)
					} else {
						s.Net.Partition([]p2p.NodeID{s.Nodes[away].Name}, []p2p.NodeID{s.Nodes[here].Name, s.Nodes[(away+2)%3].Name})
					}
					time.Sleep(15 * time.Second)
					s.Expect(http.StatusNoContent, here, ada, "DELETE", "/v1/jobs/"+regretted.ID, nil, nil)
					var result struct{ Post string }
					json.Unmarshal(awaitJob(s, here, ada, job.ID, social.JobDone).Result, &result)
					if late := social.TimeOf(result.Post).Sub(*job.RunAt); late < 0 || late > time.Second {
						t.Errorf("post %q came %s after its time", result.Post, late)
					}
					time.Sleep(5 * time.Second)
					if s.Net.Heal(); how == "dead" {
						s.Start(away)
					}
					s.Converge()
					s.Expect(http.StatusOK, away, ada, "POST", "/v1/jobs/"+job.ID+"/retry", nil, nil) // as if the worker had died before reporting completion
					time.Sleep(20 * time.Second)
					awaitJob(s, away, ada, job.ID, social.JobDone)
					want = slices.Insert(want, 0, text)
					s.HomeShows(away, ada, want...)
				}
			})
		})
	}
}

func TestScheduledPostIsPrivateToItsAuthor(t *testing.T) {
	t.Parallel()
	simcluster.Scattered.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		ada, eve := s.SignUp(0, "ada"), s.SignUp(0, "eve")
		job := schedulePost(s, 0, ada, "surprise", time.Hour)
		s.Expect(http.StatusNotFound, 0, eve, "GET", "/v1/jobs/"+job.ID, nil, nil)
		s.Expect(http.StatusNotFound, 0, eve, "POST", "/v1/jobs/"+job.ID+"/retry", nil, nil)
		s.Expect(http.StatusNoContent, 0, eve, "DELETE", "/v1/jobs/"+job.ID, nil, nil)
		s.Expect(http.StatusNoContent, 0, eve, "DELETE", "/v1/queues/"+job.Queue, nil, nil)
		time.Sleep(5 * time.Second)
		for _, path := range []string{"/v1/queues", "/v1/queues/" + job.Queue + "/jobs", "/v1/users/@ada/posts", "/v1/search?q=surprise"} {
			var found simcluster.PostPage
			if s.Expect(http.StatusOK, 0, eve, "GET", path, nil, &found); len(found.Items) > 0 {
				t.Errorf("%s shows a stranger %v", path, found)
			}
		}
		awaitJob(s, 0, ada, job.ID, social.JobWaiting)
	})
}

func TestImageOfScheduledPostIsKeptUntilPublication(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 1, simcluster.LAN, func(s *simcluster.Simulation) {
		var file bytes.Buffer
		png.Encode(&file, image.NewGray(image.Rect(0, 0, 8, 8)))
		ada, day := s.SignUp(0, "ada"), 24*time.Hour
		kept, dropped := s.Submit(http.StatusCreated, 0, ada, "/v1/media", file.Bytes()), s.Submit(http.StatusCreated, 0, ada, "/v1/media", file.Bytes())
		job := schedulePost(s, 0, ada, "next week", 7*day, kept)
		s.Expect(http.StatusNoContent, 0, ada, "DELETE", "/v1/jobs/"+schedulePost(s, 0, ada, "never", 7*day, dropped).ID, nil, nil)
		for range 7 {
			s.SkipTime(day)
			time.Sleep(5 * time.Second)
		}
		awaitJob(s, 0, ada, job.ID, social.JobDone)
		s.Expect(http.StatusOK, 0, nil, "GET", social.MediaURL(kept, false), nil, nil)
		s.Expect(http.StatusNotFound, 0, nil, "GET", social.MediaURL(dropped, false), nil, nil)
	})
}

func TestUnpublishablePostIsRejectedOrFailsWithReason(t *testing.T) {
	t.Parallel()
	simcluster.Scattered.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		ada, soon := s.SignUp(0, "ada"), time.Now().Add(10*time.Second)
		for _, post := range []map[string]any{
			{"text": "late", "publish_at": soon.Add(-time.Hour)},
			{"text": "early", "publish_at": soon.AddDate(2, 0, 0)},
			{"text": "@nobody", "visibility": "direct", "publish_at": soon},
		} {
			s.Expect(http.StatusUnprocessableEntity, 0, ada, "POST", "/v1/posts", post, nil)
		}
		question := s.Post(0, ada, "a question")
		var job social.Job
		s.Expect(http.StatusAccepted, 0, ada, "POST", "/v1/posts", map[string]any{"text": "an answer", "reply_to": question, "publish_at": soon}, &job)
		s.Expect(http.StatusNoContent, 0, ada, "DELETE", "/v1/posts/"+question, nil, nil)
		if job = awaitJob(s, 0, ada, job.ID, social.JobDead); job.Attempts != 1 || !strings.Contains(job.Error, "no such post") {
			t.Errorf("the answer to a deleted post ended as %+v", job)
		}
		s.Equal("post_not_found", job.ErrorCode)
		// A payload supplied by the client could name another account's file.
		queue := "/v1/queues/" + social.ImportsQueue
		s.Expect(http.StatusUnprocessableEntity, 0, ada, "POST", queue+"/jobs", map[string]any{"payload": 1}, nil)
		s.Expect(http.StatusUnprocessableEntity, 0, ada, "PUT", queue+"/schedules/often", map[string]any{"cron": "* * * * *", "payload": 1}, nil)
		s.Expect(http.StatusUnprocessableEntity, 0, ada, "POST", queue+"/lease", map[string]any{}, nil)
	})
}

func TestExportAndImportSurviveNodeCrash(t *testing.T) {
	t.Parallel()
	simcluster.Sharded.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		ada, bob := s.SignUp(0, "ada"), s.SignUp(1, "bob")
		var want []string
		for dies := range 3 { // one of them does the job
			here := (dies + 1) % 3
			survives := func(who *simcluster.Account, id string) social.Job {
				time.Sleep(10 * time.Millisecond) // until it is leased
				s.Crash(dies)
				defer s.Converge()
				defer s.Start(dies)
				return awaitJob(s, here, who, id, social.JobDone)
			}
			want = slices.Insert(want, 0, fmt.Sprint("post ", dies))
			s.Post(dies, ada, want[0])
			job := survives(ada, s.Submit(http.StatusAccepted, dies, ada, "/v1/users/me/exports", nil))
			path := "/v1/users/me/exports/" + job.ID
			file := s.Transfer(http.StatusOK, here, ada, "GET", path, nil)
			rest := s.Transfer(http.StatusPartialContent, dies, ada, "GET", path, nil, "Range", "bytes=10-", "If-Range", file.Header().Get("ETag"))
			if rest.Body.String() != file.Body.String()[10:] || file.Header().Get("Cache-Control") != "no-store" {
				t.Errorf("the export %q, with %v, goes on as %q", file.Body, file.Header(), rest.Body)
			}
			s.Transfer(http.StatusNotFound, here, bob, "GET", path, nil)
			s.Transfer(http.StatusNotFound, here, bob, "GET", social.MediaURL(strings.Trim(file.Header().Get("ETag"), `"`), false), nil)

			job = survives(bob, s.Submit(http.StatusAccepted, dies, bob, "/v1/users/me/imports", file.Body.Bytes()))
			if !bytes.Contains(job.Result, []byte(`"complete":true`)) {
				t.Errorf("the import ended with %s", job.Result)
			}
			s.HomeShows(here, bob, want...)
		}
		if job := awaitJob(s, 0, bob, s.Submit(http.StatusAccepted, 0, bob, "/v1/users/me/imports", []byte("{}")), social.JobDead); !strings.Contains(job.Error, "must be an export") {
			t.Errorf("what is no export ended with %q", job.Error)
		}
	})
}
