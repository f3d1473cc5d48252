package httpapi

import (
	"context"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"grapevine/node/client"
	"grapevine/services/platform/secrets"
)

const adminURL = "http://10.0.0.7:7403"

// sendPublic makes a request through a listener that serves no operator routes.
func sendPublic(h http.Handler, method, target string, header ...string) *httptest.ResponseRecorder {
	r := httptest.NewRequest(method, target, nil).WithContext(PublicListener(context.Background(), adminURL))
	for i := 0; i+1 < len(header); i += 2 {
		r.Header.Set(header[i], header[i+1])
	}
	rec := httptest.NewRecorder()
	h.ServeHTTP(rec, r)
	return rec
}

func TestOperatorRoutesAreServedOnlyOnAdminListener(t *testing.T) {
	t.Parallel()
	a, _ := newAPI(t, func(c *Config) { c.Faults = c.Cluster.(fakeCluster) })
	asOperator := []string{"Authorization", "Bearer " + opToken}
	for path, item := range a.spec().Paths {
		if item.Get == nil {
			continue
		}
		target := strings.NewReplacer("{id}", "x", "{user}", "x", "{node}", "x").Replace(path)
		forOperators := strings.HasPrefix(path, "/v1/cluster/") || path == "/metrics"
		for _, header := range [][]string{nil, asOperator} {
			rec := sendPublic(a, "GET", target, header...)
			if refused := rec.Code == http.StatusNotFound && strings.Contains(rec.Body.String(), client.KindAdminOnly); refused != forOperators {
				t.Errorf("GET %s: %d %s", target, rec.Code, rec.Body)
			}
			revealed := strings.Contains(rec.Body.String(), adminURL) || rec.Header().Get(client.HeaderAdmin) != ""
			if revealed != (forOperators && header != nil) {
				t.Errorf("GET %s with %v tells where operators are answered: %v", target, header, revealed)
			}
		}
	}
	for _, target := range []string{"/v1/cluster/leave", "/v1/unsafe/faults", "/debug/pprof/", "/v1/%63luster/status", "/v1/cluster/", "/v1/cluster/nothing"} {
		for _, method := range []string{"GET", "POST", "OPTIONS"} {
			if rec := sendPublic(a, method, target, asOperator...); rec.Code != http.StatusNotFound {
				t.Errorf("%s %s: %d %s", method, target, rec.Code, rec.Body)
			}
		}
	}
}

func TestPublicReadinessNamesNoOtherNodes(t *testing.T) {
	t.Parallel()
	a, w := newAPI(t, nil)
	w.whyNot = []string{"node abcd1234 is down"}
	for target, status := range map[string]int{"/readyz": http.StatusOK, "/readyz?for=restart": http.StatusServiceUnavailable} {
		rec := send(a, "GET", target, "")
		if got := readinessOf(t, rec); rec.Code != status || !got.Ready || got.SafeToRestartNext || strings.Contains(rec.Body.String(), "abcd1234") {
			t.Errorf("%s: %d %s", target, rec.Code, rec.Body)
		}
	}
}

func TestTheClusterIsShownOnlyToTheOperatorAMonitorAndAtTheAdminListener(t *testing.T) {
	t.Parallel()
	a, _ := newAPI(t, func(c *Config) { c.Faults = c.Cluster.(fakeCluster) })
	var monitored []string
	for pattern := range a.declared {
		method, path, _ := strings.Cut(pattern, " ")
		if !client.IsForOperators(path) {
			continue
		}
		isServed := func(ctx context.Context, token string) bool {
			r := httptest.NewRequestWithContext(ctx, method, target(path, aliceID)+"?key=x", nil)
			if token != "" {
				r.Header.Set("Authorization", "Bearer "+token)
			}
			rec := httptest.NewRecorder()
			a.ServeHTTP(rec, r)
			return rec.Code != http.StatusUnauthorized
		}
		ctx, explains := t.Context(), strings.Contains(path, "/explain/")
		if isServed(ctx, "") || isServed(ctx, secrets.Secret{2}.MonitorToken()) || isServed(ctx, aliceToken) != explains {
			t.Errorf("%s is served to a visitor, a member or another cluster's monitor", pattern)
		}
		if isServed(ctx, monitorToken) != isServed(AdminListener(ctx), "") {
			t.Errorf("%s treats a monitor and the admin listener differently", pattern)
		}
		if isServed(ctx, monitorToken) {
			monitored = append(monitored, strings.TrimPrefix(pattern, "GET /v1/cluster/"))
		}
	}
	slices.Sort(monitored)
	if got := strings.Join(monitored, " "); got != "GET /metrics health load locate members partitions plan ring status" {
		t.Errorf("a monitor gets %s", got)
	}
}
