package moderation

import (
	"context"
	"fmt"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

func notesOn(user string) store.Range {
	return schema.Of(schema.FamilyModerationNote, user, "", true, social.MaxModerationNotes)
}

// Notes lists the notes on an account, newest first. Like reports, they are hidden from that account, whatever its role.
func (s *Service) Notes(ctx context.Context, who social.Identity, ref string) ([]social.ModerationNote, error) {
	by, u, err := s.staffAndUser(ctx, who, social.RoleModerator, ref)
	if err != nil || by.id == u.ID {
		return nil, err
	}
	entries, err := s.Rows.Scan(ctx, notesOn(u.ID))
	if err != nil {
		return nil, fmt.Errorf("read the notes on %s: %w", u.ID, err)
	}
	notes := make([]social.ModerationNote, len(entries))
	for i, e := range entries {
		if notes[i], err = schema.DecodeDocument[social.ModerationNote](e.Row); err != nil {
			return nil, err
		}
	}
	return notes, nil
}

// AddNote adds a note on another account. It fails with Conflict if that has social.MaxModerationNotes.
func (s *Service) AddNote(ctx context.Context, who social.Identity, ref string, n social.NewModerationNote) (none social.ModerationNote, _ error) {
	by, u, err := s.staffAndUser(ctx, who, social.RoleModerator, ref)
	switch {
	case err != nil:
		return none, err
	case by.id == u.ID:
		return none, social.Errorf(social.Forbidden, "notes on your own account are hidden from you; ask another moderator to add it")
	case !text.Visible(n.Text):
		return none, social.InvalidField("text", "must not be blank").WithCode(social.CodeRequired)
	}
	find := func(ctx context.Context, id string) (social.ModerationNote, error) { return s.note(ctx, u.ID, id) }
	once := txn.Once{Rows: s.Rows, Now: s.Now, User: u.ID, Scope: "note " + by.id, Key: n.Key}
	return txn.Perform(ctx, once, find, func(remember txn.Remember) (social.ModerationNote, error) {
		return txn.Result(ctx, u.ID, func(tx context.Context) (social.ModerationNote, error) {
			stored, err := s.Rows.Count(tx, notesOn(u.ID))
			if err != nil {
				return none, fmt.Errorf("count the notes on %s: %w", u.ID, err)
			}
			if stored >= social.MaxModerationNotes {
				return none, social.Errorf(social.Conflict,
					"there are already %d notes on @%s; delete one first", stored, u.Username).WithCode(social.CodeLimitReached)
			}
			id := s.newID(u.ID)
			note := social.ModerationNote{ID: id, CreatedAt: social.TimeOf(id), Moderator: by.id, ModeratorName: by.name, Text: text.Lines(n.Text)}
			w := store.Write{Mutations: []store.Mutation{{Key: schema.ModerationNote(u.ID, id), Op: store.Put, Value: schema.Document(note)}}}
			if err := remember(&w, id); err != nil {
				return none, err
			}
			_, err = s.Rows.Write(tx, w)
			return note, err
		})
	})
}

// RemoveNote deletes a note. Only its author, an admin or the operator may.
func (s *Service) RemoveNote(ctx context.Context, who social.Identity, ref, id string) error {
	by, u, err := s.staffAndUser(ctx, who, social.RoleModerator, ref)
	if err != nil {
		return err
	}
	if _, isID := social.SlotOf(id); !isID || by.id == u.ID {
		return missingNote(id)
	}
	note, err := s.note(ctx, u.ID, id)
	if err != nil {
		return err
	}
	if note.Moderator != by.id && by.rank < social.RoleAdmin.Rank() {
		return social.Errorf(social.Forbidden, "someone else wrote this note; ask them or an admin to delete it")
	}
	_, err = s.Rows.Write(ctx, store.Write{Mutations: []store.Mutation{{Key: schema.ModerationNote(u.ID, id), Op: store.Remove}}})
	return err
}

func (s *Service) note(ctx context.Context, user, id string) (social.ModerationNote, error) {
	row, err := s.first(ctx, schema.ModerationNote(user, id))
	if social.KindOf(err) == social.NotFound {
		err = missingNote(id)
	}
	if err != nil {
		return social.ModerationNote{}, err
	}
	return schema.DecodeDocument[social.ModerationNote](row)
}

func missingNote(id string) error {
	return social.Errorf(social.NotFound, "there is no note %.40q", id)
}
