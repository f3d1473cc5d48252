package jobs

import (
	"context"
	"errors"
	"fmt"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// Pause keeps workers from leasing the jobs of a queue of who, and makes the queue if there is
// none. Jobs can still be added, and those that are leased can be ended.
func (s *Service) Pause(ctx context.Context, who social.Identity, queue string) error {
	if err := checkOpen(who, queue); err != nil {
		return err
	}
	return s.inQueue(ctx, who.User, queue, store.Write{Serial: true, Mutations: []store.Mutation{setPaused(who.User, queue, true)}})
}

// Resume ends a Pause. It does nothing if there is no such queue.
func (s *Service) Resume(ctx context.Context, who social.Identity, queue string) error {
	if err := checkOpen(who, queue); err != nil {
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

// DeleteQueue deletes a queue of who, with its schedules, tokens and jobs. It does nothing if
// there is none. Jobs of a large queue go within seconds.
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

// inQueue makes a write that fails without a queue, and makes the queue if there is none.
func (s *Service) inQueue(ctx context.Context, user, queue string, w store.Write) error {
	for range addTries {
		_, err := s.cfg.Rows.Write(ctx, w)
		if !errors.Is(err, store.ErrNotFound) {
			return err
		}
		if err := s.open(ctx, user, queue); err != nil {
			return err
		}
	}
	return social.Errorf(social.Overloaded, "the queue is being created and deleted concurrently; try again")
}

// present returns the mutation that changes nothing, but makes a write fail without the queue.
func present(user, queue string) store.Mutation { return schema.Set(schema.Queue(user, queue)) }

// open makes a queue, unless it exists.
func (s *Service) open(ctx context.Context, user, queue string) error {
	n, err := s.cfg.Rows.Count(ctx, schema.Of(schema.FamilyQueue, user, "", false, social.MaxQueues))
	if err != nil {
		return err
	}
	if n >= social.MaxQueues && !isOwn(queue) {
		return social.Errorf(social.Conflict, "you have reached the limit of %d queues; use one of them, or delete one", n)
	}
	_, err = s.cfg.Rows.Write(ctx, store.Write{Serial: true, Mutations: []store.Mutation{{Key: schema.Queue(user, queue), Op: store.Put, If: store.IfAbsent}}})
	if errors.Is(err, store.ErrExists) {
		return nil
	}
	return err
}
