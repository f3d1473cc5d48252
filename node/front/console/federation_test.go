package console_test

import (
	"bytes"
	"fmt"
	"image"
	"image/png"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"grapevine/node/client"
	"grapevine/services/federation"
	"grapevine/services/federation/activitypub"
	"grapevine/testnet/fediverse"
)

const (
	ownHost = "tea.example"
	farHost = "social.averylongdomainnamewithoutanyplacetobreakit.example"
)

func TestMembersTalkWithOtherServers(t *testing.T) {
	t.Parallel()
	s := &fixture{chromium(t), newTestCluster(t, 1, func(v *testCluster) { v.publicURL = "https://" + ownHost })}
	s.v.servers.Serve(ownHost, s.v.nodes[0].Handler())
	ada := s.admin(t, "ada")
	if _, err := client.New(ada.url, client.WithToken(ada.token)).PutEmoji(t.Context(), "pot", bytes.NewReader(blackPicture(t))); err != nil {
		t.Fatal(err)
	}
	p := s.page(ada, "/public")
	bo := newRemoteAccount(t, s.v.servers.NewServer(farHost))

	turnOnFederation(p)
	findAndFollow(p, bo)
	readRemotePosts(p, bo)
	writeToAddresses(p, ada, bo)
	moveIn(p, bo)
	reportAndBlock(p, bo)
	manageServers(p, bo)

	p.goTo("/moderation/user/@" + bo.Address)
	p.shows("main .card", "View the original")
	p.lacks("main", "Reset password", "Role", "Warn")
	p.checkNothingClipped("remote account for moderators")

	// A public page takes a member to the remote account, not to a member of the same name.
	p.do(chromedp.Navigate(ada.url + "/@" + bo.Address))
	p.shows("main:not(.public-page *) .profile", bo.Address)
	visitor := open(s.browser, t, ada.url+"/@"+bo.Address)
	visitor.shows("#original", farHost)
	visitor.checkLayout("remote-page")
}

type remoteAccount struct {
	*fediverse.Account
	t testing.TB
}

var remoteEmoji = fediverse.Doc{"type": "Emoji", "name": ":cup:", "icon": fediverse.Doc{"url": "https://" + farHost + "/picture.png"}}

func blackPicture(t *testing.T) []byte {
	var picture bytes.Buffer
	if err := png.Encode(&picture, image.NewGray(image.Rect(0, 0, 30, 20))); err != nil {
		t.Fatal(err)
	}
	return picture.Bytes()
}

func newRemoteAccount(t *testing.T, far *fediverse.Server) remoteAccount {
	far.Handle("https://"+farHost+"/picture.png", fediverse.Content("image/png", blackPicture(t)))
	a := far.NewAccount("bo")
	a.Actor["name"], a.Actor["summary"], a.Actor["tag"] = "Bo :cup: of the Long and Winding Display Name", "Not your @ada, but @cy@other.example", []any{remoteEmoji}
	far.Publish(a.Actor)
	return remoteAccount{a, t}
}

func (a remoteAccount) send(kind string, object any) {
	a.t.Helper()
	if status, body := a.Send(a.t.Context(), "https://"+ownHost+federation.InboxPath, a.Activity(kind, object)); status != http.StatusAccepted {
		a.t.Fatal(status, body)
	}
}

// gets waits for an activity that contains a text.
func (a remoteAccount) gets(text string) *activitypub.Object {
	a.t.Helper()
	for begun := time.Now(); time.Since(begun) < waitTimeout; time.Sleep(20 * time.Millisecond) {
		all := a.Inbox()
		if i := slices.IndexFunc(all, func(d fediverse.Delivery) bool { return bytes.Contains(d.Request.Body, []byte(text)) }); i >= 0 {
			return all[i].Activity
		}
	}
	a.t.Fatalf("the other server never got %q", text)
	return nil
}

func turnOnFederation(p *tab) {
	p.shows("h1", "Public")
	p.lacks(".tabs", "Federated")
	p.fill("#post-text", "A draft") // it opens the composer
	p.until(`Boolean(document.querySelector('#post-visibility')) && !document.querySelector('[title="Local only"]')`)
	p.fill("#post-text", "")
	p.shows("#nav", "Moderation")
	p.goTo("/moderation/federation")
	p.fill("#federation select", "open")
	p.click("#federation [type=submit]")
	p.shows("dialog strong", ownHost)
	p.until(`!document.querySelector('dialog form').checkValidity()`)
	p.click("dialog [type=checkbox]")
	p.screenshot("federation-confirm", 360, 800)
	p.click("dialog [type=submit]")
	p.shows("#federation", "know this community as "+ownHost)

	p.fill("#domain [name=domain]", "not a domain")
	p.click("#domain [type=submit]")
	p.shows("#domain .field .wrong", "must be a domain name")
	p.fill("#domain [name=domain]", "https://Spam."+farHost+"/")
	p.fill("#domain [name=comment]", "Sends spam")
	p.click("#domain [type=submit]")
	p.shows("dialog", "This affects no follows or posts")
	p.click("dialog [type=submit]")
	p.shows(".item", "spam."+farHost+"Sends spam")
	p.shows(".item .pill", "Suspended")
	p.checkLayout("moderation-federation")
	p.press("Remove")
	p.shows(".foot", "No rules")
}

func findAndFollow(p *tab, bo remoteAccount) {
	answer := make(chan struct{})
	bo.Handle("https://"+farHost+"/slow", func(w http.ResponseWriter, r *http.Request) {
		select {
		case <-answer:
		case <-r.Context().Done():
		}
		w.WriteHeader(http.StatusServiceUnavailable)
	})
	p.goTo("/search?q=https://" + farHost + "/slow")
	p.shows("#resolved", "Asking the other server")
	close(answer)
	p.shows("#resolved", "not answering")
	p.goTo("/search?q=@nobody@" + farHost)
	p.shows("#resolved", "No account or post")
	p.screenshot("resolve-nothing", 360, 800)
	p.goTo("/search?q=" + bo.Publish(bo.Note("Found by its URL"))["id"].(string))
	p.shows("#resolved .post", "Found by its URL")
	p.goTo("/search?q=" + bo.Address)
	p.shows("#resolved .item", "@"+bo.Address)
	p.checkLayout("resolve")

	p.click("#resolved .person")
	p.visible(`.profile h1 img.emoji`)
	p.visible(`.profile [href="https://` + farHost + `/@bo"]`)
	p.until(`[...document.querySelectorAll('.profile .bio a')].map(a => a.textContent).join() === '@cy@other.example'`)
	p.lacks(".profile", "friend")
	p.click("#follow")
	p.shows("#follow", "Requested")
	p.checkLayout("remote-profile")
	bo.send("Accept", bo.gets(`"Follow"`).ID)
	p.refreshed(`document.querySelector('#follow').textContent.startsWith('Unfollow')`)

	p.goTo("/user/@" + bo.NewAccount("unknown").Address)
	p.shows(".profile", "@unknown@"+farHost)
}

func readRemotePosts(p *tab, bo remoteAccount) {
	p.goTo("/public/all")
	p.shows("h1", "Federated")
	p.shows(".post", "Found by its URL")
	poll := bo.Note("Which tea:cup::cup: is in the :pot:?")
	poll["type"], poll["tag"], poll["anyOf"] = "Question", []any{remoteEmoji}, []fediverse.Doc{{"name": "Green"}, {"name": "Black"}, {"name": "White"}}
	poll["attachment"] = []fediverse.Doc{
		{"type": "Image", "url": "https://" + farHost + "/picture.png", "name": "A black square"},
		{"type": "Image", "url": "https://" + farHost + "/gone.png"},
		{"type": "Video", "url": "https://" + farHost + "/film.mp4"},
	}
	bo.send("Create", poll)
	p.shows(".poll", "Votes cannot be changed")
	p.lacks(".poll", "Ends")
	p.shows(".post .text", ":pot:") // the community's own emoji do not apply
	p.until(`[...document.querySelectorAll('.post .text img.emoji')].filter(i => i.naturalWidth).length === 2`)
	p.until(`document.querySelector('.picture img').naturalWidth > 0 && [...document.querySelectorAll('.media > *')].every(n => n.offsetHeight > 100)`)
	p.shows(`.media .elsewhere[href$="/gone.png"]`, "Open it on "+farHost)
	for _, choice := range []int{0, 2} {
		p.click(fmt.Sprintf(`[data-choice="%d"]`, choice))
	}
	p.checkLayout("federated")
	p.press("Vote")
	bo.gets("Green")
	bo.gets("White")
	p.until(`document.querySelectorAll('.poll :disabled').length === 3 && !document.querySelector('[data-act=cast]')`)
	p.click(".post .when")
	p.visible(fmt.Sprintf(`.post.focus .details [href=%q]`, poll["id"]))
	p.screenshot("remote-post", 360, 800)
	p.until(`document.querySelector('.media video').preload === 'none'`)
}

func writeToAddresses(p *tab, ada *account, bo remoteAccount) {
	p.do(chromedp.EmulateViewport(1280, 800)) // phones have no composer above the timeline
	p.goTo("/public")
	p.shows("h1", "Local")
	p.shows(".foot", "No public posts")
	p.fill("#post-text", "Between us")
	p.click(`[title="Local only"]`)
	p.reload()
	p.visible(`[title="Local only"][aria-pressed=true]`)
	p.click(".composer .main")
	p.shows(".post .pill", "Local only")
	p.fill("#post-text", "For all")
	p.visible(`[title="Local only"][aria-pressed=false]`)
	p.click(".post [data-act=reply]")
	p.visible(`dialog [title="Local only"][aria-pressed=true]:disabled`)
	p.checkLayout("local-only")
	p.click(`dialog [title=Close]`)

	ada.finds("users", "bo")
	p.fill("#post-text", "Hello @bo@soc")
	p.visible(".offers li")
	p.click(".offers li")
	p.has("#post-text", "Hello @"+bo.Address+" ")
	p.click(".composer .main")
	bo.gets("Hello")

	bo.send("Like", "https://"+ownHost+federation.PostsPath+ada.newest().ID)
	p.goTo("/notifications")
	p.reloaded(".notice .address")
	p.checkNothingClipped("notification from an address")

	p.goTo("/messages")
	p.press("New message")
	p.fill("dialog [name=to]", "@"+bo.NewAccount("stranger").Address)
	p.run(`document.querySelector('dialog [name=to]').dispatchEvent(new KeyboardEvent('keydown', { key: 'Enter' }))`)
	p.shows(".chip", "@stranger@"+farHost)
	p.fill("dialog textarea", "In private")
	p.checkNothingClipped("message to an address")
	p.screenshot("to-address", 360, 800)
	p.click("dialog [type=submit]")
	bo.gets("In private")
	p.shows("h1 .chat-title", "@stranger@"+farHost)
	p.checkNothingClipped("conversation with an address")
}

func moveIn(p *tab, bo remoteAccount) {
	old, friend := remoteAccount{bo.NewAccount("ada"), p.t}, remoteAccount{bo.NewAccount("friend"), p.t}
	p.goTo("/settings/import")
	p.visible("#import")
	p.choose("#archive", "Account address,Show boosts\n"+friend.Address+",true\nnobody@"+farHost+",true\n")
	p.click("#import [type=submit]")
	p.shows("#imported", "Imported 1 follow")
	p.shows("#imported li", "Line 3: nobody@"+farHost)
	p.checkNothingClipped("result of an import")
	friend.gets(friend.URI)

	p.click(`[href="/settings/move"]`)
	p.send("#alias", "aliases", "@"+old.Address)
	p.shows("li.settings-row", old.URI)
	p.checkLayout("move")
	p.press("Move followers")
	p.fill("dialog [name=to]", "@"+friend.Address)
	p.fill("dialog [name=password]", "a long password")
	p.click("dialog [type=submit]")
	p.shows("dialog .wrong", "alias")
	p.click("dialog [title=Close]")
}

func reportAndBlock(p *tab, bo remoteAccount) {
	p.goTo("/user/@" + bo.Address)
	p.shows(".profile", "@"+bo.Address)
	p.click(".profile .menu > button")
	p.click(".profile [data-act=report]")
	p.fill("dialog [name=reason]", "spam")
	p.fill("dialog [name=comment]", "Look at this")
	p.click("dialog [name=forward]")
	p.checkNothingClipped("report of a remote account")
	p.click("dialog [type=submit]")
	bo.gets("Look at this")

	p.goTo("/settings/domains")
	p.send("#block-domain", "domain", "Loud."+farHost)
	p.shows("#blocked-domains li", "loud."+farHost)
	p.checkNothingClipped("blocked domains")
	p.press("Unblock")
	p.shows("main", "You have not blocked any domain")
}

func manageServers(p *tab, bo remoteAccount) {
	p.goTo("/moderation/servers")
	p.shows(".item", bo.Host+" Up")
	p.shows(".item", "1 followed")
	p.checkLayout("servers")

	p.goTo("/moderation/federation")
	p.visible("#import-blocklist")
	p.choose("#blocklist", "#domain,#severity\nads.example,suspend\n"+bo.Host+",suspend\nb*d.example,suspend\n")
	p.click("#import-blocklist [type=submit]")
	p.shows("dialog", "It adds 2 rules")
	p.shows("dialog", "This hides 1 follow by members")
	p.shows("dialog li", "is obfuscated")
	p.checkNothingClipped("import of a block list")
	p.screenshot("blocklist", 360, 800)
	p.click("dialog [title=Close]")
}
