package federation

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"slices"

	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// sendPin adds a post to the member's featured collection on the followers' servers, or removes it.
func (c outbox) sendPin(ctx context.Context, j job, a attempt) error {
	p, err := c.posts.Inspect(ctx, j.Subject)
	if err != nil || p.LocalOnly || !p.Visibility.Open() {
		return err
	}
	kind := "Remove"
	if p.Pinned {
		kind = "Add"
	}
	activity := c.relationTo(j, kind, a.created, c.postURI(p.ID), c.followersURI(j.Actor))
	activity["target"] = c.featuredURI(j.Actor)
	return c.broadcaster.broadcast(ctx, audience{followersOf: []string{j.Actor}}, "pin "+p.ID, literal(j.Actor, activity))
}

// sendProfile sends a member's profile, unless it is the one that was sent last. A change of its limits goes to
// every server that has something of the member.
func (c outbox) sendProfile(ctx context.Context, j job, a attempt) error {
	u, err := c.renderer.publicUser(ctx, j.Actor)
	if err != nil {
		return err
	}
	actor, err := c.renderer.actor(ctx, u)
	if err != nil {
		return err
	}
	if len(j.To) > 0 { // they were listed as readers too late for a change of its limits
		return c.broadcaster.broadcast(ctx, audience{accounts: j.To}, "profile", c.profileUpdate(j.Actor, actor, a))
	}
	version := sent{ID: fmt.Sprintf("%x", sha256.Sum256(schema.Document(actor))), Limits: limitsOf(u)}
	last, err := c.broadcaster.sent(ctx, j.Actor, j.Kind, "")
	if unlessRefused(err) != nil || last.ID == version.ID {
		return err
	}
	record := func(s sent) error {
		return c.write(ctx, store.Mutation{Key: schema.Sent(j.Actor, j.Kind, ""), Op: store.Put, Value: schema.Document(s)})
	}
	to := audience{followersOf: []string{j.Actor}, followeesOf: j.Actor}
	if !slices.Equal(version.Limits, last.Limits) {
		to = audience{holdersOf: j.Actor}
		if err := record(sent{Limits: []string{"unknown"}}); err != nil { // if this attempt fails, some servers may have either
			return err
		}
	}
	d := c.profileUpdate(j.Actor, actor, a)
	relaysErr := c.broadcaster.toRelays(ctx, "profile", d)
	if err := cmp.Or(relaysErr, c.broadcaster.broadcast(ctx, to, "profile", d)); err != nil {
		return err
	}
	return record(version)
}

func (c outbox) profileUpdate(member string, actor doc, a attempt) schema.ActivityDelivery {
	id := fmt.Sprintf("%s#updates/%d", c.actorURI(member), a.created)
	update := c.activity("Update", member, id, actor, activitypub.Public)
	update["published"], actor["updated"] = timestamp(a.created.Time()), timestamp(a.created.Time())
	return literal(member, update)
}

const suspended = "suspended"

func limitsOf(u social.User) (limits []string) {
	for limit, applies := range map[string]bool{suspended: u.Standing == social.Suspended, "undiscoverable": !u.Discoverable(), "unindexed": !u.Indexable()} {
		if applies {
			limits = append(limits, limit)
		}
	}
	slices.Sort(limits)
	return limits
}
