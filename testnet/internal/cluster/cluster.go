// Package cluster runs the nodes of a testnet as processes, by default on loopback. It
// starts, kills and restarts them, and splits their network.
//
// It keeps its state in a file in the run directory, so that a later command can act on
// the nodes that an earlier one started. It needs a Unix system, for signals and file
// locks.
package cluster

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"
)

// MaxNodes is the maximum number of nodes in a cluster.
const MaxNodes = 32

// DefaultDir returns the user's default run directory.
func DefaultDir() string {
	return filepath.Join(os.TempDir(), fmt.Sprintf("grapevine-testnet-%d", os.Getuid()))
}

// Cluster controls the nodes of one run directory: its own child processes, and those
// that the state file lists.
type Cluster struct {
	// Env holds further NAME=VALUE variables for the nodes that are started from now on.
	Env []string
	// Flags holds further flags for them, by index.
	Flags map[int][]string
	// ReadyTimeout is how long they may take to become ready; 0 means a minute.
	ReadyTimeout time.Duration

	dir    string
	exited func(index int, err error)
	place  Placement
	ports  reservations
	wait   sync.WaitGroup // a goroutine for each child
}

// Timeouts and retry limits.
const (
	readyTimeout = 60 * time.Second
	stopTimeout  = 10 * time.Second
	startTries   = 3 // a port may be taken for a moment by an outgoing connection
)

// Errors of Open, Create and Find.
var (
	ErrRunning    = errors.New("a testnet is already running here")
	ErrNotRunning = errors.New("no testnet is running here")
)

// Create prepares dir for a testnet, with a new secret unless there is one. exited, which may be
// nil, is called when a child process ends. Create returns ErrRunning if a testnet is running
// there.
func Create(dir, binary string, exited func(index int, err error)) (*Cluster, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("cluster: %w", err)
	}
	if exited == nil {
		exited = func(int, error) {}
	}
	c := &Cluster{dir: dir, exited: exited, place: loopback{}, Flags: map[int][]string{}}
	secret := filepath.Join(dir, "secret")
	if err := ensureSecret(secret); err != nil {
		return nil, err
	}
	return c, c.update(func(s *State) error {
		if s.running() {
			return fmt.Errorf("%s: %w", dir, ErrRunning)
		}
		s.Supervisor, s.Binary, s.Secret, s.Groups = identify(os.Getpid()), binary, secret, nil
		return nil
	})
}

// Open returns the testnet that is running in dir, or ErrNotRunning.
func Open(dir string) (*Cluster, error) {
	c := &Cluster{dir: dir, exited: func(int, error) {}, place: loopback{}}
	s, err := c.State()
	if err != nil {
		return nil, err
	}
	if !s.running() {
		return nil, fmt.Errorf("%s: %w", dir, ErrNotRunning)
	}
	return c, nil
}

func ensureSecret(path string) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, os.ErrExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("cluster: %w", err)
	}
	var b [32]byte
	rand.Read(b[:])
	_, err = f.WriteString(hex.EncodeToString(b[:]) + "\n")
	return errors.Join(err, f.Close())
}

// Dir is the run directory.
func (c *Cluster) Dir() string { return c.dir }

// Start starts the nodes that the directory already has, and new ones up to n, one after another.
// The first bootstraps the cluster, and the others join.
func (c *Cluster) Start(ctx context.Context, n int, progress func(Node)) error {
	s, err := c.State()
	if err != nil {
		return err
	}
	for index := 1; index <= max(n, len(s.Nodes)); index++ {
		node, err := c.Restart(ctx, index)
		if err != nil {
			return err
		}
		progress(node)
	}
	return nil
}

// Restart starts node index, counted from 1, with its previous data and addresses. If
// index is one more than the number of nodes, it creates the node. A network split that
// is in force applies to the node too.
func (c *Cluster) Restart(ctx context.Context, index int) (Node, error) {
	s, err := c.State()
	if err != nil {
		return Node{}, err
	}
	if index > len(s.Nodes)+1 || index < 1 {
		return Node{}, fmt.Errorf("cluster: there is no node %d", index)
	}
	anywhere := c.place.Host(index) + ":0"
	node := Node{Index: index, HTTP: anywhere, P2P: anywhere, Gossip: anywhere, S3: anywhere}
	if index <= len(s.Nodes) {
		node = s.Nodes[index-1]
	}
	if node.Process.Alive() {
		return Node{}, fmt.Errorf("cluster: node %d is running", index)
	}
	if node.Gone {
		return Node{}, fmt.Errorf("cluster: node %d has left", index)
	}
	for try := 1; ; try++ {
		node, err = c.launch(ctx, s, node)
		if err == nil || try == startTries || ctx.Err() != nil {
			break
		}
	}
	if err != nil {
		return Node{}, err
	}
	if len(s.Groups) == 0 {
		return node, nil
	}
	return node, c.cut(ctx)
}

// launch starts the node's process, waits until it is ready, and records it in the state
// file.
func (c *Cluster) launch(ctx context.Context, s State, node Node) (Node, error) {
	var child *child
	err := c.place.Enter(node.Index, func() (err error) {
		child, err = spawn(s.Binary, node, c.arguments(s, node), c.Env, c.Log(node.Index), c.out(node.Index))
		return err
	})
	if err != nil {
		return node, err
	}
	index := node.Index
	c.wait.Go(func() {
		<-child.exited
		if down, err := c.Node(index); err == nil { // a new node that never became ready has no ports
			c.ports.add(down)
		}
		c.exited(index, child.err)
	})
	node.Process = identify(child.pid)
	ready, err := child.awaitReady(ctx, cmp.Or(c.ReadyTimeout, readyTimeout))
	if err != nil {
		child.kill()
		return node, fmt.Errorf("cluster: node %d: %w\n%s", node.Index, err, tail(c.Log(node.Index)))
	}
	node.HTTP, node.P2P, node.Gossip, node.ID = ready.HTTP, ready.P2P, ready.Gossip, ready.ID
	if ready.S3 != "" { // earlier builds have none
		node.S3 = ready.S3
	}
	return node, c.update(func(s *State) error {
		if node.Index > len(s.Nodes) {
			s.Nodes = append(s.Nodes, node)
		}
		s.Nodes[node.Index-1] = node
		return nil
	})
}

func (c *Cluster) arguments(s State, node Node) []string {
	args := []string{
		"node", "--data", c.DataDir(node.Index),
		"--http", node.HTTP, "--p2p", node.P2P, "--gossip", node.Gossip,
		"--secret-file", s.Secret, "--unsafe-faults",
	}
	var join []string
	for _, other := range s.Nodes {
		if other.Index != node.Index && !other.Gone {
			join = append(join, other.Gossip)
		}
	}
	if len(join) > 0 {
		args = append(args, "--join", strings.Join(join, ","))
	}
	return append(args, c.Flags[node.Index]...)
}

// DataDir returns the data directory of a node.
func (c *Cluster) DataDir(index int) string {
	return filepath.Join(c.dir, "node"+strconv.Itoa(index))
}

// Log returns the path of a node's log file, to which every start of the node appends.
func (c *Cluster) Log(index int) string {
	return filepath.Join(c.dir, "node"+strconv.Itoa(index)+".log")
}

func (c *Cluster) out(index int) string {
	return filepath.Join(c.dir, "node"+strconv.Itoa(index)+".ready")
}

// Kill ends a node as a crash would.
func (c *Cluster) Kill(node Node) error {
	if !node.Process.Alive() {
		return fmt.Errorf("cluster: node %d is not running", node.Index)
	}
	if err := node.Process.signalKill(); err != nil {
		return fmt.Errorf("cluster: kill node %d: %w", node.Index, err)
	}
	return node.Process.await(stopTimeout)
}

// Stop terminates all nodes, and kills those that still run after stopTimeout. All child
// processes have exited when it returns.
func (c *Cluster) Stop() error {
	s, err := c.State()
	if err != nil {
		return err
	}
	var stopping []Node
	for _, node := range s.Nodes {
		if node.Process.Alive() {
			// A process that is gone by now needs no signal.
			_ = node.Process.terminate()
			stopping = append(stopping, node)
		}
	}
	deadline := time.Now().Add(stopTimeout)
	for _, node := range stopping {
		if node.Process.await(time.Until(deadline)) != nil {
			err = errors.Join(err, c.Kill(node))
		}
	}
	c.wait.Wait()
	c.ports.release()
	return errors.Join(err, c.update(func(s *State) error {
		s.Supervisor = Process{}
		return nil
	}))
}

// StopSupervisor terminates the command that started the testnet, which then stops the
// nodes. If that command is gone, StopSupervisor stops the nodes itself.
func (c *Cluster) StopSupervisor() error {
	s, err := c.State()
	if err != nil {
		return err
	}
	if s.Supervisor.Alive() && s.Supervisor.PID != os.Getpid() {
		if err := s.Supervisor.terminate(); err != nil {
			return fmt.Errorf("cluster: end process %d: %w", s.Supervisor.PID, err)
		}
		return s.Supervisor.await(2 * stopTimeout)
	}
	return c.Stop()
}

// Use sets the program of the nodes that are started from now on.
func (c *Cluster) Use(binary string) error {
	return c.update(func(s *State) error {
		s.Binary = binary
		return nil
	})
}

// End terminates a node, as an operator does before a restart, and waits until it has
// exited.
func (c *Cluster) End(node Node) error {
	if err := node.Process.terminate(); err != nil {
		return fmt.Errorf("cluster: end node %d: %w", node.Index, err)
	}
	return node.Process.await(2 * stopTimeout)
}
