package front_test

import (
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"grapevine/node/client"
	"grapevine/testnet/simcluster"
)

func TestForwardedReadHasTheRepliesOfALocalOne(t *testing.T) {
	simcluster.Layout{Nodes: 4, Copies: 3, RowCache: 1 << 10}.WithCommunity(t, func(w *simcluster.Simulation) {
		w.PostText("ada", 0, "news")
		w.Settle()
		owners, other := w.OwnersOf("ada"), 0
		for slices.Contains(owners, other) {
			other++
		}
		get := func(node int, path, etag string) (reply *httptest.ResponseRecorder, hops int) {
			r, reply := httptest.NewRequest(http.MethodGet, path, nil), httptest.NewRecorder()
			r.Header = http.Header{"Authorization": {"Bearer " + w.Tokens["ada"]}, "If-None-Match": {etag}, "Origin": {"http://page"}, client.HeaderRequestID: {"id"}}
			w.Net.ResetTraffic()
			w.Nodes[node].Handler().ServeHTTP(reply, r)
			for flow, sent := range w.Net.Traffic() {
				if flow.From == w.Nodes[node].Name && flow.Protocol == "gateway/forward" {
					hops += int(sent.Messages)
				}
			}
			reply.Header().Del("Content-Length") // net/http adds it to a short local reply
			reply.Header().Del(client.HeaderNode)
			return reply, hops
		}
		first, _ := get(owners[0], "/v1/timelines/home", "")
		get(other, "/v1/timelines/home", "") // fills its cache
		home := first.Header().Get(client.HeaderHome)
		if !strings.HasPrefix(home, "node-") {
			w.T.Errorf("the home node is %q", home)
		}
		for _, test := range []struct {
			path, etag   string
			status, hops int
		}{
			{"/v1/timelines/home", "", http.StatusOK, 1},
			{"/v1/timelines/home", first.Header().Get("ETag"), http.StatusNotModified, 1},
			{"/v1/timelines/home?limit=0x", "", http.StatusUnprocessableEntity, 1},
			{"/v1/timelines/home?consistency=quorum", "", http.StatusOK, 0},
			{"/v1/users/me", "", http.StatusOK, 0},
		} {
			want, none := get(owners[0], test.path, test.etag)
			got, hops := get(other, test.path, test.etag)
			if got.Code != test.status || hops != test.hops || none != 0 || got.Body.String() != want.Body.String() || got.Header().Get(client.HeaderHome) != home ||
				!maps.EqualFunc(got.Header(), want.Header(), slices.Equal) {
				w.T.Errorf("%s after %d hops: %d %v %s\nan owner after %d: %d %v %s", test.path, hops, got.Code, got.Header(), got.Body, none, want.Code, want.Header(), want.Body)
			}
		}
	})
}
