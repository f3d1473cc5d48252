package schema

import (
	"cmp"
	"fmt"
	"slices"

	"grapevine/crdt"
	"grapevine/services/platform/text"
	"grapevine/services/social"
	"grapevine/store"
)

// A text of another server may have markup. It is valid only if it was written together with the text, because a
// release that does not know it replaces the text alone.

// markupRecord is the value of a post's FieldMarkup.
type markupRecord struct {
	HTML      string `cbor:"1,keyasint,omitempty"`
	QuoteLine string `cbor:"2,keyasint,omitempty"`
	// Declared says that Spans has all entities. Otherwise they are found in the text, as in a member's post.
	Declared bool         `cbor:"3,keyasint,omitempty"`
	Spans    []spanRecord `cbor:"4,keyasint,omitempty"`
}

// spanRecord is an entity. One without a user or a hashtag is a link, whose URL is left out if that is its text.
type spanRecord struct {
	_                        struct{} `cbor:",toarray"`
	Start, End               int
	User, Username, Tag, URL string
}

// MarkupField returns the field of a remote or imported post's row with what its text does not tell. For most posts it is empty.
func MarkupField(p social.Post) store.FieldValue {
	rec, users := markupRecord{HTML: p.HTML, QuoteLine: p.QuoteLine}, map[string]string{}
	for _, e := range p.Entities {
		users[e.Username] = e.User
	}
	if rec.Declared = !slices.Equal(p.Entities, text.ResolveAddresses(p.Text, text.Entities(p.Text), users)); rec.Declared {
		chars := []rune(p.Text)
		for _, e := range p.Entities {
			if e.URL == string(chars[e.Start:e.End]) {
				e.URL = ""
			}
			rec.Spans = append(rec.Spans, spanRecord{Start: e.Start, End: e.End, User: e.User, Username: e.Username, Tag: e.Tag, URL: e.URL})
		}
	}
	if rec.HTML+rec.QuoteLine == "" && !rec.Declared {
		return store.FieldValue{ID: FieldMarkup}
	}
	return store.FieldValue{ID: FieldMarkup, Value: encode(rec)}
}

// setMarkup reads the FieldMarkup of a post whose text is set, and reports whether that has set its entities.
func setMarkup(p *social.Post, row crdt.Row) (declared bool, _ error) {
	f, _ := row.Field(FieldMarkup)
	if len(f.Value) == 0 {
		return false, nil
	}
	if edit, edited := row.Field(FieldEdit); edited && edit.Dot != f.Dot {
		return false, nil
	}
	var rec markupRecord
	if err := decoding.Unmarshal(f.Value, &rec); err != nil {
		return false, fmt.Errorf("%w: field %d: %w", ErrMalformed, FieldMarkup, err)
	}
	if p.HTML, p.QuoteLine = rec.HTML, rec.QuoteLine; len(rec.Spans) == 0 {
		return rec.Declared, nil
	}
	chars := []rune(p.Text)
	for _, s := range rec.Spans {
		e := text.Entity{Start: s.Start, End: s.End, User: s.User, Username: s.Username, Tag: s.Tag}
		switch {
		case s.Start < 0 || s.End <= s.Start || s.End > len(chars):
			return false, fmt.Errorf("%w: field %d: an entity is outside the text", ErrMalformed, FieldMarkup)
		case s.User != "":
			e.Type = text.Mention
		case s.Tag != "":
			e.Type = text.Tag
		default:
			e.Type, e.URL = text.Link, cmp.Or(s.URL, string(chars[s.Start:s.End]))
		}
		p.Entities = append(p.Entities, e)
	}
	p.Tags = text.TagsOf(p.Entities)
	return true, nil
}

// profileMarkup returns the field of a remote account's row with the markup of its bio, and then of its profile fields.
func profileMarkup(u social.User) store.FieldValue {
	all := []string{u.BioHTML}
	if u.FieldsHTML != nil {
		all = append(all, *u.FieldsHTML...)
	} else if u.BioHTML == "" {
		return store.FieldValue{ID: FieldMarkup}
	}
	return store.FieldValue{ID: FieldMarkup, Value: EncodeTexts(all)}
}

func setProfileMarkup(u *social.User, row crdt.Row) error {
	f, _ := row.Field(FieldMarkup)
	if bio, _ := row.Field(FieldBio); len(f.Value) == 0 || bio.Dot != f.Dot {
		return nil
	}
	all, err := decodeTexts(row, FieldMarkup)
	if len(all) > 0 {
		u.BioHTML = all[0]
	}
	if len(all) > 1 {
		u.FieldsHTML = new(all[1:])
	}
	return err
}
