package libp2pnet

import (
	"context"
	"errors"
	"fmt"
	"io"
	"runtime"
	"sync"
	"sync/atomic"

	"grapevine/p2p"
)

const (
	// maxQueued is the maximum number of bytes queued for a stream. It is enough for a few frames
	// of the largest size or tens of thousands of small ones.
	maxQueued = 4 << 20
	// maxSpare is the maximum size of the buffer that an idle stream keeps for its next batch.
	maxSpare = 256 << 10
)

var errStreamLost = errors.New("stream lost")

// outbox queues frames for one stream. All frames queued during a write are sent together in the
// next write, so batches grow with load and a single frame is sent at once. While several calls are
// in flight, it yields to their goroutines before taking a batch.
type outbox struct {
	traffic traffic
	calls   atomic.Int32 // in flight on the stream
	large   sync.Pool    // of *[]byte: used buffers larger than maxSpare, as needed for file blocks

	mu      sync.Mutex
	queued  []byte
	frames  int // queued
	spare   []byte
	closed  bool
	waiting bool          // a put is waiting for space
	space   chan struct{} // closed when queued was taken, if waiting; then replaced

	filled chan struct{} // capacity 1: queued may be non-empty
	done   chan struct{} // closed with the outbox
}

func newOutbox(t traffic) *outbox {
	return &outbox{traffic: t, space: make(chan struct{}), filled: make(chan struct{}, 1), done: make(chan struct{})}
}

// put queues a frame. If the outbox is full, it waits for space until ctx ends, or not at
// all if wait is false, and then returns p2p.ErrOverloaded.
func (o *outbox) put(ctx context.Context, f frame, wait bool) error {
	for {
		space, err := o.tryPut(f)
		if space == nil {
			return err
		}
		if !wait {
			return p2p.ErrOverloaded
		}
		select {
		case <-space:
		case <-o.done:
			return errStreamLost
		case <-ctx.Done():
			return fmt.Errorf("%w: %w", p2p.ErrOverloaded, ctx.Err())
		}
	}
}

// tryPut queues a frame. If there is no space, it returns a channel that is closed when
// there is. An empty outbox accepts a frame of any size.
func (o *outbox) tryPut(f frame) (<-chan struct{}, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.closed {
		return nil, errStreamLost
	}
	if len(o.queued) > 0 && len(o.queued)+f.size() > maxQueued {
		o.waiting = true
		return o.space, nil
	}
	if f.size() > maxSpare && cap(o.queued) <= maxSpare {
		if b, ok := o.large.Get().(*[]byte); ok {
			o.queued = append((*b)[:0], o.queued...)
		}
	}
	o.queued = appendFrame(o.queued, f)
	o.frames++
	select {
	case o.filled <- struct{}{}:
	default:
	}
	return nil, nil
}

// take removes and returns all queued frames. The batch is valid until the next take.
func (o *outbox) take() (batch []byte, frames int) {
	o.mu.Lock()
	defer o.mu.Unlock()
	batch, frames = o.queued, o.frames
	o.queued, o.spare, o.frames = o.spare[:0], nil, 0
	if cap(batch) <= maxSpare {
		o.spare = batch
	}
	if o.waiting {
		o.waiting = false
		close(o.space)
		o.space = make(chan struct{})
	}
	return batch, frames
}

// drain writes batches to w until a write fails or the outbox closes.
func (o *outbox) drain(w io.Writer) error {
	for {
		select {
		case <-o.filled:
		case <-o.done:
			return errStreamLost
		}
		if o.calls.Load() > 1 {
			runtime.Gosched()
		}
		batch, frames := o.take()
		if frames == 0 {
			continue
		}
		if _, err := w.Write(batch); err != nil {
			return err
		}
		o.traffic.noteSent(frames, len(batch))
		if cap(batch) > maxSpare {
			o.large.Put(new(batch))
		}
	}
}

// close makes put fail and drain return. It may be called repeatedly.
func (o *outbox) close() {
	o.mu.Lock()
	defer o.mu.Unlock()
	if !o.closed {
		o.closed = true
		close(o.done)
	}
}
