package federation_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/delivery"
	"grapevine/services/social"
	"grapevine/testnet/fediverse"
)

// These are the kinds of security fault that other servers have had. node/outbound tests the guard against
// private addresses.

func TestAnObjectIsBelievedOnlyFromItsOwnServer(t *testing.T) {
	inboundCases(t, sharded,
		(*inboundWorld).aFetchedObjectMustBeAtItsOwnID,
		(*inboundWorld).anAuthorCannotBeClaimedThroughARedirect,
		(*inboundWorld).aCollectionSpeaksOnlyForItsOwnAccount,
		(*inboundWorld).anAddressCannotBeTakenFromItsHolder,
		(*inboundWorld).aFileOfAnotherTypeIsNoObject,
		(*inboundWorld).ourUploadsAreNoObjects,
		(*inboundWorld).theDigestHostPathAndDateAreChecked,
		(*inboundWorld).aKeyMustBelongToTheActor,
		(*inboundWorld).whatIsForwardedOrEmbeddedIsFetchedFromItsOrigin,
		(*inboundWorld).onlyItsAuthorChangesAPost,
		(*inboundWorld).onlyTheQuotedAuthorApprovesAQuote,
		(*inboundWorld).similarHostsAreDifferentServers,
	)
}

func TestOtherServersCannotExhaustOrMisuseTheCommunity(t *testing.T) {
	inboundCases(t, sharded,
		(*inboundWorld).onlyHTTPSIsFetchedAlsoAfterARedirect,
		(*inboundWorld).slowEndlessAndLoopingResponsesAreCutOff,
		(*inboundWorld).aHangingServerDoesNotHoldUpAnotherServersActor,
		(*inboundWorld).everyRemoteFieldIsBounded,
		(*inboundWorld).badInputGetsAQuickRefusalThatSaysWhy,
		(*inboundWorld).noMarkupSurvivesAndNoLinkIsDisguised,
		(*inboundWorld).remoteFilesAreFetchedOnDemandAndCheckedLikeUploads,
	)
}

func TestOtherServersGetOnlyWhatTheyMaySee(t *testing.T) {
	inboundCases(t, sharded,
		(*inboundWorld).aPrivatePostIsServedOnlyToItsAudience,
		(*inboundWorld).collectionsListOnlyWhatVisitorsSee,
		(*inboundWorld).aHiddenPostCannotBeInteractedWith,
		(*inboundWorld).aBlockedDomainIsRefusedAndNeverFetchedFrom,
		(*inboundWorld).aSuspendedOrBlockedAccountGetsInByNoDetour,
		(*inboundWorld).anAllowListAdmitsOnlyItsDomains,
		(*inboundWorld).nothingIsServedWithFederationOff,
	)
}

func (w *inboundWorld) aFetchedObjectMustBeAtItsOwnID() {
	mal, vic := w.stranger("mal"), w.stranger("vic")
	forged, genuine := vic.Note("forged"), vic.Publish(vic.Note("genuine"))
	for _, liar := range []*fediverse.Account{mal, vic.NewAccount("neighbour")} {
		w.Equal("[]", w.search(inboundServe(liar, liar.NewID(), forged)))
		w.Equal("[]", w.search(inboundServe(liar, liar.NewID(), inboundWith(forged, "id", nil))))
		w.Equal(fmt.Sprint([]any{genuine["id"]}), w.search(inboundServe(liar, liar.NewID(), inboundWith(genuine, "content", "forged"))))
		w.search(inboundServe(liar, liar.NewID(), inboundWith(vic.Actor, "name", "forged")))
		w.Equal("genuine vic", w.find(genuine).Text, w.profile(vic).DisplayName)
	}

	// An open redirect lends a server's URL to another, but neither its posts nor their deletion.
	lent := vic.Note("forged")
	vic.Handle(lent["id"].(string), http.RedirectHandler(inboundServe(mal, mal.NewID(), lent), http.StatusFound).ServeHTTP)
	w.Equal("[]", w.search(lent["id"]))
	gone := mal.NewID()
	mal.Handle(gone, inboundStatus(http.StatusGone))
	vic.Handle(genuine["id"].(string), http.RedirectHandler(gone, http.StatusFound).ServeHTTP)
	w.send(mal, vic.Activity("Delete", genuine["id"]))
	w.lacks(forged, lent)
	w.find(genuine)

	moved := vic.Note("moved")
	vic.Handle(moved["id"].(string), http.RedirectHandler(inboundServe(vic, vic.NewID(), moved), http.StatusFound).ServeHTTP)
	w.Equal(fmt.Sprint([]any{moved["id"]}), w.search(moved["id"]))
}

func (w *inboundWorld) anAuthorCannotBeClaimedThroughARedirect() {
	mal, vic := w.stranger("mal"), w.stranger("vic")
	for _, author := range []string{vic.URI, inboundRedirect(mal, vic.URI), inboundServe(mal, mal.NewID(), vic.Actor), w.adaURI} {
		note := mal.Publish(inboundWith(mal.Note("forged"), "attributedTo", author))
		w.send(mal, mal.Activity("Create", note), inboundBoost(mal, note["id"]))
		w.lacks(note)
	}
}

func (w *inboundWorld) aCollectionSpeaksOnlyForItsOwnAccount() {
	mal, vic := w.known("mal"), w.known("vic")
	foreign, neighbours, lent, lentPage := mal.Note("forged"), vic.NewAccount("neighbour").Note("forged"), vic.Note("forged"), vic.Note("forged")
	own := vic.Note("genuine")
	vic.Publish(inboundDoc{"id": vic.URI + "/outbox", "type": "OrderedCollection", "orderedItems": []any{
		mal.Activity("Create", foreign), vic.Activity("Create", neighbours), inboundRedirect(vic, mal.Publish(mal.Activity("Create", lent))["id"]), vic.Activity("Create", own),
	}})
	page := mal.Publish(inboundDoc{"id": mal.NewID(), "type": "Collection", "first": inboundDoc{"type": "CollectionPage", "items": []any{lentPage}}})
	vic.Handle(vic.URI+"/featured", http.RedirectHandler(page["id"].(string), http.StatusFound).ServeHTTP)
	w.search(vic.Address)
	w.rest()
	w.lacks(foreign, neighbours, lent, lentPage)
	w.find(own)
}

func (w *inboundWorld) anAddressCannotBeTakenFromItsHolder() {
	vic := w.known("vic")
	neighbour := vic.NewAccount("neighbour")
	w.send(neighbour, neighbour.Activity("Update", neighbour.Publish(inboundWith(neighbour.Actor, "preferredUsername", "vic"))))
	w.Equal(vic.URI, mustValue(w.ada.Account(w.ctx, "@"+vic.Address)).Origin.URI)
	w.Equal("true", strings.HasPrefix(w.profile(neighbour).Username, "vic~"))

	for _, claimed := range []string{vic.Address, "ada@" + inboundHost} {
		mal := w.stranger("mal")
		inboundFinger(mal, mal.Address, claimed, mal.URI)
		w.Equal("["+mal.Address+"]", w.search(mal.URI))
	}
}

// inboundFinger makes the server of an account answer for an address.
func inboundFinger(a *fediverse.Account, address, subject, actor string) {
	a.Handle("https://"+a.Host+"/.well-known/webfinger?resource=acct%3A"+strings.Replace(address, "@", "%40", 1), fediverse.Content("application/jrd+json", fediverse.JSON(inboundDoc{
		"subject": "acct:" + subject, "links": []inboundDoc{{"rel": "self", "type": activitypub.MediaType, "href": actor}},
	})))
}

func (w *inboundWorld) aFileOfAnotherTypeIsNoObject() {
	vic := w.stranger("vic")
	for contentType, found := range map[string]int{
		"application/json": 0, "text/plain": 0, "application/ld+json": 0, `text/html; x="application/activity+json"`: 0,
		`application/ld+json; profile="` + activitypub.Context + `"`: 1, "application/activity+json; charset=utf-8": 1,
	} {
		note := vic.Note("uploaded")
		vic.Handle(note["id"].(string), fediverse.Content(contentType, fediverse.JSON(note)))
		w.Equal(fmt.Sprint(contentType, " ", found), contentType, len(w.search(note["id"])))
	}
}

func (w *inboundWorld) ourUploadsAreNoObjects() {
	forged := fediverse.JSON(inboundDoc{"id": inboundBase + "/ap/posts/1", "type": "Note", "attributedTo": w.adaURI})
	w.Refused(422, "")(w.bob.Upload(w.ctx, bytes.NewReader(forged), ""))
	m := mustValue(w.bob.Upload(w.ctx, io.MultiReader(largePicture(), bytes.NewReader(forged)), ""))
	served := w.response(inboundGet(inboundBase + m.URL))
	w.Equal("200 "+m.Type+" nosniff", served.Code, served.Header().Get("Content-Type"), served.Header().Get("X-Content-Type-Options"))
}

func (w *inboundWorld) theDigestHostPathAndDateAreChecked() {
	far := w.known("far")
	follow := fediverse.JSON(far.Activity("Follow", w.adaURI))
	signedAs := func(url string, body []byte, at time.Time) delivery.Request {
		return delivery.Request{URL: inboundInbox, Body: follow, Header: mustValue(activitypub.Sign("POST", url, body, far.KeyID, far.Key, at))}
	}
	w.replies(401, "Digest", signedAs(inboundInbox, []byte("{}"), time.Now()))
	w.replies(401, "does not match", signedAs("https://other.example/ap/inbox", follow, time.Now()))
	w.replies(401, "does not match", signedAs(w.adaURI+"/inbox", follow, time.Now()))
	w.replies(401, "clocks", signedAs(inboundInbox, follow, time.Now().Add(-13*time.Hour)))
	w.replies(401, "no Signature", delivery.Request{URL: inboundInbox, Body: follow})
	w.fedi.Serve("other.example", w.Nodes[0].Handler()) // which replays what it was sent
	w.replies(401, "this server is "+inboundHost, far.Sign("https://other.example/ap/inbox", follow))
	w.rest()
	w.Equal("false", w.relation(far).FollowedBy)
}

func (w *inboundWorld) aKeyMustBelongToTheActor() {
	mal, vic := w.stranger("mal"), w.known("vic")
	pem := activitypub.EncodeKey(&mal.Key.PublicKey)
	withKey := func(on *fediverse.Account, document func(id string) inboundDoc) *fediverse.Account {
		signer := *on
		signer.KeyID = on.NewID()
		inboundServe(on, signer.KeyID, document(signer.KeyID))
		return &signer
	}
	lone := func(id string) inboundDoc { return inboundDoc{"id": id, "owner": vic.URI, "publicKeyPem": pem} }
	stub := func(id string) inboundDoc { return inboundWith(vic.Actor, "publicKey", lone(id)) }
	for _, signer := range []*fediverse.Account{mal, vic.NewAccount("neighbour"), withKey(mal, lone), withKey(mal, stub), withKey(vic, lone), withKey(vic, stub)} {
		w.rejects(401, "", signer, vic.Activity("Follow", w.adaURI))
	}
	w.rejects(401, "not the actor", mal, vic.Activity("Delete", vic.URI))
	w.rejects(401, "not the actor", mal, vic.Activity("Update", inboundWith(vic.Actor, "name", "forged")))
	w.rejects(401, "not the actor", mal, inboundWith(mal.Activity("Block", w.adaURI), "actor", w.adaURI))
	w.send(mal, mal.Activity("Update", inboundWith(vic.Actor, "name", "forged")), mal.Activity("Delete", vic.URI))
	w.Equal("false vic", w.relation(vic).FollowedBy, w.profile(vic).DisplayName)
}

func (w *inboundWorld) whatIsForwardedOrEmbeddedIsFetchedFromItsOrigin() {
	mal, vic := w.stranger("mal"), w.stranger("vic")
	for _, wrap := range []func(note inboundDoc) inboundDoc{
		func(note inboundDoc) inboundDoc {
			return inboundWith(vic.Activity("Create", note), "signature", inboundDoc{"type": "RsaSignature2017", "creator": vic.KeyID})
		},
		func(note inboundDoc) inboundDoc { return inboundBoost(mal, note) },
		func(note inboundDoc) inboundDoc { return inboundBoost(mal, vic.Activity("Create", note)) },
	} {
		genuine, invented := vic.Publish(vic.Note("genuine")), vic.Note("forged")
		w.send(mal, wrap(inboundWith(genuine, "content", "forged")), wrap(invented))
		w.Equal("genuine", w.find(genuine).Text)
		w.lacks(invented)
	}
	for _, status := range []int{http.StatusGone, http.StatusNotFound} {
		note := vic.Publish(vic.Note("genuine"))
		w.create(vic, note)
		w.send(mal, vic.Activity("Delete", note["id"]))
		w.find(note)
		vic.Handle(note["id"].(string), inboundStatus(status))
		w.send(mal, vic.Activity("Delete", note["id"]))
		w.lacks(note)
	}
	private := inboundWith(vic.Note("private"), "to", w.adaURI, "cc", nil) // its server does not show it
	w.create(vic, private)
	w.send(mal, vic.Activity("Delete", private["id"]))
	w.find(private)
}

func (w *inboundWorld) onlyItsAuthorChangesAPost() {
	vic := w.stranger("vic")
	note := vic.Publish(vic.Note("genuine"))
	p := w.create(vic, note)
	ownID, own := w.write(client.NewPost{Text: "mine"})
	like := vic.Activity("Like", own)
	w.send(vic, like)
	for _, mal := range []*fediverse.Account{w.stranger("mal"), vic.NewAccount("neighbour")} {
		forged := inboundWith(note, "content", "forged", "updated", inboundTime(0))
		w.send(mal, mal.Activity("Update", forged), mal.Activity("Update", inboundWith(forged, "attributedTo", mal.URI)), mal.Activity("Delete", note["id"]),
			inboundWith(mal.Activity("Add", note["id"]), "target", mal.URI+"/featured"), mal.Activity("Undo", like), mal.Activity("Undo", like["id"]),
			mal.Activity("Update", inboundWith(forged, "id", own, "attributedTo", mal.URI)), mal.Activity("Delete", own))
		w.Equal(p.ID+" genuine false", w.find(note).ID, w.find(note).Text, w.find(note).Pinned)
		w.Equal("mine 1", w.view(ownID).Text, w.view(ownID).Counts.Likes)
	}
}

// inboundApproval returns an account's authorization to quote one post in another.
func inboundApproval(by *fediverse.Account, quoted, quote any) inboundDoc {
	return inboundDoc{"id": by.NewID(), "type": "QuoteAuthorization", "attributedTo": by.URI, "interactingObject": quote, "interactionTarget": quoted}
}

func (w *inboundWorld) onlyTheQuotedAuthorApprovesAQuote() {
	mal, vic := w.stranger("mal"), w.stranger("vic")
	quoted := vic.Publish(vic.Note("quoted"))["id"]
	for name, approve := range map[string]func(quote any) any{
		"none":        func(any) any { return nil },
		"unpublished": func(quote any) any { return inboundApproval(vic, quoted, quote) },
		"own": func(quote any) any {
			return mal.Publish(inboundWith(inboundApproval(vic, quoted, quote), "id", mal.NewID()))
		},
		"redirected": func(quote any) any {
			return inboundRedirect(vic, mal.Publish(inboundWith(inboundApproval(vic, quoted, quote), "id", mal.NewID()))["id"])
		},
		"neighbour's":   func(quote any) any { return vic.Publish(inboundApproval(vic.NewAccount("neighbour"), quoted, quote)) },
		"another quote": func(any) any { return vic.Publish(inboundApproval(vic, quoted, mal.NewID())) },
		"another post":  func(quote any) any { return vic.Publish(inboundApproval(vic, vic.NewID(), quote)) },
		"genuine":       func(quote any) any { return vic.Publish(inboundApproval(vic, quoted, quote)) },
	} {
		note := mal.Note("look")
		p := w.create(mal, inboundWith(note, "quote", quoted, "quoteAuthorization", approve(note["id"])))
		w.Equal(fmt.Sprint(name, " ", name == "genuine"), name, p.Quote != "")
	}
}

func (w *inboundWorld) similarHostsAreDifferentServers() {
	vic := w.known("vic")
	for _, host := range []string{vic.Host + ":8443", "a." + vic.Host, vic.Host + ".a.example", "x" + vic.Host} {
		mal := w.fedi.NewServer(host).NewAccount("vic")
		note := inboundWith(mal.Note("forged"), "id", vic.NewID())
		w.send(mal, mal.Activity("Create", note))
		w.lacks(note)
		w.Equal("vic@"+host, w.profile(mal).Username)
	}
	for _, host := range []string{"ſ" + vic.Host[1:], vic.Host + "@other.example", vic.Host + `\.other.example`} {
		w.rejects(400, "actor", vic, inboundWith(vic.Activity("Follow", w.adaURI), "actor", "https://"+host+"/users/vic"))
	}
}

func (w *inboundWorld) onlyHTTPSIsFetchedAlsoAfterARedirect() {
	mal, other := w.stranger("mal"), w.stranger("other")
	for _, url := range []string{"http://" + other.Host + "/a", "https://a:b@" + other.Host + "/a", "ftp://" + other.Host + "/a"} {
		w.send(mal, inboundBoost(mal, url), inboundBoost(mal, inboundRedirect(mal, url)))
	}
	w.Equal("[]", other.Fetched())
}

// inboundReader is a function that is an io.Reader.
type inboundReader func([]byte) (int, error)

func (r inboundReader) Read(p []byte) (int, error) { return r(p) }

// drip returns a URL whose response comes a byte a second.
func (w *inboundWorld) drip(a *fediverse.Account) string {
	url := a.NewID()
	w.fedi.streams.Store(url, func(ctx context.Context) io.Reader {
		return inboundReader(func(p []byte) (int, error) {
			select {
			case <-time.After(time.Second):
				return copy(p, " "), nil
			case <-ctx.Done():
				return 0, ctx.Err()
			}
		})
	})
	return url
}

func (w *inboundWorld) slowEndlessAndLoopingResponsesAreCutOff() {
	mal := w.known("mal")
	endless, loop, a, b := mal.NewID(), mal.NewID(), mal.NewID(), mal.NewID()
	var read atomic.Int64
	w.fedi.streams.Store(endless, func(context.Context) io.Reader {
		return inboundReader(func(p []byte) (int, error) { read.Add(int64(len(p))); return len(p), nil })
	})
	mal.Handle(loop, http.RedirectHandler(loop, http.StatusFound).ServeHTTP)
	inboundServe(mal, a, inboundWith(mal.Actor, "id", b))
	inboundServe(mal, b, inboundWith(mal.Actor, "id", a))
	for _, key := range []string{endless, loop, a} {
		signer := *mal
		signer.KeyID = key
		w.rejects(401, "cannot be fetched", &signer, mal.Activity("Follow", w.adaURI))
	}
	hanging, dripping := w.stranger("hanging"), w.stranger("dripping")
	hanging.Handle(hanging.URI, inboundHang)
	dripping.KeyID = w.drip(dripping)
	for _, slow := range []*fediverse.Account{hanging, dripping} {
		for _, limit := range []time.Duration{9 * time.Second, time.Second} { // the second request does not wait
			start := time.Now()
			w.rejects(503, "timed out", slow, slow.Activity("Follow", w.adaURI))
			w.Equal("true", time.Since(start) < limit)
		}
	}
	w.Equal("true 4 1", read.Load() <= activitypub.MaxDocument+1, inboundFetches(mal, loop), inboundFetches(mal, a))

	outbox := mal.Publish(inboundDoc{"id": mal.URI + "/outbox", "type": "OrderedCollection", "next": mal.URI + "/outbox"})
	before := inboundFetches(mal, outbox["id"])
	w.search(mal.Address)
	w.rest()
	if n := inboundFetches(mal, outbox["id"]) - before; n < 5 || n > 7 { // the lookup and a refresh may each ask for its size
		w.T.Errorf("the outbox was fetched %d times", n)
	}
}

func (w *inboundWorld) aHangingServerDoesNotHoldUpAnotherServersActor() {
	far, slow := w.known("far"), w.known("slow")
	w.fedi.Serve(slow.Host, http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
		select {
		case <-time.After(7 * time.Second):
			slow.ServeHTTP(rw, r)
		case <-r.Context().Done():
		}
	}))
	boosted, undone, parent := slow.Publish(slow.Note("boosted")), slow.Publish(slow.Note("undone")), slow.Publish(slow.Note("parent"))
	boost, reply, last := inboundBoost(far, undone["id"]), inboundWith(far.Note("reply"), "inReplyTo", parent["id"]), far.Note("last")
	w.send(far, inboundBoost(far, boosted["id"]), boost, far.Activity("Create", reply), far.Activity("Undo", boost),
		far.Activity("Create", inboundWith(far.Note("mention"), "tag", inboundMention(slow.NewID()), "quote", slow.NewID())), far.Activity("Create", last))
	time.Sleep(4 * time.Second)
	w.find(last)
	w.Eventually("the slow posts have arrived", func() error {
		if w.idOf(boosted) == "" || w.find(boosted).Counts.Reposts != 1 || w.find(reply).ReplyTo == "" {
			return fmt.Errorf("fetched: %v", slow.Fetched())
		}
		return nil
	})
	w.Equal("0", w.find(undone).Counts.Reposts)
}

func (w *inboundWorld) everyRemoteFieldIsBounded() {
	mal, long := w.stranger("mal"), strings.Repeat("wörd ", 20_000)
	many := func(d func(i int) inboundDoc) (all []inboundDoc) {
		for i := range 150 {
			all = append(all, d(i))
		}
		return all
	}
	mal.Publish(inboundWith(mal.Actor, "name", long, "summary", long, "preferredUsername", long, "attachment", many(func(int) inboundDoc {
		return inboundDoc{"type": "PropertyValue", "name": long[:1800], "value": long[:1800]}
	})))
	p := w.create(mal, inboundWith(mal.Note(long), "type", "Question", "summary", long, "published", "9000-01-01T00:00:00Z", "updated", "9001-01-01T00:00:00Z",
		"attachment", many(func(int) inboundDoc { return inboundDoc{"type": "Image", "url": mal.NewID(), "width": 1e30} }),
		"oneOf", many(func(i int) inboundDoc { return inboundDoc{"name": fmt.Sprint(i)} }),
		"tag", many(func(i int) inboundDoc {
			return inboundDoc{"type": "Emoji", "name": fmt.Sprint(":e", i, ":"), "icon": inboundDoc{"url": mal.NewID()}}
		})))
	w.Equal("true true 8 50 <nil> <nil> true", len(p.Text) < 25_000, len(p.ContentWarning) <= 2000, len(p.Media), len(p.Origin.Emoji), p.Poll, p.EditedAt, p.CreatedAt.Before(time.Now()))
	w.Equal("true", strings.HasSuffix(p.Text, p.Origin.URL))
	u := w.profile(mal)
	w.Equal("true true true 16 true", len(u.Username) < 100, len(u.DisplayName) <= 400, len(u.Bio) <= 6000, len(*u.Fields), len((*u.Fields)[0].Value) <= 1000)
}

func (w *inboundWorld) badInputGetsAQuickRefusalThatSaysWhy() {
	mal, start := w.known("mal"), time.Now()
	like := mal.Activity("Like", mal.NewID())
	for _, c := range []struct {
		status int
		says   string
		body   []byte
	}{
		{400, "JSON", []byte(`{"type":`)}, {400, "JSON", []byte(`[]`)}, {400, "JSON", []byte(`null`)}, {400, "JSON", bytes.Repeat([]byte(`{"object":`), 50_000)},
		{400, "type", fediverse.JSON(inboundWith(like, "type", 7))},
		{400, "actor", fediverse.JSON(inboundWith(like, "actor", "mal"))},
		{400, "object", fediverse.JSON(inboundWith(like, "object", nil))},
		{400, "id must be on the actor's server", fediverse.JSON(inboundWith(like, "id", "https://other.example/1"))},
		{400, "values", fediverse.JSON(inboundWith(like, "items", make([]string, 100_000)))},
		{413, "bytes", fediverse.JSON(inboundWith(like, "tag", slices.Repeat([]inboundDoc{{"type": "Hashtag", "href": mal.URI + strings.Repeat("a", 2000)}}, 100), "content", strings.Repeat("a", 60_000)))},
		{413, "", fediverse.JSON(inboundWith(like, "content", strings.Repeat("a", activitypub.MaxDocument)))},
		{202, "", fediverse.JSON(inboundWith(like, "type", "Unheard"))},
	} {
		w.replies(c.status, c.says, mal.Sign(inboundInbox, c.body))
	}
	w.replies(400, "resource", inboundGet(inboundBase+"/.well-known/webfinger"))
	w.replies(400, "cursor", inboundGet(w.adaURI+"/outbox?page=nonsense"))
	for _, path := range []string{"/ap/users/1", "/ap/posts/1", "/ap/posts/1/quotes/2", "/ap/inbox", "/ap/users/" + social.RemoteID(mal.URI), "/.well-known/webfinger?resource=acct:" + mal.Address} {
		w.replies(404, "error", inboundGet(inboundBase+path))
	}
	w.Equal("true", time.Since(start) < time.Second)
}

func (w *inboundWorld) noMarkupSurvivesAndNoLinkIsDisguised() {
	mal := w.stranger("mal")
	mal.Publish(inboundWith(mal.Actor, "url", "javascript:alert(1)", "summary", `<a href="https://`+mal.Host+`/@ada">@ada</a>`))
	p := w.create(mal, inboundWith(mal.Note(`<script>alert(1)</script><img src=x onerror=alert(1)>&lt;b&gt; <a href="javascript:alert(1)">js</a> `+
		`<a href="https://bank.example@evil.example/">https://bank.example/</a> @ada`), "url", inboundBase+"/login"))
	w.Equal("<b> js https://bank.example/ (https://evil.example/) @ada []", p.Text, p.Mentions)
	var status struct {
		Content, URL string
		Account      struct{ URL, Note string }
	}
	w.app("/api/v1/statuses/"+p.ID, &status)
	w.Equal("true false", strings.HasPrefix(status.Content, "<p>&lt;b&gt; js https://bank.example/ (<a"), strings.Contains(status.Content+status.Account.Note, inboundHost))
	w.Equal(p.Origin.URI+" "+mal.URI, status.URL, status.Account.URL)
}

func (w *inboundWorld) remoteFilesAreFetchedOnDemandAndCheckedLikeUploads() {
	far := w.stranger("far")
	picture := append(mustValue(io.ReadAll(largePicture())), "<script>"...)
	file := func(h http.HandlerFunc) string {
		url := far.NewID() + "/..%2F..%2Fa.png"
		far.Handle(url, h)
		return url
	}
	image := func(url string) inboundDoc {
		return inboundDoc{"type": "Document", "mediaType": "image/png", "url": url, "name": "grapes", "width": 8, "height": 8}
	}
	good, avatar := file(fediverse.Content("text/html", picture)), file(fediverse.Content("image/png", picture))
	far.Publish(inboundWith(far.Actor, "icon", image(avatar)))
	p := w.create(far, inboundWith(far.Note("files"), "attachment", []inboundDoc{
		image(good), image(file(fediverse.Content("image/png", []byte("<svg onload=alert(1)>")))), image(file(inboundStatus(404))), image(file(inboundStatus(500))), image(w.drip(far)),
		{"type": "Document", "mediaType": "application/pdf", "url": "https://" + far.Host + "/a.pdf"},
	}))
	w.Equal("files\n\nhttps://"+far.Host+"/a.pdf 5 grapes 0 0", p.Text, len(p.Media), p.Media[0].Description, inboundFetches(far, good), inboundFetches(far, avatar))
	for _, path := range []string{p.Media[0].PreviewURL, p.Media[0].URL, w.profile(far).Avatar} {
		served := w.response(delivery.Request{URL: inboundBase + path})
		w.Equal("200 true false", served.Code, strings.HasPrefix(served.Header().Get("Content-Type"), "image/"), bytes.Contains(served.Body.Bytes(), []byte("<script>")))
	}
	w.rest()
	w.Equal("200 1 1", w.Ask(2, "", "GET", p.Media[0].URL).Code, inboundFetches(far, good), inboundFetches(far, avatar))
	for i, status := range []int{404, 404, 503, 503} {
		w.replies(status, "", delivery.Request{URL: inboundBase + p.Media[1+i].URL})
	}
	w.send(far, far.Activity("Delete", p.Origin.URI))
	w.replies(404, "", delivery.Request{URL: inboundBase + p.Media[0].URL})
}

func (w *inboundWorld) aPrivatePostIsServedOnlyToItsAudience() {
	fan, pen := w.known("fan"), w.known("pen")
	neighbour, forger := fan.NewAccount("neighbour"), *fan
	forger.KeyID = fan.URI + "#other-key"
	follow := fan.Activity("Follow", w.adaURI)
	w.send(fan, follow)
	missing := social.NewID(1, time.Now())
	// look returns all that a reader learns from a request.
	look := func(reader *fediverse.Account, path, id string) string {
		isForged := reader != nil && reader.KeyID == forger.KeyID
		if isForged {
			time.Sleep(inboundKeyAge)
		}
		r := inboundGet(inboundBase + fmt.Sprintf(path, id))
		if reader != nil {
			r = reader.Sign(r.URL, nil)
		}
		before, reply := len(fan.Fetched()), w.response(r)
		return strings.ReplaceAll(fmt.Sprint(reply.Code, reply.Header().Get("Cache-Control"), reply.Body, isForged && len(fan.Fetched()) > before), id, "ID")
	}
	var forFollowers string
	for _, c := range []struct {
		post     client.NewPost
		audience *fediverse.Account
	}{
		{client.NewPost{Text: "@" + pen.Address, Visibility: social.Direct}, pen},
		{client.NewPost{Text: "here", LocalOnly: true}, nil},
		{client.NewPost{Text: "here", LocalOnly: true, Visibility: social.Followers}, nil},
		{client.NewPost{Text: "followers", Visibility: social.Followers}, fan},
	} {
		forFollowers, _ = w.write(c.post)
		for _, reader := range []*fediverse.Account{nil, fan, pen, neighbour, &forger} {
			for _, path := range []string{"/ap/posts/%s", "/ap/posts/%s/activity", "/ap/posts/%s/replies", "/@ada/%s"} {
				if got := look(reader, path, forFollowers); reader != nil && reader == c.audience {
					w.Equal("200private, no-store", got[:20])
				} else {
					w.Equal(strings.TrimSpace(look(reader, path, missing)), got)
				}
			}
		}
	}
	w.send(fan, fan.Activity("Undo", follow))
	w.Equal("404no-store", look(fan, "/ap/posts/%s", forFollowers)[:11])
}

func (w *inboundWorld) collectionsListOnlyWhatVisitorsSee() {
	fan := w.known("fan")
	w.send(fan, fan.Activity("Follow", w.adaURI))
	root, uri := w.write(client.NewPost{Text: "root"})
	var hidden []string
	for _, n := range []client.NewPost{{Visibility: social.Followers}, {Visibility: social.Direct}, {LocalOnly: true}} {
		n.Text, n.ReplyTo = "secret @bob", root
		id, _ := w.write(n)
		if hidden = append(hidden, id, "secret"); n.Visibility != social.Direct {
			w.Succeeds(w.ada.Pin(w.ctx, id))
		}
	}
	shown, _ := w.write(client.NewPost{Text: "shown", ReplyTo: root})
	w.Succeeds(w.ada.Pin(w.ctx, shown))
	w.rest()
	for _, url := range []string{w.adaURI + "/outbox?page=first", w.adaURI + "/featured", uri + "/replies?page=first"} {
		body := w.replies(200, shown, fan.Sign(url, nil))
		w.Equal(url+" false", url, slices.ContainsFunc(hidden, func(s string) bool { return strings.Contains(body, s) }))
	}
	w.replies(200, fan.URI, inboundGet(w.adaURI+"/followers?page=first"))
	w.Succeeds(w.ada.UpdateUser(w.ctx, client.Me, client.UserPatch{PrivateFollows: new(true)}))
	w.rest()
	w.Equal("false", strings.Contains(w.replies(200, "totalItems", inboundGet(w.adaURI+"/followers?page=first")), fan.URI))
}

func (w *inboundWorld) aHiddenPostCannotBeInteractedWith() {
	mal := w.known("mal")
	for _, n := range []client.NewPost{{Visibility: social.Followers}, {LocalOnly: true}} {
		n.Text, n.Poll = "secret", &social.NewPoll{Options: []string{"a", "b"}, EndsAt: time.Now().Add(time.Hour)}
		id, uri := w.write(n)
		reply := inboundWith(mal.Note("reply"), "inReplyTo", uri, "quote", uri)
		w.send(mal, mal.Activity("Like", uri), inboundBoost(mal, uri), mal.Activity("Create", reply), inboundWith(mal.Activity("QuoteRequest", uri), "instrument", reply),
			mal.Activity("Create", inboundWith(mal.Note(""), "inReplyTo", uri, "name", "a")))
		w.Succeeds(w.ada.EditPost(w.ctx, id, client.PostPatch{Text: "edited"}))
		w.rest()
		w.Equal("{0 0 0 0} 0 0 true", *w.view(id).Counts, w.view(id).Poll.Voters, len(mal.Inbox()), w.find(reply).ReplyTo+w.find(reply).Quote == "")
	}
}

func (w *inboundWorld) aBlockedDomainIsRefusedAndNeverFetchedFrom() {
	far, bad := w.known("far"), w.known("bad")
	sub, exempt := w.fedi.NewServer("a."+bad.Host).NewAccount("sub"), w.fedi.NewServer("b."+bad.Host).NewAccount("exempt")
	old := bad.Publish(bad.Note("old"))
	w.create(bad, old)
	_, own := w.write(client.NewPost{Text: "public"})
	w.rule(exempt.Host, social.DomainAllow)
	w.rule(bad.Host, social.DomainSuspend)
	w.send(exempt, exempt.Activity("Like", own))
	for _, blocked := range []*fediverse.Account{bad, sub, w.fedi.NewServer(bad.Host + ":8443").NewAccount("port"), w.fedi.NewServer(bad.Host + ".").NewAccount("dot")} {
		before, note := len(blocked.Fetched()), blocked.Publish(blocked.Note("new"))
		w.rejects(403, "does not federate", blocked, blocked.Activity("Follow", w.adaURI))
		w.rejects(403, "does not federate", blocked, far.Activity("Create", far.NewID()))
		w.rejects(403, "does not federate", far, blocked.Activity("Create", note))
		w.replies(403, "does not federate", blocked.Sign(own, nil))
		w.send(far, inboundBoost(far, note), inboundBoost(far, inboundRedirect(far, note["id"])), inboundBoost(far, inboundServe(far, far.NewID(), note)),
			inboundBoost(far, old["id"]), inboundBoost(far, bad.Activity("Update", old)))
		p := w.create(far, inboundWith(far.Note("detours"), "inReplyTo", note["id"], "quoteUrl", note["id"], "tag", inboundMention(blocked.URI), "attachment", []inboundDoc{
			{"type": "Image", "url": blocked.NewID()}, {"type": "Image", "url": inboundRedirect(far, blocked.NewID())},
		}))
		for _, m := range p.Media {
			w.replies(404, "", delivery.Request{URL: inboundBase + m.URL})
		}
		w.Equal("[] 2", p.Mentions, len(p.Media))
		w.search(note["id"])
		w.search("new@" + blocked.Host)
		w.lacks(note)
		w.Equal("[]", blocked.Fetched()[before:])
	}
	w.Equal("4", len(mustValue(w.ada.UserPosts(w.ctx, social.RemoteID(far.URI), firstPage)).Items))
}

func (w *inboundWorld) aSuspendedOrBlockedAccountGetsInByNoDetour() {
	far, suspended, blocked := w.known("far"), w.known("suspended"), w.known("blocked")
	w.Succeeds(w.As("operator", 0).Moderate(w.ctx, social.NewAction{Action: social.ActSuspend, User: social.RemoteID(suspended.URI), Reason: "spam"}))
	w.Succeeds(w.ada.BlockUser(w.ctx, client.Me, social.RemoteID(blocked.URI)))
	id, own := w.write(client.NewPost{Text: "public"})
	for _, mal := range []*fediverse.Account{suspended, blocked} {
		note := mal.Publish(inboundWith(mal.Note("hello"), "inReplyTo", own, "quote", own, "tag", inboundMention(w.adaURI)))
		w.send(mal, mal.Activity("Create", note), mal.Activity("Like", own), inboundBoost(mal, own), mal.Activity("Follow", w.adaURI))
		w.send(far, mal.Activity("Create", note), inboundBoost(far, note["id"]))
		w.Equal("[] [] {0 0 0 0}", w.search(note["id"]), w.notified(mal), *w.view(id).Counts)
	}
	w.got(blocked, "Reject")
	forwarded := far.Publish(far.Note("forwarded"))
	w.send(suspended, far.Activity("Create", forwarded))
	w.lacks(forwarded)
}

func (w *inboundWorld) anAllowListAdmitsOnlyItsDomains() {
	friend, other := w.stranger("friend"), w.stranger("other")
	sub := w.fedi.NewServer("a." + friend.Host).NewAccount("sub")
	w.rule(friend.Host, social.DomainAllow)
	w.setMode(social.FederationAllowList)
	defer w.setMode(social.FederationOpen)
	note := other.Publish(other.Note("outside"))
	w.rejects(403, "does not federate", other, other.Activity("Create", note))
	w.replies(403, "does not federate", other.Sign(w.adaURI, nil))
	w.send(friend, inboundBoost(friend, note["id"]))
	w.create(sub, sub.Note("inside"))
	w.Equal("[] []", w.search(other.Address), other.Fetched())
}

func (w *inboundWorld) nothingIsServedWithFederationOff() {
	far := w.stranger("far")
	id, own := w.write(client.NewPost{Text: "public"})
	w.setMode(social.FederationOff)
	defer w.setMode(social.FederationOpen)
	w.rejects(404, "does not federate", far, far.Activity("Follow", w.adaURI))
	for _, url := range []string{w.adaURI, w.adaURI + "/outbox", own, own + "/replies", inboundBase + "/ap/actor"} {
		w.replies(404, "does not federate", far.Sign(url, nil))
	}
	for _, path := range []string{"/@ada", "/@ada/" + id, "/.well-known/webfinger?resource=acct:ada@" + inboundHost} {
		reply := w.response(inboundGet(inboundBase + path))
		w.Equal("false false", activitypub.IsMediaType(reply.Header().Get("Content-Type")), strings.Contains(reply.Body.String(), "/ap/"))
	}
	w.Equal("[] []", w.search(far.Address), far.Fetched())
}
