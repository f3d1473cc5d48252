//go:build full

package console_test

import (
	"bytes"
	"fmt"
	"image"
	"image/draw"
	"image/png"
	"testing"

	"github.com/chromedp/chromedp"

	"grapevine/testnet/browsertest"
)

// wordmark returns three black letters O on a wide, transparent PNG.
func wordmark(t *testing.T) string {
	m := image.NewNRGBA(image.Rect(0, 0, 330, 100))
	for i := range 3 {
		letter := image.Rect(10, 10, 100, 90).Add(image.Pt(110*i, 0))
		draw.Draw(m, letter, image.Black, image.Point{}, draw.Src)
		draw.Draw(m, letter.Inset(18), image.Transparent, image.Point{}, draw.Src)
	}
	var file bytes.Buffer
	if err := png.Encode(&file, m); err != nil {
		t.Fatal(err)
	}
	return file.String()
}

// logoIsSeen is true if the logo in the navigation has light pixels, which a dark page does not hide.
const logoIsSeen = `(logo => {
	if (!logo?.naturalWidth || !logo.src.includes('/v1/media/')) return false;
	const canvas = new OffscreenCanvas(1, 1).getContext('2d');
	canvas.drawImage(logo, 0, 0);
	return canvas.getImageData(0, 0, 1, 1).data.every(value => value === 255);
})([...document.querySelectorAll('img.logo')].find(n => n.checkVisibility()))`

func TestABlackLogoIsSeenInTheDarkThemeAtEveryWidthAndOffline(t *testing.T) {
	t.Parallel()
	cluster := browsertest.NewCluster(t, 1, browsertest.WithWorker)
	s := &browsertest.Fixture{Browser: browsertest.Chromium(t), Cluster: cluster}
	p, x := s.Behind(s.Admin(t, "designer"), "/moderation/appearance")
	p.AwaitWorker()
	p.Run(`document.documentElement.dataset.theme = 'dark'`)
	p.Choose("#logo-file", wordmark(t))
	for _, width := range []int64{800, 1280} {
		p.Do(chromedp.EmulateViewport(width, 700))
		p.Until(logoIsSeen)
		p.Screenshot(fmt.Sprint("own-logo-", width), width, 700)
	}
	p.Until(`document.querySelector('.brand span').offsetHeight < 36`) // the name stays on one line
	p.Until(`[...document.querySelectorAll('link[rel$=icon]')].every(link => link.href.includes('/v1/media/'))`)

	p.Eventually(`return (await (await caches.open('icons')).keys()).length === 2`)
	p.GoOffline(x)
	p.Reload()
	p.Until(logoIsSeen)
}
