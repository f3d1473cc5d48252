package operator

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/archive"
)

const (
	// protoGive asks a node for a partition, for a backup: its id (2 bytes), the number of
	// a delivery (8) and, if the content of files is wanted too, the byte 1 -> nothing. Before it answers, it has sent the partition by protoTake.
	protoGive = "node/backup/give"
	// protoTake is called by a node that gives a partition: the number of the delivery (8
	// bytes) and the next piece of the partition -> nothing.
	protoTake = "node/backup/take"
	// parcel is the size of a piece, in bytes.
	parcel = 256 << 10
	// pieceTimeout bounds how long a piece may take, and the beginning of a partition.
	pieceTimeout = 30 * time.Second
	// giveTimeout bounds how long a partition may take.
	giveTimeout = 6 * time.Hour
)

// Gatherer backs up the whole cluster from within a node: what the node has itself, and the
// rest from others, over the streams between nodes.
type Gatherer struct {
	Backups
	files     bool
	transport p2p.Transport
	members   p2p.Members
	now       func() time.Time

	mu         sync.Mutex
	number     uint64
	deliveries map[uint64]*delivery
}

// delivery is a partition on its way to this node.
type delivery struct {
	from p2p.NodeID
	out  io.Writer
	late *time.Timer // ends it when nothing arrives
}

// NewGatherer returns a Gatherer, and gives partitions to other nodes from now on. With files,
// its backups have the content of files.
func NewGatherer(b Backups, files bool, transport p2p.Transport, members p2p.Members, now func() time.Time) *Gatherer {
	g := &Gatherer{Backups: b, files: files, transport: transport, members: members, now: now, deliveries: map[uint64]*delivery{}}
	transport.Handle(protoGive, g.give)
	transport.Handle(protoTake, g.take)
	return g
}

// Cluster returns the id of the cluster, "" before the node knows it.
func (g *Gatherer) Cluster() string {
	if ring := g.Store.Ring(); ring != nil {
		return ring.Cluster().ID
	}
	return ""
}

// BackUp writes an archive of the whole cluster.
func (g *Gatherer) BackUp(ctx context.Context, f archive.File) (archive.Summary, error) {
	ring := g.Store.Ring()
	if ring == nil {
		return archive.Summary{}, store.ErrUnavailable
	}
	cluster := ring.Cluster()
	out, err := archive.NewWriter(f, archive.Header{
		Cluster: cluster.ID, PartitionBits: cluster.PartitionBits, Copies: cluster.Copies, Taken: g.now(), Files: g.files,
	})
	if err != nil {
		return archive.Summary{}, err
	}
	var from archive.Gatherer
	for _, m := range g.members.Members() {
		if m.Alive {
			from.Sources = append(from.Sources, archive.Source{
				Name: "node " + m.ID.Short(), Near: m.ID == g.transport.Self(),
				Has:  func(p store.Partition) bool { return ring.Owns(m.ID, p) },
				Open: func(ctx context.Context, p store.Partition) (io.ReadCloser, error) { return g.open(ctx, m.ID, p), nil },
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

// open streams a partition of a node.
func (g *Gatherer) open(ctx context.Context, node p2p.NodeID, p store.Partition) io.ReadCloser {
	ctx, cancel := context.WithCancel(ctx)
	r, w := io.Pipe()
	s := &streamed{PipeReader: r, cancel: cancel, ended: make(chan struct{})}
	go func() {
		defer close(s.ended)
		var err error
		if node == g.transport.Self() {
			err = g.Backup(ctx, w, p, false, g.files)
		} else {
			err = g.fetch(ctx, w, node, p)
		}
		_ = w.CloseWithError(err) // never fails
	}()
	return s
}

// streamed ends its goroutine when it is closed.
type streamed struct {
	*io.PipeReader
	cancel context.CancelFunc
	ended  chan struct{}
}

// Close implements io.Closer.
func (s *streamed) Close() error {
	s.cancel()
	err := s.PipeReader.Close()
	<-s.ended
	return err
}

// fetch has a node send a partition, and writes it to w.
func (g *Gatherer) fetch(ctx context.Context, w io.Writer, node p2p.NodeID, p store.Partition) error {
	ctx, cancel := context.WithTimeout(ctx, giveTimeout)
	defer cancel()
	d := &delivery{from: node, out: w, late: time.AfterFunc(pieceTimeout, cancel)}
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
	if g.files {
		request = append(request, 1)
	}
	_, err := g.transport.Call(ctx, node, protoGive, request)
	return err
}

// take receives a piece of a partition.
func (g *Gatherer) take(_ context.Context, from p2p.NodeID, request []byte) ([]byte, error) {
	if len(request) < 8 {
		return nil, errNoDelivery
	}
	g.mu.Lock()
	d := g.deliveries[binary.BigEndian.Uint64(request)]
	g.mu.Unlock()
	if d == nil || d.from != from {
		return nil, errNoDelivery
	}
	d.late.Reset(pieceTimeout)
	_, err := d.out.Write(request[8:])
	return nil, err
}

var errNoDelivery = &p2p.RemoteError{Code: "unawaited", Message: "this node is no longer waiting for the partition"}

// give sends a partition to the node that asks for it.
func (g *Gatherer) give(ctx context.Context, to p2p.NodeID, request []byte) ([]byte, error) {
	if len(request) != 10 && len(request) != 11 {
		return nil, &p2p.RemoteError{Code: "malformed", Message: "the request cannot be read: it is from a different version"}
	}
	pieces := bufio.NewWriterSize(pieceWriter(func(piece []byte) error {
		ctx, cancel := context.WithTimeout(ctx, pieceTimeout)
		defer cancel()
		_, err := g.transport.Call(ctx, to, protoTake, append(request[2:10:10], piece...))
		return err
	}), parcel)
	err := g.Backup(ctx, pieces, store.Partition(binary.BigEndian.Uint16(request)), false, len(request) == 11)
	if err == nil {
		err = pieces.Flush()
	}
	if err != nil && !errors.As(err, new(*p2p.RemoteError)) {
		err = &p2p.RemoteError{Code: "ungiven", Message: fmt.Sprintf("the partition cannot be sent: %v", err)}
	}
	return nil, err
}

// pieceWriter sends what is written to it in pieces of at most parcel bytes.
type pieceWriter func(piece []byte) error

// Write implements io.Writer.
func (send pieceWriter) Write(b []byte) (n int, err error) {
	for n < len(b) && err == nil {
		piece := b[n:min(len(b), n+parcel)]
		if err = send(piece); err == nil {
			n += len(piece)
		}
	}
	return n, err
}
