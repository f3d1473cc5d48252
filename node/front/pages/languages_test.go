package pages_test

import (
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"golang.org/x/net/html"

	"grapevine/node/client"
	"grapevine/services/social"
)

func (r reply) variesByLanguage() bool {
	return strings.Contains(strings.Join(r.Header().Values("Vary"), ","), "Accept-Language")
}

func TestPagesFollowAcceptLanguage(t *testing.T) {
	withSite(t, nil, func(s *site) {
		id := s.join("ada").write(client.NewPost{Text: "Hello #tea"})
		s.settle()
		for path, status := range map[string]int{
			"/": ok, "/home": ok, "/about": ok, "/@ada": ok, "/@ada/" + id: ok, "/tags/tea": ok,
			"/terms": missing, "/@nobody": missing, "/nothing": missing, "/@ada?max_id=x": http.StatusBadRequest,
		} {
			tags := map[string]bool{}
			for header, want := range map[string]string{
				"": `en" dir="ltr`, "ko, *;q=0.1": `en" dir="ltr`, "\xff;q=x,,": `en" dir="ltr`, "en;q=0.5, de-AT": `de" dir="ltr`, "ko, ar-EG;q=0.2": `ar" dir="rtl`,
			} {
				r := s.get(status, path, "Accept-Language", header, "Accept", "text/html").has(`<html lang="`+want).header("Content-Language", want[:2])
				tag := r.Header().Get("ETag")
				if tags[tag] = true; status == ok {
					r = s.get(http.StatusNotModified, path, "Accept-Language", header, "If-None-Match", tag)
				}
				if !r.variesByLanguage() {
					s.t.Errorf("%s, status %d: Vary is %q", path, r.Code, r.Header().Values("Vary"))
				}
			}
			if status == ok && len(tags) != 3 {
				s.t.Errorf("%s has the ETags %v in three languages", path, tags)
			}
		}
		s.get(ok, "/@ada", "Accept-Language", "de").has("Beiträge und Antworten", "Januar 2000", "1. Jan. 2000").meta("og:description", "Öffentliche Beiträge von @ada")
		s.get(ok, "/", "Accept-Language", "fr").has("À propos de cette communauté")
		s.get(missing, "/@nobody", "Accept-Language", "es").has("<h1>Página no encontrada")

		for _, path := range []string{"/@ada.rss", "/@ada/media.rss", "/tags/tea.rss", "/robots.txt"} {
			if r := s.get(ok, path, "Accept-Language", "de").header("Content-Language", ""); r.variesByLanguage() || r.text != s.get(ok, path).text {
				s.t.Errorf("%s depends on the language: %s", path, r.text)
			}
		}
	})
}

// The catalogue's own tests see templates, but not the text that Go code passes to them.
func TestJapanesePagesHaveNoEnglishWords(t *testing.T) {
	withFederation(t, func(s *site) {
		ctx, ada := s.t.Context(), s.join("ada")
		must(s.operator.DescribeCommunity(ctx, social.CommunityPatch{Name: new("茶"), Description: new(""), Rules: &[]string{"茶"}}))
		must(s.operator.SetDocument(ctx, client.Terms, "茶"))
		ada.edit(client.UserPatch{Bot: new(true), Locked: new(true)})
		picture := ada.write(client.NewPost{Media: []string{ada.upload("")}})
		veiled := ada.write(client.NewPost{Media: []string{ada.upload("茶")}, Sensitive: true, ReplyTo: picture})
		warned := ada.write(client.NewPost{Text: "#茶", ContentWarning: "茶", Quote: picture, Visibility: social.Unlisted})
		ada.write(client.NewPost{Text: "#茶", Poll: &social.NewPoll{Options: []string{"一", "二"}, EndsAt: time.Now().Add(time.Hour)}})
		check(ada.Pin(ctx, picture))
		check(ada.Repost(ctx, picture, ""))
		must(ada.EditPost(ctx, warned, client.PostPatch{Text: "緑茶"}))
		s.settle()
		names := regexp.MustCompile(`ada|tea\.example|(you@)?example\.social|https|\w{26}|UTC|ALT|RSS|Mastodon|Fediverse|JavaScript`)
		for _, path := range []string{
			"/about", "/terms", "/privacy-policy", "/@nobody", "/tags/%E8%8C%B6", "/@ada", "/@ada/with_replies", "/@ada/media", "/@ada/follow",
			"/@ada/" + picture, "/@ada/" + veiled, "/@ada/" + warned, "/@ada/" + warned + "/history", "/@ada/" + picture + "/reply",
		} {
			for _, n := range s.send("GET", path, "Accept-Language", "ja").elements() {
				shown := attribute(n, "alt") + attribute(n, "title") + attribute(n, "aria-label")
				if attribute(n, "name") == "description" {
					shown += attribute(n, "content")
				}
				for child := range n.ChildNodes() {
					if child.Type == html.TextNode {
						shown += child.Data
					}
				}
				if strings.ContainsAny(names.ReplaceAllString(shown, ""), "aeiou") {
					s.t.Errorf("%s has %q", path, shown)
				}
			}
		}
	})
}
