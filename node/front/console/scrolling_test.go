package console_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/heapprofiler"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"
)

// scrollOn scrolls at 3,000 pixels a second, a fast flick, until the post with a number is drawn. It
// gives the milliseconds between frames.
const scrollOn = `new Promise((done) => {
  const frames = [];
  let last = performance.now();
  requestAnimationFrame(function step(now) {
    frames.push(now - last);
    scrollBy(0, 3 * Math.min(now - last, 50));
    last = now;
    const texts = document.querySelectorAll('.post .text');
    if (Number(texts[texts.length - 1]?.textContent.match(/\d+/)[0]) <= %d) done(frames);
    else requestAnimationFrame(step);
  });
})`

// BenchmarkScrolling scrolls through a home timeline of 2,000 posts, a fifth of them with a picture,
// in a phone's window and on a CPU that is throttled four times.
func BenchmarkScrolling(b *testing.B) {
	const posts = 2000
	s := &fixture{chromium(b), newTestCluster(b, 1)}
	a := s.join(b, "prolific")
	for i := range posts {
		text := fmt.Sprintf("%d #scrolling %s", i, strings.Repeat("A sentence of ordinary length. ", 1+i%6))
		if i%5 == 0 {
			a.postPicture(text, nil)
		} else {
			a.post(text)
		}
	}
	for b.Loop() {
		p := s.page(a, "/public")
		p.do(chromedp.EmulateViewport(390, 844))
		p.visible(".post")
		command(p, emulation.SetCPUThrottlingRate, emulation.SetCPUThrottlingRateParams{Rate: 4})
		var frames []float64
		for _, read := range []int{posts / 4, posts} {
			more, err := chromedp.Run(p.ctx, chromedp.Evaluate[[]float64](fmt.Sprintf(scrollOn, posts-read), chromedp.EvalAwaitPromise))
			if err != nil {
				b.Fatal(err)
			}
			frames = append(frames, more...)
			command(p, heapprofiler.CollectGarbage, cdp.Empty{})
			heap := command(p, runtime.GetHeapUsage, cdp.Empty{})
			b.ReportMetric((heap.UsedSize+heap.EmbedderHeapUsedSize)/1e6, fmt.Sprintf("MB-after-%d", read))
		}
		slices.Sort(frames)
		for _, percentile := range []int{50, 95, 99} {
			b.ReportMetric(frames[len(frames)*percentile/100], fmt.Sprintf("ms/frame-p%d", percentile))
		}
	}
}

// command sends a command of the DevTools protocol to a tab.
func command[P, R any](p *tab, name cdp.Command[P, R], parameters P) R {
	p.t.Helper()
	result, err := chromedp.Call(p.ctx, name, parameters)
	if err != nil {
		p.t.Fatal(err)
	}
	return result
}
