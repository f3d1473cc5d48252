package readers

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"sync"
	"time"
)

// listener is an app that holds a stream of home and notifications, and opens it again when it ends.
type listener struct {
	path string

	mu     sync.Mutex
	lastID string
	// opened is when the connection began. reloaded is when the app last had a reason to read its lists again.
	opened, reloaded time.Time
	got              map[event]time.Time
}

type event struct{ kind, post string }

// The kinds of event that are judged.
const (
	posted, notified, deleted = "post", "notification", "post.deleted"
)

// mastodonKinds has the other names for them.
var mastodonKinds = map[string]string{"update": posted, "delete": deleted}

func newListeners() (all []*listener) {
	const types = "&types=post,notification,post.deleted"
	for _, path := range []string{"/v1/stream?channels=home,notifications" + types, "/v1/stream?channels=concise:home,notifications" + types, "/api/v1/streaming/user"} {
		all = append(all, &listener{path: path, got: map[event]time.Time{}})
	}
	return all
}

func (c *Community) listen(ctx context.Context, l *listener) {
	for ok := true; ok; ok = sleep(ctx, retryWait) {
		reply, err := c.send(ctx, request{line: "GET " + l.path, by: c.reader, after: l.lastID})
		if err != nil {
			continue
		}
		if reply.StatusCode == http.StatusOK {
			l.read(reply.Body)
		}
		_ = reply.Body.Close() // it has ended
	}
}

// read takes server-sent events until the stream ends.
func (l *listener) read(stream io.Reader) {
	l.mu.Lock()
	if l.opened = time.Now(); l.lastID == "" {
		l.reloaded = l.opened
	}
	l.mu.Unlock()
	fields := object{}
	for lines := bufio.NewScanner(stream); lines.Scan(); {
		name, value, _ := strings.Cut(lines.Text(), ": ")
		if fields[name] = value; lines.Text() == "" {
			l.take(fields)
			clear(fields)
		}
	}
}

func (l *listener) take(fields object) {
	l.mu.Lock()
	defer l.mu.Unlock()
	kind := cmp.Or(mastodonKinds[fields["event"]], fields["event"])
	if l.lastID = cmp.Or(fields["id"], l.lastID); kind == "gap" {
		l.reloaded = time.Now()
	}
	var data struct {
		item
		Data *item // in /v1
	}
	if json.Unmarshal([]byte(fields["data"]), &data) != nil {
		data.ID = fields["data"]
	}
	l.got[event{kind, cmp.Or(data.Data, &data.item).postID()}] = time.Now()
}

// lacks returns an event about a post that the stream still owes, or "". Deletions are not resumed.
// An event counts too if it has the ID under which the post is stored.
func (l *listener) lacks(p *post, stored []item) string {
	l.mu.Lock()
	defer l.mu.Unlock()
	at := func(kind string) time.Time {
		if got, has := l.got[event{kind, p.id}]; has || len(stored) == 0 {
			return got
		}
		return l.got[event{kind, stored[0].ID}]
	}
	switch {
	case p.deleted.After(l.reloaded) && at(posted).After(l.opened) && at(deleted).IsZero():
		return deleted
	case p.mayBeDeleted || p.made.from.Before(l.reloaded):
	case at(posted).IsZero():
		return posted
	case at(notified).IsZero():
		return notified
	}
	return ""
}
