// Package p2p defines the interfaces of the network: membership, requests and messages to
// single peers, and broadcasts. They are implemented over libp2p and gossipsub by
// p2p/libp2pnet, over SWIM by p2p/swim, and in memory, with faults, by p2p/simnet.
package p2p

import (
	"context"
	"errors"
	"fmt"
	"strings"
)

// NodeID is a peer's identity: the text form of its libp2p peer ID, which is its Ed25519
// public key. Unlike addresses, it never changes.
type NodeID string

// Short returns the last eight characters, for display.
func (id NodeID) Short() string { return string(id[max(0, len(id)-8):]) }

// Errors that a Transport or Topic returns, possibly wrapped.
var (
	// ErrUnreachable: there is no connection to the peer and none could be made. Nothing
	// was sent, unless the error is also ErrLost.
	ErrUnreachable = errors.New("p2p: peer unreachable")
	// ErrLost: the connection was lost before the reply arrived. The request may have
	// been executed. It is an ErrUnreachable.
	ErrLost = fmt.Errorf("%w: the connection was lost during a request", ErrUnreachable)
	// ErrTooLarge: the message exceeds MaxMessage.
	ErrTooLarge = errors.New("p2p: message too large")
	// ErrOverloaded: a bounded queue towards the peer is full.
	ErrOverloaded = errors.New("p2p: queue full")
	// ErrClosed: the transport or topic was closed.
	ErrClosed = errors.New("p2p: closed")
)

// MaxMessage is the maximum size of a request, a reply or a published message, in bytes.
const MaxMessage = 1<<20 - 4096

// RemoteError is an error that a peer's handler returned, as transferred over the
// network. Code identifies its kind for programs; Message is for people.
type RemoteError struct {
	Code    string
	Message string
}

// CodeUnsupported is the Code of a peer that does not serve the protocol: it runs another
// build, or has not finished starting.
const CodeUnsupported = "unsupported"

func (e *RemoteError) Error() string { return fmt.Sprintf("%s (%s)", e.Message, e.Code) }

// InCluster returns the name of a protocol or topic within one cluster; see p2p/cluster.
func InCluster(name, cluster string) string { return name + "@" + cluster }

// PlainName returns the name of a protocol or topic without its cluster, as metrics show it.
func PlainName(name string) string {
	name, _, _ = strings.Cut(name, "@")
	return name
}

// Handler answers one request of a peer. It runs concurrently with others. An error that
// is or wraps a *RemoteError is returned to the caller as such; any other is returned
// with Code "internal". The context ends with the caller's deadline or with the
// transport.
type Handler func(ctx context.Context, from NodeID, request []byte) ([]byte, error)

// Transport exchanges messages with single peers over persistent, pipelined,
// authenticated streams: thousands of calls may be in flight to a peer at once,
// and replies come in any order. It is safe for concurrent use.
type Transport interface {
	// Self returns the identity of this node.
	Self() NodeID
	// Handle registers the handler of a protocol. All handlers must be registered before
	// the node connects to its first peer.
	Handle(protocol string, h Handler)
	// Call sends a request, connecting if necessary, and waits for its reply until ctx
	// ends. A call to Self runs the handler directly. If the peer has no handler for the
	// protocol, Call returns a *RemoteError with CodeUnsupported, and nothing was done.
	Call(ctx context.Context, to NodeID, protocol string, request []byte) ([]byte, error)
	// Send sends a message that has no reply. Nil means queued, not delivered. Messages
	// of one protocol to one peer arrive in order or not at all. Without a handler it fails
	// as Call does.
	Send(ctx context.Context, to NodeID, protocol string, message []byte) error
	// Close ends all streams and waits for running handlers.
	Close() error
}

// Broadcaster sends messages to all subscribers of a topic by gossip. Delivery is best
// effort: a message may be lost, delayed, reordered or, rarely, delivered twice.
type Broadcaster interface {
	// Join subscribes to a topic and returns it for publishing. receive is called with
	// one message at a time; while it blocks, messages are queued up to a bound and then
	// dropped. The node's own messages are not delivered to it.
	Join(topic string, receive func(from NodeID, message []byte)) (Topic, error)
}

const floodPrefix = "flood/"

// FloodTopic returns the name of a topic whose messages go only from their publisher to the subscribers
// that it is connected to. None is forwarded, so none arrives twice or gets around a broken link.
func FloodTopic(name string) string { return floodPrefix + name }

// IsFloodTopic reports whether a name is from FloodTopic.
func IsFloodTopic(name string) bool { return strings.HasPrefix(name, floodPrefix) }

// Topic is a joined topic. It is safe for concurrent use.
type Topic interface {
	// Publish sends a message of at most MaxMessage bytes to the subscribers.
	Publish(ctx context.Context, message []byte) error
	// Close leaves the topic; receive is not called after it returns.
	Close() error
}

// Addrs are the addresses of a node, each HOST:PORT.
type Addrs struct {
	P2P    string `json:"p2p"`
	Gossip string `json:"gossip"`
	HTTP   string `json:"http"`
}

// Member is a node that has been seen, whether it is alive or not.
type Member struct {
	ID    NodeID
	Name  string // set by the operator; may be empty, and need not be unique
	Addrs Addrs
	Alive bool
	Edge  bool // it announces that it stores no data
	// Older means that the node runs the previous release. It chooses the web app to serve; what may be
	// written depends on the cluster version.
	Older bool
	// Refused means that the node is running a release that is too old for the cluster. It is not Alive.
	Refused bool
}

// RefusedAdvice tells an operator what to do about a Refused member.
const RefusedAdvice = "restart it with the version that the other nodes run"

// UpgradeAdvice tells an operator what to do about a whole cluster that is too old.
const UpgradeAdvice = "upgrade through the previous release, or stop all nodes and upgrade them together"

// MaxName is the maximum length of a node's name, in bytes.
const MaxName = 48

// VerifyName validates the name of a node. "" means no name.
func VerifyName(name string) error {
	wrong := func(r rune) bool {
		return r != '-' && r != '_' && r != '.' && (r < '0' || r > '9') && (r < 'a' || r > 'z') && (r < 'A' || r > 'Z')
	}
	if len(name) > MaxName || strings.ContainsFunc(name, wrong) || strings.ContainsAny(name[:min(1, len(name))], "-_.") {
		return fmt.Errorf("%q must be at most %d characters from a-z, A-Z, 0-9, -, _ and ., and start with a letter or digit", name, MaxName)
	}
	return nil
}

// Members tracks which nodes are alive. Alive means that a node has recently answered
// failure-detection probes; it implies nothing about data ownership. It is safe for
// concurrent use.
type Members interface {
	// Members returns all nodes that have been seen, including this one.
	Members() []Member
	// Alive reports whether the node is believed to be alive. For this node it is always
	// true.
	Alive(NodeID) bool
	// Updates returns a channel that is signalled after the result of Members may have
	// changed, and a function that ends the subscription. One signal may stand for
	// several changes.
	Updates() (updates <-chan struct{}, stop func())
	// Close ends this node's participation without notifying the others.
	Close() error
}
