package peers

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/versity/versitygw/backend/meta"
	"github.com/versity/versitygw/backend/posix"
	"github.com/versity/versitygw/embedgw"
)

// Gateway is versitygw with its posix backend: an object store on one disk, which serves the same
// protocol as the nodes with the same library. It syncs nothing to disk.
type Gateway struct {
	Addr, Access, Secret string

	dir    string
	server *server
}

// StartGateway starts a gateway that stores its data in a new directory below dir. Command makes
// this program call ServeGateway with the arguments that follow it.
func StartGateway(ctx context.Context, dir string, command []string) (*Gateway, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	if dir, err = os.MkdirTemp(dir, "gateway-"); err != nil {
		return nil, err
	}
	g := &Gateway{Access: "benchmark", Secret: "benchmark-secret", dir: dir}
	free, err := ports(1)
	if err == nil {
		g.Addr = fmt.Sprint("127.0.0.1:", free[0])
		g.server, err = start("", dir, self, append(command, filepath.Join(dir, "data"), g.Addr, g.Access, g.Secret)...)
	}
	if err == nil {
		err = g.server.await(ctx, answers(g.Addr))
	}
	if err != nil {
		return nil, joinClose(err, g)
	}
	return g, nil
}

// ServeGateway is the gateway's process. Its arguments are those that StartGateway adds.
func ServeGateway(ctx context.Context, args []string) error {
	dir := args[0]
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	disk, err := posix.New(dir, meta.XattrMeta{}, posix.PosixOpts{})
	if err != nil {
		return err
	}
	const most = 10_000
	return embedgw.RunVersityGW(ctx, disk, &embedgw.Config{
		Ports: []string{args[1]}, RootUserAccess: args[2], RootUserSecret: args[3],
		MaxConnections: most, MaxRequests: most, MultipartMaxParts: most, KeepAlive: true, Quiet: true,
	})
}

// Close stops the server.
func (g *Gateway) Close() error { return end(g.server, g.dir) }
