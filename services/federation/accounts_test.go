package federation_test

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/testnet/fediverse"
)

func TestRemoteAccountsAreFoundCountedAndCanChange(t *testing.T) {
	inboundCases(t, sharded,
		(*inboundWorld).anAccountHasTheNumbersOfItsServer,
		(*inboundWorld).theInboxDoesNotWaitForNumbers,
		(*inboundWorld).aPostHasTheTotalsOfItsServerAndCountsNothingTwice,
		(*inboundWorld).aVoteShowsAtOnceAndALookRefreshesThePoll,
		(*inboundWorld).refreshesAreLimitedForEachServer,
		(*inboundWorld).namesKeepTheirCapitalsAndGroupsTheirFlag,
		(*inboundWorld).anInternationalizedDomainWorksInBothSpellings,
		(*inboundWorld).hostMetaPagesAndTheWebfingerPropertyLeadToAccounts,
		(*inboundWorld).anAddressIsAskedAgain,
		(*inboundWorld).aDeliveryFollowsAMovedInbox,
		(*inboundWorld).followsAreRepeatedForANewKey,
		(*inboundWorld).anIDMayBeUsedAgain,
		(*inboundWorld).aDeletedActorReturnsAsANewAccount,
		(*inboundWorld).aNewAccountMayArriveBeforeTheDeletionIsApplied,
		(*inboundWorld).decisionsOfModeratorsOutliveADeletion,
	)
}

// shownAccount is an account in the Mastodon API.
type shownAccount struct {
	ID, Username, Acct string
	Group              bool
	Followers          int `json:"followers_count"`
	Following          int `json:"following_count"`
	Posts              int `json:"statuses_count"`
}

func (a shownAccount) numbers() string { return fmt.Sprint(a.Followers, a.Following, a.Posts) }

// resolved returns the account that an app finds, or the zero one.
func (w *inboundWorld) resolved(query string) shownAccount {
	w.T.Helper()
	var found struct{ Accounts []shownAccount }
	w.app("/api/v2/search?resolve=true&q="+url.QueryEscape(query), &found)
	return append(found.Accounts, shownAccount{})[0]
}

func (w *inboundWorld) lookAtAccount(id string) (a shownAccount) {
	w.T.Helper()
	w.app("/api/v1/accounts/"+id, &a)
	return a
}

func sized(n int) inboundDoc { return inboundDoc{"type": "OrderedCollection", "totalItems": n} }

func publishNumbers(a *fediverse.Account, followers, following, posts int) {
	a.Actor["following"] = a.URI + "/following"
	a.Publish(a.Actor)
	for path, n := range map[string]int{"/followers": followers, "/following": following, "/outbox": posts} {
		a.Publish(inboundWith(sized(n), "id", a.URI+path))
	}
}

// withNewKey publishes another key for an actor, and returns the account that has it.
func withNewKey(a *fediverse.Account) *fediverse.Account {
	next := *a
	next.Key = inboundOtherKey()
	next.Actor = a.Publish(inboundWith(a.Actor, "publicKey", inboundDoc{"id": a.KeyID, "owner": a.URI, "publicKeyPem": activitypub.EncodeKey(&next.Key.PublicKey)}))
	return &next
}

func (w *inboundWorld) anAccountHasTheNumbersOfItsServer() {
	far := w.stranger("far")
	publishNumbers(far, 5200, 310, 870)
	w.Equal("5200 310 870", w.resolved(far.Address).numbers())
	a := mustValue(w.ada.Account(w.ctx, idOf(far)))
	w.Equal("5200 310 870", a.Followers, a.Following, *a.Posts)
	w.has(w.appDo(200, "visitor", "GET", "/@"+far.Address, ""), "<strong>5,200</strong>", "<strong>870</strong>")

	w.send(far, far.Activity("Accept", w.askToFollow(far)))
	w.Equal("5201 310 870", w.lookAtAccount(idOf(far)).numbers())

	publishNumbers(far, 5201, 311, 900)
	far.Publish(inboundDoc{"id": far.URI + "/following", "type": "OrderedCollection"})
	w.advance(time.Minute)
	w.Equal("5201 310 870", w.lookAtAccount(idOf(far)).numbers())
	w.rest()
	w.Equal("5201 310 900", w.lookAtAccount(idOf(far)).numbers())

	publishNumbers(far, 6000, 1, 2)
	far.Handle(far.URI+"/outbox", inboundStatus(http.StatusInternalServerError))
	w.send(far, far.Activity("Update", far.Actor))
	w.Succeeds(w.ada.Unfollow(w.ctx, client.Me, idOf(far)))
	w.rest()
	w.Equal("5999 1 900", w.lookAtAccount(idOf(far)).numbers())
}

func (w *inboundWorld) theInboxDoesNotWaitForNumbers() {
	far := w.stranger("far")
	publishNumbers(far, 7, 8, 9)
	far.Handle(far.Followers, func(reply http.ResponseWriter, r *http.Request) {
		time.Sleep(3 * time.Second)
		fediverse.Content(activitypub.MediaType, fediverse.JSON(sized(7)))(reply, r)
	})
	began := time.Now()
	w.rejects(202, "", far, far.Activity("Create", far.Note("hello")))
	w.Equal("true", time.Since(began) < time.Second)
	time.Sleep(5 * time.Second)
	w.Equal("7 8 9", w.lookAtAccount(idOf(far)).numbers())
}

func (w *inboundWorld) aPostHasTheTotalsOfItsServerAndCountsNothingTwice() {
	far, fan := w.stranger("far"), w.stranger("fan")
	note := inboundWith(far.Note("popular"), "likes", sized(40), "shares", sized(7), "replies", sized(3))
	id := w.create(far, note).ID
	after := func(want string, activities ...inboundDoc) {
		w.T.Helper()
		w.send(far, activities...)
		p := w.view(id)
		w.Equal(want+" <nil>", *p.Counts, p.EditedAt)
	}
	w.send(fan, inboundBoost(fan, note["id"]))
	after("{40 7 3 0}")
	w.has(w.appDo(200, "ada", "POST", "/api/v1/statuses/"+id+"/favourite", ""), `"favourites_count":41`)
	w.has(w.appDo(200, "ada", "POST", "/api/v1/statuses/"+id+"/reblog", ""), `"reblogs_count":8`)
	after("{41 8 3 0}", far.Activity("Update", note))
	after("{41 8 3 0}", far.Activity("Update", inboundWith(note, "likes", sized(41), "shares", nil)))
	after("{50 9 3 0}", far.Activity("Update", inboundWith(note, "likes", sized(50), "shares", sized(9))), far.Activity("Create", note))
	w.Succeeds(w.ada.Unlike(w.ctx, id))
	after("{49 9 3 0}")

	w.rest()
	far.Publish(inboundWith(note, "likes", sized(60), "shares", sized(9)))
	w.advance(time.Minute)
	w.Ask(0, "", "GET", "/v1/posts/"+id)
	w.rest()
	w.Equal("0", inboundFetches(far, note["id"]))
	after("{49 9 3 0}")
	after("{60 9 3 0}")
	w.Equal("1", inboundFetches(far, note["id"]))
}

func (w *inboundWorld) aVoteShowsAtOnceAndALookRefreshesThePoll() {
	far := w.stranger("far")
	question := inboundWith(far.Note("which?"), "type", "Question", "endTime", inboundTime(24*time.Hour))
	tally := func(red, white int) inboundDoc {
		return inboundWith(question, "oneOf", []inboundDoc{{"name": "red", "replies": sized(red)}, {"name": "white", "replies": sized(white)}})
	}
	id := w.create(far, tally(4, 2)).ID
	w.has(w.appDo(200, "ada", "POST", "/api/v1/polls/"+id+"/votes", "choices[]=0"), `"voters_count":7`, `"votes_count":5`)
	far.Publish(tally(5, 10))
	w.advance(time.Minute)
	w.appDo(200, "ada", "GET", "/api/v1/polls/"+id, "")
	w.rest()
	p := w.view(id).Poll
	w.Equal("15 [{red 5} {white 10}]", p.Voters, p.Options)
}

func (w *inboundWorld) refreshesAreLimitedForEachServer() {
	far := w.stranger("far")
	var notes, creations []inboundDoc
	for i := range 30 {
		notes = append(notes, far.Publish(far.Note("hello")))
		creations = append(creations, far.Activity("Create", notes[i]))
	}
	w.send(far, creations...)
	w.advance(time.Minute)
	before := len(far.Fetched())
	for _, note := range append(notes, notes...) {
		w.find(note)
	}
	time.Sleep(10 * time.Second)
	if n := len(far.Fetched()) - before; n < 20 || n > 22 {
		w.T.Errorf("%d posts were fetched", n)
	}
}

func (w *inboundWorld) namesKeepTheirCapitalsAndGroupsTheirFlag() {
	club := w.stranger("WineClub") // its WebFinger insists on the capitals
	club.Publish(inboundWith(club.Actor, "type", "Group"))
	id, _ := w.write(client.NewPost{Text: "@" + club.Address, Visibility: social.Direct})
	for _, query := range []string{club.Address, strings.ToUpper(club.Address), "acct:" + strings.ToLower(club.Address)} {
		a := w.resolved(query)
		w.Equal("WineClub "+club.Address+" true", a.Username, a.Acct, a.Group)
	}
	far := w.stranger("far")
	reply := w.create(far, inboundWith(far.Note(`<a href="`+club.URI+`">@wineclub</a>`), "tag", inboundMention(club.URI)))
	for _, id := range []string{id, reply.ID} {
		w.has(w.appDo(200, "ada", "GET", "/api/v1/statuses/"+id, ""), `"acct":"`+club.Address+`"`)
		w.Equal(club.Address, w.view(id).Entities[0].Username)
	}
	w.send(club, club.Activity("Update", inboundWith(club.Actor, "preferredUsername", "wineCLUB")))
	a := mustValue(w.ada.Account(w.ctx, "@"+club.Address))
	w.Equal("wineCLUB@"+club.Host+" false", a.Username, a.Group)
}

func (w *inboundWorld) anInternationalizedDomainWorksInBothSpellings() {
	server := w.fedi.NewServer("xn--bcher-kva.test")
	bob, eve, zoe := server.NewAccount("bob"), server.NewAccount("eve"), server.NewAccount("zoe")
	w.write(client.NewPost{Text: "@bob@bücher.test hello", Visibility: social.Direct})
	w.Equal("["+bob.URI+"]", w.got(bob, "Create").Object.To)
	for _, query := range []string{"@eve@Bücher.test", "https://bücher.test/users/eve", eve.Address} {
		a := w.resolved(query)
		w.Equal(idOf(eve)+" eve@bücher.test", a.ID, a.Acct)
	}
	w.has(w.appDo(200, "ada", "GET", "/api/v1/accounts/lookup?acct="+url.QueryEscape("eve@bücher.test"), ""), idOf(eve))
	w.Equal("", w.resolved("@eve@bucher.test").ID)

	inboundServe(zoe, zoe.URI, inboundWith(zoe.Actor, "id", "https://bücher.test/users/zoe"))
	w.Equal("zoe@bücher.test", w.resolved("zoe@bücher.test").Acct)
	w.rule("bücher.test", social.DomainSuspend)
	w.Equal("", w.resolved("zoe@bücher.test").ID+w.resolved("https://bücher.test/users/zoe").ID)
}

func (w *inboundWorld) hostMetaPagesAndTheWebfingerPropertyLeadToAccounts() {
	far, domain := w.stranger("far"), w.stranger("other")
	address := "far@" + domain.Host
	w.Equal("", w.resolved(address).ID)
	domain.Handle("https://"+domain.Host+"/.well-known/host-meta", fediverse.Content("application/xrd+xml", []byte(
		`<?xml version="1.0" encoding="UTF-8"?><XRD xmlns="http://docs.oasis-open.org/ns/xri/xrd-1.0"><Link rel="lrdd" template="https://`+far.Host+`/finger?q={uri}"/></XRD>`)))
	far.Handle("https://"+far.Host+"/finger?q="+url.QueryEscape("acct:"+address), fediverse.Content("application/jrd+json", fediverse.JSON(inboundDoc{
		"subject": "acct:" + address, "links": []inboundDoc{{"rel": "self", "type": activitypub.MediaType, "href": far.URI}},
	})))
	far.Publish(inboundWith(far.Actor, "webfinger", address, "preferredUsername", nil))
	w.Equal(address, w.resolved(address).Acct)

	mal := w.stranger("mal")
	mal.Publish(inboundWith(mal.Actor, "webfinger", address))
	w.Equal(mal.Address, w.resolved(mal.URI).Acct)

	blog := w.stranger("blog")
	note, page, other := blog.Publish(blog.Note("hello")), blog.NewID(), domain.NewID()
	blog.Handle(page, fediverse.Content("text/html", fmt.Appendf(nil, `<link rel="alternate" type="application/activity+json" href="%s">`, note["id"])))
	domain.Handle(other, func(reply http.ResponseWriter, _ *http.Request) {
		reply.Header().Add("Link", `</feed>; rel="alternate"`)
		reply.Header().Add("Link", `<`+blog.URI+`>; rel="alternate"; type="application/activity+json"`)
	})
	w.Equal(fmt.Sprintf("[%s] [%s]", note["id"], blog.Address), w.search(page), w.search(other))

	page = "https://" + blog.Host + "/@blog/17"
	private := inboundWith(blog.Note("for ada"), "id", blog.URI+"/statuses/17", "url", page, "to", w.adaURI, "cc", nil)
	w.create(blog, private)
	w.Equal(fmt.Sprintf("[%s]", private["id"]), w.search(page))
}

func (w *inboundWorld) anAddressIsAskedAgain() {
	for _, status := range []int{http.StatusOK, http.StatusNotFound, http.StatusGone} {
		old := w.known("far")
		next := old.NewAccount("next")
		next.Publish(inboundWith(next.Actor, "preferredUsername", "far"))
		inboundFinger(old, old.Address, old.Address, next.URI)
		if status != http.StatusOK {
			old.Handle(old.URI, inboundStatus(status))
		}
		w.advance(time.Minute)
		w.Equal(idOf(old), w.resolved(old.Address).ID)
		w.rest()
		w.Equal(idOf(next), w.resolved(old.Address).ID)
	}

	far := w.known("far")
	far.Publish(inboundWith(far.Actor, "preferredUsername", "renamed"))
	inboundFinger(far, "renamed@"+far.Host, "renamed@"+far.Host, far.URI)
	a := w.resolved("renamed@" + far.Host)
	w.Equal(idOf(far)+" renamed", a.ID, a.Username)
}

func (w *inboundWorld) aDeliveryFollowsAMovedInbox() {
	for _, status := range []int{http.StatusNotFound, http.StatusBadGateway} {
		far := w.known("far")
		far.Handle("https://"+far.Host+"/inbox", inboundStatus(status))
		far.Publish(inboundWith(far.Actor, "endpoints", nil))
		w.askToFollow(far)
		w.Equal("1 /users/far/inbox", len(far.Inbox()), far.Inbox()[0].Request.Target)
	}
}

func (w *inboundWorld) followsAreRepeatedForANewKey() {
	far := withNewKey(w.followed("far"))
	w.advance(time.Minute)
	w.send(far, far.Activity("Create", far.Note("hello")))
	w.rest()
	w.Equal("2 Follow true", len(far.Inbox()), far.Inbox()[len(far.Inbox())-1].Activity.Type, w.relation(far).Following)
}

func (w *inboundWorld) anIDMayBeUsedAgain() {
	far := w.known("far")
	follows := func(want bool, activities ...inboundDoc) {
		w.T.Helper()
		w.send(far, activities...)
		w.Equal(fmt.Sprint(want), w.relation(far).FollowedBy)
	}
	follow := func() inboundDoc { return far.Activity("Follow", w.adaURI) }
	constant := inboundWith(follow(), "id", "https://"+far.Host+"/follows/9a/9b")
	undo := inboundWith(far.Activity("Undo", constant), "id", constant["id"].(string)+"/undo")
	for _, again := range []inboundDoc{follow(), follow(), constant, constant} {
		follows(true, again)
		follows(false, undo)
	}
	dated := inboundWith(undo, "published", inboundTime(0))
	follows(false, follow(), dated)
	follows(true, follow(), dated)
	follows(false, inboundWith(undo, "published", inboundTime(0)))

	first, second, overtaken := follow(), follow(), follow()
	follows(false, first, inboundWith(undo, "object", first), second, inboundWith(undo, "object", second), first, second)
	follows(true, far.Activity("Undo", overtaken), overtaken, follow(), far.Activity("Undo", overtaken))

	first = inboundWith(follow(), "published", inboundTime(0))
	dated = inboundWith(far.Activity("Undo", first), "published", inboundTime(time.Millisecond))
	follows(false, first, dated, first)
	follows(true, inboundWith(first, "published", inboundTime(0)), dated, first)

	one, oneURI := w.write(client.NewPost{Text: "one"})
	two, twoURI := w.write(client.NewPost{Text: "two"})
	like := far.Activity("Like", oneURI)
	w.send(far, like, inboundWith(like, "object", twoURI), far.Activity("Undo", like), like)
	w.Equal("0 1", w.view(one).Counts.Likes, w.view(two).Counts.Likes)

	update := far.Activity("Update", inboundWith(far.Actor, "name", "First"))
	w.send(far, update, inboundWith(update, "object", inboundWith(far.Actor, "name", "Second")))
	w.Equal("Second", w.profile(far).DisplayName)
}

func (w *inboundWorld) aDeletedActorReturnsAsANewAccount() {
	old := w.followed("far")
	note, deletion := w.mentioning(old, "old"), old.Activity("Delete", old.URI)
	w.send(old, old.Activity("Follow", w.adaURI), old.Activity("Create", note))
	_, private := w.write(client.NewPost{Text: "@" + old.Address, Visibility: social.Direct})
	w.send(old, deletion)
	w.Equal("", w.resolved(old.URI).ID)

	next := withNewKey(old)
	for i, n := range w.Nodes {
		w.fedi.Serve(inboundHost, n.Handler())
		w.send(next, next.Activity("Create", inboundWith(next.Note("new"), "id", fmt.Sprint(note["id"], strings.Repeat("0", i)))))
		w.rejects(403, "deleted", old, deletion)
		w.rejects(403, "deleted", old, old.Activity("Create", note))
	}
	w.fedi.Serve(inboundHost, w.Nodes[0].Handler())
	id := w.resolved(old.Address).ID
	r, texts := mustValue(w.ada.Relation(w.ctx, client.Me, id)), textsOn(w.ada.UserPosts(w.ctx, id, firstPage))
	w.Equal("true false false []", id != idOf(old), r.Following, r.FollowedBy, w.notified(old))
	w.Equal(strings.Repeat("new", len(w.Nodes)), strings.Join(texts, ""))
	w.replies(404, "", next.Sign(private, nil))

	w.send(next, next.Activity("Follow", w.adaURI))
	w.Equal("true", mustValue(w.ada.Relation(w.ctx, client.Me, id)).FollowedBy)
	w.send(next, deletion)
	w.Refused(404, "")(w.ada.Account(w.ctx, id))
}

func (w *inboundWorld) aNewAccountMayArriveBeforeTheDeletionIsApplied() {
	old, slow := w.known("far"), w.stranger("slow")
	w.advance(time.Minute)
	slow.Handle(slow.URI, inboundHang)
	for _, a := range []inboundDoc{old.Activity("Create", inboundWith(old.Note("slow"), "inReplyTo", slow.URI)), old.Activity("Delete", old.URI), old.Activity("Create", old.Note("late"))} {
		w.rejects(202, "", old, a)
		time.Sleep(5 * time.Millisecond)
	}
	next := withNewKey(old)
	w.send(next, next.Activity("Create", next.Note("new")))
	time.Sleep(10 * time.Second)
	w.Equal("[new]", textsOn(w.ada.UserPosts(w.ctx, "@"+old.Address, firstPage)))
}

func (w *inboundWorld) decisionsOfModeratorsOutliveADeletion() {
	for _, act := range []social.Act{social.ActDelete, social.ActSuspend, social.ActSilence, social.ActSensitive} {
		old := w.known("far")
		w.Succeeds(w.Operator().Moderate(w.ctx, social.NewAction{Action: act, User: idOf(old), Reason: "spam"}))
		w.rest()
		w.send(old, old.Activity("Delete", old.URI))
		found, err := w.ada.Resolve(w.ctx, withNewKey(old).URI)
		switch act {
		case social.ActSilence:
			w.Equal("silenced true", mustValue(found, err).User.Standing, found.User.ID != idOf(old))
		case social.ActSensitive:
			next := mustValue(found, err).User.ID
			row := mustValue(w.Nodes[0].Store().Get(w.ctx, schema.User(next)))
			w.Equal("true true", schema.IsSet(row, schema.FieldSensitized), next != idOf(old))
		default:
			w.Refused(404, "")(found, err)
		}
	}
}

func TestBothSidesOfASplitAgreeOnTheAccountThatReplacesADeletedOne(t *testing.T) {
	t.Parallel()
	inboundOtherKey() // outside the bubble, since tests share it
	sharded.simulateNoMaster(t, func(m noMaster) {
		m.federate()
		old := m.remote("far.example")
		m.deliver(old, old.Activity("Create", old.Note("old")), 0)
		m.idle()
		m.split()
		deletion := old.Activity("Delete", old.URI)
		m.deliver(old, deletion, 1)
		m.stores(1, old)
		m.deliver(old, old.Activity("Create", old.Note("late")), 4)
		next := withNewKey(old)
		m.deliver(next, next.Activity("Create", next.Note("first")), 1)
		m.deliver(old, deletion, 4)
		m.stores(4, old)
		m.deliver(next, next.Activity("Create", next.Note("second")), 4)
		m.Net.Heal()
		m.idle()
		m.Converge()
		for i := range m.Nodes {
			var page social.Page[social.Post]
			m.Expect(http.StatusOK, i, nil, "GET", "/v1/users/@"+old.Address+"/posts", nil, &page)
			texts := textsOn(page, nil)
			slices.Sort(texts) // a side that cannot tell whether it knows a post applies it after the heal
			m.Equal("[first second]", texts)
		}
	})
}
