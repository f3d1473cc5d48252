package simulation

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"time"

	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/delivery"
	"grapevine/services/social"
	"grapevine/testnet/fediverse"
)

// remote is another server with one account. It delays, reorders and repeats what it sends. Its methods in
// this file are called with federation.mu held.
type remote struct {
	*fediverse.Account
	f  *federation
	id string // of its account in the cluster

	notes    []*note                    // its posts
	given    map[relation]fediverse.Doc // its follows, likes and reposts
	accepted map[string]bool            // the URIs of its follows that were accepted
	rejected map[string]bool            // and of those that were rejected, which is final
	guests   []*guest

	received map[relation]string  // the URIs of the members' follows, likes and reposts
	copies   map[string]*postCopy // of the members' posts, by URI
	order    []string             // the URIs of the public ones
	seen     map[string]bool      // the URIs of activities that were applied or undone
	failures map[string]int       // by activity
}

// note is a post of a remote account.
type note struct {
	doc     fediverse.Doc
	marker  string
	edits   int
	deleted bool
}

func newRemote(f *federation, host string) *remote {
	r := &remote{
		Account: f.network.NewServer(host).NewAccount("zoe"), f: f, given: map[relation]fediverse.Doc{}, accepted: map[string]bool{}, rejected: map[string]bool{},
		received: map[relation]string{}, copies: map[string]*postCopy{}, seen: map[string]bool{}, failures: map[string]int{},
	}
	r.id = social.RemoteID(r.URI)
	r.Handle("https://"+host+"/inbox", r.inbox)
	return r
}

// background makes a request while the schedule goes on. A check waits for it.
func (r *remote) background(request func()) {
	r.f.requests++
	r.f.w.clients.Go(func() {
		request()
		r.f.locked(func() { r.f.requests-- })
	})
}

// send delivers an activity after a delay, and sometimes again much later.
func (r *remote) send(activity fediverse.Doc) {
	request := r.Sign(base+"/ap/inbox", fediverse.JSON(activity))
	r.f.w.trace.event("  %s sends %s", r.Host, request.Body)
	r.background(func() { r.deliver(request, 2*time.Second) })
	if r.f.rng.IntN(3) == 0 {
		r.background(func() { r.deliver(request, 20*time.Second) })
	}
}

// deliver repeats a request until it is accepted. A refusal is a failure, since a server would give up.
func (r *remote) deliver(request delivery.Request, delay time.Duration) {
	for ; r.f.pause(delay); delay = 10 * time.Second {
		switch status, body := r.f.network.Exchange(r.f.ctx, request); {
		case status == http.StatusAccepted:
			return
		case status != 0 && status != http.StatusTooManyRequests && status < http.StatusInternalServerError:
			r.f.w.trace.fail(ServersAgree, "%s got %d %s for %s", r.Host, status, body, request.Body)
			return
		}
	}
}

func (r *remote) posts(*member, int) {
	n := &note{marker: fmt.Sprintf("note-%d;", len(r.notes))}
	n.doc = r.Publish(r.Note(version(n.marker, 0)))
	r.notes = append(r.notes, n)
	r.send(r.Activity("Create", n.doc))
}

func (r *remote) edits(_ *member, choice int) {
	if n := pick(r.notes, choice); n != nil && !n.deleted {
		n.edits++
		n.doc = maps.Clone(n.doc)
		n.doc["content"] = version(n.marker, n.edits)
		n.doc["updated"] = time.Now().Add(time.Duration(n.edits) * time.Millisecond).UTC().Format(time.RFC3339Nano)
		r.send(r.Activity("Update", r.Publish(n.doc)))
	}
}

func (r *remote) deletes(_ *member, choice int) {
	if n := pick(r.notes, choice); n != nil && !n.deleted {
		n.deleted = true
		r.send(r.Activity("Delete", r.Publish(fediverse.Doc{"id": n.doc["id"], "type": "Tombstone"})))
	}
}

// relates follows a member, likes or reposts a post that it has got, or ends that.
func (r *remote) relates(m *member, choice int) {
	switch kind := choice % 7; {
	case kind == 0: // seldom, since only a lasting follower is sure to get posts
		r.toggle(relation{"Follow", r.URI, m.uri})
	case len(r.order) > 0:
		r.toggle(relation{relationKinds[1+kind%2], r.URI, pick(r.order, choice)})
	}
}

func (r *remote) toggle(rel relation) {
	switch begin, end := r.f.next(rel, r.given[rel] != nil); {
	case begin:
		r.given[rel] = r.Activity(rel.kind, rel.object)
		r.given[rel]["to"] = []string{activitypub.Public}
		r.send(r.given[rel])
	case end:
		r.send(r.Activity("Undo", r.given[rel]))
		delete(r.given, rel)
		for _, p := range r.f.written {
			if p.author.uri == rel.object {
				p.followers = slices.DeleteFunc(p.followers, func(other *remote) bool { return other == r })
			}
		}
	}
}

// fetches asks for a member's outbox, and for a post whether or not it may see it.
func (r *remote) fetches(m *member, choice int) {
	urls := []string{m.uri + "/outbox?page=first"}
	if p := r.f.postOf(m, choice); p != nil {
		urls = append(urls, postURI(p.id))
	}
	r.background(func() {
		for _, url := range urls {
			if status, body := r.f.network.Exchange(r.f.ctx, r.Sign(url, nil)); status == http.StatusOK {
				r.f.locked(func() { r.checkPrivacy(body) })
			}
		}
	})
}

func postURI(id string) string { return base + "/ap/posts/" + id }
