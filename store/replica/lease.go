package replica

import (
	"context"
	"errors"
	"time"

	"grapevine/store"
	"grapevine/store/fault"
	"grapevine/store/transact"
)

// errExpired means that a write was not applied, because its lease had ended before it got its timestamp.
var errExpired = errors.New("replica: the lease of the write has ended")

// withLease calls write with the end of the request's lease, which is zero for no limit, and with its length. If that
// was too short, it calls it once more with a longer one. A transaction from before this node was last out of contact
// conflicts instead, so that it takes the time again.
func (wp *writePath) withLease(
	ctx context.Context, w store.Write, write func(until time.Time, length time.Duration) (store.Receipt, error),
) (receipt store.Receipt, err error) {
	lease := store.LeaseOf(ctx)
	if fault.IgnoreLease.IsOn() {
		lease = nil
	}
	for _, length := range [...]time.Duration{store.LeaseTime, writeAttempt} {
		var until time.Time
		if lease == nil {
			length = 0
		} else if until, err = lease(ctx, length); err != nil {
			return store.Receipt{}, err
		}
		if transact.Of(ctx).BeganBefore(w.Mutations[0].Key.Slot, wp.inContactSince()) {
			return store.Receipt{}, store.ErrConflict
		}
		if receipt, err = write(until, length); !errors.Is(err, errExpired) {
			return receipt, err
		}
	}
	return receipt, store.ErrOverloaded
}

// resumeTime is long enough to notice which clients have closed their connections during a pause.
const resumeTime = 200 * time.Millisecond

// AwaitResumed waits briefly if the process has just been paused.
func (lc *localCopies) AwaitResumed(ctx context.Context) {
	lc.checkPause()
	if wait := time.Duration(lc.heartbeat.resumed.Load()) - time.Since(lc.started); wait > 0 {
		sleep(ctx, wait)
	}
}
