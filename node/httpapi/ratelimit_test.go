package httpapi

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func knockAt(a http.Handler, from, method, path, body string, header ...string) *httptest.ResponseRecorder {
	r := httptest.NewRequest(method, path, strings.NewReader(body))
	r.Header.Set("Content-Type", "application/json")
	r.RemoteAddr = from
	for i := 0; i+1 < len(header); i += 2 {
		r.Header.Set(header[i], header[i+1])
	}
	rec := httptest.NewRecorder()
	a.ServeHTTP(rec, r)
	return rec
}

// refusedAfter returns the number of attempts, at most most, before one is refused, and
// the refusal.
func refusedAfter(most int, attempt func(i int) *httptest.ResponseRecorder) (int, *httptest.ResponseRecorder) {
	for i := range most {
		if rec := attempt(i); rec.Code == http.StatusTooManyRequests {
			return i, rec
		}
	}
	return most, nil
}

func TestSignUpsAreBoundedWhereTheConfigurationSaysSo(t *testing.T) {
	signUp := func(a *api, from string) *httptest.ResponseRecorder {
		return knockAt(a, from, "POST", "/v1/users", `{"username":"ann","password":"correct horse"}`)
	}
	synctest.Test(t, func(t *testing.T) {
		a, _ := newAPI(t, func(c *Config) { c.SignUpsPerMinute = 5 })
		free, _ := newAPI(t, nil)
		n, rec := refusedAfter(100, func(int) *httptest.ResponseRecorder { return signUp(a, "192.0.2.1:1") })
		if n != 5 || rec.Header().Get("Retry-After") != "12" {
			t.Errorf("refused after %d", n)
		}
		if rec := signUp(a, "192.0.2.2:1"); rec.Code != http.StatusCreated {
			t.Errorf("another address: %d", rec.Code)
		}
		time.Sleep(12 * time.Second)
		if n, _ := refusedAfter(100, func(int) *httptest.ResponseRecorder { return signUp(a, "192.0.2.1:1") }); n != 1 {
			t.Errorf("after the wait refused after %d", n)
		}
		if n, _ := refusedAfter(5000, func(int) *httptest.ResponseRecorder { return signUp(free, "127.0.0.1:1") }); n != 5000 {
			t.Errorf("without a bound refused after %d", n)
		}
	})
}

func TestNamesOfMembersAreTakenAsTheyAreSpelled(t *testing.T) {
	t.Parallel()
	a, _ := newAPI(t, nil)
	for _, body := range []string{`{"TEXT":"x"}`, `{"text":"x","Visibility":"public"}`, `{"text":"x","Text":"y"}`} {
		if rec := send(a, "POST", "/v1/posts", body, asAlice...); rec.Code != http.StatusUnprocessableEntity {
			t.Errorf("%s: status %d", body, rec.Code)
		}
	}
}

func TestPostsAreBoundedPerAccountAndSayWhatIsLeft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, _ := newAPI(t, func(c *Config) { c.PostsPerMinute = 30 })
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
		for path, method := range map[string]string{"/v1/posts/" + postID + "/repost": "PUT", "/v1/notifications": "POST"} {
			if rec := send(a, method, path, `{"channel":"news","message":"x"}`, asAlice...); rec.Code != http.StatusTooManyRequests {
				t.Errorf("%s: %d", path, rec.Code)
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
