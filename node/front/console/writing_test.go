package console_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"grapevine/services/platform/text"
	"grapevine/services/social"
)

func TestWriting(t *testing.T) {
	t.Parallel()
	runCases(t, cases{
		"a reply has the visibility of its parent":                   audience,
		"a followers-only reply reaches those whom it addresses":     addressing,
		"an author edits a post, and deletes it":                     editing,
		"what was typed is not discarded":                            drafts,
		"what is written while a post is on its way stays":           typingWhilePosting,
		"a post is scheduled, and published sooner":                  scheduling,
		"a message goes to its recipients, whomever it mentions":     newMessage,
		"every way to write a direct post names its recipients":      directPosts,
		"the composer follows the account's defaults":                postingDefaults,
		"a poll is written by keyboard, edited and removed":          pollEditing,
		"an emoji is picked by keyboard, and lands at the caret":     emojiPicker,
		"the counter counts as the server does":                      counter,
		"a picture is pasted, described, and seen on another node":   pasting,
		"videos and sounds are chosen, and play":                     videoAndAudioUpload,
		"a wrong, huge or discarded file is not posted":              dropping,
		"names, hashtags and emoji are completed":                    completion,
		"completion leaves alone what was typed in full":             typedInFull,
		"an edit keeps what was changed elsewhere":                   editedElsewhere,
		"a reply mentions everybody in the conversation":             replyMentions,
		"a thread that fails in the middle goes on where it stopped": threadWriting,
		"a post is deleted and redrafted with all that it had":       redrafting,
		"a post is not deleted before its draft is safe":             redraftingSafely,
		"a reload during a request does not post twice":              reloadWhilePosting,
		"a picture that is attached offline is sent with its post":   attachingOffline,
		"alt text is asked for, counted and edited":                  describing,
		"emoji are found by keyword, and keep their skin tone":       emojiSearch,
		"Enter sends a message, but not on a phone":                  sendingKeys,
		"the composer fills a phone, and is compact above posts":     composerSizes,
		"a shared link becomes a post":                               sharing,
		"a quote shows what it quotes at once":                       quoting,
	})
}

func audience(t *testing.T, s *fixture) {
	asks, knows, nosy := s.join(t, "asks"), s.join(t, "knows"), s.join(t, "nosy")
	id := asks.post("What is the door code, @knows?", "visibility", "direct")
	p := s.page(knows, "/post/"+id)
	p.click(".post .reply")
	p.has("#reply-visibility", "direct")
	p.shows("dialog .composer", "Only for ASKS.")
	p.has("#reply-text", "")
	p.fill("#reply-text", "it is 4711, do not tell @nosy")
	p.click("dialog .main")
	p.shows(".post .text", "4711")
	mentions := asks.call("GET", "/v1/timelines/mentions", nil)["items"].([]any)
	if made := mentions[0].(map[string]any); made["text"] != "it is 4711, do not tell @nosy" || made["visibility"] != "direct" {
		t.Errorf("the reply is %v", made)
	}
	nosy.getsNoMessage(t, asks)
	public := asks.post("Who is there?")
	p.goTo("/post/" + public)
	p.shows(".post.focus .text", "Who is there?")
	p.click(".post .reply")
	p.has("#reply-visibility", "public")
}

func addressing(t *testing.T, s *fixture) {
	sad, hugs, named := s.join(t, "sad"), s.join(t, "hugs"), s.join(t, "named")
	p := s.page(hugs, "/post/"+sad.post("a sad day"))
	p.click(".post .reply")
	p.fill("#reply-visibility", "followers")
	p.fill("#reply-text", "hugs, from @named and @nobodyhere too")
	p.shows("dialog .composer", "For your followers, SAD and everyone you mention.")
	p.click("dialog .main")
	p.shows(".post .text", "hugs, from")
	s.page(sad, "/notifications").shows("#notifications li", "hugs, from")
	s.page(named, "/notifications").shows("#notifications li", "hugs, from")
}

func editing(t *testing.T, s *fixture) {
	a := s.join(t, "editor")
	id := a.post("with a tpyo")
	p := s.page(a, "/post/"+id)
	p.actOnPost("edit")
	p.has("#save-text", "with a tpyo")
	p.fill("#save-text", "with a typo")
	p.click("dialog .main")
	p.shows(".post .text", "with a typo")
	p.shows(".post", "edited")
	p.goTo("/post/" + id + "/history")
	p.shows(".text", "with a tpyo")

	p.goTo("/me")
	p.click(".post .when")
	p.shows(".post.focus .text", "with a typo")
	reader := s.page(s.join(t, "witness"), "/post/"+id)
	reader.visible(".post.focus")
	p.actOnPost("remove")
	p.click("dialog .main")
	p.shows(".empty", "No posts yet") // back in the profile
	p.until(`!document.querySelector('.post')`)
	reader.refreshed(`document.querySelector('.feed .empty')?.textContent === 'This post is no longer available.'`)
}

func drafts(t *testing.T, s *fixture) {
	p := s.page(s.join(t, "drafts"), "/home")
	p.fill("#post-text", "half a thou")
	p.fill("#post-visibility", "followers")
	p.reload()
	p.until(`document.querySelector('#post-text')?.value === 'half a thou' && document.querySelector('#post-visibility').value === 'followers'`)

	// The dialog continues the draft, and hands it back.
	p.click("#nav .new")
	p.fill("#new-text", "half a thought")
	p.click("dialog [aria-label=Close]")
	p.until(`document.querySelector('#post-text').value === 'half a thought'`)

	// Other forms keep their input too, except for passwords.
	p.goTo("/settings/profile")
	p.fill("#bio", "not saved yet")
	p.goTo("/settings/account")
	p.fill("#old-password", "a secret")
	p.click("#email")
	p.fill("dialog [name=email]", "drafts@example")
	p.reload()
	p.click("#email")
	p.has("dialog [name=email]", "drafts@example")
	p.goTo("/settings/profile")
	p.shows(".unsaved", "Unsaved changes")
	p.until(`document.querySelector('#bio').value === 'not saved yet' && !JSON.stringify(sessionStorage).includes('a secret')`)

	// Drafts outlive a session that ends, but not logging out.
	p.goTo("/home")
	p.run(`localStorage.setItem('token', 'expired')`)
	p.reload()
	p.send("#login", "username", "drafts", "password", "a long password")
	p.until(`document.querySelector('#post-text')?.value === 'half a thought'`)
	p.click("#account button")
	p.visible("#login")
	p.until(`![localStorage, sessionStorage].flatMap(Object.keys).some(name => name.startsWith('draft'))`)
}

func typingWhilePosting(t *testing.T, s *fixture) {
	p := s.page(s.join(t, "hasty"), "/home")
	p.run(holdReply)
	p.fill("#post-text", "the first")
	p.click(".composer .main")
	p.until(`Boolean(window.answer)`)
	p.fill("#post-text", "the second")
	p.do(chromedp.SetUploadFiles("#post-files", mediaTestFiles(t, "media/recordings/testdata/*.*")[:1]))
	p.run(`window.answer()`)
	p.shows("#say", "Posted")
	p.until(`document.querySelector('#post-text').value === 'the second' && document.querySelectorAll('.tray li').length === 1`)

	p.goTo("/me") // where no stream delivers it
	p.visible(".profile")
	p.shows(".post .text", "the first")
	p.do(chromedp.KeyEvent("c"))
	p.fill("#new-text", "the third")
	p.click("dialog .composer .main")
	p.press("Post anyway")
	p.shows(".post .text", "the third")
}

func scheduling(t *testing.T, s *fixture) {
	p := s.page(s.join(t, "plans"), "/home")
	p.fill("#post-text", "see you next week")
	p.click("button[aria-label=Schedule]")
	p.fill("#post-time", time.Now().AddDate(0, 0, 7).Format("2006-01-02T15:04"))
	p.checkAccessible("the time of a post")
	p.click(".composer button[type=submit]")
	p.until(`document.querySelector('#post-text').value === ''`)
	p.click("button[aria-label=Schedule]")
	p.click(".composer fieldset a")
	p.shows(".item p", "see you next week")
	p.until(`new Date(document.querySelector('.item time').dateTime) > Date.now() + 6 * 864e5 && !/attempt|payload/i.test(document.querySelector('main').textContent)`)
	p.checkLayout("scheduled")
	p.press("Publish now")
	p.refreshed(`document.querySelector('.foot').textContent.includes('No scheduled posts')`)
	p.goTo("/home")
	p.shows(".post .text", "see you next week")
}

func newMessage(t *testing.T, s *fixture) {
	me, friend, other := s.join(t, "gossip"), s.join(t, "confidante"), s.join(t, "annoying")
	me.finds("users", "confid")
	const secret = "@confidante between us: @annoying is annoying"
	p := s.page(me, "/messages")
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

	p.reload() // the draft keeps its recipients
	p.until(`!document.querySelector('dialog')`)
	p.press("New message")
	p.shows("dialog .composer [role=status]", "Only for CONFIDANTE.")
	p.click("dialog .main")
	p.shows(".mine .text", secret)
	me.wroteOnlyTo(secret, friend)

	p.do(chromedp.SetUploadFiles("#message-files", mediaTestFiles(t, "media/pictures/testdata/turned6.jpg")))
	p.describe("Proof")
	p.run(`document.querySelector('#message').focus()`)
	p.keys(kb.Enter)
	p.until(`document.querySelector('.mine .media img')?.alt === 'Proof' && !document.querySelector('.tray li')`)
	me.wroteOnlyTo("", friend)
	reader := s.page(friend, "/messages")
	reader.refreshed(`Boolean(document.querySelector('li a.person'))`)
	reader.click("li a.person")
	reader.refreshed(`document.querySelector('.said .media img')?.naturalWidth > 0`)
	reader.send(".composer", "text", "So is @gossip")
	reader.shows(".mine .text", "So is")
	if got := other.call("GET", "/v1/conversations", nil)["items"].([]any); len(got) > 0 {
		t.Errorf("the mentioned account has %v", got)
	}
}

func directPosts(t *testing.T, s *fixture) {
	me, friend := s.join(t, "discreet"), s.join(t, "trusted")
	s.join(t, "third")
	public := friend.post("What do you think?")
	p := s.page(me, "/user/@trusted")
	p.click("[data-act=message]")
	p.send("dialog", "text", "from the profile, about @third")
	p.shows(".mine .text", "from the profile")
	me.wroteOnlyTo("from the profile, about @third", friend)

	p.goTo("/post/" + public)
	p.click(".post .reply")
	p.send("dialog", "visibility", "direct", "text", "ask @third")
	p.shows(".post .text", "ask @third")
	me.wroteOnlyTo("ask @third", friend)

	p.goTo("/home")
	p.typeAt("#post-text", "n")
	p.fill("#post-visibility", "direct")
	p.send(".composer", "to", "trusted", "text", "not for @third")
	p.until(`(post => post?.textContent.includes('not for @third') && post.textContent.includes('To TRUSTED'))(document.querySelector('.post'))`)
	me.wroteOnlyTo("not for @third", friend)

	p.actOnPost("edit")
	p.send("dialog", "text", "still not for @third")
	p.shows(".post .text", "still not")
	me.wroteOnlyTo("still not for @third", friend)

	p.has("#post-visibility", "public")
	p.click("button[aria-label=Schedule]")
	p.fill("#post-visibility", "direct")
	p.until(`!document.querySelector('.chip')`)
	p.send(".composer", "to", "@trusted", "text", "later, @third", "publish_at", time.Now().AddDate(0, 0, 7).Format("2006-01-02T15:04"))
	p.shows("#say", "Scheduled for")
	p.goTo("/scheduled")
	p.until(`document.querySelector('.item .note')?.textContent === 'To TRUSTED'`)
}

func postingDefaults(t *testing.T, s *fixture) {
	a := s.join(t, "habitual")
	set := func(visibility, language string) {
		a.call("PATCH", "/v1/users/me/posting-defaults", map[string]any{"visibility": visibility, "language": language, "sensitive": true})
	}
	unlisted := a.post("quietly", "visibility", "unlisted")
	p := s.page(a, "/home")
	p.typeAt("#post-text", " ")
	p.has("#post-visibility", "public")
	set("followers", "de") // as an app does
	p.click("#nav .new")
	p.has("#new-visibility", "followers")
	p.has("#new-language", "de")
	p.click("dialog [aria-label=Close]")

	// What is being written does not become more public.
	p.fill("#post-text", "for few")
	other := p.openSibling(a.url + "/settings/posting")
	other.send("#posting", "visibility", "public", "language", "fr")
	p.has("#post-language", "fr")
	p.run(pastes)
	p.describe("The sea")
	p.click(".composer .main")
	p.shows(".post .pill", "Followers only")
	if made := a.newest(); made.Language != "fr" || !made.Sensitive {
		t.Errorf("the post is %+v", made)
	}
	p.has("#post-visibility", "public")

	p.goTo("/post/" + unlisted)
	p.click(".post.focus .reply")
	p.has("#reply-visibility", "unlisted")
	p.until(`!document.querySelector('#reply-visibility [value=public]')`)
}

func pollEditing(t *testing.T, s *fixture) {
	a := s.join(t, "pollster")
	p := s.page(a, "/me")
	p.run(`{ const really = Date.now; Date.now = () => really() - 3600e3 }`) // the device's clock is wrong
	p.click("#nav .new")
	p.focused("#new-text")
	p.keys("Which?")
	p.tabTo("button[aria-label=Poll]")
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
	p.actOnPost("edit")
	p.send("dialog", "text", "Which wine?")
	p.shows(".post .text", "Which wine?")
	if q := a.newest().Poll; q.Voters != 1 || !q.EndsAt.Equal(made.Poll.EndsAt) {
		t.Errorf("after an edit of the text, the poll is %+v", q)
	}
	p.until(`!document.querySelector('dialog')`)
	p.actOnPost("edit")
	p.send("dialog", "poll.options[1]", "Rosé")
	p.shows(".poll", "Rosé")
	p.until(`!document.querySelector('dialog')`)
	p.actOnPost("edit")
	p.click("button[aria-label=Poll]")
	p.send("dialog")
	p.until(`!document.querySelector('.poll')`)
}

func counter(t *testing.T, s *fixture) {
	p := s.page(s.join(t, "wordy"), "/home")
	for _, written := range []string{
		"plain", "👨‍👩‍👧 e\u0301 🇩🇪", "https://a.example and https://example.org/" + strings.Repeat("long/", 20),
		"@ada@social.example.org, @a.b@bücher.example.", "see example.org/" + strings.Repeat("path", 20) + ", then", strings.Repeat("many ", 1001),
	} {
		p.fill("#post-text", written)
		p.until(fmt.Sprintf(`document.querySelector('.count')?.textContent === '%d'`, social.MaxText-text.Length(written)))
	}
	p.shows(".composer [role=status]", "5 characters too many")
}

func completion(t *testing.T, s *fixture) {
	s.join(t, "zacharias").post("#zebracrossing")
	typist := s.join(t, "typist")
	typist.finds("users", "zach")
	typist.finds("tags", "zebrac")
	p := s.page(typist, "/home")
	p.visible("#post-text")
	p.run(`document.querySelector('#post-text').focus()`)
	for _, c := range []struct{ typed, offered, becomes string }{
		{"hello @zach", "@zacharias", "hello @zacharias "},
		{"#zebrac", "#zebracrossing", "hello @zacharias #zebracrossing "},
		{":smi", "😃", "hello @zacharias #zebracrossing 😃 "},
	} {
		p.do(chromedp.KeyEvent(c.typed))
		p.shows(".offers [aria-selected=true]", c.offered)
		p.do(chromedp.KeyEvent(kb.Tab))
		p.until(`document.querySelector('#post-text').value === '` + c.becomes + `'`)
	}
}

func replyMentions(t *testing.T, s *fixture) {
	host, guest, replies := s.join(t, "host"), s.join(t, "guest"), s.join(t, "replies")
	s.join(t, "plusone")
	id := host.post("@replies @guest supper? Bring @plusone, @guest")
	p := s.page(replies, "/post/"+id)
	p.click(".post .reply")
	p.focused("#reply-text")
	p.keys("gladly")
	p.has("#reply-text", "@host @guest @plusone gladly")

	// A direct reply is for the author alone, until the member adds others.
	p.fill("#reply-visibility", "direct")
	p.shows("dialog .composer", "Only for HOST. Mentions add no recipients.")
	p.fill("#reply-visibility", "followers")
	p.checkLayout("reply")
	p.click("dialog .main")
	p.shows(".post .text", "gladly")
	other := s.page(guest, "/notifications")
	other.refreshed(`document.querySelector('main').textContent.includes('gladly')`)
	other.goTo("/post/" + replies.newest().ID)
	other.click(".post.focus .reply")
	other.has("#reply-text", "@replies @host @plusone ")
}

// actOnPost chooses an item in the menu of the first post.
func (p *tab) actOnPost(act string) {
	p.t.Helper()
	p.until(`!document.querySelector('dialog')`)
	p.click(".post .menu > button")
	p.click(".post [data-act=" + act + "]")
}

// posts returns the account's posts, the newest first.
func (a *account) posts() (all []social.Post) {
	a.t.Helper()
	content, err := json.Marshal(a.call("GET", "/v1/users/me/posts", nil)["items"])
	if err == nil {
		err = json.Unmarshal(content, &all)
	}
	if err != nil {
		a.t.Fatal(err)
	}
	return all
}

// newest returns the account's newest post.
func (a *account) newest() social.Post {
	a.t.Helper()
	return a.posts()[0]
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

// finds waits until a search has a result, since the index is updated asynchronously.
func (a *account) finds(kind, word string) {
	a.t.Helper()
	for begun := time.Now(); len(a.call("GET", "/v1/search?type="+kind+"&q="+word, nil)["items"].([]any)) == 0; time.Sleep(20 * time.Millisecond) {
		if time.Since(begun) > waitTimeout {
			a.t.Fatalf("%s: no %s found", word, kind)
		}
	}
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
