package announcements

import (
	"context"
	"fmt"
	"strings"
	"time"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// The methods in this file require an admin or the operator.

// All is List for all announcements, including scheduled and ended ones.
func (s *Service) All(ctx context.Context, who social.Identity) ([]social.Announcement, error) {
	if err := s.Admins.CheckAdmin(ctx, who); err != nil {
		return nil, err
	}
	all, err := s.stored(ctx)
	if err != nil {
		return nil, err
	}
	return all, s.complete(ctx, all)
}

// Create publishes or schedules an announcement. It fails with Conflict beyond social.MaxAnnouncements.
func (s *Service) Create(ctx context.Context, who social.Identity, n social.NewAnnouncement) (social.Announcement, error) {
	if err := s.Admins.CheckAdmin(ctx, who); err != nil {
		return social.Announcement{}, err
	}
	once := txn.Once{Rows: s.Rows, Now: s.Now, User: social.Operators, Scope: "announcement " + who.User, Key: n.Key}
	return txn.Perform(ctx, once, s.find, func(remember txn.Remember) (social.Announcement, error) {
		a, err := s.compose(ctx, social.Announcement{ID: schema.NewAnnouncementID(s.Now())}, n)
		if err != nil {
			return a, err
		}
		w := store.Write{Mutations: []store.Mutation{{Key: schema.Announcement(a.ID), Op: store.Put, Fields: []store.FieldValue{schema.AnnouncementField(a)}}}}
		if err := remember(&w, a.ID); err != nil {
			return a, err
		}
		return a, txn.Run(ctx, social.Operators, func(tx context.Context) error {
			switch others, err := s.Rows.Count(tx, schema.Announcements()); {
			case err != nil:
				return fmt.Errorf("count announcements: %w", err)
			case others >= social.MaxAnnouncements:
				return social.Errorf(social.Conflict,
					"the limit of %d announcements has been reached; remove one first", social.MaxAnnouncements).
					WithCode(social.CodeLimitReached)
			}
			return s.Admins.Administer(tx, who, social.ActAnnounce, a.Text, w.Mutations...)
		})
	})
}

// Replace changes the text and the times of an announcement. It keeps its reactions, and stays dismissed.
func (s *Service) Replace(ctx context.Context, who social.Identity, id string, n social.NewAnnouncement) (social.Announcement, error) {
	return txn.Result(ctx, social.Operators, func(tx context.Context) (social.Announcement, error) {
		a, err := s.findAsAdmin(tx, who, id)
		if err != nil {
			return a, err
		}
		if a, err = s.compose(ctx, a, n); err != nil {
			return a, err
		}
		change := schema.Set(schema.Announcement(id), schema.AnnouncementField(a))
		if a.Reactions, err = s.reactions(ctx, id); err != nil {
			return a, err
		}
		return a, s.Admins.Administer(tx, who, social.ActChangeAnnouncement, a.Text, change)
	})
}

// Remove deletes an announcement.
func (s *Service) Remove(ctx context.Context, who social.Identity, id string) error {
	a, err := s.findAsAdmin(ctx, who, id)
	if err != nil {
		return err
	}
	return s.Admins.Administer(ctx, who, social.ActRemoveAnnouncement, a.Text, store.Mutation{Key: schema.Announcement(id), Op: store.Remove, If: store.IfExists})
}

func (s *Service) findAsAdmin(ctx context.Context, who social.Identity, id string) (social.Announcement, error) {
	if err := s.Admins.CheckAdmin(ctx, who); err != nil {
		return social.Announcement{}, err
	}
	return s.find(ctx, id)
}

// compose validates the input, and returns the announcement that replaces old.
func (s *Service) compose(ctx context.Context, old social.Announcement, n social.NewAnnouncement) (social.Announcement, error) {
	now := s.Now().UTC().Truncate(time.Millisecond)
	a := social.Announcement{
		ID: old.ID, Text: strings.TrimSpace(text.Lines(n.Text)), PublishedAt: now, UpdatedAt: now,
		StartsAt: exact(n.StartsAt), EndsAt: exact(n.EndsAt), AllDay: n.AllDay,
	}
	switch {
	case n.PublishAt != nil && n.PublishAt.After(now):
		a.PublishedAt = *exact(n.PublishAt)
	case !old.PublishedAt.IsZero() && old.PublishedAt.Before(now):
		a.PublishedAt = old.PublishedAt
	}
	if err := validate(a); err != nil {
		return a, err
	}
	found := text.Entities(a.Text)
	names := text.NamesOf(found)
	ids, err := consistency.Latest(ctx, func(ctx context.Context) ([]string, error) { return s.Users.IDs(ctx, names) })
	if err != nil {
		return a, fmt.Errorf("resolve mentions: %w", err)
	}
	users := map[string]string{}
	for i, id := range ids {
		users[names[i]] = id
	}
	a.Entities = text.Resolve(found, users)
	return a, nil
}

// exact returns a time in the form that all apps read: in UTC, with at most milliseconds.
func exact(t *time.Time) *time.Time {
	if t == nil {
		return nil
	}
	return new(t.UTC().Truncate(time.Millisecond))
}

// horizon is how many years the times of an announcement may be from now.
const horizon = 10

func validate(a social.Announcement) error {
	far := func(t *time.Time) bool {
		return t != nil && (t.After(a.UpdatedAt.AddDate(horizon, 0, 0)) || t.Before(a.UpdatedAt.AddDate(-horizon, 0, 0)))
	}
	switch {
	case !text.Visible(a.Text):
		return social.InvalidField("text", "must not be blank").WithCode(social.CodeRequired)
	case far(&a.PublishedAt):
		return social.InvalidField("publish_at", "must be within %d years", horizon)
	case far(a.StartsAt):
		return social.InvalidField("starts_at", "must be within %d years", horizon)
	case far(a.EndsAt):
		return social.InvalidField("ends_at", "must be within %d years", horizon)
	case a.EndsAt != nil && (!a.EndsAt.After(a.PublishedAt) || a.StartsAt != nil && a.EndsAt.Before(*a.StartsAt)):
		return social.InvalidField("ends_at", "must be after the announcement is published, and after starts_at")
	}
	return nil
}
