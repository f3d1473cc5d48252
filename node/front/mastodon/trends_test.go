package mastodon_test

import (
	"bytes"
	"fmt"
	"image"
	"image/png"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/services/social"
)

// website serves pages whose title is their path. Only /news has an image.
type website struct {
	*httptest.Server
	asked atomic.Int32
}

// exploring returns a cluster with link previews, whose trends no other test changes, and a website.
func exploring(t *testing.T) (*cluster, *website) {
	t.Helper()
	w := &website{}
	w.Server = httptest.NewServer(http.HandlerFunc(func(to http.ResponseWriter, r *http.Request) {
		switch w.asked.Add(1); r.URL.Path {
		case "/picture":
			_ = png.Encode(to, image.NewGray(image.Rect(0, 0, 40, 20))) // the test checks the result
		case "/news":
			fmt.Fprint(to, `<!doctype html><title>/news</title><meta property=og:image content=picture><meta name=author content=Ada>`,
				`<meta property=article:published_time content="2020-01-02T03:04:05+01:00">`)
		default:
			fmt.Fprintf(to, "<!doctype html><title>%s</title>", r.URL.Path)
		}
	}))
	t.Cleanup(w.Close)
	c := startCluster(t, 4, func(cfg *config.Config, _ *node.Deps) { cfg.LinkPreviews, cfg.WebhookAllowPrivate = true, true })
	t.Cleanup(c.close)
	return c, w
}

func TestCardIsFetchedOnceAndFollowsItsPost(t *testing.T) {
	t.Parallel()
	c, w := exploring(t)
	ada, bob := c.signUp(t, "ada", client.WithDurability("all")), c.signUp(t, "bob", client.WithDurability("all"))
	withMedia := ada.publish(w.URL+"/unwanted", "media_ids", []string{ada.sendPicture("POST", "/api/v2/media", "file").is(200).at("id")})
	var posts, images []string
	for _, a := range []*app{ada, bob, bob, ada} {
		posts = append(posts, statuses+"/"+a.publish("read "+w.URL+"/news and "+w.URL+"/second"))
	}
	for _, post := range posts {
		images = append(images, ada.await(post, "card.title", "/news").has("card.url", w.URL+"/news", "card.type", "link", "card.author_name", "Ada",
			"card.width", 40, "card.height", 20, "card.published_at", "2020-01-02T02:04:05.000Z", "edited_at", nil).at("card.image"))
	}
	ada.get(posts[0]+"/history").has("#", 1)
	ada.get(statuses+"/"+withMedia).has("card", nil)
	if size, _, err := image.DecodeConfig(bytes.NewReader(bob.get(images[0]).body)); err != nil || size.Width != 40 || w.asked.Load() != 2 {
		t.Errorf("the image is %d wide, %v, and the website got %d requests", size.Width, err, w.asked.Load())
	}

	ada.do("PUT", posts[0], object{"status": "still " + w.URL + "/news"}).has("card.title", "/news", "card.width", 40)
	if card := ada.do("PUT", posts[0], object{"status": w.URL + "/other"}).at("card.title"); card == "/news" {
		t.Error("an edit keeps the card of a link that it removed")
	}
	ada.await(posts[0], "card.title", "/other").has("card.image", nil)
	ada.do("PUT", posts[0], object{"status": "no link"}).has("card", nil)
	bob.do("DELETE", posts[1], nil)
	eventually(t, "unused images are deleted", func() bool {
		return bob.try("GET", images[0], nil).status == 404 && bob.try("GET", images[1], nil).status == 404
	})
	bob.get(images[2])
}

func TestTrendsShowOnlyWhatTheViewerMaySee(t *testing.T) {
	t.Parallel()
	const posts, links, tags = "/api/v1/trends/statuses", "/api/v1/trends/links", "/api/v1/trends/tags"
	c, w := exploring(t)
	join := func(name string) *app { return c.signUp(t, name, client.WithDurability("all")) }
	ada, bob, eve, shy, mia, anyone := join("ada"), join("bob"), join("eve"), join("shy"), join("mia"), &app{t: t, cluster: c}
	linking := func(page string) string { return "/api/v1/timelines/link?url=" + url.QueryEscape(w.URL+page) }
	like := func(id string, by ...*app) string {
		for _, a := range by {
			a.post(statuses+"/"+id+"/favourite", nil)
		}
		return id
	}
	shy.do("PATCH", "/api/v1/accounts/update_credentials", object{"discoverable": false})
	secret := w.URL + "/secret"
	for _, id := range []string{
		ada.publish(secret+" @"+bob.name, "visibility", "direct"), ada.publish(secret, "visibility", "unlisted"),
		ada.publish(secret, "spoiler_text", "careful"), shy.publish(secret),
	} {
		bob.await(statuses+"/"+like(id, bob), "card.title", "/secret")
	}
	first := like(ada.publish(w.URL+"/news #tea"), bob, eve)
	second := like(bob.publish(w.URL+"/news"), eve)
	like(eve.publish(w.URL+"/plain"), eve)
	like(eve.publish("a reply", "in_reply_to_id", first), ada, bob)

	anyone.await(posts, "*.id", first+" "+second)
	if next := anyone.await(posts+"?limit=1", "*.id", first).header.Get("Link"); !strings.Contains(next, `limit=1&offset=1>; rel="next"`) {
		t.Errorf("the Link header is %s", next)
	}
	anyone.await(posts+"?offset=1", "*.id", second)
	anyone.await(links, "*.history.0.accounts", "2 1").has("*.title", "/news /plain", "1.blurhash", "00P6~x")
	anyone.await(links+"?limit=1&offset=1", "*.title", "/plain")
	anyone.await(linking("/news"), "*.id", second+" "+first)
	anyone.await(linking("/news")+"&max_id="+second, "*.id", first)
	anyone.await(linking("/news")+"&min_id="+first, "*.id", second)
	bob.try("GET", linking("/secret"), nil).is(404)
	bob.try("GET", "/api/v1/timelines/link", nil).is(422)

	eve.post(accounts+ada.id+"/mute", nil)
	shy.post(accounts+bob.id+"/block", nil)
	for viewer, want := range map[*app]string{eve: second, shy: first} {
		viewer.await(posts, "*.id", want)
		viewer.await(linking("/news"), "*.id", want)
	}
	shy.post(accounts+eve.id+"/block", nil)
	shy.await(links, "*.title", "/news")

	admin := func(list string) string { return strings.Replace(list, "/trends", "/admin/trends", 1) }
	bob.try("GET", admin(posts), nil).is(403)
	bob.try("POST", admin(tags)+"/tea/reject", nil).is(403)
	operator := client.New(c.url(), client.WithToken(config.Secret{1}.OperatorToken()))
	must(operator.SetRole(t.Context(), mia.id, social.RoleModerator))
	for list, left := range map[string]int{posts: 1, links: 1, tags: 0} {
		trend := admin(list) + "/" + mia.await(admin(list), "#", left+1).at("0.id")
		eventually(t, "the trend is rejected", func() bool { return mia.try("POST", trend+"/reject", nil).status == 200 })
		anyone.await(list, "#", left)
		mia.await(admin(list), "0.trendable", false)
		mia.post(trend+"/approve", nil).has("trendable", true)
		anyone.await(list, "#", left+1)
	}
	eventually(t, "the audit log has each removal and its undoing", func() bool {
		return len(must(operator.AuditLog(t.Context(), social.PageRequest{})).Items) == 1+2*3
	})

	eve.post(statuses+"/"+second+"/unfavourite", nil)
	anyone.await(posts, "*.id", first)
	ada.do("DELETE", statuses+"/"+first, nil)
	anyone.await(posts, "#", 0)
}
