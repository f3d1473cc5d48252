package torture

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"grapevine/node/ops/loadgen"
)

func TestTheRefereeAcceptsOneCopyOrA503OnlyWhereTheFaultsExplainIt(t *testing.T) {
	t.Parallel()
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if w.Header().Set("Grapevine-Copies", "1"); r.URL.Path != "/confirmed" {
			w.WriteHeader(http.StatusServiceUnavailable)
			fmt.Fprintf(w, `{"type": "urn:grapevine:problem:%s"}`, r.URL.Path[1:])
		}
	}))
	defer node.Close()
	down := func(what string, nodes ...int) func(*rig) {
		return func(r *rig) {
			for range nodes {
				r.noteStep(what)
			}
			r.mark(what, nodes)
		}
	}
	for _, c := range []struct {
		state    string
		inject   func(*rig)
		response string
		isFault  bool
	}{
		{"a split", func(r *rig) { r.net(Cut) }, "confirmed", true},
		{"a ring of two", down(Forget, 2, 3), "confirmed", false},
		{"a split", func(r *rig) { r.net(Cut) }, "durability", false},
		{"a split that has just healed", func(r *rig) { r.net(Cut); r.net("") }, "durability", false},
		{"a slow link", func(r *rig) { r.net(Slow) }, "durability", true},
		{"one crash", down(Kill, 2), "unavailable", true},
		{"two crashes", down(Kill, 2, 3), "unavailable", false},
		{"two crashes", down(Kill, 2, 3), "durability", true},
		{"no running peer", down(Kill, 2, 3, 4), "durability", false},
		{"its own restart", func(r *rig) { r.expect(1, true) }, "durability", false},
		{"no fault", func(*rig) {}, "overloaded", false},
		{"no fault", func(*rig) {}, "uncertain", true},
		{"one crash", down(Kill, 2), "uncertain", false},
	} {
		r := newRig(nil, nil, &crowd{nodes: loadgen.Connect(time.Second, node.URL, node.URL, node.URL, node.URL)})
		r.noteSettled()
		clear(r.referee.ended) // the start is long past
		c.inject(r)
		at := r.referee.client(1, node.URL)
		response, err := at.HTTPClient().Get(node.URL + "/" + c.response)
		if err != nil {
			t.Fatal(err)
		}
		response.Body.Close()
		at.Close()
		if got := r.referee.Faults(); len(got) > 0 != c.isFault {
			t.Errorf("%s with %s: faults %v", c.response, c.state, got)
		}
	}
}
