package simcluster

import (
	"net/http"
	"slices"
	"testing"

	"grapevine/node/client"
	"grapevine/p2p"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/testnet/testenv"
)

// Two names that As takes are not those of accounts.
const (
	Visitor  = "visitor"  // without a token
	Operator = "operator" // with the operator token
)

// Password is the password that SignUp and Join give to accounts.
const Password = "a long password"

// Proof is the body of a request that needs that password.
var Proof = client.Proof{Password: Password}

// WithCommunity is Layout.WithCommunity for equal nodes.
func WithCommunity(t *testing.T, nodes int, test func(*Simulation)) {
	Layout{Nodes: nodes, Copies: 3}.WithCommunity(t, test)
}

// WithCommunity runs a parallel test on a cluster with the users ada and bob and the moderator mia.
func (l Layout) WithCommunity(t *testing.T, test func(*Simulation)) {
	t.Parallel()
	l.Simulate(t, LAN, func(w *Simulation) {
		w.Join("mia", "ada", "bob")
		w.Succeeds(w.As(Operator, 0).SetRole(w.T.Context(), "@mia", social.RoleModerator))
		test(w)
	})
}

// Split cuts node 0 off, and returns the function that heals the network.
func (s *Simulation) Split() (heal func()) {
	s.Settle()
	var others []p2p.NodeID
	for _, n := range s.Nodes[1:] {
		others = append(others, n.Name)
	}
	s.Net.Partition([]p2p.NodeID{s.Nodes[0].Name}, others)
	s.Settle()
	return s.Heal
}

// Heal restores all links, and waits until the nodes agree.
func (s *Simulation) Heal() {
	s.Net.Heal()
	s.Converge()
	s.Settle()
}

// LeaderOf returns the number of the node that leads an account's partition.
func (s *Simulation) LeaderOf(a *Account) int {
	p := s.Nodes[0].Store().Ring().PartitionOf(schema.User(a.ID).Slot)
	return slices.IndexFunc(s.Nodes, func(n *Node) bool { return n.Store().Leads(p) })
}

// DirectPost returns a direct message.
func DirectPost(text string, to ...string) client.NewPost {
	return client.NewPost{Text: text, Visibility: social.Direct, To: to}
}

// OwnersOf returns the numbers of the nodes that own an account.
func (s *Simulation) OwnersOf(name string) (owners []int) {
	ring := s.Nodes[0].Store().Ring()
	ids := ring.Owners(ring.PartitionOf(schema.User(testenv.Must(s.As(name, 0).Account(s.T.Context(), "me")).ID).Slot))
	for i, n := range s.Nodes {
		if slices.Contains(ids, n.Name) {
			owners = append(owners, i)
		}
	}
	return owners
}

// Moderate takes an action as mia.
func (s *Simulation) Moderate(node int, n social.NewAction) social.Action {
	s.T.Helper()
	n.Reason = "the rules"
	a, err := s.As("mia", node).Moderate(s.T.Context(), n)
	s.Succeeds(err)
	return a
}

// Publish returns the id of a new post. ReplyTo may be empty.
func (s *Simulation) Publish(i int, who *Account, text, replyTo string, v social.Visibility) string {
	s.T.Helper()
	var p social.Post
	body := map[string]string{"text": text, "visibility": string(v)}
	if replyTo != "" {
		body["reply_to"] = replyTo
	}
	s.Expect(http.StatusCreated, i, who, "POST", "/v1/posts", body, &p)
	return p.ID
}
