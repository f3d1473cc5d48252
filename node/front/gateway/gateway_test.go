package gateway

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/iotest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/services/social"
)

const operatorToken = "operators-token"

// users accepts the token "ada".
type users struct{}

func (users) Authenticate(_ context.Context, token string) (social.Identity, error) {
	if token != "ada" {
		return social.Identity{}, social.Errorf(social.Unauthenticated, "the token is not valid")
	}
	return social.Identity{User: "ADA"}, nil
}

// front is an API whose errors are plain text.
type front struct {
	policy Policy
	serve  func(*Exchange) error // nil: succeed
}

func (f front) Policy(*http.Request) Policy { return f.policy }

func (f front) Serve(x *Exchange) {
	if f.serve == nil {
		return
	}
	if err := f.serve(x); err != nil {
		x.Fail(err)
	}
}

func (front) WriteError(x *Exchange, e *Error) {
	x.WriteHeader(e.Status)
	fmt.Fprintf(x, "%s(%s)", e.Name, e.Field)
}

func newGateway(t testing.TB, cfg Config) *Gateway {
	t.Helper()
	cfg.Users, cfg.Log = users{}, slog.New(slog.DiscardHandler)
	cfg.IsOperatorToken = func(token string) bool { return token == operatorToken }
	g, err := New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	return g
}

// send makes a request. Headers are name, value pairs.
func send(h http.Handler, method string, body io.Reader, header ...string) *httptest.ResponseRecorder {
	r, rec := httptest.NewRequest(method, "/any/path", body), httptest.NewRecorder()
	for pair := range slices.Chunk(header, 2) {
		r.Header.Set(pair[0], pair[1])
	}
	h.ServeHTTP(rec, r)
	return rec
}

func TestTheFrontRendersEveryRefusal(t *testing.T) {
	t.Parallel()
	g := newGateway(t, Config{Timeout: time.Millisecond})
	upload := func(x *Exchange) error {
		return x.Upload(4, func(body io.Reader) error {
			_, _ = io.Copy(io.Discard, body) // the gateway reports the error
			return nil
		})
	}
	wait := func(x *Exchange) error {
		<-x.Request.Context().Done()
		return x.Request.Context().Err()
	}
	unsized := func() io.Reader { return io.MultiReader(strings.NewReader("12345")) }
	buffered := front{policy: Policy{MaxBody: 4}}
	for _, c := range []struct {
		front front
		body  io.Reader
		want  string
	}{
		{front{policy: Policy{Session: true}}, nil, "400 bad-request(Grapevine-Session)"},
		{buffered, strings.NewReader("1234"), "200 "},
		{buffered, strings.NewReader("12345"), "413 too-large()"},
		{buffered, unsized(), "413 too-large()"},
		{buffered, iotest.ErrReader(os.ErrDeadlineExceeded), "408 request-timeout()"},
		{buffered, iotest.ErrReader(io.ErrUnexpectedEOF), "400 bad-request()"},
		{front{serve: upload}, unsized(), "413 too-large()"},
		{front{serve: wait}, nil, "503 unavailable()"},
		{front{serve: func(*Exchange) error { return social.InvalidField("text", "is too long") }}, nil, "422 invalid(text)"},
		{front{serve: func(*Exchange) error { panic("a bug") }}, nil, "500 internal()"},
	} {
		rec := send(g.Mount(c.front), "POST", c.body, "Grapevine-Session", "nonsense")
		if got := fmt.Sprint(rec.Code, " ", rec.Body); got != c.want || rec.Header().Get("Grapevine-Session") == "" {
			t.Errorf("got %q with %v, want %q", got, rec.Header(), c.want)
		}
	}
}

func TestATokenComesFromTheHeaderOrElseFromTheFront(t *testing.T) {
	t.Parallel()
	g := newGateway(t, Config{})
	whoAmI := func(x *Exchange) error {
		who, err := x.Authenticate()
		if err == nil {
			fmt.Fprint(x, who.User)
		}
		return err
	}
	for _, c := range []struct{ header, found, want string }{
		{"bearer  ada", "", "ADA"},
		{"", "ada", "ADA"},
		{"Bearer eve", "ada", "unauthenticated()"},
		{"Basic ada", "", "unauthenticated(Authorization)"},
		{"", "", "unauthenticated(Authorization)"},
	} {
		rec := send(g.Mount(front{Policy{Token: c.found}, whoAmI}), "GET", nil, "Authorization", c.header)
		if rec.Body.String() != c.want || (rec.Header().Get("WWW-Authenticate") == "") != (c.want == "ADA") {
			t.Errorf("%+v: %s, %v", c, rec.Body, rec.Header())
		}
	}
}

func TestRequestIDsAreEchoedOrGenerated(t *testing.T) {
	t.Parallel()
	h := newGateway(t, Config{}).Mount(front{})
	for id, kept := range map[string]bool{"abc-1": true, "": false, "a b": false, strings.Repeat("x", 65): false, "\x01": false, "\xff": false} {
		if got := send(h, "GET", nil, "X-Request-Id", id).Header().Get("X-Request-Id"); (got == id) != kept || got == "" {
			t.Errorf("the id %q became %q", id, got)
		}
	}
}

func TestSlowBodiesDoNotBlockReads(t *testing.T) {
	t.Parallel()
	h := newGateway(t, Config{MaxInFlight: 1}).Mount(front{policy: Policy{MaxBody: 100}})
	body, slow := io.Pipe()
	var writer sync.WaitGroup
	writer.Go(func() { send(h, "POST", body) })
	if _, err := slow.Write([]byte("{")); err != nil { // returns once the body is being read
		t.Fatal(err)
	}
	if rec := send(h, "GET", nil); rec.Code != 200 {
		t.Errorf("a reader: status %d", rec.Code)
	}
	if rec := send(h, "POST", strings.NewReader("{}")); rec.Body.String() != "overloaded()" {
		t.Errorf("a second writer: status %d", rec.Code)
	}
	_ = slow.Close() // never fails
	writer.Wait()
	if rec := send(h, "POST", strings.NewReader("{}")); rec.Code != 200 {
		t.Errorf("when it is over: status %d", rec.Code)
	}
}

func TestAPanicAfterTheHeaderCutsTheConnection(t *testing.T) {
	t.Parallel()
	defer func() {
		if p := recover(); p != http.ErrAbortHandler {
			t.Errorf("recovered %v, want http.ErrAbortHandler", p)
		}
	}()
	send(newGateway(t, Config{}).Mount(front{serve: func(x *Exchange) error {
		fmt.Fprint(x, "half")
		panic("late")
	}}), "GET", nil)
}

func TestMetricsRegisteredTwiceAreAnError(t *testing.T) {
	t.Parallel()
	var already prometheus.AlreadyRegisteredError
	if _, err := New(newGateway(t, Config{Metrics: prometheus.NewRegistry()}).cfg); !errors.As(err, &already) {
		t.Errorf("got %v", err)
	}
}

func TestServerLimitsHeaders(t *testing.T) {
	t.Parallel()
	g, s := newGateway(t, Config{}), httptest.NewUnstartedServer(nil)
	s.Config = Server(g.Mount(front{}), g.cfg.Log)
	s.Start()
	defer s.Close()
	resp, err := s.Client().Get(s.URL + "/" + strings.Repeat("x", 2*MaxHeader))
	if err != nil {
		t.Fatal(err)
	}
	resp.Body.Close()
	if resp.StatusCode != http.StatusRequestHeaderFieldsTooLarge {
		t.Errorf("status %d", resp.StatusCode)
	}
}
