package httpapi

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestMeResolvesToTokenAccountInEveryPath(t *testing.T) {
	t.Parallel()
	a, w := newAPI(t, nil)
	asked := 0
	for _, op := range operationsOf(a) {
		if !strings.Contains(op.path, "{user}") {
			continue
		}
		asked++
		path := strings.ReplaceAll(op.path, "{user}", "me")
		body, err := json.Marshal(bodies[op.OperationID])
		if err != nil {
			t.Fatal(err)
		}
		w.refs = nil
		send(a, op.Method, target(path, postID), string(body), asAlice...)
		if !strings.Contains(strings.Join(w.refs, " "), aliceID) {
			t.Errorf("%s is about %q", op, w.refs)
		}
		if rec := send(a, op.Method, target(path, postID), ""); rec.Code != 401 || problemOf(t, rec).Field != "Authorization" {
			t.Errorf("%s without a token: status %d", op, rec.Code)
		}
	}
	if asked == 0 {
		t.Error("no path has {user}")
	}
}
