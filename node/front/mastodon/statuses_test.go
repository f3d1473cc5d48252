package mastodon_test

import (
	"bytes"
	"image"
	"image/png"
	"mime/multipart"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"
)

const statuses = "/api/v1/statuses"

// publish posts a text with further parameters, as name, value pairs, and returns the id.
func (a *app) publish(text string, more ...any) string {
	a.t.Helper()
	time.Sleep(time.Millisecond) // the posts of different accounts are ordered by millisecond
	body := object{"status": text}
	for pair := range slices.Chunk(more, 2) {
		body[pair[0].(string)] = pair[1]
	}
	return a.post(statuses, body).at("id")
}

// sendPicture sends a form with an image under a name, followed by fields given as name, value
// pairs.
func (a *app) sendPicture(method, path, name string, fields ...string) reply {
	a.t.Helper()
	var body bytes.Buffer
	form := multipart.NewWriter(&body)
	if err := png.Encode(must(form.CreateFormFile(name, "a.png")), image.NewGray(image.Rect(0, 0, 30, 20))); err != nil {
		a.t.Fatal(err)
	}
	for pair := range slices.Chunk(fields, 2) {
		must(must(form.CreateFormField(pair[0])).Write([]byte(pair[1])))
	}
	_ = form.Close() // it writes to memory
	return a.try(method, path, body.Bytes(), "Content-Type", form.FormDataContentType())
}

func TestStatusHTMLEscapesUserText(t *testing.T) {
	t.Parallel()
	ada, bob := signUp(t, "ada"), signUp(t, "bob")
	made := ada.post(statuses+"/", url.Values{
		"status": {"🍇 <b>&</b> @" + bob.name + " #Wine\nhttps://example.org/?a=1&b=2\n\nend"}, "visibility": {"private"},
		"spoiler_text": {"<cw>"}, "sensitive": {"1"}, "language": {"pt-BR"},
	}).has("visibility", "private", "spoiler_text", "<cw>", "sensitive", true, "language", "pt", "mentions.*.id", bob.id, "tags.*.name", "wine", "account.id", ada.id)
	base, _, _ := strings.Cut(made.at("url"), "/@")
	made.has("url", base+"/@"+ada.name+"/"+made.at("id"), "content", `<p>🍇 &lt;b&gt;&amp;&lt;/b&gt; <span class="h-card"><a href="`+base+`/@`+bob.name+
		`" class="u-url mention">@<span>`+bob.name+`</span></a></span> <a href="`+base+`/tags/wine" class="mention hashtag" rel="tag">#<span>Wine</span></a><br />`+
		`<a href="https://example.org/?a=1&amp;b=2" target="_blank" rel="nofollow noopener noreferrer">https://example.org/?a=1&amp;b=2</a></p><p>end</p>`)
	if opened := visitor(t).try("GET", made.at("url"), nil); opened.status != http.StatusNotFound {
		t.Errorf("a visitor who opens the url of a private post gets %d", opened.status)
	}
	if p := must(ada.v1().GetPost(t.Context(), made.at("id"))); p.Visibility != "followers" {
		t.Errorf("/v1 has %+v", p)
	}
}

func TestAStatusIsPostedOnceEditedAndRedrafted(t *testing.T) {
	t.Parallel()
	ada, bob := signUp(t, "ada"), signUp(t, "bob")
	upload := ada.sendPicture("POST", "/api/v2/media", "file", "description", "dark").is(200).has("type", "image", "description", "dark", "meta.original.width", 30)
	file := upload.at("id")
	ada.do("PUT", "/api/v1/media/"+file, object{"focus": "0,0"}).has("description", "dark")
	send := func() string {
		return ada.try("POST", statuses, object{"status": "one", "media_ids": []string{file}}, "Idempotency-Key", "k").is(200).has("media_attachments.*.id", file).at("id")
	}
	id := send()
	if again := send(); again != id {
		t.Errorf("the same key made %s and %s", id, again)
	}
	visitor(t).get(upload.at("url"))
	one := statuses + "/" + id
	bob.try("PUT", one, object{"status": "mine"}).is(403)
	ada.do("PUT", one, object{"status": "two", "media_ids": []string{file}, "media_attributes": []object{{"id": file, "description": "black"}}}).
		has("content", "<p>two</p>", "media_attachments.0.description", "black")
	ada.get(one+"/source").has("text", "two")
	ada.get(one+"/history").has("*.content", "<p>one</p> <p>two</p>")
	ada.get("/api/v1/accounts/verify_credentials").has("statuses_count", 1)

	bob.try("DELETE", one, nil).is(403)
	draft := ada.do("DELETE", one, nil).has("text", "two")
	ada.try("GET", one, nil).is(404)
	ada.post(statuses, object{"media_ids": []string{draft.at("media_attachments.0.id")}}).has("content", "", "media_attachments.0.description", "black")
	visitor(t).get(draft.at("media_attachments.0.url"))

	loose := "/api/v1/media/" + ada.sendPicture("POST", "/api/v1/media", "file").is(200).at("id")
	ada.do("DELETE", loose, nil)
	ada.try("GET", loose, nil).is(404)
}

func TestReplyToMarkReflectsTheMark(t *testing.T) {
	t.Parallel()
	ada, bob := signUp(t, "ada"), signUp(t, "bob")
	older, id := ada.publish("older"), ada.publish("newer")
	one := statuses + "/" + id
	bob.await(statuses+"?id[]="+older+"&id[]="+id, "#", 2)
	bob.post(one+"/favourite", nil).has("favourited", true, "favourites_count", 1)
	bob.post(one+"/favourite", nil).has("favourites_count", 1)
	bob.post(statuses+"/"+older+"/favourite", nil)
	first := bob.get("/api/v1/favourites?limit=1").has("*.id", older)
	bob.get(first.link("next")).has("*.id", id)
	bob.post(one+"/bookmark", nil).has("bookmarked", true)
	bob.get("/api/v1/bookmarks").has("*.id", id)
	repost := bob.post(one+"/reblog", nil).has("account.id", bob.id, "reblogged", true, "reblog.id", id, "reblog.reblogs_count", 1).at("id")
	ada.await(one+"/favourited_by", "*.id", bob.id)
	ada.await(one+"/reblogged_by", "*.id", bob.id)
	bob.post(statuses+"/"+repost+"/unreblog", nil).has("id", id, "reblogged", false, "reblogs_count", 0)
	bob.post(one+"/unfavourite", nil).has("favourited", false, "favourites_count", 0)
	bob.post(one+"/unbookmark", nil).has("bookmarked", false)
	ada.post(one+"/pin", nil).has("pinned", true)
	ada.get("/api/v1/accounts/"+ada.id+"/statuses?pinned=true").has("*.id", id)
	ada.post(one+"/unpin", nil).has("pinned", false)
}

func TestThreadsQuotesAndPolls(t *testing.T) {
	t.Parallel()
	ada, bob := signUp(t, "ada"), signUp(t, "bob")
	root := ada.post(statuses, url.Values{"status": {"which?"}, "poll[options][]": {"red", "white"}, "poll[expires_in]": {"600"}}).at("poll.id")
	answer := bob.publish("this", "in_reply_to_id", root)
	last := ada.publish("why?", "in_reply_to_id", answer)
	ada.await(statuses+"/"+answer+"/context", "descendants.*.id", last).has("ancestors.*.id", root, "descendants.0.in_reply_to_account_id", bob.id)
	bob.await(statuses+"?id[]="+last+"&id[]=1&id[]="+root, "*.id", last+" "+root)
	bob.post(statuses, object{"status": "look", "quoted_status_id": root}).has("quote.state", "accepted", "quote.quoted_status.account.id", ada.id)
	ada.await(statuses+"/"+root+"/quotes", "*.account.id", bob.id)
	bob.post("/api/v1/polls/"+root+"/votes", url.Values{"choices[]": {"1"}}).has("voted", true, "own_votes.*", 1, "options.*.votes_count", "0 1")
	ada.await("/api/v1/polls/"+root, "votes_count", 1)
	bob.try("POST", "/api/v1/polls/"+root+"/votes", object{"choices": []int{2}}).is(422)
}

func TestRescheduledStatusKeepsItsID(t *testing.T) {
	t.Parallel()
	ada := signUp(t, "ada")
	in := func(d time.Duration) string { return time.Now().Add(d).UTC().Format("2006-01-02T15:04:05") + ".000Z" }
	const all = "/api/v1/scheduled_statuses"
	id := ada.post(statuses, object{"status": "later", "scheduled_at": in(time.Hour)}).has("params.text", "later", "params.visibility", "public").at("id")
	other := ada.post(statuses, object{"status": "which?", "scheduled_at": in(2 * time.Hour), "poll": object{"options": []string{"a", "b"}, "expires_in": 300}}).
		has("params.poll.expires_in", 300).at("id")
	ada.get(all).has("*.id", other+" "+id)
	ada.try("PUT", all+"/"+other, object{"scheduled_at": in(3 * time.Hour)}).is(200).has("params.poll.expires_in", 300)
	ada.do("DELETE", all+"/"+other, nil)
	later := in(5 * time.Hour)
	ada.do("PUT", all+"/"+id, object{"scheduled_at": later}).has("id", id, "scheduled_at", later)
	ada.get(all).has("*.scheduled_at", later)
	ada.do("PUT", all+"/"+id, object{"scheduled_at": in(0)})
	ada.await("/api/v1/timelines/home", "*.content", "<p>later</p>")
	ada.try("GET", all+"/"+id, nil).is(404)
}

func TestErrorsHaveMastodonsStatusesAndNames(t *testing.T) {
	t.Parallel()
	ada := signUp(t, "ada")
	for says, body := range map[string]object{
		"status:":           {"status": strings.Repeat("x", 5001)},
		"status: must not":  {},
		"visibility:":       {"status": "x", "visibility": "followers"},
		"in_reply_to_id:":   {"status": "x", "in_reply_to_id": "1"},
		"media_ids":         {"media_ids": []string{"1"}},
		"poll[expires_in]:": {"status": "x", "poll": object{"options": []string{"a", "b"}}},
		"scheduled_at:":     {"status": "x", "scheduled_at": "soon"},
	} {
		if got := ada.try("POST", statuses, body).is(422).at("error"); !strings.HasPrefix(got, says) {
			t.Errorf("the error is %q, want %q", got, says)
		}
	}
	ada.try("POST", statuses, []byte("{")).is(400)
	ada.try("POST", statuses, make([]byte, 641<<10)).is(413)
	ada.try("POST", "/api/v2/media", object{}).is(422)
	ada.try("POST", "/api/v1/collections", object{"name": "x"}).is(422)
	ada.try("PATCH", statuses, nil).is(405)
	ada.try("GET", "/api/v1/nothing", nil).is(404)
	visitor(t).try("GET", "/api/v1/timelines/home", nil).is(401)

	visitor(t).try("OPTIONS", statuses, nil, "Origin", "https://app.example", "Access-Control-Request-Method", "POST").is(http.StatusNoContent)
	if h := ada.try("GET", "/api/v1/timelines/home", nil, "Origin", "https://app.example").header; !strings.Contains(h.Get("Access-Control-Expose-Headers"), "Link") {
		t.Errorf("a page cannot read Link: %v", h)
	}
}
