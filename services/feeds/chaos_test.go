package feeds_test

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"testing"
	"time"

	"grapevine/crdt"
	"grapevine/node/client"
	"grapevine/p2p"
	"grapevine/p2p/simnet"
	"grapevine/services/platform/schema"
	"grapevine/store"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

var (
	chaosSeed  = flag.Uint64("chaos.seed", 1, "first seed of the runs with random actions and faults")
	chaosSeeds = flag.Uint64("chaos.seeds", testenv.Seeds(uint64(12)), "number of such runs")
)

// TestDerivedStateIsCorrectAfterRandomFaults makes five accounts act at random while links break
// and nodes crash, on three nodes, which own everything, or on five. After recovery, every node
// must show exactly the consequences of the actions that were not undone.
func TestDerivedStateIsCorrectAfterRandomFaults(t *testing.T) {
	t.Parallel()
	for seed := *chaosSeed; seed < *chaosSeed+*chaosSeeds; seed++ {
		t.Run(fmt.Sprint("seed-", seed), func(t *testing.T) {
			t.Parallel()
			uneven := simnet.Options{Seed: seed, MinDelay: time.Millisecond, MaxDelay: 80 * time.Millisecond, Loss: 0.1}
			simcluster.Simulate(t, 3+2*int(seed%2), uneven, func(sim *simcluster.Simulation) {
				s := &chaos{Simulation: sim, random: rand.New(rand.NewPCG(seed, 1))}
				for i, name := range []string{"ada", "bob", "cyd", "dan", "eve"} {
					s.accounts = append(s.accounts, s.join(i%len(s.Nodes), name))
				}
				s.Converge()
				for range 8 {
					for range 12 {
						s.act()
					}
					s.changeFaults()
					time.Sleep(time.Duration(s.random.IntN(8000)) * time.Millisecond)
				}
				s.healAll()
				for i := range s.Nodes {
					if err := s.checkDerived(i); err != nil {
						s.tell()
						s.T.Fatalf("node %d: %v", i, err)
					}
				}
			})
		})
	}
}

// chaos is a simulation with random faults.
type chaos struct {
	*simcluster.Simulation
	random   *rand.Rand
	accounts []*simcluster.Account
	posts    []string // deleted ones too
	log      []string
}

// join signs up an account. It retries lost requests with another name, since the
// previous one may be taken.
func (s *chaos) join(on int, name string) *simcluster.Account {
	s.T.Helper()
	a := &simcluster.Account{}
	s.Eventually(name+" signs up", func() error {
		name += "x"
		if code := s.Do(on, a, "POST", "/v1/users", map[string]string{"username": name, "password": "a long password"}, a); code != http.StatusCreated {
			return fmt.Errorf("status %d", code)
		}
		return nil
	})
	return a
}

// act makes a random account do something on a running node. The request may be rejected, for
// example because of a block, and may fail. Each request has a new session, since earlier writes
// may be on the other side of a split.
func (s *chaos) act() {
	up := []int{}
	for i, n := range s.Nodes {
		if n.Up {
			up = append(up, i)
		}
	}
	on, who := up[s.random.IntN(len(up))], s.session(s.anybody())
	method := []string{"PUT", "PUT", "DELETE"}[s.random.IntN(3)]
	if n := s.random.IntN(24); n < 6 || len(s.posts) == 0 {
		s.write(on, who)
	} else if n < 16 {
		s.relate(on, who, method, n)
	} else {
		post := "/v1/posts/" + s.posts[s.random.IntN(len(s.posts))]
		switch {
		case n < 18:
			s.try(on, who, "DELETE", post, nil)
		case n < 22:
			s.try(on, who, method, post+"/like", nil)
		default:
			s.try(on, who, method, post+"/repost", nil)
		}
	}
}

func (s *chaos) anybody() *simcluster.Account { return s.accounts[s.random.IntN(len(s.accounts))] }

func (s *chaos) session(who *simcluster.Account) *simcluster.Account {
	return &simcluster.Account{ID: who.ID, Session: who.Session}
}

func (s *chaos) write(on int, who *simcluster.Account) {
	time.Sleep(2 * time.Millisecond) // ids are ordered only to the millisecond
	var p struct{ ID string }
	if s.Do(on, who, "POST", "/v1/posts", map[string]string{"text": "x"}, &p) == http.StatusCreated {
		s.posts = append(s.posts, p.ID)
		s.note("node %d: %s posts %s", on, who.ID, p.ID)
	}
}

// relate changes a relation between two accounts.
func (s *chaos) relate(on int, who *simcluster.Account, method string, n int) {
	other, me := s.anybody().ID, "/v1/users/"+who.ID
	switch {
	case other == who.ID:
	case n < 12:
		s.try(on, who, method, me+"/following/"+other, nil)
	case n < 13:
		s.try(on, who, method, me+"/blocks/"+other, nil)
	case method == "PUT":
		s.try(on, who, "POST", me+"/friends", map[string]string{"friend": other})
	default:
		s.try(on, who, method, me+"/friends/"+other, nil)
	}
}

func (s *chaos) try(on int, who *simcluster.Account, method, path string, body any) {
	s.note("node %d: %s %s %s: %d", on, who.ID, method, path, s.Do(on, who, method, path, body, nil))
}

// changeFaults injects a fault, or ends one.
func (s *chaos) changeFaults() {
	lone := s.random.IntN(len(s.Nodes))
	switch s.random.IntN(4) {
	case 0:
		s.cutOff(lone)
	case 1:
		s.Net.Heal()
		s.note("the cut heals")
	case 2:
		if slices.ContainsFunc(s.Nodes, func(n *simcluster.Node) bool { return !n.Up }) {
			return
		}
		s.Crash(lone)
		s.note("node %d crashes", lone)
	default:
		s.restart()
	}
}

func (s *chaos) cutOff(lone int) {
	var rest []p2p.NodeID
	for i, n := range s.Nodes {
		if i != lone {
			rest = append(rest, n.Name)
		}
	}
	s.Net.Partition([]p2p.NodeID{s.Nodes[lone].Name}, rest)
	s.note("node %d is cut off", lone)
}

// healAll ends all faults, and waits until fan-out is complete.
func (s *chaos) healAll() {
	s.restart()
	s.Net.Heal()
	s.Converge()
	time.Sleep(10 * time.Minute)
	s.Converge()
}

func (s *chaos) restart() {
	for i, n := range s.Nodes {
		if !n.Up {
			s.Start(i)
			s.note("node %d starts", i)
		}
	}
}

func (s *chaos) note(format string, args ...any) {
	s.log = append(s.log, time.Now().Format("04:05.000 ")+fmt.Sprintf(format, args...))
}

func (s *chaos) tell() {
	for _, line := range s.log {
		s.T.Log(line)
	}
}

// checkDerived returns an error unless a node shows exactly the consequences of the actions that
// were not undone.
func (s *chaos) checkDerived(on int) error {
	if err := s.checkReverseIndexes(on); err != nil {
		return err
	}
	for _, who := range s.accounts {
		if err := s.home(on, who); err != nil {
			return err
		}
		if err := s.checkNotifications(on, who); err != nil {
			return err
		}
	}
	return nil
}

// checkReverseIndexes checks that each row has its reverse index row, and each reverse index row
// its original.
func (s *chaos) checkReverseIndexes(on int) error {
	var keys []store.Key // each row followed by its reverse index row
	for _, who := range s.accounts {
		for _, other := range s.accounts {
			keys = append(keys,
				schema.Following(who.ID, other.ID), schema.Follower(other.ID, who.ID),
				schema.Agreed(who.ID, other.ID), schema.Asked(other.ID, who.ID),
				schema.Block(who.ID, other.ID), schema.BlockedBy(other.ID, who.ID))
		}
		for _, post := range s.posts {
			keys = append(keys, schema.Liked(who.ID, post), schema.Like(post, who.ID),
				schema.Reposted(who.ID, post), schema.Repost(post, who.ID))
		}
	}
	var rows []crdt.Row
	s.Eventually("the rows are read", func() (err error) {
		rows, err = s.Nodes[on].Store().GetMany(s.T.Context(), keys)
		return err
	})
	for i := 0; i < len(rows); i += 2 {
		if source, reverse := rows[i], rows[i+1]; source.Exists() != reverse.Exists() {
			return fmt.Errorf("%s exists: %v, and its reverse index row: %v", keys[i], source.Exists(), reverse.Exists())
		}
	}
	return nil
}

// home checks that a home timeline shows the account's own posts and those of the
// accounts that it follows.
func (s *chaos) home(on int, who *simcluster.Account) error {
	want := []string{}
	for _, author := range append(s.ids(on, who, "/v1/users/"+who.ID+"/following"), who.ID) {
		want = append(want, s.ids(on, who, "/v1/users/"+author+"/posts")...)
	}
	slices.Sort(want)
	slices.Reverse(want)
	if got := s.ids(on, who, "/v1/timelines/home"); !slices.Equal(got, want) {
		return fmt.Errorf("the home of %s shows %v, want %v", who.ID, got, want)
	}
	return nil
}

// checkNotifications checks that the notifications of an account match its follows, likes and
// reposts.
func (s *chaos) checkNotifications(on int, who *simcluster.Account) error {
	want := map[string]int{"follow": len(s.ids(on, who, "/v1/users/"+who.ID+"/followers"))}
	for _, post := range s.ids(on, who, "/v1/users/"+who.ID+"/posts") {
		if !slices.Contains(s.posts, post) {
			continue // a repost; the original's author is notified instead
		}
		for kind, list := range map[string]string{"like": "/likes", "repost": "/reposts"} {
			others := slices.DeleteFunc(s.ids(on, who, "/v1/posts/"+post+list), func(id string) bool { return id == who.ID })
			want[kind] += len(others)
		}
	}
	var inbox client.NotificationPage
	s.get(on, who, "/v1/notifications", &inbox)
	got := map[string]int{}
	for _, n := range inbox.Items {
		got[string(n.Kind)] += n.Count
	}
	for kind, n := range want {
		if got[kind] != n {
			return fmt.Errorf("%s is told of %v, want %v", who.ID, got, want)
		}
	}
	return nil
}

// ids returns the ids that a list shows to an account.
func (s *chaos) ids(on int, who *simcluster.Account, path string) []string {
	s.T.Helper()
	var p simcluster.PostPage
	s.get(on, who, path, &p)
	ids := []string{}
	for _, item := range p.Items {
		ids = append(ids, item.ID)
	}
	return ids
}

// get reads a page of a list as an account, and retries lost requests.
func (s *chaos) get(on int, who *simcluster.Account, path string, page any) {
	s.T.Helper()
	s.Eventually("GET "+path, func() error {
		if code := s.Do(on, s.session(who), "GET", path+"?limit=100", nil, page); code != http.StatusOK {
			return fmt.Errorf("status %d", code)
		}
		return nil
	})
}
