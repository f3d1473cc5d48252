package federation

import (
	"grapevine/services/accounts/graph"
	"grapevine/services/accounts/users"
	"grapevine/services/moderation/policy"
	"grapevine/store"
)

// scope is what all parts share during one request or job: the configuration, the rows, and the community's rules as
// they were when it began. It has no state that outlives that work.
type scope struct {
	cfg *RemoteConfig
	policy.Federation
	uris
	rows  store.Rows
	users *users.Service
	graph *graph.Service

	abandon func() // set by Attempt, whose work must not wait for other servers
}

func newScope(cfg *RemoteConfig, f policy.Federation) *scope {
	return &scope{cfg: cfg, Federation: f, uris: urisOf(f.Domain), rows: cfg.Rows, users: cfg.Users, graph: cfg.Graph}
}
