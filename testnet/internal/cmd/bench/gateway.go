package main

import (
	"context"
	"os"

	"github.com/versity/versitygw/backend/meta"
	"github.com/versity/versitygw/backend/posix"
	"github.com/versity/versitygw/embedgw"
)

// gateway serves the object store that the nodes are compared with. peers.StartGateway gives it its arguments.
func gateway(ctx context.Context, o *options) error {
	dir, addr, access, secret := o.args[0], o.args[1], o.args[2], o.args[3]
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	disk, err := posix.New(dir, meta.XattrMeta{}, posix.PosixOpts{})
	if err != nil {
		return err
	}
	const most = 10_000
	return embedgw.RunVersityGW(ctx, disk, &embedgw.Config{
		Ports: []string{addr}, RootUserAccess: access, RootUserSecret: secret,
		MaxConnections: most, MaxRequests: most, MultipartMaxParts: most, KeepAlive: true, Quiet: true,
	})
}
