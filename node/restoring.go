package node

import (
	"grapevine/services/accounts/graph"
	"grapevine/services/accounts/users"
	"grapevine/services/transfer/restore"
)

// startRestoring starts the service that restores accounts and manages overdue work. It needs n.jobs and n.objects.
func (n *Node) startRestoring(accounts *users.Service, relations *graph.Service) {
	n.restoring = &restore.Service{
		Store: n.store, Users: accounts, Graph: relations, Buckets: n.objects, Jobs: n.jobs,
		Leads: n.leadsSlot, Now: n.deps.Now, Log: n.log,
	}
	n.parts.add("the expiry of deleted accounts' records", n.onceServing(n.restoring.Run))
}
