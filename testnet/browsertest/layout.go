//go:build full

package browsertest

import (
	"fmt"

	"github.com/chromedp/chromedp"
)

// clipped returns the labels that are cut off: by a box, by the window, or by their own control. Tables
// and tabs may scroll, and names and excerpts may end in an ellipsis.
const clipped = `(() => {
  dispatchEvent(new Event('resize')); // the browser's own may come later
  const bad = [], isSeen = (n) => n.checkVisibility({ opacityProperty: true, visibilityProperty: true });
  const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT), range = document.createRange();
  texts: while (walker.nextNode()) {
    const text = walker.currentNode, parent = text.parentElement;
    if (!text.data.trim() || !isSeen(parent) || parent.closest('.scroll, .tabs, .short, .skip, .face, select, textarea, svg, .uplot, .picker .tool')) continue;
    range.selectNode(text);
    const at = range.getBoundingClientRect();
    let isCut = at.left < -1 || at.right > document.documentElement.clientWidth + 1;
    for (let n = parent; n !== document.body; n = n.parentElement) {
      const style = getComputedStyle(n), box = n.getBoundingClientRect();
      if (style.clipPath !== 'none' || (style.textOverflow === 'ellipsis' && n.closest('.person'))) continue texts;
      if (style.overflowX !== 'visible' || n.matches('button, .button, .tool, .pill, .card, nav a')) isCut ||= at.left < box.left - 1 || at.right > box.right + 1;
      if (style.overflowY === 'hidden' && !n.matches('dialog')) isCut ||= at.bottom > box.bottom + 2;
      if (style.position === 'fixed') break;
    }
    if (isCut) bad.push(text.data);
  }
  const pen = document.createElement('canvas').getContext('2d');
  for (const n of [...document.querySelectorAll('select, input[type=file], input[type=datetime-local], input[placeholder]')].filter(isSeen)) {
    const style = getComputedStyle(n);
    if (style.clipPath !== 'none') continue;
    if (n.placeholder) {
      pen.font = style.fontSize + ' ' + style.fontFamily;
      if (pen.measureText(n.placeholder).width > n.clientWidth - parseFloat(style.paddingLeft) - parseFloat(style.paddingRight) + 1) bad.push(n.placeholder);
    } else {
      const free = n.cloneNode(true);
      Object.assign(free.style, { position: 'fixed', width: 'max-content', maxWidth: 'none', fieldSizing: n.type === 'file' ? 'content' : '' });
      n.after(free);
      if (free.offsetWidth > n.offsetWidth + 1) bad.push(n.type + ' ' + (n.name || n.id) + ': ' + n.offsetWidth + ' of ' + free.offsetWidth + ' pixels');
      free.remove();
    }
  }
  return bad.join('; ');
})()`

// CheckNothingClipped fails the test if a label is cut off on a phone or on a desktop.
func (p *Tab) CheckNothingClipped(what string) {
	p.T.Helper()
	for _, width := range []int64{320, 390, 1280} {
		p.Do(chromedp.EmulateViewport(width, 800))
		if bad, err := chromedp.Run(p.Ctx, chromedp.Evaluate[string](clipped)); err != nil || bad != "" {
			p.T.Errorf("%s, %d wide: cut off: %s %v", what, width, bad, err)
		}
	}
}

// CheckLayout checks what the page shows now for labels that are cut off, and with axe in both themes.
// It leaves the window as wide as a desktop.
func (p *Tab) CheckLayout(name string) {
	p.T.Helper()
	p.CheckNothingClipped(name)
	for theme, width := range map[string]int64{"light": 1280, "dark": 360} {
		p.Run(fmt.Sprintf(`document.documentElement.dataset.theme = %q`, theme))
		p.Do(chromedp.EmulateViewport(width, 800))
		p.CheckAccessible(name + ", " + theme)
		p.Screenshot(name+"-"+theme, width, 800)
	}
	p.Do(chromedp.EmulateViewport(1280, 800))
}
