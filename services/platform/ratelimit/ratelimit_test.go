package ratelimit

import (
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

var start = time.Now()

func TestParallelCallersGetNoMoreThanTheBurst(t *testing.T) {
	l := New(10, time.Minute, "too many")
	var allowed atomic.Int32
	var wg sync.WaitGroup
	for range 200 {
		wg.Go(func() {
			if l.Take(start, "key") == nil {
				allowed.Add(1)
			}
		})
	}
	wg.Wait()
	if n := allowed.Load(); n != 10 {
		t.Errorf("%d were allowed, want 10", n)
	}
	if err := l.Take(start, "another key"); err != nil {
		t.Error(err)
	}
}

func TestTokensComeBackWithTimeAndByRefund(t *testing.T) {
	l := PerMinute(2, "too many")
	if err := errors.Join(l.Take(start, "key"), l.Take(start, "key")); err != nil {
		t.Fatal(err)
	}
	now := start.Add(9500 * time.Millisecond)
	var limited *Error
	if err := l.Take(now, "key"); !errors.As(err, &limited) || err.Error() != "too many; try again in 21 s" {
		t.Fatalf("the third: %v", err)
	}
	if got, want := l.Quota(now, "key"), (Quota{Limit: 2, Window: time.Minute, Next: limited.RetryAfter}); got != want {
		t.Errorf("quota %+v, want %+v", got, want)
	}
	now = now.Add(limited.RetryAfter)
	if l.Take(now, "key") != nil || l.Take(now, "key") == nil {
		t.Error("after the wait there was not exactly one token")
	}
	l.Refund("key")
	if l.Take(now, "key") != nil || l.Take(now, "key") == nil {
		t.Error("after a refund there was not exactly one token")
	}
}

func TestWithoutALimitEverythingIsAllowed(t *testing.T) {
	l := PerMinute(0, "")
	l.Refund("key")
	if err := l.Take(start, "key"); err != nil || l.Quota(start, "key") != (Quota{}) {
		t.Errorf("%v, %+v", err, l.Quota(start, "key"))
	}
}
