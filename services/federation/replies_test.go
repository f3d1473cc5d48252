package federation_test

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/federation"
	"grapevine/services/federation/activitypub"
	"grapevine/services/social"
	"grapevine/testnet/fediverse"
	"grapevine/testnet/simcluster"
)

func TestAuthorsControlRemoteReplies(t *testing.T) {
	inboundCases(t, sharded,
		(*inboundWorld).aDetachedReplyIsNotPassedOn,
		(*inboundWorld).aMembersPolicyIsSentAndEnforced,
		(*inboundWorld).aRemotePolicyIsRespected,
	)
}

func (w *inboundWorld) aDetachedReplyIsNotPassedOn() {
	fan, stranger := w.follower("fan"), w.stranger("stranger")
	root, uri := w.write(client.NewPost{Text: "a question"})
	reply := inboundWith(w.mentioning(stranger, "an answer"), "inReplyTo", uri)
	w.create(stranger, reply)
	w.Succeeds(w.ada.BlockUser(w.ctx, client.Me, idOf(stranger)))
	w.rest()
	w.send(stranger, stranger.Activity("Update", inboundWith(reply, "content", "an insult", "updated", inboundTime(time.Minute))))
	w.Equal("Create []", w.about(fan, reply["id"]), mustValue(w.As(simcluster.Visitor, 0).Thread(w.ctx, root, social.PageRequest{})).Descendants)
}

func (w *inboundWorld) aMembersPolicyIsSentAndEnforced() {
	fan, stranger := w.follower("fan"), w.stranger("stranger")
	root, uri := w.write(client.NewPost{Text: "for my followers to answer", ReplyPolicy: social.ReplyFollowers})
	last := func(a *fediverse.Account) *activitypub.Object {
		w.rest()
		return a.Inbox()[len(a.Inbox())-1].Activity
	}
	w.Equal("followers", last(fan).Object.ReplyPolicy(w.adaURI+"/followers"))
	for a, want := range map[*fediverse.Account]string{fan: "Accept", stranger: "Reject"} {
		unasked := inboundWith(w.mentioning(a, "unasked"), "inReplyTo", uri)
		w.send(a, a.Activity("Create", unasked))
		w.Equal(fmt.Sprint(a == fan), w.about(a, unasked["id"]) == "Accept")
		w.send(a, inboundWith(a.Activity("ReplyRequest", uri), "instrument", inboundWith(w.mentioning(a, "may I?"), "inReplyTo", uri)))
		w.Equal(want, last(a).Type)
	}
	replies := mustValue(w.ada.Thread(w.ctx, root, social.PageRequest{})).Descendants
	w.Equal("2 "+idOf(fan)+" "+idOf(fan), len(replies), replies[0].Author, replies[1].Author)
}

func (w *inboundWorld) aRemotePolicyIsRespected() {
	friend := w.followed("friend")
	reply := func(allowed string) (social.Post, error) {
		p := w.create(friend, inboundWith(friend.Note("hush"), "interactionPolicy", inboundDoc{"canReply": inboundDoc{"automaticApproval": allowed}}))
		return w.ada.Post(w.ctx, client.NewPost{Text: "an answer", ReplyTo: p.ID})
	}
	w.Refused(403, "replies only from")(reply(friend.URI))
	p := mustValue(reply(friend.Followers))
	for i, by := range []*fediverse.Account{w.known("bystander"), friend} {
		w.send(by, by.Activity("Reject", strings.Split(w.adaURI, federation.UsersPath)[0]+federation.PostsPath+p.ID))
		w.rest()
		w.Equal(fmt.Sprint(1-i), len(mustValue(w.ada.Thread(w.ctx, p.ReplyTo, social.PageRequest{})).Descendants))
	}
}

func TestRemoteEvidenceOutlivesItsAccountUntilItIsPurged(t *testing.T) {
	t.Parallel()
	withNeighbours(t, sharded, func(w *neighbours) {
		ctx, op, ada := w.T.Context(), w.Operator(), w.SignUp(0, "ada")
		publish := func(a *fediverse.Account) social.Post {
			url := w.far.NewID()
			w.far.Handle(url, fediverse.Content("image/gif", []byte(simcluster.OnePixelGIF)))
			return w.create(ada, a, inboundWith(a.Note("look"), "cc", neighbourURI(ada), "tag", []inboundDoc{{"type": "Mention", "href": neighbourURI(ada)}},
				"attachment", []inboundDoc{{"type": "Document", "mediaType": "image/gif", "url": url}}))
		}
		abuser, other := w.far.NewAccount("abuser"), w.far.NewAccount("other")
		p, copied := publish(abuser), publish(other)
		w.Succeeds(op.LoadMedia(ctx, copied.Media[0].URL, io.Discard))
		w.Expect(http.StatusCreated, 0, ada, "POST", "/v1/reports", textFields{"post": p.ID, "reason": "legal"}, nil)
		w.receive(abuser, "Delete", abuser.URI)
		time.Sleep(time.Minute)
		w.Refused(404, "")(op.InspectUser(ctx, p.Author))
		r := mustValue(op.Reports(ctx, social.ReportOpen, social.PageRequest{})).Items[0]
		w.Equal("look <nil>", r.Text, op.LoadMedia(ctx, r.Media[0], io.Discard))

		w.Succeeds(op.Moderate(ctx, social.NewAction{Action: social.ActPurge, Report: r.ID, Reason: "illegal"}))
		time.Sleep(30 * time.Second)
		for _, url := range []string{r.Media[0], copied.Media[0].URL} {
			w.Refused(404, "")(op.LoadMedia(ctx, url, io.Discard))
		}
		later := publish(other)
		time.Sleep(30 * time.Second)
		for _, id := range []string{copied.ID, later.ID} {
			var shown social.Post
			w.Expect(http.StatusOK, 0, ada, "GET", "/v1/posts/"+id, nil, &shown)
			w.Equal("[]", shown.Media)
		}
		for i := range w.Nodes {
			w.Equal("0 0", w.BlockCount(i), w.Metric(i, "grapevine_federation_media_cache_bytes"))
		}
	})
}
