package httpapi

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"grapevine/services/platform/ratelimit"
	"grapevine/services/social"
	"grapevine/store"
)

func TestRequestsThatReachNoServiceFailWithACode(t *testing.T) {
	t.Parallel()
	a, _ := newAPI(t, nil)
	signUp := func(name, password string) string {
		return fmt.Sprintf(`{"username":%q,"password":%q}`, name, password)
	}
	for _, c := range []struct {
		request, body string
		code          social.Code
		limit         int
	}{
		{"GET /v1/nothing", "", social.CodeUnknownPath, 0},
		{"PUT /v1/posts", "", social.CodeMethodNotAllowed, 0},
		{"POST /v1/posts", "{", social.CodeBadRequest, 0},
		{"POST /v1/posts", strings.Repeat(" ", MaxBody+1), social.CodeTooLarge, 0},
		{"POST /v1/posts", `{"text":""}`, social.CodeRequired, 0},
		{"POST /v1/posts", `{"text":"x","txet":"y"}`, social.CodeUnknownField, 0},
		{"POST /v1/posts", `{"text":1}`, social.CodeInvalid, 0},
		{"POST /v1/users", `{"username":"ada"}`, social.CodeRequired, 0},
		{"POST /v1/users", signUp("ada", "short"), social.CodeTooShort, social.MinPassword},
		{"POST /v1/users", signUp(strings.Repeat("a", 33), "correct horse"), social.CodeTooLong, social.MaxUsername},
		{"GET /v1/resolve", "", social.CodeRequired, 0},
		{"GET /v1/users?limit=0", "", social.CodeInvalid, 0},
		{"GET /v1/stream?channels=public&last_event_id=bad", "", social.CodeInvalidCursor, 0},
	} {
		method, path, _ := strings.Cut(c.request, " ")
		p := problemOf(t, send(a, method, path, c.body, asAlice...))
		if p.Code != c.code || p.Params.Limit != c.limit {
			t.Errorf("%s %.40s: %s with %+v, want %s with the limit %d",
				c.request, c.body, p.Code, p.Params, c.code, c.limit)
		}
	}
}

func TestTheCodeOfAServiceReachesTheClient(t *testing.T) {
	t.Parallel()
	a, w := newAPI(t, nil)
	for code, err := range map[social.Code]error{
		social.CodeUpgradePending:    fmt.Errorf("write: %w", social.ErrUpgrading),
		social.CodeContentNotAllowed: store.ErrPurged,
		social.CodeRateLimited:       &ratelimit.Error{Reason: "too fast", RetryAfter: time.Second},
		social.CodeUncertain:         store.ErrUncertain,
		social.CodeInternal:          social.Errorf(social.Internal, "a bug").WithCode(social.CodeBlocked),
	} {
		w.onCall = func(context.Context) error { return err }
		if p := problemOf(t, send(a, "GET", "/v1/users/@alice", "")); p.Code != code {
			t.Errorf("%v has the code %s, want %s", err, p.Code, code)
		}
	}
}
