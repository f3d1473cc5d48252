package front_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"grapevine/p2p/simnet"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

// viewers are the users whose views are compared.
var viewers = append([]string{simcluster.Visitor}, people...)

// instant is a network without delays, so that items are created at the same times in all worlds.
var instant = simnet.Options{}

// TestNobodyLearnsWhatTheyMayNotSee compares, for each viewer, two worlds that differ only in what
// this viewer may not know: in one of them it never happened. Every operation must give the same
// reply in both. In the world where everything happened, all viewers find what they may see, and
// nothing else. That world is sharded and the others have one node, so the placement of data must
// make no difference either.
func TestNobodyLearnsWhatTheyMayNotSee(t *testing.T) {
	t.Parallel()
	testenv.TakesLong(t)
	whole := map[string]*viewing{}
	simcluster.Scattered.Simulate(t, instant, func(s *simcluster.Simulation) {
		w := newWorld(s, "")
		w.populate()
		for _, viewer := range viewers {
			whole[viewer] = w.observe(viewer)
		}
		whole[simcluster.Operator] = w.observe(simcluster.Operator)
	})
	for op, what := range whole[simcluster.Operator].wrong {
		t.Errorf("%s: %s", op, what)
	}
	t.Run("viewers", func(t *testing.T) {
		for _, viewer := range viewers {
			t.Run(viewer, func(t *testing.T) {
				t.Parallel()
				var without *viewing
				simcluster.Simulate(t, 1, instant, func(s *simcluster.Simulation) {
					w := newWorld(s, viewer)
					w.populate()
					without = w.observe(viewer)
				})
				wrong := compare(whole[viewer].replies, without.replies)
				maps.Copy(wrong, whole[viewer].wrong)
				for op, what := range wrong {
					t.Errorf("%s: %s", op, what)
				}
			})
		}
	})
}

// TestEveryOperationHasARule keeps a new route from escaping TestNobodyLearnsWhatTheyMayNotSee.
func TestEveryOperationHasARule(t *testing.T) {
	t.Parallel()
	var doc apiDocument
	if err := json.Unmarshal(testenv.Must(os.ReadFile("../httpapi/openapi.json")), &doc); err != nil {
		t.Fatal(err)
	}
	unused := maps.Clone(rules)
	for _, op := range doc.operations() {
		if _, known := rules[op.ID]; !known {
			t.Errorf("%s has no rule: add it to rules, and to services/DESIGN.md who may see what of it", op.ID)
		}
		delete(unused, op.ID)
	}
	for id := range unused {
		t.Errorf("there is a rule for %s, and no such operation", id)
	}
}

// compare returns, by operation, the replies that occur in only one of two worlds.
func compare(with, without []recordedReply) map[string]string {
	of := map[string]recordedReply{}
	for _, h := range without {
		of[h.question] = h
	}
	wrong := map[string]string{}
	for _, h := range with {
		other := of[h.question]
		delete(of, h.question)
		if h.said != other.said && !rules[h.op].aggregates && wrong[h.op] == "" {
			wrong[h.op] = fmt.Sprintf("%s\nwith what is hidden:    %s\nwithout what is hidden: %s", h.question, h.said, other.said)
		}
	}
	for _, h := range of {
		if wrong[h.op] == "" {
			wrong[h.op] = h.question + " is asked only without what is hidden"
		}
	}
	return wrong
}

// populate performs all the actions of the scenario.
func (w *world) populate() {
	w.public = w.PublicConsumer()
	w.public.Read(0, 0)
	w.relate()
	w.ban()
	w.createListsAndWebhooks()
	w.createJobs()
	for _, viewer := range viewers {
		if viewer != "deleted" {
			w.act(among(viewer), func() { w.streams[viewer] = w.Listen(0, w.who[viewer], channelsOf(viewer), "") })
		}
	}
	w.postAndReact()
}

// channelsOf returns the channels of a viewer's streams, and the types of their events.
func channelsOf(viewer string) string {
	const types = "&types=post,notification,message,post.updated,post.deleted"
	if viewer == simcluster.Visitor {
		return "public,tag:grape,tag:hush" + types
	}
	return "public,tag:grape,tag:hush,home,notifications,channel:news" + types
}

// observe records everything that a viewer can see: stream events, the lists of posts, and the
// replies of all operations, read-only ones first.
func (w *world) observe(viewer string) *viewing {
	w.T.Helper()
	v := &viewing{world: w, viewer: viewer, wrong: map[string]string{}}
	turn := begin.Add(3*time.Minute + time.Duration(slices.Index(viewers, viewer))*20*time.Second) // the same in every world
	time.Sleep(time.Until(turn))
	if l := w.streams[viewer]; l != nil {
		v.recordStream(l)
	}
	if viewer == simcluster.Visitor {
		v.recordPublicFeed()
		v.recordPages()
	}
	time.Sleep(time.Until(turn.Add(10 * time.Second)))
	if w.viewer == "" && viewer != "deleted" && viewer != simcluster.Operator {
		v.checkVisible()
	}
	operations := w.operations()
	slices.SortStableFunc(operations, func(a, b *apiOperation) int { return strings.Compare(a.sortKey(), b.sortKey()) })
	for _, op := range operations {
		if viewer == simcluster.Operator && op.changes() != "" { // the operator could stop the node
			continue
		}
		requests := v.requests(op)
		if len(requests) == 0 || strings.Contains(requests[0].path, "{") {
			v.report(op.ID, "its rule gives no value to a parameter of %s", op.path)
		}
		for _, q := range requests {
			v.ask(op, q.path, q)
			if q.paged {
				v.paginate(op, q.path)
			}
		}
		if who := w.who[viewer]; who != nil && rules[op.ID].logsOut {
			who.Session.Token = w.spare[viewer]
		}
	}
	return v
}

// sortKey orders the operations: read-only ones first, and those that end a login last.
func (op *apiOperation) sortKey() string { return fmt.Sprint(rules[op.ID].logsOut, op.changes()) }

// changes returns "" for an operation that changes nothing.
func (op *apiOperation) changes() string { return strings.TrimPrefix(op.method, "GET") }

func (w *world) operations() []*apiOperation {
	if w.documented != nil {
		return w.documented
	}
	var raw json.RawMessage
	w.Expect(http.StatusOK, 0, nil, "GET", "/openapi.json", nil, &raw)
	var doc apiDocument
	if err := json.Unmarshal(raw, &doc); err != nil {
		w.T.Fatal(err)
	}
	w.documented = doc.operations()
	return w.documented
}
