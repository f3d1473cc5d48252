package torture

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"grapevine/node/client"
	"grapevine/services/platform/schema"
	"grapevine/testnet/internal/people"
)

// UpgradeConfig configures an upgrade from Config.Binary.
type UpgradeConfig struct {
	Config
	To string // the later program
	// Between is how long the load continues with each mix of builds.
	Between time.Duration
	// Together stops all nodes at once instead of one after another.
	Together bool
	// Held leaves the earlier build's own upgrade unfinalized, so that its directories have the format before its own.
	Held bool
}

// holdUpgrade is the variable that keeps a node from finalizing.
const holdUpgrade = "GRAPEVINE_HOLD_UPGRADE=true"

// upgrade is an upgrade in progress.
type upgrade struct {
	*run
	to             string
	between        time.Duration
	featureResults featureResults
	mixes          int // so far
	factors        []*secondFactor
	peer           *remoteServer // nil if the nodes are upgraded together
}

// reweighedNode gets a new weight at each restart of a rolling upgrade, so that partitions move between the builds.
const reweighedNode = 2

// Upgrade starts a cluster of one build and, under load, restarts its nodes with a later
// build: together, or one after another when the cluster reports that this is safe, and then back and forward again.
// With every mix of builds, all owners must converge
// and all answers must match the journal. New features of the later build are used during
// the upgrade, and their results must be complete at the end. All nodes have ended when
// Upgrade returns.
func Upgrade(ctx context.Context, cfg UpgradeConfig) (*Report, error) {
	u := &upgrade{run: newRun(cfg.Config), to: cfg.To, between: cfg.Between}
	u.mayHaveBacklog = true
	u.load.textOnly.Store(true)
	restart := u.roll
	var laterEnv []string
	if cfg.Together {
		restart = u.together
	} else {
		var err error
		if u.peer, err = newRemoteServer(cfg.Dir); err != nil {
			return nil, fmt.Errorf("torture: %w", err)
		}
		defer u.peer.Close()
		u.env, laterEnv = u.peer.env(), append(u.peer.env(), holdUpgrade)
	}
	if cfg.Held {
		u.env = append(u.env, holdUpgrade)
	}
	return u.perform(ctx, func(ctx context.Context) error {
		if err := u.keepTokens(ctx); err != nil {
			return fmt.Errorf("torture: tokens of the earlier build: %w", err)
		}
		if err := u.mix(ctx, 0, false); err != nil || !u.report.OK() {
			return err
		}
		if err := u.checkStartingPoint(ctx, cfg.Held); err != nil {
			return err
		}
		u.cluster.Env = laterEnv
		if err := u.cluster.Use(u.to); err != nil {
			return err
		}
		if err := restart(ctx); err != nil {
			return err
		}
		return u.checkErrors()
	})
}

// operatorAt returns a client of the same node that has the operator token.
func (u *upgrade) operatorAt(node *client.Client) *client.Client {
	return node.With(client.WithToken(u.operatorToken()))
}

func (u *upgrade) operatorToken() string {
	token, _ := u.rig.cluster.OperatorToken() // without it, the request fails
	return token
}

// checkStartingPoint checks that the earlier build has finalized its own upgrade, unless it is to hold it.
func (u *upgrade) checkStartingPoint(ctx context.Context, wantHeld bool) error {
	for _, n := range u.load.nodes.All() {
		health, err := u.operatorAt(n.Client).Health(ctx)
		if err != nil {
			return fmt.Errorf("torture: cluster version of node %d: %w", n.Index, err)
		}
		if isHeld := health.Upgrade != nil && !health.Upgrade.Finalized; isHeld != wantHeld {
			return fmt.Errorf("torture: node %d of the earlier build holds an upgrade: %t, want %t", n.Index, isHeld, wantHeld)
		}
	}
	return nil
}

// checkHeld checks that the directories of both builds have the previous release's format, whatever they began with.
func (u *upgrade) checkHeld() error {
	for index := 1; index <= u.Nodes; index++ {
		format, err := u.formatOf(index)
		if err != nil {
			return err
		}
		if format != schema.PreviousVersion {
			return fmt.Errorf("torture: node %d has format %d, want %d", index, format, schema.PreviousVersion)
		}
	}
	return nil
}

// formatOf returns the format of a node's data directory.
func (u *upgrade) formatOf(index int) (format int, _ error) {
	text, err := os.ReadFile(filepath.Join(u.cluster.DataDir(index), "format"))
	if err == nil {
		_, err = fmt.Sscan(string(text), &format)
	}
	if err != nil {
		return 0, fmt.Errorf("torture: format of node %d: %w", index, err)
	}
	return format, nil
}

// roll upgrades the nodes one by one, takes them back, upgrades them again and finalizes. It checks each mix of builds.
func (u *upgrade) roll(ctx context.Context) error {
	steps := []struct{ name, binary string }{{"is upgraded", u.to}, {"goes back", u.Binary}, {"is upgraded again", u.to}}
	for pass, step := range steps {
		if err := u.cluster.Use(step.binary); err != nil {
			return err
		}
		u.cluster.Flags[reweighedNode] = []string{"--weight", fmt.Sprint(200 >> pass)}
		for index := 1; index <= u.Nodes; index++ {
			u.say("node %d %s", index, step.name)
			if err := u.restartNode(ctx, index); err != nil {
				return fmt.Errorf("torture: node %d %s: %w", index, step.name, err)
			}
			if err := u.mix(ctx, index, index == u.Nodes); err != nil || !u.report.OK() {
				return err
			}
			if err := u.checkHeld(); err != nil {
				return err
			}
		}
	}
	err := u.rig.as(1, func(c *client.Client) error {
		_, err := c.FinalizeUpgrade(ctx)
		return err
	})
	if err != nil {
		return fmt.Errorf("torture: finalize: %w", err)
	}
	return u.finish(ctx)
}

// finish waits until the upgrade is finalized, checks the cluster once more, and then that the earlier build cannot join it.
func (u *upgrade) finish(ctx context.Context) error {
	for _, n := range u.load.nodes.All() {
		err := u.rig.until(ctx, forgetWithin, func(ctx context.Context) error {
			health, err := u.operatorAt(n.Client).Health(ctx)
			if err == nil && (health.Upgrade == nil || !health.Upgrade.Finalized) {
				err = fmt.Errorf("torture: node %d is not finalized: %+v", n.Index, health.Upgrade)
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	u.say("the upgrade is finalized")
	u.rig.noteSettled() // until now, the earlier build may have confirmed a write with one copy
	if err := u.mix(ctx, u.Nodes, true); err != nil {
		return err
	}
	return u.expectRefusedJoin(ctx)
}

// restartNode restarts a node, once all nodes report that this is safe.
func (u *upgrade) restartNode(ctx context.Context, index int) error {
	for _, n := range u.load.nodes.All() {
		err := u.rig.until(ctx, settleWithin, func(ctx context.Context) error {
			return n.Ready(ctx, client.ReadyOptions{ForRestart: true})
		})
		if err != nil {
			return err
		}
	}
	if err := u.rig.stop(index); err != nil {
		return err
	}
	return u.rig.start(ctx, index)
}

// mix continues the load for a while after a node was restarted, if any, and then compares the answers: all of
// them if inFull is set.
func (u *upgrade) mix(ctx context.Context, restarted int, inFull bool) error {
	u.mixes++
	if err := u.findUploads(ctx); err != nil {
		return err
	}
	if at := u.load.nodes.All()[max(restarted, 1)-1]; u.peer != nil {
		visitor := &featureUser{u, ctx, at, at}
		visitor.useSecondFactors()
		visitor.federate()
	}
	rest := u.useNewFeatures(ctx, restarted)
	if err := u.wait(ctx, time.Since(u.begun)-u.paused+u.between); err != nil {
		return err
	}
	for _, act := range rest {
		act()
	}
	if err := u.settle(ctx, inFull); err != nil {
		return err
	}
	u.checkUnlisted(ctx)
	if err := u.checkDoctor(ctx); err != nil {
		return err
	}
	if inFull {
		u.awaitResults(ctx)
	}
	return nil
}

// findUploads lets the load upload audio files once all nodes have that route, which needs wire 3.
func (u *upgrade) findUploads(ctx context.Context) error {
	for _, n := range u.load.nodes.All() {
		if health, err := u.operatorAt(n.Client).Health(ctx); err != nil || health.Formats.Wire < 3 {
			return err
		}
	}
	u.load.textOnly.Store(false)
	return nil
}

// checkDoctor checks that the later build's doctor reports a mix of builds exactly while the nodes'
// formats differ.
func (u *upgrade) checkDoctor(ctx context.Context) error {
	formats := map[client.Formats]bool{}
	for _, n := range u.load.nodes.All() {
		health, err := u.operatorAt(n.Client).Health(ctx)
		if err != nil {
			return fmt.Errorf("torture: formats of node %d: %w", n.Index, err)
		}
		formats[health.Formats] = true
	}
	mixed := len(formats) > 1
	doctor := exec.CommandContext(ctx, u.to, "doctor", "-o", "json", "--node", u.load.nodes.All()[0].Base())
	doctor.Env = append(doctor.Environ(), "GRAPEVINE_TOKEN="+u.operatorToken())
	out, err := doctor.Output() // it fails if it finds a problem
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) {
		return fmt.Errorf("torture: ask the doctor: %w", err)
	}
	if found := bytes.Contains(out, []byte("the nodes run different builds")); found != mixed {
		u.report.Faults = append(u.report.Faults, people.Fault{Kind: people.Complaint, Node: 1, Thing: "grapevine doctor",
			Detail: fmt.Sprintf("says that there is a mix of builds: %t: %s", found, out)})
	}
	return nil
}

// checkErrors checks the nodes' logs and the errors that clients received. An error in a log is a
// fault, and so is a 5xx answer other than 503, and a write that was answered with 404.
func (u *upgrade) checkErrors() error {
	for i := range u.Nodes {
		lines, err := logErrors(u.cluster.Log(i + 1))
		if err != nil {
			return err
		}
		for _, line := range lines {
			u.report.Faults = append(u.report.Faults, people.Fault{Kind: people.Complaint, Node: i + 1, Detail: line})
		}
	}
	for what, n := range u.counts().Errors {
		if strings.Contains(what, ": 5") && !strings.HasSuffix(what, ": 503") || what == people.Writes+": 404" {
			u.report.Faults = append(u.report.Faults, people.Fault{Kind: people.Complaint, Thing: what, Detail: fmt.Sprintf("%d times", n)})
		}
	}
	return nil
}

// logErrors returns the errors and panics in a node's log.
func logErrors(path string) ([]string, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("torture: %w", err)
	}
	defer f.Close()
	var found []string
	lines := bufio.NewScanner(f)
	lines.Buffer(nil, 1<<20)
	for lines.Scan() {
		if line := lines.Text(); strings.Contains(line, " level=ERROR ") || strings.HasPrefix(line, "panic:") {
			found = append(found, line)
		}
	}
	return found, lines.Err()
}
