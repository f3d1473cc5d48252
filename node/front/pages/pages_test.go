package pages_test

import (
	"context"
	"encoding/json"
	"encoding/xml"
	"fmt"
	"html"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/services/social"
)

const ok, missing, found = http.StatusOK, http.StatusNotFound, http.StatusFound

// titled is a web in which every page has this title.
type titled string

func (w titled) Get(context.Context, string) (string, io.ReadCloser, error) {
	return "text/html", io.NopCloser(strings.NewReader("<title>" + html.EscapeString(string(w)) + "</title>")), nil
}

func withWeb(title string) func(*config.Config, *node.Deps) {
	return func(cfg *config.Config, deps *node.Deps) { cfg.LinkPreviews, deps.Web = true, titled(title) }
}

func TestProfileAndThreadShowWhatPostsHave(t *testing.T) {
	withSite(t, withWeb("On brewing"), func(s *site) {
		ctx, ada, bob := s.t.Context(), s.join("ada"), s.join("bob")
		teapot := must(s.operator.PutEmoji(ctx, "teapot", picture()))
		avatar := must(ada.SetAvatar(ctx, "me", picture())).Avatar
		ada.edit(client.UserPatch{DisplayName: new("Ada :teapot:"), Bio: new("I like #Tea"), Fields: &[]client.ProfileField{{Name: "Site", Value: "https://ada.example/"}}})
		image := ada.upload("A green cup")
		first := ada.write(client.NewPost{Text: "Grüner #Tee für @bob", Language: "de", Media: []string{image}})
		poll := bob.write(client.NewPost{Text: "Which?", ReplyTo: first, Poll: &social.NewPoll{Options: []string{"Sencha", "Assam"}, EndsAt: time.Now().Add(time.Hour)}})
		card := ada.write(client.NewPost{Text: "Typo https://tea.example/brew", ReplyTo: poll})
		quote := ada.write(client.NewPost{Text: "Good question", Quote: poll})
		check(ada.Vote(ctx, poll, 1))
		check(ada.Pin(ctx, first))
		check(bob.Repost(ctx, first, ""))
		must(ada.EditPost(ctx, card, client.PostPatch{Text: "See https://tea.example/brew"}))
		s.settle()

		s.get(ok, "/@ada").has(`id="pins"`, `src="`+teapot.URL+`" alt=":teapot:"`, `href="/tags/tea"`, `href="https://ada.example/" rel="me nofollow`, "Good question").
			lacks("On brewing").
			meta("og:title", "Ada :teapot: (@ada)", "og:description", "I like #Tea", "og:image", origin+avatar, "og:site_name", "Tea Club", "robots", "")
		s.get(ok, "/@ada/with_replies").has("On brewing", "Replying to")
		s.get(ok, "/@ada/media").has("A green cup").lacks("Good question")
		s.get(ok, "/@ada/tagged/TEE").has("Grüner").lacks("Good question")
		s.get(ok, "/@bob").has("reposted", "Grüner")
		thread := s.get(ok, "/@ada/"+first).
			has(`lang="de"`, `href="/@bob"`, `alt="A green cup"`, "Assam</span> <strong>100%", "1 vote ", "On brewing", "deep1", "/@ada/"+card+"/history").
			meta("og:title", "Ada :teapot: (@ada)", "og:description", "Grüner #Tee für @bob", "og:type", "article", "og:image:alt", "A green cup", "twitter:card", "summary_large_image", "og:url", origin+"/@ada/"+first)
		if got := thread.link("canonical"); got != origin+"/@ada/"+first {
			s.t.Errorf("the canonical URL is %s", got)
		}
		s.get(ok, "/@ada/"+card).has("Grüner", "Which?")
		s.get(ok, "/@ada/"+quote).has("<blockquote", "Which?")
		s.get(ok, "/@ada/"+card+"/history").has("Typo ", "See ").meta("robots", "noindex")
		s.get(ok, "/@ada.rss").has("<enclosure url=\""+origin+"/v1/media/"+image, "<category>tee</category>", "href=&#34;"+origin+"/@bob")

		// Every link, and every URL that apps get, leads somewhere.
		var urls []string
		for _, page := range []string{"/@ada", "/@ada/" + first, "/about", "/"} {
			for _, n := range s.get(ok, page).elements() {
				if to := attribute(n, "href") + attribute(n, "src"); strings.HasPrefix(to, "/") {
					urls = append(urls, to)
				}
			}
		}
		check(ada.FeatureTag(ctx, "Tee"))
		for _, name := range []string{"@ada", "@bob"} {
			account := "/api/v1/accounts/" + must(ada.Account(ctx, name)).ID
			for _, m := range regexp.MustCompile(`"`+origin+`(/[^"\\]*)`).FindAllStringSubmatch(s.get(ok, account+"/statuses").text+s.get(ok, account+"/featured_tags").text, -1) {
				urls = append(urls, m[1])
			}
		}
		for _, url := range slices.Compact(slices.Sorted(slices.Values(urls))) {
			url, _, _ = strings.Cut(url, "#")
			if r := s.send("GET", url); r.Code == found { // a repost
				s.get(ok, r.Header().Get("Location"))
			} else if r.Code != ok {
				s.t.Errorf("%s: %d", url, r.Code)
			}
		}
	})
}

func TestLongListsAndThreadsArePaged(t *testing.T) {
	withSite(t, nil, func(s *site) {
		ada := s.join("ada")
		var ids []string
		for i := range 45 {
			p := client.NewPost{Text: fmt.Sprintf("number-%d- #grün", i)}
			if i > 0 {
				p.ReplyTo = ids[i-1]
			}
			ids = append(ids, ada.write(p))
		}
		s.settle()
		for path, pages := range map[string]int{"/@ada/with_replies": 3, "/tags/gr%C3%BCn": 3, "/@ada/tagged/GR%C3%9CN": 3, "/@ada/" + ids[0]: 2} {
			var all string
			for next := path; next != ""; pages-- {
				r := s.get(ok, next)
				all, next = all+r.text, r.link("next")
			}
			for i := 1; i < len(ids); i++ {
				if n := strings.Count(all, fmt.Sprintf("number-%d-", i)); n != 1 || pages != 0 {
					s.t.Fatalf("%s has post %d %d times, and lacks %d pages", path, i, n, pages)
				}
			}
		}
		s.get(ok, "/@ada/"+ids[44]).has("number-24-", `href="/@ada/`+ids[24]+`">Earlier posts`).lacks("number-23-")
		s.get(ok, "/tags/gr%C3%BCn.rss").has("number-25-").lacks("number-24-")
		s.get(http.StatusBadRequest, "/@ada?max_id=x").has("max_id must be")
		s.get(http.StatusBadRequest, "/@ada/"+ids[0]+"?offset=-1").has("offset must be")
	})
}

func TestWarningsStayClosedAndOutOfPreviews(t *testing.T) {
	withSite(t, withWeb("hidden card"), func(s *site) {
		ada := s.join("ada")
		images := []string{ada.upload("hidden alt"), ada.upload("hidden alt")}
		warned := ada.write(client.NewPost{Text: "hidden text #film", ContentWarning: "The ending", Media: images[:1]})
		sensitive := ada.write(client.NewPost{Text: "plain text #film", Sensitive: true, Media: images[1:]})
		late := ada.write(client.NewPost{Text: "hidden text https://film.example/", Poll: &social.NewPoll{Options: []string{"hidden 1", "hidden 2"}, EndsAt: time.Now().Add(time.Hour)}})
		must(ada.EditPost(s.t.Context(), late, client.PostPatch{ContentWarning: new("Added later")}))
		quote := ada.write(client.NewPost{Text: "Look", Quote: warned, ReplyTo: sensitive})
		s.settle()
		for _, path := range []string{"/@ada", "/@ada/media", "/tags/film", "/@ada/" + warned, "/@ada/" + sensitive, "/@ada/" + late, "/@ada/" + late + "/history", "/@ada/" + quote} {
			s.get(ok, path).has("hidden ").uncovered().lacks("hidden text", "hidden alt", "hidden card", "hidden 1", images[0], images[1])
		}
		s.get(ok, "/@ada/"+warned).meta("og:description", "Content warning: The ending", "twitter:card", "summary")
		for _, path := range []string{"/@ada.rss", "/tags/film.rss"} {
			s.get(ok, path).has("<title>Content warning: The ending</title>", "<title>plain text #film</title>", "Sensitive content").lacks("hidden", "<enclosure", images[0], images[1])
		}
		if n := strings.Count(s.get(ok, "/@ada.rss").text, "<category>"); n != 1 {
			s.t.Errorf("the feed has %d categories, want only that of the post without a warning", n)
		}

		// A sensitive picture hides only itself.
		s.get(ok, "/@ada/"+sensitive).meta("og:description", "plain text #film", "twitter:card", "summary").uncovered().has(">plain text ", "Sensitive content")
		wordless := ada.write(client.NewPost{Sensitive: true, Media: []string{ada.upload("hidden alt")}})
		s.get(ok, "/@ada/"+wordless).meta("og:description", "Sensitive content").uncovered().lacks("hidden alt")
	})
}

func TestHostileTextStaysText(t *testing.T) {
	const evil = `"'></title><script>x</script><img src=x onerror=x>]]>&lt;{{.}}`
	withSite(t, withWeb(evil), func(s *site) {
		ctx, eve := s.t.Context(), s.join("eve")
		must(s.operator.DescribeCommunity(ctx, social.CommunityPatch{
			Name: new(evil), Description: new(evil + "</noscript><!--intro--><script>"), Rules: &[]string{evil}, Contact: new("javascript:x" + evil), ContactUser: new("@eve"),
		}))
		must(s.operator.SetDocument(ctx, client.Terms, evil))
		eve.edit(client.UserPatch{
			DisplayName: new(evil), Bio: new(evil + " javascript:x"), Avatar: new("https://tracker.example/a.png"), Header: new("https://tracker.example/b.png"),
			Fields: &[]client.ProfileField{{Name: evil, Value: "javascript:alert(1)"}, {Name: "b", Value: "https://a.example/" + evil}},
		})
		id := eve.write(client.NewPost{Text: evil + " \uffff\ufffe #evil https://a.example/?q='onmouseover='x javascript://a.example/%0Ax"})
		answer := eve.write(client.NewPost{Text: "x", ReplyTo: id, ContentWarning: evil})
		must(eve.EditPost(ctx, answer, client.PostPatch{Text: evil}))
		eve.write(client.NewPost{Text: "x", ReplyTo: id, Quote: id, Media: []string{eve.upload(evil)}})
		eve.write(client.NewPost{Text: "x", ReplyTo: id, Poll: &social.NewPoll{Options: []string{evil, "b"}, EndsAt: time.Now().Add(time.Hour)}})
		s.settle()

		var all []reply
		for _, path := range []string{"/", "/about", "/terms", "/@eve", "/@eve/with_replies", "/@eve/" + id, "/@eve/" + id + "/history", "/tags/evil"} {
			r := s.get(ok, path).has("&lt;script&gt;x").lacks("tracker.example", "<script>")
			if policy := r.Header().Get("Content-Security-Policy"); !strings.HasPrefix(policy, "default-src 'none'; script-src 'self';") {
				s.t.Errorf("%s has the policy %q", path, policy)
			}
			all = append(all, r)
		}
		all[0].meta("og:title", evil)
		all[3].meta("og:title", evil+" (@eve)")
		all = append(all, s.get(missing, "/tags/%22%3E%3Cscript%3E"))
		for _, path := range []string{"/@eve/with_replies.rss", "/tags/evil.rss"} {
			var feed struct {
				Title        string   `xml:"channel>title"`
				Descriptions []string `xml:"channel>item>description"`
			}
			if err := xml.Unmarshal([]byte(s.get(ok, path).text), &feed); err != nil || !strings.HasSuffix(feed.Title, evil) || len(feed.Descriptions) == 0 {
				s.t.Errorf("%s: %v, %+v", path, err, feed)
			}
			all = append(all, reply{t: s.t, path: path, text: strings.Join(feed.Descriptions, "")})
		}
		safe := regexp.MustCompile(`^(/|#|https?://)`)
		for _, r := range all {
			for _, n := range r.elements() {
				for _, a := range n.Attr {
					if strings.HasPrefix(a.Key, "on") || (a.Key == "href" || a.Key == "src") && !safe.MatchString(a.Val) {
						s.t.Errorf("%s has <%s %s=%q>", r.path, n.Data, a.Key, a.Val)
					}
				}
				if n.Data == "script" && n.FirstChild != nil {
					s.t.Errorf("%s has an inline script", r.path)
				}
			}
		}
		var manifest struct{ Name string }
		if err := json.Unmarshal([]byte(s.get(ok, "/manifest.webmanifest").text), &manifest); err != nil || manifest.Name != evil {
			s.t.Errorf("the manifest: %v, %+v", err, manifest)
		}
	})
}

func TestAuthorsWhoOptOutAreNotIndexedOnAnyPage(t *testing.T) {
	withSite(t, nil, func(s *site) {
		ada, bob, shy, gone := s.join("ada"), s.join("bob"), s.join("shy"), s.join("gone")
		shy.edit(client.UserPatch{Unindexed: new(true)})
		gone.edit(client.UserPatch{Unsearchable: new(true)})
		alone, answered := ada.write(client.NewPost{Text: "#loud"}), ada.write(client.NewPost{Text: "Who?"})
		unlisted := ada.write(client.NewPost{Text: "Psst", Visibility: social.Unlisted})
		answer := shy.write(client.NewPost{Text: "Me #quiet", ReplyTo: answered})
		quote := bob.write(client.NewPost{Text: "Look", Quote: answer})
		s.settle()
		for _, path := range []string{"/@shy", "/@gone", "/@shy/" + answer, "/@ada/" + answered, "/@bob/" + quote, "/@bob", "/tags/quiet", "/@ada/" + unlisted} {
			s.get(ok, path).header("X-Robots-Tag", "noindex").meta("robots", "noindex")
		}
		for _, path := range []string{"/@shy.rss", "/@gone.rss", "/tags/quiet.rss"} {
			s.get(ok, path).header("X-Robots-Tag", "noindex")
		}
		for _, path := range []string{"/@ada", "/@ada.rss", "/@ada/" + alone, "/tags/loud", "/tags/loud.rss", "/about"} {
			s.get(ok, path).header("X-Robots-Tag", "").lacks("noindex")
		}
		s.get(ok, "/robots.txt").has("Allow: /v1/media/\n", "Disallow: /v1/\n").lacks("shy", "Disallow: /\n")
	})
}

func TestHiddenThingsLookLikeMissingOnesEvenToTheirAuthor(t *testing.T) {
	withSite(t, nil, func(s *site) {
		ada := s.join("ada")
		private, deleted := ada.write(client.NewPost{Text: "secret", Visibility: social.Followers}), ada.write(client.NewPost{Text: "secret"})
		check(ada.DeletePost(s.t.Context(), deleted))
		s.settle()
		want := s.get(missing, "/@nobody").has("Tea Club", "/pages/pages.js").text
		for _, path := range []string{"/@ada/" + private, "/@x/" + private, "/@ada/" + private + "/history", "/@ada/" + deleted, "/@ada/x", "/@a.b.rss", "/@%FF", "/@ada@elsewhere.example", "/tags/a.b.rss", "/@ada/x/embed", "/nothing"} {
			if r := s.get(missing, path, "Authorization", "Bearer "+ada.token, "Accept", "text/html").header("Cache-Control", "no-store"); r.text != want {
				s.t.Errorf("%s has a 404 page of its own: %s", path, r.text)
			}
		}
		s.get(ok, "/@ada", "Authorization", "Bearer "+ada.token).lacks("secret")
		s.get(ok, "/@ada", "Authorization", "Bearer expired")
		for _, path := range []string{"/v1/nothing", "/api/v1/nothing"} {
			if r := s.get(missing, path, "Accept", "text/html"); !strings.Contains(r.Header().Get("Content-Type"), "json") {
				s.t.Errorf("%s: %s", path, r.text)
			}
		}
		s.get(missing, "/nothing").header("Content-Type", "application/problem+json")
		s.send("POST", "/@ada").header("Allow", "GET, HEAD")
	})
}

func TestOnlyCompletePagesAreCached(t *testing.T) {
	withSite(t, func(cfg *config.Config, _ *node.Deps) { cfg.PublicURL = "https://tea.example/" }, func(s *site) {
		ada := s.join("ada")
		id := ada.write(client.NewPost{Text: "first #tea"})
		s.settle()
		tags := map[string]string{}
		for _, path := range []string{"/@ada", "/@ada/" + id, "/@ada.rss", "/tags/tea", "/about"} {
			r := s.get(ok, "http://evil.example"+path, "X-Forwarded-Host", "evil.example").header("Cache-Control", "public, max-age=30").has("https://tea.example" + path).lacks("evil")
			tags[path] = r.Header().Get("ETag")
			if again := s.get(http.StatusNotModified, path, "If-None-Match", tags[path]); again.text != "" {
				s.t.Errorf("%s: a 304 with a body", path)
			}
			if head := s.send("HEAD", path).header("ETag", tags[path]); head.Code != ok || head.text != "" {
				s.t.Errorf("HEAD %s: %d %s", path, head.Code, head.text)
			}
		}
		s.get(ok, "http://evil.example/").lacks("evil").meta("og:url", "https://tea.example/", "og:title", "Tea Club", "og:description", "All about tea.")
		must(ada.EditPost(s.t.Context(), id, client.PostPatch{Text: "second"}))
		s.settle()
		s.get(ok, "/@ada", "If-None-Match", tags["/@ada"]).has("second")

		s.net.Crash(s.nodes[1].ID())
		time.Sleep(time.Minute)
		for _, path := range []string{"/@ada/with_replies", "/tags/cake.rss", "/terms"} {
			s.get(http.StatusServiceUnavailable, path).header("Cache-Control", "no-store").header("Retry-After", "1").has("Tea Club", "Try again")
		}
		s.get(ok, "/").has("<title>Tea Club</title>", `href="/about"`)
	})
}

func TestReplyWithoutTheCommunitysNameIsNotCached(t *testing.T) {
	withSite(t, nil, func(s *site) {
		s.net.Crash(s.nodes[1].ID())
		s.get(ok, "/manifest.webmanifest").has(social.DefaultCommunityName).header("Cache-Control", "no-store").header("ETag", "")
	})
}

func TestAdminsWriteTermsAndPrivacyPolicy(t *testing.T) {
	withSite(t, nil, func(s *site) {
		ctx := s.t.Context()
		s.get(missing, "/privacy-policy").has("has not published")
		s.get(ok, "/about").has("And cake.", "Anyone can create an account").lacks("/privacy-policy")
		if _, err := s.join("bob").SetDocument(ctx, client.Terms, "Mine"); client.StatusOf(err) != http.StatusForbidden {
			s.t.Errorf("a member writes the terms: %v", err)
		}
		for _, text := range []string{strings.Repeat("x", social.MaxDocument+1), "a\x00b"} {
			if _, err := s.operator.SetDocument(ctx, client.Terms, text); client.StatusOf(err) != http.StatusUnprocessableEntity {
				s.t.Errorf("%.10q: %v", text, err)
			}
		}
		for _, longest := range []string{strings.Repeat("<", social.MaxDocument), strings.Repeat("🍵", social.MaxDocument)} {
			must(s.operator.SetDocument(ctx, client.Terms, longest))
		}
		must(s.operator.SetDocument(ctx, client.PrivacyPolicy, "See https://tea.example/data\r\n"))
		s.get(ok, "/terms").has("🍵🍵").meta("og:url", origin+"/terms-of-service")
		s.get(ok, "/privacy-policy").has(`href="https://tea.example/data"`, "1 January 2000")
		s.get(ok, "/about").has(`href="/terms-of-service"`, `href="/privacy-policy"`)
		s.get(ok, "/v1/community").has(`"has_terms":true`).lacks("🍵")

		must(s.operator.SetDocument(ctx, client.Terms, ""))
		s.get(missing, "/terms-of-service")
		s.get(ok, "/about").lacks("/terms-of-service").has("/privacy-policy")
	})
}
