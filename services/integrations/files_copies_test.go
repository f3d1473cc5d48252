package integrations_test

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"grapevine/p2p"
	"grapevine/testnet/simcluster"
)

// send sends a request with a body to node 0.
func send(w *simcluster.Simulation, token, method, path string, body io.Reader) *httptest.ResponseRecorder {
	r, reply := httptest.NewRequest(method, path, body), httptest.NewRecorder()
	r.Header.Set("Authorization", "Bearer "+token)
	w.Nodes[0].Handler().ServeHTTP(reply, r)
	return reply
}

func TestANodeThatIsAloneRefusesAFileBeforeItTakesTheBody(t *testing.T) {
	simcluster.WithCommunity(t, 3, func(w *simcluster.Simulation) {
		defer w.Split()()
		for _, r := range []struct{ who, method, path string }{
			{"ada", "POST", "/v1/media"},
			{"ada", "PUT", "/v1/users/@ada/avatar"},
			{"ada", "POST", "/v1/users/@ada/imports"},
			{"operator", "PUT", "/v1/community/logo"},
			{"operator", "PUT", "/v1/emoji/wave"},
		} {
			body := bytes.NewReader(sound(100_000))
			reply := send(w, w.Tokens[r.who], r.method, r.path, body)
			isRefused := reply.Code == http.StatusServiceUnavailable && reply.Header().Get("Retry-After") != ""
			if read := body.Size() - int64(body.Len()); !isRefused || read > 0 {
				w.T.Errorf("%s %s, after %d bytes: %d %s", r.method, r.path, read, reply.Code, reply.Body)
			}
		}
		if n := w.BlockCount(0); n > 0 {
			w.T.Errorf("%d blocks were stored", n)
		}
	})
}

func TestAFileIsConfirmedWithOneCopyOnlyIfThatIsAllowed(t *testing.T) {
	for name, c := range map[string]struct {
		layout simcluster.Layout
		query  string
	}{
		"by the request":   {simcluster.Layout{Nodes: 3}, "?durability=1"},
		"by the operator":  {simcluster.Layout{Nodes: 3, MinCopies: 1}, ""},
		"in a ring of two": {simcluster.Layout{Nodes: 2}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			c.layout.WithCommunity(t, func(w *simcluster.Simulation) {
				defer w.Split()()
				reply := send(w, w.Tokens["ada"], "POST", "/v1/media"+c.query, bytes.NewReader(sound(100_000)))
				if copies := reply.Header().Get("Grapevine-Copies"); reply.Code != http.StatusCreated || copies != "1" {
					w.T.Errorf("%d with %q copies: %s", reply.Code, copies, reply.Body)
				}
			})
		})
	}
}

// The file's row would get its second copy after the heal, and so confirm blocks that have one.
func TestAFileIsRefusedIfItsNodeWasAloneForSomeOfItsBlocks(t *testing.T) {
	simcluster.WithCommunity(t, 3, func(w *simcluster.Simulation) {
		data := sound(8 << 20)
		cut := onRead(func() { w.Net.Partition([]p2p.NodeID{"node-a"}, []p2p.NodeID{"node-b", "node-c"}) })
		body := io.MultiReader(cut, bytes.NewReader(data[:4<<20]), onRead(w.Net.Heal), bytes.NewReader(data[4<<20:]))
		reply := send(w, w.Tokens["ada"], "POST", "/v1/users/@ada/imports", body)
		if reply.Code != http.StatusServiceUnavailable {
			w.T.Errorf("%d with %q copies: %s", reply.Code, reply.Header().Get("Grapevine-Copies"), reply.Body)
		}
		w.Net.Heal()
	})
}

// onRead is an empty reader that calls a function.
type onRead func()

func (f onRead) Read([]byte) (int, error) {
	f()
	return 0, io.EOF
}
