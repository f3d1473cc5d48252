package front_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"grapevine/services/social"
	"grapevine/testnet/simcluster"
)

// localOnlyWorld has a public post by ada, and local-only ones around it. Each of those has the word secret.
type localOnlyWorld struct {
	*simcluster.Simulation
	ada, bob, eve *simcluster.Account
	open, local   string
	hidden        []string // the ids of all local-only posts
}

func (w *localOnlyWorld) write(who *simcluster.Account, post map[string]any) string {
	var made social.Post
	w.Expect(http.StatusCreated, 0, who, "POST", "/v1/posts", post, &made)
	if made.LocalOnly {
		w.hidden = append(w.hidden, made.ID)
	}
	time.Sleep(time.Second)
	return made.ID
}

func (w *localOnlyWorld) populate() {
	const text = "secret tea #tea #secret"
	w.open = w.write(w.ada, map[string]any{"text": "open tea #tea"})
	w.local = w.write(w.ada, map[string]any{"text": text, "local_only": true})
	w.write(w.ada, map[string]any{"text": text, "local_only": true, "visibility": "unlisted"})
	w.write(w.bob, map[string]any{"text": text, "local_only": true, "reply_to": w.open})
	w.write(w.bob, map[string]any{"text": text, "local_only": true, "quote": w.open})
	w.write(w.bob, map[string]any{"text": text, "reply_to": w.local})
	w.write(w.eve, map[string]any{"text": text, "quote": w.local})
	gone := w.write(w.ada, map[string]any{"text": text, "local_only": true})
	w.Expect(http.StatusOK, 0, w.ada, "PATCH", "/v1/posts/"+w.local, map[string]string{"text": text + " again"}, nil)
	w.Expect(http.StatusNoContent, 0, w.ada, "PUT", "/v1/posts/"+w.local+"/pin", nil, nil)
	w.Expect(http.StatusNoContent, 0, w.bob, "PUT", "/v1/posts/"+w.local+"/like", nil, nil)
	w.Expect(http.StatusNoContent, 0, w.bob, "PUT", "/v1/posts/"+w.local+"/repost", nil, nil)
	w.Expect(http.StatusNoContent, 0, w.ada, "DELETE", "/v1/posts/"+gone, nil, nil)
	w.Settle()
}

// reveals reports whether a reply has the text, a hashtag or the id of a local-only post.
func (w *localOnlyWorld) reveals(said string) bool {
	for _, id := range w.hidden {
		said = strings.ReplaceAll(said, id, "secret")
	}
	return strings.Contains(said, "secret")
}

// lists returns the paths at which a member finds a local-only post.
func (w *localOnlyWorld) lists() []string {
	status, account := "/api/v1/statuses/", "/api/v1/accounts/"
	return []string{
		"/v1/timelines/public", "/v1/timelines/tags/tea", "/v1/users/@ada/posts", "/v1/users/@ada/posts?tag=tea",
		"/v1/users/@bob/posts", "/v1/users/@ada/pins", "/v1/search?q=tea", "/v1/search?q=sec*",
		"/v1/search?q=tea&author=@ada&sort=newest", "/v1/posts?ids=" + w.local,
		"/v1/posts/" + w.open + "/thread", "/v1/posts/" + w.open + "/quotes",
		"/api/v1/timelines/public", "/api/v1/timelines/tag/tea", account + w.ada.ID + "/statuses",
		account + w.bob.ID + "/statuses", account + w.ada.ID + "/statuses?pinned=true", status + w.open + "/context",
		"/api/v1/statuses?id[]=" + w.local,
	}
}

// parts returns the paths at which a member finds a local-only post, or something about it, by its id.
func (w *localOnlyWorld) parts() (paths []string) {
	for _, part := range []string{"", "/thread", "/history", "/likes", "/reposts", "/quotes"} {
		paths = append(paths, "/v1/posts/"+w.local+part)
	}
	for _, part := range []string{"", "/context", "/history", "/favourited_by", "/reblogged_by"} {
		paths = append(paths, "/api/v1/statuses/"+w.local+part)
	}
	return paths
}

func TestOnlyMembersReadLocalOnlyPosts(t *testing.T) {
	t.Parallel()
	simcluster.Sharded.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		w := &localOnlyWorld{Simulation: s, ada: s.SignUp(0, "ada"), bob: s.SignUp(0, "bob"), eve: s.SignUp(0, "eve")}
		stranger, feed := s.SignUp(0, "stranger"), s.PublicConsumer()
		feed.Read(0, 0)
		const channels = "public,tag:tea&types=post,post.updated,post.deleted"
		outside, inside := s.Listen(1, nil, channels, ""), s.Listen(1, stranger, channels, "")
		defer outside.Stop()
		defer inside.Stop()
		w.populate()

		for _, path := range w.lists() {
			if got := s.Send(1, stranger, "GET", path, ""); got.Code != http.StatusOK || !w.reveals(got.Body.String()) {
				t.Errorf("a member misses the posts at %s: %d %s", path, got.Code, got.Body)
			}
		}
		for _, path := range append(w.lists(),
			"/@ada", "/@ada.rss", "/@bob/with_replies", "/@bob/with_replies.rss", "/@ada/tagged/tea", "/@ada/"+w.open,
			"/tags/tea", "/tags/tea.rss", "/v1/search?type=tags&q=sec", "/api/v2/search?q=sec", "/v1/trends/tags",
			"/v1/trends/posts", "/api/v1/trends/tags", "/api/v1/trends/statuses",
		) {
			if got := s.Ask(1, "", "GET", path); got.Code != http.StatusOK || w.reveals(got.Body.String()) {
				t.Errorf("a visitor gets at %s: %d %s", path, got.Code, got.Body)
			}
		}
		for _, path := range w.parts() {
			s.Expect(http.StatusOK, 1, stranger, "GET", path, nil, nil)
		}
		page := "/@ada/" + w.local
		oEmbed := "/api/oembed?url=" + url.QueryEscape("http://example.com"+page)
		for _, path := range append(w.parts(), page, page+"/history", page+"/embed", page+"/reply", oEmbed) {
			if got := s.Ask(1, "", "GET", path); got.Code != http.StatusNotFound {
				t.Errorf("a visitor gets at %s: %d %s", path, got.Code, got.Body)
			}
		}

		if said := outside.Body(); w.reveals(said) || !strings.Contains(said, "open tea") {
			t.Errorf("a visitor's stream has %s", said)
		}
		if said := inside.Body(); !w.reveals(said) || !strings.Contains(said, "post.deleted") {
			t.Errorf("a member's stream has %s", said)
		}
		feed.Read(0, 5*time.Second)
		s.Equal("1 false", feed.Has(social.TypePost), w.reveals(feed.Lines))
	})
}
