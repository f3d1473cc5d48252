package costs_test

import (
	"bytes"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"time"

	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/testnet/fediverse"
)

// kind is a kind of request. A write acts on another object in each turn.
type kind struct {
	name    string // of at most 20 characters
	request func(*world, turn) request
	before  func(*world, turn) // happens just before the request, and is not counted; may be nil
	quiet   time.Duration      // passes without traffic before the request
}

// request is a request of an account.
type request struct {
	*http.Request
	account string
}

// kinds returns the rows of the table. "app" stands for the Mastodon API.
func kinds() []kind {
	const home, notifications = "GET /api/v1/timelines/home?limit=20", "GET /api/v1/notifications?limit=20"
	return []kind{
		// The requests of a visit.
		api("app home", home),
		api("app home, page 2", home+"&max_id={older}"),
		api("app home, read on", home+"&max_id={older}").after(memberReads(home)),
		api("app home, new post", home).after(friendPosts),
		api("app home, quiet", home).afterQuiet(),
		api("app notifications", notifications),
		api("app a post", "GET /api/v1/statuses/{post}"),
		api("app a thread", "GET /api/v1/statuses/{post}/context"),
		api("app a profile", "GET /api/v1/accounts/{friend}"),
		api("app profile posts", "GET /api/v1/accounts/{friend}/statuses?limit=20&exclude_replies=true"),
		api("app search", "GET /api/v2/search?type=statuses&q={words}&limit=20"),
		api("app like", "POST /api/v1/statuses/{theirs}/favourite"),
		api("app post", `POST /api/v1/statuses {"status":"Cherries are over"}`),

		api("app own account", "GET /api/v1/accounts/verify_credentials"),
		api("app relationship", "GET /api/v1/accounts/relationships?id[]={friend}"),
		api("app local timeline", "GET /api/v1/timelines/public?local=true&limit=20"),
		api("app hashtag", "GET /api/v1/timelines/tag/{tag}?limit=20"),
		api("app list", "GET /api/v1/timelines/list/{list}?limit=20"),
		api("app post, @ and #", `POST /api/v1/statuses {"status":"Cherries are over, @{name} #{tag}"}`),
		api("app reply", `POST /api/v1/statuses {"status":"Indeed","in_reply_to_id":"{theirs}"}`),
		api("app boost", "POST /api/v1/statuses/{theirs}/reblog"),
		api("app bookmark", "POST /api/v1/statuses/{theirs}/bookmark"),
		api("app edit", `PUT /api/v1/statuses/{own} {"status":"Plums are sweet"}`),
		api("app delete", "DELETE /api/v1/statuses/{own}"),
		api("app follow", "POST /api/v1/accounts/{stranger}/follow"),
		api("app block", "POST /api/v1/accounts/{stranger}/block"),
		api("app marker", `POST /api/v1/markers {"home":{"last_read_id":"{theirs}"}}`),

		api("v1 home", "GET /v1/timelines/home?limit=20"),
		api("v1 home, quiet", "GET /v1/timelines/home?limit=20").afterQuiet(),
		api("v1 notifications", "GET /v1/notifications?limit=20"),
		api("v1 a post", "GET /v1/posts/{post}"),
		api("v1 a thread", "GET /v1/posts/{post}/thread"),
		api("v1 a profile", "GET /v1/users/{friend}"),
		api("v1 profile posts", "GET /v1/users/{friend}/posts?limit=20"),
		api("v1 search", "GET /v1/search?q={words}&limit=20"),
		api("v1 like", "PUT /v1/posts/{theirs}/like"),
		api("v1 post", `POST /v1/posts {"text":"Cherries are over"}`),
		api("v1 follow", "PUT /v1/users/me/following/{stranger}"),

		inbox("inbox Create", "Create", newNote),
		inbox("inbox Create, index", "Create", indexedNote),
		inbox("inbox Create, reply", "Create", newReply),
		inbox("inbox Like", "Like", membersPost),
		inbox("inbox Announce", "Announce", membersPost),
		inbox("inbox Update", "Update", editedNote),
		inbox("inbox Delete", "Delete", func(w *world, t turn) any { return w.notes[t]["id"] }),
		inbox("inbox Undo of Like", "Undo", func(w *world, t turn) any { return w.likes[t] }),
		{name: "inbox Follow", request: func(w *world, t turn) request {
			return signed(w.remote[0], "Follow", origin+social.ActorsPath+w.readers[friend+int(t)].ID)
		}},
	}
}

func (k kind) after(event func(*world, turn)) kind {
	k.before = event
	return k
}

// afterQuiet lets the leases on cached rows end.
func (k kind) afterQuiet() kind {
	k.quiet = 3 * time.Second
	return k
}

func friendPosts(w *world, _ turn) { w.Post(0, w.readers[friend], "Apples are late") }

func memberReads(line string) func(*world, turn) {
	return func(w *world, t turn) {
		r := api("", line).request(w, t)
		w.verify(r, w.serve(r))
	}
}

// api returns a request of the member. Its line has a method, a path, and possibly a body.
func api(name, line string) kind {
	return kind{name: name, request: func(w *world, t turn) request {
		method, rest, _ := strings.Cut(w.expand(line, t), " ")
		path, body, _ := strings.Cut(rest, " ")
		r := httptest.NewRequest(method, origin+path, strings.NewReader(body))
		r.Header.Set("Authorization", "Bearer "+w.readers[member].Session.Token)
		r.Header.Set("Content-Type", "application/json")
		if path == "/api/v1/statuses" { // as most apps do
			r.Header.Set("Idempotency-Key", fmt.Sprint("key-", t))
		}
		return request{r, w.readers[member].ID}
	}}
}

// expand replaces the placeholders in a request.
func (w *world) expand(line string, t turn) string {
	return strings.NewReplacer(
		"{friend}", w.readers[friend].ID, "{name}", w.friendsName, "{post}", w.theirs[0], "{older}", w.older,
		"{list}", w.list, "{words}", w.query, "{tag}", hashtag,
		"{theirs}", w.theirs[t], "{own}", w.own[t], "{stranger}", w.strangers[t],
	).Replace(line)
}

// inbox returns an activity of the remote account that the member follows.
func inbox(name, activity string, object func(*world, turn) any) kind {
	return kind{name: name, request: func(w *world, t turn) request {
		return signed(w.remote[0], activity, object(w, t))
	}}
}

func signed(from *fediverse.Account, kind string, object any) request {
	activity := from.Activity(kind, object)
	activity["to"], activity["cc"] = activitypub.Public, from.Followers
	s := from.Sign(origin+social.InboxPath, fediverse.JSON(activity))
	r := httptest.NewRequest(http.MethodPost, s.URL, bytes.NewReader(s.Body))
	for name, value := range s.Header {
		r.Header.Set(name, value)
	}
	return request{r, social.RemoteID(from.URI)}
}

func membersPost(w *world, t turn) any { return origin + social.ObjectsPath + w.own[t] }

// note returns a new post whose URI names its author, as on Mastodon.
func (w *world) note(html string) fediverse.Doc {
	note := w.remote[0].Note(html)
	note["id"] = w.remote[0].NewStatusID()
	return note
}

// indexedNote returns a new post with another kind of URI. That is indexed in a partition that its author's leader does
// not own, as half are.
func indexedNote(w *world, _ turn) any {
	author, ring, note := w.remote[0], w.Nodes[0].Store().Ring(), w.note("<p>Figs are in</p>")
	leader := w.owners(social.RemoteID(author.URI))[0]
	for {
		uri := author.NewID()
		if len(w.Nodes) == 1 || !ring.Owns(leader, ring.PartitionOf(schema.AliasesOf(uri, 1).Slot)) {
			note["id"] = uri
			return note
		}
	}
}

func newNote(w *world, _ turn) any { return w.note("<p>Figs are in</p>") }

func newReply(w *world, t turn) any {
	note := w.note("<p>Indeed</p>")
	note["inReplyTo"] = membersPost(w, t)
	return note
}

func editedNote(w *world, t turn) any {
	note := w.remote[0].Note("<p>Quinces are ready</p>")
	note["id"], note["published"] = w.notes[t]["id"], w.notes[t]["published"]
	note["updated"] = time.Now().UTC().Format(time.RFC3339)
	return note
}
