package federation

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"grapevine/crdt/hlc"
	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/schema"
	"grapevine/store"
)

// The server of a followed account decides who follows it. If the digest of its list differs from the members that
// follow it here, the list is fetched (FEP-8fcf).

const (
	maxSyncPages = 10
	// maxSyncExtra limits how many members that a server lists wrongly are corrected at once.
	maxSyncExtra = 100
)

// synchronizeBriefly synchronizes before an activity is applied, so that its post reaches only true followers.
// If the server is slow or unavailable, it leaves that to a job.
func (in inbound) synchronizeBriefly(ctx context.Context, actor account, header activitypub.Sync) error {
	if header.URL == "" {
		return nil
	}
	brief := in
	brief.fetcher = in.fetcher.briefly(ctx, referenceTimeout)
	err := brief.synchronize(ctx, actor, header)
	if err == nil || isRefusal(err) {
		return nil
	}
	return in.queue(ctx, job{Actor: actor.ID, Kind: schema.FetchFollowers, Activity: schema.Document(header)})
}

// synchronize makes the members that follow a remote account agree with its server's list.
func (in inbound) synchronize(ctx context.Context, actor account, header activitypub.Sync) error {
	ours := map[string]string{} // by URI; read first, so that a follow that is accepted meanwhile stays
	err := in.pages(ctx, schema.Of(schema.FamilyFollower, actor.ID, "", false, chunk), func(page []store.Entry) error {
		members, uris := schema.Others(page), make([]string, len(page))
		for i, member := range members {
			uris[i] = in.actorURI(member)
		}
		uris, err := in.published(ctx, uris...)
		for i, member := range members {
			ours[uris[i]] = member
		}
		return err
	})
	if err != nil || activitypub.SyncDigest(slices.Collect(maps.Keys(ours))) == header.Digest {
		return err
	}
	theirs, err := in.fetcher.fetchIDs(ctx, header.URL)
	if err != nil {
		return err
	}
	var extra []string
	for _, uri := range theirs {
		if ours[uri] == "" {
			own, err := in.cfg.Foreign.URI(ctx, in.base, uri)
			if err != nil {
				return err
			}
			if member := in.memberOf(own); member != "" {
				extra = append(extra, member)
			}
		}
		delete(ours, uri)
	}
	if activitypub.SyncDigest(theirs) == header.Digest { // otherwise the list is incomplete, or has changed since
		for _, member := range ours {
			err = errors.Join(err, in.graph.EndFollow(ctx, member, actor.ID))
		}
	}
	for _, member := range extra[:min(len(extra), maxSyncExtra)] {
		err = errors.Join(err, unlessRefused(in.correctListed(ctx, actor, member)))
	}
	return err
}

// correctListed handles a member whom a server lists as a follower, but who is none here. Either its Accept was lost,
// or the member's Undo.
func (in inbound) correctListed(ctx context.Context, actor account, member string) error {
	if _, err := in.users.Get(ctx, member); err != nil {
		return err
	}
	switch follows, asked, err := in.followState(ctx, member, actor.ID); {
	case err != nil || follows:
		return err
	case asked != 0:
		return in.graph.Approve(ctx, as(actor.ID), actor.ID, member)
	}
	// Fan-out undoes a Follow that was sent and has no action. That cannot overtake a new Follow.
	j := job{Actor: member, Kind: schema.SendFollow, Subject: actor.ID}
	follow := in.relationTo(j, "Follow", hlc.Timestamp(in.cfg.Now().UnixNano()), actor.Origin.URI, actor.Origin.URI)
	s := sent{ID: fmt.Sprint(follow["id"]), Activity: schema.Document(follow), To: []string{actor.ID}}
	key := schema.Sent(member, j.Kind, j.Subject)
	err := in.write(ctx, store.Mutation{Key: key, Op: store.Put, If: store.IfAbsent, Value: schema.Document(s)})
	if errors.Is(err, store.ErrExists) {
		return nil
	}
	return err
}
