package node

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/fxamacker/cbor/v2"

	"grapevine/node/routing"
	"grapevine/p2p"
	"grapevine/services/accounts/users"
)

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
