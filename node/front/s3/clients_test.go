package s3_test

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"grapevine/testnet/testenv"
)

// python returns a Python that has boto3.
func python(t *testing.T) string {
	t.Helper()
	testenv.RequireFull(t)
	for _, name := range []string{"python3", "/usr/bin/python3"} {
		if exec.Command(name, "-c", "import boto3").Run() == nil {
			return name
		}
	}
	t.Skip("there is no boto3 here; .ci/test-programs installs it")
	return ""
}

func TestBoto3Compatibility(t *testing.T) {
	program := python(t)
	s := newTestGateway(t)
	for _, name := range []string{"application", "conditions", "sharing"} {
		t.Run(name, func(t *testing.T) {
			script, err := filepath.Abs("testdata/" + name + ".py")
			if err != nil {
				t.Fatal(err)
			}
			s.run(t, program, "-B", script)
		})
	}
}

func TestS3ToolsWork(t *testing.T) {
	s := newTestGateway(t)
	for _, c := range []struct{ program, script string }{
		{"aws", `
aws s3 mb s3://my-bucket
aws s3 cp big s3://my-bucket/dir/big &
aws s3 sync tree s3://my-bucket/tree
wait
aws s3 cp s3://my-bucket/dir/big again && cmp big again &
aws s3 ls s3://my-bucket/ | grep 'PRE dir/'
test "$(curl -fsS "$(aws s3 presign s3://my-bucket/tree/a)")" = one
wait
aws s3 rm s3://my-bucket/tree/a
aws s3 rb --force s3://my-bucket
test -z "$(aws s3 ls)"`},
		{"s3cmd", `
s3() { s3cmd -c /dev/null --no-ssl --no-progress --host="${AWS_ENDPOINT_URL#http://}" --host-bucket="${AWS_ENDPOINT_URL#http://}" "$@"; }
s3 mb s3://my-bucket
s3 put big s3://my-bucket/dir/big
s3 get s3://my-bucket/dir/big again && cmp big again
s3 sync tree/ s3://my-bucket/tree/
s3 sync s3://my-bucket/tree/ back/ && diff -r tree back
s3 info s3://my-bucket/tree/a | grep 'File size: 4'
s3 cp s3://my-bucket/tree/a s3://my-bucket/copy
test "$(curl -fsS "$(s3 signurl s3://my-bucket/copy +60)")" = one
s3 setacl --acl-public s3://my-bucket/copy
test "$(curl -fsS "$AWS_ENDPOINT_URL/my-bucket/copy")" = one
s3 setacl --acl-private s3://my-bucket/copy
curl -sS "$AWS_ENDPOINT_URL/my-bucket/copy" | grep AccessDenied
s3 ls s3://my-bucket/ | grep 'DIR .*/tree/'
s3 rb --recursive s3://my-bucket
test -z "$(s3 ls)"`},
		{"rclone", `
export RCLONE_S3_PROVIDER=Other RCLONE_S3_ENV_AUTH=true RCLONE_S3_ENDPOINT=$AWS_ENDPOINT_URL RCLONE_S3_LIST_CHUNK=1 RCLONE_RETRIES=1 RCLONE_LOW_LEVEL_RETRIES=1
unset AWS_CA_BUNDLE
echo three > tree/😀
rclone sync --s3-acl public-read tree :s3:my-bucket
rclone check tree :s3:my-bucket
test "$(curl -fsS "$AWS_ENDPOINT_URL/my-bucket/a")" = one
rclone purge :s3:my-bucket
test -z "$(rclone lsd :s3:)"`},
	} {
		t.Run(c.program, func(t *testing.T) {
			for _, program := range []string{c.program, "curl"} {
				testenv.Program(t, program)
			}
			s.run(t, "bash", "-exc", "mkdir -p tree/ü back; echo one > tree/a; echo two > 'tree/ü/b c+d'; head -c 20000000 /dev/urandom > big\n"+c.script)
		})
	}
}

func TestABodyMustMatchItsSignedHash(t *testing.T) {
	testenv.Program(t, "curl")
	s := newTestGateway(t)
	out := s.run(t, "bash", "-ec", `
put() { # SIGNED SENT PATH
	hash=$(printf %s "$1" | sha256sum | cut -c-64)
	curl -sS --aws-sigv4 aws:amz:us-east-1:s3 --user "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" \
		-H "X-Amz-Content-Sha256: $hash" -o /dev/null -w '%{http_code} ' -X PUT -d "$2" "$AWS_ENDPOINT_URL/$3"
}
tags() { echo "<Tagging><TagSet><Tag><Key>k</Key><Value>$1</Value></Tag></TagSet></Tagging>"; }
put '' '' my-bucket
put a a my-bucket/k
put a b my-bucket/k
put "$(tags a)" "$(tags a)" 'my-bucket/k?tagging='
put "$(tags a)" "$(tags b)" 'my-bucket/k?tagging='
`)
	if want := "200 200 400 200 400"; strings.TrimSpace(out) != want {
		t.Errorf("the answers are %q, want %q", out, want)
	}
}

// Covers a client that waits for 100 Continue, a chunked body, and a request from a page in a
// browser.
func TestContinueChunkedAndBrowserRequestsWork(t *testing.T) {
	testenv.Program(t, "curl")
	s := newTestGateway(t)
	out := s.run(t, "bash", "-ec", `
c() { curl -sS --aws-sigv4 aws:amz:us-east-1:s3 --user "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" -H 'X-Amz-Content-Sha256: UNSIGNED-PAYLOAD' -w '%{http_code}\n' "$@"; }
c -X PUT $AWS_ENDPOINT_URL/my-bucket
head -c 5000000 /dev/zero > big
c -H 'Expect: 100-continue' -T big $AWS_ENDPOINT_URL/my-bucket/big
c -o /dev/null -I $AWS_ENDPOINT_URL/my-bucket/big
c -o /dev/null -X PUT -T big "$AWS_ENDPOINT_URL/my-bucket?policy" 2>&- || true # it may be cut off while it sends
curl -sS -o /dev/null -w '%{http_code}\n' -X OPTIONS -H 'Origin: https://example.org' -H 'Access-Control-Request-Method: GET' $AWS_ENDPOINT_URL/my-bucket/big
curl -sS -o /dev/null -w '%{http_code}\n' $AWS_ENDPOINT_URL/
curl -sS -o /dev/null -w '%{http_code}\n' -X PUT -d x "$AWS_ENDPOINT_URL/my-bucket/k?X-Amz-Signature=x"
`)
	if got := strings.Fields(out); len(got) != 7 || got[0] != "200" || got[1] != "200" || got[2] != "200" || got[3] == "200" || got[4] != "403" || got[5] != "403" || got[6][0] != '4' {
		t.Errorf("the answers are %q", got)
	}
}
