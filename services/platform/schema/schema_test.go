package schema_test

import (
	"bytes"
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

var at = time.Date(2026, 1, 2, 3, 4, 5, 6e6, time.UTC)

func born(value []byte) crdt.Row {
	return crdt.Row{}.Put(causal.Dot{Replica: 1, Seq: 1}, 1, value)
}

func TestAllUserRowsAreInUsersSlot(t *testing.T) {
	user, other := social.NewID(7, at), social.NewID(9, at)
	post := social.NewID(7, at)
	for _, k := range []store.Key{
		schema.User(user), schema.Credential(user), schema.Following(user, other), schema.Follower(user, other),
		schema.Post(post), schema.AuthorPost(user, post), schema.Home(user, social.NewID(9, at)),
		schema.Idempotency(user, "key"), schema.Revoked(user, "token"),
		schema.Notice(user, post), schema.FormerName(user, "ann"),
	} {
		if k.Slot != 7 {
			t.Errorf("%v is not in slot 7", k)
		}
	}
}

func TestAKeyFitsTheStoreWhateverTheClientSends(t *testing.T) {
	user := social.NewID(1, at)
	for _, k := range []store.Key{
		schema.Idempotency(user, strings.Repeat("k", social.MaxKey)),
		schema.Succession(strings.Repeat("n", social.MaxUsername), user),
		schema.Following(user, user),
	} {
		if len(k.Sort) > store.MaxSort {
			t.Errorf("%v is longer than %d", k, store.MaxSort)
		}
	}
}

func TestOfSelectsTheRowsOfOneOwner(t *testing.T) {
	a, b := social.NewID(1, at), social.NewID(1, at)
	r := schema.Of(schema.FamilyHome, a, "X", true, 5)
	if !strings.HasPrefix(schema.Home(a, b).Sort, r.Prefix) || strings.HasPrefix(schema.Home(b, a).Sort, r.Prefix) {
		t.Errorf("prefix %q does not tell %s from %s", r.Prefix, a, b)
	}
	if r.After != schema.Home(a, "X").Sort {
		t.Errorf("after = %q, want the full sort key", r.After)
	}
	if got := schema.Other(schema.Home(a, b)); got != b {
		t.Errorf("Other = %q, want %q", got, b)
	}
}

func TestAUserReadsBackAsWritten(t *testing.T) {
	want := social.User{ID: social.NewID(3, at), Username: "ann", DisplayName: "Ann", Bio: "é\n", CreatedAt: at}
	row := born(schema.EncodeUser(want))
	got, err := schema.DecodeUser(want.ID, row)
	if err != nil || got != want {
		t.Fatalf("got %+v, %v, want %+v", got, err, want)
	}
	row.Fields = row.Update(causal.Dot{Replica: 1, Seq: 2}, 2, schema.FieldBio, []byte("new")).Fields
	if got, _ = schema.DecodeUser(want.ID, row); got.Bio != "new" || got.DisplayName != "Ann" {
		t.Errorf("after an update of the bio: %+v", got)
	}
}

func TestAUserWithoutADisplayNameShowsTheUsername(t *testing.T) {
	id := social.NewID(3, at)
	got, err := schema.DecodeUser(id, born(schema.EncodeUser(social.User{Username: "ann"})))
	if err != nil || got.DisplayName != "ann" {
		t.Errorf("display name %q, %v", got.DisplayName, err)
	}
}

func TestAPostReadsBackAsWritten(t *testing.T) {
	id := social.NewID(3, at)
	want := social.Post{
		ID: id, Author: social.NewID(3, at), Text: "hello 🍇", ReplyTo: social.NewID(4, at),
		Visibility: social.Direct, CreatedAt: at, Mentions: []string{social.NewID(5, at)},
	}
	row := born(schema.EncodePost(want))
	got, err := schema.DecodePost(id, row)
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Fatalf("got %+v, %v, want %+v", got, err, want)
	}
	edited := at.Add(time.Hour)
	row.Fields = row.Update(causal.Dot{Replica: 1, Seq: 2}, 2, schema.FieldEdit, schema.EncodeEdit(edited, "bye")).Fields
	got, err = schema.DecodePost(id, row)
	if err != nil || got.Text != "bye" || got.EditedAt == nil || !got.EditedAt.Equal(edited) {
		t.Errorf("after an edit: %+v, %v", got, err)
	}
	audience, err := schema.DecodeAudience(born(schema.EncodeAudience(want)))
	if err != nil || audience.Visibility != social.Direct || !slices.Equal(audience.Mentions, want.Mentions) {
		t.Errorf("audience %+v, %v", audience, err)
	}
}

func TestMalformedRecordsAreRejected(t *testing.T) {
	future := []byte{0x85, 0x18, 0x63, 0x60, 0x60, 0x60, 0x60} // an array that begins with version 99
	for name, value := range map[string][]byte{"nothing": nil, "garbage": {0xff, 1}, "a later version": future} {
		row := born(value)
		_, userErr := schema.DecodeUser("u", row)
		_, postErr := schema.DecodePost("p", row)
		_, credentialErr := schema.DecodeCredential(row)
		_, audienceErr := schema.DecodeAudience(row)
		for _, err := range []error{userErr, postErr, credentialErr, audienceErr} {
			if !errors.Is(err, schema.ErrMalformed) {
				t.Errorf("%s: %v, want ErrMalformed", name, err)
			}
		}
	}
}

func TestEqualRecordsHaveEqualBytes(t *testing.T) {
	p := social.Post{Author: "a", Text: "t", Visibility: social.Public, Mentions: []string{"m"}}
	first, second := schema.EncodePost(p), schema.EncodePost(p)
	if !bytes.Equal(first, second) {
		t.Error("two encodings differ")
	}
}
