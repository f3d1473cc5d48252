package mastodon_test

import (
	"bytes"
	"image"
	"image/png"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/services/social"
)

func TestInstanceShowsAdminSettings(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 5, nil)
	defer c.close()
	ada, anyone, ctx := c.signUp(t, "ada"), &app{t: t, cluster: c}, t.Context()
	anyone.get("/api/v2/instance").has("title", social.DefaultCommunityName, "rules.#", 0, "registrations.enabled", true)
	anyone.get("/api/v1/instance/extended_description").has("content", "")

	patch := social.CommunityPatch{
		Name: new("Tea Club"), Description: new("Tea & <b>cake</b>\n\nMore."), Rules: &[]string{"Be kind.", "No ads."},
		Contact: new("Ada <ada@example.org>"), ContactUser: new("@" + ada.name),
	}
	if _, err := ada.v1().DescribeCommunity(ctx, patch); client.StatusOf(err) != http.StatusForbidden {
		t.Errorf("a member describes the community: %v", err)
	}
	operator := client.New(ada.cluster.url(), client.WithToken(config.Secret{1}.OperatorToken()))
	must(operator.DescribeCommunity(ctx, patch))
	var picture bytes.Buffer
	if err := png.Encode(&picture, image.NewGray(image.Rect(0, 0, 3, 2))); err != nil {
		t.Fatal(err)
	}
	former := must(operator.SetCommunityImage(ctx, client.CommunityPicture, bytes.NewReader(picture.Bytes()))).Picture
	current := must(operator.SetCommunityImage(ctx, client.CommunityPicture, &picture)).Picture
	if err := operator.LoadMedia(ctx, former.URL, io.Discard); client.StatusOf(err) != http.StatusNotFound {
		t.Errorf("the former picture: %v", err)
	}

	for _, server := range ada.cluster.servers {
		v2 := anyone.await(server.URL+"/api/v2/instance", "thumbnail.url", server.URL+current.URL)
		v2.has("title", "Tea Club", "description", "Tea & <b>cake</b>", "rules.*.id", "1 2", "contact.email", "ada@example.org", "contact.account.id", ada.id,
			"configuration.urls.streaming", "ws"+strings.TrimPrefix(server.URL, "http"))
		anyone.get(v2.at("thumbnail.url"))
	}
	anyone.get("/api/v1/instance/").has("title", "Tea Club", "configuration.statuses.max_characters", social.MaxText)
	anyone.get("/api/v1/instance/rules").has("*.text", "Be kind. No ads.")
	anyone.get("/api/v1/instance/extended_description").has("content", "<p>Tea &amp; &lt;b&gt;cake&lt;/b&gt;</p><p>More.</p>")
	anyone.get("/api/v1/instance/peers").has("#", 0)
	anyone.try("GET", "/api/v1/instance/terms_of_service", nil).is(http.StatusNotFound)
	anyone.try("GET", "/api/v1/instance/privacy_policy", nil).is(http.StatusNotFound)
	written := must(operator.SetDocument(ctx, client.Terms, "Be <b>good</b>.\r\n\r\nAlways.")).UpdatedAt.UTC().Format(time.DateOnly)
	must(operator.SetDocument(ctx, client.PrivacyPolicy, "We keep little."))
	for _, path := range []string{"terms_of_service", "terms_of_service/" + written} {
		anyone.get("/api/v1/instance/"+path).has("content", "<p>Be &lt;b&gt;good&lt;/b&gt;.</p><p>Always.</p>", "effective_date", written, "effective", true)
	}
	anyone.try("GET", "/api/v1/instance/terms_of_service/1999-01-01", nil).is(http.StatusNotFound)
	anyone.get("/api/v1/instance/privacy_policy").has("content", "<p>We keep little.</p>")
	base := c.servers[0].URL
	anyone.get(base+"/api/v2/instance").has("configuration.urls.about", base+"/about",
		"configuration.urls.terms_of_service", base+"/terms-of-service", "configuration.urls.privacy_policy", base+"/privacy-policy")

	for _, visibility := range []string{"direct", "private", "unlisted", "public"} {
		ada.post("/api/v1/statuses", object{"status": "hello", "visibility": visibility})
	}
	info := anyone.get("/.well-known/nodeinfo").at("links.0.href")
	anyone.await(info, "usage.localPosts", 2).has("software.name", "grapevine", "metadata.nodeName", "Tea Club", "metadata.upstream.name", "mastodon", "usage.users.total", 1, "usage.users.activeMonth", 1)
	anyone.await("/api/v1/instance/activity", "#", 12)
}

func TestInstanceListsLanguagesByName(t *testing.T) {
	t.Parallel()
	body := string(visitor(t).get("/api/v1/instance/languages").body)
	for _, want := range []string{`{"code":"de","name":"German"}`, `{"code":"he","name":"Hebrew"}`, `{"code":"zh-TW","name":"Chinese (Taiwan)"}`} {
		if !strings.Contains(body, want) {
			t.Errorf("%s is not in %s", want, body)
		}
	}
	if strings.Contains(body, `"iw"`) {
		t.Error("Hebrew is listed again, under its former code")
	}
}

func TestFollowedHashtagAddsPublicPostsToHome(t *testing.T) {
	t.Parallel()
	ada, bob := signUp(t, "ada"), signUp(t, "bob")
	tag, other := "a_"+ada.name, "b_"+ada.name
	ada.post("/api/v1/tags/"+strings.ToUpper(tag)+"/follow", nil).has("name", tag, "following", true, "history.#", 7)
	ada.post("/api/v1/tags/"+other+"/follow", nil)
	ada.try("POST", "/api/v1/tags/123/follow", nil).is(http.StatusNotFound)
	bob.get("/api/v1/tags/"+tag).has("following", false)
	first := ada.get("/api/v1/followed_tags?limit=1").has("*.name", tag)
	next, _, _ := strings.Cut(strings.TrimPrefix(first.header.Get("Link"), "<"), ">")
	ada.get(next).has("*.name", other)

	for _, visibility := range []string{"unlisted", "private"} {
		bob.post("/api/v1/statuses", object{"status": "#" + tag, "visibility": visibility})
	}
	public := bob.post("/api/v1/statuses", object{"status": "#" + tag + " #" + other}).at("id")
	own := ada.then().post("/api/v1/statuses", object{"status": "mine"}).at("id")
	ada.await("/api/v1/timelines/home", "*.id", own+" "+public)
	visitor(t).await("/api/v1/tags/"+tag, "history.0.uses", 1)

	ada.post("/api/v1/tags/"+tag+"/unfollow", nil).has("following", false)
	ada.post("/api/v1/tags/"+other+"/unfollow", nil)
	ada.get("/api/v1/timelines/home").has("*.id", own)
}
