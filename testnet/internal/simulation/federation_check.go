package simulation

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"grapevine/node/client"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// agreementPoll is the time between two comparisons of the cluster with the other servers.
const agreementPoll = 3 * time.Second

// judge waits until no activity is on its way, and the cluster and the other servers agree. A member's
// request may have failed, so what the cluster shows counts as what members did. Members are idle meanwhile.
func (f *federation) judge() {
	for deadline := time.Now().Add(doneTime); f.w.trace.failed() == nil; {
		time.Sleep(agreementPoll)
		err := f.disagreement()
		if err == nil {
			break
		}
		if time.Now().After(deadline) {
			f.w.trace.fail(ServersAgree, "after %v without faults: %v", doneTime, err)
		}
	}
	f.locked(func() {
		clear(f.touched)
		for _, p := range f.written {
			p.edited = false
		}
		for _, r := range f.remotes {
			for _, g := range r.guests {
				g.gone = !r.believes(g.follow)
			}
		}
	})
}

// pending returns an error if a server or the cluster has something to send or to process.
func (f *federation) pending() (err error) {
	for _, family := range []store.Family{schema.FamilyFederationJob, schema.FamilyActivityDelivery} {
		entries, _, err := f.w.anyUp().Store().ScanIndex(f.ctx, store.IndexRange{Family: family, Limit: 1})
		if err != nil {
			return err
		}
		if len(entries) > 0 {
			last, _ := entries[0].Row.Last()
			return fmt.Errorf("there are still %s, such as %s from %v, with %+v", schema.KindOf(family).Name, last.Value, last.Time.Time(), schema.RetryOf(entries[0].Row))
		}
	}
	f.locked(func() {
		if f.requests > 0 {
			err = fmt.Errorf("%d requests of other servers were not accepted", f.requests)
		}
	})
	return err
}

// shown is what the cluster's API shows.
type shown struct {
	posts     map[string]social.Post // by URI
	relations map[relation]bool
}

func (f *federation) disagreement() error {
	if err := f.pending(); err != nil {
		return err
	}
	s, err := f.read()
	f.locked(func() {
		for _, r := range f.remotes {
			err = cmp.Or(err, r.compareNotes(s), r.compareCopies(s), r.compareRelations(s), r.compareGuests(s))
		}
	})
	return cmp.Or(err, f.pending())
}

// read asks any node for the posts and relations of the members and the remote accounts.
func (f *federation) read() (shown, error) {
	s, all := shown{map[string]social.Post{}, map[relation]bool{}}, social.PageRequest{Limit: 100}
	node := f.w.named(f.w.anyUp().ID()).number
	uris, readers := map[string]string{}, map[string]*client.Client{}
	var ids []string
	for _, m := range f.members {
		ids, uris[m.id], readers[m.id] = append(ids, m.id), m.uri, f.api(node, m.token)
	}
	for _, r := range f.remotes {
		ids, uris[r.id], readers[r.id] = append(ids, r.id), r.URI, readers[f.members[0].id]
		f.locked(func() {
			for _, g := range r.guests {
				uris[social.RemoteID(g.URI)] = g.URI
			}
		})
	}
	var failed error
	add := func(kind, object string) func(social.Page[social.User], error) {
		return func(actors social.Page[social.User], err error) {
			for _, u := range actors.Items {
				s.relations[relation{kind, uris[u.ID], object}] = true
			}
			failed = cmp.Or(failed, err)
		}
	}
	for _, id := range ids {
		api := readers[id]
		add("Follow", uris[id])(api.Followers(f.ctx, id, all))
		page, err := api.UserPosts(f.ctx, id, all)
		failed = cmp.Or(failed, err)
		for _, p := range slices.DeleteFunc(page.Items, func(p social.Post) bool { return p.RepostOf != "" }) {
			uri := postURI(p.ID)
			if p.Origin != nil {
				uri = p.Origin.URI
			}
			if other, twice := s.posts[uri]; twice {
				failed = cmp.Or(failed, fmt.Errorf("%s is stored as %s and as %s", uri, p.ID, other.ID))
			}
			if s.posts[uri] = p; p.Visibility.Open() {
				add("Like", uri)(api.Likes(f.ctx, p.ID, all))
				add("Announce", uri)(api.Reposts(f.ctx, p.ID, all))
			}
		}
	}
	return s, failed
}

// compareNotes checks that the cluster has the last version of each of the server's posts, and no deleted one.
func (r *remote) compareNotes(s shown) error {
	for _, n := range r.notes {
		want := version(n.marker, n.edits)
		if n.deleted {
			want = ""
		}
		if got := s.posts[fmt.Sprint(n.doc["id"])].Text; got != want {
			return fmt.Errorf("the cluster has %s as %q, but its server as %q", n.doc["id"], got, want)
		}
	}
	return nil
}

// compareCopies checks the members' posts that the server must keep up with: those of an author whom it
// has followed all along, and those that are addressed to it.
func (r *remote) compareCopies(s shown) error {
	for _, p := range r.f.written {
		var has social.Post
		for _, other := range s.posts {
			if strings.HasPrefix(other.Text, p.marker) {
				has = other
			}
		}
		got := cmp.Or(r.copies[postURI(cmp.Or(has.ID, p.id))], &postCopy{})
		isAddressed := got.addressed || !p.LocalOnly && (slices.Contains(has.Mentions, r.id) || has.ReplyToAuthor == r.id)
		switch exists := got.content != "" && !got.deleted; {
		case has.ID != "" && got.deleted:
			return fmt.Errorf("%s was told to delete %s, which the cluster has", r.Host, p.marker)
		case !isAddressed && !slices.Contains(p.followers, r):
		case has.ID == "" && exists:
			return fmt.Errorf("%s still has the deleted %s", r.Host, p.marker)
		case has.ID != "" && !strings.Contains(got.content, strings.TrimSuffix(has.Text, p.mention)):
			return fmt.Errorf("%s has %q, but the cluster has %q", r.Host, got.content, has.Text)
		}
	}
	return nil
}

// compareRelations checks the follows, likes and reposts between the server's account and the members.
// Those of deleted posts do not count.
func (r *remote) compareRelations(s shown) error {
	var wrong []string
	compare := func(rel relation) {
		has := r.given[rel] != nil || r.received[rel] != ""
		p, exists := s.posts[rel.object]
		concerns := rel.actor == r.URI || rel.object == r.URI || p.Author == r.id
		if concerns && (exists || rel.kind == "Follow") && has != s.relations[rel] {
			wrong = append(wrong, fmt.Sprintf("%v exists on %s: %t; in the cluster: %t", rel, r.Host, has, !has))
		}
	}
	for rel := range s.relations {
		compare(rel)
	}
	for rel := range r.received {
		compare(rel)
	}
	for rel, activity := range r.given {
		if compare(rel); rel.kind == "Follow" && !r.believes(fmt.Sprint(activity["id"])) {
			wrong = append(wrong, fmt.Sprintf("%v was not accepted", rel))
		}
	}
	if len(wrong) == 0 {
		return nil
	}
	return errors.New(slices.Min(wrong))
}
