package moderation

import (
	"context"
	"errors"
	"fmt"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// This file corrects counts that were stored under rules version 2, which included the actions of
// silenced and suspended accounts.

// recountRetry is the pause between attempts of Recount.
const recountRetry = 5 * time.Second

// Recount takes the accounts that an earlier release has silenced or suspended out of counts. It
// returns when the work is done or ctx ends.
func (s *Service) Recount(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(recountRetry):
		}
		if s.recount(ctx) == nil {
			return
		}
	}
}

// recount makes fan-out reprocess each account in the log that is still silenced or suspended. An
// empty setting records that it has run.
func (s *Service) recount(ctx context.Context) error {
	done := schema.Setting("recounted")
	if _, err := s.Rows.Get(ctx, done); !errors.Is(err, store.ErrNotFound) {
		return err
	}
	seen := map[string]bool{}
	for pageReq := (social.PageRequest{Limit: social.MaxPage}); ; {
		page, coverage, err := schema.Documents(ctx, s.Rows, schema.Action(""), pageReq, func(a social.Action) bool {
			return a.Action != social.ActSilence && a.Action != social.ActSuspend
		})
		if err == nil && coverage.Answered < coverage.Asked {
			err = store.ErrUnavailable
		}
		for _, a := range page.Items {
			if err == nil && !seen[a.User] {
				seen[a.User], err = true, s.touch(ctx, a.User)
			}
		}
		if err != nil {
			return fmt.Errorf("recount: %w", err)
		}
		if pageReq.Cursor = page.Next; page.Next == "" {
			break
		}
	}
	if len(seen) == 0 {
		return nil // a new cluster stays empty
	}
	_, err := s.Rows.Write(ctx, store.Write{Mutations: []store.Mutation{{Key: done, Op: store.Put, Value: schema.Document(social.SettingsPatch{})}}})
	return err
}

func (s *Service) touch(ctx context.Context, user string) error {
	rows, err := s.Rows.GetMany(ctx, []store.Key{schema.User(user)})
	if err == nil && schema.StandingOf(rows[0]) != "" {
		_, err = s.Rows.Write(ctx, store.Write{Mutations: []store.Mutation{schema.ReachChanged(user, schema.ReachStanding)}})
	}
	return err
}
