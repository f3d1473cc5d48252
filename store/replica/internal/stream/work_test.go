package stream

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fxamacker/cbor/v2"
)

// takeHeard returns the work that the subscriber has passed on since the last call.
func (p *pair) takeHeard() (heard []heardWork) {
	synctest.Wait()
	p.mu.Lock()
	defer p.mu.Unlock()
	heard, p.heard = p.heard, nil
	return heard
}

// expectHeard checks what the cache had each time that the subscriber passed work on.
func (p *pair) expectHeard(want ...string) {
	p.t.Helper()
	var got []string
	for _, h := range p.takeHeard() {
		got = append(got, h.cached)
	}
	if !slices.Equal(got, want) {
		p.t.Errorf("work was passed on when the cache had %q, want %q", got, want)
	}
}

func TestTheWorkInABatchCountsOnceTheCacheHasItsChanges(t *testing.T) {
	withPair(t, func(_ *testing.T, p *pair) {
		p.write("second")
		p.expectHeard("second")
	})
}

func TestTheWorkInABatchDoesNotCountAfterALostOne(t *testing.T) {
	withPair(t, func(_ *testing.T, p *pair) {
		p.losing.Store(true)
		p.write("second")
		p.losing.Store(false)
		p.write("third")
		p.expectHeard()
		p.write("fourth") // a renewal has closed the gap
		p.expectHeard("fourth")
	})
}

func TestTheWorkOfASourceThatHasWithdrawnAPartitionDoesNotCount(t *testing.T) {
	withPair(t, func(_ *testing.T, p *pair) {
		p.publisher.mu.Lock()
		p.publisher.withdraw(1)
		p.publisher.mu.Unlock()
		p.write("second")
		p.expectHeard()
	})
}

func TestABusySourcePublishesAtMultiplesOfItsIntervalAndSaysWhen(t *testing.T) {
	withPair(t, func(t *testing.T, p *pair) {
		time.Sleep(batchInterval / 3)
		for range batchBurst + 100 {
			p.write("more")
			time.Sleep(7 * time.Millisecond)
		}
		time.Sleep(time.Minute)
		heard := p.takeHeard()
		if heard[0].Next != 0 {
			t.Errorf("a quiet source announces a batch in %s", heard[0].Next)
		}
		paced := heard[batchBurst+1:]
		if len(paced) < 3 || len(paced) > 5 {
			t.Errorf("%d batches follow the burst, want one for each interval with changes", len(paced))
		}
		for _, h := range paced {
			if at := time.UnixMicro(h.Report.At); !at.Truncate(batchInterval).Equal(at) || h.Next != batchInterval {
				t.Errorf("a batch of %s announces the next in %s", at.Format("05.000"), h.Next)
			}
		}
	})
}

func TestABatchWithoutWorkIsApplied(t *testing.T) {
	withPair(t, func(t *testing.T, p *pair) {
		p.losing.Store(true)
		p.write("second")
		b, _, err := decodeBatch(p.lost[0])
		if err != nil {
			t.Fatal(err)
		}
		message, err := cbor.Marshal(b)
		if err != nil {
			t.Fatal(err)
		}
		p.receive("owner", message)
		p.expect(brief(), "second")
		p.expectHeard()
	})
}
