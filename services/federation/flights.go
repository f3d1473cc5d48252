package federation

import (
	"context"
	"sync"
)

// flights lets concurrent callers share the result of one call, which runs in the first caller's goroutine.
type flights struct {
	mu     sync.Mutex
	active map[string]*flight
}

type flight struct {
	done      chan struct{}
	value     any
	err       error
	abandoned bool // the first caller's context ended, which says nothing to the others
}

func share[T any](ctx context.Context, fs *flights, key string, call func() (T, error)) (v T, _ error) {
	for {
		fs.mu.Lock()
		f := fs.active[key]
		if f == nil {
			if f = (&flight{done: make(chan struct{}), abandoned: true}); fs.active == nil {
				fs.active = map[string]*flight{}
			}
			fs.active[key] = f
			fs.mu.Unlock()
			defer fs.end(key, f)
			v, f.err = call()
			f.value, f.abandoned = v, f.err != nil && ctx.Err() != nil
			return v, f.err
		}
		fs.mu.Unlock()
		select {
		case <-f.done:
			if !f.abandoned {
				return f.value.(T), f.err
			}
		case <-ctx.Done():
			return v, unreachable("the request timed out", 0)
		}
	}
}

func (fs *flights) end(key string, f *flight) {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	delete(fs.active, key)
	close(f.done)
}
