package schema

import (
	"encoding/binary"

	"grapevine/crdt"
	"grapevine/crdt/hlc"
	"grapevine/services/social"
	"grapevine/store"
)

// While the removal of a post can be appealed, its row is moved to another key. So every reader finds the post deleted,
// but fan-out keeps the rows under it.

// HiddenPost is the key of the Document of a Hidden.
func HiddenPost(post string) store.Key { return single(FamilyHiddenPost, post) }

// Hidden is the row of a post that an action has removed.
type Hidden struct {
	Action string      `json:"action"`
	Value  []byte      `json:"value"`
	Fields fieldValues `json:"fields"`
}

// Hide returns the mutations that keep the row of a post for as long as the Case of an action.
func Hide(author, post, action string, row crdt.Row) ([]store.Mutation, error) {
	value, err := birthValue(row)
	h := Hidden{Action: action, Value: value, Fields: fieldValues{}}
	for _, f := range currentFields(row) {
		h.Fields[f.ID] = f.Value
	}
	h.Fields[FieldFirstWritten] = binary.BigEndian.AppendUint64(nil, uint64(WrittenAt(row, row)))
	return []store.Mutation{
		{Key: HiddenPost(post), Op: store.Put, Value: Document(h)},
		{Key: CaseEntry(author, action, post), Op: store.Put, Value: Document(Case{})},
	}, err
}

// currentFields returns the fields of a post row that can be written elsewhere in one write. It leaves out those that
// describe an earlier text, which would then pass for valid.
func currentFields(post crdt.Row) (fields []crdt.Field) {
	edit, isEdited := post.Field(FieldEdit)
	for _, f := range post.Fields {
		current, _ := post.Field(f.ID)
		isOutdated := describesText(f.ID) && isEdited && f.Dot != edit.Dot
		if f.Dot == current.Dot && f.Birth == current.Birth && !isOutdated {
			fields = append(fields, f)
		}
	}
	return fields
}

// describesText reports whether a field of a post is valid only if it was written with the current FieldEdit.
func describesText(field uint8) bool {
	return field == FieldEditMentions || field == FieldNamed || field == FieldMarkup
}

// WrittenAt returns when a row was first written that was created together with a post, or is the post's own. Showing a
// hidden post again does not change that.
func WrittenAt(row, post crdt.Row) hlc.Timestamp {
	if f, _ := post.Field(FieldFirstWritten); len(f.Value) == 8 {
		return hlc.Timestamp(binary.BigEndian.Uint64(f.Value))
	}
	first, _ := row.First()
	return first.Time
}

// Post decodes the post, given its ID.
func (h Hidden) Post(id string) (social.Post, error) { return DecodePost(id, h.Row()) }

// Row returns the row that the post has had.
func (h Hidden) Row() crdt.Row {
	row := crdt.Row{Births: []crdt.Birth{{Value: h.Value}}}
	for _, f := range h.Fields.Fields() {
		row.Fields = append(row.Fields, crdt.Field{ID: f.ID, Value: f.Value})
	}
	return row
}

// Set returns the mutation that writes fields of the post while it is hidden.
func (h Hidden) Set(post string, fields ...store.FieldValue) store.Mutation {
	for _, f := range fields {
		h.Fields[f.ID] = f.Value
	}
	return store.Mutation{Key: HiddenPost(post), Op: store.Put, If: store.IfExists, Value: Document(h)}
}
