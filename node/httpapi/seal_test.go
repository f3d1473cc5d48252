package httpapi

import (
	"encoding/json"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/node/client"
	"grapevine/services/platform/secrets"
	"grapevine/services/social"
)

// paged returns the operations that take a cursor.
func paged(a *api) (all []documented) {
	for _, op := range operationsOf(a) {
		if slices.ContainsFunc(op.Parameters, func(p *huma.Param) bool { return p.Name == "cursor" }) {
			all = append(all, op)
		}
	}
	return all
}

// pathOf returns the path of an operation, with a value for each parameter in it.
func pathOf(op documented) string {
	parts := strings.Split(strings.Replace(op.path, "{rules}", "networks", 1), "/")
	for i, part := range parts {
		if strings.HasPrefix(part, "{") {
			parts[i] = postID
		}
	}
	return strings.Join(parts, "/") + "?url=x&q=x"
}

// sealedFor returns a cursor or event ID of a fake as a client receives it.
func sealedFor(use, text string) string {
	s := newSeals(secrets.NewKeyring(secrets.Secret{1}))
	return s.seal(text, use)
}

// cursorOf is sealedFor for the cursor of a route, whose {id} is id.
func cursorOf(route, id, text string) string { return sealedFor("page\x00"+route+"\x00"+id, text) }

type cursors struct{ Next, Prev string }

func TestCursorsAreOpaqueAndValidForOneList(t *testing.T) {
	t.Parallel()
	a, _ := newAPI(t, nil)
	other, w := newAPI(t, nil)
	lists := paged(a)
	if len(lists) < 25 {
		t.Fatalf("only %d operations take a cursor", len(lists))
	}
	for _, op := range lists {
		read := func(h *api, path, cursor string) *httptest.ResponseRecorder {
			r := httptest.NewRequest("GET", path+"&cursor="+url.QueryEscape(cursor), nil)
			op.authorize(r)
			rec := httptest.NewRecorder()
			h.ServeHTTP(rec, r)
			return rec
		}
		var page cursors
		rec := read(a, pathOf(op), "")
		if err := json.Unmarshal(rec.Body.Bytes(), &page); err != nil || page.Next == "" {
			t.Errorf("%s: %d %s has no next", op, rec.Code, rec.Body)
			continue
		}
		for _, cursor := range []string{page.Next, page.Prev} {
			if cursor == "" {
				continue
			}
			if !strings.HasPrefix(cursor, "1.") || url.QueryEscape(cursor) != cursor {
				t.Errorf("%s gives the cursor %s", op, cursor)
			}
			w.cut = social.PageRequest{}
			if rec := read(other, pathOf(op), cursor); rec.Code != 200 || !slices.Contains([]string{"more", "n.1", `n"1`, `p"1`}, w.cut.Cursor) {
				t.Errorf("%s: with its cursor another node answers %d, and looks behind %q", op, rec.Code, w.cut.Cursor)
			}
			flipped := cursor[:10] + string(cursor[10]^1) + cursor[11:]
			invalid := map[string]string{"damaged": flipped, "cut": cursor[:12], "empty": "1.", "not sealed": postID}
			for what, bad := range invalid {
				if rec := read(other, pathOf(op), bad); rec.Code != 422 || problemOf(t, rec).Field != "cursor" {
					t.Errorf("%s: with a cursor that is %s it answers %d %s", op, what, rec.Code, rec.Body)
				}
			}
			elsewhere := lists[0]
			if elsewhere.path == op.path {
				elsewhere = lists[1]
			}
			r := httptest.NewRequest("GET", pathOf(elsewhere)+"&cursor="+cursor, nil)
			elsewhere.authorize(r)
			rec := httptest.NewRecorder()
			other.ServeHTTP(rec, r)
			if rec.Code != 422 || problemOf(t, rec).Field != "cursor" {
				t.Errorf("%s takes the cursor of %s: %d %s", elsewhere, op, rec.Code, rec.Body)
			}
		}
	}
}

func TestThreadCursorIsInvalidForOtherThreads(t *testing.T) {
	t.Parallel()
	a, _ := newAPI(t, nil)
	var page cursors
	if err := json.Unmarshal(send(a, "GET", "/v1/posts/"+postID+"/thread", "").Body.Bytes(), &page); err != nil {
		t.Fatal(err)
	}
	for id, want := range map[string]int{postID: 200, aliceID: 422} {
		if rec := send(a, "GET", "/v1/posts/"+id+"/thread?cursor="+page.Next, ""); rec.Code != want {
			t.Errorf("the thread of %s gives %d %s, want %d", id, rec.Code, rec.Body, want)
		}
	}
}

func TestAClientMayLogInBetweenTwoPages(t *testing.T) {
	t.Parallel()
	a, w := newAPI(t, nil)
	var page cursors
	if err := json.Unmarshal(send(a, "GET", "/v1/users/@alice/posts", "").Body.Bytes(), &page); err != nil {
		t.Fatal(err)
	}
	rec := send(a, "GET", "/v1/users/"+aliceID+"/posts?cursor="+page.Next, "", asAlice...)
	if rec.Code != 200 || w.cut.Cursor == "" || w.cut.Cursor == page.Next {
		t.Errorf("%d %s, behind %q", rec.Code, rec.Body, w.cut.Cursor)
	}
}

func TestEventIDIsOpaqueAndResumesOnAnyNode(t *testing.T) {
	t.Parallel()
	one, _ := newAPI(t, nil)
	two, _ := newAPI(t, nil)
	first := func(node *api, after string) (id string) {
		rec := send(node, "GET", "/v1/stream?channels=public", "", client.HeaderLastEventID, after)
		line, _, _ := strings.Cut(rec.Body.String(), "\n")
		id, ok := strings.CutPrefix(line, "id: 1.")
		if rec.Code != 200 || !ok {
			t.Fatalf("after %q it gives %d %s", after, rec.Code, rec.Body)
		}
		return "1." + id
	}
	id := first(two, first(one, sealedFor(eventOf, "7")))
	if got, ok := one.seals.open(id, eventOf); !ok || got != "AQAQ7" { // fakeStream prepends AQ to the id that it resumes from
		t.Errorf("the other node resumed after %q, %t", got, ok)
	}
	for what, bad := range map[string]string{"damaged": id[:len(id)-2], "not sealed": "7"} {
		rec := send(two, "GET", "/v1/stream?channels=public&last_event_id="+bad, "")
		if rec.Code != 400 || problemOf(t, rec).Field != client.HeaderLastEventID {
			t.Errorf("with an id that is %s it gives %d %s", what, rec.Code, rec.Body)
		}
	}
}

func TestSealingIsDeterministicAndBoundToUse(t *testing.T) {
	t.Parallel()
	s := newSeals(secrets.NewKeyring(secrets.Secret{1}))
	for text := "a"; len(text) < 300; text += "a" {
		for _, use := range []string{"one", "another"} {
			first, again := s.seal(text, use), s.seal(text, use)
			if got, ok := s.open(again, use); again != first || !ok || got != text {
				t.Fatalf("%d bytes for %s are sealed as %s, and then as %s", len(text), use, first, again)
			}
		}
	}
}
