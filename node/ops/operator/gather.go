package operator

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"grapevine/p2p"
	"grapevine/p2p/bulk"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/archive"
)

const (
	// protoRequestPartition requests a partition from a node, for a backup. The request holds the
	// partition id (2 bytes) and a delivery number (8 bytes), and one more byte to include files. The node sends the partition with
	// protoPartitionChunk, and then returns an empty reply.
	protoRequestPartition = "node/backup/give"
	// protoPartitionChunk carries one chunk of a requested partition. The request holds the
	// delivery number (8 bytes) and the next chunk. The reply is empty.
	protoPartitionChunk = "node/backup/take"
	// chunkSize is the size of a chunk, in bytes.
	chunkSize = 256 << 10
	// chunkTimeout is the timeout for each chunk, including the first.
	chunkTimeout = 30 * time.Second
	// partitionTimeout is the timeout for a whole partition.
	partitionTimeout = 6 * time.Hour
)

// BulkProtocols returns the protocols that carry backups, for bulk.Wrap.
func BulkProtocols() []string { return []string{protoPartitionChunk} }

// Gatherer backs up the whole cluster from within a node. It reads local partitions directly, and
// fetches the rest from other nodes over the peer streams.
type Gatherer struct {
	Backups
	transport p2p.Transport
	members   p2p.Members
	now       func() time.Time

	mu         sync.Mutex
	number     uint64
	deliveries map[uint64]*delivery
}

// delivery is a partition transfer to this node.
type delivery struct {
	from p2p.NodeID
	out  io.Writer
	late *time.Timer // cancels the transfer if nothing arrives
}

// NewGatherer returns a Gatherer, and starts serving partitions to other nodes.
func NewGatherer(b Backups, transport p2p.Transport, members p2p.Members, now func() time.Time) *Gatherer {
	g := &Gatherer{Backups: b, transport: transport, members: members, now: now, deliveries: map[uint64]*delivery{}}
	transport.Handle(protoRequestPartition, g.sendPartition)
	transport.Handle(protoPartitionChunk, g.receiveChunk)
	return g
}

// Cluster returns the id of the cluster, "" before the node knows it.
func (g *Gatherer) Cluster() string {
	if ring := g.Store.Ring(); ring != nil {
		return ring.Cluster().ID
	}
	return ""
}

// BackUp writes an archive of the whole cluster. File contents go to files, or are left out if that
// is nil.
func (g *Gatherer) BackUp(ctx context.Context, f archive.File, files *archive.Sharer) (archive.Summary, error) {
	ring := g.Store.Ring()
	if ring == nil {
		return archive.Summary{}, store.ErrUnavailable
	}
	cluster := ring.Cluster()
	out, err := archive.NewSharingWriter(f, archive.Header{
		Cluster: cluster.ID, PartitionBits: cluster.PartitionBits, Copies: cluster.Copies, Taken: g.now(), Secret: g.SecretID(),
	}, files)
	if err != nil {
		return archive.Summary{}, err
	}
	var from archive.Gatherer
	for _, m := range g.members.Members() {
		if m.Alive {
			from.Sources = append(from.Sources, archive.Source{
				Name: "node " + m.ID.Short(), Near: m.ID == g.transport.Self(),
				Has: func(p store.Partition) bool { return ring.Owns(m.ID, p) },
				Open: func(ctx context.Context, p store.Partition) (io.ReadCloser, error) {
					return g.open(ctx, m.ID, p, false), nil
				},
			})
		}
	}
	wanted := make([]store.Partition, ring.Partitions())
	for i := range wanted {
		wanted[i] = store.Partition(i)
	}
	if err := from.Fill(ctx, out, wanted); err != nil {
		return archive.Summary{}, err
	}
	return out.Close()
}

// Relay implements httpapi.Backups.
func (g *Gatherer) Relay(ctx context.Context, w io.Writer, from string, p store.Partition, files bool) error {
	if !slices.ContainsFunc(g.members.Members(), func(m p2p.Member) bool { return string(m.ID) == from }) {
		return social.InvalidField("from", "must be the ID of a node")
	}
	in := g.open(ctx, p2p.NodeID(from), p, files)
	defer in.Close()
	if _, err := io.Copy(w, in); err != nil {
		return fmt.Errorf("%w: %w", store.ErrUnavailable, err)
	}
	return nil
}

// open streams a partition from a node.
func (g *Gatherer) open(ctx context.Context, node p2p.NodeID, p store.Partition, files bool) io.ReadCloser {
	ctx, cancel := context.WithCancel(ctx)
	r, w := io.Pipe()
	s := &partitionReader{PipeReader: r, cancel: cancel, ended: make(chan struct{})}
	go func() {
		defer close(s.ended)
		var err error
		if node == g.transport.Self() {
			err = g.Backup(ctx, w, p, false, files)
		} else {
			err = g.fetch(ctx, w, node, p, files)
		}
		_ = w.CloseWithError(err) // never fails
	}()
	return s
}

// partitionReader stops its goroutine when it is closed.
type partitionReader struct {
	*io.PipeReader
	cancel context.CancelFunc
	ended  chan struct{}
}

// Close implements io.Closer.
func (s *partitionReader) Close() error {
	s.cancel()
	err := s.PipeReader.Close()
	<-s.ended
	return err
}

// fetch requests a partition from a node, and writes it to w.
func (g *Gatherer) fetch(ctx context.Context, w io.Writer, node p2p.NodeID, p store.Partition, files bool) error {
	ctx, cancel := context.WithTimeout(ctx, partitionTimeout)
	defer cancel()
	d := &delivery{from: node, out: w, late: time.AfterFunc(chunkTimeout, cancel)}
	defer d.late.Stop()
	g.mu.Lock()
	g.number++
	number := g.number
	g.deliveries[number] = d
	g.mu.Unlock()
	defer func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		delete(g.deliveries, number)
	}()
	request := binary.BigEndian.AppendUint16(nil, uint16(p))
	request = binary.BigEndian.AppendUint64(request, number)
	if files {
		request = append(request, 1)
	}
	_, err := g.transport.Call(ctx, node, protoRequestPartition, request)
	return err
}

// receiveChunk receives a chunk of a partition.
func (g *Gatherer) receiveChunk(_ context.Context, from p2p.NodeID, request []byte) ([]byte, error) {
	if len(request) < 8 {
		return nil, errNoDelivery
	}
	g.mu.Lock()
	d := g.deliveries[binary.BigEndian.Uint64(request)]
	g.mu.Unlock()
	if d == nil || d.from != from {
		return nil, errNoDelivery
	}
	d.late.Reset(chunkTimeout)
	_, err := d.out.Write(request[8:])
	return nil, err
}

var errNoDelivery = &p2p.RemoteError{Code: "unawaited", Message: "this node is no longer waiting for the partition"}

// sendPartition sends a partition to the node that requested it.
func (g *Gatherer) sendPartition(ctx context.Context, to p2p.NodeID, request []byte) ([]byte, error) {
	if len(request) != 10 && len(request) != 11 {
		return nil, &p2p.RemoteError{Code: "malformed", Message: "the request cannot be read: it is from a different version"}
	}
	pieces := bufio.NewWriterSize(chunkWriter(func(piece []byte) error {
		ctx, cancel := bulk.WithTimeout(ctx, chunkTimeout)
		defer cancel()
		_, err := g.transport.Call(ctx, to, protoPartitionChunk, append(request[2:10:10], piece...))
		return err
	}), chunkSize)
	err := g.Backup(ctx, pieces, store.Partition(binary.BigEndian.Uint16(request)), false, len(request) == 11)
	if err == nil {
		err = pieces.Flush()
	}
	if err != nil && !errors.As(err, new(*p2p.RemoteError)) {
		err = &p2p.RemoteError{Code: "ungiven", Message: fmt.Sprintf("the partition cannot be sent: %v", err)}
	}
	return nil, err
}

// chunkWriter sends the data written to it in chunks of at most chunkSize bytes.
type chunkWriter func(piece []byte) error

// Write implements io.Writer.
func (send chunkWriter) Write(b []byte) (n int, err error) {
	for n < len(b) && err == nil {
		piece := b[n:min(len(b), n+chunkSize)]
		if err = send(piece); err == nil {
			n += len(piece)
		}
	}
	return n, err
}
