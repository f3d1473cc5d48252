//go:build full

package posts_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/heapprofiler"
	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/cdproto/tracing"
	"github.com/chromedp/chromedp"

	"grapevine/testnet/browsertest"
)

// watchGaps adds up the milliseconds in which the window has shown a gap: posts that are not drawn or not loaded yet.
const watchGaps = `(() => {
  const inView = (n) => (({ top, bottom }) => top < innerHeight && bottom > 0)(n.getBoundingClientRect());
  window.gaps = 0;
  let last = performance.now();
  requestAnimationFrame(function step(now) {
    if (document.elementFromPoint(200, innerHeight / 2).matches('.block:empty') || [...document.querySelectorAll('.feed + .foot')].some(inView)) gaps += now - last;
    last = now;
    requestAnimationFrame(step);
  });
})()`

// lastDrawn is the number of the oldest post that is drawn.
const lastDrawn = `Number([...document.querySelectorAll('.post .text')].at(-1)?.textContent.match(/\d+/)[0] ?? 1e9)`

// frameCounter counts the events of a trace by name.
type frameCounter struct {
	mu       sync.Mutex
	count    map[string]float64
	complete chan struct{}
}

func (c *frameCounter) onEvent(event any) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch e := event.(type) {
	case *tracing.EventDataCollected:
		for _, raw := range e.Value {
			var named struct{ Name string }
			if json.Unmarshal(raw, &named) == nil {
				c.count[named.Name]++
			}
		}
	case *tracing.EventTracingComplete:
		c.complete <- struct{}{}
	}
}

// BenchmarkScrolling scrolls through a home timeline of 2,000 posts, a fifth of them with a picture,
// in a phone's window and on a CPU that is throttled four times. It scrolls with the browser's own
// gesture, at the 3,000 pixels a second of a fast flick.
func BenchmarkScrolling(b *testing.B) {
	const posts = 2000
	s := &browsertest.Fixture{Browser: browsertest.Chromium(b), Cluster: browsertest.NewCluster(b, 1)}
	a := s.Join(b, "prolific")
	for i := range posts {
		text := fmt.Sprintf("%d #scrolling %s", i, strings.Repeat("A sentence of ordinary length. ", 1+i%6))
		if i%5 == 0 {
			a.PostPicture(text, nil)
		} else {
			a.Post(text)
		}
	}
	for b.Loop() {
		frames := &frameCounter{count: map[string]float64{}, complete: make(chan struct{}, 1)}
		p := s.Page(a, "/public")
		if err := chromedp.Listen(p.Ctx, frames.onEvent); err != nil {
			b.Fatal(err)
		}
		p.Do(chromedp.EmulateViewport(390, 844))
		p.Visible(".post")
		browsertest.Command(p, emulation.SetCPUThrottlingRate, emulation.SetCPUThrottlingRateParams{Rate: 4})
		p.Run(watchGaps)
		var scrolled time.Duration
		for _, read := range []int{posts / 4, posts} {
			for flicks := 0; number(p, lastDrawn) > float64(posts-read); flicks++ {
				if flicks == 100 {
					b.Fatalf("the list ends before post %d: %s", read, p.Text())
				}
				browsertest.Command(p, tracing.Start, tracing.StartParams{TraceConfig: &tracing.TraceConfig{IncludedCategories: []string{"disabled-by-default-devtools.timeline.frame"}, ExcludedCategories: []string{"*"}}})
				begun := time.Now()
				browsertest.Command(p, input.SynthesizeScrollGesture, input.SynthesizeScrollGestureParams{X: 200, Y: 400, YDistance: -15_000, Speed: 3000, GestureSourceType: input.GestureSourceTypeMouse})
				scrolled += time.Since(begun)
				browsertest.Command(p, tracing.End, cdp.Empty{})
				<-frames.complete
			}
			browsertest.Command(p, heapprofiler.CollectGarbage, cdp.Empty{})
			heap := browsertest.Command(p, runtime.GetHeapUsage, cdp.Empty{})
			b.ReportMetric((heap.UsedSize+heap.EmbedderHeapUsedSize)/1e6, fmt.Sprintf("MB-after-%d", read))
		}
		b.ReportMetric(frames.count["DrawFrame"]/scrolled.Seconds(), "frames/s")
		b.ReportMetric(100*number(p, "gaps")/float64(scrolled.Milliseconds()), "%-with-gaps")
	}
}

// number evaluates an expression.
func number(p *browsertest.Tab, expression string) float64 {
	p.T.Helper()
	n, err := chromedp.Run(p.Ctx, chromedp.Evaluate[float64](expression))
	if err != nil {
		p.T.Fatal(err)
	}
	return n
}
