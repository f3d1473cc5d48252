package torture

import (
	"testing"
	"time"
)

func TestAMissedPollIsExcusedOnlyByAnExceptionOfTheGuarantees(t *testing.T) {
	t.Parallel()
	const short, long = 10 * time.Second, 20 * time.Second
	for name, c := range map[string]struct {
		faults          map[int]string
		last, confirmed time.Duration
		want            bool
	}{
		"no fault":                     {nil, short, 0, false},
		"a long crash":                 {map[int]string{1: Kill}, long, 0, false},
		"a forgotten node":             {map[int]string{1: Forget}, short, 0, false},
		"a crash and a pause":          {map[int]string{1: Kill, 2: Pause}, short, 0, false},
		"a split":                      {map[int]string{ofNetwork: Cut}, short, 0, false},
		"a split until a replacement":  {map[int]string{ofNetwork: Cut}, long, 0, true},
		"a crash and a forgotten node": {map[int]string{1: Kill, 2: Forget}, short, 0, true},
		"a slow link":                  {map[int]string{ofNetwork: Slow}, long, 0, true},
		"a link that is fast soon":     {map[int]string{ofNetwork: Slow}, short, 0, false},
		"a slow request":               {nil, short, 3 * time.Second, false},
		"a ring of two":                {map[int]string{ofRing: smallRing}, short, 0, true},
		"a late confirmation":          {map[int]string{1: Pause}, short, 3 * time.Second, true},
	} {
		var faults timeline
		began := time.Now()
		faults.note(c.faults, began)
		faults.note(c.faults, began.Add(time.Second))
		faults.note(nil, began.Add(c.last))
		if dated := began.Add(5 * time.Second); faults.mayMiss(dated, dated.Add(c.confirmed), true) != c.want {
			t.Errorf("%s: excused is %t", name, !c.want)
		}
		for _, dated := range []time.Time{began.Add(-short), began.Add(time.Minute)} {
			if faults.mayMiss(dated, dated, true) {
				t.Errorf("%s excuses a post that is made %s after it begins", name, dated.Sub(began))
			}
		}
	}
}

func TestNodesThatWereDownBeforeAPostExcuseOnlyTheListsThatNeedFanout(t *testing.T) {
	t.Parallel()
	var faults timeline
	began := time.Now()
	faults.note(map[int]string{1: Kill, 2: Kill}, began)
	faults.note(nil, began.Add(time.Minute))
	before, during := began.Add(-time.Second), began.Add(10*time.Second)
	if !faults.mayMiss(before, before, false) || faults.mayMiss(during, during, false) {
		t.Error("home may miss the wrong post")
	}
	if !faults.mayMiss(during, during, true) {
		t.Error("notifications may not be late")
	}
}
