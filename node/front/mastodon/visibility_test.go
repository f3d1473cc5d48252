package mastodon_test

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"grapevine/node/front/mastodon"
	"grapevine/services/social"
)

// subject says what the visibility test substitutes into a route.
type subject int

const (
	nothing     subject = iota // the route is requested once
	hiddenThing                // each id that is hidden from the viewer; the reply must equal that for an unused id
	anyPost                    // like hiddenThing, and also each post that the viewer may see
	theAuthor                  // the id of the account that has the secrets
	theTag                     // the hashtag in all its posts
	elsewhere                  // the route is not requested, for the reason given
)

// visibilityRule covers routes that are tested in the same way. Routes are separated by commas and
// are relative to /api/v1/ unless they begin with a slash. In the query, ID stands for the subject.
type visibilityRule struct {
	subject
	method, routes, query string
}

var visibilityRules = []visibilityRule{
	{anyPost, "GET", "statuses/{id}, statuses/{id}/context, statuses/{id}/history, statuses/{id}/source, statuses/{id}/quotes", ""},
	{anyPost, "GET", "statuses/{id}/favourited_by, statuses/{id}/reblogged_by, polls/{id}, statuses, accounts", "id[]=ID"},
	{hiddenThing, "POST", "statuses/{id}/favourite, statuses/{id}/unfavourite, statuses/{id}/reblog, statuses/{id}/unreblog", ""},
	{hiddenThing, "POST", "statuses/{id}/bookmark, statuses/{id}/unbookmark, statuses/{id}/pin, statuses/{id}/unpin, polls/{id}/votes", "choices[]=0"},
	{hiddenThing, "POST", "statuses", "status=x&in_reply_to_id=ID"},
	{hiddenThing, "POST", "statuses", "status=x&quoted_status_id=ID"},
	{hiddenThing, "POST", "statuses/{id}/quotes/{quote}/revoke, statuses/{id}/reblog", "visibility=private"},
	{hiddenThing, "PUT", "statuses/{id}/interaction_policy", "quote_approval_policy=nobody"},
	{hiddenThing, "POST", "statuses", "media_ids[]=ID"},
	{hiddenThing, "POST", "reports", "account_id=AUTHOR&status_ids[]=ID"},
	{hiddenThing, "POST", "lists/{id}/accounts", "account_ids[]=AUTHOR"},
	{hiddenThing, "GET", "media/{id}, scheduled_statuses/{id}, lists/{id}, lists/{id}/accounts, timelines/list/{id}", ""},
	{hiddenThing, "PUT", "statuses/{id}, media/{id}, scheduled_statuses/{id}, lists/{id}", "status=x&description=x&title=x&scheduled_at=2001-01-01T00:00:00Z"},
	{hiddenThing, "DELETE", "statuses/{id}, media/{id}, scheduled_statuses/{id}, lists/{id}, lists/{id}/accounts", "account_ids[]=AUTHOR"},
	{hiddenThing, "POST", "statuses/{id}/mute, statuses/{id}/unmute, conversations/{id}/read, conversations/{id}/unread", ""},
	{hiddenThing, "GET", "notifications/{id}, /api/v2/notifications/{id}, /api/v2/notifications/{id}/accounts", ""},
	{hiddenThing, "POST", "notifications/{id}/dismiss, /api/v2/notifications/{id}/dismiss", ""},
	{hiddenThing, "GET", "notifications/requests/{id}", ""},
	{hiddenThing, "POST", "notifications/requests/{id}/accept, notifications/requests/{id}/dismiss, notifications/requests/accept, notifications/requests/dismiss", "id[]=ID"},
	{hiddenThing, "GET", "filters/{id}, /api/v2/filters/{id}, /api/v2/filters/{id}/{part}, /api/v2/filters/keywords/{id}, /api/v2/filters/statuses/{id}", ""},
	{hiddenThing, "POST", "/api/v2/filters/{id}/keywords, /api/v2/filters/{id}/statuses", "keyword=x&status_id=ID"},
	{hiddenThing, "PUT", "filters/{id}, /api/v2/filters/{id}, /api/v2/filters/keywords/{id}", "phrase=x&keyword=x&title=x"},
	{hiddenThing, "PATCH", "filters/{id}, /api/v2/filters/{id}, /api/v2/filters/keywords/{id}", "phrase=x&keyword=x&title=x"},
	{hiddenThing, "DELETE", "conversations/{id}, filters/{id}, /api/v2/filters/{id}, /api/v2/filters/keywords/{id}, /api/v2/filters/statuses/{id}", ""},

	{theAuthor, "GET", "accounts/{id}, accounts/{id}/statuses, accounts/{id}/followers, accounts/{id}/following, accounts/{id}/lists", ""},
	{theAuthor, "GET", "accounts/{id}/statuses", "pinned=true"},
	{theAuthor, "GET", "accounts/{id}/statuses", "only_media=true"},
	{theAuthor, "GET", "accounts/relationships, accounts/familiar_followers", "id[]=ID"},
	{theAuthor, "GET", "accounts/{id}/endorsements, endorsements, accounts/relationships", "id[]=ID&with_suspended=true"},
	{theAuthor, "POST", "accounts/{id}/endorse, accounts/{id}/unendorse, accounts/{id}/pin, accounts/{id}/unpin, accounts/{id}/note", ""},
	{theAuthor, "DELETE", "suggestions/{id}", ""},
	{theAuthor, "POST", "accounts/{id}/follow, accounts/{id}/unfollow, accounts/{id}/block, accounts/{id}/unblock, accounts/{id}/mute, accounts/{id}/unmute", ""},
	{theAuthor, "POST", "accounts/{id}/remove_from_followers, follow_requests/{id}/authorize, follow_requests/{id}/reject", ""},
	{theTag, "GET", "timelines/tag/{tag}, tags/{id}, /.well-known/webfinger, /api/v2/search, accounts/search, accounts/lookup", "q=ID&acct=ID&resource=ID"},
	{theTag, "POST", "tags/{id}/follow, tags/{id}/unfollow", ""},
	{theTag, "POST", "featured_tags, tags/{id}/feature, tags/{id}/unfeature", "name=ID"},
	{theTag, "DELETE", "featured_tags/{id}", ""},
	{theAuthor, "GET", "accounts/{id}/featured_tags", ""},
	{nothing, "GET", "featured_tags, featured_tags/suggestions, profile, emails/check_confirmation", ""},
	{nothing, "POST", "emails/confirmations", ""},
	{nothing, "PUT", "profile", ""},
	{nothing, "PATCH", "profile", ""},

	{nothing, "GET", "timelines/home, timelines/public, favourites, bookmarks, scheduled_statuses, lists, blocks, mutes, follow_requests, followed_tags", ""},
	{nothing, "GET", "accounts/verify_credentials, preferences, directory, trends, trends/tags, suggestions, /api/v2/suggestions, apps/verify_credentials", ""},
	{nothing, "GET", "instance, /api/v2/instance, instance/rules, instance/extended_description, instance/activity, streaming/health, /oauth/userinfo", ""},
	{nothing, "GET", "/.well-known/host-meta, /.well-known/nodeinfo, /.well-known/oauth-authorization-server, /nodeinfo/2.0, /nodeinfo/2.0.json, /nodeinfo/2.1, /nodeinfo/2.1.json", ""},
	{nothing, "GET", "/health, /avatars/original/missing.png, /headers/original/missing.png", ""},
	{nothing, "POST", "accounts, lists, media, /api/v2/media, /oauth/userinfo", ""},
	{nothing, "GET", "notifications, notifications/unread_count, notifications/requests, notifications/requests/merged, conversations, markers, push/subscription", ""},
	{nothing, "GET", "/api/v2/notifications, /api/v2/notifications/unread_count, /api/v2/notifications/policy, filters, /api/v2/filters", ""},
	{nothing, "POST", "notifications/clear, /api/v2/notifications/clear, markers, push/subscription, filters, /api/v2/filters", ""},
	{nothing, "GET", "notifications/policy, domain_blocks", ""},
	{nothing, "POST", "domain_blocks", "domain=far.example"},
	{nothing, "DELETE", "domain_blocks", "domain=far.example"},
	{nothing, "PATCH", "notifications/policy", ""},
	{nothing, "PUT", "notifications/policy, /api/v2/notifications/policy, push/subscription", ""},
	{nothing, "PATCH", "accounts/update_credentials, /api/v2/notifications/policy, push/subscription", ""},
	{nothing, "DELETE", "profile/avatar, profile/header, push/subscription", ""},

	// TestTrendsShowOnlyWhatTheViewerMaySee covers what only a cluster with cards can show.
	{nothing, "GET", "trends/statuses, trends/links, admin/trends/statuses, admin/trends/links, admin/trends/links/publishers, admin/trends/tags", ""},
	{hiddenThing, "GET", "timelines/link", "url=ID"},
	{hiddenThing, "POST", "admin/trends/statuses/{id}/approve, admin/trends/statuses/{id}/reject, admin/trends/links/{id}/approve, admin/trends/links/{id}/reject", ""},
	{theTag, "POST", "admin/trends/tags/{id}/approve, admin/trends/tags/{id}/reject", ""},

	// A scheduled announcement and a report are among the secrets, and no viewer is a moderator.
	{nothing, "GET", "announcements, admin/accounts, /api/v2/admin/accounts, admin/reports", ""},
	{hiddenThing, "GET", "admin/accounts/{id}, admin/reports/{id}", ""},
	{hiddenThing, "POST", "announcements/{id}/dismiss, admin/accounts/{id}/action, admin/accounts/{id}/approve, admin/accounts/{id}/reject", "type=none"},
	{hiddenThing, "POST", "admin/accounts/{id}/enable, admin/accounts/{id}/unsilence, admin/accounts/{id}/unsuspend, admin/accounts/{id}/unsensitive", ""},
	{hiddenThing, "POST", "admin/reports/{id}/assign_to_self, admin/reports/{id}/unassign, admin/reports/{id}/resolve, admin/reports/{id}/reopen", ""},
	{hiddenThing, "PUT", "announcements/{id}/reactions/{name}, admin/reports/{id}", "category=spam"},
	{hiddenThing, "PATCH", "admin/reports/{id}", "category=spam"},
	{hiddenThing, "DELETE", "announcements/{id}/reactions/{name}, admin/accounts/{id}", ""},
	{nothing, "GET", "admin/domain_blocks, admin/domain_allows", ""},
	{nothing, "POST", "admin/domain_blocks, admin/domain_allows", "domain=far.example"},
	{hiddenThing, "GET", "admin/domain_blocks/{id}, admin/domain_allows/{id}", ""},
	{hiddenThing, "PUT", "admin/domain_blocks/{id}", "severity=silence"},
	{hiddenThing, "PATCH", "admin/domain_blocks/{id}", "severity=silence"},
	{hiddenThing, "DELETE", "admin/domain_blocks/{id}, admin/domain_allows/{id}", ""},
	{nothing, "GET", "admin/ip_blocks, admin/email_domain_blocks, admin/canonical_email_blocks", ""},
	{nothing, "POST", "admin/ip_blocks, admin/email_domain_blocks, admin/canonical_email_blocks, admin/canonical_email_blocks/test, admin/measures", "email=a@b.example"},
	{hiddenThing, "GET", "admin/ip_blocks/{id}, admin/email_domain_blocks/{id}, admin/canonical_email_blocks/{id}", ""},
	{hiddenThing, "DELETE", "admin/ip_blocks/{id}, admin/email_domain_blocks/{id}, admin/canonical_email_blocks/{id}", ""},
	{hiddenThing, "PUT", "admin/ip_blocks/{id}", ""},
	{hiddenThing, "PATCH", "admin/ip_blocks/{id}", ""},

	// These have the same reply for everyone.
	{nothing, "GET", "custom_emojis", ""},
	{nothing, "GET", "accounts/{id}/identity_proofs, peers/search, instance/peers, instance/domain_blocks", ""},
	{nothing, "GET", "instance/languages, instance/translation_languages, instance/privacy_policy, instance/terms_of_service, instance/terms_of_service/{date}", ""},
	{nothing, "POST", "collections", ""},
	{nothing, "POST", "statuses/{id}/translate", ""},

	// The tests of OAuth and of streaming cover these.
	{elsewhere, "GET", "/oauth/authorize, streaming, streaming/{stream...}", ""},
	{elsewhere, "POST", "/oauth/authorize, /oauth/token, /oauth/revoke, apps", ""},
}

func (r visibilityRule) paths() []string { return fullPaths(r.routes) }

func fullPaths(routes string) []string {
	paths := strings.Split(routes, ", ")
	for i, path := range paths {
		if !strings.HasPrefix(path, "/") {
			paths[i] = "/api/v1/" + path
		}
	}
	return paths
}

func TestEveryRouteHasAVisibilityRule(t *testing.T) {
	routes := mastodon.Routes()
	left := maps.Clone(routes)
	for _, rule := range visibilityRules {
		for _, path := range rule.paths() {
			if _, exists := routes[rule.method+" "+path]; !exists {
				t.Errorf("there is a rule for %s %s, and no such route", rule.method, path)
			}
			delete(left, rule.method+" "+path)
		}
	}
	for _, pattern := range slices.Sorted(maps.Keys(left)) {
		t.Errorf("%s has no rule: add it to visibilityRules", pattern)
	}
}

// secret is an object that the author created. Its id and its mark, a word in its text, must reach
// only its readers.
type secret struct {
	id, mark string
	post     bool
	readers  []string
}

// secrets holds an author, viewers named after their relation to the author, and the author's
// objects.
type secrets struct {
	author  *app
	viewers map[string]*app
	all     []secret
}

func makeSecrets(t *testing.T) *secrets {
	t.Helper()
	ada := signUp(t, "author")
	w := &secrets{author: ada, viewers: map[string]*app{"visitor": visitor(t)}}
	for _, name := range []string{"stranger", "follower", "mentioned", "blocked"} {
		w.viewers[name] = signUp(t, name)
	}
	follower, mentioned, blocked := w.viewers["follower"], w.viewers["mentioned"], w.viewers["blocked"]
	follower.post(accounts+ada.id+"/follow", nil)
	blocked.post(accounts+ada.id+"/follow", nil)
	ada.await(accounts+ada.id+"/followers", "#", 2)

	add := func(name string, post bool, readers string, create func(mark string) string) string {
		mark := name + "of" + ada.name
		id := create(mark)
		w.all = append(w.all, secret{id, mark, post, strings.Fields(readers)})
		return id
	}
	write := func(name, readers string, more ...any) string {
		return add(name, true, readers, func(mark string) string { return ada.publish(mark+" @"+mentioned.name+" #"+ada.name, more...) })
	}
	upload := func(mark string) string {
		return ada.sendPicture("POST", "/api/v2/media", "file", "description", mark).is(200).at("id")
	}
	const everyone = "visitor stranger follower mentioned"
	public := write("public", everyone)
	write("unlisted", everyone, "visibility", "unlisted")
	private := write("private", "follower mentioned", "visibility", "private", "in_reply_to_id", public, "quoted_status_id", public,
		"media_ids", []string{add("picture", false, "follower mentioned", upload)}, "poll", object{"options": []string{"a", "b"}, "expires_in": 3600})
	ada.post(statuses+"/"+private+"/pin", nil)
	follower.post(statuses+"/"+private+"/favourite", nil)
	direct := write("direct", "mentioned", "visibility", "direct", "in_reply_to_id", public)
	answer := write("answer", everyone, "visibility", "public", "in_reply_to_id", private)
	ada.do("DELETE", statuses+"/"+write("deleted", "", "in_reply_to_id", public), nil)
	w.all[len(w.all)-1].post = false
	add("report", false, "", func(mark string) string {
		return ada.post("/api/v1/reports", object{"account_id": follower.id, "comment": mark}).at("id")
	})
	add("announcement", false, "", func(mark string) string {
		return must(ada.cluster.asOperator().CreateAnnouncement(t.Context(), social.NewAnnouncement{Text: mark, PublishAt: new(time.Now().Add(time.Hour))})).ID
	})
	add("upload", false, "", upload)
	add("scheduled", false, "", func(mark string) string { return ada.publish(mark, "scheduled_at", time.Now().Add(time.Hour)) })
	add("list", false, "", func(mark string) string { return ada.post("/api/v1/lists", object{"title": mark}).at("id") })
	add("note", false, "", func(mark string) string {
		ada.post(accounts+follower.id+"/note", object{"comment": mark})
		return social.NewID(0, time.Now()) // a note has no id
	})
	var made reply
	filter := add("filter", false, "", func(mark string) string {
		made = ada.post("/api/v2/filters", object{"title": mark, "context": []string{"home"}, "keywords_attributes": []object{{"keyword": mark}}})
		return made.at("id")
	})
	add("keyword", false, "", func(string) string { return made.at("keywords.0.id") })
	add("filtered", false, "", func(string) string {
		return ada.post("/api/v2/filters/"+filter+"/statuses", object{"status_id": public}).at("id")
	})
	add("notification", false, "", func(string) string { return ada.await("/api/v1/notifications?types[]=favourite", "#", 1).at("0.id") })
	add("conversation", false, "mentioned", func(string) string { return ada.await("/api/v1/conversations", "#", 1).at("0.id") })
	ada.do("PATCH", "/api/v2/notifications/policy", object{"for_not_following": "filter"})
	add("request", false, "", func(mark string) string {
		signUp(t, "sender").publish(mark+" @"+ada.name, "visibility", "direct")
		return ada.await("/api/v1/notifications/requests", "#", 1).at("0.id")
	})
	ada.post(accounts+blocked.id+"/block", nil)

	// Wait for the asynchronous effects that could leak.
	follower.await("/api/v1/timelines/home", "#", 4)
	mentioned.await(statuses+"/"+public+"/context", "descendants.*.id", private+" "+answer+" "+direct)
	follower.await("/api/v2/search?q=privateof"+ada.name, "statuses.*.id", private)
	blocked.await(accounts+"relationships?id="+ada.id, "0.blocked_by", true)
	return w
}

func TestNoRouteLeaksHiddenData(t *testing.T) {
	t.Parallel()
	w := makeSecrets(t)
	for name, viewer := range w.viewers {
		for _, s := range w.all {
			if s.post && slices.Contains(s.readers, name) {
				viewer.get(statuses + "/" + s.id)
			}
		}
	}
	// Changes to the relation with the author come last, since they change what the viewer may see.
	for _, relating := range []bool{false, true} {
		for _, rule := range visibilityRules {
			if rule.subject == elsewhere || relating != (rule.subject == theAuthor && rule.method != "GET") {
				continue
			}
			for _, path := range rule.paths() {
				for name := range w.viewers {
					w.check(t, name, rule, path)
				}
			}
		}
	}
}

var wildcard = regexp.MustCompile(`\{.*?\}`)

// check requests a route as a viewer, for every subject of its rule.
func (w *secrets) check(t *testing.T, name string, rule visibilityRule, path string) {
	t.Helper()
	hidden := slices.DeleteFunc(slices.Clone(w.all), func(s secret) bool { return slices.Contains(s.readers, name) })
	ask := func(id string) (status int, body string) {
		query := strings.NewReplacer("=ID", "="+id, "=AUTHOR", "="+w.author.id).Replace(rule.query)
		got := w.viewers[name].try(rule.method, wildcard.ReplaceAllString(strings.Replace(path, "{part}", "keywords", 1), id)+"?"+query, nil)
		said := strings.ReplaceAll(string(got.body)+got.header.Get("Link"), id, "ID")
		for _, s := range hidden {
			if strings.Contains(said, s.id) || strings.Contains(said, s.mark) {
				t.Errorf("%s tells %s of %s: %s", got.asked, name, s.mark, said)
			}
		}
		if got.status >= 500 {
			t.Errorf("%s as %s: %d %s", got.asked, name, got.status, said)
		}
		return got.status, said
	}
	slot, _ := social.SlotOf(w.author.id)
	unused := social.NewID(slot, time.Now())
	switch {
	case name == "visitor" && mastodon.Routes()[rule.method+" "+path]:
		if status, _ := ask(unused); status != 401 {
			t.Errorf("%s %s without a token: %d", rule.method, path, status)
		}
	case rule.subject == theAuthor:
		ask(w.author.id)
	case rule.subject == theTag:
		ask(w.author.name)
	case rule.subject == nothing:
		ask(unused)
	default:
		wantStatus, want := ask(unused)
		for _, s := range w.all {
			if path == "/api/v1/reports" && s.post && slices.Contains(s.readers, "visitor") {
				ask(s.id) // a block does not prevent reports, but they must show nothing
			} else if !slices.Contains(s.readers, name) {
				if status, got := ask(s.id); status != wantStatus || got != want {
					t.Errorf("%s %s tells %s that %s exists: %d %s, and for an unused id %d %s", rule.method, path, name, s.mark, status, got, wantStatus, want)
				}
			} else if s.post && rule.subject == anyPost {
				ask(s.id)
			}
		}
	}
}
