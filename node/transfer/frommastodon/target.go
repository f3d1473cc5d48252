package frommastodon

import (
	"context"
	"errors"
	"io"
	"net"
	"net/url"
	"slices"
	"time"

	"github.com/fxamacker/cbor/v2"

	"grapevine/crdt"
	"grapevine/node/apitypes"
	"grapevine/services/transfer/bulkimport"
	"grapevine/services/transfer/takeover"
	"grapevine/store"
)

// Node is a node of the cluster, as node/client reaches it.
type Node interface {
	Takeover(ctx context.Context, request []byte, content io.Reader) (reply []byte, err error)
}

// target is the cluster.
type target struct {
	node    Node
	release string
	run     int
}

const (
	// requestBytes is the size of rows from which a request is sent.
	requestBytes = takeover.MaxRequest / 4
	readKeys     = 1000
	// patience is how long a step is repeated while the cluster is busy or unreachable.
	patience = 2 * time.Minute
)

// step performs a step. open, if not nil, returns the content that follows the request.
func (t *target) step(ctx context.Context, r takeover.Request, open func() (io.ReadCloser, error)) (reply takeover.Reply, _ error) {
	r.Release, r.Run = t.release, t.run
	request, err := cbor.Marshal(r)
	if err != nil {
		return reply, err
	}
	var failingSince time.Time
	for pause := 100 * time.Millisecond; ; pause = min(2*pause, 5*time.Second) {
		body, err := t.attempt(ctx, request, open)
		if err == nil {
			return reply, cbor.Unmarshal(body, &reply)
		}
		if failingSince.IsZero() {
			failingSince = time.Now()
		}
		if !mayPass(err) || t.run == 0 && !errors.As(err, new(*apitypes.Problem)) || time.Since(failingSince) > patience { // at first, the address may be wrong
			return reply, err
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return reply, ctx.Err()
		}
	}
}

func (t *target) attempt(ctx context.Context, request []byte, open func() (io.ReadCloser, error)) ([]byte, error) {
	if open == nil {
		return t.node.Takeover(ctx, request, nil)
	}
	content, err := open()
	if err != nil {
		return nil, err
	}
	defer content.Close()
	return t.node.Takeover(ctx, request, content)
}

// mayPass reports whether a node is busy, restarting or cut off. net.Error would not do: the errors of files implement it too.
func mayPass(err error) bool {
	if p, ok := errors.AsType[*apitypes.Problem](err); ok {
		return slices.Contains([]int{408, 429, 502, 503, 504}, p.Status)
	}
	return errors.As(err, new(*url.Error)) || errors.As(err, new(*net.OpError)) || errors.Is(err, io.ErrUnexpectedEOF)
}

func (t *target) begin(ctx context.Context, b takeover.Begin) (takeover.Reply, error) {
	reply, err := t.step(ctx, takeover.Request{Begin: &b}, nil)
	if !b.DryRun {
		t.run = reply.Takeover.Run
	}
	return reply, err
}

// write writes records, in no particular order.
func (t *target) write(ctx context.Context, records []takeover.Record) error {
	for len(records) > 0 {
		n := 0
		for size := 0; n < len(records) && size < requestBytes; n++ {
			size += sizeOf(records[n])
		}
		if _, err := t.step(ctx, takeover.Request{Write: records[:n]}, nil); err != nil {
			return err
		}
		records = records[n:]
	}
	return nil
}

// writeRows writes mutations that need not be written together.
func (t *target) writeRows(ctx context.Context, ms ...store.Mutation) error {
	records := make([]takeover.Record, len(ms))
	for i := range ms {
		records[i].Rows = ms[i : i+1]
	}
	return t.write(ctx, records)
}

// sizeOf estimates the size of a record in a request, in bytes.
func sizeOf(r takeover.Record) (size int) {
	const overhead, secret = 64, 2048
	for _, m := range r.Rows {
		size += bulkimport.Size(m) + overhead
	}
	if r.Key != nil || r.Token != nil {
		size += secret
	}
	return size
}

// read returns the rows of keys, in their order.
func (t *target) read(ctx context.Context, keys []store.Key) (rows []crdt.Row, _ error) {
	for some := range slices.Chunk(keys, readKeys) {
		reply, err := t.step(ctx, takeover.Request{Read: some}, nil)
		if err != nil {
			return nil, err
		}
		rows = append(rows, reply.Rows...)
	}
	return rows, nil
}
