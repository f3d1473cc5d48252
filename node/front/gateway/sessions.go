package gateway

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/fxamacker/cbor/v2"

	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/fault"
)

const (
	protoSession = "gateway/session"
	// A write is remembered for between one and two times sessionTime. Every reachable owner has it
	// long before that, and a lost write must not block its account forever.
	sessionTime = 30 * time.Second
	// maxSessions is the maximum number of accounts in one generation of sessions. A session has up
	// to 16 entries of about 20 bytes each.
	maxSessions = 1 << 16
	// maxEarlyRounds is how many writes of a request are shared one by one. The rest go in one message
	// before the reply.
	maxEarlyRounds = 4
)

// sessions remembers the recent writes of accounts, as session tokens. It keeps two generations,
// and drops the previous one when the current one is full or sessionTime old.
type sessions struct {
	mu                sync.Mutex
	current, previous map[string]string
	startedAt         time.Time // of the current generation
}

// rotate starts a new generation if one is due. The caller holds the mutex.
func (s *sessions) rotate() {
	switch age := time.Since(s.startedAt); {
	case age >= 2*sessionTime:
		s.previous, s.current, s.startedAt = nil, map[string]string{}, time.Now()
	case age >= sessionTime:
		s.previous, s.current, s.startedAt = s.current, map[string]string{}, s.startedAt.Add(sessionTime)
	case len(s.current) >= maxSessions:
		s.previous, s.current, s.startedAt = s.current, map[string]string{}, time.Now()
	}
}

// add records the writes in a token.
func (s *sessions) add(account, token string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.rotate()
	if before := s.current[account]; before != "" {
		var both store.Request
		resume(&both, before, token)
		token = both.Token()
	}
	s.current[account] = token
}

// of returns the tokens of an account, the older first. Either may be empty.
func (s *sessions) of(account string) [2]string {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.rotate()
	return [2]string{s.previous[account], s.current[account]}
}

func resume(r *store.Request, tokens ...string) {
	for _, token := range tokens {
		if token != "" {
			_ = r.Resume(token) // a token of a later build is skipped
		}
	}
}

// sessionRequest asks a home node for an account's session, or adds writes to it.
type sessionRequest struct {
	Account string `cbor:"1,keyasint"`
	Written string `cbor:"2,keyasint,omitempty"` // a session token
}

type sessionReply struct {
	Tokens [2]string `cbor:"1,keyasint"`
	// Complete means that the node has been the account's home for long enough to know all its
	// recent writes.
	Complete bool `cbor:"2,keyasint,omitempty"`
}

func (f *forwarder) answerSession(_ context.Context, _ p2p.NodeID, message []byte) ([]byte, error) {
	var in sessionRequest
	if f.decoder.Unmarshal(message, &in) != nil || in.Written != "" && new(store.Request).Resume(in.Written) != nil {
		return nil, declined("the request is malformed")
	}
	if in.Written != "" {
		f.sessions.add(in.Account, in.Written)
		return nil, nil
	}
	_, homes, settled := f.Homes.Of(in.Account)
	return cbor.Marshal(sessionReply{f.sessions.of(in.Account), settled && slices.Contains(homes, f.self)})
}

func (f *forwarder) callSession(ctx context.Context, home p2p.NodeID, request sessionRequest) ([]byte, error) {
	message, err := cbor.Marshal(request)
	if err != nil {
		return nil, err
	}
	return f.Homes.Call(ctx, home, protoSession, message, true)
}

// recallSession makes the request's reads reflect the recent writes of its account. A node that is
// not the account's home fetches them from the home node. If some may be missing, the request reads
// from all reachable owners. It also arranges for the request's own writes to be shared. It fails
// if the session was lost with its home node, and this node has not caught up since.
func (x *Exchange) recallSession() error {
	if x.account == "" || fault.ForgetSession.IsOn() {
		return nil
	}
	f := x.gateway.forwarder
	_, homes, whole := f.Homes.Of(x.account)
	if x.store.Writes && slices.ContainsFunc(homes, func(home p2p.NodeID) bool { return home != f.self }) {
		x.store.OnCommit = x.shareEarly
	}
	x.store.IsSessionOwn = !x.store.HasSession()
	own := f.sessions.of(x.account)
	tokens := own[:]
	if len(homes) > 0 && homes[0] != f.self {
		var theirs sessionReply
		answer, err := f.callSession(x.Request.Context(), homes[0], sessionRequest{Account: x.account})
		whole = whole && err == nil && f.decoder.Unmarshal(answer, &theirs) == nil && theirs.Complete
		tokens = append(tokens, theirs.Tokens[:]...)
	}
	if slices.ContainsFunc(tokens, func(token string) bool { return token != "" }) {
		resume(&x.store, append(tokens, x.store.Token())...) // a full session keeps the last token, which is the client's own
	}
	if x.policy.Stream || fault.TrustNewHome.IsOn() {
		return nil
	}
	if !whole || x.inbound != nil && x.inbound.request.Unsettled {
		x.store.Consistency = store.Everyone
	}
	return f.CatchUp(x.Request.Context(), x.account)
}

// sharing is the state of the calls that add a request's writes to the sessions on other nodes.
type sharing struct {
	mu     sync.Mutex
	sent   sessionRequest // the latest
	rounds int            // how many have been sent
	closed bool           // the reply has begun
	calls  sync.WaitGroup
}

// shareEarly is the request's OnCommit. It sends a write to the home nodes while the store waits for its
// copies, so that both take the same round trip.
func (x *Exchange) shareEarly(write store.Seen) {
	x.sharing.mu.Lock()
	defer x.sharing.mu.Unlock()
	if !x.sharing.closed && x.sharing.rounds < maxEarlyRounds {
		x.store.Record(store.Receipt{Partition: write.Partition, Dot: write.Dot})
		x.sendSession()
	}
}

// shareSession adds the request's writes to the session of its account, here and on its home
// nodes. It must return before the client gets its reply.
func (x *Exchange) shareSession() {
	if x.gateway.forwarder == nil || x.account == "" || !x.policy.Forward {
		return
	}
	x.sharing.mu.Lock()
	x.sharing.closed = true
	x.sendSession()
	x.sharing.mu.Unlock()
	x.sharing.calls.Wait()
}

// sendSession starts to share the request's writes, unless it has done so since the last one. The
// caller holds x.sharing.mu.
func (x *Exchange) sendSession() {
	f, request := x.gateway.forwarder, sessionRequest{x.account, x.store.Written()}
	if request.Written == "" || request == x.sharing.sent {
		return
	}
	x.sharing.sent = request
	x.sharing.rounds++
	f.sessions.add(request.Account, request.Written)
	_, homes, _ := f.Homes.Of(request.Account)
	for _, home := range homes {
		if home == f.self {
			continue
		}
		// An upload may have outlasted the request's timeout.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(x.Request.Context()), x.gateway.cfg.Timeout)
		x.sharing.calls.Go(func() {
			defer cancel()
			// The write succeeds even if this fails. If the home is down, its successor reads from all
			// owners.
			_, _ = f.callSession(ctx, home, request)
		})
	}
}
