package content_test

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"testing"

	"grapevine/services/social"
	"grapevine/testnet/simcluster"
)

// linkedParts returns the parts of a post's text that are links, with their targets.
func linkedParts(p social.Post) []string {
	var all []string
	for _, e := range p.Entities {
		all = append(all, string([]rune(p.Text)[e.Start:e.End])+" "+e.User+e.Tag+e.URL)
	}
	return all
}

// TestEntitiesLinkToIntendedTargets posts text as people type it, and reads the link targets on
// another node.
func TestEntitiesLinkToIntendedTargets(t *testing.T) {
	t.Parallel()
	simcluster.Sharded.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		writer, ada, tibor := s.SignUp(0, "writer"), s.SignUp(1, "ada02"), s.SignUp(0, "tibor01")
		s.SignUp(1, "jos")
		const plot = "https://en.wikipedia.org/wiki/Dune_(novel)#Plot"
		for _, c := range []struct {
			text        string
			linkedParts []string
			found       []string // hashtags under which the post is listed
		}{
			{"https://video.example/@tibor01", []string{"https://video.example/@tibor01 https://video.example/@tibor01"}, nil},
			{"https://video.example/?by=@tibor01", []string{"https://video.example/?by=@tibor01 https://video.example/?by=@tibor01"}, nil},
			{"@ada02@social.example, ada02@mail.example", nil, nil},
			{"Gracias @josé, danke @müller", nil, nil},
			{plot, []string{plot + " " + plot}, nil},
			{"👩‍👩‍👧 #نرم\u200cافزار", []string{"#نرم\u200cافزار نرمافزار"}, []string{"نرم\u200cافزار", "نرمافزار"}},
			{"#il·lusió, #col·legi.", []string{"#il·lusió il·lusió", "#col·legi col·legi"}, []string{"il·lusió", "COL·LEGI"}},
			{"#スター・ウォーズ・", []string{"#スター・ウォーズ スター・ウォーズ"}, []string{"スター・ウォーズ", "ｽﾀｰ・ｳｫｰｽﾞ"}},
			{"#IŞIK", []string{"#IŞIK işik"}, []string{"ışık", "IŞIK", "işık"}},
			{"#Straße", []string{"#Straße strasse"}, []string{"straße", "STRASSE", "strasse"}},
			{"#हिन्दी #เบอร์โทร", []string{"#हिन्दी हिन्दी", "#เบอร์โทร เบอร์โทร"}, []string{"हिन्दी", "เบอร์โทร"}},
		} {
			id := s.Publish(0, writer, c.text, "", social.Public)
			var p social.Post
			s.Expect(http.StatusOK, 1, writer, "GET", "/v1/posts/"+id, nil, &p)
			if got := linkedParts(p); !slices.Equal(got, c.linkedParts) {
				t.Errorf("%q leads to %q, want %q", c.text, got, c.linkedParts)
			}
			for _, tag := range c.found {
				s.Shows(1, nil, "/v1/timelines/tags/"+url.PathEscape(tag), id)
			}
		}
		s.Shows(0, nil, "/v1/timelines/tags/plot")

		thanks := s.Publish(1, writer, "🎉 thanks @Ada02", "", social.Public)
		s.Shows(0, ada, "/v1/timelines/mentions", thanks)
		s.Shows(0, tibor, "/v1/timelines/mentions")
		s.Expect(http.StatusOK, 0, ada, "PATCH", "/v1/users/me", map[string]string{"username": "lovelace"}, nil)
		s.Eventually("the mention has her new name", func() error {
			var p social.Post
			s.Expect(http.StatusOK, 1, nil, "GET", "/v1/posts/"+thanks, nil, &p)
			if len(p.Entities) != 1 || p.Entities[0].User != ada.ID || p.Entities[0].Username != "lovelace" || linkedParts(p)[0] != "@Ada02 "+ada.ID {
				return fmt.Errorf("%+v", p.Entities)
			}
			return nil
		})
	})
}
