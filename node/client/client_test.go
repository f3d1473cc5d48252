package client

import (
	"crypto/tls"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"grapevine/crdt/causal"
	"grapevine/store"
)

func TestTheClientTalksToAServerThatOffersHTTP2(t *testing.T) {
	t.Parallel()
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	server.TLS = &tls.Config{NextProtos: []string{"h2", "http/1.1"}}
	server.EnableHTTP2 = true
	server.StartTLS()
	defer server.Close()
	c := New(server.URL)
	defer c.Close()
	// This stands in for the system's authorities. TrustCA would replace the transport.
	c.http.Transport.(*http.Transport).TLSClientConfig.RootCAs = server.Client().Transport.(*http.Transport).TLSClientConfig.RootCAs
	if err := c.Ready(t.Context(), ReadyOptions{}); err != nil {
		t.Error(err)
	}
}

func tokenOf(p store.Partition, seq uint64) string {
	var r store.Request
	r.Record(store.Receipt{Partition: p, Dot: causal.Dot{Replica: 1, Seq: seq}, Copies: 1})
	return r.Token()
}

func TestSessionMergesConcurrentReplies(t *testing.T) {
	t.Parallel()
	var s session
	s.merge(tokenOf(1, 10))
	s.merge(tokenOf(2, 20))
	var both store.Request
	if err := both.Resume(s.token); err != nil {
		t.Fatal(err)
	}
	if len(both.Needs(1)) != 1 || len(both.Needs(2)) != 1 {
		t.Errorf("the session names %v and %v", both.Needs(1), both.Needs(2))
	}
	s.merge("a future version")
	if s.token != "a future version" {
		t.Errorf("an unknown token became %q", s.token)
	}
}

func TestRetryAfterAcceptsSecondsOrDate(t *testing.T) {
	t.Parallel()
	in := func(d time.Duration) string { return time.Now().Add(d).UTC().Format(http.TimeFormat) }
	for text, want := range map[string]time.Duration{
		"": 0, "soon": 0, "0": 0, "-1": 0, "7": 7 * time.Second, "99999999999": 0, in(-time.Hour): 0, in(time.Hour): time.Hour,
	} {
		got := RetryAfter(http.Header{"Retry-After": {text}})
		if got > want || got < want-time.Minute || want < time.Minute && got != want {
			t.Errorf("%q is %s, want %s", text, got, want)
		}
	}
}

func TestErrorReplyWithoutProblemBodyIsAnError(t *testing.T) {
	t.Parallel()
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusBadGateway)
		w.Write([]byte("<html>bad\ngateway"))
	}))
	defer s.Close()
	_, err := New(s.URL+"/").Account(t.Context(), "@alice")
	if StatusOf(err) != 502 || !strings.HasSuffix(err.Error(), "Bad Gateway: <html>bad") {
		t.Errorf("got %v", err)
	}
}

func TestMalformedURLAndUnreachableNodeAreErrors(t *testing.T) {
	t.Parallel()
	for _, base := range []string{"::", "http://127.0.0.1:1"} {
		if _, err := New(base).Members(t.Context()); err == nil || StatusOf(err) != 0 {
			t.Errorf("%s: %v", base, err)
		}
	}
}

func TestRefsAreEscapedInPaths(t *testing.T) {
	t.Parallel()
	paths := make(chan string, 1)
	s := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { paths <- r.URL.EscapedPath() }))
	defer s.Close()
	if err := New(s.URL).Follow(t.Context(), "@a/b", "../c?d"); err != nil {
		t.Fatal(err)
	}
	if got := <-paths; got != "/v1/users/@a%2Fb/following/..%2Fc%3Fd" {
		t.Errorf("path %s", got)
	}
}
