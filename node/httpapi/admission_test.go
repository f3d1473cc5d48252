package httpapi

import (
	"context"
	"fmt"
	"math"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"grapevine/services/social"
)

// flood simulates far more clients than a server can serve at once: the more requests are
// in flight, the longer each takes. It returns the durations of the last ones.
func flood(a *admission, now *time.Time, rounds, capacity, offered int) (took time.Duration) {
	for range rounds {
		var inside []string
		for i := range offered {
			if who := fmt.Sprint("client ", i); a.enter(who, false) == admitted {
				inside = append(inside, who)
			}
		}
		took = time.Duration(float64(20*time.Millisecond) * max(1, float64(len(inside))/float64(capacity)))
		*now = now.Add(took)
		for _, who := range inside {
			a.leave(who, took, true, *now)
		}
	}
	return took
}

func TestAsManyAreTakenAsCanBeServedWithinASecond(t *testing.T) {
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

func TestTheLimitStaysWithinItsBoundsWhateverRequestsTake(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		most := rapid.IntRange(1, 200).Draw(t, "most")
		now, a := time.Unix(0, 0), newAdmission(most)
		for range rapid.IntRange(1, 100).Draw(t, "rounds") {
			capacity := rapid.IntRange(1, 300).Draw(t, "capacity")
			flood(a, &now, 1, capacity, rapid.IntRange(0, 300).Draw(t, "offered"))
			inside, limit, _ := a.state()
			if inside != 0 || limit > float64(most) || limit < min(leastLimit, float64(most)) || math.IsNaN(limit) {
				t.Fatalf("%d inside, a limit of %v of %d", inside, limit, most)
			}
		}
	})
}

func TestOneClientCannotKeepTheOthersOut(t *testing.T) {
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
		if v := a.enter(fmt.Sprint("modest ", i), false); v != admitted {
			t.Fatalf("the client %d of one request is answered %v", i, v)
		}
	}
	if v := a.enter("late", false); v != full {
		t.Errorf("beyond the limit: %v", v)
	}
	for range 5 {
		a.leave("modest 0", time.Millisecond, true, time.Unix(0, 0))
		if v := a.enter("greedy", false); v != unfair {
			t.Errorf("the greedy one gets a freed place: %v", v)
		}
		if v := a.enter("modest 0", false); v != admitted {
			t.Errorf("the modest one does not: %v", v)
		}
	}
}

func TestAFloodOfWritesLeavesPlacesForReads(t *testing.T) {
	t.Parallel()
	a, _ := newAPI(t, func(c *Config) { c.MaxInFlight = 16 })
	writers := 0
	for a.admission.enter(fmt.Sprint("writer ", writers), true) == admitted {
		writers++
	}
	if rec := send(a, "PATCH", "/v1/users/me", `{"bio":"one more"}`, asAlice...); writers != 14 || rec.Code != 503 || rec.Header().Get("Retry-After") == "" {
		t.Errorf("after %d writes another has status %d", writers, rec.Code)
	}
	if rec := send(a, "GET", "/v1/users/@alice", "", asAlice...); rec.Code != 200 {
		t.Errorf("a read has status %d", rec.Code)
	}
}

func TestAThousandWritesOfOneAccountAreTakenAtOnce(t *testing.T) {
	t.Parallel()
	a := newAdmission(DefaultMaxInFlight)
	for i := range 1000 {
		if v := a.enter("an app", true); v != admitted {
			t.Fatalf("write %d is answered %v", i, v)
		}
	}
}

func TestAClientWithMoreThanItsShareIsToldSoAndTheOperatorGetsIn(t *testing.T) {
	t.Parallel()
	a, _ := newAPI(t, func(c *Config) { c.MaxInFlight = 4 })
	for range 3 {
		if v := a.admission.enter("192.0.2.1", false); v != admitted { // where httptest's requests are from
			t.Fatalf("a place is refused: %v", v)
		}
	}
	rec := send(a, "GET", "/v1/users/@alice", "")
	if p := problemOf(t, rec); rec.Code != 429 || p.Kind() != "rate-limited" || rec.Header().Get("Retry-After") != "1" {
		t.Errorf("status %d, problem %+v", rec.Code, p)
	}
	if rec := send(a, "GET", "/v1/cluster/ring", "", "Authorization", "Bearer "+a.OperatorToken); rec.Code != 200 {
		t.Errorf("the operator: status %d", rec.Code)
	}
	if rec := send(a, "GET", "/v1/users/@alice", "", asAlice...); rec.Code != 200 {
		t.Errorf("another client: status %d", rec.Code)
	}
}

// slow has sign-ups and edits of a profile that take longer than patience.
type slow struct{ fakeUsers }

func (slow) Create(context.Context, social.NewUser) (social.Session, error) {
	time.Sleep(5 * time.Second)
	return social.Session{}, nil
}

func (slow) Update(context.Context, social.Identity, string, social.UserPatch) (social.User, error) {
	time.Sleep(5 * time.Second)
	return social.User{}, nil
}

func TestAQueueOfSignUpsTakesNoPlacesFromOthers(t *testing.T) {
	for _, c := range []struct {
		method, path, body string
		falls              bool
	}{
		{"POST", "/v1/users", `{"username":"ann","password":"correct horse"}`, false},
		{"PATCH", "/v1/users/me", `{"bio":"slow"}`, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			a, w := newAPI(t, nil)
			a.Users = slow{fakeUsers{w}}
			for range 10 {
				var all sync.WaitGroup
				for range 64 {
					all.Go(func() { send(a, c.method, c.path, c.body, asAlice...) })
				}
				all.Wait()
			}
			if _, limit, _ := a.admission.state(); limit < DefaultMaxInFlight != c.falls {
				t.Errorf("%s %s: the limit is %v", c.method, c.path, limit)
			}
		})
	}
}
