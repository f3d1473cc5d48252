package oldids_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
	"grapevine/services/transfer/takeover/oldids"
	"grapevine/store"
)

const base = "https://old.example"

type rules struct{ takeover schema.Takeover }

func (r *rules) Takeover(context.Context) schema.Takeover { return r.takeover }
func (r *rules) KnownTakeover() schema.Takeover           { return r.takeover }

var (
	member   = social.ForeignID(1, 7, time.Unix(1e9, 0))
	stranger = social.RemoteID("https://far.example/users/eve")
	ids      = strings.NewReplacer("MEMBER", member, "STRANGER", stranger, "BASE", base)
	oldToken = strings.Repeat("t", 43)
)

func (*rules) IsLoaded() bool { return true }

func (r *rules) HasNoTakeover(context.Context) bool { return !r.KnownTakeover().Exists() }

// unloaded is the rules of a node that has started, and cannot reach the settings.
type unloaded struct{ rules }

func (*unloaded) IsLoaded() bool { return false }

func newMap(t *testing.T, state schema.Takeover) (*oldids.Map, *servicetest.Store) {
	rows := servicetest.New(nil)
	for _, m := range []store.Mutation{
		schema.PutForeign(schema.ForeignAccount, "7", schema.ForeignEntry{ID: member, Path: "/users/Ada"}),
		schema.PutForeign(schema.ForeignNumber, stranger, schema.ForeignEntry{Number: 8}),
		oldids.PutPath("/users/Ada", social.ActorsPath+member), oldids.PutToken(oldToken, "our.token"),
	} {
		if _, err := rows.Write(t.Context(), store.Write{Mutations: []store.Mutation{m}}); err != nil {
			t.Fatal(err)
		}
	}
	return oldids.New(rows, &rules{state}, nil), rows
}

func TestIDsAndURLsAreShownAsTheyWereButTextStaysText(t *testing.T) {
	names, _ := newMap(t, schema.Takeover{Run: 1})
	for doc, want := range map[string]string{
		`{"id":"MEMBER","account_ids":["STRANGER","MEMBER"]}`:        `{"id":"7","account_ids":["8","7"]}`,
		`{"to":["BASE/ap/users/MEMBER/followers"]}`:                  `{"to":["BASE/users/Ada/followers"]}`,
		`{"sharedInbox":"BASE/ap/inbox"}`:                            `{"sharedInbox":"BASE/inbox"}`,
		`{"content":"MEMBER","options":["MEMBER"]}`:                  "",
		`{"content":"see BASE/ap/users/MEMBER"}`:                     "",
		`{"content":"{\"id\":\"MEMBER\"} \"BASE/ap/users/MEMBER\""}`: "",
		`{"id":"BASE.evil.example/ap/users/MEMBER"}`:                 "",
	} {
		if want == "" {
			want = doc
		}
		if got, err := names.Show(t.Context(), base, []byte(ids.Replace(doc))); err != nil || string(got) != ids.Replace(want) {
			t.Errorf("%s is shown as %s (%v), want %s", doc, got, err, want)
		}
	}
}

func TestACommunityWithoutATakeoverReadsNothing(t *testing.T) {
	names, rows := newMap(t, schema.Takeover{})
	ctx, doc := t.Context(), ids.Replace(`{"id":"STRANGER","inbox":"BASE/ap/inbox"}`)
	before, _ := rows.Counts()
	shown, _ := names.Show(ctx, base, []byte(doc))
	id, _ := names.Bound(ctx, schema.ForeignAccount, "7")
	notification, _ := names.Notification(ctx, member, "7")
	path, _ := names.Path(ctx, "/users/Ada")
	token, _ := names.Token(ctx, oldToken)
	if after, _ := rows.Counts(); after != before || string(shown) != doc || id != "7" || notification != "7" || path != "/users/Ada" || token != oldToken {
		t.Errorf("%d reads gave %s %s %s %s %s", after-before, shown, id, notification, path, token)
	}
}

func TestATokenThatMayStillComeIsNotCalledInvalid(t *testing.T) {
	names, _ := newMap(t, schema.Takeover{Run: 1, Copying: true})
	if ours, err := names.Token(t.Context(), oldToken); ours != "our.token" || err != nil {
		t.Errorf("a token that has come: %q, %v", ours, err)
	}
	if _, err := names.Token(t.Context(), strings.Repeat("u", 43)); !errors.Is(err, social.ErrCopying) {
		t.Errorf("another: %v", err)
	}
	if _, err := oldids.New(nil, new(unloaded), nil).Token(t.Context(), oldToken); !errors.Is(err, store.ErrUnavailable) {
		t.Errorf("without the settings: %v", err)
	}
}
