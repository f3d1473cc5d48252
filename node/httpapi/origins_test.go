package httpapi

import (
	"net/http"
	"strings"
	"testing"
)

func TestCORSAllowsAnyOriginExceptForOperatorRoutes(t *testing.T) {
	t.Parallel()
	a, _ := newAPI(t, nil)
	const page = "https://app.example.org"
	asked := []string{"Origin", page, "Access-Control-Request-Method", "POST", "Access-Control-Request-Headers", "authorization,content-type"}
	rec := send(a, "OPTIONS", "/v1/posts", "", asked...)
	h := rec.Header()
	if rec.Code != http.StatusNoContent || h.Get("Access-Control-Allow-Origin") != "*" ||
		!strings.Contains(h.Get("Access-Control-Allow-Methods"), "POST") ||
		!strings.Contains(h.Get("Access-Control-Allow-Headers"), "Authorization, Content-Type") ||
		!strings.Contains(h.Get("Access-Control-Allow-Headers"), "Traceparent") {
		t.Errorf("asked whether it may post: status %d, %v", rec.Code, h)
	}
	for path, status := range map[string]int{"/v1/timelines/public": http.StatusOK, "/v1/timelines/home": http.StatusUnauthorized} {
		rec := send(a, "GET", path, "", "Origin", page)
		if h := rec.Header(); rec.Code != status || h.Get("Access-Control-Allow-Origin") != "*" ||
			!strings.Contains(h.Get("Access-Control-Expose-Headers"), "Grapevine-Session") {
			t.Errorf("%s: status %d, %v", path, rec.Code, h)
		}
	}
	for _, path := range []string{"/v1/cluster/health", "/metrics", "/"} {
		for _, method := range []string{"GET", "OPTIONS"} {
			if rec := send(a, method, path, "", asked...); rec.Header().Get("Access-Control-Allow-Origin") != "" {
				t.Errorf("%s %s is shared with all pages", method, path)
			}
		}
	}
	if rec := send(a, "GET", "/v1/timelines/public", ""); rec.Header().Get("Access-Control-Allow-Origin") != "" {
		t.Error("who is no page is told what pages may do")
	}
}
