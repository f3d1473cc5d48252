package client

// Verdict is the health of a cluster.
//
// Deprecated: Use ClusterHealth.
type Verdict = ClusterHealth
