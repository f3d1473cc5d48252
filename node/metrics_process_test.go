package node

import (
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/procfs"
)

// process returns process 7 of a fake /proc with the given files.
func process(t *testing.T, files map[string]string) procfs.Proc {
	t.Helper()
	proc := t.TempDir()
	if err := os.Mkdir(filepath.Join(proc, "7"), 0o700); err != nil {
		t.Fatal(err)
	}
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(proc, "7", name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	fs, err := procfs.NewFS(proc)
	if err != nil {
		t.Fatal(err)
	}
	p, err := fs.Proc(7)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// gathered returns the counters of a collector, by name.
func gathered(t *testing.T, c prometheus.Collector) map[string]float64 {
	t.Helper()
	r := prometheus.NewPedanticRegistry()
	r.MustRegister(c)
	families, err := r.Gather()
	if err != nil {
		t.Fatal(err)
	}
	out := map[string]float64{}
	for _, f := range families {
		for _, m := range f.GetMetric() {
			out[f.GetName()] += m.GetCounter().GetValue()
		}
	}
	return out
}

func TestStorageBytesMatchKernelCounters(t *testing.T) {
	t.Parallel()
	values := gathered(t, storageMetrics{process(t, map[string]string{
		"io": "rchar: 1\nwchar: 2\nsyscr: 3\nsyscw: 4\nread_bytes: 4096\nwrite_bytes: 81920\ncancelled_write_bytes: 5\n",
	})})
	for name, want := range map[string]float64{
		"grapevine_process_storage_read_bytes_total": 4096, "grapevine_process_storage_written_bytes_total": 81920,
	} {
		if got := values[name]; got != want {
			t.Errorf("%s is %v, want %v", name, got, want)
		}
	}
}

func TestANodeReadsTheMemoryOfItsProcess(t *testing.T) {
	t.Parallel()
	_, usage := processMetrics()
	few, err := usage.Gather()
	resident := slices.ContainsFunc(few, func(f *dto.MetricFamily) bool {
		return f.GetName() == "process_resident_memory_bytes" && f.GetMetric()[0].GetGauge().GetValue() >= 1<<20
	})
	if err != nil || runtime.GOOS == "linux" && !resident {
		t.Fatalf("it reads %v, %v", few, err)
	}
}

func TestMissingKernelStorageCountersAreNotAnError(t *testing.T) {
	t.Parallel()
	if values := gathered(t, storageMetrics{process(t, nil)}); len(values) != 0 {
		t.Errorf("told are %v", values)
	}
}
