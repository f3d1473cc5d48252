package federation

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"grapevine/services/accounts/users"
	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/delivery"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

type job = schema.FederationJob

// worker runs jobs, each with the part that does its kind of work.
type worker struct {
	*scope
	accounts    remoteAccounts
	remotePosts remotePosts
	inbound     inbound
	outbox      outbox
	expiry      expiry

	turns     turns
	refreshed *recent // the URIs of posts that were fetched for a look
}

func (c worker) within(s *scope) worker {
	c.scope, c.accounts, c.remotePosts = s, c.accounts.within(s), c.remotePosts.within(s)
	c.inbound, c.outbox, c.expiry = c.inbound.within(s), c.outbox.within(s), c.expiry.within(s)
	return c
}

// Kinds returns what the dispatcher of outbound deliveries runs: the jobs of remote accounts, those of
// members, and deliveries to inboxes. None can delay another.
func (s *Service) Kinds() []delivery.Kind {
	work := func(ctx context.Context, c *scope, j job, a attempt) error {
		return s.worker.within(c).workInTurn(ctx, j, a)
	}
	deliver := func(ctx context.Context, c *scope, d schema.ActivityDelivery, a attempt) error {
		return s.deliverer.within(c).deliver(ctx, d, a)
	}
	jobs := task[job]{s.cfg.RemoteConfig, s.open, s.routeJob, work, isRetraction}
	retracts := func(d schema.ActivityDelivery) bool { return reachOf(d).retracts() }
	sends := task[schema.ActivityDelivery]{s.cfg.RemoteConfig, s.open, routeDelivery, deliver, retracts}

	inbound := jobs.kind("federation_jobs", schema.FamilyFederationJob, social.IsRemote)
	inbound.Backlog = &s.inbox.admission.backlog
	outbound := jobs.kind("federation_outbox", schema.FamilyFederationJob, func(actor string) bool { return !social.IsRemote(actor) })
	deliveries := sends.kind("federation", schema.FamilyActivityDelivery, func(string) bool { return true })
	deliveries.Limits.Total, deliveries.Limits.PerHost = 1024, 4 // so it takes 256 hanging servers to delay the others
	return []delivery.Kind{inbound, outbound, deliveries}
}

// fetchAttempts is the number of attempts, within two minutes, at what is nice to have.
const fetchAttempts = 6

// isFetch reports whether a job only fetches what is nice to have.
func isFetch(j job) bool {
	switch j.Kind {
	case schema.FetchMedia, schema.FetchPost, schema.FetchThread, schema.FetchProfile, schema.FetchOutbox, schema.FetchFollowers, schema.SendMentions, schema.CheckMove:
		return true
	case schema.FetchRelayed, schema.RefreshRelayed:
		return true
	}
	return false
}

// isRetraction reports whether a job sends a Delete, an Undo or a Reject.
func isRetraction(j job) bool {
	switch j.Kind {
	case schema.SendDeletion, schema.SendAccountEnded, schema.SendRevocation:
		return true
	}
	return j.Ended || j.Undone != ""
}

// routeJob runs an account's jobs one at a time, in order. What waits for a slow server must not delay
// its activities, so fetches have a queue of their own.
func (s *Service) routeJob(ctx context.Context, j job) (delivery.Route, error) {
	if isRelayed(j) {
		return routeRelayed(j), nil
	}
	route := delivery.Route{Destination: j.Actor, Host: j.Actor, Due: j.Due}
	if social.IsRemote(j.Actor) {
		rows, err := s.cfg.Rows.GetMany(ctx, []store.Key{schema.User(j.Actor)})
		if err != nil {
			return route, err
		}
		if u, _, unknown := schema.DecodeRemoteUser(j.Actor, rows[0]); unknown == nil {
			route.Host = u.Origin.Domain
		}
	}
	if isFetch(j) || j.Kind == schema.SendToGroup {
		route.Destination, route.Host = "fetches of "+route.Destination, "fetches of "+route.Host
	}
	return route, nil
}

// actsOnOwnRows reports whether a job acts on the community's rows, rather than on what another server has sent.
func actsOnOwnRows(j job) bool {
	return !social.IsRemote(j.Actor) || j.Kind == schema.MoveFollowers || j.Kind == schema.AnswerFollow || j.Kind == schema.ExpireAccount
}

// work makes an attempt at a job.
func (c worker) work(ctx context.Context, j job, a attempt) error {
	if actsOnOwnRows(j) { // fan-out may have added it before a majority had the change
		ctx = consistency.Everyone(ctx)
	}
	if j.Kind == schema.ReceiveActivity { // it may find that an earlier attempt has applied it
		ctx = store.ConfirmReads(ctx, schema.User(j.Actor).Slot)
	}
	switch {
	case j.Kind == schema.ApplyRules:
		return c.expiry.applyRules(ctx, j.Subject)
	case j.Kind == schema.MoveFollowers:
		return c.moveFollowers(ctx, j.Actor, j.Subject)
	case j.Kind == schema.EndFollows:
		return c.expiry.endBlockedFollows(ctx, j.Actor)
	case !social.IsRemote(j.Actor):
		return c.outbox.send(ctx, j, a)
	case j.Kind == schema.AnswerFollow:
		return c.outbox.answerFollow(ctx, j, a)
	}
	actor, err := c.accounts.actorOf(ctx, j, a)
	switch {
	case err != nil:
		return err
	case j.Kind == schema.PurgeAccount:
		return c.expiry.purge(ctx, actor)
	case j.Kind == schema.ExpireAccount:
		return c.expiry.expireAccount(ctx, actor.ID)
	}
	if err := c.admit(actor.Origin.URI); err != nil {
		return err
	}
	return c.workFor(ctx, actor, j)
}

// actorOf returns the remote account of a job. If that has expired just as it sent an activity, it is fetched again.
func (c remoteAccounts) actorOf(ctx context.Context, j job, a attempt) (account, error) {
	actor, err := c.stored(ctx, j.Actor)
	if errors.Is(err, users.ErrDeleted) && j.Kind == schema.ReceiveActivity {
		return c.successorFor(ctx, j)
	}
	if !isUnknown(err) {
		return actor, err
	}
	activity, _ := schema.DecodeDocumentValue[activitypub.Object](j.Activity)
	if c.postponement(a, missing{err}).IsZero() && schema.IsAccountAt(j.Actor, activity.Actor) {
		if actor, err = c.account(ctx, activity.Actor); err != nil || actor.ID == j.Actor {
			return actor, err
		}
		return c.successorFor(ctx, j)
	}
	return actor, missing{err}
}

// workFor makes an attempt at a job for an account that the community federates with.
func (c worker) workFor(ctx context.Context, actor account, j job) error {
	switch j.Kind {
	case schema.CheckMove:
		return c.accounts.applyMove(ctx, actor, j.Subject, false)
	case schema.FetchMedia:
		return c.remotePosts.examineFiles(ctx, j.Subject)
	case schema.SendReport:
		return c.outbox.sendReport(ctx, actor, j)
	case schema.ReleasePost:
		return c.remotePosts.release(ctx, j.Activity)
	case schema.ReceiveActivity:
		err := c.inbound.process(ctx, actor, j.Activity)
		if social.KindOf(err) == social.NotFound && bytes.Contains(j.Activity, []byte(c.base+PathPrefix)) {
			return missing{err} // the other server may have heard of it from the other side of a split
		}
		return err
	case schema.FetchFollowers:
		header, err := schema.DecodeDocumentValue[activitypub.Sync](j.Activity)
		if err != nil {
			return err
		}
		return c.inbound.synchronize(ctx, actor, header)
	case schema.FetchPost:
		if j.Once && !c.refreshed.add(j.Subject, c.cfg.Now(), postRefresh.every/2) { // each node may ask
			return nil
		}
		_, _, err := c.remotePosts.fetchPost(ctx, j.Subject, arrival{fetched: !j.Forwarded, depth: j.Depth})
		return err
	case schema.FetchRelayed, schema.RefreshRelayed, schema.CheckRelayed:
		return c.remotePosts.fetchRelayed(ctx, actor, j)
	case schema.FetchThread:
		return c.remotePosts.fetchThread(ctx, j.Subject)
	case schema.FetchProfile:
		return c.fetchProfile(ctx, actor, j.Subject)
	case schema.FetchOutbox:
		return c.remotePosts.fetchOutbox(ctx, actor)
	}
	return fmt.Errorf("%w: job of the kind %q", schema.ErrMalformed, j.Kind)
}

// fetchProfile makes an attempt at a FetchProfile job.
func (c worker) fetchProfile(ctx context.Context, a account, part string) error {
	switch part {
	case schema.FollowAgain:
		return c.outbox.followAgain(ctx, a)
	case schema.OnlyTotals:
		return c.accounts.fetchTotals(ctx, a)
	}
	return c.accounts.refreshAccount(ctx, a)
}
