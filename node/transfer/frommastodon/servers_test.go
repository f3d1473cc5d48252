package frommastodon_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"grapevine/services/federation/activitypub"
	"grapevine/testnet/fediverse"
)

const adaURI = site + "/users/Ada"

func TestActorsAndPostsKeepTheirURIsAndKeys(t *testing.T) {
	withCommunity(t, func(f *fixture) {
		f.takeOver()
		key, post := activitypub.EncodeKey(&oldKey().PublicKey), "/users/Ada/statuses/"+teaPost
		f.answers([]exchange{
			{server, "GET /.well-known/webfinger?resource=acct:ada@old.example", "subject", "acct:Ada@old.example"},
			{server, "GET /users/Ada", "id inbox endpoints.sharedInbox followers featured", fmt.Sprintf("%s %[1]s/inbox %s/inbox %[1]s/followers %[1]s/collections/featured", adaURI, site)},
			{server, "GET /users/Ada", "publicKey.id publicKey.publicKeyPem", adaURI + "#main-key " + key},
			{server, "GET /actor", "id publicKey.publicKeyPem", site + "/actor " + key},
			{server, "GET /users/Ada/collections/featured", "orderedItems.id", site + post},
			{server, "GET " + post, "id attributedTo attachment.url", site + post + " " + adaURI + " " + site + cupPath},
			{server, "GET /@Ada/" + teaPost, "id", site + post},
			{server, "GET /users/gone", "", "410"},
		})
		f.Equal("[] []", f.eve.Inbox(), f.eve.Fetched())
	})
}

func TestOldActivitiesAreUndoneUnderTheirOldURIs(t *testing.T) {
	withCommunity(t, func(f *fixture) {
		f.takeOver()
		post := adaURI + "/statuses/" + teaPost
		for i, step := range []struct{ request, want string }{
			{`PUT /api/v1/statuses/` + teaPost + ` {"status": "White tea"}`, "Update " + post},
			{"DELETE /api/v1/statuses/" + teaPost, "Delete " + post},
			{"POST /api/v1/statuses/" + remotePost + "/unfavourite", "Undo " + adaURI + "#likes/3"},
			{"POST /api/v1/statuses/" + remotePost + "/unreblog", "Undo " + adaURI + "/statuses/" + repost + "/activity"},
			{"POST /api/v1/accounts/" + eve + "/unfollow", "Undo " + site + "/a-follow"},
		} {
			f.Equal("200", f.ask("ada", step.request).Code)
			f.Settle()
			inbox := f.eve.Inbox()
			if len(inbox) != i+1 {
				t.Fatalf("%s: the other server has got %d activities", step.request, len(inbox))
			}
			var sent any
			f.Succeeds(json.Unmarshal(inbox[i].Request.Body, &sent))
			f.Equal(step.want, valuesAt(sent, "type")[0], valuesAt(sent, "object.id")[0])
			signature := must(inbox[i].Request.Signature("far.example", time.Now()))
			f.Equal(adaURI+"#main-key true", signature.KeyID, signature.Verify(activitypub.EncodeKey(&oldKey().PublicKey)))
		}
	})
}

func TestOtherServersGoOnAtTheOldInboxes(t *testing.T) {
	withCommunity(t, func(f *fixture) {
		post := adaURI + "/statuses/" + teaPost
		send := func(inbox string, activity fediverse.Doc) int {
			status, _ := f.eve.Send(f.T.Context(), inbox, activity)
			return status
		}
		unlike := f.eve.Activity("Undo", f.eve.Activity("Like", post))
		f.Equal("503 503", send(site+"/inbox", unlike), send(adaURI+"/inbox", unlike))
		f.takeOver(copyOnly)
		f.Equal("503 503 503", send(site+"/inbox", unlike), send(adaURI+"/inbox", unlike), f.ask(server, "GET /users/Ada").Code)
		f.takeOver()

		reply := f.eve.Note("<p>Still here</p>")
		reply["inReplyTo"] = post
		f.Equal("202 202 202 202", send(adaURI+"/inbox", unlike), send(site+"/inbox", f.eve.Activity("Create", reply)),
			send(site+"/inbox", f.eve.Activity("Delete", "https://far.example/posts/2")), send(site+"/inbox", f.eve.Activity("Undo", "https://far.example/a-follow")))
		f.Settle()
		f.answers([]exchange{
			{"ada", "GET /api/v1/statuses/" + teaPost, "favourites_count", "1"},
			{"ada", "GET /api/v1/statuses/" + teaPost + "/context", "descendants.content", "<p>Still here</p>"},
			{"ada", "GET /api/v1/accounts/relationships?id[]=" + eve, "following followed_by", "true false"},
		})
	})
}

func TestFilesOfOtherServersKeepTheirNamesWhenTheseSendAnUpdate(t *testing.T) {
	withCommunity(t, func(f *fixture) {
		f.takeOver()
		const request, names = "GET /api/v1/statuses/" + remotePost, "media_attachments.id media_attachments.url account.avatar"
		before, actor, note := f.values("ada", request, names), maps.Clone(f.eve.Actor), f.eve.Note("<p>Edited</p>")
		actor["name"], actor["icon"] = "Renamed", fediverse.Doc{"type": "Image", "url": "https://far.example/eve.png"}
		note["id"], note["published"], note["updated"] = "https://far.example/posts/1", "2023-09-04T00:00:00Z", note["published"]
		note["attachment"] = fediverse.Doc{"type": "Document", "mediaType": "image/png", "url": "https://far.example/far.png"}
		for _, changed := range []fediverse.Doc{note, actor} {
			status, _ := f.eve.Send(f.T.Context(), site+"/inbox", f.eve.Activity("Update", changed))
			f.Equal("202", status)
			f.Settle()
		}
		f.answers([]exchange{{"ada", request, "content account.display_name " + names, "<p>Edited</p> Renamed " + before}})
	})
}

func TestHandlesKeepADomainOfTheirOwn(t *testing.T) {
	withCommunity(t, func(f *fixture) {
		f.env = strings.Replace(f.env, "LOCAL_DOMAIN", "LOCAL_DOMAIN=handles.example\nWEB_DOMAIN", 1)
		f.takeOver()
		f.answers([]exchange{
			{server, "GET /.well-known/webfinger?resource=acct:ada@handles.example", "subject", "acct:Ada@handles.example"},
			{server, "GET /.well-known/webfinger?resource=acct:ada@old.example", "subject", "acct:Ada@handles.example"},
			{server, "GET /users/Ada", "id", adaURI},
			{visitor, "GET /api/v2/instance", "domain", "handles.example"},
			{"bob", "GET /api/v1/accounts/lookup?acct=ada@handles.example", "id", ada},
			{"bob", `POST /api/v1/statuses {"status": "@ada@handles.example hello"}`, "mentions.id", ada},
		})
	})
}
