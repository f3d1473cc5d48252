package node

import (
	"grapevine/services/media"
	"grapevine/services/moderation/policy"
)

func (n *Node) makeMedia(rules *policy.Service) *media.Service {
	return media.New(media.Config{
		Rows: n.store, Files: n.files, Dir: n.deps.Uploads, Converter: n.cfg.Converter, FFmpeg: n.cfg.FFmpeg, Screen: rules.Screen, Fetch: n.federation.FetchFile,
		MaxBytes: int64(n.cfg.MaxUploadMB) << 20, MaxPixels: n.cfg.MaxMegapixels * 1_000_000, HasOlderNode: n.hasOlderNode,
	})
}
