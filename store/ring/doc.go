// Package ring maps partitions to owners: it computes the owners from a replicated view
// of the cluster's members. It performs no I/O and uses no goroutine or clock.
//
// A View is the membership that nodes gossip and persist: a state-based CRDT with one
// entry per node. Membership is not liveness; entries change by explicit actions only.
// A Ring is the placement computed from a view. Equal views give equal rings on every machine.
//
// # Placement
//
// Owners are chosen by rendezvous hashing (Thaler and Ravishankar, "Using name-based
// mappings to increase hit rates", 1998): every member draws a number for every
// partition, and the members with the best draws own it. A new member therefore takes
// over only the partitions for which it has a best draw, and nothing moves between the
// others. Weights enter as in Schindelhauer and Schomaker, "Weighted Distributed Hash
// Tables" (2005), with the logarithm method that Mosko's draft on weighted HRW describes:
// a member of weight w that hashes to the uniform u draws -ln(u)/w, and the least draw
// wins, which makes shares proportional to weights.
//
// # Changes
//
// Owners count for reads and acknowledgements. A join, a departure, a new weight or zone, and a new
// number of copies are each announced in the view first, and leave the owners as they are until they
// are completed. Meanwhile the nodes that will own a partition are its FutureOwners: they receive every
// write while they copy the earlier data. The future owners of a partition are all that may own it,
// in whatever order the pending changes are completed, so no member becomes an owner without having been
// told to prepare. The price is that each of several joining members prepares as if it joined alone,
// and copies more than it keeps. It is cheaper to let members join one after another.
//
// Plan computes in advance what moves between two views.
package ring
