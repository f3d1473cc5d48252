package federation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/crdt/hlc"
	"grapevine/services/content/posts"
	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/delivery"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// deliverer sends the queued deliveries, and records how their servers fare.
type deliverer struct {
	*scope
	posts       *posts.Service
	fetcher     fetcher
	refresher   *refresher
	accounts    remoteAccounts
	renderer    renderer
	broadcaster broadcaster

	paused    *recent // hosts that have asked for a pause
	probed    *recent // hosts that are down, and have a delivery under way
	delivered *prometheus.CounterVec
}

func newDeliverer(cfg fullConfig, remote *Remote, r renderer) deliverer {
	return deliverer{
		posts: cfg.Posts, fetcher: remote.fetcher, refresher: remote.refresher, accounts: remote.accounts, renderer: r,
		paused: remote.paused, probed: new(recent),
		delivered: newOutcomeCounter(cfg.Metrics, "delivery_attempts_total",
			"Attempts to deliver an activity, by outcome: delivered, retried or dropped."),
	}
}

func (c deliverer) within(s *scope) deliverer {
	c.scope, c.broadcaster = s, broadcaster{s}
	c.fetcher, c.accounts, c.renderer = c.fetcher.within(s), c.accounts.within(s), c.renderer.within(s)
	return c
}

// routeDelivery keeps the activities of one actor for one inbox in order.
func routeDelivery(_ context.Context, d schema.ActivityDelivery) (delivery.Route, error) {
	return delivery.Route{Destination: d.Inbox + " " + d.Actor, Host: activitypub.Host(d.Inbox), Due: d.Due}, nil
}

// deliver makes an attempt at a delivery.
func (c deliverer) deliver(ctx context.Context, d schema.ActivityDelivery, a attempt) error {
	host := activitypub.Host(d.Inbox)
	err := c.deliverOnce(ctx, host, d, a)
	retry, isRemote := errors.AsType[*social.RetryError](err)
	if isRemote && retry.After > 0 {
		c.paused.add(host, c.cfg.Now(), min(retry.After, delivery.MaxBackoff))
	}
	switch {
	case err == nil:
		c.delivered.WithLabelValues("delivered").Inc()
	case !c.postponement(a, err).IsZero():
	case isRefusal(err) || isRemote && a.isLast:
		c.delivered.WithLabelValues("dropped").Inc()
	default:
		c.delivered.WithLabelValues("retried").Inc()
	}
	return err
}

func (c deliverer) deliverOnce(ctx context.Context, host string, d schema.ActivityDelivery, a attempt) error {
	r := reachOf(d)
	if c.isHeld(r, d.Inbox) {
		return c.hold(a, c.admit(d.Inbox))
	}
	to, err := c.server(ctx, host)
	if err == nil {
		err = cmp.Or(c.admitFor(r, d.Inbox), c.checkRelay(ctx, d), c.holdBack(to, a))
	}
	if err != nil {
		return err
	}
	body, p, err := c.body(ctx, d, a)
	if err == nil && d.Forwards == "" {
		body, err = c.outward(ctx, body)
	}
	if err == nil && d.Relay != "" && d.Actor != social.Operators {
		body, err = c.fetcher.signDocument(ctx, d.Actor, body)
	}
	if err != nil {
		return err
	}
	var headers []activitypub.Header
	if p.Visibility == social.Followers {
		headers = c.renderer.syncHeader(ctx, p.Author, host)
	}
	date, err := c.postTo(ctx, d, body, headers)
	if err == nil || isRefusal(err) || isUnreachable(err) {
		*a.further = c.recordOutcome(to, err, date)
		return c.followInbox(ctx, d, err)
	}
	return err
}

// body returns what a delivery sends, and the post in it, if any.
func (c deliverer) body(
	ctx context.Context, d schema.ActivityDelivery, a attempt,
) (_ []byte, p social.Post, err error) {
	if d.Forwards != "" {
		body, err := c.forwardedBody(ctx, d)
		return body, p, err
	}
	if d.Post+d.Shows != "" {
		ctx = consistency.Everyone(ctx)
		p, err = c.postFor(ctx, d, a)
	}
	var activity Document
	switch {
	case err != nil:
	case d.Post == "":
		body, err := c.literalBody(ctx, d)
		return body, p, err
	default:
		var version hlc.Timestamp
		if d.IsUpdate {
			version = a.created
		}
		activity, err = c.renderer.render(p, fmt.Sprint("delivery ", version), func() (Document, error) {
			note, err := c.renderer.note(ctx, p)
			return public(wrap(note, version), err)
		})
	}
	if isRefusal(err) {
		err = missing{err}
	}
	return activity.JSON, p, err
}

func (c deliverer) literalBody(ctx context.Context, d schema.ActivityDelivery) ([]byte, error) {
	activity, err := schema.DecodeDocumentValue[doc](d.Activity)
	if err == nil && activity["type"] != "Delete" && activity["type"] != "Undo" {
		err = c.checkNotDeleted(ctx, d.Actor)
	}
	return encode(activity), err
}

// checkNotDeleted refuses a deleted member, who would otherwise reject each follower, for instance.
func (c deliverer) checkNotDeleted(ctx context.Context, member string) error {
	deleted, err := c.users.IsDeleted(ctx, member)
	if deleted {
		return ErrDeleted
	}
	return err
}

// postFor returns the post of a delivery as it is now. It refuses once that is deleted.
func (c deliverer) postFor(ctx context.Context, d schema.ActivityDelivery, a attempt) (social.Post, error) {
	if p, ok := c.cachedPostFor(ctx, d, a); ok {
		return p, nil
	}
	p, err := c.posts.Inspect(ctx, d.Post+d.Shows)
	if err != nil {
		return p, err
	}
	if p.UpdatedAt().Before(d.Edited) {
		return p, social.Errorf(social.NotFound, "the edit of post %s has not arrived", p.ID)
	}
	if c.checkAudience(c.cached(ctx), p, d) == nil {
		return p, nil
	}
	return p, c.checkAudience(ctx, p, d)
}

// cachedPostFor is postFor from the caches, if those suffice. A deletion waits for them. They may lack an edit, but its
// Update then follows, unless it has overtaken a retry. No Update follows when an address becomes a mention.
func (c deliverer) cachedPostFor(ctx context.Context, d schema.ActivityDelivery, a attempt) (social.Post, bool) {
	if !c.cfg.Steady() || d.IsUpdate || a.isRetry {
		return social.Post{}, false
	}
	ctx = c.cached(ctx)
	p, err := c.posts.Inspect(ctx, d.Post+d.Shows)
	isCurrent := err == nil && !p.UpdatedAt().Before(d.Edited) && len(c.posts.Unresolved(p)) == 0
	return p, isCurrent && c.checkAudience(ctx, p, d) == nil
}

// checkAudience refuses a post that is no longer for any of the accounts behind the inbox of a delivery.
func (c deliverer) checkAudience(ctx context.Context, p social.Post, d schema.ActivityDelivery) error {
	_, err := c.users.Get(ctx, p.Author)
	if err != nil {
		return err
	}
	for _, reader := range d.For {
		if err = c.checkReader(ctx, p, reader); !isRefusal(err) {
			return err
		}
	}
	if len(d.For) < maxNamed {
		return err
	}
	return c.checkUnnamed(ctx, p, d.Inbox, err)
}

// checkUnnamed is checkAudience for a delivery that does not name all accounts behind its inbox. refusal is that of
// the named ones.
func (c deliverer) checkUnnamed(ctx context.Context, p social.Post, inbox string, refusal error) error {
	outcome := refusal
	check := func(a account) bool {
		if a.Inbox == inbox && isRefusal(outcome) {
			outcome = c.checkReader(ctx, p, a.ID)
		}
		return false
	}
	all := audience{followersOf: []string{p.Author}, readersOf: p.ID, wants: check}
	_, err := c.broadcaster.inboxesOf(ctx, all, toVisible)
	return cmp.Or(err, outcome)
}

// checkReader refuses a remote account unless it may see a member's post, is a follower or a reader, and is not suspended.
func (c deliverer) checkReader(ctx context.Context, p social.Post, reader string) error {
	rows, err := c.rows.GetMany(ctx, []store.Key{schema.Follower(p.Author, reader), schema.RemoteReader(p.ID, reader), schema.User(reader)})
	switch {
	case err != nil:
		return fmt.Errorf("read the audience of post %s: %w", p.ID, err)
	case !rows[0].Exists() && !rows[1].Exists():
		return social.Errorf(social.Forbidden, "the account no longer follows the author")
	case !rows[2].Exists() || schema.StandingOf(rows[2]).Hidden():
		return social.Errorf(social.Forbidden, "the account is deleted or suspended")
	}
	_, err = c.posts.Get(ctx, as(reader), p.ID)
	return err
}

// postTo sends an activity, and returns the date of the reply.
func (c deliverer) postTo(
	ctx context.Context, d schema.ActivityDelivery, body []byte, headers []activitypub.Header,
) (date time.Time, _ error) {
	ctx, cancel := context.WithTimeout(ctx, delivery.Timeout)
	defer cancel()
	response, err := c.fetcher.request(ctx, d.Actor, d.Inbox, activitypub.MediaType, body, headers...)
	if err != nil {
		return date, err
	}
	defer response.Body.Close()
	_, _ = io.Copy(io.Discard, io.LimitReader(response.Body, 4<<10)) // so that the connection can be reused
	switch {
	case response.Status/100 == 2:
		return response.Date, nil
	case d.Forwards != "" && response.Status/100 == 4 && isRefusal(statusError(response.Reply)): // many take only what its actor has signed
		return response.Date, nil
	case response.Status == 401: // many servers say so if they cannot fetch the key just now
		return response.Date, unreachable("it did not accept the signature", 0)
	}
	return response.Date, statusError(response.Reply)
}
