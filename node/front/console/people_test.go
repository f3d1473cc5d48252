package console_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// fixture is shared by the tests of the member views: one browser and one cluster.
type fixture struct {
	browser context.Context
	v       *testCluster
}

func TestPeople(t *testing.T) {
	t.Parallel()
	s := &fixture{chromium(t), newTestCluster(t, 2)}
	for name, test := range map[string]func(*testing.T, *fixture){
		"a newcomer signs up, posts, and is heard on another node":      firstPost,
		"a reply has the visibility of its parent":                      audience,
		"a followers-only reply reaches those whom it addresses":        addressing,
		"a report leads to a removal, a suspension and an appeal":       moderating,
		"a members-only community asks visitors to log in":              membersOnly,
		"moderators search the members, and act on them":                memberList,
		"a report cites rules, which moderators see":                    citingRules,
		"an app is authorized with the console's login":                 authorizing,
		"an announcement is made, answered and dismissed":               announcing,
		"a lost password is set anew, behind a second factor":           passwordReset,
		"a poll behind a warning is answered, kept, pinned and quoted":  pollWithWarning,
		"followers are approved, and a channel is private":              lockedAccountAndChannel,
		"hashtags, filters, markers and muted threads shape a timeline": timelineFilters,
		"trends are explored, removed and restored":                     exploring,
		"a login lasts in other tabs":                                   login,
		"seven tabs share one stream":                                   sevenTabs,
		"a thread opens at the chosen post and takes new replies":       threads,
		"Back returns to the place with all that was loaded":            back,
		"a deep link asks for a login, and Back does not end there":     deepLink,
		"new posts wait for a reader who is further down":               marker,
		"what changed elsewhere is seen":                                changes,
		"a repost is taken back, not deleted":                           reposts,
		"an author edits a post, and deletes it":                        editing,
		"what was typed is not discarded":                               drafts,
		"what is written while a post is on its way stays":              typingWhilePosting,
		"a post that came before the stream began is not missed":        early,
		"what is written while a message is on its way stays":           chatting,
		"a post is scheduled, and published sooner":                     scheduling,
		"addresses in texts are links":                                  links,
		"edits, counts and deletions come live":                         live,
		"an answer that comes late does not undo a live edit":           lateReplyAfterEdit,
		"people write to one another":                                   messages,
		"a message goes to its recipients, whomever it mentions":        newMessage,
		"every way to write a direct post names its recipients":         directPosts,
		"a profile leaves out direct messages":                          profileWithoutMessages,
		"the composer follows the account's defaults":                   postingDefaults,
		"a poll is written by keyboard, edited and removed":             pollEditing,
		"an emoji is picked by keyboard, and lands at the caret":        emojiPicker,
		"the counter counts as the server does":                         counter,
		"a toast and a dialog do not cover each other":                  toasts,
		"hashtags, mentions and URLs in a profile are links":            bioLinks,
		"an app is revoked, and another session logged out":             devices,
		"an admin adds an emoji, which names and posts show":            customEmoji,
		"a picture is pasted, described, and seen on another node":      pasting,
		"videos and sounds are chosen, and play":                        videoAndAudioUpload,
		"what is no picture is refused where it is dropped":             dropping,
		"a profile gets its pictures":                                   profileImages,
		"a featured hashtag becomes a tab of the profile":               featuredHashtag,
		"a link shows what is behind it":                                previews,
		"public pages lead members on, and visitors to the login":       publicPages,
		"markup that users write stays text":                            markup,
		"names and hashtags are completed":                              completion,
		"a friend request is accepted where it is announced":            friends,
		"a filtered mention waits until its request is accepted":        notificationRequests,
		"looking at notifications reads them":                           reading,
		"blocked and muted accounts are listed":                         blocked,
		"a profile has settings for its account":                        accountSettings,
		"pictures from other websites need consent":                     pictures,
		"a refused value is explained at its field":                     refusals,
		"settings change the password, export and delete the account":   settings,
		"a dead job is retried":                                         jobs,
		"keys do what the mouse does":                                   keys,
		"everything is on the first screen of a phone":                  phone,
		"posts read in their own direction, and long ones are short":    directions,
		"the page goes on by itself when its node returns":              outage,
		"a visitor on the way to a page is asked to log in, not thrown": visitors,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, s)
		})
	}
}

// account is a user who acts through the API.
type account struct {
	t               *testing.T
	url             string
	id, name, token string
}

// join signs up an account. The name must be unique to the test, because tests share the cluster.
func (s *fixture) join(t *testing.T, name string) *account {
	t.Helper()
	a := &account{t: t, url: s.v.urls[0], name: name}
	made := a.call("POST", "/v1/users", map[string]any{"username": name, "display_name": strings.ToUpper(name), "password": "a long password"})
	a.id, a.token = made["id"].(string), made["session"].(map[string]any)["token"].(string)
	return a
}

func (a *account) call(method, path string, body any) map[string]any {
	a.t.Helper()
	content, err := json.Marshal(body)
	if err != nil {
		a.t.Fatal(err)
	}
	r, err := http.NewRequestWithContext(a.t.Context(), method, a.url+path, bytes.NewReader(content))
	if err != nil {
		a.t.Fatal(err)
	}
	r.Header.Set("Content-Type", "application/json")
	if a.token != "" {
		r.Header.Set("Authorization", "Bearer "+a.token)
	}
	reply, err := http.DefaultClient.Do(r)
	if err != nil {
		a.t.Fatal(err)
	}
	defer reply.Body.Close()
	var out map[string]any
	if err := json.NewDecoder(reply.Body).Decode(&out); reply.StatusCode >= 300 || (err != nil && reply.StatusCode != http.StatusNoContent) {
		a.t.Fatalf("%s %s: %d %v %v", method, path, reply.StatusCode, out, err)
	}
	return out
}

// post publishes a post and returns its id. More holds further JSON members, as name, value pairs.
func (a *account) post(text string, more ...string) string {
	a.t.Helper()
	body := map[string]any{"text": text}
	for i := 0; i < len(more); i += 2 {
		body[more[i]] = more[i+1]
	}
	return a.call("POST", "/v1/posts", body)["id"].(string)
}

func (a *account) follow(other *account) {
	a.t.Helper()
	a.call("PUT", "/v1/users/"+a.id+"/following/"+other.id, nil)
}

// page opens a view for a, who is logged in.
func (s *fixture) page(a *account, hash string) *tab {
	a.t.Helper()
	p := open(s.browser, a.t, a.url+"/healthz")
	me, err := json.Marshal(map[string]string{"id": a.id, "username": a.name, "display_name": strings.ToUpper(a.name)})
	if err != nil {
		a.t.Fatal(err)
	}
	p.run(fmt.Sprintf("localStorage.setItem('token', %q); localStorage.setItem('me', %q)", a.token, me))
	p.do(chromedp.Navigate(a.url + "/" + hash))
	p.shows("#account", "@"+a.name)
	a.t.Cleanup(p.checkNoErrors)
	return p
}

// refreshed triggers the page's periodic refresh until an expression is true.
func (p *tab) refreshed(expression string) {
	p.t.Helper()
	p.until(`(document.dispatchEvent(new Event('visibilitychange', { bubbles: true })), ` + expression + `)`)
}

func firstPost(t *testing.T, s *fixture) {
	ada, bob := open(s.browser, t, s.v.urls[0]), open(s.browser, t, s.v.urls[1])
	ada.signUp("ada", "Ada")
	bob.signUp("bob", "Bob")
	bob.goTo("#/user/@ada")
	bob.click("#follow")
	bob.shows("#follow", "Unfollow")
	ada.shows("#nav .badge", "1")
	bob.goTo("#/home")
	bob.shows("#live", "live")
	ada.goTo("#/home")
	ada.post("🍇 Grapes are ripe #harvest")
	bob.shows(".post .text", "🍇 Grapes are ripe #harvest") // on another node, without a reload
	bob.shows(`.post .text a[href="#/tag/harvest"]`, "#harvest")
	bob.click(".post .like")
	bob.visible(`.post .like[aria-pressed="true"]`)
	ada.shows("#nav .badge", "2")
	visitor := open(s.browser, t, s.v.urls[1]+"/#/tag/harvest")
	visitor.shows(".post .text", "Grapes are ripe")
	visitor.goTo("#/search?q=ripe&type=posts")
	visitor.shows("#found .post", "Grapes are ripe")
	for _, p := range []*tab{ada, bob, visitor} {
		p.checkNoErrors()
	}
}

func addressing(t *testing.T, s *fixture) {
	sad, hugs, named := s.join(t, "sad"), s.join(t, "hugs"), s.join(t, "named")
	p := s.page(hugs, "#/post/"+sad.post("a sad day"))
	p.click(".post .reply")
	p.fill("#reply-visibility", "followers")
	p.fill("#reply-text", "hugs, from @named and @nobodyhere too")
	p.shows("dialog .composer", "For your followers, SAD and everyone you mention.")
	p.click("dialog .main")
	p.shows(".post .text", "hugs, from")
	s.page(sad, "#/notifications").shows("#notifications li", "hugs, from")
	s.page(named, "#/notifications").shows("#notifications li", "hugs, from")
}

func audience(t *testing.T, s *fixture) {
	asks, knows, nosy := s.join(t, "asks"), s.join(t, "knows"), s.join(t, "nosy")
	id := asks.post("What is the door code, @knows?", "visibility", "direct")
	p := s.page(knows, "#/post/"+id)
	p.click(".post .reply")
	p.until(`document.querySelector('#reply-visibility').value === 'direct' && document.querySelector('dialog .composer').textContent.includes('Only for ASKS.')`)
	p.run(`document.querySelector('#reply-text').value = 'it is 4711, do not tell @nosy'`)
	p.click("dialog .main")
	p.shows(".post .text", "4711")
	mentions := asks.call("GET", "/v1/timelines/mentions", nil)["items"].([]any)
	if made := mentions[0].(map[string]any); made["text"] != "it is 4711, do not tell @nosy" || made["visibility"] != "direct" {
		t.Errorf("the reply is %v", made)
	}
	nosy.getsNoMessage(t, asks)
	public := asks.post("Who is there?")
	p.goTo("#/post/" + public)
	p.shows(".post.focus .text", "Who is there?")
	p.click(".post .reply")
	p.until(`document.querySelector('#reply-visibility').value === 'public'`)
}

func login(t *testing.T, s *fixture) {
	p := s.page(s.join(t, "tabs"), "#/home")
	p.run(`sessionStorage.setItem('operator-token', 'known to open tabs')`)
	other := p.openSibling(s.v.urls[0] + "/#/notifications")
	other.shows("h1", "Notifications")
	other.until(`sessionStorage.getItem('operator-token') === 'known to open tabs' && !('operator-token' in localStorage)`)
	other.click("#account button")
	p.visible("#login") // here, too
}

func sevenTabs(t *testing.T, s *fixture) {
	a := s.join(t, "many")
	all := []*tab{s.page(a, "#/home")}
	for range 6 {
		all = append(all, all[0].openSibling(s.v.urls[0]+"/#/home"))
	}
	for _, p := range all {
		p.shows("#live", "live")
	}
	a.post("for every tab")
	for _, p := range all {
		p.shows(".post .text", "for every tab")
	}
}

func threads(t *testing.T, s *fixture) {
	a := s.join(t, "threads")
	id := a.post("first\n" + strings.Repeat("line\n", 12))
	for i := range 8 {
		id = a.post(fmt.Sprintf("answer %d\n%s", i, strings.Repeat("line\n", 5)), "reply_to", id)
	}
	p := s.page(a, "#/post/"+id)
	p.shows(".post.focus .text", "answer 7")
	p.until(`(box => box.top >= 0 && box.top < 100)(document.querySelector('.post.focus').getBoundingClientRect())`)
	p.click("#answer")
	p.until(`document.activeElement.id === 'reply-text'`)
	p.run(`document.querySelector('dialog').close()`)
	a.post("it comes by itself", "reply_to", id)
	p.refreshed(`document.body.textContent.includes('it comes by itself')`)
}

func back(t *testing.T, s *fixture) {
	a := s.join(t, "back")
	for i := range 60 {
		a.post(fmt.Sprintf("number %d", i))
	}
	p := s.page(a, "#/user/"+a.id)
	p.shows(".post .text", "number 59")
	p.until(`(scrollTo(0, document.body.scrollHeight), [...document.querySelectorAll('.post .text')].some(n => n.textContent === 'number 3'))`) // loads by itself
	p.run(`window.place = scrollY; location.hash = document.querySelector('.post:last-child .when').hash`)
	p.visible(".post.focus")
	p.run(`history.back()`)
	p.until(`document.querySelectorAll('.post').length >= 57 && Math.abs(scrollY - place) < 50`)
}

func deepLink(t *testing.T, s *fixture) {
	a := s.join(t, "deep")
	p := open(s.browser, t, a.url+"/#/public")
	p.shows("h1", "Public")
	p.goTo("#/settings")
	p.fill("#login-name", "deep")
	p.fill("#login-word", "a long password")
	p.click("#login [type=submit]")
	p.shows("h1", "Settings") // the page that was requested
	p.run(`history.back()`)
	p.shows("h1", "Public")
}

func visitors(t *testing.T, s *fixture) {
	id := s.join(t, "visited").post("for all #visited")
	p := open(s.browser, t, s.v.urls[1]+"/@visited/"+id)
	p.shows(".post.focus", "for all")
	p.do(chromedp.Navigate(s.v.urls[0] + "/@visited"))
	p.shows(".profile h1", "VISITED")
	p.do(chromedp.Navigate(s.v.urls[0] + "/tags/visited"))
	p.do(chromedp.KeyEvent(kb.Tab))
	p.until(`document.activeElement.className === 'skip'`)
	p.do(chromedp.KeyEvent(kb.Enter))
	p.until(`document.activeElement.id === 'main'`)
	p.shows("h1", "#visited")
	p.do(chromedp.Navigate(s.v.urls[0] + "/#/tag/visited"))
	p.visible(".post .like")
	p.do(chromedp.KeyEvent(kb.Tab))
	p.until(`document.activeElement.className === 'skip'`)
	p.do(chromedp.KeyEvent(kb.Enter))
	p.until(`document.activeElement.id === 'main'`)
	p.shows("h1", "#visited") // rather than "there is no such page"
	p.click(".post .like")
	p.visible("#login")
}

func featuredHashtag(t *testing.T, s *fixture) {
	writer := s.join(t, "featuring")
	writer.post("with #oolong")
	writer.post("without")
	p := s.page(writer, "#/settings")
	p.send(`[aria-label="Feature a hashtag"]`, "tag", "#Oolong")
	p.shows("#featured-tags", "1 post")
	p.do(chromedp.Navigate(s.v.urls[0] + "/@featuring/tagged/oolong"))
	p.shows(".tabs [aria-current]", "#Oolong")
	p.shows(".post:first-child", "with #oolong")
}

func marker(t *testing.T, s *fixture) {
	reader, writer := s.join(t, "below"), s.join(t, "above")
	reader.follow(writer)
	for i := range 15 {
		writer.post(fmt.Sprintf("%d %s", i, strings.Repeat("line\n", 8)))
	}
	p := s.page(reader, "#/home")
	p.shows(".post .text", "14 line")
	p.shows("#live", "live")
	p.run(`scrollTo(0, 900)`)
	writer.post("news")
	p.shows(".marker", "1 new post")
	p.until(`Math.abs(scrollY - 900) < 5`)
	p.click(".marker button")
	p.shows(".post .text", "news")
	p.until(`scrollY === 0`)
}

func changes(t *testing.T, s *fixture) {
	a, b := s.join(t, "changes"), s.join(t, "changer")
	kept, gone := a.post("stays"), a.post("goes")
	p := s.page(b, "#/user/"+a.id)
	p.shows(".post .text", "goes")
	b.call("PUT", "/v1/posts/"+kept+"/like", nil)
	a.call("DELETE", "/v1/posts/"+gone, nil)
	a.call("PATCH", "/v1/posts/"+kept, map[string]string{"text": "stays, but changed"})
	p.refreshed(`document.querySelectorAll('.post').length === 1 && document.querySelector('.post .like').textContent.includes('1')`)
	p.refreshed(`document.querySelector('.post .text').textContent === 'stays, but changed'`)
}

func live(t *testing.T, s *fixture) {
	a, b := s.join(t, "edits"), s.join(t, "watches")
	b.follow(a)
	id := a.post("as it was")
	p := s.page(b, "#/home")
	p.shows(".post .text", "as it was")
	p.shows("#live", "live")
	a.call("PATCH", "/v1/posts/"+id, map[string]string{"text": "as it is"})
	p.shows(".post .text", "as it is")
	a.call("PUT", "/v1/posts/"+id+"/like", nil)
	p.until(`document.querySelector('.post .like').textContent.includes('1')`)
	a.call("DELETE", "/v1/posts/"+id, nil)
	p.until(`!document.querySelector('.post')`)
}

func lateReplyAfterEdit(t *testing.T, s *fixture) {
	a := s.join(t, "overtaken")
	id := a.post("as it was")
	p := s.page(a, "#/home")
	p.shows(".post .text", "as it was")
	p.shows("#live", "live")
	p.run(`{
		const really = fetch;
		window.held = [];
		window.fetch = async (path, how) => {
			const answer = await really(path, how);
			if (path.startsWith('/v1/timelines/home')) await new Promise((release) => held.push(release));
			return answer;
		};
	}`)
	p.refreshed(`held.length === 1`)
	a.call("PATCH", "/v1/posts/"+id, map[string]string{"text": "as it is"})
	p.shows(".post .text", "as it is")
	p.run(`held[0]()`)
	p.refreshed(`held.length === 2`) // so the first has finished
	p.shows(".post .text", "as it is")
}

func early(t *testing.T, s *fixture) {
	a := s.join(t, "early")
	p := s.page(a, "#/home")
	const late = `delete window.SharedWorker; const really = fetch, begun = new Promise((begin) => { window.begin = begin });
		window.fetch = async (path, how) => (path.startsWith('/v1/stream') && await begun, really(path, how))`
	if _, err := chromedp.Call(p.ctx, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: late}); err != nil {
		t.Fatal(err)
	}
	p.run(`location.reload()`)
	p.until(`Boolean(window.begin && document.querySelector('.foot')?.textContent.includes('Nothing here yet'))`)
	a.post("in between")
	p.run(`window.begin()`)
	p.shows(".post .text", "in between")
}

func messages(t *testing.T, s *fixture) {
	a, b, c := s.join(t, "writes"), s.join(t, "answers"), s.join(t, "suspect")
	a.post("are you there, @answers?", "visibility", "direct")
	const badge = `document.querySelector('#nav [href="#/messages"] .badge')`
	p := s.page(b, "#/messages")
	p.refreshed(`document.querySelector('li.unread')?.textContent.includes('are you there') && ` + badge + `.textContent === '1'`)
	p.goTo("#/notifications")
	p.shows("#notifications li", "WRITES sent you a direct message")
	p.click(`#notifications [href^="#/messages/"]`)
	p.shows("h1", "WRITES")
	p.shows(".said .text", "are you there")
	p.until(badge + `.hidden`)
	p.fill("#message", "I am")
	p.redraw()
	p.click("[aria-label='Write a message'] .main")
	p.shows(".mine .text", "I am")
	q := s.page(a, "#/messages")
	q.click("li a.person")
	q.shows(".said:not(.mine) .text", "I am")
	p.fill("#message", "Still, and I think @suspect did it")
	p.click("[aria-label='Write a message'] .main")
	q.refreshed(`document.querySelector('.messages').textContent.includes('Still')`)
	c.getsNoMessage(t, a)
	p.goTo("#/messages")
	p.until(`document.querySelector('li.notice') && !document.querySelector('li.unread')`)
}

// getsNoMessage checks that the reader's newest direct post mentions a in its text, but is not
// addressed to a.
func (a *account) getsNoMessage(t *testing.T, reader *account) {
	t.Helper()
	last := reader.call("GET", "/v1/conversations", nil)["items"].([]any)[0].(map[string]any)["last_post"].(map[string]any)
	if readers := last["mentions"].([]any); !strings.Contains(last["text"].(string), "@"+a.name) || len(readers) != 1 || readers[0] != reader.id {
		t.Errorf("the message is %v, want it for %s alone", last, reader.id)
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
	p := s.page(a, "#/settings")
	p.shows("#devices .pill", "This session")
	p.shows("#devices li", "Permissions: Read everything in your account")
	p.press("Revoke Reader app")
	p.until(`!document.querySelector('#devices').textContent.includes('Reader app')`)
	p.shows("#devices li", "Old phone")
	p.run(`[...document.querySelectorAll('#devices li')].find(n => n.textContent.includes('Old phone')).querySelector('button').click()`)
	p.until(`document.querySelectorAll('#devices li').length === 1`)
}

func reposts(t *testing.T, s *fixture) {
	a, b := s.join(t, "reposter"), s.join(t, "original")
	id := b.post("worth more readers")
	a.call("PUT", "/v1/posts/"+id+"/repost", nil)
	p := s.page(a, "#/user/"+a.id)
	p.shows(".post .note", "reposted")
	p.until(`!document.querySelector('[data-act=remove]')`)
	p.run(`new MutationObserver(() => { window.released ||= document.querySelector('.post .repost')?.ariaPressed === 'false' }).observe(document.body, { childList: true, subtree: true, attributes: true })`)
	p.click(".post .repost")
	p.until(`window.released === true`) // the next refresh removes the post
	p.refreshed(`!document.querySelector('.post')`)
}

func editing(t *testing.T, s *fixture) {
	a := s.join(t, "editor")
	id := a.post("with a tpyo")
	p := s.page(a, "#/post/"+id)
	p.click(".post .menu summary")
	p.click("[data-act=edit]")
	p.until(`document.querySelector('#save-text').value === 'with a tpyo'`)
	p.fill("#save-text", "with a typo")
	p.click("dialog .main")
	p.shows(".post .text", "with a typo")
	p.shows(".post .who", "edited")
	p.goTo("#/post/" + id + "/history")
	p.shows(".text", "with a tpyo")

	p.goTo("#/me")
	p.click(".post .when")
	p.shows(".post.focus .text", "with a typo")
	reader := s.page(s.join(t, "witness"), "#/post/"+id)
	reader.visible(".post.focus")
	p.run(`window.confirm = () => true; document.querySelector('[data-act=remove]').click()`)
	p.shows(".empty", "No posts yet") // back in the profile
	p.until(`!document.querySelector('.post')`)
	reader.refreshed(`document.querySelector('.feed .empty')?.textContent === 'This post is no longer available.'`)
}

func drafts(t *testing.T, s *fixture) {
	p := s.page(s.join(t, "drafts"), "#/home")
	p.fill("#post-text", "half a thou")
	p.fill("#post-visibility", "followers")
	p.run(`location.reload()`)
	p.until(`document.querySelector('#post-text')?.value === 'half a thou' && document.querySelector('#post-visibility').value === 'followers'`)

	// The dialog continues the draft, and hands it back.
	p.click("#nav .new")
	p.fill("#new-text", "half a thought")
	p.click("dialog [aria-label=Close]")
	p.until(`document.querySelector('#post-text').value === 'half a thought'`)

	// Other forms keep their input too, except for passwords.
	p.goTo("#/settings")
	p.fill("#bio", "not saved yet")
	p.fill("#old-password", "a secret")
	p.click("#email")
	p.fill("dialog [name=email]", "drafts@example")
	p.redraw()
	p.shows(".unsaved:not([hidden])", "Unsaved changes")
	p.click("#email")
	p.until(`document.querySelector('#bio').value === 'not saved yet' && document.querySelector('dialog [name=email]').value === 'drafts@example' && !JSON.stringify(sessionStorage).includes('a secret')`)

	// Drafts outlive a session that ends, but not logging out.
	p.run(`localStorage.setItem('token', 'expired')`)
	p.goTo("#/home")
	p.send("#login", "username", "drafts", "password", "a long password")
	p.until(`document.querySelector('#post-text')?.value === 'half a thought'`)
	p.click("#account button")
	p.visible("#login")
	p.until(`![localStorage, sessionStorage].flatMap(Object.keys).some(name => name.startsWith('draft'))`)
}

// holdReply withholds the reply to the page's next POST until window.answer is called.
const holdReply = `{ delete window.answer; const really = fetch; window.fetch = async (path, how) => {
	const reply = await really(path, how);
	if (how?.method === 'POST' && /v1.(posts|notifications)$/.test(path) && !window.answer) await new Promise((answer) => { window.answer = answer });
	return reply;
} }`

func typingWhilePosting(t *testing.T, s *fixture) {
	p := s.page(s.join(t, "hasty"), "#/home")
	p.run(holdReply)
	p.fill("#post-text", "the first")
	p.click(".composer .main")
	p.until(`Boolean(window.answer)`)
	p.fill("#post-text", "the second")
	p.do(chromedp.SetUploadFiles("#post-files", mediaTestFiles(t, "media/recordings/testdata/*.*")[:1]))
	p.run(`window.answer()`)
	p.shows("#say", "Posted")
	p.until(`document.querySelector('#post-text').value === 'the second' && document.querySelectorAll('.tray li').length === 1`)

	p.goTo("#/me") // where no stream delivers it
	p.visible(".profile")
	p.shows(".post .text", "the first")
	p.do(chromedp.KeyEvent("c"))
	p.fill("#new-text", "the third")
	p.click("dialog .composer .main")
	p.shows(".post .text", "the third")
}

func chatting(t *testing.T, s *fixture) {
	a, b := s.join(t, "chats"), s.join(t, "listens")
	b.post("hello, @chats", "visibility", "direct")
	p := s.page(a, "#/messages")
	typesOn := func() {
		p.run(holdReply)
		p.fill("#message", "one")
		p.click("form:has(#message) .main")
		p.until(`Boolean(window.answer)`)
		p.fill("#message", "onetwo")
		p.run(`window.answer()`)
		p.until(`document.querySelector('#message').value === 'two'`)
	}
	p.refreshed(`Boolean(document.querySelector('li.unread'))`)
	p.click("li a.person")
	p.shows(".said .text", "hello")
	typesOn()
	p.goTo("#/channel/chats")
	p.shows("h1", "Channel chats")
	typesOn()
}

func scheduling(t *testing.T, s *fixture) {
	p := s.page(s.join(t, "plans"), "#/home")
	p.fill("#post-text", "see you next week")
	p.click("button[aria-label=Schedule]")
	p.run(`document.querySelector('#post-time').value = '` + time.Now().AddDate(0, 0, 7).Format("2006-01-02T15:04") + `'`)
	p.checkAccessible("the time of a post")
	p.click(".composer button[type=submit]")
	p.until(`document.querySelector('#post-text').value === ''`)
	p.click("button[aria-label=Schedule]")
	p.click(".composer fieldset a")
	p.shows(".item p", "see you next week")
	p.until(`new Date(document.querySelector('.item time').dateTime) > Date.now() + 6 * 864e5 && !/attempt|payload/i.test(document.querySelector('main').textContent)`)
	p.press("Publish now")
	p.refreshed(`document.querySelector('.foot').textContent.includes('No scheduled posts')`)
	p.goTo("#/home")
	p.shows(".post .text", "see you next week")
}

func links(t *testing.T, s *fixture) {
	a := s.join(t, "links")
	a.post("See https://example.org/a_(b)?c=d#e, or (https://example.org/@links/1). Not javascript:alert(1) nor #a/b@c.d")
	p := s.page(a, "#/user/"+a.id)
	p.shows(".post .text", "Not javascript")
	p.until(`JSON.stringify([...document.querySelectorAll('.post .text a')].map(n => n.getAttribute('href'))) === '["https://example.org/a_(b)?c=d#e","https://example.org/@links/1","#/tag/a"]'`)
	p.until(`[...document.querySelectorAll('.post .text a[target]')].every(n => n.rel.includes('noopener'))`)
}

// fakeWeb stands in for the web in tests. It has one page.
type fakeWeb struct{}

func (fakeWeb) Get(_ context.Context, url string) (string, io.ReadCloser, error) {
	if url != "https://example.org/grapes" {
		return "", nil, errors.New("there is no such page")
	}
	return "text/html", io.NopCloser(strings.NewReader(`<title>All about &lt;b&gt;grapes</title><meta name=description content="When they are ripe">`)), nil
}

func previews(t *testing.T, s *fixture) {
	a := s.join(t, "reads")
	a.post("not there: https://example.org/plums")
	a.post("ripe: https://example.org/grapes")
	p := s.page(a, "#/user/"+a.id)
	p.shows(".post .preview", "All about <b>grapes")
	p.until(`(a => a.href === 'https://example.org/grapes' && a.textContent.includes('When they are ripe') && a.textContent.includes('example.org'))(document.querySelector('.preview'))`)
	a.post("again https://example.org/grapes")
	p.refreshed(`document.querySelectorAll('.preview').length === 2`)
}

func markup(t *testing.T, s *fixture) {
	const evil = `<img src=x onerror="window.broken=1"><script>window.broken=1</script><b id="bold">b</b>`
	a := s.join(t, "mallory")
	a.call("PATCH", "/v1/users/"+a.id, map[string]any{"display_name": evil[:60], "bio": evil})
	p := s.page(a, "#/user/@mallory")
	p.shows(".profile .bio", evil)
	p.goTo("#/home")
	p.post(evil)
	p.goTo("#/channel/lobby")
	p.fill("#message", evil)
	p.click("[aria-label='Write a message'] .main")
	p.shows(".message .text", evil)
	p.goTo("#/search?q=%3Cimg%20src%3Dx&type=users")
	p.until(`document.querySelector('#q')?.value === '<img src=x'`)
	p.until(`window.broken === undefined && document.querySelector('main img, main script, #bold') === null`)
	// Even if our code forgot to escape something, the browser would reject the markup.
	p.until(`(() => { try { document.body.innerHTML = '<b>x</b>'; return false } catch { return true } })()`)
}

func completion(t *testing.T, s *fixture) {
	s.join(t, "zacharias").post("#zebracrossing")
	typist := s.join(t, "typist")
	typist.finds("users", "zach")
	typist.finds("tags", "zebrac")
	p := s.page(typist, "#/home")
	p.visible("#post-text")
	p.run(`document.querySelector('#post-text').focus()`)
	for _, c := range []struct{ typed, offered, becomes string }{{"hello @zach", "@zacharias", "hello @zacharias "}, {"#zebrac", "#zebracrossing", "hello @zacharias #zebracrossing "}} {
		p.do(chromedp.KeyEvent(c.typed))
		p.shows(".offers [aria-selected=true]", c.offered)
		p.do(chromedp.KeyEvent(kb.Tab))
		p.until(`document.querySelector('#post-text').value === '` + c.becomes + `'`)
	}
}

// finds waits until a search has a result, since the index is updated asynchronously.
func (a *account) finds(kind, word string) {
	a.t.Helper()
	for begun := time.Now(); len(a.call("GET", "/v1/search?type="+kind+"&q="+word, nil)["items"].([]any)) == 0; time.Sleep(20 * time.Millisecond) {
		if time.Since(begun) > waitTimeout {
			a.t.Fatalf("%s: no %s found", word, kind)
		}
	}
}

func friends(t *testing.T, s *fixture) {
	a, b := s.join(t, "asked"), s.join(t, "asker")
	b.call("POST", "/v1/users/"+b.id+"/friends", map[string]string{"friend": a.id})
	p := s.page(a, "#/notifications")
	p.shows("#notifications li", "sent you a friend request")
	p.click("#notifications .answers .main")
	p.until(`!document.querySelector('.answers')`)
	if r := a.call("GET", "/v1/users/"+a.id+"/relations/"+b.id, nil); r["friends"] != true {
		t.Errorf("they are %v", r)
	}
}

func reading(t *testing.T, s *fixture) {
	a, b := s.join(t, "notified"), s.join(t, "notifier")
	b.post("hello @notified")
	b.post("well said", "quote", a.post("quotable"))
	b.follow(a)
	s.join(t, "notifier2").follow(a)
	p := s.page(a, "#/home")
	p.shows("#nav .badge", "4")
	p.goTo("#/notifications")
	p.shows("#notifications li", "NOTIFIER quoted your post")
	p.until(`/NOTIFIER2? and NOTIFIER2? followed you/.test(document.querySelector('#notifications').textContent)`)
	p.shows("#notifications .unread", "mentioned you") // still marked
	p.until(`document.querySelector('#nav .badge').hidden && !document.title.includes('(')`)
}

func blocked(t *testing.T, s *fixture) {
	a, b := s.join(t, "quiet"), s.join(t, "noisy")
	for _, c := range []struct{ relation, hash, undo string }{{"mutes", "#/muted", "Unmute"}, {"blocks", "#/blocked", "Unblock"}} {
		a.call("PUT", "/v1/users/"+a.id+"/"+c.relation+"/"+b.id, nil)
		p := s.page(a, c.hash)
		p.shows("li .person", "@noisy")
		p.shows("li button", c.undo)
		p.click("li button")
		p.until(`!document.querySelector('li button').textContent.includes('` + c.undo + `')`)
		if left := a.call("GET", "/v1/users/"+a.id+"/"+c.relation, nil)["items"].([]any); len(left) != 0 {
			t.Errorf("%s: %v", c.relation, left)
		}
	}
}

func accountSettings(t *testing.T, s *fixture) {
	a, b := s.join(t, "admirer"), s.join(t, "admired")
	a.call("PUT", "/v1/users/me/following/"+b.id, nil)
	p := s.page(a, "#/user/"+b.id)
	p.press("Notify me of posts")
	p.until(`document.querySelector('.profile').textContent.includes('Stop notifying')`)
	p.press("Add note")
	p.send("dialog", "text", "met <b>once</b>")
	p.shows("#note", "met <b>once</b>")
	p.press("Mute with options")
	p.run(`document.querySelector('dialog select').value = '3600'`)
	p.send("dialog")
	p.shows(".profile", "Muted until")
	p.press("Feature on my profile")
	p.until(`document.querySelector('.profile').textContent.includes('Stop featuring')`)
	p.goTo("#/user/" + a.id)
	p.shows("#featured", "@admired")
}

func pictures(t *testing.T, s *fixture) {
	var asked atomic.Int32
	elsewhere := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked.Add(1)
		if referer := r.Header.Get("Referer"); referer != "" {
			t.Errorf("the other website learns of %s", referer)
		}
		w.Header().Set("Content-Type", "image/svg+xml")
		fmt.Fprint(w, `<svg xmlns="http://www.w3.org/2000/svg" width="9" height="9"/>`)
	}))
	t.Cleanup(elsewhere.Close)
	a := s.join(t, "painter")
	a.call("PATCH", "/v1/users/"+a.id, map[string]string{"avatar": elsewhere.URL + "/me.svg", "header": elsewhere.URL + "/wide.svg"})
	p := s.page(a, "#/user/@painter")
	p.shows(".profile", "another website")
	if n := asked.Load(); n > 0 {
		t.Errorf("asked %d times without consent", n)
	}
	p.click(".profile p button")
	p.until(`document.querySelector('.profile .face img')?.naturalWidth === 9 && document.querySelector('.profile .banner').naturalWidth === 9`)
}

func refusals(t *testing.T, s *fixture) {
	s.join(t, "taken")
	p := open(s.browser, t, s.v.urls[0])
	p.fill("#signup-name", "taken")
	p.fill("#signup-word", "a long password")
	p.click("#signup [type=submit]")
	p.shows("#signup .field:has([aria-invalid]) .wrong", "taken is taken; choose another")
	p.fill("#login-name", "taken")
	p.fill("#login-word", "short")
	p.click("#login [type=submit]")
	p.shows("#login .wrong", "the username or the password is wrong")
	p.until(`!document.body.textContent.includes('expected')`)
}

func settings(t *testing.T, s *fixture) {
	a := s.join(t, "leaver")
	p := s.page(a, "#/settings")
	p.fill("#display-name", "Leaver of Things")
	p.fill("#field-name-0", "Web")
	p.click("[aria-label='Your profile'] .main")
	p.until(`document.activeElement.id === 'field-value-0'`) // it is refused without a value
	p.fill("#field-value-0", "https://example.org/leaver")
	p.click("[aria-label='Your profile'] .main")
	p.shows("#account", "Leaver of Things")
	p.goTo("#/me")
	p.until(`document.querySelector('.fields a')?.href === 'https://example.org/leaver'`)
	p.goTo("#/settings")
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
	p := s.page(a, "#/settings")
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

func keys(t *testing.T, s *fixture) {
	p := open(s.browser, t, s.v.urls[0])
	p.visible("#signup")
	tabTo := func(selector string) {
		t.Helper()
		for range 60 {
			p.do(chromedp.KeyEvent(kb.Tab))
			if at, err := chromedp.Run(p.ctx, chromedp.Evaluate[bool](`document.activeElement.matches('`+selector+`')`)); err != nil {
				t.Fatal(err)
			} else if at {
				return
			}
		}
		t.Fatalf("no way to %s by Tab", selector)
	}
	tabTo("#signup-name")
	p.do(chromedp.KeyEvent("kay"))
	tabTo("#signup-word")
	p.do(chromedp.KeyEvent("a long password" + kb.Enter))
	p.shows("#account", "@kay")
	p.shows("h1", "Home")
	p.do(chromedp.KeyEvent("c"))
	p.until(`document.activeElement.matches('dialog #new-text')`)
	p.do(chromedp.KeyEvent("without a mouse"))
	tabTo("dialog .composer .main")
	p.do(chromedp.KeyEvent(kb.Enter))
	p.shows("#say", "Posted")
	p.goTo("#/me")
	p.shows(".post .text", "without a mouse")
	p.do(chromedp.KeyEvent("j"))
	p.until(`document.activeElement.matches('.post')`)
	p.do(chromedp.KeyEvent("l"))
	p.until(`document.querySelector('.post .like').ariaPressed === 'true' && document.activeElement.matches('.post')`)
	p.do(chromedp.KeyEvent("gn"))
	p.shows("h1", "Notifications")
	p.do(chromedp.KeyEvent("/"))
	p.until(`document.activeElement.id === 'q'`)
	p.do(chromedp.KeyEvent("c?")) // plain text there, not shortcuts
	p.until(`document.activeElement.value.endsWith('c?') && !document.querySelector('dialog')`)
}

func phone(t *testing.T, s *fixture) {
	a := s.join(t, "walker")
	a.post(strings.Repeat("a long post\n", 12))
	a.post(strings.Repeat("another one\n", 12))
	p := s.page(a, "#/home")
	p.do(chromedp.EmulateViewport(390, 844))
	p.until(`document.querySelectorAll('.post').length === 2`)
	p.run(`scrollTo(0, document.body.scrollHeight)`)
	p.click(".post:last-child .menu summary")
	p.until(`(box => box.height > 100 && box.top >= 0 && box.left >= 0 && box.right <= innerWidth && box.bottom <= document.querySelector('header').getBoundingClientRect().top)(document.querySelector('.menu[open] > div').getBoundingClientRect())`)
	onScreen := `[...document.querySelectorAll('#nav a, main a, main button')].filter(n => { const box = n.getBoundingClientRect(); return box.width > 0 && box.top >= 0 && box.bottom <= innerHeight && box.left >= 0 && box.right <= innerWidth }).map(n => n.textContent)`
	p.until(`['Home', 'Search', 'Notifications', 'Menu'].every(name => ` + onScreen + `.some(text => text.startsWith(name)))`)
	p.goTo("#/menu")
	p.until(`['Channels', 'Lists', 'Profile', 'Settings', 'About', 'Log out'].every(name => ` + onScreen + `.includes(name))`)

	// The cluster stays hidden until a member opens it.
	p.until(`!/Cluster|node-/.test(document.body.textContent)`)
	p.goTo("#/about")
	p.click("#server summary")
	p.click("#server-details")
	p.shows("#nav", "Cluster")
	p.shows("#node", "node-a")
}

func directions(t *testing.T, s *fixture) {
	a := s.join(t, "noa")
	a.post("שלום עולם, in two languages")
	a.post(strings.Repeat("On and on it goes. ", 200) + "The end.")
	p := s.page(a, "#/user/"+a.id)
	p.until(`getComputedStyle(document.querySelectorAll('.post .text')[1] ?? document.body).direction === 'rtl'`)
	p.until(`document.querySelector('.post .text').clientHeight < 400`)
	p.click(".post .more")
	p.until(`document.querySelector('.post .text').clientHeight > 400`)
	p.run(`document.documentElement.dir = 'rtl'`)
	p.until(`document.documentElement.scrollWidth <= innerWidth && document.querySelector('#nav').getBoundingClientRect().left > document.querySelector('main').getBoundingClientRect().left`)
}

func outage(t *testing.T, s *fixture) {
	a := s.join(t, "patient")
	p := s.page(a, "#/home")
	p.shows("#live", "live")
	p.run(`window.really = fetch; window.fetch = () => Promise.reject(new TypeError('Failed to fetch'))`)
	p.refreshed(`!document.querySelector('#lost').hidden`)
	a.post("made meanwhile")
	s.join(t, "meanwhile").follow(a)
	p.shows("#say", "MEANWHILE followed you")
	p.run(`window.fetch = really`)
	p.refreshed(`document.querySelector('#lost').hidden && document.querySelector('.post .text')?.textContent === 'made meanwhile'`)
	p.refreshed(`document.querySelector('#nav .badge').textContent === '1'`)
}
