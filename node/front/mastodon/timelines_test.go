package mastodon_test

import (
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// link returns the URL with a relation in the Link header, or "".
func (r reply) link(rel string) string {
	if m := regexp.MustCompile(`<([^>]+)>; rel="` + rel + `"`).FindStringSubmatch(r.header.Get("Link")); m != nil {
		return m[1]
	}
	return ""
}

// checkPaging pages through a list of five items, whose ids are given oldest first. The address
// ends with ? or &.
func (a *app) checkPaging(address string, ids []string) {
	a.t.Helper()
	if !slices.IsSorted(ids) {
		a.t.Fatalf("the ids do not sort by time: %v", ids)
	}
	at := func(places ...int) string {
		var some []string
		for _, i := range places {
			some = append(some, ids[i])
		}
		return strings.Join(some, " ")
	}
	a.await(address, "*.id", at(4, 3, 2, 1, 0))
	address += "limit=2"
	for query, want := range map[string]string{
		"":                    at(4, 3),
		"&max_id=" + ids[3]:   at(2, 1),
		"&since_id=" + ids[0]: at(4, 3),
		"&since_id=" + ids[3]: at(4),
		"&min_id=" + ids[0]:   at(2, 1),
		"&min_id=" + ids[4]:   "",
		"&min_id=0":           at(1, 0),
		"&min_id=" + ids[0] + "&max_id=" + ids[2]:   at(1),
		"&since_id=" + ids[2] + "&max_id=" + ids[4]: at(3),
	} {
		a.await(address+query, "*.id", want)
	}
	second := a.get(a.get(address).link("next")).has("*.id", at(2, 1))
	a.get(second.link("prev")).has("*.id", at(4, 3))
	if next := a.get(second.link("next")).has("*.id", at(0)).link("next"); next != "" {
		a.t.Errorf("the last page links to %s", next)
	}
}

func TestEveryTimelineIsPagedInBothDirections(t *testing.T) {
	t.Parallel()
	ada, bob := signUp(t, "ada"), signUp(t, "bob")
	bob.post("/api/v1/accounts/"+ada.id+"/follow", nil)
	list := bob.post("/api/v1/lists", object{"title": "one"}).at("id")
	bob.post("/api/v1/lists/"+list+"/accounts", object{"account_ids": []string{ada.id}})
	var ids []string
	for _, tag := range []string{"a", "b", "a", "b", "a"} {
		ids = append(ids, ada.publish("#"+ada.name+" #"+ada.name+tag))
	}
	tag := "/api/v1/timelines/tag/" + ada.name
	for _, address := range []string{
		"/api/v1/timelines/home?", "/api/v1/timelines/list/" + list + "?", "/api/v1/accounts/" + ada.id + "/statuses?", tag + "?", tag + "a?any[]=" + ada.name + "b&",
	} {
		bob.checkPaging(address, ids)
	}
	bob.await(tag+"?all[]="+ada.name+"b", "*.id", ids[3]+" "+ids[1])
	bob.await(tag+"?none[]="+ada.name+"a", "*.id", ids[3]+" "+ids[1])
	bob.await("/api/v1/timelines/public?local=true&limit=1&max_id="+ids[4][:25]+"z", "*.id", ids[4])
	bob.get("/api/v1/timelines/public?remote=true").has("#", 0)
}

func TestAProfilesStatusesAreFiltered(t *testing.T) {
	t.Parallel()
	ada, bob := signUp(t, "ada"), signUp(t, "bob")
	other := bob.publish("hello")
	ada.await(statuses+"?id[]="+other, "#", 1)
	picture := ada.publish("#red", "media_ids", []string{ada.sendPicture("POST", "/api/v2/media", "file").at("id")})
	answer := ada.publish("hi", "in_reply_to_id", other)
	repost := ada.post(statuses+"/"+other+"/reblog", nil).at("id")
	ada.post(statuses+"/"+picture+"/pin", nil)
	ada.post(statuses+"/"+answer+"/pin", nil)
	for query, want := range map[string]string{
		"pinned=true&only_media=true": picture, "pinned=true&tagged=Red": picture, "pinned=true&tagged=123": "",
		"only_media=true": picture, "tagged=Red": picture, "exclude_replies=1": repost + " " + picture, "exclude_reblogs=true&only_media=false": answer + " " + picture,
	} {
		ada.get("/api/v1/accounts/"+ada.id+"/statuses?"+query).has("*.id", want)
	}
}

func TestListsCanBeManaged(t *testing.T) {
	t.Parallel()
	ada, bob := signUp(t, "ada"), signUp(t, "bob")
	ada.await("/api/v1/accounts?id[]="+bob.id, "#", 1)
	id := ada.post("/api/v1/lists", object{"title": "one", "replies_policy": "list"}).at("id")
	list := "/api/v1/lists/" + id
	ada.do("PUT", list, object{"title": "two"}).has("title", "two")
	ada.get("/api/v1/lists").has("*.title", "two")
	ada.post(list+"/accounts", object{"account_ids": []string{bob.id}})
	ada.get(list+"/accounts?limit=0").has("*.id", bob.id)
	ada.get("/api/v1/accounts/"+bob.id+"/lists").has("*.id", id)
	ada.do("DELETE", list+"/accounts?account_ids[]="+bob.id, nil)
	ada.get("/api/v1/accounts/"+bob.id+"/lists").has("#", 0)
	ada.do("DELETE", list, nil)
	ada.try("GET", list, nil).is(404)
}

func TestATimelineShowsEachChangeToItsViewer(t *testing.T) {
	t.Parallel()
	ada, bob := signUp(t, "ada"), signUp(t, "bob")
	id := ada.publish("one")
	ada.post(statuses+"/"+id+"/pin", nil)
	profile := ada.cluster.url() + accounts + ada.id + "/statuses" // the base URL is part of a status
	ada.get(profile).has("0.pinned", true)
	bob.await(profile, "0.id", id).has("0.pinned", false)
	bob.post(statuses+"/"+id+"/bookmark", nil)
	bob.get(profile).has("0.bookmarked", true)
	visitor(t).await(profile, "0.id", id).has("0.bookmarked", false)
	ada.do("PATCH", accounts+"update_credentials", object{"display_name": "Countess"})
	ada.get(profile).has("0.account.display_name", "Countess")
	ada.do("PUT", statuses+"/"+id, object{"status": "two"})
	ada.get(profile).has("0.content", "<p>two</p>")
}

// BenchmarkHome reads 20 posts of different accounts from one node, through both APIs.
func BenchmarkHome(b *testing.B) {
	c := startCluster(b, 1, nil)
	defer c.close()
	reader := c.signUp(b, "reader")
	for range 20 {
		author := c.signUp(b, "author")
		reader.post(accounts+author.id+"/follow", nil)
		author.publish("a post of ordinary length for @" + reader.name + ", with a #hashtag and a few more words")
	}
	reader.await("/api/v1/timelines/home", "#", 20)
	for name, path := range map[string]string{"v1": "/v1/timelines/home?limit=20", "mastodon": "/api/v1/timelines/home"} {
		b.Run(name, func(b *testing.B) {
			r := httptest.NewRequestWithContext(b.Context(), "GET", path, nil)
			r.Header.Set("Authorization", "Bearer "+reader.token)
			r.Header.Set("Accept-Encoding", "gzip")
			b.ReportAllocs()
			for b.Loop() {
				c.nodes[0].Handler().ServeHTTP(httptest.NewRecorder(), r)
			}
		})
	}
}
