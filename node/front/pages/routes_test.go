package pages_test

import (
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"grapevine/node/client"
	"grapevine/node/front/pages"
	"grapevine/services/social"
)

func TestMembersOnlyCommunityShowsNothingOnAnyRoute(t *testing.T) {
	withSite(t, nil, func(s *site) {
		ctx, ada := s.t.Context(), s.join("secretive")
		id := ada.write(client.NewPost{Text: "secret #tea"})
		must(s.operator.DescribeCommunity(ctx, social.CommunityPatch{ContactUser: new("@secretive")}))
		must(s.operator.SetDocument(ctx, client.Terms, "Terms"))
		must(s.operator.SetDocument(ctx, client.PrivacyPolicy, "Privacy"))
		s.get(ok, "/about").has("@secretive")
		must(s.operator.ChangeSettings(ctx, social.SettingsPatch{MembersOnly: new(true)}))
		s.settle()

		open := []string{"/about", "/terms", "/terms-of-service", "/privacy-policy", "/manifest.webmanifest", "/robots.txt"}
		logIn := s.get(http.StatusUnauthorized, "/@nobody").has("Tea Club", "Log in", "/pages/pages.js").lacks("secret").text
		fill := func(pattern, name, id, tag string) string {
			path := strings.NewReplacer("{name}", name, "{id}", id, "{tag}", tag, "{colour}", "1e7f8c").Replace(pattern)
			return regexp.MustCompile(`\{.*?\}`).ReplaceAllString(path, "x")
		}
		for _, pattern := range pages.Patterns() {
			existing, absent := s.send("GET", fill(pattern, "secretive", id, "tea"), "Authorization", "Bearer "+ada.token), s.send("GET", fill(pattern, "nobody", "0", "cake"))
			for _, r := range []reply{existing, absent} {
				switch {
				case slices.Contains(open, pattern) || strings.HasPrefix(pattern, "/pages/"):
					s.get(ok, r.path).lacks("secret")
				case r.Code == found && !strings.HasPrefix(pattern, "/@"):
					// It may depend on nothing but the path.
					want := strings.NewReplacer("secretive", "nobody", id, "0", "tea", "cake").Replace(existing.Header().Get("Location"))
					absent.header("Location", want)
				case r.header("Cache-Control", "no-store").Code != http.StatusUnauthorized || r.text != logIn:
					s.t.Errorf("%s: %d %s", r.path, r.Code, r.text)
				}
			}
		}
		s.get(ok, "/robots.txt").has("Disallow: /\n").lacks("Allow")
		s.get(ok, "/about").has("Only members can read").lacks("Browse public posts")
	})
}

func TestTheAppIsServedAtItsPathsEvenForMembersOnly(t *testing.T) {
	withSite(t, nil, func(s *site) {
		for _, membersOnly := range []bool{false, true} {
			must(s.operator.ChangeSettings(s.t.Context(), social.SettingsPatch{MembersOnly: &membersOnly}))
			s.settle()
			for _, path := range []string{"/", "/home", "/public", "/login/@ada", "/join", "/reset", "/tags", "/settings/profile", "/filters/", "/share?text=a", "/post/7/likes", "/cluster"} {
				s.get(ok, path, "Accept", "text/html").has(`id="app"`, "<title>Tea Club</title>")
			}
			for _, path := range []string{"/sw.js", "/console/console.css", "/console/icon.svg"} {
				s.get(ok, path)
			}
			for _, path := range []string{"/nothing", "/homes", "/nothing/home", "/console/hashed/nothing.js"} {
				s.get(missing, path, "Accept", "text/html").lacks(`id="app"`)
			}
		}
	})
}

func TestOldLinksAndMastodonsPathsLeadToTheRightView(t *testing.T) {
	withSite(t, nil, func(s *site) {
		ada := s.join("ada")
		id := ada.write(client.NewPost{Text: "Hello"})
		ada.edit(client.UserPatch{Username: new("lady")})
		s.settle()
		for path, want := range map[string]string{
			"/@ada/" + id: "/@lady/" + id, "/@unknown/" + id + "/": "/@lady/" + id, "/users/lady/statuses/" + id: "/@lady/" + id,
			"/@lady/followers": "/followers/@lady",

			"/auth/edit": "/settings/account", "/auth/sign_out": "/settings/sessions", "/domain_blocks": "/settings/blocks",
			"/auth/password/new": "/reset", "/auth/sign_in": "/login", "/auth/sign_up": "/", "/invite/abc": "/join#abc", "/disputes/strikes/1": "/settings",
			"/oauth/authorized_applications": "/settings/sessions", "/filters/7/edit": "/settings/filters", "/invites": "/moderation/joining", "/about/more": "/about",
			"/admin/reports/1": "/moderation/open", "/admin/accounts/7": "/moderation/user/7",

			"/web": "/", "/web/statuses/7": "/statuses/7", "/statuses/7": "/post/7", "/deck/@lady": "/@lady", "/web/share?text=a": "/share?text=a",
			"/web/%2Fevil.example": "/", "/web/%5Cevil.example": "/", "/web/evil.example": "/", "/users/%2F%2Fevil.example": "/@%2F%2Fevil.example",
		} {
			s.get(found, path).header("Location", want)
		}
		for _, path := range []string{"/@lady/", "/@LADY", "/%40lady", "/@lady@example.com"} {
			s.get(ok, path).meta("og:url", origin+"/@lady")
		}
	})
}
