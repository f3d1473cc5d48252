//go:build full

package accounts_test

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
	"grapevine/testnet/browsertest"
)

func TestSettings(t *testing.T) {
	t.Parallel()
	browsertest.RunCases(t, browsertest.Cases{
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

func otherAccess(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "burgled")
	hook := fmt.Sprint("/v1/webhooks/", a.Call("POST", "/v1/webhooks", map[string]any{"url": "https://hooks.example/a/rather/long/path/that/has/to/fit/a/phone", "events": []string{"like"}})["id"])
	a.Call("PATCH", hook, map[string]bool{"enabled": false})
	a.Call("POST", "/v1/users/me/keys", map[string]string{"description": "laptop"})
	a.Call("POST", "/v1/queues/resize/tokens", map[string]string{})
	a.Post("tomorrow's news", "publish_at", time.Now().Add(24*time.Hour).Format(time.RFC3339))
	p := s.Page(a, "/settings/sessions")
	for _, text := range []string{"hooks.example", "Disabled", "laptop", "resize", "tomorrow's news"} {
		p.Shows("#access", text)
	}
	p.CheckAtBothWidths("access")
	p.Click("#access [data-act=enable]")
	p.Until(`!document.querySelector('#access .pill')`)
	if h := a.Call("GET", hook, nil); h["enabled"] != true {
		t.Errorf("the webhook is %v", h)
	}
	for left := 3; left >= 0; left-- {
		p.Click("#access [data-act=delete]")
		p.Click("dialog [type=submit]")
		p.Until(fmt.Sprintf(`document.querySelectorAll('#access li').length === %d`, left))
	}
}

func operatorLogsOut(t *testing.T, s *browsertest.Fixture) {
	p := s.Page(s.Join(t, "oncall"), "/cluster")
	p.Fill("#operator-token", config.Secret{1}.OperatorToken())
	p.Click("form .main")
	p.Visible("#operator")
	origin := p.Evaluate("location.origin")
	p.Do(chromedp.Navigate(origin + "/healthz")) // this tab misses what follows
	other := p.OpenSibling(origin + "/cluster")
	other.Fill("#operator-token", config.Secret{1}.OperatorToken())
	other.Click("form .main")
	other.Visible("#operator")
	other.GoTo("/settings/sessions")
	other.Click("#leave")
	other.Click("dialog [type=submit]")
	other.Until(`!localStorage.getItem('me')`)
	for _, tab := range []*browsertest.Tab{other, p} {
		tab.Do(chromedp.Navigate(origin + "/cluster"))
		tab.Until(`document.querySelector('#operator-token') !== null`)
	}
}

func devices(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "forgetful")
	login := map[string]string{"username": "forgetful", "password": "a long password", "device": "Old phone"}
	phone := &browsertest.Account{T: t, URL: a.URL, Token: fmt.Sprint(a.Call("POST", "/v1/sessions", login)["token"])}
	for _, name := range []string{"My backups", "Unknown"} {
		phone.Call("POST", "/v1/users/me/keys", map[string]string{"description": name})
	}
	outside := &browsertest.Account{T: t, URL: a.URL}
	app := outside.Call("POST", "/api/v1/apps", map[string]string{"client_name": "Reader app", "redirect_uris": "urn:ietf:wg:oauth:2.0:oob"})
	outside.Call("POST", "/oauth/token", map[string]any{
		"grant_type": "password", "client_id": app["client_id"], "client_secret": app["client_secret"], "username": "forgetful", "password": "a long password",
	})
	p := s.Page(a, "/settings/sessions")
	p.Shows("#devices .pill", "This session")
	p.Shows("#devices li", "Permissions: Read everything in your account")
	p.CheckLayout("settings-sessions")
	p.Press("Revoke Reader app")
	p.Until(`!document.querySelector('#devices').textContent.includes('Reader app')`)
	p.Shows("#devices li", "Old phone")
	p.Run(`[...document.querySelectorAll('#devices li')].find(n => n.textContent.includes('Old phone')).querySelector('button').click()`)
	p.Shows("dialog #ending", "Unknown")
	p.CheckLayout("settings-ending")
	p.Run(`[...document.querySelectorAll('#ending label')].find(n => n.textContent.includes('My backups')).click()`)
	p.Send("dialog")
	p.Until(`document.querySelectorAll('#devices li').length === 1`)
	p.Until(`[...document.querySelectorAll('#access li:has(.pill) strong')].map(n => n.textContent).join() === 'Unknown'`)
}

func profileImages(t *testing.T, s *browsertest.Fixture) {
	p := s.Page(s.Join(t, "sitter"), "/settings")
	picture := browsertest.MediaFiles(t, "media/pictures/testdata/turned6.jpg")
	p.Fill("#bio", "not saved yet")
	for _, place := range []string{"avatar", "header"} {
		p.Do(chromedp.SetUploadFiles("#"+place+"-file", picture))
		p.Until(fmt.Sprintf(`document.querySelector('.sample.%s img')?.naturalWidth === 32`, place))
	}
	p.Until(`document.querySelector('#bio').value === 'not saved yet' && ![...document.querySelectorAll('main input')].some(n => n.value.includes('/v1/'))`)
	p.Click("[aria-label='Your profile'] .main")
	p.Shows("#say", "Changes saved")
	p.GoTo("/me")
	p.Until(`[...document.querySelectorAll('main img')].filter(m => m.naturalWidth === 32).length >= 2`)
}

func settings(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "leaver")
	p := s.Page(a, "/settings")
	p.Fill("#display-name", "Leaver of Things")
	p.Fill("#field-name-0", "Web")
	p.Click("[aria-label='Your profile'] .main")
	p.Until(`document.activeElement.id === 'field-value-0'`) // it is refused without a value
	p.Fill("#field-value-0", "https://example.org/leaver")
	p.Click("[aria-label='Your profile'] .main")
	p.Shows("#account", "Leaver of Things")
	p.GoTo("/me")
	p.Until(`document.querySelector('.fields a')?.href === 'https://example.org/leaver'`)
	p.GoTo("/settings/account")
	p.Fill("#old-password", "a long password")
	p.Fill("#new-password", "a longer password")
	p.Click("[aria-label='Change password'] .main")
	p.Shows("#say", "Password changed")
	p.GoTo("/settings/import")
	p.Run(`URL.createObjectURL = (file) => { file.text().then(text => { window.exported = text }); return 'blob:nothing' }`)
	p.Click("#export")
	p.Until(`window.exported?.includes('"type":"end"')`)
	p.GoTo("/settings/delete")
	p.Send("#removal", "confirm", "somebody", "password", "a wrong password")
	p.Shows("#removal .wrong", "Type leaver to confirm")
	p.Send("#removal", "confirm", "Leaver")
	p.Shows("#removal .wrong", "This password is wrong")
	p.Send("#removal", "password", "a longer password")
	p.Until(`location.pathname === '/'`)
	p.Fill("#login-name", "leaver")
	p.Fill("#login-word", "a longer password")
	p.Click("#login [type=submit]")
	p.Shows("#login .wrong", "wrong")
}

func jobs(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "worker")
	a.Call("POST", "/v1/queues/thumbnails/jobs", map[string]any{"payload": map[string]int{"picture": 7}, "max_attempts": 1})
	leased := a.Call("POST", "/v1/queues/thumbnails/lease", map[string]int{"wait": 5})["items"].([]any)[0].(map[string]any)
	id := leased["id"].(string)
	a.Call("POST", "/v1/jobs/"+id+"/fail", map[string]any{"lease": leased["lease"], "error": "the picture <b>is broken"})
	p := s.Page(a, "/settings/developers")
	p.Click("a[href='/jobs']")
	p.Visible("#queues table")
	p.CheckLayout("queues")
	p.Click("#queues a[href$='/dead']")
	p.Shows(".item .wrong", "the picture <b>is broken")
	p.CheckLayout("jobs")
	p.Press("Retry")
	p.Shows(".foot", "No jobs")
	p.Click(".tabs a[href$='/waiting']")
	p.Shows(".item code", id)
	p.Run(`{ const really = fetch; window.fetch = (url, how) => really(url, how).finally(() => { window.isRetried ||= url.endsWith('/retry') }) }`)
	p.Press("Run now")
	p.Until(`window.isRetried && !document.querySelector('.item [aria-disabled]')`)
	p.Shows(".item code", id) // it stays until a worker leases it
	p.Click("#pause")
	p.Shows(".title .pill", "Paused")
	p.Click("#pause")
	p.Shows("#pause", "Pause")
	leased = a.Call("POST", "/v1/queues/thumbnails/lease", map[string]int{"wait": 5})["items"].([]any)[0].(map[string]any)
	p.Refreshed(`Boolean(document.querySelector('.foot')?.textContent.includes('No jobs'))`)
	a.Call("POST", "/v1/jobs/"+id+"/fail", map[string]any{"lease": leased["lease"], "error": "still broken"})
	p.Click(".tabs a[href$='/dead']")
	p.Shows(".failures", "2 failed attempts")
	p.Click("#retry-dead")
	p.Shows("#say", "1 job will be retried")
	p.Click(".tabs a[href$='/tokens']")
	p.Click("#new-token")
	p.Fill("dialog input", "<b>render farm")
	p.Click("dialog [type=submit]")
	p.Shows("#worker-token", "worker.")
	p.Click("dialog [aria-label=Close]")
	p.Shows(".item", "<b>render farm")
	p.Click(".item button")
	p.Shows(".empty", "No worker tokens")
}

func timelineFilters(t *testing.T, s *browsertest.Fixture) {
	reader, writer := s.Join(t, "curator"), s.Join(t, "stranger")
	p := s.Page(reader, "/tags/curated")
	p.Press("Follow hashtag")
	p.Shows(".follow-tag", "Unfollow hashtag")
	p.GoTo("/filters")
	p.Press("Add filter")
	p.Send("dialog", "title", "Spoilers", "keywords", "finale", "expiry", "24")
	p.Shows("main .item", "Expires")

	read := writer.Post("seen on the phone #curated")
	reader.Call("PUT", "/v1/markers/home", map[string]string{"last_read_id": read})
	newest := writer.Post("the finale was good #curated")
	p.GoTo("/home")
	p.Refreshed(`document.querySelector('.post .cover')?.textContent.includes('Filtered: Spoilers') && !document.querySelector('main').textContent.includes('was good')`)
	p.Shows(".post.last-read", "seen on the phone")
	p.Click(".post .cover")
	p.Shows(".post .text", "was good")
	p.Pick("Mute thread")
	p.Click(".post .menu > button")
	p.Shows(".post .menu", "Unmute thread")
	p.Run(`scrollTo(0, 0)`)
	p.Until(fmt.Sprintf(`(fetch('/v1/markers', { headers: { Authorization: 'Bearer %s' } }).then(r => r.json()).then(m => { window.marked = m.home.last_read_id }), window.marked === %q)`, reader.Token, newest))

	p.Send(".composer", "text", "nur für euch", "visibility", "unlisted", "language", "de")
	p.Shows(".post:has(.text[lang=de]) .pill", "Unlisted")

	for _, id := range []string{newest, read} {
		reader.Call("PUT", "/v1/posts/"+id+"/bookmark", nil)
	}
	p.GoTo("/bookmarks")
	p.Shows("h1", "Bookmarks")
	p.Shows(".post:first-child", "seen on the phone") // saved last
}

func settingsSections(t *testing.T, s *browsertest.Fixture) {
	p := s.Page(s.Join(t, "browses"), "/settings")
	p.Visible("#bio") // a wide window shows the first section beside the list
	p.CheckLayout("settings-profile")
	p.Do(chromedp.EmulateViewport(360, 800))
	p.Shows("h1", "Settings")
	p.Until(`!document.querySelector('main form') && document.documentElement.scrollHeight < 1000`)
	p.CheckAccessible("the list of sections")
	p.Click(".sections a[href='/settings/posting']")
	p.Visible("#posting")
	p.Until(`location.pathname === '/settings/posting' && !document.querySelector('.sections > nav').checkVisibility()`)
	p.Click("main [aria-label=Back]")
	p.Shows("h1", "Settings")

	for _, section := range [][2]string{{"posting", "#posting"}, {"account", "#email"}, {"blocks", "a.settings-row"}, {"delete", "#confirm"}} {
		p.GoTo("/settings/" + section[0])
		p.Visible(section[1])
		p.CheckNothingClipped(section[0])
		p.CheckAccessible(section[0])
	}
}

func settingsPaths(t *testing.T, s *browsertest.Fixture) {
	p := s.Page(s.Join(t, "linked"), "/settings/preferences/appearance")
	p.Shows("h1", "Appearance and reading")
	for path, section := range map[string]string{
		"/filters": "/filters", "/#/settings/domains": "/blocks", "/settings/move": "/move", "/settings/featured_tags": "/profile",
		"/settings/preferences/notifications": "/notifications", "/settings/preferences/posting_defaults": "/posting",
		"/settings/export": "/import", "/settings/imports": "/import", "/settings/two_factor_authentication_methods": "/account",
		"/settings/login_activities": "/sessions", "/settings/applications/new": "/developers", "/settings/delete": "/delete", "/settings/unknown": "",
	} {
		p.GoTo(path)
		p.Until(fmt.Sprintf(`location.pathname === %q && document.querySelectorAll('.settings h1').length === 1`, "/settings"+section))
	}
}

func alwaysOpenWarnings(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "unafraid")
	post := "/post/" + a.Post("the butler did it", "content_warning", "Spoiler")
	p := s.Page(a, post)
	p.Shows(".post .cover", "Spoiler")
	p.Lacks(".post", "butler")
	p.GoTo("/settings/appearance")
	p.Click("#prefer-warnings")
	p.CheckLayout("settings-appearance")
	p.GoTo(post)
	p.Shows(".post .text", "the butler did it")
	p.Reload()
	p.Shows(".post .text", "the butler did it")
}

func languageAndTheme(t *testing.T, s *browsertest.Fixture) {
	p := s.Page(s.Join(t, "polyglot"), "/settings/appearance")
	p.Shows("main", "machine-translated")
	p.Click("[name=theme][value=dark]")
	pageIs := func(language, direction string) {
		t.Helper()
		p.Until(fmt.Sprintf(`Boolean(document.querySelector('html[lang=%s][dir=%s][data-theme=dark] #languages'))`, language, direction))
	}
	p.Press("العربية")
	pageIs("ar", "rtl")
	p.Press("Deutsch")
	pageIs("de", "ltr")
	p.Shows("#languages [aria-pressed=true]", "Deutsch")
	p.CheckNothingClipped("appearance in German")
	p.Click("#languages button") // the browser's
	pageIs("en", "ltr")
}

func immediateSettings(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "particular")
	p := s.Page(a, "/settings/notifications")
	p.Fill("#about-like", "following")
	p.Shows("#say", "Changes saved")
	if got := a.Call("GET", "/v1/notifications/preferences", nil)["like"]; got != "following" {
		t.Errorf("likes come from %v", got)
	}
	p.Lacks("main", "Sign-ups") // those are for moderators
	p.Visible("main a[href='/notifications/requests']")
	p.CheckLayout("settings-notifications")

	p.GoTo("/settings/privacy")
	p.Click("#unindexed")
	p.Until(`JSON.parse(localStorage.me).unindexed === true`)
	p.Run(`{ const really = fetch; window.fetch = async (url, how) => how?.method === 'PATCH' ? new Response('{"detail":"Not now"}', { status: 500 }) : really(url, how) }`)
	p.Click("#locked")
	p.Shows("#say", "Not now")
	p.Until(`!document.querySelector('#locked').checked && document.querySelector('#unindexed').checked`)
}

func filterEditing(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "sifts")
	made := a.Call("POST", "/v1/filters", map[string]any{
		"title": "Sports", "contexts": []string{"home"}, "expires_in": 7200,
		"keywords": []map[string]any{{"keyword": "goal", "whole_word": true}, {"keyword": "ball"}},
	})
	p := s.Page(a, "/settings/filters")
	p.Press("Edit")
	p.CheckLayout("filter")
	p.Send("dialog", "title", "Football")
	p.Shows(".item", "Football")
	made["title"] = "Football"
	if now := a.Call("GET", fmt.Sprint("/v1/filters/", made["id"]), nil); !reflect.DeepEqual(now, made) {
		t.Errorf("the filter is %v, want %v", now, made)
	}

	p.Send("#muted-words", "words", " offside \n\n")
	p.Shows(".item", "offside")
	p.CheckLayout("settings-filters")
	p.Press("Delete")
	p.Shows("dialog", "Delete the filter “Football”?")
	p.Click("dialog [type=submit]")
	p.Until(`document.querySelectorAll('main .item').length === 1`)
}

func importedFiles(t *testing.T, s *browsertest.Fixture) {
	a, _, rude := s.Join(t, "arrives"), s.Join(t, "oldfriend"), s.Join(t, "oldfoe")
	dir := t.TempDir()
	var files []string
	for name, content := range map[string]string{
		"following_accounts.csv": "Account address,Show boosts,Notify on new posts,Languages\n" +
			"oldfriend,true,false,\nlost@old.example,true,false,\n",
		"blocked_accounts (1).csv": "oldfoe\n", // only its name says what it is
		"lists.csv":                strings.Repeat("x", sheet.MaxBytes+1),
		"bookmarks.csv":            "",
		"people.csv":               "oldfriend@old.example\n",
	} {
		files = append(files, filepath.Join(dir, name))
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	p := s.Page(a, "/settings/import")
	p.Visible("#archive")
	p.Do(chromedp.SetUploadFiles("#archive", files))
	p.Shows("#import", "people.csv")
	p.Click("#import [type=submit]")
	p.GoTo("/home") // the imports go on
	p.GoTo("/settings/import")
	for _, outcome := range []string{"Imported 1 follow.", "Line 3: lost@old.example", "Imported 1 block.", "The file is empty", "The file is too large", "does not say what it lists"} {
		p.Shows("#imported", outcome)
	}
	if blocks := fmt.Sprint(a.Call("GET", "/v1/users/me/blocks", nil)); !strings.Contains(blocks, rude.ID) {
		t.Errorf("the blocks are %s", blocks)
	}
	p.CheckLayout("settings-import")

	p.Choose("#archive", "oldfriend\n")
	p.Send("#import", "type", "mutes")
	p.Shows("#imported", "Imported 1 mute.")
}

func accessKeys(t *testing.T, s *browsertest.Fixture) {
	p := s.Page(s.Join(t, "stores"), "/settings/developers")
	p.Press("Create key")
	p.Send("dialog", "description", "Photo backup")
	secret := p.Read("#secret-key")
	p.Click("dialog [aria-label=Close]")
	p.Shows("#access-keys", "Photo backup")
	p.Lacks("main", secret)
	p.CheckLayout("settings-developers")
	p.Press("Revoke")
	p.Press("Revoke key")
	p.Shows("main", "No access keys")
}
