package federation_test

import (
	"crypto"
	"crypto/rsa"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/delivery"
	"grapevine/services/social"
	"grapevine/testnet/fediverse"
)

func TestTheHabitsOfOtherSoftwareAreAccommodated(t *testing.T) {
	inboundCases(t, scattered,
		(*inboundWorld).fetchesAreSignedWithAKeyThatNeedsNoSignature,
		(*inboundWorld).aKeyIDMayBeAFragmentAStubOrAKeyAlone,
		(*inboundWorld).hs2019IsAcceptedAndOurAlgorithmIsNamed,
		(*inboundWorld).theQueryMayOrMayNotBeSigned,
		(*inboundWorld).createdIsAcceptedButWeSignTheDate,
		(*inboundWorld).rfc9421IsAcceptedOrRefusedSoThatTheSenderFallsBack,
		(*inboundWorld).aPropertyMayBeOneValueOrManyALinkOrAnObject,
		(*inboundWorld).thePublicHasThreeSpellings,
		(*inboundWorld).contextsAreNotFetchedAndURLsAndDatesMayBeIncomplete,
		(*inboundWorld).onlyAMentionTagNotifiesAndOnlyUpdatedMakesAnEdit,
		(*inboundWorld).repliesAndUpdatesMayComeFirst,
		(*inboundWorld).aKeyThatCannotBeFetchedNowGets503AndRetryAfterIsHonoured,
		(*inboundWorld).aRotatedKeyReplacesTheOldOne,
		(*inboundWorld).addressesMayBeOnAnotherDomainThanTheirActors,
	)
}

func inboundSignature(a *fediverse.Account, lines ...string) string {
	sum := sha256.Sum256([]byte(strings.Join(lines, "\n")))
	return base64.StdEncoding.EncodeToString(mustValue(rsa.SignPKCS1v15(nil, a.Key, crypto.SHA256, sum[:])))
}

// unsignedFollow returns a Follow of ada without headers, and the digest of its body.
func (w *inboundWorld) unsignedFollow(a *fediverse.Account) (delivery.Request, string) {
	body := fediverse.JSON(a.Activity("Follow", w.adaURI))
	sum := sha256.Sum256(body)
	return delivery.Request{URL: inboundInbox, Body: body}, base64.StdEncoding.EncodeToString(sum[:])
}

func (w *inboundWorld) fetchesAreSignedWithAKeyThatNeedsNoSignature() {
	strict := w.stranger("strict")
	strict.Handle(strict.URI, func(rw http.ResponseWriter, r *http.Request) {
		if signature, err := activitypub.NewRequest(r.Method, r.Host, r.URL.RequestURI(), r.Header, nil).Signature(strict.Host, time.Now()); err == nil {
			url, _, _ := strings.Cut(signature.KeyID, "#")
			if keys := mustValue(activitypub.Parse([]byte(w.replies(200, "", inboundGet(url))))).Keys; keys[0].ID == signature.KeyID && signature.Verify(keys[0].PEM) {
				fediverse.Content(activitypub.MediaType, fediverse.JSON(strict.Actor))(rw, r)
				return
			}
		}
		rw.WriteHeader(http.StatusUnauthorized)
	})
	w.create(strict, strict.Note("hello"))
	w.replies(200, `"id":"`+w.adaURI+`#main-key"`, inboundGet(w.adaURI))
	w.replies(200, w.adaURI, inboundGet(inboundBase+"/.well-known/webfinger?resource=acct:Ada@"+inboundHost))
	w.replies(200, "acct:ada@"+inboundHost, inboundGet(inboundBase+"/.well-known/webfinger?resource="+w.adaURI))
}

func (w *inboundWorld) aKeyIDMayBeAFragmentAStubOrAKeyAlone() {
	for _, suffix := range []string{"#key", "/main-key", "/key"} {
		far := w.stranger("far")
		far.KeyID = far.URI + suffix
		key := inboundWith(far.Actor["publicKey"].(inboundDoc), "id", far.KeyID)
		far.Publish(inboundWith(far.Actor, "publicKey", key, "name", "Whole"))
		inboundServe(far, far.URI+"/main-key", inboundDoc{"id": far.URI, "type": "Person", "publicKey": key})
		inboundServe(far, far.URI+"/key", key)
		w.create(far, far.Note("hello"))
		before := len(far.Fetched())
		w.create(far, far.Note("again"))
		w.Equal("Whole []", w.profile(far).DisplayName, far.Fetched()[before:])
	}
}

// followSignedOver sends a Follow whose signature has some parameters, and covers a line for the time.
func (w *inboundWorld) followSignedOver(parameters, name, value string) activitypub.Request {
	far := w.stranger("far")
	r, digest := w.unsignedFollow(far)
	signature := inboundSignature(far, "(request-target): post /ap/inbox", "host: "+inboundHost, name+": "+value, "digest: SHA-256="+digest)
	r.Header = map[string]string{
		"date": time.Now().UTC().Format(http.TimeFormat), "digest": "SHA-256=" + digest,
		"signature": fmt.Sprintf(`keyId=%q,%s,headers="(request-target) host %s digest",signature=%q`, far.KeyID, parameters, name, signature),
	}
	w.replies(202, "", r)
	w.got(far, "Accept")
	return far.Inbox()[0].Request
}

func (w *inboundWorld) hs2019IsAcceptedAndOurAlgorithmIsNamed() {
	ours := w.followSignedOver(`algorithm="hs2019"`, "date", time.Now().UTC().Format(http.TimeFormat))
	w.Equal("true", strings.Contains(ours.Header["signature"], `algorithm="rsa-sha256"`))
}

func (w *inboundWorld) createdIsAcceptedButWeSignTheDate() {
	now := fmt.Sprint(time.Now().Unix())
	ours := w.followSignedOver(`algorithm="hs2019",created=`+now, "(created)", now)
	w.Equal("true", strings.Contains(ours.Header["signature"], `headers="(request-target) host date digest`))
}

func (w *inboundWorld) theQueryMayOrMayNotBeSigned() {
	far := w.known("far")
	_, uri := w.write(client.NewPost{Text: "@" + far.Address, Visibility: social.Direct})
	for signed, status := range map[string]int{"": 200, "?page=first": 200, "?page=other": 404} {
		r := far.Sign(uri+"/replies"+signed, nil)
		r.URL = uri + "/replies?page=first"
		w.replies(status, "", r)
	}
}

func (w *inboundWorld) rfc9421IsAcceptedOrRefusedSoThatTheSenderFallsBack() {
	for algorithm, status := range map[string]int{"rsa-v1_5-sha256": 202, "ed25519": 401} {
		far := w.stranger("far")
		r, digest := w.unsignedFollow(far)
		input := fmt.Sprintf(`("@method" "@target-uri" "content-digest");created=%d;keyid=%q;alg=%q`, time.Now().Unix(), far.KeyID, algorithm)
		signature := inboundSignature(far, `"@method": POST`, `"@target-uri": `+inboundInbox, `"content-digest": sha-256=:`+digest+":", `"@signature-params": `+input)
		r.Header = map[string]string{"content-digest": "sha-256=:" + digest + ":", "signature-input": "sig1=" + input, "signature": "sig1=:" + signature + ":"}
		if w.replies(status, "", r); status == 401 {
			w.replies(202, "", far.Sign(r.URL, r.Body))
		}
		w.got(far, "Accept")
	}
}

func (w *inboundWorld) aPropertyMayBeOneValueOrManyALinkOrAnObject() {
	far := w.followed("far")
	id, own := w.write(client.NewPost{Text: "hello @" + far.Address})
	for _, form := range []func(uri string) any{
		func(uri string) any { return uri },
		func(uri string) any { return []any{uri} },
		func(uri string) any { return inboundDoc{"id": uri} },
		func(uri string) any { return []any{inboundDoc{"type": "Link", "href": uri}} },
	} {
		note := inboundWith(far.Note("reply"), "type", []string{"Note"}, "attributedTo", form(far.URI), "inReplyTo", form(own), "to", form(activitypub.Public), "tag", inboundMention(w.adaURI))
		linked := far.Publish(far.Note("linked"))
		w.send(far, inboundWith(far.Activity("Create", []any{note}), "actor", form(far.URI)), far.Activity("Create", form(linked["id"].(string))))
		w.Equal(id+" public 1 linked", w.find(note).ReplyTo, w.find(note).Visibility, len(w.find(note).Mentions), w.find(linked).Text)
	}
	var ours struct {
		To, CC []string
		Tag    []struct{ Type, Href string }
	}
	w.Succeeds(json.Unmarshal([]byte(w.replies(200, "", inboundGet(own))), &ours))
	w.Equal(fmt.Sprintf("{[%s] [%s/followers %s] [{Mention %[3]s}]}", activitypub.Public, w.adaURI, far.URI), ours)
}

func (w *inboundWorld) thePublicHasThreeSpellings() {
	far := w.stranger("far")
	for _, public := range []string{activitypub.Public, "as:Public", "Public"} {
		w.Equal("public unlisted", w.create(far, inboundWith(far.Note("a"), "to", public)).Visibility, w.create(far, inboundWith(far.Note("b"), "to", nil, "cc", public)).Visibility)
	}
}

func (w *inboundWorld) contextsAreNotFetchedAndURLsAndDatesMayBeIncomplete() {
	far, contexts := w.stranger("far"), w.stranger("contexts")
	p := w.create(far, inboundWith(far.Note("hello"), "@context", []string{contexts.URI}, "url", "/notes/1", "attributedTo", "/users/far", "published", "1999-12-31T10:00:00.5"))
	w.Equal("https://"+far.Host+"/notes/1 1999-12-31T10:00:00.5Z []", p.Origin.URL, p.CreatedAt.UTC().Format(time.RFC3339Nano), contexts.Fetched())
}

func (w *inboundWorld) onlyAMentionTagNotifiesAndOnlyUpdatedMakesAnEdit() {
	far := w.stranger("far")
	note := inboundWith(far.Note("@ada @ada@"+inboundHost), "cc", w.adaURI)
	w.create(far, note)
	w.send(far, far.Activity("Update", inboundWith(note, "content", "changed")))
	w.Equal("@ada @ada@"+inboundHost+" <nil> []", w.find(note).Text, w.find(note).EditedAt, w.notified(far))
	w.create(far, inboundWith(far.Note("hello"), "tag", inboundMention(w.adaURI)))
	w.Equal("[mention]", w.notified(far))
}

func (w *inboundWorld) repliesAndUpdatesMayComeFirst() {
	far, other := w.stranger("far"), w.stranger("other")
	parent := other.Note("parent") // it cannot be fetched
	reply := inboundWith(far.Note("reply"), "inReplyTo", parent["id"])
	w.Equal("", w.create(far, reply).ReplyTo)
	w.send(other, other.Activity("Update", inboundWith(parent, "content", "edited", "updated", inboundTime(0))), other.Activity("Create", parent))
	w.Equal(w.idOf(parent)+" edited 1", w.find(reply).ReplyTo, w.find(parent).Text, w.find(parent).Counts.Replies)
}

func (w *inboundWorld) aKeyThatCannotBeFetchedNowGets503AndRetryAfterIsHonoured() {
	far, busy := w.stranger("far"), w.stranger("busy")
	for answer, status := range map[int]int{500: 503, 429: 503, 404: 401, 410: 401} {
		far.Handle(far.URI, inboundStatus(answer))
		w.rejects(status, "", far, far.Activity("Follow", w.adaURI))
		time.Sleep(inboundKeyAge)
	}
	w.fedi.Serve(far.Host, nil)
	w.rejects(503, "refused", far, far.Activity("Follow", w.adaURI))
	time.Sleep(time.Second)
	w.fedi.Serve(far.Host, far.Server)
	far.Publish(far.Actor)

	note := busy.Note("boosted")
	busy.Handle(note["id"].(string), func(rw http.ResponseWriter, _ *http.Request) {
		rw.Header().Set("Retry-After", "30")
		rw.WriteHeader(http.StatusTooManyRequests)
	})
	w.send(far, inboundBoost(far, note["id"]))
	busy.Publish(note)
	time.Sleep(25 * time.Second)
	w.Equal("1", inboundFetches(busy, note["id"]))
	time.Sleep(10 * time.Second)
	w.Equal("1", w.find(note).Counts.Reposts)
}

// inboundKeyAge is how long a node remembers the outcome of fetching a key.
const inboundKeyAge = 10 * time.Second

var inboundOtherKey = sync.OnceValue(func() *rsa.PrivateKey { return fediverse.NewKey("another key of an account") })

func (w *inboundWorld) aRotatedKeyReplacesTheOldOne() {
	far := w.known("far")
	rotated := *far
	rotated.Key = inboundOtherKey()
	for range 3 {
		w.rejects(401, "does not match", &rotated, far.Activity("Follow", w.adaURI))
	}
	w.Equal("2", inboundFetches(far, far.URI))
	time.Sleep(10 * time.Second)

	rotatedActor := inboundWith(far.Actor, "publicKey", inboundWith(far.Actor["publicKey"].(inboundDoc), "publicKeyPem", activitypub.EncodeKey(&rotated.Key.PublicKey)))
	far.Handle(far.URI, func(rw http.ResponseWriter, r *http.Request) {
		time.Sleep(time.Second)
		fediverse.Content(activitypub.MediaType, fediverse.JSON(rotatedActor))(rw, r)
	})
	var senders sync.WaitGroup
	for range 3 {
		senders.Go(func() { w.send(&rotated, far.Activity("Create", far.Note("hello"))) })
	}
	senders.Wait()
	w.rejects(401, "does not match", far, far.Activity("Follow", w.adaURI))
}

func (w *inboundWorld) addressesMayBeOnAnotherDomainThanTheirActors() {
	far, domain := w.stranger("far"), w.stranger("far")
	inboundFinger(far, far.Address, domain.Address, far.URI)
	inboundFinger(domain, domain.Address, domain.Address, far.URI)
	for _, query := range []string{"@" + domain.Address, far.Address, far.URI} {
		w.Equal("["+domain.Address+"]", w.search(query))
	}
	w.fedi.Serve(domain.Host, nil)
	w.send(far, far.Activity("Update", inboundWith(far.Actor, "name", "Far")))
	w.Equal("Far "+domain.Address, w.profile(far).DisplayName, w.profile(far).Username)
}
