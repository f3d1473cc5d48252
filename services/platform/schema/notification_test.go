package schema_test

import (
	"bytes"
	"testing"

	"grapevine/crdt"
	"grapevine/crdt/hlc"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
	"grapevine/store"
)

func FuzzDecodeNotification(f *testing.F) {
	for _, kind := range social.NotificationKinds() {
		f.Add(schema.EncodeNotification(schema.StoredNotification{Kind: kind, Actor: "a", Post: "p", Answers: "q"}))
	}
	f.Fuzz(func(t *testing.T, value []byte) {
		decoded, err := schema.DecodeNotification(born(value))
		if refused(t, err) {
			return
		}
		again, err := schema.DecodeNotification(born(schema.EncodeNotification(decoded)))
		same(t, decoded, again, err)
	})
}

func FuzzDecodeCause(f *testing.F) {
	f.Add(schema.EncodeCause(schema.Cause{At: hlc.At(at), By: "a", Answers: "p"}))
	f.Add([]byte(nil))
	f.Fuzz(func(t *testing.T, value []byte) {
		cause, err := schema.DecodeCause(born(value))
		if refused(t, err) {
			return
		}
		again, err := schema.DecodeCause(born(schema.EncodeCause(cause)))
		same(t, cause, again, err)
		_ = schema.StoredNotification{Kind: social.NotifyLike}.ID(social.NewID(1, at), cause.At) // must work for any time
	})
}

func FuzzReadMark(f *testing.F) {
	f.Add(schema.EncodeReadMark([]string{"a", "b"}))
	f.Fuzz(func(t *testing.T, value []byte) {
		var mark schema.ReadMark
		refused(t, mark.Add(born(value)))
	})
}

func TestReadMarkContainsEncodedIDs(t *testing.T) {
	t.Parallel()
	var mark schema.ReadMark
	if err := mark.Add(born(schema.EncodeReadMark([]string{"b", "a", "b"}))); err != nil {
		t.Fatal(err)
	}
	if !mark.Has("a") || !mark.Has("b") || mark.Has("c") {
		t.Error("the mark says something else")
	}
}

func TestEveryNotificationKindHasACause(t *testing.T) {
	t.Parallel()
	user, actor, own, other := social.NewID(7, at), social.NewID(9, at), social.NewID(7, at), social.NewID(9, at)
	for _, kind := range social.NotificationKinds() {
		want := map[social.NotificationSubject]schema.StoredNotification{
			social.SubjectOwnPost: {Post: own}, social.SubjectActorsPost: {Post: other}, social.SubjectResponse: {Post: other, Answers: own},
		}[social.NotificationInfo(kind).Subject]
		want.Kind, want.Actor = kind, actor
		key := want.Cause(user)
		if family := schema.KindOf(key.Family); !family.HasConsequences() || !schema.Cached(key.Family) || key.Slot != 7 {
			t.Errorf("%s needs a line in causeFamilies, for a cached family with consequences; its cause is %v", kind, key)
		}
		if kind == social.NotifyFriendAccept { // fan-out tells it from a request
			want.Kind = social.NotifyFriendRequest
		}
		if got := schema.NotificationOf(key, schema.Cause{By: actor}); got != want {
			t.Errorf("the cause of %+v yields %+v", want, got)
		}
	}
}

// The bytes are those that earlier releases stored.
func TestNotificationsKeepTheStoredFormOfEarlierReleases(t *testing.T) {
	t.Parallel()
	user := social.NewID(7, at)
	for kind, want := range map[social.NotificationKind]struct {
		code              byte
		field, preference string
	}{
		social.NotifyMention: {1, "", "mention"}, social.NotifyFollowRequest: {8, "", "follow_request"},
		social.NotifyQuote: {1, "quote", "~quote"}, social.NotifyPoll: {1, "poll", "~poll"}, social.NotifyEdit: {1, "edit", "~edit"},
	} {
		content := schema.StoredNotification{Kind: kind, Actor: "a", Post: "p"}
		rows, m := servicetest.New(nil), schema.PutNotification(user, "id", content)
		if _, err := rows.Write(t.Context(), store.Write{Mutations: []store.Mutation{m}}); err != nil {
			t.Fatal(err)
		}
		row, err := rows.Get(t.Context(), m.Key)
		if err != nil || !bytes.Equal(m.Value, []byte{0x85, 1, want.code, 0x61, 'a', 0x61, 'p', 0x60}) || schema.TextOf(row, schema.FieldKind) != want.field {
			t.Errorf("%s is stored as %x with the fields %v: %v", kind, m.Value, m.Fields, err)
		}
		for _, form := range []crdt.Row{row, born(schema.EncodeNotification(content))} {
			if got, err := schema.DecodeNotification(form); err != nil || got != content {
				t.Errorf("%s is read as %+v: %v", kind, got, err)
			}
		}
		if key := schema.NotifyPreference(user, kind); schema.Other(key) != want.preference || schema.PreferenceKind(key) != kind {
			t.Errorf("the preference for %s has the key %v", kind, key)
		}
	}
}

// Fan-out needs the actor and the post to delete the notification with them.
func TestNotificationOfAnUnknownKindKeepsItsActorAndPost(t *testing.T) {
	t.Parallel()
	got, err := schema.DecodeNotification(born([]byte{0x85, 1, 0x18, 200, 0x61, 'a', 0x61, 'p', 0x61, 'q'}))
	if err != nil || got.Kind != "" || got.Actor != "a" || got.About() != "q" || got.Cause("user") != (store.Key{}) {
		t.Errorf("it is read as %+v: %v", got, err)
	}
}
