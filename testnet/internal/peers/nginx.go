package peers

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
)

// nginxSettings has two workers, one for each core of the benchmark machine, and the settings
// usually recommended for static files.
const nginxSettings = `
worker_processes 2;
pid %[1]s/pid;
error_log stderr;
events { worker_connections 1024; }
http {
	access_log off;
	sendfile on;
	tcp_nopush on;
	open_file_cache max=1000;
	keepalive_requests 1000000;
	client_body_temp_path %[1]s/body;
	proxy_temp_path %[1]s/proxy;
	fastcgi_temp_path %[1]s/fastcgi;
	uwsgi_temp_path %[1]s/uwsgi;
	scgi_temp_path %[1]s/scgi;
	server { listen %[2]s; root %[1]s/files; }
}
`

// Nginx serves files.
type Nginx struct {
	Addr   string
	dir    string
	server *Server
}

// StartNginx starts nginx with the files in a new directory.
func StartNginx(ctx context.Context, files map[string][]byte) (*Nginx, error) {
	dir, err := os.MkdirTemp("", "grapevine-nginx-")
	if err != nil {
		return nil, err
	}
	n := &Nginx{dir: dir}
	if err := n.start(ctx, files); err != nil {
		return nil, joinClose(err, n)
	}
	return n, nil
}

func (n *Nginx) start(ctx context.Context, files map[string][]byte) error {
	if err := os.Chmod(n.dir, 0o711); err != nil { // its workers do not run as root
		return err
	}
	if err := os.Mkdir(filepath.Join(n.dir, "files"), 0o711); err != nil {
		return err
	}
	for name, content := range files {
		if err := os.WriteFile(filepath.Join(n.dir, "files", name), content, 0o644); err != nil {
			return err
		}
	}
	free, err := Ports(1)
	if err != nil {
		return err
	}
	n.Addr = fmt.Sprint("127.0.0.1:", free[0])
	settings := filepath.Join(n.dir, "nginx.conf")
	if err := os.WriteFile(settings, fmt.Appendf(nil, nginxSettings, n.dir, n.Addr), 0o600); err != nil {
		return err
	}
	if n.server, err = Start("", n.dir, "nginx", "-p", n.dir, "-c", settings, "-g", "daemon off;"); err != nil {
		return err
	}
	return n.server.Await(ctx, answers(n.Addr))
}

// answers returns a function that reports whether something listens at an address.
func answers(addr string) func(context.Context) error {
	return func(ctx context.Context) error {
		c, err := new(net.Dialer).DialContext(ctx, "tcp", addr)
		if err != nil {
			return err
		}
		return c.Close()
	}
}

// Close stops the server.
func (n *Nginx) Close() error { return end(n.server, n.dir) }
