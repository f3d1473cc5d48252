package federation_test

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"io"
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

func TestOtherServersAreToldWhenAFollowEnds(t *testing.T) {
	inboundCases(t, sharded,
		(*inboundWorld).aBannedFollowerIsRejected,
		(*inboundWorld).aDeletedAccountIsUnfollowedButNotUnblocked,
		(*inboundWorld).aSuspendedDomainGetsOnlyTheEndsOfFollows,
		(*inboundWorld).followsEndWhileEitherAccountIsSuspended,
	)
}

func TestFollowersAreSynchronized(t *testing.T) {
	inboundCases(t, sharded,
		(*inboundWorld).privateDeliveriesCarryTheDigestOfTheirServersFollowers,
		(*inboundWorld).aMemberWhoIsNoLongerListedStopsReading,
		(*inboundWorld).aListThatCannotBeTrustedEndsNoFollow,
		(*inboundWorld).aLostAcceptOrUndoIsMadeUpFor,
	)
}

func TestFollowsEndAroundABrokenLink(t *testing.T) {
	inboundCases(t, sharded,
		func(w *inboundWorld) { w.Net.Cut(w.Nodes[1].Name, w.Nodes[2].Name); w.Settle() },
		(*inboundWorld).privateDeliveriesCarryTheDigestOfTheirServersFollowers,
		(*inboundWorld).aMemberWhoIsNoLongerListedStopsReading,
		(*inboundWorld).aBannedFollowerIsRejected,
		func(w *inboundWorld) { w.Net.Heal() },
	)
}

func TestAnAudienceIsCheckedWhenItIsUsed(t *testing.T) {
	inboundCases(t, sharded,
		(*inboundWorld).aQueuedPostIsNotSentToThoseWhoLostAccess,
		(*inboundWorld).aBlockedRecipientIsNoLongerAddressed,
		(*inboundWorld).aDroppedDirectPostIsNotStreamed,
		(*inboundWorld).signedFetchesRespectBlocks,
	)
}

func (w *inboundWorld) act(act social.Act, user string) {
	w.T.Helper()
	w.Succeeds(w.Operator().Moderate(w.ctx, social.NewAction{Action: act, User: user, Reason: "spam"}))
	w.rest()
}

// alsoFollowing returns another account on the same server that follows ada, and the ID of its Follow.
func (w *inboundWorld) alsoFollowing(a *fediverse.Account, name string) (*fediverse.Account, any) {
	w.T.Helper()
	other := a.NewAccount(name)
	follow := other.Activity("Follow", w.adaURI)
	w.send(other, follow)
	return other, follow["id"]
}

// typesSince returns the types of the activities that a server has got after its first n, sorted, with those of their objects.
func typesSince(a *fediverse.Account, n int) (types []string) {
	for _, d := range a.Inbox()[n:] {
		types = append(types, strings.TrimSpace(d.Activity.Type+" "+d.Activity.Object.Type))
	}
	slices.Sort(types)
	return types
}

func lastDelivery(a *fediverse.Account) fediverse.Delivery { return a.Inbox()[len(a.Inbox())-1] }

// syncDigest is the digest of FEP-8fcf.
func syncDigest(uris ...string) string {
	var digest [sha256.Size]byte
	for _, uri := range uris {
		for i, b := range sha256.Sum256([]byte(uri)) {
			digest[i] ^= b
		}
	}
	return fmt.Sprintf("%x", digest)
}

func (w *inboundWorld) aBannedFollowerIsRejected() {
	for _, act := range []social.Act{social.ActSuspend, social.ActDelete} {
		good := w.follower("good")
		bad, follow := w.alsoFollowing(good, "bad")
		w.act(act, idOf(bad))
		rejected := w.got(bad, "Reject").Object
		w.Equal(fmt.Sprint(follow, " ", bad.URI, " ", w.adaURI), rejected.ID, rejected.Actor, rejected.Object.ID)
		if act == social.ActSuspend {
			w.act(social.ActRestore, idOf(bad))
			w.Equal("false", w.relation(bad).FollowedBy)
		}
		w.Equal("true [Accept Follow Accept Follow Reject Follow]", w.relation(good).FollowedBy, typesSince(good, 0))
	}
}

func (w *inboundWorld) aDeletedAccountIsUnfollowedButNotUnblocked() {
	a := w.followed("zoe")
	w.Succeeds(w.bob.BlockUser(w.ctx, client.Me, idOf(a)))
	w.got(a, "Block")
	before := len(a.Inbox())
	w.act(social.ActDelete, idOf(a))
	w.Settle()
	w.Equal("[Undo Follow]", typesSince(a, before))
}

func (w *inboundWorld) aSuspendedDomainGetsOnlyTheEndsOfFollows() {
	a := w.followed("zoe")
	w.send(a, a.Activity("Follow", w.adaURI))
	w.Succeeds(w.ada.Like(w.ctx, w.create(a, a.Note("liked")).ID))
	id, _ := w.write(client.NewPost{Text: "public"})
	before := len(a.Inbox())
	w.rule(a.Host, social.DomainSuspend)
	w.Succeeds(w.ada.DeletePost(w.ctx, id))
	w.Settle()
	w.Equal("[]", typesSince(a, before))
	w.sweep(social.DomainGraceDays)
	w.logInAgain()
	w.Settle()
	w.Equal("[Reject Follow Undo Follow]", typesSince(a, before))
}

func (w *inboundWorld) followsEndWhileEitherAccountIsSuspended() {
	a, b, hidden := w.followed("zoe"), w.followed("yan"), w.follower("xi")
	follow := a.Activity("Follow", w.adaURI)
	w.send(a, follow)
	w.act(social.ActSuspend, "@ada")
	w.send(a, a.Activity("Undo", follow), a.Activity("Reject", w.got(a, "Follow").ID))
	w.act(social.ActRestore, "@ada")
	w.logInAgain()
	w.Equal("false false", w.relation(a).FollowedBy, w.relation(a).Following)

	w.act(social.ActSuspend, idOf(b))
	w.send(b, b.Activity("Reject", w.got(b, "Follow").ID))
	w.act(social.ActRestore, idOf(b))
	w.Equal("false", w.relation(b).Following)

	w.send(hidden, hidden.Activity("Update", inboundWith(hidden.Actor, "suspended", true)))
	w.Succeeds(w.ada.BlockDomain(w.ctx, client.Me, hidden.Host))
	w.got(hidden, "Reject")
}

func (w *inboundWorld) privateDeliveriesCarryTheDigestOfTheirServersFollowers() {
	a, elsewhere := w.follower("zoe"), w.follower("yan")
	b, _ := w.alsoFollowing(a, "xi")
	url := w.adaURI + "/followers_synchronization"
	lists := func(uris ...string) {
		w.T.Helper()
		d := lastDelivery(a).Request
		w.Equal(fmt.Sprintf(`collectionId="%s/followers", url="%s", digest="%s"`, w.adaURI, url, syncDigest(uris...)), d.Header["collection-synchronization"])
		w.has(d.Header["signature"], " collection-synchronization\"")
		reply := w.response(a.NewAccount("instance").Sign(url, nil))
		listed, _, err := activitypub.ParseIDs(reply.Body.Bytes())
		w.Equal(fmt.Sprint(slices.Sorted(slices.Values(uris)), " <nil> private, no-store"), listed, err, reply.Header().Get("Cache-Control"))
	}
	id, _ := w.write(client.NewPost{Text: "private", Visibility: social.Followers})
	lists(a.URI, b.URI)
	w.has(lastDelivery(elsewhere).Request.Header["collection-synchronization"], syncDigest(elsewhere.URI))

	a.Handle("https://"+a.Host+"/inbox", inboundStatus(http.StatusServiceUnavailable))
	w.Succeeds(w.ada.EditPost(w.ctx, id, client.PostPatch{Text: "edited"}))
	w.rest()
	w.send(b, b.Activity("Block", w.adaURI))
	a.Handle("https://"+a.Host+"/inbox", nil)
	w.got(a, "Update")
	for _, d := range a.Inbox() {
		if d.Activity.Is("Update") {
			w.has(d.Request.Header["collection-synchronization"], syncDigest(a.URI))
		}
	}
	time.Sleep(time.Minute)
	w.write(client.NewPost{Text: "private again", Visibility: social.Followers})
	lists(a.URI)

	w.write(client.NewPost{Text: "public"})
	w.Equal("", lastDelivery(a).Request.Header["collection-synchronization"])
	w.replies(401, "signed", inboundGet(url))
	w.replies(200, `"orderedItems":[]`, w.stranger("other").Sign(url, nil))
}

// followedByBoth returns an account that ada and bob follow, and bob's URI.
func (w *inboundWorld) followedByBoth() (a *fediverse.Account, bob string) {
	w.T.Helper()
	a = w.followed("zoe")
	w.Succeeds(w.bob.Follow(w.ctx, client.Me, idOf(a)))
	follow := w.got(a, "Follow")
	w.send(a, a.Activity("Accept", follow.ID))
	return a, follow.Actor
}

// sendPrivately sends a followers-only post with a Collection-Synchronization header.
func (w *inboundWorld) sendPrivately(a *fediverse.Account, url, digest string) inboundDoc {
	w.T.Helper()
	note := inboundWith(a.Note("private"), "to", a.Followers, "cc", nil)
	r := a.Sign(inboundInbox, fediverse.JSON(a.Activity("Create", note)))
	r.Header["collection-synchronization"] = fmt.Sprintf(`collectionId="%s", digest="%s", url="%s"`, a.Followers, digest, url)
	w.replies(http.StatusAccepted, "", r)
	w.rest()
	return note
}

func (w *inboundWorld) bobFollows(a *fediverse.Account) bool {
	return mustValue(w.bob.Relation(w.ctx, client.Me, idOf(a))).Following
}

func listOf(a *fediverse.Account, uris ...string) string {
	return inboundServe(a, a.NewID(), inboundDoc{"type": "OrderedCollection", "orderedItems": append([]string{}, uris...)})
}

func (w *inboundWorld) aMemberWhoIsNoLongerListedStopsReading() {
	a, bob := w.followedByBoth()
	url := listOf(a, w.adaURI, bob)
	w.sendPrivately(a, url, syncDigest(w.adaURI, bob))
	w.Equal("0", inboundFetches(a, url))

	listed := []string{w.adaURI}
	for i := range 3000 { // more than any other list that is read
		listed = append([]string{fmt.Sprint(inboundBase, "/ap/users/", i)}, listed...)
	}
	last := inboundServe(a, a.NewID(), inboundDoc{"type": "CollectionPage", "items": listed[1000:]})
	url = inboundServe(a, a.NewID(), inboundDoc{"type": "Collection", "first": inboundDoc{"type": "CollectionPage", "items": listed[:1000], "next": last}})
	p := w.find(w.sendPrivately(a, url, syncDigest(listed...)))
	w.Refused(404, "")(w.bob.GetPost(w.ctx, p.ID))
	w.Equal("true false "+bob, w.relation(a).Following, w.bobFollows(a), w.got(a, "Undo").Actor)

	url = a.NewID()
	a.Handle(url, inboundStatus(http.StatusServiceUnavailable))
	w.sendPrivately(a, url, syncDigest())
	inboundServe(a, url, inboundDoc{"type": "OrderedCollection", "orderedItems": []string{}})
	w.Settle()
	w.Equal("false", w.relation(a).Following)
}

func (w *inboundWorld) aListThatCannotBeTrustedEndsNoFollow() {
	a, _ := w.followedByBoth()
	other := w.stranger("other")
	endless := a.NewID()
	w.fedi.streams.Store(endless, func(context.Context) io.Reader {
		return io.MultiReader(strings.NewReader(`{"type":"Collection","items":[`), rand.Reader)
	})
	for url, digest := range map[string]string{
		endless:             syncDigest(),
		listOf(a, w.adaURI): syncDigest(), listOf(other): syncDigest(), inboundRedirect(a, listOf(other)): syncDigest(),
		a.NewID(): syncDigest(), a.URI: syncDigest(), listOf(a): "00",
	} {
		w.find(w.sendPrivately(a, url, digest))
	}
	w.Equal("true true", w.relation(a).Following, w.bobFollows(a))
}

func (w *inboundWorld) aLostAcceptOrUndoIsMadeUpFor() {
	a := w.known("zoe")
	w.askToFollow(a)
	bob := inboundBase + "/ap/users/" + mustValue(w.bob.Account(w.ctx, "@bob")).ID
	w.find(w.sendPrivately(a, listOf(a, w.adaURI, bob), syncDigest(w.adaURI, bob)))
	undo := w.got(a, "Undo")
	w.Equal(fmt.Sprint("true false ", bob, " Follow ", a.URI), w.relation(a).Following, w.bobFollows(a), undo.Actor, undo.Object.Type, undo.Object.Object.ID)
}

func (w *inboundWorld) aQueuedPostIsNotSentToThoseWhoLostAccess() {
	few, many, left := w.follower("zoe"), w.follower("yan"), w.follower("xi")
	crowd := []*fediverse.Account{many, left}
	for i := range 24 {
		for _, server := range []*fediverse.Account{many, left} {
			a := server.NewAccount(fmt.Sprint("fan", i))
			w.replies(http.StatusAccepted, "", a.Sign(inboundInbox, fediverse.JSON(a.Activity("Follow", w.adaURI))))
			crowd = append(crowd, a)
		}
	}
	w.Settle()
	original := w.PostText("bob", 0, "reposted")
	for _, a := range []*fediverse.Account{few, many, left} {
		a.Handle("https://"+a.Host+"/inbox", inboundStatus(http.StatusServiceUnavailable))
	}
	w.write(client.NewPost{Text: "private", Visibility: social.Followers})
	w.appDo(200, "ada", "POST", "/api/v1/statuses/"+original+"/reblog", "visibility=private")
	w.rest()
	w.act(social.ActSuspend, idOf(few))
	slices.SortFunc(crowd, func(a, b *fediverse.Account) int { return strings.Compare(a.Host+idOf(a), b.Host+idOf(b)) })
	for _, a := range crowd[:len(crowd)-1] { // the one that stays is not among those that a delivery names
		w.Succeeds(w.ada.RemoveFollower(w.ctx, idOf(a)))
	}
	for _, a := range []*fediverse.Account{few, many, left} {
		a.Handle("https://"+a.Host+"/inbox", nil)
	}
	time.Sleep(5 * time.Minute)
	for _, a := range []*fediverse.Account{few, many, left} {
		got, stays := typesSince(a, 0), a.Host == crowd[len(crowd)-1].Host
		w.Equal(fmt.Sprint(stays, stays), slices.Contains(got, "Create Note"), slices.Contains(got, "Announce"))
	}
}

func (w *inboundWorld) aBlockedRecipientIsNoLongerAddressed() {
	fan := w.follower("zoe")
	mentioned := fan.NewAccount("yan")
	w.send(mentioned, mentioned.Activity("Update", mentioned.Actor))
	id, uri := w.write(client.NewPost{Text: "for @" + mentioned.Address, Visibility: social.Followers, To: []string{idOf(mentioned)}})
	w.has(w.replies(200, "", fan.Sign(uri, nil)), mentioned.URI+`"`)
	w.Succeeds(w.ada.BlockUser(w.ctx, client.Me, idOf(mentioned)))
	w.Succeeds(w.ada.EditPost(w.ctx, id, client.PostPatch{Text: "still for @" + mentioned.Address}))
	for _, note := range []*activitypub.Object{w.got(fan, "Update").Object, mustValue(activitypub.Parse([]byte(w.replies(200, "", fan.Sign(uri, nil)))))} {
		w.Equal("[] []", note.CC, note.Tags)
	}
}

func (w *inboundWorld) aDroppedDirectPostIsNotStreamed() {
	friend, stranger := w.followed("zoe"), w.stranger("yan")
	w.appDo(200, "ada", "PATCH", "/api/v2/notifications/policy", "for_not_following=drop")
	stream := w.streamed(2, w.Tokens["ada"], "direct", func() {
		w.Succeeds(w.bob.Post(w.ctx, client.NewPost{Text: "@ada unwanted", Visibility: social.Direct}))
		for a, text := range map[*fediverse.Account]string{stranger: "unwanted", friend: "welcome"} {
			note := inboundWith(w.mentioning(a, text), "to", w.adaURI, "cc", nil)
			w.send(a, a.Activity("Create", note), a.Activity("Update", inboundWith(note, "content", text+" again", "updated", inboundTime(time.Second))))
		}
	})
	w.Equal("true false", strings.Contains(stream, "welcome"), strings.Contains(stream, "unwanted"))
}

func (w *inboundWorld) signedFetchesRespectBlocks() {
	good, blocked, domain := w.known("good"), w.known("blocked"), w.stranger("domain")
	id, uri := w.write(client.NewPost{Text: "not for all"})
	w.appDo(200, "ada", "POST", "/api/v1/statuses/"+id+"/pin", "")
	parent := w.PostText("bob", 0, "parent")
	_, reply := w.write(client.NewPost{Text: "reply", ReplyTo: parent})
	w.Succeeds(w.ada.BlockUser(w.ctx, client.Me, idOf(blocked)))
	w.Succeeds(w.ada.BlockDomain(w.ctx, client.Me, domain.Host))
	w.configure(social.SettingsPatch{SignedFetches: new(true)})
	for url, shown := range map[string]string{
		uri: "not for all", uri + "/activity": "not for all", w.adaURI + "/outbox?page=first": id, w.adaURI + "/featured": id,
		inboundBase + "/ap/posts/" + parent + "/replies?page=first": reply,
	} {
		w.replies(200, shown, good.Sign(url, nil))
		for _, a := range []*fediverse.Account{blocked, domain} {
			if got := w.response(a.Sign(url, nil)); strings.Contains(got.Body.String(), shown) || got.Code != 200 && got.Code != 404 {
				w.T.Errorf("%s gets %d %s from %s", a.Address, got.Code, got.Body, url)
			}
		}
	}
}
