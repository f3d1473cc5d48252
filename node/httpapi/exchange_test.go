package httpapi

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"reflect"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/crdt/causal"
	"grapevine/node/client"
	"grapevine/node/front/gateway"
	"grapevine/services/social"
	"grapevine/store"
)

func TestWriteReturnsCopyCountAndSessionToken(t *testing.T) {
	t.Parallel()
	a, w := newAPI(t, nil)
	rec := send(a, "POST", "/v1/posts", `{"text":"hello"}`, asAlice...)
	if rec.Code != 201 || rec.Header().Get("Grapevine-Copies") != "2" {
		t.Fatalf("status %d, headers %v", rec.Code, rec.Header())
	}
	session := rec.Header().Get("Grapevine-Session")
	rec = send(a, "GET", "/v1/posts/"+postID, "", "Grapevine-Session", session)
	if got := w.req.Needs(7); len(got) != 1 || got[0] != (store.Need{Replica: 9, Range: causal.Range{First: 1, Last: 1}}) {
		t.Errorf("the next read needs %v", got)
	}
	if rec.Header().Get("Grapevine-Session") != session {
		t.Error("a read changed the session")
	}
	if got, ok := rec.Header()["Grapevine-Copies"]; ok {
		t.Errorf("a read tells of copies: %v", got)
	}
}

func TestARequestCarriesItsOptionsToTheStore(t *testing.T) {
	t.Parallel()
	a, w := newAPI(t, nil)
	for query, want := range map[string]int{"": store.Default, "?durability=1": 1, "?durability=2": 2, "?durability=3": 3, "?durability=all": store.All} {
		if rec := send(a, "DELETE", "/v1/sessions"+query, "", asAlice...); rec.Code != 204 || w.req.Durability != want {
			t.Errorf("%q: status %d, durability %d, want %d", query, rec.Code, w.req.Durability, want)
		}
	}
	send(a, "GET", "/v1/users/@alice?consistency=quorum", "")
	if w.req.Consistency != store.Quorum {
		t.Error("consistency=quorum does not reach the store")
	}
}

func TestAPostCarriesItsIdempotencyKey(t *testing.T) {
	t.Parallel()
	a, w := newAPI(t, nil)
	header := append([]string{"Idempotency-Key", "k-1"}, asAlice...)
	send(a, "POST", "/v1/posts", `{"text":"hi","reply_to":"`+postID+`","visibility":"followers"}`, header...)
	if want := (social.NewPost{Text: "hi", ReplyTo: postID, Visibility: social.Followers, Key: "k-1", Host: "example.com"}); !reflect.DeepEqual(w.new, want) {
		t.Errorf("the service got %+v, want %+v", w.new, want)
	}
}

func TestRepliesAreNotReusedWithoutRevalidation(t *testing.T) {
	t.Parallel()
	a, _ := newAPI(t, nil)
	for target, want := range map[string]string{"/v1/users": "private, no-cache", "/v1/nothing": "no-store", "/metrics": "no-store"} {
		if got := send(a, "GET", target, "").Header().Get("Cache-Control"); got != want {
			t.Errorf("%s: Cache-Control %q", target, got)
		}
	}
}

func TestBodySizeIsLimited(t *testing.T) {
	t.Parallel()
	a, _ := newAPI(t, nil)
	large := `{"text":"` + strings.Repeat("x", MaxBody) + `"}`
	declared := send(a, "POST", "/v1/posts", large, asAlice...)
	r := httptest.NewRequest("POST", "/v1/posts", io.MultiReader(strings.NewReader(large)))
	r.Header.Set("Authorization", asAlice[1])
	undeclared := httptest.NewRecorder()
	a.ServeHTTP(undeclared, r)
	for _, rec := range []*httptest.ResponseRecorder{declared, undeclared} {
		if rec.Code != 413 || problemOf(t, rec).Kind() != "too-large" {
			t.Errorf("status %d", rec.Code)
		}
	}
}

func TestABusyNodeRefusesAllButProbes(t *testing.T) {
	t.Parallel()
	a, w := newAPI(t, nil, func(c *gateway.Config) { c.MaxInFlight = 1 })
	entered, leave := make(chan struct{}), make(chan struct{})
	w.onCall = func(context.Context) error {
		close(entered)
		<-leave
		return nil
	}
	var first sync.WaitGroup
	first.Go(func() { send(a, "GET", "/v1/users/@alice", "") })
	<-entered
	rec := send(a, "GET", "/v1/cluster/ring", "", asMonitor...)
	if p := problemOf(t, rec); rec.Code != 503 || p.Kind() != "overloaded" || rec.Header().Get("Retry-After") == "" {
		t.Errorf("status %d, problem %+v", rec.Code, p)
	}
	for _, probe := range []string{"/healthz", "/readyz", "/metrics"} {
		if rec := send(a, "GET", probe, "", asMonitor...); rec.Code != 200 {
			t.Errorf("%s: status %d on a busy node", probe, rec.Code)
		}
	}
	close(leave)
	first.Wait()
	if rec := send(a, "GET", "/v1/cluster/ring", "", asMonitor...); rec.Code != 200 {
		t.Errorf("status %d when it is over", rec.Code)
	}
}

func TestAPanicIsAnInternalErrorWithoutDetail(t *testing.T) {
	t.Parallel()
	var log bytes.Buffer
	a, w := newAPI(t, func(c *Config) { c.Log = slog.New(slog.NewTextHandler(&log, nil)) })
	w.onCall = func(context.Context) error { panic("secret detail") }
	rec := send(a, "GET", "/v1/users/@alice", "", "X-Request-Id", "r-7")
	p := problemOf(t, rec)
	if rec.Code != 500 || strings.Contains(rec.Body.String(), "secret") || !strings.HasSuffix(p.Instance, "r-7") {
		t.Errorf("status %d, body %s", rec.Code, rec.Body)
	}
	if !strings.Contains(log.String(), "secret detail") || !strings.Contains(log.String(), "r-7") {
		t.Errorf("the log does not tell what happened: %s", log.String())
	}
	if metric(t, a, "grapevine_http_requests_in_flight") != 0 {
		t.Error("the request still counts as being served")
	}
}

func TestMetricsAreByRouteNotByPath(t *testing.T) {
	t.Parallel()
	a, _ := newAPI(t, nil)
	send(a, "GET", "/v1/users/@alice", "")
	send(a, "GET", "/v1/nothing/at/all", "")
	send(a, "BREW", "/v1/users", "")
	text := send(a, "GET", "/metrics", "", asMonitor...).Body.String()
	for _, want := range []string{
		`grapevine_http_request_duration_seconds_count{class="2xx",method="GET",route="/v1/users/{user}"} 1`,
		`grapevine_http_request_duration_seconds_count{class="4xx",method="GET",route="none"} 1`,
		`grapevine_http_request_duration_seconds_count{class="4xx",method="other",route="none"} 1`,
		`grapevine_http_requests_in_flight 0`,
	} {
		if !strings.Contains(text, want) {
			t.Errorf("no %s in\n%s", want, text)
		}
	}
	if strings.Contains(text, "alice") {
		t.Error("a path became a label")
	}
}

func TestANodeThatIsNotReadySaysWhy(t *testing.T) {
	t.Parallel()
	a, w := newAPI(t, nil)
	w.ready = false
	rec := send(a, "GET", "/readyz", "")
	if p := problemOf(t, rec); rec.Code != 503 || p.Detail != "still joining" {
		t.Errorf("status %d, problem %+v", rec.Code, p)
	}
	if got := readinessOf(t, rec); got.Ready || got.Reason != "still joining" || got.SafeToRestartNext {
		t.Errorf("%+v", got)
	}
}

func TestReadinessReportsWhenRestartIsUnsafe(t *testing.T) {
	t.Parallel()
	a, w := newAPI(t, nil)
	spare := map[bool]int{true: 200, false: 503}
	for _, whyNot := range [][]string{nil, {"node x is down", "node y is catching up"}} {
		w.whyNot = whyNot
		for target, want := range map[string]int{"/readyz": 200, "/readyz?for=restart": spare[whyNot == nil]} {
			rec := send(a, "GET", target, "", asMonitor...)
			if got := readinessOf(t, rec); rec.Code != want || !got.Ready || got.SafeToRestartNext != (whyNot == nil) || len(got.WhyNot) != len(whyNot) {
				t.Errorf("%s: status %d, %+v", target, rec.Code, got)
			}
			if rec.Code == 503 && !strings.Contains(problemOf(t, rec).Detail, "node x is down; node y is catching up") {
				t.Errorf("%s: %s", target, rec.Body)
			}
		}
	}
	if rec := send(a, "GET", "/readyz?for=fun", ""); rec.Code != 422 {
		t.Errorf("status %d", rec.Code)
	}
}

func readinessOf(t *testing.T, rec *httptest.ResponseRecorder) client.Readiness {
	t.Helper()
	var r client.Readiness
	if err := json.Unmarshal(rec.Body.Bytes(), &r); err != nil {
		t.Fatalf("%v in %s", err, rec.Body)
	}
	return r
}

func TestTheTokensOfParallelRepliesAreSentTogether(t *testing.T) {
	t.Parallel()
	var tokens []string
	for p := range store.Partition(3) {
		var r store.Request
		r.Record(store.Receipt{Partition: p, Dot: causal.Dot{Replica: 1, Seq: 10}, Copies: 1})
		tokens = append(tokens, r.Token())
	}
	for how, headers := range map[string][]string{
		"headers": tokens, "a list": {strings.Join(tokens, ",")}, "both, with spaces": {tokens[0] + " , " + tokens[1] + ",", "", tokens[2]},
	} {
		a, w := newAPI(t, nil)
		r, rec := httptest.NewRequest("GET", "/v1/users/@alice", nil), httptest.NewRecorder()
		r.Header["Grapevine-Session"] = headers
		a.ServeHTTP(rec, r)
		var next store.Request
		if err := next.Resume(rec.Header().Get("Grapevine-Session")); err != nil {
			t.Fatal(err)
		}
		for p := range store.Partition(3) {
			if rec.Code != http.StatusOK || len(w.req.Needs(p)) != 1 || len(next.Needs(p)) != 1 {
				t.Errorf("%s: %d; of partition %d the request needs %v, and the next one %v", how, rec.Code, p, w.req.Needs(p), next.Needs(p))
			}
		}
	}
}

// slow makes sign-ups and profile edits take longer than a second.
type slowUsers struct{ fakeUsers }

func (slowUsers) Create(context.Context, social.NewUser) (social.Session, error) {
	time.Sleep(5 * time.Second)
	return social.Session{}, nil
}

func (slowUsers) Update(context.Context, social.Identity, string, social.UserPatch) (social.User, error) {
	time.Sleep(5 * time.Second)
	return social.User{}, nil
}

func TestSlowSignUpsDoNotLowerConcurrencyLimit(t *testing.T) {
	for _, c := range []struct {
		method, path, body string
		falls              bool
	}{
		{"POST", "/v1/users", `{"username":"ann","password":"correct horse"}`, false},
		{"PATCH", "/v1/users/me", `{"bio":"slow"}`, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			a, w := newAPI(t, nil)
			a.Users = slowUsers{fakeUsers{w}}
			for range 10 {
				var all sync.WaitGroup
				for range 64 {
					all.Go(func() { send(a, c.method, c.path, c.body, asAlice...) })
				}
				all.Wait()
			}
			if limit := metric(t, a, "grapevine_http_concurrency_limit"); limit < gateway.DefaultMaxInFlight != c.falls {
				t.Errorf("%s %s: the limit is %v", c.method, c.path, limit)
			}
		})
	}
}

// metric returns the value of a metric without labels.
func metric(t *testing.T, a *api, name string) float64 {
	t.Helper()
	_, rest, _ := strings.Cut(send(a, "GET", "/metrics", "", asMonitor...).Body.String(), "\n"+name+" ")
	value, _, _ := strings.Cut(rest, "\n")
	v, err := strconv.ParseFloat(value, 64)
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return v
}
