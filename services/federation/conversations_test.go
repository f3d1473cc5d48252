package federation_test

import (
	"encoding/json"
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

func TestConversationsAreWhole(t *testing.T) {
	inboundCases(t, sharded,
		(*inboundWorld).aStrangersReplyIsPassedOnWithItsEditsAndItsDeletion,
		(*inboundWorld).privateAndUnwantedRepliesAreNotPassedOn,
		(*inboundWorld).aServerThatRefusesForwardedActivitiesIsNotFailing,
		(*inboundWorld).theDeletionOfARepostedPostIsPassedOn,
		(*inboundWorld).aMembersReplyReachesTheFollowersOfTheMemberItAnswers,
		(*inboundWorld).repliesAndLikesReachTheGroup,
		(*inboundWorld).aGroupThatIsDownGetsAReplyLater,
		(*inboundWorld).aReplyWithoutItsParentIsStillAReply,
		(*inboundWorld).aLatePostReachesAppsThatAskForNewerOnes,
	)
}

// about returns the types of the activities about an object that an account's server has received.
func (w *inboundWorld) about(a *fediverse.Account, object any) string {
	w.rest()
	var kinds []string
	for _, d := range a.Inbox() {
		if o := d.Activity.Object; o.Ref() == object || o != nil && o.Object.Ref() == object {
			kinds = append(kinds, d.Activity.Type)
		}
	}
	return strings.Join(kinds, " ")
}

// listed returns the ids in a list of the Mastodon API.
func (w *inboundWorld) listed(path string) (ids []string) {
	var statuses []struct{ ID string }
	w.app(path, &statuses)
	for _, s := range statuses {
		ids = append(ids, s.ID)
	}
	return ids
}

func (w *inboundWorld) aStrangersReplyIsPassedOnWithItsEditsAndItsDeletion() {
	fan, stranger := w.follower("fan"), w.stranger("stranger")
	neighbour := stranger.NewAccount("neighbour")
	w.send(neighbour, neighbour.Activity("Follow", w.adaURI))
	_, uri := w.write(client.NewPost{Text: "a question"})
	reply := inboundWith(w.mentioning(stranger, "an answer"), "inReplyTo", uri)
	create := inboundWith(stranger.Activity("Create", reply), "signature", inboundDoc{"type": "RsaSignature2017", "signatureValue": "abc"})
	w.send(stranger, create)
	w.send(stranger, create, stranger.Activity("Create", reply))
	w.Equal("Create", w.about(fan, reply["id"]))
	forwarded := fan.Inbox()[len(fan.Inbox())-1].Request
	var got inboundDoc
	w.Succeeds(json.Unmarshal(forwarded.Body, &got))
	w.Equal(string(fediverse.JSON(create)), string(fediverse.JSON(got)))
	w.has(mustValue(forwarded.Signature(fan.Host, time.Now())).KeyID, w.adaURI)

	edit := func(after time.Duration) inboundDoc {
		return stranger.Activity("Update", inboundWith(reply, "content", after.String(), "updated", inboundTime(after)))
	}
	w.send(stranger, edit(time.Minute))
	w.send(stranger, edit(time.Second))
	w.send(stranger, stranger.Activity("Delete", reply["id"]))
	w.send(stranger, stranger.Activity("Delete", reply["id"]), create)
	w.Equal("Create Update Delete", w.about(fan, reply["id"]))
	w.Equal("", w.about(neighbour, reply["id"]))
}

func (w *inboundWorld) privateAndUnwantedRepliesAreNotPassedOn() {
	fan, stranger, blocked := w.follower("fan"), w.known("stranger"), w.known("blocked")
	w.Succeeds(w.ada.BlockUser(w.ctx, client.Me, idOf(blocked)))
	_, uri := w.write(client.NewPost{Text: "a question"})
	_, direct := w.write(client.NewPost{Text: "@" + stranger.Address, Visibility: social.Direct})
	reply := func(a *fediverse.Account, parent, to string) inboundDoc {
		return inboundWith(w.mentioning(a, "an answer"), "inReplyTo", parent, "to", to, "cc", nil)
	}
	for _, note := range []inboundDoc{reply(stranger, uri, stranger.Followers), reply(stranger, uri, w.adaURI), reply(stranger, direct, activitypub.Public)} {
		w.create(stranger, note)
		w.send(stranger, stranger.Activity("Delete", note["id"]))
		w.Equal("", w.about(fan, note["id"]))
	}
	note := reply(blocked, uri, activitypub.Public)
	w.send(blocked, blocked.Activity("Create", note))
	w.Equal("", w.about(fan, note["id"]))
}

func (w *inboundWorld) aServerThatRefusesForwardedActivitiesIsNotFailing() {
	strict, stranger := w.follower("strict"), w.stranger("stranger")
	_, uri := w.write(client.NewPost{Text: "a question"})
	requests := make(chan struct{}, 100)
	strict.Handle("https://"+strict.Host+"/inbox", func(reply http.ResponseWriter, _ *http.Request) {
		requests <- struct{}{}
		reply.WriteHeader(http.StatusUnauthorized)
	})
	w.create(stranger, inboundWith(stranger.Note("an answer"), "inReplyTo", uri))
	time.Sleep(time.Minute)
	w.Equal("1 up", len(requests), w.server(strict.Host).State)
	strict.Handle("https://"+strict.Host+"/inbox", nil)
}

func (w *inboundWorld) theDeletionOfARepostedPostIsPassedOn() {
	fan, author := w.follower("fan"), w.stranger("author")
	shared, other := author.Note("shared"), author.Note("other")
	w.Succeeds(w.ada.Repost(w.ctx, w.create(author, shared).ID, ""))
	w.create(author, other)
	w.send(author, author.Activity("Delete", shared["id"]), author.Activity("Delete", other["id"]))
	w.has(w.about(fan, shared["id"]), "Announce", "Delete")
	w.Equal("", w.about(fan, other["id"]))
}

func (w *inboundWorld) aMembersReplyReachesTheFollowersOfTheMemberItAnswers() {
	fan, unwelcome := w.follower("fan"), w.follower("unwelcome")
	w.Succeeds(w.bob.BlockDomain(w.ctx, client.Me, unwelcome.Host))
	parent, _ := w.write(client.NewPost{Text: "a question"})
	reply := func(n client.NewPost) (id, uri string) {
		n.Text, n.ReplyTo = "an answer", parent
		id = mustValue(w.bob.Post(w.ctx, n)).ID
		return id, inboundBase + "/ap/posts/" + id
	}
	for _, n := range []client.NewPost{{Visibility: social.Followers}, {Visibility: social.Direct}, {LocalOnly: true}} {
		_, uri := reply(n)
		w.Equal("", w.about(fan, uri))
	}
	id, uri := reply(client.NewPost{Visibility: social.Unlisted})
	w.Equal("Create", w.about(fan, uri))
	w.Succeeds(w.bob.EditPost(w.ctx, id, client.PostPatch{Text: "a better one"}))
	w.Equal("Create Update", w.about(fan, uri))
	w.Succeeds(w.bob.DeletePost(w.ctx, id))
	w.Settle()
	w.Equal("Create Update Delete", w.about(fan, uri))
	w.Equal("", w.about(unwelcome, uri))
}

func (w *inboundWorld) group() *fediverse.Account {
	group := w.stranger("tea")
	group.Actor["type"] = "Group"
	group.Publish(group.Actor)
	return group
}

func (w *inboundWorld) repliesAndLikesReachTheGroup() {
	for _, naming := range []func(group, author *fediverse.Account) []any{
		func(group, _ *fediverse.Account) []any { return []any{"audience", group.URI} },
		func(group, _ *fediverse.Account) []any { return []any{"to", []string{activitypub.Public, group.URI}} },
		func(group, author *fediverse.Account) []any {
			return []any{"attributedTo", []inboundDoc{{"type": "Person", "id": author.URI}, {"type": "Group", "id": group.URI}}}
		},
	} {
		group, author, commenter := w.group(), w.stranger("author"), w.stranger("commenter")
		page := inboundWith(author.Note("a topic"), append(naming(group, author), "type", "Page", "name", "Tea")...)
		topic := w.create(author, page)
		comment := w.create(commenter, inboundWith(commenter.Note("a comment"), "inReplyTo", page["id"]))
		id, uri := w.write(client.NewPost{Text: "a reply", ReplyTo: comment.ID})
		sent := w.got(group, "Create").Object
		w.Equal(uri+" "+group.URI+" true", sent.ID, sent.Audience, slices.Contains(sent.CC, group.URI))
		_, further := w.write(client.NewPost{Text: "and more", ReplyTo: id})
		_, private := w.write(client.NewPost{Text: "between us", ReplyTo: topic.ID, Visibility: social.Followers})
		w.Succeeds(w.ada.EditPost(w.ctx, id, client.PostPatch{Text: "a better reply"}))
		w.Succeeds(w.ada.Like(w.ctx, topic.ID))
		w.rest()
		w.Succeeds(w.ada.Unlike(w.ctx, topic.ID))
		w.Succeeds(w.ada.DeletePost(w.ctx, id))
		w.Settle()
		w.Equal("Create Update Delete / Create /  / Like Undo", w.about(group, uri), "/", w.about(group, further), "/", w.about(group, private), "/", w.about(group, page["id"]))
	}
	person, author := w.stranger("person"), w.stranger("author")
	_, uri := w.write(client.NewPost{Text: "a reply", ReplyTo: w.create(author, inboundWith(author.Note("a note"), "audience", person.URI)).ID})
	w.Equal("", w.about(person, uri))
}

func (w *inboundWorld) aGroupThatIsDownGetsAReplyLater() {
	group, author := w.group(), w.stranger("author")
	group.Handle(group.URI, inboundStatus(http.StatusBadGateway))
	_, uri := w.write(client.NewPost{Text: "a reply", ReplyTo: w.create(author, inboundWith(author.Note("a topic"), "audience", group.URI)).ID})
	w.Equal("Create", w.about(author, uri))
	group.Publish(group.Actor)
	w.Equal(uri, w.got(group, "Create").Object.ID)
}

func (w *inboundWorld) aReplyWithoutItsParentIsStillAReply() {
	friend, stranger := w.followed("friend"), w.stranger("stranger")
	w.appDo(200, "ada", "POST", "/api/v1/accounts/"+idOf(friend)+"/follow", "notify=true")
	w.rest()
	parent := stranger.Note("not served")
	note := inboundWith(friend.Note("I agree"), "inReplyTo", parent["id"])
	reply := w.create(friend, note)
	w.Equal("true []", reply.MissingParent, w.notified(friend))
	more, own := w.create(friend, inboundWith(friend.Note("entirely"), "inReplyTo", note["id"])), w.create(friend, friend.Note("a post"))
	statuses := "/api/v1/accounts/" + idOf(friend) + "/statuses"
	for _, path := range []string{"/api/v1/timelines/home", "/api/v1/timelines/public", statuses + "?exclude_replies=true"} {
		ids := w.listed(path)
		w.Equal(path+" false false true", path, slices.Contains(ids, reply.ID), slices.Contains(ids, more.ID), slices.Contains(ids, own.ID))
	}
	w.has(w.listed(statuses), reply.ID)

	found := w.create(stranger, parent)
	reply = w.find(note)
	w.Equal("false "+found.ID, reply.MissingParent, reply.ReplyTo)
}

func (w *inboundWorld) aLatePostReachesAppsThatAskForNewerOnes() {
	friend, forwarder := w.followed("friend"), w.known("forwarder")
	written := func(ago time.Duration) inboundDoc {
		return friend.Publish(inboundWith(friend.Note(ago.String()), "published", inboundTime(-ago)))
	}
	late, slow, forwarded, fetched, edited := written(time.Minute), written(time.Second), written(time.Hour), written(time.Minute), written(48*time.Hour)
	last, _ := w.write(client.NewPost{Text: "the last that the app has seen"})
	w.send(friend, friend.Activity("Create", late), friend.Activity("Create", slow), friend.Activity("Update", inboundWith(edited, "updated", inboundTime(0))))
	w.send(forwarder, friend.Activity("Create", forwarded))
	w.search(fetched["id"])
	w.rest()
	want := strings.Join([]string{w.idOf(forwarded), w.idOf(slow), w.idOf(late)}, " ")
	for _, path := range []string{"home?since_id=", "home?min_id=", "public?since_id="} {
		w.Equal(want, strings.Join(w.listed("/api/v1/timelines/"+path+last), " "))
	}
	w.Equal("true", mustValue(time.Parse(time.RFC3339, late["published"].(string))).Truncate(time.Millisecond).Equal(w.find(late).CreatedAt))
	w.Equal("true true", w.find(fetched).ID < last, w.find(edited).ID < last)
}
