package httpapi

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coder/websocket"

	"grapevine/node/client"
	"grapevine/services/integrations/changes"
	"grapevine/services/social"
	"grapevine/store"
)

// fakeChanges opens readers that report changes to alice and are then caught up.
type fakeChanges struct{ *fakeBackend }

func (f fakeChanges) Acknowledge(ctx context.Context, group, cursor string) error {
	f.changeFilter.Types = []string{cursor}
	return f.recordRefs(group).write(ctx, social.Identity{})
}

// Copy returns alice, and fails for partition 13.
func (f fakeChanges) Copy(_ context.Context, p store.Partition, only changes.Filter, since time.Time, take func(social.Change) error) error {
	if p == 13 {
		return store.ErrUnavailable
	}
	f.changeFilter = only
	f.recordRefs(since.Format(time.RFC3339))
	return take(social.Change{Op: social.OpPut, Type: social.TypeUser, ID: aliceID, Object: json.RawMessage(`{"username":"alice"}`)})
}

func (f fakeChanges) Open(cursor string, only changes.Filter, _ string) (ChangeReader, error) {
	switch {
	case cursor == "bad":
		return nil, changes.ErrCursor
	case slices.Contains(only.Types, "bad"):
		return nil, social.InvalidField("types", "has none such")
	}
	f.changeFilter = only
	f.recordRefs(append([]string{cursor}, only.Types...)...)
	return &fakeReader{staysOpen: f.staysOpen}, nil
}

// fakeReader ends after sending its lines, unless staysOpen is set.
type fakeReader struct{ staysOpen, sent bool }

func (r *fakeReader) Next(ctx context.Context) ([]social.Change, error) {
	switch {
	case r.sent && r.staysOpen:
		<-ctx.Done()
		return nil, ctx.Err()
	case r.sent:
		return nil, changes.ErrDraining
	}
	r.sent = true
	return []social.Change{
		{Cursor: "A", Op: social.OpPut, Type: social.TypeUser, ID: aliceID, Object: json.RawMessage(`{"username":"alice"}`)},
		{Cursor: "A", Op: social.OpDelete, Type: social.TypePost, ID: postID},
		r.Mark(),
	}, nil
}

func (r *fakeReader) Mark() social.Change {
	return social.Change{Cursor: "B", Op: social.OpMark, Object: json.RawMessage(`{"behind":0}`)}
}

func (r *fakeReader) Close() {}

// The lines of a fakeReader, as JSON.
const (
	putLine    = `{"cursor":"A","op":"put","type":"user","id":"` + aliceID + `","object":{"username":"alice"}}`
	deleteLine = `{"cursor":"A","op":"delete","type":"post","id":"` + postID + `"}`
	markLine   = `{"cursor":"B","op":"mark","type":"","id":"","object":{"behind":0}}`
)

func TestChangeFeedFormatFollowsAcceptHeader(t *testing.T) {
	t.Parallel()
	a, _ := newAPI(t, nil)
	operator := []string{"Authorization", "Bearer " + opToken}
	for accept, want := range map[string]string{
		"":                       "id: A\ndata: " + putLine + "\n\ndata: " + deleteLine + "\n\nid: B\ndata: " + markLine + "\n\n",
		"application/x-ndjson":   putLine + "\n" + deleteLine + "\n" + markLine + "\n",
		"text/event-stream, */*": "id: A\ndata: " + putLine + "\n\ndata: " + deleteLine + "\n\nid: B\ndata: " + markLine + "\n\n",
	} {
		rec := send(a, "GET", "/v1/changes?until=now", "", append(operator, "Accept", accept)...)
		if rec.Code != http.StatusOK || rec.Body.String() != want {
			t.Errorf("%q: %d\n%s\nwant\n%s", accept, rec.Code, rec.Body, want)
		}
	}
	for target, status := range map[string]int{
		"/v1/changes?after=bad":    http.StatusBadRequest,
		"/v1/changes?types=bad":    http.StatusUnprocessableEntity,
		"/v1/changes?until=later":  http.StatusUnprocessableEntity,
		"/v1/changes?direct=maybe": http.StatusUnprocessableEntity,
	} {
		if rec := send(a, "GET", target, "", operator...); rec.Code != status {
			t.Errorf("%s: %d, want %d: %s", target, rec.Code, status, rec.Body)
		}
	}
	if rec := send(a, "GET", "/v1/changes", "", "Authorization", "Bearer "+aliceToken); rec.Code != http.StatusUnauthorized {
		t.Errorf("an account follows the changes of all: %d", rec.Code)
	}
}

// fakeApplications accepts the keys gvapp_true and gvapp_false. The suffix says whether the key is
// public.
type fakeApplications struct{ *fakeBackend }

var applicationKey = social.ApplicationKey{ID: "0a1b", Application: "warehouse", ExpiresAt: madeAt}

func (fakeApplications) Authenticate(_ context.Context, key string) (changes.Key, error) {
	if !strings.HasPrefix(key, "gvapp_") {
		return changes.Key{}, social.Errorf(social.Unauthenticated, "no key")
	}
	return changes.Key{Application: "warehouse", Public: key == "gvapp_true"}, nil
}
func (fakeApplications) Check(context.Context, changes.Key) error { return nil }
func (f fakeApplications) Create(ctx context.Context, _ social.NewApplicationKey) (social.ApplicationKey, error) {
	return applicationKey, f.do(ctx, social.Identity{}, social.PageRequest{})
}
func (f fakeApplications) List(ctx context.Context) ([]social.ApplicationKey, error) {
	return []social.ApplicationKey{applicationKey}, f.do(ctx, social.Identity{}, social.PageRequest{})
}
func (f fakeApplications) Revoke(ctx context.Context, _ social.KeyRevocation) ([]social.ApplicationKey, error) {
	return f.List(ctx)
}

func (f fakeUsers) LogInFor(
	ctx context.Context, _ social.ApplicationKey, in social.ApplicationLogin,
) (social.Session, error) {
	return f.LogIn(ctx, in.Username, "correct horse", in.Code, in.Device)
}

func (f fakeUsers) LogOutFor(ctx context.Context, _ social.ApplicationKey, _ string) error {
	return f.write(ctx, social.Identity{})
}

func (f fakeUsers) DeleteFor(ctx context.Context, _ social.ApplicationKey, _ string) error {
	return f.write(ctx, social.Identity{})
}

func TestApplicationKeyIsValidOnlyForChangeFeed(t *testing.T) {
	t.Parallel()
	a, w := newAPI(t, nil)
	for key, public := range map[string]bool{"gvapp_false": false, "gvapp_true": true} {
		rec := send(a, "GET", "/v1/changes?until=now", "", "Authorization", "Bearer "+key)
		if rec.Code != http.StatusOK || w.changeFilter.Public != public {
			t.Errorf("public %t: %d, asked for %+v", public, rec.Code, w.changeFilter)
		}
		for _, path := range []string{"/v1/cluster/backup?partitions=1", "/v1/cluster/application-keys", "/v1/timelines/home"} {
			if rec := send(a, "GET", path, "", "Authorization", "Bearer "+key); rec.Code != http.StatusUnauthorized {
				t.Errorf("%s: %d", path, rec.Code)
			}
		}
	}
}

func TestTheClientFollowsTheChangeFeed(t *testing.T) {
	t.Parallel()
	c, w := serve(t, nil)
	var got []string
	err := c.With(client.WithToken(opToken)).Changes(t.Context(), client.FeedOptions{After: "A b", Types: []string{"user", "post"}, Once: true}, func(l client.Change) error {
		got = append(got, l.Cursor+" "+string(l.Op)+" "+l.ID)
		return nil
	})
	want := []string{"A put " + aliceID, " delete " + postID, "B mark "}
	if !errors.Is(err, io.EOF) || !slices.Equal(got, want) || !slices.Equal(w.refs, []string{"A b", "user", "post"}) {
		t.Errorf("%v: %q, asked for %q", err, got, w.refs)
	}
}

func TestTheChangeFeedIsServedByWebSocket(t *testing.T) {
	t.Parallel()
	s := serveStreams(t, nil)
	conn, _, err := websocket.Dial(t.Context(), s.URL+"/v1/changes?until=now", &websocket.DialOptions{HTTPHeader: http.Header{"Authorization": {"Bearer " + opToken}}})
	if err != nil {
		t.Fatal(err)
	}
	defer conn.CloseNow()
	for _, want := range []string{putLine, deleteLine, markLine} {
		if _, frame, err := conn.Read(t.Context()); err != nil || string(frame) != want {
			t.Errorf("%s, %v, want %s", frame, err, want)
		}
	}
	if _, _, err := conn.Read(t.Context()); websocket.CloseStatus(err) != websocket.StatusNormalClosure {
		t.Errorf("ended with %v", err)
	}
}

func TestIdleChangeReaderGetsCurrentCursor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, w := newAPI(t, nil)
		w.staysOpen = true
		ctx, leave := context.WithTimeout(t.Context(), 3*heartbeat+time.Second)
		defer leave()
		r := httptest.NewRequestWithContext(ctx, "GET", "/v1/changes", nil)
		r.Header.Set("Authorization", "Bearer "+opToken)
		r.Header.Set("Accept", ndjson)
		rec := httptest.NewRecorder()
		a.ServeHTTP(rec, r)
		if n := strings.Count(rec.Body.String(), markLine); n != 4 {
			t.Errorf("%d marks in the time of three heartbeats: %s", n, rec.Body)
		}
	})
}
