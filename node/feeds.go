package node

import (
	"context"

	"grapevine/node/front/mastodon"
	"grapevine/node/httpapi"
	"grapevine/node/outbound"
	"grapevine/services/feeds/conversations"
	"grapevine/services/feeds/filters"
	"grapevine/services/feeds/lists"
	"grapevine/services/feeds/live"
	"grapevine/services/feeds/notify"
	"grapevine/services/feeds/push"
	"grapevine/services/feeds/timeline"
	"grapevine/services/integrations/webhooks"
	"grapevine/services/platform/delivery"
	"grapevine/services/social"
	"grapevine/store"
)

// feedParts adds what members read, and how it reaches them.
type feedParts struct {
	contentParts
	timelines     *timeline.Service
	inbox         *notify.Service
	lists         *lists.Service
	filters       *filters.Service
	conversations *conversations.Service
	streams       streams
	poster        delivery.Poster
	push          *push.Service
}

func (n *Node) buildFeeds(c contentParts) (feedParts, error) {
	f := feedParts{contentParts: c, poster: n.deps.Webhooks}
	f.timelines = timeline.New(timeline.Config{
		Rows: n.store, Posts: c.posts, Cache: n.cache, Versions: n.store, PartitionOf: n.partitionOf,
		Prefetcher: n.store, HasFederated: n.policy.HasFederated, Watermarks: n.store.Watermarks(),
	})
	n.listeners.add(f.timelines.Listen)
	f.inbox = notify.New(notify.Config{
		Rows: n.store, Posts: c.posts, Users: c.users, Relations: c.graph, Screen: n.policy.ScreenFor, Prefetcher: n.store,
		HasFederated: n.policy.HasFederated, Now: n.deps.Now, Watermarks: n.store.Watermarks(), PartitionOf: n.partitionOf,
	})
	f.lists = lists.New(lists.Config{Rows: n.store, Users: c.users, Relations: c.graph, Now: n.deps.Now})
	f.filters = &filters.Service{Rows: n.store, Now: n.deps.Now}
	f.conversations = conversations.New(n.store, c.posts, c.users, n.store.Watermarks())
	f.streams = n.startLive(c.posts, f.inbox, f.timelines)
	c.logIns.listeners.add(n.live.Recheck)

	if f.poster == nil {
		overHTTP := outbound.NewPoster(n.permitted())
		n.parts.add("outbound connections", overHTTP.Close)
		f.poster = overHTTP
	}
	f.push = push.New(push.Config{
		Rows: n.store, Users: c.foreign.Accepting(c.users), Inbox: f.inbox, Secrets: n.secrets, Poster: f.poster,
		Now:         n.deps.Now,
		ImportedKey: func() []byte { return c.foreign.Takeover(context.Background()).PushKey },
		Payload:     func(m push.Message) any { return mastodon.PushPayload(m, c.signer) },
		CheckURL:    func(field, url string) error { return webhooks.CheckURL(field, url, n.permitted()) },
	})
	n.schedule(timeline.RemoveStoredHomes(n.store), f.push.Task())
	return f, n.shareAccess()
}

// startLive starts the live service, which feeds the streams.
func (n *Node) startLive(posts live.Posts, inbox live.Inbox, timelines live.Timelines) streams {
	n.live = live.New(live.Config{
		Store: n.store, Ring: (*liveRing)(n), Posts: posts, Inbox: inbox, Timelines: timelines,
		StableFor: n.store.StableFor, Steady: n.store.Steady, HadOutage: n.store.HadOutage, Watermarks: n.store.Watermarks(),
		Now: n.deps.Now, MaxStreams: n.cfg.MaxStreams, Logger: n.log, Metrics: n.metrics,
	})
	n.listeners.add(n.live.Listen)
	n.invalidators.add(n.live.Invalidate)
	n.parts.add("live streams", until(func(ctx context.Context) {
		select {
		case <-n.store.Serving():
			n.live.Run(ctx)
		case <-ctx.Done():
			n.live.Drain()
		}
	}))
	return streams{n.live}
}

// streams implements httpapi.Live.
type streams struct{ service *live.Service }

// Open implements httpapi.Live.
func (s streams) Open(
	ctx context.Context, who social.Identity, channels []string, after string, types ...string,
) (httpapi.Stream, error) {
	opened, err := s.service.Open(ctx, who, channels, after, types...)
	if err != nil {
		return nil, err
	}
	return opened, nil
}

// liveRing implements live.Ring.
type liveRing Node

// Partitions implements live.Ring.
func (h *liveRing) Partitions() int { return (*Node)(h).partitions() }

// PartitionOf implements live.Ring.
func (h *liveRing) PartitionOf(slot store.Slot) store.Partition {
	return h.store.Ring().PartitionOf(slot)
}
