package federation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"time"

	"grapevine/services/federation/activitypub"
	"grapevine/services/moderation/policy"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/delivery"
	"grapevine/services/platform/ratelimit"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// What a relay sends is only a reason to ask the post's origin.

const (
	// maxRelayBacklog is the maximum number of jobs of one relay.
	maxRelayBacklog = 5000
	// relayedAtOnce is the number of posts that are fetched from one origin at once.
	relayedAtOnce = 4
	// relayedTimeout is how long a post waits for its origin, which is then left alone for a while.
	relayedTimeout = 8 * time.Second
)

// isRelayHost reports whether a URL is on the server of a relay.
func (c relays) isRelayHost(url string) bool {
	return slices.ContainsFunc(c.Federation.Relays(), func(r relay) bool { return activitypub.SameOrigin(cmp.Or(r.Actor, r.Inbox), url) })
}

// speaksFor reports whether an account is the actor of a relay. Until that is known, it is a program with the relay's inbox.
func (a account) speaksFor(r relay) bool {
	if r.Actor != "" {
		return r.Actor == a.Origin.URI
	}
	return a.Bot && a.Inbox == r.Inbox && activitypub.SameOrigin(a.Origin.URI, r.Inbox)
}

// receiveFromRelay takes the activities that are part of a handshake, or pass something on as relays do. It
// reports whether this is one.
func (c inbox) receiveFromRelay(ctx context.Context, signer account, a *activitypub.Object) (taken bool, _ error) {
	isOwn := a.Actor == signer.Origin.URI
	if isOwn && c.relays.isHandshake(a) {
		if err := c.admission.admitActivity(c.cfg.Now(), signer.Origin.Domain); err != nil {
			return true, err
		}
		return true, c.relays.shakeHands(ctx, signer, a)
	}
	if isOwn && !a.Is("Announce") {
		return false, nil
	}
	if !slices.ContainsFunc(c.Federation.Relays(), signer.speaksFor) {
		unasked, err := c.isUnaskedRelay(ctx, signer, a)
		return unasked || err != nil, cmp.Or(err, errIgnored)
	}
	accepted, err := c.acceptedRelays(ctx, signer.speaksFor)
	if err != nil || len(accepted) == 0 || signer.Standing.Hidden() {
		return true, cmp.Or(err, errIgnored)
	}
	j, err := c.relayedJob(ctx, accepted[0], signer, a)
	if err == nil {
		err = c.admission.admitRelayed(c.cfg.Now(), signer.Origin.Domain)
	}
	if err != nil {
		return true, err
	}
	return true, c.accept(ctx, signer, j)
}

// isUnaskedRelay reports whether a program that no member follows passes on the post of another server, as a relay
// does that was never added, or has missed its removal.
func (c inbox) isUnaskedRelay(ctx context.Context, signer account, a *activitypub.Object) (bool, error) {
	announces := a.Is("Announce") && a.Actor == signer.Origin.URI && c.ownPost(announced(a.Object).Ref()) == "" && !a.Object.Is("Update", "Delete")
	if !signer.Bot || !announces && (a.Is("Delete") || !isForwardable(a)) {
		return false, nil
	}
	// A request counts too, since the activity may overtake its Accept.
	found, err := c.rows.ScanMany(consistency.Everyone(ctx), schema.Of(schema.FamilyApplicant, signer.ID, "", false, 1), schema.Of(schema.FamilyFollower, signer.ID, "", false, 1))
	if err != nil {
		return false, fmt.Errorf("read the followers of %s: %w", signer.ID, err)
	}
	return len(found[0])+len(found[1]) == 0, nil
}

// admitRelayed is admitActivity for a relay. On a busy node, relays give way to the servers that members follow.
func (a *admission) admitRelayed(now time.Time, host string) error {
	if _, total, _ := a.backlog.Of(host); total >= busyBacklog {
		return &ratelimit.Error{Reason: "too many activities are waiting", RetryAfter: 30 * time.Second}
	}
	return a.admitActivity(now, host)
}

// isHandshake reports whether an activity concerns a follow by the instance actor, or of it.
func (c relays) isHandshake(a *activitypub.Object) bool {
	instance, o := c.actorURI(social.Operators), a.Object
	switch {
	case o == nil:
		return false
	case a.Is("Undo"):
		return o.Is("Follow", "Accept") && c.isHandshake(o) ||
			o.ID != "" && slices.ContainsFunc(c.Federation.Relays(), func(r relay) bool { return r.FollowBack == o.ID })
	case a.Is("Follow"):
		return o.ID == instance
	}
	return a.Is("Accept", "Reject") && (o.Actor == instance || strings.HasPrefix(o.ID, instance+"/"))
}

// shakeHands applies such an activity. It needs no job, and the posts that follow it find it applied.
func (c relays) shakeHands(ctx context.Context, signer account, a *activitypub.Object) error {
	if a.Is("Undo") && a.Object.Is("Accept") {
		a = &activitypub.Object{Type: "Reject", Object: a.Object.Object}
	}
	r, err := txn.Result(ctx, social.Operators, func(tx context.Context) (relay, error) {
		all, err := c.cfg.Rules.Relays(tx)
		i := slices.IndexFunc(all, func(r relay) bool { return c.concerns(r, signer, a) })
		if i < 0 || signer.Standing.Hidden() {
			return relay{}, cmp.Or(err, errIgnored)
		}
		r := all[i]
		switch r.Actor = signer.Origin.URI; a.Type {
		case "Accept":
			r.State = social.RelayAccepted
		case "Reject":
			r.State = social.RelayRejected
		case "Follow":
			r.FollowBack, r.Unfollowed = a.ID, false
		case "Undo":
			r.FollowBack, r.Unfollowed = "", true
		}
		if r == all[i] {
			return r, nil
		}
		_, err = c.rows.Write(tx, store.Write{Mutations: []store.Mutation{r.Put(), policy.Reload()}})
		return r, err
	})
	if err != nil || !a.Is("Follow") {
		return err
	}
	return c.write(ctx, c.answerRelay(r, true))
}

// concerns reports whether an account's part of a handshake is that of a relay.
func (c relays) concerns(r relay, signer account, a *activitypub.Object) bool {
	switch follow := a.Object.Ref(); {
	case a.Is("Undo"):
		return signer.speaksFor(r) && r.FollowBack != "" && (follow == r.FollowBack || follow == "")
	case a.Is("Follow") || !strings.HasPrefix(follow, c.actorURI(social.Operators)+"/follows/"):
		return signer.speaksFor(r)
	case r.Actor != "":
		return strings.HasPrefix(follow, c.followsOf(r)) && signer.speaksFor(r)
	default:
		return strings.HasPrefix(follow, c.followsOf(r)) && (activitypub.SameOrigin(signer.Origin.URI, r.Inbox) || signer.Inbox == r.Inbox)
	}
}

// relayedJob returns the job for what a relay passes on. Anything that is of no use is ignored, since relays
// drop a subscriber that answers with errors.
func (c inbox) relayedJob(ctx context.Context, r relay, signer account, a *activitypub.Object) (job, error) {
	if a.Is("Announce") && a.Object.Is("Create", "Update", "Delete") {
		a = a.Object
	}
	j := job{Actor: signer.ID, Subject: a.Object.Ref()}
	switch {
	case c.admit(j.Subject) != nil:
		return j, errIgnored
	case a.Is("Update", "Delete", "Move") && j.Subject == a.Actor:
		known, err := c.storedAt(ctx, a.Actor)
		if isRefusal(err) {
			err = errIgnored
		}
		return job{Actor: known.ID, Kind: schema.FetchProfile}, err
	case a.Is("Delete"):
		j.Kind = schema.CheckRelayed
	case a.Is("Update"), a.Is("Announce") && r.Handshake == social.RelayLitePub: // some announce edits and deletions in the same way
		j.Kind = schema.RefreshRelayed
	case a.Is("Create", "Announce"):
		j.Kind = schema.FetchRelayed
	default:
		return j, errIgnored
	}
	return j, nil
}

func isRelayed(j job) bool {
	return j.Kind == schema.FetchRelayed || j.Kind == schema.RefreshRelayed || j.Kind == schema.CheckRelayed
}

// backlogOf returns how many jobs of its sender may wait before a job.
func backlogOf(j job) int {
	if isRelayed(j) {
		return maxRelayBacklog
	}
	return maxBacklog
}

// routeRelayed queues a job by the post's origin, so that a slow one delays no other. The jobs of a post stay in order.
func routeRelayed(j job) delivery.Route {
	host := activitypub.Host(j.Subject)
	return delivery.Route{Destination: fmt.Sprint("relayed from ", host, " ", crc32.ChecksumIEEE([]byte(j.Subject))%relayedAtOnce), Host: "relayed from " + siteOf(host)}
}

// fetchRelayed makes the community agree with the origin of a post that a relay has named.
func (c remotePosts) fetchRelayed(ctx context.Context, from account, j job) error {
	if accepted, err := c.acceptedRelays(ctx, from.speaksFor); err != nil || len(accepted) == 0 {
		return cmp.Or(err, errLeftRelay)
	}
	stored, mayFetch, err := c.admittedPost(ctx, j.Subject)
	isStored := err == nil
	switch {
	case !isStored && !mayFetch:
		return err
	case isStored && j.Kind == schema.FetchRelayed, !isStored && j.Kind == schema.CheckRelayed:
		return nil
	}
	c = c.briefly(ctx, relayedTimeout)
	o, err := c.fetcher.fetch(ctx, j.Subject)
	switch {
	case isStored && (errors.Is(err, errGone) || errors.Is(err, errMissing) && j.Kind == schema.CheckRelayed && stored.Visibility.Open()):
		return c.posts.Retract(ctx, stored.Author, j.Subject)
	case err != nil || !o.Visibility("").Open():
		return err
	}
	_, err = c.storePost(ctx, o, arrival{fetched: j.Kind == schema.RefreshRelayed && c.cfg.Now().Sub(o.Published) > editedAge})
	return err
}
