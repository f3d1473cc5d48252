package mastodon_test

import (
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/coder/websocket"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/node/front/mastodon"
	"grapevine/services/social"
)

// openRoutes are all that a members-only community serves without an account.
var openRoutes = []string{
	"GET /api/v1/instance", "GET /api/v2/instance", "GET /api/v1/instance/rules", "GET /api/v1/instance/extended_description",
	"GET /api/v1/instance/privacy_policy", "GET /api/v1/instance/terms_of_service", "GET /api/v1/instance/terms_of_service/{date}",
	"GET /api/v1/instance/languages", "GET /api/v1/instance/translation_languages",
	"GET /avatars/original/missing.png", "GET /headers/original/missing.png", "GET /health", "GET /api/v1/streaming/health",
	"POST /api/v1/apps", "GET /api/v1/apps/verify_credentials", "GET /.well-known/oauth-authorization-server",
	"GET /oauth/authorize", "POST /oauth/authorize", "POST /oauth/token", "POST /oauth/revoke",
	"POST /api/v1/accounts", "POST /api/v1/emails/confirmations", "GET /api/v1/emails/check_confirmation",
}

func TestAMembersOnlyCommunityServesAppsOnlyAfterLogIn(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 5, nil)
	t.Cleanup(c.close)
	ctx, admin := t.Context(), client.New(c.url(), client.WithToken(config.Secret{1}.OperatorToken()), client.WithDurability("all"))
	all := client.WithDurability("all")
	zebedee, bob, nobody, ownToken := c.signUp(t, "zebedee", all), c.signUp(t, "bob", all), &app{t: t, cluster: c}, newcomer(t, c)
	file := zebedee.sendForm("POST", "/api/v2/media", "file", stillImage).is(200)
	post := zebedee.post("/api/v1/statuses", object{"status": "a #gooseberry", "media_ids": []string{file.at("id")}}).at("id")
	must(zebedee.v1().SetAvatar(ctx, "me", strings.NewReader(string(nobody.get(file.at("url")).body))))
	must(admin.DescribeCommunity(ctx, social.CommunityPatch{ContactUser: &zebedee.id}))
	must(admin.ChangeSettings(ctx, social.SettingsPatch{SignUp: new(social.SignUpApproval)}))
	applicant := &app{t: t, cluster: c, token: ownToken.post("/api/v1/accounts", object{"username": "applicant", "password": password, "agreement": true}).at("access_token")}
	watching := nobody.listen(t, "?stream=public")

	must(admin.ChangeSettings(ctx, social.SettingsPatch{MembersOnly: new(true)}))
	eventually(t, "all nodes know", func() bool {
		return !slices.ContainsFunc(c.nodes, func(n *node.Node) bool { return !n.Policy().MembersOnly() })
	})
	var closed error
	for closed == nil { // the post may still arrive
		_, _, closed = watching.conn.Read(watching.ctx)
	}
	if websocket.CloseStatus(closed) != websocket.StatusPolicyViolation {
		t.Errorf("a visitor's WebSocket ends with %v", closed)
	}

	bare := regexp.MustCompile(`/v1/media/\w{26}/(original|preview|video)"`)
	outsiders := map[string]*app{"a visitor": nobody, "garbage": {t: t, cluster: c, token: "garbage"}, "an app": ownToken, "an applicant": applicant}
	for _, pattern := range slices.Sorted(maps.Keys(mastodon.Routes())) {
		method, path, _ := strings.Cut(pattern, " ")
		path = strings.NewReplacer("statuses/{id}", "statuses/"+post, "{id}", zebedee.id).Replace(path)
		path = regexp.MustCompile(`\{.*?\}`).ReplaceAllString(path, "gooseberry")
		for who, outsider := range outsiders {
			got := outsider.try(method, path, nil)
			refused := got.status == http.StatusUnauthorized || got.status == http.StatusForbidden && outsider == applicant
			if isOpen := slices.Contains(openRoutes, pattern); !isOpen && !refused || isOpen && strings.Contains(string(got.body), "members only") {
				t.Errorf("%s answers %s with %d %.200s", pattern, who, got.status, got.body)
			}
			for _, secret := range []string{"zebedee", "gooseberry", zebedee.id, post, "signature="} {
				if strings.Contains(string(got.body), secret) {
					t.Errorf("%s shows %s to %s", pattern, secret, who)
				}
			}
		}
		if method != "GET" || strings.Contains(path, "/streaming") || strings.Contains(path, "/apps/") { // which takes no login token
			continue
		}
		got := zebedee.try(method, path, nil)
		if got.status == http.StatusUnauthorized || bare.Match(got.body) || strings.Contains(got.header.Get("Cache-Control"), "public") {
			t.Errorf("%s answers a member with %d, %s: %s", pattern, got.status, got.header.Get("Cache-Control"), got.body)
		}
	}
	for _, pattern := range openRoutes {
		if _, exists := mastodon.Routes()[pattern]; !exists {
			t.Errorf("there is no route %s", pattern)
		}
	}
	nobody.get("/api/v1/instance").has("stats.user_count", 0, "stats.status_count", 0, "contact_account", nil)
	bob.get("/api/v2/instance").has("contact.account.id", zebedee.id)
	applicant.get("/api/v1/emails/check_confirmation")

	owl := nobody.post("/api/v1/apps", object{"client_name": "Owl", "redirect_uris": callback, "scopes": "read write"})
	loggedIn := oauthClient{nobody, owl.at("client_id"), owl.at("client_secret")}.logIn(bob.name, "read write")
	status := loggedIn.get("/api/v1/statuses/" + post)
	nobody.try("GET", file.at("url"), nil).is(401)
	nobody.get(status.at("media_attachments.0.url"))
	nobody.get(status.at("account.avatar_static"))

	stream := loggedIn.listen(t, "?stream=user:notification")
	zebedee.publish("hello @" + bob.name)
	nobody.get(stream.next("user:notification", "notification").at("account.avatar"))
}
