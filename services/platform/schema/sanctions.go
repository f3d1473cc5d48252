package schema

import (
	"cmp"
	"slices"
	"time"

	"grapevine/crdt"
	"grapevine/services/social"
	"grapevine/store"
)

// Sanction is a kind of moderator action that stays in force until it is lifted. The audit log says which are in
// force. So that readers need not consult it, a field of the account or post has the ID of the latest of them.
type Sanction struct {
	Act   social.Act
	Field uint8
	Post  string // empty if it applies to the account
}

// Silence returns the sanction that silences an account.
func Silence() Sanction { return Sanction{Act: social.ActSilence, Field: FieldSilenced} }

// Suspension returns the sanction that suspends an account.
func Suspension() Sanction { return Sanction{Act: social.ActSuspend, Field: FieldSuspended} }

// AccountSanctions returns all sanctions that apply to accounts.
func AccountSanctions() []Sanction {
	return []Sanction{Silence(), Suspension(), {Act: social.ActDisable, Field: FieldDisabled}, {Act: social.ActSensitive, Field: FieldSensitized}}
}

// SensitiveMark returns the sanction that marks a post as sensitive.
func SensitiveMark(post string) Sanction {
	return Sanction{Act: social.ActMarkSensitive, Field: FieldMarked, Post: post}
}

// Value returns the sanction's field, given the actions that are in force.
func (s Sanction) Value(inForce []string) store.FieldValue {
	if len(inForce) == 0 {
		return Flag(s.Field, false)
	}
	return Text(s.Field, slices.Max(inForce))
}

// Sanctions returns FieldSanctions. An action that imposes a sanction lists all of its kind that are then in force,
// and a restore lists those that it lifts. So nothing is lifted unseen, whatever the clocks say.
func Sanctions(actions []string) store.FieldValue {
	return store.FieldValue{ID: FieldSanctions, Value: EncodeTexts(actions)}
}

// LoggedAction is an entry of the audit log.
type LoggedAction struct {
	social.Action
	// IsLegacy marks an entry without FieldSanctions, as up to data format 4 and from a takeover. Such a sanction may have
	// ended without an entry, and such a restore does not say what it lifted.
	IsLegacy  bool
	sanctions []string
	// Mailboxes has FieldMailboxes, and is nil without it. Files has FieldFileHashes.
	Mailboxes []string
	Files     FileHashes
}

// DecodeLoggedAction reads the row of an Action.
func DecodeLoggedAction(row crdt.Row) (LoggedAction, error) {
	a, err := DecodeDocument[social.Action](row)
	sanctions, unread := decodeTexts(row, FieldSanctions)
	e := LoggedAction{Action: a, IsLegacy: !IsSet(row, FieldSanctions), sanctions: sanctions, Mailboxes: Mailboxes(row)}
	files, malformed := DecodeFileHashes(row, FieldFileHashes)
	e.Files = files
	return e, cmp.Or(err, unread, malformed)
}

// History is the audit log of an account, oldest first.
type History []LoggedAction

// IsUndone reports whether a later action has lifted one, or granted its appeal.
func (h History) IsUndone(id string) bool {
	return slices.ContainsFunc(h, func(e LoggedAction) bool {
		return e.Action.Action == social.ActRestore && (e.Undoes == id || slices.Contains(e.sanctions, id))
	})
}

// HasRemoved reports whether a moderator has removed a post or an item after some time, and that is not undone.
func (h History) HasRemoved(post string, item social.Item, after time.Time) bool {
	return slices.ContainsFunc(h, func(e LoggedAction) bool {
		isRemoval := e.Action.Action == social.ActPurge || e.Action.Action == social.ActRemove && !h.IsUndone(e.ID)
		return e.Post == post && e.Item == item && e.CreatedAt.After(after) && isRemoval
	})
}

// InForce returns the IDs of the actions that keep a sanction in force on the row of an account or post.
func (h History) InForce(s Sanction, row crdt.Row) []string {
	var imposed, legacy, lifted []string
	var lastLegacy string
	for _, e := range h {
		switch act := e.Action.Action; {
		case act == social.ActRestore && !e.IsLegacy:
			lifted = append(lifted, e.sanctions...)
		case act == social.ActRestore && e.Post == s.Post: // the row shows what it has left
			imposed, legacy = nil, nil
		case act != s.Act || s.Post != "" && e.Post != s.Post:
		case e.IsLegacy && social.NumberOf(e.ID) != 0: // Mastodon keeps its entries when it lifts a sanction
			lastLegacy = e.ID
		case e.IsLegacy:
			legacy, lastLegacy = append(legacy, e.ID), e.ID
		default:
			imposed = append(imposed, e.sanctions...)
		}
	}
	if f, _ := row.Field(s.Field); len(f.Value) > 0 && !slices.Contains(imposed, string(f.Value)) {
		id := string(f.Value)
		if _, isID := social.SlotOf(id); !isID { // a flag, which may have no entry at all
			id = cmp.Or(lastLegacy, social.DerivedID(0, f.Time.Time(), string(s.Act), s.Post))
		}
		imposed = append(append(imposed, legacy...), id)
	}
	slices.Sort(imposed)
	return slices.DeleteFunc(slices.Compact(imposed), func(id string) bool { return slices.Contains(lifted, id) })
}

// Corrections returns the fields of a row that do not follow from the actions in force.
func (h History) Corrections(row crdt.Row, of ...Sanction) (fields []store.FieldValue) {
	for _, s := range of {
		inForce, named := h.InForce(s, row), TextOf(row, s.Field)
		_, isID := social.SlotOf(named)
		if (named == "") != (len(inForce) == 0) || isID && !slices.Contains(inForce, named) {
			fields = append(fields, s.Value(inForce))
		}
	}
	return fields
}
