// Package ring maps partitions to owners: it computes the owners from a replicated view
// of the cluster's members. It performs no I/O and uses no goroutine or clock.
//
// A View is the membership that nodes gossip and persist: a state-based CRDT with one
// entry per node. Membership is not liveness; entries change by explicit actions only:
// join, leave, forget. A Ring is the placement computed from a view. Equal views give
// equal rings on every machine.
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
// # Transitions
//
// Owners count for reads and acknowledgements. They are chosen among the members that are
// Active or Leaving. Joining members, and the successors of Leaving ones, are FutureOwners:
// they receive every write while they copy the earlier data. The future owners of a
// partition are all that may own it, in whatever order the current joins and leaves end,
// so no member becomes an owner without having been told to prepare. The price is that
// each of several joining members prepares as if it joined alone, and copies more than it
// keeps. It is cheaper to let members join one after another.
//
// A new weight or zone of an Active member moves ownership at once, without preparation.
// A new owner serves no reads before it has caught up, and a former owner keeps its copy
// until then. Change few members at a time, so that enough owners are caught up.
//
// Plan computes in advance what moves between two views.
package ring
