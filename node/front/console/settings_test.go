package console_test

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"grapevine/node/config"
	"grapevine/services/platform/sheet"
)

func TestSettings(t *testing.T) {
	t.Parallel()
	runCases(t, cases{
		"each section has a path, and a phone starts with their list":   settingsSections,
		"old paths and Mastodon's lead to their sections":               settingsPaths,
		"content warnings can be always open":                           alwaysOpenWarnings,
		"the chosen language and theme outlast a reload":                languageAndTheme,
		"a setting is saved at once, and undone if that fails":          immediateSettings,
		"editing a filter keeps what an app has set":                    filterEditing,
		"Mastodon's files are imported together":                        importedFiles,
		"an access key is shown once, and revoked":                      accessKeys,
		"an app is revoked, and another session logged out":             devices,
		"one page lists all that has access":                            otherAccess,
		"logging out forgets the operator token in every tab":           operatorLogsOut,
		"a profile gets its pictures":                                   profileImages,
		"settings change the password, export and delete the account":   settings,
		"a dead job is retried":                                         jobs,
		"hashtags, filters, markers and muted threads shape a timeline": timelineFilters,
	})
}

func otherAccess(t *testing.T, s *fixture) {
	a := s.join(t, "burgled")
	hook := fmt.Sprint("/v1/webhooks/", a.call("POST", "/v1/webhooks", map[string]any{"url": "https://hooks.example/a/rather/long/path/that/has/to/fit/a/phone", "events": []string{"like"}})["id"])
	a.call("PATCH", hook, map[string]bool{"enabled": false})
	a.call("POST", "/v1/users/me/keys", map[string]string{"description": "laptop"})
	a.call("POST", "/v1/queues/resize/tokens", map[string]string{})
	a.post("tomorrow's news", "publish_at", time.Now().Add(24*time.Hour).Format(time.RFC3339))
	p := s.page(a, "/settings/sessions")
	for _, text := range []string{"hooks.example", "Disabled", "laptop", "resize", "tomorrow's news"} {
		p.shows("#access", text)
	}
	p.checkAtBothWidths("access")
	p.click("#access [data-act=enable]")
	p.until(`!document.querySelector('#access .pill')`)
	if h := a.call("GET", hook, nil); h["enabled"] != true {
		t.Errorf("the webhook is %v", h)
	}
	for left := 3; left >= 0; left-- {
		p.click("#access [data-act=delete]")
		p.click("dialog [type=submit]")
		p.until(fmt.Sprintf(`document.querySelectorAll('#access li').length === %d`, left))
	}
}

func operatorLogsOut(t *testing.T, s *fixture) {
	p := s.page(s.join(t, "oncall"), "/cluster")
	p.fill("#operator-token", config.Secret{1}.OperatorToken())
	p.click("form .main")
	p.visible("#operator")
	origin := p.evaluate("location.origin")
	p.do(chromedp.Navigate(origin + "/healthz")) // this tab misses what follows
	other := p.openSibling(origin + "/cluster")
	other.fill("#operator-token", config.Secret{1}.OperatorToken())
	other.click("form .main")
	other.visible("#operator")
	other.goTo("/settings/sessions")
	other.click("#leave")
	other.until(`!localStorage.getItem('me')`)
	for _, tab := range []*tab{other, p} {
		tab.do(chromedp.Navigate(origin + "/cluster"))
		tab.until(`document.querySelector('#operator-token') !== null`)
	}
}

func devices(t *testing.T, s *fixture) {
	a := s.join(t, "forgetful")
	a.call("POST", "/v1/sessions", map[string]string{"username": "forgetful", "password": "a long password", "device": "Old phone"})
	outside := &account{t: t, url: a.url}
	app := outside.call("POST", "/api/v1/apps", map[string]string{"client_name": "Reader app", "redirect_uris": "urn:ietf:wg:oauth:2.0:oob"})
	outside.call("POST", "/oauth/token", map[string]any{
		"grant_type": "password", "client_id": app["client_id"], "client_secret": app["client_secret"], "username": "forgetful", "password": "a long password",
	})
	p := s.page(a, "/settings/sessions")
	p.shows("#devices .pill", "This session")
	p.shows("#devices li", "Permissions: Read everything in your account")
	p.checkLayout("settings-sessions")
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
	p.goTo("/settings/account")
	p.fill("#old-password", "a long password")
	p.fill("#new-password", "a longer password")
	p.click("[aria-label='Change password'] .main")
	p.shows("#say", "Password changed")
	p.goTo("/settings/import")
	p.run(`URL.createObjectURL = (file) => { file.text().then(text => { window.exported = text }); return 'blob:nothing' }`)
	p.click("#export")
	p.until(`window.exported?.includes('"type":"end"')`)
	p.goTo("/settings/delete")
	p.send("#removal", "confirm", "somebody")
	p.shows("#removal .wrong", "Type leaver to confirm")
	p.fill("#confirm", "Leaver")
	p.click("[aria-label='Delete account'] button")
	p.until(`location.pathname === '/'`)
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
	p := s.page(a, "/settings/developers")
	p.click("a[href='/jobs']")
	p.visible("#queues table")
	p.checkLayout("queues")
	p.click("#queues a[href$='/dead']")
	p.shows(".item .wrong", "the picture <b>is broken")
	p.checkLayout("jobs")
	p.press("Retry")
	p.shows(".foot", "No jobs")
	p.click(".tabs a[href$='/waiting']")
	p.shows(".item code", id)
	p.run(`{ const really = fetch; window.fetch = (url, how) => really(url, how).finally(() => { window.isRetried ||= url.endsWith('/retry') }) }`)
	p.press("Run now")
	p.until(`window.isRetried && !document.querySelector('.item [aria-disabled]')`)
	p.shows(".item code", id) // it stays until a worker leases it
	p.click("#pause")
	p.shows(".title .pill", "Paused")
	p.click("#pause")
	p.shows("#pause", "Pause")
	leased = a.call("POST", "/v1/queues/thumbnails/lease", map[string]int{"wait": 5})["items"].([]any)[0].(map[string]any)
	p.refreshed(`Boolean(document.querySelector('.foot')?.textContent.includes('No jobs'))`)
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
	p := s.page(reader, "/tags/curated")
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
	p.shows(".post.last-read", "seen on the phone")
	p.click(".post .cover")
	p.shows(".post .text", "was good")
	p.pick("Mute thread")
	p.click(".post .menu > button")
	p.shows(".post .menu", "Unmute thread")
	p.run(`scrollTo(0, 0)`)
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

func settingsSections(t *testing.T, s *fixture) {
	p := s.page(s.join(t, "browses"), "/settings")
	p.visible("#bio") // a wide window shows the first section beside the list
	p.checkLayout("settings-profile")
	p.do(chromedp.EmulateViewport(360, 800))
	p.shows("h1", "Settings")
	p.until(`!document.querySelector('main form') && document.documentElement.scrollHeight < 1000`)
	p.checkAccessible("the list of sections")
	p.click(".sections a[href='/settings/posting']")
	p.visible("#posting")
	p.until(`location.pathname === '/settings/posting' && !document.querySelector('.sections > nav').checkVisibility()`)
	p.click("main [aria-label=Back]")
	p.shows("h1", "Settings")

	for _, section := range [][2]string{{"posting", "#posting"}, {"account", "#email"}, {"blocks", "a.settings-row"}, {"delete", "#confirm"}} {
		p.goTo("/settings/" + section[0])
		p.visible(section[1])
		p.checkNothingClipped(section[0])
		p.checkAccessible(section[0])
	}
}

func settingsPaths(t *testing.T, s *fixture) {
	p := s.page(s.join(t, "linked"), "/settings/preferences/appearance")
	p.shows("h1", "Appearance and reading")
	for path, section := range map[string]string{
		"/filters": "/filters", "/#/settings/domains": "/blocks", "/settings/move": "/move", "/settings/featured_tags": "/profile",
		"/settings/preferences/notifications": "/notifications", "/settings/preferences/posting_defaults": "/posting",
		"/settings/export": "/import", "/settings/imports": "/import", "/settings/two_factor_authentication_methods": "/account",
		"/settings/login_activities": "/sessions", "/settings/applications/new": "/developers", "/settings/delete": "/delete", "/settings/unknown": "",
	} {
		p.goTo(path)
		p.until(fmt.Sprintf(`location.pathname === %q && document.querySelectorAll('.settings h1').length === 1`, "/settings"+section))
	}
}

func alwaysOpenWarnings(t *testing.T, s *fixture) {
	a := s.join(t, "unafraid")
	post := "/post/" + a.post("the butler did it", "content_warning", "Spoiler")
	p := s.page(a, post)
	p.shows(".post .cover", "Spoiler")
	p.lacks(".post", "butler")
	p.goTo("/settings/appearance")
	p.click("#prefer-warnings")
	p.checkLayout("settings-appearance")
	p.goTo(post)
	p.shows(".post .text", "the butler did it")
	p.reload()
	p.shows(".post .text", "the butler did it")
}

func languageAndTheme(t *testing.T, s *fixture) {
	p := s.page(s.join(t, "polyglot"), "/settings/appearance")
	p.shows("main", "machine-translated")
	p.click("[name=theme][value=dark]")
	pageIs := func(language, direction string) {
		t.Helper()
		p.until(fmt.Sprintf(`Boolean(document.querySelector('html[lang=%s][dir=%s][data-theme=dark] #languages'))`, language, direction))
	}
	p.press("العربية")
	pageIs("ar", "rtl")
	p.press("Deutsch")
	pageIs("de", "ltr")
	p.shows("#languages [aria-pressed=true]", "Deutsch")
	p.checkNothingClipped("appearance in German")
	p.click("#languages button") // the browser's
	pageIs("en", "ltr")
}

func immediateSettings(t *testing.T, s *fixture) {
	a := s.join(t, "particular")
	p := s.page(a, "/settings/notifications")
	p.fill("#about-like", "following")
	p.shows("#say", "Changes saved")
	if got := a.call("GET", "/v1/notifications/preferences", nil)["like"]; got != "following" {
		t.Errorf("likes come from %v", got)
	}
	p.lacks("main", "Sign-ups") // those are for moderators
	p.visible("main a[href='/notifications/requests']")
	p.checkLayout("settings-notifications")

	p.goTo("/settings/privacy")
	p.click("#unindexed")
	p.until(`JSON.parse(localStorage.me).unindexed === true`)
	p.run(`{ const really = fetch; window.fetch = async (url, how) => how?.method === 'PATCH' ? new Response('{"detail":"Not now"}', { status: 500 }) : really(url, how) }`)
	p.click("#locked")
	p.shows("#say", "Not now")
	p.until(`!document.querySelector('#locked').checked && document.querySelector('#unindexed').checked`)
}

func filterEditing(t *testing.T, s *fixture) {
	a := s.join(t, "sifts")
	made := a.call("POST", "/v1/filters", map[string]any{
		"title": "Sports", "contexts": []string{"home"}, "expires_in": 7200,
		"keywords": []map[string]any{{"keyword": "goal", "whole_word": true}, {"keyword": "ball"}},
	})
	p := s.page(a, "/settings/filters")
	p.press("Edit")
	p.checkLayout("filter")
	p.send("dialog", "title", "Football")
	p.shows(".item", "Football")
	made["title"] = "Football"
	if now := a.call("GET", fmt.Sprint("/v1/filters/", made["id"]), nil); !reflect.DeepEqual(now, made) {
		t.Errorf("the filter is %v, want %v", now, made)
	}

	p.send("#muted-words", "words", " offside \n\n")
	p.shows(".item", "offside")
	p.checkLayout("settings-filters")
	p.press("Delete")
	p.shows("dialog", "Delete the filter “Football”?")
	p.click("dialog [type=submit]")
	p.until(`document.querySelectorAll('main .item').length === 1`)
}

func importedFiles(t *testing.T, s *fixture) {
	a, _, rude := s.join(t, "arrives"), s.join(t, "oldfriend"), s.join(t, "oldfoe")
	dir := t.TempDir()
	var files []string
	for name, content := range map[string]string{
		"following_accounts.csv":   "Account address,Show boosts,Notify on new posts,Languages\noldfriend@old.example,true,false,\nlost@old.example,true,false,\n",
		"blocked_accounts (1).csv": "oldfoe@old.example\n", // only its name says what it is
		"lists.csv":                strings.Repeat("x", sheet.MaxBytes+1),
		"bookmarks.csv":            "",
		"people.csv":               "oldfriend@old.example\n",
	} {
		files = append(files, filepath.Join(dir, name))
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	p := s.page(a, "/settings/import")
	p.visible("#archive")
	p.do(chromedp.SetUploadFiles("#archive", files))
	p.shows("#import", "people.csv")
	p.click("#import [type=submit]")
	p.goTo("/home") // the imports go on
	p.goTo("/settings/import")
	for _, outcome := range []string{"Imported 1 follow.", "Line 3: lost@old.example", "Imported 1 block.", "The file is empty", "The file is too large", "does not say what it lists"} {
		p.shows("#imported", outcome)
	}
	if blocks := fmt.Sprint(a.call("GET", "/v1/users/me/blocks", nil)); !strings.Contains(blocks, rude.id) {
		t.Errorf("the blocks are %s", blocks)
	}
	p.checkLayout("settings-import")

	p.choose("#archive", "oldfriend@old.example\n")
	p.send("#import", "type", "mutes")
	p.shows("#imported", "Imported 1 mute.")
}

func accessKeys(t *testing.T, s *fixture) {
	p := s.page(s.join(t, "stores"), "/settings/developers")
	p.press("Create key")
	p.send("dialog", "description", "Photo backup")
	secret := p.read("#secret-key")
	p.click("dialog [aria-label=Close]")
	p.shows("#access-keys", "Photo backup")
	p.lacks("main", secret)
	p.checkLayout("settings-developers")
	p.press("Revoke")
	p.press("Revoke key")
	p.shows("main", "No access keys")
}
