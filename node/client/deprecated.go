package client

// Verdict is the health of a cluster.
//
// Deprecated: Use ClusterHealth.
type Verdict = ClusterHealth

// Cut is the former name of PageRequest.
//
// Deprecated: Use PageRequest.
type Cut = PageRequest

// Changes is the former name of RingChanges.
//
// Deprecated: Use RingChanges.
type Changes = RingChanges

// Following is the former name of FeedOptions.
//
// Deprecated: Use FeedOptions.
type Following = FeedOptions

// KindApart is the former name of KindAdminOnly.
//
// Deprecated: Use KindAdminOnly.
const KindApart = KindAdminOnly
