package console_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
)

// pastes draws a picture and pastes it into an element, as a browser does with one that was
// copied.
const pastes = `(async (box) => {
	const paper = Object.assign(document.createElement('canvas'), { width: 900, height: 300 }), pen = paper.getContext('2d');
	pen.fillStyle = 'teal';
	pen.fillRect(0, 0, 900, 300);
	const file = new File([await new Promise((done) => paper.toBlob(done, 'image/jpeg'))], 'sea.jpg', { type: 'image/jpeg' });
	const clipboardData = new DataTransfer();
	clipboardData.items.add(file);
	box.dispatchEvent(new ClipboardEvent('paste', { clipboardData, bubbles: true, cancelable: true }));
})(document.querySelector('#post-text'))`

func pasting(t *testing.T, s *stage) {
	ada, bob := s.join(t, "sailor"), s.join(t, "beholder")
	p := s.page(ada, "#/home")
	p.visible("#post-text")
	p.run(pastes)
	p.visible(".tray li img")
	p.fill(".tray [aria-label=Description]", "The sea")
	p.run(`document.querySelector('.tray [aria-label=Description]').dispatchEvent(new Event('change'))`)
	p.click(".composer .main")
	p.until(`document.querySelector('.post .media img')?.alt === 'The sea' && !document.querySelector('.tray li')`)
	bob.url = s.v.urls[1]
	other := s.page(bob, "#/user/@sailor")
	other.until(`document.querySelector('.post .media img')?.naturalWidth === 800 && document.querySelector('.post .media canvas') !== null`)
	other.click(".post .picture")
	other.until(`document.querySelector('dialog img')?.naturalWidth === 900`)
	made := ada.call("GET", "/v1/users/@sailor/posts", nil)["items"].([]any)[0].(map[string]any)
	if shown := made["media"].([]any)[0].(map[string]any); shown["description"] != "The sea" || !strings.HasPrefix(shown["url"].(string), "/v1/media/") {
		t.Errorf("the post has %v", shown)
	}
}

// recorded returns the files of another package's test data, as a browser opens it.
func recorded(t *testing.T, pattern string) []string {
	t.Helper()
	found, err := filepath.Glob(filepath.Join("../../../services", pattern))
	if err != nil || len(found) == 0 {
		t.Fatalf("%s: %d files, %v", pattern, len(found), err)
	}
	for i, name := range found {
		if found[i], err = filepath.Abs(name); err != nil {
			t.Fatal(err)
		}
	}
	return found
}

// Each recording is chosen and posted, and the browser plays what the node has left of it.
func choosing(t *testing.T, s *stage) {
	p := s.page(s.join(t, "filmer"), "#/home")
	p.visible("#post-text")
	p.run(`new MutationObserver(() => { window.progressed ||= Boolean(document.querySelector('.tray progress')) }).observe(document.body, { childList: true, subtree: true })`)
	for i, name := range recorded(t, "media/recordings/testdata/*.*") {
		p.do(chromedp.SetUploadFiles("#post-files", []string{name}))
		p.until(`document.querySelector('.tray .dim')?.textContent.includes('/') && !document.querySelector('.tray progress')`)
		p.click(".composer .main")
		p.until(fmt.Sprintf(`(all => all.length === %d && all[0].readyState >= 1 && all[0].duration > 0)(document.querySelectorAll('.post video, .post audio'))`, i+1))
	}
	p.until("window.progressed")
}

// drops drops a file on an element, as from a folder.
const drops = `((box) => {
	const dataTransfer = new DataTransfer();
	dataTransfer.items.add(new File(['no picture'], 'notes.txt', { type: 'text/plain' }));
	box.dispatchEvent(new DragEvent('drop', { dataTransfer, bubbles: true, cancelable: true }));
})(document.querySelector('#post-text'))`

func dropping(t *testing.T, s *stage) {
	p := s.page(s.join(t, "dropper"), "#/home")
	p.visible("#post-text")
	p.run(drops)
	p.shows("#say", "notes.txt")
	p.until(`!document.querySelector('.tray li')`)
}

func portraits(t *testing.T, s *stage) {
	p := s.page(s.join(t, "sitter"), "#/settings")
	picture := recorded(t, "media/pictures/testdata/turned6.jpg")
	for _, place := range []string{"avatar", "header"} {
		p.visible("#" + place + "-file")
		p.do(chromedp.SetUploadFiles("#"+place+"-file", picture))
		p.until(fmt.Sprintf(`document.querySelector('#%s')?.value.startsWith('/v1/media/')`, place))
	}
	p.goTo("#/me")
	p.until(`[...document.querySelectorAll('main img')].filter(m => m.naturalWidth === 32).length >= 2`)
}
