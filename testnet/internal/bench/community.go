package bench

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"grapevine/node/ops/loadgen"
	"grapevine/testnet/internal/dataset"
	"grapevine/testnet/internal/load"
	"grapevine/testnet/internal/progress"
)

// likesEach is the number of likes that each reader has received before the first measurement.
const likesEach = 10

// populate loads the community into every cluster, and reports what that costs.
func (b *bench) populate(ctx context.Context) error {
	d, began := dataset.Community(b.Shape, b.Words), time.Now()
	b.report.add(Line{What: "the community", Value: float64(len(d.Users)), Unit: "accounts",
		Note: fmt.Sprintf("%d follows, %d posts, %d likes; %d readers send the requests", len(d.Follows), len(d.Posts), len(d.Likes), b.Shape.Readers)})
	for _, t := range b.communities() {
		t.population = newPopulation(d, b.Shape.Readers, b.Words)
		imported, err := b.importInto(ctx, t, d)
		if err == nil {
			b.Say(t.Name + ": log in the readers")
			err = t.population.logIn(ctx, t.nodes, d)
		}
		if err == nil && (imported || t.population.verify(t.addrs()[0], ordinary()) != nil) { // an earlier run may have ended before this
			err = b.fill(ctx, t, likedBy(kindNamed(ordinary(), "liking")), likesEach)
		} else {
			t.population.turns = uint64(began.Unix()) // likes that an earlier run has sent would do nothing
		}
		if err == nil {
			err = t.population.verify(t.addrs()[0], ordinary())
		}
		if err == nil {
			err = b.footprint(t, "after loading")
		}
		if err != nil {
			return fmt.Errorf("%s: %w", t.Name, err)
		}
		b.show()
	}
	return nil
}

// importInto imports the community, unless an earlier run has, and reports whether it did.
func (b *bench) importInto(ctx context.Context, t *target, d *dataset.Dataset) (bool, error) {
	b.Say(fmt.Sprintf("%s: import %d accounts", t.Name, len(d.Users)))
	before, err := t.awaitIdle(ctx, 0)
	if err != nil {
		return false, err
	}
	// The directory is separate from the journals that `testnet check` verifies.
	imported, err := t.population.importOnce(ctx, t.nodes, t.Operator, filepath.Join(t.Dir, "bench"), d)
	if err != nil {
		return false, err
	}
	answered := time.Since(before.at).Round(time.Second)
	after, err := t.drain(ctx)
	if err == nil && imported {
		t.importCPU = after.cpu - before.cpu
		b.report.add(Line{What: b.label("import", t), Value: after.at.Sub(before.at).Seconds(), Unit: "s",
			Note: fmt.Sprintf("until the nodes were idle; answered after %s", answered)})
		b.report.add(Line{What: "  CPU time, all nodes", Value: t.importCPU, Unit: "s"})
	}
	return imported, err
}

// importOnce imports a dataset, unless the journal in dir shows that it is complete, and reports
// whether it did. Either way the members get their ids and posts.
func (p *population) importOnce(ctx context.Context, nodes *loadgen.Nodes, operator, dir string, d *dataset.Dataset) (imported bool, err error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return false, err
	}
	journal, err := load.OpenJournal(dir, d)
	if err != nil {
		return false, err
	}
	defer journal.Close()
	done := journal.Done
	if imported = len(done.Posts) < len(d.Posts); imported {
		cfg := load.Config{Nodes: nodes, Journal: journal, Data: d, Meter: func(string, int) load.Meter { return progress.Silent{} }}
		if _, err := load.InBulk(ctx, cfg, operator); err != nil {
			return false, err
		}
		if done, _, err = load.ReadJournal(dir, d.Kind); err != nil {
			return false, err
		}
	}
	if len(done.Posts) < len(d.Posts) {
		return false, fmt.Errorf("%d posts were refused", len(d.Posts)-len(done.Posts))
	}
	for i := range p.members {
		p.members[i].Account = done.Users[i]
	}
	for i, post := range d.Posts {
		p.add(knownPost{post.Author, done.Posts[i]})
	}
	return imported, nil
}

// logIn gives the readers tokens. That is quick, since their imported password hashes are cheap.
func (p *population) logIn(ctx context.Context, nodes *loadgen.Nodes, d *dataset.Dataset) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(8)
	for i := range p.readers {
		group.Go(func() (err error) {
			p.members[i].Account, err = load.LogIn(ctx, nodes, d.Users[i].Username, d.Password(i))
			return err
		})
	}
	return group.Wait()
}

// likedBy turns liking into being liked by another reader. It fills the readers' notifications,
// which an import leaves empty.
func likedBy(liking kind) kind {
	return kind{name: "being liked", share: 1, request: func(v *requestSource) []byte {
		fan := *v
		fan.user, fan.feed = (v.user+1+v.random.IntN(v.readers-1))%v.readers, v.members[v.user].posts
		return liking.request(&fan)
	}}
}

// fill sends n requests of one kind for each reader, and waits for their effects.
func (b *bench) fill(ctx context.Context, t *target, k kind, n int) error {
	b.Say(fmt.Sprintf("%s: %s, %d times for each reader", t.Name, k.name, n))
	if _, err := t.population.send(ctx, t.addrs(), b.Clients, forever, n*t.population.readers, []kind{k}); err != nil {
		return fmt.Errorf("%s: %w", k.name, err)
	}
	_, err := t.drain(ctx)
	return err
}

// footprint reports the disk space that the nodes use, and the most memory that they have used.
func (b *bench) footprint(t *target, when string) error {
	var disk, memory []float64
	for _, n := range t.Nodes {
		used, err := usageOf(n.PID)
		if err != nil {
			return err
		}
		disk, memory = append(disk, float64(diskUsage(n.Dir))/(1<<20)), append(memory, float64(used.peak)/(1<<20))
	}
	add := func(what string, byNode []float64) {
		b.report.add(Line{What: b.label(what+" of a node "+when, t), Value: loadgen.Median(byNode), Unit: "MiB",
			Note: fmt.Sprintf("median; %.0f to %.0f", slices.Min(byNode), slices.Max(byNode))})
	}
	add("disk", disk)
	add("peak memory", memory)
	return nil
}

// diskUsage returns the bytes allocated to the files in dir, some of which are sparse.
func diskUsage(dir string) (bytes int64) {
	// Errors are ignored, since a running node removes files.
	_ = filepath.WalkDir(dir, func(path string, _ fs.DirEntry, _ error) error {
		var stat syscall.Stat_t
		if syscall.Lstat(path, &stat) == nil && filepath.Base(path) != "ballast" {
			bytes += stat.Blocks * 512
		}
		return nil
	})
	return bytes
}
