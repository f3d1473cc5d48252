// Package announcements serves the admins' messages to all members, who can dismiss them and react
// with emoji.
//
// Announcements and reactions are in one slot, and what a member has dismissed is in the member's. An
// announcement is shown or not by the clock of the node that reads it, so publishing a scheduled one
// writes nothing. Fan-out removes reactions with their announcement or their account.
package announcements

import (
	"context"
	"fmt"
	"slices"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// Admins is the part of services/moderation that checks roles and keeps the audit log.
type Admins interface {
	CheckAdmin(ctx context.Context, who social.Identity) error
	Administer(ctx context.Context, who social.Identity, act social.Act, reason string, ms ...store.Mutation) error
}

// Directory finds the accounts that announcements mention.
type Directory interface {
	IDs(ctx context.Context, names []string) ([]string, error)
	GetMany(ctx context.Context, ids []string) ([]social.User, error)
}

// Service implements announcements. All its fields are required. It is safe for concurrent use. The
// caller must check the limits declared in the struct tags of its inputs.
type Service struct {
	Rows   store.Rows
	Admins Admins
	Users  Directory
	Now    func() time.Time
	// IsCustomEmoji reports whether the community has an emoji with a shortcode.
	IsCustomEmoji func(shortcode string) bool

	watch watch
}

// List returns the announcements that members see now, the latest to be published first.
func (s *Service) List(ctx context.Context, who social.Identity) ([]social.Announcement, error) {
	if who.Anonymous() {
		return nil, social.Errorf(social.Unauthenticated, "log in to see announcements")
	}
	all, err := s.current(ctx)
	if err != nil || len(all) == 0 {
		return all, err
	}
	var keys []store.Key
	var marks []*bool
	for i, a := range all {
		keys, marks = append(keys, schema.AnnouncementRead(who.User, a.ID)), append(marks, &all[i].Dismissed)
		for j, r := range a.Reactions {
			keys, marks = append(keys, schema.Reaction(a.ID, r.Emoji, who.User)), append(marks, &a.Reactions[j].Mine)
		}
	}
	rows, err := s.Rows.GetMany(ctx, keys)
	if err != nil {
		return nil, fmt.Errorf("read the reactions of %s: %w", who.User, err)
	}
	for i, row := range rows {
		*marks[i] = row.Exists()
	}
	return all, nil
}

// Dismiss marks an announcement as read. It stays in the list.
func (s *Service) Dismiss(ctx context.Context, who social.Identity, id string) error {
	if err := s.checkShown(ctx, who, id); err != nil {
		return err
	}
	return s.write(ctx, store.Mutation{Key: schema.AnnouncementRead(who.User, id), Op: store.Put})
}

// current returns the announcements that members see now, without anything about one member.
func (s *Service) current(ctx context.Context) ([]social.Announcement, error) {
	all, err := s.stored(ctx)
	if err != nil {
		return nil, err
	}
	now := s.Now()
	all = slices.DeleteFunc(all, func(a social.Announcement) bool { return !a.ShownAt(now) })
	return all, s.complete(ctx, all)
}

// stored returns all announcements as they are stored, the latest to be published first.
func (s *Service) stored(ctx context.Context) ([]social.Announcement, error) {
	entries, err := s.Rows.Scan(ctx, schema.Announcements())
	if err != nil {
		return nil, fmt.Errorf("read announcements: %w", err)
	}
	all := make([]social.Announcement, len(entries))
	for i, e := range entries {
		if all[i], err = schema.DecodeAnnouncement(e.Row); err != nil {
			return nil, err
		}
	}
	slices.SortStableFunc(all, func(a, b social.Announcement) int { return b.PublishedAt.Compare(a.PublishedAt) })
	return all, nil
}

// complete adds the reactions to stored announcements, and the current names of the accounts that they mention.
func (s *Service) complete(ctx context.Context, all []social.Announcement) (err error) {
	for i, a := range all {
		if all[i].Reactions, err = s.reactions(ctx, a.ID); err != nil {
			return err
		}
		if all[i].Entities, err = s.renamed(ctx, a.Entities); err != nil {
			return err
		}
	}
	return nil
}

// renamed returns entities with current usernames, without mentions of deleted and hidden accounts.
func (s *Service) renamed(ctx context.Context, entities []text.Entity) (current []text.Entity, _ error) {
	for _, e := range entities {
		if e.Type == text.Mention {
			found, err := s.Users.GetMany(ctx, []string{e.User})
			if err != nil {
				return nil, err
			}
			if len(found) == 0 {
				continue
			}
			e.Username = found[0].Username
		}
		current = append(current, e)
	}
	return current, nil
}

// find returns an announcement as it is stored, or NotFound.
func (s *Service) find(ctx context.Context, id string) (social.Announcement, error) {
	if _, ok := social.SlotOf(id); !ok {
		return social.Announcement{}, missing(id)
	}
	rows, err := txn.Get(ctx, s.Rows, schema.Announcement(id))
	switch {
	case err != nil:
		return social.Announcement{}, fmt.Errorf("read announcement %s: %w", id, err)
	case !rows[0].Exists():
		return social.Announcement{}, missing(id)
	}
	return schema.DecodeAnnouncement(rows[0])
}

func missing(id string) error {
	return social.Errorf(social.NotFound, "there is no announcement %.40q", id)
}

// checkShown fails unless who is a member, and members see an announcement now.
func (s *Service) checkShown(ctx context.Context, who social.Identity, id string) error {
	if who.Anonymous() {
		return social.Errorf(social.Unauthenticated, "log in to see announcements")
	}
	a, err := s.find(ctx, id)
	if err == nil && !a.ShownAt(s.Now()) {
		return missing(id)
	}
	return err
}

func (s *Service) write(ctx context.Context, m store.Mutation) error {
	if _, err := s.Rows.Write(ctx, store.Write{Mutations: []store.Mutation{m}}); err != nil {
		return fmt.Errorf("write %s: %w", m.Key, err)
	}
	return nil
}
