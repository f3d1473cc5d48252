package federation_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/delivery"
	"grapevine/services/social"
	"grapevine/testnet/fediverse"
)

func TestAdminsModerateDomains(t *testing.T) {
	inboundCases(t, sharded,
		(*inboundWorld).aSuspensionCutsWhatItsPreviewSaysAndCanBeLifted,
		(*inboundWorld).aSuspensionThatIsLiftedInTimeLosesNothing,
		(*inboundWorld).aLimitedDomainReachesOnlyItsFollowers,
		(*inboundWorld).aRuleForTheDomainOfAddressesCoversTheirHost,
		(*inboundWorld).refusedMediaAreNeitherFetchedNorShown,
		(*inboundWorld).aBlocklistIsImportedOnceAndExportedAgain,
		(*inboundWorld).mastodonsAdminAPIManagesTheSameRules,
		(*inboundWorld).signedFetchesKeepSuspendedServersOut,
	)
}

func TestMembersAreProtectedFromOtherServers(t *testing.T) {
	inboundCases(t, scattered,
		(*inboundWorld).aMembersDomainBlockAffectsOnlyThatMember,
		(*inboundWorld).aReportIsForwardedOnlyOnRequestAndWithoutItsReporter,
		(*inboundWorld).reportsOfOtherServersReachTheModerators,
		(*inboundWorld).filtersBlockAndHoldRemotePosts,
		(*inboundWorld).newRemoteAccountsHaveTheLimitsOfNewcomers,
		(*inboundWorld).aWaveOfMentionsIsFiltered,
	)
}

func (w *inboundWorld) aSuspensionCutsWhatItsPreviewSaysAndCanBeLifted() {
	bad, other := w.followed("bad"), w.follower("other")
	fan := w.fedi.NewServer("a." + bad.Host).NewAccount("fan")
	id, own := w.write(client.NewPost{Text: "public"})
	note := bad.Publish(bad.Note("soon gone"))
	p := w.create(bad, note)
	w.Succeeds(w.ada.Like(w.ctx, p.ID))
	w.send(bad, bad.Activity("Follow", w.adaURI), inboundBoost(bad, own))
	w.send(fan, fan.Activity("Follow", w.adaURI), fan.Activity("Like", own))
	w.send(other, inboundBoost(other, note["id"]))
	w.Equal("{2 {2 1} 2 false}", mustValue(w.Operator().DomainImpact(w.ctx, bad.Host)))
	w.Refused(403, "role")(w.ada.DomainImpact(w.ctx, bad.Host))

	w.Crash(2)
	w.Settle()
	w.rule(bad.Host, social.DomainSuspend)
	w.restart(2)
	w.Refused(404, "")(w.ada.GetPost(w.ctx, p.ID))
	w.Refused(404, "")(w.ada.Account(w.ctx, idOf(fan)))
	w.Equal("[public] [] {0 0 0 0}", textsOn(w.ada.Home(w.ctx, firstPage)), textsOn(w.ada.UserPosts(w.ctx, idOf(other), firstPage)), *w.view(id).Counts)
	w.sweep(social.DomainGraceDays)
	w.logInAgain()
	w.lacks(note)
	w.Equal("{0 0} {0 0} {1 0} suspend", w.server(bad.Host).ServerFollows, w.server(fan.Host).ServerFollows, w.server(other.Host).ServerFollows, w.server(fan.Host).Rule)
	w.has(mustValue(w.Operator().AuditLog(w.ctx, firstPage)).Items[0].Summary, "suspended the domain "+bad.Host)
	w.Refused(409, "its domain")(w.Operator().Moderate(w.ctx, social.NewAction{Action: social.ActRestore, User: idOf(bad)}))

	w.Succeeds(w.Operator().RemoveDomainRule(w.ctx, bad.Host))
	w.Settle()
	w.Equal("false false", w.relation(bad).Following, w.relation(fan).FollowedBy)
	w.Equal(fmt.Sprint([]any{note["id"]}), w.search(note["id"]))
}

// restart starts a node that has crashed, and has it write. Its first write changes its entry in the ring, and nothing
// expires just after that, so that must not happen within a sweep.
func (w *inboundWorld) restart(node int) {
	w.Start(node)
	w.Settle()
	w.Post(node, w.SignUpOwnedBy(node, "writer"), "a first write")
	w.Settle()
}

func (w *inboundWorld) aSuspensionThatIsLiftedInTimeLosesNothing() {
	id, own := w.write(client.NewPost{Text: "public"})
	shown := func() string {
		return fmt.Sprint(textsOn(w.ada.Home(w.ctx, firstPage)), len(mustValue(w.ada.Conversations(w.ctx, firstPage)).Items), w.view(id).Counts.Likes,
			len(mustValue(w.ada.Followers(w.ctx, client.Me, firstPage)).Items), len(mustValue(w.ada.Following(w.ctx, client.Me, firstPage)).Items))
	}
	without := shown()
	a := w.followed("zoe")
	w.send(a, a.Activity("Follow", w.adaURI), a.Activity("Like", own))
	w.create(a, a.Note("for all"))
	w.create(a, inboundWith(w.mentioning(a, "for ada"), "to", []string{w.adaURI}, "cc", []string{}))
	w.Settle()
	before, sent := shown(), len(a.Inbox())
	w.has(before, "for ada for all", "] 1 1 2 1")
	for _, lift := range []func(){
		func() { w.Succeeds(w.Operator().RemoveDomainRule(w.ctx, a.Host)) },
		func() { w.rule(a.Host, social.DomainNone) },
	} {
		w.rule(a.Host, social.DomainSuspend)
		w.Equal(without, shown())
		w.sweep(social.DomainGraceDays - 1) // the second suspension has a period of its own
		w.logInAgain()
		lift()
		w.Settle()
		w.Equal(before, shown())
	}
	w.sweep(social.DomainGraceDays)
	w.logInAgain()
	w.Equal(before+" [] [follow like mention]", shown(), typesSince(a, sent), w.notified(a))
	w.Succeeds(w.ada.Unfollow(w.ctx, client.Me, idOf(a)))
}

func (w *inboundWorld) aLimitedDomainReachesOnlyItsFollowers() {
	friend := w.followed("friend")
	before := w.create(friend, friend.Note("before"))
	w.rule(friend.Host, social.DomainLimit)
	loud := friend.NewAccount("loud")
	w.send(loud, loud.Activity("Create", w.mentioning(loud, "look at me")))
	after := w.create(friend, friend.Note("after"))
	w.Equal("[after before] []", textsOn(w.ada.Home(w.ctx, firstPage))[:2], w.notified(loud))
	for _, p := range []social.Post{before, after} {
		w.Refused(404, "")(w.bob.GetPost(w.ctx, p.ID))
	}
	w.Succeeds(w.Operator().RemoveDomainRule(w.ctx, friend.Host))
	w.Settle()
	w.Succeeds(w.bob.GetPost(w.ctx, before.ID))
}

func (w *inboundWorld) aRuleForTheDomainOfAddressesCoversTheirHost() {
	a, brand := w.stranger("zoe"), w.fedi.NewServer("brand.example")
	finger := fediverse.Content("application/jrd+json", fediverse.JSON(inboundDoc{
		"subject": "acct:zoe@brand.example", "links": []inboundDoc{{"rel": "self", "type": activitypub.MediaType, "href": a.URI}},
	}))
	for _, s := range []*fediverse.Server{a.Server, brand} {
		s.Handle("https://"+s.Host+"/.well-known/webfinger?resource=acct%3Azoe%40"+s.Host, finger)
	}
	w.send(a, a.Activity("Follow", w.adaURI))
	w.Equal("{1 {1 0} 0 false}", mustValue(w.Operator().DomainImpact(w.ctx, brand.Host)))
	w.rule(brand.Host, social.DomainSuspend)
	note := a.Note("under another name")
	w.send(a, a.Activity("Create", note))
	w.lacks(note)
	w.sweep(social.DomainGraceDays)
	w.logInAgain()
	w.Equal("{0 0}", w.server(a.Host).ServerFollows)
}

// pictured returns a new post with a picture that its server has. It is fetched only when it is shown.
func pictured(a *fediverse.Account, picture []byte) (note inboundDoc, url string) {
	url = a.NewID()
	a.Handle(url, fediverse.Content("image/png", picture))
	return inboundWith(a.Note("look"), "attachment", inboundDoc{"type": "Image", "mediaType": "image/png", "width": 8, "height": 8, "url": url}), url
}

func (w *inboundWorld) refusedMediaAreNeitherFetchedNorShown() {
	a := w.stranger("painter")
	old, url := pictured(a, noisyPicture(8))
	a.Actor["icon"] = inboundDoc{"url": url}
	a.Publish(a.Actor)
	shown := delivery.Request{URL: inboundBase + w.create(a, old).Media[0].URL}
	w.replies(200, "PNG", shown)
	w.setRule(a.Host, social.NewDomainRule{Action: social.DomainNone, RejectMedia: true})
	w.replies(404, "", shown)
	note, url := pictured(a, noisyPicture(8))
	p := w.create(a, note)
	w.send(a, a.Activity("Update", a.Actor))
	w.Equal("0 true 0", len(p.Media), w.profile(a).Avatar == "", inboundFetches(a, url))
	w.has(p.Text, p.Origin.URL)
}

func (w *inboundWorld) aBlocklistIsImportedOnceAndExportedAgain() {
	fan := w.follower("fan")
	w.setRule("kept.example", social.NewDomainRule{Action: social.DomainLimit, Comment: "only for us", PublicComment: "=1+1"})
	file := "#domain,#severity,#reject_media,#reject_reports,#public_comment,#obfuscate\n" + fan.Host + ",suspend,false,false,\"Spam, mostly\",false\n" +
		"kept.example,suspend,false,false,,false\nsp*m.example,suspend,false,false,,true\nquiet.example,noop,true,true,,true\n"
	for i := range 3000 { // more than one write
		file += fmt.Sprintf("spam-%d.example,silence,false,false,%s,false\n", i, strings.Repeat("x", 60))
	}
	load := func(dryRun bool) string {
		done := mustValue(w.Operator().ImportBlocklist(w.ctx, strings.NewReader(file), dryRun))
		return fmt.Sprint(done.Added, done.Kept, done.Impact, done.Failed)
	}
	const failed = " [{4 sp*m.example domain: is obfuscated; ask the list's author for the full name}]"
	w.Equal("3002 1 {1 {1 0} 0 false}"+failed, load(true))
	w.Equal("3002 1 {1 {1 0} 0 false}"+failed, load(false))
	w.Equal("0 3003 {0 {0 0} 0 false}"+failed, load(false))
	w.Settle()
	w.Refused(404, "")(w.ada.Account(w.ctx, idOf(fan)))
	w.Equal("{1 0}", w.server(fan.Host).ServerFollows)

	var exported bytes.Buffer
	w.Succeeds(w.Operator().ExportBlocklist(w.ctx, &exported))
	w.has(&exported, strings.Join(strings.SplitAfter(file, "\n")[:1], ""), strings.SplitAfter(file, "\n")[1], "kept.example,silence,false,false,'=1+1,false\n", "quiet.example,noop,true,true,,true\n")
	w.Refused(403, "role")(w.ada.ImportBlocklist(w.ctx, &exported, false))
	joined := strings.NewReader("k.example\n#domain,#severity\nl.example,suspend\n")
	w.Equal("[k.example]", mustValue(w.Operator().ImportBlocklist(w.ctx, joined, true)).Titles)
	w.Refused(422, "#domain")(w.Operator().ImportBlocklist(w.ctx, strings.NewReader("Account address\nada@example.org\n"), false))
}

func (w *inboundWorld) mastodonsAdminAPIManagesTheSameRules() {
	const blocks, allows = "/api/v1/admin/domain_blocks", "/api/v1/admin/domain_allows"
	w.appDo(403, "bob", "POST", blocks, "domain=app.example")
	w.Succeeds(w.Operator().SetRole(w.ctx, "@bob", social.RoleAdmin))
	var made struct{ ID string }
	w.Succeeds(json.Unmarshal([]byte(w.appDo(200, "bob", "POST", blocks, "domain=App.example&reject_media=true&private_comment=loud")), &made))
	w.has(w.appDo(422, "bob", "POST", blocks, "domain=app.example"), `"existing_domain_block":{"id":"`+made.ID)
	w.has(w.appDo(200, "bob", "GET", blocks+"?limit=1", ""), made.ID, `"domain":"app.example"`, `"severity":"silence"`)
	w.has(w.appDo(200, "bob", "POST", allows, "domain=app.example"), made.ID)
	w.has(w.appDo(200, "bob", "PUT", blocks+"/"+made.ID, "severity=noop"), `"severity":"noop"`, `"reject_media":true`, `"private_comment":"loud"`)
	w.appDo(200, "bob", "DELETE", blocks+"/"+made.ID, "")
	w.appDo(404, "bob", "GET", blocks+"/"+made.ID, "")
	w.has(w.appDo(200, "bob", "GET", allows, ""), "app.example")
	w.appDo(200, "bob", "DELETE", allows+"/"+made.ID, "")
	w.Refused(404, "no rule")(w.Operator().RemoveDomainRule(w.ctx, "app.example"))
}

func (w *inboundWorld) signedFetchesKeepSuspendedServersOut() {
	good, bad := w.stranger("good"), w.stranger("bad")
	_, own := w.write(client.NewPost{Text: "for signers"})
	w.replies(200, "for signers", inboundGet(own))
	w.rule(bad.Host, social.DomainSuspend)
	w.configure(social.SettingsPatch{SignedFetches: new(true)})
	forged := *good
	forged.Key = fediverse.NewKey("the key of somebody else")
	for _, url := range []string{own, own + "/activity", own + "/replies", w.adaURI + "/outbox", w.adaURI + "/followers", w.adaURI + "/featured"} {
		w.replies(401, "signed requests", inboundGet(url))
		w.replies(403, "", bad.Sign(url, nil))
		w.replies(401, "", forged.Sign(url, nil))
		w.Equal("200 private, no-store", w.response(good.Sign(url, nil)).Code, w.response(good.Sign(url, nil)).Header().Get("Cache-Control"))
	}
	w.Equal("false", strings.Contains(w.replies(200, "publicKeyPem", inboundGet(w.adaURI)), "/followers"))
	w.replies(200, "/followers", good.Sign(w.adaURI, nil))
	w.replies(200, "publicKeyPem", inboundGet(inboundBase+"/ap/actor"))
}

func (w *inboundWorld) aMembersDomainBlockAffectsOnlyThatMember() {
	a := w.followed("zoe")
	sub := w.fedi.NewServer("a." + a.Host).NewAccount("sub")
	w.send(sub, sub.Activity("Follow", w.adaURI))
	p := w.create(a, w.mentioning(a, "hello"))
	w.appDo(200, "ada", "POST", "/api/v1/domain_blocks", "domain="+a.Host)
	w.Refused(404, "")(w.ada.GetPost(w.ctx, p.ID))
	w.got(a, "Undo")
	w.got(sub, "Reject")
	w.Succeeds(w.bob.GetPost(w.ctx, p.ID))
	w.Refused(403, "blocks")(w.ada.Follow(w.ctx, client.Me, idOf(a)))

	id, own := w.write(client.NewPost{Text: "not for them"})
	late := a.NewAccount("late")
	w.send(late, late.Activity("Follow", w.adaURI), late.Activity("Like", own), late.Activity("Create", w.mentioning(late, "hello")))
	w.Equal("[] [] 0", w.notified(a), w.notified(late), w.view(id).Counts.Likes)
	w.Equal("true false false", w.relation(late).DomainBlocking, w.relation(late).FollowedBy, w.relation(a).Following)
	w.has(w.appDo(200, "ada", "GET", "/api/v1/domain_blocks", ""), `["`+a.Host+`"]`)
	w.Succeeds(w.ada.UnblockDomain(w.ctx, client.Me, a.Host))
	w.Equal("[]", mustValue(w.ada.BlockedDomains(w.ctx, client.Me)).Items)
	w.view(p.ID)
}

func (w *inboundWorld) aReportIsForwardedOnlyOnRequestAndWithoutItsReporter() {
	a := w.stranger("rude")
	p := w.create(a, a.Note("rude"))
	n := social.NewReport{Post: p.ID, Reason: "spam", Comment: "again and again"}
	w.Equal("false", mustValue(w.ada.Report(w.ctx, n)).Forwarded)
	w.rest()
	w.Equal("0", len(a.Inbox()))
	w.has(w.appDo(200, "ada", "POST", "/api/v1/reports", "forward=true&comment=again&account_id="+p.Author+"&status_ids[]="+p.ID), `"forwarded":true`)
	flag := w.got(a, "Flag")
	w.Equal(fmt.Sprintf("%s/ap/actor [%s %s] again", inboundBase, a.URI, p.Origin.URI), flag.Actor, flag.Flagged, flag.Content)
	w.Equal("1 false", len(a.Inbox()), strings.Contains(fmt.Sprint(string(a.Inbox()[0].Request.Body), a.Inbox()[0].Request.Header), "/ap/users/"))
}

// openReports returns the open reports of a kind that name a server, or are about one of its accounts.
func (w *inboundWorld) openReports(kind, host string) []social.Report {
	return slices.DeleteFunc(mustValue(w.Operator().Reports(w.ctx, social.ReportOpen, firstPage)).Items, func(r social.Report) bool {
		return r.Kind != kind || r.Server != host && !strings.HasSuffix(r.Username, "@"+host)
	})
}

func (w *inboundWorld) reportsOfOtherServersReachTheModerators() {
	a := w.stranger("instance")
	id, own := w.write(client.NewPost{Text: "objectionable"})
	_, secret := w.write(client.NewPost{Text: "for @bob alone", Visibility: social.Direct})
	flag := inboundWith(a.Activity("Flag", []string{w.adaURI, own, secret, a.NewID()}), "content", "a <b> & c")
	w.send(a, flag, flag)
	got := w.openReports(social.ReportComplaint, a.Host)
	if len(got) != 1 || got[0].Post != id || got[0].Comment != "a <b> & c" || got[0].Text != "objectionable" {
		w.T.Errorf("the moderators got %+v", got)
	}
	w.setRule(a.Host, social.NewDomainRule{Action: social.DomainNone, RejectReports: true})
	w.send(a, a.Activity("Flag", w.adaURI))
	w.Equal("1", len(w.openReports(social.ReportComplaint, a.Host)))
}

func (w *inboundWorld) filtersBlockAndHoldRemotePosts() {
	w.Succeeds(w.Operator().AddFilter(w.ctx, social.NewFilter{Phrase: "casino", Action: "block"}))
	w.Succeeds(w.Operator().AddFilter(w.ctx, social.NewFilter{Phrase: "lottery", Action: social.FilterHold}))
	w.rest()
	a, unfollowed := w.followed("zoe"), w.known("far")
	blocked, held, rejected, idle := a.Publish(a.Note("a <b>Casino</b>")), a.Note("the lottery"), a.Note("another lottery"), unfollowed.Note("lottery")
	direct := inboundWith(w.mentioning(a, "a private lottery"), "to", w.adaURI, "cc", nil)
	w.send(a, a.Activity("Create", blocked), a.Activity("Create", held), a.Activity("Create", held), a.Activity("Create", rejected), a.Activity("Create", direct))
	w.send(unfollowed, unfollowed.Activity("Create", idle), inboundBoost(unfollowed, blocked["id"]))
	w.lacks(blocked, held, rejected, idle, direct)
	queue := w.openReports(social.ReportHeld, a.Host)
	w.Equal("2 0", len(queue), len(w.openReports(social.ReportHeld, unfollowed.Host)))
	for _, r := range queue {
		w.Succeeds(w.Operator().Moderate(w.ctx, social.NewAction{Report: r.ID, Action: map[bool]social.Act{true: social.ActApprove, false: social.ActDismiss}[r.Text == "the lottery"]}))
	}
	w.send(a, a.Activity("Create", rejected), a.Activity("Update", inboundWith(held, "content", "now a casino", "updated", inboundTime(time.Minute))))
	w.lacks(rejected)
	w.Equal("the lottery 0", w.find(held).Text, len(w.openReports(social.ReportHeld, a.Host)))
}

func (w *inboundWorld) newRemoteAccountsHaveTheLimitsOfNewcomers() {
	w.configure(social.SettingsPatch{NewcomerDays: new(3), NewcomerPosts: new(2)})
	defer w.configure(social.SettingsPatch{NewcomerDays: new(0)})
	const link = `see <a href="https://shop.example/">https://shop.example/</a>`
	a, friend := w.stranger("new"), w.followed("friend")
	a.Actor["published"] = "1997-01-01T00:00:00Z" // its own server's word does not count
	a.Publish(a.Actor)
	linked, third := w.mentioning(a, link), w.mentioning(a, "three")
	w.send(a, a.Activity("Create", linked))
	w.create(a, w.mentioning(a, "one"))
	w.create(a, w.mentioning(a, "two"))
	w.send(a, a.Activity("Create", third))
	w.lacks(linked, third)
	w.has(w.openReports(social.ReportHeld, a.Host), "The account is new, and the post has a link")
	w.create(a, a.Note(link)) // it addresses no member
	w.create(friend, w.mentioning(friend, link))
}

func (w *inboundWorld) aWaveOfMentionsIsFiltered() {
	w.advance(25 * time.Hour) // past the strangers of other cases
	friend, first := w.followed("friend"), w.stranger("first")
	w.create(first, w.mentioning(first, "hello"))
	w.Equal("[mention]", w.notified(first))
	wave := []*fediverse.Account{first}
	for i := range 30 {
		a := w.stranger(fmt.Sprint("spam", i))
		note := w.mentioning(a, "buy")
		if i%2 == 0 {
			note = inboundWith(note, "to", w.adaURI, "cc", nil)
		}
		w.replies(202, "", a.Sign(inboundInbox, fediverse.JSON(a.Activity("Create", note))))
		wave = append(wave, a)
	}
	w.create(friend, w.mentioning(friend, "hello"))
	w.Settle()
	for _, a := range wave {
		w.Equal("[]", w.notified(a))
	}
	requests := mustValue(w.ada.NotificationRequests(w.ctx, social.PageRequest{Limit: 100})).Items
	w.Equal("[mention] 31 0", w.notified(friend), len(requests), len(mustValue(w.ada.Conversations(w.ctx, firstPage)).Items)-1) // one is with bob

	w.advance(25 * time.Hour)
	later := w.stranger("later")
	w.create(later, w.mentioning(later, "hello"))
	w.Equal("[mention]", w.notified(later))
}
