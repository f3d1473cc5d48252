package client

import (
	"fmt"
	"net/http"
	"testing"
)

func TestAnErrorHasTheCodeOfItsReply(t *testing.T) {
	t.Parallel()
	const notFound = `{"type":"urn:grapevine:problem:not-found","title":"Not found"`
	for body, want := range map[string]Code{
		notFound + `,"code":"post_not_found"}`:   CodePostNotFound,
		notFound + `,"code":"of_later_release"}`: "of_later_release",
		"a proxy's page":                         "",
	} {
		problem := parseProblem(&http.Response{StatusCode: http.StatusNotFound}, []byte(body))
		if got := CodeOf(fmt.Errorf("read: %w", problem)); got != want {
			t.Errorf("%s has the code %q, want %q", body, got, want)
		}
	}
}
