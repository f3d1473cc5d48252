package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"os/signal"
	"syscall"
	"time"

	"github.com/KimMachineGun/automemlimit/memlimit"
	"github.com/alecthomas/kong"

	"grapevine/node"
	"grapevine/node/config"
	"grapevine/node/front/s3"
	"grapevine/node/join"
	"grapevine/p2p"
)

// settings are a node's settings on the command line. Use newSettings to create them.
type settings struct {
	File  string       `name:"config" placeholder:"FILE" help:"YAML file of settings, named like these flags. Flags and environment variables override it."`
	Given kong.Plugins `embed:""`
}

func newSettings() settings { return settings{Given: kong.Plugins{config.Flags()}} }

// load returns the effective configuration, and all errors in it.
func (s settings) load() (config.Config, error) {
	return config.Load(s.Given[0], os.LookupEnv, s.File)
}

type nodeVerb struct {
	Settings settings `embed:""`
}

// Help implements kong.HelpProvider.
func (nodeVerb) Help() string {
	return `The first node creates a cluster and its secret, in the file secret of its data directory. To add a
node, run the command that grapevine join-token prints. Or give it a copy of the secret and the gossip
address of any running node. On one machine, each node also needs its own ports:

  grapevine node --data a
  grapevine node --data b --secret-file a/secret --join HOST:7402 \
      --http 127.0.0.1:7410 --p2p :7411 --gossip :7412

When the node is ready, it prints its addresses as one line of JSON. Port 0 means any free port. The
log goes to standard error. On Ctrl-C or SIGTERM the node finishes the requests in progress; a second
signal stops it at once.`
}

func (v *nodeVerb) Run(c *console) error {
	cfg, err := v.Settings.load()
	if err != nil {
		return usage{err}
	}
	ctx, stop := signal.NotifyContext(c.ctx, syscall.SIGTERM, syscall.SIGINT)
	defer stop()
	context.AfterFunc(ctx, stop)

	log := cfg.Logger(c.err)
	quiet := warnWhileUnready(log, cfg.Join)
	defer quiet()
	cfg.OnReady = func(r config.Ready) {
		quiet()
		c.event(struct {
			Event string `json:"event"`
			config.Ready
		}{"ready", r})
	}
	if self, err := os.Executable(); err == nil {
		cfg.Converter = []string{self, "convert-picture"}
	}
	if path, err := exec.LookPath("ffmpeg"); err == nil {
		cfg.FFmpeg = path
	}
	// A fifth of the service's or container's memory limit is reserved for memory outside the Go
	// heap.
	if _, err := memlimit.Set(memlimit.WithRatio(0.8)); err != nil {
		log.Warn("could not detect the memory limit of this service or container; set GOMEMLIMIT to four fifths of it", "error", err)
	}
	if os.Getenv("GOGC") == "" {
		go paceGC(ctx)
	}
	for {
		if err := runNode(ctx, c, cfg, log); !errors.Is(err, node.ErrRestart) {
			return err
		}
		if ctx.Err() != nil {
			return nil
		}
	}
}

// runNode starts a node, and returns when it has stopped.
func runNode(ctx context.Context, c *console, cfg config.Config, log *slog.Logger) error {
	n, err := node.New(ctx, cfg, log, node.WithS3(s3.Front{}))
	if errors.Is(err, node.ErrLeft) {
		fmt.Fprintf(c.err, "grapevine: %v\n", err) // exit with 0, or a service manager would restart it forever
		return nil
	}
	if errors.Is(err, node.ErrRevoked) {
		return &hinted{fmt.Errorf("starting the node: %w", err), revokedAdvice}
	}
	if errors.Is(err, join.ErrUnavailable) {
		return &hinted{err, "check that these nodes are running, and that this machine reaches those ports over TCP, then try again. If it reaches a node at another address, add --join HOST:PORT"}
	}
	if errors.Is(err, node.ErrClusterTooOld) {
		return &hinted{fmt.Errorf("starting the node: %w", err), p2p.UpgradeAdvice}
	}
	if err != nil {
		return withRemedy(fmt.Errorf("starting the node: %w", err), "check the setting or file that the message names, and start the node again; --log-level debug shows more")
	}
	if err := n.Run(ctx); err != nil {
		return withRemedy(fmt.Errorf("running the node: %w", err), "start it again; all acknowledged writes are on disk")
	}
	if n.Left() {
		c.event(struct {
			Event string `json:"event"`
			ID    string `json:"id"`
		}{"left", string(n.ID())})
	}
	return nil
}

// event prints a line of JSON for scripts.
func (c *console) event(fields any) {
	line, err := json.Marshal(fields)
	if err != nil {
		panic(err) // structs of strings can always be encoded
	}
	fmt.Fprintf(c.out, "%s\n", line)
}

// readyTimeout is the longest time that a healthy node needs to become ready.
const readyTimeout = 5 * time.Second

// warnWhileUnready logs the likely causes, once, if the node is not ready after readyTimeout. This
// is the only sign of a wrong secret, since nodes do not respond to a node with a different one.
// The function quiet cancels the warning.
func warnWhileUnready(log *slog.Logger, join []string) (quiet func() bool) {
	return time.AfterFunc(readyTimeout, func() {
		log.Warn("not serving yet. Unless it is catching up, check that one of the --join nodes is running, is reachable over TCP and UDP and has the same "+
			"secret, and that the cluster's first node was started without --join", "join", join)
	}).Stop
}
