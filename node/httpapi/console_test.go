package httpapi

import (
	"net/http"
	"strings"
	"testing"
)

func TestConsoleIsServedAtRootAndMissingAssetIsProblem(t *testing.T) {
	t.Parallel()
	a, _ := newAPI(t, nil)
	if rec := send(a, "GET", "/", ""); rec.Code != http.StatusOK || !strings.Contains(rec.Body.String(), "/console/main.js") {
		t.Errorf("/: %d %s", rec.Code, rec.Body)
	}
	for target, status := range map[string]int{"/console/nothing.js": http.StatusNotFound, "/console/": http.StatusNotFound, "/nothing": http.StatusNotFound} {
		if rec := send(a, "GET", target, ""); rec.Code != status || rec.Header().Get("Content-Type") != problemJSON {
			t.Errorf("%s: %d %s", target, rec.Code, rec.Header())
		}
	}
	if rec := send(a, "POST", "/", "{}", "Content-Type", "application/json"); rec.Code != http.StatusMethodNotAllowed {
		t.Errorf("POST /: %d", rec.Code)
	}
}

func TestPermalinksRedirectIntoTheConsole(t *testing.T) {
	t.Parallel()
	a, _ := newAPI(t, nil)
	for target, want := range map[string]string{
		"/@ada": "/#/user/@ada", "/@ada/": "/#/user/@ada", "/@ada/0123": "/#/post/0123", "/tags/gr%C3%BCn": "/#/tag/gr%C3%BCn",
		"/@": "", "/tags/": "", "/@ada/0123/embed": "",
	} {
		if rec := send(a, "GET", target, ""); rec.Header().Get("Location") != want || (rec.Code == http.StatusFound) != (want != "") {
			t.Errorf("%s: %d to %q, want %q", target, rec.Code, rec.Header().Get("Location"), want)
		}
	}
}
