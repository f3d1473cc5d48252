package operator

import (
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/crdt/hlc"
	"grapevine/node/apitypes"
	"grapevine/services/platform/schema"
	"grapevine/store"
)

// mergedRow is a row merged from the copies of all nodes that answered.
type mergedRow struct {
	key    store.Key
	row    crdt.Row // the state to which all owners converge
	copies []*held  // of the nodes that answered
	at     int      // the row's index in each copy
}

// familyName returns the name of a family as shown to operators.
func familyName(f store.Family) string {
	return cmp.Or(schema.KindOf(f).Name, fmt.Sprintf("family %d", f))
}

// mergeHeld merges the copies of a row by the same rules as the owners.
func mergeHeld(key store.Key, at int, answers []*held) mergedRow {
	m := mergedRow{key: key, at: at}
	seen := causal.NewVector()
	for _, h := range answers {
		if !h.Answers {
			continue
		}
		m.copies = append(m.copies, h)
		m.row = crdt.Merge(m.row, seen, h.rows[at], h.seen)
		seen.Merge(h.seen)
	}
	return m
}

// touched reports whether any node has a record of the row.
func (m mergedRow) touched() bool {
	return slices.ContainsFunc(m.copies, func(h *held) bool { return !isBlank(h.rows[m.at]) })
}

// isBlank reports whether a row has nothing to show. The time of a removal alone would tell of an unfollow or a block.
func isBlank(row crdt.Row) bool {
	row.RemovedAt = 0
	return row.IsZero()
}

// agreed reports whether all owners that answered have the same copy.
func (m mergedRow) agreed() bool {
	var first []byte
	for n, h := range m.owners() {
		b := h.rows[m.at].Append(nil)
		if n > 0 && !slices.Equal(first, b) {
			return false
		}
		first = b
	}
	return true
}

func (m mergedRow) owners() []*held {
	return slices.DeleteFunc(slices.Clone(m.copies), func(h *held) bool { return h.Role != roleOwner })
}

// explain describes the writes of the row. Contents are shown only as a digest under key.
func (m mergedRow) explain(key []byte) apitypes.ExplainedRow {
	out := apitypes.ExplainedRow{
		Name: familyName(m.key.Family), Key: m.key.String(), Exists: m.row.Exists(), Agreed: m.agreed(),
		Writes: []apitypes.ExplainedWrite{},
	}
	if m.key.Family == schema.FamilyCredential {
		key = nil
	}
	births, fields := map[causal.Dot]crdt.Birth{}, map[causal.Dot]map[uint8]crdt.Field{}
	for _, h := range m.copies {
		row := h.rows[m.at]
		for _, b := range row.Births {
			births[b.Dot] = b
		}
		for _, f := range row.Fields {
			if fields[f.Dot] == nil {
				fields[f.Dot] = map[uint8]crdt.Field{}
			}
			fields[f.Dot][f.ID] = f
		}
	}
	for _, b := range births {
		out.Writes = append(out.Writes, m.birth(b, key))
	}
	for _, of := range fields {
		for _, f := range of {
			out.Writes = append(out.Writes, m.field(f, key))
		}
	}
	slices.SortFunc(out.Writes, func(a, b apitypes.ExplainedWrite) int {
		return cmp.Or(a.Time.Compare(b.Time), cmp.Compare(a.What, b.What), cmp.Compare(a.Dot, b.Dot))
	})
	return out
}

// write describes a birth or a field, with the nodes that have it.
func (m mergedRow) write(what string, dot causal.Dot, at hlc.Timestamp, value, key []byte, shows func(crdt.Row) bool) apitypes.ExplainedWrite {
	w := apitypes.ExplainedWrite{
		What: what, Dot: dot.String(), Time: at.Time(), Bytes: len(value), Digest: digestOf(value, key),
		Has: []string{}, Ended: []string{}, Lacks: []string{},
	}
	for _, h := range m.copies {
		switch {
		case shows(h.rows[m.at]):
			w.Has = append(w.Has, h.Node)
		case h.seen.Contains(dot) || slices.Contains(h.rows[m.at].Removed, dot):
			w.Ended = append(w.Ended, h.Node)
		case h.Role != roleOther:
			w.Lacks = append(w.Lacks, h.Node)
		}
	}
	return w
}

// digestOf returns a digest by which equal contents can be recognized. It is keyed, since
// a short text could be guessed from a plain hash.
func digestOf(value, key []byte) string {
	if key == nil {
		return ""
	}
	mac := hmac.New(sha256.New, key)
	mac.Write(value) // hash.Hash.Write never fails
	return hex.EncodeToString(mac.Sum(nil)[:8])
}

// theRow is the label for a write of the row itself, as opposed to one of its fields.
const theRow = "the row"

func (m mergedRow) birth(b crdt.Birth, key []byte) apitypes.ExplainedWrite {
	is := func(o crdt.Birth) bool { return o.Dot == b.Dot }
	w := m.write(theRow, b.Dot, b.Time, b.Value, key, func(r crdt.Row) bool { return slices.ContainsFunc(r.Births, is) })
	winner, rule := m.row.Last, "the latest"
	if m.key.Family == schema.FamilyName {
		winner, rule = m.row.First, "the earliest claim"
	}
	top, _ := winner()
	switch {
	case !slices.ContainsFunc(m.row.Births, is):
		w.Outcome, w.Why = "removed", "a node has seen it but no longer shows it: it was removed or replaced there, which applies everywhere"
	case top.Dot != b.Dot:
		w.Outcome, w.Why = "loses", fmt.Sprintf("of %d concurrent writes, %s wins, by time and then dot", len(m.row.Births), rule)
	case len(m.row.Births) > 1:
		w.Outcome, w.Why = "wins", fmt.Sprintf("%s of %d concurrent writes, by time and then dot", rule, len(m.row.Births))
	default:
		w.Outcome, w.Why = "wins", "the only remaining write"
	}
	return w
}

func (m mergedRow) field(f crdt.Field, key []byte) apitypes.ExplainedWrite {
	w := m.write(cmp.Or(schema.KindOf(m.key.Family).Field(f.ID).Name, fmt.Sprintf("field %d", f.ID)), f.Dot, f.Time, f.Value, key, func(r crdt.Row) bool {
		return slices.ContainsFunc(r.Fields, func(o crdt.Field) bool { return o.Dot == f.Dot && o.ID == f.ID })
	})
	top, ok := m.row.Field(f.ID)
	switch {
	case ok && top.Dot == f.Dot:
		w.Outcome, w.Why = "wins", "the last written, by time and then dot"
	case ok:
		w.Outcome, w.Why = "loses", "another was written later, by time and then dot"
	default:
		w.Outcome, w.Why = "removed", "its row was removed, or has not arrived yet"
	}
	return w
}
