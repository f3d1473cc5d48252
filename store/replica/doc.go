// Package replica provides one replicated store on many engines. It coordinates writes, sends them
// to the owners of their partition, acknowledges them when enough owners have them on disk, and
// uses anti-entropy to fetch writes that did not arrive.
//
// A Store consists of unexported parts, each with its own state. store.go connects them.
//
// To understand a write, read these five files in order:
//
//	write.go        chooses a coordinator, queues the write there and waits for its copies
//	applier.go      commits everything that is queued with one sync, in one goroutine
//	enginebatch.go  checks the write's conditions, gives it a dot and merges it into the rows
//	replicator.go   sends it to the other owners and counts their acknowledgements
//	inbox.go        applies it on the other owners and acknowledges it
//
// The other topics start here:
//
//	route.go, batchread.go  reads
//	local.go                this node's rows, and which copies serve
//	network.go, router.go   calls to peers, and the order in which to ask them
//	transaction.go          who coordinates, and the reads and validation of transactions
//	defaults.go             reads and writes for which their family asks more owners
//	indexes.go              secondary indexes and counts
//	sync.go, snapshot.go    anti-entropy
//	inherit.go              the progress of fan-out, which moves with a partition
//	catchup.go              when a copy may serve reads
//	durability.go           how many copies confirm a write, and the wait for them
//	confirm.go              requests that rely on a write without a second copy
//	hints.go, drop.go       copies that are kept for their owners
//	stability.go            pruning the log of dots
//	removals.go             how long the time of a removal is kept, and puts that come later than that
//	reconcile.go            writes that settle a conflict in the commit that reveals it
//	incarnation.go          restored and copied disks
//	changes.go              the change log
//	legacy.go               older releases' data
//
// Four features have their own packages. Each declares its dependencies on the store as an
// interface, which one file here implements:
//
//	internal/stream        stream.go      spreads changes to all nodes, and keeps the row cache current
//	internal/membership    membership.go  adds and removes ring members
//	internal/backup        backup.go      exports and restores rows
//	internal/inspect       inspect.go     describes the copies on this node
//
// DESIGN.md describes the parts, the protocol and its invariants.
package replica
