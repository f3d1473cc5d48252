package join

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net"
	"slices"
	"sync"
	"time"

	"grapevine/node/apitypes"
	"grapevine/node/config"
	"grapevine/p2p"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/secrets"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/ring"
)

const (
	defaultTTL = time.Hour
	// MaxTTL is the longest time for which a token is valid.
	MaxTTL   = 7 * 24 * time.Hour
	maxAddrs = 5
)

// Config configures a Server. All fields are required.
type Config struct {
	Rows store.Rows
	// View returns the ring, which is nil until the node has joined.
	View      func() *ring.View
	Secrets   *secrets.Keyring
	Settings  func() config.Stored
	Transport p2p.Transport
	Members   p2p.Members
	Now       func() time.Time
	Log       *slog.Logger
}

// Server is a node's side of joining. It is safe for concurrent use.
type Server struct {
	cfg   Config
	mu    sync.Mutex
	votes []vote // the latest last
}

// NewServer returns a Server that answers other nodes.
func NewServer(cfg Config) *Server {
	s := &Server{cfg: cfg}
	cfg.Transport.Handle(protoVote, s.answer)
	return s
}

var errRotating = social.Errorf(social.Conflict, "the cluster's secret is being rotated, which ends all join tokens; make one when that has finished")

// Issue returns a new token. It writes nothing.
func (s *Server) Issue(in apitypes.NewJoinToken) (apitypes.JoinToken, error) {
	view, keys, self := s.cfg.View(), s.cfg.Secrets.Load(), s.cfg.Transport.Self()
	switch {
	case in.TTLSeconds < 0 || in.TTLSeconds > int(MaxTTL.Seconds()):
		return apitypes.JoinToken{}, social.InvalidField("ttl_s", "must be 1 to %.0f, which is a week", MaxTTL.Seconds())
	case view == nil:
		return apitypes.JoinToken{}, store.ErrUnavailable
	case keys.Other != nil:
		return apitypes.JoinToken{}, errRotating
	}
	t := Token{Cluster: view.Cluster().ID, Issuer: self.Short(), Expires: s.cfg.Now().Add(cmp.Or(time.Duration(in.TTLSeconds)*time.Second, defaultTTL)).Unix()}
	rand.Read(t.ID[:])
	t.Pin = pinOf(serverKey(keys.Current(), t.Cluster).Public())
	t.MAC = t.mac(keys.Current())
	for _, m := range s.cfg.Members.Members() {
		if m.ID == self {
			t.Addrs = slices.Insert(t.Addrs, 0, m.Addrs.Gossip)
		} else if m.Alive && !m.Edge {
			t.Addrs = append(t.Addrs, m.Addrs.Gossip)
		}
	}
	t.Addrs = t.Addrs[:min(len(t.Addrs), maxAddrs)]
	return apitypes.JoinToken{Token: t.Encode(), ExpiresAt: time.Unix(t.Expires, 0).UTC(), Addresses: t.Addrs}, nil
}

// Serve answers a connection from which the Greeting has been read. The caller closes it.
func (s *Server) Serve(ctx context.Context, raw net.Conn) {
	ctx, cancel := context.WithTimeout(ctx, exchangeTimeout)
	defer cancel()
	view, keys := s.cfg.View(), s.cfg.Secrets.Load()
	if view == nil {
		return
	}
	key := serverKey(keys.Current(), view.Cluster().ID)
	certificate, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{}, &x509.Certificate{}, key.Public(), key)
	if err != nil {
		s.cfg.Log.Error("cannot accept join tokens", "error", err)
		return
	}
	conn := tls.Server(raw, &tls.Config{
		MinVersion: tls.VersionTLS13, SessionTicketsDisabled: true, Certificates: []tls.Certificate{{Certificate: [][]byte{certificate}, PrivateKey: key}},
	})
	_ = raw.SetDeadline(time.Now().Add(connectTimeout))
	var in request
	if json.NewDecoder(io.LimitReader(conn, maxRequest)).Decode(&in) != nil {
		return
	}
	var out reply
	if err := s.admit(ctx, in, view, keys); err == nil {
		s.cfg.Log.Info("a machine has used a join token, and gets the cluster secret", "from", raw.RemoteAddr())
		out.Grant = &Grant{keys.Current(), s.cfg.Settings()}
	} else if !errors.As(err, &out.Refusal) {
		out.Error = err.Error()
	}
	_ = raw.SetDeadline(time.Now().Add(connectTimeout))
	_ = json.NewEncoder(conn).Encode(out) // the machine asks again
}

// admit checks a token, and records its use.
func (s *Server) admit(ctx context.Context, in request, view *ring.View, keys *secrets.Set) error {
	t, err := Parse(in.Token)
	switch expires := time.Unix(t.Expires, 0).UTC(); {
	case err != nil:
		return err
	case !t.IsFor(keys.Current()) || t.Cluster != view.Cluster().ID || in.Attempt == "":
		return &Refusal{"the join token is not valid: this cluster has not issued it", newToken}
	case s.cfg.Now().After(expires):
		return &Refusal{"the join token expired at " + expires.Format(time.RFC3339), newToken}
	case keys.Other != nil:
		return errRotating
	}
	if err := s.poll(ctx, view, t.Issuer, nil); err != nil { // so that a minority does not spend it
		return err
	}
	key, attempt := schema.JoinTokenUse(t.Cluster, hex.EncodeToString(t.ID[:])), sha256.Sum256([]byte(in.Attempt))
	err = txn.RunSerial(ctx, social.Operators, func(tx context.Context) error {
		rows, err := s.cfg.Rows.GetMany(tx, []store.Key{key})
		if err != nil {
			return err
		}
		if use, isUsed := rows[0].Last(); isUsed && !bytes.Equal(use.Value, attempt[:]) {
			return errUsed
		}
		_, err = s.cfg.Rows.Write(tx, store.Write{Mutations: []store.Mutation{{Key: key, Op: store.Put, Value: attempt[:]}}})
		return err
	})
	if err != nil {
		return err
	}
	return s.poll(ctx, view, t.Issuer, slices.Concat(t.ID[:], attempt[:]))
}
