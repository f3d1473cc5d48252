package cluster

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"time"

	"grapevine/node/config"

	"github.com/prometheus/procfs"
)

// Process identifies a process by its PID and start time, so that a later process with
// the same PID is not mistaken for it.
type Process struct {
	PID   int    `json:"pid"`
	Begun uint64 `json:"begun"` // the kernel's start time; 0 where there is no /proc
}

// identify returns the identity of a running process.
func identify(pid int) Process {
	return Process{PID: pid, Begun: stat(pid).Starttime}
}

// stat returns the /proc statistics of a process, or zeros if it does not exist.
func stat(pid int) (s procfs.ProcStat) {
	if p, err := procfs.NewProc(pid); err == nil {
		s, _ = p.Stat()
	}
	return s
}

// Alive reports whether the process is running. A zombie is not.
func (p Process) Alive() bool {
	if p.PID <= 0 || syscall.Kill(p.PID, 0) != nil {
		return false
	}
	s := stat(p.PID)
	return s.State != "Z" && s.Starttime == p.Begun
}

func (p Process) terminate() error  { return p.signal(syscall.SIGTERM) }
func (p Process) signalKill() error { return p.signal(syscall.SIGKILL) }

func (p Process) signal(s syscall.Signal) error {
	if !p.Alive() {
		return os.ErrProcessDone
	}
	return syscall.Kill(p.PID, s)
}

// poll is the interval at which the state of a process is checked.
const poll = 10 * time.Millisecond

// await waits until the process has ended, at most for timeout.
func (p Process) await(timeout time.Duration) error {
	for deadline := time.Now().Add(timeout); p.Alive(); time.Sleep(poll) {
		if time.Now().After(deadline) {
			return fmt.Errorf("cluster: process %d is still running", p.PID)
		}
	}
	return nil
}

// child is a child process.
type child struct {
	pid    int
	cmd    *exec.Cmd
	out    string
	exited chan struct{} // closed when it has ended; err is set before
	err    error
}

// spawn starts a node in its own process group, so that a Ctrl-C at the terminal reaches
// it only through the testnet. Its output goes to files, since the node may outlive this
// process.
func spawn(binary string, node Node, args, env []string, log, out string) (*child, error) {
	logFile, err := os.OpenFile(log, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return nil, fmt.Errorf("cluster: %w", err)
	}
	defer logFile.Close()
	outFile, err := os.OpenFile(out, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return nil, fmt.Errorf("cluster: %w", err)
	}
	defer outFile.Close()
	cmd := exec.Command(binary, args...)
	// Use variables, since earlier builds would reject the flags. A few accounts generate all the
	// load.
	cmd.Env = append([]string{fmt.Sprint("GRAPEVINE_CACHE_MB=", cacheMB())}, os.Environ()...) // the last value counts
	cmd.Env = append(cmd.Env, fmt.Sprintf("GRAPEVINE_NAME=node%d", node.Index), "GRAPEVINE_S3="+node.S3, "GRAPEVINE_POSTS_PER_MINUTE=0")
	cmd.Env = append(cmd.Env, "GRAPEVINE_UNSAFE_LOG_MAIL=true")
	cmd.Env = append(cmd.Env, env...)
	cmd.Stdout, cmd.Stderr = outFile, logFile
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := cmd.Start(); err != nil {
		return nil, fmt.Errorf("cluster: start node: %w", err)
	}
	c := &child{pid: cmd.Process.Pid, cmd: cmd, out: out, exited: make(chan struct{})}
	go func() { // ends with the process
		c.err = cmd.Wait()
		close(c.exited)
	}()
	return c, nil
}

func (c *child) kill() {
	// Kill fails only if the process has already ended.
	_ = c.cmd.Process.Kill()
	<-c.exited
}

// ready is the line that a node prints when it serves.
type ready struct {
	Event, HTTP, P2P, Gossip, S3, ID string
}

// awaitReady waits until the node has printed its ready line, and returns it.
func (c *child) awaitReady(ctx context.Context, timeout time.Duration) (ready, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, errors.New("not ready after "+timeout.String()))
	defer cancel()
	ticker := time.NewTicker(poll)
	defer ticker.Stop()
	for {
		if r, ok, err := readReady(c.out); ok || err != nil {
			return r, err
		}
		select {
		case <-ticker.C:
		case <-c.exited:
			return ready{}, fmt.Errorf("exited before it was ready: %w", ended(c.err))
		case <-ctx.Done():
			return ready{}, context.Cause(ctx)
		}
	}
}

func readReady(path string) (ready, bool, error) {
	b, err := os.ReadFile(path)
	if err != nil {
		return ready{}, false, err
	}
	line, _, whole := bytes.Cut(b, []byte("\n"))
	if !whole {
		return ready{}, false, nil
	}
	var r ready
	if err := json.Unmarshal(line, &r); err != nil || r.Event != "ready" || r.HTTP == "" {
		return ready{}, false, fmt.Errorf("printed %q instead of its ready line", line)
	}
	return r, true, nil
}

// errExitZero is reported for a process that exited with status 0, for which exec returns
// no error.
var errExitZero = errors.New("exit status 0")

func ended(err error) error {
	if err == nil {
		return errExitZero
	}
	return err
}

// tailBytes is how much of a log is shown when a node fails.
const tailBytes = 2000

// tail returns the end of a log for an error message.
func tail(path string) string {
	b, err := os.ReadFile(path)
	if err != nil {
		return err.Error()
	}
	if len(b) > tailBytes {
		b = b[len(b)-tailBytes:]
		if i := bytes.IndexByte(b, '\n'); i >= 0 {
			b = b[i+1:]
		}
	}
	return fmt.Sprintf("end of %s:\n%s", path, b)
}

// usualNodes is the size of the largest testnet that is run often. Nodes can be added at any time, so the
// actual size is not known when one starts.
const usualNodes = 12

// cacheMB returns a node's part of the memory that a single node would use for caches.
func cacheMB() int { return max(config.DefaultCacheMB()/usualNodes, config.MinCacheMB) }
