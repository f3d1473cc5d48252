package federation_test

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/federation/activitypub"
	"grapevine/services/social"
	"grapevine/testnet/fediverse"
)

func TestABusyNetworkCostsLittle(t *testing.T) {
	inboundCases(t, scattered,
		(*inboundWorld).deletionsOfUnknownAccountsCostNoFetchAndNoWrite,
		(*inboundWorld).manyActivitiesThatNeedOneKeyCauseOneFetch,
		(*inboundWorld).aFloodIsLimitedWhileOthersGetThrough,
		(*inboundWorld).aServerWhoseActivitiesWaitMustSlowDown,
		(*inboundWorld).aPopularPostIsServedFromACacheUntilItChanges,
		(*inboundWorld).explainSaysWhyAPostHasNotArrived,
		(*inboundWorld).aServerThatIsDownIsProbedAndResumed,
	)
}

func (w *inboundWorld) writes() (total uint64) {
	for _, n := range w.Nodes {
		total += n.Store().Last()
	}
	return total
}

func (w *inboundWorld) deletionsOfUnknownAccountsCostNoFetchAndNoWrite() {
	a := w.stranger("gone")
	w.Settle()
	before := w.writes()
	w.send(a, a.Activity("Delete", a.URI), a.Activity("Delete", inboundDoc{"id": a.URI, "type": "Tombstone"}))
	w.Equal("[] 0", a.Fetched(), w.writes()-before)
}

// flood posts a request many times, some at once, and returns how often each status came back.
func (w *inboundWorld) flood(from *fediverse.Account, activity inboundDoc, atOnce, each int) map[int]int {
	request, statuses := from.Sign(inboundInbox, fediverse.JSON(activity)), map[int]int{}
	var mu sync.Mutex
	var senders sync.WaitGroup
	for range atOnce {
		senders.Go(func() {
			for range each {
				response := mustValue(w.fedi.Do(w.ctx, request))
				if _ = response.Body.Close(); response.Status == http.StatusTooManyRequests && response.RetryAfter == 0 {
					w.T.Error("a 429 has no Retry-After")
				}
				mu.Lock()
				statuses[response.Status]++
				mu.Unlock()
			}
		})
	}
	senders.Wait()
	return statuses
}

func (w *inboundWorld) manyActivitiesThatNeedOneKeyCauseOneFetch() {
	a, missing := w.stranger("slow"), w.stranger("missing")
	a.Handle(a.URI, func(rw http.ResponseWriter, r *http.Request) {
		time.Sleep(time.Second)
		fediverse.Content(activitypub.MediaType, fediverse.JSON(a.Actor))(rw, r)
	})
	missing.Handle(missing.URI, nil)
	w.Equal("map[202:1000] 1", w.flood(a, a.Activity("View", w.adaURI), 200, 5), inboundFetches(a, a.URI))
	w.Equal("map[401:200] 1", w.flood(missing, missing.Activity("View", w.adaURI), 20, 10), inboundFetches(missing, missing.URI))
}

func (w *inboundWorld) aFloodIsLimitedWhileOthersGetThrough() {
	loud, quiet, hanging := w.known("loud"), w.known("quiet"), w.stranger("hanging")
	hanging.Handle(hanging.URI, inboundHang)
	var stalled map[int]int
	var floods sync.WaitGroup
	floods.Go(func() { stalled = w.flood(hanging, hanging.Activity("Like", w.adaURI), 600, 1) })
	if got := w.flood(loud, loud.Activity("Like", w.adaURI), 100, 25); got[http.StatusTooManyRequests] == 0 || got[http.StatusAccepted] < 2000 {
		w.T.Errorf("the flood got %v", got)
	}
	sub := w.fedi.NewServer("a." + loud.Host).NewAccount("sub")
	if got := w.flood(sub, sub.Activity("Like", w.adaURI), 50, 1); got[http.StatusTooManyRequests] == 0 {
		w.T.Errorf("a subdomain got %v", got)
	}
	w.create(quiet, quiet.Note("still heard"))
	w.write(client.NewPost{Text: "still posting"})
	floods.Wait()
	w.Equal("map[429:344 503:256]", stalled)
}

func (w *inboundWorld) aServerWhoseActivitiesWaitMustSlowDown() {
	busy, quiet, hanging := w.known("busy"), w.known("quiet"), w.stranger("hanging")
	note := hanging.Note("never served")["id"].(string)
	hanging.Handle(note, inboundHang)
	accepted, status := 0, http.StatusAccepted
	for ; status == http.StatusAccepted && accepted < 1500; accepted++ {
		status, _ = busy.Send(w.ctx, inboundInbox, inboundBoost(busy, note))
	}
	if status != http.StatusTooManyRequests || accepted < 1000 {
		w.T.Errorf("activity %d got %d", accepted, status)
	}
	w.create(quiet, quiet.Note("still heard"))
	mustValue(w.Operator().SetDomainRule(w.ctx, busy.Host, social.NewDomainRule{Action: social.DomainSuspend}))
}

func (w *inboundWorld) aPopularPostIsServedFromACacheUntilItChanges() {
	id, own := w.write(client.NewPost{Text: "popular"})
	before := w.CacheMetric(0, "hits_total", "activitypub_documents")
	for range 20 {
		w.replies(200, "popular", inboundGet(own))
	}
	w.Equal("19", w.CacheMetric(0, "hits_total", "activitypub_documents")-before)
	w.Succeeds(w.ada.EditPost(w.ctx, id, client.PostPatch{Text: "edited"}))
	w.replies(200, "edited", inboundGet(own))
	w.Succeeds(w.ada.DeletePost(w.ctx, id))
	w.replies(404, "", inboundGet(own))
}

func (w *inboundWorld) explainSaysWhyAPostHasNotArrived() {
	fine, broken, refusing, other := w.follower("fine"), w.follower("broken"), w.follower("refusing"), w.known("other")
	broken.Handle("https://"+broken.Host+"/inbox", inboundStatus(http.StatusBadGateway))
	refusing.Handle("https://"+refusing.Host+"/inbox", inboundStatus(http.StatusForbidden))
	id, _ := w.write(client.NewPost{Text: "public"})
	local, _ := w.write(client.NewPost{Text: "ours", LocalOnly: true})
	explained := func(post string, reader *fediverse.Account) []string {
		return w.Explained(0, post+":@"+reader.Address).Verdict
	}
	w.has(explained(id, fine), "has reported no error")
	w.has(explained(id, broken), "has not reached "+broken.Host, "status 502", "The next is due")
	w.has(explained(id, refusing), "it was given up", "status 403")
	w.has(explained(id, other), "does not follow")
	w.has(explained(id, w.follower("late")), "the follow is newer")
	w.has(explained(local, fine), "local-only")

	s := w.server(broken.Host)
	w.Equal("failing 1 1 it answered with status 502 false", s.State, s.Followers, s.Backlog, s.LastError, s.LastReceived.IsZero())
	w.Equal("up 0 false", w.server(fine.Host).State, w.server(fine.Host).Backlog, w.server(fine.Host).LastSuccess.IsZero())
	w.Equal(broken.Host, mustValue(w.Operator().Servers(w.ctx, social.ServerQuery{Order: "backlog"}, firstPage)).Items[0].Host)
	w.advance(time.Minute)
	w.Equal("1", w.Metric(1, `grapevine_federation_backlog{state="failing"}`)+w.Metric(2, `grapevine_federation_backlog{state="failing"}`))

	w.Succeeds(w.Operator().SetDomainRule(w.ctx, fine.Host, social.NewDomainRule{Action: social.DomainSuspend}))
	w.Settle()
	w.has(explained(id, fine), "its domain is suspended")
}

func (w *inboundWorld) aServerThatIsDownIsProbedAndResumed() {
	dead := w.follower("dead")
	var attempts atomic.Int64
	dead.Handle("https://"+dead.Host+"/inbox", func(rw http.ResponseWriter, _ *http.Request) {
		attempts.Add(1)
		rw.WriteHeader(http.StatusBadGateway)
	})
	for range 7 {
		w.write(client.NewPost{Text: "while it fails"})
		w.advance(8 * time.Hour)
	}
	w.Equal("down", w.server(dead.Host).State)
	before := attempts.Load()
	var last string
	for i := range 12 {
		last, _ = w.write(client.NewPost{Text: fmt.Sprint("while it is down ", i)})
		w.advance(20 * time.Minute)
	}
	if n := attempts.Load() - before; n < 3 || n > 5 {
		w.T.Errorf("it was tried %d times in four hours", n)
	}
	w.has(w.Explained(0, last+":"+idOf(dead)).Verdict, "has been down since")

	dead.Handle("https://"+dead.Host+"/inbox", nil)
	w.advance(time.Hour)
	w.advance(time.Minute)
	arrived := 0
	for _, d := range dead.Inbox() {
		arrived += strings.Count(string(d.Request.Body), "while it is down")
	}
	w.Equal("up 12", w.server(dead.Host).State, arrived)
}
