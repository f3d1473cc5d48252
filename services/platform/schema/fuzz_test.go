package schema_test

import (
	"encoding/json"
	"errors"
	"reflect"
	"testing"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/services/platform/paging"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

// withField returns a row with a birth value, and with a field unless it is nil.
func withField(value []byte, id uint8, field []byte) crdt.Row {
	row := born(value)
	if field != nil {
		row.Fields = row.Update(causal.Dot{Replica: 1, Seq: 2}, 2, id, field).Fields
	}
	return row
}

// refused checks that unreadable input leads to ErrMalformed.
func refused(t *testing.T, err error) bool {
	if err != nil && !errors.Is(err, schema.ErrMalformed) {
		t.Errorf("got %v, want ErrMalformed", err)
	}
	return err != nil
}

// same checks that a value stays equal when it is written and read again.
func same(t *testing.T, got, again any, err error) {
	if err != nil || !reflect.DeepEqual(got, again) {
		t.Errorf("%+v comes back as %+v, %v", got, again, err)
	}
}

func FuzzDecodeUser(f *testing.F) {
	id := social.DerivedID(1, at)
	ada := schema.EncodeUser(social.User{Username: "ada", DisplayName: "Ada"})
	f.Add(ada, []byte(nil))
	f.Add(ada, []byte("a biography"))
	f.Add(ada, schema.EncodeProfile([]social.ProfileField{{Name: "Web", Value: "https://example.org"}}))
	f.Fuzz(func(t *testing.T, value, bio []byte) {
		u, err := schema.DecodeUser(id, born(value))
		if refused(t, err) {
			return
		}
		again, err := schema.DecodeUser(id, born(schema.EncodeUser(u)))
		same(t, u, again, err)
		if bio == nil {
			return
		}
		u.Bio = string(bio)
		again, err = schema.DecodeUser(id, withField(value, schema.FieldBio, bio))
		same(t, u, again, err)
		if u, err = schema.DecodeUser(id, withField(value, schema.FieldProfile, bio)); !refused(t, err) {
			var fields []social.ProfileField
			if u.Fields != nil {
				fields = *u.Fields
			}
			again, err = schema.DecodeUser(id, withField(value, schema.FieldProfile, schema.EncodeProfile(fields)))
			same(t, u, again, err)
		}
	})
}

func FuzzDecodeCredential(f *testing.F) {
	f.Add(schema.EncodeCredential("ada", "$argon2id$"))
	f.Fuzz(func(t *testing.T, value []byte) {
		c, err := schema.DecodeCredential(born(value))
		if refused(t, err) {
			return
		}
		again, err := schema.DecodeCredential(born(schema.EncodeCredential(c.Username, c.PHC)))
		same(t, c, again, err)
	})
}

func FuzzDecodeLogIn(f *testing.F) {
	f.Add(schema.EncodeLogIn("Firefox on Linux", ""), schema.EncodeTime(at))
	f.Fuzz(func(t *testing.T, value, expires []byte) {
		l, err := schema.DecodeLogIn(withField(value, schema.FieldExpires, expires))
		if refused(t, err) {
			return
		}
		if _, err := json.Marshal(l); err != nil {
			t.Error(err)
		}
		again, err := schema.DecodeLogIn(withField(schema.EncodeLogIn(l.Device, l.Generation), schema.FieldExpires, schema.EncodeTime(l.Expires)))
		same(t, l, again, err)
	})
}

// Every post that can be decoded can be encoded as JSON.
func FuzzDecodePost(f *testing.F) {
	id := social.DerivedID(1, at)
	post := schema.EncodePost(social.Post{Author: id, Text: "hello", Visibility: social.Direct, Mentions: []string{id}})
	f.Add(post, []byte(nil))
	f.Add(post, schema.EncodeEdit(at, "bye"))
	f.Fuzz(func(t *testing.T, value, edit []byte) {
		p, err := schema.DecodePost(id, withField(value, schema.FieldEdit, edit))
		if refused(t, err) {
			return
		}
		if _, err := json.Marshal(p); err != nil {
			t.Error(err)
		}
		var again []byte
		if p.EditedAt != nil {
			again = schema.EncodeEdit(*p.EditedAt, p.Text)
		}
		q, err := schema.DecodePost(id, withField(schema.EncodePost(p), schema.FieldEdit, again))
		same(t, p, q, err)
	})
}

func FuzzDecodeNotice(f *testing.F) {
	id := social.DerivedID(1, at)
	f.Add(schema.EncodeNotice(social.Notice{Kind: social.NoticeRenamed, At: at, OldUsername: "ada", NewUsername: "ada_0"}))
	f.Fuzz(func(t *testing.T, value []byte) {
		n, err := schema.DecodeNotice(id, born(value))
		if refused(t, err) {
			return
		}
		if _, err := json.Marshal(n); err != nil {
			t.Error(err)
		}
		again, err := schema.DecodeNotice(id, born(schema.EncodeNotice(n)))
		same(t, n, again, err)
	})
}

func FuzzDecodeAudience(f *testing.F) {
	f.Add(schema.EncodeAudience(social.Post{Visibility: social.Direct, Mentions: []string{"someone"}}))
	f.Add(schema.EncodeAudience(social.Post{Visibility: social.Public}))
	f.Fuzz(func(t *testing.T, value []byte) {
		a, err := schema.DecodeAudience(born(value))
		if refused(t, err) {
			return
		}
		again, err := schema.DecodeAudience(born(schema.EncodeAudience(social.Post{Visibility: a.Visibility, Mentions: a.Mentions})))
		if a.Visibility != social.Direct {
			a.Mentions = nil // of a direct post only
		}
		same(t, a, again, err)
	})
}

// Every accepted cursor identifies one position in a list.
func FuzzVerifyCursor(f *testing.F) {
	f.Add(social.DerivedID(1, at))
	f.Add("")
	f.Fuzz(func(t *testing.T, cursor string) {
		pageReq, err := paging.Verify(social.PageRequest{Cursor: cursor})
		if _, isID := social.SlotOf(cursor); (err == nil) != (isID || cursor == "") || pageReq.Cursor != cursor {
			t.Errorf("%q: got %+v, %v", cursor, pageReq, err)
		}
	})
}

func FuzzDecodeContent(f *testing.F) {
	f.Add(schema.EncodeContent(schema.Content{Size: 5, MD5: []byte("md5")}))
	f.Fuzz(func(t *testing.T, value []byte) {
		c, complete, err := schema.DecodeContent("file", withField(nil, schema.FieldContent, value))
		if refused(t, err) || !complete {
			return
		}
		again, _, err := schema.DecodeContent("file", withField(nil, schema.FieldContent, schema.EncodeContent(c)))
		same(t, c, again, err)
	})
}

func FuzzDecodeObject(f *testing.F) {
	o := social.Object{
		File: "file", Size: 5, ETag: "etag", Modified: at, Headers: map[string]string{"Content-Type": "text/plain"}, Tags: map[string]string{"k": "v"},
		Checksum: social.Checksum{Algorithm: "CRC32", Type: "FULL_OBJECT", Value: "NhCmhg=="}, Parts: []int64{2, 3},
	}
	f.Add(schema.EncodeObject(o))
	f.Add(schema.EncodeUpload(social.Upload{Object: o}))
	f.Fuzz(func(t *testing.T, value []byte) {
		o, err := schema.DecodeObject("key", born(value))
		if refused(t, err) {
			return
		}
		again, err := schema.DecodeObject("key", born(schema.EncodeObject(o)))
		same(t, o, again, err)
	})
}

func FuzzDecodePart(f *testing.F) {
	f.Add(schema.EncodePart(social.Part{File: "file", Size: 5, ETag: "etag", Modified: at}))
	f.Fuzz(func(t *testing.T, value []byte) {
		p, err := schema.DecodePart(7, born(value))
		if refused(t, err) {
			return
		}
		again, err := schema.DecodePart(7, born(schema.EncodePart(p)))
		same(t, p, again, err)
	})
}

func FuzzDecodeElsewhere(f *testing.F) {
	f.Add(schema.EncodeImported(social.DerivedID(1, at), true))
	f.Add([]byte("\x83"))
	f.Fuzz(func(t *testing.T, value []byte) {
		id, made, err := schema.DecodeImported(born(value))
		if refused(t, err) {
			return
		}
		again, notExported, err := schema.DecodeImported(born(schema.EncodeImported(id, made)))
		same(t, id, again, err)
		same(t, made, notExported, err)
	})
}
