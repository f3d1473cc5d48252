package client_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"grapevine/node/client"
)

func TestWorkerRunsJobsAndReportsOutcomes(t *testing.T) {
	t.Parallel()
	var leases atomic.Int64
	said := make(chan string, 10)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if !strings.HasSuffix(r.URL.Path, "/lease") {
			said <- r.URL.Path + " " + string(body)
			io.WriteString(w, "{}")
			return
		}
		switch n := leases.Add(1); n {
		case 1: // the node is busy; the worker must retry
			w.WriteHeader(http.StatusServiceUnavailable)
		case 2:
			var asked client.LeaseJobs
			_ = json.Unmarshal(body, &asked)
			fmt.Fprintf(w, `{"items":[{"id":"good","lease":"1.a","payload":%d},{"id":"bad","lease":"1.b","payload":0},`+
				`{"id":"hopeless","lease":"1.c","payload":0},{"id":"early","lease":"1.d","payload":0}]}`, asked.Max)
		default:
			<-r.Context().Done()
		}
	}))
	defer server.Close()
	ctx, stop := context.WithTimeout(t.Context(), 30*time.Second)
	defer stop()
	ended := make(chan error, 1)
	go func() {
		ended <- client.New(server.URL).Work(ctx, "thumbnails", 8, func(_ context.Context, job client.LeasedJob) (any, error) {
			switch job.ID {
			case "bad":
				return nil, errors.New("no such picture")
			case "hopeless":
				return nil, fmt.Errorf("decode: %w", client.NoRetry(errors.New("not a picture")))
			case "early":
				return nil, client.Snooze(1500 * time.Millisecond)
			}
			return job.Payload, nil
		})
	}()
	got := []string{<-said, <-said, <-said, <-said}
	slices.Sort(got)
	want := []string{
		`/v1/jobs/bad/fail {"lease":"1.b","error":"no such picture"}`,
		`/v1/jobs/early/snooze {"lease":"1.d","seconds":2}`,
		`/v1/jobs/good/complete {"lease":"1.a","result":8}`,
		`/v1/jobs/hopeless/fail {"lease":"1.c","error":"decode: not a picture","no_retry":true}`,
	}
	if !slices.Equal(got, want) {
		t.Errorf("the worker said %q, want %q", got, want)
	}
	stop()
	if err := <-ended; !errors.Is(err, context.Canceled) {
		t.Errorf("Work ended with %v", err)
	}
}

func TestWorkerStopsOnPermanentError(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusUnauthorized) }))
	defer server.Close()
	err := client.New(server.URL).Work(t.Context(), "thumbnails", 1, nil)
	if client.StatusOf(err) != http.StatusUnauthorized {
		t.Errorf("Work ended with %v", err)
	}
}
