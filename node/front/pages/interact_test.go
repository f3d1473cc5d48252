package pages_test

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/services/social"
	"grapevine/testnet/fediverse"
)

const federatedOrigin = "https://tea.example"

func withFederation(t *testing.T, test func(*site)) {
	withSite(t, func(cfg *config.Config, deps *node.Deps) {
		cfg.PublicURL, deps.Servers = federatedOrigin, new(fediverse.Network)
	}, func(s *site) {
		must(s.operator.ChangeSettings(s.t.Context(), social.SettingsPatch{Federation: new(social.FederationOpen)}))
		test(s)
	})
}

// submit posts the form of a page as a browser does from an origin.
func (s *site) submit(status int, path, from, address string) reply {
	s.t.Helper()
	r, w := httptest.NewRequest(http.MethodPost, path, strings.NewReader(url.Values{"address": {address}}.Encode())), httptest.NewRecorder()
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	r.Header.Set("Origin", from)
	if s.nodes[0].Handler().ServeHTTP(w, r); w.Code != status {
		s.t.Errorf("%s with %.40q: %d, want %d", path, address, w.Code, status)
	}
	return reply{s.t, path, w, w.Body.String()}.header("Cache-Control", "no-store")
}

func TestVisitorsFollowAndReplyFromTheirOwnServer(t *testing.T) {
	withFederation(t, func(s *site) {
		ada := s.join("ada")
		post := "/@ada/" + ada.write(client.NewPost{Text: "Hello"})
		local := "/@ada/" + ada.write(client.NewPost{Text: "Between us", LocalOnly: true})
		private := "/@ada/" + ada.write(client.NewPost{Text: "secret", Visibility: social.Followers})
		s.settle()
		s.get(ok, "/@ada").has("@ada@tea.example", `href="/@ada/follow"`)
		s.get(ok, post).has(`href="` + post + `/reply"`)
		s.get(ok, "/@ada/follow").has(">@ada@tea.example</code>", `action="/@ada/follow"`, `href="/login/@ada"`).meta("robots", "noindex")
		s.get(ok, post+"/reply").has("Hello", ">"+federatedOrigin+post+"</code>")

		for typed, server := range map[string]string{
			"@me@example.social": "example.social", "me@Example.Social": "example.social", " example.social\n": "example.social",
			"https://example.social/@me": "example.social", "example.social/@me": "example.social", "＠me＠example.social\u200e": "example.social",
			"http://example.social:8443/users/me?a=b#c": "example.social:8443", "@me@bücher.example": "xn--bcher-kva.example",
			"example.social/elsewhere?": "example.social",
		} {
			s.submit(http.StatusSeeOther, "/@ada/follow", federatedOrigin, typed).header("Location", "https://"+server+"/authorize_interaction?uri=https%3A%2F%2Ftea.example%2F%40ada")
		}
		s.submit(http.StatusSeeOther, post+"/reply", federatedOrigin, "example.social").
			header("Location", "https://example.social/authorize_interaction?uri="+url.QueryEscape(federatedOrigin+post))
		for _, typed := range []string{"", "me", "@me", "@first.last", "@me@", "me@localhost", "1.5", "example social", `example.social\x`, "example.social:x", "/path", "javascript:x", `"><b>`, "\xff"} {
			s.submit(http.StatusBadRequest, "/@ada/follow", federatedOrigin, typed).header("Location", "").has(`aria-invalid="true"`, "@you@example.social").lacks("<b>")
		}
		s.submit(http.StatusBadRequest, "/@ada/follow", federatedOrigin, "@me").has(`value="@me"`)
		s.submit(http.StatusRequestEntityTooLarge, "/@ada/follow", federatedOrigin, strings.Repeat("x", 5000))

		// Neither a link nor another site's form leads away.
		s.get(ok, "/@ada/follow?address=example.social")
		s.submit(http.StatusForbidden, "/@ada/follow", "https://other.example", "example.social").header("Location", "")
		s.send("PUT", "/@ada/follow").header("Allow", "GET, HEAD, POST")

		for _, path := range []string{private + "/reply", local + "/reply", "/@nobody/follow", "/@ada/x/reply"} {
			if r := s.get(missing, path); r.text != s.get(missing, "/@nobody").text {
				s.t.Errorf("%s has a 404 page of its own: %s", path, r.text)
			}
			s.submit(missing, path, federatedOrigin, "example.social")
		}
	})
}

func TestWithoutFederationVisitorsLogInToFollow(t *testing.T) {
	withSite(t, nil, func(s *site) {
		post := "/@ada/" + s.join("ada").write(client.NewPost{Text: "Hello"})
		s.settle()
		s.get(ok, "/@ada").has("@ada@example.com", "Log in to follow").lacks("/follow")
		s.get(ok, post).has("Log in to reply").lacks("/reply")
		s.get(found, "/@ada/follow").header("Location", "/login/@ada")
		s.get(found, post+"/reply").header("Location", "/login"+post)
	})
}
