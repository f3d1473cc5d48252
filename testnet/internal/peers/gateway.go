package peers

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
)

// Gateway is versitygw with its posix backend: an object store on one disk, which serves the same
// protocol as the nodes with the same library. It syncs nothing to disk.
type Gateway struct {
	Addr, Access, Secret string

	dir    string
	server *Server
}

// StartGateway starts a gateway that stores its data in a new directory below dir. Command makes
// this program serve it, from the arguments that follow: its directory, address, access key and secret.
func StartGateway(ctx context.Context, dir string, command []string) (*Gateway, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	if dir, err = os.MkdirTemp(dir, "gateway-"); err != nil {
		return nil, err
	}
	g := &Gateway{Access: "benchmark", Secret: "benchmark-secret", dir: dir}
	free, err := Ports(1)
	if err == nil {
		g.Addr = fmt.Sprint("127.0.0.1:", free[0])
		g.server, err = Start("", dir, self, append(command, filepath.Join(dir, "data"), g.Addr, g.Access, g.Secret)...)
	}
	if err == nil {
		err = g.server.Await(ctx, answers(g.Addr))
	}
	if err != nil {
		return nil, joinClose(err, g)
	}
	return g, nil
}

// Close stops the server.
func (g *Gateway) Close() error { return end(g.server, g.dir) }
