package federation_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/node"
	"grapevine/node/config"
	"grapevine/p2p"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/testnet/fediverse"
)

const (
	noMasterDomain = "grapevine.example"
	noMasterBase   = "https://" + noMasterDomain
)

// noMaster is a simulated cluster among other servers, whose requests go to a chosen node.
type noMaster struct {
	*simulation
	web *fediverse.Network
}

// simulateNoMaster runs a test on a cluster that could federate, but does not yet.
func (l layout) simulateNoMaster(t *testing.T, test func(noMaster)) {
	synctest.Test(t, func(t *testing.T) {
		m := noMaster{l.open(t), new(fediverse.Network)}
		m.Configure = func(cfg *config.Config, deps *node.Deps) { cfg.PublicURL, deps.Servers = noMasterBase, m.web }
		m.Run(func() { test(m) })
	})
}

func (m noMaster) must(err error) {
	m.T.Helper()
	if err != nil {
		m.T.Fatal(err)
	}
}

// federate turns federation on, and waits until all nodes know.
func (m noMaster) federate() {
	m.T.Helper()
	_, err := m.Operator().ChangeSettings(m.T.Context(), social.SettingsPatch{Federation: new(social.FederationOpen)})
	m.must(err)
	for _, n := range m.Nodes {
		m.Eventually("federation is on", func() error {
			if f, err := n.Policy().Federation(m.T.Context()); !f.Mode.On() {
				return fmt.Errorf("%s: %v, %w", n.Name, f.Mode, err)
			}
			return nil
		})
	}
}

// remote returns an account on a new server.
func (m noMaster) remote(host string) *fediverse.Account {
	return m.web.NewServer(host).NewAccount("zoe")
}

// memberAndRemote turns federation on, and returns a member and a remote account that the cluster knows.
func (m noMaster) memberAndRemote() (*account, *fediverse.Account) {
	m.T.Helper()
	m.federate()
	ada, zoe := m.SignUp(0, "ada"), m.remote("near.example")
	m.deliver(zoe, zoe.Activity("Create", zoe.Note("hello")), 0)
	m.idle()
	return ada, zoe
}

// write stores rows through a node, as its services would.
func (m noMaster) write(i int, ms ...store.Mutation) {
	m.T.Helper()
	_, err := m.Nodes[i].Store().Write(m.T.Context(), store.Write{Mutations: ms})
	m.must(err)
}

// deliver posts an activity to the inbox on each of some nodes.
func (m noMaster) deliver(from *fediverse.Account, activity fediverse.Doc, nodes ...int) {
	m.T.Helper()
	for _, i := range nodes {
		m.web.Serve(noMasterDomain, m.Nodes[i].Handler())
		if status, body := from.Send(m.T.Context(), noMasterBase+"/ap/inbox", activity); status != http.StatusAccepted {
			m.T.Fatalf("%s on node %d: %d %s", activity["type"], i, status, body)
		}
	}
}

// fetch returns the status and the body with which a node answers an account's signed request.
func (m noMaster) fetch(i int, by *fediverse.Account, url string) (int, string) {
	m.web.Serve(noMasterDomain, m.Nodes[i].Handler())
	return m.web.Exchange(m.T.Context(), by.Sign(url, nil))
}

func (m noMaster) actor(who *account) string { return noMasterBase + "/ap/users/" + who.ID }
func (m noMaster) note(post string) string   { return noMasterBase + "/ap/posts/" + post }

// followedBy makes remote accounts follow a member.
func (m noMaster) followedBy(who *account, followers ...*fediverse.Account) {
	m.T.Helper()
	for _, f := range followers {
		m.deliver(f, f.Activity("Follow", m.actor(who)), 0)
	}
	m.idle()
}

// split divides a sharded cluster so that nodes 1 and 4 are on different sides. Each side has an owner of every partition.
func (m noMaster) split() {
	m.Converge()
	m.Net.Partition([]p2p.NodeID{m.Nodes[0].Name, m.Nodes[1].Name, m.Nodes[2].Name}, []p2p.NodeID{m.Nodes[3].Name, m.Nodes[4].Name})
	time.Sleep(10 * time.Second)
}

// cutOffBystander makes the cluster unsteady. It cuts off a node other than 0 that does not own a slot, so that
// its return makes no fan-out repeat that slot's jobs.
func (m noMaster) cutOffBystander(slot store.Slot) {
	away := 1
	for m.OwnsSlot(away, slot) {
		away++
	}
	for _, n := range m.Nodes {
		m.Net.Partition([]p2p.NodeID{m.Nodes[away].Name}, []p2p.NodeID{n.Name})
	}
	time.Sleep(10 * time.Second)
}

// idle waits until fan-out, jobs and deliveries have nothing left to do.
func (m noMaster) idle() {
	m.T.Helper()
	m.Eventually("no work is left", func() error {
		time.Sleep(3 * time.Second) // a deleted post's marker stays almost as long
		for i, n := range m.Nodes {
			if n.Up && m.Metric(i, "grapevine_fanout_pending_changes") > 0 {
				return fmt.Errorf("node %d has changes to fan out", i)
			}
		}
		return m.noWork()
	})
}

func (m noMaster) noWork() error {
	for _, f := range []store.Family{schema.FamilyFederationJob, schema.FamilyActivityDelivery} {
		if entries, _, err := m.Nodes[0].Store().ScanIndex(m.T.Context(), store.IndexRange{Family: f, Limit: 1}); err != nil || len(entries) > 0 {
			return fmt.Errorf("there are still %s: %w", schema.KindOf(f).Name, err)
		}
	}
	return nil
}

// count returns the number of an account's or a post's rows of a family.
func (m noMaster) count(f store.Family, owner string) int {
	m.T.Helper()
	n, err := m.Nodes[0].Store().Count(consistency.Everyone(m.T.Context()), schema.Of(f, owner, "", false, 1000))
	m.must(err)
	return n
}

// postsOf returns a remote account's posts as a node shows them, newest first.
func (m noMaster) postsOf(i int, author *fediverse.Account) []social.Post {
	var p social.Page[social.Post]
	m.Do(i, nil, "GET", "/v1/users/"+social.RemoteID(author.URI)+"/posts", nil, &p)
	return p.Items
}

// stores waits until a node has exactly these posts of a remote account.
func (m noMaster) stores(i int, author *fediverse.Account, texts ...string) {
	m.T.Helper()
	m.Eventually(fmt.Sprint("node ", i, " has the posts of ", author.Address), func() error {
		var got []string
		for _, p := range m.postsOf(i, author) {
			got = append(got, p.Text)
		}
		if slices.Sort(got); !slices.Equal(got, slices.Sorted(slices.Values(texts))) {
			return fmt.Errorf("%q, want %q", got, texts)
		}
		return nil
	})
}

// got returns the types of the activities that a server has received, without the answers to follows.
func (m noMaster) got(s *fediverse.Server) string {
	var types []string
	for _, d := range s.Inbox() {
		if d.Activity.Type != "Accept" {
			types = append(types, d.Activity.Type)
		}
	}
	return strings.Join(types, " ")
}

// wantGot checks got once no work is left.
func (m noMaster) wantGot(want string, servers ...*fediverse.Server) {
	m.T.Helper()
	m.idle()
	for _, s := range servers {
		if got := m.got(s); got != want {
			m.T.Errorf("%s got %q, want %q", s.Host, got, want)
		}
	}
}

func (m noMaster) create(i int, who *account, n social.NewPost) (p social.Post) {
	m.T.Helper()
	m.Expect(http.StatusCreated, i, who, "POST", "/v1/posts", n, &p)
	return p
}
