package federation_test

import (
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"grapevine/services/federation"
	"grapevine/services/platform/text"
	"grapevine/services/social"
	"grapevine/testnet/fediverse"
	"grapevine/testnet/simcluster"
)

// neighbourhood has the members ada and bob, and a remote bob whom ada follows.
type neighbourhood struct {
	*neighbours
	ada, bob *account
	remote   *fediverse.Account
	id       string // of remote
}

// The steps share a cluster, because deriving keys is slow.
func TestRemoteAccountsAndPostsWorkLikeLocalOnesInBothAPIs(t *testing.T) {
	t.Parallel()
	withNeighbours(t, scattered, func(n *neighbours) {
		w := &neighbourhood{neighbours: n, ada: n.SignUp(0, "ada"), bob: n.SignUp(0, "bob"), remote: n.far.NewAccount("bob")}
		w.remote.Actor["summary"] = "<p>friend of @ada</p>"
		w.far.Publish(w.remote.Actor)
		w.accountsAreFound()
		w.Expect(http.StatusNoContent, 0, w.ada, "PUT", "/v1/users/me/following/@"+w.remote.Address, nil, nil)
		w.accept(w.ada, w.remote)
		mine, theirs := w.timelinesDifferByOrigin()
		w.onlyMembersAreCounted()
		w.postsAreFound(mine, theirs)
		w.readersChooseWhatTheySee(theirs)
		w.directRepliesJoinTheirConversation()
		w.appsGetPollsAndMedia()
		w.limitedQuotesAwaitApproval(theirs)
		w.remoteAccountsHaveNoAccess()
		w.moderatorsAct(theirs)
	})
}

func (w *neighbourhood) accountsAreFound() {
	const search = "/api/v2/search?type=accounts&q="
	w.answers(w.ada, search+"@bob@far.example", "accounts.acct")
	w.answers(nil, search+"@bob@far.example&resolve=true", "accounts.acct")
	if fetched := w.far.Fetched(); len(fetched) > 0 {
		w.T.Errorf("without resolve or an account, the other server was asked for %q", fetched)
	}
	w.answers(w.ada, search+"@bob@far.example&resolve=true", "accounts.acct", "bob@far.example")
	w.answers(w.ada, search+"@nobody@far.example&resolve=true", "accounts.acct")
	w.answers(w.ada, search+"@bob@down.example&resolve=true", "accounts.acct")
	w.id = w.resolve(w.ada, w.remote.URI).User.ID

	const lookup = "/api/v1/accounts/lookup?acct=Bob@far.example"
	for member, want := range map[string]string{"id": w.id, "username": "bob", "url": "https://far.example/@bob", "uri": w.remote.URI, "note": "<p>friend of @ada</p>"} {
		w.answers(nil, lookup, member, want)
	}
	w.answers(nil, "/v1/users/@bob@far.example", "origin.domain", "far.example")
	w.answers(nil, "/v1/search?type=users&q=bob", "items.username", "bob", "bob@far.example")
	w.answers(w.ada, "/api/v1/accounts/search?q=bob@fa", "acct", "bob@far.example")
	w.answers(nil, "/v1/search?type=users&q=example", "items.username")
	w.answers(w.ada, search+neighbourURI(w.bob)+"&resolve=true", "accounts.acct", "bob")

	w.Expect(http.StatusOK, 0, w.bob, "PATCH", "/v1/users/me", map[string]bool{"unsearchable": true}, nil)
	w.answers(w.ada, search+"@bob@tea.example&resolve=true", "accounts.acct", "bob@far.example")
	w.Expect(http.StatusOK, 0, w.bob, "PATCH", "/v1/users/me", map[string]bool{"unsearchable": false}, nil)

	longest := "@" + strings.Repeat("x", text.MaxAddress-len("@far.example")) + "@far.example"
	w.rejects(http.StatusNotFound, "there is no user", w.ada, "PUT", "/v1/users/me/following/"+longest, nil)
}

func (w *neighbourhood) timelinesDifferByOrigin() (mine, theirs string) {
	stream := w.streamed(0, w.ada.Session.Token, "home,public,public:local,public:remote,tag:tea,tag:tea:local", func() {
		mine = w.Post(0, w.bob, "near #tea")
		time.Sleep(5 * time.Millisecond) // posts sort by the millisecond
		theirs = w.create(w.ada, w.remote, inboundWith(w.remote.Note("<p>distant #tea</p>"), "tag", declaredTag("tea"))).ID
	})
	for _, path := range []string{"/timelines/public", "/timelines/tags/tea"} {
		w.Shows(0, nil, "/v1"+path, theirs, mine)
		w.Shows(0, nil, "/v1"+path+"?origin=local", mine)
		w.Shows(0, nil, "/v1"+path+"?origin=remote", theirs)
		path = "/api/v1" + strings.Replace(path, "tags", "tag", 1)
		w.answers(nil, path, "id", theirs, mine)
		w.answers(nil, path+"?local=true", "id", mine)
		w.answers(nil, path+"?remote=true", "id", theirs)
	}
	want := []string{
		"home distant #tea", "public distant #tea", "public near #tea", "public:local near #tea", "public:remote distant #tea",
		"tag:tea distant #tea", "tag:tea near #tea", "tag:tea:local near #tea",
	}
	var got []string
	for line := range strings.Lines(stream) {
		var event struct{ Channel, Text string }
		if json.Unmarshal([]byte(strings.TrimPrefix(line, "data: ")), &event) == nil && event.Text != "" {
			got = append(got, event.Channel+" "+event.Text)
		}
	}
	if slices.Sort(got); !slices.Equal(slices.Compact(got), want) {
		w.T.Errorf("the stream has %q, want %q", got, want)
	}
	return mine, theirs
}

func (w *neighbourhood) onlyMembersAreCounted() {
	w.answers(nil, "/api/v1/directory", "acct", "bob", "ada")
	w.answers(nil, "/v1/users", "items.username", "bob", "ada")
	w.answers(nil, "/nodeinfo/2.0", "protocols", "activitypub")
	w.answers(nil, "/nodeinfo/2.0", "usage.users.total", "2")
	w.answers(nil, "/nodeinfo/2.0", "usage.localPosts", "1")
	w.answers(nil, "/api/v1/instance", "stats.user_count", "2")
	w.answers(simcluster.TheOperator(), "/v1/cluster/insights?by=month", "periods.posts", append(slices.Repeat([]string{"0"}, 11), "1")...)
}

func (w *neighbourhood) postsAreFound(mine, theirs string) {
	w.answers(w.bob, "/v1/search?q=distant", "items.post.text", "distant #tea")
	w.answers(nil, "/v1/search?q=tea&author=@bob@far.example", "items.post.id", theirs)
	uri := neighbourBase + federation.PostsPath + mine
	w.answers(nil, "/api/v1/statuses/"+mine, "uri", uri)
	for _, link := range []string{uri, neighbourBase + "/@bob/" + mine} {
		w.answers(w.ada, "/api/v2/search?resolve=true&q="+url.QueryEscape(link), "statuses.id", mine)
		if found := w.resolve(w.ada, link); found.Post == nil || found.Post.ID != mine {
			w.T.Errorf("%s leads to %+v", link, found)
		}
	}
	for _, id := range []string{theirs, mine} {
		w.Expect(http.StatusNoContent, 0, w.ada, "PUT", "/v1/posts/"+id+"/like", nil, nil)
	}
	w.answers(nil, "/api/v1/trends/statuses", "id", mine)
	w.answers(nil, "/api/v1/tags/tea", "history.uses", "1", "0", "0", "0", "0", "0", "0")
}

func (w *neighbourhood) readersChooseWhatTheySee(theirs string) {
	const federated, address = "/v1/timelines/public?origin=remote", "/@bob@far.example"
	var list social.List
	w.Expect(http.StatusCreated, 0, w.bob, "POST", "/v1/lists", textFields{"title": "abroad"}, &list)
	w.Expect(http.StatusNoContent, 0, w.bob, "PUT", "/v1/lists/"+list.ID+"/members"+address, nil, nil)
	w.answers(w.bob, "/api/v1/timelines/list/"+list.ID, "id", theirs)
	w.Expect(http.StatusNoContent, 0, w.bob, "PUT", "/v1/users/me/following/@ada", nil, nil)
	w.answers(w.bob, "/v1/users/me/suggestions", "items.user.username", w.remote.Address)
	for _, relation := range []string{"mutes", "blocks"} {
		w.Expect(http.StatusNoContent, 0, w.bob, "PUT", "/v1/users/me/"+relation+address, nil, nil)
		w.Shows(0, w.bob, federated)
		w.answers(w.bob, "/api/v1/"+relation, "acct", w.remote.Address)
		w.Expect(http.StatusNoContent, 0, w.bob, "DELETE", "/v1/users/me/"+relation+address, nil, nil)
		w.Shows(0, w.bob, federated, theirs)
	}
	w.Expect(http.StatusOK, 0, w.bob, "POST", "/api/v2/filters", map[string]any{
		"title": "far", "context": []string{"public"}, "keywords_attributes": []textFields{{"keyword": "distant"}},
	}, nil)
	w.answers(w.bob, "/api/v1/timelines/public?remote=true", "filtered.filter.title", "far")
}

func (w *neighbourhood) directRepliesJoinTheirConversation() {
	var question social.Post
	w.Expect(http.StatusCreated, 0, w.ada, "POST", "/v1/posts", map[string]any{"text": "tea?", "visibility": "direct", "to": []string{"@bob@far.example"}}, &question)
	time.Sleep(time.Second)
	reply := w.remote.Note("<p>yes</p>")
	reply["to"], reply["cc"], reply["inReplyTo"] = []string{neighbourURI(w.ada)}, []string{}, neighbourBase+federation.PostsPath+question.ID
	reply["tag"] = []fediverse.Doc{{"type": "Mention", "href": neighbourURI(w.ada), "name": "@ada@tea.example"}}
	answer := w.create(w.ada, w.remote, reply)
	for member, want := range map[string]string{"last_status.id": answer.ID, "accounts.acct": w.remote.Address, "unread": "true", "last_status.mentions.acct": "ada"} {
		w.answers(w.ada, "/api/v1/conversations", member, want)
	}
	w.answers(w.ada, "/api/v1/statuses/"+question.ID, "mentions.url", "https://far.example/@bob")
	w.answers(w.ada, "/api/v1/notifications?types[]=mention", "account.acct", w.remote.Address)
	w.rejects(http.StatusNotFound, "", w.bob, "GET", "/v1/resolve?q="+url.QueryEscape(answer.Origin.URI), nil)
}

func (w *neighbourhood) appsGetPollsAndMedia() {
	note := w.remote.Note("<p>which?</p>")
	note["type"], note["oneOf"] = "Question", []fediverse.Doc{{"type": "Note", "name": "green"}, {"type": "Note", "name": "black"}}
	status := "/api/v1/statuses/" + w.create(w.ada, w.remote, note).ID
	w.answers(nil, status, "poll.expires_at", "<nil>")
	w.answers(nil, status, "poll.expired", "false")
	w.answers(nil, status+"/history", "poll.expires_at", "<nil>")

	note = w.remote.Note("<p>look</p>")
	note["attachment"] = []fediverse.Doc{
		{"type": "Document", "mediaType": "image/png", "url": "https://far.example/a.png"}, {"type": "Document", "mediaType": "video/mp4", "url": "https://far.example/b.mp4"},
	}
	p := w.create(w.ada, w.remote, note)
	status, files := "/api/v1/statuses/"+p.ID, neighbourBase+"/v1/media/"
	w.answers(nil, status, "media_attachments.type", "image", "video")
	w.answers(nil, status, "media_attachments.url", files+p.Media[0].ID+"/original", files+p.Media[1].ID+"/original")
	w.answers(nil, status, "media_attachments.preview_url", files+p.Media[0].ID+"/preview", neighbourBase+"/headers/original/missing.png")
	w.answers(nil, status, "media_attachments.meta.original.aspect") // apps divide by it
	w.answers(nil, status, "media_attachments.remote_url", "https://far.example/a.png", "https://far.example/b.mp4")
}

func (w *neighbourhood) limitedQuotesAwaitApproval(unlimited string) {
	quote := func(id string) (made social.Post) {
		w.Expect(http.StatusCreated, 0, w.ada, "POST", "/v1/posts", textFields{"text": "see", "quote": id}, &made)
		return made
	}
	w.answers(nil, "/api/v1/statuses/"+quote(unlimited).ID, "quote.state", "accepted")

	note := w.remote.Note("<p>for friends to quote</p>")
	note["interactionPolicy"] = fediverse.Doc{"canQuote": fediverse.Doc{"automaticApproval": []string{w.remote.Followers}}}
	limited := w.create(w.ada, w.remote, note)
	status := "/api/v1/statuses/" + quote(limited.ID).ID
	w.answers(nil, status, "quote.state", "pending")
	w.answers(nil, status, "quote.quoted_status", "<nil>")
	request := w.sent("QuoteRequest", limited.Origin.URI)
	accept := w.remote.Activity("Accept", fediverse.Doc{"id": request.ID, "type": "QuoteRequest", "actor": neighbourURI(w.ada), "object": limited.Origin.URI})
	accept["result"] = w.far.NewID()
	if code, body := w.remote.Send(w.T.Context(), neighbourBase+federation.InboxPath, accept); code != http.StatusAccepted {
		w.T.Fatalf("%d %s", code, body)
	}
	w.answers(nil, status, "quote.quoted_status.id", limited.ID)
	w.answers(nil, status, "quote.state", "accepted")
}

func (w *neighbourhood) remoteAccountsHaveNoAccess() {
	const elsewhere = "on another server"
	op := simcluster.TheOperator()
	for _, name := range []string{w.remote.Address, w.id} {
		if _, code := w.LogIn(0, name, "a long password"); code != http.StatusUnauthorized {
			w.T.Errorf("a login as %s gets %d", name, code)
		}
	}
	var channel social.Channel
	w.Expect(http.StatusCreated, 0, w.ada, "POST", "/v1/channels", textFields{"title": "family"}, &channel)
	w.rejects(http.StatusUnprocessableEntity, elsewhere, w.ada, "PUT", "/v1/channels/"+channel.Name+"/members/"+w.id, nil)
	w.rejects(http.StatusUnprocessableEntity, elsewhere, op, "PATCH", "/v1/community", textFields{"contact_user": w.id})
	w.rejects(http.StatusConflict, elsewhere, op, "PUT", "/v1/users/"+w.id+"/role", textFields{"role": "moderator"})
	w.rejects(http.StatusConflict, elsewhere, op, "POST", "/v1/moderation/users/"+w.id+"/reset", nil)
	w.rejects(http.StatusConflict, elsewhere, op, "POST", "/v1/moderation/actions", textFields{"action": "warn", "user": w.id, "reason": "loud"})
}

func (w *neighbourhood) moderatorsAct(theirs string) {
	const members, admin, federated = "/v1/moderation/users", "/api/v2/admin/accounts", "/v1/timelines/tags/tea?origin=remote"
	op := simcluster.TheOperator()
	act := func(action, field, subject string) {
		w.T.Helper()
		w.Expect(http.StatusCreated, 0, op, "POST", "/v1/moderation/actions", textFields{"action": action, field: subject, "reason": "loud"}, nil)
	}
	w.Expect(http.StatusOK, 0, op, "PUT", "/v1/users/@ada/role", textFields{"role": "admin"}, nil)
	w.answers(op, members+"?q=bob", "items.username", "bob")
	w.answers(op, members+"?q=bob&origin=remote", "items.username", w.remote.Address)
	w.answers(op, members+"?q=@bob@far.example", "items.username", w.remote.Address)
	w.answers(w.ada, admin, "domain", "<nil>", "<nil>")
	w.answers(w.ada, admin+"?by_domain=near.example", "domain")
	for _, target := range []string{admin + "?origin=remote", admin + "?origin=remote&min_id=0", admin + "?by_domain=Far.example", "/api/v1/admin/accounts?remote=true"} {
		w.answers(w.ada, target, "domain", "far.example")
		w.answers(w.ada, target, "username", "bob")
	}

	var report struct{ Forwarded bool }
	w.Expect(http.StatusOK, 0, w.bob, "POST", "/api/v1/reports", map[string]any{
		"account_id": w.id, "status_ids": []string{theirs}, "forward": true, "forward_to_domains": []string{"far.example"},
	}, &report)
	if !report.Forwarded {
		w.T.Error("the report is not forwarded")
	}
	w.answers(w.ada, "/api/v1/admin/reports", "target_account.domain", "far.example")

	act("mark_sensitive", "post", theirs)
	w.answers(nil, "/api/v1/statuses/"+theirs, "sensitive", "true")
	for _, action := range []string{"silence", "suspend"} {
		act(action, "user", "@"+w.remote.Address)
		w.Shows(0, nil, federated)
		act("restore", "user", "@"+w.remote.Address)
		w.Shows(0, nil, federated, theirs)
	}
	act("remove", "post", theirs)
	w.Shows(0, nil, federated)
	act("delete", "user", w.id)
	w.Shows(0, nil, "/v1/timelines/public?origin=remote")
	w.answers(w.ada, "/v1/users/me/following", "items.username")
	w.rejects(http.StatusNotFound, "", w.ada, "GET", "/v1/resolve?q=@bob@far.example", nil)
}
