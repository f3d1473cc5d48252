// Package swim implements p2p.Members over hashicorp/memberlist: the SWIM protocol of
// Das, Gupta and Motivala (2002) with the Lifeguard extensions of Dadgar, Phillips and
// Currey (2018). It is the only package that imports memberlist.
//
// Traffic is encrypted and authenticated with a key derived from the cluster secret.
// Messages of strangers are counted and dropped before they reach memberlist. Within the
// cluster, each node signs its addresses with its identity key, and the others accept
// them from nobody else: knowing the secret is not enough to impersonate another node. It
// is enough to disturb failure detection by accusing other nodes, which they refute.
// Messages of members are checked for content that would harm memberlist.
//
// The timing suits a LAN, and is extended for each member that is far away; see distance.go.
//
// If two processes run with one identity, one of them is told to end; see duplicate.go. Nodes from
// before the previous release are refused; see release.go. A revoked node finds out that it is; see revocation.go.
//
// memberlist itself gives up on members that are absent for long, so after a long network
// split the two halves would never rejoin. This package keeps calling the addresses of
// all members that are not alive, the configured addresses, and those remembered from
// earlier runs.
package swim
