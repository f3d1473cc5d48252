// Package libp2pnet implements p2p.Transport and p2p.Broadcaster over libp2p and
// gossipsub. It is the only package that imports either.
//
// Connections use TCP. A pre-shared key, derived from the cluster secret, keeps out
// strangers; TLS authenticates the nodes' identities; yamux multiplexes streams. Each
// protocol has one outbound stream per peer, its lane, which is opened at first use and
// kept. Frames of any number of concurrent calls share the lane and are written in
// batches; replies return on it in any order. A protocol that transfers bulk data or has
// slow handlers therefore does not delay the others.
//
// Everything is bounded: bytes queued on a lane, bytes and count of requests in progress
// per lane, gossip queues, the rate of dialling a dead peer, the unfinished handshakes
// per address, and the connections and streams of one peer. A peer that repeatedly
// violates a protocol is banned for a while.
package libp2pnet
