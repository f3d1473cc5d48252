package federation

import (
	"context"
	"slices"

	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// Another server shows a followers-only post to all whom it takes for followers. So each such delivery has a digest
// of the followers that it should have, and the server can fetch their list (FEP-8fcf).

// maxSynchronized is the number of remote followers above which deliveries have no digest.
const maxSynchronized = 25_000

// followerIndex has a member's remote followers by their hosts, which never change.
type followerIndex struct {
	ids    []string
	hosts  map[string]string // by id
	byHost map[string][]string
}

func (x followerIndex) size() int { return 200 * len(x.ids) }

func readRemoteFollowers(ctx context.Context, rows store.Rows, member string) (ids []string, _ error) {
	c, followers := scope{rows: rows}, schema.RemoteAccounts(schema.FamilyFollower, member, "", chunk)
	err := c.pages(ctx, followers, func(page []store.Entry) error {
		ids = append(ids, schema.Others(page)...)
		return nil
	})
	return ids, err
}

// indexFollowers returns the index of a member's remote followers, given their ids. It reads only those that are new.
func (c renderer) indexFollowers(ctx context.Context, member string, ids []string) (followerIndex, error) {
	last, _ := c.followerIndexes.Get(member)
	if slices.Equal(last.ids, ids) {
		return last, nil
	}
	x := followerIndex{ids, map[string]string{}, map[string][]string{}}
	add := func(id, host string) { x.hosts[id], x.byHost[host] = host, append(x.byHost[host], id) }
	var unknown []string
	for _, id := range ids {
		if host := last.hosts[id]; host != "" {
			add(id, host)
		} else {
			unknown = append(unknown, id)
		}
	}
	err := c.eachAccount(ctx, unknown, func(a account) { add(a.ID, activitypub.Host(a.Origin.URI)) })
	if err == nil {
		c.followerIndexes.Put(member, x)
	}
	return x, err
}

// followersOn returns the URIs of those of a member's remote followers that are on a host. It leaves out the ones
// whose follow is about to be ended.
func (c renderer) followersOn(ctx context.Context, member, host string, ids []string) (uris []string, _ error) {
	x, err := c.indexFollowers(ctx, member, ids)
	if err != nil {
		return nil, err
	}
	blocked, err := c.graph.Blocked(ctx, member, x.byHost[host])
	if err != nil {
		return nil, err
	}
	err = c.eachAccount(ctx, x.byHost[host], func(a account) {
		if !c.losesFollows(a) && !a.isDeleted && !blocked[a.ID] {
			uris = append(uris, a.Origin.URI)
		}
	})
	return uris, err
}

// syncHeader returns the header for a followers-only delivery to a host. There is none if some followers cannot be
// read, so that they do not delay what is sent to the others.
func (c renderer) syncHeader(ctx context.Context, member, host string) []activitypub.Header {
	ids, err := c.remoteFollowers.Get(ctx, member)
	if err != nil || len(ids) > maxSynchronized {
		return nil
	}
	uris, err := c.followersOn(ctx, member, host, ids)
	if err != nil {
		return nil
	}
	own, err := c.published(ctx, c.followersURI(member), c.syncURI(member))
	if err != nil {
		return nil
	}
	return []activitypub.Header{activitypub.Sync{Collection: own[0], URL: own[1], Digest: activitypub.SyncDigest(uris)}.Header()}
}

var errIncomplete = social.Errorf(social.Unavailable, "this node cannot read all followers just now; try again")

// Followers returns the collection of a member's followers on the server that has signed the request. That
// server ends the follows that it lacks, so it is never read from a minority.
func (r Reader) Followers(ctx context.Context, user string) (Document, error) {
	signer, err := r.requester(ctx)
	if err != nil {
		return Document{}, err
	}
	u, err := r.member(ctx, user)
	if err != nil {
		return Document{}, err
	}
	if _, err := r.rows.GetMany(consistency.Majority(ctx), []store.Key{schema.User(u.ID)}); err != nil {
		return Document{}, errIncomplete
	}
	ids, err := readRemoteFollowers(consistency.Everyone(ctx), r.rows, u.ID)
	var uris []string
	if err == nil {
		uris, err = r.renderer.followersOn(ctx, u.ID, activitypub.Host(signer.Origin.URI), ids)
	}
	if err != nil {
		return Document{}, errIncomplete
	}
	slices.Sort(uris)
	return Document{Private: true, JSON: encode(doc{
		"id": r.syncURI(u.ID), "type": "OrderedCollection", "totalItems": len(uris), "orderedItems": append([]string{}, uris...),
	})}, nil
}
