package httpapi

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coder/websocket"

	"grapevine/node/client"
	"grapevine/node/front/gateway"
	"grapevine/services/feeds/live"
	"grapevine/services/social"
)

// fakeLive opens streams that deliver one post for each channel and then end, as if the
// node were stopping.
type fakeLive struct{ *fakeBackend }

func (f fakeLive) Open(_ context.Context, who social.Identity, channels []string, after string, _ ...string) (Stream, error) {
	switch {
	case after == "bad":
		return nil, live.ErrCursor
	case channels[0] == "":
		return nil, social.InvalidField("channels", "must be named")
	case channels[0] == "home" && who.Anonymous():
		return nil, social.Errorf(social.Unauthenticated, "log in")
	}
	return &fakeStream{channels: channels, after: after}, nil
}

type fakeStream struct {
	channels []string
	after    string
	sent     bool
	ends     func(context.Context) error // nil: at once
}

func (s *fakeStream) Next(ctx context.Context) ([]live.Event, error) {
	if s.sent && s.ends != nil {
		return nil, s.ends(ctx)
	}
	if s.sent {
		return nil, live.ErrDraining
	}
	s.sent = true
	events := []live.Event{{ID: "AQ" + s.after, Kind: live.KindOpen, Data: json.RawMessage(`{"channels":[]}`)}}
	for _, c := range s.channels {
		kind, data := live.KindPost, any(&hello)
		if name, ok := strings.CutPrefix(c, "channel:"); ok {
			kind, data = live.KindMessage, json.RawMessage(`{"id":"2","channel":"`+name+`"}`)
		}
		events = append(events, live.Event{Kind: kind, Channel: c, Data: data})
	}
	events[len(events)-1].ID = "Ag"
	return events, nil
}

func (s *fakeStream) Close() {}

// want has the events that a client reads from a fake stream of these channels.
var want = []client.StreamEvent{
	{ID: sealedFor(eventOf, "AQ7"), Event: "open"},
	{Event: "post", Channel: "public"},
	{ID: sealedFor(eventOf, "Ag"), Event: "message", Channel: "channel:news"},
	{Event: "closed"},
}

func sameEvents(got []client.StreamEvent) bool {
	return slices.EqualFunc(got, want, func(a, b client.StreamEvent) bool {
		return a.User == aliceID && a.ID == b.ID && a.Event == b.Event && a.Channel == b.Channel && json.Valid(a.Data)
	})
}

func serveStreams(t *testing.T, change func(*Config)) *httptest.Server {
	t.Helper()
	a, _ := newAPI(t, change)
	s := httptest.NewServer(a)
	t.Cleanup(s.Close)
	return s
}

func TestAStreamIsServedAsEvents(t *testing.T) {
	t.Parallel()
	s := serveStreams(t, nil)
	c := client.New(s.URL, client.WithToken(aliceToken))
	defer c.Close()
	var got []client.StreamEvent
	options := client.StreamOptions{Channels: []string{"public", "channel:news"}, After: sealedFor(eventOf, "7")}
	err := c.Stream(t.Context(), options, func(e client.StreamEvent) error {
		got = append(got, e)
		return nil
	})
	if !errors.Is(err, io.EOF) || !sameEvents(got) {
		t.Errorf("%v: %+v", err, got)
	}
}

func TestAStreamIsServedByWebSocket(t *testing.T) {
	t.Parallel()
	s := serveStreams(t, nil)
	query := "?channels=public&channels=channel:news&last_event_id=" + sealedFor(eventOf, "7")
	conn, _, err := websocket.Dial(t.Context(), s.URL+"/v1/stream"+query+"&access_token="+aliceToken, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.CloseNow()
	var got []client.StreamEvent
	for {
		_, frame, err := conn.Read(t.Context())
		if err != nil {
			if websocket.CloseStatus(err) != websocket.StatusGoingAway {
				t.Errorf("ended with %v", err)
			}
			break
		}
		var e client.StreamEvent
		if err := json.Unmarshal(frame, &e); err != nil {
			t.Fatal(err)
		}
		got = append(got, e)
	}
	if !sameEvents(got) {
		t.Errorf("%+v", got)
	}
}

// bufferListener reports the sizes to which its connections' write buffers are set.
type bufferListener struct {
	net.Listener
	given chan int
}

type bufferConn struct {
	*net.TCPConn
	given chan int
}

func (l bufferListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return bufferConn{c.(*net.TCPConn), l.given}, nil
}

func (c bufferConn) SetWriteBuffer(bytes int) error {
	c.given <- bytes
	return c.TCPConn.SetWriteBuffer(bytes)
}

// A slow client reads everything that the kernel has buffered before it learns that it is
// behind.
func TestStreamSendBufferIsSmall(t *testing.T) {
	t.Parallel()
	for _, secured := range []bool{false, true} {
		a, _ := newAPI(t, nil)
		s := httptest.NewUnstartedServer(a)
		s.Config = gateway.Server(a, slog.New(slog.DiscardHandler))
		given := make(chan int, 2)
		s.Listener = bufferListener{s.Listener, given}
		start := s.Start
		if secured {
			start = s.StartTLS
		}
		start()
		t.Cleanup(s.Close)
		for _, path := range []string{"/v1/timelines/public", "/v1/stream?channels=public"} {
			resp, err := s.Client().Get(s.URL + path)
			if err != nil {
				t.Fatal(err)
			}
			_, _ = io.Copy(io.Discard, resp.Body)
			_ = resp.Body.Close()
		}
		if len(given) != 1 || <-given != gateway.StreamBuffer {
			t.Errorf("secured %t: the buffer of a stream, and of nothing else, must be bounded", secured)
		}
	}
}

func TestInvalidHandshakeErrorNamesHeader(t *testing.T) {
	t.Parallel()
	a, _ := newAPI(t, nil)
	upgrade := []string{"Upgrade", "websocket", "Connection", "keep-alive, Upgrade", "Sec-WebSocket-Version", "13", "Sec-WebSocket-Key", "dGhlIHNhbXBsZSBub25jZQ=="}
	for at, header := range map[int]string{3: "Connection", 5: "Sec-WebSocket-Version", 7: "Sec-WebSocket-Key"} {
		headers := slices.Clone(upgrade)
		headers[at] = "x"
		rec := send(a, "GET", "/v1/stream?channels=public", "", headers...)
		if rec.Code != http.StatusBadRequest || !strings.Contains(rec.Body.String(), `"field":"`+header+`"`) {
			t.Errorf("%s: %d %s", header, rec.Code, rec.Body)
		}
	}
}

func TestOnlyStreamsAcceptTokenInQuery(t *testing.T) {
	t.Parallel()
	a, _ := newAPI(t, nil)
	for target, status := range map[string]int{
		"/v1/stream?channels=home":                                              http.StatusUnauthorized,
		"/v1/stream?channels=home&access_token=" + aliceToken:                   http.StatusOK,
		"/v1/stream?channels=public&access_token=wrong":                         http.StatusUnauthorized,
		"/v1/timelines/home?access_token=" + aliceToken:                         http.StatusUnauthorized,
		"/v1/stream?channels=public&last_event_id=" + sealedFor(eventOf, "bad"): http.StatusBadRequest,
		"/v1/stream?channels=home&last_event_id=bad&access_token=" + aliceToken: http.StatusBadRequest,
		"/v1/stream": http.StatusUnprocessableEntity,
	} {
		if rec := send(a, "GET", target, ""); rec.Code != status {
			t.Errorf("%s: %d, want %d: %s", target, rec.Code, status, rec.Body)
		}
	}
}

// idleLive opens streams without events.
type idleLive struct{ fakeLive }

func (f idleLive) Open(ctx context.Context, who social.Identity, channels []string, after string, _ ...string) (Stream, error) {
	s, err := f.fakeLive.Open(ctx, who, channels, after)
	if err == nil {
		s.(*fakeStream).ends = func(ctx context.Context) error {
			<-ctx.Done()
			return ctx.Err()
		}
	}
	return s, err
}

func TestIdleStreamSendsKeepAlivesAndEndsOnDisconnect(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, _ := newAPI(t, func(c *Config) { c.Live = idleLive{c.Live.(fakeLive)} })
		ctx, leave := context.WithCancel(t.Context())
		r := httptest.NewRequestWithContext(ctx, "GET", "/v1/stream?channels=public", nil)
		rec := httptest.NewRecorder()
		done := make(chan struct{})
		go func() {
			defer close(done)
			a.ServeHTTP(rec, r)
		}()
		time.Sleep(3*heartbeat + time.Second)
		leave()
		<-done
		if n := strings.Count(rec.Body.String(), "\n:\n"); n != 3 {
			t.Errorf("%d signs of life: %s", n, rec.Body)
		}
	})
}

// A stream is exempt from the concurrency limit, and from the server's timeouts.
func TestStreamsBypassConcurrencyLimitAndTimeouts(t *testing.T) {
	t.Parallel()
	a, _ := newAPI(t, func(c *Config) {
		c.Live = idleLive{c.Live.(fakeLive)}
	}, func(c *gateway.Config) { c.MaxInFlight, c.Timeout = 1, time.Millisecond })
	s := httptest.NewServer(a)
	defer s.Close()
	for range 3 {
		resp, err := http.Get(s.URL + "/v1/stream?channels=public")
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		if line, err := bufio.NewReader(resp.Body).ReadString('\n'); err != nil || line != "id: "+sealedFor(eventOf, "AQ")+"\n" {
			t.Fatalf("%q, %v", line, err)
		}
	}
	resp, err := http.Get(s.URL + "/v1/timelines/public")
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		t.Errorf("a request beside three streams: %d", resp.StatusCode)
	}
}
