package tasks_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"grapevine/services/platform/tasks"
	"grapevine/store"
)

var errRefused = errors.New("refused")

// service is an outside service with its Watch.
type service struct {
	*tasks.Watch
	probes   work
	settings atomic.Value
}

func (n *node) watchService() *service {
	s := new(service)
	s.settings.Store("first")
	s.Watch = tasks.NewWatch(tasks.WatchConfig{
		Memory:   time.Hour,
		Probe:    func(ctx context.Context) error { return s.probes.run(ctx, nil) },
		Settings: func(context.Context) string { return s.settings.Load().(string) },
	})
	n.start(s.Task())
	return s
}

func TestAServiceIsProbedOnlyAfterAFailureAndUntilItWorks(t *testing.T) {
	onNode(t, func(n *node) {
		s := n.watchService()
		s.probes.endsWith(store.ErrUnavailable)
		n.after(day, tasks.Scheduled)
		s.probes.expect(n.T, 0)
		n.unsteady.Store(true) // which is no excuse for an outside service
		for range 1000 {
			s.Suspect()
			time.Sleep(30 * time.Millisecond)
		}
		n.after(0, tasks.Failing)
		s.probes.expect(n.T, 5)
		n.after(day, tasks.Failing)
		s.probes.endsWith(nil)
		n.after(time.Minute, tasks.Scheduled)
		probes := s.probes.runs.Load()
		n.after(day, tasks.Scheduled)
		s.probes.expect(n.T, probes)
	})
}

func TestItTakesTheFailuresOfSeveralSubjectsWithoutASuccessBetweenThem(t *testing.T) {
	onNode(t, func(n *node) {
		s := n.watchService()
		for range 100 {
			s.Failed("ada", errRefused)
		}
		n.after(time.Minute, tasks.Scheduled)
		s.Succeeded()
		s.Failed("bob", errRefused)
		s.Failed("ada", errRefused)
		n.after(time.Minute, tasks.Scheduled)
		s.Failed("ada", errRefused)
		n.after(30*time.Second, tasks.Failing)
		s.Succeeded()
		n.after(0, tasks.Scheduled)
	})
}

func TestAFailureThatNoProbeReproducesEndsWithTimeOrWithNewSettings(t *testing.T) {
	onNode(t, func(n *node) {
		s := n.watchService()
		s.Broken(errRefused)
		n.after(59*time.Minute, tasks.Failing)
		n.after(2*time.Minute, tasks.Scheduled)
		s.Broken(errRefused)
		n.after(time.Minute, tasks.Failing)
		s.settings.Store("second")
		s.probes.endsWith(errRefused)
		n.after(5*time.Minute, tasks.Failing)
		s.settings.Store("third")
		s.probes.endsWith(nil)
		n.after(time.Minute, tasks.Scheduled)
	})
}
