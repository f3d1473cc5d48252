package console_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// pastes draws an image and pastes it into an element, as a browser does from the clipboard.
const pastes = `(async (box) => {
	const paper = Object.assign(document.createElement('canvas'), { width: 900, height: 300 }), pen = paper.getContext('2d');
	pen.fillStyle = 'teal';
	pen.fillRect(0, 0, 900, 300);
	const file = new File([await new Promise((done) => paper.toBlob(done, 'image/jpeg'))], 'sea.jpg', { type: 'image/jpeg' });
	const clipboardData = new DataTransfer();
	clipboardData.items.add(file);
	box.dispatchEvent(new ClipboardEvent('paste', { clipboardData, bubbles: true, cancelable: true }));
})(document.querySelector('#post-text'))`

func pasting(t *testing.T, s *fixture) {
	ada, bob := s.join(t, "sailor"), s.join(t, "beholder")
	p := s.page(ada, "#/home")
	p.visible("#post-text")
	p.run(pastes)
	p.visible(".tray li img")
	p.fill(".tray [aria-label='Alt text']", "The sea")
	p.click(".tray [aria-label='Set focal point']")
	p.run(`Object.assign(document.querySelector('#focus-x'), { value: 0.5 }).dispatchEvent(new Event('input'))`)
	p.click("dialog .main")
	p.run(pastes)
	p.until(`document.querySelectorAll('.tray img').length === 2`)
	p.click(".composer .main")
	p.until(`document.querySelector('.post .media img')?.alt === 'The sea' && !document.querySelector('.tray li')`)
	bob.url = s.v.urls[1]
	other := s.page(bob, "#/user/@sailor")
	other.until(`document.querySelector('.post .media img')?.naturalWidth === 800 && document.querySelector('.post .media canvas') !== null`)
	other.until(`document.querySelector('.post .media img').style.objectPosition === '75% 50%'`)
	other.click(".post .picture")
	other.until(`(img => img?.naturalWidth === 900 && img.alt === 'The sea' && img.width > 0.95 * innerWidth)(document.querySelector('dialog img'))`)
	other.click("dialog .next")
	other.shows("dialog h2", "Image 2 of 2")
	other.do(chromedp.KeyEvent(kb.ArrowLeft))
	other.shows("dialog h2", "Image 1 of 2")
	made := ada.call("GET", "/v1/users/@sailor/posts", nil)["items"].([]any)[0].(map[string]any)
	if shown := made["media"].([]any)[0].(map[string]any); shown["description"] != "The sea" || !strings.HasPrefix(shown["url"].(string), "/v1/media/") {
		t.Errorf("the post has %v", shown)
	}
	ada.post("look at this", "quote", made["id"].(string))
	p.shows(".quote", "@sailor")
	p.until(`Boolean(document.querySelector('.quote .face')) && document.querySelector('.quote .thumbnails img').naturalWidth > 0`)
}

// mediaTestFiles returns files from another package's test data, as paths that a browser can open.
func mediaTestFiles(t *testing.T, pattern string) []string {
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

// Each file is selected and posted, and the browser plays the version that the node has processed.
func videoAndAudioUpload(t *testing.T, s *fixture) {
	p := s.page(s.join(t, "filmer"), "#/home")
	p.visible("#post-text")
	p.run(`new MutationObserver(() => { window.progressed ||= Boolean(document.querySelector('.tray progress')) }).observe(document.body, { childList: true, subtree: true })`)
	for i, name := range mediaTestFiles(t, "media/recordings/testdata/*.*") {
		p.do(chromedp.SetUploadFiles("#post-files", []string{name}))
		p.until(`/^(Video|Audio)$/.test(document.querySelector('.tray .dim')?.textContent) && !document.querySelector('.tray progress')`)
		p.click(".composer .main")
		p.until(fmt.Sprintf(`(all => all.length === %d && all[0].readyState >= 1 && all[0].duration > 0)(document.querySelectorAll('.post video, .post audio'))`, i+1))
	}
	p.until("window.progressed")
}

// drops drops a file on an element, as if dragged from a folder.
const drops = `((box) => {
	const dataTransfer = new DataTransfer();
	dataTransfer.items.add(new File(['no picture'], 'notes.txt', { type: 'text/plain' }));
	box.dispatchEvent(new DragEvent('drop', { dataTransfer, bubbles: true, cancelable: true }));
})(document.querySelector('#post-text'))`

func dropping(t *testing.T, s *fixture) {
	p := s.page(s.join(t, "dropper"), "#/home")
	p.visible("#post-text")
	p.run(drops)
	p.shows("#say", "notes.txt")
	p.until(`!document.querySelector('.tray li')`)
}

func profileImages(t *testing.T, s *fixture) {
	p := s.page(s.join(t, "sitter"), "#/settings")
	picture := mediaTestFiles(t, "media/pictures/testdata/turned6.jpg")
	p.fill("#bio", "not saved yet")
	for _, place := range []string{"avatar", "header"} {
		p.do(chromedp.SetUploadFiles("#"+place+"-file", picture))
		p.until(fmt.Sprintf(`document.querySelector('.sample.%s img')?.naturalWidth === 32`, place))
	}
	p.until(`document.querySelector('#bio').value === 'not saved yet' && ![...document.querySelectorAll('main input')].some(n => n.value.includes('/v1/'))`)
	p.click("[aria-label='Your profile'] .main")
	p.shows("#say", "Changes saved")
	p.goTo("#/me")
	p.until(`[...document.querySelectorAll('main img')].filter(m => m.naturalWidth === 32).length >= 2`)
}
