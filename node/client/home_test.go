package client

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// fakeNodes answers for any host, and names the same home node in every reply.
type fakeNodes struct {
	home   string
	fail   error // of requests to http://home
	status int   // of its replies
	asked  []string
}

func (f *fakeNodes) RoundTrip(r *http.Request) (*http.Response, error) {
	f.asked = append(f.asked, strings.TrimSpace(r.URL.Host+" "+r.Header.Get(HeaderHome)))
	header := http.Header{HeaderHome: {f.home}, HeaderNode: {r.URL.Host + "-id"}}
	resp := &http.Response{StatusCode: http.StatusOK, Header: header, Body: io.NopCloser(strings.NewReader("{}"))}
	if r.URL.Host == "home" && f.fail != nil {
		return nil, f.fail
	} else if r.URL.Host == "home" && f.status != 0 {
		resp.StatusCode = f.status
	}
	return resp, nil
}

func (f *fakeNodes) client() *Client {
	return New("http://first", WithHTTPClient(&http.Client{Transport: f}), WithNodes("http://home/", "::"), WithToken("ada"))
}

// expect makes a call, and checks which nodes it went to and whether it succeeded.
func (f *fakeNodes) expect(t *testing.T, c *Client, line, want string) {
	t.Helper()
	method, path, _ := strings.Cut(line, " ")
	f.asked = nil
	err := c.call(t.Context(), method, path, nil, nil)
	if got := fmt.Sprint(f.asked, err == nil); got != want {
		t.Errorf("%s: %s, want %s", line, got, want)
	}
}

func TestTokenGoesToItsHomeNodeOnlyIfThatNodeWasGiven(t *testing.T) {
	t.Parallel()
	f := &fakeNodes{home: "home-id"}
	c := f.client()
	f.expect(t, c, "GET /v1/a", "[first] true")
	f.expect(t, c, "GET /v1/a", "[home] true")
	f.expect(t, c.With(WithDurability("2")), "POST /v1/a", "[home] true")
	f.expect(t, c, "GET /v1/cluster/ring", "[first] true")
	f.expect(t, c.At("http://other"), "GET /v1/a", "[other home-id] true")
	f.expect(t, c.With(WithToken("bob")), "GET /v1/a", "[first] true")
	for _, f.home = range []string{"http://unknown", "https://home", "k3x9k3x9"} {
		f.expect(t, c.With(WithToken("bob")), "GET /v1/a", "[first] true")
		c.call(t.Context(), "GET", "/v1/a", nil, nil)
		f.expect(t, c, "GET /v1/a", "[first "+f.home+"] true")
	}
}

func TestReadsFindOutWhichOfTheGivenNodesIsTheHomeNode(t *testing.T) {
	t.Parallel()
	f := &fakeNodes{home: "home-id"}
	c := f.client().With(WithNodes("http://second", "http://home", "http://third"))
	f.expect(t, c, "GET /v1/a", "[first] true")
	f.expect(t, c, "POST /v1/a", "[first home-id] true")
	f.expect(t, c, "GET /v1/a", "[second] true")
	f.expect(t, c, "GET /v1/a", "[home] true")
	f.expect(t, c, "POST /v1/a", "[home] true")
	f.expect(t, c, "GET /v1/a", "[home] true")
}

func TestFailedHomeNodeIsAvoidedAndNoWriteIsSentTwice(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		for _, test := range []struct {
			nodes        fakeNodes
			method, want string
		}{
			{fakeNodes{fail: io.EOF}, "GET", "[home first] true"},
			{fakeNodes{status: 503}, "GET", "[home first] true"},
			{fakeNodes{fail: &net.OpError{Op: "dial", Err: io.EOF}}, "POST", "[home first] true"},
			{fakeNodes{fail: &net.OpError{Op: "read", Err: io.EOF}}, "POST", "[home] false"},
			{fakeNodes{status: 503}, "POST", "[home] false"},
		} {
			f := &test.nodes
			f.home = "home-id"
			c := f.client()
			fail, status := f.fail, f.status
			f.fail, f.status = nil, 0
			f.expect(t, c, "GET /v1/a", "[first] true")
			f.expect(t, c, "GET /v1/a", "[home] true")
			f.fail, f.status = fail, status
			f.expect(t, c, test.method+" /v1/a", test.want)
			f.fail, f.status = nil, 0
			f.expect(t, c, "GET /v1/a", "[first] true")
			time.Sleep(homePause)
			f.expect(t, c, "GET /v1/a", "[home] true")
		}
	})
}
