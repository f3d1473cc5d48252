package mastodon_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"grapevine/services/social"
)

const credentials = accounts + "update_credentials"

func TestDiscoverableAndIndexableAreSeparateSettings(t *testing.T) {
	t.Parallel()
	ada, bob, cy := signUp(t, "ada"), signUp(t, "bob"), signUp(t, "cy")
	word := "w" + strings.ReplaceAll(ada.name, "_", "") + "w"
	post, search := ada.publish(word), "/api/v2/search?type=statuses&q="+word
	cy.post(accounts+bob.id+"/follow", nil)
	bob.post(accounts+ada.id+"/follow", nil)
	bob.await(search, "statuses.*.id", post)

	ada.do("PATCH", credentials, object{"discoverable": true, "indexable": false, "bot": true}).has("discoverable", true, "source.indexable", false, "bot", true)
	bob.get(search).has("statuses.#", 0)
	ada.await(search, "statuses.*.id", post)
	cy.await("/api/v1/suggestions", "0.id", ada.id)

	ada.do("PATCH", credentials, object{"discoverable": false, "indexable": true}).has("discoverable", false, "indexable", true, "bot", true)
	cy.await(search, "statuses.*.id", post)
	cy.isNotSuggested(ada)
	cy.get(accounts+"search?q="+ada.name).has("0.id", ada.id)

	must(ada.v1().UpdateUser(t.Context(), ada.id, social.UserPatch{Unsearchable: new(true), Undiscoverable: new(false)}))
	ada.do("PATCH", credentials, object{"discoverable": false, "indexable": false})
	cy.isNotSuggested(ada)
	cy.get("/v1/users/"+ada.id).has("unsearchable", true)
	cy.await("/v1/users/me/suggestions", "items.0.user.id", ada.id)
	ada.do("PATCH", credentials, object{"discoverable": true}).has("discoverable", true, "indexable", false)
}

func TestTheDirectoryListsActiveOrNewAccountsFirst(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1, nil)
	defer c.close()
	all := []*app{c.signUp(t, "ada"), c.signUp(t, "bob"), c.signUp(t, "cy")}
	slices.SortFunc(all, func(a, b *app) int { return strings.Compare(a.id, b.id) })
	oldest, hidden, newest := all[0], all[1], all[2]
	hidden.do("PATCH", credentials, object{"discoverable": false})
	hidden.publish("hello")
	oldest.publish("hello")
	newest.await("/api/v1/directory?local=true", "*.id", oldest.id+" "+newest.id)
	newest.get("/api/v1/directory?offset=1").has("*.id", newest.id)
	newest.get("/api/v1/directory?order=new").has("*.id", newest.id+" "+oldest.id)
	newest.try("GET", "/api/v1/directory?order=loud", nil).is(422)
}

func TestHiddenFollowsAreRevealedToNobodyElse(t *testing.T) {
	t.Parallel()
	ada, bob, cy, dan := signUp(t, "ada"), signUp(t, "bob"), signUp(t, "cy"), signUp(t, "dan")
	for _, pair := range [][2]*app{{dan, ada}, {ada, bob}, {bob, ada}, {bob, cy}, {cy, dan}, {cy, bob}} {
		pair[0].post(accounts+pair[1].id+"/follow", nil)
	}
	const users = "/v1/users/"
	views := []struct {
		viewer        *app
		address, path string
		count         int
	}{
		{cy, accounts + ada.id + "/followers", "#", 2},
		{visitor(t), accounts + ada.id + "/following", "#", 1},
		{cy, accounts + "familiar_followers?id=" + ada.id, "0.accounts.#", 2},
		{dan, accounts + "familiar_followers?id=" + bob.id, "0.accounts.#", 1},
		{visitor(t), users + ada.id + "/followers", "items.#", 2},
		{cy, users + ada.id + "/following", "items.#", 1},
		{cy, users + ada.id + "/friends", "items.#", 1},
		{cy, users + ada.id + "/suggestions", "items.#", 1},
		{cy, users + cy.id + "/mutuals/" + ada.id, "items.#", 1},
	}
	paths := []string{users + dan.id + "/path/" + bob.id, users + bob.id + "/path/" + ada.id}
	explain := "/v1/cluster/explain/" + ada.id + ":" + bob.id
	for _, v := range views {
		v.viewer.await(v.address, v.path, v.count)
	}
	dan.await("/api/v1/suggestions", "0.id", bob.id)
	cy.await(paths[0], "path.#", 3)
	cy.await(explain, "rows.*.exists", "true true")

	ada.do("PATCH", credentials, object{"hide_collections": true}).has("hide_collections", true, "source.hide_collections", true)
	for _, v := range views {
		v.viewer.get(v.address).has(v.path, 0)
	}
	dan.isNotSuggested(bob)
	for _, path := range paths {
		cy.try("GET", path, nil).is(404)
	}
	if got := cy.get(explain); strings.Contains(got.at("rows.*.exists"), "true") {
		t.Errorf("the follow is explained: %s", got.body)
	}
	ada.await(accounts+ada.id+"/followers", "#", 2)
	ada.await(users+"me/following", "items.#", 1)
	ada.await(paths[0], "path.#", 3)
	cy.await(accounts+ada.id, "followers_count", 2)
	cy.await(accounts+bob.id+"/followers", "#", 2)
}

func TestProfileSettingsThatAreMissingAreRefusedByName(t *testing.T) {
	t.Parallel()
	ada := signUp(t, "ada")
	form := object{"note": "a <b>", "bot": true, "avatar_description": "", "attribution_domains": []string{}, "show_media": true}
	ada.do("PATCH", "/api/v1/profile", form).has("note", "a <b>", "bot", true, "avatar", nil, "featured_tags.#", 0)
	for name, value := range (object{
		"avatar_description": "me", "header_description": "a hill", "attribution_domains": []string{"example.org"},
		"show_media": false, "show_media_replies": false, "show_featured": false,
	}) {
		if said := ada.try("PUT", "/api/v1/profile", object{"note": "other", name: value}).is(422).at("error"); !strings.Contains(said, name) {
			t.Errorf("%s is refused with %q", name, said)
		}
	}
	ada.get("/api/v1/profile").has("note", "a <b>")
}

func TestFeaturedHashtagsCountThePostsThatEverybodySees(t *testing.T) {
	t.Parallel()
	ada, bob := signUp(t, "ada"), signUp(t, "bob")
	const own = "/api/v1/featured_tags"
	shown := accounts + ada.id + "/featured_tags"
	ada.publish("#tea #chess")
	ada.publish("#tea", "visibility", "unlisted")
	ada.publish("#tea #secret", "visibility", "private")
	edited := ada.publish("no hashtag yet")
	ada.get(own+"/suggestions").has("*.name", "tea chess")

	made := ada.post(own, object{"name": "#Tea"}).has("name", "Tea", "statuses_count", 2)
	ada.post("/api/v1/tags/art/feature", nil).has("featuring", true)
	ada.get(own+"/suggestions").has("*.name", "chess")
	bob.get("/api/v1/tags/tea").has("featuring", false)
	ada.do("PUT", statuses+"/"+edited, object{"status": "#tea"})
	visitor(t).await(shown, "*.statuses_count", "3 0").has("*.name", "Tea art", "1.last_status_at", nil)
	bob.await("/v1/users/"+ada.id+"/featured-tags", "items.*.posts", "3 0")
	if opened := visitor(t).try("GET", made.at("url"), nil); opened.status != http.StatusOK || !strings.HasSuffix(made.at("url"), ada.name+"/tagged/tea") {
		t.Errorf("its URL %s is answered with %d", made.at("url"), opened.status)
	}
	ada.post(accounts+bob.id+"/block", nil)
	bob.await(shown, "*.statuses_count", "0 0")

	ada.do("DELETE", own+"/"+made.at("id"), nil)
	ada.post("/api/v1/tags/art/unfeature", nil).has("featuring", false)
	for i := range social.MaxFeaturedTags {
		ada.post(own, object{"name": fmt.Sprint("tag", i)})
	}
	ada.post(own, object{"name": "TAG0"}).has("name", "TAG0")
	ada.try("POST", own, object{"name": "more"}).is(422)
	if said := ada.try("POST", own, object{"name": "123"}).is(422).at("error"); !strings.HasPrefix(said, "name:") {
		t.Errorf("a number is refused with %q", said)
	}
}

func TestSearchFindsABlockedAccountByItsExactName(t *testing.T) {
	t.Parallel()
	ada, bob := signUp(t, "ada"), signUp(t, "bob")
	ada.post(accounts+bob.id+"/block", nil)
	ada.get("/api/v2/search?type=accounts&resolve=true&q="+bob.name).has("accounts.0.id", bob.id)
}
