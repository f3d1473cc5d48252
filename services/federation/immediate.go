package federation

import (
	"context"
	"errors"
	"time"

	"grapevine/crdt/hlc"
	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// The first attempt at a usual activity is made before its 202, so its job is stored only if that attempt does not finish it.

// immediateTimeout limits that attempt.
const immediateTimeout = 2 * time.Second

// errQueue says that an activity needs the queue.
var errQueue = errors.New("the activity must wait for its turn, or for another server")

// isUsual reports whether an activity can often be applied without a request to another server.
func isUsual(a *activitypub.Object) bool {
	return a.Is("Create", "Update", "Delete", "Like", "Announce", "Undo") && a.Object.Ref() != a.Actor && a.Sync == activitypub.Sync{}
}

// finishedAtOnce reports whether the leader of a job's account has finished it. After any failure it may have done a part, which is safe to repeat.
func (c inbox) finishedAtOnce(ctx context.Context, j job) bool {
	ctx, cancel := context.WithTimeout(ctx, immediateTimeout)
	defer cancel()
	return c.atLeader != nil && c.cfg.Steady() && c.atLeader(ctx, schema.User(j.Actor).Slot, schema.Document(j)) == nil
}

// Attempt makes the first attempt at a job that is not stored, on the node that runs the jobs of its account. Unless it returns nil, the
// caller must store the job.
func (s *Service) Attempt(ctx context.Context, encoded []byte) error {
	j, err := schema.DecodeDocumentValue[job](encoded)
	if err != nil {
		return err
	}
	if !s.cfg.Steady() {
		return errQueue
	}
	unlock, err := s.worker.turns.lock(ctx, j.Actor)
	if err != nil {
		return errQueue
	}
	defer unlock()
	ctx, abandon := context.WithCancel(store.WithSession(ctx, &store.Request{Brief: true}))
	defer abandon()
	c, err := s.open(ctx)
	if err != nil {
		return err
	}
	if waiting, err := c.rows.Count(ctx, schema.Of(schema.FamilyFederationJob, j.Actor, "", false, 1)); waiting > 0 || err != nil {
		return errQueue
	}
	c.abandon = abandon
	err = guarded(ctx, func(ctx context.Context) error {
		return s.worker.within(c).work(ctx, j, attempt{created: hlc.At(s.cfg.Now())})
	})
	if _, mayArrive := errors.AsType[missing](err); mayArrive || isUnreachable(err) || unlessRefused(err) != nil || ctx.Err() != nil {
		return errQueue
	}
	return nil
}

// turns has the locks for Attempt, by slot.
type turns []chan struct{}

func newTurns() turns {
	t := make(turns, 1024)
	for i := range t {
		t[i] = make(chan struct{}, 1)
	}
	return t
}

func (t turns) lock(ctx context.Context, account string) (unlock func(), _ error) {
	turn := t[int(schema.User(account).Slot)%len(t)]
	select {
	case turn <- struct{}{}:
		return func() { <-turn }, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// workInTurn is work for a stored job. It waits for an Attempt that may have caused the job; later ones see the job.
func (c worker) workInTurn(ctx context.Context, j job, a attempt) error {
	if social.IsRemote(j.Actor) {
		unlock, err := c.turns.lock(ctx, j.Actor)
		if err != nil {
			return err
		}
		unlock()
	}
	return c.work(ctx, j, a)
}
