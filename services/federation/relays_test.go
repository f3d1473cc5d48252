package federation_test

import (
	"bytes"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/federation/activitypub"
	"grapevine/services/social"
	"grapevine/testnet/fediverse"
)

func TestRelaysAndBlocklistsAreSubscribedTo(t *testing.T) {
	inboundCases(t, sharded,
		(*inboundWorld).onlyAdminsAddRelaysAndMistakesAreExplained,
		(*inboundWorld).aRelayBringsPostsFromTheirOriginsWhileItIsAccepted,
		(*inboundWorld).relaysAreSentOnlyWhatIsPublic,
		(*inboundWorld).rulesForDomainsApplyToRelayedPosts,
		(*inboundWorld).aSlowOriginDelaysNoOtherRelayedPost,
		(*inboundWorld).aRemovedRelayGetsNoRetries,
		(*inboundWorld).aListChangesRulesOnlyAsPreviewed,
		(*inboundWorld).moderatorsAndStricterListsTakePrecedence,
		(*inboundWorld).aBadDownloadLiftsNothing,
		(*inboundWorld).obfuscatedDomainsAreRecognizedByTheirDigests,
		(*inboundWorld).listsAreCheckedEveryHourByOneNode,
		(*inboundWorld).aLongListIsAppliedAndLifted,
		(*inboundWorld).subscriptionsSurviveARestartOfAllNodes,
	)
}

const instanceActor = inboundBase + "/ap/actor"

// relayActor returns the actor of a new relay. Like most, it has one inbox.
func (w *inboundWorld) relayActor() *fediverse.Account {
	a := w.stranger("relay")
	a.Actor = a.Publish(inboundWith(a.Actor, "type", "Service", "inbox", inboxOf(a)))
	return a
}

func inboxOf(a *fediverse.Account) string { return "https://" + a.Host + "/inbox" }

// relay returns a new relay that has accepted, and a function that removes it.
func (w *inboundWorld) relay(handshake social.RelayHandshake) (*fediverse.Account, func()) {
	w.T.Helper()
	a := w.relayActor()
	url := map[social.RelayHandshake]string{social.RelayMastodon: inboxOf(a), social.RelayLitePub: a.URI}[handshake]
	added := mustValue(w.Operator().AddRelay(w.ctx, social.NewRelay{URL: url}))
	follow := w.got(a, "Follow")
	if handshake == social.RelayLitePub {
		w.Equal(fmt.Sprint(instanceActor, " ", a.URI, " ", []string{a.URI}), follow.Actor, follow.Object.ID, follow.To)
		back := a.Activity("Follow", instanceActor)
		w.send(a, back) // it may overtake the Accept
		w.Equal(back["id"].(string), w.got(a, "Accept").Object.ID)
	} else {
		w.Equal(instanceActor+" "+activitypub.Public+" []", follow.Actor, follow.Object.ID, follow.To)
	}
	w.send(a, a.Activity("Accept", follow.ID))
	w.Equal(string(handshake)+" accepted", added.Handshake, w.relayState(added.ID))
	return a, func() {
		w.Succeeds(w.Operator().RemoveRelay(w.ctx, added.ID))
		w.rest()
	}
}

func (w *inboundWorld) relayState(id string) string {
	for _, r := range mustValue(w.Operator().Relays(w.ctx)).Items {
		if r.ID == id {
			return strings.TrimSpace(string(r.State) + " " + r.LastError)
		}
	}
	return "removed"
}

// throughAllNodes calls a function for each node at once, as the operator, and returns how many calls have succeeded.
func (w *inboundWorld) throughAllNodes(call func(*client.Client) error) (succeeded int) {
	var calls sync.WaitGroup
	failures := make([]error, len(w.Nodes))
	for i := range w.Nodes {
		through := w.As("operator", i)
		calls.Go(func() { failures[i] = call(through) })
	}
	calls.Wait()
	return len(slices.DeleteFunc(failures, func(err error) bool { return err != nil }))
}

func (w *inboundWorld) auditLog() (log string) {
	for _, a := range mustValue(w.Operator().AuditLog(w.ctx, firstPage)).Items {
		log += a.Summary + " " + a.Details + "\n"
	}
	return log
}

func (w *inboundWorld) onlyAdminsAddRelaysAndMistakesAreExplained() {
	a := w.relayActor()
	add := func(url string) (social.Relay, error) { return w.Operator().AddRelay(w.ctx, social.NewRelay{URL: url}) }
	w.Refused(403, "role")(w.ada.AddRelay(w.ctx, social.NewRelay{URL: a.URI}))
	w.Refused(403, "role")(w.ada.Relays(w.ctx))
	w.Refused(422, "https")(add("http://" + a.Host + "/inbox"))
	w.Refused(422, "another server")(add(inboundInbox))
	w.Refused(422, "/actor or /inbox")(add("https://" + a.Host + "/"))
	w.Refused(422, "status 404")(add("https://" + a.Host + "/actor"))

	a.Handle(inboxOf(a), inboundStatus(http.StatusForbidden))
	w.Equal(fmt.Sprint(len(w.Nodes)), w.throughAllNodes(func(c *client.Client) error {
		_, err := c.AddRelay(w.ctx, social.NewRelay{URL: inboxOf(a)})
		return err
	}))
	all := mustValue(w.Operator().Relays(w.ctx)).Items
	w.Equal("1", len(all))
	w.Refused(409, "remove that first")(add(a.URI))
	w.Settle()
	id := all[0].ID
	w.has(w.relayState(id), "pending", "status 403")

	a.Handle(inboxOf(a), nil)
	w.Succeeds(add(inboxOf(a)))
	follow, other := w.got(a, "Follow"), w.relayActor()
	w.send(other, other.Activity("Accept", follow.ID))
	w.Equal("pending", w.relayState(id))
	w.send(a, a.Activity("Reject", inboundDoc{"id": follow.ID, "type": "Follow", "actor": instanceActor, "object": activitypub.Public}))
	w.Equal("rejected", w.relayState(id))

	author := w.stranger("ann")
	note := author.Publish(author.Note("unasked"))
	w.send(a, inboundBoost(a, note["id"]), author.Activity("Create", note))
	w.send(other, inboundBoost(other, note["id"]), author.Activity("Create", note))
	w.lacks(note)

	w.Refused(403, "role")(w.ada.RemoveRelay(w.ctx, id))
	w.Equal("1", w.throughAllNodes(func(c *client.Client) error { return c.RemoveRelay(w.ctx, id) }))
	w.has(w.auditLog(), "subscribed to the relay "+inboxOf(a), "left the relay "+inboxOf(a))
}

func (w *inboundWorld) aRelayBringsPostsFromTheirOriginsWhileItIsAccepted() {
	for _, handshake := range []social.RelayHandshake{social.RelayMastodon, social.RelayLitePub} {
		relay, remove := w.relay(handshake)
		ann, tag := w.stranger("ann"), "#"+string(handshake)
		note := func() inboundDoc {
			return ann.Publish(inboundWith(ann.Note("relayed "+tag), "tag", declaredTag(tag[1:])))
		}
		announced, forwarded := note(), note()
		invented := ann.Note("invented")
		own, ownURI := w.write(client.NewPost{Text: "ours"})
		w.send(relay, inboundBoost(relay, announced["id"]), ann.Activity("Create", inboundWith(forwarded, "content", "forged")), ann.Activity("Create", invented),
			inboundBoost(relay, ownURI), ann.Activity("Like", ownURI), ann.Activity("Delete", announced["id"]))
		w.Settle()
		w.lacks(invented)
		timeline := mustValue(w.ada.Public(w.ctx, firstPage, social.PostFilter{Remote: true})).Items
		w.Equal("relayed "+tag+" relayed "+tag, timeline[0].Text, timeline[1].Text)
		w.Equal("2", len(textsOn(w.ada.Tagged(w.ctx, tag[1:], firstPage, social.PostFilter{}))))
		w.Equal("true true []", *w.find(announced).Counts == social.PostCounts{}, *w.view(own).Counts == social.PostCounts{}, w.notified(relay))

		edited := ann.Publish(inboundWith(forwarded, "content", "edited", "tag", nil, "updated", inboundTime(0)))
		ann.Handle(announced["id"].(string), nil)
		renamed := ann.Publish(inboundWith(ann.Actor, "name", "Renamed"))
		w.send(relay, ann.Activity("Update", inboundWith(edited, "content", "forged")), ann.Activity("Delete", announced["id"]), ann.Activity("Update", inboundWith(renamed, "name", "Forged")))
		w.Equal("edited Renamed", w.find(forwarded).Text, w.profile(ann).DisplayName)
		w.lacks(announced)
		ann.Handle(ann.URI, inboundStatus(http.StatusGone))
		w.send(relay, ann.Activity("Delete", ann.URI))
		w.Refused(404, "")(w.ada.Account(w.ctx, idOf(ann)))

		remove()
		w.Equal(w.got(relay, "Follow").ID, w.got(relay, "Undo").Object.ID)
		cy := w.stranger("cy")
		late := cy.Publish(cy.Note("late"))
		w.send(relay, inboundBoost(relay, late["id"]), cy.Activity("Create", late), relay.Activity("Accept", w.got(relay, "Follow").ID))
		w.lacks(late)
		w.Equal("0", len(mustValue(w.Operator().Relays(w.ctx)).Items))
	}
}

// relayed returns the types of the activities that a relay has got after the handshake, with their objects.
func relayed(relay *fediverse.Account) (all []string) {
	for _, d := range relay.Inbox() {
		if !d.Activity.Is("Follow", "Accept") {
			all = append(all, d.Activity.Type+" "+d.Activity.Object.ID)
		}
	}
	return all
}

func (w *inboundWorld) relaysAreSentOnlyWhatIsPublic() {
	mastodon, removeMastodon := w.relay(social.RelayMastodon)
	litePub, removeLitePub := w.relay(social.RelayLitePub)
	var hidden []string
	for _, n := range []client.NewPost{{Visibility: social.Unlisted}, {Visibility: social.Followers}, {Visibility: social.Direct}, {LocalOnly: true}} {
		n.Text = "not for relays, @bob"
		id, _ := w.write(n)
		hidden = append(hidden, id)
	}
	id, uri := w.write(client.NewPost{Text: "for all, #tea", Language: "en", ContentWarning: "tea", Media: []string{mustValue(w.ada.Upload(w.ctx, largePicture(), "a cup")).ID}})
	w.Succeeds(w.bob.Repost(w.ctx, id, ""))
	for _, id := range append(hidden, id) {
		w.Succeeds(w.ada.EditPost(w.ctx, id, client.PostPatch{Text: "edited, @bob"}))
		w.rest()
		w.Succeeds(w.ada.DeletePost(w.ctx, id))
		w.rest()
	}
	w.Join("cy")
	cy := w.As("cy", 0)
	actor := inboundBase + "/ap/users/" + mustValue(cy.UpdateUser(w.ctx, client.Me, social.UserPatch{Bio: new("new here")})).ID
	w.Settle()
	w.Succeeds(cy.DeleteUser(w.ctx, client.Me, testPassword))
	w.Settle()
	rest := fmt.Sprintf("Update %s Delete %[1]s Update %s Delete %[2]s]", uri, actor)
	w.Equal("[Create "+uri+" "+rest, relayed(mastodon))
	w.Equal("[Announce "+uri+" "+rest, relayed(litePub))
	for _, d := range mastodon.Inbox() {
		w.Equal(d.Activity.Type+" true", d.Activity.Type, d.Activity.Actor == instanceActor || bytes.Contains(d.Request.Body, []byte("RsaSignature2017")))
	}
	announce := w.got(litePub, "Announce")
	w.Equal(fmt.Sprint(instanceActor, " ", []string{instanceActor + "/followers", litePub.URI}), announce.Actor, announce.To)
	w.replies(http.StatusOK, "OrderedCollection", inboundGet(instanceActor+"/followers"))

	w.send(litePub, litePub.Activity("Undo", w.got(litePub, "Accept").Object.ID))
	removeMastodon()
	_, uri = w.write(client.NewPost{Text: "for nobody"})
	if got := fmt.Sprint(relayed(mastodon), relayed(litePub)); strings.Contains(got, uri) {
		w.T.Errorf("a post was sent after the end of a follow: %s", got)
	}
	removeLitePub()
}

func (w *inboundWorld) rulesForDomainsApplyToRelayedPosts() {
	relay, remove := w.relay(social.RelayMastodon)
	defer remove()
	bad, good, unlisted := w.stranger("bad"), w.stranger("good"), w.stranger("unlisted")
	pass := func(a *fediverse.Account) inboundDoc {
		note := a.Publish(a.Note("hello"))
		w.send(relay, a.Activity("Create", note), inboundBoost(relay, note["id"]))
		return note
	}
	w.rule(bad.Host, social.DomainSuspend)
	w.lacks(pass(bad))

	w.rule(good.Host, social.DomainAllow)
	w.setMode(social.FederationAllowList)
	defer w.setMode(social.FederationOpen)
	w.rejects(http.StatusForbidden, "does not federate", relay, inboundBoost(relay, good.NewID()))
	w.has(mustValue(w.Operator().Relays(w.ctx)).Items[0].LastError, "does not federate with "+relay.Host)
	w.rule(relay.Host, social.DomainAllow)
	w.find(pass(good))
	w.lacks(pass(unlisted))
	w.Equal("[] []", bad.Fetched(), unlisted.Fetched())
}

func (w *inboundWorld) aSlowOriginDelaysNoOtherRelayedPost() {
	relay, remove := w.relay(social.RelayLitePub)
	defer remove()
	slow, quick := w.stranger("slow"), w.stranger("quick")
	var activities []inboundDoc
	for range 40 {
		uri := slow.NewID()
		slow.Handle(uri, inboundHang)
		activities = append(activities, inboundBoost(relay, uri))
	}
	note := quick.Publish(quick.Note("at once"))
	w.send(relay, append(activities, inboundBoost(relay, note["id"]))...)
	w.find(note)
	w.Equal("4", len(slow.Fetched()))
}

func (w *inboundWorld) aRemovedRelayGetsNoRetries() {
	relay, remove := w.relay(social.RelayMastodon)
	relay.Handle(inboxOf(relay), inboundStatus(http.StatusServiceUnavailable))
	_, retried := w.write(client.NewPost{Text: "retried"})
	relay.Handle(inboxOf(relay), nil)
	w.Equal(retried, w.got(relay, "Create").Object.ID)
	relay.Handle(inboxOf(relay), inboundStatus(http.StatusServiceUnavailable))
	w.write(client.NewPost{Text: "dropped"})
	remove()
	relay.Handle(inboxOf(relay), nil)
	time.Sleep(time.Minute)
	w.Equal(fmt.Sprintf("[Create %s Undo %s]", retried, w.got(relay, "Follow").ID), relayed(relay))
}

func (w *inboundWorld) subscriptionsSurviveARestartOfAllNodes() {
	relay, _ := w.relay(social.RelayLitePub)
	list := w.subscribe("kept.restart.test\n")
	for i := range w.Nodes {
		w.Crash(i)
	}
	for i := range w.Nodes {
		w.Start(i)
	}
	w.Converge()
	w.Settle()
	w.fedi.Serve(inboundHost, w.Nodes[0].Handler())
	w.ada = w.As("ada", 0)
	ann := w.stranger("ann")
	note := ann.Publish(ann.Note("afterwards"))
	w.send(relay, inboundBoost(relay, note["id"]))
	w.Equal("0", w.find(note).Counts.Reposts)
	_, uri := w.write(client.NewPost{Text: "afterwards"})
	w.Equal(uri+" 1", w.got(relay, "Announce").Object.ID, list.listed().Rules)
}
