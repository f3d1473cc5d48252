package node

import (
	"context"
	"slices"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"grapevine/p2p"
	"grapevine/services/content/media"
	"grapevine/services/federation"
	"grapevine/services/moderation/policy"
	"grapevine/store"
)

// protoMedia reads the copy of a remote file from the node that caches it. The messages are defined in services/content/media.
const protoMedia = "node/media/5"

func (n *Node) startMedia(
	metrics prometheus.Registerer, rules *policy.Service, remote *federation.Remote,
) *media.Service {
	service := media.New(media.Config{
		Rows: n.store, Files: n.files, Dir: n.deps.Uploads, Converter: n.cfg.Converter, FFmpeg: n.cfg.FFmpeg, Screen: rules.Screen, Log: n.log,
		Version:  n.version,
		MaxBytes: int64(n.cfg.MaxUploadMB) << 20, MaxPixels: n.cfg.MaxMegapixels * 1_000_000, HasFederated: rules.HasFederated, Now: n.deps.Now,
		Remote: media.RemoteConfig{
			Fetch: remote.FetchFile, Refuses: remote.RefusesFile,
			Dir: n.deps.RemoteMedia, CacheBytes: int64(n.cfg.RemoteMediaMB) << 20,
			Holders: n.ownersBeforeSelf,
			Ask: func(ctx context.Context, node string, request []byte) ([]byte, error) {
				return n.deps.Transport.Call(ctx, p2p.NodeID(node), protoMedia, request)
			},
		},
	})
	n.media = service
	n.deps.Transport.Handle(protoMedia, func(_ context.Context, _ p2p.NodeID, request []byte) ([]byte, error) { return service.Answer(request) })
	n.periodic = append(n.periodic, service.ListSums(), service.ApplyPurges(n.blocks.Purge))
	n.periodic = append(n.periodic, service.WatchConverters()...)
	n.parts.add("downloads of remote media", service.Close)
	promauto.With(metrics).NewGaugeFunc(prometheus.GaugeOpts{
		Name: "grapevine_federation_media_cache_bytes", Help: "Size of this node's copies of other servers' media.",
	}, func() float64 { return float64(service.CachedBytes()) })
	return service
}

// ownersBeforeSelf returns the live owners of a slot, up to this node if it is one.
func (n *Node) ownersBeforeSelf(slot store.Slot) []string {
	owners := (*jobNodes)(n).Owners(slot)
	if self := slices.Index(owners, string(n.ID())); self >= 0 {
		owners = owners[:self]
	}
	return slices.DeleteFunc(owners, func(id string) bool { return !n.deps.Members.Alive(p2p.NodeID(id)) })
}
