// Package subscription keeps a node's row cache current, including the rows that other nodes own.
//
// For each partition that it does not store, a node's Subscriber chooses one owner as its source.
// It reads from there with fills (fill.go). The source's Publisher then tracks the row groups that
// were read, and appends their changes to a feed for that node (feed.go). The Subscriber uses
// cached rows only while it holds a lease on the feed (subscriber.go).
//
// The package sees the store through two interfaces: Cluster for the Subscriber, and Node for the
// Publisher. "The row cache" in store/replica/DESIGN.md describes the protocol.
package subscription
