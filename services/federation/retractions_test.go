package federation_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/federation"
	"grapevine/services/federation/activitypub"
	"grapevine/services/social"
	"grapevine/testnet/fediverse"
)

func TestModerationAndDeletionReachOtherServers(t *testing.T) {
	inboundCases(t, sharded,
		(*inboundWorld).aChangeThatIsNoEditIsSentAsOne,
		(*inboundWorld).formerFollowersHearOfWhatTheyWereSent,
		(*inboundWorld).aClockThatIsAheadLosesNoEditOrDeletion,
		(*inboundWorld).anAccountThatItsServerSuspendsIsHiddenUntilThatEnds,
		(*inboundWorld).aSuspensionThatWasNotSentIsSentByTheSweep,
		(*inboundWorld).everyServerThatWasSentSomethingHearsOfTheAccount,
	)
}

func TestWhatIsTakenBackReachesAServerOnceTheCommunityFederatesWithItAgain(t *testing.T) {
	inboundCases(t, sharded, (*inboundWorld).retractionsWait)
}

func (w *inboundWorld) retractionsWait() {
	a := w.follower("zoe")
	reopen := func() { w.setMode(social.FederationOpen) }
	for _, c := range []struct{ stop, resume func() }{
		{func() { w.setMode(social.FederationOff) }, reopen},
		{func() { w.setMode(social.FederationAllowList) }, reopen},
		{func() { w.rule(a.Host, social.DomainSuspend) }, func() { w.rule(a.Host, social.DomainAllow) }},
	} {
		reposted := w.PostText("bob", 0, "reposted")
		id, _ := w.write(client.NewPost{Text: "regretted"})
		w.Succeeds(w.ada.Repost(w.ctx, reposted, ""))
		w.Settle()
		before := len(a.Inbox())

		c.stop()
		w.Succeeds(w.ada.DeletePost(w.ctx, id))
		w.Succeeds(w.ada.Unrepost(w.ctx, reposted))
		w.PostText("ada", 0, "meanwhile")
		time.Sleep(time.Minute)
		w.Equal("[]", typesSince(a, before))

		c.resume()
		time.Sleep(time.Minute)
		w.Equal("[Delete Tombstone Undo Announce]", typesSince(a, before))
	}
}

func TestAnAddressIsNeverGivenAway(t *testing.T) {
	inboundCases(t, sharded,
		(*inboundWorld).aFormerNameLeadsToItsAccount,
		(*inboundWorld).aDeletedAccountKeepsItsNames,
		(*inboundWorld).formerNamesAreLimited,
		(*inboundWorld).namesOfConcurrentRenamesAreAllKept,
	)
}

func TestPlainTextsKeepTheirWords(t *testing.T) {
	inboundCases(t, sharded, (*inboundWorld).plainTextsArriveAndLeaveUnchanged)
}

// formerFollower returns an account that followed ada while something happened.
func (w *inboundWorld) formerFollower(meanwhile func()) *fediverse.Account {
	w.T.Helper()
	a := w.stranger("former")
	follow := a.Activity("Follow", w.adaURI)
	w.send(a, follow)
	meanwhile()
	w.send(a, a.Activity("Undo", follow))
	return a
}

func (w *inboundWorld) aChangeThatIsNoEditIsSentAsOne() {
	a := w.follower("zoe")
	picture := mustValue(w.ada.Upload(w.ctx, largePicture(), "a cat"))
	id, uri := w.write(client.NewPost{Text: "look", Media: []string{picture.ID}})
	last := w.got(a, "Create").Object.Published
	becomes := func(want string) {
		w.T.Helper()
		note := w.got(a, "Update").Object
		w.Equal(want+" true", note.Sensitive, note.Attachments[0].Name, note.Updated.After(last)) // or Mastodon would ignore it
		last = note.Updated
		w.Equal(fmt.Sprint(last), mustValue(activitypub.Parse([]byte(w.replies(200, "", inboundGet(uri))))).Updated)
	}
	w.Succeeds(w.Operator().Moderate(w.ctx, social.NewAction{Action: social.ActMarkSensitive, Post: id, Reason: "gore"}))
	becomes("true a cat")
	w.Succeeds(w.ada.UpdateMedia(w.ctx, picture.ID, client.MediaChange{Description: new("a dog")}))
	becomes("true a dog")
	w.Succeeds(w.Operator().Moderate(w.ctx, social.NewAction{Action: social.ActRestore, Post: id}))
	becomes("false a dog")
	w.Equal("<nil>", w.view(id).EditedAt)
	w.Succeeds(w.ada.RemoveFollower(w.ctx, idOf(a)))
}

func (w *inboundWorld) formerFollowersHearOfWhatTheyWereSent() {
	var public, private string
	reposted := w.PostText("bob", 0, "reposted")
	a := w.formerFollower(func() {
		public, _ = w.write(client.NewPost{Text: "public"})
		private, _ = w.write(client.NewPost{Text: "private", Visibility: social.Followers})
		w.Succeeds(w.ada.Repost(w.ctx, reposted, ""))
		w.rest()
	})
	later, _ := w.write(client.NewPost{Text: "later"})
	before := len(a.Inbox())
	for _, id := range []string{public, private, later} {
		w.Succeeds(w.ada.EditPost(w.ctx, id, client.PostPatch{Text: "edited"}))
		w.rest()
		w.Succeeds(w.ada.DeletePost(w.ctx, id))
	}
	w.Succeeds(w.ada.Unrepost(w.ctx, reposted))
	w.Settle()
	w.Equal("[Delete Tombstone Delete Tombstone Undo Announce Update Note]", typesSince(a, before))
}

func (w *inboundWorld) aClockThatIsAheadLosesNoEditOrDeletion() {
	whileAhead := func(do func()) {
		w.Nodes[0].Ahead.Add(int64(time.Hour))
		do()
		w.Nodes[0].Ahead.Add(-int64(time.Hour))
		w.rest()
	}
	a := w.follower("zoe")
	id, _ := w.write(client.NewPost{Text: "first"})
	whileAhead(func() {
		w.Succeeds(w.As("operator", 0).Moderate(w.ctx, social.NewAction{Action: social.ActMarkSensitive, Post: id, Reason: "gore"}))
	})
	marked := w.got(a, "Update").Object
	w.Succeeds(w.As("ada", 1).EditPost(w.ctx, id, client.PostPatch{Text: "second"}))
	edited := w.got(a, "Update").Object
	w.Equal("<p>second</p> true", edited.Content, edited.Updated.After(marked.Updated))
	w.Succeeds(w.ada.RemoveFollower(w.ctx, idOf(a)))

	former := w.formerFollower(func() { whileAhead(func() { id = w.PostText("ada", 0, "from the future") }) })
	w.Succeeds(w.ada.DeletePost(w.ctx, id))
	w.Settle()
	w.Equal("[Accept Follow Create Note Delete Tombstone]", typesSince(former, 0))
}

func (w *inboundWorld) anAccountThatItsServerSuspendsIsHiddenUntilThatEnds() {
	a := w.followed("zoe")
	w.send(a, a.Activity("Follow", w.adaURI))
	p := w.create(a, a.Note("spam"))
	isShown := func(want bool) {
		w.T.Helper()
		_, ofPost := w.As("", 2).GetPost(w.ctx, p.ID)
		_, ofUser := w.As("", 3).Account(w.ctx, idOf(a))
		w.Equal(fmt.Sprint(want, want, want), ofPost == nil, ofUser == nil, strings.Contains(fmt.Sprint(textsOn(w.ada.Home(w.ctx, firstPage))), "spam"))
	}
	suspension := func() inboundDoc { return a.Activity("Update", inboundWith(a.Actor, "suspended", true)) }
	w.send(a, suspension())
	isShown(false)
	w.Refused(409, "its own server")(w.Operator().Moderate(w.ctx, social.NewAction{Action: social.ActRestore, User: idOf(a)}))
	w.send(a, a.Activity("Update", a.Actor))
	isShown(true)
	w.Equal("true true", w.relation(a).Following, w.relation(a).FollowedBy)

	w.send(a, suspension())
	w.advance(2 * time.Hour)
	w.send(a, a.Activity("Create", a.Note("the Update that lifted it was lost")))
	isShown(true)

	w.send(a, suspension())
	w.act(social.ActSuspend, idOf(a))
	w.send(a, a.Activity("Update", a.Actor))
	isShown(false)
}

func (w *inboundWorld) aSuspensionThatWasNotSentIsSentByTheSweep() {
	a := w.follower("zoe")
	w.setMode(social.FederationOff)
	w.act(social.ActSuspend, "@ada")
	w.setMode(social.FederationOpen)
	for range 2 {
		for _, n := range w.Nodes {
			w.Succeeds(n.Tasks().SweepNow(w.ctx, federation.SweepName))
		}
		w.rest()
	}
	w.Equal("true [Accept Follow Update Person]", w.got(a, "Update").Object.Suspended, typesSince(a, 0))
	w.act(social.ActRestore, "@ada")
	w.logInAgain()
}

func (w *inboundWorld) everyServerThatWasSentSomethingHearsOfTheAccount() {
	w.Succeeds(w.ada.UpdateUser(w.ctx, client.Me, client.UserPatch{Bio: new("buy now")}))
	mentioned, liked, banned, fan, stranger := w.stranger("mentioned"), w.known("liked"), w.follower("banned"), w.follower("fan"), w.known("stranger")
	id, _ := w.write(client.NewPost{Text: "@" + mentioned.Address})
	w.Succeeds(w.ada.DeletePost(w.ctx, id))
	post := w.create(liked, liked.Note("liked")).ID
	w.Succeeds(w.ada.Like(w.ctx, post))
	w.rest()
	w.Succeeds(w.ada.Unlike(w.ctx, post))
	w.act(social.ActDelete, idOf(banned))
	holders := []*fediverse.Account{mentioned, liked, banned, fan, w.formerFollower(func() { w.write(client.NewPost{Text: "kept"}) })}
	w.Settle()
	allHave := func(want string, got func(*activitypub.Object) any) {
		w.T.Helper()
		w.Settle()
		for _, a := range holders {
			w.Equal(a.Address+" "+want, a.Address, got(lastDelivery(a).Activity))
		}
	}
	profile := func(a *activitypub.Object) any {
		return []any{a.Type, a.Object.Suspended, a.Object.Indexable, a.Object.Summary}
	}

	w.appDo(200, "ada", "PATCH", "/api/v1/accounts/update_credentials", "indexable=false")
	allHave("[Update false false <p>buy now</p>]", profile)
	w.act(social.ActSuspend, "@ada")
	allHave("[Update true false ]", profile)
	w.has(w.replies(200, `"suspended":true`, inboundGet(w.adaURI)), "publicKeyPem")
	w.replies(200, w.adaURI, inboundGet(inboundBase+"/.well-known/webfinger?resource=acct:ada@"+inboundHost))
	w.replies(404, "", inboundGet(w.adaURI+"/outbox"))
	w.act(social.ActRestore, "@ada")
	allHave("[Update false false <p>buy now</p>]", profile)

	w.act(social.ActDelete, "@ada")
	allHave("Delete "+w.adaURI, func(a *activitypub.Object) any { return a.Type + " " + a.Object.ID })
	w.Equal("[]", typesSince(stranger, 0))
}

func (w *inboundWorld) rename(c *client.Client, name string) (social.User, error) {
	return c.UpdateUser(w.ctx, client.Me, client.UserPatch{Username: &name})
}

func (w *inboundWorld) staysTaken(name string) {
	w.T.Helper()
	time.Sleep(2 * time.Minute) // longer than an abandoned claim lasts
	for node := range w.Nodes {
		w.Refused(409, "is taken")(w.As("", node).SignUp(w.ctx, client.SignUp{Username: name, Password: testPassword}))
	}
	w.Refused(409, "is taken")(w.rename(w.bob, name))
}

func fingerOf(name string) string {
	return inboundBase + "/.well-known/webfinger?resource=acct:" + name + "@" + inboundHost
}

func (w *inboundWorld) aFormerNameLeadsToItsAccount() {
	id := mustValue(w.rename(w.ada, "lovelace")).ID
	w.staysTaken("ada")
	w.has(w.replies(200, w.adaURI, inboundGet(fingerOf("ada"))), `"subject":"acct:lovelace@`)
	w.replies(200, `"preferredUsername":"lovelace"`, inboundGet(inboundBase+"/@ada"))
	w.Equal("200", w.Ask(0, "", "GET", "/@ada").Code)
	greeting := mustValue(w.bob.Post(w.ctx, client.NewPost{Text: "hello @ada"}))
	w.Equal(id+" ["+id+"]", mustValue(w.bob.Account(w.ctx, "@ada")).ID, greeting.Mentions)

	w.Succeeds(w.rename(w.ada, "ada"))
	w.staysTaken("lovelace")
	w.has(w.replies(200, w.adaURI, inboundGet(fingerOf("lovelace"))), `"subject":"acct:ada@`)
}

func (w *inboundWorld) aDeletedAccountKeepsItsNames() {
	w.Succeeds(w.ada.DeleteUser(w.ctx, client.Me, testPassword))
	for _, name := range []string{"ada", "lovelace"} {
		w.staysTaken(name)
		w.replies(410, "", inboundGet(fingerOf(name)))
		w.Equal("[]", mustValue(w.bob.Post(w.ctx, client.NewPost{Text: "hello @" + name})).Mentions)
	}

	signUp := client.SignUp{Username: "carol", Password: testPassword, Key: "once"}
	carol := mustValue(w.As("", 0).SignUp(w.ctx, signUp))
	w.act(social.ActDelete, carol.ID)
	w.Settle()
	w.Refused(409, "is taken")(w.As("", 0).SignUp(w.ctx, signUp))
}

func (w *inboundWorld) formerNamesAreLimited() {
	for i := range 20 {
		w.Succeeds(w.rename(w.bob, fmt.Sprint("bob", i)))
	}
	w.Refused(409, "choose one of those")(w.rename(w.bob, "robert"))
	w.Succeeds(w.rename(w.bob, "bob"))
}

func (w *inboundWorld) namesOfConcurrentRenamesAreAllKept() {
	w.Join("dan")
	names := []string{"dan1", "dan2", "dan3"}
	var renames sync.WaitGroup
	for i, name := range names {
		renames.Go(func() { w.Succeeds(w.rename(w.As("dan", i), name)) })
	}
	renames.Wait()
	time.Sleep(2 * time.Minute)
	for _, name := range names {
		w.replies(200, "", inboundGet(fingerOf(name)))
		w.Refused(409, "is taken")(w.As("", 0).SignUp(w.ctx, client.SignUp{Username: name, Password: testPassword}))
	}
}

func (w *inboundWorld) plainTextsArriveAndLeaveUnchanged() {
	a := w.follower("zoe")
	for _, text := range []string{"<spoilers>", "x<y and politics", "rant about <textarea> and gore", "I <3 tea & cake", "&amp; is an entity"} {
		w.send(a, a.Activity("Update", inboundWith(a.Actor, "name", text, "attachment", inboundDoc{"type": "PropertyValue", "name": text, "value": "x"})))
		p := w.create(a, inboundWith(w.mentioning(a, "hidden"), "summary", text, "name", text, "type", "Question", "oneOf", []inboundDoc{{"name": text}, {"name": "other"}},
			"attachment", inboundDoc{"mediaType": "image/png", "url": a.NewID(), "name": text}))
		u := w.profile(a)
		w.Equal(fmt.Sprint([]string{text, text, text, text, text}), []string{p.ContentWarning, p.Poll.Options[0].Text, p.Media[0].Description, u.DisplayName, (*u.Fields)[0].Name})

		w.Succeeds(w.ada.UpdateUser(w.ctx, client.Me, client.UserPatch{DisplayName: &text}))
		w.write(client.NewPost{Text: "hidden", ContentWarning: text, Poll: &social.NewPoll{Options: []string{text, "other"}, EndsAt: time.Now().Add(time.Hour)}})
		note := w.got(a, "Create").Object
		w.Equal(fmt.Sprint([]string{text, text, text}), []string{note.Summary, note.Poll.Options[0].Name, w.got(a, "Update").Object.Name})
	}
	for _, c := range []struct {
		want  string
		pairs []any
	}{{"…", []any{"summary", "\u202e"}}, {"Essen", []any{"summary", "", "summaryMap", inboundDoc{"de": "Essen"}}}, {"", []any{"summary", ""}}} {
		w.Equal(c.want, w.create(a, inboundWith(w.mentioning(a, "hidden"), c.pairs...)).ContentWarning)
	}
}
