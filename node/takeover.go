package node

import (
	"grapevine/services/bulk"
	"grapevine/services/moderation"
	"grapevine/services/oauth"
	"grapevine/services/posts"
	"grapevine/services/push"
	"grapevine/services/takeover"
	"grapevine/services/users"
)

// makeImports returns the services that import what other programs have stored. It needs n.fanout, n.files and n.federation.
func (n *Node) makeImports(accounts *users.Service, postService *posts.Service, grants *oauth.Service, pushes *push.Service, moderators *moderation.Service) (*bulk.Service, *takeover.Service) {
	imports := bulk.New(bulk.Config{
		Rows: n.store, Users: accounts, Posts: postService, PartitionOf: (*liveRing)(n).PartitionOf, Backlog: n.fanout.Pending, Now: n.deps.Now,
	})
	return imports, &takeover.Service{
		Rows: n.store, Bulk: imports, Files: n.files, Users: accounts, OAuth: grants, Push: pushes, Federation: n.federation, Policy: n.policy, Moderation: moderators,
		Release: Version(), Now: n.deps.Now,
	}
}
