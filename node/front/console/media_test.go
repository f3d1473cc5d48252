package console_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"grapevine/services/social"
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

// drops drops a file on an element, as if dragged from a folder.
const drops = `((box) => {
	const dataTransfer = new DataTransfer();
	dataTransfer.items.add(new File(['no picture'], 'notes.txt', { type: 'text/plain' }));
	box.dispatchEvent(new DragEvent('drop', { dataTransfer, bubbles: true, cancelable: true }));
})(document.querySelector('#post-text'))`

func pasting(t *testing.T, s *fixture) {
	ada, bob := s.join(t, "sailor"), s.join(t, "beholder")
	p := s.page(ada, "/home")
	p.visible("#post-text")
	p.run(pastes)
	p.visible(".tray li img")
	p.click(".tray .describe")
	p.fill("#alt-text", "The sea")
	p.click(".focal-sliders summary")
	p.fill("#focus-x", "0.5")
	p.click("dialog .main")
	p.run(pastes)
	p.until(`document.querySelectorAll('.tray img').length === 2`)
	p.click(".composer .main")
	p.press("Post anyway")
	p.until(`document.querySelector('.post .media img')?.alt === 'The sea' && !document.querySelector('.tray li')`)
	bob.url = s.v.urls[1]
	other := s.page(bob, "/user/@sailor")
	other.until(`document.querySelector('.post .media img')?.naturalWidth === 800 && document.querySelector('.post .media canvas') !== null`)
	other.until(`document.querySelector('.post .media img').style.objectPosition === '75% 50%'`)
	other.click(".post .picture")
	other.until(`(img => img?.naturalWidth === 900 && img.alt === 'The sea' && img.width > 0.95 * innerWidth)(document.querySelector('dialog img'))`)
	other.click("dialog .next")
	other.shows("dialog .caption", "Image 2 of 2")
	other.do(chromedp.KeyEvent(kb.ArrowLeft))
	other.shows("dialog .caption", "Image 1 of 2")
	made := ada.call("GET", "/v1/users/@sailor/posts", nil)["items"].([]any)[0].(map[string]any)
	if shown := made["media"].([]any)[0].(map[string]any); shown["description"] != "The sea" || !strings.HasPrefix(shown["url"].(string), "/v1/media/") {
		t.Errorf("the post has %v", shown)
	}
	ada.post("look at this", "quote", made["id"].(string))
	p.shows(".quote", "@sailor")
	p.until(`Boolean(document.querySelector('.quote .face')) && document.querySelector('.quote .thumbnails img').naturalWidth > 0`)
}

// Each file is selected and posted, and the browser plays the version that the node has processed.
func videoAndAudioUpload(t *testing.T, s *fixture) {
	a := s.join(t, "filmer")
	p := s.page(a, "/home")
	p.typeAt("#post-text", "A")
	p.run(`new MutationObserver(() => { window.progressed ||= Boolean(document.querySelector('.tray progress')) }).observe(document.body, { childList: true, subtree: true })`)
	for _, name := range mediaTestFiles(t, "media/recordings/testdata/*.*") {
		p.do(chromedp.SetUploadFiles("#post-files", []string{name}))
		p.until(`/^(Video|Audio)$/.test(document.querySelector('.tray .dim')?.textContent) && !document.querySelector('.tray progress')`)
		p.click(".composer .main")
		p.press("Post anyway")
		p.until(`!document.querySelector('.tray')`)
		p.until(fmt.Sprintf(`(n => n?.src.includes(%q) && n.readyState >= 1 && n.duration > 0)(document.querySelector('.post video, .post audio'))`, a.newest().Media[0].ID))
	}
	p.until("window.progressed")
}

func dropping(t *testing.T, s *fixture) {
	a := s.join(t, "dropper")
	p := s.page(a, "/home")
	p.visible("#post-text")
	p.run(drops)
	p.shows("#say", "notes.txt")
	p.until(`!document.querySelector('.tray li')`)

	// From here on, an upload lasts until it is aborted.
	p.run(`void Object.assign(XMLHttpRequest.prototype, { send() {}, abort() { this.onabort() } })`)
	p.run(strings.Replace(drops, "['no picture']", "Array(101).fill(new Blob([new Uint8Array(1 << 20)]))", 1))
	p.shows("#say", "The file is too large")
	p.fill("#post-text", "second thoughts")
	p.run(drops)
	p.click(".composer .main")
	p.press("Post anyway")
	p.click("[aria-label='Remove attachment']")
	p.shows(".composer .wrong", "The upload was interrupted")
	p.has("#post-text", "second thoughts")
	if all := a.posts(); len(all) > 0 {
		t.Errorf("the account has %+v", all)
	}
}

func describing(t *testing.T, s *fixture) {
	a := s.join(t, "describer")
	p := s.page(a, "/home")
	p.visible("#post-text")
	p.run(pastes)
	p.shows(".tray .missing", "No alt text")
	p.click(".composer .main")
	p.shows("dialog", "1 attachment has no description")
	p.checkLayout("reminder")
	p.press("Add alt text")
	p.focused("#alt-text")
	p.fill("#alt-text", strings.Repeat("🌊", social.MaxDescription+2))
	p.shows("dialog .wrong", "2 characters too many")
	p.visible("dialog .main:disabled")
	p.fill("#alt-text", "Waves")
	p.shows("dialog .count", fmt.Sprint(social.MaxDescription-len("Waves")))
	p.checkLayout("alt-text")
	p.do(chromedp.Click(".focal img"))
	p.keys(kb.Escape) // keeps what was entered
	p.shows(".tray .alt-mark:not(.missing)", "ALT")
	p.reload()
	p.click(".composer .main")
	p.until(`document.querySelector('.post .media img')?.alt === 'Waves'`)

	p.actOnPost("edit")
	p.describe("Calm water")
	if got := a.newest().Media[0].Description; got != "Waves" {
		t.Errorf("before the edit is saved, the description is %q", got)
	}
	p.click("dialog .main")
	p.until(`document.querySelector('.post .media img')?.alt === 'Calm water'`)
}

func attachingOffline(t *testing.T, s *fixture) {
	a := s.join(t, "tunnel")
	p, x := s.behind(a, "/home")
	p.awaitWorker() // it has the script of the editor
	p.fill("#post-text", "from the tunnel")
	p.run(pastes)
	p.until(`document.querySelector('.tray img')?.src.includes('/v1/media/')`)
	p.goOffline(x)
	p.describe("Before")
	p.run(pastes)
	p.shows(".tray li:last-child", "Not uploaded yet")
	p.describe("Inside")
	p.click(".composer .main")
	p.shows("#say", "will be sent when the connection is back")
	p.until(`document.querySelector('#post-text').value === '' && !document.querySelector('.tray')`)
	x.mend()
	p.until(`(dispatchEvent(new Event('online')), [...document.querySelectorAll('.post .media img')].map(n => n.alt).join() === 'Before,Inside')`)
}

// describe gives the last attachment of a composer its alt text.
func (p *tab) describe(text string) {
	p.t.Helper()
	p.click(".tray li:last-child .describe")
	p.fill("#alt-text", text)
	p.press("Done")
	p.until(`!document.querySelector('#alt-text')`)
}

// mediaTestFiles returns files from another package's test data, as paths that a browser can open.
func mediaTestFiles(t *testing.T, pattern string) []string {
	t.Helper()
	found, err := filepath.Glob(filepath.Join("../../../services/content", pattern))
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
