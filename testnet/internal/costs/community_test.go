package costs_test

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/node/ops/loadgen"
	"grapevine/p2p"
	"grapevine/p2p/simnet"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store/memdb"
	"grapevine/testnet/fediverse"
	"grapevine/testnet/internal/dataset"
	"grapevine/testnet/internal/load"
	"grapevine/testnet/internal/progress"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

const (
	ownHost = "tea.example"
	origin  = "https://" + ownHost
	// partitionBits gives each of six nodes several partitions to coordinate. More would slow every start.
	partitionBits = 5
	// linkDelay is so short that the round trips of a request add up to less than any timer.
	linkDelay = 10 * time.Microsecond
)

// The community is that of the benchmark with fewer accounts, but a reader follows as many.
const (
	accounts, readers, follows, history = 150, 12, 96, 600
	hashtag                             = "topic1"
)

// The parts of the first readers. The others like and answer posts.
const (
	member = iota // sends the requests
	friend        // wrote the posts that the member looks at
	firstFan
)

// community is a stopped cluster.
type community struct {
	names []p2p.NodeID
	disks []*memdb.DB
	cast
}

// cast is what requests refer to.
type cast struct {
	readers     []*simcluster.Account
	friendsName string
	strangers   []string // accounts that the member does not follow
	older       string   // the last post on the first page of the member's home
	list        string   // of the member
	query       string   // two common words
	// For each turn:
	own, theirs  []string        // posts of the member and of the friend, with likes or replies
	notes, likes []fediverse.Doc // of the first remote account
}

// world is a running cluster, and the servers that it federates with.
type world struct {
	*simcluster.Cluster
	cast
	servers fediverse.Network
	// remote has an account of each server. They follow the member, who follows the first.
	remote []*fediverse.Account
}

func newWorld(t *testing.T, nodes int) *world {
	options := simnet.Options{MinDelay: linkDelay, MaxDelay: linkDelay}
	w := &world{Cluster: simcluster.New(t, simcluster.Layout{Nodes: nodes, Copies: 3}, options)}
	for i := range 3 {
		w.remote = append(w.remote, w.servers.NewServer(fmt.Sprintf("far%d.example", i)).NewAccount("bo"))
	}
	w.Defaults = func(_ int, cfg *config.Config, deps *node.Deps) {
		cfg.PartitionBits, cfg.PublicURL = partitionBits, origin
		deps.Servers, deps.Router = &w.servers, fixedRouter{deps.Transport.Self()}
	}
	return w
}

// found loads the community into a new cluster, and stops it when all work is done.
func found(t *testing.T, nodes int) (c community) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, nodes)
		w.Run(func() {
			w.servers.Serve(ownHost, w.Nodes[0].Handler())
			sleepUntil(t, time.Minute) // ids depend on the time
			w.importDataset()
			sleepUntil(t, 2*time.Minute)
			w.federate()
			sleepUntil(t, 3*time.Minute)
			w.converse()
			sleepUntil(t, 5*time.Minute)
			w.Converge()
			if home := w.owners(w.readers[member].ID)[0]; nodes > 1 && w.stores(home, w.readers[friend].ID) {
				t.Error("the member's home node stores the friend, which makes most requests too cheap")
			}
		})
		for _, n := range w.Nodes {
			n.DB.Crash() // an engine must end in its own bubble
			c.names, c.disks = append(c.names, n.Name), append(c.disks, n.DB)
		}
		c.cast = w.cast
	})
	return c
}

// importDataset uses a bulk import, whose ids and slots are not random.
func (w *world) importDataset() {
	words, dir := dataset.InventedVocabulary(), w.T.TempDir()
	shape := dataset.Shape{Accounts: accounts, Readers: readers, Follows: follows, History: history}
	data := dataset.Community(shape, words)
	nodes := loadgen.Connect(time.Hour)
	defer nodes.Close()
	nodes.Set(1, w.As(simcluster.Visitor, 0))
	journal := testenv.Must(load.OpenJournal(dir, data))
	defer journal.Close()
	silent := func(string, int) load.Meter { return progress.Silent{} }
	cfg := load.Config{Nodes: nodes, Journal: journal, Data: data, Meter: silent}
	w.Succeeds(load.InBulk(w.T.Context(), cfg, w.Tokens[simcluster.Operator]))
	done, _, err := load.ReadJournal(dir, data.Kind)
	w.Succeeds(err)
	w.Settle()

	for i := range readers {
		who, status := w.LogIn(0, data.Users[i].Username, data.Password(i))
		w.Equal("201", status)
		w.readers = append(w.readers, who)
	}
	for i := readers; i < accounts; i++ {
		if !slices.Contains(data.Follows, dataset.Follow{From: member, To: i}) {
			w.strangers = append(w.strangers, done.Users[i].ID)
		}
	}
	w.friendsName, w.query = data.Users[friend].Username, url.QueryEscape(words.Query(rand.New(rand.NewPCG(1, 1))))
}

// federate makes the follows between the member and the remote accounts.
func (w *world) federate() {
	open := social.FederationOpen
	w.Succeeds(w.Operator().ChangeSettings(w.T.Context(), client.SettingsPatch{Federation: &open}))
	w.Settle()
	actor, bo := origin+social.ActorsPath+w.readers[member].ID, w.remote[0]
	for _, from := range w.remote {
		w.receive(from, from.Activity("Follow", actor))
	}
	w.act(member, "/api/v1/accounts/"+social.RemoteID(bo.URI)+"/follow", nil)
	w.Settle()
	sent := bo.Inbox()
	request := sent[slices.IndexFunc(sent, func(d fediverse.Delivery) bool { return d.Activity.Is("Follow") })]
	follow := fediverse.Doc{"id": request.Activity.ID, "type": "Follow", "actor": actor, "object": bo.URI}
	w.receive(bo, bo.Activity("Accept", follow))
}

// converse adds what an import does not: a list, notifications, and posts of the last minutes.
func (w *world) converse() {
	type fields = map[string]any
	const statuses = "/api/v1/statuses"
	w.list = w.act(member, "/api/v1/lists", fields{"title": "Friends"})
	for _, other := range w.readers[friend:] {
		w.act(member, "/api/v1/accounts/"+other.ID+"/follow", nil)
		w.act(member, "/api/v1/lists/"+w.list+"/accounts", fields{"account_ids": []string{other.ID}})
	}
	var earlier []struct{ ID string }
	w.Expect(http.StatusOK, 0, nil, "GET", "/api/v1/accounts/"+w.readers[member].ID+"/statuses", nil, &earlier)
	for i, post := range earlier {
		w.act(firstFan+i%(readers-firstFan), statuses+"/"+post.ID+"/favourite", nil)
	}
	for t := range 2 {
		own := w.act(member, statuses, fields{"status": "Plums are ripe #" + hashtag})
		theirs := w.act(friend, statuses, fields{"status": "So are pears #" + hashtag})
		for fan := firstFan; fan < readers; fan++ {
			if fan%2 == 0 {
				w.act(fan, statuses, fields{"status": "Indeed", "in_reply_to_id": theirs})
			} else {
				w.act(fan, statuses+"/"+own+"/favourite", nil)
			}
		}
		bo := w.remote[0]
		note := bo.Note("<p>Quinces need longer</p>")
		note["id"] = bo.NewStatusID()
		like := bo.Activity("Like", origin+social.ObjectsPath+earlier[t].ID)
		w.receive(bo, bo.Activity("Create", note))
		w.receive(bo, like)
		w.own, w.theirs = append(w.own, own), append(w.theirs, theirs)
		w.notes, w.likes = append(w.notes, note), append(w.likes, like)
	}
	w.Settle()
	var home []struct{ ID string }
	w.Expect(http.StatusOK, 0, w.readers[member], "GET", "/api/v1/timelines/home?limit=20", nil, &home)
	w.older = home[len(home)-1].ID
}

// act sends a POST of a reader, and returns the id in the reply.
func (w *world) act(reader int, path string, body any) string {
	w.T.Helper()
	var made struct{ ID string }
	w.Expect(http.StatusOK, 0, w.readers[reader], "POST", path, body, &made)
	sleepToNextSecond()
	return made.ID
}

func (w *world) receive(from *fediverse.Account, activity fediverse.Doc) {
	w.T.Helper()
	if status, body := from.Send(w.T.Context(), origin+social.InboxPath, activity); status != http.StatusAccepted {
		w.T.Fatalf("%s: %d %s", activity["type"], status, body)
	}
	sleepToNextSecond()
}

// owners returns the nodes that store an account, beginning with its home node.
func (w *world) owners(account string) []p2p.NodeID {
	ring := w.Nodes[0].Store().Ring()
	return ring.Owners(ring.PartitionOf(schema.User(account).Slot))
}

func (w *world) stores(node p2p.NodeID, account string) bool {
	return slices.Contains(w.owners(account), node)
}

// epoch is when virtual time begins.
func epoch() time.Time { return time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC) }

// sleepUntil waits for a fixed moment, however long the work before it has taken.
func sleepUntil(t *testing.T, sinceEpoch time.Duration) {
	t.Helper()
	left := time.Until(epoch().Add(sinceEpoch))
	if left < 0 {
		t.Fatalf("the work before %v is %v late", sinceEpoch, -left)
	}
	time.Sleep(left)
}

// sleepToNextSecond gives each action a time of its own, so that the random parts of ids decide no order.
func sleepToNextSecond() { time.Sleep(time.Until(time.Now().Truncate(time.Second).Add(time.Second))) }
