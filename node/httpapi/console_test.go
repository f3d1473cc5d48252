package httpapi

import (
	"net/http"
	"regexp"
	"strings"
	"testing"
)

func TestConsoleIsServedAtItsPathsAndMissingAssetIsProblem(t *testing.T) {
	t.Parallel()
	a, _ := newAPI(t, nil)
	for _, target := range []string{"/", "/home", "/settings/profile", "/login/@ada?x=1"} {
		rec := send(a, "GET", target, "")
		script := regexp.MustCompile(`/console/hashed/[^"]+\.js`).FindString(rec.Body.String())
		if rec.Code != http.StatusOK || script == "" {
			t.Fatalf("%s: %d %s", target, rec.Code, rec.Body)
		}
		if rec = send(a, "GET", script, ""); rec.Code != http.StatusOK || !strings.Contains(rec.Header().Get("Cache-Control"), "immutable") {
			t.Errorf("%s: %d %s", script, rec.Code, rec.Header())
		}
	}
	for target, status := range map[string]int{"/console/nothing.js": http.StatusNotFound, "/console/": http.StatusNotFound, "/homes": http.StatusNotFound, "/nothing": http.StatusNotFound} {
		if rec := send(a, "GET", target, ""); rec.Code != status || rec.Header().Get("Content-Type") != problemJSON {
			t.Errorf("%s: %d %s", target, rec.Code, rec.Header())
		}
	}
	if rec := send(a, "POST", "/", "{}", "Content-Type", "application/json"); rec.Code != http.StatusMethodNotAllowed {
		t.Errorf("POST /: %d", rec.Code)
	}
}
