package bench

import (
	"context"
	"fmt"
	"time"

	"github.com/prometheus/procfs"

	"grapevine/node/ops/loadgen"
)

const (
	// settleTime is the pause between the load and the idle measurement, in which fan-out and
	// compaction finish and memory is released.
	settleTime = 30 * time.Second
	idlePeriod = 10 * time.Second
)

// idle measures the CPU time and memory that the nodes use without requests.
func (b *bench) idle(ctx context.Context) error {
	b.Say("idleness")
	if err := loadgen.Pause(ctx, settleTime); err != nil {
		return err
	}
	before := make([]usage, len(b.Nodes))
	for i, n := range b.Nodes {
		var err error
		if before[i], err = usageOf(n.PID); err != nil {
			return err
		}
	}
	if err := loadgen.Pause(ctx, idlePeriod); err != nil {
		return err
	}
	for i, n := range b.Nodes {
		after, err := usageOf(n.PID)
		if err != nil {
			return err
		}
		percent := 100 * (after.cpu - before[i].cpu) / idlePeriod.Seconds()
		b.report.add(Line{What: fmt.Sprintf("idle CPU of node %d", n.Index), Value: percent, Unit: "% of a core", Note: "over " + idlePeriod.String()})
		memory := float64(after.resident) / (1 << 20)
		b.report.add(Line{What: fmt.Sprintf("memory of node %d", n.Index), Value: memory, Unit: "MiB",
			Note: fmt.Sprintf("resident, after the load; %d of it page cache", after.files>>20)})
	}
	return nil
}

// usage is what a process uses: seconds of CPU time, and bytes of resident memory, including mapped
// files. The system can reclaim the latter.
type usage struct {
	cpu             float64
	resident, files uint64
	peak            uint64 // of resident
}

func usageOf(pid int) (usage, error) {
	p, err := procfs.NewProc(pid)
	if err != nil {
		return usage{}, err
	}
	stat, err := p.Stat()
	if err != nil {
		return usage{}, err
	}
	status, err := p.NewStatus()
	return usage{stat.CPUTime(), status.VmRSS, status.RssFile, status.VmHWM}, err
}

// machineTimes returns how the processors have spent their time, or zeros if that is unknown.
func machineTimes() procfs.CPUStat {
	fs, err := procfs.NewDefaultFS()
	if err != nil {
		return procfs.CPUStat{}
	}
	stat, _ := fs.Stat() // zero if it fails
	return stat.CPUTotal
}

// stolen reports steal time, which distinguishes a disturbed run from a regression: on a busy host
// the same work takes more CPU time.
func stolen(before, after procfs.CPUStat) Line {
	wanted := func(t procfs.CPUStat) float64 { return t.User + t.Nice + t.System + t.IRQ + t.SoftIRQ + t.Steal }
	return Line{
		What: "CPU steal time", Unit: "%", Note: "of the time requested; it inflates CPU times",
		Value: 100 * (after.Steal - before.Steal) / max(wanted(after)-wanted(before), 1),
	}
}
