package pages_test

import (
	"strings"
	"testing"

	"grapevine/node/client"
	"grapevine/services/social"
)

func TestOtherSitesCanEmbedOnlyWhatVisitorsCanRead(t *testing.T) {
	withSite(t, nil, func(s *site) {
		ada := s.join("ada")
		open, closed := "/@ada/"+ada.write(client.NewPost{Text: "Green tea"}), "/@ada/"+ada.write(client.NewPost{Text: "Green tea", Visibility: social.Followers})
		s.settle()
		const oEmbed = "/api/oembed?maxwidth=300&url="
		for path, want := range map[string]string{open: "application/json+oembed", open + "/embed": "Green tea", oEmbed + origin + open: `"width":300`} {
			if r := s.send("GET", path); r.Code != 200 || !strings.Contains(r.text, want) {
				t.Errorf("%s: %d, without %q in %s", path, r.Code, want, r.text)
			}
		}
		for _, path := range []string{closed + "/embed", oEmbed + origin + closed, oEmbed + "https://elsewhere.example" + open, oEmbed} {
			if r := s.send("GET", path); r.Code != 404 {
				t.Errorf("%s: %d", path, r.Code)
			}
		}
		if policy := s.send("GET", open).Header().Get("Content-Security-Policy"); !strings.Contains(policy, "frame-ancestors 'none'") {
			t.Errorf("the post's own page can be framed: %s", policy)
		}
	})
}
