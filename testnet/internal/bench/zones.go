package bench

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"image"
	"image/png"
	"io"
	"math"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"golang.org/x/sync/errgroup"

	"grapevine/node/ops/loadgen"
	"grapevine/testnet/internal/dataset"
)

// ZonesVariable is like TrafficVariable, for a ZonesConfig.
const ZonesVariable = "GRAPEVINE_ZONES"

// ZonesConfig configures a measurement of how long people wait for a cluster in three zones.
type ZonesConfig struct {
	Sizes     []int         // of the clusters
	RoundTrip time.Duration // between zones
	Accounts  int           // at least MinZoneAccounts; each sends every kind of request once
	Pause     time.Duration // between the starts of two requests in the cluster
	Dir       string        // for temporary files
}

const (
	zones = 3
	// zoneFollows is the number of accounts that each follows at the start.
	zoneFollows = 4
	// MinZoneAccounts leaves every account another one to follow.
	MinZoneAccounts = zoneFollows + 2
	// quietTime lets fan-out and new home nodes settle.
	quietTime = 4 * time.Second
)

// Wait is the time to the reply for one kind of request, in round trips between zones. Nothing but
// messages and timers takes time in the simulation.
type Wait struct {
	What         string
	Median, Most float64
}

// appUser uses a Mastodon app, and sends all requests to one node.
type appUser struct {
	*member
	node     int
	friend   knownPost // of an account that the user follows
	stranger string    // an account that the user does not follow at the start
	created  map[string]string
}

// errand is a kind of request. The id in its reply is kept in appUser.created, for later errands.
type errand struct {
	name    string
	request func(*appUser) *http.Request
}

// errands returns the requests that are measured, in the order in which they are sent.
func errands() []errand {
	get := func(path string) func(*appUser) *http.Request {
		return func(*appUser) *http.Request { return form("GET", path, "") }
	}
	onFriend := func(method, action string) func(*appUser) *http.Request {
		return func(p *appUser) *http.Request { return form(method, "/api/v1/statuses/"+p.friend.id+action, "") }
	}
	onStranger := func(method, action string) func(*appUser) *http.Request {
		return func(p *appUser) *http.Request { return form(method, "/api/v1/accounts/"+p.stranger+action, "") }
	}
	return []errand{
		{"post", func(*appUser) *http.Request { return newStatus("status=Plums+are+ripe+%23orchard") }},
		{"reply", func(p *appUser) *http.Request { return newStatus("status=Indeed&in_reply_to_id=" + p.friend.id) }},
		{"upload", func(p *appUser) *http.Request { return newUpload(p.name) }},
		{"post with a picture", func(p *appUser) *http.Request { return newStatus("status=Look&media_ids[]=" + p.created["upload"]) }},
		{"like", onFriend("POST", "/favourite")},
		{"boost", onFriend("POST", "/reblog")},
		{"bookmark", onFriend("POST", "/bookmark")},
		{"follow", onStranger("POST", "/follow")},
		{"edit", func(p *appUser) *http.Request {
			return form("PUT", "/api/v1/statuses/"+p.created["post"], "status=Plums+are+sweet+%23orchard")
		}},
		{"marker", func(p *appUser) *http.Request {
			return form("POST", "/api/v1/markers", "home[last_read_id]="+p.friend.id)
		}},
		{"home", get("/api/v1/timelines/home")},
		{"notifications", get("/api/v1/notifications")},
		{"thread", onFriend("GET", "/context")},
		{"profile", onStranger("GET", "")},
		{"a profile's posts", onStranger("GET", "/statuses")},
		{"public timeline", get("/api/v1/timelines/public")},
		{"hashtag timeline", get("/api/v1/timelines/tag/orchard")},
		{"search", get("/api/v2/search?q=plums")},
		{"delete", func(p *appUser) *http.Request { return form("DELETE", "/api/v1/statuses/"+p.created["post"], "") }},
		{"block", onStranger("POST", "/block")},
	}
}

func form(method, path, body string) *http.Request {
	r := httptest.NewRequest(method, "http://"+host+path, strings.NewReader(body))
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	return r
}

func newStatus(body string) *http.Request {
	r := form("POST", "/api/v1/statuses", body)
	r.Header.Set("Idempotency-Key", rand.Text())
	return r
}

// newUpload uploads a small picture. Its pixels are those of seed, so that its block is a new one.
func newUpload(seed string) *http.Request {
	picture := image.NewGray(image.Rect(0, 0, 16, 16))
	copy(picture.Pix, seed)
	var file bytes.Buffer
	_ = png.Encode(&file, picture) // a buffer takes everything
	r := form("POST", "/api/v2/media", "--b\r\nContent-Disposition: form-data; name=\"file\"; filename=\"a.png\"\r\n\r\n"+file.String()+"\r\n--b--\r\n")
	r.Header.Set("Content-Type", "multipart/form-data; boundary=b")
	return r
}

// MeasureZones measures on a new cluster of one size, and fails if a request does. It must be
// called in a testing/synctest bubble.
func MeasureZones(ctx context.Context, cfg ZonesConfig, nodes int) (all []Wait, err error) {
	c, err := startSimulated(nodes, cfg.RoundTrip)
	defer func() { err = errors.Join(err, c.close()) }()
	if err != nil {
		return nil, err
	}
	people, err := settle(ctx, c, cfg)
	if err != nil {
		return nil, fmt.Errorf("load %d nodes: %w", nodes, err)
	}
	for _, e := range errands() {
		trips := make([]float64, len(people))
		var group errgroup.Group
		for i, p := range people {
			group.Go(func() error {
				began := time.Now()
				err := p.run(c, e)
				trips[i] = math.Round(10*float64(time.Since(began))/float64(cfg.RoundTrip)) / 10
				return err
			})
			time.Sleep(cfg.Pause)
		}
		if err := group.Wait(); err != nil {
			return nil, fmt.Errorf("%s, on %d nodes: %w", e.name, nodes, err)
		}
		all = append(all, Wait{e.name, loadgen.Median(trips), slices.Max(trips)})
	}
	return all, nil
}

// settle loads a community, and spreads its members over the nodes.
func settle(ctx context.Context, c *simulated, cfg ZonesConfig) (people []*appUser, err error) {
	nodes, words := c.clients(), dataset.InventedVocabulary()
	defer nodes.Close()
	d := dataset.Community(dataset.Shape{Accounts: cfg.Accounts, Readers: cfg.Accounts, Follows: zoneFollows}, words)
	all := newPopulation(d, cfg.Accounts, words)
	if _, err := all.importOnce(ctx, nodes, simulatedSecret().OperatorToken(), cfg.Dir, d); err != nil {
		return nil, err
	}
	if err := all.logIn(ctx, nodes, d); err != nil {
		return nil, err
	}
	for i := range all.members {
		m, stranger := &all.members[i], i
		for stranger == i || slices.Contains(m.follows, stranger) {
			stranger = (stranger + 1) % cfg.Accounts
		}
		people = append(people, &appUser{
			member: m, node: i % len(c.nodes), friend: m.feed[i%len(m.feed)], stranger: all.members[stranger].ID, created: map[string]string{},
		})
	}
	time.Sleep(quietTime)
	return people, nil
}

// run sends a request and waits for its reply.
func (p *appUser) run(c *simulated, e errand) error {
	r := e.request(p)
	r.Header.Set("Authorization", "Bearer "+p.Token)
	reply := c.serve(p.node, r)
	if reply.Code != http.StatusOK {
		return fmt.Errorf("%s %s: %d %.300s", r.Method, r.URL, reply.Code, reply.Body)
	}
	var made struct{ ID string }
	if json.Unmarshal(reply.Body.Bytes(), &made) == nil { // a list has no id
		p.created[e.name] = made.ID
	}
	return nil
}

// PrintZones writes a human-readable table. bySize has the results for each of sizes.
func PrintZones(w io.Writer, sizes []int, bySize [][]Wait) error {
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	row := []string{"REQUEST"}
	for _, nodes := range sizes {
		row = append(row, strconv.Itoa(nodes)+" NODES", "AT MOST")
	}
	fmt.Fprintln(table, strings.Join(row, "\t"))
	for i, first := range bySize[0] {
		row = []string{first.What}
		for _, waits := range bySize {
			row = append(row, fmt.Sprintf("%.1f\t%.1f", waits[i].Median, waits[i].Most))
		}
		fmt.Fprintln(table, strings.Join(row, "\t"))
	}
	return table.Flush()
}
