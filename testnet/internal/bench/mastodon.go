package bench

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"os/exec"
	"strconv"

	"golang.org/x/sync/errgroup"

	"grapevine/testnet/internal/dataset"
	"grapevine/testnet/internal/peers"
)

// Goals for the mixture through Mastodon's API.
const (
	goalMastodonCost = 2.0 // maximum CPU time, relative to /v1
	goalGoToSocial   = 5.0 // requests per second of one node, relative to GoToSocial
)

// throughMastodon returns the ordinary mixture in Mastodon's API, in the order of ordinary.
func throughMastodon() []kind {
	limit := "limit=" + strconv.Itoa(pageSize)
	requests := map[string]func(*requestSource) []byte{
		"home":          func(v *requestSource) []byte { return v.asApp("GET", "/api/v1/timelines/home?"+limit, nil) },
		"a post":        func(v *requestSource) []byte { return v.asApp("GET", "/api/v1/statuses/"+v.post(), nil) },
		"notifications": func(v *requestSource) []byte { return v.asApp("GET", "/api/v1/notifications?"+limit, nil) },
		"a profile's posts": func(v *requestSource) []byte {
			return v.asApp("GET", "/api/v1/accounts/"+v.author()+"/statuses?"+limit, nil)
		},
		"search": func(v *requestSource) []byte {
			return v.asApp("GET", "/api/v2/search?type=statuses&q="+url.QueryEscape(v.words.Query(v.random))+"&"+limit, nil)
		},
		"liking": func(v *requestSource) []byte {
			return v.asApp("POST", "/api/v1/statuses/"+v.post()+"/favourite", []byte("{}"))
		},
		"posting": func(v *requestSource) []byte {
			return v.asApp("POST", "/api/v1/statuses", []byte(`{"visibility":"public","status":"`+v.text()+`"}`))
		},
	}
	kinds := ordinary()
	for i, k := range kinds {
		kinds[i].api, kinds[i].request = "Mastodon", requests[k.name]
	}
	return kinds
}

func (v *requestSource) asApp(method, path string, body []byte) []byte {
	return asApp(v.request(method, path, body))
}

// asApp adds the User-Agent without which GoToSocial refuses a request.
func asApp(request []byte) []byte { return withHeader(request, "User-Agent", "testnet") }

// mastodon measures the ordinary mixture through both APIs of every cluster and, as a peer, on GoToSocial.
func (b *bench) mastodon(ctx context.Context) (err error) {
	var all []*series
	var pairs [][2]*costSeries
	for _, t := range b.targets {
		own, err := b.warmed(ctx, t, b.label("the mixture through /v1", t), ordinary())
		if err != nil {
			return err
		}
		if err := t.population.verify(t.addrs()[0], throughMastodon()); err != nil {
			return err
		}
		apps, err := b.warmed(ctx, t, b.label("the mixture through Mastodon's API", t), throughMastodon())
		if err != nil {
			return err
		}
		all, pairs = append(all, own.series, apps.series), append(pairs, [2]*costSeries{own, apps})
	}
	peer, err := b.goToSocial(ctx)
	if err != nil {
		return fmt.Errorf("GoToSocial: %w", err)
	}
	if peer != nil {
		all = append(all, peer.series)
	}
	if err := b.interleave(ctx, all...); err != nil {
		return err
	}
	for i, pair := range pairs {
		b.report.clusters(pair[:])
		cost := &b.report.Lines[len(b.report.Lines)-1]
		cost.Goal, cost.Met = fmt.Sprintf("<= %g", goalMastodonCost), cost.Ratio <= goalMastodonCost
		if peer == nil {
			continue
		}
		if peer.goal = 0; len(b.targets[i].Nodes) == 1 {
			peer.goal = goalGoToSocial
		}
		b.report.addComparisons(pair[1].series, peer.series)
		b.report.add(peer.cost())
	}
	return nil
}

// goToSocial starts and loads GoToSocial, and returns its series. That is nil if Peers is not set,
// the program is missing, or the community is too large.
func (b *bench) goToSocial(ctx context.Context) (_ *costSeries, err error) {
	if !b.Peers {
		return nil, nil
	}
	if b.Shape.Readers < b.Shape.Accounts {
		b.Say("GoToSocial has no bulk import: to compare with it, use a community in which all are readers, such as -accounts 50")
		return nil, nil
	}
	b.Say("start GoToSocial")
	if b.gts, err = peers.StartGoToSocial(ctx, b.Dir, host, ""); errors.Is(err, exec.ErrNotFound) {
		b.Say("there is no gotosocial in PATH to compare with")
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	t := &target{Cluster: Cluster{Name: "GoToSocial"}, foreign: true, warm: map[string]bool{}}
	t.population = newPopulation(dataset.Community(b.Shape, b.Words), b.Shape.Readers, b.Words)
	if err := t.population.enrolApps(ctx, b.gts); err != nil {
		return nil, err
	}
	t.Nodes = []Node{{Addr: b.gts.Addr, PID: b.gts.PID()}}
	kinds := throughMastodon()
	for i, k := range kinds {
		if k.name == "search" {
			kinds[i].least = 0 // it looks only at the account's own posts and the replies to it
		}
	}
	_, err = t.drain(ctx)
	if err == nil {
		err = b.fill(ctx, t, kindNamed(kinds, "posting"), dataset.ReaderPosts)
	}
	if err == nil {
		err = b.fill(ctx, t, likedBy(kindNamed(kinds, "liking")), likesEach)
	}
	if err == nil {
		err = t.population.verify(b.gts.Addr, kinds)
	}
	if err != nil {
		return nil, err
	}
	c, err := b.warmed(ctx, t, "GoToSocial", kinds)
	if err != nil {
		return nil, err
	}
	c.role = "peer"
	return c, nil
}

// ask sends a request of an app, and decodes the reply.
func (c *conn) ask(method, path, token string, body []byte, into any) error {
	if _, err := c.call(asApp(render(method, path, token, body))); err != nil {
		return fmt.Errorf("%s %s: %w", method, path, err)
	}
	return c.decode(into)
}

// enrolApps loads accounts and their follows into GoToSocial.
func (p *population) enrolApps(ctx context.Context, server *peers.GoToSocial) error {
	err := p.each(ctx, server.Addr, func(_ *conn, m *member) error { return server.SignUp(ctx, m.name) })
	if err == nil {
		err = server.ApproveAll(ctx)
	}
	if err == nil {
		err = p.each(ctx, server.Addr, func(c *conn, m *member) (err error) {
			if m.Token, err = server.LogIn(ctx, m.name); err != nil {
				return err
			}
			return c.ask("GET", "/api/v1/accounts/verify_credentials", m.Token, nil, &struct{ ID *string }{&m.ID})
		})
	}
	if err != nil {
		return err
	}
	return p.each(ctx, server.Addr, func(c *conn, m *member) error {
		for _, other := range m.follows {
			if err := c.ask("POST", "/api/v1/accounts/"+p.members[other].ID+"/follow", m.Token, []byte("{}"), &struct{}{}); err != nil {
				return err
			}
		}
		return nil
	})
}

// each calls do for all members, a few at a time, each with a connection.
func (p *population) each(ctx context.Context, addr string, do func(*conn, *member) error) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(4)
	for i := range p.members {
		group.Go(func() error {
			if err := ctx.Err(); err != nil {
				return err
			}
			c := &conn{addr: addr}
			defer c.close()
			return do(c, &p.members[i])
		})
	}
	return group.Wait()
}
