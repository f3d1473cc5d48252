package s3_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/minio/minio-go/v7/pkg/signer"

	"grapevine/node/front/s3"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/testnet/testenv"
)

func TestAGetWhoseContentCannotBeReadIsAnErrorResponse(t *testing.T) {
	s := newTestGateway(t)
	ask := func(method, path, body string) int {
		r := testenv.Must(http.NewRequestWithContext(t.Context(), method, "http://"+s.address+path, strings.NewReader(body)))
		r.Close = true
		r.Header.Set("X-Amz-Content-Sha256", "UNSIGNED-PAYLOAD")
		reply, err := http.DefaultClient.Do(signer.SignV4(*r, s.key.AccessKey, s.key.SecretKey, "", s3.Region))
		if err != nil {
			t.Fatal(err)
		}
		defer reply.Body.Close()
		return reply.StatusCode
	}
	ask("PUT", "/my-bucket", "")
	ask("PUT", "/my-bucket/k", "content")
	ctx, rows := consistency.Majority(t.Context()), s.node.Store()
	o := testenv.Must(s.node.Objects().Get(ctx, social.Bucket{Owner: s.owner, Name: "my-bucket"}, "k"))
	piece := testenv.Must(rows.Scan(ctx, schema.Pieces(o.File, 0, 1)))[0]
	nowhere := schema.Piece(o.File, 0, store.BlockID{1}.String())
	store.RequestOf(ctx).Durability = store.All
	testenv.Must(rows.Write(ctx, store.Write{Mutations: []store.Mutation{
		{Key: piece.Key, Op: store.Remove}, {Key: nowhere, Op: store.Put},
	}}))
	if status := ask("GET", "/my-bucket/k", ""); status < http.StatusInternalServerError {
		t.Errorf("the status is %d", status)
	}
}
