package node

import (
	"context"
	"fmt"
	"log/slog"

	"cmp"
	"slices"
	"time"

	"github.com/fxamacker/cbor/v2"

	"grapevine/node/outbound/mail"
	"grapevine/node/routing"
	"grapevine/p2p"
	"grapevine/services/accounts/graph"
	"grapevine/services/accounts/oauth"
	"grapevine/services/accounts/users"
)

// accountParts adds the members and their relations.
type accountParts struct {
	platformParts
	users  *users.Service
	graph  *graph.Service
	oauth  *oauth.Service
	mailer mail.Worker
}

func (n *Node) buildAccounts(p platformParts) (a accountParts, err error) {
	a.platformParts = p
	signUps, exemptsPrivate := n.cfg.SignUpLimit()
	a.users, err = users.New(users.Config{
		Rows: n.store, Secrets: n.secrets, Now: n.deps.Now, Earliest: n.clock.Earliest, Cache: n.cache,
		Ended: p.logIns.ended, HashCost: n.deps.HashCost, SignUpsPerMinute: signUps, ExemptsPrivate: exemptsPrivate,
		Policy: n.policy, Mail: p.mail, CountGuess: n.shareGuesses(p.homes), OwnersHaveAll: n.store.OwnersHaveAll,
		MembersOnly: n.policy.MembersOnly, HasFederated: n.policy.HasFederated, PublicURL: n.cfg.PublicURL,
		SendsEmail: p.mail.IsOn,
	})
	if err != nil {
		return a, fmt.Errorf("users: %w", err)
	}
	n.schedule(a.users.EncryptFactors())
	a.graph = graph.New(graph.Config{Rows: n.store, Users: a.users, Now: n.deps.Now, Cache: n.cache})
	a.oauth = oauth.New(oauth.Config{Rows: n.store, Users: a.users, Secrets: n.secrets, Now: n.deps.Now})
	a.mailer = mail.Worker{Service: p.mail, Resets: a.users.ResetMessages}
	n.parts.add("mail", until(a.mailer.Run))
	return a, nil
}

// logInsTopic carries the ids of accounts that have had logins revoked.
const logInsTopic = "log-ins"

// logIns tells the parts of all nodes that a login of an account has ended.
type logIns struct {
	topic     p2p.Topic
	log       *slog.Logger
	listeners callbacks[string]
}

func (n *Node) followLogIns() (_ *logIns, err error) {
	l := &logIns{log: n.log}
	l.topic, err = n.deps.Broadcaster.Join(logInsTopic, func(_ p2p.NodeID, user []byte) { l.listeners.call(string(user)) })
	if err != nil {
		return nil, fmt.Errorf("login topic: %w", err)
	}
	n.parts.add("the login topic", l.topic.Close)
	return l, nil
}

func (l *logIns) ended(ctx context.Context, user string) {
	l.listeners.call(user)
	if err := l.topic.Publish(ctx, []byte(user)); err != nil {
		l.log.Debug("could not announce a logout to other nodes", "error", err)
	}
}

// protoGuesses sends a users.Guess to the node that counts it. The reply is how long the client
// must wait.
const protoGuesses = "node/guesses/5"

// shareGuesses returns users.Config.CountGuess. A single node counts the wrong passwords of an
// account or a client, so that using more nodes allows no extra guesses. It is the first owner of
// the id, in name order, that responds. If none responds, this node counts, so that logins work
// wherever accounts can be read.
func (n *Node) shareGuesses(homes *routing.Homes) func(context.Context, users.Guess) (time.Duration, error) {
	counter, self := users.NewGuessCounter(), n.deps.Transport.Self()
	n.deps.Transport.Handle(protoGuesses, func(_ context.Context, _ p2p.NodeID, request []byte) ([]byte, error) {
		var g users.Guess
		if err := cbor.Unmarshal(request, &g); err != nil {
			return nil, fmt.Errorf("decode a guess: %w", err)
		}
		return cbor.Marshal(counter.Count(g))
	})
	return func(ctx context.Context, g users.Guess) (wait time.Duration, _ error) {
		request, err := cbor.Marshal(g)
		if err != nil {
			return 0, err
		}
		owners, _, _ := homes.Of(cmp.Or(g.Account, g.Client))
		slices.Sort(owners) // the same order in every zone
		for _, owner := range owners {
			if owner == self {
				break
			}
			reply, err := homes.Call(ctx, owner, protoGuesses, request, true)
			if err == nil && cbor.Unmarshal(reply, &wait) == nil {
				return wait, nil
			}
			// A client can cancel its request and still read the reply. That must not select a
			// different counter.
			if ctx.Err() != nil {
				return 0, ctx.Err()
			}
		}
		return counter.Count(g), nil
	}
}
