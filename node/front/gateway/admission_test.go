package gateway

import (
	"fmt"
	"math"
	"testing"
	"time"

	"pgregory.net/rapid"
)

// flood simulates far more clients than a server can serve at once: the more requests are
// in flight, the longer each takes. It returns the durations of the last ones.
func flood(a *admission, now *time.Time, rounds, capacity, offered int) (took time.Duration) {
	for range rounds {
		var inFlight []string
		for i := range offered {
			if who := fmt.Sprint("client ", i); a.enter(who, false) == admitted {
				inFlight = append(inFlight, who)
			}
		}
		took = time.Duration(float64(20*time.Millisecond) * max(1, float64(len(inFlight))/float64(capacity)))
		*now = now.Add(took)
		for _, who := range inFlight {
			a.leave(who, took, true, *now)
		}
	}
	return took
}

func TestLimitMatchesWhatCanBeServedInOneSecond(t *testing.T) {
	t.Parallel()
	now, a := time.Unix(0, 0), newAdmission(1024)
	if took := flood(a, &now, 500, 32, 1000); took < 600*time.Millisecond {
		t.Errorf("requests take %s: some of 1000 were refused, though 1600 are served in a second", took)
	}
	if took := flood(a, &now, 500, 4, 1000); took > 1200*time.Millisecond {
		t.Errorf("in a flood an admitted request takes %s", took)
	}
	if _, limit, _ := a.state(); limit < 200 || limit > 240 {
		t.Errorf("a limit of %v where 200 are served in a second", limit)
	}
	flood(a, &now, 1000, 1024, 1000)
	if _, after, _ := a.state(); after < 800 {
		t.Errorf("the limit is %v when the server could do 1024", after)
	}
}

func TestLimitStaysInBoundsForAnyLatency(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		most := rapid.IntRange(1, 200).Draw(t, "most")
		now, a := time.Unix(0, 0), newAdmission(most)
		for range rapid.IntRange(1, 100).Draw(t, "rounds") {
			capacity := rapid.IntRange(1, 300).Draw(t, "capacity")
			flood(a, &now, 1, capacity, rapid.IntRange(0, 300).Draw(t, "offered"))
			inFlight, limit, _ := a.state()
			if inFlight != 0 || limit > float64(most) || limit < min(minLimit, float64(most)) || math.IsNaN(limit) {
				t.Fatalf("%d inFlight, a limit of %v of %d", inFlight, limit, most)
			}
		}
	})
}

func TestOneClientCannotStarveOthers(t *testing.T) {
	t.Parallel()
	a := newAdmission(100)
	greedy := 0
	for a.enter("greedy", false) == admitted {
		greedy++
	}
	if greedy != 75 {
		t.Errorf("one client gets %d of 100 places", greedy)
	}
	for i := range 25 {
		if v := a.enter(fmt.Sprint("light ", i), false); v != admitted {
			t.Fatalf("the client %d of one request is answered %v", i, v)
		}
	}
	if v := a.enter("late", false); v != full {
		t.Errorf("beyond the limit: %v", v)
	}
	for range 5 {
		a.leave("light 0", time.Millisecond, true, time.Unix(0, 0))
		if v := a.enter("greedy", false); v != unfair {
			t.Errorf("the greedy one gets a freed place: %v", v)
		}
		if v := a.enter("light 0", false); v != admitted {
			t.Errorf("the light one does not: %v", v)
		}
	}
}

func TestWriteFloodLeavesCapacityForReads(t *testing.T) {
	t.Parallel()
	g := newGateway(t, Config{MaxInFlight: 16})
	writers := 0
	for g.admission.enter(fmt.Sprint("writer ", writers), true) == admitted {
		writers++
	}
	h := g.Mount(front{})
	if rec := send(h, "PATCH", nil); writers != 14 || rec.Code != 503 || rec.Header().Get("Retry-After") == "" {
		t.Errorf("after %d writes another has status %d", writers, rec.Code)
	}
	if rec := send(h, "GET", nil); rec.Code != 200 {
		t.Errorf("a read has status %d", rec.Code)
	}
}

func TestThousandConcurrentWritesOfOneAccountAreAdmitted(t *testing.T) {
	t.Parallel()
	a := newAdmission(DefaultMaxInFlight)
	for i := range 1000 {
		if v := a.enter("an app", true); v != admitted {
			t.Fatalf("write %d is answered %v", i, v)
		}
	}
}

func TestFairShareAppliesAcrossFrontsUnlessExempt(t *testing.T) {
	t.Parallel()
	g := newGateway(t, Config{MaxInFlight: 4})
	for range 3 {
		if v := g.admission.enter("192.0.2.1", false); v != admitted { // where httptest's requests are from
			t.Fatalf("a place is refused: %v", v)
		}
	}
	for _, c := range []struct {
		policy Policy
		token  string
		status int
	}{
		{Policy{}, "", 429}, {Policy{Slow: true}, "", 429}, {Policy{}, "Bearer " + operatorToken, 200}, {Policy{}, "Bearer another", 200},
		{Policy{Exempt: true}, "", 200}, {Policy{Stream: true}, "", 200}, {Policy{LongPoll: time.Second}, "", 200},
	} {
		rec := send(g.Mount(front{policy: c.policy}), "GET", nil, "Authorization", c.token)
		if rec.Code != c.status || (rec.Header().Get("Retry-After") == "1") != (c.status == 429) {
			t.Errorf("%+v: status %d, %v", c, rec.Code, rec.Header())
		}
	}
}
