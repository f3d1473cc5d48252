// Package replica provides one replicated store on many engines. It coordinates
// writes, sends them to the owners of their partition, acknowledges them when enough
// owners have them on disk, and fetches by anti-entropy whatever did not arrive.
//
// The files, in the order in which a write meets them:
//
//	route.go, write.go, serve.go  find an owner for a read or a write, here or at a peer
//	writemany.go    sends the writes of background work with one request for each coordinator
//	applier.go      one goroutine merges queued work (work.go) and commits it in one sync
//	txn.go          applies work to a snapshot and an overlay; gives a write its dot
//	outbox.go       publishes batches to the owners and counts their acknowledgements
//	sender.go       sends each peer its batches and acknowledgements, in bundles (bundle.go)
//	pusher.go       sends batches directly if acknowledgements are late
//	inbox.go        applies the batches of other owners and acknowledges them
//	sync.go         compares version vectors and fetches exactly the missing dots
//	catchup.go      decides when a partition may be read here
//	pause.go        stops reads after the process was paused
//	membership.go   maintains the ring view; joins the ring
//	stability.go    moves dots that all owners have out of the log
//	snapshot.go     copies all rows if missing writes are no longer logged
//	repair.go       compares rows after a disk was lost
//	hints.go        accepts writes whose owners are all unreachable
//	drop.go         drops copies that do not count, once the owners have proved theirs
//	incarnation.go  ensures that a restored or copied disk uses no dot twice
//	leave.go        leaves the ring; removes dead members
//	backup.go       reads partitions for a backup and writes them back
//	changes.go      keeps the change log, from which all consequences are derived
//
// DESIGN.md describes the protocol and its invariants.
package replica
