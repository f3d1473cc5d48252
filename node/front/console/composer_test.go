package console_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"grapevine/services/platform/text"
	"grapevine/services/social"
)

// keys types into the focused element. Unlike with chromedp.KeyEvent, and as on a keyboard, a key whose
// keydown event is cancelled types nothing.
func (p *tab) keys(keys string) {
	p.t.Helper()
	for _, r := range keys {
		events := kb.Encode(r)
		if len(events) == 3 { // down, character, up
			events[0].Text = events[1].Text
			events = slices.Delete(events, 1, 2)
		}
		for _, e := range events {
			if _, err := chromedp.Call(p.ctx, input.DispatchKeyEvent, *e); err != nil {
				p.t.Fatal(err)
			}
		}
	}
}

// focused waits until the focused element matches a selector.
func (p *tab) focused(selector string) {
	p.t.Helper()
	p.until(fmt.Sprintf(`document.activeElement.matches(%q)`, selector))
}

// has waits until a control has a value.
func (p *tab) has(selector, value string) {
	p.t.Helper()
	p.until(fmt.Sprintf(`document.querySelector(%q)?.value === %q`, selector, value))
}

// newest returns the account's newest post.
func (a *account) newest() (p social.Post) {
	a.t.Helper()
	content, err := json.Marshal(a.call("GET", "/v1/users/me/posts", nil)["items"].([]any)[0])
	if err == nil {
		err = json.Unmarshal(content, &p)
	}
	if err != nil {
		a.t.Fatal(err)
	}
	return p
}

// wroteOnlyTo checks that the account's newest post is a direct message with a text, for exactly some accounts.
func (a *account) wroteOnlyTo(words string, readers ...*account) {
	a.t.Helper()
	var want []string
	for _, r := range readers {
		want = append(want, r.id)
	}
	p := a.newest()
	if p.Text != words || p.Visibility != social.Direct || !slices.Equal(slices.Sorted(slices.Values(p.Mentions)), slices.Sorted(slices.Values(want))) {
		a.t.Errorf("%q is %s for %v, want %q for %v alone", p.Text, p.Visibility, p.Mentions, words, want)
	}
}

func newMessage(t *testing.T, s *fixture) {
	me, friend, other := s.join(t, "gossip"), s.join(t, "confidante"), s.join(t, "annoying")
	me.finds("users", "confid")
	const secret = "@confidante between us: @annoying is annoying"
	p := s.page(me, "#/messages")
	p.press("New message")
	p.focused("#new-to")
	p.fill("#new-text", secret)
	p.click("dialog .main")
	p.shows(".chips .wrong", "Choose who gets this message")
	p.keys("nobodysname")
	p.click("dialog .main")
	p.shows(".chips .wrong", "There is no account nobodysname")
	p.fill("#new-to", "")
	p.keys("@annoying" + kb.Enter)
	p.shows(".chip", "@annoying")
	p.keys("confid")
	p.shows(".offers [aria-selected=true]", "@confidante")
	p.checkAccessible("suggested recipients")
	p.keys(kb.Enter)
	p.shows(".chip", "@confidante")
	p.checkLayout("message")
	p.click(`.chip [aria-label="Remove @annoying"]`)

	p.run(`location.reload()`) // the draft keeps its recipients
	p.until(`!document.querySelector('dialog')`)
	p.press("New message")
	p.shows("dialog [role=status]", "Only for CONFIDANTE.")
	p.click("dialog .main")
	p.shows(".mine .text", secret)
	me.wroteOnlyTo(secret, friend)

	p.do(chromedp.SetUploadFiles("#message-files", mediaTestFiles(t, "media/pictures/testdata/turned6.jpg")))
	p.fill(".tray [aria-label='Alt text']", "Proof")
	p.run(`document.querySelector('#message').focus()`)
	p.keys(kb.Enter)
	p.until(`document.querySelector('.mine .media img')?.alt === 'Proof' && !document.querySelector('.tray li')`)
	me.wroteOnlyTo("", friend)
	reader := s.page(friend, "#/messages")
	reader.refreshed(`Boolean(document.querySelector('li a.person'))`)
	reader.click("li a.person")
	reader.refreshed(`document.querySelector('.said .media img')?.naturalWidth > 0`)
	reader.send(".chat", "text", "So is @gossip")
	reader.shows(".mine .text", "So is")
	reader.checkLayout("conversation")
	if got := other.call("GET", "/v1/conversations", nil)["items"].([]any); len(got) > 0 {
		t.Errorf("the mentioned account has %v", got)
	}
}

func directPosts(t *testing.T, s *fixture) {
	me, friend := s.join(t, "discreet"), s.join(t, "trusted")
	s.join(t, "third")
	public := friend.post("What do you think?")
	p := s.page(me, "#/user/@trusted")
	p.press("Message")
	p.send("dialog", "text", "from the profile, about @third")
	p.shows(".mine .text", "from the profile")
	me.wroteOnlyTo("from the profile, about @third", friend)

	p.goTo("#/post/" + public)
	p.click(".post .reply")
	p.send("dialog", "visibility", "direct", "text", "ask @third")
	p.shows(".post .text", "ask @third")
	me.wroteOnlyTo("ask @third", friend)

	p.goTo("#/home")
	p.fill("#post-visibility", "direct")
	p.send(".composer", "to", "trusted", "text", "not for @third")
	p.shows(".post:first-child .text", "not for @third")
	p.shows(".post:first-child .note", "To TRUSTED")
	me.wroteOnlyTo("not for @third", friend)

	p.run(`document.querySelector('.post [data-act=edit]').click()`)
	p.send("dialog", "text", "still not for @third")
	p.shows(".post .text", "still not")
	me.wroteOnlyTo("still not for @third", friend)

	p.has("#post-visibility", "public")
	p.click("button[aria-label=Schedule]")
	p.fill("#post-visibility", "direct")
	p.until(`!document.querySelector('.chip')`)
	p.send(".composer", "to", "@trusted", "text", "later, @third", "publish_at", time.Now().AddDate(0, 0, 7).Format("2006-01-02T15:04"))
	p.shows("#say", "Scheduled for")
	p.goTo("#/scheduled")
	p.until(`document.querySelector('.item .note')?.textContent === 'To TRUSTED'`)
}

func profileWithoutMessages(t *testing.T, s *fixture) {
	a := s.join(t, "reserved")
	s.join(t, "penpal")
	a.post("for everyone")
	for range 45 { // more than two pages
		a.post("psst, @penpal", "visibility", "direct")
	}
	if a.newest().Visibility != social.Direct {
		t.Error("the API leaves out direct messages without being asked to")
	}
	p := s.page(a, "#/user/@reserved/replies")
	p.shows(".post .text", "for everyone")
	a.post("for everyone again")
	a.post("psst again, @penpal", "visibility", "direct")
	p.refreshed(`document.querySelector('.post .text').textContent === 'for everyone again' && document.querySelectorAll('.post').length === 2`)
}

func postingDefaults(t *testing.T, s *fixture) {
	a := s.join(t, "habitual")
	set := func(visibility, language string) {
		a.call("PATCH", "/v1/users/me/posting-defaults", map[string]any{"visibility": visibility, "language": language, "sensitive": true})
	}
	unlisted := a.post("quietly", "visibility", "unlisted")
	p := s.page(a, "#/home")
	p.has("#post-visibility", "public")
	set("followers", "de") // as an app does
	p.click("#nav .new")
	p.has("#new-visibility", "followers")
	p.has("#new-language", "de")
	p.click("dialog [aria-label=Close]")

	// What is being written does not become more public.
	p.fill("#post-text", "for few")
	other := p.openSibling(a.url + "/#/settings")
	other.send("#posting", "visibility", "public", "language", "fr")
	p.has("#post-language", "fr")
	p.run(pastes)
	p.visible(".tray li img")
	p.click(".composer .main")
	p.shows(".post .pill", "Followers only")
	if made := a.newest(); made.Language != "fr" || !made.Sensitive {
		t.Errorf("the post is %+v", made)
	}
	p.has("#post-visibility", "public")

	p.goTo("#/post/" + unlisted)
	p.click(".post.focus .reply")
	p.has("#reply-visibility", "unlisted")
	p.until(`!document.querySelector('#reply-visibility [value=public]')`)
}

func pollEditing(t *testing.T, s *fixture) {
	a := s.join(t, "pollster")
	p := s.page(a, "#/me")
	p.click("#nav .new")
	p.keys("Which?" + kb.Tab + kb.Tab)
	p.focused("button[aria-label=Poll]")
	p.keys(kb.Enter)
	p.focused("[aria-label='Option 1']")
	p.keys("Red" + kb.Enter + kb.Tab + "Blue" + kb.Tab + kb.Enter)
	p.focused("[aria-label='Option 3']")
	p.keys("red")
	p.click("dialog .main")
	p.shows(".field:has([aria-label='Option 3']) .wrong", "is listed twice")
	p.fill("[aria-label='Option 3']", "White")
	p.click("button[aria-label='Content warning']")
	p.click("button[aria-label=Schedule]")
	p.fill("#new-visibility", "followers")
	p.checkLayout("composer")
	p.click("button[aria-label=Schedule]")
	p.click("[aria-label='Remove option 2']")
	p.click("[name=multiple]")
	p.send("dialog", "minutes", "60")
	p.shows(".poll", "White")
	made := a.newest()
	if q := made.Poll; len(q.Options) != 2 || q.Options[1].Text != "White" || !q.Multiple || q.EndsAt.Sub(made.CreatedAt).Round(10*time.Minute) != time.Hour {
		t.Errorf("the poll is %+v", q)
	}

	a.call("PUT", "/v1/posts/"+made.ID+"/vote", map[string]any{"choices": []int{0}})
	p.press("Edit")
	p.send("dialog", "text", "Which wine?")
	p.shows(".post .text", "Which wine?")
	if q := a.newest().Poll; q.Voters != 1 || !q.EndsAt.Equal(made.Poll.EndsAt) {
		t.Errorf("after an edit of the text, the poll is %+v", q)
	}
	p.until(`!document.querySelector('dialog')`)
	p.press("Edit")
	p.send("dialog", "poll.options[1]", "Rosé")
	p.shows(".poll", "Rosé")
	p.until(`!document.querySelector('dialog')`)
	p.press("Edit")
	p.click("button[aria-label=Poll]")
	p.send("dialog")
	p.until(`!document.querySelector('.poll')`)
}

func emojiPicker(t *testing.T, s *fixture) {
	p := s.page(s.join(t, "expressive"), "#/me")
	p.click("#nav .new")
	p.keys("ab" + kb.ArrowLeft + strings.Repeat(kb.Tab, 4))
	p.focused("button[aria-label=Emoji]")
	p.keys(kb.Enter)
	p.focused(".picker input")
	p.until(`document.querySelectorAll('.picker button').length > 1000`)
	p.screenshot("picker", 1280, 800)
	p.keys(kb.Escape) // closes only the picker
	p.focused("dialog[open] button[aria-label=Emoji]")
	p.keys(kb.Enter)
	p.focused(".picker input")
	p.keys("grapes" + kb.Enter)
	p.has("#new-text", "a🍇b")
	p.focused("#new-text")

	p.click("button[aria-label=Emoji]")
	p.focused(".picker input")
	p.keys("smileys")
	p.checkLayout("picker")
	p.keys(kb.ArrowDown + kb.ArrowDown + kb.ArrowRight + kb.ArrowUp + kb.Enter)
	p.has("#new-text", "a🍇😁b")

	p.do(chromedp.Click("button[aria-label=Emoji]"))
	p.focused(".picker input")
	p.do(chromedp.Click("button[aria-label=Emoji]"))
	p.until(`!document.querySelector('.picker') && !document.querySelector('button[aria-label=Emoji]').ariaDisabled`)
}

func counter(t *testing.T, s *fixture) {
	p := s.page(s.join(t, "wordy"), "#/home")
	for _, written := range []string{
		"plain", "👨‍👩‍👧 e\u0301 🇩🇪", "https://a.example and https://example.org/" + strings.Repeat("long/", 20),
		"@ada@social.example.org, @a.b@bücher.example.", "see example.org/" + strings.Repeat("path", 20) + ", then", strings.Repeat("many ", 1001),
	} {
		p.fill("#post-text", written)
		p.until(fmt.Sprintf(`document.querySelector('.count').textContent === '%d'`, social.MaxText-text.Length(written)))
	}
	p.shows(".composer [role=status]", "5 characters too many")
}

func toasts(t *testing.T, s *fixture) {
	p := s.page(s.join(t, "toasted"), "#/home")
	p.post("first")
	p.do(chromedp.EmulateViewport(360, 400))
	p.click("#nav .new")
	p.until(`!document.querySelector('#say').checkVisibility({ opacityProperty: true })`)
	p.click("dialog button[aria-label=Poll]")
	p.run(strings.Replace(drops, "#post-text", "#new-text", 1))
	p.shows("#say.error", "notes.txt")
	p.run(`document.querySelector('dialog .main').scrollIntoView()`)
	p.until(`['#say', 'dialog .main'].map(n => document.querySelector(n)).every(n => {
		const box = n.getBoundingClientRect();
		return [box.top + 2, box.bottom - 2].every(y => n.contains(document.elementFromPoint(box.left + box.width / 2, y)));
	})`)
	p.screenshot("toast", 360, 400)
	p.click("dialog [aria-label=Close]")
	p.shows("body > #say", "notes.txt")
}

func bioLinks(t *testing.T, s *fixture) {
	a := s.join(t, "linked")
	a.call("PATCH", "/v1/users/me", map[string]any{
		"bio":    "#Wine, (#größe) and @linked. See https://example.org/a_(b)#c, (www.example.de/x). Not #1, a#b, me@example.org, @far@example.org or javascript:alert(1)",
		"fields": []map[string]string{{"name": "Likes", "value": "#tea at example.com!"}},
	})
	p := s.page(a, "#/user/@linked")
	p.until(`[...document.querySelectorAll('.profile :is(.bio, .fields) a')].map(n => decodeURIComponent(n.getAttribute('href'))).join(' ') ===
		'#/tag/Wine #/tag/größe #/user/@linked https://example.org/a_(b)#c https://www.example.de/x #/tag/tea https://example.com'`)
	p = s.page(s.join(t, "onlooker"), "#/user/@linked")
	p.visible("#follow")
	p.checkLayout("profile")
}
