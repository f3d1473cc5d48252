package s3_test

import (
	"errors"
	"fmt"
	"io"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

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
	bucket := testenv.Must(minio.New(env("AWS_ENDPOINT_URL=http://"), &minio.Options{Region: s3.Region, Creds: credentials.NewStaticV4(env("AWS_ACCESS_KEY_ID="), env("AWS_SECRET_ACCESS_KEY="), "")}))
	put := func(key string) error {
		_, err := bucket.PutObject(ctx, "garden", key, strings.NewReader("weeds"), 5, minio.PutObjectOptions{})
		return err
	}
	holds := func(key, want string) {
		t.Helper()
		testenv.Await(t, fmt.Sprintf("%s holds %q", key, want), func() bool {
			object := testenv.Must(bucket.GetObject(ctx, "garden", key, minio.GetObjectOptions{}))
			defer object.Close()
			got, _ := io.ReadAll(object)
			return string(got) == want
		})
	}
	const policy = `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::garden/public*"}]}`
	if err := errors.Join(bucket.MakeBucket(ctx, "garden", minio.MakeBucketOptions{}), bucket.SetBucketPolicy(ctx, "garden", policy), put("public"), put("private")); err != nil {
		t.Fatal(err)
	}
	server := httptest.NewServer(g.node.Handler())
	defer server.Close()
	operator := client.New(server.URL, client.WithToken(config.Secret{1}.OperatorToken()))
	as := func(name string) *client.Client {
		return operator.With(client.WithToken(testenv.Must(client.New(server.URL).LogIn(ctx, name, "correct horse")).Token))
	}
	if _, err := as("bob").Report(ctx, social.NewReport{Item: social.Item{Object: "garden/private"}, Reason: "nosy"}); err == nil {
		t.Error("a private object was reported")
	}
	item := social.Item{Object: "garden/public"}
	report := testenv.Must(as("bob").Report(ctx, social.NewReport{Item: item, Reason: "legal"}))
	removal := testenv.Must(operator.Moderate(ctx, social.NewAction{Action: social.ActRemove, Report: report.ID, Reason: "illegal"}))
	holds("public", "")
	appeal := testenv.Must(as("ada").Appeal(ctx, client.Appeal{Action: removal.ID, Text: "it is art"}))
	testenv.Must(operator.Moderate(ctx, social.NewAction{Action: social.ActRestore, Report: appeal.ID}))
	holds("public", "weeds")

	testenv.Must(operator.Moderate(ctx, social.NewAction{Action: social.ActPurge, Item: item, Reason: "illegal"}))
	holds("private", "")
	testenv.Await(t, "the bytes are refused", func() bool { return minio.ToErrorResponse(put("again")).Code == "AccessDenied" })
}
