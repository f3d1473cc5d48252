package mastodon_test

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"
	"github.com/coder/websocket/wsjson"

	"grapevine/p2p/simnet"
)

// listener is a client of the streaming API over a WebSocket.
type listener struct {
	t        *testing.T
	ctx      context.Context
	conn     *websocket.Conn
	buffered []frame // read while waiting for another
}

type frame struct {
	Stream         []string
	Event, Payload string
	Status         int
}

// listen connects to the next node, with the token as the subprotocol, as browsers send it.
func (a *app) listen(t *testing.T, query string) *listener {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	t.Cleanup(cancel)
	conn, _, err := websocket.Dial(ctx, a.cluster.url()+"/api/v1/streaming/"+query, &websocket.DialOptions{Subprotocols: strings.Fields(a.token)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.CloseNow() })
	if conn.Subprotocol() != a.token {
		t.Errorf("the subprotocol is %q", conn.Subprotocol())
	}
	return &listener{t: t, ctx: ctx, conn: conn}
}

// sendCommands sends commands and returns the statuses of those that were rejected. A final
// command, which is always rejected, shows that the node has handled them.
func (l *listener) sendCommands(commands ...object) (refusals []int) {
	l.t.Helper()
	for _, command := range append(commands, object{"type": "subscribe", "stream": "nonsense"}) {
		if err := wsjson.Write(l.ctx, l.conn, command); err != nil {
			l.t.Fatal(err)
		}
	}
	for {
		f := l.take(func(f frame) bool { return f.Status != 0 })
		if f.Status == http.StatusBadRequest {
			return refusals
		}
		refusals = append(refusals, f.Status)
	}
}

func (l *listener) take(wanted func(frame) bool) frame {
	l.t.Helper()
	for i := 0; ; i++ {
		if i == len(l.buffered) {
			var f frame
			if err := wsjson.Read(l.ctx, l.conn, &f); err != nil {
				l.t.Fatalf("%v, after %+v", err, l.buffered)
			}
			l.buffered = append(l.buffered, f)
		}
		if f := l.buffered[i]; wanted(f) {
			l.buffered = append(l.buffered[:i], l.buffered[i+1:]...)
			return f
		}
	}
}

// next returns the payload of the next event of a stream with a name.
func (l *listener) next(stream, event string) reply {
	l.t.Helper()
	f := l.take(func(f frame) bool { return strings.Join(f.Stream, " ") == stream && f.Event == event })
	if event == "delete" {
		f.Payload = fmt.Sprintf(`{"id":%q}`, f.Payload)
	}
	return reply{t: l.t, asked: stream + " " + event, body: []byte(f.Payload)}
}

func subscribe(stream string, parameter ...string) object {
	command := object{"type": "subscribe", "stream": stream}
	if len(parameter) > 0 {
		command[parameter[0]] = parameter[1]
	}
	return command
}

func TestOneSocketCarriesManyStreams(t *testing.T) {
	t.Parallel()
	ada, bob, eve := signUp(t, "ada"), signUp(t, "bob"), signUp(t, "eve")
	tag := "Live_" + ada.name
	ada.post("/api/v1/accounts/"+bob.id+"/follow", nil)
	ada.post("/api/v1/accounts/"+eve.id+"/block", nil)
	bob.await("/api/v1/accounts/"+bob.id+"/followers", "#", 1)
	list := ada.post("/api/v1/lists", object{"title": "friends"}).at("id")
	ada.post("/api/v1/lists/"+list+"/accounts", object{"account_ids": []string{bob.id}})
	ada.post("/api/v1/tags/"+tag+"/follow", nil)
	foreign := bob.post("/api/v1/lists", object{"title": "his"}).at("id")

	l := ada.listen(t, "?stream=user")
	refusals := l.sendCommands(subscribe("user"), subscribe("hashtag", "tag", tag), subscribe("list", "list", list), subscribe("list", "list", foreign), subscribe("direct"), subscribe("public:remote"))
	if fmt.Sprint(refusals) != "[404]" {
		t.Errorf("refused: %v", refusals)
	}
	streams := []string{"user", "hashtag " + tag, "list " + list}

	eve.post("/api/v1/statuses", object{"status": "blocked #" + tag})
	quiet := bob.post("/api/v1/statuses", object{"status": "quiet #" + tag, "visibility": "unlisted"}).at("id")
	l.next("user", "update").has("id", quiet)
	l.next("list "+list, "update").has("id", quiet)
	post := bob.post("/api/v1/statuses", object{"status": "loud #" + tag}).at("id")
	for _, stream := range streams {
		l.next(stream, "update").has("id", post, "account.id", bob.id)
	}
	bob.do("PUT", "/api/v1/statuses/"+post, object{"status": "louder #" + tag})
	for _, stream := range streams {
		l.next(stream, "status.update").has("id", post)
	}

	l.sendCommands(object{"type": "unsubscribe", "stream": "hashtag", "tag": tag})
	stranger := signUp(t, "cyd").post("/api/v1/statuses", object{"status": "#" + tag}).at("id")
	l.next("user", "update").has("id", stranger) // and not bob's again, which has the hashtag too

	message := bob.post("/api/v1/statuses", object{"status": "psst @" + ada.name, "visibility": "direct"}).at("id")
	l.next("direct", "conversation").has("last_status.id", message, "accounts.*.id", bob.id, "unread", true)
	l.next("user", "notification").has("type", "mention", "status.id", message)
	l.next("user", "update").has("id", message)
	ada.post("/api/v2/filters", object{"title": "nothing", "context": []string{"home"}})
	l.next("user", "filters_changed")
	l.buffered = slices.DeleteFunc(l.buffered, func(f frame) bool { // fan-out may list the post again for its edit
		return f.Stream[0] == "hashtag" && f.Event == "update" && strings.HasPrefix(f.Payload, `{"id":"`+post)
	})
	if len(l.buffered) > 0 {
		t.Errorf("also sent: %+v", l.buffered)
	}

	if err := ada.v1().LogOut(t.Context()); err != nil {
		t.Fatal(err)
	}
	if _, _, err := l.conn.Read(l.ctx); websocket.CloseStatus(err) != websocket.StatusPolicyViolation {
		t.Errorf("after the log-out: %v", err)
	}
}

// Node b receives the writes of node a late. Its streams must still see a hashtag that was just
// followed, and the post of an account that was just created.
func TestAStreamOnALaggingNodeMissesNoNewPost(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 4, nil)
	defer c.close()
	c.net.SetLink("node-a", "node-b", simnet.Conditions{MinDelay: 50 * time.Millisecond, MaxDelay: 50 * time.Millisecond})
	for range 16 {
		reader := c.signUp(t, "reader")
		reader.post("/api/v1/tags/"+reader.name+"/follow", nil)
		c.turn.Store(0) // node b is next
		l := reader.listen(t, "?stream=user")
		l.sendCommands()
		c.turn.Store(-1) // node a is next
		post := c.signUp(t, "author").post("/api/v1/statuses", object{"status": "#" + reader.name}).at("id")
		l.next("user", "update").has("id", post)
		l.conn.CloseNow()
	}
}

func TestServerSentEventsReportPostsAndDeletions(t *testing.T) {
	t.Parallel()
	ada, anyone := signUp(t, "ada"), visitor(t)
	if got := anyone.get("/api/v1/streaming/health"); string(got.body) != "OK" {
		t.Errorf("health: %s", got.body)
	}
	anyone.try("GET", "/api/v1/streaming/user", nil).is(http.StatusUnauthorized)
	anyone.try("GET", "/api/v1/streaming/public?access_token=wrong", nil).is(http.StatusUnauthorized)
	ada.try("GET", "/api/v1/streaming/hashtag", nil).is(http.StatusBadRequest)
	ada.try("GET", "/api/v1/streaming/nonsense", nil).is(http.StatusBadRequest)

	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	request := must(http.NewRequestWithContext(ctx, "GET", ada.cluster.url()+"/api/v1/streaming/user?access_token="+ada.token, nil))
	request.Header.Set("User-Agent", "mastodonpy")
	answer, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	lines := bufio.NewScanner(answer.Body)
	next := func(event string, into any) {
		t.Helper()
		for lines.Scan() && lines.Text() != "event: "+event {
			continue
		}
		if !lines.Scan() || json.Unmarshal([]byte(strings.TrimPrefix(lines.Text(), "data: ")), into) != nil {
			t.Fatalf("%s: %q, %v", event, lines.Text(), lines.Err())
		}
	}
	id := ada.post("/api/v1/statuses", object{"status": "two\nlines"}).at("id")
	var made struct{ ID string }
	var deleted string
	next("update", &made)
	ada.do("DELETE", "/api/v1/statuses/"+id, nil)
	if next("delete", &deleted); made.ID != id || deleted != id {
		t.Errorf("made %q, deleted %q, want %q", made.ID, deleted, id)
	}
}
