package front_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

// TestRestoredClusterRepliesLikeOriginal makes users act at random, and compares every reply to
// them before a backup with the reply of a new, sharded cluster restored from it. No notification
// is sent twice.
func TestRestoredClusterRepliesLikeOriginal(t *testing.T) {
	t.Parallel()
	testenv.TakesLong(t)
	for seed := range testenv.Seeds(uint64(3)) {
		t.Run(fmt.Sprint("seed-", seed), func(t *testing.T) {
			t.Parallel()
			file, err := os.Create(filepath.Join(t.TempDir(), "backup"))
			if err != nil {
				t.Fatal(err)
			}
			defer file.Close()
			simcluster.Simulate(t, 1, simcluster.LAN, func(s *simcluster.Simulation) {
				w := newWorld(s, "")
				w.populate()
				w.runRandomActions(rand.New(rand.NewPCG(seed, 0)), 300)
				time.Sleep(time.Minute) // until fan-out is complete
				before := w.answers()
				if len(before) < 2000 {
					s.T.Fatalf("only %d answers are compared", len(before))
				}
				if _, err := s.Operator().BackUp(s.T.Context(), file, client.BackupOptions{}, nil); err != nil {
					s.T.Fatal(err)
				}

				simcluster.Scattered.Open(s.T, simcluster.LAN, nil).RunTest(func(fresh *simcluster.Simulation) {
					if _, err := fresh.Operator().RestoreAll(s.T.Context(), file, false, nil); err != nil {
						s.T.Fatal(err)
					}
					testenv.Must(fresh.Operator().ReleaseOverdue(s.T.Context(), social.OverdueQuery{}))
					time.Sleep(time.Minute)
					w.Simulation = fresh
					for op, what := range compare(w.answers(), before) {
						s.T.Errorf("%s: %s", op, strings.NewReplacer("with what is hidden:   ", "restored:", "without what is hidden:", "before:  ").Replace(what))
					}
					for url, events := range fresh.Hooks.Got {
						s.T.Errorf("%s is sent %d events again", url, len(events))
					}
				})
			})
		})
	}
}

// runRandomActions makes users perform random actions. Some are rejected.
func (w *world) runRandomActions(random *rand.Rand, acts int) {
	w.T.Helper()
	words := []string{"@ada", "@eve", "@friend", "@follower", "@mentioned", "#grape", "#hush", "#late", "a common thing", "and more"}
	living := slices.DeleteFunc(slices.Clone(people), func(name string) bool { return name == "deleted" })
	pick := func(from []string) string { return from[random.IntN(len(from))] }
	for n := range acts {
		time.Sleep(pause)
		a, about, who := simcluster.RandomActions[random.IntN(len(simcluster.RandomActions))], w.notes[random.IntN(len(w.notes))], pick(living)
		if a.Own {
			who = about.by
		}
		fill := strings.NewReplacer("{text}", pick(words)+" "+pick(words)+" "+pick(words), "{post}", w.ids[about.name], "{user}", "@"+pick(living), "{list}", w.ids["list-"+who])
		var body any
		if a.Body != "" {
			body = json.RawMessage(fill.Replace(a.Body))
		}
		var made struct{ ID string }
		out := any(&made)
		if a.Path != "/v1/posts" {
			out = nil
		}
		if code := w.Do(0, w.who[who], a.Method, fill.Replace(a.Path), body, out); code >= 500 {
			w.T.Fatalf("%s %s: %d", a.Method, a.Path, code)
		}
		if made.ID != "" {
			name := fmt.Sprint("random-", n)
			w.notes, w.made = append(w.notes, &worldPost{name: name, by: who, to: social.Public}), append(w.made, name)
			w.ids[name], w.owners[name] = made.ID, who
		}
	}
}

// timeDependent matches values that depend on the time of the request: the time of an export, and
// the age of a job.
var timeDependent = regexp.MustCompile(`"exported_at":"[^"]*"|"oldest_seconds":\d+`)

// answers returns the replies that some viewers get from all read-only operations, except those
// about the cluster.
func (w *world) answers() []recordedReply {
	w.T.Helper()
	var all []recordedReply
	for _, viewer := range []string{simcluster.Visitor, "ada", "eve", "follower", "mentioned", "muter"} {
		v := &viewing{world: w, viewer: viewer}
		for _, op := range w.operations() {
			if r := rules[op.ID]; op.changes() != "" || r.aggregates || strings.HasPrefix(op.path, "/v1/cluster/") {
				continue
			}
			for _, q := range v.requests(op) {
				v.ask(op, q.path, q)
				if q.paged {
					v.paginate(op, q.path)
				}
			}
		}
		for i := range v.replies {
			h := &v.replies[i]
			h.question = fmt.Sprintf("%s %d: %s", viewer, i, h.question)
			if strings.Contains(h.said, `"exported_at"`) || strings.Contains(h.said, `"oldest_seconds"`) { // much faster than the regular expression
				h.said = timeDependent.ReplaceAllString(h.said, "")
			}
		}
		all = append(all, v.replies...)
	}
	return all
}
