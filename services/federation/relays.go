package federation

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"grapevine/services/federation/activitypub"
	"grapevine/services/moderation/policy"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// Admins subscribe to relays, as the instance actor. relays_inbound.go has what relays send, and
// relays_outbound.go what they are sent.

type relay = schema.Relay

// followDelay is the time within which all nodes learn of a new relay. Its Follow waits that long, so that none
// takes it for a stranger once it has accepted.
const followDelay = 1200 * time.Millisecond

// errLeftRelay is not final at once, because this node's rules may be outdated.
var errLeftRelay error = missing{social.Errorf(social.NotFound, "the community has left the relay")}

// relays subscribes to relays and leaves them, and applies their part of the handshake.
type relays struct {
	*scope
	moderation Moderation
	fetcher    fetcher
}

func (c relays) within(s *scope) relays {
	c.scope, c.fetcher = s, c.fetcher.within(s)
	return c
}

// Relays lists the relays, oldest first, as an admin.
func (s *Service) Relays(ctx context.Context, who social.Identity) ([]social.Relay, error) {
	if err := s.cfg.Moderation.CheckAdmin(ctx, who); err != nil {
		return nil, err
	}
	stored, err := txn.Result(ctx, social.Operators, s.cfg.Rules.Relays)
	if err != nil {
		return nil, err
	}
	f, err := s.cfg.Rules.Federation(ctx)
	all := make([]social.Relay, len(stored))
	for i, r := range stored {
		all[i] = r.Relay
		all[i].LastError = s.relays.within(s.with(f)).relayError(ctx, r)
	}
	return all, err
}

// relayError says why nothing reaches a relay, or is empty.
func (c relays) relayError(ctx context.Context, r relay) string {
	if !c.Mode.On() {
		return ErrOff.Error()
	}
	if err := cmp.Or(c.admit(r.URL), c.admit(r.Inbox)); err != nil {
		return err.Error()
	}
	if to, err := c.server(ctx, activitypub.Host(r.Inbox)); err == nil && !to.FailingSince.IsZero() {
		return to.LastError
	}
	if r.Unfollowed {
		return "the relay has stopped following this community"
	}
	return ""
}

// AddRelay subscribes to a relay, as an admin. If that was done before, a relay that has not accepted is asked
// again. It may wait a few seconds for the relay.
func (s *Service) AddRelay(ctx context.Context, who social.Identity, n social.NewRelay) (social.Relay, error) {
	if err := s.cfg.Moderation.CheckAdmin(ctx, who); err != nil {
		return social.Relay{}, err
	}
	if n.URL = strings.TrimSpace(n.URL); activitypub.Host(n.URL) == "" {
		return social.Relay{}, social.InvalidField("url", "must be the https URL of a relay's inbox or actor, such as https://relay.example/actor")
	}
	current, err := s.open(ctx)
	switch {
	case isRefusal(err):
		return social.Relay{}, social.Errorf(social.Conflict, "relays need federation; turn it on with `grapevine community set --federation open`")
	case err != nil:
		return social.Relay{}, err
	}
	c := s.relays.within(current)
	found, err := c.findRelay(ctx, n)
	if err != nil {
		return social.Relay{}, err
	}
	r, err := txn.Result(ctx, social.Operators, func(tx context.Context) (relay, error) { return c.storeRelay(tx, who, found) })
	if err != nil || r.State == social.RelayAccepted {
		return r.Relay, err
	}
	follow := literal(social.Operators, c.relayFollow(r))
	follow.Due = c.cfg.Now().Add(followDelay).UTC()
	return r.Relay, c.write(ctx, deliveryTo(r, followTopic(r), follow))
}

// findRelay finds out whether a URL is that of a relay's inbox or of its actor.
func (c relays) findRelay(ctx context.Context, n social.NewRelay) (relay, error) {
	r := relay{Relay: social.Relay{URL: n.URL, Handshake: social.RelayMastodon}, Inbox: n.URL}
	name := path.Base(n.URL)
	if err := c.admitRelay(n.URL); err != nil || name == "inbox" && n.Handshake != social.RelayLitePub {
		return r, err
	}
	o, err := c.fetcher.briefly(ctx, lookupTimeout).fetch(ctx, n.URL)
	switch {
	case err == nil && o.IsActor() && o.Inbox != "":
		if r.Actor, r.Inbox = o.ID, o.Inbox; n.Handshake == social.RelayLitePub || n.Handshake == "" && o.Inbox != n.URL {
			r.Handshake = social.RelayLitePub
		}
		return r, c.admitRelay(r.Inbox)
	case n.Handshake == social.RelayMastodon:
		return r, nil
	case err == nil:
		return r, social.InvalidField("url", "is not an actor with an inbox; use the URL that the relay's page gives")
	case isRefusal(err) && n.Handshake == "" && name != "actor" && name != "relay" && strings.Count(strings.TrimRight(n.URL, "/"), "/") > 2:
		return r, nil // an inbox under another name
	case isRefusal(err) || isUnreachable(err):
		return r, social.InvalidField("url", "does not lead to a relay's actor (%v); use the URL that the relay's page gives, which mostly ends in /actor or /inbox", err)
	}
	return r, err
}

func (c relays) admitRelay(url string) error {
	switch host := activitypub.Host(url); {
	case host == c.Domain:
		return social.InvalidField("url", "must be on another server")
	case !c.Allows(host):
		return social.Errorf(social.Conflict, "this community does not federate with %s; allow that domain first", host)
	}
	return nil
}

// storeRelay stores a relay as pending, unless it has accepted before.
func (c relays) storeRelay(tx context.Context, who social.Identity, r relay) (relay, error) {
	all, err := c.cfg.Rules.Relays(tx)
	if err != nil {
		return r, err
	}
	slot, _ := social.SlotOf(social.Operators)
	request := social.NewID(slot, c.cfg.Now())
	switch i := slices.IndexFunc(all, func(o relay) bool {
		return o.Inbox == r.Inbox && (o.Handshake != r.Handshake || followed(o) == followed(r))
	}); {
	case i < 0 && len(all) >= social.MaxRelays:
		return r, social.Errorf(social.Conflict, "the limit is %d relays; remove one first", social.MaxRelays)
	case i < 0:
		r.ID, r.CreatedAt = request, social.TimeOf(request)
	case all[i].Handshake != r.Handshake:
		return r, social.Errorf(social.Conflict, "this relay was added as %s; remove that first", all[i].URL)
	case all[i].State == social.RelayAccepted && !all[i].Unfollowed:
		return all[i], nil
	default:
		r.ID, r.CreatedAt, r.FollowBack = all[i].ID, all[i].CreatedAt, all[i].FollowBack
	}
	r.State, r.Follow = social.RelayPending, c.followsOf(r)+request
	return r, c.moderation.Administer(tx, who, social.ActAddRelay, r.URL, r.Put(), policy.Reload())
}

// RemoveRelay ends the subscription to a relay, as an admin. The posts that it has brought stay until they expire.
func (s *Service) RemoveRelay(ctx context.Context, who social.Identity, id string) error {
	if err := s.cfg.Moderation.CheckAdmin(ctx, who); err != nil {
		return err
	}
	f, err := s.cfg.Rules.Federation(ctx)
	if err != nil {
		return err
	}
	c := s.relays.within(s.with(f))
	err = txn.Run(ctx, social.Operators, func(tx context.Context) error {
		all, err := s.cfg.Rules.Relays(tx)
		i := slices.IndexFunc(all, func(r relay) bool { return r.ID == id })
		if i < 0 {
			return cmp.Or(err, error(social.Errorf(social.NotFound, "there is no relay %.40q", id)))
		}
		if err := c.leave(ctx, all[i]); err != nil { // first, since it cannot be repeated without the row
			return err
		}
		removal := store.Mutation{Key: all[i].Key(), Op: store.Remove}
		return s.cfg.Moderation.Administer(tx, who, social.ActRemoveRelay, all[i].URL, removal, policy.Reload())
	})
	if err != nil {
		return err
	}
	return s.cfg.Rules.Refresh(ctx)
}

// leave ends the follows between the community and a relay.
func (c relays) leave(ctx context.Context, r relay) error {
	undo := c.activity("Undo", social.Operators, r.Follow+"#undo", c.relayFollow(r), addresseeOf(r)...)
	ms := []store.Mutation{deliveryTo(r, followTopic(r), literal(social.Operators, undo))}
	if r.FollowBack != "" {
		ms = append(ms, c.answerRelay(r, false))
	}
	return c.write(ctx, ms...)
}

// followed returns the object of the Follow that subscribes to a relay.
func followed(r relay) string {
	if r.Handshake == social.RelayLitePub {
		return r.Actor
	}
	return activitypub.Public
}

// addresseeOf returns the recipients of that Follow. Relays take an activity for the public to be one to pass on.
func addresseeOf(r relay) []string {
	if r.Handshake == social.RelayLitePub {
		return []string{r.Actor}
	}
	return nil
}

// followTopic lacks the relay's id, so that a late Undo cannot end the next subscription.
func followTopic(r relay) string { return "follow " + followed(r) }

// followsOf returns the beginning of the URIs of the Follows that were sent to a relay.
func (u uris) followsOf(r relay) string {
	return u.actorURI(social.Operators) + "/follows/" + r.ID + "/"
}

func (c relays) relayFollow(r relay) doc {
	return c.activity("Follow", social.Operators, r.Follow, followed(r), addresseeOf(r)...)
}

// answerRelay returns the delivery that accepts or rejects a relay's own Follow.
func (c relays) answerRelay(r relay, accepted bool) store.Mutation {
	kind, instance := decision(accepted), c.actorURI(social.Operators)
	answer := c.activity(kind, social.Operators, fmt.Sprintf("%s/%s/%s/%d", instance, pathOf(kind), r.ID, c.cfg.Now().UnixMilli()),
		doc{"id": r.FollowBack, "type": "Follow", "actor": r.Actor, "object": instance}, r.Actor)
	return deliveryTo(r, "answer "+r.Actor, literal(social.Operators, answer))
}

func deliveryTo(r relay, topic string, d schema.ActivityDelivery) store.Mutation {
	d.Inbox = r.Inbox
	return d.Put(activitypub.Host(r.Inbox), "relay "+topic)
}

// acceptedRelays returns the matching relays that have accepted. One that is cached as pending may just have, so
// then they are read.
func (c *scope) acceptedRelays(ctx context.Context, matches func(relay) bool) (_ []relay, err error) {
	all := c.Federation.Relays()
	if slices.ContainsFunc(all, func(r relay) bool { return r.State == social.RelayPending && matches(r) }) {
		all, err = c.cfg.Rules.Relays(ctx)
	}
	return slices.DeleteFunc(slices.Clone(all), func(r relay) bool { return r.State != social.RelayAccepted || !matches(r) }), err
}
