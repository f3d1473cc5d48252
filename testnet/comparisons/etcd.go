package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/mem"
	"google.golang.org/protobuf/encoding/protowire"

	"grapevine/testnet/internal/peers"
)

// Etcd is an etcd cluster. Clients share one connection to each member, as with etcd's own client:
// a connection per client would cost a fifth of its throughput.
type Etcd struct {
	members []*peers.Server
	conns   []*grpc.ClientConn // by member
}

// StartEtcd starts n members. Clients are spread over them.
func StartEtcd(ctx context.Context, dir string, n int) (*Etcd, error) {
	free, err := peers.Ports(2 * n)
	if err != nil {
		return nil, err
	}
	url := func(i int) string { return fmt.Sprint("http://127.0.0.1:", free[i]) }
	var all []string
	for i := range n {
		all = append(all, fmt.Sprintf("m%d=%s", i, url(n+i)))
	}
	e := &Etcd{}
	for i := range n {
		data := filepath.Join(dir, fmt.Sprint("etcd", i))
		if err := os.MkdirAll(data, 0o700); err != nil {
			return nil, errors.Join(err, e.Close())
		}
		m, err := peers.Start("", data, "etcd", "--name", fmt.Sprint("m", i), "--data-dir", data, "--log-level", "error",
			"--listen-client-urls", url(i), "--advertise-client-urls", url(i),
			"--listen-peer-urls", url(n+i), "--initial-advertise-peer-urls", url(n+i),
			"--initial-cluster", strings.Join(all, ","))
		if err != nil {
			return nil, errors.Join(err, e.Close())
		}
		e.members = append(e.members, m)
	}
	for i := range n {
		c, err := grpc.NewClient(fmt.Sprint("127.0.0.1:", free[i]), grpc.WithTransportCredentials(insecure.NewCredentials()))
		if err != nil {
			return nil, errors.Join(err, e.Close())
		}
		e.conns = append(e.conns, c)
	}
	for i, m := range e.members {
		if err := m.Await(ctx, func(ctx context.Context) error { return e.Put(ctx, i, 0, "ready") }); err != nil {
			return nil, errors.Join(err, e.Close())
		}
	}
	return e, nil
}

// Put stores the n-th value of a client under its own key. When it returns, a majority of the
// members has the value on disk.
func (e *Etcd) Put(ctx context.Context, client, n int, value string) error {
	key := fmt.Sprintf("posts/%05d/%012d", client, n)
	request := protowire.AppendString(protowire.AppendTag(nil, 1, protowire.BytesType), key)
	request = protowire.AppendString(protowire.AppendTag(request, 2, protowire.BytesType), value)
	var reply []byte
	return e.conns[client%len(e.conns)].Invoke(ctx, "/etcdserverpb.KV/Put", request, &reply, grpc.ForceCodecV2(encoded{}))
}

// encoded is the codec for messages that are already encoded.
type encoded struct{}

func (encoded) Name() string { return "proto" }

func (encoded) Marshal(v any) (mem.BufferSlice, error) {
	return mem.BufferSlice{mem.SliceBuffer(v.([]byte))}, nil
}

func (encoded) Unmarshal(data mem.BufferSlice, v any) error {
	*v.(*[]byte) = data.Materialize()
	return nil
}

// Close stops the cluster.
func (e *Etcd) Close() error {
	var errs []error
	for _, c := range e.conns {
		errs = append(errs, c.Close())
	}
	for _, m := range e.members {
		errs = append(errs, m.Close())
	}
	return errors.Join(errs...)
}
