package jobs

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// Pause stops workers from leasing the jobs of one of who's queues, creating the queue if needed.
// Jobs can still be added, and leased jobs can be ended.
func (s *Service) Pause(ctx context.Context, who social.Identity, queue string) error {
	if err := checkUserQueue(who, queue); err != nil {
		return err
	}
	return s.inQueue(ctx, who.User, queue, store.Write{Mutations: []store.Mutation{setPaused(who.User, queue, true)}})
}

// Resume ends a Pause. It does nothing if there is no such queue.
func (s *Service) Resume(ctx context.Context, who social.Identity, queue string) error {
	if err := checkUserQueue(who, queue); err != nil {
		return err
	}
	m := setPaused(who.User, queue, false)
	m.If = store.Always
	if _, err := s.cfg.Rows.Write(ctx, store.Write{Serial: true, Mutations: []store.Mutation{m}}); err != nil {
		return fmt.Errorf("resume queue %s: %w", queue, err)
	}
	return nil
}

func setPaused(user, queue string, paused bool) store.Mutation {
	return schema.Set(schema.Queue(user, queue), schema.Flag(schema.FieldPaused, paused))
}

// DeleteQueue deletes one of who's queues, with its schedules, tokens and jobs. It does nothing if
// there is none. The jobs of a large queue are deleted within seconds.
func (s *Service) DeleteQueue(ctx context.Context, who social.Identity, queue string) error {
	if err := checkQueue(who, queue); err != nil {
		return err
	}
	_, err := s.cfg.Rows.Write(ctx, store.Write{Serial: true, Mutations: []store.Mutation{{Key: schema.Queue(who.User, queue), Op: store.Remove}}})
	if err != nil {
		return fmt.Errorf("delete queue %s: %w", queue, err)
	}
	return nil
}

// inQueue performs a write whose first mutation updates a queue. It creates the queue if needed.
func (s *Service) inQueue(ctx context.Context, user, queue string, w store.Write) error {
	return txn.RunSerial(ctx, user, func(tx context.Context) error {
		ms := slices.Clone(w.Mutations)
		_, err := s.cfg.Rows.Get(tx, ms[0].Key)
		if errors.Is(err, store.ErrNotFound) {
			ms[0].Op, ms[0].If = store.Put, store.IfAbsent
			err = s.checkRoomForQueue(tx, user, queue)
		}
		if err == nil {
			_, err = s.cfg.Rows.Write(tx, store.Write{Serial: true, Mutations: ms})
		}
		return err
	})
}

// present returns a no-op mutation that makes a write fail if the queue does not exist.
func present(user, queue string) store.Mutation { return schema.Set(schema.Queue(user, queue)) }

func (s *Service) checkRoomForQueue(ctx context.Context, user, queue string) error {
	n, err := s.cfg.Rows.Count(ctx, schema.Of(schema.FamilyQueue, user, "", false, social.MaxQueues))
	if err == nil && n >= social.MaxQueues && !isBuiltin(queue) {
		return social.Errorf(social.Conflict, "you have reached the limit of %d queues; use one of them, or delete one", n).
			WithCode(social.CodeLimitReached)
	}
	return err
}
