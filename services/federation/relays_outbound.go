package federation

import (
	"cmp"
	"context"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

func wantsPosts(r relay) bool { return !r.Unfollowed }

// toRelays queues a member's public activity for the relays. It replaces pending ones with the same topic.
func (c broadcaster) toRelays(ctx context.Context, topic string, d schema.ActivityDelivery) error {
	accepted, err := c.acceptedRelays(ctx, wantsPosts)
	var writes []store.Write
	for _, r := range accepted {
		if !c.mayQueue(reachOf(d), r.URL, r.Inbox) {
			continue
		}
		d := d
		if r.Handshake == social.RelayLitePub && d.Post != "" && !d.IsUpdate {
			d = c.announceTo(r, d.Post)
		}
		d.Relay = r.ID
		writes = append(writes, store.Write{Mutations: []store.Mutation{deliveryTo(r, topic, d)}})
	}
	return cmp.Or(err, c.writeAll(ctx, writes))
}

// announceTo returns the delivery of a new post to a LitePub relay. As in Pleroma, it is not addressed to the
// public: Activity-Relay would drop it as a repost.
func (c broadcaster) announceTo(r relay, post string) schema.ActivityDelivery {
	instance := c.actorURI(social.Operators)
	announce := c.activity("Announce", social.Operators, instance+"/announces/"+post, c.postURI(post), c.followersURI(social.Operators), r.Actor)
	announce["published"] = timestamp(social.TimeOf(post))
	d := literal(social.Operators, announce)
	d.Shows = post
	return d
}

// relayPost sends a member's new or changed post to the relays, if it belongs in public timelines.
func (c outbox) relayPost(ctx context.Context, p social.Post, isUpdate bool) error {
	if len(c.Federation.Relays()) == 0 || !p.IsPublic() {
		return nil
	}
	author, _, err := c.users.Inspect(ctx, p.Author)
	switch {
	case err != nil || author.Standing == social.Silenced:
		return unlessRefused(err)
	case isUpdate:
		update := schema.ActivityDelivery{Actor: p.Author, Post: p.ID, IsUpdate: true, Edited: p.UpdatedAt()}
		return c.broadcaster.toRelays(ctx, "update "+p.ID, update)
	}
	return c.broadcaster.toRelays(ctx, p.ID, schema.ActivityDelivery{Actor: p.Author, Post: p.ID})
}

// checkRelay refuses a delivery for a relay that has been removed since, or wants nothing any more.
func (c deliverer) checkRelay(ctx context.Context, d schema.ActivityDelivery) error {
	if d.Relay == "" {
		return nil
	}
	found, err := c.acceptedRelays(ctx, func(r relay) bool { return r.ID == d.Relay && wantsPosts(r) })
	if err == nil && len(found) == 0 {
		return errLeftRelay
	}
	return err
}
