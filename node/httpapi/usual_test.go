package httpapi

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"grapevine/node/client"
	"grapevine/services/social"
	"grapevine/store"
)

// outcomes returns what the services are asked and what the client gets, if they succeed and if they fail.
func outcomes(a *api, w *world, method, path, query, body string, header http.Header) (all string) {
	for _, err := range []error{nil, store.ErrOverloaded, social.ErrReview} {
		*w = world{act: func(context.Context) error { return err }}
		r, reply := httptest.NewRequest(method, path, strings.NewReader(body)), httptest.NewRecorder()
		r.URL.RawQuery, r.Header = query, header.Clone()
		r.Header.Set(asAlice[0], asAlice[1])
		r.Header.Set(client.HeaderRequestID, "same")
		a.ServeHTTP(reply, r)
		asked, _ := social.JSON([]any{w.new, w.new.Key, w.cut, w.only})
		all += fmt.Sprintf("%s %d %v %s", asked, reply.Code, reply.Header(), reply.Body)
	}
	return all
}

func FuzzAUsualRequestForHomeIsServedAsHumaServesIt(f *testing.F) {
	for _, query := range []string{
		"", "limit=1", "limit=100", "limit=0", "limit=101", "limit=", "limit=010", "limit=+5", "limit=99999", "limit=5&limit=6", "limit=5&tag=go",
		"cursor=", "cursor=a", "cursor=1.a", "cursor=a%20b", "cursor=a+b", "limit=5&cursor=~a", "cursor=a&limit=5",
		"cursor=" + strings.Repeat("a", 2048), "cursor=" + strings.Repeat("a", 2049),
	} {
		f.Add(query)
	}
	a, w := newAPI(f, nil)
	f.Fuzz(func(t *testing.T, query string) {
		ask := func(query string) string {
			return outcomes(a, w, "GET", "/v1/timelines/home", query, "", http.Header{})
		}
		if got, want := ask(query), ask("unusual=1&"+query); got != want {
			t.Errorf("got\n%swant\n%s", got, want)
		}
	})
}

func FuzzAUsualPostIsServedAsHumaServesIt(f *testing.F) {
	for _, members := range []string{
		``, `,"text":"again"`, `,"Text":"b"`, `,"other":1`, `,"sensitive":true`, `,"reply_to":"` + postID + `"`, `,"reply_to":"` + postID + `0"`, `,"reply_to":null`,
		`,"visibility":"followers"`, `,"visibility":"direct"`, `,"visibility":""`, `,"visibility":null`, `,"visibility":"all"`, `}`,
	} {
		f.Add(`{"text":"a\n\u00e4"`+members+`}`, "")
	}
	for _, value := range []string{`"`, `"a`, `a"`, `"a" `, ` "a"`, `"a""b"`, `"a", "sensitive":"b"`, `"a\",\""`, `"a\"`, `"\x"`, "\"a\n\"", `null`, `1`} {
		f.Add(`{"text":`+value+`}`, "")
	}
	for _, n := range []int{0, 128, 129, 5000, 5001} {
		f.Add(`{"text":"`+strings.Repeat("a", n)+`"}`, "")
		f.Add(`{"text":"a"}`, strings.Repeat("k", n))
	}
	a, w := newAPI(f, nil)
	f.Fuzz(func(t *testing.T, body, key string) {
		ask := func(kind string) string {
			return outcomes(a, w, "POST", "/v1/posts", "", body, http.Header{"Content-Type": {kind}, client.HeaderIdempotency: {key}})
		}
		// Huma reports several faults in any order, so those of what it has anyway are not compared.
		x := &exchange{r: &http.Request{Header: http.Header{"Content-Type": jsonType, client.HeaderIdempotency: {key}}}, body: []byte(body)}
		if got, want := ask("application/json"), ask(""); got != want && written(x, new(NewPostInput)) {
			t.Errorf("got\n%swant\n%s", got, want)
		}
	})
}

func TestWhatAppsSendMostIsUsual(t *testing.T) {
	t.Parallel()
	x := &exchange{r: httptest.NewRequest("POST", "/?limit=20&cursor=1.a-_", nil), body: []byte(`{"text":"a","visibility":"public"}`)}
	x.r.Header["Content-Type"] = jsonType
	if page, post := unfiltered(x, new(PostFilter)), written(x, new(NewPostInput)); !page || !post {
		t.Errorf("a page: %v, a post: %v", page, post)
	}
}
