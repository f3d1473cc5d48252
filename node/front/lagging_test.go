package front_test

import (
	"bytes"
	"image"
	"image/png"
	"net/http"
	"testing"
	"time"

	"grapevine/p2p/simnet"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
)

// TestARequestBuildsOnTheLastWriteWithoutASessionToken writes through node 0, and sends the next request at
// once to node 2, whose copies arrive late.
func TestARequestBuildsOnTheLastWriteWithoutASessionToken(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 3, simcluster.LAN, func(s *simcluster.Simulation) {
		account := s.SignUp(0, "ada")
		s.Converge()
		for _, from := range s.Nodes[:2] {
			s.Net.SetLink(from.Name, s.Nodes[2].Name, simnet.Conditions{MinDelay: 100 * time.Millisecond, MaxDelay: 100 * time.Millisecond})
		}
		send := func(node int, method, path string, body any) (p social.Post) {
			s.T.Helper()
			account.Seen = ""
			if status := s.Do(node, account, method, path, body, &p); status >= http.StatusMultipleChoices {
				s.T.Fatalf("%s %s on node %d: %d", method, path, node, status)
			}
			return p
		}
		post := func(node int, body fields) social.Post {
			body["text"] = "first"
			return send(node, "POST", "/v1/posts", body)
		}

		send(2, "GET", "/v1/posts/"+post(0, fields{}).ID+"/thread", nil)

		edited := "/v1/posts/" + post(0, fields{}).ID
		s.Converge()
		send(0, "PATCH", edited, fields{"text": "second"})
		if p := send(2, "PATCH", edited, fields{"content_warning": "w", "media": []string{}}); p.Text != "second" {
			s.T.Errorf("another edit has set the text to %q", p.Text)
		}

		var picture bytes.Buffer
		if err := png.Encode(&picture, image.NewGray(image.Rect(0, 0, 3, 2))); err != nil {
			s.T.Fatal(err)
		}
		upload := s.Submit(http.StatusCreated, 0, account, "/v1/media", picture.Bytes())
		s.Converge()
		send(0, "PATCH", "/v1/media/"+upload, fields{"description": "grey"})
		if p := post(2, fields{"media": []string{upload}}); p.Media[0].Description != "grey" {
			s.T.Errorf("the image is described as %q", p.Media[0].Description)
		}

		send(0, "PATCH", "/v1/users/me/posting-defaults", fields{"visibility": "followers"})
		if p := post(2, fields{}); p.Visibility != social.Followers {
			s.T.Errorf("a post is %s, against the default", p.Visibility)
		}
	})
}
