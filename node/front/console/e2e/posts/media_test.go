//go:build full

package posts_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"grapevine/services/social"
	"grapevine/testnet/browsertest"
)

func pasting(t *testing.T, s *browsertest.Fixture) {
	ada, bob := s.Join(t, "sailor"), s.Join(t, "beholder")
	p := s.Page(ada, "/home")
	p.Visible("#post-text")
	p.Run(browsertest.Pastes)
	p.Visible(".tray li img")
	p.Click(".tray .describe")
	p.Fill("#alt-text", "The sea")
	p.Click(".focal-sliders summary")
	p.Fill("#focus-x", "0.5")
	p.Click("dialog .main")
	p.Run(browsertest.Pastes)
	p.Until(`document.querySelectorAll('.tray img').length === 2`)
	p.Click(".composer .main")
	p.Press("Post anyway")
	p.Until(`document.querySelector('.post .media img')?.alt === 'The sea' && !document.querySelector('.tray li')`)
	bob.URL = s.Cluster.URLs[1]
	other := s.Page(bob, "/user/@sailor")
	other.Until(`document.querySelector('.post .media img')?.naturalWidth === 800 && document.querySelector('.post .media canvas') !== null`)
	other.Until(`document.querySelector('.post .media img').style.objectPosition === '75% 50%'`)
	other.Click(".post .picture")
	other.Until(`(img => img?.naturalWidth === 900 && img.alt === 'The sea' && img.width > 0.95 * innerWidth)(document.querySelector('dialog img'))`)
	other.Click("dialog .next")
	other.Shows("dialog .caption", "Image 2 of 2")
	other.Do(chromedp.KeyEvent(kb.ArrowLeft))
	other.Shows("dialog .caption", "Image 1 of 2")
	made := ada.Call("GET", "/v1/users/@sailor/posts", nil)["items"].([]any)[0].(map[string]any)
	if shown := made["media"].([]any)[0].(map[string]any); shown["description"] != "The sea" || !strings.HasPrefix(shown["url"].(string), "/v1/media/") {
		t.Errorf("the post has %v", shown)
	}
	ada.Post("look at this", "quote", made["id"].(string))
	p.Shows(".quote", "@sailor")
	p.Until(`Boolean(document.querySelector('.quote .face')) && document.querySelector('.quote .thumbnails img').naturalWidth > 0`)
}

// Each file is selected and posted, and the browser plays the version that the node has processed.
func videoAndAudioUpload(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "filmer")
	p := s.Page(a, "/home")
	p.TypeAt("#post-text", "A")
	p.Run(`new MutationObserver(() => { window.progressed ||= Boolean(document.querySelector('.tray progress')) }).observe(document.body, { childList: true, subtree: true })`)
	for _, name := range browsertest.MediaFiles(t, "media/recordings/testdata/*.*") {
		p.Do(chromedp.SetUploadFiles("#post-files", []string{name}))
		p.Until(`/^(Video|Audio)$/.test(document.querySelector('.tray .dim')?.textContent) && !document.querySelector('.tray progress')`)
		p.Click(".composer .main")
		p.Press("Post anyway")
		p.Until(`!document.querySelector('.tray')`)
		p.Until(fmt.Sprintf(`(n => n?.src.includes(%q) && n.readyState >= 1 && n.duration > 0)(document.querySelector('.post video, .post audio'))`, a.Newest().Media[0].ID))
	}
	p.Until("window.progressed")

	const player = `document.querySelector('.post :is(video, audio)[controls]')`
	p.Run(`window.left = ` + player + `; left.ontimeupdate = () => { window.place = left.currentTime }; left.currentTime = left.duration / 2`)
	p.Until(`window.place > 0`)
	p.GoTo("/about")
	p.Until(`!left.isConnected`)
	p.Run(`history.back()`)
	p.Until(`Math.abs(` + player + `?.currentTime - place) < 0.001`)
}

func dropping(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "dropper")
	p := s.Page(a, "/home")
	p.Visible("#post-text")
	p.Run(browsertest.Drops)
	p.Shows("#say", "notes.txt")
	p.Until(`!document.querySelector('.tray li')`)

	// From here on, an upload lasts until it is aborted.
	p.Run(`void Object.assign(XMLHttpRequest.prototype, { send() {}, abort() { this.onabort() } })`)
	p.Run(strings.Replace(browsertest.Drops, "['no picture']", "Array(101).fill(new Blob([new Uint8Array(1 << 20)]))", 1))
	p.Shows("#say", "The file is too large")
	p.Fill("#post-text", "second thoughts")
	p.Run(browsertest.Drops)
	p.Click(".composer .main")
	p.Press("Post anyway")
	p.Click("[aria-label='Remove attachment']")
	p.Shows(".composer .wrong", "The upload was interrupted")
	p.Has("#post-text", "second thoughts")
	if all := a.Posts(); len(all) > 0 {
		t.Errorf("the account has %+v", all)
	}
}

func describing(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "describer")
	p := s.Page(a, "/home")
	p.Visible("#post-text")
	p.Run(browsertest.Pastes)
	p.Shows(".tray .missing", "No alt text")
	p.Click(".composer .main")
	p.Shows("dialog", "1 attachment has no description")
	p.CheckLayout("reminder")
	p.Press("Add alt text")
	p.Focused("#alt-text")
	p.Fill("#alt-text", strings.Repeat("🌊", social.MaxDescription+2))
	p.Shows("dialog .wrong", "2 characters too many")
	p.Visible("dialog .main:disabled")
	p.Fill("#alt-text", "Waves")
	p.Shows("dialog .count", fmt.Sprint(social.MaxDescription-len("Waves")))
	p.CheckLayout("alt-text")
	p.Do(chromedp.Click(".focal img"))
	p.Keys(kb.Escape) // keeps what was entered
	p.Shows(".tray .alt-mark:not(.missing)", "ALT")
	p.Reload()
	p.Click(".composer .main")
	p.Until(`document.querySelector('.post .media img')?.alt === 'Waves'`)

	actOnPost(p, "edit")
	describe(p, "Calm water")
	if got := a.Newest().Media[0].Description; got != "Waves" {
		t.Errorf("before the edit is saved, the description is %q", got)
	}
	p.Click("dialog .main")
	p.Until(`document.querySelector('.post .media img')?.alt === 'Calm water'`)
}

func attachingOffline(t *testing.T, s *browsertest.Fixture) {
	s = &browsertest.Fixture{Browser: s.Browser, Cluster: browsertest.NewCluster(t, 2, browsertest.WithWorker)}
	a := s.Join(t, "tunnel")
	p, x := s.Behind(a, "/home")
	p.AwaitWorker() // it has the script of the editor
	p.Fill("#post-text", "from the tunnel")
	p.Run(browsertest.Pastes)
	p.Until(`document.querySelector('.tray img')?.src.includes('/v1/media/')`)
	p.GoOffline(x)
	describe(p, "Before")
	p.Run(browsertest.Pastes)
	p.Shows(".tray li:last-child", "Not uploaded yet")
	describe(p, "Inside")
	p.Click(".composer .main")
	p.Shows("#say", "will be sent when the connection is back")
	p.Until(`document.querySelector('#post-text').value === '' && !document.querySelector('.tray')`)
	x.Mend()
	p.Until(`(dispatchEvent(new Event('online')), [...document.querySelectorAll('.post .media img')].map(n => n.alt).join() === 'Before,Inside')`)
}

// describe gives the last attachment of a composer its alt text.
func describe(p *browsertest.Tab, text string) {
	p.T.Helper()
	p.Click(".tray li:last-child .describe")
	p.Fill("#alt-text", text)
	p.Press("Done")
	p.Until(`!document.querySelector('#alt-text')`)
}
