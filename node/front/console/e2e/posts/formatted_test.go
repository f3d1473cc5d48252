//go:build full

package posts_test

import (
	"testing"

	"grapevine/services/social"
	"grapevine/testnet/browsertest"
	"grapevine/testnet/fediverse"
)

func TestRemotePostsAndProfilesKeepTheirFormatting(t *testing.T) {
	t.Parallel()
	s := &browsertest.Fixture{Browser: browsertest.Chromium(t), Cluster: browsertest.NewCluster(t, 1, func(v *browsertest.Cluster) { v.PublicURL = "https://" + browsertest.OwnHost })}
	s.Cluster.Servers.Serve(browsertest.OwnHost, s.Cluster.Nodes[0].Handler())
	ada := s.Admin(t, "ada")
	ada.Call("PATCH", "/v1/moderation/settings", social.SettingsPatch{Federation: new(social.FederationOpen)})
	bo := browsertest.NewRemoteAccount(t, s.Cluster.Servers.NewServer(browsertest.FarHost))
	bo.Actor["summary"] = `<em>Brewer</em> with <a class="mention" href="https://other.example/@cy">@cy</a>`
	bo.Publish(bo.Actor)
	note := bo.Note(`<h2>Tea &amp; &lt;b&gt;</h2><ol start="3"><li>:cup: <a href="https://n.test/482">#482</a></li><li value="9">it's</li></ol>` +
		`<blockquote><pre><code>#include :cup:` + "\n" + `  x</code></pre></blockquote>` +
		`<p><a href="https://` + browsertest.OwnHost + `/@ada">@ada</a> #green <a href="https://a.example/a/long/path/that/goes/on/and/on">a.example/a/lo…</a></p>`)
	note["tag"] = []fediverse.Doc{browsertest.RemoteEmoji, {"type": "Hashtag", "name": "#green"}, {"type": "Mention", "href": "https://" + browsertest.OwnHost + "/@ada"}}
	bo.Publish(note)

	p := s.Page(ada, "/search?q="+note["id"].(string))
	p.Shows(".post .text h2", "Tea & <b>")
	p.Shows(`.post ol[start="3"] a[href="https://n.test/482"][target]`, "#482")
	p.Shows(`.post li[value="9"]`, "it's")
	p.Shows(".post blockquote pre", "#include :cup:")
	p.Visible(".post li img.emoji")
	p.Visible(`.post .text a[href="/tags/green"]`)
	p.Shows(`.post .text a[href^="/user/"]`, "@ada")
	p.CheckLayout("formatted")
	p.Click(".post .who .person")
	p.Shows(".profile .bio em", "Brewer")
	p.Shows(`.profile .bio a[href="/@cy@other.example"]`, "@cy@other.example")
	p.Shows(".profile-address", "@"+bo.Address)

	p.Act("block-domain")
	p.Shows("dialog h2", browsertest.FarHost)
	p.Click("dialog [type=submit]")
	p.Shows(".profile", "Domain blocked")

	visitor := browsertest.Open(s.Browser, t, s.Cluster.URLs[0]+"/user/@ada")
	visitor.Shows(".profile-address", "@ada@"+browsertest.OwnHost)
	visitor.Shows(`.profile a[href="/@ada/follow"][target="_self"]`, "Follow from your server")
	visitor.CheckNothingClipped("profile for a visitor")
}
