package s3_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/minio/minio-go/v7/pkg/signer"

	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/node/front/s3"
	"grapevine/services/social"
	"grapevine/testnet/testenv"
)

func TestAPublicObjectCanBeReportedRemovedRestoredAndPurged(t *testing.T) {
	g, ctx := newTestGateway(t), t.Context()
	env := func(name string) string {
		return strings.TrimPrefix(g.env[slices.IndexFunc(g.env, func(pair string) bool { return strings.HasPrefix(pair, name) })], name)
	}
	signed := func(method, path, body string) string {
		r := testenv.Must(http.NewRequestWithContext(ctx, method, env("AWS_ENDPOINT_URL=")+"/garden"+path, strings.NewReader(body)))
		r.Header.Set("X-Amz-Content-Sha256", "UNSIGNED-PAYLOAD")
		r.Close = true
		reply, err := http.DefaultClient.Do(signer.SignV4(*r, env("AWS_ACCESS_KEY_ID="), env("AWS_SECRET_ACCESS_KEY="), "", s3.Region))
		if err != nil {
			return err.Error()
		}
		defer reply.Body.Close()
		said, _ := io.ReadAll(reply.Body) // a part fails the comparison
		return string(said)
	}
	holds := func(key, want string) {
		t.Helper()
		testenv.Await(t, key+" answers "+want, func() bool { return strings.Contains(signed("GET", "/"+key, ""), want) })
	}
	const policy = `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::garden/public*"}]}`
	if problems := signed("PUT", "", "") + signed("PUT", "?policy", policy) + signed("PUT", "/public", "weeds") + signed("PUT", "/private", "weeds"); problems != "" {
		t.Fatal(problems)
	}
	server := httptest.NewServer(g.node.Handler())
	defer server.Close()
	operator := client.New(server.URL, client.WithToken(config.Secret{1}.OperatorToken()))
	as := func(name string) *client.Client {
		login := client.Login{Username: name, Password: "correct horse"}
		return operator.With(client.WithToken(testenv.Must(client.New(server.URL).LogIn(ctx, login)).Token))
	}
	if _, err := as("bob").Report(ctx, social.NewReport{Item: social.Item{Object: "garden/private"}, Reason: "nosy"}); err == nil {
		t.Error("a private object was reported")
	}
	item := social.Item{Object: "garden/public"}
	report := testenv.Must(as("bob").Report(ctx, social.NewReport{Item: item, Reason: "legal"}))
	removal := testenv.Must(operator.Moderate(ctx, social.NewAction{Action: social.ActRemove, Report: report.ID, Reason: "illegal"}))
	holds("public", "NoSuchKey")
	appeal := testenv.Must(as("ada").Appeal(ctx, client.Appeal{Action: removal.ID, Text: "it is art"}))
	testenv.Must(operator.Moderate(ctx, social.NewAction{Action: social.ActRestore, Report: appeal.ID}))
	holds("public", "weeds")

	illegal := strings.Repeat("weeds", 120<<10)
	longer := social.Item{Object: "garden/public-2"}
	signed("PUT", "/public-2", illegal)
	signed("PUT", "/similar", illegal+"and roses")
	report = testenv.Must(as("bob").Report(ctx, social.NewReport{Item: longer, Reason: "legal"}))
	signed("PUT", "/public-2", "a diary")
	testenv.Must(operator.Moderate(ctx, social.NewAction{Action: social.ActPurge, Report: report.ID, Reason: "illegal"}))
	if reply := signed("PUT", "/2", illegal); !strings.Contains(reply, "AccessDenied") {
		t.Errorf("right after the purge, its bytes get %q", reply)
	}
	holds("public-2", "a diary")
	holds("similar", "weedsand roses")

	testenv.Must(operator.Moderate(ctx, social.NewAction{Action: social.ActPurge, Item: item, Reason: "illegal"}))
	holds("private", "NoSuchKey")
	testenv.Await(t, "the bytes are refused", func() bool { return strings.Contains(signed("PUT", "/again", "weeds"), "AccessDenied") })
}
