package search_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fxamacker/cbor/v2"
	"github.com/prometheus/client_golang/prometheus"

	"grapevine/services/content/posts"
	"grapevine/services/discovery/search"
	"grapevine/services/discovery/search/text"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
	"grapevine/store"
)

// world is a cluster of nodes that search together. Each partition has two owners. Posts
// can be read from any node.
type world struct {
	*search.Service
	t              *testing.T
	nodes          []*machine
	all            *servicetest.Store
	postService    *posts.Service
	names          map[string]string
	asked          int // requests to nodes
	found          int // hits in their answers
	blocked, muted map[string]bool
	cut            error // returned when blocks are read

	mu sync.Mutex
}

// machine is one node of the world.
type machine struct {
	*search.Indexer
	rows     *servicetest.Store
	engine   *text.Memory
	cfg      search.IndexerConfig
	registry *prometheus.Registry
	stop     func()

	mu    sync.Mutex
	down  bool
	full  bool // its disk is full
	lags  bool
	owned func(store.Partition) bool

	batchTime, worked time.Duration // time per batch of documents, and in total
}

// simulate runs a test on n nodes in virtual time.
func simulate(t *testing.T, n int, test func(*testing.T, *world)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := &world{t: t, names: map[string]string{}, all: servicetest.New(nil)}
		w.postService = posts.New(posts.Config{Rows: w.all, Users: w, Relations: w})
		w.Service = search.New(search.ServiceConfig{Posts: w.postService, Users: w, Relations: w, Nodes: w, Self: "0"})
		for i := range n {
			m := &machine{rows: servicetest.New(nil), engine: new(text.Memory)}
			m.owned = func(p store.Partition) bool { return int(p)%n == i || (int(p)+1)%n == i }
			w.nodes = append(w.nodes, m)
			m.start()
		}
		defer func() {
			for _, m := range w.nodes {
				m.stop()
			}
		}()
		synctest.Wait()
		test(t, w)
	})
}

// disk is a machine's index on a disk that may be full.
type disk struct {
	*text.Memory
	m *machine
}

// Apply implements text.Engine.
func (d disk) Apply(b text.Batch) error {
	d.m.mu.Lock()
	defer d.m.mu.Unlock()
	if d.m.full {
		return errors.New("the disk is full")
	}
	if len(b.Put) > 0 {
		time.Sleep(d.m.batchTime)
		d.m.worked += d.m.batchTime
	}
	return d.Memory.Apply(b)
}

func (m *machine) start() {
	m.registry = prometheus.NewRegistry()
	m.cfg = search.IndexerConfig{
		Engine: disk{m.engine, m}, Metrics: m.registry, Log: m.rows, Rows: m.rows, Scan: m.scan,
		Partitions:  func() int { return servicetest.Partitions },
		PartitionOf: servicetest.PartitionOf,
		Owns:        m.owns,
		Serves:      func(p store.Partition) bool { return m.owns(p) && !m.lagging() },
	}
	m.Indexer = search.NewIndexer(m.cfg)
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		m.Run(ctx)
	}()
	m.stop = func() { cancel(); <-done }
}

func (m *machine) owns(p store.Partition) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.owned(p)
}

func (m *machine) lagging() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.lags
}

func (m *machine) set(change func(*machine)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	change(m)
}

func (m *machine) scan(ctx context.Context, p store.Partition, visit func(store.Entry) error) error {
	for _, f := range []store.Family{schema.FamilyUser, schema.FamilyPost, schema.FamilyHome} {
		for _, k := range m.rows.Keys(f) {
			if servicetest.PartitionOf(k.Slot) != p {
				continue
			}
			row, err := m.rows.Get(ctx, k)
			if err == nil {
				err = visit(store.Entry{Key: k, Row: row})
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// Partitions implements search.Nodes.
func (w *world) Partitions() int { return servicetest.Partitions }

// Assign implements search.Nodes.
func (w *world) Assign(ps []store.Partition, tried func(string, store.Partition) bool) map[string][]store.Partition {
	deal := map[string][]store.Partition{}
	for _, p := range ps {
		for i, m := range w.nodes {
			if name := fmt.Sprint(i); m.owns(p) && !tried(name, p) {
				deal[name] = append(deal[name], p)
				break
			}
		}
	}
	return deal
}

// Ask implements search.Nodes.
func (w *world) Ask(ctx context.Context, node string, request []byte) ([]byte, error) {
	var i int
	if _, err := fmt.Sscan(node, &i); err != nil {
		return nil, err
	}
	w.mu.Lock()
	w.asked++
	w.mu.Unlock()
	m := w.nodes[i]
	m.mu.Lock()
	down := m.down
	m.mu.Unlock()
	if down {
		<-ctx.Done() // simulates a hanging node
		return nil, ctx.Err()
	}
	reply, err := m.Answer(ctx, request)
	var answer struct {
		Hits []text.Hit `cbor:"3,keyasint"`
	}
	_ = cbor.Unmarshal(reply, &answer) // an error has no hits
	w.mu.Lock()
	defer w.mu.Unlock()
	w.found += len(answer.Hits)
	return reply, err
}

// Resolve implements search.Users.
func (w *world) Resolve(_ context.Context, ref string) (string, error) {
	if id, ok := w.names[strings.TrimPrefix(ref, "@")]; ok {
		return id, nil
	}
	return "", social.Errorf(social.NotFound, "no %s", ref)
}

// Find implements search.Users.
func (w *world) Find(ctx context.Context, ref string) (social.User, error) {
	id, err := w.Resolve(ctx, ref)
	if err != nil {
		return social.User{}, err
	}
	found, err := w.GetMany(ctx, []string{id})
	return found[0], err
}

// IDs implements posts.Directory.
func (w *world) IDs(_ context.Context, names []string) ([]string, error) {
	ids := make([]string, len(names))
	for i, name := range names {
		ids[i] = w.names[name]
	}
	return ids, nil
}

// GetMany implements search.Users.
func (w *world) GetMany(ctx context.Context, ids []string) (found []social.User, err error) {
	for _, id := range ids {
		row, err := w.all.Get(ctx, schema.User(id))
		if errors.Is(err, store.ErrNotFound) {
			continue
		}
		u, err := schema.DecodeUser(id, row)
		if err != nil {
			return nil, err
		}
		found = append(found, u)
	}
	return found, nil
}

// Blocked implements search.Relations.
func (w *world) Blocked(_ context.Context, reader string, _ []string) (map[string]bool, error) {
	return w.blocked, w.cut
}

// Muted implements posts.Relations.
func (w *world) Muted(_ context.Context, reader string, _ []string) (map[string]bool, error) {
	return w.muted, nil
}

// Follows implements posts.Relations and search.Relations.
func (w *world) MutedNotifications(ctx context.Context, reader string, authors []string) (map[string]bool, error) {
	return w.Muted(ctx, reader, authors)
}

func (w *world) Follows(ctx context.Context, reader string, authors []string) (map[string]bool, error) {
	found := map[string]bool{}
	all, err := w.Followed(ctx, reader, 1000)
	for _, author := range authors {
		found[author] = slices.Contains(all, author)
	}
	return found, err
}

// Followed implements search.Relations.
func (w *world) Followed(ctx context.Context, reader string, limit int) ([]string, error) {
	entries, err := w.all.Scan(ctx, schema.Of(schema.FamilyFollowing, reader, "", false, limit))
	return schema.Others(entries), err
}

// Hidden implements search.Relations.
func (w *world) Hidden(_ context.Context, _ string, muted bool) ([]string, error) {
	hidden := slices.Collect(maps.Keys(w.blocked))
	if muted {
		hidden = slices.AppendSeq(hidden, maps.Keys(w.muted))
	}
	return hidden, w.cut
}

// write writes to every node that owns the partition.
func (w *world) write(ms ...store.Mutation) {
	w.t.Helper()
	stores := []*servicetest.Store{w.all}
	for _, m := range w.nodes {
		if m.owns(servicetest.PartitionOf(ms[0].Key.Slot)) {
			stores = append(stores, m.rows)
		}
	}
	for _, s := range stores {
		if _, err := s.Write(w.t.Context(), store.Write{Mutations: ms}); err != nil {
			w.t.Fatal(err)
		}
	}
}

func (w *world) signUp(name, shown string) social.Identity {
	id := social.NewID(uint16(len(w.names)*9973), time.Now())
	w.names[name] = id
	w.write(store.Mutation{Key: schema.User(id), Op: store.Put, Value: schema.EncodeUser(social.User{Username: name, DisplayName: shown})})
	return social.Identity{User: id}
}

func (w *world) post(who social.Identity, text string, v social.Visibility) string {
	time.Sleep(time.Millisecond) // ids are ordered by milliseconds
	slot, _ := social.SlotOf(who.User)
	id := social.NewID(slot, time.Now())
	w.write(store.Mutation{Key: schema.Post(id), Op: store.Put, Value: schema.EncodePost(social.Post{Author: who.User, Text: text, Visibility: v})})
	return id
}

// waitIndexed waits until everything is indexed.
func (w *world) waitIndexed() {
	time.Sleep(3 * time.Second)
	synctest.Wait()
}

// finds returns the texts of the posts that a search shows.
func (w *world) finds(who social.Identity, in social.Search) []string {
	w.t.Helper()
	out := []string{}
	for pageReq := (social.PageRequest{Limit: 3}); ; {
		page, shards, err := w.Posts(w.t.Context(), who, in, pageReq)
		if err != nil {
			w.t.Fatalf("search %+v: %v", in, err)
		}
		if shards != (store.Coverage{Asked: servicetest.Partitions, Answered: servicetest.Partitions}) {
			w.t.Errorf("shards %+v", shards)
		}
		for _, f := range page.Items {
			p := *f.Post
			out = append(out, p.Text)
		}
		if pageReq.Cursor = page.Next; page.Next == "" {
			return out
		}
	}
}

func (w *world) wants(who social.Identity, query string, want ...string) {
	w.t.Helper()
	if got := w.finds(who, social.Search{Query: query, Order: social.NewestFirst}); !slices.Equal(got, want) && len(got)+len(want) > 0 {
		w.t.Errorf("%q finds %q, want %q", query, got, want)
	}
}

var anyone social.Identity

func TestPostsAreFoundOnAllNodesOnceEach(t *testing.T) {
	simulate(t, 5, func(t *testing.T, w *world) {
		var want []string
		for i := range 20 {
			who := w.signUp(fmt.Sprint("user", i), "")
			text := fmt.Sprint("grape number ", i)
			w.post(who, text, social.Public)
			want = append([]string{text}, want...)
		}
		w.waitIndexed()
		w.wants(anyone, "grapes", want...)
		ranked := w.finds(anyone, social.Search{Query: "grapes"})
		slices.Sort(ranked)
		slices.Sort(want)
		if !slices.Equal(ranked, want) {
			t.Errorf("by relevance: %q", ranked)
		}
	})
}

func TestOtherNodesSendOnlyHitsThatBeatTheCoordinators(t *testing.T) {
	simulate(t, 5, func(t *testing.T, w *world) {
		var users []social.Identity
		for i := range 30 {
			users = append(users, w.signUp(fmt.Sprint("user", i), ""))
			w.post(users[i], "grape, old", social.Public)
		}
		own := func(u social.Identity) bool {
			slot, _ := social.SlotOf(u.User)
			return w.nodes[0].owns(servicetest.PartitionOf(store.Slot(slot)))
		}
		for range 3 {
			w.post(users[slices.IndexFunc(users, own)], "grape, here", social.Public)
		}
		w.post(users[slices.IndexFunc(users, func(u social.Identity) bool { return !own(u) })], "grape, elsewhere", social.Public)
		w.waitIndexed()
		page, _, err := w.Posts(t.Context(), anyone, social.Search{Query: "grape"}, social.PageRequest{Limit: 2})
		if err != nil || len(page.Items) != 2 || page.Items[0].Post.Text != "grape, elsewhere" || page.Items[1].Post.Text != "grape, here" {
			t.Fatalf("%+v, %v", page, err)
		}
		if w.found != 4 {
			t.Errorf("the nodes sent %d hits, want the coordinator's three and one more", w.found)
		}
	})
}

func TestTheCoordinatorsThresholdChangesNoPage(t *testing.T) {
	simulate(t, 5, func(t *testing.T, w *world) {
		random := rand.New(rand.NewPCG(1, 2))
		for i := range 40 {
			who := w.signUp(fmt.Sprint("user", i), "")
			for range 3 {
				w.post(who, strings.Repeat("grape ", 1+random.IntN(4))+strings.Repeat("vine ", random.IntN(9)), social.Public)
			}
		}
		w.waitIndexed()
		stranger := search.New(search.ServiceConfig{Posts: w.postService, Users: w, Relations: w, Nodes: w}) // has no hits of its own
		pages := func(s *search.Service, limit int) (ids []string) {
			for cursor, more := "", true; more; more = cursor != "" {
				page, _, err := s.Posts(t.Context(), anyone, social.Search{Query: "grape"}, social.PageRequest{Limit: limit, Cursor: cursor})
				if err != nil {
					t.Fatal(err)
				}
				for _, hit := range page.Items {
					ids = append(ids, hit.Post.ID)
				}
				ids, cursor = append(ids, "end of page"), page.Next
			}
			return ids
		}
		for _, limit := range []int{1, 4, 20} {
			if got, want := pages(w.Service, limit), pages(stranger, limit); len(got) < 120 || !slices.Equal(got, want) {
				t.Errorf("by %d: %v, want %v", limit, got, want)
			}
		}
	})
}

func TestCommonWordSearchTakesOneRoundTripAndRanksTheSame(t *testing.T) {
	simulate(t, 3, func(t *testing.T, w *world) {
		for i := range 12 {
			who := w.signUp(fmt.Sprint("user", i), "")
			for k := range 10 {
				w.post(who, strings.Repeat("grape ", 1+k%3)+strings.Repeat("vine ", 1+i%4)+fmt.Sprint("n", k), social.Public)
			}
		}
		w.waitIndexed()
		search := func(query string) (next string, requests int) { // the cursor has the score and the statistics
			w.asked = 0
			page, _, err := w.Posts(t.Context(), anyone, social.Search{Query: query}, social.PageRequest{Limit: 5})
			if err != nil || page.Next == "" {
				t.Fatalf("%s: %+v, %v", query, page, err)
			}
			return page.Next, w.asked
		}
		search("grape")
		search("vine n1")
		cached, once := search("grape vine")
		_, rare := search("grape n1")
		time.Sleep(time.Minute)
		if counted, twice := search("grape vine"); counted != cached || twice != 2*once || rare != twice {
			t.Errorf("%s after %d requests, %s after %d; %d for a rare word", cached, once, counted, twice, rare)
		}
	})
}

func TestAPostIsShownOnlyToThoseWhoMaySeeIt(t *testing.T) {
	simulate(t, 2, func(t *testing.T, w *world) {
		ada, bob, eve := w.signUp("ada", ""), w.signUp("bob", ""), w.signUp("eve", "")
		w.write(store.Mutation{Key: schema.Following(bob.User, ada.User), Op: store.Put})
		w.post(ada, "secret to @bob", social.Direct)
		w.post(ada, "secret to followers", social.Followers)
		w.post(ada, "no secret", social.Public)
		w.waitIndexed()
		w.wants(ada, "secret", "no secret", "secret to followers")
		w.wants(bob, "secret", "no secret", "secret to followers")
		w.wants(eve, "secret", "no secret")
		w.wants(anyone, "secret", "no secret")
	})
}

func TestACursorOfThePreviousBuildContinuesItsSearch(t *testing.T) {
	simulate(t, 1, func(t *testing.T, w *world) {
		w.post(w.signUp("ada", ""), "a few words with one grape among them", social.Public)
		w.waitIndexed()
		const given = "g_s__rQGXuNcfXgaMDBWSE5EMFMyQlJCNEoyTldQWlFHU0JOWkGjARh4AhkChwOFGCIYNRgeGCIYIA"
		page, _, err := w.Posts(t.Context(), anyone, social.Search{Query: "grape OR vine OR wine OR press OR oak"}, social.PageRequest{Cursor: given})
		if err != nil || len(page.Items) != 1 {
			t.Errorf("%+v, %v", page, err)
		}
	})
}

func TestSearchReflectsDeletionsAndEdits(t *testing.T) {
	simulate(t, 2, func(t *testing.T, w *world) {
		ada := w.signUp("ada", "")
		gone, edited := w.post(ada, "grape one", social.Public), w.post(ada, "grape two", social.Public)
		w.waitIndexed()
		w.wants(anyone, "grape", "grape two", "grape one")
		w.write(store.Mutation{Key: schema.Post(gone), Op: store.Remove})
		w.wants(anyone, "grape", "grape two") // although the index lacks the change
		w.write(store.Mutation{Key: schema.Post(edited), Op: store.Update, Fields: []store.FieldValue{{ID: schema.FieldEdit, Value: schema.EncodeEdit(time.Now(), "raisin")}}})
		w.waitIndexed()
		w.wants(anyone, "grape")
		w.wants(anyone, "raisins", "raisin")
	})
}

func TestFiltersNarrowASearch(t *testing.T) {
	simulate(t, 3, func(t *testing.T, w *world) {
		ada, bob := w.signUp("ada", ""), w.signUp("bob", "")
		w.post(ada, "das ist ein Test #Wein", social.Public)
		w.post(bob, "this is a test #wein", social.Public)
		time.Sleep(time.Hour)
		later := time.Now()
		w.post(ada, "this is another test", social.Public)
		w.waitIndexed()
		for _, c := range []struct {
			in   social.Search
			want []string
		}{
			{social.Search{Query: "test", Author: "@ada"}, []string{"this is another test", "das ist ein Test #Wein"}},
			{social.Search{Query: "test", Tag: "WEIN"}, []string{"this is a test #wein", "das ist ein Test #Wein"}},
			{social.Search{Query: "test", Language: "de"}, []string{"das ist ein Test #Wein"}},
			{social.Search{Query: "test", Since: later}, []string{"this is another test"}},
			{social.Search{Query: "test", Until: later, Author: "@bob"}, []string{"this is a test #wein"}},
			{social.Search{Author: "@bob"}, []string{"this is a test #wein"}},
		} {
			c.in.Order = social.NewestFirst
			if got := w.finds(anyone, c.in); !slices.Equal(got, c.want) {
				t.Errorf("%+v finds %q, want %q", c.in, got, c.want)
			}
		}
	})
}

func TestUsersAreFoundWhenViewersBlocksAreUnreadable(t *testing.T) {
	simulate(t, 3, func(t *testing.T, w *world) {
		bob := w.signUp("bob", "")
		w.signUp("ada", "")
		w.waitIndexed()
		w.cut = store.ErrUnavailable
		if page, _, err := w.Users(t.Context(), bob, social.Search{Query: "ad"}, social.PageRequest{}); err != nil || len(page.Items) != 1 {
			t.Errorf("users %+v, %v", page, err)
		}
	})
}

func TestUsersAndTagsAreFoundAsTheyAreTyped(t *testing.T) {
	simulate(t, 3, func(t *testing.T, w *world) {
		ada := w.signUp("ada", "Ada Lovelace")
		w.signUp("adam", "")
		gone := w.signUp("adele", "")
		for i := range 7 {
			w.post(ada, fmt.Sprint("about #vine ", i), social.Public)
			w.post(w.signUp(fmt.Sprint("x", i), ""), "about #Vine and #vinegar", social.Public)
		}
		w.post(ada, "of no concern to you #vintage", social.Followers)
		w.waitIndexed()
		w.write(store.Mutation{Key: schema.User(gone.User), Op: store.Remove})
		page, _, err := w.Users(t.Context(), anyone, social.Search{Query: "ad"}, social.PageRequest{})
		if err != nil || len(page.Items) != 2 || page.Items[0].Username != "adam" || page.Items[1].Username != "ada" {
			t.Errorf("users %+v, %v", page, err)
		}
		var tags []social.TagFinding
		for pageReq := (social.PageRequest{Limit: 1}); ; {
			page, shards, err := w.Tags(t.Context(), social.Search{Query: "#vin"}, pageReq)
			if err != nil || shards.Answered != shards.Asked {
				t.Fatalf("%+v, %v", shards, err)
			}
			tags = append(tags, page.Items...)
			if pageReq.Cursor = page.Next; page.Next == "" {
				break
			}
		}
		if want := []social.TagFinding{{Tag: "vine", Posts: 14}, {Tag: "vinegar", Posts: 7}}; !slices.Equal(tags, want) {
			t.Errorf("tags %+v, want %+v", tags, want)
		}
	})
}

func TestExactUsernameComesFirstEvenIfItIsBlocked(t *testing.T) {
	simulate(t, 1, func(t *testing.T, w *world) {
		ada, bob := w.signUp("ada", "Ada Lovelace"), w.signUp("bob", "")
		adam := w.signUp("adam", "Ada")
		w.waitIndexed()
		want := func(onlyFollowed bool, names ...string) {
			t.Helper()
			page, err := w.UsersByName(t.Context(), bob, "ada", onlyFollowed, social.PageRequest{})
			if err != nil || !slices.EqualFunc(page.Items, names, func(u social.User, name string) bool { return u.Username == name }) {
				t.Errorf("found %+v, want %v: %v", page.Items, names, err)
			}
		}
		want(false, "ada", "adam")
		want(true)
		w.blocked = map[string]bool{ada.User: true, adam.User: true}
		want(false, "ada")
	})
}

func TestBlocksAndMutesApplyToSearches(t *testing.T) {
	simulate(t, 2, func(t *testing.T, w *world) {
		ada, bob := w.signUp("ada", ""), w.signUp("bob", "")
		w.post(ada, "grape", social.Public)
		w.post(bob, "grape too", social.Public)
		w.waitIndexed()
		w.muted = map[string]bool{ada.User: true}
		w.wants(bob, "grape", "grape too")
		w.wants(anyone, "grape", "grape too", "grape")
		if got := w.finds(bob, social.Search{Query: "grape", Author: "@ada"}); len(got) != 1 {
			t.Errorf("asked for by name, a muted author has %q", got)
		}
		w.muted, w.blocked = nil, map[string]bool{ada.User: true}
		for range 50 {
			w.post(ada, "grape grape grape", social.Public)
		}
		w.waitIndexed()
		w.asked = 0
		if page, _, err := w.Posts(t.Context(), bob, social.Search{Query: "grape"}, social.PageRequest{Limit: 1}); err != nil || len(page.Items) != 1 || page.Next != "" || w.asked != 2 {
			t.Errorf("behind posts that are hidden from them, a viewer gets %d posts, next %q, %v, after %d requests", len(page.Items), page.Next, err, w.asked)
		}
		w.wants(bob, "grape", "grape too")
		if got := w.finds(bob, social.Search{Query: "grape", Author: "@ada"}); len(got) != 0 {
			t.Errorf("asked for by name, an author behind a block has %q", got)
		}
		for who, want := range map[social.Identity]int{bob: 0, anyone: 1} {
			page, _, err := w.Users(t.Context(), who, social.Search{Query: "ada"}, social.PageRequest{})
			if err != nil || len(page.Items) != want {
				t.Errorf("%+v, %v; want %d", page, err, want)
			}
		}
	})
}

func TestSearchReportsUnansweredPartitions(t *testing.T) {
	simulate(t, 4, func(t *testing.T, w *world) {
		for i := range 16 {
			w.post(w.signUp(fmt.Sprint("user", i), ""), "grape", social.Public)
		}
		w.waitIndexed()
		w.nodes[1].set(func(m *machine) { m.down = true })
		if got := w.finds(anyone, social.Search{Query: "grape"}); len(got) != 16 {
			t.Errorf("%d posts are found without a node, of 16", len(got))
		}
		w.nodes[2].set(func(m *machine) { m.down = true })
		page, shards, err := w.Posts(t.Context(), anyone, social.Search{Query: "grape"}, social.PageRequest{})
		if err != nil || shards.Asked != 16 || shards.Answered != 12 || len(page.Items) >= 16 || len(page.Items) == 0 {
			t.Errorf("without two nodes: %d posts, shards %+v, %v", len(page.Items), shards, err)
		}
		for _, m := range w.nodes {
			m.set(func(m *machine) { m.down = true })
		}
		if _, _, err := w.Posts(t.Context(), anyone, social.Search{Query: "grape"}, social.PageRequest{}); !errors.Is(err, store.ErrUnavailable) {
			t.Errorf("without any: %v", err)
		}
	})
}

func TestNodeWithAllPartitionsNeedsOneRequest(t *testing.T) {
	simulate(t, 1, func(t *testing.T, w *world) {
		w.post(w.signUp("ada", ""), "grape", social.Public)
		w.waitIndexed()
		w.asked = 0
		w.wants(anyone, "grape", "grape")
		if w.asked != 1 {
			t.Errorf("%d requests for the newest", w.asked)
		}
	})
}

func TestLostIndexIsRebuiltFromRows(t *testing.T) {
	simulate(t, 1, func(t *testing.T, w *world) {
		ada := w.signUp("ada", "")
		w.post(ada, "grape one", social.Public)
		w.waitIndexed()
		m := w.nodes[0]
		for _, lose := range []func(){
			func() { m.engine = new(text.Memory) },
			func() { _ = m.engine.Apply(text.Batch{Notes: map[string][]byte{"version": []byte("0")}}) },
			func() { _ = m.engine.Apply(text.Batch{Notes: map[string][]byte{"cursor": make([]byte, 8)}}) },
			func() {},
		} {
			m.stop()
			lose()
			m.start()
			w.waitIndexed()
			w.wants(anyone, "grape", "grape one")
		}
	})
}

func TestPartitionIsSearchableWhileServedAndIndexed(t *testing.T) {
	simulate(t, 2, func(t *testing.T, w *world) {
		ada := w.signUp("ada", "")
		w.waitIndexed()
		first := w.nodes[0]
		first.set(func(m *machine) { m.lags = true })
		w.post(ada, "while one catches up", social.Public)
		w.waitIndexed()
		w.wants(anyone, "while", "while one catches up") // from the other owner
		first.set(func(m *machine) { m.lags = false })
		w.nodes[1].set(func(m *machine) { m.down = true })
		w.waitIndexed()
		w.wants(anyone, "while", "while one catches up") // held changes are now indexed
		// A partition that moves away is dropped, and indexed from its current rows if it
		// returns.
		first.set(func(m *machine) { m.owned = func(store.Partition) bool { return false } })
		w.waitIndexed()
		if err := first.engine.View(func(s text.Snapshot) error {
			if n, err := s.Documents(); n != 0 || err != nil {
				t.Errorf("%d documents are left, %v", n, err)
			}
			return nil
		}); err != nil {
			t.Fatal(err)
		}
		first.set(func(m *machine) { m.owned = func(store.Partition) bool { return true } })
		w.waitIndexed()
		w.wants(anyone, "while", "while one catches up")
	})
}

func TestLogCursorStaysBeforeUnindexedChanges(t *testing.T) {
	simulate(t, 1, func(t *testing.T, w *world) {
		ada := w.signUp("ada", "")
		w.waitIndexed()
		m := w.nodes[0]
		m.set(func(m *machine) { m.lags = true })
		before, err := m.rows.Cursor(t.Context(), "search")
		if err != nil || before == 0 {
			t.Fatalf("cursor %d, %v", before, err)
		}
		w.post(ada, "held", social.Public)
		w.waitIndexed()
		if at, _ := m.rows.Cursor(t.Context(), "search"); at != before {
			t.Errorf("the cursor moved to %d past what is not indexed, from %d", at, before)
		}
		m.stop() // before it is indexed
		m.set(func(m *machine) { m.lags = false })
		m.start()
		w.waitIndexed()
		w.wants(anyone, "held", "held")
	})
}

func TestLagCountsAllUnindexedChanges(t *testing.T) {
	simulate(t, 1, func(t *testing.T, w *world) {
		m := w.nodes[0]
		lags := func(want uint64) {
			t.Helper()
			w.waitIndexed()
			families, err := m.registry.Gather()
			if err != nil {
				t.Fatal(err)
			}
			for _, f := range families {
				if got := f.GetMetric()[0].GetGauge().GetValue(); f.GetName() == "grapevine_search_lag_changes" && got != float64(want) {
					t.Errorf("it lags by %v changes, not %d", got, want)
				}
			}
		}
		ada := w.signUp("ada", "")
		lags(0)
		had := m.rows.Last()
		m.set(func(m *machine) { m.full = true })
		for range 1500 { // more than one read returns
			w.post(ada, "grape", social.Public)
		}
		lags(m.rows.Last() - had)
		m.stop()
		m.start()
		lags(m.rows.Last() - had)
		m.set(func(m *machine) { m.full = false })
		lags(0)
	})
}

func TestLaggingIndexerDoesNotPause(t *testing.T) {
	simulate(t, 1, func(t *testing.T, w *world) {
		m, ada := w.nodes[0], w.signUp("ada", "")
		w.waitIndexed()
		m.stop()
		for range 3000 { // three reads
			w.post(ada, "grape", social.Public)
		}
		m.batchTime = 50 * time.Millisecond
		m.start()
		time.Sleep(time.Second)
		if m.stop(); m.worked < time.Second {
			t.Errorf("it worked for %v of a second", m.worked)
		}
	})
}

func TestMalformedSearchesNameTheField(t *testing.T) {
	simulate(t, 1, func(t *testing.T, w *world) {
		w.signUp("ada", "")
		w.waitIndexed()
		for _, c := range []struct {
			field string
			in    social.Search
			cut   social.PageRequest
		}{
			{"q", social.Search{}, social.PageRequest{}},
			{"q", social.Search{Query: strings.Repeat("a", text.MaxQuery+1)}, social.PageRequest{}},
			{"sort", social.Search{Query: "a", Order: "best"}, social.PageRequest{}},
			{"lang", social.Search{Query: "a", Language: "english"}, social.PageRequest{}},
			{"tag", social.Search{Query: "a", Tag: "a b"}, social.PageRequest{}},
			{"author", social.Search{Query: "a", Author: "@nobody"}, social.PageRequest{}},
			{"until", social.Search{Query: "a", Since: time.Now(), Until: time.Now().Add(-time.Hour)}, social.PageRequest{}},
			{"limit", social.Search{Query: "a"}, social.PageRequest{Limit: 101}},
			{"cursor", social.Search{Query: "a"}, social.PageRequest{Cursor: "x"}},
			{"cursor", social.Search{Query: "a"}, social.PageRequest{Cursor: "g_k8AGCA"}},
		} {
			_, _, err := w.Posts(t.Context(), anyone, c.in, c.cut)
			var e *social.Error
			if !errors.As(err, &e) || e.Kind != social.Invalid || e.Field != c.field {
				t.Errorf("%+v %+v: %v, want field %s", c.in, c.cut, err, c.field)
			}
		}
		for _, q := range []string{"", " ", strings.Repeat("a", text.MaxQuery+1)} {
			if _, _, err := w.Users(t.Context(), anyone, social.Search{Query: q}, social.PageRequest{}); social.KindOf(err) != social.Invalid {
				t.Errorf("users %q: %v", q, err)
			}
			if _, _, err := w.Tags(t.Context(), social.Search{Query: q}, social.PageRequest{}); social.KindOf(err) != social.Invalid {
				t.Errorf("tags %q: %v", q, err)
			}
		}
		if _, _, err := w.Users(t.Context(), anyone, social.Search{Query: "a", Author: "x"}, social.PageRequest{}); social.KindOf(err) != social.Invalid {
			t.Errorf("users with an author: %v", err)
		}
	})
}

func TestUnmatchableQueryReturnsEmptyResult(t *testing.T) {
	simulate(t, 1, func(t *testing.T, w *world) {
		w.post(w.signUp("ada", ""), "hello", social.Public)
		w.waitIndexed()
		everywhere := store.Coverage{Asked: servicetest.Partitions, Answered: servicetest.Partitions}
		for _, q := range []string{":)", "...", "¯\\_(ツ", "🦄", "\u200B", "\"", "#"} {
			posts, shards, err := w.Posts(t.Context(), anyone, social.Search{Query: q}, social.PageRequest{})
			if err != nil || len(posts.Items) != 0 || posts.Items == nil || shards != everywhere {
				t.Errorf("posts %q: %+v, %+v, %v", q, posts, shards, err)
			}
			users, shards, err := w.Users(t.Context(), anyone, social.Search{Query: q}, social.PageRequest{})
			if err != nil || len(users.Items) != 0 || users.Items == nil || shards != everywhere {
				t.Errorf("users %q: %+v, %+v, %v", q, users, shards, err)
			}
			tags, shards, err := w.Tags(t.Context(), social.Search{Query: q}, social.PageRequest{})
			if err != nil || len(tags.Items) != 0 || tags.Items == nil || shards != everywhere {
				t.Errorf("tags %q: %+v, %+v, %v", q, tags, shards, err)
			}
		}
	})
}

// No request from another node makes a node panic or return more than was requested.
func FuzzAnswer(f *testing.F) {
	x := search.NewIndexer(search.IndexerConfig{
		Engine: new(text.Memory), Log: servicetest.New(nil), Rows: servicetest.New(nil),
		Partitions: func() int { return 16 }, PartitionOf: servicetest.PartitionOf,
		Owns: func(store.Partition) bool { return true }, Serves: func(store.Partition) bool { return true },
	})
	f.Add([]byte{0xa0})
	f.Fuzz(func(t *testing.T, request []byte) {
		if reply, err := x.Answer(t.Context(), request); err == nil && len(reply) == 0 {
			t.Error("an empty reply")
		}
	})
}

func TestAllWordsOfAPostAreFound(t *testing.T) {
	simulate(t, 5, func(t *testing.T, w *world) {
		ann := w.signUp("ann", "Ann")
		id := w.post(ann, "which grape", social.Public)
		w.write(schema.Set(schema.Post(id), schema.Extras(social.Post{
			ContentWarning: "strong drink", Media: []social.Media{{ID: id, Description: "an oak barrel"}},
			Poll: &social.Poll{Options: []social.PollOption{{Text: "merlot"}, {Text: "pinot noir"}}},
		})...))
		w.waitIndexed()
		for _, query := range []string{"drink", "barrels", "merlot", `"pinot noir"`, "grape oak"} {
			w.wants(anyone, query, "which grape")
		}
		for _, query := range []string{`"grape strong"`, `"merlot pinot"`, "grape -merlot"} {
			w.wants(anyone, query)
		}
		page, _, err := w.Posts(t.Context(), anyone, social.Search{Query: "oak"}, social.PageRequest{})
		if err != nil || len(page.Items) != 1 || page.Items[0].Highlight != "an <mark>oak</mark> barrel" {
			t.Errorf("%+v, %v", page.Items, err)
		}
	})
}
