package replica

import (
	"context"
	"errors"
	"time"

	"grapevine/store"
	"grapevine/store/fault"
)

// errExpired means that a write was not applied, because its lease had ended before it got its timestamp.
var errExpired = errors.New("replica: the lease of the write has ended")

// withLease calls write with the end of the request's lease, which is zero for no limit, and with its length. If that
// was too short, it calls it once more with a longer one.
func withLease(ctx context.Context, write func(until time.Time, length time.Duration) (store.Receipt, error)) (receipt store.Receipt, err error) {
	lease := store.LeaseOf(ctx)
	if lease == nil || fault.IgnoreLease.IsOn() {
		return write(time.Time{}, 0)
	}
	for _, length := range [...]time.Duration{store.LeaseTime, writeAttempt} {
		var until time.Time
		if until, err = lease(ctx, length); err == nil {
			receipt, err = write(until, length)
		}
		if !errors.Is(err, errExpired) {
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
