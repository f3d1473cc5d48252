package federation_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/federation/activitypub"
	"grapevine/services/social"
	"grapevine/testnet/fediverse"
)

func TestRemotePostsAreShownLikeThoseOfMembers(t *testing.T) {
	inboundCases(t, sharded,
		(*inboundWorld).theAudienceOfAPostDecidesWhoSeesIt,
		(*inboundWorld).mentionsHashtagsEmojiWarningsAndLanguagesArrive,
		(*inboundWorld).articlesVideosAndEventsArePostsWithALink,
		(*inboundWorld).theLatestEditWinsInAnyOrder,
		(*inboundWorld).aDeletionWinsAndADuplicateChangesNothing,
		(*inboundWorld).ancestorsAreFetchedToALimitAndNeverFormACycle,
		(*inboundWorld).openingAThreadFetchesItsReplies,
		(*inboundWorld).aNewFollowBringsRecentAndPinnedPosts,
		(*inboundWorld).aGroupRepostsTopicsButNotComments,
	)
}

func TestRemoteAccountsInteractLikeMembers(t *testing.T) {
	inboundCases(t, sharded,
		(*inboundWorld).anUndoEndsItsActivityInAnyOrder,
		(*inboundWorld).onlyTheFollowedAccountAnswersAFollow,
		(*inboundWorld).votesAreCountedInBothDirections,
		(*inboundWorld).aMembersPolicyDecidesOnRemoteQuotes,
		(*inboundWorld).aRemoteAuthorApprovesRejectsAndRevokesQuotes,
		(*inboundWorld).aQuoteBetweenOtherServersNeedsAnApprovalThatStands,
		(*inboundWorld).profilesChangeAndDeletedAccountsStayDeleted,
	)
}

// texts returns the texts of an account's posts, newest first.
func (w *inboundWorld) texts(page social.Page[social.Post], err error) (texts []string) {
	w.T.Helper()
	w.Succeeds(err)
	for _, p := range page.Items {
		texts = append(texts, p.Text)
	}
	return texts
}

func (w *inboundWorld) theAudienceOfAPostDecidesWhoSeesIt() {
	far := w.followed("far")
	bob := inboundBase + "/ap/users/" + mustValue(w.bob.Account(w.ctx, "@bob")).ID
	for _, c := range []struct {
		to, cc any
		want   string // the visibility, and whether ada, bob and a visitor see the post
	}{
		{activitypub.Public, far.Followers, "public 200 200 200"},
		{far.Followers, activitypub.Public, "unlisted 200 200 200"},
		{far.Followers, nil, "followers 200 404 404"},
		{far.Followers, bob, "followers 200 200 404"},
		{w.adaURI, nil, "direct 200 404 404"},
	} {
		p := w.create(far, inboundWith(far.Note(c.want), "to", c.to, "cc", c.cc))
		seen := func(name string) int { return w.Ask(1, w.Tokens[name], "GET", "/v1/posts/"+p.ID).Code }
		w.Equal(c.want, p.Visibility, seen("ada"), seen("bob"), seen("visitor"))
		w.replies(404, "", far.Sign(inboundBase+"/ap/posts/"+p.ID, nil))
	}
	home := w.texts(w.ada.Home(w.ctx, firstPage))
	w.Equal("true true", slices.Contains(home, "followers 200 404 404"), slices.Contains(home, "public 200 200 200"))
	for query, want := range map[string]string{"": "[{public}]", "?local=true": "[]"} {
		var timeline []struct{ Visibility string }
		w.app("/api/v1/timelines/public"+query, &timeline)
		w.Equal(want, timeline)
	}

	stranger := w.stranger("stranger")
	unfollowed, misaddressed := inboundWith(stranger.Note("a"), "to", stranger.Followers), inboundWith(stranger.Note("b"), "to", far.Followers, "cc", far.URI)
	w.send(stranger, stranger.Activity("Create", unfollowed), stranger.Activity("Create", misaddressed))
	w.lacks(unfollowed, misaddressed)
}

func (w *inboundWorld) mentionsHashtagsEmojiWarningsAndLanguagesArrive() {
	far, third := w.stranger("far"), w.stranger("ada")
	html := fmt.Sprintf(`<p><a href="%s/@ada">@<span>ada</span></a> and <a href="%s">@<span>ada</span></a>: <a href="%s">#<span>Wine</span></a> :cork:</p><p>Zum Wohl</p>`,
		inboundBase, third.Actor["url"], far.NewID())
	p := w.create(far, inboundWith(far.Note(html), "summary", "alcohol & more", "sensitive", true, "contentMap", inboundDoc{"de": html}, "tag", []inboundDoc{
		inboundMention(w.adaURI), inboundMention(third.URI), {"type": "Hashtag", "name": "#wine"}, {"type": "Hashtag", "name": "#Grapes"},
		{"type": "Emoji", "name": ":cork:", "icon": inboundDoc{"url": far.NewID()}},
	}))
	w.Equal("@ada and @"+third.Address+": #Wine :cork:\n\nZum Wohl\n\n#Grapes", p.Text)
	w.Equal("alcohol & more true de [wine grapes] [mention]", p.ContentWarning, p.Sensitive, p.Language, p.Tags, w.notified(far))
	w.Equal(p.ID, mustValue(w.ada.Tagged(w.ctx, "grapes", firstPage)).Items[0].ID)
	var status struct {
		Content  string
		Mentions []struct{ Acct, URL string }
		Emojis   []struct{ Shortcode, URL string }
	}
	w.app("/api/v1/statuses/"+p.ID, &status)
	w.Equal(fmt.Sprintf("[{ada %s/@ada} {%s %s}]", inboundBase, third.Address, third.Actor["url"]), status.Mentions)
	for _, m := range status.Mentions {
		w.Equal("true", strings.Contains(status.Content, `<a href="`+m.URL+`" class="u-url mention">@<span>ada</span></a>`))
	}
	w.Equal("cork true", status.Emojis[0].Shortcode, strings.HasPrefix(status.Emojis[0].URL, inboundBase+"/"))
}

func (w *inboundWorld) articlesVideosAndEventsArePostsWithALink() {
	far := w.stranger("far")
	page, link := far.NewID(), "https://other.example/"+strings.Repeat("a", 300)
	for _, c := range []struct {
		properties []any
		want       string
		files      int
	}{
		{[]any{"type", "Article", "summary", "<p>In short</p>"}, "Title\n\nIn short\n\n" + page, 0},
		{[]any{"type", "Article", "content", strings.Repeat("word ", 80) + link}, "Title\n\n" + strings.Repeat("word ", 80) + "…\n\n" + page, 0},
		{[]any{"type", "Video", "icon", inboundDoc{"url": far.NewID()}, "url", []inboundDoc{{"mediaType": "video/mp4", "href": far.NewID()}, {"mediaType": "text/html", "href": page}}}, "Title\n\nBody\n\n" + page, 1},
		{[]any{"type", "Event", "startTime", "2030-05-01T19:00:00+02:00", "location", inboundDoc{"name": "Cellar"}}, "Title\n\n2030-05-01 17:00 UTC, Cellar\n\nBody\n\n" + page, 0},
		{[]any{"type", "Page", "id", page, "url", link, "summary", "Title"}, "Title\n\nBody\n\n" + link + "\n" + page, 0},
	} {
		p := w.create(far, inboundWith(inboundWith(far.Note("Body"), "name", "Title", "url", page), c.properties...))
		w.Equal(fmt.Sprint(c.want, " ", c.files), p.Text+p.ContentWarning, len(p.Media))
	}
}

func (w *inboundWorld) theLatestEditWinsInAnyOrder() {
	far := w.stranger("far")
	note := inboundWith(far.Note("first"), "to", w.adaURI, "cc", nil, "attachment", inboundDoc{"type": "Image", "url": far.NewID()})
	w.create(far, note)
	second := far.Activity("Update", inboundWith(note, "content", "second", "updated", inboundTime(-time.Second)))
	third := far.Activity("Update", inboundWith(note, "content", "third", "updated", inboundTime(0), "summary", "warned", "attachment", nil, "to", activitypub.Public))
	w.send(far, third, second, far.Activity("Create", note), third)
	p := w.find(note)
	w.Equal("third warned 0 direct 2", p.Text, p.ContentWarning, len(p.Media), p.Visibility, len(mustValue(w.ada.PostHistory(w.ctx, p.ID, firstPage)).Items))
}

func (w *inboundWorld) aDeletionWinsAndADuplicateChangesNothing() {
	far := w.known("far")
	early, late, kept := far.Publish(far.Note("early")), far.Note("late"), inboundWith(far.Note("kept"), "tag", inboundMention(w.adaURI))
	w.send(far, far.Activity("Delete", inboundDoc{"id": early["id"], "type": "Tombstone"}), far.Activity("Create", early),
		far.Activity("Create", late), far.Activity("Delete", late["id"]), far.Activity("Create", late), far.Activity("Update", inboundWith(late, "updated", inboundTime(time.Second))))
	for _, n := range slices.Backward(w.Nodes) {
		w.fedi.Serve(inboundHost, n.Handler())
		w.rejects(202, "", far, far.Activity("Create", kept))
	}
	w.rest()
	w.Equal("[] [kept] [mention]", w.search(early["id"]), w.texts(w.ada.UserPosts(w.ctx, social.RemoteID(far.URI), firstPage)), w.notified(far))
}

func (w *inboundWorld) ancestorsAreFetchedToALimitAndNeverFormACycle() {
	for _, latency := range []time.Duration{0, 400 * time.Millisecond} { // with the latter, a job has to fetch the rest
		far := w.known("far")
		w.fedi.Serve(far.Host, http.HandlerFunc(func(reply http.ResponseWriter, r *http.Request) {
			time.Sleep(latency)
			far.ServeHTTP(reply, r)
		}))
		chain := []inboundDoc{far.Publish(far.Note("root"))}
		for i := range 30 {
			chain = append(chain, far.Publish(inboundWith(far.Note("reply"), "inReplyTo", chain[i]["id"])))
		}
		w.send(far, far.Activity("Create", chain[30]))
		w.Settle()
		w.Equal("20", len(mustValue(w.ada.Thread(w.ctx, w.idOf(chain[30]), firstPage)).Ancestors))
	}

	far := w.known("far")
	a, b, self := far.Note("a"), far.Note("b"), far.Note("self")
	a["inReplyTo"], b["inReplyTo"], self["inReplyTo"] = b["id"], a["id"], self["id"]
	w.send(far, far.Activity("Create", far.Publish(self)), far.Activity("Create", far.Publish(a)), far.Activity("Create", far.Publish(b)))
	w.Settle()
	w.Equal("true true", w.find(self).ReplyTo == "", (w.find(a).ReplyTo == "") != (w.find(b).ReplyTo == ""))
}

func (w *inboundWorld) openingAThreadFetchesItsReplies() {
	far, other := w.stranger("far"), w.stranger("other")
	root := far.Note("root")
	reply := inboundWith(other.Note("reply"), "inReplyTo", root["id"])
	nested := far.Publish(inboundWith(far.Note("nested"), "inReplyTo", reply["id"]))
	reply["replies"] = other.Publish(inboundDoc{"id": other.NewID(), "type": "Collection", "items": []any{nested["id"], root["id"]}})["id"]
	page := far.Publish(inboundDoc{"id": far.NewID(), "type": "CollectionPage", "items": []any{"https://dead.example/1", inboundWith(other.Publish(reply), "content", "forged")}})
	root["replies"] = inboundDoc{"type": "Collection", "first": inboundDoc{"type": "CollectionPage", "items": []any{}, "next": page["id"]}}
	id := w.create(far, far.Publish(root)).ID
	w.Equal("0", len(mustValue(w.ada.Thread(w.ctx, id, firstPage)).Descendants))
	w.rest()
	thread := mustValue(w.ada.Thread(w.ctx, id, firstPage))
	w.rest()
	w.Equal("[reply nested] 1", w.texts(social.Page[social.Post]{Items: thread.Descendants}, nil), inboundFetches(far, root["id"]))
}

func (w *inboundWorld) aNewFollowBringsRecentAndPinnedPosts() {
	far := w.known("far")
	old := func(text string, age int) inboundDoc {
		return far.Publish(inboundWith(far.Note(text), "published", inboundTime(-time.Duration(2+age)*time.Hour), "tag", inboundMention(w.adaURI)))
	}
	var recent []any
	for i := range 25 {
		recent = append(recent, far.Activity("Create", old(fmt.Sprint(i), i)))
	}
	pinned, later, featured := old("pinned", 100), old("later", 101), far.URI+"/featured"
	far.Publish(inboundDoc{"id": far.URI + "/outbox", "type": "OrderedCollection", "first": far.Publish(inboundDoc{"id": far.NewID(), "type": "OrderedCollectionPage", "orderedItems": recent})["id"]})
	far.Publish(inboundDoc{"id": featured, "type": "OrderedCollection", "orderedItems": []any{pinned["id"]}})
	w.send(far, far.Activity("Accept", w.askToFollow(far)))
	w.rest()
	id := social.RemoteID(far.URI)
	w.Equal("21 [pinned] []", len(w.texts(w.ada.UserPosts(w.ctx, id, social.PageRequest{Limit: 50}))), w.texts(w.ada.Pins(w.ctx, id)), w.notified(far))
	w.send(far, inboundWith(far.Activity("Add", later["id"]), "target", featured), inboundWith(far.Activity("Remove", pinned["id"]), "target", featured),
		inboundWith(far.Activity("Remove", later["id"]), "target", far.NewID()))
	w.Equal("[later]", w.texts(w.ada.Pins(w.ctx, id)))
}

func (w *inboundWorld) aGroupRepostsTopicsButNotComments() {
	group, far := w.known("group"), w.stranger("far")
	topic := far.Publish(far.Note("topic"))
	comment := far.Publish(inboundWith(far.Note("comment"), "inReplyTo", topic["id"]))
	w.send(group, inboundBoost(group, far.Activity("Create", topic)), inboundBoost(group, far.Activity("Create", comment)), inboundBoost(group, far.Activity("Like", topic["id"])))
	w.Equal("{0 1 1 0} {0 0 0 0}", *w.find(topic).Counts, *w.find(comment).Counts)
	far.Handle(comment["id"].(string), inboundStatus(http.StatusGone))
	w.send(group, inboundBoost(group, far.Activity("Update", far.Publish(inboundWith(topic, "content", "edited", "updated", inboundTime(0))))),
		inboundBoost(group, far.Activity("Delete", comment["id"])))
	w.Equal("edited", w.find(topic).Text)
	w.lacks(comment)
}

func (w *inboundWorld) anUndoEndsItsActivityInAnyOrder() {
	id, own := w.write(client.NewPost{Text: "hello"})
	far := w.known("far")
	for _, c := range []struct {
		kind, object string
		holds        func() bool
	}{
		{"Like", own, func() bool { return w.view(id).Counts.Likes == 1 }},
		{"Announce", own, func() bool { return w.view(id).Counts.Reposts == 1 }},
		{"Follow", w.adaURI, func() bool { return w.relation(far).FollowedBy }},
		{"Block", w.adaURI, func() bool {
			err := w.ada.Follow(w.ctx, client.Me, social.RemoteID(far.URI))
			return client.StatusOf(err) == http.StatusForbidden
		}},
	} {
		do := func() inboundDoc { return inboundWith(far.Activity(c.kind, c.object), "to", activitypub.Public) }
		after := func(want bool, activities ...inboundDoc) {
			w.T.Helper()
			w.send(far, activities...)
			w.Equal(fmt.Sprint(c.kind, " ", want), c.kind, c.holds())
		}
		overtaken, first, second := do(), do(), do()
		after(false, far.Activity("Undo", overtaken), overtaken)
		after(true, first, first)
		after(true, second, far.Activity("Undo", first))
		after(false, far.Activity("Undo", second["id"]), second, first)
		after(false, do(), far.Activity("Undo", do())) // some servers do not repeat the ID
	}
}

func (w *inboundWorld) onlyTheFollowedAccountAnswersAFollow() {
	far, mal := w.known("far"), w.known("mal")
	follow := w.askToFollow(far)
	state := func() string { return fmt.Sprint(w.relation(far).FollowRequested, w.relation(far).Following) }
	embedded := inboundDoc{"type": "Follow", "actor": w.adaURI, "object": far.URI}
	w.send(mal, mal.Activity("Accept", follow), mal.Activity("Reject", embedded), mal.Activity("Accept", inboundWith(embedded, "object", mal.URI)))
	w.Equal("true false false", state(), w.relation(mal).Following)
	w.send(far, far.Activity("Accept", embedded))
	w.Equal("false true", state())
	w.send(far, far.Activity("Reject", follow), far.Activity("Accept", follow))
	w.Equal("false false", state())
}

func (w *inboundWorld) votesAreCountedInBothDirections() {
	far := w.known("far")
	for multiple, want := range map[bool]string{false: "1 [{red 0} {white 1}]", true: "1 [{red 1} {white 1}]"} {
		id, own := w.write(client.NewPost{Text: "which?", Poll: &social.NewPoll{Options: []string{"red", "white"}, Multiple: multiple, EndsAt: time.Now().Add(time.Hour)}})
		for i, option := range []string{"rosé", "white", "white", "red"} {
			vote := inboundDoc{"id": far.NewID(), "type": "Note", "attributedTo": far.URI, "name": option, "inReplyTo": own, "to": w.adaURI}
			if i%2 == 1 {
				vote["content"] = "<br>" // as snac sends it
			}
			w.send(far, far.Activity("Create", vote))
		}
		p := w.view(id)
		w.Equal(want+" 0", p.Poll.Voters, p.Poll.Options, p.Counts.Replies)
	}

	question := inboundWith(far.Note("which?"), "type", "Question", "endTime", inboundTime(time.Hour))
	tally := func(red, white int) inboundDoc {
		return inboundWith(question, "oneOf", []inboundDoc{{"name": "red", "replies": inboundDoc{"totalItems": red}}, {"name": "white", "replies": inboundDoc{"totalItems": white}}})
	}
	id := w.create(far, tally(1, 2)).ID
	w.Succeeds(w.ada.Vote(w.ctx, id, 0))
	vote := w.got(far, "Create").Object
	w.Equal(fmt.Sprint("red ", question["id"]), vote.Name, vote.InReplyTo)
	w.send(far, far.Activity("Update", tally(5, 2)), far.Activity("Update", tally(2, 2)))
	p := w.view(id)
	w.Equal("7 [{red 5} {white 2}] [0] <nil>", p.Poll.Voters, p.Poll.Options, p.Poll.Choices, p.EditedAt)
	w.send(far, far.Activity("Update", inboundWith(tally(5, 2), "closed", inboundTime(0))))
	w.Refused(409, "ended")(w.bob.Vote(w.ctx, id, 1))
}

func (w *inboundWorld) aMembersPolicyDecidesOnRemoteQuotes() {
	far := w.known("far")
	ask := func(uri string) inboundDoc {
		note := inboundWith(far.Note(`look<p class="quote-inline">RE: it</p>`), "quote", uri)
		w.send(far, inboundWith(far.Activity("QuoteRequest", uri), "instrument", note), far.Activity("Create", note))
		return note
	}
	_, closed := w.write(client.NewPost{Text: "closed", QuotePolicy: social.QuoteFollowers})
	w.Equal("", w.find(ask(closed)).Quote)
	w.Equal(closed, w.got(far, "Reject").Object.Object.ID)

	id, open := w.write(client.NewPost{Text: "open"})
	note := ask(open)
	approval := w.got(far, "Accept").Result
	w.Equal(id+" look [quote]", w.find(note).Quote, w.find(note).Text, w.notified(far))
	served := mustValue(activitypub.Parse([]byte(w.replies(200, "QuoteAuthorization", inboundGet(approval)))))
	w.Equal(fmt.Sprint(w.adaURI, " ", open, " ", note["id"]), served.Author, served.Quoted, served.Quoting)

	w.Succeeds(w.ada.RevokeQuote(w.ctx, id, w.idOf(note)))
	w.Equal(approval, w.got(far, "Delete").Object.ID)
	w.send(far, far.Activity("Update", inboundWith(note, "updated", inboundTime(0), "quoteAuthorization", approval)))
	w.replies(404, "", inboundGet(approval))
	w.Equal("", w.find(note).Quote)
}

func (w *inboundWorld) aRemoteAuthorApprovesRejectsAndRevokesQuotes() {
	far, mal := w.known("far"), w.known("mal")
	quoted := w.create(far, far.Note("quoted"))
	quote := func() (id, uri, request string) {
		id, uri = w.write(client.NewPost{Text: "look", Quote: quoted.ID})
		return id, uri, w.got(far, "QuoteRequest").ID
	}
	accept := func(by *fediverse.Account, request, approval string) inboundDoc {
		return inboundWith(by.Activity("Accept", request), "result", approval)
	}
	id, uri, request := quote()
	approval := far.NewID()
	w.send(mal, mal.Activity("Reject", request), accept(mal, request, mal.NewID()))
	w.send(far, accept(far, request, mal.NewID()))
	w.Equal("false", strings.Contains(w.replies(200, quoted.Origin.URI, inboundGet(uri)), `"quoteAuthorization":"`))
	w.send(far, accept(far, request, approval))
	w.send(mal, mal.Activity("Delete", approval))
	w.replies(200, `"quoteAuthorization":"`+approval, inboundGet(uri))
	w.send(far, far.Activity("Delete", approval))
	w.Equal("", w.view(id).Quote)

	id, _, request = quote()
	w.send(far, far.Activity("Reject", request))
	w.Equal("", w.view(id).Quote)

	id, _, request = quote()
	approval = far.NewID()
	w.send(far, far.Activity("Delete", approval), accept(far, request, approval))
	w.Equal("", w.view(id).Quote)

	closed := w.create(far, inboundWith(far.Note("closed"), "interactionPolicy", inboundDoc{"canQuote": inboundDoc{"automaticApproval": far.URI}}))
	w.Refused(422, "")(w.ada.Post(w.ctx, client.NewPost{Text: "look", Quote: closed.ID}))
}

func (w *inboundWorld) aQuoteBetweenOtherServersNeedsAnApprovalThatStands() {
	far, author := w.known("far"), w.known("author")
	quoted := author.Publish(author.Note("quoted"))
	for _, sender := range []*fediverse.Account{author, far} {
		note := inboundWith(far.Note("look"), "quote", quoted["id"])
		w.Equal(fmt.Sprint("look\n\n", quoted["id"]), w.create(far, note).Text+w.find(note).Quote)
		approval := author.Publish(inboundApproval(author, quoted["id"], note["id"]))
		w.send(far, far.Activity("Update", far.Publish(inboundWith(note, "quoteAuthorization", approval["id"]))))
		w.Equal(w.idOf(quoted), w.find(note).Quote)
		author.Handle(approval["id"].(string), nil)
		w.send(sender, author.Activity("Delete", approval))
		w.Equal("", w.find(note).Quote)
	}
	w.Equal(w.idOf(quoted), w.create(far, inboundWith(far.Note("software that does not ask"), "quoteUrl", quoted["id"])).Quote)
}

func (w *inboundWorld) profilesChangeAndDeletedAccountsStayDeleted() {
	far := w.followed("far")
	update := func(name string, age time.Duration) inboundDoc {
		return far.Activity("Update", inboundWith(far.Actor, "name", name, "updated", inboundTime(-age), "type", "Service", "manuallyApprovesFollowers", true,
			"summary", "<p>a</p><p>b</p>", "attachment", inboundDoc{"type": "PropertyValue", "name": "Site", "value": `<a href="https://a.example/">a.example</a>`}))
	}
	w.send(far, update("New", 0), update("Old", time.Hour))
	u := w.profile(far)
	w.Equal("New a\n\nb true true [{Site https://a.example/}]", u.DisplayName, u.Bio, u.Bot, u.Locked, *u.Fields)

	p := w.create(far, far.Note("hello"))
	w.send(far, far.Activity("Delete", far.URI))
	w.rejects(403, "deleted", far, far.Activity("Create", far.Note("again")))
	w.Refused(404, "")(w.ada.GetPost(w.ctx, p.ID))
	w.Equal("[]", w.search(far.Address))

	unknown := w.stranger("unknown")
	w.send(unknown, unknown.Activity("Delete", unknown.URI))
	w.Equal("[]", unknown.Fetched())

	w.replies(200, "", inboundGet(inboundBase+"/@bob"))
	bob := mustValue(w.bob.Account(w.ctx, "@bob")).ID
	w.Succeeds(w.bob.DeleteUser(w.ctx, client.Me, testPassword))
	w.rest()
	w.replies(410, "deleted", inboundGet(inboundBase+"/ap/users/"+bob))
}
