package tasks

import (
	"encoding/json"
	"sync"
	"time"

	"grapevine/store"
)

// saveEvery is the most progress that a crash can cost a sweep.
const saveEvery = time.Minute

// progress remembers when each task last swept each partition on this node.
type progress struct {
	cfg Config

	mu      sync.Mutex
	times   map[string]map[store.Partition]int64 // by task, in Unix seconds
	unsaved time.Time                            // when it first differed from the saved one; zero if it does not
}

func loadProgress(cfg Config) *progress {
	p := &progress{cfg: cfg}
	if err := json.Unmarshal(cfg.Saved, &p.times); err != nil || p.times == nil { // then all partitions are due
		p.times = map[string]map[store.Partition]int64{}
	}
	return p
}

func (p *progress) sweptAt(task string, partition store.Partition) time.Time {
	p.mu.Lock()
	defer p.mu.Unlock()
	return time.Unix(p.times[task][partition], 0)
}

// last returns when a task last swept any partition, or the zero time.
func (p *progress) last(task string) (last time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, seconds := range p.times[task] {
		if at := time.Unix(seconds, 0); at.After(last) {
			last = at
		}
	}
	return last
}

func (p *progress) swept(task string, partition store.Partition) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.times[task] == nil {
		p.times[task] = map[store.Partition]int64{}
	}
	p.times[task][partition] = p.cfg.Now().Unix()
	if p.unsaved.IsZero() {
		p.unsaved = time.Now()
	} else if time.Since(p.unsaved) >= saveEvery {
		p.save()
	}
}

func (p *progress) forget(task string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.times, task)
}

// flush saves the progress, if it has changed.
func (p *progress) flush() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.unsaved.IsZero() {
		p.save()
	}
}

func (p *progress) save() {
	p.unsaved = time.Time{}
	if p.cfg.Save == nil {
		return
	}
	encoded, _ := json.Marshal(p.times) // cannot fail
	if err := p.cfg.Save(encoded); err != nil {
		p.cfg.Log.Warn("could not save the progress of sweeps; they begin again after a restart", "error", err)
	}
}
