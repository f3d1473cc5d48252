// Package libp2pnet implements p2p.Transport and p2p.Broadcaster over libp2p and gossipsub. It is
// the only package that imports either.
//
// Connections use TCP. A pre-shared key, derived from the cluster secret, keeps out non-members;
// TLS authenticates the nodes' identities; yamux multiplexes streams. Each protocol has one
// outbound stream per peer, called a lane, which is opened on first use and stays open. Frames of
// any number of concurrent calls share the lane and are written in batches; replies return on it in
// any order. A protocol that transfers bulk data or has slow handlers therefore does not delay the
// others. Handlers run on reused goroutines, and a batch of up to 64 KiB takes one system call.
//
// Every resource is limited: bytes queued on a lane, bytes and count of requests in progress per
// lane, gossip queues, the rate of dialling a dead peer, the unfinished handshakes per address, and
// the connections and streams of one peer. A peer that repeatedly violates a protocol is
// temporarily banned.
package libp2pnet
