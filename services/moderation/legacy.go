package moderation

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/lookup"
	"grapevine/services/platform/paging"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// This file adds what earlier releases did not store. Under rules version 2, counts included the
// actions of silenced and suspended accounts. Up to rules version 3, there was no list of staff. Up to data format 4,
// suspensions blocked no mailboxes.

// Recount takes the accounts that an earlier release has silenced or suspended out of counts.
func (s *Service) Recount(ctx context.Context) error {
	return s.replay(ctx, "recounted", s.touch, social.ActSilence, social.ActSuspend)
}

// ListStaff adds the moderators and admins of an earlier release to the list of staff.
func (s *Service) ListStaff(ctx context.Context) error {
	return s.replay(ctx, "staff listed", s.recordRole, social.ActRole)
}

// blockSuspendedMailboxes blocks the mailboxes of the accounts that an earlier release has suspended.
func (s *Service) blockSuspendedMailboxes(ctx context.Context) error {
	return s.replay(ctx, "mailboxes blocked", s.blockMailboxes, social.ActSuspend)
}

func (s *Service) blockMailboxes(ctx context.Context, user string) error {
	u, mailbox, err := s.Users.Inspect(ctx, user)
	if err != nil || u.Standing != social.Suspended || hashesOf(mailbox) == nil {
		return unlessMissing(err)
	}
	history, err := lookup.History(ctx, s.Rows, user)
	for _, e := range slices.Backward(history) {
		if e.Action.Action != social.ActSuspend || history.IsUndone(e.ID) {
			continue
		}
		if e.Mailboxes == nil {
			block := schema.Timer{At: s.Now(), Kind: schema.ActionTaken, Subject: e.ID}
			_, err = s.Rows.Write(ctx, store.Write{Mutations: []store.Mutation{schema.Set(schema.Action(e.ID), schema.MailboxesField(hashesOf(mailbox))), block.Put()}})
		}
		break
	}
	return err
}

// replay visits each account that has one of some actions in the log. An empty setting with the given
// name records that it has run.
func (s *Service) replay(ctx context.Context, name string, visit func(ctx context.Context, user string) error, acts ...social.Act) error {
	done := schema.Setting(name)
	if _, err := s.Rows.Get(ctx, done); !errors.Is(err, store.ErrNotFound) {
		return err
	}
	seen := map[string]bool{}
	for pageReq := (social.PageRequest{Limit: social.MaxPage}); ; {
		page, coverage, err := paging.Documents(ctx, s.Rows, schema.Action(""), pageReq, func(a social.Action) bool {
			return !slices.Contains(acts, a.Action)
		})
		if err == nil && coverage.Answered < coverage.Asked {
			err = store.ErrUnavailable
		}
		for _, a := range page.Items {
			if err == nil && !seen[a.User] {
				seen[a.User], err = true, visit(ctx, a.User)
			}
		}
		if err != nil {
			return fmt.Errorf("read the audit log: %w", err)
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

// touch makes fan-out reprocess an account that is still silenced or suspended.
func (s *Service) touch(ctx context.Context, user string) error {
	rows, err := s.Rows.GetMany(ctx, []store.Key{schema.User(user)})
	if err == nil && schema.StandingOf(rows[0]) != "" {
		_, err = s.Rows.Write(ctx, store.Write{Mutations: []store.Mutation{schema.ReachChanged(user, schema.ReachStanding)}})
	}
	return err
}

// recordRole writes the row that lists an account as staff, if it still has a role. Fan-out derives the
// list from it again, which an earlier release did not do.
func (s *Service) recordRole(ctx context.Context, user string) error {
	_, listed, _ := schema.Pair(schema.Role(user))
	rows, err := consistency.GetConfirmed(ctx, s.Rows, schema.User(user), schema.Role(user), listed)
	if err == nil && schema.IsSet(rows[0], schema.FieldRole) && (!rows[1].Exists() || !rows[2].Exists()) {
		_, err = s.Rows.Write(ctx, store.Write{Mutations: []store.Mutation{{Key: schema.Role(user), Op: store.Put}}})
	}
	return err
}
