package s3_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/minio/minio-go/v7/pkg/signer"

	"grapevine/node/front/s3"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/store"
)

func TestAnObjectCannotPassAsAnActivityOnceTheCommunityHasFederated(t *testing.T) {
	const activity = "application/activity+json"
	g, ctx := newTestGateway(t), store.WithRequest(t.Context(), &store.Request{})
	env := map[string]string{}
	for _, pair := range g.env {
		name, value, _ := strings.Cut(pair, "=")
		env[name] = value
	}
	// send returns the type of the response.
	send := func(method, path string) string {
		t.Helper()
		r, err := http.NewRequestWithContext(ctx, method, env["AWS_ENDPOINT_URL"]+path, nil)
		if err != nil {
			t.Fatal(err)
		}
		r.Close, r.Header = true, http.Header{"X-Amz-Content-Sha256": {"UNSIGNED-PAYLOAD"}, "Content-Type": {activity}}
		reply, err := http.DefaultClient.Do(signer.SignV4(*r, env["AWS_ACCESS_KEY_ID"], env["AWS_SECRET_ACCESS_KEY"], "", s3.Region))
		if err != nil {
			t.Fatal(err)
		}
		defer reply.Body.Close()
		if reply.StatusCode != http.StatusOK {
			t.Fatalf("%s %s: %d", method, path, reply.StatusCode)
		}
		return reply.Header.Get("Content-Type")
	}
	send("PUT", "/garden")
	send("PUT", "/garden/note")
	if got := send("GET", "/garden/note"); got != activity {
		t.Errorf("without federation, the type is %s", got)
	}
	domain := store.Mutation{Key: schema.Setting("federation_domain"), Op: store.Put, Value: []byte(`{"domain":"grapevine.example"}`)}
	if err := consistency.WriteEverywhere(ctx, g.node.Store(), store.Write{Mutations: []store.Mutation{domain}}); err != nil {
		t.Fatal(err)
	}
	if err := g.node.Policy().Refresh(ctx); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{"/garden/note", "/garden/note?response-content-type=application%2Fld%2Bjson"} {
		if got := send("GET", path); got != "application/octet-stream" {
			t.Errorf("%s has the type %s", path, got)
		}
	}
}
