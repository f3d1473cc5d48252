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
		Now: n.deps.Now, Log: n.log,
	}
	n.periodic = append(n.periodic, n.restoring.ExpireTies())
}
