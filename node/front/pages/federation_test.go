package pages_test

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/services/federation"
	"grapevine/services/social"
	"grapevine/testnet/fediverse"
)

func TestRemoteAccountsAndPostsAreShownAsCopies(t *testing.T) {
	const home = "https://tea.example"
	var servers fediverse.Network
	withSite(t, func(cfg *config.Config, deps *node.Deps) { cfg.PublicURL, deps.Servers = home, &servers }, func(s *site) {
		ctx := s.t.Context()
		servers.Serve("tea.example", s.nodes[0].Handler())
		must(s.operator.ChangeSettings(ctx, social.SettingsPatch{Federation: new(social.FederationOpen)}))
		ours := must(s.operator.PutEmoji(ctx, "cup", picture()))
		must(s.operator.PutEmoji(ctx, "pot", picture()))
		ada := s.join("ada")
		question, kept := ada.write(client.NewPost{Text: "Which :cup:?"}), ada.write(client.NewPost{Text: "between us #tea", LocalOnly: true})
		s.settle()

		far := servers.NewServer("far.example")
		bo, cy := far.NewAccount("bo"), far.NewAccount("cy")
		cup := fediverse.Doc{"type": "Emoji", "name": ":cup:", "icon": fediverse.Doc{"url": "https://far.example/cup.png"}}
		bo.Actor["name"], bo.Actor["summary"], bo.Actor["tag"] = "Bo :cup:", "Not your @ada", []any{cup}
		bo.Actor["attachment"] = []fediverse.Doc{{"type": "PropertyValue", "name": "Site", "value": "https://bo.example/"}}
		far.Publish(bo.Actor)
		answer := bo.Note(`Green:cup::cup: :pot: #tea, says <a class="mention" href="` + cy.URI + `">@cy</a>`)
		answer["type"], answer["url"], answer["inReplyTo"] = "Question", "https://far.example/@bo/1", home+federation.PostsPath+question
		answer["tag"], answer["oneOf"] = []any{cup, fediverse.Doc{"type": "Mention", "href": cy.URI}, fediverse.Doc{"type": "Hashtag", "name": "#tea"}}, []fediverse.Doc{{"name": "Yes"}, {"name": "No"}}
		if status, body := bo.Send(ctx, home+federation.InboxPath, bo.Activity("Create", answer)); status != http.StatusAccepted {
			s.t.Fatal(status, body)
		}
		s.settle()
		var copied social.Post
		for _, p := range must(ada.Thread(ctx, question, social.PageRequest{})).Descendants {
			copied = p
		}
		check(ada.Repost(ctx, copied.ID, ""))
		s.settle()
		const account = "/@bo@far.example"
		post, theirs := account+"/"+copied.ID, copied.Origin.Emoji[0].URL

		// Our own pages show the post with links to the originals, and remain ours.
		for _, path := range []string{"/@ada/" + question, "/tags/tea", "/@ada"} {
			r := s.get(200, path).header("X-Robots-Tag", "").meta("og:url", home+path).has("@bo@far.example", ":pot:", "0 votes").lacks(`alt=":pot:"`, "Ends", "9999", "is a copy")
			r.has(`class="person" href="https://far.example/@bo" rel="nofollow`, `href="https://far.example/@bo/1" rel="nofollow`, `href="https://far.example/@cy" rel="nofollow`)
			if n := strings.Count(r.text, `class="emoji" src="`+theirs); n != 3 {
				s.t.Errorf("%s has the remote emoji %d times, want once in the name and twice in the text", path, n)
			}
		}
		s.get(200, "/@ada/"+question).has(ours.URL)
		s.get(200, "/tags/tea.rss").has("<link>https://far.example/@bo/1</link>", "@bo@far.example").lacks(post, "between us")

		for path, original := range map[string]string{account: "/@bo", account + "/with_replies": "/@bo", post: "/@bo/1", post + "/history": "/@bo/1"} {
			s.get(200, path).header("X-Robots-Tag", "noindex").meta("robots", "noindex", "og:title", "", "og:url", "").lacks(".rss", "canonical").
				has(`href="https://far.example` + original + `" rel="nofollow noopener noreferrer ugc">View the original on far.example`)
		}
		s.get(200, account).has("Not your @ada", `href="https://bo.example/"`).lacks(`href="/@ada"`, `rel="me`, "follower", "Joined")
		s.submit(303, account+"/follow", home, "near.example").header("Location", "https://near.example/authorize_interaction?uri=https%3A%2F%2Ffar.example%2F%40bo")
		s.submit(303, post+"/reply", home, "near.example").header("Location", "https://near.example/authorize_interaction?uri=https%3A%2F%2Ffar.example%2F%40bo%2F1")
		fetched := len(far.Fetched())
		for _, path := range []string{account + ".rss", account + "/media.rss", account + "/tagged/tea.rss", "/@unknown@far.example"} {
			s.get(404, path)
		}
		if asked := far.Fetched()[fetched:]; len(asked) > 0 {
			s.t.Errorf("a visitor made the node fetch %v", asked)
		}
		s.get(302, "/@ada/"+copied.ID).header("Location", post)
		s.get(302, "/authorize_interaction?uri=https://far.example/").header("Location", "/login/search?uri=https%3A%2F%2Ffar.example%2F")

		s.get(404, "/@ada/"+kept)

		tag := s.get(200, "/@ada").Header().Get("ETag")
		for _, r := range []reply{s.get(200, "/@ada", "Accept-Encoding", "gzip"), s.get(304, "/@ada", "If-None-Match", tag), s.get(404, "/@nobody"), s.get(302, "/@bo/"+question)} {
			if vary := r.Header().Values("Vary"); !slices.Contains(vary, "Accept") {
				s.t.Errorf("%s, status %d: Vary is %q", r.path, r.Code, vary)
			}
		}
	})
}
