package federation_test

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing/iotest"
	"time"

	"grapevine/node/client"
	"grapevine/services/social"
	"grapevine/testnet/fediverse"
)

// publishedList is a block list on a server of its own.
type publishedList struct {
	w       *inboundWorld
	server  *fediverse.Account
	url, id string
}

func (w *inboundWorld) publishList(file string) *publishedList {
	l := &publishedList{w: w, server: w.stranger("lists")}
	l.url = l.server.NewID()
	l.serve(file)
	return l
}

// subscribe returns a new list whose first version is applied.
func (w *inboundWorld) subscribe(file string) *publishedList {
	w.T.Helper()
	l := w.publishList(file)
	p := mustValue(w.Operator().SubscribeToBlocklist(w.ctx, social.NewBlocklistSubscription{URL: l.url}))
	l.id = p.Subscription.ID
	w.Succeeds(w.Operator().ApplyBlocklist(w.ctx, l.id, p.Token))
	return l
}

func (l *publishedList) serve(file string) {
	l.server.Handle(l.url, fediverse.Content("text/plain", []byte(file)))
}

// update publishes and applies a new version, and returns its changes.
func (l *publishedList) update(file string) string {
	l.serve(file)
	p := mustValue(l.w.Operator().PreviewBlocklist(l.w.ctx, l.id))
	l.w.Succeeds(l.w.Operator().ApplyBlocklist(l.w.ctx, l.id, p.Token))
	return changesOf(p)
}

func (l *publishedList) end(lift bool) {
	l.w.Succeeds(l.w.Operator().UnsubscribeFromBlocklist(l.w.ctx, l.id, lift))
}

func (l *publishedList) listed() social.BlocklistSubscription {
	for _, sub := range mustValue(l.w.Operator().BlocklistSubscriptions(l.w.ctx)).Items {
		if sub.ID == l.id {
			return sub
		}
	}
	return social.BlocklistSubscription{}
}

func changesOf(p social.BlocklistPreview) string {
	var all []string
	for _, r := range p.Add {
		all = append(all, "+"+r.Domain)
	}
	for _, r := range p.Change {
		all = append(all, r.To.Domain+"="+string(r.To.Action))
	}
	for _, r := range p.Lift {
		all = append(all, "-"+r.Domain)
	}
	return fmt.Sprint(all)
}

// rulesBelow returns the rules for the subdomains of a domain. Those that were set by hand have a "!".
func (w *inboundWorld) rulesBelow(parent string) (all []string) {
	for _, r := range mustValue(w.Operator().DomainRules(w.ctx)).Items {
		if name, ok := strings.CutSuffix(r.Domain, "."+parent); ok && r.Subscription == "" {
			all = append(all, name+"="+string(r.Action)+"!")
		} else if ok {
			all = append(all, name+"="+string(r.Action))
		}
	}
	return all
}

func (w *inboundWorld) aListChangesRulesOnlyAsPreviewed() {
	fan := w.follower("fan")
	file := "\ufeff#domain,#severity\r\n" + fan.Host + ",suspend\r\na.first.test,silence\r\nb.first.test,suspend\r\n" + inboundHost + ",suspend\r\n"
	l := w.publishList(file)
	n := social.NewBlocklistSubscription{URL: inboundRedirect(l.server, l.url), Automatic: true}
	w.Refused(403, "role")(w.ada.SubscribeToBlocklist(w.ctx, n))
	w.Refused(422, "https")(w.Operator().SubscribeToBlocklist(w.ctx, social.NewBlocklistSubscription{URL: "http://" + l.server.Host}))
	w.Refused(422, "status 404")(w.Operator().SubscribeToBlocklist(w.ctx, social.NewBlocklistSubscription{URL: l.server.NewID()}))
	w.Equal("1", w.throughAllNodes(func(c *client.Client) error {
		_, err := c.SubscribeToBlocklist(w.ctx, n)
		return err
	}))
	l.id = mustValue(w.Operator().BlocklistSubscriptions(w.ctx)).Items[0].ID
	p := mustValue(w.Operator().PreviewBlocklist(w.ctx, l.id))
	w.Equal("[+a.first.test +b.first.test +"+fan.Host+"] 1 "+fan.Host+" "+inboundHost, changesOf(p), p.Impact.Followers, p.Servers[0].Host, p.Failed[0].Value)
	w.advance(time.Hour)
	time.Sleep(time.Minute)
	w.Equal("[] 3", w.rulesBelow("first.test"), l.listed().Waiting) // even an automatic list waits for its first review

	l.serve(file + "c.first.test,suspend\r\n")
	w.Refused(409, "changed since")(w.Operator().ApplyBlocklist(w.ctx, l.id, p.Token))
	w.Equal("[]", w.rulesBelow("first.test"))
	l.serve(file)
	w.Refused(403, "role")(w.ada.ApplyBlocklist(w.ctx, l.id, p.Token))
	w.Equal("1", w.throughAllNodes(func(c *client.Client) error {
		_, err := c.ApplyBlocklist(w.ctx, l.id, p.Token)
		return err
	}))
	w.Equal("[a=limit b=suspend] 3 0", w.rulesBelow("first.test"), l.listed().Rules, l.listed().Waiting)
	w.Settle()
	w.Refused(404, "")(w.ada.Account(w.ctx, idOf(fan)))

	w.Equal("[+c.first.test a.first.test=suspend -"+fan.Host+"]", l.update("a.first.test\nb.first.test\nc.first.test\n"))
	w.Settle()
	w.profile(fan)
	l.end(false)
	w.Equal("[a=suspend! b=suspend! c=suspend!]", w.rulesBelow("first.test"))
	w.Refused(404, "no subscription")(w.Operator().PreviewBlocklist(w.ctx, l.id))
	w.has(w.auditLog(), "subscribed to the block list "+n.URL, "applied the block list "+n.URL+" Rules added: 1. Changed: 1. Lifted: 1.", "Its rules were kept.")
}

func (w *inboundWorld) moderatorsAndStricterListsTakePrecedence() {
	w.rule("own.two.test", social.DomainLimit)
	const file = "own.two.test,suspend\nsub.own.two.test,suspend\nboth.two.test,silence\nedited.two.test,suspend\nremoved.two.test,suspend\nsub.later.two.test,silence\n"
	first := w.subscribe(file)
	second := w.subscribe("both.two.test\n")
	w.Equal("[both=suspend edited=suspend own=limit! removed=suspend sub.later=limit]", w.rulesBelow("two.test"))

	w.rule("edited.two.test", social.DomainLimit)
	w.rule("later.two.test", social.DomainSuspend)
	w.Succeeds(w.Operator().RemoveDomainRule(w.ctx, "removed.two.test"))
	below := w.fedi.NewServer("sub.later.two.test").NewAccount("spam")
	w.rejects(http.StatusForbidden, "does not federate", below, below.Activity("Follow", w.adaURI))
	w.Equal("[-sub.later.two.test]", first.update(file))
	w.Equal("[+other.two.test]", second.update("both.two.test\nremoved.two.test\nother.two.test\n"))
	w.Equal("[both.two.test=limit]", second.update("other.two.test\n"))
	w.Equal("[both.two.test=suspend]", second.update("other.two.test\nboth.two.test\n"))
	first.end(true)
	w.Equal("[both=suspend edited=limit! later=suspend! other=suspend own=limit!]", w.rulesBelow("two.test"))
	second.end(true)
	w.Equal("[edited=limit! later=suspend! own=limit!]", w.rulesBelow("two.test"))
}

func (w *inboundWorld) aBadDownloadLiftsNothing() {
	l := w.subscribe("a.bad.test\nb.bad.test\nc.bad.test\n")
	defer l.end(true)
	fails := func(reason string) {
		w.T.Helper()
		w.Refused(409, reason)(w.Operator().PreviewBlocklist(w.ctx, l.id))
		w.has(l.listed().LastError, reason)
	}
	for file, reason := range map[string]string{
		" \n": "empty", "#domain,#severity\n": "no entries", "[]": "no entries", "<html>\na.bad.test\n</html>": "web page", "Not found": "neither",
		`[{"domain":"a.bad.test"},{"dom`: "whole JSON", `{"error":"a.bad.test"}`: "whole JSON", "a.bad.test\nb.bad.te": "cut off", "a.bad.test,silence\nb.bad.test": "cut off",
		strings.Repeat("a.bad.test\n", 400_000): "4 MiB",
	} {
		l.serve(file)
		fails(reason)
	}
	l.server.Handle(l.url, inboundStatus(http.StatusInternalServerError))
	fails("status 500")
	l.server.Handle(l.url, inboundHang)
	fails("timed out")
	l.server.Handle(l.url, http.RedirectHandler(l.url, http.StatusFound).ServeHTTP)
	fails("too often")
	w.fedi.streams.Store(l.url, func(context.Context) io.Reader {
		return io.MultiReader(strings.NewReader("a.bad.test\n"), iotest.ErrReader(io.ErrUnexpectedEOF))
	})
	fails("cut off")
	w.fedi.streams.Delete(l.url)

	w.Equal("[]", l.update("#domain,#severity\na.bad.test,suspend\nb.b*d.test,suspend\nc.bad.test,harsh\n"))
	w.Equal("[a=suspend b=suspend c=suspend] true", w.rulesBelow("bad.test"), l.listed().LastError == "")
}

func (w *inboundWorld) obfuscatedDomainsAreRecognizedByTheirDigests() {
	entry := func(shown, domain string) string {
		return fmt.Sprintf(`{"domain":%q,"digest":"%x","severity":"silence","comment":null}`, shown, sha256.Sum256([]byte(domain)))
	}
	later := w.fedi.NewServer("later.json.test").NewAccount("ann")
	file := "[" + entry("plain.json.test", "plain.json.test") + "," + entry("late*.****.test", later.Host) + "]"
	l := w.subscribe(file)
	defer l.end(true)
	w.Equal("[plain=limit]", w.rulesBelow("json.test"))
	w.send(later, later.Activity("Update", later.Actor))
	w.Equal("[+later.json.test]", l.update(file))
}

func (w *inboundWorld) listsAreCheckedEveryHourByOneNode() {
	l := w.subscribe("a.hour.test\nb.hour.test\n")
	defer l.end(true)
	anHourWith := func(file string) {
		w.T.Helper()
		l.serve(file)
		before := len(l.server.Fetched())
		w.advance(time.Hour)
		time.Sleep(2 * time.Minute)
		w.Equal("1", len(l.server.Fetched())-before)
	}
	anHourWith("b.hour.test\nc.hour.test\nd.hour.test\n")
	w.Equal("[a=suspend b=suspend] 3", w.rulesBelow("hour.test"), l.listed().Waiting)
	w.Succeeds(w.Operator().SetBlocklistMode(w.ctx, l.id, social.BlocklistMode{Automatic: true}))
	anHourWith("b.hour.test\nc.hour.test\nd.hour.test\n")
	w.Equal("[b=suspend c=suspend d=suspend] 0", w.rulesBelow("hour.test"), l.listed().Waiting)
	anHourWith("")
	w.has(l.listed().LastError, "empty")
	anHourWith("b.hour.test\n")
	w.has(l.listed().LastError, "more than half")
	w.Equal("[b=suspend c=suspend d=suspend] 2", w.rulesBelow("hour.test"), l.listed().Waiting)
}

func (w *inboundWorld) aLongListIsAppliedAndLifted() {
	var file strings.Builder
	for i := range 1200 { // more than one write, and more than one page
		fmt.Fprintf(&file, "d%d.long.test,silence,false,false,%s,false\n", i, strings.Repeat("x", 60))
	}
	l := w.subscribe(file.String())
	w.Equal("1200 []", l.listed().Rules, l.update(file.String()))
	l.end(true)
	w.Equal("[]", w.rulesBelow("long.test"))
}
