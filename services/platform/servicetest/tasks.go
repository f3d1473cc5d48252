package servicetest

import (
	"context"
	"log/slog"
	"testing"
	"time"

	"grapevine/services/platform/tasks"
	"grapevine/store"
)

// Host is a tasks.Host for a healthy node that has all rows of a Store.
type Host struct {
	*Store
	Follows bool // it leads no partition, instead of all
}

// Run runs tasks until the test ends, or stop is called.
func (h Host) Run(t testing.TB, all ...tasks.Task) (stop func()) {
	runner := tasks.NewRunner(tasks.Config{Host: h, Now: time.Now, Log: slog.New(slog.DiscardHandler)})
	runner.Start(all...)
	stop = func() { _ = runner.Close() } // never fails
	t.Cleanup(stop)
	return stop
}

// Serving implements tasks.Host.
func (Host) Serving() <-chan struct{} {
	serving := make(chan struct{})
	close(serving)
	return serving
}

// Steady implements tasks.Host.
func (Host) Steady() bool { return true }

// DoubtsTime implements tasks.Host.
func (Host) DoubtsTime() bool { return false }

// Partitions implements tasks.Host.
func (Host) Partitions() int { return Partitions }

// PartitionOf implements tasks.Host.
func (Host) PartitionOf(slot store.Slot) store.Partition { return PartitionOf(slot) }

// Leads implements tasks.Host.
func (h Host) Leads(store.Partition) bool { return !h.Follows }

// ScanIndexHeld implements tasks.Host.
func (h Host) ScanIndexHeld(r store.IndexRange) ([]store.Entry, error) {
	page, _, err := h.ScanIndex(context.Background(), r)
	return page, err
}

// ScanIndexHere implements tasks.Host. A Pass leaves out the rows of other partitions by itself.
func (h Host) ScanIndexHere(r store.IndexRange, _ []store.Partition) ([]store.Entry, error) {
	return h.ScanIndexHeld(r)
}
