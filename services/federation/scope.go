package federation

import (
	"grapevine/services/accounts/graph"
	"grapevine/services/accounts/users"
	"grapevine/services/federation/activitypub"
	"grapevine/services/moderation/policy"
	"grapevine/services/social"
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

// admit fails unless the community federates with the server of a URL.
func (c *scope) admit(uri string) error {
	switch host := activitypub.Host(uri); {
	case host == "":
		return social.Errorf(social.Invalid, "%.100q is not an https URL", uri)
	case host == c.Domain:
		return social.Errorf(social.NotFound, "there is nothing at %.100q", uri)
	case !c.Allows(host):
		return social.Errorf(social.Forbidden, "this community does not federate with %s", host)
	}
	return nil
}
