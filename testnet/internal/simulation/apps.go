package simulation

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"grapevine/node/client"
)

// quickDelay is the longest message delay at which every owner answers a read in time.
const quickDelay = 50 * time.Millisecond

// faultCount determines when an app must read its own writes: those made in a healthy cluster must
// stay visible through the crash of any one node. Slow disks and wrong clocks do not count.
type faultCount struct {
	weight  atomic.Int64 // of all faults so far: 1 for a crash, 2 for any other
	atCheck int64        // the weight when the cluster was last found healthy
	isWhole atomic.Bool  // there is no fault of any kind, and no reason for a 503
}

func (c *faultCount) note(k kind) {
	switch k.group {
	case "", "bulk", "files", "objects", "jobs", "people", "apps", reading, contending, federating:
		return
	case "slow disks", "clocks":
	case "crashes":
		c.weight.Add(1)
	default:
		c.weight.Add(2)
	}
	c.isWhole.Store(false)
}

// promise returns a function that reports whether a write made now must still be visible.
func (w *world) promise() (holds func() bool) {
	then := w.faults.weight.Load()
	whole := then == w.faults.atCheck && w.schedule.MaxDelay <= quickDelay && time.Now().After(w.disturbed)
	return func() bool { return whole && w.faults.weight.Load() <= then+1 }
}

// app is a Mastodon app with an account of its own. It sends no session token, so it depends
// on forwarding.
type app struct {
	w         *world
	name      string
	queue     chan func()
	id, token string                 // empty without an account
	posts     map[string]func() bool // the acknowledged ones by text, with their promises
}

func newApp(w *world, number int) *app {
	p := &app{w: w, name: fmt.Sprint("app_", number), queue: make(chan func(), queueLen), posts: map[string]func() bool{}}
	w.clients.Go(func() {
		for act := range p.queue {
			act()
		}
	})
	return p
}

// asApp queues do for an app, which first signs up if it has no account.
func (w *world) asApp(a Action, do func(*app)) {
	p := w.apps[(max(a.Session, 1)-1)%len(w.apps)]
	username := p.name + strings.Replace(string(w.value()), "value-", "_", 1)
	p.queue <- func() {
		if p.token == "" {
			made, err := w.web.At("http://"+string(w.id(a.Node))).SignUp(context.Background(), client.SignUp{Username: username, Password: "the password of an app"})
			if err != nil {
				return
			}
			p.id, p.token = made.ID, made.Session.Token
		}
		do(p)
	}
}

// ask sends a request such as "GET /path" to a node, and reports whether it has succeeded. out may be nil.
func (p *app) ask(node int, line, contentType, body string, out any) bool {
	method, path, _ := strings.Cut(line, " ")
	var content io.Reader
	if body != "" {
		content = strings.NewReader(body)
	}
	r, err := http.NewRequestWithContext(context.Background(), method, "http://"+string(p.w.id(node))+path, content)
	if err != nil {
		panic(err) // the lines are constants
	}
	r.Header = http.Header{"Authorization": {"Bearer " + p.token}, "Content-Type": {contentType}}
	reply, err := p.w.RoundTrip(r)
	if err != nil {
		return false
	}
	defer reply.Body.Close()
	return reply.StatusCode < http.StatusMultipleChoices && (out == nil || json.NewDecoder(reply.Body).Decode(out) == nil)
}

// appPost posts through one node, and reads through another.
func (w *world) appPost(a Action) {
	text, holds := string(w.value())+".", w.promise()
	w.asApp(a, func(p *app) {
		if p.ask(a.Node, "POST /api/v1/statuses", "application/x-www-form-urlencoded", "status="+text, &struct{}{}) {
			p.posts[text] = holds
		}
		p.read(a.Peer)
	})
}

func (w *world) appRead(a Action) { w.asApp(a, func(p *app) { p.read(a.Node) }) }

// read checks that a node shows the app's posts, and none twice.
func (p *app) read(node int) {
	const limit = 40
	var posts []struct{ Content string }
	if !p.ask(node, fmt.Sprintf("GET /api/v1/accounts/%s/statuses?limit=%d", p.id, limit), "", "", &posts) {
		return
	}
	shown := ""
	for _, post := range posts {
		if strings.Contains(shown, post.Content) {
			p.w.trace.fail(WritesOnce, "%s has posted %s once, and %s shows it twice", p.name, post.Content, p.w.id(node))
		}
		shown += post.Content
	}
	missing := ""
	for text, holds := range p.posts {
		if holds() && len(posts) < limit && !strings.Contains(shown, text) {
			missing = max(missing, text) // the same one in every run
		}
	}
	if missing != "" {
		p.w.trace.fail(SessionMonotonic, "%s does not find its post %s on %s", p.name, missing, p.w.id(node))
	}
}

// appRename changes the display name through one node, and reads it through another. The form could
// contain an image, so the first node does not forward it.
func (w *world) appRename(a Action) {
	name, holds := string(w.value()), w.promise()
	form := "--b\r\nContent-Disposition: form-data; name=\"display_name\"\r\n\r\n" + name + "\r\n--b--\r\n"
	w.asApp(a, func(p *app) {
		var account struct {
			Name string `json:"display_name"`
		}
		if p.ask(a.Node, "PATCH /api/v1/accounts/update_credentials", "multipart/form-data; boundary=b", form, &struct{}{}) &&
			p.ask(a.Peer, "GET /api/v1/accounts/verify_credentials", "", "", &account) && account.Name != name && holds() {
			w.trace.fail(SessionMonotonic, "%s has named itself %s, and is %q on %s", p.name, name, account.Name, w.id(a.Peer))
		}
	})
}

// judgeApps has every app read its posts in a healthy cluster.
func (w *world) judgeApps() {
	for i, peer := range w.peers {
		if peer.up() {
			for _, p := range w.apps {
				if p.token != "" {
					p.read(i + 1)
				}
			}
			return
		}
	}
}
