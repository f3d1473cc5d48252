//go:build full

package posts_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"grapevine/services/platform/text"
	"grapevine/services/social"
	"grapevine/testnet/browsertest"
)

func TestWriting(t *testing.T) {
	t.Parallel()
	browsertest.RunCases(t, browsertest.Cases{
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

func audience(t *testing.T, s *browsertest.Fixture) {
	asks, knows, nosy := s.Join(t, "asks"), s.Join(t, "knows"), s.Join(t, "nosy")
	id := asks.Post("What is the door code, @knows?", "visibility", "direct")
	p := s.Page(knows, "/post/"+id)
	p.Click(".post .reply")
	p.Has("#reply-visibility", "direct")
	p.Shows("dialog .composer", "Only for ASKS.")
	p.Has("#reply-text", "")
	p.Fill("#reply-text", "it is 4711, do not tell @nosy")
	p.Click("dialog .main")
	p.Shows(".post .text", "4711")
	mentions := asks.Call("GET", "/v1/timelines/mentions", nil)["items"].([]any)
	if made := mentions[0].(map[string]any); made["text"] != "it is 4711, do not tell @nosy" || made["visibility"] != "direct" {
		t.Errorf("the reply is %v", made)
	}
	nosy.GetsNoMessage(t, asks)
	public := asks.Post("Who is there?")
	p.GoTo("/post/" + public)
	p.Shows(".post.focus .text", "Who is there?")
	p.Click(".post .reply")
	p.Has("#reply-visibility", "public")
}

func addressing(t *testing.T, s *browsertest.Fixture) {
	sad, hugs, named := s.Join(t, "sad"), s.Join(t, "hugs"), s.Join(t, "named")
	p := s.Page(hugs, "/post/"+sad.Post("a sad day"))
	p.Click(".post .reply")
	p.Fill("#reply-visibility", "followers")
	p.Fill("#reply-text", "hugs, from @named and @nobodyhere too")
	p.Shows("dialog .composer", "For your followers, SAD and everyone you mention.")
	p.Click("dialog .main")
	p.Shows(".post .text", "hugs, from")
	s.Page(sad, "/notifications").Shows("#notifications li", "hugs, from")
	s.Page(named, "/notifications").Shows("#notifications li", "hugs, from")
}

func editing(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "editor")
	id := a.Post("with a tpyo")
	p := s.Page(a, "/post/"+id)
	actOnPost(p, "edit")
	p.Has("#save-text", "with a tpyo")
	p.Fill("#save-text", "with a typo")
	p.Click("dialog .main")
	p.Shows(".post .text", "with a typo")
	p.Shows(".post", "edited")
	p.GoTo("/post/" + id + "/history")
	p.Shows(".text", "with a tpyo")

	p.GoTo("/me")
	p.Click(".post .when")
	p.Shows(".post.focus .text", "with a typo")
	reader := s.Page(s.Join(t, "witness"), "/post/"+id)
	reader.Visible(".post.focus")
	actOnPost(p, "remove")
	p.Click("dialog .main")
	p.Shows(".empty", "No posts yet") // back in the profile
	p.Until(`!document.querySelector('.post')`)
	reader.Refreshed(`document.querySelector('.feed .empty')?.textContent === 'This post is no longer available.'`)
}

func drafts(t *testing.T, s *browsertest.Fixture) {
	p := s.Page(s.Join(t, "drafts"), "/home")
	p.Fill("#post-text", "half a thou")
	p.Fill("#post-visibility", "followers")
	p.Reload()
	p.Until(`document.querySelector('#post-text')?.value === 'half a thou' && document.querySelector('#post-visibility').value === 'followers'`)

	// The dialog continues the draft, and hands it back.
	p.Click("#nav .new")
	p.Fill("#new-text", "half a thought")
	p.Click("dialog [aria-label=Close]")
	p.Until(`document.querySelector('#post-text').value === 'half a thought'`)

	// Other forms keep their input too, except for passwords.
	p.GoTo("/settings/profile")
	p.Fill("#bio", "not saved yet")
	p.GoTo("/settings/account")
	p.Fill("#old-password", "a secret")
	p.Click("#email")
	p.Fill("dialog [name=email]", "drafts@example")
	p.Reload()
	p.Click("#email")
	p.Has("dialog [name=email]", "drafts@example")
	p.GoTo("/settings/profile")
	p.Shows(".unsaved", "Unsaved changes")
	p.Until(`document.querySelector('#bio').value === 'not saved yet' && !JSON.stringify(sessionStorage).includes('a secret')`)

	// Drafts outlive a session that ends, but not logging out.
	p.GoTo("/home")
	p.Run(`localStorage.setItem('token', 'expired')`)
	p.Reload()
	p.Send("#login", "username", "drafts", "password", "a long password")
	p.Until(`document.querySelector('#post-text')?.value === 'half a thought'`)
	p.LogOut()
	p.Visible("#login")
	p.Until(`![localStorage, sessionStorage].flatMap(Object.keys).some(name => name.startsWith('draft'))`)
}

func typingWhilePosting(t *testing.T, s *browsertest.Fixture) {
	p := s.Page(s.Join(t, "hasty"), "/home")
	p.Run(browsertest.HoldReply)
	p.Fill("#post-text", "the first")
	p.Click(".composer .main")
	p.Until(`Boolean(window.answer)`)
	p.Fill("#post-text", "the second")
	p.Do(chromedp.SetUploadFiles("#post-files", browsertest.MediaFiles(t, "media/recordings/testdata/*.*")[:1]))
	p.Run(`window.answer()`)
	p.Shows("#say", "Posted")
	p.Until(`document.querySelector('#post-text').value === 'the second' && document.querySelectorAll('.tray li').length === 1`)

	p.GoTo("/me") // where no stream delivers it
	p.Visible(".profile")
	p.Shows(".post .text", "the first")
	p.Do(chromedp.KeyEvent("c"))
	p.Fill("#new-text", "the third")
	p.Click("dialog .composer .main")
	p.Press("Post anyway")
	p.Shows(".post .text", "the third")
}

func scheduling(t *testing.T, s *browsertest.Fixture) {
	p := s.Page(s.Join(t, "plans"), "/home")
	p.Fill("#post-text", "see you next week")
	p.Click("button[aria-label=Schedule]")
	p.Fill("#post-time", time.Now().AddDate(0, 0, 7).Format("2006-01-02T15:04"))
	p.CheckAccessible("the time of a post")
	p.Click(".composer button[type=submit]")
	p.Until(`document.querySelector('#post-text').value === ''`)
	p.Click("button[aria-label=Schedule]")
	p.Click(".composer fieldset a")
	p.Shows(".item p", "see you next week")
	p.Until(`new Date(document.querySelector('.item time').dateTime) > Date.now() + 6 * 864e5 && !/attempt|payload/i.test(document.querySelector('main').textContent)`)
	p.CheckLayout("scheduled")
	p.Press("Publish now")
	p.Refreshed(`document.querySelector('.foot').textContent.includes('No scheduled posts')`)
	p.GoTo("/home")
	p.Shows(".post .text", "see you next week")
}

func newMessage(t *testing.T, s *browsertest.Fixture) {
	me, friend, other := s.Join(t, "gossip"), s.Join(t, "confidante"), s.Join(t, "annoying")
	me.Finds("users", "confid")
	const secret = "@confidante between us: @annoying is annoying"
	p := s.Page(me, "/messages")
	p.Press("New message")
	p.Focused("#new-to")
	p.Fill("#new-text", secret)
	p.Click("dialog .main")
	p.Shows(".chips .wrong", "Choose who gets this message")
	p.Keys("nobodysname")
	p.Click("dialog .main")
	p.Shows(".chips .wrong", "There is no account nobodysname")
	p.Fill("#new-to", "")
	p.Keys("@annoying" + kb.Enter)
	p.Shows(".chip", "@annoying")
	p.Keys("confid")
	p.Shows(".offers [aria-selected=true]", "@confidante")
	p.CheckAccessible("suggested recipients")
	p.Keys(kb.Enter)
	p.Shows(".chip", "@confidante")
	p.CheckLayout("message")
	p.Click(`.chip [aria-label="Remove @annoying"]`)

	p.Reload() // the draft keeps its recipients
	p.Until(`!document.querySelector('dialog')`)
	p.Press("New message")
	p.Shows("dialog .composer [role=status]", "Only for CONFIDANTE.")
	p.Click("dialog .main")
	p.Shows(".mine .text", secret)
	wroteOnlyTo(me, secret, friend)

	p.Do(chromedp.SetUploadFiles("#message-files", browsertest.MediaFiles(t, "media/pictures/testdata/turned6.jpg")))
	describe(p, "Proof")
	p.Run(`document.querySelector('#message').focus()`)
	p.Keys(kb.Enter)
	p.Until(`document.querySelector('.mine .media img')?.alt === 'Proof' && !document.querySelector('.tray li')`)
	wroteOnlyTo(me, "", friend)
	reader := s.Page(friend, "/messages")
	reader.Refreshed(`Boolean(document.querySelector('li a.person'))`)
	reader.Click("li a.person")
	reader.Refreshed(`document.querySelector('.said .media img')?.naturalWidth > 0`)
	reader.Send(".composer", "text", "So is @gossip")
	reader.Shows(".mine .text", "So is")
	if got := other.Call("GET", "/v1/conversations", nil)["items"].([]any); len(got) > 0 {
		t.Errorf("the mentioned account has %v", got)
	}
}

func directPosts(t *testing.T, s *browsertest.Fixture) {
	me, friend := s.Join(t, "discreet"), s.Join(t, "trusted")
	s.Join(t, "third")
	public := friend.Post("What do you think?")
	p := s.Page(me, "/user/@trusted")
	p.Click("[data-act=message]")
	p.Send("dialog", "text", "from the profile, about @third")
	p.Shows(".mine .text", "from the profile")
	wroteOnlyTo(me, "from the profile, about @third", friend)

	p.GoTo("/post/" + public)
	p.Click(".post .reply")
	p.Send("dialog", "visibility", "direct", "text", "ask @third")
	p.Shows(".post .text", "ask @third")
	wroteOnlyTo(me, "ask @third", friend)

	p.GoTo("/home")
	p.TypeAt("#post-text", "n")
	p.Fill("#post-visibility", "direct")
	p.Send(".composer", "to", "trusted", "text", "not for @third")
	p.Until(`(post => post?.textContent.includes('not for @third') && post.textContent.includes('To TRUSTED'))(document.querySelector('.post'))`)
	wroteOnlyTo(me, "not for @third", friend)

	actOnPost(p, "edit")
	p.Send("dialog", "text", "still not for @third")
	p.Shows(".post .text", "still not")
	wroteOnlyTo(me, "still not for @third", friend)

	p.Has("#post-visibility", "public")
	p.Click("button[aria-label=Schedule]")
	p.Fill("#post-visibility", "direct")
	p.Until(`!document.querySelector('.chip')`)
	p.Send(".composer", "to", "@trusted", "text", "later, @third", "publish_at", time.Now().AddDate(0, 0, 7).Format("2006-01-02T15:04"))
	p.Shows("#say", "Scheduled for")
	p.GoTo("/scheduled")
	p.Until(`document.querySelector('.item .note')?.textContent === 'To TRUSTED'`)
}

func postingDefaults(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "habitual")
	set := func(visibility, language string) {
		a.Call("PATCH", "/v1/users/me/posting-defaults", map[string]any{"visibility": visibility, "language": language, "sensitive": true})
	}
	unlisted := a.Post("quietly", "visibility", "unlisted")
	p := s.Page(a, "/home")
	p.TypeAt("#post-text", " ")
	p.Has("#post-visibility", "public")
	set("followers", "de") // as an app does
	p.Click("#nav .new")
	p.Has("#new-visibility", "followers")
	p.Has("#new-language", "de")
	p.Click("dialog [aria-label=Close]")

	// What is being written does not become more public.
	p.Fill("#post-text", "for few")
	other := p.OpenSibling(a.URL + "/settings/posting")
	other.Send("#posting", "visibility", "public", "language", "fr")
	p.Has("#post-language", "fr")
	p.Run(browsertest.Pastes)
	describe(p, "The sea")
	p.Click(".composer .main")
	p.Shows(".post .pill", "Followers only")
	if made := a.Newest(); made.Language != "fr" || !made.Sensitive {
		t.Errorf("the post is %+v", made)
	}
	p.Has("#post-visibility", "public")

	p.GoTo("/post/" + unlisted)
	p.Click(".post.focus .reply")
	p.Has("#reply-visibility", "unlisted")
	p.Until(`!document.querySelector('#reply-visibility [value=public]')`)
}

func pollEditing(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "pollster")
	p := s.Page(a, "/me")
	p.Run(`{ const really = Date.now; Date.now = () => really() - 3600e3 }`) // the device's clock is wrong
	p.Click("#nav .new")
	p.Focused("#new-text")
	p.Keys("Which?")
	tabTo(p, "button[aria-label=Poll]")
	p.Keys(kb.Enter)
	p.Focused("[aria-label='Option 1']")
	p.Keys("Red" + kb.Enter + kb.Tab + "Blue" + kb.Tab + kb.Enter)
	p.Focused("[aria-label='Option 3']")
	p.Keys("red")
	p.Click("dialog .main")
	p.Shows(".field:has([aria-label='Option 3']) .wrong", "must differ")
	p.Fill("[aria-label='Option 3']", "White")
	p.Click("button[aria-label='Content warning']")
	p.Click("button[aria-label=Schedule]")
	p.Fill("#new-visibility", "followers")
	p.CheckLayout("composer")
	p.Click("button[aria-label=Schedule]")
	p.Click("[aria-label='Remove option 2']")
	p.Click("[name=multiple]")
	p.Send("dialog", "minutes", "60")
	p.Shows(".poll", "White")
	made := a.Newest()
	if q := made.Poll; len(q.Options) != 2 || q.Options[1].Text != "White" || !q.Multiple || q.EndsAt.Sub(made.CreatedAt).Round(10*time.Minute) != time.Hour {
		t.Errorf("the poll is %+v", q)
	}

	a.Call("PUT", "/v1/posts/"+made.ID+"/vote", map[string]any{"choices": []int{0}})
	actOnPost(p, "edit")
	p.Send("dialog", "text", "Which wine?")
	p.Shows(".post .text", "Which wine?")
	if q := a.Newest().Poll; q.Voters != 1 || !q.EndsAt.Equal(made.Poll.EndsAt) {
		t.Errorf("after an edit of the text, the poll is %+v", q)
	}
	p.Until(`!document.querySelector('dialog')`)
	actOnPost(p, "edit")
	p.Send("dialog", "poll.options[1]", "Rosé")
	p.Shows(".poll", "Rosé")
	p.Until(`!document.querySelector('dialog')`)
	actOnPost(p, "edit")
	p.Click("button[aria-label=Poll]")
	p.Send("dialog")
	p.Until(`!document.querySelector('.poll')`)
}

func counter(t *testing.T, s *browsertest.Fixture) {
	p := s.Page(s.Join(t, "wordy"), "/home")
	for _, written := range []string{
		"plain", "👨‍👩‍👧 e\u0301 🇩🇪", "https://a.example and https://example.org/" + strings.Repeat("long/", 20),
		"@ada@social.example.org, @a.b@bücher.example.", "see example.org/" + strings.Repeat("path", 20) + ", then", strings.Repeat("many ", 1001),
	} {
		p.Fill("#post-text", written)
		p.Until(fmt.Sprintf(`document.querySelector('.count')?.textContent === '%d'`, social.MaxText-text.Length(written)))
	}
	p.Shows(".composer [role=status]", "5 characters too many")
}

func completion(t *testing.T, s *browsertest.Fixture) {
	s.Join(t, "zacharias").Post("#zebracrossing")
	typist := s.Join(t, "typist")
	typist.Finds("users", "zach")
	typist.Finds("tags", "zebrac")
	p := s.Page(typist, "/home")
	p.Visible("#post-text")
	p.Run(`document.querySelector('#post-text').focus()`)
	for _, c := range []struct{ typed, offered, becomes string }{
		{"hello @zach", "@zacharias", "hello @zacharias "},
		{"#zebrac", "#zebracrossing", "hello @zacharias #zebracrossing "},
		{":smi", "😃", "hello @zacharias #zebracrossing 😃 "},
	} {
		p.Do(chromedp.KeyEvent(c.typed))
		p.Shows(".offers [aria-selected=true]", c.offered)
		p.Do(chromedp.KeyEvent(kb.Tab))
		p.Until(`document.querySelector('#post-text').value === '` + c.becomes + `'`)
	}
}

func replyMentions(t *testing.T, s *browsertest.Fixture) {
	host, guest, replies := s.Join(t, "host"), s.Join(t, "guest"), s.Join(t, "replies")
	s.Join(t, "plusone")
	id := host.Post("@replies @guest supper? Bring @plusone, @guest")
	p := s.Page(replies, "/post/"+id)
	p.Click(".post .reply")
	p.Focused("#reply-text")
	p.Keys("gladly")
	p.Has("#reply-text", "@host @guest @plusone gladly")

	// A direct reply is for the author alone, until the member adds others.
	p.Fill("#reply-visibility", "direct")
	p.Shows("dialog .composer", "Only for HOST. Mentions add no recipients.")
	p.Fill("#reply-visibility", "followers")
	p.CheckLayout("reply")
	p.Click("dialog .main")
	p.Shows(".post .text", "gladly")
	other := s.Page(guest, "/notifications")
	other.Refreshed(`document.querySelector('main').textContent.includes('gladly')`)
	other.GoTo("/post/" + replies.Newest().ID)
	other.Click(".post.focus .reply")
	other.Has("#reply-text", "@replies @host @plusone ")
}

// actOnPost chooses an item in the menu of the first post.
func actOnPost(p *browsertest.Tab, act string) {
	p.T.Helper()
	p.Until(`!document.querySelector('dialog')`)
	p.Click(".post .menu > button")
	p.Click(".post [data-act=" + act + "]")
}

// wroteOnlyTo checks that the account's newest post is a direct message with a text, for exactly some accounts.
func wroteOnlyTo(a *browsertest.Account, words string, readers ...*browsertest.Account) {
	a.T.Helper()
	var want []string
	for _, r := range readers {
		want = append(want, r.ID)
	}
	p := a.Newest()
	if p.Text != words || p.Visibility != social.Direct || !slices.Equal(slices.Sorted(slices.Values(p.Mentions)), slices.Sorted(slices.Values(want))) {
		a.T.Errorf("%q is %s for %v, want %q for %v alone", p.Text, p.Visibility, p.Mentions, words, want)
	}
}
