// Package peers runs alternative servers, for a comparison with Grapevine on one machine: etcd for
// small durable writes, PostgreSQL with Redis for posts and home timelines, GoToSocial for
// Mastodon's API, and nginx and versitygw for files. All listen on loopback and store their data in
// a directory of the benchmark.
package peers

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"syscall"
	"time"
)

// startTimeout is how long a server may take to start.
const startTimeout = 30 * time.Second

// Server is a running program.
type Server struct {
	cmd    *exec.Cmd
	output bytes.Buffer
	ended  chan struct{}
}

// Start runs a program until Close is called. If this process is root and account is given, the
// program runs as that user.
func Start(account, dir, program string, args ...string) (*Server, error) {
	s := &Server{cmd: exec.Command(program, args...), ended: make(chan struct{})}
	s.cmd.Dir, s.cmd.Stdout, s.cmd.Stderr = dir, &s.output, &s.output
	if err := As(s.cmd, account, dir); err != nil {
		return nil, err
	}
	s.cmd.SysProcAttr.Setpgid = true // so that its workers end with it
	if err := s.cmd.Start(); err != nil {
		return nil, err
	}
	go func() {
		_ = s.cmd.Wait()
		close(s.ended)
	}()
	return s, nil
}

// As makes a command run as another user, who then owns dir. It does nothing unless this
// process is root.
func As(cmd *exec.Cmd, account, dir string) error {
	cmd.SysProcAttr = new(syscall.SysProcAttr)
	if account == "" || os.Geteuid() != 0 {
		return nil
	}
	u, err := user.Lookup(account)
	if err != nil {
		return err
	}
	uid, err := strconv.Atoi(u.Uid)
	if err != nil {
		return err
	}
	gid, err := strconv.Atoi(u.Gid)
	if err != nil {
		return err
	}
	cmd.SysProcAttr.Credential = &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}
	return os.Chown(dir, uid, gid)
}

// Await calls ready until it succeeds.
func (s *Server) Await(ctx context.Context, ready func(context.Context) error) error {
	return s.awaitFor(ctx, startTimeout, ready)
}

// awaitFor is Await for a server that needs more time.
func (s *Server) awaitFor(ctx context.Context, startTimeout time.Duration, ready func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	again := time.NewTicker(50 * time.Millisecond)
	defer again.Stop()
	for {
		err := ready(ctx)
		if err == nil {
			return nil
		}
		select {
		case <-again.C:
		case <-s.ended:
			return fmt.Errorf("%s ended: %s", filepath.Base(s.cmd.Path), s.output.Bytes())
		case <-ctx.Done():
			return fmt.Errorf("%s is not ready after %s: %w", filepath.Base(s.cmd.Path), startTimeout, err)
		}
	}
}

// Close kills the program, since its data is no longer needed.
func (s *Server) Close() error {
	err := syscall.Kill(-s.cmd.Process.Pid, syscall.SIGKILL)
	<-s.ended
	if errors.Is(err, syscall.ESRCH) {
		return nil
	}
	return err
}

// end closes a server that may not have started, and removes its directory.
func end(s *Server, dir string) error {
	var err error
	if s != nil {
		err = s.Close()
	}
	return errors.Join(err, os.RemoveAll(dir))
}

// joinClose closes c, and returns err joined with any error from that.
func joinClose(err error, c io.Closer) error { return errors.Join(err, c.Close()) }

// Ports returns free ports of the loopback interface.
func Ports(n int) ([]int, error) {
	out := make([]int, n)
	for i := range out {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return nil, err
		}
		defer l.Close() // close at the end, so that all ports differ
		out[i] = l.Addr().(*net.TCPAddr).Port
	}
	return out, nil
}
