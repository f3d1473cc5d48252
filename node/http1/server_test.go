package http1

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"
	"pgregory.net/rapid"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func patient(h http.HandlerFunc) *http.Server {
	return &http.Server{Handler: h, ReadHeaderTimeout: time.Hour, WriteTimeout: time.Hour, IdleTimeout: time.Hour, ErrorLog: slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)}
}

// ours leaves /full to net/http.
func ours(full *http.Server) *Server {
	return New(full, func(r *http.Request) bool { return r.URL.Path != "/full" })
}

type server interface {
	Serve(net.Listener) error
	Close() error
}

func start(t testing.TB, s server) net.Listener {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var serving sync.WaitGroup
	serving.Go(func() { s.Serve(l) })
	t.Cleanup(func() {
		s.Close()
		serving.Wait()
	})
	return l
}

type client struct {
	*net.TCPConn
	in *bufio.Reader
}

func dial(t interface {
	Fatal(...any)
	Cleanup(func())
}, l net.Listener) client {
	c, err := net.DialTCP("tcp", nil, l.Addr().(*net.TCPAddr))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	c.SetDeadline(time.Now().Add(time.Minute))
	return client{c, bufio.NewReader(c)}
}

func get(target string) string { return "GET " + target + " HTTP/1.1\r\nHost: h\r\n\r\n" }

// ask sends some bytes, and returns the body of the next reply, or the error.
func (c client) ask(request string) string {
	io.WriteString(c, request)
	r, err := http.ReadResponse(c.in, nil)
	if err != nil {
		return err.Error()
	}
	body, _ := io.ReadAll(r.Body)
	return string(body)
}

// ends reports whether the server closes the connection.
func (c client) ends() bool {
	_, err := io.Copy(io.Discard, c.in)
	return !errors.Is(err, os.ErrDeadlineExceeded)
}

// who says which server has the request.
func who(w http.ResponseWriter, _ *http.Request) {
	if _, short := w.(*reply); short {
		io.WriteString(w, "s")
	} else {
		io.WriteString(w, "F")
	}
}

// told is all that a handler learns of a request.
func told(r *http.Request) string {
	body, err := io.ReadAll(r.Body)
	return fmt.Sprintf("%q %q %#v %q %q %q %d %v %v %q %v", r.Method, r.RequestURI, r.URL, r.Proto, r.Host, r.Header, r.ContentLength, r.Close, r.Body == http.NoBody, body, err)
}

// obey replies as the query says, and tells of the request in a header.
func obey(w http.ResponseWriter, r *http.Request) {
	query := r.URL.Query()
	w.Header().Set("Told", told(r))
	for _, field := range query["field"] {
		name, value, _ := strings.Cut(field, ":")
		w.Header().Add(name, value)
	}
	if status, err := strconv.Atoi(query.Get("status")); err == nil {
		w.WriteHeader(status)
		w.Header().Set("Too", "late")
	}
	for i, size := range query["write"] {
		n, _ := strconv.Atoi(size)
		io.WriteString(w, strings.Repeat(strconv.Itoa(i), n))
	}
}

// conversation sends pieces, and returns what the replies mean to a client.
func (c client) conversation(pieces []string) (replies []string) {
	var sending sync.WaitGroup
	defer sending.Wait()
	sending.Go(func() {
		for _, piece := range pieces {
			io.WriteString(c, piece)
		}
		c.CloseWrite()
	})
	for {
		r, err := http.ReadResponse(c.in, nil)
		if err != nil {
			return replies
		}
		body, err := io.ReadAll(r.Body)
		_, undated := http.ParseTime(r.Header.Get("Date"))
		r.Header.Del("Date")
		r.Header.Del("Content-Length")
		replies = append(replies, fmt.Sprintf("%s %q %v %v %s %v", r.Status, r.Header, r.Close, undated, body, err))
	}
}

var requests = rapid.Custom(func(t *rapid.T) string {
	oneOf := func(all ...string) string { return rapid.SampledFrom(all).Draw(t, "") }
	target, length := oneOf("/", "/a%20b", "/ä", "/full")+"?status="+oneOf("", "200", "201", "204", "304", "404"), 0
	for _, n := range rapid.SliceOfN(rapid.SampledFrom([]int{0, 1, 600, maxHeld / 2, maxHeld, maxHeld + 1}), 0, 3).Draw(t, "writes") {
		target, length = target+"&write="+strconv.Itoa(n), length+n
	}
	target += oneOf("", "&field=Content-Length:"+strconv.Itoa(length)) +
		oneOf("", "&field=Content-Type:a/b", "&field=A:1&field=A:2", "&field=B:x%0D%0AC:y", "&field=no+name:1", "&field=Content-Encoding:br")
	head := " " + target + " HTTP/1.1\r\nhost: h\r\n" +
		oneOf("", "", "", "x-a:\t1 \r\nX-B:\r\n", "Connection: Keep-Alive\r\n", "A: 1\r\nA: 2\r\n", "A: 1\r\n 2\r\n", "A: 1\nB: 2\r\n", "Pragma: no-cache\r\n", "Long: "+strings.Repeat("l", maxRequest)+"\r\n")
	body := oneOf("", "{}", get("/smuggled"), strings.Repeat("b", maxRequest-200), strings.Repeat("b", 2*maxRequest))
	sized := fmt.Sprintf("Content-Length: %d\r\n\r\n%s", len(body), body)
	return oneOf("GET"+head+"\r\n", "DELETE"+head+"\r\n", "POST"+head+sized, "GET"+head+sized, "POST"+head+sized+"\r\n",
		"PUT"+head+"Transfer-Encoding: chunked\r\n\r\n1\r\nx\r\n0\r\n\r\n")
})

// lastRequests end their connections.
var lastRequests = []string{
	get("/?field=Connection:close"), get("/?field=Content-Length:9&write=3"), get("/?field=Content-Length:1&write=3"), get("/%zz"), get("no"),
	"GET / HTTP/1.0\r\n\r\n", "GET / HTTP/1.1\r\n\r\n", "GET / HTTP/1.1\nHost: h\n\n", "GET / HTTP/1.1\r\nHost: h\r\nHost: i\r\n\r\n",
	"GET / HTTP/1.1\r\nHost: a b\r\n\r\n", "GET / HTTP/1.1\r\nHost: h\r\nA : 1\r\n\r\n", "GET / HTTP/1.1\r\nHost: h\r\nA: \x00\r\n\r\n",
	"GET / HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n", "HEAD /?write=5 HTTP/1.1\r\nHost: h\r\n\r\n", get("http://other/"),
	"POST / HTTP/1.1\r\nHost: h\r\nContent-Length: 1\r\nContent-Length: 0\r\n\r\n", "POST / HTTP/1.1\r\nHost: h\r\nContent-Length: +0\r\n\r\n",
	"POST / HTTP/1.1\r\nHost: h\r\nContent-Length: 9\r\n\r\nshort", "POST / HTTP/1.1\r\nHost: h\r\nExpect: 100-continue\r\nContent-Length: 1\r\n\r\nx",
	"POST / HTTP/1.1\r\nHost: h\r\nContent-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n",
}

func TestNeitherClientNorHandlerCanTellItFromNetHTTP(t *testing.T) {
	t.Parallel()
	theirs, mine := start(t, patient(obey)), start(t, ours(patient(obey)))
	for _, last := range lastRequests {
		sent := []string{get("/"), last}
		if got, want := dial(t, mine).conversation(sent), dial(t, theirs).conversation(sent); len(want) < 2 || !slices.Equal(got, want) {
			t.Errorf("%q:\n%s\nwant\n%s", last, got, want)
		}
	}
	rapid.Check(t, func(t *rapid.T) {
		all := rapid.SliceOfN(requests, 2*leastStay, 4*leastStay).Draw(t, "requests")
		var pieces []string
		for piece := range slices.Chunk([]byte(strings.Join(all, "")), rapid.IntRange(50, 3*maxRequest).Draw(t, "piece")) {
			pieces = append(pieces, string(piece))
		}
		got, want := dial(t, mine).conversation(pieces), dial(t, theirs).conversation(pieces)
		if len(got) != len(all) || len(want) != len(all) {
			t.Fatalf("%d replies, and %d of net/http, to %d requests", len(got), len(want), len(all))
		}
		for i := range want {
			if got[i] != want[i] {
				t.Fatalf("reply %d:\n%.900s\nwant\n%.900s", i, got[i], want[i])
			}
		}
	})
}

func FuzzAPlainRequestIsReadAsNetHTTPReadsIt(f *testing.F) {
	for _, seed := range append(lastRequests, "POST /a?b HTTP/1.1\r\nHost: h\r\nconnection: keep-alive\r\nContent-Length: 2\r\n\r\n{}GET") {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, sent string) {
		mine := request{header: http.Header{}}
		size, _ := mine.parse([]byte(sent))
		if size == 0 {
			return
		}
		in := bufio.NewReader(strings.NewReader(sent))
		theirs, err := http.ReadRequest(in)
		if err != nil {
			t.Fatal(err)
		}
		got, want := told(&mine.Request), told(theirs)
		if rest, _ := io.ReadAll(in); got != want || string(rest) != sent[size:] {
			t.Errorf("%s, then %q\nwant %s, then %q", got, sent[size:], want, rest)
		}
	})
}

func TestAConnectionGoesToNetHTTPAndBackEvenAfterItsListenerHasClosed(t *testing.T) {
	t.Parallel()
	l := start(t, ours(patient(who)))
	c := dial(t, l)
	for range 3 {
		got := c.ask(get("/")) + c.ask(get("/full"))
		for range leastStay {
			got += c.ask(get("/"))
		}
		if want := "s" + strings.Repeat("F", leastStay) + "s"; got != want {
			t.Errorf("served by %s, want %s", got, want)
		}
		l.Close()
	}
}

func TestASlowRequestIsLeftToNetHTTP(t *testing.T) {
	t.Parallel()
	begun := make(chan struct{})
	c := dial(t, start(t, ours(patient(func(w http.ResponseWriter, r *http.Request) {
		close(begun)
		io.Copy(w, r.Body)
	}))))
	io.WriteString(c, "POST / HTTP/1.1\r\nHost: h\r\nContent-Length: 4\r\n\r\nsl")
	<-begun
	if got := c.ask("ow"); got != "slow" {
		t.Error(got)
	}
}

func TestTheContextOfARequestEndsWithItsHandlerOrItsClient(t *testing.T) {
	t.Parallel()
	contexts := make(chan context.Context, 1)
	c := dial(t, start(t, ours(patient(func(w http.ResponseWriter, r *http.Request) {
		contexts <- r.Context()
		work, _ := time.ParseDuration(r.URL.RawQuery)
		select {
		case <-time.After(work):
			who(w, r)
		case <-r.Context().Done():
		}
	}))))
	slow := get("/?" + (2 * watchAfter).String())
	io.WriteString(c, slow)
	first := <-contexts
	if got := c.ask(slow) + c.ask(""); got != "ss" || first.Err() == nil {
		t.Errorf("a request that came during another: %q, %v", got, first.Err())
	}
	<-(<-contexts).Done()
	io.WriteString(c, get("/?1h"))
	if c.CloseWrite(); !c.ends() {
		t.Error("the handler goes on without its client")
	}
}

func TestNoClientHoldsAConnectionBeyondItsTimeouts(t *testing.T) {
	t.Parallel()
	const brief = 20 * time.Millisecond
	for sent, hurry := range map[string]func(*http.Server){
		"":              func(s *http.Server) { s.ReadHeaderTimeout = brief },
		"GET / HT":      func(s *http.Server) { s.ReadHeaderTimeout = brief },
		get("/"):        func(s *http.Server) { s.IdleTimeout = brief },
		get("/endless"): func(s *http.Server) { s.WriteTimeout = brief },
		get("/paced"):   func(*http.Server) {},
	} {
		closed := make(chan struct{})
		s := patient(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/paced" {
				http.NewResponseController(w).SetWriteDeadline(time.Now().Add(brief))
			}
			for r.URL.Path != "/" && r.Context().Err() == nil {
				w.Write(make([]byte, maxHeld))
			}
		})
		s.ConnState = func(_ net.Conn, state http.ConnState) {
			if state == http.StateClosed {
				close(closed)
			}
		}
		hurry(s)
		io.WriteString(dial(t, start(t, ours(s))), sent)
		select {
		case <-closed:
		case <-time.After(time.Minute):
			t.Errorf("%q holds it", sent)
		}
	}
}

func TestAPanicCutsItsReplyAndNoOther(t *testing.T) {
	t.Parallel()
	l := start(t, ours(patient(func(w http.ResponseWriter, r *http.Request) {
		if obey(w, r); r.URL.Path == "/panic" {
			panic("on purpose")
		}
	})))
	if got := dial(t, l).conversation([]string{get("/panic?write=20000")}); len(got) != 1 || !strings.HasSuffix(got[0], "unexpected EOF") {
		t.Errorf("%.200s", got)
	}
	if got := dial(t, l).ask(get("/?write=1")); got != "0" {
		t.Error(got)
	}
}

func TestShutdownClosesIdleConnectionsAndWaitsForRequests(t *testing.T) {
	t.Parallel()
	for _, path := range []string{"/", "/full"} {
		step := make(chan struct{})
		s := ours(patient(func(_ http.ResponseWriter, r *http.Request) {
			if r.URL.RawQuery != "" {
				<-step
				<-step
			}
		}))
		l := start(t, s)
		idle, busy := dial(t, l), dial(t, l)
		idle.ask(get("/"))
		io.WriteString(busy, get(path+"?wait"))
		step <- struct{}{}
		over, cancel := context.WithCancel(t.Context())
		cancel()
		if err := s.Shutdown(over); !errors.Is(err, context.Canceled) || !idle.ends() {
			t.Errorf("%s: while a request is served: %v", path, err)
		}
		close(step)
		if err := s.Shutdown(t.Context()); err != nil {
			t.Error(err)
		}
		if r, err := http.ReadResponse(busy.in, nil); err != nil || !r.Close || !busy.ends() {
			t.Errorf("%s: the last reply: %v, %v", path, r, err)
		}
	}
}

func BenchmarkRequest(b *testing.B) {
	page := make([]byte, 12<<10)
	page[len(page)-1] = '$'
	h := func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("Content-Length", strconv.Itoa(len(page)))
		w.Write(page)
	}
	for name, s := range map[string]server{"http1": ours(patient(h)), "nethttp": patient(h)} {
		l := start(b, s)
		b.Run(name, func(b *testing.B) {
			c, request := dial(b, l), []byte(get("/v1/timelines/home?limit=40"))
			in := bufio.NewReaderSize(c, 2*len(page))
			b.ReportAllocs()
			for b.Loop() {
				c.Write(request)
				if _, err := in.ReadSlice('$'); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
