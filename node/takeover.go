package node

import (
	"grapevine/services/accounts/oauth"
	"grapevine/services/accounts/sso"
	"grapevine/services/accounts/users"
	"grapevine/services/content/posts"
	"grapevine/services/feeds/push"
	"grapevine/services/moderation"
	"grapevine/services/transfer/bulkimport"
	"grapevine/services/transfer/takeover"
)

// makeImports returns the services that import what other programs have stored. It needs n.fanout, n.files and n.federation.
func (n *Node) makeImports(accounts *users.Service, postService *posts.Service, grants *oauth.Service, signOn *sso.Service, pushes *push.Service, moderators *moderation.Service) (*bulkimport.Service, *takeover.Service) {
	imports := bulkimport.New(bulkimport.Config{
		Rows: n.store, Users: accounts, Posts: postService, PartitionOf: (*liveRing)(n).PartitionOf, Backlog: n.fanout.Pending, Now: n.deps.Now,
	})
	return imports, &takeover.Service{
		Rows: n.store, Bulk: imports, Files: n.files, Users: accounts, SignOn: signOn, OAuth: grants, Push: pushes, Federation: n.federation, Policy: n.policy, Moderation: moderators,
		Release: Version(), EnablePreviews: n.enablePreviews, Now: n.deps.Now,
	}
}
