package jobs

import (
	"context"
	"errors"
	"fmt"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// Pause stops workers from leasing the jobs of one of who's queues, creating the queue if needed.
// Jobs can still be added, and leased jobs can be ended.
func (s *Service) Pause(ctx context.Context, who social.Identity, queue string) error {
	if err := checkUserQueue(who, queue); err != nil {
		return err
	}
	return s.inQueue(ctx, who.User, queue, store.Write{Serial: true, Mutations: []store.Mutation{setPaused(who.User, queue, true)}})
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

// inQueue performs a write that requires the queue to exist, creating the queue if needed.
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

// present returns a no-op mutation that makes a write fail if the queue does not exist.
func present(user, queue string) store.Mutation { return schema.Set(schema.Queue(user, queue)) }

// open creates a queue, unless it exists.
func (s *Service) open(ctx context.Context, user, queue string) error {
	n, err := s.cfg.Rows.Count(ctx, schema.Of(schema.FamilyQueue, user, "", false, social.MaxQueues))
	if err != nil {
		return err
	}
	if n >= social.MaxQueues && !isBuiltin(queue) {
		return social.Errorf(social.Conflict, "you have reached the limit of %d queues; use one of them, or delete one", n)
	}
	_, err = s.cfg.Rows.Write(ctx, store.Write{Serial: true, Mutations: []store.Mutation{{Key: schema.Queue(user, queue), Op: store.Put, If: store.IfAbsent}}})
	if errors.Is(err, store.ErrExists) {
		return nil
	}
	return err
}
