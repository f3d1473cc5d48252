package torture

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"grapevine/node/client"
	"grapevine/node/ops/loadgen"
	"grapevine/p2p"
	"grapevine/services/platform/schema"
)

// together stops all nodes under load, and starts them all with the later build. If the earlier build
// is too old for a rolling upgrade, it also checks that the later one does not start beside it.
func (u *upgrade) together(ctx context.Context) error {
	health, err := u.operatorAt(u.load.nodes.All()[0].Client).Health(ctx)
	if err != nil {
		return fmt.Errorf("torture: formats of the earlier build: %w", err)
	}
	tooOld := health.Formats.Data < schema.PreviousVersion
	if err := u.rig.stop(1); err != nil {
		return err
	}
	if tooOld {
		if err := u.expectRefusedStart(ctx); err != nil {
			return err
		}
	}
	u.say("all nodes are stopped, and started with the later build")
	var stops, starts errgroup.Group
	for index := 2; index <= u.Nodes; index++ {
		stops.Go(func() error { return u.rig.stop(index) })
	}
	if err := stops.Wait(); err != nil {
		return err
	}
	for index := 1; index <= u.Nodes; index++ {
		starts.Go(func() error { return u.rig.start(ctx, index) })
	}
	if err := starts.Wait(); err != nil {
		return err
	}
	return u.finish(ctx)
}

// expectRefusedStart starts node 1 with the later build while the others run the earlier one. It must
// exit and say what to do.
func (u *upgrade) expectRefusedStart(ctx context.Context) error {
	switch err := u.rig.start(ctx, 1); {
	case err == nil:
		return errors.New("torture: node 1 started among nodes that are too old")
	case !strings.Contains(err.Error(), "To do: "+p2p.UpgradeAdvice):
		return fmt.Errorf("torture: node 1 does not say how to upgrade: %w", err)
	}
	switch format, err := u.formatOf(1); {
	case err != nil:
		return err
	case format >= schema.PreviousVersion:
		return fmt.Errorf("torture: the refused start has raised node 1 to format %d, which shuts out its cluster", format)
	}
	u.say("node 1 refuses to run the later build among the others")
	return nil
}

// expectRefusedJoin starts a new node with the earlier build. Every member must report it, and none
// may add it to the ring.
func (u *upgrade) expectRefusedJoin(ctx context.Context) error {
	if err := u.cluster.Use(u.Binary); err != nil {
		return err
	}
	u.rig.expect(u.Nodes+1, true)
	starting, cancel := context.WithCancel(ctx)
	var started errgroup.Group
	started.Go(func() error {
		if _, err := u.cluster.Restart(starting, u.Nodes+1); err == nil {
			return errors.New("torture: a node that is too old became ready")
		}
		return nil
	})
	err := u.checkRefusal(ctx)
	cancel()
	return errors.Join(err, started.Wait())
}

func (u *upgrade) checkRefusal(ctx context.Context) error {
	for _, n := range u.load.nodes.All() {
		err := u.rig.until(ctx, forgetWithin, func(ctx context.Context) error {
			health, err := u.operatorAt(n.Client).Health(ctx)
			if err == nil && !slices.ContainsFunc(health.Problems, func(p client.HealthProblem) bool { return p.Do == p2p.RefusedAdvice }) {
				err = fmt.Errorf("its problems are %v", health.Problems)
			}
			return err
		})
		if err != nil {
			return fmt.Errorf("torture: node %d does not report the node that is too old: %w", n.Index, err)
		}
	}
	if err := loadgen.Pause(ctx, u.between); err != nil {
		return err
	}
	for _, n := range u.load.nodes.All() {
		ring, err := u.operatorAt(n.Client).Ring(ctx)
		if err != nil {
			return fmt.Errorf("torture: ring of node %d: %w", n.Index, err)
		}
		if len(ring.Members) != u.Nodes {
			return fmt.Errorf("torture: node %d has admitted a node that is too old: %v", n.Index, ring.Members)
		}
	}
	u.say("a new node of the earlier build is refused")
	return nil
}
