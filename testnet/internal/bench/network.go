package bench

import (
	"bytes"
	"context"
	"crypto"
	"crypto/rsa"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"grapevine/node/ops/loadgen"
	"grapevine/services/federation/activitypub"
	"grapevine/testnet/fediverse"
)

const (
	// ownDomain is the domain of every measured server.
	ownDomain = "bench.example"
	// accountsEach is the number of accounts on a mock server.
	accountsEach = 10
	// slowReply is how long a slow server takes. A dead one never answers.
	slowReply = 5 * time.Second
)

// Network is a mock fediverse on loopback. While it is troubled, a tenth of its servers are slow and a tenth dead.
type Network struct {
	loopback *fediverse.Loopback
	roots    string
	servers  []*mockServer
	troubled atomic.Bool
	awaited  atomic.Pointer[arrivals]
}

type mockServer struct {
	*fediverse.Server
	accounts       []*fediverse.Account
	isSlow, isDead bool
}

// NewNetwork starts some servers. It writes their certificate into dir.
func NewNetwork(dir string, servers int) (*Network, error) {
	authority, err := fediverse.NewAuthority(dir)
	if err != nil {
		return nil, err
	}
	n := &Network{loopback: fediverse.NewLoopback(authority), roots: authority.File}
	n.await("")
	for i := range servers {
		s := &mockServer{isSlow: i%10 == 3, isDead: i%10 == 7}
		if s.Server, err = n.loopback.Listen(); err != nil {
			return nil, errors.Join(err, n.Close())
		}
		for j := range accountsEach {
			a := s.NewAccount(fmt.Sprint("user", j))
			a.Publish(withContext(a.Actor))
			s.accounts = append(s.accounts, a)
		}
		n.loopback.Serve(s.Host, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { n.serve(s, w, r) }))
		n.servers = append(n.servers, s)
	}
	return n, nil
}

// Env returns the variables with which a node can federate with the network.
func (n *Network) Env() []string {
	return []string{"SSL_CERT_FILE=" + n.roots, "GRAPEVINE_PUBLIC_URL=https://" + ownDomain, "GRAPEVINE_WEBHOOK_ALLOW_PRIVATE=true"}
}

// Close stops the servers.
func (n *Network) Close() error { return n.loopback.Close() }

// serve verifies no signatures, since the network shares its cores with what it measures.
func (n *Network) serve(s *mockServer, w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	switch troubled := n.troubled.Load(); {
	case troubled && s.isDead:
		<-r.Context().Done()
		return
	case troubled && s.isSlow && loadgen.Pause(r.Context(), slowReply) != nil:
		return
	case r.Method == http.MethodGet:
		s.ServeHTTP(w, r)
		return
	}
	if a := n.awaited.Load(); bytes.Contains(body, a.text) {
		a.add(s, body)
	}
	w.WriteHeader(http.StatusAccepted)
}

// arrivals records the activities with a text that reach the servers.
type arrivals struct {
	text []byte

	mu       sync.Mutex
	byServer map[*mockServer][]received
}

type received struct {
	at   time.Time
	body []byte
}

// await starts to record the activities with a text, instead of any others.
func (n *Network) await(text string) *arrivals {
	a := &arrivals{text: []byte(text), byServer: map[*mockServer][]received{}}
	n.awaited.Store(a)
	return a
}

func (a *arrivals) add(s *mockServer, body []byte) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.byServer[s] = append(a.byServer[s], received{time.Now(), body})
}

func (a *arrivals) at(s *mockServer) []received {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.byServer[s]
}

// wait waits until each of some servers has got a number of activities, or the context ends. It returns
// how many servers have, and when the last of them had.
func (a *arrivals) wait(ctx context.Context, servers []*mockServer, each int) (reached int, last time.Time) {
	for _, s := range servers {
		for len(a.at(s)) < each {
			if loadgen.Pause(ctx, 50*time.Millisecond) != nil {
				break
			}
		}
		if got := a.at(s); len(got) >= each {
			if reached++; got[each-1].at.After(last) {
				last = got[each-1].at
			}
		}
	}
	return reached, last
}

func withContext(d fediverse.Doc) fediverse.Doc {
	d["@context"] = []string{"https://www.w3.org/ns/activitystreams", "https://w3id.org/security/v1"}
	return d
}

// signed encodes the request with which an account posts an activity to an inbox.
func signed(from *fediverse.Account, inbox string, activity fediverse.Doc) []byte {
	r := from.Sign(inbox, fediverse.JSON(withContext(activity)))
	r.Header["content-type"] = activitypub.MediaType
	delete(r.Header, "host")
	var b bytes.Buffer
	fmt.Fprintf(&b, "POST %s HTTP/1.1\r\nHost: %s\r\nContent-Length: %d\r\n", strings.TrimPrefix(inbox, "https://"+ownDomain), ownDomain, len(r.Body))
	for name, value := range r.Header {
		fmt.Fprintf(&b, "%s: %s\r\n", name, value)
	}
	return asApp(append(append(b.Bytes(), "\r\n"...), r.Body...))
}

// rsaRates returns how many signatures one core makes and verifies in a second.
func rsaRates(d time.Duration) (signs, verifies float64, err error) {
	key, digest := fediverse.Key(), sha256.Sum256(nil)
	var signature []byte
	rate := func(do func()) float64 {
		n, begun := 0, time.Now()
		for ; err == nil && time.Since(begun) < d; n++ {
			do()
		}
		return float64(n) / time.Since(begun).Seconds()
	}
	signs = rate(func() { signature, err = rsa.SignPKCS1v15(nil, key, crypto.SHA256, digest[:]) })
	verifies = rate(func() { err = rsa.VerifyPKCS1v15(&key.PublicKey, crypto.SHA256, digest[:], signature) })
	return signs, verifies, err
}
