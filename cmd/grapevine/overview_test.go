package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"grapevine/node/client"
)

// impostor returns an API that always answers as node-a.
func impostor(t *testing.T) *httptest.Server {
	t.Helper()
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var answer any = map[string]any{"items": []string{}}
		switch r.URL.Path {
		case "/v1/cluster/health":
			answer = client.Health{Status: client.HealthOK, Node: "node-a"}
		case "/v1/cluster/ring":
			answer = client.Ring{}
		}
		// An error here makes the test fail.
		_ = json.NewEncoder(w).Encode(answer)
	}))
	t.Cleanup(s.Close)
	return s
}

// reach requests a member's health through its own API.
func reach(t *testing.T, c *client.Client, m client.Member) error {
	t.Helper()
	return queryMember(t.Context(), c, m, time.Minute, func(ctx context.Context, to *client.Client) (string, error) {
		h, err := to.Health(ctx)
		return h.Node, err
	})
}

func TestReplyFromWrongNodeIsRejected(t *testing.T) {
	t.Parallel()
	server := impostor(t)
	c := client.New(server.URL)
	defer c.Close()
	at := strings.TrimPrefix(server.URL, "http://")
	for id, want := range map[string]error{"node-a": nil, "node-b": errLoopbackOnly} {
		if err := reach(t, c, client.Member{ID: id, HTTP: at}); !errors.Is(err, want) {
			t.Errorf("%s: %v", id, err)
		}
	}
}

func TestLoopbackAddressOfAnotherMachineIsNotQueried(t *testing.T) {
	t.Parallel()
	c := client.New("http://10.0.0.1:7400")
	defer c.Close()
	if err := reach(t, c, client.Member{ID: "node-b", HTTP: "127.0.0.1:7400"}); !errors.Is(err, errLoopbackOnly) {
		t.Errorf("got %v", err)
	}
}

func TestFailedRefreshKeepsWatchJSONValid(t *testing.T) {
	t.Parallel()
	ctx, stop := context.WithCancel(t.Context())
	var out, errs bytes.Buffer
	c := &console{ctx: ctx, out: &out, err: &errs, json: true}
	turns := 0
	err := watching{Watch: true, Every: minRefreshInterval}.run(c, func(c *console) error {
		if turns++; turns == 3 {
			stop()
		}
		if turns == 2 {
			return errors.New("refused")
		}
		return c.encode(turns)
	})
	if err != nil || out.String() != "1\n" || !strings.Contains(errs.String(), "refused") {
		t.Errorf("%v, output %q, errors %q", err, &out, &errs)
	}
}
