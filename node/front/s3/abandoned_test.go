package s3_test

import (
	"bufio"
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/minio/minio-go/v7/pkg/signer"

	"grapevine/node/front/s3"
	"grapevine/testnet/testenv"
)

// TestARequestWhoseClientHasGoneChangesNothing leaves requests in the socket, as a stopped process does, until their
// clients have closed it.
func TestARequestWhoseClientHasGoneChangesNothing(t *testing.T) {
	s := newTestGateway(t)
	dial := func() *net.TCPConn {
		c := testenv.Must(new(net.Dialer).DialContext(t.Context(), "tcp", s.address))
		t.Cleanup(func() { c.Close() })
		return c.(*net.TCPConn)
	}
	send := func(c net.Conn, method, path, body string) {
		r := testenv.Must(http.NewRequestWithContext(t.Context(), method, "http://"+s.address+path, strings.NewReader(body)))
		r.Header.Set("X-Amz-Content-Sha256", "UNSIGNED-PAYLOAD")
		if err := signer.SignV4(*r, s.key.AccessKey, s.key.SecretKey, "", s3.Region).Write(c); err != nil {
			t.Fatal(err)
		}
	}
	receive := func(c net.Conn) (status int, etag string) {
		reply := testenv.Must(http.ReadResponse(bufio.NewReader(c), nil))
		defer reply.Body.Close()
		return reply.StatusCode, reply.Header.Get("ETag")
	}
	present := dial()
	ask := func(method, path, body string) string {
		send(present, method, path, body)
		status, etag := receive(present)
		if status != http.StatusOK {
			t.Fatalf("%s %s: %d", method, path, status)
		}
		return etag
	}
	ask("PUT", "/my-bucket", "")
	ask("PUT", "/empty-bucket", "")

	var idle []net.Conn
	for range maxConnections - 1 {
		idle = append(idle, dial())
	}
	abandoned := map[[3]string]*net.TCPConn{}
	for _, r := range [][3]string{
		{"PUT", "/my-bucket/k", "earlier"}, {"DELETE", "/my-bucket/k"}, {"DELETE", "/my-bucket/k?tagging="},
		{"POST", "/my-bucket/k?uploads="}, {"PUT", "/new-bucket"}, {"DELETE", "/empty-bucket"},
		{"DELETE", "/my-bucket?policy="},
	} {
		abandoned[r] = dial()
		send(abandoned[r], r[0], r[1], r[2])
		if err := abandoned[r].CloseWrite(); err != nil {
			t.Fatal(err)
		}
	}
	later := ask("PUT", "/my-bucket/k", "later")
	for _, c := range idle {
		c.Close()
	}
	for r, c := range abandoned {
		if status, _ := receive(c); status != http.StatusServiceUnavailable {
			t.Errorf("%q: %d", r, status)
		}
	}
	if etag := ask("GET", "/my-bucket/k", ""); etag != later {
		t.Errorf("the object has the ETag %s instead of %s", etag, later)
	}
	ask("GET", "/empty-bucket", "")
	send(present, "GET", "/new-bucket", "")
	if status, _ := receive(present); status != http.StatusNotFound {
		t.Errorf("the bucket that was not created gives %d", status)
	}
}
