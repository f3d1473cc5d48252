package join

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"grapevine/node/config"
	"grapevine/services/platform/secrets"
)

// Greeting begins a connection to the gossip port on which a token is redeemed. TLS follows, and then a request and a reply in JSON.
const Greeting = "grapevine: a new machine asks to join (v1)\r\n"

const (
	connectTimeout  = 3 * time.Second
	exchangeTimeout = 10 * time.Second
	// Each address is tried up to rounds times.
	rounds     = 3
	roundPause = time.Second
	maxRequest = 8 << 10
	maxReply   = 1 << 20
)

type request struct {
	Token string `json:"token"`
	// Attempt is random. It lets a machine ask again when a reply is lost.
	Attempt string `json:"attempt"`
}

type reply struct {
	Grant   *Grant   `json:"grant,omitempty"`
	Refusal *Refusal `json:"refusal,omitempty"`
	Error   string   `json:"error,omitempty"` // another node, or a later attempt, may succeed
}

// Grant is what a token is exchanged for.
type Grant struct {
	Secret   secrets.Secret `json:"secret"`
	Settings config.Stored  `json:"settings"`
}

// Dial connects to an address, like net.Dialer.DialContext.
type Dial func(ctx context.Context, network, address string) (net.Conn, error)

// ErrUnavailable is wrapped by the error of Redeem if no node could decide.
var ErrUnavailable = errors.New("no node could accept the join token")

var errStranger = errors.New("it has another secret, or is in another cluster")

// Redeem asks the nodes in a token for the secret. The error is a Refusal, or wraps ErrUnavailable.
func Redeem(ctx context.Context, t Token, dial Dial) (Grant, error) {
	asking := request{Token: t.Encode(), Attempt: rand.Text()}
	for round := 1; ; round++ {
		var failures error
		isRecognized := false
		for _, addr := range t.Addrs {
			r, err := ask(ctx, dial, addr, t.Pin, asking)
			switch {
			case err != nil:
			case r.Grant != nil:
				return *r.Grant, nil
			case r.Refusal != nil:
				return Grant{}, r.Refusal
			default:
				isRecognized, err = true, errors.New(r.Error)
			}
			failures = errors.Join(failures, fmt.Errorf("  %s: %w", addr, err))
		}
		if !isRecognized && errors.Is(failures, errStranger) {
			return Grant{}, &Refusal{"the join token is no longer valid: the cluster's secret has been rotated, or another cluster runs at its addresses", newToken}
		}
		if round == rounds {
			return Grant{}, fmt.Errorf("%w:\n%w", ErrUnavailable, failures)
		}
		select {
		case <-time.After(roundPause):
		case <-ctx.Done():
			return Grant{}, fmt.Errorf("%w: %w", ErrUnavailable, ctx.Err())
		}
	}
}

// ask sends the token only after the other end has proved that it has the pinned key.
func ask(ctx context.Context, dial Dial, addr string, pin [16]byte, asking request) (r reply, _ error) {
	connecting, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	raw, err := dial(connecting, "tcp", addr)
	if err != nil {
		return r, err
	}
	defer raw.Close()
	_ = raw.SetDeadline(time.Now().Add(exchangeTimeout))
	if _, err := io.WriteString(raw, Greeting); err != nil {
		return r, err
	}
	conn := tls.Client(raw, &tls.Config{
		MinVersion:         tls.VersionTLS13,
		InsecureSkipVerify: true, // the pin replaces authorities, names and dates
		VerifyConnection: func(state tls.ConnectionState) error {
			if pinOf(state.PeerCertificates[0].PublicKey) != pin {
				return errStranger
			}
			return nil
		},
	})
	if err := conn.HandshakeContext(connecting); err != nil {
		return r, err
	}
	if err := json.NewEncoder(conn).Encode(asking); err != nil {
		return r, err
	}
	return r, json.NewDecoder(io.LimitReader(conn, maxReply)).Decode(&r)
}
