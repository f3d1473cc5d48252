package federation

import (
	"context"
	"slices"
	"sync"
	"time"

	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/ratelimit"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// What a member looks at is fetched again in the background. The request only leaves a note in memory. Notes
// beyond the limits are dropped, since the next look leaves another.

const (
	// Each node refreshes refreshBurst things of a site at once, and then one in each refreshInterval.
	refreshBurst, refreshInterval = 20, 3 * time.Second
	maxNotes                      = 256
	// noteAge is how long a node takes no further note of the same thing.
	noteAge = time.Second
	// noteTimeout limits the read and the write for a note.
	noteTimeout = 2 * time.Second
	// totalsWait is how long a member who has looked up a new account waits for its numbers.
	totalsWait = slowWait - 100*time.Millisecond // so a slow collection does not mark its server as slow
)

// occasion says how eagerly something is refreshed.
type occasion struct {
	name  string
	fresh time.Duration // for which a row that was written is left alone
	every time.Duration // on one node
}

var (
	postRefresh    = occasion{"look", 15 * time.Second, time.Minute}
	profileRefresh = occasion{"look", 15 * time.Second, 5 * time.Minute}
	threadRefresh  = occasion{"thread", 0, 5 * time.Minute}
	// A member who searches for an address again may have found that it is outdated.
	searchRefresh = occasion{"search", 10 * time.Second, 10 * time.Second}
	// An inbox is unavailable, or has refused a delivery.
	inboxRefresh   = occasion{"failure", 0, time.Hour}
	refusalRefresh = occasion{"refusal", 0, time.Minute}
	// A profile was stored without its numbers.
	totalsRefresh = occasion{name: "totals"}
)

// subject is something that can be refreshed.
type subject struct {
	row  store.Key
	host string
	job  job
}

func profileOf(u social.User) subject {
	return subject{schema.User(u.ID), u.Origin.Domain, job{Actor: u.ID, Kind: schema.FetchProfile, Once: true}}
}

type note struct {
	subject
	occasion
}

// refresher takes the notes, and limits the refreshes that they and others ask for.
type refresher struct {
	now    func() time.Time
	notes  chan note
	noted  recent // apart from done, which many looks would flush
	done   recent
	sites  *ratelimit.Limiter
	paused *recent // hosts that have asked for a pause
}

func newRefresher(now func() time.Time, paused *recent) *refresher {
	sites := ratelimit.New(refreshBurst, refreshInterval, "too many refreshes")
	return &refresher{now: now, notes: make(chan note, maxNotes), sites: sites, paused: paused}
}

// RefreshAccount brings the profile and the numbers of a remote account that a member looks at up to date, in
// the background. It does nothing for other accounts, or for a visitor.
func (s *Remote) RefreshAccount(viewer social.Identity, u social.User) {
	if u.Origin != nil && isMember(viewer.User) {
		s.refresher.refresh(profileOf(u), profileRefresh)
	}
}

// RefreshPost implements posts.Federation. Other servers do not show a private post to the instance actor.
func (s *Remote) RefreshPost(viewer social.Identity, p *social.Post) {
	if p.Visibility.Open() && isMember(viewer.User) {
		j := job{Actor: p.Author, Kind: schema.FetchPost, Subject: p.Origin.URI, Depth: maxDepth, Once: true}
		s.refresher.refresh(subject{schema.Post(p.ID), p.Origin.Domain, j}, postRefresh)
	}
}

// CompleteThread implements posts.Federation.
func (s *Remote) CompleteThread(ctx context.Context, p social.Post) {
	if !p.Visibility.Open() {
		return
	}
	if !s.refresher.mayRefresh(subject{row: schema.Post(p.ID), host: p.Origin.Domain}, threadRefresh) {
		return
	}
	if c, err := s.open(ctx); err == nil {
		fetch := job{Actor: p.Author, Kind: schema.FetchThread, Subject: p.Origin.URI}
		_ = c.queue(ctx, fetch) // the thread is served without it
	}
}

func (r *refresher) refreshTotals(u social.User) {
	totals := profileOf(u)
	totals.job.Subject = schema.OnlyTotals
	r.refresh(totals, totalsRefresh)
}

// refresh leaves a note. It never waits.
func (r *refresher) refresh(what subject, when occasion) {
	if when.every > 0 && !r.noted.add(when.name+what.row.Sort, r.now(), noteAge) {
		return
	}
	select {
	case r.notes <- note{what, when}:
	default:
	}
}

// QueueRefreshes turns notes into jobs, until ctx ends.
func (s *Service) QueueRefreshes(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case n := <-s.refresher.notes:
			if err := s.queueRefresh(ctx, n); err != nil && ctx.Err() == nil {
				s.cfg.Log.Debug("skipped a refresh", "host", n.host, "error", err)
			}
		}
	}
}

func (s *Remote) queueRefresh(ctx context.Context, n note) error {
	ctx, cancel := context.WithTimeout(store.WithRequest(ctx, &store.Request{}), noteTimeout)
	defer cancel()
	c := s.with(s.cfg.Rules.KnownFederation())
	if !c.Allows(n.host) {
		return nil
	}
	if n.fresh > 0 {
		rows, err := c.rows.GetMany(ctx, []store.Key{n.row})
		if err != nil || c.cfg.Now().Sub(rows[0].Time().Time()) < n.fresh {
			return err
		}
	}
	if !s.refresher.mayRefresh(n.subject, n.occasion) {
		return nil
	}
	return c.queue(ctx, n.job)
}

// mayRefresh reports whether a refresh is within the limits, and counts it. The numbers of new accounts have
// a limit of their own, so that a busy inbox leaves room for what members look at.
func (r *refresher) mayRefresh(what subject, when occasion) bool {
	key, site, now := when.name+what.row.Sort, siteOf(what.host), r.now()
	if when == totalsRefresh {
		site += " totals"
	}
	if r.done.expiry(key).After(now) || r.paused.expiry(what.host).After(now) || r.sites.Take(now, site) != nil {
		return false
	}
	return when.every == 0 || r.done.add(key, now, when.every)
}

// fetchTotals fetches the sizes of an account's collections. One that is hidden or fails keeps its last size.
func (c remoteAccounts) fetchTotals(ctx context.Context, a account) error {
	if a.Standing.Hidden() {
		return nil
	}
	var totals [3]*int
	var errs [3]error
	var fetches sync.WaitGroup
	for i, uri := range []string{a.Followers, a.Following, a.Outbox} {
		if activitypub.SameOrigin(uri, a.Origin.URI) {
			fetches.Go(func() {
				var o *activitypub.Object
				if o, errs[i] = c.fetcher.fetch(ctx, uri); errs[i] == nil {
					totals[i] = o.Total
				}
			})
		}
	}
	fetches.Wait()
	if !c.fetcher.fetchUntil.IsZero() && slices.ContainsFunc(errs[:], isUnreachable) {
		c.refresher.refreshTotals(a.User) // a job has more time
	}
	return c.graph.SetReported(ctx, a.ID, totals[0], totals[1], totals[2])
}

// awaitTotals fetches the numbers of an account that a member has looked up, unless its server was asked before.
func (c remoteAccounts) awaitTotals(ctx context.Context, id string) error {
	rows, err := c.rows.GetMany(ctx, []store.Key{schema.User(id)})
	if err != nil || schema.IsSet(rows[0], schema.FieldTotals) {
		return err
	}
	var a account
	if a.User, a.Actor, err = schema.DecodeRemoteUser(id, rows[0]); err != nil {
		return err
	}
	return c.briefly(ctx, totalsWait).fetchTotals(ctx, a)
}
