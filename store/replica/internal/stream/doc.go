// Package stream spreads committed writes to the nodes that do not store them, by gossip.
//
// For each partition that it does not store, a node's Subscriber chooses one owner as its source,
// and all nodes of a zone choose the same. The source's Publisher appends the partition's changes
// to one log, and publishes that in batches on its topic (publisher.go). The Subscriber applies
// them to the row cache and passes them to the listener (receive.go). It reads missing rows from the
// source (fill.go), and uses cached rows only while it holds a lease (subscriber.go, renew.go).
//
// The package sees the store through two interfaces: Cluster for the Subscriber, and Node for the
// Publisher. "The change stream" in store/replica/DESIGN.md describes the protocol.
package stream
