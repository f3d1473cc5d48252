package simulation

import (
	"net/http"
	"slices"
	"strings"
	"time"

	"grapevine/services/federation/activitypub"
	"grapevine/services/social"
	"grapevine/testnet/fediverse"
)

// maxFailures is how often a server fails for one activity. More would only make the run longer.
const maxFailures = 3

// postCopy is what a server has of a member's post.
type postCopy struct {
	content   string
	updated   time.Time
	addressed bool // to the server's account
	deleted   bool
}

// inbox is slow, and fails in several ways: also after it has applied the activity.
func (r *remote) inbox(w http.ResponseWriter, request *http.Request) {
	d, err := fediverse.Read(request)
	if err != nil || !r.isSigned(d) {
		r.f.w.trace.fail(ServersAgree, "%s cannot read or verify %s: %v", r.Host, d.Request.Body, err)
		return
	}
	if a := d.Activity; r.isForwarded(a) {
		if activitypub.Host(a.Actor) == r.Host || !a.Is("Delete") && !a.Object.Visibility("").Open() {
			r.f.w.trace.fail(ServersAgree, "%s is passed its own or a private activity: %s", r.Host, d.Request.Body)
		}
		w.WriteHeader(http.StatusUnauthorized) // as many servers do
		return
	}
	fault := -1
	r.f.locked(func() {
		if r.checkPrivacy(string(d.Request.Body)); r.failures[d.Activity.ID] < maxFailures && r.f.rng.IntN(3) == 0 {
			r.failures[d.Activity.ID]++
			fault = r.f.rng.IntN(4)
		}
	})
	r.f.w.trace.event("  %s gets %s %s, with fault %d", r.Host, d.Activity.Type, d.Activity.ID, fault)
	switch r.f.pause(300 * time.Millisecond); fault {
	case 0:
		<-request.Context().Done()
	case 1:
		w.WriteHeader(http.StatusServiceUnavailable)
	case 2:
		w.Header().Set("Retry-After", "3")
		w.WriteHeader(http.StatusTooManyRequests)
	case 3:
		r.f.locked(func() { r.apply(d.Activity) })
		w.WriteHeader(http.StatusInternalServerError)
	default:
		r.f.locked(func() { r.apply(d.Activity) })
		w.WriteHeader(http.StatusAccepted)
	}
}

// isSigned reports whether an activity has the signature of the key that its actor first published, or of any
// member's if it is forwarded.
func (r *remote) isSigned(d fediverse.Delivery) bool {
	signature, err := d.Request.Signature(r.Host, time.Now())
	return err == nil && slices.ContainsFunc(r.f.members, func(m *member) bool {
		return (m.uri == d.Activity.Actor || r.isForwarded(d.Activity)) && signature.Verify(m.key)
	})
}

// isForwarded reports whether an activity is that of an account on another server than the community's.
func (r *remote) isForwarded(a *activitypub.Object) bool {
	return !activitypub.SameOrigin(a.Actor, r.f.members[0].uri)
}

// apply changes the server's state as Mastodon would: it ignores an activity that it has seen or that was
// undone, and remembers deletions. The caller holds federation.mu.
func (r *remote) apply(a *activitypub.Object) {
	o, rel := a.Object, relation{a.Type, a.Actor, a.Object.Ref()}
	if !r.seen[a.ID] {
		switch r.seen[a.ID] = true; a.Type {
		case "Create", "Update":
			r.store(o)
		case "Delete":
			r.copyOf(o.ID).deleted = true
		case "Follow", "Like", "Announce":
			r.received[rel] = a.ID
		case "Undo":
			// A follow or like that never arrived is undone by its target, as in Mastodon and Grapevine.
			if undone := (relation{o.Type, a.Actor, o.Object.Ref()}); r.received[undone] == o.ID || !r.seen[o.ID] && o.Type != "Announce" {
				delete(r.received, undone)
			}
			r.seen[o.ID] = true
		case "Accept":
			r.accepted[o.ID] = true
		case "Reject":
			r.rejected[o.ID] = true
		}
	}
	if a.Type == "Follow" && r.received[rel] == a.ID {
		r.send(r.Activity("Accept", a.ID))
	}
}

func (r *remote) copyOf(uri string) *postCopy {
	if r.copies[uri] == nil {
		r.copies[uri] = &postCopy{}
	}
	return r.copies[uri]
}

func (r *remote) store(o *activitypub.Object) {
	c := r.copyOf(o.ID)
	if c.content == "" && slices.Contains(o.To, activitypub.Public) {
		r.order = append(r.order, o.ID)
	}
	if c.content == "" || o.Updated.After(c.updated) {
		c.content, c.updated = o.Content, o.Updated
	}
	c.addressed = c.addressed || slices.Contains(slices.Concat(o.To, o.CC), r.URI)
}

// checkPrivacy fails if something that the server has got has the text of a post that is not for it, or
// names a local-only one. The caller holds federation.mu.
func (r *remote) checkPrivacy(body string) {
	for _, p := range r.f.written {
		follow := relation{"Follow", r.URI, p.author.uri}
		_, touched := r.f.touched[follow]
		hasGuest := slices.ContainsFunc(r.guests, func(g *guest) bool { return g.member == p.author && !g.gone })
		mayRead := p.Visibility.Open() || p.to == r || p.Visibility == social.Followers && (touched || r.given[follow] != nil || hasGuest)
		if strings.Contains(body, p.marker) && (p.LocalOnly || !mayRead) || p.LocalOnly && p.id != "" && strings.Contains(body, p.id) {
			r.f.w.trace.fail(PrivateStays, "%s got %s of %s (%s, local-only %t) in %s", r.Host, p.marker, p.author.name, p.Visibility, p.LocalOnly, body)
		}
	}
}
