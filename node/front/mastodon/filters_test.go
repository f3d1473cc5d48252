package mastodon_test

import (
	"net/url"
	"strings"
	"testing"
)

const filtersPath = "/api/v2/filters"

func TestAFilterWarnsOrHidesInItsContexts(t *testing.T) {
	t.Parallel()
	const home = "/api/v1/timelines/home"
	ada, bob := signUp(t, "ada"), signUp(t, "bob")
	ada.post("/api/v1/accounts/"+bob.id+"/follow", nil)
	plain, inside, whole := bob.publish("water"), bob.publish("a Winery"), bob.publish("red WINE, @"+ada.name)
	ada.await(home, "#", 3)
	ada.await("/api/v1/accounts/"+bob.id+"/statuses", "#", 3)
	ada.await(inboxPath, "#", 1)
	made := ada.post(filtersPath, url.Values{
		"title": {"drink"}, "context[]": {"home", "thread"}, "expires_in": {"3600"},
		"keywords_attributes[0][keyword]": {"wine"}, "keywords_attributes[0][whole_word]": {"true"},
	}).has("filter_action", "warn", "keywords.0.keyword", "wine")
	filter, keyword := filtersPath+"/"+made.at("id"), made.at("keywords.0.id")
	ada.get(home).has("*.filtered.#", "1 0 0", "0.filtered.0.filter.title", "drink", "0.filtered.0.keyword_matches.*", "wine")
	ada.get(inboxPath).has("0.status.filtered.#", 0)
	bob.get("/api/v1/statuses/"+whole).has("filtered.#", 0)
	bob.try("GET", filter, nil).is(404)
	bob.try("DELETE", filtersPath+"/keywords/"+keyword, nil).is(404)

	ada.do("PUT", filtersPath+"/keywords/"+keyword, object{"whole_word": false}).has("id", keyword, "keyword", "wine")
	entry := ada.post(filter+"/statuses", object{"status_id": plain}).at("id")
	ada.get(home).has("*.filtered.#", "1 1 1", "2.filtered.0.status_matches.*", plain)
	ada.get(filter+"/statuses").has("*.id", entry)
	ada.do("DELETE", filtersPath+"/statuses/"+entry, nil)

	ada.do("PUT", filter, object{"filter_action": "hide", "expires_in": nil}).has("expires_at", nil, "keywords.#", 1)
	ada.get(home).has("*.id", plain)
	ada.get("/api/v1/accounts/"+bob.id+"/statuses").has("#", 3)
	ada.do("PUT", filter, object{"context": []string{"notifications", "account"}})
	ada.get(home).has("*.id", whole+" "+inside+" "+plain)
	ada.get("/api/v1/accounts/"+bob.id+"/statuses").has("*.id", plain)
	ada.get(inboxPath).has("#", 0)

	ada.do("PUT", filter, object{"keywords_attributes": []object{{"id": keyword, "_destroy": true}, {"keyword": "beer"}}}).has("keywords.*.keyword", "beer")
	ada.get(inboxPath).has("#", 1)
	ada.post(filter+"/keywords", object{"keyword": "cider"})
	ada.get(filter+"/keywords").has("*.keyword", "beer cider")
	ada.do("DELETE", filter, nil)
	ada.get(filtersPath).has("#", 0)

	for _, bad := range []object{
		{"context": "home"}, {"title": "x"}, {"title": "x", "context": "attic"}, {"title": "x", "context": "home", "filter_action": "shout"},
		{"title": "x", "context": "home", "expires_in": -1}, {"title": "x", "context": "home", "keywords_attributes": []object{{"keyword": " "}}},
	} {
		ada.try("POST", filtersPath, bad).is(422)
	}
}

func TestMutedWordsAndOldFiltersAreViewsOfFilters(t *testing.T) {
	t.Parallel()
	ada := signUp(t, "ada")
	wantWords := func(want ...string) {
		t.Helper()
		ada.await("/v1/users/me/muted-words", "words.*", strings.Join(want, " "))
	}
	if err := ada.v1().MuteWords(t.Context(), "rain", "snow"); err != nil {
		t.Fatal(err)
	}
	words := ada.await(filtersPath, "*.filter_action", "hide").has("0.keywords.*.keyword", "rain snow")
	ada.post(filtersPath+"/"+words.at("0.id")+"/keywords", object{"keyword": "hail", "whole_word": true})
	ada.do("DELETE", filtersPath+"/keywords/"+words.at("0.keywords.0.id"), nil)
	wantWords("snow", "hail")

	old := "/api/v1/filters/" + ada.post("/api/v1/filters", object{"phrase": "fog", "context": []string{"home"}}).has("irreversible", false).at("id")
	ada.do("PUT", old, object{"phrase": "mist", "irreversible": true}).has("phrase", "mist")
	ada.get(old).has("irreversible", true, "context.*", "home")
	ada.get(filtersPath).has("1.title", "mist", "1.filter_action", "hide")
	ada.do("DELETE", old, nil)
	ada.do("DELETE", filtersPath+"/"+words.at("0.id"), nil)
	ada.get(filtersPath).has("#", 0)
	wantWords()
}
