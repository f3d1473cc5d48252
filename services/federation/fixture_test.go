package federation_test

import (
	"bytes"
	"context"
	"encoding/json"
	"image"
	"image/png"
	"io"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"

	"grapevine/node/client"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

// The tests run whole nodes, because federation is mostly what it makes the other services do.

func TestMain(m *testing.M) {
	testenv.RaiseParallelism()
	testenv.RelaxGC()
	m.Run()
}

type (
	simulation struct{ *simcluster.Cluster }
	layout     simcluster.Layout
	account    = simcluster.Account
	textFields map[string]string
)

const testPassword = "a long password"

var (
	sharded, scattered = layout(simcluster.Sharded), layout(simcluster.Scattered)
	firstPage          = social.PageRequest{}
)

// open returns a cluster that has not been started.
func (l layout) open(t *testing.T) *simulation {
	return &simulation{simcluster.New(t, simcluster.Layout(l), simcluster.LAN)}
}

func (l layout) simulate(t *testing.T, test func(*simulation)) {
	synctest.Test(t, func(t *testing.T) {
		s := l.open(t)
		s.Run(func() { test(s) })
	})
}

// mustValue returns the result of a call that is expected to succeed.
func mustValue[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// rejects checks that a request fails with a status, and with a reason that contains a text.
func (s *simulation) rejects(want int, reason string, who *account, method, path string, body any) {
	s.T.Helper()
	var sent []byte
	if body != nil {
		sent = schema.Document(body)
	}
	var p client.Problem
	reply := s.Transfer(want, 0, who, method, path, sent, "Content-Type", "application/json")
	if err := json.Unmarshal(reply.Body.Bytes(), &p); err != nil || !strings.Contains(p.Detail, reason) {
		s.T.Errorf("%s %s: %s, want %q", method, path, reply.Body, reason)
	}
}

// streamed returns what a node streams to a member while a function runs, and until the cluster has settled.
func (s *simulation) streamed(i int, token, channels string, during func()) string {
	ctx, cancel := context.WithCancel(s.T.Context())
	r, reply, ended := httptest.NewRequestWithContext(ctx, "GET", "/v1/stream?channels="+channels, nil), httptest.NewRecorder(), make(chan struct{})
	r.Header.Set("Authorization", "Bearer "+token)
	go func() {
		defer close(ended)
		s.Nodes[i].Handler().ServeHTTP(reply, r)
	}()
	s.Settle()
	during()
	s.Settle()
	cancel()
	<-ended
	return reply.Body.String()
}

// largePicture returns a PNG that is large enough to get a preview of its own.
func largePicture() io.Reader {
	var file bytes.Buffer
	_ = png.Encode(&file, image.NewGray(image.Rect(0, 0, 900, 2))) // a buffer takes it
	return &file
}
