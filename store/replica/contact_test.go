package replica_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"grapevine/store"
	"grapevine/store/transact"
)

// silence makes the first node's messages wait, without its failure detector noticing, and lets its calls time out.
func (c *cluster) silence() {
	c.net.Pause(id(0))
	time.Sleep(2500 * time.Millisecond)
}

func TestANodeWhoseCallsGetNoReplyStoresNothing(t *testing.T) {
	t.Parallel()
	simulate(t, 3, lan, func(c *cluster) {
		c.silence()
		if _, err := c.on(id(0)).Write(c.t.Context(), put(key(1, "row"), "v")); !errors.Is(err, store.ErrAlone) {
			c.t.Fatalf("the write gives %v", err)
		}
		c.net.Resume(id(0))
		c.settle()
		if _, err := c.on(id(0)).Get(c.t.Context(), key(1, "row")); !errors.Is(err, store.ErrNotFound) {
			c.t.Fatalf("a read gives %v", err)
		}
	})
}

func TestATransactionRunsAgainOnceItsNodeHasRegainedContact(t *testing.T) {
	t.Parallel()
	simulate(t, 3, lan, func(c *cluster) {
		c.silence()
		back := time.Now().Add(time.Second)
		time.AfterFunc(time.Until(back), func() { c.net.Resume(id(0)) })
		var decided time.Time
		err := transact.Run(c.t.Context(), 1, func(tx context.Context) error {
			decided = time.Now()
			_, err := c.on(id(0)).Write(tx, put(key(1, "row"), "v"))
			return err
		})
		if err != nil || decided.Before(back) {
			c.t.Fatalf("it has decided %v before the node was back, with the error %v", back.Sub(decided), err)
		}
	})
}
