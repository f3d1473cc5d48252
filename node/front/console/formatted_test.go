package console_test

import (
	"testing"

	"grapevine/services/social"
	"grapevine/testnet/fediverse"
)

func TestRemotePostsAndProfilesKeepTheirFormatting(t *testing.T) {
	t.Parallel()
	s := &fixture{chromium(t), newTestCluster(t, 1, func(v *testCluster) { v.publicURL = "https://" + ownHost })}
	s.v.servers.Serve(ownHost, s.v.nodes[0].Handler())
	ada := s.admin(t, "ada")
	ada.call("PATCH", "/v1/moderation/settings", social.SettingsPatch{Federation: new(social.FederationOpen)})
	bo := newRemoteAccount(t, s.v.servers.NewServer(farHost))
	bo.Actor["summary"] = `<em>Brewer</em> with <a class="mention" href="https://other.example/@cy">@cy</a>`
	bo.Publish(bo.Actor)
	note := bo.Note(`<h2>Tea &amp; &lt;b&gt;</h2><ol start="3"><li>:cup: <a href="https://n.test/482">#482</a></li><li value="9">it's</li></ol>` +
		`<blockquote><pre><code>#include :cup:` + "\n" + `  x</code></pre></blockquote>` +
		`<p><a href="https://` + ownHost + `/@ada">@ada</a> #green <a href="https://a.example/a/long/path/that/goes/on/and/on">a.example/a/lo…</a></p>`)
	note["tag"] = []fediverse.Doc{remoteEmoji, {"type": "Hashtag", "name": "#green"}, {"type": "Mention", "href": "https://" + ownHost + "/@ada"}}
	bo.Publish(note)

	p := s.page(ada, "/search?q="+note["id"].(string))
	p.shows(".post .text h2", "Tea & <b>")
	p.shows(`.post ol[start="3"] a[href="https://n.test/482"][target]`, "#482")
	p.shows(`.post li[value="9"]`, "it's")
	p.shows(".post blockquote pre", "#include :cup:")
	p.visible(".post li img.emoji")
	p.visible(`.post .text a[href="/tags/green"]`)
	p.shows(`.post .text a[href^="/user/"]`, "@ada")
	p.checkLayout("formatted")
	p.click(".post .who .person")
	p.shows(".profile .bio em", "Brewer")
	p.shows(`.profile .bio a[href="/@cy@other.example"]`, "@cy@other.example")
	p.shows(".profile-address", "@"+bo.Address)

	p.act("block-domain")
	p.shows("dialog h2", farHost)
	p.click("dialog [type=submit]")
	p.shows(".profile", "Domain blocked")

	visitor := open(s.browser, t, s.v.urls[0]+"/user/@ada")
	visitor.shows(".profile-address", "@ada@"+ownHost)
	visitor.shows(`.profile a[href="/@ada/follow"][target="_self"]`, "Follow from your server")
	visitor.checkNothingClipped("profile for a visitor")
}
