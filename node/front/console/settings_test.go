package console_test

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp"
)

func TestSettings(t *testing.T) {
	t.Parallel()
	runCases(t, cases{
		"an app is revoked, and another session logged out":             devices,
		"a profile gets its pictures":                                   profileImages,
		"settings change the password, export and delete the account":   settings,
		"a dead job is retried":                                         jobs,
		"hashtags, filters, markers and muted threads shape a timeline": timelineFilters,
	})
}

func devices(t *testing.T, s *fixture) {
	a := s.join(t, "forgetful")
	a.call("POST", "/v1/sessions", map[string]string{"username": "forgetful", "password": "a long password", "device": "Old phone"})
	outside := &account{t: t, url: a.url}
	app := outside.call("POST", "/api/v1/apps", map[string]string{"client_name": "Reader app", "redirect_uris": "urn:ietf:wg:oauth:2.0:oob"})
	outside.call("POST", "/oauth/token", map[string]any{
		"grant_type": "password", "client_id": app["client_id"], "client_secret": app["client_secret"], "username": "forgetful", "password": "a long password",
	})
	p := s.page(a, "/settings")
	p.shows("#devices .pill", "This session")
	p.shows("#devices li", "Permissions: Read everything in your account")
	p.press("Revoke Reader app")
	p.until(`!document.querySelector('#devices').textContent.includes('Reader app')`)
	p.shows("#devices li", "Old phone")
	p.run(`[...document.querySelectorAll('#devices li')].find(n => n.textContent.includes('Old phone')).querySelector('button').click()`)
	p.until(`document.querySelectorAll('#devices li').length === 1`)
}

func profileImages(t *testing.T, s *fixture) {
	p := s.page(s.join(t, "sitter"), "/settings")
	picture := mediaTestFiles(t, "media/pictures/testdata/turned6.jpg")
	p.fill("#bio", "not saved yet")
	for _, place := range []string{"avatar", "header"} {
		p.do(chromedp.SetUploadFiles("#"+place+"-file", picture))
		p.until(fmt.Sprintf(`document.querySelector('.sample.%s img')?.naturalWidth === 32`, place))
	}
	p.until(`document.querySelector('#bio').value === 'not saved yet' && ![...document.querySelectorAll('main input')].some(n => n.value.includes('/v1/'))`)
	p.click("[aria-label='Your profile'] .main")
	p.shows("#say", "Changes saved")
	p.goTo("/me")
	p.until(`[...document.querySelectorAll('main img')].filter(m => m.naturalWidth === 32).length >= 2`)
}

func settings(t *testing.T, s *fixture) {
	a := s.join(t, "leaver")
	p := s.page(a, "/settings")
	p.fill("#display-name", "Leaver of Things")
	p.fill("#field-name-0", "Web")
	p.click("[aria-label='Your profile'] .main")
	p.until(`document.activeElement.id === 'field-value-0'`) // it is refused without a value
	p.fill("#field-value-0", "https://example.org/leaver")
	p.click("[aria-label='Your profile'] .main")
	p.shows("#account", "Leaver of Things")
	p.goTo("/me")
	p.until(`document.querySelector('.fields a')?.href === 'https://example.org/leaver'`)
	p.goTo("/settings")
	p.fill("#old-password", "a long password")
	p.fill("#new-password", "a longer password")
	p.click("[aria-label='Change password'] .main")
	p.shows("#say", "Password changed")
	p.run(`URL.createObjectURL = (file) => { file.text().then(text => { window.exported = text }); return '#/settings' }`)
	p.click("#export")
	p.until(`window.exported?.includes('"type":"end"')`)
	p.click("#removal summary")
	p.fill("#confirm", "leaver")
	p.click("[aria-label='Delete account'] button")
	p.visible("#login")
	p.fill("#login-name", "leaver")
	p.fill("#login-word", "a longer password")
	p.click("#login [type=submit]")
	p.shows("#login .wrong", "wrong")
}

func jobs(t *testing.T, s *fixture) {
	a := s.join(t, "worker")
	a.call("POST", "/v1/queues/thumbnails/jobs", map[string]any{"payload": map[string]int{"picture": 7}, "max_attempts": 1})
	leased := a.call("POST", "/v1/queues/thumbnails/lease", map[string]int{"wait": 5})["items"].([]any)[0].(map[string]any)
	id := leased["id"].(string)
	a.call("POST", "/v1/jobs/"+id+"/fail", map[string]any{"lease": leased["lease"], "error": "the picture <b>is broken"})
	p := s.page(a, "/settings")
	p.click("a[href='#/jobs']")
	p.click("#queues a[href$='/dead']")
	p.shows(".item .wrong", "the picture <b>is broken")
	p.click(".item button") // Retry
	p.shows(".foot", "No jobs")
	p.click(".tabs a[href$='/waiting']")
	p.shows(".item code", id)
	p.run(`document.querySelector('.item').id = 'before'`)
	p.click(".item button") // Run now: it stays until a worker leases it
	p.visible(".item:not(#before)")
	p.click("#pause")
	p.shows(".title .pill", "Paused")
	p.click("#pause")
	p.shows("#pause", "Pause")
	leased = a.call("POST", "/v1/queues/thumbnails/lease", map[string]int{"wait": 5})["items"].([]any)[0].(map[string]any)
	p.refreshed(`document.querySelector('.foot').textContent.includes('No jobs')`)
	a.call("POST", "/v1/jobs/"+id+"/fail", map[string]any{"lease": leased["lease"], "error": "still broken"})
	p.click(".tabs a[href$='/dead']")
	p.shows(".failures", "2 failed attempts")
	p.click("#retry-dead")
	p.shows("#say", "1 job will be retried")
	p.click(".tabs a[href$='/tokens']")
	p.click("#new-token")
	p.fill("dialog input", "<b>render farm")
	p.click("dialog [type=submit]")
	p.shows("#worker-token", "worker.")
	p.click("dialog [aria-label=Close]")
	p.shows(".item", "<b>render farm")
	p.click(".item button")
	p.shows(".empty", "No worker tokens")
}

func timelineFilters(t *testing.T, s *fixture) {
	reader, writer := s.join(t, "curator"), s.join(t, "stranger")
	p := s.page(reader, "/tag/curated")
	p.press("Follow hashtag")
	p.shows(".follow-tag", "Unfollow hashtag")
	p.goTo("/filters")
	p.press("Add filter")
	p.send("dialog", "title", "Spoilers", "keywords", "finale", "expiry", "24")
	p.shows("main .item", "Expires")

	read := writer.post("seen on the phone #curated")
	reader.call("PUT", "/v1/markers/home", map[string]string{"last_read_id": read})
	newest := writer.post("the finale was good #curated")
	p.goTo("/home")
	p.refreshed(`document.querySelector('.post .cover')?.textContent.includes('Filtered: Spoilers') && !document.querySelector('main').textContent.includes('was good')`)
	p.shows(".post[data-read]", "seen on the phone")
	p.click(".post .cover")
	p.shows(".post .text", "was good")
	p.press("Mute thread")
	p.shows(".post .menu", "Unmute thread")
	p.until(fmt.Sprintf(`(fetch('/v1/markers', { headers: { Authorization: 'Bearer %s' } }).then(r => r.json()).then(m => { window.marked = m.home.last_read_id }), window.marked === %q)`, reader.token, newest))

	p.send(".composer", "text", "nur für euch", "visibility", "unlisted", "language", "de")
	p.shows(".post:has(.text[lang=de]) .pill", "Unlisted")

	for _, id := range []string{newest, read} {
		reader.call("PUT", "/v1/posts/"+id+"/bookmark", nil)
	}
	p.goTo("/bookmarks")
	p.shows("h1", "Bookmarks")
	p.shows(".post:first-child", "seen on the phone") // saved last
}
