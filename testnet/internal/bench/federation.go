package bench

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/url"
	"os/exec"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"grapevine/node/client"
	"grapevine/node/ops/loadgen"
	"grapevine/services/federation/activitypub"
	"grapevine/services/social"
	"grapevine/testnet/fediverse"
	"grapevine/testnet/internal/peers"
)

const (
	goalFederation = 10.0 // work in a second of CPU time on one node, relative to GoToSocial
	// notesEach is the number of posts that a server sends in a round, with one like.
	notesEach = 4
	// reachTimeout limits the wait for a post, and setupTimeout that for a step of the preparation.
	reachTimeout, setupTimeout = 3 * time.Minute, 20 * time.Minute
)

// federated is a measured server with one member. All accounts of the network follow the member, who
// follows one on each server.
type federated struct {
	*target
	name, token, actor string
	followed           map[*mockServer]string // their ids on this server
	follows            float64                // per second
	// By round:
	accepted, processed, inboxPerCore []float64 // activities per second
	reach, deliveriesPerCore          []float64
}

// federation measures the inbox and the delivery of a post, on every cluster and on GoToSocial.
func (b *bench) federation(ctx context.Context) (err error) {
	var all []*federated
	for _, t := range b.targets {
		f, err := b.federate(ctx, t)
		if err != nil {
			return err
		}
		all = append(all, f)
	}
	defer func() { err = errors.Join(err, b.closePeers()) }()
	peer, err := b.federateGoToSocial(ctx)
	if err != nil {
		return fmt.Errorf("GoToSocial: %w", err)
	} else if peer != nil {
		all = append(all, peer)
	}
	for _, f := range all {
		if err := b.befriend(ctx, f); err != nil {
			return fmt.Errorf("%s: %w", f.Name, err)
		}
	}
	for round := range b.Rounds {
		for _, f := range all {
			b.Say(fmt.Sprintf("%s: round %d", f.Name, round+1))
			if err := b.exchange(ctx, f, false); err != nil {
				return fmt.Errorf("%s: %w", f.Name, err)
			}
		}
	}
	for _, f := range all[:len(b.targets)] {
		if again := *f; b.Profiles != "" {
			if err := b.exchange(ctx, &again, true); err != nil {
				return err
			}
		}
	}
	return b.reportFederation(ctx, all, peer)
}

func (t *target) setFederation(ctx context.Context, mode social.FederationMode) error {
	operator := client.New(t.Nodes[0].URL(), client.WithToken(t.Operator))
	return eventually(ctx, func() error { // not before all nodes are known to be able
		_, err := operator.ChangeSettings(ctx, social.SettingsPatch{Federation: &mode})
		return err
	})
}

// federate turns federation on, and signs the member up.
func (b *bench) federate(ctx context.Context, t *target) (*federated, error) {
	if err := t.setFederation(ctx, social.FederationOpen); err != nil {
		return nil, err
	}
	member, err := client.New(t.Nodes[0].URL()).SignUp(ctx, client.SignUp{Username: unique("star"), Password: "testnet-bench-password"})
	return &federated{target: t, name: member.User.Username, token: member.Session.Token}, err
}

// federateGoToSocial starts GoToSocial with the member. It returns nil if Peers is not set, or the program is missing.
func (b *bench) federateGoToSocial(ctx context.Context) (_ *federated, err error) {
	if !b.Peers {
		return nil, nil
	}
	b.Say("start GoToSocial")
	if b.gts, err = peers.StartGoToSocial(ctx, b.Dir, ownDomain, b.Network.roots); errors.Is(err, exec.ErrNotFound) {
		b.Say("there is no gotosocial in PATH to compare with")
		return nil, nil
	}
	if err == nil {
		err = b.gts.SignUp(ctx, "star")
	}
	if err == nil {
		err = b.gts.ApproveAll(ctx)
	}
	if err != nil {
		return nil, err
	}
	f := &federated{name: "star", target: &target{Cluster: Cluster{Name: "GoToSocial", Nodes: []Node{{Addr: b.gts.Addr, PID: b.gts.PID()}}}, foreign: true}}
	f.token, err = b.gts.LogIn(ctx, "star")
	return f, err
}

// eventually calls try until it succeeds, for half a minute.
func eventually(ctx context.Context, try func() error) error {
	for begun := time.Now(); ; {
		if err := try(); err == nil || time.Since(begun) > 30*time.Second || loadgen.Pause(ctx, 100*time.Millisecond) != nil {
			return err
		}
	}
}

// ask sends a request of the member to a node.
func (f *federated) ask(addr, method, path string, body []byte, into any) error {
	c := &conn{addr: addr}
	defer c.close()
	request := bytes.Replace(render(method, path, f.token, body), []byte("Host: "+host), []byte("Host: "+ownDomain), 1)
	if _, err := c.call(asApp(request)); err != nil {
		return fmt.Errorf("%s %s: %w", method, path, err)
	}
	return c.decode(into)
}

// befriend makes the follows in both directions.
func (b *bench) befriend(ctx context.Context, f *federated) error {
	servers, addr := b.Network.servers, f.Nodes[0].Addr
	b.Say(fmt.Sprintf("%s: %d accounts follow, and %d are followed", f.Name, accountsEach*len(servers), len(servers)))
	ctx, cancel := context.WithTimeout(ctx, setupTimeout)
	defer cancel()
	var finger struct{ Links []struct{ Rel, Href string } }
	for _, n := range f.Nodes {
		if err := eventually(ctx, func() error {
			return f.ask(n.Addr, "GET", "/.well-known/webfinger?resource=acct:"+f.name+"@"+ownDomain, nil, &finger)
		}); err != nil {
			return err
		}
	}
	for _, link := range finger.Links {
		if link.Rel == "self" {
			f.actor = link.Href
		}
	}
	var follows, accepts [][]byte
	for i := range accountsEach {
		for _, s := range servers {
			follows = append(follows, f.signed(s.accounts[i], "Follow", f.actor))
		}
	}
	answers, begun := b.Network.await(`"Accept"`), time.Now()
	if err := b.deliver(ctx, f, follows); err != nil {
		return err
	}
	if n, _ := answers.wait(ctx, servers, accountsEach); n < len(servers) {
		return fmt.Errorf("only %d servers have had their follows accepted", n)
	}
	f.follows = float64(len(follows)) / time.Since(begun).Seconds()

	requests := b.Network.await(`"Follow"`)
	f.followed = map[*mockServer]string{}
	for _, s := range servers {
		var account struct{ ID string }
		err := f.ask(addr, "GET", "/api/v1/accounts/lookup?acct="+url.QueryEscape(s.accounts[0].Address), nil, &account)
		if err == nil {
			err = f.ask(addr, "POST", "/api/v1/accounts/"+account.ID+"/follow", []byte("{}"), &struct{}{})
		}
		if err != nil {
			return err
		}
		f.followed[s] = account.ID
	}
	if n, _ := requests.wait(ctx, servers, 1); n < len(servers) {
		return fmt.Errorf("only %d servers have got a Follow", n)
	}
	for _, s := range servers {
		follow, err := activitypub.Parse(requests.at(s)[0].body)
		if err != nil {
			return err
		}
		accepts = append(accepts, f.signed(s.accounts[0], "Accept", fediverse.Doc{"id": follow.ID, "type": "Follow", "actor": f.actor, "object": s.accounts[0].URI}))
	}
	if err := b.deliver(ctx, f, accepts); err != nil {
		return err
	}
	_, err := f.awaitIdle(ctx, min(2*b.Duration, reviewTime))
	return err
}

func (f *federated) signed(from *fediverse.Account, kind string, object any) []byte {
	activity := from.Activity(kind, object)
	if activity["to"] = f.actor; kind == "Create" || kind == "Announce" {
		activity["to"], activity["cc"] = activitypub.Public, from.Followers
	}
	return signed(from, f.actor+"/inbox", activity)
}

// deliver sends requests to the inbox through all clients. It repeats those that are refused for now.
func (b *bench) deliver(ctx context.Context, f *federated, requests [][]byte) error {
	clients := connect(b.Clients, f.addrs())
	defer clients.close()
	var next atomic.Int64
	group, ctx := errgroup.WithContext(ctx)
	for _, c := range clients {
		group.Go(func() error {
			for i := next.Add(1); i <= int64(len(requests)); i = next.Add(1) {
				if _, err := c.insist(ctx, requests[i-1]); err != nil {
					return fmt.Errorf("the inbox: %w", err)
				}
			}
			return nil
		})
	}
	return group.Wait()
}

// status is a post in Mastodon's API.
type status struct {
	ID, URI, Content string
	Likes            int `json:"favourites_count"`
}

// publish has the member post. It returns how many of some servers the post has reached, and in what time.
func (b *bench) publish(ctx context.Context, f *federated, servers []*mockServer) (post status, reached int, took time.Duration, _ error) {
	mark := rand.Text()
	arrived, begun := b.Network.await(mark), time.Now()
	if err := f.ask(f.Nodes[0].Addr, "POST", "/api/v1/statuses", fmt.Appendf(nil, `{"status":%q,"visibility":"public"}`, text(0)+" "+mark), &post); err != nil {
		return post, 0, 0, err
	}
	ctx, cancel := context.WithTimeout(ctx, reachTimeout)
	defer cancel()
	reached, last := arrived.wait(ctx, servers, 1)
	return post, reached, last.Sub(begun), nil
}

// exchange is a round. The member posts while all servers are well. Then those that are not dead send posts and likes.
func (b *bench) exchange(ctx context.Context, f *federated, isProfiled bool) error {
	// cost runs a step, and returns its CPU time in seconds, with what the nodes do afterwards.
	cost := func(name string, step func() error) (float64, error) {
		before, err := f.awaitIdle(ctx, idleStep)
		if err == nil && isProfiled {
			err = b.profile(ctx, f.target, &series{name: b.label(name, f.target), run: func(context.Context, time.Duration) (o loadgen.Outcome, _ error) { return o, step() }})
		} else if err == nil {
			err = step()
		}
		if err != nil {
			return 0, err
		}
		after, err := f.quiet(ctx, min(b.Duration, tidyTime), drainTimeout)
		return max(after.cpu-before.cpu, 0.01), err // the kernel counts no less
	}
	servers := b.Network.servers
	var post status
	cpu, err := cost("deliveries", func() error {
		made, reached, took, err := b.publish(ctx, f, servers)
		if post, f.reach = made, append(f.reach, took.Seconds()); err == nil && reached < len(servers) {
			err = fmt.Errorf("a post has reached only %d servers in %s", reached, reachTimeout)
		}
		return err
	})
	if err != nil {
		return err
	}
	f.deliveriesPerCore = append(f.deliveriesPerCore, float64(len(servers))/cpu)

	b.Network.troubled.Store(true)
	defer b.Network.troubled.Store(false)
	live := slices.DeleteFunc(slices.Clone(servers), func(s *mockServer) bool { return s.isDead })
	requests := f.reactions(live, post)
	n := float64(len(requests))
	cpu, err = cost("activities", func() error {
		begun := time.Now()
		if err := b.deliver(ctx, f, requests); err != nil {
			return err
		}
		f.accepted = append(f.accepted, n/time.Since(begun).Seconds())
		err := f.awaitProcessed(ctx, live, post.ID)
		f.processed = append(f.processed, n/time.Since(begun).Seconds())
		return err
	})
	f.inboxPerCore = append(f.inboxPerCore, n/cpu)
	return err
}

// reactions returns the requests with which servers send posts that contain the id of a post, and then like that.
func (f *federated) reactions(from []*mockServer, to status) (requests [][]byte) {
	for i := range notesEach {
		for _, s := range from {
			requests = append(requests, f.signed(s.accounts[0], "Create", s.accounts[0].Note(fmt.Sprintf("<p>%s %s</p>", text(i), to.ID))))
		}
	}
	for _, s := range from {
		requests = append(requests, f.signed(s.accounts[0], "Like", to.URI))
	}
	return requests
}

// awaitProcessed waits until a post has the likes of some servers, and a sample of them has its posts stored.
func (f *federated) awaitProcessed(ctx context.Context, servers []*mockServer, id string) error {
	ctx, cancel := context.WithTimeout(ctx, setupTimeout)
	defer cancel()
	begun := time.Now()
	await := func(path string, into any, isComplete func() bool) error {
		for {
			if err := f.ask(f.Nodes[0].Addr, "GET", path, nil, into); err != nil || isComplete() {
				return err
			}
			if err := loadgen.Pause(ctx, max(50*time.Millisecond, time.Since(begun)/50)); err != nil {
				return fmt.Errorf("%s lacks what was sent: %w", path, err)
			}
		}
	}
	var post status
	err := await("/api/v1/statuses/"+id, &post, func() bool { return post.Likes == len(servers) })
	for i := len(servers) - 1; i >= 0 && err == nil; i -= 1 + len(servers)/20 {
		var posts []status
		err = await(fmt.Sprintf("/api/v1/accounts/%s/statuses?limit=%d", f.followed[servers[i]], notesEach), &posts, func() bool {
			return len(posts) == notesEach && !slices.ContainsFunc(posts, func(p status) bool { return !strings.Contains(p.Content, id) })
		})
	}
	return err
}

// reportFederation reports the rounds. It measures a post to the troubled network last, since that leaves retries behind.
func (b *bench) reportFederation(ctx context.Context, all []*federated, peer *federated) error {
	signs, verifies, err := rsaRates(min(b.Duration, time.Second))
	if err != nil {
		return err
	}
	b.report.add(Line{What: "RSA-2048 signatures made by one core", Value: signs, Unit: "1/s"})
	b.report.add(Line{What: "RSA-2048 signatures verified by one core", Value: verifies, Unit: "1/s"})
	b.Network.troubled.Store(true)
	defer b.Network.troubled.Store(false)
	healthy := slices.DeleteFunc(slices.Clone(b.Network.servers), func(s *mockServer) bool { return s.isDead || s.isSlow })
	for _, f := range all {
		add := func(what, unit string, rounds []float64) {
			b.report.add(Line{What: f.Name + ": " + what, Value: loadgen.Median(rounds), Unit: unit})
		}
		addPerCore := func(what string, limit float64, of func(*federated) []float64) {
			l := Line{What: f.Name + ": " + what + " per second of CPU time", Value: loadgen.Median(of(f)), Unit: "1/s"}
			if l.Note = fmt.Sprintf("%.0f%% of the RSA rate", 100*l.Value/limit); peer != nil && f != peer {
				if l.Ratio, l.Of = l.Value/loadgen.Median(of(peer)), peer.Name; len(f.Nodes) == 1 {
					l.Goal, l.Met = atLeast(goalFederation), l.Ratio >= goalFederation
				}
			}
			b.report.add(l)
		}
		add("follows by unknown accounts answered", "1/s", []float64{f.follows})
		add("activities accepted", "1/s", f.accepted)
		add("activities processed", "1/s", f.processed)
		addPerCore("activities", verifies, func(f *federated) []float64 { return f.inboxPerCore })
		addPerCore("deliveries", signs, func(f *federated) []float64 { return f.deliveriesPerCore })
		add("a post reaches all servers", "s", f.reach)
		_, reached, took, err := b.publish(ctx, f, healthy)
		if err != nil {
			return err
		}
		if add("it reaches the healthy ones while others are slow or dead", "s", []float64{took.Seconds()}); reached < len(healthy) {
			l := &b.report.Lines[len(b.report.Lines)-1]
			l.Value, l.Note, l.Met = reachTimeout.Seconds(), fmt.Sprintf("only %d of %d by then", reached, len(healthy)), f == peer
		}
		b.show()
	}
	return nil
}
