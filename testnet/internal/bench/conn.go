package bench

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"time"

	"github.com/valyala/fasthttp"

	"grapevine/node/client"
	"grapevine/node/ops/loadgen"
)

// conn is a keep-alive connection. It uses little CPU, since the benchmark shares its cores with
// the nodes that it measures: replies are read without allocating, and the caller uses the socket
// without another goroutine.
type conn struct {
	addr string
	net  net.Conn
	in   *bufio.Reader
	last fasthttp.Response
}

// callTimeout is the timeout of one request.
const callTimeout = 20 * time.Second

// reply is an HTTP response. Body is valid until the next call on the connection.
type reply struct {
	copies int
	body   []byte
}

// call sends a request and reads its reply. An unsuccessful reply is returned as a *client.Problem.
// After any other error the next call reconnects.
func (c *conn) call(request []byte) (reply, error) {
	r, err := c.try(request)
	if err != nil && client.StatusOf(err) == 0 {
		c.close()
	}
	return r, err
}

// insist repeats a request for as long as it is refused for now, and returns how often it was.
func (c *conn) insist(ctx context.Context, request []byte) (refusals int, _ error) {
	for ; ; refusals++ {
		_, err := c.call(request)
		if status := client.StatusOf(err); status != http.StatusTooManyRequests && status != http.StatusServiceUnavailable || loadgen.Pause(ctx, 250*time.Millisecond) != nil {
			return refusals, err
		}
	}
}

func (c *conn) try(request []byte) (reply, error) {
	if c.net == nil {
		nc, err := net.DialTimeout("tcp", c.addr, callTimeout)
		if err != nil {
			return reply{}, err
		}
		c.net, c.in = nc, bufio.NewReaderSize(nc, 16<<10)
	}
	if err := c.net.SetDeadline(time.Now().Add(callTimeout)); err != nil {
		return reply{}, err
	}
	if _, err := c.net.Write(request); err != nil {
		return reply{}, err
	}
	if err := c.last.Read(c.in); err != nil {
		return reply{}, err
	}
	if status := c.last.StatusCode(); status >= http.StatusBadRequest {
		return reply{}, &client.Problem{
			Status: status, Title: http.StatusText(status),
			Detail: fmt.Sprintf("%.300s", c.last.Body()), RetryAfter: time.Duration(c.number("Retry-After")) * time.Second,
		}
	}
	return reply{copies: c.number(client.HeaderCopies), body: c.last.Body()}, nil
}

// decode reads the last reply, which is JSON and may be compressed.
func (c *conn) decode(into any) error {
	body, err := c.last.BodyUncompressed()
	if err != nil {
		return err
	}
	return json.Unmarshal(body, into)
}

// number returns a header of the last reply, or 0 if it has none of that name.
func (c *conn) number(header string) int {
	n, _ := fasthttp.ParseUint(c.last.Header.Peek(header))
	return max(n, 0)
}

func (c *conn) close() {
	if c.net != nil {
		c.net.Close()
		c.net = nil
	}
}

// conns are the connections of clients, one each.
type conns []*conn

// connect assigns addrs to clients in turn.
func connect(clients int, addrs []string) conns {
	all := make(conns, clients)
	for i := range all {
		all[i] = &conn{addr: addrs[i%len(addrs)]}
	}
	return all
}

func (all conns) close() {
	for _, c := range all {
		c.close()
	}
}

// host is the host name used for all servers.
const host = "testnet"

// render encodes a request.
func render(method, path, token string, body []byte) []byte {
	var b bytes.Buffer
	fmt.Fprintf(&b, "%s %s HTTP/1.1\r\nHost: %s\r\n", method, path, host)
	if token != "" {
		fmt.Fprintf(&b, "Authorization: Bearer %s\r\n", token)
	}
	if body != nil {
		fmt.Fprintf(&b, "Content-Type: application/json\r\nContent-Length: %d\r\n", len(body))
	}
	b.WriteString("\r\n")
	b.Write(body)
	return b.Bytes()
}

// withHeader adds a header to an encoded request.
func withHeader(request []byte, name, value string) []byte {
	return bytes.Replace(request, []byte("\r\n"), []byte("\r\n"+name+": "+value+"\r\n"), 1)
}
