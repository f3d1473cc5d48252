package httpapi

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"
)

// refusedAfter makes up to most attempts. It returns the number made before one was rejected, and
// the rejection.
func refusedAfter(most int, attempt func(i int) *httptest.ResponseRecorder) (int, *httptest.ResponseRecorder) {
	for i := range most {
		if rec := attempt(i); rec.Code == http.StatusTooManyRequests {
			return i, rec
		}
	}
	return most, nil
}

func TestJSONMemberNamesAreCaseSensitive(t *testing.T) {
	t.Parallel()
	a, _ := newAPI(t, nil)
	for _, body := range []string{`{"TEXT":"x"}`, `{"text":"x","Visibility":"public"}`, `{"text":"x","Text":"y"}`} {
		if rec := send(a, "POST", "/v1/posts", body, asAlice...); rec.Code != http.StatusUnprocessableEntity {
			t.Errorf("%s: status %d", body, rec.Code)
		}
	}
}

func TestPostsAreRateLimitedPerAccountAndReportQuota(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, _ := newAPI(t, limitPosts(30))
		post := func(int) *httptest.ResponseRecorder { return send(a, "POST", "/v1/posts", `{"text":"x"}`, asAlice...) }
		first := post(0).Header()
		if policy, left := first.Get("RateLimit-Policy"), first.Get("RateLimit"); policy != `"posts";q=30;w=60` || left != `"posts";a=29;w=2;r=29;t=2` {
			t.Errorf("of the first post: %s, %s", policy, left)
		}
		time.Sleep(time.Second)
		n, rec := refusedAfter(100, post)
		if n != 29 || rec.Header().Get("Retry-After") != "1" || rec.Header().Get("RateLimit") != `"posts";a=0;w=1;r=0;t=1` {
			t.Errorf("refused after %d more with %v", n, rec.Header())
		}
		for _, c := range [][3]string{
			{"PUT", "/v1/posts/" + postID + "/repost"}, {"POST", "/v1/notifications", `{"channel":"news","message":"x"}`},
			{"POST", "/v1/reports", `{"user":"@eve","reason":"spam"}`}, {"POST", "/v1/media", "a file"}, {"PUT", "/v1/users/me/avatar", "a file"},
		} {
			if rec := send(a, c[0], c[1], c[2], asAlice...); rec.Code != http.StatusTooManyRequests {
				t.Errorf("%s: %d", c[1], rec.Code)
			}
		}
		if rec := send(a, "PUT", "/v1/posts/"+postID+"/like", "", asAlice...); rec.Code != http.StatusNoContent || rec.Header().Get("RateLimit") != "" {
			t.Errorf("a like: %d, %v", rec.Code, rec.Header())
		}
		time.Sleep(2 * time.Second)
		if n, _ := refusedAfter(100, post); n != 1 {
			t.Errorf("after the wait refused after %d", n)
		}
	})
}
