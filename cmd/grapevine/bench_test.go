package main

import (
	"bytes"
	"errors"
	"net/url"
	"strings"
	"testing"
	"time"
)

func TestBenchGroupsFailuresByReasonNotPath(t *testing.T) {
	t.Parallel()
	b := newBench(nil)
	for _, path := range []string{"/v1/posts/1", "/v1/posts/2"} {
		refused := &url.Error{Op: "Get", URL: "http://127.0.0.1:7400" + path, Err: errors.New("dial tcp 127.0.0.1:7400: connection refused")}
		b.record("read a post", time.Millisecond, 1, refused)
	}
	b.record("post", time.Millisecond, 0, errors.New("429 Too many requests"))
	var out bytes.Buffer
	b.report(time.Second).print(&console{out: &out})
	want := "\n- 2 requests failed: dial tcp 127.0.0.1:7400: connection refused\n- 1 request failed: 429 Too many requests\n"
	if !strings.HasSuffix(out.String(), want) {
		t.Errorf("it says\n%s\nwhich does not end with\n%s", out.String(), want)
	}
}

func TestBenchCountsFailedOverRequests(t *testing.T) {
	t.Parallel()
	b := newBench(nil)
	b.record("post", time.Millisecond, 0, nil)
	b.record("post", time.Millisecond, 2, nil)
	b.record("post", time.Millisecond, 3, errors.New("refused"))
	if l := b.report(time.Second).Requests[0]; l.Done != 2 || l.Passed != 1 || l.Failed != 1 {
		t.Errorf("%+v", l)
	}
}
