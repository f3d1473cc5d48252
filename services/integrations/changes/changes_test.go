package changes_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/crdt/causal"
	"grapevine/services/integrations/changes"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
	"grapevine/store"
)

// world is a cluster of one node, in virtual time.
type world struct {
	t *testing.T
	*servicetest.Store
	service *changes.Service
	cluster string
	cut     uint64     // the newest change that was dropped from the log
	lost    causal.Dot // a write whose rows exist, although no vector has it
}

func inWorld(t *testing.T, test func(*world)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := &world{t: t, Store: servicetest.New(nil), cluster: "one"}
		w.service = changes.New(changes.Config{Store: w, Nodes: w, Rows: w, Announce: func([]byte) {}})
		test(w)
	})
}

func (w *world) Cluster() string                { return w.cluster }
func (w *world) Partitions() int                { return servicetest.Partitions }
func (w *world) Hosts(store.Partition) []string { return []string{""} }
func (w *world) Slots(p store.Partition) (_, _ store.Slot) {
	const size = store.Slots / servicetest.Partitions
	return store.Slot(p) * size, store.Slot(p)*size + size - 1
}
func (w *world) IsMember(causal.Replica) bool { return true }
func (w *world) Ask(context.Context, string, []byte) ([]byte, error) {
	return nil, errors.New("there is no other node")
}

func (w *world) Copy(p store.Partition) (*causal.Vector, int, bool) {
	applied, number, ok := w.Store.Copy(p)
	lost := causal.NewVector()
	if !w.lost.IsZero() {
		lost.Add(w.lost)
	}
	return lost.Missing(applied), number, ok
}

// View hides the changes that were dropped from the log.
func (w *world) View(ctx context.Context, fn func(store.View) error) error {
	return w.Store.View(ctx, func(l store.View) error { return fn(truncatedLog{l, w.cut}) })
}

type truncatedLog struct {
	store.View
	cut uint64
}

func (l truncatedLog) Changes(after uint64, visit func(store.Change) bool) error {
	return l.View.Changes(max(after, l.cut), visit)
}

func (l truncatedLog) ChangesBack(visit func(store.Change) bool) error {
	return l.View.ChangesBack(func(c store.Change) bool { return c.Seq > l.cut && visit(c) })
}

func (w *world) write(ms ...store.Mutation) {
	w.t.Helper()
	if _, err := w.Write(w.t.Context(), store.Write{Mutations: ms}); err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) signUp(name string) (id string) {
	id = social.NewID(social.RandomSlot(), time.Now())
	w.write(userOf(id, name))
	return id
}

func userOf(id, name string) store.Mutation {
	return store.Mutation{Key: schema.User(id), Op: store.Put, Value: schema.EncodeUser(social.User{Username: name})}
}

func (w *world) post(author, text string, v social.Visibility) (id string) {
	slot, _ := social.SlotOf(author)
	p := social.Post{ID: social.NewID(slot, time.Now()), Author: author, Text: text, Visibility: v}
	w.write(store.Mutation{Key: schema.Post(p.ID), Op: store.Put, Value: schema.EncodePost(p)}, schema.NewAuthorPost(p, ""))
	return p.ID
}

func follows(a, b string) store.Mutation {
	return store.Mutation{Key: schema.Following(a, b), Op: store.Put}
}

// mirror is the state of a consumer that applies all changes.
type mirror struct {
	objects map[string]json.RawMessage // by type and id
	lines   []string                   // since the last call of read
	cursor  string
}

// read applies changes until the reader has caught up.
func (w *world) read(m *mirror, f changes.Filter) {
	w.t.Helper()
	r, err := w.service.Open(m.cursor, f, "")
	if err != nil {
		w.t.Fatal(err)
	}
	defer r.Close()
	m.lines = nil
	for {
		all, err := r.Next(w.t.Context())
		if err != nil {
			w.t.Fatal(err)
		}
		for _, c := range all {
			if m.take(c); c.Op == social.OpMark && string(c.Object) == `{"behind":0}` {
				return
			}
		}
	}
}

func (m *mirror) take(c social.Change) {
	if m.objects == nil {
		m.objects = map[string]json.RawMessage{}
	}
	m.cursor = c.Cursor
	switch name := c.Type + " " + c.ID; c.Op {
	case social.OpPut:
		m.objects[name] = c.Object
	case social.OpDelete:
		delete(m.objects, name)
	case social.OpReset:
		var span social.Span
		if err := json.Unmarshal(c.Object, &span); err != nil {
			panic(err)
		}
		for name := range m.objects {
			_, id, _ := strings.Cut(name, " ")
			if at := id[10:14]; span.From <= at && at <= span.To {
				delete(m.objects, name)
			}
		}
	case social.OpMark:
		return
	}
	m.lines = append(m.lines, strings.TrimSpace(fmt.Sprint(c.Op, " ", c.Type, " ", c.ID)))
}

func (m *mirror) wants(t *testing.T, what string, lines ...string) {
	t.Helper()
	slices.Sort(m.lines)
	slices.Sort(lines)
	if !slices.Equal(m.lines, lines) {
		t.Errorf("%s: %q, want %q", what, m.lines, lines)
	}
}

func TestReaderGetsSnapshotThenChanges(t *testing.T) {
	inWorld(t, func(w *world) {
		m := &mirror{cursor: changes.Beginning}
		ada, bob := w.signUp("ada"), w.signUp("bob")
		post := w.post(ada, "first", social.Public)
		w.read(m, changes.Filter{})
		m.wants(t, "what there is", "put user "+ada, "put user "+bob, "put post "+post)
		w.read(m, changes.Filter{})
		m.wants(t, "nothing")
		w.write(follows(bob, ada))
		w.write(schema.PostRemoval(ada, post)...)
		w.read(m, changes.Filter{})
		m.wants(t, "what changed", "put follow "+bob+"/"+ada, "delete post "+post)
		if len(m.objects) != 3 {
			t.Errorf("it has %v", m.objects)
		}
	})
}

func TestWaitingReaderGetsChangesImmediately(t *testing.T) {
	inWorld(t, func(w *world) {
		r, err := w.service.Open("", changes.Filter{}, "")
		if err != nil {
			t.Fatal(err)
		}
		defer r.Close()
		if all, err := r.Next(w.t.Context()); err != nil || len(all) != 1 || all[0].Op != social.OpMark {
			t.Fatalf("%v, %v", all, err)
		}
		time.Sleep(time.Hour)
		ada, began := w.signUp("ada"), time.Now()
		all, err := r.Next(w.t.Context())
		if err != nil || all[0].ID != ada || time.Since(began) > 50*time.Millisecond {
			t.Errorf("%+v, %v after %s", all, err, time.Since(began))
		}
		w.service.Drain()
		if _, err := r.Next(w.t.Context()); !errors.Is(err, changes.ErrDraining) {
			t.Errorf("of a node that stops: %v", err)
		}
	})
}

// Objects that were deleted in the meantime must be removed.
func TestReaderBehindTheLogGetsNewSnapshots(t *testing.T) {
	inWorld(t, func(w *world) {
		m := &mirror{cursor: changes.Beginning}
		ada, bob := w.signUp("ada"), w.signUp("bob")
		gone, stays := w.post(ada, "gone", social.Public), w.post(bob, "stays", social.Public)
		w.read(m, changes.Filter{})
		w.write(schema.PostRemoval(ada, gone)...)
		w.cut = w.Last()
		w.read(m, changes.Filter{})
		if _, has := m.objects["post "+gone]; has || m.objects["post "+stays] == nil || m.objects["user "+ada] == nil {
			t.Errorf("it has %v after %q", m.objects, m.lines)
		}
		w.read(m, changes.Filter{})
		m.wants(t, "after that")
	})
}

func TestCursorFromAnotherClusterCausesFullResync(t *testing.T) {
	inWorld(t, func(w *world) {
		m := &mirror{cursor: changes.Beginning}
		ada := w.signUp("ada")
		w.read(m, changes.Filter{})
		m.objects["user "+social.NewID(77, time.Now())] = json.RawMessage(`{}`)
		w.cluster = "restored"
		w.read(m, changes.Filter{})
		if len(m.objects) != 1 || m.objects["user "+ada] == nil {
			t.Errorf("it has %v", m.objects)
		}
	})
}

// This holds in whatever order the writes reach the node.
func TestParentIsSentBeforeItsChildren(t *testing.T) {
	inWorld(t, func(w *world) {
		m := &mirror{cursor: changes.Beginning}
		w.read(m, changes.Filter{})
		ada, bob := social.NewID(3, time.Now()), w.signUp("bob")
		post := w.post(ada, "early", social.Public)
		w.write(follows(ada, bob))
		w.read(m, changes.Filter{})
		if len(m.objects) != 1 {
			t.Errorf("before the account it has %v", m.objects)
		}
		w.write(userOf(ada, "ada"))
		w.read(m, changes.Filter{})
		if len(m.lines) != 3 || m.lines[0] != "put user "+ada || m.objects["post "+post] == nil || m.objects["follow "+ada+"/"+bob] == nil {
			t.Errorf("%q", m.lines)
		}
	})
}

func TestReaderGetsOnlyChangesMatchingItsFilter(t *testing.T) {
	inWorld(t, func(w *world) {
		ada := w.signUp("ada")
		open, close, secret := w.post(ada, "open", social.Public), w.post(ada, "close", social.Followers), w.post(ada, "secret", social.Direct)
		w.write(store.Mutation{Key: schema.Credential(ada), Op: store.Put, Value: schema.EncodeCredential("ada", "hash")})
		for _, c := range []struct {
			filter changes.Filter
			want   []string
		}{
			{changes.Filter{}, []string{"put user " + ada, "put post " + open, "put post " + close}},
			{changes.Filter{Direct: true, Types: []string{"post"}}, []string{"put post " + open, "put post " + close, "put post " + secret}},
			{changes.Filter{Public: true, Direct: true}, []string{"put user " + ada, "put post " + open}},
		} {
			m := &mirror{cursor: changes.Beginning}
			w.read(m, c.filter)
			m.wants(t, fmt.Sprintf("%+v", c.filter), c.want...)
		}
		for _, f := range []changes.Filter{{Types: []string{"credential"}}, {Public: true, Types: []string{"block"}}} {
			if _, err := w.service.Open("", f, ""); social.KindOf(err) != social.Invalid {
				t.Errorf("%+v: %v", f, err)
			}
		}
	})
}

func TestPublicReaderSeesNoRequestsOrHiddenReplyParents(t *testing.T) {
	inWorld(t, func(w *world) {
		ada, bob, m := w.signUp("ada"), w.signUp("bob"), &mirror{cursor: changes.Beginning}
		open, secret := w.post(ada, "open", social.Public), w.post(ada, "secret", social.Direct)
		w.read(m, changes.Filter{Public: true})
		w.write(store.Mutation{Key: schema.Agreed(ada, bob), Op: store.Put})
		var want []string
		for _, answered := range []string{open, secret} {
			p := social.Post{ID: social.NewID(uint16(schema.User(bob).Slot), time.Now()), Author: bob, Text: "yes", Visibility: social.Public, ReplyTo: answered}
			w.write(store.Mutation{Key: schema.Post(p.ID), Op: store.Put, Value: schema.EncodePost(p)})
			want = append(want, "put post "+p.ID)
		}
		w.read(m, changes.Filter{Public: true})
		m.wants(t, "after a request and two replies", want...)
		if all := fmt.Sprintf("%s", m.objects); strings.Contains(all, secret) || !strings.Contains(all, `"reply_to":"`+open) {
			t.Errorf("the reader has %s", all)
		}
	})
}

func TestPublicReaderLosesFollowsThatBecomePrivate(t *testing.T) {
	inWorld(t, func(w *world) {
		ada, bob, cyd := w.signUp("ada"), w.signUp("bob"), w.signUp("cyd")
		m, public := &mirror{cursor: changes.Beginning}, changes.Filter{Public: true, Types: []string{social.TypeFollow}}
		hide := func(on bool) {
			w.write(schema.Set(schema.User(ada), schema.Flag(schema.FieldPrivateFollows, on)), schema.ReachChanged(ada, schema.ReachFollows))
		}
		w.write(follows(ada, bob))
		w.read(m, public)
		hide(true)
		w.write(follows(ada, cyd))
		if w.read(m, public); len(m.objects) > 0 || strings.Contains(fmt.Sprint(m.lines), cyd) {
			t.Errorf("the reader got %q and has %s", m.lines, m.objects)
		}
		w.write(store.Mutation{Key: schema.Following(ada, cyd), Op: store.Remove})
		w.read(m, public)
		m.wants(t, "after a private follow ended")
		hide(false)
		if w.read(m, public); len(m.objects) != 1 {
			t.Errorf("the reader has %s, want the remaining follow", m.objects)
		}
		hide(true)
		w.read(m, public)
		w.write(store.Mutation{Key: schema.User(ada), Op: store.Remove}, store.Mutation{Key: schema.NeverPublicFollows(ada), Op: store.Put})
		w.write(store.Mutation{Key: schema.Following(ada, bob), Op: store.Remove})
		w.read(m, public)
		m.wants(t, "after the account was deleted")
	})
}

// The reader can resume from any page.
func TestLargePartitionIsSentInPages(t *testing.T) {
	inWorld(t, func(w *world) {
		ada := w.signUp("ada")
		for range 300 {
			w.post(ada, strings.Repeat("grape ", 800), social.Public)
		}
		m, pages := &mirror{cursor: changes.Beginning}, 0
		for ; len(m.objects) < 301 && pages < 20; pages++ {
			r, err := w.service.Open(m.cursor, changes.Filter{}, "")
			if err != nil {
				t.Fatal(err)
			}
			all, err := r.Next(w.t.Context())
			if err != nil {
				t.Fatal(err)
			}
			for _, c := range all {
				m.take(c)
			}
			r.Close()
		}
		if len(m.objects) != 301 || pages < 3 {
			t.Errorf("%d objects after %d pages", len(m.objects), pages)
		}
	})
}

// This holds even though the posts are on a later page of the snapshot.
func TestAccountCreatedDuringSnapshotIsSentBeforeItsPosts(t *testing.T) {
	inWorld(t, func(w *world) {
		ada := w.signUp("ada")
		for range 300 {
			w.post(ada, strings.Repeat("grape ", 800), social.Public)
		}
		r, err := w.service.Open(changes.Beginning, changes.Filter{}, "")
		if err != nil {
			t.Fatal(err)
		}
		first, err := r.Next(w.t.Context())
		if err != nil {
			t.Fatal(err)
		}
		r.Close()
		slot, _ := social.SlotOf(ada)
		bob := social.NewID(slot, time.Now())
		w.write(userOf(bob, "bob"))
		post := w.post(bob, "I am new", social.Public)
		m := &mirror{cursor: first[len(first)-1].Cursor}
		w.read(m, changes.Filter{})
		if account, postLine := slices.Index(m.lines, "put user "+bob), slices.Index(m.lines, "put post "+post); account < 0 || postLine < account {
			t.Errorf("the account is line %d, and its post line %d", account, postLine)
		}
	})
}

// Rows can reach an owner before their write does, and the write can then be lost with a disk.
func TestSnapshotHasThePostsOfAnAccountWhoseWriteWasLost(t *testing.T) {
	inWorld(t, func(w *world) {
		ada := w.signUp("ada")
		post := w.post(ada, "hello", social.Public)
		row, err := w.Get(w.t.Context(), schema.User(ada))
		if err != nil {
			t.Fatal(err)
		}
		w.lost, w.cut = row.Births[0].Dot, w.Last()
		m := &mirror{cursor: changes.Beginning}
		w.read(m, changes.Filter{})
		m.wants(t, "the snapshot", "put user "+ada, "put post "+post)
	})
}

// A reader that joins later resumes at the group's position.
func TestGroupReadersShareChanges(t *testing.T) {
	inWorld(t, func(w *world) {
		join := func() (*changes.Reader, *mirror) {
			r, err := w.service.Open(changes.Beginning, changes.Filter{}, "shop")
			if err != nil {
				t.Fatal(err)
			}
			return r, &mirror{}
		}
		take := func(r *changes.Reader, m *mirror) {
			ctx, cancel := context.WithTimeout(w.t.Context(), 10*time.Second)
			defer cancel()
			for m.lines = nil; ; {
				all, err := r.Next(ctx)
				if err != nil {
					return
				}
				for _, c := range all {
					m.take(c)
				}
			}
		}
		one, ones := join()
		other, others := join()
		time.Sleep(10 * time.Second) // until they know each other
		for i := range 100 {
			w.signUp(fmt.Sprint("user", i))
		}
		take(one, ones)
		take(other, others)
		if a, b := len(ones.lines), len(others.lines); a+b != 100 || a < 10 || b < 10 {
			t.Errorf("one reader has %d accounts of 100, and the other %d", a, b)
		}
		for _, m := range []*mirror{ones, others} {
			if err := w.service.Acknowledge(w.t.Context(), "shop", m.cursor); err != nil {
				t.Fatal(err)
			}
		}
		one.Close()
		other.Close()
		late := w.signUp("late")
		last, lasts := join()
		defer last.Close()
		take(last, lasts)
		lasts.wants(t, "after what was acknowledged", "put user "+late)
		if err := w.service.Acknowledge(w.t.Context(), "a/b", ones.cursor); social.KindOf(err) != social.Invalid {
			t.Errorf("a group of any name: %v", err)
		}
	})
}

func TestCopyReturnsWholePartitionOrChangesSince(t *testing.T) {
	inWorld(t, func(w *world) {
		ada := w.signUp("ada")
		w.post(ada, "before", social.Public)
		w.post(ada, "for few", social.Direct)
		time.Sleep(time.Hour)
		then := time.Now()
		late := w.post(ada, "after", social.Public)
		slot, _ := social.SlotOf(ada)
		copied := func(p store.Partition, f changes.Filter, since time.Time) (ids []string, err error) {
			err = w.service.Copy(t.Context(), p, f, since, func(c social.Change) error {
				ids = append(ids, c.ID)
				return nil
			})
			return ids, err
		}
		mine := servicetest.PartitionOf(store.Slot(slot))
		if ids, err := copied(mine, changes.Filter{}, time.Time{}); err != nil || len(ids) != 3 || ids[0] != ada {
			t.Errorf("copied %q, %v", ids, err)
		}
		if ids, err := copied(mine, changes.Filter{Direct: true}, time.Time{}); err != nil || len(ids) != 4 {
			t.Errorf("with direct posts: %q, %v", ids, err)
		}
		if ids, err := copied(mine, changes.Filter{}, then); err != nil || !slices.Equal(ids, []string{late}) {
			t.Errorf("since then: %q, %v", ids, err)
		}
		if _, err := copied(servicetest.Partitions, changes.Filter{}, time.Time{}); !errors.Is(err, store.ErrUnavailable) {
			t.Errorf("a partition that is elsewhere: %v", err)
		}
	})
}
