package node

import (
	"context"
	"net/netip"
	"slices"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"log/slog"
	"net"

	"grapevine/node/apitypes"
	"grapevine/node/outbound"
	"grapevine/p2p"
	"grapevine/services/content/media"
	"grapevine/services/content/posts"
	"grapevine/services/content/previews"
	"grapevine/services/federation"
	"grapevine/services/integrations/objects"
	"grapevine/services/moderation/policy"
	"grapevine/services/platform/delivery"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// contentParts adds posts, their media, and the lower half of federation, which fetches from other servers.
type contentParts struct {
	accountParts
	servers  delivery.Client
	remote   *federation.Remote
	posts    *posts.Service
	media    *media.Service
	signer   *media.Signer
	previews *previews.Service
}

func (n *Node) buildContent(a accountParts) contentParts {
	c := contentParts{accountParts: a, servers: n.deps.Servers, signer: n.newSigner()}
	if c.servers == nil {
		overHTTP := outbound.NewClient(n.permitted(), n.cfg.WebhookAllowPrivate)
		n.parts.add("connections to other servers", overHTTP.Close)
		c.servers = overHTTP
	}
	c.remote = federation.NewRemote(federation.RemoteConfig{
		Rows: n.store, Users: a.users, Graph: a.graph, Rules: n.policy, Foreign: a.foreign,
		Client: c.servers, Secrets: n.secrets, Version: Version(), Steady: n.store.Steady,
		Cache: n.cache, Now: n.deps.Now, Log: n.log,
	})
	c.media = n.startMedia(a.purges, c.remote)
	c.posts = posts.New(posts.Config{
		Rows: n.store, Users: a.users, Relations: a.graph, Policy: n.policy, Federation: c.remote,
		PublicURL: n.cfg.PublicURL, Now: n.deps.Now, Cache: n.cache, Prefetcher: n.store,
		HandleDomain: func() string { return a.foreign.Known().HandleDomain },
		Watermarks:   n.store.Watermarks(), PartitionOf: n.partitionOf,
		Steady: n.store.Steady, AlertAutoDelete: a.users.AlertAutoDelete, Version: n.version,
		Media: c.media, Secrets: n.secrets,
	})
	n.schedule(c.posts.ClosePolls(), c.posts.CompleteMentions(), c.posts.EndUndone())
	c.previews = n.makePreviews(c.posts, c.media)
	n.objects = objects.New(objects.Config{
		Rows: n.store, Users: a.users, Files: n.files, Secrets: n.secrets, Now: n.deps.Now,
	})
	n.schedule(objects.ExpireUploads(n.store, n.deps.Now))
	return c
}

func (n *Node) startMedia(purges *media.Purges, remote *federation.Remote) *media.Service {
	service := media.New(media.Config{
		Rows: n.store, Files: n.files, Purges: purges, Dir: n.deps.Uploads, Screen: n.policy.Screen,
		Converter: n.cfg.Converter, FFmpeg: n.cfg.FFmpeg, HasFederated: n.policy.HasFederated,
		MaxBytes: int64(n.cfg.MaxUploadMB) << 20, MaxPixels: n.cfg.MaxMegapixels * 1_000_000,
		Now: n.deps.Now, Log: n.log,
		Remote: media.RemoteConfig{
			Fetch: remote.FetchFile, Refuses: remote.RefusesFile, Holders: n.ownersBeforeSelf,
			Dir: n.deps.RemoteMedia, CacheBytes: int64(n.cfg.RemoteMediaMB) << 20,
			Ask: func(ctx context.Context, node string, request []byte) ([]byte, error) {
				return n.deps.Transport.Call(ctx, p2p.NodeID(node), protoMedia, request)
			},
		},
	})
	n.deps.Transport.Handle(protoMedia, func(_ context.Context, _ p2p.NodeID, request []byte) ([]byte, error) {
		return service.Answer(request)
	})
	n.schedule(service.ListSums(), service.ApplyPurges(n.blocks.Purge), service.DetachPurged())
	n.schedule(service.WatchConverters()...)
	n.parts.add("downloads of remote media", service.Close)
	promauto.With(n.metrics).NewGaugeFunc(prometheus.GaugeOpts{
		Name: "grapevine_federation_media_cache_bytes", Help: "Size of this node's copies of other servers' media.",
	}, func() float64 { return float64(service.CachedBytes()) })
	return service
}

// protoMedia reads the copy of a remote file from the node that caches it. The messages are defined in
// services/content/media.
const protoMedia = "node/media/5"

// ownersBeforeSelf returns the live owners of a slot, up to this node if it is one.
func (n *Node) ownersBeforeSelf(slot store.Slot) []string {
	owners := (*jobNodes)(n).Owners(slot)
	if self := slices.Index(owners, string(n.ID())); self >= 0 {
		owners = owners[:self]
	}
	return slices.DeleteFunc(owners, func(id string) bool { return !n.deps.Members.Alive(p2p.NodeID(id)) })
}

// permitted returns the filter for addresses that the node may contact at a user's request.
func (n *Node) permitted() func(netip.Addr) bool {
	if n.cfg.WebhookAllowPrivate {
		return func(netip.Addr) bool { return true }
	}
	return outbound.Public
}

// web returns what fetches the pages that posts link to.
func (n *Node) web() previews.Web {
	if n.deps.Web == nil {
		return outbound.NewReader(n.permitted(), n.cfg.WebhookAllowPrivate).Except(n.blocksDomain)
	}
	return n.deps.Web
}

// blocksDomain reports whether a rule suspends a host. An allow list does not apply to websites.
func (n *Node) blocksDomain(_ context.Context, host string) bool {
	f := n.policy.KnownFederation()
	if !f.Mode.On() {
		return false
	}
	f.Mode = social.FederationOpen
	return !f.Allows(host)
}

func (n *Node) links() previews.Links {
	return previews.Links{PublicURL: n.cfg.PublicURL, Now: n.deps.Now}
}

func (n *Node) previewsAreOff() bool { return n.deps.Web == nil && !n.settings.Current().LinkPreviews }

// wantedCard implements rules.Config.WantedCard.
func (n *Node) wantedCard(p social.Post) string {
	if n.previewsAreOff() {
		return ""
	}
	return n.links().Wanted(p)
}

// makePreviews returns the service that previews links.
func (n *Node) makePreviews(posts previews.Posts, media previews.Media) *previews.Service {
	return &previews.Service{
		Links: n.links(), Rows: n.store, Posts: posts, Media: media, Web: n.web(), IsOff: n.previewsAreOff,
	}
}

// enablePreviews implements takeover.Service.EnablePreviews.
func (n *Node) enablePreviews(ctx context.Context) error {
	const name = "link-previews"
	if _, isDecided := n.settings.Get().Values[name]; isDecided {
		return nil
	}
	_, err := n.settings.Change(ctx, apitypes.ClusterSettingsPatch{Values: map[string]string{name: "true"}})
	return err
}

// S3Front is implemented by node/front/s3. The main package passes it in, because its library is a
// fifth of the program, which every test of a whole node would otherwise have to link.
type S3Front interface {
	// Serve answers S3 clients until ctx ends. It calls admit for each request, which returns why the node
	// refuses it, or "".
	Serve(
		ctx context.Context, l net.Listener, maxConnections int,
		objects *objects.Service, visitors *policy.Service, admit func() string, log *slog.Logger,
	) error
	// IsPublic reports whether its ACL or its bucket's policy lets anyone read an object.
	IsPublic(social.Bucket, social.Object) bool
}

// publishedObject implements moderation.Service.Object.
func (n *Node) publishedObject(
	ctx context.Context, bucket, key string,
) (found schema.BucketObject, isPublic bool, _ error) {
	b, err := n.objects.Bucket(ctx, bucket)
	if found.Owner, found.Bucket = b.Owner, b.Name; err == nil {
		found.Object, err = n.objects.Get(ctx, b, key)
	}
	if err != nil || n.deps.S3 == nil {
		return found, false, err
	}
	return found, n.deps.S3.IsPublic(b, found.Object), nil
}
