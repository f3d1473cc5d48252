package federation_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"image"
	"image/png"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/services/social"
	"grapevine/testnet/fediverse"
)

// twinCluster is one of two clusters that federate with each other. It is also its own load balancer.
type twinCluster struct {
	*simulation
	host     string
	operator *client.Client
	turn     atomic.Int64
	dead     [5]atomic.Bool
}

// withTwinCluster runs a test with a sharded cluster that federates on a network.
func withTwinCluster(t *testing.T, network *fediverse.Network, host string, test func(*twinCluster)) {
	c := &twinCluster{simulation: sharded.open(t), host: host}
	var secret config.Secret
	copy(secret[:], host)
	c.Configure = func(cfg *config.Config, deps *node.Deps) {
		cfg.PublicURL, deps.Servers, deps.Secret = "https://"+host, network, secret
	}
	c.Run(func() {
		network.Serve(host, c)
		defer network.Serve(host, nil)
		c.operator = c.client(secret.OperatorToken())
		mustValue(c.operator.ChangeSettings(t.Context(), social.SettingsPatch{Federation: new(social.FederationOpen)}))
		c.Eventually("every node federates", func() error {
			for i := range c.Nodes {
				if status := c.Do(i, nil, "GET", "/ap/actor/outbox", nil, nil); status != http.StatusOK {
					return fmt.Errorf("node %d answers %d", i, status)
				}
			}
			return nil
		})
		test(c)
	})
}

// ServeHTTP passes requests to the live nodes in turn.
func (c *twinCluster) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	i := c.nextLive()
	reply := httptest.NewRecorder()
	c.Nodes[i].Handler().ServeHTTP(reply, r)
	if c.dead[i].Load() { // its handler has outlived it, and may acknowledge what only its own disk has
		w.WriteHeader(http.StatusBadGateway)
		return
	}
	maps.Copy(w.Header(), reply.Header())
	w.WriteHeader(reply.Code)
	_, _ = reply.Body.WriteTo(w) // it is in memory
}

func (c *twinCluster) nextLive() int {
	for {
		if i := int(c.turn.Add(1)) % len(c.dead); !c.dead[i].Load() {
			return i
		}
	}
}

func (c *twinCluster) RoundTrip(r *http.Request) (*http.Response, error) {
	w, served := httptest.NewRecorder(), httptest.NewRequest(r.Method, r.URL.String(), r.Body)
	served.Header = r.Header
	c.ServeHTTP(w, served)
	return w.Result(), nil
}

func (c *twinCluster) kill(i int) {
	c.dead[i].Store(true)
	c.Crash(i)
}

func (c *twinCluster) client(token string) *client.Client {
	return client.New("https://"+c.host, client.WithToken(token), client.WithHTTPClient(&http.Client{Transport: c}))
}

// twinMember is a member of one of the clusters.
type twinMember struct {
	*client.Client
	cluster            *twinCluster
	id, address, token string
	abroad             string // the account's id in the other cluster
}

func (c *twinCluster) member(name string) *twinMember {
	u := mustValue(c.client("").SignUp(c.T.Context(), client.SignUp{Username: name, Password: "a long password"}))
	m := &twinMember{Client: c.client(u.Session.Token), cluster: c, id: u.ID, address: name + "@" + c.host, token: u.Session.Token}
	m.abroad = social.RemoteID(m.uri())
	return m
}

func (m *twinMember) uri() string { return "https://" + m.cluster.host + "/ap/users/" + m.id }

// lookUp searches as an app does, and returns the ids of the accounts and posts that it finds.
func (m *twinMember) lookUp(query string) string {
	m.cluster.T.Helper()
	r := httptest.NewRequest("GET", "https://"+m.cluster.host+"/api/v2/search?resolve=true&q="+url.QueryEscape(query), nil)
	r.Header.Set("Authorization", "Bearer "+m.token)
	w := httptest.NewRecorder()
	m.cluster.ServeHTTP(w, r)
	var found struct{ Accounts, Statuses []struct{ ID string } }
	if err := json.Unmarshal(w.Body.Bytes(), &found); err != nil || w.Code != http.StatusOK {
		m.cluster.T.Fatalf("search for %s: %d %s", query, w.Code, w.Body)
	}
	var ids []string
	for _, item := range slices.Concat(found.Accounts, found.Statuses) {
		ids = append(ids, item.ID)
	}
	return strings.Join(ids, " ")
}

func (m *twinMember) posts(in client.NewPost) social.Post {
	m.cluster.T.Helper()
	time.Sleep(5 * time.Millisecond) // timelines are ordered only to the millisecond
	p, err := m.Post(m.cluster.T.Context(), in)
	if err != nil {
		m.cluster.T.Fatalf("%s posts %q: %v", m.address, in.Text, err)
	}
	return p
}

// uriOf returns the ActivityPub ID of a post of the member's cluster, or of a copy there.
func (m *twinMember) uriOf(p social.Post) string {
	if p.Origin != nil {
		return p.Origin.URI
	}
	return "https://" + m.cluster.host + "/ap/posts/" + p.ID
}

// addressOf returns the address of an account that the member's cluster knows.
func (m *twinMember) addressOf(id string) string {
	u, err := m.Account(m.cluster.T.Context(), id)
	if err != nil {
		return err.Error()
	}
	if u.Origin == nil {
		return u.Username + "@" + m.cluster.host
	}
	return u.Username
}

// reads describes a post as the member sees it, in words that are the same in both clusters.
func (m *twinMember) reads(id string) string {
	ctx := m.cluster.T.Context()
	p, err := m.GetPost(ctx, id)
	if err != nil {
		return fmt.Sprint("status ", client.StatusOf(err))
	}
	text := []rune(p.Text)
	var entities []string
	for _, e := range slices.Backward(p.Entities) {
		if e.User != "" { // a mention has a domain only if the account is remote
			e.Username = m.addressOf(e.User)
			text = slices.Replace(text, e.Start, e.End, []rune("@"+e.Username)...)
		}
		entities = append(entities, e.Username+e.Tag+e.URL)
	}
	var mentions []string
	for _, user := range p.Mentions {
		if user != p.ReplyToAuthor { // a reply is sent with that mention, since otherwise Mastodon notifies nobody
			mentions = append(mentions, m.addressOf(user))
		}
	}
	for i, file := range p.Media {
		p.Media[i] = social.Media{Type: file.Type, Width: file.Width, Height: file.Height, BlurHash: file.BlurHash, Description: file.Description, Focus: file.Focus}
	}
	if p.Poll != nil {
		p.Poll.Choices, p.Poll.EndsAt = nil, p.Poll.EndsAt.Truncate(time.Millisecond)
	}
	for _, other := range []*string{&p.ReplyTo, &p.Quote} {
		if *other == "" {
			continue
		}
		if linked, err := m.GetPost(ctx, *other); err == nil {
			*other = m.uriOf(linked)
		}
	}
	return string(mustValue(json.Marshal(social.Post{
		ID: m.uriOf(p), Author: m.addressOf(p.Author), Text: string(text), Visibility: p.Visibility, CreatedAt: p.CreatedAt, EditedAt: p.EditedAt,
		Mentions: slices.Sorted(slices.Values(mentions)), Tags: p.Tags, Media: p.Media, ContentWarning: p.ContentWarning, Sensitive: p.Sensitive, Pinned: p.Pinned,
		Language: p.Language, QuotePolicy: p.QuotePolicy, ReplyTo: p.ReplyTo, Quote: p.Quote, Poll: p.Poll,
	}))) + fmt.Sprintf(" with the entities %q", entities)
}

// notified lists who caused the member's notifications of a kind about a post, or about none.
func (m *twinMember) notified(kind social.NotificationKind, post string) string {
	found, err := m.Notifications(m.cluster.T.Context(), twinPage, client.NotificationOptions{Ungrouped: true})
	var actors social.Page[social.User]
	for _, n := range found.Items {
		if n.Kind == kind && (post == "" || n.Post != nil && n.Post.ID == post) {
			actors.Items = append(actors.Items, n.Actors...)
		}
	}
	return twinNames(actors, err)
}

// loads describes the image at a URL of the member's own cluster.
func (m *twinMember) loads(url string) string {
	var file bytes.Buffer
	if err := m.LoadMedia(m.cluster.T.Context(), url, &file); err != nil {
		return err.Error()
	}
	size, _, err := image.DecodeConfig(&file)
	if err != nil {
		return err.Error()
	}
	return fmt.Sprintf("%dx%d", size.Width, size.Height)
}

var twinPage = social.PageRequest{Limit: social.MaxPage}

func twinPicture(width, height int) io.Reader {
	var file bytes.Buffer
	_ = png.Encode(&file, image.NewGray(image.Rect(0, 0, width, height))) // a buffer takes it
	return &file
}

// twinNames returns the sorted usernames on a page, or the error.
func twinNames(users social.Page[social.User], err error) string {
	if err != nil {
		return err.Error()
	}
	var names []string
	for _, u := range users.Items {
		names = append(names, u.Username)
	}
	return strings.Join(slices.Sorted(slices.Values(names)), " ")
}

// twinTexts returns the texts on a page, or the error.
func twinTexts(posts social.Page[social.Post], err error) string {
	if err != nil {
		return err.Error()
	}
	var texts []string
	for _, p := range posts.Items {
		if p.Reposted != nil {
			p.Text = "reposted: " + p.Reposted.Text
		}
		texts = append(texts, p.Text)
	}
	return strings.Join(texts, " | ")
}
