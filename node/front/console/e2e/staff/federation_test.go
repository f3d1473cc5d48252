//go:build full

package staff_test

import (
	"bytes"
	"fmt"
	"net/http"
	"testing"

	"github.com/chromedp/chromedp"

	"grapevine/node/client"
	"grapevine/services/federation"
	"grapevine/testnet/browsertest"
	"grapevine/testnet/fediverse"
)

func TestMembersTalkWithOtherServers(t *testing.T) {
	t.Parallel()
	s := &browsertest.Fixture{Browser: browsertest.Chromium(t), Cluster: browsertest.NewCluster(t, 1, func(v *browsertest.Cluster) { v.PublicURL = "https://" + browsertest.OwnHost })}
	s.Cluster.Servers.Serve(browsertest.OwnHost, s.Cluster.Nodes[0].Handler())
	ada := s.Admin(t, "ada")
	if _, err := client.New(ada.URL, client.WithToken(ada.Token)).PutEmoji(t.Context(), "pot", bytes.NewReader(browsertest.BlackPicture(t))); err != nil {
		t.Fatal(err)
	}
	p := s.Page(ada, "/public")
	bo := browsertest.NewRemoteAccount(t, s.Cluster.Servers.NewServer(browsertest.FarHost))

	turnOnFederation(p)
	findAndFollow(p, bo)
	readRemotePosts(p, bo)
	writeToAddresses(p, ada, bo)
	moveIn(p, bo)
	reportAndBlock(p, bo)
	manageServers(p, bo)

	p.GoTo("/moderation/user/@" + bo.Address)
	p.Shows("main .card", "View the original")
	p.Lacks("main", "Reset password", "Role", "Warn")
	p.CheckNothingClipped("remote account for moderators")

	// A public page takes a member to the remote account, not to a member of the same name.
	p.Do(chromedp.Navigate(ada.URL + "/@" + bo.Address))
	p.Shows("main:not(.public-page *) .profile", bo.Address)
	visitor := browsertest.Open(s.Browser, t, ada.URL+"/@"+bo.Address)
	visitor.Shows("#original", browsertest.FarHost)
	visitor.CheckLayout("remote-page")
}

func turnOnFederation(p *browsertest.Tab) {
	p.Shows("h1", "Public")
	p.Lacks(".tabs", "Federated")
	p.Fill("#post-text", "A draft") // it opens the composer
	p.Until(`Boolean(document.querySelector('#post-visibility')) && !document.querySelector('[title="Local only"]')`)
	p.Fill("#post-text", "")
	p.Shows("#nav", "Moderation")
	p.GoTo("/moderation/federation")
	p.Fill("#federation select", "open")
	p.Click("#federation [type=submit]")
	p.Shows("dialog strong", browsertest.OwnHost)
	p.Until(`!document.querySelector('dialog form').checkValidity()`)
	p.Click("dialog [type=checkbox]")
	p.Screenshot("federation-confirm", 360, 800)
	p.Click("dialog [type=submit]")
	p.Shows("#federation", "know this community as "+browsertest.OwnHost)

	p.Fill("#domain [name=domain]", "not a domain")
	p.Click("#domain [type=submit]")
	p.Shows("#domain .field .wrong", "must be a domain name")
	p.Fill("#domain [name=domain]", "https://Spam."+browsertest.FarHost+"/")
	p.Fill("#domain [name=comment]", "Sends spam")
	p.Fill("#domain [name=public_comment]", "Spam")
	p.Click("#domain [name=obfuscate]")
	p.Click("#domain [type=submit]")
	p.Shows("dialog", "This affects no follows or posts")
	p.Click("dialog [type=submit]")
	p.Shows(".item", "spam."+browsertest.FarHost+"Sends spam")
	p.Shows(".item .pill", "Suspended")
	p.CheckLayout("moderation-federation")
	p.Send("#federation", "publish_blocks", "everyone", "publish_block_reasons", "everyone")
	p.UntilRead("/api/v1/instance/domain_blocks", `r[0]?.comment === 'Spam' && r[0].domain.includes('*')`)
	p.Press("Remove")
	p.Shows(".foot", "No rules")
}

func findAndFollow(p *browsertest.Tab, bo browsertest.RemoteAccount) {
	answer := make(chan struct{})
	bo.Handle("https://"+browsertest.FarHost+"/slow", func(w http.ResponseWriter, r *http.Request) {
		select {
		case <-answer:
		case <-r.Context().Done():
		}
		w.WriteHeader(http.StatusServiceUnavailable)
	})
	p.GoTo("/search?q=https://" + browsertest.FarHost + "/slow")
	p.Shows("#resolved", "Asking the other server")
	close(answer)
	p.Shows("#resolved", "not answering")
	p.GoTo("/search?q=@nobody@" + browsertest.FarHost)
	p.Shows("#resolved", "No account or post")
	p.Screenshot("resolve-nothing", 360, 800)
	p.GoTo("/search?q=" + bo.Publish(bo.Note("Found by its URL"))["id"].(string))
	p.Shows("#resolved .post", "Found by its URL")
	p.GoTo("/search?q=" + bo.Address)
	p.Shows("#resolved .item", "@"+bo.Address)
	p.CheckLayout("resolve")

	p.Click("#resolved .person")
	p.Visible(`.profile h1 img.emoji`)
	p.Visible(`.profile [href="https://` + browsertest.FarHost + `/@bo"]`)
	p.Until(`[...document.querySelectorAll('.profile .bio a')].map(a => a.textContent).join() === '@cy@other.example'`)
	p.Lacks(".profile", "friend")
	p.Click("#follow")
	p.Shows("#follow", "Requested")
	p.CheckLayout("remote-profile")
	bo.Send("Accept", bo.Gets(`"Follow"`).ID)
	p.Refreshed(`document.querySelector('#follow').textContent.startsWith('Unfollow')`)

	p.GoTo("/user/@" + bo.NewAccount("unknown").Address)
	p.Shows(".profile", "@unknown@"+browsertest.FarHost)
}

func readRemotePosts(p *browsertest.Tab, bo browsertest.RemoteAccount) {
	p.GoTo("/public/all")
	p.Shows("h1", "Federated")
	p.Shows(".post", "Found by its URL")
	poll := bo.Note("Which tea:cup::cup: is in the :pot:?")
	poll["type"], poll["tag"], poll["anyOf"] = "Question", []any{browsertest.RemoteEmoji}, []fediverse.Doc{{"name": "Green"}, {"name": "Black"}, {"name": "White"}}
	poll["attachment"] = []fediverse.Doc{
		{"type": "Image", "url": "https://" + browsertest.FarHost + "/picture.png", "name": "A black square"},
		{"type": "Image", "url": "https://" + browsertest.FarHost + "/gone.png"},
		{"type": "Video", "url": "https://" + browsertest.FarHost + "/film.mp4"},
	}
	bo.Send("Create", poll)
	p.Shows(".poll", "Votes cannot be changed")
	p.Lacks(".poll", "Ends")
	p.Shows(".post .text", ":pot:") // the community's own emoji do not apply
	p.Until(`[...document.querySelectorAll('.post .text img.emoji')].filter(i => i.naturalWidth).length === 2`)
	p.Until(`document.querySelector('.picture img').naturalWidth > 0 && [...document.querySelectorAll('.media > *')].every(n => n.offsetHeight > 100)`)
	p.Shows(`.media .elsewhere[href$="/gone.png"]`, "Open it on "+browsertest.FarHost)
	for _, choice := range []int{0, 2} {
		p.Click(fmt.Sprintf(`[data-choice="%d"]`, choice))
	}
	p.CheckLayout("federated")
	p.GoTo("/about") // the choices outlast the view
	p.Until(`!document.querySelector('.poll')`)
	p.Run(`history.back()`)
	p.Press("Vote")
	bo.Gets("Green")
	bo.Gets("White")
	p.Until(`document.querySelectorAll('.poll :disabled').length === 3 && !document.querySelector('[data-act=cast]')`)
	p.Click(".post .when")
	p.Visible(fmt.Sprintf(`.post.focus .details [href=%q]`, poll["id"]))
	p.Screenshot("remote-post", 360, 800)
	p.Until(`document.querySelector('.media video').preload === 'none'`)
}

func writeToAddresses(p *browsertest.Tab, ada *browsertest.Account, bo browsertest.RemoteAccount) {
	p.Do(chromedp.EmulateViewport(1280, 800)) // phones have no composer above the timeline
	p.GoTo("/public")
	p.Shows("h1", "Local")
	p.Shows(".foot", "No public posts")
	p.Fill("#post-text", "Between us")
	p.Click(`[title="Local only"]`)
	p.Reload()
	p.Visible(`[title="Local only"][aria-pressed=true]`)
	p.Click(".composer .main")
	p.Shows(".post .pill", "Local only")
	p.Fill("#post-text", "For all")
	p.Visible(`[title="Local only"][aria-pressed=false]`)
	p.Click(".post [data-act=reply]")
	p.Visible(`dialog [title="Local only"][aria-pressed=true]:disabled`)
	p.CheckLayout("local-only")
	p.Click(`dialog [title=Close]`)

	ada.Finds("users", "bo")
	p.Fill("#post-text", "Hello @bo@soc")
	p.Visible(".offers li")
	p.Click(".offers li")
	p.Has("#post-text", "Hello @"+bo.Address+" ")
	p.Click(".composer .main")
	bo.Gets("Hello")

	bo.Send("Like", "https://"+browsertest.OwnHost+federation.PostsPath+ada.Newest().ID)
	p.GoTo("/notifications")
	p.Reloaded(".notice .address")
	p.CheckNothingClipped("notification from an address")

	p.GoTo("/messages")
	p.Press("New message")
	p.Fill("dialog [name=to]", "@"+bo.NewAccount("stranger").Address)
	p.Run(`document.querySelector('dialog [name=to]').dispatchEvent(new KeyboardEvent('keydown', { key: 'Enter' }))`)
	p.Shows(".chip", "@stranger@"+browsertest.FarHost)
	p.Fill("dialog textarea", "In private")
	p.CheckNothingClipped("message to an address")
	p.Screenshot("to-address", 360, 800)
	p.Click("dialog [type=submit]")
	bo.Gets("In private")
	p.Shows("h1 .chat-title", "@stranger@"+browsertest.FarHost)
	p.CheckNothingClipped("conversation with an address")
}

func moveIn(p *browsertest.Tab, bo browsertest.RemoteAccount) {
	old, friend := browsertest.RemoteAccount{Account: bo.NewAccount("ada"), T: p.T}, browsertest.RemoteAccount{Account: bo.NewAccount("friend"), T: p.T}
	p.GoTo("/settings/import")
	p.Visible("#import")
	p.Choose("#archive", "Account address,Show boosts\n"+friend.Address+",true\nnobody@"+browsertest.FarHost+",true\n")
	p.Click("#import [type=submit]")
	p.Shows("#imported", "Imported 1 follow")
	p.Shows("#imported li", "Line 3: nobody@"+browsertest.FarHost)
	p.CheckNothingClipped("result of an import")
	friend.Gets(friend.URI)

	p.Click(`[href="/settings/move"]`)
	p.Send("#alias", "aliases", "@"+old.Address)
	p.Shows("li.settings-row", old.URI)
	p.CheckLayout("move")
	p.Press("Move followers")
	p.Fill("dialog [name=to]", "@"+friend.Address)
	p.Fill("dialog [name=password]", "a long password")
	p.Click("dialog [type=submit]")
	p.Shows("dialog .wrong", "alias")
	p.Click("dialog [title=Close]")
}

func reportAndBlock(p *browsertest.Tab, bo browsertest.RemoteAccount) {
	p.GoTo("/user/@" + bo.Address)
	p.Shows(".profile", "@"+bo.Address)
	p.Click(".profile .menu > button")
	p.Click(".profile [data-act=report]")
	p.Fill("dialog [name=reason]", "spam")
	p.Fill("dialog [name=comment]", "Look at this")
	p.Click("dialog [name=forward]")
	p.CheckNothingClipped("report of a remote account")
	p.Click("dialog [type=submit]")
	bo.Gets("Look at this")

	p.GoTo("/settings/domains")
	p.Send("#block-domain", "domain", "Loud."+browsertest.FarHost)
	p.Shows("#blocked-domains li", "loud."+browsertest.FarHost)
	p.CheckNothingClipped("blocked domains")
	p.Press("Unblock")
	p.Shows("main", "You have not blocked any domain")
}

func manageServers(p *browsertest.Tab, bo browsertest.RemoteAccount) {
	p.GoTo("/moderation/servers")
	p.Shows(".item", bo.Host+" Up")
	p.Shows(".item", "1 followed")
	p.CheckLayout("servers")

	p.GoTo("/moderation/federation")
	p.Visible("#import-blocklist")
	p.Choose("#blocklist", "#domain,#severity\nads.example,suspend\n"+bo.Host+",suspend\nb*d.example,suspend\n")
	p.Click("#import-blocklist [type=submit]")
	p.Shows("dialog", "It adds 2 rules")
	p.Shows("dialog", "This hides 1 follow by members")
	p.Shows("dialog li", "is obfuscated")
	p.CheckNothingClipped("import of a block list")
	p.Screenshot("blocklist", 360, 800)
	p.Click("dialog [title=Close]")
}
