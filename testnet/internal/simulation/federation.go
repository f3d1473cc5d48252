package simulation

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"sync"
	"time"

	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/services/social"
	"grapevine/testnet/fediverse"
)

// The cluster's address for other servers.
const (
	domain = "grapevine.example"
	base   = "https://" + domain
)

// There are few of each, because every member needs an RSA key.
var (
	memberNames = [...]string{"ada", "bob"}
	remoteHosts = [...]string{"near.example", "far.example"}
)

// federation is the members who deal with other servers, and those servers.
type federation struct {
	w       *world
	network fediverse.Network
	members []*member
	remotes []*remote
	ctx     context.Context // of the servers' requests
	stop    context.CancelFunc

	// mu guards the following, and the state of members and remotes. Nobody waits while holding it.
	mu       sync.Mutex
	rng      *rand.Rand
	requests int           // that servers have not finished
	written  []*memberPost // or attempted
	// touched has the relations that were begun (false) or ended (true) since the last check. Each happens at
	// most once in that time, because activities do not say which of two is the later.
	touched map[relation]bool
}

// relation is a Follow, Like or Announce, by the URIs of its actor and object.
type relation struct{ kind, actor, object string }

func newFederation(w *world) *federation {
	f := &federation{w: w, rng: rand.New(rand.NewPCG(w.schedule.Seed, 0x666564)), touched: map[relation]bool{}}
	f.ctx, f.stop = context.WithCancel(context.Background())
	f.network.Serve(domain, f)
	for _, name := range memberNames {
		f.members = append(f.members, newMember(w, name))
	}
	for _, host := range remoteHosts {
		f.remotes = append(f.remotes, newRemote(f, host))
	}
	return f
}

// ServeHTTP passes a request to any node, like a load balancer without health checks.
func (f *federation) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	f.w.peersMu.Lock()
	peers := len(f.w.peers)
	f.w.peersMu.Unlock()
	n, life := f.w.peer(1 + f.roll(peers)).running()
	reply := httptest.NewRecorder()
	if n != nil {
		judge := f.w.expectResponse(r, n.ID())
		if n.Handler().ServeHTTP(reply, r); life.Err() == nil {
			judge(reply)
		}
	}
	if n == nil || life.Err() != nil {
		w.WriteHeader(http.StatusBadGateway)
		return
	}
	maps.Copy(w.Header(), reply.Header())
	w.WriteHeader(reply.Code)
	_, _ = reply.Body.WriteTo(w) // it is in memory
}

func (f *federation) roll(n int) int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.rng.IntN(n)
}

func (f *federation) locked(do func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	do()
}

// pause waits for a random time below a limit, and reports whether the run goes on.
func (f *federation) pause(limit time.Duration) bool {
	select {
	case <-time.After(time.Duration(f.roll(int(limit.Milliseconds()))) * time.Millisecond):
		return true
	case <-f.ctx.Done():
		return false
	}
}

// begin turns federation on and signs the members up. Each remote account then has a post, and follows one member.
func (f *federation) begin() {
	defer f.w.speedUp()()
	_, err := f.api(1, config.Secret{1}.OperatorToken()).ChangeSettings(f.ctx, social.SettingsPatch{Federation: new(social.FederationOpen)})
	for i := 0; i < len(f.members) && err == nil; i++ {
		err = f.members[i].signUp(f)
	}
	if err != nil {
		f.w.trace.fail(ServersAgree, "at the beginning: %v", err)
		return
	}
	if failure := f.w.settle(); failure != nil {
		f.w.trace.fail(failure.invariant, "after federation was turned on: %s", failure.detail)
		return
	}
	f.locked(func() {
		for i, r := range f.remotes {
			r.posts(nil, 0)
			r.toggle(relation{"Follow", r.URI, f.members[i].uri})
		}
	})
	f.judge()
}

// api returns a client without a session, which either side of a split can serve.
func (f *federation) api(node int, token string) *client.Client {
	return f.w.web.At("http://"+string(f.w.id(node))).With(client.WithToken(token), client.WithSession(""))
}

// meet returns the member and the remote account of an action.
func (f *federation) meet(a Action) (*member, *remote) {
	return f.members[(max(a.Session, 1)-1)%len(f.members)], f.remotes[(max(a.Row, 1)-1)%len(f.remotes)]
}

// asMember returns the kind of action in which a member does something.
func asMember(do func(*federation, visit) error) func(*world, Action) {
	return func(w *world, a Action) {
		if f := w.federation; f != nil {
			m, r := f.meet(a)
			m.queue <- func() {
				w.trace.event("  %s did %s: error %v", m.name, a.Kind, do(f, visit{m, f.api(a.Node, m.token), r, max(a.N, 0)}))
			}
		}
	}
}

// asRemote returns the kind of action in which a remote account does something. do holds federation.mu.
func asRemote(do func(*remote, *member, int)) func(*world, Action) {
	return func(w *world, a Action) {
		if f := w.federation; f != nil {
			m, r := f.meet(a)
			f.locked(func() { do(r, m, max(a.N, 0)) })
		}
	}
}

// next says whether a relation is to be begun or ended now, and records that. The caller holds f.mu.
func (f *federation) next(r relation, existed bool) (begin, end bool) {
	ended, touched := f.touched[r]
	if !ended {
		f.touched[r] = touched || existed
	}
	return !touched && !existed, !ended && (touched || existed)
}

// pick returns one of the last few of a list, so that actions often meet. It returns the zero value for none.
func pick[T any](all []T, choice int) (one T) {
	if len(all) == 0 {
		return one
	}
	return all[len(all)-1-choice%min(len(all), 3)]
}

// version returns a text that no other version of any post has.
func version(marker string, edits int) string { return fmt.Sprintf("%s version-%d;", marker, edits) }
