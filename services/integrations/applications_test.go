package integrations_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/services/integrations/changes"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

func TestRevokedKeyIsRejectedEverywhereAndItsStreamsClose(t *testing.T) {
	simcluster.WithCommunity(t, 5, func(w *simcluster.Simulation) {
		ctx, keys := w.T.Context(), changes.NewKeys(config.Secret{1}.Key(changes.KeyPurpose))
		earlier := func(name string, life time.Duration) string { // a key in the format of earlier releases
			return testenv.Must(keys.Encode(changes.Key{Application: name, Until: time.Now().Add(life)}))
		}
		// follow returns the reply of the feed once it has ended.
		follow := func(node int, key, query string) <-chan *httptest.ResponseRecorder {
			ended := make(chan *httptest.ResponseRecorder, 1)
			r, reply := httptest.NewRequestWithContext(ctx, "GET", "/v1/changes"+query, nil), httptest.NewRecorder()
			r.Header.Set("Authorization", "Bearer "+key)
			go func() {
				w.Nodes[node].Handler().ServeHTTP(reply, r)
				ended <- reply
			}()
			return ended
		}
		everywhere := func(key string, want int) {
			w.T.Helper()
			for node := range w.Nodes {
				if got := (<-follow(node, key, "?until=now")).Code; got != want {
					w.T.Errorf("node %d answers %d, want %d", node, got, want)
				}
			}
		}
		listed := func() (all []string) {
			for _, k := range testenv.Must(w.As(simcluster.Operator, 4).ApplicationKeys(ctx)).Items {
				all = append(all, k.Application+map[bool]string{true: "-revoked"}[k.Revoked]+k.Key)
			}
			return all
		}
		made := testenv.Must(w.As(simcluster.Operator, 0).CreateApplicationKey(ctx, client.NewApplicationKey{Application: "new"}))
		used, unused, lost, brief := earlier("old", time.Hour), earlier("old", 2*time.Hour), earlier("lost", time.Hour), earlier("short", 20*time.Second)
		expiring := follow(1, brief, "")
		everywhere(used, http.StatusOK)
		var streams []<-chan *httptest.ResponseRecorder
		for node := range w.Nodes {
			streams = append(streams, follow(node, made.Key, ""), follow(node, used, ""))
		}
		time.Sleep(time.Second) // the streams begin
		w.PostText("ada", 0, "before")
		w.Equal("[new old short]", listed())

		w.Refused(401, "operator")(w.As("mia", 0).RevokeApplicationKeys(ctx, client.KeyRevocation{ID: made.ID}))
		w.Refused(404, "id")(w.As(simcluster.Operator, 0).RevokeApplicationKeys(ctx, client.KeyRevocation{ID: "new"}))
		w.Refused(422, "one of")(w.As(simcluster.Operator, 0).RevokeApplicationKeys(ctx, client.KeyRevocation{}))
		for node, r := range []client.KeyRevocation{{ID: made.ID}, {Application: "old"}, {Key: lost}} {
			w.Succeeds(w.As(simcluster.Operator, node).RevokeApplicationKeys(ctx, r))
		}
		w.PostText("ada", 0, "afterwards")
		for i, ended := range append(streams, expiring) {
			if len(ended) == 0 {
				w.T.Fatalf("stream %d is still open", i)
			}
			if got := (<-ended).Body.String(); i < len(streams) && (!strings.Contains(got, "before") || strings.Contains(got, "afterwards")) {
				w.T.Errorf("stream %d had %s", i, got)
			}
		}
		for _, key := range []string{made.Key, used, unused, lost} {
			everywhere(key, http.StatusUnauthorized)
		}
		w.Equal("[lost-revoked new-revoked old-revoked]", listed())
		everywhere(testenv.Must(w.As(simcluster.Operator, 3).CreateApplicationKey(ctx, client.NewApplicationKey{Application: "old"})).Key, http.StatusOK)
	})
}
