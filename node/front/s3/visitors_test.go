package s3_test

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7/pkg/signer"

	"grapevine/node/front/s3"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/testnet/testenv"
)

func TestAMembersOnlyCommunityServesOnlySignedRequests(t *testing.T) {
	g, ctx := newTestGateway(t), t.Context()
	env := map[string]string{}
	for _, pair := range g.env {
		name, value, _ := strings.Cut(pair, "=")
		env[name] = value
	}
	endpoint, id, secret := env["AWS_ENDPOINT_URL"], env["AWS_ACCESS_KEY_ID"], env["AWS_SECRET_ACCESS_KEY"]
	succeeds := func(results ...any) {
		t.Helper()
		if err, failed := results[len(results)-1].(error); failed {
			t.Fatal(err)
		}
	}
	send := func(r *http.Request) (*http.Response, string) {
		t.Helper()
		if r.Method == http.MethodPost && r.URL.RawQuery == "" { // a form without a signature
			const form = "--b\r\nContent-Disposition: form-data; name=key\r\n\r\nnew\r\n--b\r\nContent-Disposition: form-data; name=file\r\n\r\nx\r\n--b--\r\n"
			r.Body, r.ContentLength = io.NopCloser(strings.NewReader(form)), int64(len(form))
			r.Header.Set("Content-Type", "multipart/form-data; boundary=b")
		}
		r.Close = true
		reply, err := http.DefaultClient.Do(r.WithContext(ctx))
		succeeds(err)
		defer reply.Body.Close()
		body, err := io.ReadAll(reply.Body)
		succeeds(err)
		return reply, string(body)
	}
	request := func(method, path, body string) *http.Request {
		r, err := http.NewRequestWithContext(ctx, method, endpoint+path, strings.NewReader(body))
		succeeds(err)
		return r
	}
	signed := func(method, path, body string) {
		t.Helper()
		r := request(method, path, body)
		r.Header.Set("X-Amz-Content-Sha256", "UNSIGNED-PAYLOAD")
		r.Header.Set("Cache-Control", "public, s-maxage=600, max-age=60")
		if reply, body := send(signer.SignV4(*r, id, secret, "", s3.Region)); reply.StatusCode >= 300 {
			t.Fatalf("%s %s: %d %s", method, path, reply.StatusCode, body)
		}
	}
	signed("PUT", "/garden", "")
	signed("PUT", "/garden?policy", `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":"*","Action":"s3:*","Resource":["arn:aws:s3:::garden","arn:aws:s3:::garden/*"]}]}`)
	signed("PUT", "/garden/plan", "gooseberry")
	if reply, body := send(request("GET", "/garden/plan", "")); body != "gooseberry" || reply.Header.Get("Cache-Control") != "public, s-maxage=600, max-age=60" {
		t.Fatalf("a public object is %q, with %v", body, reply.Header)
	}

	succeeds(g.node.Store().Write(ctx, store.Write{Mutations: testenv.Must(g.node.Policy().PatchMutations(ctx, social.SettingsPatch{MembersOnly: new(true)}))}))
	for deadline := time.Now().Add(time.Minute); !g.node.Policy().MembersOnly(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("the node does not learn the setting")
		}
	}
	for _, name := range []string{"garden", "missing"} {
		for _, r := range s3.Requests(endpoint, name, "plan") {
			if reply, body := send(r); reply.StatusCode != http.StatusForbidden || r.Method != http.MethodHead && !strings.Contains(body, "members only") {
				t.Errorf("%s %s: %d %s", r.Method, r.URL, reply.StatusCode, body)
			}
		}
	}
	for _, forge := range []func(*http.Request){
		func(r *http.Request) { r.Header.Set("Authorization", "Bearer garbage") },
		func(r *http.Request) { r.URL.RawQuery += "&X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Signature=garbage" },
		func(r *http.Request) {
			r.URL.RawQuery += "&AWSAccessKeyId=garbage&Signature=garbage&Expires=9999999999"
		},
	} {
		for _, r := range s3.Requests(endpoint, "garden", "plan") {
			forge(r)
			if reply, body := send(r); reply.StatusCode < 400 || reply.StatusCode == http.StatusInternalServerError {
				t.Errorf("%s %s: %d %s", r.Method, r.URL, reply.StatusCode, body)
			}
		}
	}
	signed("GET", "/garden/plan", "")
	for _, link := range []*http.Request{
		signer.PreSignV4(*request("GET", "/garden/plan", ""), id, secret, "", s3.Region, 3600),
		signer.PreSignV2(*request("GET", "/garden/plan", ""), id, secret, 3600, false),
	} {
		if reply, body := send(link); body != "gooseberry" || reply.Header.Get("Cache-Control") != "private, max-age=60" {
			t.Errorf("%s is %q, with %v", link.URL, body, reply.Header)
		}
	}
}
