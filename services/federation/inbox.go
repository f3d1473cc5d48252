package federation

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/ratelimit"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

const (
	// maxBacklog is the maximum number of jobs of one remote account.
	maxBacklog = 1000
	// maxActivity is the maximum size of what is kept of an activity, in bytes.
	maxActivity = 200 << 10
)

// errIgnored ends the handling of an activity that is accepted, but has no effect.
var errIgnored = errors.New("ignored")

func unauthenticated(format string, args ...any) error {
	return social.Errorf(social.Unauthenticated, format, args...)
}

// inbox checks the activities that other servers post, and makes jobs of them.
type inbox struct {
	*scope
	verifier verifier
	accounts remoteAccounts
	relays   relays
	atLeader func(ctx context.Context, slot store.Slot, job []byte) error // as in Config

	admission *admission
	refetched *recent // accounts whose profile a job was queued to fetch
	received  *prometheus.CounterVec
}

func newInbox(cfg fullConfig, a remoteAccounts, v verifier, r relays) inbox {
	return inbox{
		verifier: v, accounts: a, relays: r, atLeader: cfg.AtLeader,
		admission: newAdmission(cfg.MaxInbox), refetched: new(recent),
		received: newOutcomeCounter(cfg.Metrics, "inbox_requests_total",
			"Activities that other servers posted, by outcome: accepted, ignored, refused, limited or failed."),
	}
}

func (c inbox) within(s *scope) inbox {
	c.scope, c.verifier, c.accounts, c.relays = s, c.verifier.within(s), c.accounts.within(s), c.relays.within(s)
	return c
}

// Receive verifies an activity that another server has posted to an inbox, and either applies it or stores it durably for a
// job. It fails with Unauthenticated for a bad signature, with Forbidden for a server that the community
// does not federate with, and with Unavailable or a *ratelimit.Error if the sender should try again.
func (s *Service) Receive(ctx context.Context, r activitypub.Request) error {
	c, err := s.open(ctx)
	if err != nil {
		return err
	}
	return s.inbox.within(c).take(ctx, r)
}

// take receives an activity, and counts the outcome.
func (c inbox) take(ctx context.Context, r activitypub.Request) (err error) {
	outcome := "accepted"
	switch err = c.receive(ctx, r); {
	case errors.Is(err, errIgnored):
		outcome, err = "ignored", nil
	case isRefusal(err):
		outcome = "refused"
	case isLimited(err):
		outcome = "limited"
	case err != nil:
		outcome = "failed"
	}
	c.received.WithLabelValues(outcome).Inc()
	return err
}

func isLimited(err error) bool {
	_, ok := errors.AsType[*ratelimit.Error](err)
	return ok
}

func (c inbox) receive(ctx context.Context, r activitypub.Request) error {
	signature, err := r.Signature(c.Domain, c.cfg.Now())
	if err != nil {
		return unauthenticated("%v", err)
	}
	end, err := c.admission.requests.begin(activitypub.Host(signature.KeyID))
	if err != nil {
		return err
	}
	defer end()
	a, err := activitypub.Parse(r.Body)
	switch {
	case err != nil:
		return social.Errorf(social.Invalid, "%v", err)
	case a.Type == "":
		return social.InvalidField("type", "is required")
	case a.Actor == "":
		return social.InvalidField("actor", "must be an https URL")
	}
	for _, uri := range []string{signature.KeyID, a.Actor} {
		if err := c.admit(uri); err != nil && activitypub.Host(uri) != c.Domain {
			if uri != signature.KeyID && c.relays.isRelayHost(signature.KeyID) {
				return errIgnored // the relay would take a refusal for its own
			}
			return err
		}
	}
	if a.Is("Delete") && a.Object.Ref() == a.Actor {
		if _, err := c.storedAt(ctx, a.Actor); social.KindOf(err) == social.NotFound {
			return errIgnored // there is nothing to delete, and no key to fetch
		}
	}
	signer, err := c.verifier.signer(ctx, signature, a.Actor)
	if err != nil {
		return err
	}
	if err := c.inward(ctx, a); err != nil {
		return err
	}
	if taken, err := c.receiveFromRelay(ctx, signer, a); taken {
		return err
	}
	if header := r.Sync(); header.Collection == signer.Followers && activitypub.SameOrigin(header.URL, signer.Origin.URI) {
		a.Sync = header
	}
	j, err := c.jobFor(signer, a, r.Body)
	if err == nil {
		err = c.admission.admitActivity(c.cfg.Now(), signer.Origin.Domain)
	}
	if err == nil && a.Is("Flag") {
		err = c.admission.reports.Take(c.cfg.Now(), siteOf(signer.Origin.Domain))
	}
	if err != nil {
		return err
	}
	if j.Kind == schema.ReceiveActivity && isUsual(a) && !c.isOutdated(signer) && c.finishedAtOnce(ctx, j) {
		c.accounts.noteServer(ctx, signer, true)
		return nil
	}
	return c.accept(ctx, signer, j)
}

// isOutdated reports whether an account should be fetched again, and this node has not asked for that.
func (c inbox) isOutdated(a account) bool {
	now := c.cfg.Now()
	return now.Sub(a.Fetched) > profileAge && !c.refetched.expiry(a.ID).After(now)
}

// accept stores the job for an activity.
func (c inbox) accept(ctx context.Context, signer account, j job) error {
	backlog, err := c.rows.Count(ctx, schema.Of(schema.FamilyFederationJob, j.Actor, "", false, backlogOf(j)))
	switch {
	case err != nil:
		return fmt.Errorf("count the jobs of %s: %w", signer.ID, err)
	case backlog == backlogOf(j):
		return &ratelimit.Error{Reason: "too many activities of this actor are waiting", RetryAfter: time.Minute}
	}
	ms := []store.Mutation{j.Put()}
	if j.Actor == signer.ID && c.isOutdated(signer) && c.refetched.add(signer.ID, c.cfg.Now(), profileAge) {
		ms = append(ms, job{Actor: signer.ID, Kind: schema.FetchProfile}.Put())
	}
	if err := c.writeSerially(ctx, ms...); err != nil {
		return err
	}
	c.accounts.noteServer(ctx, signer, true)
	return nil
}

// jobFor returns the job for an activity with a valid signature.
func (c inbox) jobFor(signer account, a *activitypub.Object, document []byte) (job, error) {
	isOwn := a.Actor == signer.Origin.URI
	isBarred := signer.Standing.Hidden() && (!isOwn || !appliesWhileSuspended(signer, a))
	mayBeLifted := isBarred && signer.SuspendedThere && c.cfg.Now().Sub(signer.Fetched) > suspendedAge
	switch {
	case !isOwn && !isForwardable(a):
		return job{}, unauthenticated("the key belongs to %.100q, who is not the actor", signer.Origin.URI)
	case mayBeLifted && c.refetched.add(signer.ID, c.cfg.Now(), suspendedAge):
		return job{Actor: signer.ID, Kind: schema.FetchProfile}, nil
	case handlerOf(a.Type) == nil || isBarred, a.Is("Flag") && c.ruleFor(signer).RejectReports:
		return job{}, errIgnored
	case a.ID != "" && !activitypub.SameOrigin(a.ID, a.Actor):
		return job{}, social.InvalidField("id", "must be on the actor's server")
	case a.Object == nil:
		return job{}, social.InvalidField("object", "is required")
	case a.Is("Announce") && a.Object.Type != "" && !a.Object.IsPost() && !a.Object.Is("Create", "Update", "Delete"):
		return job{}, errIgnored // a group passes on every vote
	case !isOwn && a.Is("Delete") && a.Object.Quoting != "": // the quote is checked again
		return job{Actor: signer.ID, Kind: schema.FetchPost, Subject: a.Object.Quoting}, nil
	case !isOwn && a.Is("Delete"): // as a group would pass it on
		a = &activitypub.Object{Type: "Announce", Object: &activitypub.Object{Type: "Delete", Object: &activitypub.Object{ID: a.Object.ID}}}
	case !isOwn:
		return job{Actor: signer.ID, Kind: schema.FetchPost, Subject: a.Object.ID, Forwarded: a.Is("Create")}, nil
	}
	notePresentKeys(a, signer)
	a.Narrow(signer.Followers, c.isMemberLink)
	j := job{Actor: signer.ID, Kind: schema.ReceiveActivity, Activity: schema.Document(a)}
	if len(j.Put().Value) > maxActivity {
		return j, social.Errorf(social.TooLarge, "the activity has more than %d bytes of text, tags and recipients", maxActivity)
	}
	if isOwn && c.mayBeForwarded(a) {
		a.Original = activitypub.Forwardable(document, a)
		j.Activity = schema.Document(a)
	}
	return j, nil
}

// appliesWhileSuspended reports whether an activity only ends something, or may change what its actor's server
// says about the suspension.
func appliesWhileSuspended(actor account, a *activitypub.Object) bool {
	isProfile := a.Is("Update") && a.Object.Ref() == a.Actor
	return a.Is("Delete", "Undo", "Reject", "Block") || isProfile && (actor.SuspendedThere || a.Object.Suspended)
}

// isForwardable reports whether an activity may come from another server than its actor's, as the replies
// to that server's posts do. It is then only a reason to ask the post's origin.
func isForwardable(a *activitypub.Object) bool {
	return a.Is("Create", "Update", "Delete") && !a.Object.IsActor() && a.Object.Ref() != a.Actor && activitypub.SameOrigin(a.Object.Ref(), a.Actor)
}
