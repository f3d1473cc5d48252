package bulk

import (
	"context"
	"sync"
)

// sender runs the calls to a peer that carry one request or reply. The first that fails ends all.
type sender struct {
	t     *Transport
	to    route
	ctx   context.Context
	fail  context.CancelCauseFunc
	calls sync.WaitGroup
}

func (t *Transport) newSender(ctx context.Context, to route) *sender {
	s := &sender{t: t, to: to}
	s.ctx, s.fail = context.WithCancelCause(ctx)
	return s
}

// send returns when the last part of a message is on its way.
func (s *sender) send(id transferID, message []byte) error {
	w, advance := s.t.window(s.to.peer), progressOf(s.ctx)
	for offset := 0; offset < len(message); {
		f, err := w.reserve(s.ctx, len(message)-offset)
		if err != nil {
			return err
		}
		m := part{id, len(message), offset, message[offset:][:f.size]}.encode()
		offset += f.size
		s.start(func() error {
			_, err := s.t.Transport.Call(withoutValues{s.ctx}, s.to.peer, s.to.protocol+partSuffix, m)
			if w.release(f, err == nil); err == nil {
				advance()
			}
			return err
		})
	}
	return nil
}

func (s *sender) start(call func() error) {
	s.calls.Go(func() {
		if err := call(); err != nil {
			s.fail(err)
		}
	})
}

// wait waits for all calls, and returns the first error.
func (s *sender) wait() error {
	s.calls.Wait()
	return context.Cause(s.ctx)
}

// close abandons the calls that are still running.
func (s *sender) close() {
	s.fail(nil)
	s.calls.Wait()
}

// withoutValues hides a request's trace, in which each part would be a span.
type withoutValues struct{ context.Context }

func (withoutValues) Value(any) any { return nil }
