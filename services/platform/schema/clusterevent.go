package schema

import (
	"grapevine/services/social"
	"grapevine/store"
)

// The keys of cluster events contain the cluster's ID, so the rows mean nothing to a restored copy.
func clusterEvent(cluster, event string) store.Key {
	return pair(FamilyClusterEvent, social.Operators, cluster+separator+event)
}

// LastRestore is the key of a row that each step of a restore replaces. It has a value once the restore has finished.
func LastRestore(cluster string) store.Key { return clusterEvent(cluster, "restore") }

// JoinTokenUse is the key that records the use of a join token. Its value identifies the attempt.
func JoinTokenUse(cluster, token string) store.Key { return clusterEvent(cluster, "join "+token) }

// FirstAdmin is the key that records the use of the first admin's link.
func FirstAdmin(cluster string) store.Key { return clusterEvent(cluster, "first admin") }
